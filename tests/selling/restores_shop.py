"""The shop of restores.py, as docs/payments.md has it, with its buyers and its payment provider. All three outlive the cluster."""

import csv
import heapq
import itertools
import random
import threading
import time
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import dataclass, field
from email.message import Message
from functools import partial
from pathlib import Path

from holdfast import Holdfast, HoldfastError, Part, RefusedError, Review, params, verify_webhook
from holdfast.models import EventOrderReduced, Line, Order

HALL, PARKING = "gala", "parking"
CENTS = {HALL: 4500, PARKING: 500}
OFFER_SECONDS = 4
WORKERS, RETRY_SECONDS = 12, 1.0


def cells(line: Line) -> tuple[object, ...]:
    return line.sku, line.quantity, ",".join(line.seats or ())


class Agenda:
    """Runs tasks at their time. It repeats one that Holdfast has not decided, as a provider repeats a notice."""

    def __init__(self, site: ExitStack) -> None:
        self.tasks: list[tuple[float, int, Callable[[], object]]] = []
        self.numbers, self.changed, self.open, self.has_ended = itertools.count(), threading.Condition(), 0, False
        self.errors: list[str] = []
        site.callback(setattr, self, "has_ended", True)
        for _ in range(WORKERS):
            threading.Thread(target=self.work, daemon=True).start()

    def add(self, seconds: float, task: Callable[[], object]) -> None:
        with self.changed:
            heapq.heappush(self.tasks, (time.monotonic() + seconds, next(self.numbers), task))
            self.open += 1
            self.changed.notify()

    def work(self) -> None:
        while not self.has_ended:
            with self.changed:
                if (wait := self.tasks[0][0] - time.monotonic() if self.tasks else RETRY_SECONDS) > 0:
                    self.changed.wait(wait)
                    continue
                task = heapq.heappop(self.tasks)[2]
            try:
                task()
            except RefusedError as refusal:
                self.errors.append(f"{task}: {refusal}")
            except HoldfastError:
                self.add(RETRY_SECONDS, task)
            with self.changed:
                self.open -= 1


@dataclass
class Payment:
    """An entry of the provider's books."""

    id: str
    order: Order
    # When it was made, or its notice was last accepted.
    seen: float
    # By idempotency key, each with its time. The provider refuses no amount, so that the books show one that is too high.
    refunds: dict[str, tuple[float, Part]] = field(default_factory=dict)

    @property
    def cents(self) -> int:
        return CENTS[self.order.lines[0].sku] * self.order.lines[0].quantity

    @property
    def kept_cents(self) -> int:
        return self.cents - sum(part.amount for _, part in self.refunds.values())


class Shop:
    def __init__(self, site: ExitStack, api: str, key: str, secret: str, seed: int) -> None:
        self.holdfast = site.enter_context(Holdfast(api, key=key, retry_for=0))
        self.payments = self.holdfast.payments(since="start", refund_part=self.refund_part, review=self.review)
        self.agenda, self.secret, self.seed, self.lock = Agenda(site), secret, seed, threading.Lock()
        self.books: dict[str, Payment] = {}
        self.decided: set[str] = set()
        self.events: set[str] = set()
        self.shipments: dict[str, Order] = {}
        # By the id of the event: the order, and its seats. None stands for the whole order.
        self.stops: dict[str, tuple[str, list[str] | None]] = {}
        self.for_staff: dict[str, Review] = {}
        self.is_open = True
        # While this is 0, the provider fails each refund.
        self.refunds_left = float("inf")

    def join(self, buyer: str) -> None:
        try:
            self.holdfast.lines.join(HALL, buyer=buyer, quantity=random.Random(f"{self.seed} {buyer} units").choice((1, 2)))
        except RefusedError as refusal:
            if refusal.code not in ("closed", "sold-out"):
                raise

    def park(self, buyer: str) -> None:
        self.decide(self.holdfast.orders.create(buyer=buyer, lines=[{"sku": PARKING, "quantity": 1}], idempotency_key="car"))

    def decide(self, order: Order) -> None:
        """What a buyer does with her hold. She ignores a second one for the same goods, as after a restore."""
        with self.lock:
            if not self.is_open or (name := f"{order.buyer} {order.lines[0].sku}") in self.decided:
                return
            self.decided.add(name)
        dice = random.Random(f"{self.seed} {name}")
        way, thinks = dice.random(), dice.uniform(0, 1)
        if way < 0.05:
            return
        self.agenda.add(thinks + (OFFER_SECONDS if way < 0.09 else 0), partial(self.pay, order, f"pi_{name.replace(' ', '_')}"))
        if 0.09 <= way < 0.12:
            self.agenda.add(thinks + dice.uniform(0, 3), partial(self.pay, order, f"pi_again_{name.replace(' ', '_')}"))
        elif 0.12 <= way < 0.2:
            self.agenda.add(thinks + dice.uniform(2, 8), partial(self.give_back, order))

    def pay(self, order: Order, name: str) -> None:
        payment = self.books[name] = Payment(name, order, time.time())
        dice = random.Random(f"{self.seed} {name}")
        self.agenda.add(dice.uniform(0, 0.5), partial(self.notice, payment))
        if dice.random() < 0.2:
            self.agenda.add(dice.uniform(0, 15), partial(self.notice, payment))

    def notice(self, payment: Payment) -> None:
        line, cents = payment.order.lines[0], payment.cents
        paid: params.Paid = {"amount": cents, "lines": [{"sku": line.sku, "quantity": line.quantity, "amount": cents}]}
        self.payments.confirm(payment.order.id, payment=payment.id, paid=paid)
        payment.seen = time.time()

    def give_back(self, order: Order) -> None:
        """She returns one unit, if she has got her goods and still has them."""
        if not (shipped := self.shipments.get(order.id)):
            return
        try:
            if (line := shipped.lines[0]).quantity == 1:
                self.holdfast.orders.cancel(order.id)
            else:
                self.holdfast.orders.cancel_units(order.id, [{"sku": line.sku, "quantity": 1}], idempotency_key="return")
        except RefusedError as refusal:
            if refusal.code not in ("order-state", "more-than-left", "unknown-order", "hold-expired"):
                raise

    def refund_part(self, part: Part) -> None:
        payment = self.books[part.payment]
        with self.lock:
            if part.key not in payment.refunds:
                if self.refunds_left == 0:
                    raise ConnectionError("the provider makes no refunds")
                self.refunds_left -= 1
                payment.refunds[part.key] = time.time(), part

    def review(self, case: Review) -> None:
        self.for_staff[case.id] = case

    def take_webhook(self, body: bytes, headers: Message) -> int | None:
        webhook = verify_webhook(body, dict(headers), self.secret)
        event = webhook.event
        try:
            self.payments.handle(event)
        except ConnectionError:
            return 500
        if event.type == "order-held" and event.order:
            self.decide(event.order)
        if event.type == "order-confirmed" and event.order:
            self.shipments.setdefault(event.order.id, event.order)
        if event.type == "order-cancelled" and event.order:
            self.stops[webhook.id] = event.order.id, None
        if isinstance(event, EventOrderReduced) and event.order.status == "confirmed":
            self.stops[webhook.id] = event.order.id, list(event.returned[0].seats or ())
        self.events.add(webhook.id)
        return None

    def export(self, file: Path, since: float) -> int:
        """Writes the shop's file, and returns the number of its rows."""
        rows: list[tuple[object, ...]] = []
        for payment in list(self.books.values()):
            parts = [part for at, part in list(payment.refunds.values()) if at >= since]
            head, line = (payment.order.id, payment.id), payment.order.lines[0]
            if payment.seen >= since or parts:
                rows.append(("payment", *head, payment.order.buyer, *cells(line), payment.cents, ""))
            for part in parts:
                goods = ("", "", "") if part.amount == payment.cents else cells(part.record.lines[0])
                rows.append(("refund", *head, "", *goods, "", part.key))
        with file.open("w", newline="") as out:
            csv.writer(out).writerows([("type", "order", "payment", "buyer", "sku", "quantity", "seats", "amount", "refund"), *rows])
        return len(rows)
