#!/usr/bin/env python3
"""Joins a second, and the memory for a place without a tag, ÷ another build. The clusters take turns. Needs wrk."""

import re
import statistics
from pathlib import Path

from harness import NODES, Checks, Cluster, arguments, run, running

MEASURED_PLACES, LEAST_ROUNDS = 400_000, 10


class Line:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.rates: list[float] = []
        self.places = 0
        cluster.run("sku", "create", "drop", "--stock", 0)
        cluster.run("line", "set", "drop", "--max-places", 50_000_000)

    def fill(self, seconds: int, connections: int) -> None:
        leader = self.cluster.leader()
        load = ["-t1", f"-c{connections}", f"-d{seconds}s", "-s", Path(__file__).with_name("joins.lua")]
        report = run("wrk", *load, f"{self.cluster.url(leader)}/v1/skus/drop/line", "--", f"buyer-{len(self.rates):06}")
        sent, refused, rate = (sum(map(float, re.findall(it, report))) for it in (r"(\d+) requests in", r"responses: (\d+)", r"Requests/sec: +(\S+)"))
        self.rates.append(rate * (1 - refused / sent))
        before, self.places = self.places, self.cluster.ask("line", "show", "drop")["joined"]
        if self.places == before:
            raise RuntimeError(f"nobody has joined:\n{report}")


def bytes_per_place(program: Path, base_port: int, connections: int) -> float:
    """The median slope between any two rounds, which a snapshot's passing peak does not move."""
    with Cluster(program, base_port) as cluster:
        # Huge pages become resident in steps of 2 MiB, which would move the result by more than its bound.
        cluster.node_environment = {"MIMALLOC_ALLOW_THP": "0"}
        cluster.configure("")
        cluster.open()
        line = Line(cluster)
        points: list[tuple[int, float]] = []
        while line.places < MEASURED_PLACES or len(points) < LEAST_ROUNDS:
            line.fill(1, connections)
            points.append((line.places, statistics.mean(cluster.metric(node, "process_resident_memory_bytes") for node in NODES)))
    return statistics.median((more - less) / (late - early) for early, less in points for late, more in points if early < late)


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("other", type=Path, help="the program to compare with")
    parser.add_argument("--rounds", type=int, default=20, help="twice as many if the result is close")
    parser.add_argument("--seconds", type=int, default=1)
    parser.add_argument("--connections", type=int, default=256)
    given = parser.parse_args()
    with running(given.holdfast, given.base_port) as ours, running(given.other, given.base_port + 50) as theirs:
        new, old = Line(ours), Line(theirs)

        def slowdown(number: int) -> float:
            for line in (new, old) if number % 2 else (old, new):
                line.fill(given.seconds, given.connections)
            return old.rates[-1] / new.rates[-1]

        checks.median_at_most(1 / 0.95, "time for a join ÷ the other build", lambda: [slowdown(number) for number in range(given.rounds)])
    new_bytes, old_bytes = (bytes_per_place(program, given.base_port, given.connections) for program in (given.holdfast, given.other))
    for name, line, size in (("this build", new, new_bytes), ("the other", old, old_bytes)):
        print(f"{name}: {statistics.median(line.rates):,.0f} joins a second, {size:.1f} bytes for a place")
    print(f"joins a second ÷ the other build: {statistics.median(a / b for a, b in zip(new.rates, old.rates, strict=True)):.3f}")
    memory = new_bytes / old_bytes
    checks.that(0 < memory <= 1.1, f"memory for a place ÷ the other build: {memory:.3f}, at most 1.1")
    checks.end()


if __name__ == "__main__":
    main()
