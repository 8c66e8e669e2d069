#!/usr/bin/env python3
"""Each installed SDK places orders while nodes are killed and paused and answers are lost, and the oracle judges what it reported.

The history has the SDK's results, not its attempts. So an order whose call was refused is one that nobody asked for, which the oracle finds.
One SKU has few units, which come and go: there a late attempt can succeed after its retry was refused.
With --sell-out it runs the trial of sell_out.py instead.
"""

import asyncio
import itertools
import json
import os
import signal
import statistics
import subprocess
from collections import Counter
from contextlib import AsyncExitStack
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from harness import HOST, NODES, PATIENCE_SECONDS, Checks, Cluster, arguments, call
from install import Installed
from purchases import all_orders
from relay import Relays
from sell_out import sell_out
from workers import Worker, clients, now_us, working

BUYERS = 24
FAULTS = ("kill the leader", "pause the node in use", "kill the node in use", "pause the leader")
FAULT_SECONDS = 3
# Shorter than an attempt, so that calls also end as unknown and are made again.
RETRY_FOR_SECONDS = 1.5
SKUS: list[dict[str, Any]] = [
    {"sku": "ample", "stock": 10**6, "hold_ttl_ms": 3_600_000},
    {"sku": "scarce", "stock": 2, "hold_ttl_ms": 3_600_000},
]
HUNG_CALLS = 200
HUNG_MEDIAN_MS = 50


class Sale:
    def __init__(self, cluster: Cluster, worker: Worker, relays: Relays, orders: int) -> None:
        self.cluster, self.worker, self.relays, self.orders = cluster, worker, relays, orders
        self.placed = 0
        self.faults_are_over = False
        self.numbers = itertools.count()
        # The last outcome of each buyer's one key.
        self.outcomes: dict[str, str] = {}

    async def run(self) -> None:
        async with asyncio.TaskGroup() as tasks:
            for _ in range(BUYERS):
                tasks.create_task(self.buy())
            for number, fault in enumerate(FAULTS, 1):
                while self.placed < self.orders * number / (len(FAULTS) + 1):
                    await asyncio.sleep(0.01)
                await self.inflict(fault)
            self.faults_are_over = True

    async def buy(self) -> None:
        async with asyncio.timeout(20 * PATIENCE_SECONDS):
            while self.placed < self.orders or not self.faults_are_over:
                number = next(self.numbers)
                buyer, sku = f"buyer-{number}", "scarce" if number % 5 == 0 else "ample"
                result = await self.worker.settle(asked="order", buyer=buyer, key=f"cart-{number}", sku=sku)
                self.outcomes[buyer] = result["outcome"]
                self.placed += result["outcome"] == "ok"
                if result["outcome"] == "ok" and number % 5 < 2:
                    step = {"asked": "release" if sku == "scarce" else "confirm", "id": result["answer"]["id"]}
                    while (await self.worker.settle(**step))["outcome"] == "unavailable":
                        await asyncio.sleep(0.1)
                elif result["outcome"] == "unavailable":
                    await asyncio.sleep(0.1)

    async def inflict(self, fault: str) -> None:
        in_use = next(node for node in NODES if self.cluster.port(node) == self.relays.last_port)
        node = await asyncio.to_thread(self.cluster.leader) if "leader" in fault else in_use
        process = self.cluster.processes[node]
        process.send_signal(signal.SIGKILL if "kill" in fault else signal.SIGSTOP)
        await asyncio.sleep(FAULT_SECONDS)
        if "kill" in fault:
            await asyncio.to_thread(self.cluster.serve, node)
        else:
            process.send_signal(signal.SIGCONT)


def judge(cluster: Cluster, program: Path, calls: list[dict[str, Any]]) -> tuple[bool, str]:
    began_us, mark = now_us(), {"delta": 1, "reason": "the end", "reference": "end"}
    answer = call(f"{cluster.url(cluster.leader(), 'admin')}/v1/skus/ample/adjustments", mark)
    end = {
        "asked": "adjust",
        "sku": "ample",
        "reference": "end",
        "status": 200,
        "answer": answer,
        "began_us": began_us,
        "ended_us": now_us(),
    }
    # A call after which nothing was done must leave no trace, as if it was never made.
    history = [*(each for each in calls if each["outcome"] != "unavailable"), end]
    run = json.dumps({"admin": cluster.address(1, "admin"), "skus": SKUS, "calls": history})
    judged = subprocess.run([program], input=run, capture_output=True, text=True, check=False)
    return judged.returncode == 0, (judged.stdout + judged.stderr).strip()[:2000]


async def under_faults(cluster: Cluster, command: list[str], args: Any, checks: Checks) -> None:
    relays = Relays(args.seed)
    async with AsyncExitStack() as stack:
        servers = [await stack.enter_async_context(await relays.listen(cluster.port(node))) for node in NODES]
        urls = [f"http://{HOST}:{server.sockets[0].getsockname()[1]}" for server in servers]
        async with working(command, urls, RETRY_FOR_SECONDS) as worker:
            sale = Sale(cluster, worker, relays, args.orders)
            await sale.run()
        # Until the last late request has arrived.
        await asyncio.sleep(FAULT_SECONDS)
    counts = Counter(each["outcome"] for each in worker.calls) + relays.counts
    counts["replayed"] = sum(each.get("replayed", False) for each in worker.calls)
    needed = ("refused", "unknown", "replayed", "late requests", "lost answers")
    checks.that(all(counts[name] for name in needed), f"{sale.placed} orders under {len(FAULTS)} faults of nodes: {dict(counts)}")
    holds, verdict = judge(cluster, args.judge, worker.calls)
    checks.that(holds, f"the oracle: {verdict}")
    # Also after an unknown outcome, which would explain an order to the oracle.
    told = sorted(buyer for buyer, outcome in sale.outcomes.items() if outcome == "ok")
    buyers = sorted(order["buyer"] for order in all_orders(cluster))
    checks.that(buyers == told, "a buyer has one order if the SDK said so, and otherwise none")


async def with_a_hung_node(cluster: Cluster, command: list[str], checks: Checks) -> None:
    """The client's first node is the leader, and hangs."""
    hung = cluster.leader()
    urls = [cluster.url(node) for node in sorted(NODES, key=lambda node: node != hung)]
    async with working(command, urls, retry_for=10) as worker:
        os.kill(cluster.processes[hung].pid, signal.SIGSTOP)
        for number in range(1 + HUNG_CALLS):
            await worker.once(asked="order", buyer=f"later-{number}", key="cart", sku="ample")
    first, *later = ((each["ended_us"] - each["began_us"]) / 1000 for each in worker.calls)
    median, all_placed = statistics.median(later), all(each["outcome"] == "ok" for each in worker.calls)
    figures = f"the first call takes {first:.0f} ms, the next {HUNG_CALLS} a median of {median:.1f} ms and at most {max(later):.0f} ms"
    checks.that(all_placed and median < HUNG_MEDIAN_MS, f"with a hung node {figures}")


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    trial = parser.add_mutually_exclusive_group(required=True)
    trial.add_argument("--sell-out", type=int, metavar="PURCHASES", help="so many for each client, through nginx")
    trial.add_argument("--judge", type=Path, help="the example of that name in tests/harness")
    parser.add_argument("--orders", type=int, default=5000, help="the least for each client")
    parser.add_argument("--only", choices=["TypeScript", "Python", "asyncio"], help="one client")
    parser.add_argument("--seed", type=int, default=0)
    args = parser.parse_args()
    with TemporaryDirectory(prefix="holdfast-") as folder:
        commands = clients(Installed(Path(folder)))
        for name in [args.only] if args.only else commands:
            print(name, flush=True)
            if args.sell_out:
                sell_out(name, commands[name], args, checks)
                continue
            with Cluster(args.holdfast, args.base_port) as cluster:
                cluster.configure("")
                cluster.serve(*NODES)
                for sku in SKUS:
                    call(f"{cluster.url(cluster.leader(), 'admin')}/v1/skus", sku)
                asyncio.run(under_faults(cluster, commands[name], args, checks))
                asyncio.run(with_a_hung_node(cluster, commands[name], checks))
    checks.end()


if __name__ == "__main__":
    main()
