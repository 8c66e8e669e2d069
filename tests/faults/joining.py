"""A new member gets a long log in time, on slow networks and slow disks too, while the cluster sells and its leader is killed.

The log has a million orders. The leader is killed when the new node has a tenth of it. With a round trip R and syncs of S, that node must sell
within 15 s + 2 (1 s + 10 (R + S)) of the kill, and every node must have every acknowledged order. Needs a C compiler and a quiet machine.
"""

import argparse
import time

from distance import RELAY_HOST
from harness import HOST, Checks, Cluster, arguments, until
from slowness import NEWCOMER, Slowness, selling, slow_cluster

CELLS = (Slowness(0, 0), Slowness(150, 0), Slowness(0, 350), Slowness(150, 350))
# CATCH_UP_MS of raft/src/limits.rs. It begins again with each leader.
CATCH_UP_SECONDS = 15
APPLIED = "holdfast_raft_applied_index"


def fill(cluster: Cluster, orders: int) -> None:
    while orders > 0:
        report = cluster.ask("bench", "batch", "--sizes", 2048, "--connections", 12, "--seconds", 2, "--hold-ms", 0)
        if not (sold := report["points"][0]["counts"]["acknowledged"]):
            raise RuntimeError("the cluster sells nothing")
        orders -= sold


def join(args: argparse.Namespace, slowness: Slowness, checks: Checks) -> None:
    with slow_cluster(args, slowness) as cluster:
        fill(cluster, args.orders)
        with selling(cluster, slowness) as buyers:
            leader = cluster.leader()
            filled = cluster.metric(leader, APPLIED)
            cluster.join(NEWCOMER, RELAY_HOST if slowness.round_trip_ms else HOST)
            until("a tenth of the log", lambda: cluster.metric(NEWCOMER, APPLIED) > filled / 10)
            killed = time.monotonic()
            cluster.kill(leader)
            share = cluster.metric(NEWCOMER, APPLIED) / filled
            until("an order at the new member", lambda: cluster.is_ready(NEWCOMER) and cluster.buy(NEWCOMER).status == 201)
            # One failover, the log, and as long again as a failover for the session and the order.
            took, bound = time.monotonic() - killed, CATCH_UP_SECONDS + 2 * slowness.bound
            checks.that(share < 1, f"{slowness}: the leader is killed when the new member has {share:.0%} of the log")
            checks.that(took <= bound, f"{slowness}: it sells {took:.1f} s later, of {bound:g} s at most")
        buyers.check_none_lost(checks, NEWCOMER)


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("--orders", type=int, default=1_000_000, help="in the log before the join")
    args, checks = parser.parse_args(), Checks()
    for cell in CELLS:
        join(args, cell, checks)
    checks.end()


if __name__ == "__main__":
    main()
