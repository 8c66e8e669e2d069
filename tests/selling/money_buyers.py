"""The buyers of money.py, and when the notices of their payments come. The seed fixes the draws, but not who wins a race."""

from collections.abc import Callable, Iterator
from concurrent.futures import Executor, Future
from contextlib import contextmanager
from dataclasses import replace
from functools import partial
from random import Random

from holdfast.models import Line, Order
from money_provider import GIG, SIZES, Payment, price_of, units_of
from money_shop import Shop

MOST_CHANGES = 6
MOST_STEPS = 40
SHORT_HOLD_MS = 50


class Buyer:
    """Makes one chain of replacements."""

    def __init__(self, name: str, sale: str, seed: int, shop: Shop, racers: Executor) -> None:
        self.name, self.sale, self.shop, self.racers = name, sale, shop, racers
        self.random = Random(f"{seed} {name}")
        # Each entry is one notice that the provider has yet to send.
        self.unsent: list[Payment] = []
        # The units that she has asked for, less those that were refunded.
        self.units = 0
        self.has_cancelled = False

    def happens(self, chance: float) -> bool:
        return self.random.random() < chance

    def run(self) -> None:
        """The last notices for the gig stay unsent until it is called off."""
        lines, changes = self.basket(), self.random.randint(1, MOST_CHANGES)
        if self.happens(0.4) or not self.shop.hold(self.name, lines):
            self.shop.queue(self.name, self.sale, lines)
        self.units = units_of(lines)
        for _ in range(MOST_STEPS):
            if len(self.shop.chains[self.name].orders) > changes or not self.step():
                break
        self.leave(self.shop.show(self.name))
        if self.sale != GIG:
            for notice in self.notices(1):
                notice()

    def step(self) -> bool:
        """False if the hold has expired."""
        form = self.shop.show(self.name)
        with self.racing(self.notices(0.15)):
            if form.status == "held":
                self.shop_for(form)
            elif form.status == "confirmed":
                self.exchange(form)
        return form.status != "expired"

    def shop_for(self, hold: Order) -> None:
        if self.happens(0.6):
            self.shop.take_notice(self.pay(hold, price_of(hold.lines)), hold.id)
            return
        # The cart may change while another tab pays for it.
        paid = [self.pay(hold, price_of(hold.lines))] if self.happens(0.5) else []
        with self.racing([self.notice(payment) for payment in paid if self.happens(0.5)]):
            self.change(hold, SHORT_HOLD_MS if self.happens(0.1) else None)

    def exchange(self, form: Order) -> None:
        """The help desk may refund a unit while her form is open, or while it is being sent."""
        if units_of(form.lines) > 1 and self.happens(0.25):
            desk = self.racers.submit(self.shop.return_unit, form)
            if self.happens(0.6):
                desk.result()
            self.change(form)
            self.units -= desk.result()
            return
        for _tab in range(2 if self.happens(0.1) else 1):
            self.change(form)

    def leave(self, order: Order) -> None:
        if order.status in ("held", "expired") and self.happens(0.7):
            self.pay(order, price_of(order.lines))
        elif order.status == "confirmed" and self.happens(0.2):
            self.has_cancelled = True
            with self.racing(self.notices(0.5)):
                self.shop.cancel(order)

    def change(self, form: Order, hold_ttl_ms: int | None = None) -> None:
        lines = self.other_sizes(form.lines) if self.happens(0.5) else self.basket()
        if order := self.shop.change(form, lines, hold_ttl_ms):
            self.units += units_of(lines) - units_of(form.lines)
            if form.status == "confirmed" and (more := price_of(lines) - price_of(form.lines)) > 0:
                self.pay(order, more)

    def basket(self) -> list[Line]:
        return self.other_sizes([Line(sku="", quantity=self.random.randint(1, 3)) for _ in range(self.random.randint(1, 2))])

    def other_sizes(self, lines: list[Line]) -> list[Line]:
        sizes = self.random.sample(list(SIZES), len(lines))
        return [replace(line, sku=f"{self.sale}-{size}") for line, size in zip(lines, sizes, strict=True)]

    def pay(self, order: Order, amount: int) -> Payment:
        """Now and then she pays in two tabs."""
        for _tab in range(2 if self.happens(0.25) else 1):
            payment = self.shop.provider.charge(self.name, order.id, amount)
            self.unsent += [payment] * self.random.randint(1, 3)
        return payment

    def notices(self, share: float) -> list[Callable[[], None]]:
        """Takes a share of the unsent notices, in any sequence."""
        self.random.shuffle(self.unsent)
        count = sum(self.happens(share) for _ in self.unsent)
        due, self.unsent = self.unsent[:count], self.unsent[count:]
        return [self.notice(payment) for payment in due]

    def notice(self, payment: Payment) -> Callable[[], None]:
        return partial(self.send, payment, self.random.random() if self.happens(0.7) else None)

    def send(self, payment: Payment, astray: float | None) -> None:
        """The repeated notice of a payment that Holdfast has kept may go to any order of the chain."""
        chain = self.shop.chains[self.name]
        order = chain.orders[int(astray * len(chain.orders))] if astray is not None and payment.id in chain.kept else payment.order
        self.shop.take_notice(payment, order)

    @contextmanager
    def racing(self, notices: list[Callable[[], None]]) -> Iterator[None]:
        sent: list[Future[None]] = [self.racers.submit(notice) for notice in notices]
        yield
        for each in sent:
            each.result()
