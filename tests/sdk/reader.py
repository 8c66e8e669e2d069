"""Prints what a released Python SDK makes of the orders of released.py, whose ids are its arguments."""

import json
import os
import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from holdfast import Holdfast, RefusedError, models

holdfast = Holdfast(os.environ["HOLDFAST_API"], admin=os.environ["HOLDFAST_ADMIN"])
orders, ids = holdfast.orders, sys.argv[1:]
CROWD = 20


def state(order: models.Order) -> list[str]:
    return [order.status, *order.lines[0].seats]


def feed() -> dict[str, list[str]]:
    types: dict[str, list[str]] = {}
    for event in holdfast.events(from_=0):
        if event.type == "stock-adjusted" and event.sku == "demo":
            break
        if order := getattr(event, "order", None):
            types.setdefault(order.id, []).append(event.type)
    return types


def refusal(call: Callable[[], object]) -> object:
    try:
        call()
    except RefusedError as error:
        return [error.code, error.refund_required]
    return "accepted"


def purchase(number: int) -> list[object]:
    held = orders.create(buyer=f"fan-{number}", lines=[{"sku": "crowd", "quantity": 1}])
    paid = orders.confirm(held.id, payment=f"pay-{number}")
    return [paid.status, paid.buyer, paid.payment]


with ThreadPoolExecutor(CROWD) as threads:
    crowd = list(threads.map(purchase, range(CROWD)))

same: dict[str, Any] = {"buyer": "ann", "lines": [{"sku": "hall", "quantity": 1, "seats": ["1-C"]}], "confirm": True}
again: dict[str, Any] = same | {"replaces": ids[1]}
write_off: dict[str, Any] = same | {"replaces": ids[2], "restock": False}
stale: dict[str, Any] = {"stock": 9, "if_stock": 8, "reason": "count"}
calls: list[Callable[[], object]] = [
    lambda: orders.cancel(ids[1]),
    lambda: orders.create(**again, idempotency_key="py-1"),
    lambda: orders.confirm(ids[1], payment="pay-1"),
    lambda: orders.create(**write_off, idempotency_key="py-2"),
    lambda: holdfast.skus.adjust("demo", **stale, idempotency_key="py-3"),
]
seen = {
    "crowd": crowd,
    "feed": feed(),
    "orders": {order_id: state(orders.get(order_id)) for order_id in ids},
    "links": [[getattr(order, link, None) for link in ("replaces", "replaced_by")] for order in map(orders.get, ids)],
    "list": {order.id: state(order) for order in orders.list(buyer="ann", limit=1)},
    "histories": {order_id: [event.type for event in orders.history(order_id).events] for order_id in ids},
    "release": orders.release(ids[0]).status,
    "refusals": [refusal(call) for call in calls],
}
print(json.dumps(seen))
