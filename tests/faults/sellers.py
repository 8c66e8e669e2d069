"""Sells as fast as nodes take orders. Batches are prepared and answers are not parsed, so that the nodes get the processors."""

import json
import re
import time
from collections.abc import Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from hashlib import shake_128
from http.client import HTTPConnection, HTTPException
from itertools import count
from threading import Event

from harness import PATIENCE_SECONDS, Site, order_of

BATCH = 500
CONNECTIONS = 6
METADATA_BYTES = 900
# Stands for the number of a batch.
MARK = "########"
# A reference is this and the buyer.
REF = "ref-"
ACKNOWLEDGED = re.compile(r'"id":"(\w+)","status":"confirmed","buyer":"([\d-]+)"')

# The id and the buyer of an order. The buyer determines its other texts.
Sold = tuple[str, str]


class Sellers:
    def __init__(self, has_metadata: bool) -> None:
        # Random texts, which no layer can make small.
        self.metadata = [{"note": shake_128(b"%d" % at).hexdigest(METADATA_BYTES // 2)} if has_metadata else None for at in range(BATCH)]
        buyers = [f"{at}-{MARK}" for at in range(BATCH)]
        orders = [order_of(buyer) | {"idempotency_key": buyer, "confirm": True} | self.texts(buyer) for buyer in buyers]
        self.batch = json.dumps({"orders": [{name: value for name, value in order.items() if value} for order in orders]}).encode()
        self.numbers = count()
        # The acknowledged orders of each rush, in the order of their answers.
        self.rushes: list[list[Sold]] = []
        self.seconds = 0.0

    def texts(self, buyer: str) -> dict[str, object]:
        return {"buyer": buyer, "reference": REF + buyer, "metadata": self.metadata[int(buyer.partition("-")[0])]}

    def sold(self) -> list[Sold]:
        return [order for rush in self.rushes for order in rush]

    @contextmanager
    def rush(self, site: Site, nodes: Iterable[int]) -> Iterator[Event]:
        """Sells until the event is set, or the block ends. A later answer does not count: its node may have run on a dead disk."""
        over, began, addresses = Event(), time.monotonic(), [site.address(node) for node in nodes]
        self.rushes.append([])
        with ThreadPoolExecutor(CONNECTIONS) as pool:
            sellers = [pool.submit(self.sell, addresses[at % len(addresses)], over) for at in range(CONNECTIONS)]
            try:
                yield over
            finally:
                over.set()
                self.seconds += time.monotonic() - began
        for seller in sellers:
            seller.result()

    def sell(self, address: str, over: Event) -> None:
        while not over.is_set():
            with suppress(OSError, HTTPException), closing(HTTPConnection(address, timeout=PATIENCE_SECONDS)) as connection:
                while not over.is_set():
                    body = self.batch.replace(MARK.encode(), b"%08d" % next(self.numbers))
                    connection.request("POST", "/v1/orders/batch", body, {"Content-Type": "application/json"})
                    answer = connection.getresponse().read()
                    if not over.is_set():
                        self.rushes[-1].extend(ACKNOWLEDGED.findall(answer.decode()))
            over.wait(0.01)
