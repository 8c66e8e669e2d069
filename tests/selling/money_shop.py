"""The shop of money.py. It follows the manual's older refund rules to the letter, and takes no precaution that they do not name.

It locks no chain while it calls Holdfast, so notices, changes and cancels of one chain race with each other.
"""

import random
import secrets
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import suppress
from dataclasses import dataclass, field, replace
from typing import Any, TypeVar

from harness import NODES, PATIENCE_SECONDS, Cluster
from holdfast import Holdfast, OutcomeUnknownError, RefusedError, UnavailableError, Webhook, params
from holdfast.models import Line, Order
from money_provider import Payment, Provider, price_of, units_of

Result = TypeVar("Result")
# The refusals of a form that is out of date, or that a line has a claim against. Any other one ends the run.
OUTDATED = ("order-stale", "order-state", "order-replaced", "hold-expired", "in-line")
PAUSE_SECONDS = 0.05


@dataclass
class Chain:
    """The shop's records of one purchase."""

    orders: list[str]
    # The highest log index in an answer about it.
    index: int
    # What the shop must still refund for cheaper orders and returned units.
    owed: int = 0
    is_cancelled: bool = False
    # The payments whose first notice has called for no refund: those that Holdfast has, and by order those that only these records have.
    kept: set[str] = field(default_factory=set)
    noted: dict[str, str] = field(default_factory=dict)
    lock: threading.Lock = field(default_factory=threading.Lock)

    def saw(self, index: int, owed: int = 0) -> None:
        with self.lock:
            self.index, self.owed = max(self.index, index), self.owed + owed


class Shop:
    def __init__(self, cluster: Cluster, key: str, provider: Provider) -> None:
        self.cluster, self.key, self.provider = cluster, key, provider
        self.chains: dict[str, Chain] = {}
        # The payments for which a notice has called for a refund.
        self.refused: set[str] = set()
        self.tally: Counter[str] = Counter()
        self._tally_lock = threading.Lock()
        self.connect()

    def connect(self) -> None:
        """One client for each node, so that a read may reach a node that lags behind the last answer."""
        urls = [self.cluster.url(node) for node in NODES]
        self.clients = [self.cluster.enter_context(Holdfast(urls[at:] + urls[:at], key=self.key)) for at in range(len(urls))]

    def count(self, what: str) -> None:
        with self._tally_lock:
            self.tally[what] += 1

    def ask(self, call: Callable[[Holdfast], Result]) -> Result:
        """Makes the same call until it succeeds or is refused."""
        client, deadline = random.choice(self.clients), time.monotonic() + 2 * PATIENCE_SECONDS
        while time.monotonic() < deadline:
            with suppress(OutcomeUnknownError, UnavailableError):
                return call(client)
            time.sleep(PAUSE_SECONDS)
        return call(client)

    def read(self, order_id: str, index: int) -> Order:
        deadline = time.monotonic() + 2 * PATIENCE_SECONDS
        while (order := self.ask(lambda client: client.orders.get(order_id))).index < index:
            assert time.monotonic() < deadline, f"{order} does not reach index {index}"
            time.sleep(PAUSE_SECONDS)
        return order

    def show(self, buyer: str) -> Order:
        """The buyer's last order, for a form."""
        chain = self.chains[buyer]
        return self.read(chain.orders[-1], chain.index)

    def hold(self, buyer: str, lines: list[Line]) -> bool:
        order = self.unless_outdated("cart", lambda client: client.orders.create(buyer=buyer, lines=lines, idempotency_key="cart"))
        if order:
            self.chains[buyer] = Chain([order.id], order.index)
        return order is not None

    def queue(self, buyer: str, sale: str, lines: list[Line]) -> None:
        """Begins the chain with an offer of as many units."""
        place = self.ask(lambda client: client.lines.join(sale, buyer=buyer, choices=[lines[0].sku], quantity=units_of(lines)))
        offer = self.ask(lambda client: client.places.wait(place.id)).order
        assert offer, f"{place} gets no offer"
        self.chains[buyer] = Chain([offer.id], offer.index)

    def change(self, form: Order, lines: list[Line], hold_ttl_ms: int | None = None) -> Order | None:
        """Replaces the order that a form has shown. Only after that does the caller capture a higher price."""
        chain, is_paid, key = self.chains[form.buyer], form.status == "confirmed", secrets.token_hex(8)
        body: params.CreateOrder = {"buyer": form.buyer, "lines": lines, "replaces": form.id, "confirm": is_paid}
        body["if_units"], body["if_held"] = units_of(form.lines), not is_paid
        if hold_ttl_ms:
            body["hold_ttl_ms"] = hold_ttl_ms
        order = self.unless_outdated("change", lambda client: client.orders.create(**body, idempotency_key=key))
        if order:
            chain.orders.append(order.id)
            self.settle(chain, order.index, max(0, price_of(form.lines) - price_of(lines)) if is_paid else 0)
        return order

    def return_unit(self, order: Order) -> bool:
        """The help desk takes one unit back, and refunds it."""
        unit, key = [replace(order.lines[0], quantity=1)], secrets.token_hex(8)
        rest = self.unless_outdated("return", lambda client: client.orders.cancel_units(order.id, unit, idempotency_key=key))
        if rest:
            self.settle(self.chains[order.buyer], rest.index, price_of(unit))
        return rest is not None

    def unless_outdated(self, what: str, call: Callable[[Holdfast], Order]) -> Order | None:
        try:
            order = self.ask(call)
        except RefusedError as refusal:
            if refusal.code not in OUTDATED:
                raise
            self.count(f"{what}s refused with {refusal.code}")
            return None
        self.count(f"{what}s made")
        return order

    def settle(self, chain: Chain, index: int, owed: int = 0) -> None:
        """Refunds a difference from the payments that the chain shows. What is left waits for the next notice."""
        chain.saw(index, owed)
        if chain.owed and not chain.is_cancelled:
            for payment in self.payments_up_to(self.read(chain.orders[-1], chain.index), chain.index):
                with chain.lock:
                    chain.owed -= self.provider.refund(payment, chain.owed)

    def payments_up_to(self, order: Order, index: int) -> Iterator[str]:
        while True:
            if order.payment:
                yield order.payment
            if not order.replaces:
                return
            order = self.read(order.replaces, index)

    def take_notice(self, payment: Payment, order_id: str) -> None:
        chain, shown = self.chains[payment.buyer], None
        self.count("notices to their own order" if order_id == payment.order else "notices to another order")
        try:
            order = self.ask(lambda client: client.orders.confirm(order_id, payment=payment.id))
            index, shown = order.index, order.payment
        except RefusedError as refusal:
            if refusal.refund_required:
                self.refused.add(payment.id)
                self.provider.refund(payment.id)
                return
            if refusal.problem.refund_required is None or refusal.problem.index is None:
                raise
            index = refusal.problem.index
        if shown == payment.id:
            chain.kept.add(payment.id)
        elif payment.id not in chain.kept:
            self.decide_by_records(chain, payment, self.read(payment.order, index))
        self.settle(chain, index)

    def decide_by_records(self, chain: Chain, payment: Payment, order: Order) -> None:
        """The steps under "Where Holdfast cannot know"."""
        if order.payment == payment.id:
            chain.kept.add(payment.id)
            return
        self.count("notices left to the shop's records")
        with chain.lock:
            if order.payment or chain.is_cancelled or chain.noted.setdefault(order.id, payment.id) != payment.id:
                self.provider.refund(payment.id)

    def cancel(self, order: Order) -> None:
        answer = self.ask(lambda client: client.orders.cancel(order.id))
        self.refund_chain(order.buyer, list(self.payments_up_to(answer, answer.index)))
        self.count("cancels made")

    def refund_chain(self, buyer: str, payments: list[str]) -> None:
        chain = self.chains[buyer]
        with chain.lock:
            chain.is_cancelled = True
            for payment in [*payments, *chain.noted.values()]:
                self.provider.refund(payment)

    def refund_called_off(self, report: Any) -> set[str]:
        """Refunds the payments that `holdfast order cancel --json` has listed, and returns them."""
        listed: set[str] = set()
        for entry in report["orders"]:
            if entry["action"] == "cancelled":
                payments = [order["payment"] for order in [entry, *entry.get("earlier", [])] if order["payment"]]
                self.refund_chain(entry["buyer"], payments)
                listed.update(payments)
        return listed


class Warehouse:
    """Ships by webhooks alone."""

    def __init__(self) -> None:
        self.parcels: dict[str, Order] = {}
        self.known_ids: set[str] = set()
        self._lock = threading.Lock()

    def take(self, webhook: Webhook) -> None:
        with self._lock:
            event = webhook.event
            if webhook.id in self.known_ids:
                return
            if event.type == "order-confirmed":
                self.parcels.pop(event.order.replaces or "", None)
                self.parcels[event.order.id] = event.order
            elif event.type == "order-reduced" and event.order.status == "confirmed":
                self.parcels[event.order.id] = event.order
            elif event.type == "order-cancelled" and not event.order.replaced_by:
                self.parcels.pop(event.order.id, None)
            self.known_ids.add(webhook.id)
