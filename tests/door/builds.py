"""Processor time of all nodes for an order, and orders a second, of one build divided by those of another."""

import argparse
import time
from pathlib import Path
from statistics import median, quantiles
from typing import NamedTuple

from cluster import Checks, Cluster, running
from load import BUYERS, load_arguments, order, prepare, wrk

# Low-priority threads write the history after the load has ended.
TRAILING_SECONDS = 0.2


class Cost(NamedTuple):
    cpu_us: float
    per_second: float
    failed: int


def cpu_seconds(cluster: Cluster) -> float:
    # The ids that clock_getcpuclockid(3) returns on Linux.
    return sum(time.clock_gettime(~process.pid << 3 | 2) for process in cluster.processes.values())


def measure(args: argparse.Namespace, connections: int) -> list[tuple[Cost, Cost]]:
    with running(args.holdfast, args.base_port) as one, running(args.other, args.base_port + 50) as other:
        requests = prepare(one.folder / "orders", map(order, BUYERS))

        def cost(cluster: Cluster) -> Cost:
            node = cluster.leader() % 3 + 1 if args.follower else cluster.leader()
            before = cpu_seconds(cluster)
            done = wrk(cluster.api(node), requests, args.seconds, connections)
            time.sleep(TRAILING_SECONDS)
            return Cost((cpu_seconds(cluster) - before) * 1e6 / (done.per_second * done.seconds), done.per_second, done.failed)

        # Each goes first in every other round. The first round only warms up.
        return [(cost(one), cost(other)) if number % 2 else (cost(other), cost(one))[::-1] for number in range(args.rounds + 1)][1:]


def ratio(pairs: list[tuple[float, float]]) -> str:
    low, middle, high = quantiles(one / other for one, other in pairs)
    sides = " and ".join(f"{median(side):,.1f}" for side in zip(*pairs))
    return f"{middle:.3f} (quartiles {low:.2f} to {high:.2f}; {sides})"


def main() -> None:
    parser = load_arguments(__doc__, rounds=30)
    parser.set_defaults(seconds=1)
    parser.add_argument("other", type=Path, help="path of the program to divide by")
    parser.add_argument("--connections", type=int, nargs="+", default=[1, 100, 512])
    parser.add_argument("--follower", action="store_true", help="ask a follower instead of the leader")
    args, checks = parser.parse_args(), Checks()
    if args.rounds < 2:
        parser.error("quartiles need two rounds")
    for connections in args.connections:
        pairs = measure(args, connections)
        print(f"{connections} connections, µs an order:", ratio([(one.cpu_us, other.cpu_us) for one, other in pairs]))
        print(f"{connections} connections, orders/s:", ratio([(one.per_second, other.per_second) for one, other in pairs]))
        checks.that(not any(cost.failed for pair in pairs for cost in pair), "every order was accepted")
    checks.end()


if __name__ == "__main__":
    main()
