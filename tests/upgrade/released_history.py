"""A released program writes so much history that it packs keys into runs. The new program reads all of it, and writes more.

Runs hold the keys of references and of forgotten buyers, so the cluster forgets as early as it can. The release makes one run for each
64 MiB of history. Each wave of orders exceeds that, and uses the same buyers and references again.
"""

import mmap
import time
from pathlib import Path
from typing import Any

from harness import NODES, PATIENCE_SECONDS, SKU, Checks, Cluster, arguments, call, running, until

FORGETFUL = "[orders]\nidempotency_ttl_ms = 60000\nidempotency_after_end_ms = 1000\ncancel_window_ms = 60000\nbuyer_retention_ms = 1000"
REMEMBERED_SECONDS = 60
# Each tick forgets the buyers of one shard.
BUYER_SHARDS = 16
WAVE_ORDERS = 65_000
BATCH_ORDERS = 1_000
BUYERS = 5_000
# With this metadata an order takes over 1 KiB.
NOTE_DIGITS = 1_000
# One order in so many is held and then paid or released, and is looked up at every node.
SAMPLE_EVERY = 250
FIELDS = ("id", "buyer", "reference", "status", "payment")
# In release 0.4.0, the letter and the length of a key in a run: of a buyer, and of a reference.
BUYER_KEY, REFERENCE_KEY = (b"B", 32), (b"R", 24)
# How the release ends at two of the nodes.
STOPPED, KILLED = NODES[:2]
VERIFY_SECONDS = 600

Order = dict[str, Any]


def request_of(number: int) -> Order:
    return {
        "idempotency_key": f"key-{number}",
        "buyer": f"buyer-{number % BUYERS}",
        "lines": [{"sku": SKU, "quantity": 1}],
        "reference": f"cart-{number % WAVE_ORDERS}",
        "metadata": {"note": str(number).zfill(NOTE_DIGITS)},
        "confirm": number % SAMPLE_EVERY != 0,
    }


def summary(order: Order) -> Order:
    return {field: order.get(field) for field in FIELDS}


def has_pack(database: Path, run: int, key: tuple[bytes, int]) -> bool:
    """Whether a pack of this run begins with such a key. No command shows runs, but a pack has its first key unabridged."""
    letter, length = key
    with database.open("rb") as file, mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as content:
        return content.find(bytes([0, length]) + b"U" + run.to_bytes(4) + letter) >= 0


def slowly(_: float) -> None:
    time.sleep(1)


def stop(cluster: Cluster) -> None:
    for node in cluster.up():
        cluster.processes[node].communicate(timeout=PATIENCE_SECONDS)


class History:
    """The orders of a cluster, as they must be found."""

    def __init__(self, cluster: Cluster, checks: Checks) -> None:
        self.cluster, self.checks = cluster, checks
        # In the order of their numbers.
        self.orders: list[Order] = []

    def ask(self, node: int, path: str, body: object = None) -> Any:
        """Repeats a request until it succeeds."""
        answers: list[Any] = []

        def succeeds() -> bool:
            answers.append(call(self.cluster.url(node, "admin") + path, body))
            return True

        until(f"node {node} to answer {path}", succeeds)
        return answers[0]

    def place(self, node: int, numbers: range) -> list[str]:
        """Returns the ids of these orders. Those that a busy node refuses are sent again."""
        ids: dict[int, str] = {}

        def has_all() -> bool:
            missing = [number for number in numbers if number not in ids]
            results = call(f"{self.cluster.url(node)}/v1/orders/batch", {"orders": [request_of(number) for number in missing]})["results"]
            ids.update({number: result["order"]["id"] for number, result in zip(missing, results, strict=True) if result.get("order")})
            return len(ids) == len(numbers)

        until(f"the orders of {numbers}", has_all)
        return [ids[number] for number in numbers]

    def write_wave(self) -> None:
        for batch in range(WAVE_ORDERS // BATCH_ORDERS):
            node, numbers = NODES[batch % len(NODES)], range(len(self.orders), len(self.orders) + BATCH_ORDERS)
            for number, order_id in zip(numbers, self.place(node, numbers), strict=True):
                order = summary(request_of(number)) | {"id": order_id, "status": "confirmed"}
                if number % (2 * SAMPLE_EVERY) == 0:
                    order["payment"] = f"pay-{number}"
                    self.ask(node, f"/v1/orders/{order_id}/confirm", {"payment": order["payment"]})
                elif number % SAMPLE_EVERY == 0:
                    order["status"] = "released"
                    self.ask(node, f"/v1/orders/{order_id}/release", {})
                self.orders.append(order)
        print(f"{len(self.orders)} orders are written", flush=True)

    def wait_until_forgotten(self) -> None:
        """The cluster forgets the orders, and then their buyers. One open hold makes it log a tick each second."""
        self.cluster.run("sku", "create", "ticking", "--stock", 1, "--hold-ttl-ms", 86_400_000)
        self.cluster.run("buy", "ticking", "--buyer", "clock")
        time.sleep(REMEMBERED_SECONDS)
        until("the orders to be forgotten", lambda: self.cluster.metric(1, "holdfast_remembered_orders") == 1, slowly)
        swept = self.audit(1)["index"] + BUYER_SHARDS
        until("the buyers to be forgotten", lambda: self.audit(1)["index"] > swept, slowly)

    def audit(self, node: int) -> Any:
        """It is linearizable, so the node has applied every order afterwards."""
        return self.ask(node, f"/v1/skus/{SKU}/audit")

    def listed(self, node: int, query: str) -> list[Order]:
        orders: list[Order] = []
        cursor = ""
        while True:
            page = self.ask(node, f"/v1/orders?limit=1000&{query}{cursor}")
            orders += map(summary, page["orders"])
            if not page.get("next"):
                return sorted(orders, key=lambda order: order["id"])
            cursor = f"&cursor={page['next']}"

    def check_lists(self, node: int, field: str, values: set[str]) -> None:
        due: dict[str, list[Order]] = {value: [] for value in values}
        for order in sorted((order for order in self.orders if order[field] in due), key=lambda order: order["id"]):
            due[order[field]].append(order)
        wrong = [value for value, orders in due.items() if self.listed(node, f"{field}={value}") != orders]
        self.checks.that(not wrong, f"node {node} finds {sum(map(len, due.values()))} orders by {field}; wrong lists: {wrong[:5]}")

    def check_all(self) -> None:
        """Every node lists all orders, and finds a sample by id, by buyer and by reference."""
        sample = [number + step for number in range(0, len(self.orders), SAMPLE_EVERY) for step in (0, 1)]
        for node in NODES:
            self.audit(node)
            listed = self.listed(node, f"sku={SKU}")
            self.checks.that(listed == sorted(self.orders, key=lambda order: order["id"]), f"node {node} lists {len(listed)} orders")
            found = {number: self.ask(node, f"/v1/orders/{self.orders[number]['id']}") for number in sample}
            wrong = [n for n, order in found.items() if (summary(order), order["metadata"]) != (self.orders[n], request_of(n)["metadata"])]
            self.checks.that(not wrong, f"node {node} finds {len(found)} orders by id, with their metadata; wrong: {wrong[:5]}")
            for field in ("buyer", "reference"):
                self.check_lists(node, field, {self.orders[number][field] for number in sample} | {"unknown"})

    def wait_for_runs(self, node: int) -> None:
        """A node begins a run only when the one before is complete. So runs 0 and 1 are complete, and run 1 has both kinds of keys."""
        packs = [(0, REFERENCE_KEY), (1, BUYER_KEY), (1, REFERENCE_KEY), (2, REFERENCE_KEY)]
        database = self.cluster.dir / f"node-{node}/orders/db"
        until(f"the runs of node {node}", lambda: all(has_pack(database, *pack) for pack in packs), slowly)
        print(f"node {node} has three runs, with keys of buyers and of references", flush=True)

    def verify(self, node: int) -> None:
        verdict = self.cluster.run("verify", "--data", f"node-{node}", seconds=VERIFY_SECONDS).splitlines()[-1]
        # The open hold is one more order.
        self.checks.that(verdict.startswith("sound:") and f" {len(self.orders) + 1} orders" in verdict, f"node {node}: {verdict}")


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("older", type=Path, help="path of the program of release 0.4.0")
    args, checks = parser.parse_args(), Checks()
    with running(args.older, args.base_port, FORGETFUL) as cluster:
        history = History(cluster, checks)
        cluster.run("level", "raise")
        history.write_wave()
        history.wait_until_forgotten()
        history.write_wave()
        history.write_wave()
        for node in NODES:
            history.wait_for_runs(node)
            history.audit(node)
        cluster.kill(KILLED)
        stop(cluster)

        cluster.program = args.holdfast
        history.verify(STOPPED)
        cluster.serve(*NODES)
        history.check_all()
        print(cluster.run("level", "raise"))
        history.write_wave()
        history.check_all()
        # A node that cannot read its order log sets it aside, and may get the same orders from its Raft log or its peers.
        aside = [str(path.relative_to(cluster.dir)) for path in cluster.dir.glob("node-*/orders?*")]
        checks.that(not aside, f"no order log was set aside: {aside}")
        stop(cluster)
        history.verify(KILLED)
    checks.end()


if __name__ == "__main__":
    main()
