"""The goods and the buyers of books.py. The seed fixes what a buyer does, but not whether a call-off comes first."""

import time
from collections.abc import Callable
from dataclasses import dataclass, field
from random import Random
from typing import Any

from books_ledger import Ledger, Means
from caller import Caller
from harness import Refused

# The gig is called off while its buyers act, and the play while their last notices come.
BOOTS, GIG, PLAY = SALES = "boots", "gig", "play"
KINDS = {"child": 2500, "adult": 4500, "box": 11_999}
# It is in no sale, so a buyer keeps it after a call-off.
PARKING = "parking"
PRICES = {f"{sale}-{kind}": cents for sale in SALES for kind, cents in KINDS.items()} | {PARKING: 700}
FEE = 250
SHORT_HOLD_MS = 50
MOST_STEPS = 3

Lines = list[Any]


def value_of(lines: Lines, priced: Lines) -> int:
    """Each unit that is gone has taken its share of its line's amount. The remainder stays with the last."""
    left = {line["sku"]: line["quantity"] for line in lines}
    kept = (line for line in priced if line["sku"] in left)
    return sum(line["amount"] - (line["quantity"] - left[line["sku"]]) * (line["amount"] // line["quantity"]) for line in kept)


def total(priced: Lines) -> int:
    return sum(line["amount"] for line in priced)


@dataclass
class Store:
    """What buyers deal with. A shop without amounts has no fee, no discounts and one SKU in an order, because it divides payments."""

    shop: Caller
    staff: Caller
    ledger: Ledger
    notify: Callable[[str], None]
    has_amounts: bool
    # By order, what its lines have cost.
    prices: dict[str, Lines] = field(default_factory=dict)
    called_off: set[str] = field(default_factory=set)
    acts: list[str] = field(default_factory=list)

    @property
    def fee(self) -> int:
        return FEE if self.has_amounts else 0

    def worth(self, order: Any) -> int:
        return value_of(order["lines"], self.prices[order["id"]]) + self.fee


class Buyer:
    def __init__(self, name: str, sale: str, seed: int, store: Store) -> None:
        self.name, self.sale, self.store, self.random = name, sale, store, Random(f"{seed} {name}")
        self.means: Means = "closed card" if store.has_amounts and self.happens(0.02) else "card"
        self.order: Any = None
        self.payments: list[str] = []
        # The payments for her goods, oldest first. Her visit ends when there is none.
        self.kept: list[str] = []
        # Each entry is one notice that the provider has yet to send.
        self.unsent: list[str] = []
        self.noticed: set[str] = set()

    def run(self) -> None:
        ways = {self.buy: 20, self.buy_at_once: 2, self.pay_cash: 2, self.pay_late: 2, self.pay_for_more: 1, self.edit_cart: 1}
        ways |= {self.check_out: 2, self.dispute_early: 1}
        steps = {self.exchange: 8, self.return_unit: 6, self.pay_again: 2, self.cancel: 3, self.dispute: 1}
        try:
            self.draw(ways)
            for _ in range(self.random.randint(0, MOST_STEPS)):
                self.send(0.2)
                if self.kept:
                    self.draw({self.return_unit: 2, self.cancel: 1} if self.means == "cash" else steps)
        except Refused:
            if self.sale not in self.store.called_off:
                raise
        self.send(1 if self.sale == BOOTS else 0.3)

    def happens(self, chance: float) -> bool:
        return self.random.random() < chance

    def draw(self, weights: dict[Callable[[], None], int]) -> None:
        self.random.choices(list(weights), list(weights.values()))[0]()

    def basket(self, least: int = 1) -> Lines:
        is_mixed = self.store.has_amounts
        skus = [f"{self.sale}-{kind}" for kind in self.random.sample(list(KINDS), self.random.randint(1, 1 + is_mixed))]
        skus += [PARKING] * (is_mixed and self.happens(0.2))
        return self.priced([{"sku": sku, "quantity": self.random.randint(least, 3)} for sku in skus])

    def priced(self, lines: Lines) -> Lines:
        """The discount leaves amounts that their units do not divide."""
        discount = self.random.randint(0, 5) * self.store.has_amounts
        return [line | {"amount": line["quantity"] * PRICES[line["sku"]] - discount} for line in lines]

    def place(self, priced: Lines, caller: Caller | None = None, **more: object) -> Any:
        lines = [{"sku": line["sku"], "quantity": line["quantity"]} for line in priced]
        order = (caller or self.store.shop).call("/v1/orders", {"buyer": self.name, "lines": lines, **more})
        self.store.prices[order["id"]] = priced
        return order

    def step(self, order: Any, name: str, **body: object) -> Any:
        return self.store.shop.call(f"/v1/orders/{order['id']}/{name}", body)

    def charge(self, order_id: str, priced: Lines, cents: int) -> str:
        self.payments.append(payment := f"pay-{self.name}-{len(self.payments)}")
        self.store.ledger.charge(payment, self.name, order_id, priced, cents, self.means)
        self.unsent += [payment] * (self.means != "cash") * self.random.choice((1, 1, 2))
        return payment

    def pay(self) -> str:
        priced = self.store.prices[self.order["id"]]
        return self.charge(self.order["id"], priced, total(priced) + self.store.fee)

    def notice(self, payment: str) -> None:
        if payment in self.unsent:
            self.unsent.remove(payment)
        self.store.notify(payment)
        self.noticed.add(payment)

    def send(self, share: float) -> None:
        """Lets the provider send a share of its notices, in any sequence."""
        for payment in self.random.sample(self.unsent, sum(self.happens(share) for _ in self.unsent)):
            self.notice(payment)

    # How her visit begins.

    def check_out(self) -> None:
        self.order = self.place(self.basket())
        self.pay()

    def buy(self) -> None:
        self.check_out()
        self.notice(self.payments[-1])
        self.kept = self.payments[-1:]

    def sell_at_once(self, caller: Caller, **more: object) -> None:
        priced = self.basket()
        paid = {"paid": {"amount": total(priced) + FEE, "lines": priced}} if self.store.has_amounts else {}
        self.order = self.place(priced, caller, confirm=True, **paid, **more)
        self.kept = [self.pay()]

    def buy_at_once(self) -> None:
        """A cancel before its notice needs a person, so the shop with amounts does this only where none can come between."""
        if self.store.has_amounts and self.sale != BOOTS:
            return self.buy()
        self.sell_at_once(self.store.shop)
        self.send(1 if self.store.has_amounts else 0.5)

    def pay_cash(self) -> None:
        self.means = "cash"
        self.sell_at_once(self.store.staff, entered={"paid_with": "cash"})
        self.store.acts.append("sales for cash")

    def pay_late(self) -> None:
        self.order = self.place(self.basket(), hold_ttl_ms=SHORT_HOLD_MS)
        for _tab in range(self.random.randint(1, 2)):
            self.pay()
        time.sleep(2 * SHORT_HOLD_MS / 1000)
        self.store.acts.append("late payments")

    def pay_for_more(self) -> None:
        """She gives a unit back while her checkout is open, and then pays again for the rest."""
        self.order = self.place(self.basket(least=2))
        first = self.pay()
        rest = self.step(self.order, "release", lines=[{"sku": self.order["lines"][0]["sku"], "quantity": 1}])
        self.notice(first)
        self.store.prices[rest["id"]] = self.priced(rest["lines"])
        self.pay()
        self.store.acts.append("payments for other lines")

    def edit_cart(self) -> None:
        self.check_out()
        self.order = self.place(self.basket(), replaces=self.order["id"], if_held=True)
        self.pay()
        self.store.acts.append("payments for a replaced cart")

    def dispute_early(self) -> None:
        """The money leaves before the notice of its payment has come."""
        self.check_out()
        self.charge_back(self.payments[-1])

    # What she does with paid goods.

    def exchange(self) -> None:
        priced, old = self.basket(), self.order
        more = total(priced) + self.store.fee - self.store.worth(old)
        terms: dict[str, Any] = {"replaces": old["id"], "if_units": sum(line["quantity"] for line in old["lines"])}
        if not self.store.has_amounts:
            return self.exchange_as_before(priced, more, terms)
        if more > 0 and self.happens(0.8):
            return self.upgrade(priced, more, terms)
        self.order = self.place(priced, confirm=True, value=priced, **terms)
        if more > 0:
            self.kept.append(self.charge(self.order["id"], [], more))
        self.store.acts.append("exchanges before their surcharge" if more > 0 else "exchanges for less or the same")

    def upgrade(self, priced: Lines, more: int, terms: dict[str, Any]) -> None:
        fate = self.random.choices(["paid", "declined", "abandoned", "late", "overtaken", "slow"], [8, 4, 1, 1, 2, 1])[0]
        short: dict[str, Any] = {"hold_ttl_ms": SHORT_HOLD_MS} if fate in ("abandoned", "late") else {}
        hold = self.place(priced, value=priced, **terms, **short)
        self.store.acts.append(f"{fate} surcharges")
        if fate == "declined":
            self.step(hold, "release")
            return
        surcharge = "" if fate == "abandoned" else self.charge(hold["id"], [], more)
        if fate == "paid":
            self.notice(surcharge)
            self.order, self.kept = hold, [*self.kept, surcharge]
            return
        if fate == "overtaken":
            self.draw({self.return_unit: 2, self.cancel: 1, self.dispute: 1})
        elif fate == "late":
            time.sleep(2 * SHORT_HOLD_MS / 1000)
        self.kept = []

    def exchange_as_before(self, priced: Lines, more: int, terms: dict[str, Any]) -> None:
        """By the guide of release 0.8.0, the shop settles the difference itself, once the notices of the chain have come."""
        ledger = self.store.ledger
        self.send(1)
        self.order = self.place(priced, confirm=True, **terms)
        self.store.acts.append("exchanges for more" if more > 0 else "exchanges for less or the same")
        if more > 0:
            self.kept.append(self.charge(self.order["id"], priced, more))
        for payment in reversed(self.kept):
            if (cents := min(-more, ledger.left_of(payment))) > 0:
                ledger.refund(payment, cents, idempotency_key=f"{self.order['id']}/{payment}")
                more += cents

    def return_unit(self) -> None:
        line = self.random.choice(self.order["lines"])
        self.order = self.step(self.order, "cancel", lines=[{"sku": line["sku"], "quantity": 1}])
        self.kept = self.kept if self.order["status"] == "confirmed" else []
        self.store.acts.append("returns")

    def pay_again(self) -> None:
        """In another tab, for the order that she first bought."""
        if self.kept[0] in self.noticed:
            first = self.store.ledger.payment(self.kept[0])
            self.charge(first.order, first.lines, first.cents)
            self.store.acts.append("second payments")

    def cancel(self) -> None:
        self.step(self.order, "cancel")
        self.kept = []
        self.store.acts.append("cancels")

    def dispute(self) -> None:
        if known := [payment for payment in self.kept if payment in self.noticed]:
            self.charge_back(self.random.choice(known))

    def charge_back(self, payment: str) -> None:
        """The older guide has no code for this, so there staff cancel the order."""
        self.store.ledger.dispute(payment)
        self.kept = []
        self.store.acts.append("chargebacks")
        if self.store.has_amounts:
            self.notice(payment)
        else:
            self.store.staff.call(f"/v1/orders/{self.order['id']}/cancel", {"settled": True, "payment": payment})
