"""A STAND-IN for your payment provider and its library. No money moves. Like a real one, it knows nothing of stock."""

import re
import time
import uuid
from dataclasses import dataclass
from datetime import datetime
from typing import Any

from . import database


@dataclass(frozen=True)
class Payment:
    id: str
    # The shop's own notes: the order that it is for, and the price of each line.
    order: str
    lines: list[Any]
    cents: int
    ends_at: float
    is_paid: bool
    # Whether the buyer's bank has taken the money back.
    is_disputed: bool
    # The idempotency keys of the refunds that were accepted, and have failed later.
    failed_refunds: list[str]


def open_checkout(order: str, lines: list[Any], cents: int, ends_at: datetime) -> str:
    """Returns the address to which the shop sends the buyer."""
    if ends_at.timestamp() < time.time() + 30 * 60:
        raise ValueError("A checkout must last 30 minutes or more, as at Stripe.")
    payment_id = f"pay-{uuid.uuid4()}"
    database.insert("provider-checkouts", payment_id, {"order": order, "lines": lines, "cents": cents, "ends_at": ends_at.timestamp()})
    return f"/provider/{payment_id}"


def payment(payment_id: str) -> Payment | None:
    if not re.fullmatch("pay-[0-9a-f-]{36}", payment_id) or not (checkout := database.get("provider-checkouts", payment_id)):
        return None
    is_paid, is_disputed = (bool(database.get(table, payment_id)) for table in ("provider-payments", "provider-disputes"))
    failed = [row["key"] for row in rows_of("provider-failures", payment_id)]
    return Payment(id=payment_id, is_paid=is_paid, is_disputed=is_disputed, failed_refunds=failed, **checkout)


def refund(payment_id: str, cents: int, *, idempotency_key: str) -> str | None:
    """Each new key moves money. Returns why it is refused, if it is."""
    found = payment(payment_id)
    left = found.cents - refunded_cents(payment_id) if found and found.is_paid else 0
    refusal = "it is disputed" if found and found.is_disputed else "it is unknown, or refunded already" if cents > left else None
    row = {"key": idempotency_key, "payment": payment_id, "cents": cents, "refusal": refusal}
    database.insert("provider-refunds", idempotency_key, row)
    return (database.get("provider-refunds", idempotency_key) or {}).get("refusal")


def refunded_cents(payment_id: str) -> int:
    accepted, failed = (sum(row["cents"] for row in rows_of(table, payment_id)) for table in ("provider-refunds", "provider-failures"))
    return int(accepted - failed)


def rows_of(table: str, payment_id: str) -> list[database.Row]:
    return [row for row in database.rows(table) if row["payment"] == payment_id and not row["refusal"]]


# What the buyer and her bank do.


def pay(payment: Payment) -> None:
    if time.time() < payment.ends_at:
        database.insert("provider-payments", payment.id, {"id": payment.id, "cents": payment.cents})


def dispute(payment: Payment) -> None:
    if database.get("provider-payments", payment.id):
        database.insert("provider-disputes", payment.id, {"id": payment.id})


def fail_refunds(payment: Payment) -> None:
    for row in rows_of("provider-refunds", payment.id):
        database.insert("provider-failures", row["key"], row)
