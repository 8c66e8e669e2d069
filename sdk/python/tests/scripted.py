"""Nodes that answer by a script and remember their requests."""

import json
import socket
import threading
from collections.abc import Callable, Sequence
from contextlib import ExitStack, suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import quote

from holdfast.params import CreateOrder

NOW_MS = 1_000_000
ORDER: CreateOrder = {"buyer": "ann", "lines": [{"sku": "tee", "quantity": 1}]}
FILE = json.loads((Path(__file__).parents[2] / "scenarios.json").read_text())
OF_AN_ITEM = ("retry-after", "idempotency-replayed")


class Seen(NamedTuple):
    """A request. An item of a joined one is recorded as the single request that it stands for."""

    line: str
    headers: dict[str, str]
    body: Any
    is_joined: bool = False

    @property
    def name(self) -> str:
        """The key of an order, or the id of a confirm."""
        return self.headers.get("idempotency-key") or self.line.split("/")[3]


def items_of(whole: Seen) -> list[Seen]:
    """Empty unless it is a joined request."""
    if whole.line == "POST /v1/orders/confirms":
        return [
            Seen(f"POST /v1/orders/{quote(item.pop('id'), safe='')}/confirm", whole.headers, item or None, True)
            for item in whole.body["confirms"]
        ]
    if whole.line != "POST /v1/orders/batch" or not whole.body.get("joined"):
        return []
    keyed = [(order.pop("idempotency_key"), order) for order in whole.body["orders"]]
    in_header = [(json.dumps(key) if key.startswith('"') else key, order) for key, order in keyed]
    return [Seen("POST /v1/orders", whole.headers | {"idempotency-key": key}, order, True) for key, order in in_header]


def as_result(answer: Any) -> dict[str, Any] | None:
    """The result of a joined request that stands for this answer, if there is one."""
    headers, body = answer.get("headers", {}), answer.get("json")
    if body is not None and answer["status"] < 300:
        return {"order": body} | ({"replayed": True} if "idempotency-replayed" in headers else {})
    if body is None or not body.get("type", "").startswith("urn:"):
        return None
    stamp = {"stamp_ms": int(headers["holdfast-stamp"])} if "holdfast-stamp" in headers else {}
    wait = {"retry_after_ms": 1000 * int(headers["retry-after"])} if "retry-after" in headers else {}
    return {"problem": wait | body | stamp}


class Exchange(BaseHTTPRequestHandler):
    """One request. Its connection ends with it."""

    server: "Node"
    items: Sequence[Seen] = ()

    def do_GET(self) -> None:
        body = self.rfile.read(int(self.headers.get("content-length", 0)))
        node, step, self.items = self.server, self.server.time, ()
        if self.path != "/v1/time":
            headers = {name.lower(): value for name, value in self.headers.items()}
            self.whole = Seen(f"{self.command} {self.path}", headers, json.loads(body or "null"))
            self.items = items_of(self.whole)
            with node.lock:
                node.seen += self.items or [self.whole]
                node.sizes.append(len(self.items) or 1)
                step = node.steps[min(len(node.sizes), len(node.steps)) - 1]
        with suppress(ConnectionError):
            self.act(step)

    do_POST = do_PUT = do_PATCH = do_DELETE = do_GET

    def act(self, step: "Step") -> None:
        """Each item of a joined request gets the answer."""
        if callable(step):
            step(self)
        elif step == "hang":
            # Until the client closes the connection.
            self.rfile.read()
        elif step != "lose":
            answer = FILE["answers"][step]
            if self.items and (result := as_result(answer)):
                headers = {name: value for name, value in answer.get("headers", {}).items() if name not in OF_AN_ITEM}
                answer = {"status": 200, "headers": headers, "json": {"results": [result] * len(self.items)}}
            self.answer(answer)

    def answer(self, answer: Any) -> None:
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

    request_queue_size = 1024

    def __init__(self, steps: Sequence[Step], time: Step) -> None:
        super().__init__(("127.0.0.1", 0), Exchange)
        self.steps, self.time = steps, time
        self.seen: list[Seen] = []
        # For each request, the number of its calls.
        self.sizes: list[int] = []
        self.lock = threading.Lock()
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
