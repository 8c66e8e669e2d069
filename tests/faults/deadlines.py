"""Only an outage moves the deadline of a hold: no failover does, also on slow disks, and no rolling upgrade. A restore is one.

The cases run at once, each on its own cluster with open holds and offers.
"""

import argparse
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from caller import Caller, seconds_of
from crowd import post_all
from harness import SKU, Checks, Cluster, arguments, running, until
from slowness import Slowness, slow_cluster

HOLD_MS = 3_600_000
# A longer gap in the log is an outage.
OUTAGE_SECONDS = 12


class Holds:
    def __init__(self, checks: Checks, cluster: Cluster, count: int) -> None:
        key = cluster.ask_for_keys()
        self.checks, self.cluster, self.shop = checks, cluster, Caller.shop(cluster, key)
        for sku in ("cap", "raffle"):
            cluster.run("sku", "create", sku, "--stock", count, "--hold-ttl-ms", HOLD_MS)
        cluster.run("line", "set", "raffle")
        self.shop.hold_many("cap", count)
        post_all(cluster, "/v1/skus/raffle/line", ({"buyer": f"fan-{number}"} for number in range(count)), key)
        until("all offers", lambda: cluster.ask("sku", "show", "raffle")["held"] == count)
        self.deadlines, self.outage = self.read(1), self.last_outage()
        assert len(self.deadlines) == 2 * count

    def read(self, node: int) -> dict[str, float]:
        operator = Caller.operator(self.cluster, node)
        # An audit is linearizable, so the node has applied everything afterwards.
        operator.call(f"/v1/skus/{SKU}/audit")
        return {order["id"]: seconds_of(order["expires_at"]) for order in operator.listed("/v1/orders?status=held&limit=1000", "orders")}

    def last_outage(self) -> Any:
        return Caller.operator(self.cluster).call("/v1/cluster/health").get("last_outage")

    def check(self, what: str) -> None:
        # A gap is noticed only with the next entry.
        self.shop.pay_many(self.shop.hold_many(SKU, 1))
        moved = {order for node in self.cluster.members for order, _ in self.read(node).items() ^ self.deadlines.items()}
        outage = self.last_outage()
        told = f"{what}: {len(moved)} of {len(self.deadlines):,} deadlines have moved at any node"
        self.checks.that(not moved and outage == self.outage, told + ("" if outage == self.outage else f"; health says {outage}"))

    def fail_over(self, times: int, what: str) -> None:
        longest = 0.0
        for _ in range(times):
            leader, began = self.cluster.leader(), time.monotonic()
            self.cluster.kill(leader)
            self.shop.pay_many(self.shop.hold_many(SKU, 1))
            longest = max(longest, time.monotonic() - began)
            self.cluster.serve(leader)
        self.check(f"{times} failovers {what}, with a purchase within {longest:.1f} s of each")

    def have_outage(self) -> None:
        """Shows that these checks would see a moved deadline."""
        self.cluster.kill_all()
        time.sleep(OUTAGE_SECONDS + 1)
        self.cluster.serve(*self.cluster.members)
        until("the report of the outage", self.last_outage)
        before, self.deadlines, self.outage = self.deadlines, self.read(1), self.last_outage()
        gains = {round((self.deadlines[order] - deadline) * 1000) for order, deadline in before.items()}
        self.checks.that(gains == {2 * self.outage["away_ms"]}, f"an outage of {self.outage['away_ms']} ms adds {gains} ms to each hold")

    def restore(self, what: str) -> None:
        self.cluster.run("backup", "--out", backup := self.cluster.dir / f"{time.time_ns()}.backup")
        self.cluster.kill_all()
        time.sleep(OUTAGE_SECONDS + 1)
        self.cluster.restore(backup)
        self.cluster.run("catch-up", "end")
        # The new cluster reports no outage.
        before, self.deadlines, self.outage = self.deadlines, self.read(1), None
        gains = {round((self.deadlines[order] - deadline) * 1000) for order, deadline in before.items()}
        self.checks.that(len(gains) == 1 and min(gains) > 2000 * OUTAGE_SECONDS, f"{what} adds {gains} ms to each hold")
        self.check(f"after {what}")


def failovers(checks: Checks, args: argparse.Namespace) -> None:
    with running(args.holdfast, args.base_port, access_secret=True) as cluster:
        Holds(checks, cluster, args.holds).fail_over(args.failovers, "on this machine's disks")


def slow_disks(checks: Checks, args: argparse.Namespace) -> None:
    own = argparse.Namespace(holdfast=args.holdfast, base_port=args.base_port + 30)
    with slow_cluster(own, Slowness(0, args.sync_ms), access_secret=True) as cluster:
        holds, began = Holds(checks, cluster, args.holds), time.monotonic()
        holds.shop.pay_many(holds.shop.hold_many(SKU, 1))
        assert time.monotonic() - began >= 2 * args.sync_ms / 1000, "the disks are not slow"
        holds.fail_over(args.failovers, f"with syncs of {args.sync_ms} ms")


def upgrade_and_restore(checks: Checks, args: argparse.Namespace) -> None:
    with running(args.older, args.base_port + 60, access_secret=True) as cluster:
        holds = Holds(checks, cluster, args.holds)
        cluster.upgrade(args.holdfast)
        holds.check("a rolling upgrade")
        cluster.upgrade(args.holdfast)
        holds.check("a rolling restart")
        holds.restore("a restore")
        holds.have_outage()
        holds.restore("a restore after that outage")


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("older", type=Path, help="the program of the previous release")
    parser.add_argument("--holds", type=int, default=1000, help="and as many offers")
    parser.add_argument("--failovers", type=int, default=50)
    parser.add_argument("--sync-ms", type=int, default=100, help="what each sync of a slow disk takes")
    args = parser.parse_args()
    with ThreadPoolExecutor() as pool:
        for done in [pool.submit(case, checks, args) for case in (failovers, slow_disks, upgrade_and_restore)]:
            done.result()
    checks.end()


if __name__ == "__main__":
    main()
