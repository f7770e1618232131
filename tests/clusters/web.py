"""An HTTP client that uses no proxy and follows no redirect, so that each answer is from the server that was asked."""

import http.client
import json
from dataclasses import dataclass, field
from typing import Any, ClassVar, NamedTuple

from .network import Endpoint


class Answer(NamedTuple):
    status: int
    headers: http.client.HTTPMessage
    body: bytes


@dataclass(kw_only=True)
class HttpClient(Endpoint):
    token_header: ClassVar[str] = "Authorization"
    token: str | None = None
    keeps_connection: bool = False
    connection: http.client.HTTPConnection | None = field(default=None, init=False)

    def build_login_header(self) -> dict[str, str]:
        return {self.token_header: self.token} if self.token else {}

    def exchange(self, method: str, path: str, body: object = None, headers: dict[str, str] | None = None) -> Answer:
        """Sends bytes as they are, and other bodies as JSON. Raises OSError if there is no answer."""
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        connection = self.connection or http.client.HTTPConnection(self.host, self.port)
        self.connection = None
        try:
            connection.sock = connection.sock or self.connect()
            connection.request(method, path, data, self.build_login_header() | (headers or {}))
            response = connection.getresponse()
            answer = Answer(response.status, response.headers, response.read())
            self.connection = connection if self.keeps_connection else None
            return answer
        except http.client.HTTPException as error:
            raise OSError(f"{method} {path}: {error!r}") from error
        finally:
            if not self.connection:
                connection.close()

    def send(self, method: str, path: str, body: object = None, headers: dict[str, str] | None = None) -> Answer:
        """If there is no answer, the status is 0 and the body is empty."""
        try:
            return self.exchange(method, path, body, headers)
        except OSError:
            return Answer(0, http.client.HTTPMessage(), b"")

    def read(self, method: str, path: str, body: object = None) -> bytes:
        """Raises OSError unless the request succeeds."""
        answer = self.exchange(method, path, body)
        if answer.status >= 300:
            raise OSError(f"{method} {path}: status {answer.status}: {answer.body!r}")
        return answer.body

    def call(self, method: str, path: str, body: object = None) -> Any:
        """Like `read`, for an answer in JSON."""
        return json.loads(self.read(method, path, body) or "{}")

    def close(self) -> None:
        if self.connection:
            self.connection.close()
