"""Random calls on a few small SKUs, which cross the features in ways that no scene has. Any refusal is welcome.

One walk goes on through all levels, so holds, places, pauses and call-offs also meet the rules of later levels.
"""

from collections import Counter
from collections.abc import Callable
from dataclasses import replace
from random import Random
from typing import Any

from harness import NODES, Answer
from log_calls import Basket, Calls, lines_of, result_of

SEED = 14
BUYERS = [f"buyer-{n}" for n in range(12)]
RULES = ["hours", "limit", "presale", "line"]
# A venue has this many calls. Later ones still meet its orders and places.
VENUE_CALLS = 150
# A walk ends when each kind of call has succeeded, and fails if that takes more calls.
MOST_CALLS = 5_000


class Walk:
    def __init__(self, calls: Calls) -> None:
        self.c, self.random = calls, Random(SEED)
        self.results: Counter[tuple[str, str]] = Counter()
        self.orders: list[dict[str, Any]] = []
        self.places: list[str] = []
        self.imports: list[str] = []
        self.goods: list[str] = []
        self.seated: list[str] = []
        self.top = ""

    def moves(self) -> list[Callable[[], Answer]]:
        """The calls that the level allows, each as often as its weight says."""
        table = [
            (0, 8, self.order),
            (0, 5, self.confirm),
            (0, 2, self.release),
            (0, 3, self.cancel),
            (0, 1, self.extend),
            (0, 2, self.adjust),
            (0, 1, self.close),
            (0, 3, self.open),
            (0, 1, self.change_settings),
            (4, 1, self.set_line),
            (4, 6, self.join),
            (4, 1, self.leave),
            (6, 1, self.lower),
            (10, 1, self.block),
            (11, 6, self.replace),
            (13, 2, self.halt),
            (13, 3, self.enter),
            (13, 1, self.bar),
            (14, 2, self.take_back),
            (15, 2, self.honour),
            (15, 2, self.choose),
        ]
        return [move for level, weight, move in table if level <= self.c.level for _ in range(weight)]

    def go(self, level: int, calls: int) -> None:
        """Makes at least this many calls."""
        self.c = replace(self.c, level=level)
        moves = self.moves()
        untried = {move.__name__ for move in moves}
        for number in range(MOST_CALLS):
            if number >= calls and not untried:
                return
            # In the middle of a level, so that a venue lives through each raise.
            if not self.goods or number % VENUE_CALLS == VENUE_CALLS // 3:
                self.open_venue()
            self.c.node = self.random.choice(NODES)
            move = self.random.choice(moves)
            answer = move()
            self.results[move.__name__, result_of(answer)] += 1
            if answer.status // 100 == 2:
                untried.discard(move.__name__)
        raise AssertionError(f"at level {level}, these never succeeded: {untried}")

    def open_venue(self) -> None:
        c, number = replace(self.c, node=1), self.results.total()
        in_sale: dict[str, object] = {}
        if c.level >= 7:
            presales = [{"name": "fans", "opens_at": c.after(-7_200), "per_buyer_limit": 3, "up_to": 8}]
            sale = c.sku(f"sale-{number}", kind="sale", stock=20, per_buyer_limit=5, opens_at=c.after(-60), presales=presales)
            in_sale = {"sale": sale}
        self.goods = [c.sku(f"{size}-{number}", stock=8, late_confirm="reacquire", **in_sale) for size in ("small", "large")]
        self.seated = [c.sku(f"hall-{number}", plan=c.plan(A=5, B=5), late_confirm="reacquire", **in_sale)] if c.level >= 10 else []
        self.top = str(in_sale.get("sale", self.goods[0]))
        self.goods += [*self.seated, c.sku(f"shirt-{number}", stock=12, per_buyer_limit=3, hold_ttl_ms=1_000)]
        # A linearizable read, so that each node knows the names.
        for node in NODES:
            replace(c, node=node).read(f"skus/{self.goods[-1]}/audit")

    def sometimes(self, level: int, chance: float, **fields: object) -> dict[str, Any]:
        return fields if self.c.level >= level and self.random.random() < chance else {}

    def any_sku(self) -> str:
        return self.random.choice([self.top, self.top, *self.goods])

    def seats(self, count: int) -> list[str]:
        return self.random.sample([f"{row}-{seat}" for row in "AB" for seat in range(1, 6)], count)

    def basket(self) -> Basket:
        skus = self.random.sample(self.goods, self.random.choice([1, 1, 1, 2]))
        counts = {sku: self.random.choice([1, 1, 2, 3]) for sku in skus}
        return {sku: self.seats(count) if sku in self.seated and self.random.random() < 0.5 else count for sku, count in counts.items()}

    def recent(self, items: list[Any], otherwise: object) -> Any:
        return self.random.choice(items[-self.random.choice([3, 10, 60]) :]) if items else otherwise

    def some_order(self) -> dict[str, Any]:
        """It may be the offer of a place."""
        if self.places and self.random.random() < 0.3:
            self.note(self.c.send("GET", f"places/{self.recent(self.places, '')}"))
        return dict(self.recent(self.orders, {"id": "none", "buyer": "nobody", "status": "held", "lines": []}))

    def note(self, answer: Answer) -> Answer:
        if answer.status // 100 == 2:
            order = answer.body.get("order") if "ticket" in answer.body else answer.body
            self.orders += [order] if order else []
        return answer

    def author(self) -> str:
        return self.random.choice(["shop", "shop", "operator"])

    def order(self) -> Answer:
        fields = self.sometimes(0, 0.4, confirm=True) or self.sometimes(1, 0.4, hold_ttl_ms=1_000)
        fields |= self.sometimes(1, 0.3, reference="web") | self.sometimes(7, 0.3, presale="fans")
        return self.note(self.c.order(self.random.choice(BUYERS), self.basket(), **fields))

    def confirm(self) -> Answer:
        payment = self.sometimes(6, 0.7, payment=f"pay-{self.random.randrange(3)}")
        conditions = self.sometimes(15, 0.4, if_units=self.random.choice([1, 2, 3])) | self.sometimes(15, 0.3, reseat=True)
        return self.note(self.c.step(self.some_order()["id"], "confirm", **payment, **conditions))

    def part_of(self, order: dict[str, Any]) -> dict[str, Any]:
        return self.sometimes(1, 0.4, lines=lines_of({line["sku"]: 1 for line in order["lines"][:1]}))

    def release(self) -> Answer:
        order = self.some_order()
        return self.c.step(order["id"], "release", self.author(), **self.part_of(order))

    def cancel(self) -> Answer:
        order = self.some_order()
        fields = self.part_of(order) | self.sometimes(9, 0.7, any_age=True) | self.sometimes(11, 0.2, restock=False)
        return self.c.step(order["id"], "cancel", self.author(), **fields)

    def extend(self) -> Answer:
        return self.c.step(self.some_order()["id"], "extend", **self.sometimes(15, 0.5, until=self.c.after(self.random.choice([2, 900]))))

    def adjust(self) -> Answer:
        change = self.sometimes(11, 0.3, stock=self.random.randrange(2, 16), close_if_short=True)
        return self.c.adjust(self.any_sku(), **(change or {"delta": self.random.choice([-2, 1, 3])}))

    def close(self) -> Answer:
        return self.c.post(f"skus/{self.any_sku()}/close")

    def open(self) -> Answer:
        stopped = [sku for sku in (self.top, *self.goods) if self.c.read(f"skus/{sku}")["state"] == "closed"]
        return self.c.post(f"skus/{self.random.choice(stopped or self.goods)}/open", **self.sometimes(15, 0.3, only_close=True))

    def change_settings(self) -> Answer:
        # A later opening revives the sale's presale, and a line beside that would raise the level to 12.
        fields = ["closes_at"] if 7 <= self.c.level < 12 else ["opens_at", "closes_at"]
        hours = {self.random.choice(fields): self.c.after(self.random.choice([-1, 1, 2]))}
        changes: list[Any] = [hours, {"closes_at": None}, {"per_buyer_limit": self.random.randrange(2, 7)}, {"title": "New"}]
        return self.c.patch(self.any_sku(), **self.random.choice(changes))

    def set_line(self) -> Answer:
        terms = {"order": "arrival", "max_quantity": 3, "offer_ttl_ms": self.random.choice([1_000, 600_000])}
        terms |= self.sometimes(4, 0.3, order="draw", draw_at=self.c.after(1)) | self.sometimes(4, 0.2, per_second=5)
        return self.c.send("PUT", f"skus/{self.top}/line", terms)

    def join(self) -> Answer:
        fields = self.sometimes(4, 0.2, confirm=True) | self.sometimes(14, 0.5, tag=f"net-{self.random.randrange(3)}")
        if self.top not in self.goods:
            fields["choices"] = self.random.sample(self.goods[:-1], self.random.choice([1, 2]))
        answer = self.c.join(self.top, self.random.choice(BUYERS), quantity=self.random.choice([1, 2, 3]), **fields)
        self.places += [answer.body["id"]] if answer.status // 100 == 2 else []
        return self.note(answer)

    def leave(self) -> Answer:
        if self.sometimes(6, 0.3, is_removal=True):
            return self.c.send("DELETE", f"skus/{self.top}/line/places?buyer={self.c.name(self.random.choice(BUYERS))}")
        return self.c.send("DELETE", f"places/{self.recent(self.places, 'none')}", by=self.author())

    def lower(self) -> Answer:
        return self.c.send("PATCH", f"places/{self.recent(self.places, 'none')}", {"quantity": 1}, self.author())

    def block(self) -> Answer:
        return self.c.adjust((self.seated or self.goods)[0], **{self.random.choice(["block", "block", "unblock"]): self.seats(1)})

    def replace(self) -> Answer:
        old = self.some_order()
        buyer = self.random.choice([old["buyer"].removeprefix(self.c.name(""))] * 4 + BUYERS[:1]) or BUYERS[0]
        fields = {"replaces": old["id"]} | self.sometimes(12, 0.1, hold_ttl_ms=2_000)
        if old["status"] == "confirmed":
            fields = {"replaces": old["id"], "confirm": True, "any_age": True} | self.sometimes(11, 0.2, restock=False)
        return self.note(self.c.order(buyer, self.basket(), self.author(), **fields))

    def halt(self) -> Answer:
        step = self.random.choice(["pause", "pause", "resume", "call-off", "postpone"])
        body: dict[str, Any] = {"opens_at": self.c.after(1)} if step == "postpone" else {}
        return self.c.post(f"skus/{self.any_sku()}/{step}", "merchant", **body)

    def enter(self) -> Answer:
        entered = {"pass": self.random.sample(RULES, self.random.randrange(5))} | self.sometimes(13, 0.5, payment="cash")
        entered |= self.sometimes(15, 0.3, settle_place=True)
        if is_import := self.random.random() < 0.5:
            entered |= self.c.imported(self.results.total() // 5, add_units=self.random.random() < 0.5)
        answer = self.note(self.c.order(self.random.choice(BUYERS), self.basket(), "merchant", confirm=True, entered=entered))
        self.imports += [answer.body["id"]] if is_import and answer.status // 100 == 2 else []
        return answer

    def bar(self) -> Answer:
        buyers = [self.c.name(self.random.choice(BUYERS))]
        return self.c.post(f"skus/{self.top}/line/removals", buyers=buyers, undo=self.random.random() < 0.4)

    def take_back(self) -> Answer:
        return self.c.step(self.recent(self.imports, "none"), "take-back", "merchant", cancelled_too=self.random.random() < 0.5)

    def honour(self) -> Answer:
        """Of the orders that were last seen as held, many have expired by now."""
        order = self.recent([order for order in self.orders if order["status"] == "held"], {"id": "none"})
        fields: dict[str, Any] = {"payment": f"cash-{self.results.total()}", "pass": self.random.sample(RULES, self.random.choice([1, 4]))}
        fields |= self.sometimes(15, 0.5, reseat=True) | self.sometimes(15, 0.7, not_refunded=True)
        return self.note(self.c.step(order["id"], "honour", "merchant", **fields))

    def choose(self) -> Answer:
        """Most places are served at once, so it looks for one that waits."""
        places = (self.c.send("GET", f"places/{place}").body for place in reversed(self.places[-10:]))
        place: dict[str, Any] = next((place for place in places if place["status"] == "waiting"), {"id": "none"})
        chosen = place.get("choices", [])
        more = [sku for sku in self.goods[:-1] if sku not in chosen]
        return self.c.post(f"places/{place['id']}/choices", "shop", choices=[*chosen, *self.random.sample(more, min(len(more), 1))])
