"""The buyers of refunds.py, and their payment provider. The provider knows nothing of Holdfast, so its books are the independent ledger."""

import json
import threading
import time
from collections import Counter
from collections.abc import Callable
from dataclasses import dataclass
from email.message import Message
from random import Random
from typing import Any

from caller import Caller, problem_of
from refunds_shop import BOOTS, GIG, SIZES, price_of

SHORT_HOLD_MS = 50
MOST_STEPS = 4


@dataclass
class Payment:
    id: str
    buyer: str
    # The order and the units that its checkout was made for.
    order: str
    units: int
    amount: int
    refunded: int = 0


class Provider:
    def __init__(self) -> None:
        self.payments: dict[str, Payment] = {}
        self.keys: set[str] = set()
        # By buyer: what refunds have asked for beyond what was left of their payments.
        self.excess: Counter[str] = Counter()
        # The records that the shop has passed on to a person.
        self.to_check: dict[str, Any] = {}
        self.lock = threading.Lock()

    def charge(self, buyer: str, order: Any, amount: int) -> Payment:
        with self.lock:
            payment = Payment(f"pay-{len(self.payments)}", buyer, order["id"], order["lines"][0]["quantity"], amount)
            self.payments[payment.id] = payment
            return payment

    def refund(self, key: str, payments: list[str], amount: int | None) -> None:
        """Once for each key. Without an amount, it refunds the whole payments."""
        with self.lock:
            if key in self.keys or not payments:
                return
            self.keys.add(key)
            due = sum(self.payments[name].amount for name in payments) if amount is None else amount
            for payment in map(self.payments.__getitem__, payments):
                part = min(due, payment.amount - payment.refunded)
                payment.refunded, due = payment.refunded + part, due - part
            self.excess[payment.buyer] += due

    def take(self, body: bytes, _headers: Message) -> None:
        request = json.loads(body)
        if "check" in request:
            self.to_check[request["check"]["id"]] = request["check"]
        elif "rest" in request:
            payment = self.payments[request["payments"][0]]
            self.refund(request["key"], [payment.id], payment.amount - payment.refunded)
        else:
            self.refund(request["key"], request["payments"], request["amount"])


class Store:
    """What buyers deal with. It moves no money but the difference of an exchange."""

    def __init__(self, shop: Caller, staff: Caller, provider: Provider, notify: Callable[[Payment], None], has_records: bool) -> None:
        self.shop, self.staff, self.provider, self.notify, self.has_records = shop, staff, provider, notify, has_records
        self.responses: list[Any] = []
        self.acts: list[str] = []

    def cancel(self, order: str, lines: list[Any], at: Caller | None = None) -> Any:
        answer = (at or self.shop).call(f"/v1/orders/{order}/cancel", {"lines": lines} if lines else {})
        self.responses += [answer["refund"]] if "refund" in answer else []
        self.acts.append("returns" if lines else "cancels")
        return answer


class Buyer:
    """The seed fixes what she does."""

    def __init__(self, name: str, sale: str, seed: int, store: Store) -> None:
        self.name, self.sale, self.store, self.random = name, sale, store, Random(f"{seed} {name}")
        self.order: Any = None
        self.orders: set[str] = set()
        self.payments: list[Payment] = []
        # Each entry is one notice that the provider has yet to send.
        self.unsent: list[Payment] = []
        self.noticed: set[str] = set()
        # The payments for her goods, newest first.
        self.kept: list[Payment] = []
        # What a refund may ask for in vain: the payment for a dearer order is refunded apart if its notice comes after the cancel.
        self.surcharges = 0

    def happens(self, chance: float) -> bool:
        return self.random.random() < chance

    def lines(self, quantity: int, size: str = "") -> list[Any]:
        return [{"sku": f"{self.sale}-{size or self.random.choice(list(SIZES))}", "quantity": quantity}]

    def place(self, caller: Caller, lines: list[Any], **more: object) -> None:
        self.order = caller.call("/v1/orders", {"buyer": self.name, "lines": lines, **more})
        self.orders.add(self.order["id"])

    def pay(self, amount: int, tabs: int = 1) -> Payment:
        for _ in range(tabs):
            self.payments.append(payment := self.store.provider.charge(self.name, self.order, amount))
            self.unsent += [payment] * self.random.randint(1, 3)
        self.store.acts += ["second payments"] * (tabs - 1)
        return payment

    def send(self, share: float) -> None:
        """Lets the provider send a share of its notices, in any sequence."""
        self.random.shuffle(self.unsent)
        for _ in range(sum(self.happens(share) for _ in self.unsent)):
            self.notice(self.unsent.pop())

    def notice(self, payment: Payment) -> None:
        self.store.notify(payment)
        self.noticed.add(payment.id)

    def buy(self) -> None:
        self.place(self.store.shop, self.lines(self.random.randint(1, 3)))
        self.kept = [self.pay(price_of(self.order["lines"]))]
        self.notice(self.kept[0])

    def run(self) -> None:
        """Some notices for the gig stay unsent until it is called off."""
        ways = [self.buy, self.buy_at_once, self.pay_late, self.pay_for_more, self.move_in, self.leave_hold]
        self.random.choices(ways, [10, 4, 2, 1, 1, 1])[0]()
        for _ in range(self.random.randint(0, MOST_STEPS) if self.kept else 0):
            self.send(0.2)
            self.random.choices([self.exchange, self.return_unit, self.pay_again], [3, 2, 1])[0]()
        if self.kept and self.happens(0.2):
            self.cancel()
        # A replaced order records its first payment only while its key is kept, which is a minute here.
        self.send(1 if self.sale != GIG or len(self.orders) > 1 else 0.3)

    def buy_at_once(self) -> None:
        self.place(self.store.shop, self.lines(self.random.randint(1, 3)), confirm=True)
        self.kept = [self.pay(price_of(self.order["lines"]))]

    def pay_late(self) -> None:
        self.place(self.store.shop, self.lines(self.random.randint(1, 3)), hold_ttl_ms=SHORT_HOLD_MS)
        self.pay(price_of(self.order["lines"]), tabs=self.random.randint(1, 2))
        time.sleep(2 * SHORT_HOLD_MS / 1000)
        self.store.acts.append("late payments")

    def pay_for_more(self) -> None:
        """She gives a unit back while her checkout is open, and may pay again for the rest."""
        self.place(self.store.shop, self.lines(3))
        first = self.pay(price_of(self.order["lines"]))
        self.order = self.store.shop.call(f"/v1/orders/{first.order}/release", {"lines": [self.order["lines"][0] | {"quantity": 1}]})
        self.notice(first)
        if self.happens(0.5):
            self.pay(price_of(self.order["lines"]))
        self.send(1)
        self.store.acts.append("payments for other units")

    def leave_hold(self) -> None:
        """She pays for a cart that she has replaced or given up."""
        self.place(self.store.shop, self.lines(2))
        self.pay(price_of(self.order["lines"]))
        if self.happens(0.5):
            self.store.shop.call(f"/v1/orders/{self.order['id']}/release", {})
        else:
            self.place(self.store.shop, self.lines(1), replaces=self.order["id"], if_units=2)
            self.pay(price_of(self.order["lines"]))
        self.store.acts.append("payments for an ended hold")

    def move_in(self) -> None:
        """Her order of another shop is imported with a wrong size, taken back, and imported again."""
        lines = self.lines(2, "m")
        self.kept = [payment := self.store.provider.charge(self.name, {"id": "", "lines": lines}, price_of(lines))]
        entered = {"payment": payment.id, "imported": {"source": "old shop", "id": self.name}}
        self.place(self.store.staff, self.lines(2, "s"), confirm=True, entered=entered)
        self.store.staff.call(f"/v1/orders/{self.order['id']}/take-back", {})
        self.place(self.store.staff, lines, confirm=True, entered=entered)
        payment.order = self.order["id"]
        self.payments.append(payment)
        self.noticed.add(payment.id)
        self.store.acts.append("take-backs")

    def is_settled(self) -> bool:
        return all(payment.id in self.noticed for payment in self.kept)

    def exchange(self) -> None:
        """The price changes only after the notices of her earlier payments."""
        units = self.order["lines"][0]["quantity"]
        lines = self.lines(units)
        if (more := price_of(lines) - price_of(self.order["lines"])) and not self.is_settled():
            return
        self.place(self.store.shop, lines, confirm=True, replaces=self.order["id"], if_units=units)
        if more > 0:
            self.kept.insert(0, self.pay(more))
            self.surcharges += more
        elif more < 0:
            self.store.provider.refund(self.order["id"], [payment.id for payment in self.kept], -more)
        self.store.acts.append("exchanges")

    def return_unit(self) -> None:
        """The older guide leaves a return before its payment's notice to the shop's own records, which this shop does not have."""
        if self.order["lines"][0]["quantity"] > 1 and (self.store.has_records or self.is_settled()):
            self.order = self.store.cancel(self.order["id"], [self.order["lines"][0] | {"quantity": 1}])

    def pay_again(self) -> None:
        """In another tab, for the order that she first bought."""
        first = self.kept[-1]
        if first.id in self.noticed:
            self.payments.append(second := self.store.provider.charge(self.name, self.order, first.amount))
            second.order, second.units = first.order, first.units
            self.unsent += [second] * self.random.randint(1, 2)
            self.store.acts.append("second payments")

    def cancel(self, at: Caller | None = None) -> None:
        self.order, self.kept = self.store.cancel(self.order["id"], [], at), []

    def be_erased(self) -> bool:
        """False while she has a hold or an idempotency key."""
        answer = self.store.staff.ask("/v1/erasures", {"buyer": self.name})
        assert problem_of(answer) in ("", "buyer-active"), answer
        return answer.status == 200

    def come_back_erased(self) -> None:
        for payment in self.payments:
            self.notice(payment)
        if self.sale == BOOTS and self.happens(0.5):
            self.pay_again()
        if self.sale == BOOTS and self.happens(0.5):
            self.cancel()
        self.send(1)
        self.store.acts.append("erasures")
