"""What a node has lost: acknowledged orders that it cannot show, and its own reports of damage."""

import json
import re
import time
from collections.abc import Iterable
from contextlib import closing
from http.client import HTTPConnection
from random import Random
from typing import Any

from harness import PATIENCE_SECONDS, Cluster, call
from sellers import REF, Sellers, Sold

ABOUT_HISTORY = re.compile(r"history|order log|journal|volume|catalog|damage")
# The orders that a sample takes from each end of each rush.
AROUND_A_CUT = 25


class Lost(Exception):
    """Ends a run at its first finding."""


class Reader:
    """Reads one node over one connection."""

    def __init__(self, cluster: Cluster, node: int, sellers: Sellers) -> None:
        self.node, self.sellers = node, sellers
        self.connection = HTTPConnection(cluster.address(node, "admin"), timeout=PATIENCE_SECONDS)

    def close(self) -> None:
        self.connection.close()

    def get(self, path: str) -> Any:
        """Repeats the request while the node answers 503, as it may during a recovery."""
        deadline = time.monotonic() + PATIENCE_SECONDS
        while True:
            self.connection.request("GET", path)
            with closing(self.connection.getresponse()) as answer:
                body = answer.read()
            if answer.status == 200:
                return json.loads(body)
            if answer.status != 503 or time.monotonic() > deadline:
                raise Lost(f"node {self.node} answers {path} with {answer.status}: {body.decode()}")
            time.sleep(0.02)

    def compare(self, found: list[Any], sold: Sold, how: str) -> None:
        due = {"id": sold[0], "status": "confirmed"} | self.sellers.texts(sold[1])
        if len(found) != 1 or any(found[0].get(name) != value for name, value in due.items()):
            raise Lost(f"node {self.node} shows the order {sold} {how} as {found}")

    def look_up(self, orders: Iterable[Sold]) -> None:
        for sold in orders:
            self.compare([self.get(f"/v1/orders/{sold[0]}")], sold, "by id")
            for name in ("buyer", "reference"):
                self.compare(self.get(f"/v1/orders?{name}={self.sellers.texts(sold[1])[name]}")["orders"], sold, f"by {name}")

    def list_all(self) -> None:
        """Finds every acknowledged order in the list, with its status, buyer and reference."""
        unseen, cursor = set(self.sellers.sold()), ""
        while unseen:
            page = self.get(f"/v1/orders?limit=1000{cursor}")
            whole = (order for order in page["orders"] if order["status"] == "confirmed" and order.get("reference") == REF + order["buyer"])
            unseen.difference_update((order["id"], order["buyer"]) for order in whole)
            if unseen and not page.get("next"):
                raise Lost(f"the list of node {self.node} lacks {len(unseen)} acknowledged orders, such as {min(unseen)}")
            cursor = f"&cursor={page.get('next')}"


def sample(sellers: Sellers, random: Random, size: int) -> list[Sold]:
    """The orders around each cut, and so many others."""
    sold = sellers.sold()
    ends = [order for rush in sellers.rushes for order in rush[:AROUND_A_CUT] + rush[-AROUND_A_CUT:]]
    return ends + random.sample(sold, min(size, len(sold)))


def missing_entries(cluster: Cluster, node: int) -> int:
    return int(cluster.metric(node, "holdfast_history_missing_entries"))


def refuse_damage(cluster: Cluster, node: int, log: str, may_lack_history: bool = False) -> None:
    """Fails if the running node has set files aside, lacks history, or has an error about it in this part of its log. Needs no peer."""
    found = [path.name for path in (cluster.dir / f"node-{node}").glob("*.damaged-*")]
    found += [line for line in log.splitlines() if (" ERROR " in line and ABOUT_HISTORY.search(line)) or "panicked" in line]
    if not may_lack_history and (missing := missing_entries(cluster, node)):
        found.append(f"it lacks the history of {missing} log entries")
    if found:
        raise Lost(f"node {node}: {'; '.join(found)}")


def refuse_alarms(cluster: Cluster, node: int) -> None:
    """Fails if a member has an alarm about history."""
    for member in call(f"{cluster.url(node, 'admin')}/v1/cluster/health")["members"]:
        if alarms := list(filter(ABOUT_HISTORY.search, member.get("alarms", []))):
            raise Lost(f"node {member['id']}: {'; '.join(alarms)}")
