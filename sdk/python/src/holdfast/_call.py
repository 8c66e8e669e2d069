"""An order or a confirm whose attempts may share requests.

Most of them succeed at their first attempt, and need only this object. `Fate`, `Pace`, `Request`, `Trace` and `Reply` would double their
cost. A call gets those when it goes alone, waits long, or fails. It gets its fate also when it is cancelled or another call repeats it.
"""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, Generic, Protocol

from ._fate import Fate, Setback
from ._fork import LOCK
from ._joined import CONFIRMS, CREATES, Kind, own_reply
from ._monotonic import monotonic
from ._orders import PlacedOrder
from ._pace import Pace, SharedRetries
from ._reply import Reply
from ._request import JSON_BODY, Answer_co, Request, order_identity, quoted, read_back, segment, write_json
from ._subject import foreign_field
from .models import Order

if TYPE_CHECKING:
    from ._join_queue import Group, JoinQueue


class Signal(Protocol):
    def set(self) -> None: ...


@dataclass(eq=False, slots=True)
class Call(Generic[Answer_co]):
    """It serves one attempt, because the sender of that may still refer to it. `again` makes the next one."""

    kind: Kind[Answer_co]
    name: str
    """The idempotency key of an order, or the order id of a confirm."""
    identity: str
    body: bytes
    """That of the single request, or empty."""
    subject: Mapping[str, object]
    """What the answer must not contradict. It has the caller's own objects, which may have changed since `body` was written."""
    began: float
    fate: Fate | None = None
    pace: Pace | None = None
    until_ms: int = 0
    """The deadline of its open attempt, while it has no fate."""
    excused: float = 0
    """The seconds in the queue that do not count against its time, while it has no pace."""
    # The rest is the state of its attempt.
    item: bytes = b""
    signal: Signal | None = None
    queue: "JoinQueue | None" = None
    is_waiting: bool = False
    """Whether it is in the queue."""
    leads: "Group | None" = None
    """The group that it must send."""
    is_over: bool = False
    """Whether it has its outcome, or was cancelled."""
    outcome: Reply | Setback | None = None
    """None if it must ask alone."""
    result: Any = None
    """Its part of `outcome`, if that has one for each call."""
    retries: SharedRetries | None = None
    """Those of its joined request."""

    @property
    def idempotency_key(self) -> str | None:
        return self.name if self.kind is CREATES else None

    def again(self) -> "Call[Answer_co]":
        return Call(self.kind, self.name, self.identity, self.body, self.subject, monotonic(), self.fate, self.pace)

    def request(self) -> Request[Answer_co]:
        """The single request."""
        request = self.kind.single.request(key=self.name) if self.idempotency_key else self.kind.single.request(self.name)
        request.identity, request.body = self.identity, self.body or None
        request.subject = {**request.subject, **read_back(self.body)}
        request.headers |= JSON_BODY if self.body else {}
        return request

    def withdraw(self, until_ms: int) -> None:
        """Takes back an attempt that certainly had no effect."""
        with LOCK:
            self.until_ms = 0
            if self.fate:
                self.fate.withdraw(until_ms)

    def wake(self) -> None:
        if self.signal:
            self.signal.set()

    def end(self, outcome: Reply | Setback | None, result: Any = None) -> None:
        if not self.is_over:
            self.outcome, self.result, self.is_over = outcome, result, True
            if self.signal:
                self.signal.set()

    def leave(self) -> None:
        """Ends its attempt, also if it is cancelled."""
        if self.queue and not self.is_over:
            self.queue.leave(self)

    def answer(self) -> Answer_co | None:
        """The order in its result, if that is a plain success. The loop of retries judges everything else."""
        result = self.result
        if result is None or "problem" in result:
            return None
        try:
            answer = self.kind.single.answer.from_json(result.get("order"))
        except ValueError:
            return None
        return None if foreign_field(self.subject, answer.raw) else answer

    def own_outcome(self) -> Reply | Setback | None:
        """What it would have got alone."""
        return own_reply(self.outcome, self.result) if isinstance(self.outcome, Reply) and self.result is not None else self.outcome


def order_call(buyer: str, key: str, order: Mapping[str, object]) -> Call[PlacedOrder]:
    return Call(CREATES, key, order_identity(buyer, key), write_json(order), order, monotonic())


def confirm_call(order_id: str, payment: str | None, body: Mapping[str, object]) -> Call[Order]:
    # An open attempt with other conditions can still spend this payment, so the identity has none of them.
    identity = f"confirm {segment('id', order_id)} {payment or ''}"
    text = b'{"payment":%b}' % quoted(payment).encode() if payment and len(body) == 1 else write_json(body) if body else b""
    return Call(CONFIRMS, order_id, identity, text, {"id": order_id, "payment": payment}, monotonic())
