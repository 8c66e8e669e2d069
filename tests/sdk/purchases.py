"""Buyers who hold a unit and pay for it through one worker, and the comparison of what each was told with what the cluster has."""

import asyncio
import itertools
import random
from collections import Counter
from collections.abc import Iterator
from typing import Any

from harness import PATIENCE_SECONDS, SKU, Checks, Cluster, call
from workers import Worker

# Some calls are cancelled before they are sent, some in flight, and some too late.
LATEST_CANCEL_MS = 100
BACKOFF_SECONDS = 0.5


class Purchases:
    """A buyer repeats a call that is cancelled or unknown, and believes every other outcome."""

    def __init__(self, name: str, worker: Worker, buyers: int, cancels: float = 0, seed: int = 0) -> None:
        self.name, self.worker, self.buyers, self.cancels = name, worker, buyers, cancels
        self.random, self.numbers = random.Random(seed), itertools.count()
        self.ends: Counter[str] = Counter()
        # For each buyer, the id, reference, status and payment of the orders that she has, by the SDK's answers.
        self.told: dict[str, list[object]] = {}

    async def make(self, tickets: Iterator[object]) -> None:
        """One purchase for each ticket. A buyer who got no service passes her ticket to a new one."""

        async def keep_buying() -> None:
            for _ in tickets:
                async with asyncio.timeout(3 * PATIENCE_SECONDS):
                    while (end := await self.buy(f"{self.name}-{next(self.numbers)}")) == "unavailable":
                        await asyncio.sleep(BACKOFF_SECONDS)
                self.ends[end] += 1

        async with asyncio.TaskGroup() as tasks:
            for _ in range(self.buyers):
                tasks.create_task(keep_buying())

    async def buy(self, buyer: str) -> str:
        self.told[buyer] = []
        held = await self.settle(asked="order", buyer=buyer, key=f"cart-{buyer}", sku=SKU, reference=f"web-{buyer}")
        if held["outcome"] != "ok":
            return end_of(held)
        order_id = held["answer"]["id"]
        paid = await self.settle(asked="confirm", id=order_id, buyer=buyer)
        state = ("confirmed", f"pay-{order_id}") if paid["outcome"] == "ok" else ("held", None)
        self.told[buyer] = [(order_id, f"web-{buyer}", *state)]
        return {"ok": "paid", "unavailable": "held"}.get(paid["outcome"]) or f"confirm: {end_of(paid)}"

    async def settle(self, **job: object) -> dict[str, Any]:
        while True:
            cancel = {"cancel_ms": LATEST_CANCEL_MS * self.random.random() ** 3} if self.random.random() < self.cancels else {}
            result = await self.worker.once(**job, **cancel)
            if result["outcome"] not in ("unknown", "cancelled"):
                return result
            if result["outcome"] == "unknown":
                await asyncio.sleep(BACKOFF_SECONDS)

    def outcomes(self) -> Counter[str]:
        """Of all calls."""
        return Counter("replayed" if each.get("replayed") else each["outcome"] for each in self.worker.calls)

    def compare(self, orders: list[Any], checks: Checks) -> None:
        has: dict[str, list[object]] = {buyer: [] for buyer in self.told}
        for order in orders:
            if order["buyer"].startswith(f"{self.name}-"):
                has[order["buyer"]].append((order["id"], order.get("reference"), order["status"], order.get("payment")))
        wrong = [(buyer, told, has[buyer]) for buyer, told in self.told.items() if told != has[buyer]]
        checks.that(not wrong, f"{self.name}: of {len(self.told)} buyers, {len(wrong)} disagree with the cluster {wrong[:3] or ''}")
        foreign = [each for each in self.worker.calls if not is_own(each)]
        checks.that(not foreign, f"{self.name}: of {len(self.worker.calls)} calls, {len(foreign)} got another's result {foreign[:3] or ''}")


def end_of(result: dict[str, Any]) -> str:
    return str(result["answer"]["type"].rpartition(":")[2] if result["outcome"] == "refused" else result["outcome"])


def is_own(result: dict[str, Any]) -> bool:
    """The SDKs report most foreign results as a protocol error."""
    if result["outcome"] != "ok":
        return bool(result["outcome"] != "protocol")
    own = {"buyer": result["buyer"]}
    own |= {"reference": result["reference"]} if result["asked"] == "order" else {"id": result["id"], "payment": f"pay-{result['id']}"}
    return bool(own.items() <= result["answer"].items())


def all_orders(cluster: Cluster) -> list[Any]:
    orders, url, cursor = [], f"{cluster.url(cluster.leader(), 'admin')}/v1/orders?limit=1000", ""
    while True:
        page = call(url + cursor, credential=cluster.operator_key)
        orders += page["orders"]
        if "next" not in page:
            return orders
        cursor = f"&cursor={page['next']}"
