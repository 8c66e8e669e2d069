"""Buyers who order at a fixed rate, whatever the answers. They measure how long a cluster sells nothing, and whether it loses an order."""

import asyncio
import itertools
import json
import secrets
import threading
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from typing import NamedTuple

from harness import HOST, SKU, Checks, Cluster, call, order_of, until

# The resolution of a measurement: one order starts this often.
ORDER_EVERY_SECONDS = 0.005
# Longer than a node keeps an order waiting.
ANSWER_SECONDS = 5
# The longest time without an acknowledged order while nodes restart one by one.
GAP_SECONDS = 1.0


class Sale(NamedTuple):
    sent: float
    accepted: float
    buyer: str


class Buyers:
    """Send new orders to the nodes in turn, at a fixed rate: none waits for the answer to another."""

    def __init__(self, cluster: Cluster, every: float, credential: str) -> None:
        self.cluster, self.every = cluster, every
        self.authorization = credential and f"Authorization: Bearer {credential}\r\n"
        self.sales: list[Sale] = []
        self.offered = 0
        self.done = threading.Event()

    async def come(self) -> None:
        waiting: set[asyncio.Task[None]] = set()
        while not self.done.is_set():
            for node in self.cluster.up():
                self.offered += 1
                waiting.add(task := asyncio.create_task(self.order(node)))
                task.add_done_callback(waiting.discard)
                await asyncio.sleep(self.every)
        await asyncio.gather(*waiting)

    async def order(self, node: int) -> None:
        key, sent = secrets.token_hex(8), time.monotonic()
        body = json.dumps(order_of(key))
        head = f"POST /v1/orders HTTP/1.1\r\nHost: {HOST}\r\nContent-Type: application/json\r\nIdempotency-Key: {key}\r\n"
        with suppress(OSError, asyncio.TimeoutError):
            answer, request = await asyncio.open_connection(HOST, self.cluster.port(node))
            with closing(request):
                request.write(f"{head}{self.authorization}Content-Length: {len(body)}\r\n\r\n{body}".encode())
                if (await asyncio.wait_for(answer.readline(), ANSWER_SECONDS)).startswith(b"HTTP/1.1 201"):
                    self.sales.append(Sale(sent, time.monotonic(), key))

    def first_sale(self, sent_after: float) -> float:
        """When the first order was accepted that was sent after that moment."""

        def accepted() -> list[float]:
            return [sale.accepted for sale in self.sales if sale.sent > sent_after]

        until("an accepted order", lambda: bool(accepted()))
        return min(accepted())

    def longest_gap(self, began: float) -> float:
        """The longest time between two acknowledged orders, from that moment until an order is accepted that is sent now."""
        ended = self.first_sale(time.monotonic())
        moments = sorted(sale.accepted for sale in self.sales if sale.accepted <= ended)
        return max(later - earlier for earlier, later in itertools.pairwise(moments) if later > began)

    def check_gap(self, checks: Checks, began: float, what: str) -> None:
        gap = self.longest_gap(began)
        checks.that(gap <= GAP_SECONDS, f"{what}: the longest gap between acknowledged orders is {gap:.3f} s, of {GAP_SECONDS:g} s at most")

    def check_none_lost(self, checks: Checks, *joined: int) -> None:
        """After the last order: every node lists all that were acknowledged."""
        for node in (*self.cluster.up(), *joined):
            lost = {sale.buyer for sale in self.sales} - self.listed(node)
            checks.that(bool(self.sales) and not lost, f"node {node}: {len(lost)} lost of {len(self.sales)} acknowledged orders")

    def listed(self, node: int) -> set[str]:
        url, key = self.cluster.url(node, "admin"), self.cluster.operator_key
        # An audit is linearizable, so the node has applied every order afterwards.
        until("an audit", lambda: call(f"{url}/v1/skus/{SKU}/audit", credential=key))
        buyers: set[str] = set()
        cursor = ""
        while True:
            page = call(f"{url}/v1/orders?sku={SKU}&limit=1000{cursor}", credential=key)
            buyers |= {order["buyer"] for order in page["orders"]}
            if not page.get("next"):
                return buyers
            cursor = f"&cursor={page['next']}"


@contextmanager
def buying(cluster: Cluster, every: float = ORDER_EVERY_SECONDS, credential: str = "") -> Iterator[Buyers]:
    buyers = Buyers(cluster, every, credential)
    thread = threading.Thread(target=lambda: asyncio.run(buyers.come()))
    thread.start()
    try:
        yield buyers
    finally:
        buyers.done.set()
        thread.join()
