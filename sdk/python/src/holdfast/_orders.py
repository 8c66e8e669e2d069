"""The types of orders that the HTTP API lacks."""

from dataclasses import dataclass
from typing import NotRequired

from .models import Order
from .params import CreateOrder


@dataclass(frozen=True, kw_only=True)
class PlacedOrder(Order):
    """An accepted order. It is durable on a majority of nodes."""

    replayed: bool = False
    """Whether an earlier attempt or call with the same key had placed it. Then look at `status`: it may have ended."""


class BatchOrder(CreateOrder):
    """One order of a batch."""

    idempotency_key: NotRequired[str]
    """Default: a random one."""
