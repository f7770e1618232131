"""Configures, starts and queries real servers of etcd, ZooKeeper, Consul and Vault.

The tests compare quorate with these servers, so nothing here imports or runs quorate. The code must also run on Python 3.11:
the suites that need Debian's kazoo use Debian's Python.
"""
