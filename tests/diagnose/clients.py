"""A writer for each system, on one connection."""

from clusters import consul, etcd, zookeeper


class EtcdWriter:
    def __init__(self, endpoint):
        self.client = etcd.Client.from_url(endpoint, 60, keeps_connection=True)

    def write(self, key, value):
        self.client.put(key, value)


class ConsulWriter:
    def __init__(self, endpoint):
        self.client = consul.Client.from_url(endpoint, 60, keeps_connection=True)

    def write(self, key, value):
        self.client.put(key.removeprefix("/"), value)


class ZookeeperWriter:
    def __init__(self, endpoint):
        self.session = zookeeper.Client.from_url(endpoint, 60).open_session(60000)
        self.known = set()

    def call(self, operation, path, rest):
        error = self.session.call(operation, path, rest).error
        if error not in (0, zookeeper.NODE_EXISTS):
            raise OSError(f"{path}: error {error}")

    def create(self, path):
        if path and path not in self.known:
            self.create(path.rpartition("/")[0])
            self.call(zookeeper.CREATE, path, zookeeper.encode_node(b""))
            self.known.add(path)

    def write(self, key, value):
        self.create(key)
        self.call(zookeeper.SET, key, zookeeper.pack(value) + zookeeper.ANY_VERSION)


WRITERS = {"etcd": EtcdWriter, "zookeeper": ZookeeperWriter, "consul": ConsulWriter}
