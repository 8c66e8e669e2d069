"""What both clients' `payments` share: the parts of a refund, the cases for a person, and the stored position."""

import re
from dataclasses import dataclass
from datetime import UTC, datetime

from ._errors import ClusterChangedError, RefusedError, UsageError
from .models import HistoryGap, RefundRecord

# TypeScript's SDK writes the same.
POSITION = re.compile(r"([0-9]+)/([0-9]+)/(\w*)/([0-9]+-[0-9]+)(?:/([0-9]+))?")
# The highest position of an event within its log entry.
LAST_IN_ENTRY = 65_535
MAY_BE_OLD = "It may pay for a cancel or return from before your switch. Refund only what the older rules have not refunded."
BEFORE_START = "It fell due before follow first ran. Refund it unless your shop has done so, by the older rules or under this id."
NO_AMOUNT = "Holdfast has no amounts of this payment. Work out what is due, and refund it by hand."
# The refusals of a chargeback's cancel that no repetition changes.
ORDER_IS_GONE = ("unknown-order", "order-dropped")


@dataclass(frozen=True, kw_only=True)
class Part:
    """What a record refunds from one payment."""

    payment: str
    amount: int
    key: str
    """Your idempotency key at the provider."""
    record: RefundRecord


@dataclass(frozen=True, kw_only=True)
class Review:
    """A case that needs a person: a record that the shop cannot pay by itself, a gap in history, or a restore."""

    id: str
    text: str
    """What to check. Its words may change."""
    record: RefundRecord | None = None


@dataclass
class Position:
    since_ms: int
    """The time of the switch."""
    done_ms: int
    """The time of the last record that was handled."""
    cluster_id: str | None = None
    last_id: str | None = None
    started: int = 0
    """For a shop that switches, the log index of its first start."""

    @classmethod
    def parse(cls, text: str | None, since_ms: int) -> "Position":
        if text is None:
            return cls(since_ms, since_ms)
        if not (found := isinstance(text, str) and POSITION.fullmatch(text)):
            raise UsageError("position must be a text that save has got.")
        if int(found[1]) != since_ms:
            stored = _time(int(found[1])) if int(found[1]) else '"start"'
            raise UsageError(f"This position was stored with since {stored}. Keep that value, or refunds are lost or paid twice.")
        return cls(since_ms, int(found[2]), found[3] or None, found[4], int(found[5] or 0))

    def __str__(self) -> str:
        return f"{self.since_ms}/{self.done_ms}/{self.cluster_id or ''}/{self.last_id}" + (f"/{self.started}" if self.started else "")


def review_of_gap(gap: HistoryGap) -> Review:
    text = f"History lacks the log entries {gap.from_} to {gap.through}. Look in your shop for refunds that fell due in them."
    return Review(id=f"gap-{gap.from_}-{gap.through}", text=text)


def review_of_chargeback(order_id: str, payment: str) -> Review:
    text = f"The money of {payment} has left, but Holdfast does not have its order {order_id}. Void what it has bought."
    return Review(id=f"chargeback-{payment}", text=text)


def review_of_restore(position: Position) -> Review:
    advice = "Compare the list of refunds with your own: an order that you have refunded may be valid again."
    text = f"The cluster was restored. Refunds go on from {_time(position.done_ms)}. {advice}"
    return Review(id=f"restore-{position.cluster_id or ''}-{position.last_id}", text=text)


def is_restore(error: Exception) -> bool:
    """A restored cluster that has not reached the position yet refuses it, before it says which cluster it is."""
    return isinstance(error, ClusterChangedError) or (isinstance(error, RefusedError) and error.problem.pointer == "header/last-event-id")


def _time(ms: int) -> str:
    return datetime.fromtimestamp(ms / 1000, UTC).isoformat(timespec="milliseconds")
