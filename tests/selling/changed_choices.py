"""A crowd queues for three categories, and the first sells out early. Half of those who wait only for it change their choices with their
own tokens, and the leader is killed meanwhile. At the end some seats of the first category come back.

No rank is overtaken for goods that its buyer waited for, no seat is sold twice, and nobody has more than she joined for. A replay of the
change feed is the judge.
"""

import heapq
import random
import time
from collections import Counter, defaultdict
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any, NamedTuple

from caller import Caller, Event, add_hall, problem_of, seats_of, token
from crowd import post_all
from harness import PATIENCE_SECONDS, Checks, Cluster, arguments, running, until

SHOW, FIRST = "show", "front"
LINE = f"/v1/skus/{SHOW}/line"
# The seats of each category for a thousand buyers.
SEATS = {FIRST: 20, "stalls": 240, "balcony": 240}
ROW_SEATS, LARGEST_PARTY = 20, 4
CHANGES_AT_ONCE = 32
# One winner in so many gives her offer back.
RELEASE_EVERY = 10
CANCELS = 5


@dataclass
class Place:
    id: str
    buyer: str
    rank: int
    quantity: int
    choices: list[str]


class Change(NamedTuple):
    """The place waits for this from the entry after `at` on."""

    at: int
    rank: int
    quantity: int
    choices: list[str]


class Sale:
    def __init__(self, cluster: Cluster, buyers: int, seconds: int) -> None:
        self.cluster, self.key, luck = cluster, cluster.ask_for_keys(), random.Random(0)
        self.shop, self.operator = Caller.shop(cluster, self.key), Caller.operator(cluster)
        self.rows = {name: max(1, seats * buyers // 1000 // ROW_SEATS) for name, seats in SEATS.items()}
        self.events: list[Event] = []
        self.changes: list[Change] = []
        self.acts: list[str] = []
        self.offers = 0
        cluster.run("sale", "create", SHOW)
        for name, rows in self.rows.items():
            cluster.run("sku", "create", name, "--sale", SHOW, "--plan", add_hall(cluster, name, rows, ROW_SEATS))
        self.pace = sum(self.rows.values()) * ROW_SEATS * 2 // (1 + LARGEST_PARTY) // seconds
        self.set_pace(self.pace)
        cluster.run("sku", "close", SHOW)
        wishes = luck.choices([[FIRST], ["stalls"], ["balcony"], [FIRST, "stalls"], ["stalls", "balcony"]], [5, 2, 1, 1, 1], k=buyers)
        joins = [{"buyer": f"fan-{at}", "quantity": luck.randint(1, LARGEST_PARTY), "choices": wish} for at, wish in enumerate(wishes)]
        places = sorted((answer.body for answer in post_all(cluster, LINE, joins, self.key)), key=lambda place: place["ticket"])
        self.places = [Place(place["id"], place["buyer"], place["ticket"], place["quantity"], place["choices"]) for place in places]
        assert [place.rank for place in self.places] == list(range(buyers))

    def set_pace(self, pace: int) -> None:
        self.cluster.run("line", "set", SHOW, f"--max-quantity={LARGEST_PARTY}", f"--per-second={max(2, pace)}")

    def serve_winners(self) -> Any:
        """Pays or releases the new offers. Returns the board as it was before."""
        time.sleep(0.3)
        board, known = self.shop.call(LINE), len(self.events)
        self.events += self.operator.events(after=self.events[-1].id if self.events else "")
        held = (event.data["order"]["id"] for event in self.events[known:] if event.type == "order-held")
        offers = dict(enumerate(held, self.offers + 1))
        self.offers += len(offers)
        self.shop.pay_many([offer for number, offer in offers.items() if number % RELEASE_EVERY])
        for offer in (offer for number, offer in offers.items() if number % RELEASE_EVERY == 0):
            self.shop.call(f"/v1/orders/{offer}/release", {})
        return board

    def sell_out(self, sku: str = "") -> None:
        deadline = time.monotonic() + 10 * PATIENCE_SECONDS
        while time.monotonic() < deadline:
            board = self.serve_winners()
            shown = next((choice for choice in board["choices"] if choice["sku"] == sku), board)
            if shown["final"] and shown["held"] == 0:
                return
        raise TimeoutError(f"the line does not end: {board}")

    def change(self, place: Place) -> None:
        """She adds other goods, or takes them instead. Some also want fewer, and some try to reorder their choices."""
        luck, own = random.Random(place.buyer), {"Authorization": f"Bearer {token(self.key, place.buyer)}"}
        path, quantity = f"/v1/places/{place.id}", place.quantity
        if quantity > 1 and luck.random() < 0.1:
            quantity -= 1
            lowered = self.shop.call(path, {"quantity": quantity}, "PATCH", own)
            self.changes.append(Change(lowered["index"], place.rank, quantity, place.choices))
            self.acts.append("parties lowered")
        others = luck.sample([name for name in SEATS if name != FIRST], luck.randint(1, 2))
        choices = others if luck.random() < 0.5 else [FIRST, *others]
        changed = self.shop.call(f"{path}/choices", {"choices": choices}, headers=own)
        self.changes.append(Change(changed["index"], place.rank, quantity, choices))
        self.acts.append("choices added" if FIRST in choices else "choices replaced")
        if len(others) == 2 and luck.random() < 0.1:
            answer = self.shop.ask(f"{path}/choices", {"choices": choices[::-1]}, headers=own)
            assert problem_of(answer) == "place-state", answer
            self.acts.append("other sequences refused")

    def run(self) -> int:
        """Returns the number of buyers who were left waiting only for the first category."""
        self.cluster.run("sku", "open", SHOW)
        until("the last seat", lambda: self.shop.call(LINE)["choices"][0]["available"] == 0)
        # The other categories must outlast the first changes, however slow the machine is.
        self.set_pace(self.pace // 20)
        self.sell_out(FIRST)
        served = {event.data["order"]["buyer"] for event in self.events if event.type == "order-held"}
        affected = [place for place in self.places if place.choices == [FIRST] and place.buyer not in served]
        changing = random.Random(0).sample(affected, len(affected) // 2)
        with ThreadPoolExecutor(CHANGES_AT_ONCE) as pool:
            done = [pool.submit(self.change, place) for place in changing]
            done[len(done) // 3].result()
            self.cluster.kill(leader := self.cluster.leader())
            self.cluster.leader()
            self.cluster.serve(leader)
            self.set_pace(self.pace)
            self.sell_out()
            for change in done:
                change.result()
        paid = (event.data["order"] for event in self.events if event.type == "order-confirmed")
        for order in [order for order in paid if order["lines"][0]["sku"] == FIRST][:CANCELS]:
            self.shop.call(f"/v1/orders/{order['id']}/cancel", {})
        # Any node's board has the cancels after this.
        for node in self.cluster.members:
            Caller.operator(self.cluster, node).call(f"/v1/skus/{SHOW}/audit")
        self.sell_out()
        return len(affected)


class Replay:
    """The hall and the line, as the feed and the responses to the changes tell them."""

    def __init__(self, sale: Sale) -> None:
        self.joined, self.halls = sale.places, {name: bytearray((b"." * ROW_SEATS + b"|") * rows) for name, rows in sale.rows.items()}
        self.ranks = {place.buyer: place.rank for place in sale.places}
        self.last = {change.rank: change for change in sorted(sale.changes, key=lambda change: change.at)}
        self.waiting: dict[int, Change] = {}
        # Heaps of the ranks that have waited for each category and quantity.
        self.queues: dict[tuple[str, int], list[int]] = defaultdict(list)
        self.served: dict[int, Any] = {}
        self.overtaken, self.twice, self.beyond = list[str](), list[str](), list[str]()
        for place in sale.places:
            self.let_wait(Change(0, place.rank, place.quantity, place.choices))
        # A response's index may be later than its change, so the replay knows a change no earlier than the cluster.
        changes = sorted(sale.changes, key=lambda change: change.at)[::-1]
        for event in sale.events:
            while changes and changes[-1].at < event.log_index:
                self.let_wait(changes.pop())
            if event.type == "order-held":
                self.offer(event.data["order"])
            elif event.type in ("order-released", "order-cancelled", "order-expired"):
                self.mark(event.data["order"], ord("."))

    def let_wait(self, change: Change) -> None:
        if change.rank not in self.served:
            self.waiting[change.rank] = change
            for choice in change.choices:
                heapq.heappush(self.queues[choice, change.quantity], change.rank)

    def first_who_fits(self, sku: str) -> int | None:
        ranks = []
        for quantity in range(1, LARGEST_PARTY + 1):
            queue = self.queues[sku, quantity]
            while queue and not ((wish := self.waiting.get(queue[0])) and wish.quantity == quantity and sku in wish.choices):
                heapq.heappop(queue)
            ranks += queue[:1] if b"." * quantity in self.halls[sku] else []
        return min(ranks, default=None)

    def mark(self, order: Any, sign: int) -> None:
        sku = order["lines"][0]["sku"]
        for seat in seats_of(order):
            row, number = map(int, seat.removeprefix(sku).split("-"))
            at = row * (ROW_SEATS + 1) + number - 1
            self.twice += [seat] * (self.halls[sku][at] == sign)
            self.halls[sku][at] = sign

    def offer(self, order: Any) -> None:
        rank, sku = self.ranks[order["buyer"]], order["lines"][0]["sku"]
        if (first := self.first_who_fits(sku)) is not None and first < rank:
            self.overtaken.append(f"rank {rank} gets {order}, although {self.waiting[first]} waits")
        wish = self.last.get(rank) or self.joined[rank]
        if rank in self.served or len(seats_of(order)) != wish.quantity or sku not in wish.choices:
            self.beyond.append(f"{wish} gets {order}")
        self.served[rank] = order
        self.waiting.pop(rank, None)
        self.mark(order, ord("x"))


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("--buyers", type=int, default=50_000, help="the hall has half as many seats")
    parser.add_argument("--seconds", type=int, default=60, help="about the time in which the line makes its offers")
    args = parser.parse_args()
    with running(args.holdfast, args.base_port, access_secret=True) as cluster:
        sale = Sale(cluster, args.buyers, args.seconds)
        affected, replay = sale.run(), Replay(sale)
        counted = sale.shop.call(LINE).get("choices_changed")
        orders = sale.operator.listed("/v1/orders?status=confirmed&limit=1000", "orders")
    print(f"{args.buyers:,} buyers, {len(replay.served):,} offers; {affected:,} were left waiting only for the first category")
    print(", ".join(f"{count:,} {what}" for what, count in sorted(Counter(sale.acts).items())))
    helped = sum(replay.served[rank]["lines"][0]["sku"] != FIRST for rank in replay.last.keys() & replay.served.keys())
    told = f"{len(replay.last):,} have changed, and the board counts {counted}; {helped:,} of them got other goods"
    checks.that(helped >= len(replay.last) / 10 and counted == len(replay.last), told)
    checks.none(replay.overtaken, "ranks overtaken")
    checks.none(replay.twice, "seats given twice")
    checks.none(replay.beyond, "offers of other goods or units than the place asked for, or second ones")
    checks.none([sku for sku in SEATS if replay.first_who_fits(sku) is not None], "categories with free seats for a buyer who still waits")
    sold, taken = [seat for order in orders for seat in seats_of(order)], sum(hall.count(b"x") for hall in replay.halls.values())
    is_once = len(sold) == len(set(sold)) == taken and len(orders) == len({order["buyer"] for order in orders})
    checks.that(is_once, f"the list has {len(orders):,} paid orders with {len(sold):,} seats, each buyer and each seat once")
    checks.end()


if __name__ == "__main__":
    main()
