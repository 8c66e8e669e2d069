"""A STAND-IN for your payment provider and its library. No money moves. Like a real one, it knows nothing of stock."""

import re
import time
import uuid
from dataclasses import dataclass
from datetime import datetime

from . import database


@dataclass(frozen=True)
class Payment:
    id: str
    # The shop's own notes: the order that it is for, and how many units.
    order: str
    units: int
    cents: int
    ends_at: float
    is_paid: bool


def open_checkout(order: str, units: int, cents: int, ends_at: datetime) -> str:
    """Returns the address to which the shop sends the buyer."""
    if ends_at.timestamp() < time.time() + 30 * 60:
        raise ValueError("A checkout must last 30 minutes or more, as at Stripe.")
    payment_id = f"pay-{uuid.uuid4()}"
    database.insert("provider-checkouts", payment_id, {"order": order, "units": units, "cents": cents, "ends_at": ends_at.timestamp()})
    return f"/provider/{payment_id}"


def payment(payment_id: str) -> Payment | None:
    checkout = database.get("provider-checkouts", payment_id) if re.fullmatch("pay-[0-9a-f-]{36}", payment_id) else None
    return Payment(id=payment_id, is_paid=bool(database.get("provider-payments", payment_id)), **checkout) if checkout else None


def pay(payment: Payment) -> None:
    """What the buyer does at the checkout."""
    if time.time() < payment.ends_at:
        database.insert("provider-payments", payment.id, {"id": payment.id, "cents": payment.cents})


def refund(payment_id: str, cents: int, *, idempotency_key: str) -> None:
    """Each new key moves money."""
    database.insert("provider-refunds", idempotency_key, {"payment": payment_id, "cents": cents})


def refunded_cents(payment_id: str) -> int:
    return sum(row["cents"] for row in database.rows("provider-refunds") if row["payment"] == payment_id)
