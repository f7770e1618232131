"""Importing a module registers its incidents."""

from incidents import consul, etcd, machines, vault, zookeeper

__all__ = ["consul", "etcd", "machines", "vault", "zookeeper"]
