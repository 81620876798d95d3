# SPDX-License-Identifier: Apache-2.0
"""MinIO on the loopback interface, and a proxy in front of it that injects faults."""

import base64
import contextlib
import hashlib
import hmac
import http.client
import os
import re
import socket
import ssl
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import quote, unquote_plus

from servers import HOST, Servers, wait_until

ACCESS_KEY = "backup-test"
SECRET_KEY = "se/cret+of=the-test"
REGION = "eu-test-1"
BUCKET = "backups"


@dataclass
class Response:
    status: int
    body: bytes = b""
    headers: dict[str, str] = field(default_factory=dict)


def error(status: int, code: str) -> Response:
    return Response(status, f"<Error><Code>{code}</Code><Message>Test.</Message></Error>".encode())


def exchange(port: int, method: str, target: str, headers: dict[str, str], body: bytes) -> Response:
    with contextlib.closing(http.client.HTTPConnection(HOST, port, timeout=60)) as connection:
        connection.request(method, target, body, headers)
        reply = connection.getresponse()
        return Response(reply.status, reply.read(), dict(reply.getheaders()))


def fields(name: str, reply: Response) -> list[str]:
    return re.findall(f"<{name}>(.*?)</{name}>", reply.body.decode())


class Minio(Servers):
    def __init__(self, program: Path) -> None:
        super().__init__(1)
        self.program = program

    def command(self, index: int) -> list[str]:
        # The first three keep it from contacting its maker, and from opening a second port.
        settings = {"UPDATE": "off", "CALLHOME_ENABLE": "off", "BROWSER": "off",
                    "ROOT_USER": ACCESS_KEY, "ROOT_PASSWORD": SECRET_KEY, "SITE_REGION": REGION,
                    "DOMAIN": "localhost"}
        return ["env", "-i", f"HOME={self.folder}", f"PATH={os.environ['PATH']}",
                *(f"MINIO_{name}={value}" for name, value in settings.items()),
                str(self.program), "server", "--quiet", "--address", f"{HOST}:{self.ports[0]}",
                str(self.folder / "data")]

    def is_ready(self, index: int) -> bool:
        with contextlib.suppress(OSError):
            # Its service for temporary credentials starts last.
            return (self.assume_role().status == 200
                    and self.call("PUT", f"/{BUCKET}").status == 200)
        return False

    def call(self, method: str, path: str, query: dict[str, str] | None = None,
             body: bytes = b"", service: str = "s3", **amz: str) -> Response:
        """Signs by itself, so that the tests see the bucket independently of Parley."""
        now = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
        digest = hashlib.sha256(body).hexdigest()
        headers = {"host": f"{HOST}:{self.ports[0]}", "x-amz-content-sha256": digest,
                   "x-amz-date": now}
        headers.update({"x-amz-" + name.replace("_", "-"): value for name, value in amz.items()})
        headers = dict(sorted(headers.items()))
        words = "&".join(f"{name}={quote(value, safe='')}"
                         for name, value in sorted((query or {}).items()))
        lines = [method, quote(path), words, *(f"{name}:{text}" for name, text in headers.items()),
                 "", ";".join(headers), digest]
        scope = [now[:8], REGION, service, "aws4_request"]
        request = hashlib.sha256("\n".join(lines).encode()).hexdigest()
        key = f"AWS4{SECRET_KEY}".encode()
        for part in [*scope, "\n".join(["AWS4-HMAC-SHA256", now, "/".join(scope), request])]:
            key = hmac.digest(key, part.encode(), "sha256")
        headers["authorization"] = (f"AWS4-HMAC-SHA256 Credential={ACCESS_KEY}/{'/'.join(scope)}, "
                                    f"SignedHeaders={';'.join(headers)}, Signature={key.hex()}")
        headers["content-md5"] = base64.b64encode(hashlib.md5(body).digest()).decode()
        if service == "sts":
            headers["content-type"] = "application/x-www-form-urlencoded"
        return exchange(self.ports[0], method, f"{quote(path)}?{words}", headers, body)

    def keys(self, prefix: str) -> list[str]:
        """The first thousand."""
        query = {"list-type": "2", "prefix": prefix, "encoding-type": "url"}
        return list(map(unquote_plus, fields("Key", self.call("GET", f"/{BUCKET}", query))))

    def uploads(self, key: str) -> list[str]:
        return fields("UploadId", self.call("GET", f"/{BUCKET}", {"uploads": "", "prefix": key}))

    def assume_role(self) -> Response:
        return self.call("POST", "/", body=b"Action=AssumeRole&Version=2011-06-15", service="sts")

    def temporary_credentials(self) -> dict[str, str]:
        reply = self.assume_role()
        return {"aws_access_key_id": fields("AccessKeyId", reply)[0],
                "aws_secret_access_key": fields("SecretAccessKey", reply)[0],
                "aws_session_token": fields("SessionToken", reply)[0]}


# A fault gets "METHOD TARGET" and a function that asks MinIO. None closes the connection.
Forward = Callable[[], Response]
Fault = Callable[[str, Forward], Response | None]


def healthy(request: str, forward: Forward) -> Response:
    return forward()


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: "Proxy"

    def relay(self) -> None:
        size = int(self.headers.get("Content-Length", "0"))
        body = self.rfile.read(size)
        if len(body) < size:  # The sender has died, and MinIO would wait for the rest.
            self.close_connection = True
            return
        headers = {name: value for name, value in self.headers.items() if name != "Expect"}
        self.server.last_request.headers, self.server.last_request.body = headers, body
        reply = self.server.fault(
            f"{self.command} {self.path}",
            lambda: exchange(self.server.target, self.command, self.path, headers, body))
        if reply is None:
            self.close_connection = True
            return
        self.send_response_only(reply.status)
        for name, value in reply.headers.items():
            if name.lower() not in ("content-length", "transfer-encoding", "connection"):
                self.send_header(name, value)
        self.send_header("Content-Length", str(len(reply.body)))
        self.end_headers()
        self.wfile.write(reply.body)

    do_GET = do_PUT = do_POST = do_DELETE = relay


class Proxy(ThreadingHTTPServer):
    request_queue_size = 128

    def __init__(self, target: int, certificate: Path | None = None) -> None:
        super().__init__((HOST, 0), Handler)
        self.target = target
        self.fault: Fault = healthy
        self.connections: set[object] = set()
        self.last_request = threading.local()  # A fault finds its `headers` and `body` here.
        self.url = f"http{'s' if certificate else ''}://{HOST}:{self.server_port}"
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(certificate)
            self.socket = context.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def verify_request(self, request: Any, client_address: object) -> bool:
        self.connections.add(request)
        return True

    def close_request(self, request: Any) -> None:
        super().close_request(request)
        self.connections.discard(request)

    def drain(self) -> None:
        """Waits until every client has disconnected, and MinIO has answered all their requests."""
        # Connections are accepted in order, so none is still queued when this one has been served.
        with socket.create_connection((HOST, self.server_port), timeout=60) as last:
            last.shutdown(socket.SHUT_WR)
            last.recv(1)
        wait_until("the proxy has no connections", lambda: not self.connections)

    def handle_error(self, request: object, client_address: object) -> None:
        """The tests kill nodes in the middle of their requests."""

    def close(self) -> None:
        self.shutdown()
        self.server_close()
