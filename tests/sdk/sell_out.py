"""A crowd buys out one SKU through one client and holdfast.conf, while nodes are killed and frozen, links stall and calls are cancelled."""

import argparse
import asyncio
import re
import signal
import time
from collections import Counter

from distance import RELAY_HOST, relays
from harness import HOST, NODES, SKU, Checks, Cluster
from purchases import Purchases, all_orders
from relay import Relays
from servers import LONGEST_ATTEMPT_SECONDS, inflict, start_nginx
from workers import working

BUYERS = 512
UNITS_PER_PURCHASE = 0.8
CANCELS = 0.05
# With their seconds. Each has an equal share of the purchases, and the SKU sells out during the fifth.
FAULTS = (("kill the leader", 3), ("stall", 7), ("kill a follower", 3), ("freeze", 3), ("kill the leader", 3), ("stall", 3))
# The long stall outlasts it, so calls also end as unknown.
RETRY_FOR_SECONDS = 3


def freeze_leader(cluster: Cluster, seconds: float) -> None:
    process = cluster.processes[cluster.leader()]
    process.send_signal(signal.SIGSTOP)
    time.sleep(seconds)
    process.send_signal(signal.SIGCONT)


async def under_faults(cluster: Cluster, purchases: Purchases, count: int, relay_pid: int) -> None:
    for number, (fault, seconds) in enumerate(FAULTS):
        share = range(count * number // len(FAULTS), count * (number + 1) // len(FAULTS))
        async with asyncio.TaskGroup() as tasks:
            tasks.create_task(purchases.make(iter(share)))
            while purchases.ends.total() < share.start + len(share) // 4:
                await asyncio.sleep(0.005)
            if fault == "freeze":
                await asyncio.to_thread(freeze_leader, cluster, seconds)
            else:
                await asyncio.to_thread(inflict, fault, seconds, cluster, relay_pid)


def sell_out(name: str, command: list[str], args: argparse.Namespace, checks: Checks) -> None:
    async def buy() -> Purchases:
        # Threads cannot be cancelled, and a fault of a node may miss their few requests. So lost answers make them repeat orders.
        lossy = await Relays(args.seed).listen(int(proxy.rpartition(":")[2]))
        url = f"http://{HOST}:{lossy.sockets[0].getsockname()[1]}" if name == "Python" else proxy
        async with lossy, working(command, [url], RETRY_FOR_SECONDS, shop_key) as worker:
            purchases = Purchases(name, worker, BUYERS, CANCELS, args.seed)
            await under_faults(cluster, purchases, args.sell_out, relay_pid)
            # A call that was reported as without effect must not have one later.
            await asyncio.sleep(LONGEST_ATTEMPT_SECONDS)
        return purchases

    units, began = int(args.sell_out * UNITS_PER_PURCHASE), time.monotonic()
    with Cluster(args.holdfast, args.base_port) as cluster:
        relay_pid = cluster.enter_context(relays([cluster.port(node, "peer") for node in NODES], 0))
        cluster.run("access", "init")
        cluster.configure(f'bind_host = "{HOST}"\n[access]\nsecret_file = "access.secret"', RELAY_HOST)
        cluster.serve(*NODES)
        cluster.run("sku", "create", SKU, "--stock", units, "--hold-ttl-ms", "1h")
        shop_key, proxy = cluster.ask_for_keys(), start_nginx(cluster)
        purchases = asyncio.run(buy())
        orders, ends, outcomes = all_orders(cluster), purchases.ends, purchases.outcomes()
        is_sold_out = len(orders) == ends["paid"] + ends["held"] == units and ends["sold-out"] == args.sell_out - units
        checks.that(is_sold_out, f"{name}: {len(orders)} orders for {units} units in {time.monotonic() - began:.0f} s: {dict(ends)}")
        purchases.compare(orders, checks)
        needed = ["unknown", "replayed", *([] if name == "Python" else ["cancelled"])]
        checks.that(all(outcomes[outcome] for outcome in needed), f"{name}: the faults reached the calls: {dict(outcomes)}")
        joined = Counter(re.findall(r'POST /v1/orders/(batch|confirms) HTTP/1.1" 200', (cluster.dir / "requests.txt").read_text()))
        checks.that(len(joined) == 2, f"{name}: joined requests that nginx passed on: {dict(joined)}")
