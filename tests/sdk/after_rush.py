#!/usr/bin/env python3
"""Each client sells at half of its node's capacity, and meets a rush of 10 s at five times the capacity.

No confirm fails, new orders end definitely and soon, and within 5 s the calls take their usual time. Every final answer agrees with the
node's orders. With --commit only the final answers are judged. The disk limits each node. But the asyncio client needs up to a whole core
for the 1,800 buyers a second: with less, they queue in its event loop, and it recovers late. Needs cc.
"""

import asyncio
import math
from collections import Counter
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from harness import HOST, PATIENCE_SECONDS, SKU, TOP, Checks, Cluster, arguments, run
from install import Installed
from purchases import Purchases, all_orders
from workers import clients, now_us, working

SYNC_MS, BATCH_REQUESTS = 80, 64
# Purchases a second. Each is two requests, and a commit takes a little longer than its sync.
CAPACITY = 0.9 * BATCH_REQUESTS / 2 * 1000 / SYNC_MS
# The seconds of each phase, and its buyers as a multiple of the capacity.
PHASES = {"warm-up": (2, 0.5), "before": (3, 0.5), "rush": (10, 5), "recovery": (5, 0.5), "after": (3, 0.5)}
RETRY_FOR_SECONDS = 10
# Afterwards, nine calls of ten may take so many times as long as before.
MOST_SLOWDOWN = 2
# A server with threads turns further buyers away. They would wait for one of worker.py's threads, outside the SDK.
MOST_BUYERS_IN_THREADS = 500


class SlowNode(Cluster):
    """A cluster of one node with a slow disk."""

    def open(self) -> None:
        run("cc", "-shared", "-fPIC", "-o", self.dir / "surroundings.so", TOP / "tests/support/surroundings.c", "-ldl")
        self.node_environment = {"LD_PRELOAD": str(self.dir / "surroundings.so"), "SLOW_SYNC_FILE": str(self.dir / "sync-ms")}
        (self.dir / "sync-ms").write_text(str(SYNC_MS))
        settings = f'[cluster]\nsecret = "{self.secret}"\n[orders]\nmax_batch_requests = {BATCH_REQUESTS}\n'
        (self.dir / "cluster.toml").write_text(settings + self.entry(1, HOST))
        self.serve(1)
        self.run("sku", "create", SKU, "--stock", "1000000000")

    def urls(self, listener: str) -> str:
        return self.url(1, listener)

    def up(self) -> list[int]:
        return [1]


async def sell(name: str, command: list[str], node: SlowNode) -> Purchases:
    """Buyers arrive at fixed rates, whatever the answers. Each is named after her phase."""
    most = MOST_BUYERS_IN_THREADS if name == "Python" else math.inf
    async with working(command, [node.url(1)], RETRY_FOR_SECONDS) as worker, asyncio.timeout(4 * PATIENCE_SECONDS):
        crowd = Purchases(name, worker, buyers=0)
        await crowd.buy(f"{name}-first")
        async with asyncio.TaskGroup() as tasks:
            for phase, (seconds, load) in PHASES.items():
                began_us, rate = now_us(), load * CAPACITY
                for number in range(int(seconds * rate)):
                    while now_us() < began_us + 1e6 * number / rate:
                        await asyncio.sleep(0.01)
                    if len(worker.waiting) < most:
                        tasks.create_task(crowd.buy(f"{name}-{phase}-{number}"))
    return crowd


def milliseconds(calls: list[dict[str, Any]], quantile: float) -> float:
    times = sorted((call["ended_us"] - call["began_us"]) / 1000 for call in calls) or [math.nan]
    return float(times[int(quantile * (len(times) - 1))])


def judge(crowd: Purchases, checks: Checks) -> None:
    for asked, allowed in (("order", {"ok", "unavailable"}), ("confirm", {"ok"})):
        calls, what = [call for call in crowd.worker.calls if call["asked"] == asked], f"{crowd.name}, {asked}s"
        outcomes, longest = Counter(call["outcome"] for call in calls), milliseconds(calls, 1)
        checks.that(outcomes.keys() <= allowed and longest < 1000 * RETRY_FOR_SECONDS, f"{what}: {dict(outcomes)} within {longest:.0f} ms")
        before, after = ([call for call in calls if f"-{phase}-" in call["buyer"]] for phase in ("before", "after"))
        usual, late, failed = milliseconds(before, 0.9), milliseconds(after, 0.9), sum(call["outcome"] != "ok" for call in after)
        figures = f"p90 {usual:.0f} ms before the rush; from 5 s after it {late:.0f} ms, and {failed} failed"
        checks.that(late <= MOST_SLOWDOWN * usual and not failed, f"{what}: {figures}")


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("--commit", default="", help="of the release whose SDKs sell, instead of the last commit")
    parser.add_argument("--rust", metavar="PATH", help="the example `worker` of holdfast-client, which then sells too")
    args = parser.parse_args()
    with TemporaryDirectory(prefix="holdfast-") as folder:
        commands = clients(Installed(Path(folder), commit=args.commit, programs=("worker.py", "worker.ts")))
        if args.rust:
            commands["Rust"] = ["env", args.rust]
        for name, command in commands.items():
            with SlowNode(args.holdfast, args.base_port) as node:
                node.open()
                crowd = asyncio.run(sell(name, command, node))
                crowd.compare(all_orders(node), checks)
            if not args.commit:
                judge(crowd, checks)
    checks.end()


if __name__ == "__main__":
    main()
