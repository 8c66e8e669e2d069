#!/usr/bin/env python3
"""The SDKs of the previous release read replaced orders and house orders, get the problems of replacements as refusals, and join calls.

With --upgrade it is the other way round: today's SDKs buy at the nodes of that release, and while those are upgraded one by one.
"""

import argparse
import asyncio
import itertools
import json
import os
from contextlib import AsyncExitStack
from pathlib import Path
from typing import Any

from harness import NODES, PATIENCE_SECONDS, Checks, Cluster, Refused, Site, arguments, call, run, running
from install import Installed
from purchases import Purchases, all_orders
from workers import clients, working

# The status and the seat of each order, and its events. Each of the first three replaces the one before.
ORDERS = [
    ("released", "1-A", ["order-held", "order-released"]),
    ("cancelled", "1-B", ["order-held", "order-confirmed", "order-cancelled"]),
    ("confirmed", "1-C", ["order-confirmed"]),
    ("confirmed", "1-D", ["order-confirmed"]),
]
REFUSALS = [["order-replaced", False], ["order-replaced", False], ["order-state", False], ["no-write-off", False], ["stock-stale", False]]
BUYERS = 64
# The purchases that a reader makes at once.
CROWD = 20


def change_orders(site: Site) -> list[str]:
    """Makes ORDERS, of which the last two have house seats. Returns their ids."""

    def post(path: str, **body: object) -> Any:
        return call(site.url(1, "admin") + path, body)

    def order(seat: str, **fields: object) -> str:
        return str(post("/v1/orders", buyer="ann", lines=[{"sku": "hall", "quantity": 1, "seats": [seat]}], **fields)["id"])

    post("/v1/skus", sku="hall", plan=post("/v1/plans", rows=[{"name": "1", "seats": list("ABCD")}])["id"])
    post("/v1/skus/hall/adjustments", block=["1-C", "1-D"], reason="press")
    cart = order("1-A")
    paid = order("1-B", replaces=cart)
    post(f"/v1/orders/{paid}/confirm", payment="pay-1")
    ids = [cart, paid, order("1-C", replaces=paid, confirm=True, house=True, restock=False), order("1-D", confirm=True, house=True)]
    post("/v1/skus", sku="crowd", stock=1000)
    # The readers' feed ends at this event.
    post("/v1/skus/demo/adjustments", stock=7, reason="count")
    return ids


def malformed_requests(cluster: Cluster, node: int) -> float:
    try:
        return cluster.metric(node, 'holdfast_problems_total{type="malformed"}')
    except Refused:
        # The counter appears with its first problem.
        return 0


async def upgrade(cluster: Cluster, commands: dict[str, list[str]], args: argparse.Namespace, checks: Checks) -> list[Purchases]:
    """All clients buy at once, and each begins at another node."""

    async def more_purchases() -> None:
        before = [crowd.ends.total() for crowd in crowds]
        while any(crowd.ends.total() < made + args.purchases for crowd, made in zip(crowds, before, strict=True)):
            await asyncio.sleep(0.05)

    shop_key, urls, is_over = cluster.ask_for_keys(), [cluster.url(node) for node in NODES], False
    async with AsyncExitStack() as stack:
        crowds = [
            Purchases(name, await stack.enter_async_context(working(command, urls[at:] + urls[:at], 10, shop_key)), BUYERS)
            for at, (name, command) in enumerate(commands.items())
        ]
        async with asyncio.TaskGroup() as tasks:
            for crowd in crowds:
                tasks.create_task(crowd.make(itertools.takewhile(lambda _: not is_over, itertools.count())))
            await more_purchases()
            refused = [malformed_requests(cluster, node) for node in NODES]
            checks.that(not any(refused), f"the old nodes have sold, and refused no joined request: {refused}")
            cluster.program = args.holdfast
            leader = cluster.leader()
            for node in sorted(NODES, key=lambda node: node == leader):
                await asyncio.to_thread(cluster.serve, node)
                await more_purchases()
            is_over = True
    return crowds


def at_old_nodes(args: argparse.Namespace, checks: Checks) -> None:
    with running(args.upgrade, args.base_port, access_secret=True) as cluster:
        crowds = asyncio.run(upgrade(cluster, clients(Installed(cluster.dir / "installed")), args, checks))
        orders = all_orders(cluster)
        for crowd in crowds:
            outcomes = crowd.outcomes()
            checks.that(outcomes.keys() <= {"ok", "replayed"}, f"{crowd.name}: every call succeeds: {dict(outcomes)}")
            crowd.compare(orders, checks)


def with_old_sdks(args: argparse.Namespace, checks: Checks) -> None:
    with Site(args.holdfast, args.base_port) as site:
        installed = Installed(site.dir / "installed", commit=args.commit, programs=("reader.py", "reader.ts"))
        versions = [json.loads((installed.dir / "node_modules/holdfast-sdk/package.json").read_text())["version"]]
        versions += [info.stem.rpartition("-")[2] for info in installed.dir.glob("venv/**/holdfast*.dist-info")]
        checks.that(versions == [args.release] * 2, f"the SDKs have the versions {versions}")
        site.dev()
        ids = change_orders(site)
        states = {order_id: [status, seat] for order_id, (status, seat, _) in zip(ids, ORDERS, strict=True)}
        events = {order_id: types for order_id, (*_, types) in zip(ids, ORDERS, strict=True)}
        expected = {"orders": states, "list": states, "histories": events, "feed": events, "release": "released", "refusals": REFUSALS}
        expected["crowd"] = [["confirmed", f"fan-{number}", f"pay-{number}"] for number in range(CROWD)]
        expected["links"] = [[None, ids[1]], [ids[0], ids[2]], [ids[1], None], [None, None]]
        for name, command in installed.commands("reader").items():
            seen = json.loads(run(*command, *ids, env=os.environ | site.environment(), seconds=2 * PATIENCE_SECONDS))
            for part, value in expected.items():
                checks.that(seen[part] == value, f"{name}, {part}: {seen[part]}")


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("--release", help="its version")
    parser.add_argument("--commit", help="of the release")
    parser.add_argument("--upgrade", type=Path, metavar="PROGRAM", help="of the release")
    parser.add_argument("--purchases", type=int, default=2000, help="the least for each client and each mixture of nodes")
    args = parser.parse_args()
    if not args.upgrade and not (args.release and args.commit):
        parser.error("pass --upgrade, or --release and --commit")
    (at_old_nodes if args.upgrade else with_old_sdks)(args, checks)
    checks.end()


if __name__ == "__main__":
    main()
