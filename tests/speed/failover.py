"""With default settings, a cluster sells again soon after its leader is killed: on slow networks and disks, without a resolver, in a burst."""

import argparse
import itertools
import math
import resource
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager, nullcontext
from datetime import datetime
from functools import partial
from pathlib import Path
from statistics import median

from harness import HOST, NODES, SKU, Checks, Cluster, arguments, running
from slowness import Slowness, selling, slow_cluster

PARTS = ("kills", "steady", "resolver", "burst")
MEDIAN_SECONDS = 0.35
# Sales before each kill. No leader is younger, and a resolver has been down for as long.
SELLS_FIRST_SECONDS = 4
# A steady cluster accepts at least this share of the orders at their first attempt.
STEADY_SHARE = 0.9
NAME = "node-{node}.holdfast.test"
BURST_CONNECTIONS = 2100
BURST_RUNS = 5
# How long a burst goes on after the kill.
BURST_SECONDS = 15
VOTES_WITHIN_SECONDS = 5
ACCEPTED = 'holdfast_orders_total{outcome="accepted"}'
ORDERS = Path(__file__).parent.parent / "bench" / "orders.lua"


@contextmanager
def resolver_down(cluster: Cluster) -> Iterator[None]:
    flag = Path(cluster.node_environment["RESOLVER_DOWN_FILE"])
    flag.touch()
    lookup = f"import socket; socket.getaddrinfo('{NAME.format(node=1)}', 1)"
    with subprocess.Popen([sys.executable, "-c", lookup], env=cluster.node_environment) as witness:
        try:
            yield
            has_hung = witness.poll() is None
        finally:
            flag.unlink()
    if not has_hung or witness.returncode != 0:
        raise RuntimeError("a lookup did not hang until the resolver was back")


def failover(cluster: Cluster, slowness: Slowness) -> float:
    """Kills the leader during sales. Returns the seconds from the signal until an order is accepted that was sent after its death."""
    with selling(cluster, slowness) as buyers:
        buyers.first_sale(time.monotonic() + SELLS_FIRST_SECONDS)
        leader, killed = cluster.leader(), time.monotonic()
        cluster.kill(leader)
        return buyers.first_sale(time.monotonic()) - killed


def kills(checks: Checks, args: argparse.Namespace, slowness: Slowness, without_resolver: bool = False) -> tuple[bool, str]:
    gaps: list[float] = []

    def kill(times: int) -> list[float]:
        for _ in range(times):
            cluster.serve(*(node for node in NODES if node not in cluster.up()))
            with resolver_down(cluster) if without_resolver else nullcontext():
                gaps.append(failover(cluster, slowness))
        return gaps[-times:]

    with slow_cluster(args, slowness, NAME if without_resolver else HOST) as cluster:
        if slowness.seconds or without_resolver:
            kill(args.kills or 3)
        else:
            checks.median_at_most(MEDIAN_SECONDS, "seconds of a failover", partial(kill, args.kills or 9))
    told = f"longest {max(gaps):.3f} s, at most {slowness.bound:.2f}; median {median(gaps):.3f} s"
    holds = max(gaps) <= slowness.bound
    return holds, f"{told} ({' '.join(f'{gap:.3f}' for gap in gaps)})"


def steady(args: argparse.Namespace, slowness: Slowness) -> tuple[bool, str]:
    with slow_cluster(args, slowness) as cluster:

        def term() -> int:
            return int(max(cluster.metric(node, "holdfast_raft_term") for node in NODES))

        before = term()
        with selling(cluster, slowness) as buyers:
            time.sleep(args.seconds)
        elections, times = term() - before, [sale.accepted - sale.sent for sale in buyers.sales]
    told = f"{elections} elections in {args.seconds} s; {len(times)} of {buyers.offered} orders accepted"
    told += f", in a median of {median(times):.2f} s" if times else ""
    return not elections and len(times) >= STEADY_SHARE * buyers.offered, told


def burst(args: argparse.Namespace) -> tuple[float, float]:
    """Kills the leader under a crowd. Returns the seconds until a node asks for votes, and the longest time without a new order."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    with running(args.holdfast, args.base_port) as cluster, ExitStack() as crowds:
        leader = cluster.leader()
        for node in NODES:
            load = ["wrk", "-t1", f"-c{BURST_CONNECTIONS // len(NODES)}", f"-d{2 * (SELLS_FIRST_SECONDS + BURST_SECONDS)}s", f"-s{ORDERS}"]
            crowd = crowds.enter_context(subprocess.Popen([*load, cluster.url(node), "--", str(node), SKU], stdout=subprocess.DEVNULL))
            crowds.callback(crowd.kill)
        time.sleep(SELLS_FIRST_SECONDS)
        killed = time.time()
        cluster.kill(leader)
        sold, sold_at, longest = None, killed, 0.0
        while time.time() < killed + BURST_SECONDS:
            now_sold = sum(cluster.metric(node, ACCEPTED) for node in cluster.up())
            longest = max(longest, time.time() - sold_at)
            if sold is not None and now_sold > sold:
                sold_at = time.time()
            sold = now_sold
            time.sleep(0.05)
        lines = [line for node in cluster.up() for line in cluster.log(f"node-{node}").splitlines() if "asking for votes" in line]
    asked = [datetime.fromisoformat(line.split()[0]).timestamp() - killed for line in lines]
    return min((after for after in asked if after > 0), default=math.inf), longest


def bursts(args: argparse.Namespace, _: Slowness) -> tuple[bool, str]:
    asked, pauses = zip(*(burst(args) for _ in range(args.kills or BURST_RUNS)), strict=True)
    told = f"{BURST_CONNECTIONS} connections: votes were asked for after {' '.join(f'{after:.2f}' for after in asked)} s"
    told += f", at most {VOTES_WITHIN_SECONDS}; longest pauses {' '.join(f'{pause:.2f}' for pause in pauses)} s"
    return max(asked) <= VOTES_WITHIN_SECONDS, told


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("--only", nargs="+", choices=PARTS, default=PARTS)
    parser.add_argument("--round-trips", type=int, nargs="+", default=[0, 25, 150], metavar="MS", help="`steady` takes the longest")
    parser.add_argument("--syncs", type=int, nargs="+", default=[0, 100, 350], metavar="MS", help="`steady` takes the longest")
    parser.add_argument("--kills", type=int, help="in each line of the table; default: 3, 9 where the median counts, 5 in a burst")
    parser.add_argument("--seconds", type=int, default=120, help="length of `steady`")
    args, checks = parser.parse_args(), Checks()

    def line(part: str, slowness: Slowness, measure: Callable[[argparse.Namespace, Slowness], tuple[bool, str]]) -> None:
        if part not in args.only:
            return
        try:
            holds, told = measure(args, slowness)
        except (OSError, RuntimeError, subprocess.SubprocessError) as error:
            holds, told = False, str(error).strip()
        checks.that(holds, f"{part:8} {slowness}  {told}")

    cells = [Slowness(*cell) for cell in itertools.product(args.round_trips, args.syncs)]
    for cell in cells:
        line("kills", cell, partial(kills, checks))
    line("steady", max(cells), steady)
    line("resolver", Slowness(0, 0), partial(kills, checks, without_resolver=True))
    line("burst", Slowness(0, 0), bursts)
    checks.end()


if __name__ == "__main__":
    main()
