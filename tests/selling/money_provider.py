"""The prices and the payment provider of money.py. The provider knows nothing of Holdfast, so its books are the independent ledger."""

import threading
from collections.abc import Iterable
from dataclasses import dataclass

from holdfast.models import Line

BOOTS, GIG = "boots", "gig"
# Two sizes have the same price, so some replacements have no payment of their own.
SIZES = {"s": 30, "m": 30, "l": 45, "xl": 110}
PRICES = {f"{sale}-{size}": price for sale in (BOOTS, GIG) for size, price in SIZES.items()}


def price_of(lines: Iterable[Line]) -> int:
    return sum(PRICES[line.sku] * line.quantity for line in lines)


def units_of(lines: Iterable[Line]) -> int:
    return sum(line.quantity for line in lines)


@dataclass
class Payment:
    id: str
    buyer: str
    # The order that its checkout was made for.
    order: str
    # The amount less the refunds.
    rest: int


class Provider:
    def __init__(self) -> None:
        self.payments: dict[str, Payment] = {}
        self._lock = threading.Lock()

    def charge(self, buyer: str, order: str, amount: int) -> Payment:
        with self._lock:
            payment = Payment(f"pay-{len(self.payments)}", buyer, order, amount)
            self.payments[payment.id] = payment
            return payment

    def refund(self, payment_id: str, at_most: int | None = None) -> int:
        """Returns the amount that went back: the rest of the payment, or a part of it."""
        with self._lock:
            payment = self.payments[payment_id]
            amount = payment.rest if at_most is None else min(at_most, payment.rest)
            payment.rest -= amount
            return amount
