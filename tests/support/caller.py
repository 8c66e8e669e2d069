"""A caller with one key, over plain HTTP. It retries as the guide for shops says, and reads whole lists and the change feed."""

import base64
import hmac
import json
import random
import secrets
import threading
import time
from collections.abc import Iterator
from contextlib import suppress
from datetime import datetime
from http.client import HTTPConnection, HTTPException
from typing import Any, NamedTuple, Self

from harness import PATIENCE_SECONDS, Answer, Cluster, Refused

# Longer than any outage that a script makes.
RETRY_SECONDS = 5 * PATIENCE_SECONDS
PAUSE_SECONDS = 0.2
ORDERS_IN_BATCH, CONFIRMS_IN_BATCH = 2000, 256


class Event(NamedTuple):
    id: str
    type: str
    data: Any

    @property
    def log_index(self) -> int:
        return int(self.id.split("-")[0])


def token(shop_key: str, buyer: str) -> str:
    def encoded(part: bytes) -> str:
        return base64.urlsafe_b64encode(part).decode().rstrip("=")

    name, secret = shop_key.rsplit(".", 1)
    parts = ({"alg": "HS256", "kid": name}, {"sub": buyer, "exp": int(time.time()) + 1_800})
    signed = ".".join(encoded(json.dumps(part).encode()) for part in parts)
    return f"{signed}.{encoded(hmac.digest(secret.encode(), signed.encode(), 'sha256'))}"


def seconds_of(moment: str) -> float:
    return datetime.fromisoformat(moment).timestamp()


def problem_of(answer: Answer) -> str:
    """Empty after a success."""
    return str(answer.body["type"]).split(":")[-1] if answer.status >= 400 else ""


def seats_of(order: Any) -> list[str]:
    return [seat for line in order["lines"] for seat in line["seats"]]


def add_hall(cluster: Cluster, name: str, rows: int, row_seats: int) -> str:
    """Adds a plan whose seats are called NAME0-1 and so on, and returns its id."""
    (cluster.dir / "hall.csv").write_text("row,seats\n" + "".join(f"{name}{row},1..{row_seats}\n" for row in range(rows)))
    return cluster.run("plan", "add", "hall.csv")


class Caller:
    """Threads may share it: each has its own connections."""

    def __init__(self, addresses: list[str], credential: str) -> None:
        self.addresses, self.credential = addresses, credential
        self.of_thread = threading.local()

    @classmethod
    def shop(cls, cluster: Cluster, key: str, *nodes: int) -> Self:
        return cls([cluster.address(node) for node in nodes or cluster.members], key)

    @classmethod
    def operator(cls, cluster: Cluster, *nodes: int) -> Self:
        return cls([cluster.address(node, "admin") for node in nodes or cluster.members], cluster.operator_key)

    def attempt(self, path: str, body: object = None, method: str = "", headers: dict[str, str] | None = None) -> Answer | None:
        """One request to any node that listens: GET, or POST if there is a body. None if it must be repeated."""
        sent = {"Content-Type": "application/json", "Authorization": f"Bearer {self.credential}"} | (headers or {})
        text = None if body is None else json.dumps(body)
        connections: dict[str, HTTPConnection] = vars(self.of_thread)
        for address in random.sample(self.addresses, len(self.addresses)):
            connection = connections.setdefault(address, HTTPConnection(address, timeout=PATIENCE_SECONDS))
            with suppress(OSError, HTTPException):
                connection.request(method or ("GET" if body is None else "POST"), path, text, sent)
                response = connection.getresponse()
                answer = Answer(response.status, response.read().decode())
                assert answer.status != 500 or "holdfast:problem" not in answer.text, f"{path}: {answer}"
                return None if answer.status >= 500 or (answer.status >= 400 and "retry_after_ms" in answer.text) else answer
            connection.close()
        return None

    def ask(self, path: str, body: object = None, method: str = "", headers: dict[str, str] | None = None) -> Answer:
        """Repeats a request, with one idempotency key, until it succeeds or is refused for good."""
        sent = ({} if body is None else {"Idempotency-Key": secrets.token_hex(8)}) | (headers or {})
        deadline = time.monotonic() + RETRY_SECONDS
        while (answer := self.attempt(path, body, method, sent)) is None:
            if time.monotonic() > deadline:
                raise TimeoutError(f"no answer to {path} {body}")
            time.sleep(PAUSE_SECONDS)
        return answer

    def call(self, path: str, body: object = None, method: str = "", headers: dict[str, str] | None = None) -> Any:
        """The JSON of a request that must succeed."""
        if (answer := self.ask(path, body, method, headers)).status >= 400:
            raise Refused(f"{path} {body}: {answer}")
        return answer.body

    def pages(self, path: str, cursor: str = "cursor") -> Iterator[Any]:
        yield (page := self.call(path))
        while page.get("next") is not None:
            yield (page := self.call(f"{path}{'&' if '?' in path else '?'}{cursor}={page['next']}"))

    def listed(self, path: str, field: str, cursor: str = "cursor") -> list[Any]:
        return [item for page in self.pages(path, cursor) for item in page[field]]

    def events(self, query: str = "", after: str = "") -> Iterator[Event]:
        """The feed up to now, from its beginning or after the event with this id. The last one is `caught-up`."""
        while True:
            path = f"/v1/events?follow=false{query and '&'}{query}{'' if after else '&from=0'}"
            if (answer := self.ask(path, headers={"Last-Event-ID": after} if after else {})).status != 200:
                raise Refused(f"{path} after {after}: {answer}")
            for block in answer.text.split("\n\n")[:-1]:
                fields = {name: value.strip() for name, _, value in (line.partition(":") for line in block.split("\n"))}
                after = fields.get("id", after)
                if "event" in fields:
                    yield Event(after, fields["event"], json.loads(fields.get("data", "{}")))
                    if fields["event"] == "caught-up":
                        return

    def hold_many(self, sku: str, count: int) -> list[str]:
        """Orders one unit for each of so many buyers, and returns the orders' ids."""
        ids: list[str] = []
        prefix = secrets.token_hex(4)
        for first in range(0, count, ORDERS_IN_BATCH):
            buyers = (f"{prefix}-{number}" for number in range(first, min(count, first + ORDERS_IN_BATCH)))
            orders = [{"idempotency_key": buyer, "buyer": buyer, "lines": [{"sku": sku, "quantity": 1}]} for buyer in buyers]
            ids += self.batch("/v1/orders/batch", "orders", orders)
        return ids

    def pay_many(self, ids: list[str]) -> None:
        for first in range(0, len(ids), CONFIRMS_IN_BATCH):
            confirms = [{"id": order, "payment": f"pay-{order}"} for order in ids[first : first + CONFIRMS_IN_BATCH]]
            self.batch("/v1/orders/confirms", "confirms", confirms)

    def batch(self, path: str, field: str, items: list[Any]) -> list[str]:
        """Repeats the items of a batch until each has succeeded. Returns the orders' ids."""
        ids, left, deadline = dict[int, str](), list(range(len(items))), time.monotonic() + RETRY_SECONDS
        while True:
            results = self.call(path, {field: [items[at] for at in left]})["results"]
            ids |= {at: result["order"]["id"] for at, result in zip(left, results, strict=True) if "order" in result}
            if not (left := [at for at in left if at not in ids]):
                return [ids[at] for at in range(len(items))]
            problems = [result["problem"] for result in results if "problem" in result]
            if time.monotonic() > deadline or any("retry_after_ms" not in problem for problem in problems):
                raise Refused(f"{path}: {problems[:3]}")
            time.sleep(PAUSE_SECONDS)
