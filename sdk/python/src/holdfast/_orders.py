"""The types of orders that the HTTP API lacks, and the JSON of a new order."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import NotRequired

from ._checks import visible
from ._errors import UsageError
from .models import Order
from .params import CreateOrder


@dataclass(frozen=True, kw_only=True)
class PlacedOrder(Order):
    """An accepted order. It is durable on a majority of nodes."""

    replayed: bool = False
    """Whether an earlier attempt or call with the same key had placed it. Then look at `status`: it may have ended."""


class BatchOrder(CreateOrder):
    """One order of a batch. A node refuses one with `replaces`, `any_age`, `restock` or `house`. Pass that to `create`."""

    idempotency_key: NotRequired[str]
    """Default: a random one."""


def as_sent(order: Mapping[str, object]) -> dict[str, object]:
    """With `from` for the `from_` of its lines. Other names stay, such as those in its metadata."""
    # An id that is None by mistake would give the buyer both orders.
    if "replaces" in order:
        visible("replaces", order["replaces"])
    lines = order.get("lines")
    return {**order, "lines": [_line(line) for line in lines]} if isinstance(lines, list | tuple) else dict(order)


def _line(line: object) -> object:
    if not isinstance(line, dict) or "from_" not in line:
        return line
    if "from" in line:
        raise UsageError("A line has both from_ and from.")
    return {"from" if name == "from_" else name: value for name, value in line.items()}
