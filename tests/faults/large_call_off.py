#!/usr/bin/env python3
"""One HTTP call calls off a sale with many paid orders, and the cluster gives each order exactly one record of a refund.

When the call-off runs alone, the nodes' processor time is compared with that of release 0.8.0 under its own command. Another call-off
goes through two kills of the leader and one of all nodes, and a smaller one through a restore. Beside the last, another sale runs as fast
as it can.
"""

import statistics
import time
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from typing import Any

from buyers import buying
from caller import Caller, seconds_of
from harness import NODES, PATIENCE_SECONDS, Checks, Cluster, arguments, running, until
from sellers import Sellers

MOST_PROCESSOR_TIME, LEAST_RATE = 0.2, 0.8
# The other sale's own rate is measured for so long before a call-off, and after it.
ALONE_SECONDS = 5
# Asking more often would be a load of its own.
POLL_SECONDS = 0.2
# The nodes write history in the background. They are at rest when they use less than this share of a core.
AT_REST = 0.1
# Their call-off outlasts a backup.
RESTORED_ORDERS = 10_000


class Show:
    """A sale of two items, in which each order is paid."""

    def __init__(self, cluster: Cluster, name: str, orders: int) -> None:
        self.cluster, self.name, self.operator, self.orders = cluster, name, Caller.operator(cluster), list[str]()
        shop = Caller.shop(cluster, "")
        cluster.run("sale", "create", name, "--stock", orders)
        for item, count in (("stalls", orders // 2), ("circle", orders - orders // 2)):
            cluster.run("sku", "create", f"{name}-{item}", "--sale", name, "--stock", count)
            shop.pay_many(held := shop.hold_many(f"{name}-{item}", count))
            self.orders += held

    def call_off(self) -> None:
        self.operator.call(f"/v1/skus/{self.name}/call-off", {"orders": "refund"})

    def progress(self) -> Any:
        return self.operator.call(f"/v1/skus/{self.name}/call-off")

    def await_progress(self, holds: Callable[[Any], bool]) -> None:
        until(f"the call-off of {self.name}", lambda: holds(self.progress()), lambda _: time.sleep(POLL_SECONDS))

    def await_done(self) -> None:
        self.await_progress(lambda shown: shown["state"] == "done")

    def be_refunded(self) -> None:
        self.call_off()
        self.await_done()

    def check_records(self, checks: Checks, *nodes: int) -> float:
        """Returns the time of the last record."""
        due = Counter((order, "call_off", f"pay-{order}", 1) for order in self.orders)
        for node in nodes:
            records = Caller.operator(self.cluster, node).listed(f"/v1/refunds?sku={self.name}", "refunds")
            found = Counter((it["order"], it["reason"], *it["payments"], *(line["quantity"] for line in it["lines"])) for it in records)
            checks.none((due - found) + (found - due), f"{self.name} at node {node}: missing or surplus records of {len(due):,} orders")
            checks.that(len({record["id"] for record in records}) == len(due), f"{self.name} at node {node}: each has its own id")
        return max((seconds_of(record["at"]) for record in records), default=0)


def await_rest(cluster: Cluster) -> None:
    def is_at_rest() -> bool:
        before = cluster.processor_seconds()
        time.sleep(1)
        return cluster.processor_seconds() - before < AT_REST

    until("the nodes to rest", is_at_rest)


def processor_time(cluster: Cluster, who: str, work: Callable[[], object]) -> float:
    await_rest(cluster)
    before, began = cluster.processor_seconds(), time.monotonic()
    work()
    took = time.monotonic() - began
    await_rest(cluster)
    used = cluster.processor_seconds() - before
    print(f"{who} takes {took:.1f} s, and {used:.2f} s of processor time in the nodes", flush=True)
    return used


def kept_rate(show: Show) -> float:
    """The other sale's rate during the call-off ÷ its mean rate before and after."""
    sellers = Sellers(has_metadata=False)

    def rate(work: Callable[[], object]) -> float:
        sellers.rushes[-1].clear()
        began = time.monotonic()
        work()
        return len(sellers.rushes[-1]) / (time.monotonic() - began)

    def wait() -> None:
        time.sleep(ALONE_SECONDS)

    with sellers.rush(show.cluster, NODES):
        # The first seconds are faster: the nodes do not write history yet.
        wait()
        before, began, during, ended, after = rate(wait), time.monotonic(), rate(show.be_refunded), time.monotonic(), rate(wait)
    print(f"other orders a second: {before:,.0f} before a call-off, {during:,.0f} in its {ended - began:.1f} s, {after:,.0f} after", flush=True)
    return during / statistics.mean([before, after])


def survive_kills(show: Show, checks: Checks) -> None:
    cluster, total = show.cluster, len(show.orders)

    def go_on() -> None:
        most = max(0, show.progress()["units_left"] - total // 20)
        show.await_progress(lambda shown: shown["units_left"] <= most)

    with buying(cluster) as buyers:
        show.call_off()
        for _ in range(2):
            go_on()
            leader = cluster.leader()
            print(f"leader {leader} is killed with {show.progress()['units_left']:,} paid orders left", flush=True)
            cluster.kill(leader)
            # The next leader is known before this node is back.
            cluster.leader()
            cluster.serve(leader)
        go_on()
        cluster.kill_all()
        killed = time.time()
        for node in NODES:
            cluster.launch(node, "--bootstrap")
        show.await_done()
        buyers.first_sale(time.monotonic())
    last = show.check_records(checks, *NODES)
    checks.that(last > killed, f"the last record is made {last - killed:.1f} s after all nodes were killed")
    buyers.check_none_lost(checks)


def survive_restore(show: Show, checks: Checks) -> None:
    cluster = show.cluster
    show.call_off()
    show.await_progress(lambda shown: shown["units_left"] < len(show.orders))
    cluster.run("backup", "--out=running.backup")
    saved = time.time()
    cluster.restore(cluster.dir / "running.backup")
    cluster.run("catch-up", "end")
    show.await_done()
    checks.that(show.check_records(checks, 1) > saved, "a restored cluster finishes the call-off that ran during its backup")


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("older", type=Path, help="the program of release 0.8.0")
    parser.add_argument("--orders", type=int, default=50_000, help="of each call-off; with few, it ends before the last kill")
    args = parser.parse_args()
    with running(args.older, args.base_port) as cluster:
        show = Show(cluster, "gala", args.orders)
        command = ("sku", "call-off", show.name, "--apply", "--out=refunds.csv")
        older = processor_time(cluster, "the command of 0.8.0", lambda: cluster.run(*command, seconds=5 * PATIENCE_SECONDS))
        checks.that(cluster.ask("sku", "show", show.name)["confirmed"] == 0, "that command has cancelled every order")
    with running(args.holdfast, args.base_port) as cluster:
        survive_restore(Show(cluster, "matinee", min(args.orders, RESTORED_ORDERS)), checks)
    with running(args.holdfast, args.base_port) as cluster:
        show = Show(cluster, "gala", args.orders)
        share = processor_time(cluster, "one call", show.be_refunded) / older
        checks.that(share <= MOST_PROCESSOR_TIME, f"that is {share:.2f} of the processor time, of {MOST_PROCESSOR_TIME} at most")
        show.check_records(checks, 1)
        survive_kills(Show(cluster, "opera", args.orders), checks)
        kept = kept_rate(show := Show(cluster, "revue", args.orders))
        checks.that(kept >= LEAST_RATE, f"the other sale keeps {kept:.2f} of its rate, of {LEAST_RATE} at least")
        show.check_records(checks, 1)
    checks.end()


if __name__ == "__main__":
    main()
