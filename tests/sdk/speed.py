#!/usr/bin/env python3
"""One shop process with each SDK ÷ the same with the SDK of a release that joined no calls. They take turns at one cluster with keys."""

import argparse
import json
import os
import signal
import statistics
import subprocess
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness import NODES, PATIENCE_SECONDS, SKU, Checks, Cluster, arguments, running, until
from install import Installed

CROWD = 512
# The least ratio of rates with the crowd, and the greatest of processor time with one buyer.
BOUNDS = {"TypeScript": (12, 0.5), "asyncio": (6, 1), "threads": (1, 1)}
CROWD_SECONDS, FROZEN_SECONDS = 2, 5
# Node compiles for a while, which counts as processor time.
LONE_SECONDS = {"TypeScript": 3, "asyncio": 1, "threads": 1}
# Purchases a second that the release's SDKs reach too.
FROZEN_RATE = 100
FROZEN_AFTER_SECONDS = 3
FROZEN_P99_RATIO = 1.2
# A call at the frozen node takes a whole attempt.
FROZEN_CALL_MS = 1000
# A shop that needs longer than this for its backlog has not kept the rate.
FROZEN_OVERTIME_SECONDS = 3

Figures = dict[str, float]


def shop_command(installed: Installed, client: str) -> list[object]:
    if client == "TypeScript":
        return ["node", installed.dir / "speed.js", installed.dir / "node_modules/holdfast-sdk"]
    packages = next(installed.dir.glob("venv/lib/*/site-packages"))
    return [installed.python, installed.dir / "speed_shop.py", *(["--threads"] if client == "threads" else []), packages]


class Comparison:
    """Of one client. Each pair has the release first."""

    def __init__(self, client: str, commands: list[list[object]], cluster: Cluster, shop_key: str, checks: Checks) -> None:
        self.client, self.commands, self.cluster, self.shop_key, self.checks = client, commands, cluster, shop_key, checks

    def measure(self, command: list[object], buyers: int, seconds: float, freezes: bool) -> Figures:
        """The client's first node is the leader."""
        leader = self.cluster.leader()
        urls = ",".join(self.cluster.url(node) for node in sorted(NODES, key=lambda node: node != leader))
        words = [str(word) for word in [*command, urls, SKU, buyers, seconds, *([FROZEN_RATE] if freezes else [])]]
        with subprocess.Popen(words, stdout=subprocess.PIPE, env=os.environ | {"HOLDFAST_KEY": self.shop_key}) as shop:
            try:
                if freezes:
                    time.sleep(FROZEN_AFTER_SECONDS)
                    self.cluster.processes[leader].send_signal(signal.SIGSTOP)
                figures: Figures = json.loads(shop.communicate(timeout=PATIENCE_SECONDS)[0])
            finally:
                shop.kill()
                self.cluster.processes[leader].send_signal(signal.SIGCONT)
        until("all nodes", lambda: all(map(self.cluster.is_ready, NODES)))
        return figures

    def pairs(self, rounds: int, buyers: int, seconds: float, freezes: bool = False) -> list[list[Figures]]:
        pairs = []
        for number in range(rounds):
            step = -1 if number % 2 else 1
            pairs.append([self.measure(command, buyers, seconds, freezes) for command in self.commands[::step]][::step])
        if errors := [[figures["errors"] for figures in pair] for pair in pairs if any(figures["errors"] for figures in pair)]:
            self.checks.that(False, f"{self.client}, {buyers} buyers: failed purchases, the release's first: {errors}")
        return pairs

    def judge(
        self, what: str, pairs: list[list[Figures]], figure: Callable[[Figures], float], bound: float, at_least: bool = False
    ) -> None:
        ratios = sorted(figure(new) / figure(old) for old, new in pairs)
        ratio, (old, new) = statistics.median(ratios), (statistics.median(map(figure, side)) for side in zip(*pairs, strict=True))
        told = (
            f"{new:.5g} ÷ {old:.5g}; ratio {ratio:.2f} ({ratios[0]:.2f} to {ratios[-1]:.2f}), at {'least' if at_least else 'most'} {bound}"
        )
        self.checks.that(ratio >= bound if at_least else ratio <= bound, f"{self.client}, {what}: {told}")

    def run(self, rounds: int) -> None:
        least_rate, most_cpu = BOUNDS[self.client]
        # Threads are far from their bound, so one round is enough.
        pairs = self.pairs(1 if self.client == "threads" else rounds, CROWD, CROWD_SECONDS)
        self.judge(
            f"{CROWD} buyers, purchases a second", pairs, lambda each: each["purchases"] / each["seconds"], least_rate, at_least=True
        )
        self.judge(f"{CROWD} buyers, processor µs a purchase", pairs, processor_us, 1)
        pairs = self.pairs(rounds, 1, LONE_SECONDS[self.client])
        self.judge("one buyer, processor µs a purchase", pairs, processor_us, most_cpu)
        self.judge("one buyer, median ms a call", pairs, lambda each: each["p50_ms"], 1)
        pairs = self.pairs(1, CROWD, FROZEN_SECONDS, freezes=True)
        seconds = [round(figures["seconds"], 1) for figures in pairs[0]]
        is_fair = pairs[0][0]["p99_ms"] > FROZEN_CALL_MS and max(seconds) <= FROZEN_SECONDS + FROZEN_OVERTIME_SECONDS
        self.checks.that(is_fair, f"{self.client}: the release's SDK met the frozen node, and both kept the rate: {seconds} s")
        self.judge(f"a frozen node, {FROZEN_RATE} purchases a second, p99 in ms", pairs, lambda each: each["p99_ms"], FROZEN_P99_RATIO)


def processor_us(figures: Figures) -> float:
    return 1e6 * figures["cpu_seconds"] / figures["purchases"]


def install(folder: Path, args: argparse.Namespace) -> list[Installed]:
    with ThreadPoolExecutor() as threads:
        programs = ("speed.ts", "speed_shop.py")
        return list(threads.map(lambda commit: Installed(folder / f"sdk-{commit}", commit=commit, programs=programs), (args.commit, "")))


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("--commit", required=True, help="of the release")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--only", nargs="+", choices=list(BOUNDS))
    args = parser.parse_args()
    with running(args.holdfast, args.base_port, access_secret=True) as cluster:
        shop_key, both = cluster.ask_for_keys(), install(cluster.dir, args)
        for client in args.only or BOUNDS:
            Comparison(client, [shop_command(installed, client) for installed in both], cluster, shop_key, checks).run(args.rounds)
    checks.end()


if __name__ == "__main__":
    main()
