"""Nodes that answer by a script and remember their requests."""

import json
import socket
import threading
from collections.abc import Callable, Sequence
from contextlib import ExitStack, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, NamedTuple

from holdfast.params import CreateOrder

NOW_MS = 1_000_000
ORDER: CreateOrder = {"buyer": "ann", "lines": [{"sku": "tee", "quantity": 1}]}
FILE = json.loads((Path(__file__).parents[2] / "scenarios.json").read_text())


class Seen(NamedTuple):
    line: str
    headers: dict[str, str]
    body: Any


class Exchange(BaseHTTPRequestHandler):
    """One request. Its connection ends with it."""

    server: "Node"

    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        node, step = self.server, self.server.time
        if self.path != "/v1/time":
            headers = {name.lower(): value for name, value in self.headers.items()}
            node.seen.append(Seen(f"{self.command} {self.path}", headers, json.loads(body or "null")))
            step = node.steps[min(len(node.seen), len(node.steps)) - 1]
        with suppress(ConnectionError):
            self.act(step)

    do_POST = do_PATCH = do_DELETE = do_GET

    def act(self, step: "Step") -> None:
        if callable(step):
            step(self)
        elif step == "hang":
            # Until the client closes the connection.
            self.rfile.read()
        elif step != "lose":
            answer = FILE["answers"][step]
            self.begin(answer["status"], answer.get("headers", {}), answer["text"] if "text" in answer else json.dumps(answer["json"]))

    def begin(self, status: int, headers: dict[str, str], text: str) -> None:
        self.send_response_only(status)
        for name, value in headers.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(text.encode())


# The name of an answer, `lose`, `hang`, or anything else that a node may do.
Step = str | Callable[[Exchange], object]


class Node(ThreadingHTTPServer):
    """Follows `steps`, and then repeats the last one. `seen` has all requests except those for the time."""

    def __init__(self, steps: Sequence[Step], time: Step) -> None:
        super().__init__(("127.0.0.1", 0), Exchange)
        self.steps, self.time = steps, time
        self.seen: list[Seen] = []
        self.url = f"http://127.0.0.1:{self.server_port}"


class Nodes(ExitStack):
    """The nodes of one test."""

    def start(self, *steps: Step, time: Step = "time") -> Node:
        node = self.enter_context(Node(steps, time))
        threading.Thread(target=node.serve_forever, args=[0.01]).start()
        self.callback(node.shutdown)
        return node

    def down(self) -> str:
        """Bound, so that no other test gets the port, and not listening."""
        closed = self.enter_context(socket.socket())
        closed.bind(("127.0.0.1", 0))
        return f"http://127.0.0.1:{closed.getsockname()[1]}"
