"""The calls with which scenes and the random walk write a log. Each goes to a running cluster that is at a known level."""

import base64
import hmac
import json
import secrets
import time
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import Any

from harness import PATIENCE_SECONDS, Answer, Cluster, http, until

# A line for each SKU: its quantity, or its seats.
Basket = dict[str, int | list[str]]


def result_of(answer: Answer) -> str:
    """The name of a problem, the status of an order or a place, or `ok`."""
    if answer.status // 100 != 2:
        return str(answer.body["type"].split(":")[-1])
    return str(answer.body.get("status", "ok")) if answer.text else "ok"


def expect(answer: Answer, result: str = "ok", **fields: object) -> Any:
    """The body of an answer, which must have this result and these fields."""
    body = answer.body if answer.text else {}
    assert result_of(answer) == result and all(body.get(name) == due for name, due in fields.items()), f"not {result} {fields}: {answer}"
    return body


def lines_of(basket: Basket) -> list[dict[str, object]]:
    return [
        {"sku": sku, "quantity": wish} if isinstance(wish, int) else {"sku": sku, "quantity": len(wish), "seats": wish}
        for sku, wish in basket.items()
    ]


def base64url(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


@dataclass
class Calls:
    """`by` is a role, or `buyer:NAME` for her token. A role that has no key yet calls without one."""

    cluster: Cluster
    keys: dict[str, str]
    level: int
    # Begins each name of a SKU or a buyer, so that scenes can run at once and again.
    prefix: str
    node: int = 1

    def name(self, short: str) -> str:
        return f"{self.prefix}-{short}"

    def now(self) -> float:
        """Cluster time, which may be days ahead."""
        return float(self.send("GET", "time").body["now_ms"]) / 1000

    def after(self, seconds: float) -> str:
        return datetime.fromtimestamp(self.now() + seconds, UTC).isoformat(timespec="milliseconds")

    def token(self, buyer: str) -> str:
        key_id, secret = self.keys["shop"].rsplit(".", 1)
        parts = [{"alg": "HS256", "kid": key_id}, {"sub": self.name(buyer), "exp": int(self.now()) + 3_600}]
        signed = ".".join(base64url(json.dumps(part).encode()) for part in parts)
        return f"{signed}.{base64url(hmac.digest(secret.encode(), signed.encode(), 'sha256'))}"

    def send(self, method: str, path: str, body: object = None, by: str = "operator", key: str = "") -> Answer:
        """Repeats the request while the node is busy."""
        role, _, buyer = by.partition(":")
        credential = self.token(buyer) if buyer else self.keys.get(role, "")
        url = f"{self.cluster.url(self.node, 'api' if role in ('shop', 'buyer') else 'admin')}/v1/{path}"
        key = key or secrets.token_hex(8)
        deadline = time.monotonic() + PATIENCE_SECONDS
        while (answer := http(method, url, body, credential, key)).status in (429, 503) and time.monotonic() < deadline:
            time.sleep(0.05)
        assert answer.status < 500, f"{method} {path} {body}: {answer}"
        return answer

    def post(self, path: str, by: str = "operator", **body: object) -> Answer:
        return self.send("POST", path, body or ({} if path.endswith("/take-back") else None), by)

    def read(self, path: str) -> Any:
        answer = self.send("GET", path)
        assert answer.status == 200, f"{path}: {answer}"
        return answer.body

    def sku(self, short: str, **settings: object) -> str:
        return str(expect(self.post("skus", "operator", sku=self.name(short), **settings))["sku"])

    def patch(self, sku: str, **settings: object) -> Answer:
        url = f"{self.cluster.url(self.node, 'admin')}/v1/skus/{sku}"
        return http("PATCH", url, settings, self.keys.get("operator", ""), version="*")

    def adjust(self, sku: str, **change: object) -> Answer:
        return self.post(f"skus/{sku}/adjustments", "operator", reason="a count", **change)

    def switch(self, sku: str, *steps: str) -> Any:
        """Closes, opens, pauses, resumes or calls off. Returns the SKU after the last step."""
        return [expect(self.post(f"skus/{sku}/{step}")) for step in steps][-1]

    def plan(self, **rows: int) -> str:
        seats = [{"name": name, "seats": [str(seat + 1) for seat in range(length)]} for name, length in rows.items()]
        return str(expect(self.post("plans", rows=seats))["id"])

    def order(self, buyer: str, basket: Basket, by: str = "shop", **fields: object) -> Answer:
        return self.post("orders", by, buyer=self.name(buyer), lines=lines_of(basket), **fields)

    def hold(self, buyer: str, basket: Basket, by: str = "shop", **fields: object) -> str:
        return str(expect(self.order(buyer, basket, by, **fields), "held")["id"])

    def buy(self, buyer: str, basket: Basket, by: str = "shop", **fields: object) -> str:
        return str(expect(self.order(buyer, basket, by, confirm=True, **fields), "confirmed")["id"])

    def imported(self, number: object, **entered: object) -> dict[str, object]:
        """The field `entered` of an order of another shop."""
        return {"imported": {"source": self.prefix, "id": str(number)}, "pass": ["hours", "limit", "presale", "line"], **entered}

    def step(self, order: str, step: str, by: str = "shop", **body: object) -> Answer:
        return self.post(f"orders/{order}/{step}", by, **body)

    def await_expiry(self, order: str) -> None:
        """A read of the order goes by the clock, and may be ahead of the entry that frees its units."""
        until("an expiry", lambda: self.read(f"orders/{order}/history")["events"][-1]["type"] == "order-expired")

    def line(self, sku: str, order: str = "arrival", **terms: object) -> None:
        expect(self.send("PUT", f"skus/{sku}/line", {"order": order, "any_name": True, **terms}))

    def join(self, sku: str, buyer: str, **fields: object) -> Answer:
        return self.post(f"skus/{sku}/line", "shop", buyer=self.name(buyer), **fields)

    def waits(self, sku: str, buyer: str, **fields: object) -> str:
        return str(expect(self.join(sku, buyer, **fields), "waiting")["id"])

    def offer(self, place: str) -> str:
        """Waits until the place is served, and returns its order."""
        until(f"an offer in {self.prefix}", lambda: self.read(f"places/{place}")["status"] == "served")
        return str(self.read(f"places/{place}")["order"]["id"])

    def wins(self, sku: str, buyer: str, **fields: object) -> str:
        return self.offer(self.join(sku, buyer, **fields).body["id"])

    def bar(self, sku: str, *buyers: str, undo: bool = False) -> Any:
        return expect(self.post(f"skus/{sku}/line/removals", buyers=[self.name(buyer) for buyer in buyers], undo=undo))["results"]

    def has(self, path: str, **fields: object) -> None:
        found = self.read(path)
        assert all(found.get(name) == due for name, due in fields.items()), f"{path} lacks {fields}: {found}"

    def counts(self, sku: str, **counts: int) -> None:
        self.has(f"skus/{sku}/audit", conserved=True, **counts)
