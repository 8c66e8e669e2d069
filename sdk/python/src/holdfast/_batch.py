"""Many independent orders in one request. Orders without a final answer are sent again, without the others."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from ._contract import CREATE_ORDERS
from ._errors import HoldfastError, ProtocolError
from ._fate import Fate, Setback
from ._model import Model
from ._reply import Reply
from ._request import Request
from ._subject import foreign_field
from .models import Order, Problem

Outcome = Order | HoldfastError | Setback


@dataclass
class Entry:
    order: Mapping[str, object]
    fate: Fate
    outcome: Outcome


class Batch:
    def __init__(self, orders: Sequence[Mapping[str, object]], fates: Sequence[Fate]) -> None:
        self._entries = [Entry(order, fate, Setback("it was not sent")) for order, fate in zip(orders, fates, strict=True)]
        self.open = self._entries

    def request(self) -> Request[Model]:
        return CREATE_ORDERS.request(body={"orders": [entry.order for entry in self.open]})

    def take(self, attempt: Reply | Setback, left: float) -> float:
        """Judges an attempt, after which `left` seconds remain. Returns the least pause before the next one."""
        sent, self.open, wait = self.open, [], 0.0
        for position, entry in enumerate(sent):
            entry.outcome = attempt if isinstance(attempt, Setback) else _judge(attempt, entry, position, len(sent))
            # One buyer who must wait for minutes does not end the retries of the others.
            if isinstance(entry.outcome, Setback) and entry.outcome.wait < left:
                self.open.append(entry)
                wait = max(wait, entry.outcome.wait)
        return wait

    def results(self) -> list[Order | HoldfastError]:
        return [entry.fate.give_up(entry.outcome) if isinstance(entry.outcome, Setback) else entry.outcome for entry in self._entries]


def _judge(reply: Reply, entry: Entry, position: int, count: int) -> Outcome:
    fate = entry.fate
    if not reply.is_success:
        return fate.judge(reply.problem, reply)
    try:
        results = reply.body["results"]
        result = results[position] if len(results) == count else {}
        if "problem" in result:
            return fate.judge(Problem.from_json(result["problem"]), reply)
        order = Order.from_json(result["order"])
    except (LookupError, TypeError, ValueError):
        return ProtocolError(f"no result for order {position + 1} of {count}", fate.idempotency_key)
    if name := foreign_field(entry.order, order.raw):
        return ProtocolError(f"result {position + 1} has another {name} than its order", fate.idempotency_key)
    fate.succeed(order.index)
    return order
