"""A buyer who pays in time gets her goods, although the cluster is away for longer than her hold lasts.

Buyers queue for a hall. They pay also while the cluster is away, and their provider doubles its wait between two notices. Some never pay.
The sale runs at once on three nodes that all stop, on one node, and on three nodes of which two stop.
"""

import argparse
import asyncio
import random
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any

from caller import Caller, add_hall, seats_of, seconds_of
from crowd import post_all
from harness import NODES, PATIENCE_SECONDS, Answer, Checks, Cluster, arguments, running

# The members, and how many of them stop.
CASES = {"all": (NODES, 3), "one": ((1,), 1), "majority": (NODES, 2)}
HALL, ROW_SEATS = "hall", 20
HOLD_SECONDS = 15
# A payment is in time if it leaves this long for its notice, by the deadline that the offer had at first.
NOTICE_SECONDS = 5
FIRST_WAIT_SECONDS = 1
# The share of winners who never pay, until the last outage is over.
ABSENT = 0.2
# Without outages, the line makes its offers in about this time.
SALE_SECONDS = 40
# The most that an expiry may lag on a busy machine.
LAG_SECONDS = 10
MOST_BONUS_SECONDS = 600


@dataclass
class Payment:
    answer: Any = None
    answered: float = 0
    notices: int = 0


class Sale:
    def __init__(self, cluster: Cluster, buyers: int) -> None:
        key = cluster.ask_for_keys()
        self.cluster, self.shop, self.operator = cluster, Caller.shop(cluster, key), Caller.operator(cluster)
        self.luck, self.seats = random.Random(0), buyers // ROW_SEATS * ROW_SEATS
        self.offers: dict[str, Any] = {}
        self.payments: dict[str, Payment] = {}
        # When each order expired.
        self.expired: dict[str, float] = {}
        self.has_outages_left = True
        cluster.run("sku", "create", HALL, "--plan", add_hall(cluster, "R", self.seats // ROW_SEATS, ROW_SEATS))
        pace = f"--per-second={max(1, self.seats * 2 // 3 // SALE_SECONDS)}"
        cluster.run("line", "set", HALL, "--max-quantity=2", f"--offer-ttl-ms={HOLD_SECONDS * 1000}", pace)
        cluster.run("sku", "close", HALL)
        joins = ({"buyer": f"fan-{number}", "quantity": 1 + number % 2} for number in range(buyers))
        assert all(answer.status == 202 for answer in post_all(cluster, f"/v1/skus/{HALL}/line", joins, key))
        cluster.run("sku", "open", HALL)

    def notify(self, order: str) -> Answer | None:
        """On a new connection: a kept one may have been closed during the wait, and that failure would double the wait again."""
        return Caller(self.shop.addresses, self.shop.credential).attempt(f"/v1/orders/{order}/confirm", {"payment": f"pay-{order}"})

    async def visit(self, offer: Any) -> None:
        last_moment = seconds_of(offer["expires_at"]) - NOTICE_SECONDS
        if self.has_outages_left and self.luck.random() < ABSENT:
            return
        await asyncio.sleep(self.luck.uniform(0, last_moment - time.time()))
        # A busy machine wakes her too late.
        if time.time() > last_moment:
            return
        self.payments[offer["id"]] = payment = Payment()
        while (answer := await asyncio.to_thread(self.notify, offer["id"])) is None:
            await asyncio.sleep(FIRST_WAIT_SECONDS * 2**payment.notices)
            payment.notices += 1
        payment.answer, payment.answered = answer.body, time.time()

    async def stop(self, nodes: int, lengths: list[int]) -> None:
        for number, seconds in enumerate(lengths, 1):
            while sum(len(seats_of(offer)) for offer in self.offers.values()) < self.seats * number / (len(lengths) + 1):
                await asyncio.sleep(0.1)
            # The leader is among the survivors of every second outage.
            leader = await asyncio.to_thread(self.cluster.leader)
            stopped = sorted(self.cluster.members, key=lambda node: node == leader, reverse=number % 2 == 0)[:nodes]
            for node in stopped:
                self.cluster.kill(node)
            await asyncio.sleep(seconds)
            await asyncio.to_thread(self.cluster.serve, *stopped)
        self.has_outages_left = False

    async def run(self, nodes: int, lengths: list[int]) -> None:
        """Returns when the line can offer nothing more, and every notice has its answer."""
        asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(256))
        after, is_over = "", False
        async with asyncio.timeout(3 * sum(lengths) + 5 * PATIENCE_SECONDS), asyncio.TaskGroup() as tasks:
            tasks.create_task(self.stop(nodes, lengths))
            while not is_over:
                board = await asyncio.to_thread(self.shop.call, f"/v1/skus/{HALL}/line")
                is_over = (board["final"] or board["waiting"] == 0) and board["held"] == 0
                for event in await asyncio.to_thread(list, self.operator.events(after=after)):
                    after = event.id
                    if event.type == "order-held":
                        self.offers[event.data["order"]["id"]] = event.data["order"]
                        tasks.create_task(self.visit(event.data["order"]))
                    elif event.type == "order-expired":
                        self.expired[event.data["order"]["id"]] = seconds_of(event.data["at"])
                await asyncio.sleep(0.3)


def judge(checks: Checks, case: str, sale: Sale, lengths: list[int]) -> None:
    orders = {order["id"]: order for order in sale.operator.listed(f"/v1/orders?sku={HALL}&limit=1000", "orders")}
    deadlines = {order: seconds_of(offer["expires_at"]) for order, offer in sale.offers.items()}
    late = [payment.answered - deadlines[order] for order, payment in sale.payments.items() if payment.answered > deadlines[order]]
    told = f"{len(late):,} notices got through after the offer's first deadline, up to {max(late, default=0):.0f} s"
    checks.that(bool(late), f"{case}: {len(sale.offers):,} offers, {len(sale.payments):,} paid in time; {told}")

    def has_goods(order: str) -> bool:
        found = (orders[order]["status"], orders[order].get("payment"), seats_of(orders[order]), sale.payments[order].answer["status"])
        return found == ("confirmed", f"pay-{order}", seats_of(sale.offers[order]), "confirmed")

    checks.none([payment for order, payment in sale.payments.items() if not has_goods(order)], f"{case}: paid in time, and has no goods")
    sold = Counter(seat for order in orders.values() if order["status"] == "confirmed" for seat in seats_of(order))
    unpaid = sale.offers.keys() - sale.payments.keys()
    told = f"{len(unpaid):,} unpaid holds, {len(sale.expired):,} expired; {sale.seats:,} seats were sold {sold.total():,} times"
    checks.that(bool(unpaid) and unpaid == sale.expired.keys() and len(sold) == sold.total() == sale.seats, f"{case}: {told}")

    outage = sale.operator.call("/v1/cluster/health").get("last_outage") or {"count": 0, "away_ms": 0, "sentence": "nothing"}
    away = outage["away_ms"] / 1000
    is_true = outage["count"] == len(lengths) and sum(lengths) <= away <= sum(lengths) + len(lengths) * PATIENCE_SECONDS
    checks.that(is_true and outage["holds"] > 0, f"{case}: health says: {outage['sentence']}")
    checks.that(any(outage["sentence"] in sale.cluster.log(f"node-{node}") for node in sale.cluster.members), f"{case}: so does the log")
    gained = max((at - deadlines[order] for order, at in sale.expired.items()), default=0)
    most = away + min(away, MOST_BONUS_SECONDS) + LAG_SECONDS
    checks.that(gained <= most, f"{case}: an unpaid hold has gained up to {gained:.0f} s, of {most:.0f} s at most")


def show(checks: Checks, args: argparse.Namespace, case: str) -> None:
    members, stopping = CASES[case]
    with running(args.holdfast, args.base_port + 30 * list(CASES).index(case), access_secret=True, members=members) as cluster:
        sale = Sale(cluster, args.buyers)
        asyncio.run(sale.run(stopping, args.seconds))
        judge(checks, case, sale, args.seconds)


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("--buyers", type=int, default=5000, help="for each case; the hall has as many seats, and half of them want two")
    parser.add_argument("--seconds", type=int, nargs="+", default=[15, 120], help="the length of each outage")
    parser.add_argument("--only", nargs="+", choices=CASES, default=list(CASES))
    args = parser.parse_args()
    with ThreadPoolExecutor() as pool:
        for done in [pool.submit(show, checks, args, case) for case in args.only]:
            done.result()
    checks.end()


if __name__ == "__main__":
    main()
