"""Client of Holdfast: `Holdfast` blocks, and `AsyncHoldfast` is the same for asyncio.

It promises: a key makes at most one order; a refusal is reported only when no earlier attempt can still succeed; an unknown outcome is an
error of its own; `Retry-After` is obeyed; a node that hangs is avoided. No call reads the wall clock. One client serves
all threads, event loops and forked processes.

    _async                                    the calls, and the loop that repeats them
    _request, _reply, _fate, _batch, _pace    what that loop decides, without IO
    _flow                                     budgets of retries, and whether the cluster sheds load
    _call, _join_queue, _joined               calls that may share a request, which of them do, and its form
    _nodes, _clock, _feed, _subject           what it learns from answers
    _trace                                    its span and request id
    _async_io, _sync_io                       what differs between the two clients
    _async_http, _sync_http                   their default transports: aiohttp and http.client
    _tokens, _webhooks, _puzzle, _seats       what needs no node
    _payments                                 the position of a shop in the refunds, and the cases for its staff
    _drand                                    the round of drand that decides a draw
    _monotonic, testing, pytest_plugin        real time under a fake clock; a cluster for a shop's tests
    _sync, models, params, _contract          generated, as are _arguments and _async/plain
"""

from . import models, params
from ._async.client import AsyncHoldfast
from ._async.feed import AsyncFeed
from ._async.payments import AsyncPayments
from ._errors import (
    ClusterChangedError,
    HoldfastError,
    OutcomeUnknownError,
    ProtocolError,
    RefusedError,
    ShortHoldError,
    UnavailableError,
    UsageError,
    WebhookError,
)
from ._feed import refund_of
from ._orders import BatchOrder, PlacedOrder
from ._payments import Part, Review
from ._puzzle import solve_puzzle
from ._seats import blocked_seats, free_seats
from ._sync.client import Holdfast
from ._sync.feed import Feed
from ._sync.payments import Payments
from ._tokens import sign_buyer_token
from ._webhooks import Webhook, verify_webhook

__all__ = [
    "AsyncFeed",
    "AsyncHoldfast",
    "AsyncPayments",
    "BatchOrder",
    "ClusterChangedError",
    "Feed",
    "Holdfast",
    "HoldfastError",
    "OutcomeUnknownError",
    "Part",
    "Payments",
    "PlacedOrder",
    "ProtocolError",
    "RefusedError",
    "Review",
    "ShortHoldError",
    "UnavailableError",
    "UsageError",
    "Webhook",
    "WebhookError",
    "blocked_seats",
    "free_seats",
    "models",
    "params",
    "refund_of",
    "sign_buyer_token",
    "solve_puzzle",
    "verify_webhook",
]
