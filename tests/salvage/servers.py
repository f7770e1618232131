"""Real servers on loopback, one process each."""

import json
from pathlib import Path

from clusters.network import find_port
from clusters.process import Process
from clusters.waiting import wait


def until(ask, what):
    return wait(what, ask, pause=0.1, ignoring=(OSError, ValueError))


class Server(Process):
    def __init__(self, home):
        super().__init__(Path(home, "log"))
        self.home, self.data, self.port = Path(home), Path(home, "data"), find_port()
        self.home.mkdir(parents=True, exist_ok=True)


class HttpServer(Server):
    def __init__(self, home, client_class):
        super().__init__(home)
        self.client = client_class("127.0.0.1", self.port, 60, keeps_connection=True)

    def spawn(self, command):
        self.client.close()
        return super().spawn(command)

    def request(self, method, path, body=None):
        """Returns the JSON of an error too."""
        return json.loads(self.client.exchange(method, path, body).body or "null")
