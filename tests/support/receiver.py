"""A receiver of webhooks, in threads of the script."""

import threading
from collections.abc import Callable
from contextlib import ExitStack, suppress
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from harness import HOST

# Connections that may wait to be accepted.
BACKLOG = 128


def receive(site: ExitStack, take: Callable[[bytes, Message], int | None], host: str = HOST, port: int = 0) -> str:
    """Listens until the site ends, and returns its URL. `take` gets each body with its headers, and may return a status other than 204."""

    class Handler(BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def handle(self) -> None:
            # Scripts kill senders.
            with suppress(ConnectionError):
                super().handle()

        def do_POST(self) -> None:
            self.send_response_only(take(self.rfile.read(int(self.headers["content-length"])), self.headers) or 204)
            self.send_header("content-length", "0")
            self.end_headers()

    server = site.enter_context(ThreadingHTTPServer((host, port), Handler))
    server.socket.listen(BACKLOG)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    site.callback(server.shutdown)
    return f"http://{host}:{server.server_port}/"
