"""The rules of money.py. They compare the provider's books and the warehouse's parcels with the orders that the cluster has at rest."""

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from typing import TypeVar

from holdfast.models import Order
from money_buyers import Buyer
from money_provider import GIG, Payment, price_of, units_of

Owned = TypeVar("Owned", Order, Payment)


@dataclass
class Account:
    """All that one buyer has left behind."""

    buyer: Buyer
    orders: list[Order]
    payments: list[Payment]
    parcels: list[Order]
    # Of all buyers: the payments that a notice has told the shop to refund, and those that calling off has listed.
    refused: set[str]
    listed: set[str]

    @property
    def live(self) -> list[Order]:
        return [order for order in self.orders if order.status == "confirmed"]


def by_buyer(things: Iterable[Owned]) -> dict[str, list[Owned]]:
    grouped = defaultdict(list)
    for thing in things:
        grouped[thing.buyer].append(thing)
    return grouped


def balance(account: Account) -> Iterator[str]:
    paid, price = sum(payment.rest for payment in account.payments), sum(price_of(order.lines) for order in account.live)
    if paid != price:
        yield f"has paid {paid} for goods of {price}"


def known_payment(account: Account) -> Iterator[str]:
    for payment in {order.payment for order in account.orders} & account.refused:
        yield f"has an order with {payment}, whose notice called for a refund"


def shipment(account: Account) -> Iterator[str]:
    shipped, due = ({order.id: order.lines for order in orders} for orders in (account.parcels, account.live))
    if shipped != due or len(due) > 1:
        yield f"gets {shipped}, and has {due}"


def refunded_unit(account: Account) -> Iterator[str]:
    if (units := sum(units_of(order.lines) for order in account.live)) > account.buyer.units:
        yield f"has {units} units, and {account.buyer.units} were not refunded"


def call_off(account: Account) -> Iterator[str]:
    if account.buyer.sale == GIG and not account.buyer.has_cancelled:
        for payment in account.payments:
            if payment.id not in account.listed and payment.id not in account.refused:
                yield f"has made {payment.id} for {payment.order}, which is neither listed nor refused"


RULES: dict[str, Callable[[Account], Iterator[str]]] = {
    "balance: payments less refunds equal the price of the live order": balance,
    "known payment: the notice of a payment that the chain has calls for no refund": known_payment,
    "shipment: the shop ships exactly the live order": shipment,
    "refunded unit: nobody keeps a unit whose refund was made": refunded_unit,
    "call-off: each payment is listed, or its notice calls for its refund": call_off,
}
