"""The client."""

from collections.abc import Callable, Sequence
from datetime import datetime
from types import EllipsisType
from typing import Self, Unpack

import httpx

from .. import _async_io, models, params
from .._checks import bearer, within
from .._contract import ERASE_BUYER, READ_HOLDINGS, READ_TIME
from .._errors import UsageError
from .._flow import Flow, Traffic
from .._limits import FEED_SILENCE_SECONDS, MAX_PUZZLE_BITS
from .._nodes import Nodes, Trust
from .._payments import Part, Review
from .caller import AsyncCaller
from .feed import AsyncFeed, feed_request
from .key import AsyncKey
from .lines import AsyncLines, AsyncPlaces
from .orders import AsyncOrders
from .payments import AsyncPayments
from .plain import AsyncCluster, AsyncExports
from .plans import AsyncPlans
from .pool import AsyncPools
from .refunds import AsyncRefunds
from .sender import AsyncSender
from .skus import AsyncSkus


class AsyncHoldfast:
    """Calls the nodes of one cluster. Make one and share it: it remembers which node serves, and which attempts are still open.

        async with AsyncHoldfast(["http://127.0.0.1:7110", "http://127.0.0.1:7120"]) as holdfast:
            order = await holdfast.orders.create(buyer="ann", lines=[{"sku": "tee-m", "quantity": 1}], idempotency_key="cart-1")
            await holdfast.orders.confirm(order.id, payment="pay-1")

    Args:
        api: The api listeners: a list, or one text with commas. The client stays with the first that serves.
        admin: The admin listeners. Only a merchant's calls, and lists and feeds without a buyer need them.
        key: A key or a buyer's token. A function is called before the first request, and again when a node refuses its result.
        attempt_timeout: Most seconds for one attempt, and how long it may take effect.
        retry_for: No attempt starts later than so many seconds after its call, unless it waits in a burst. A rush ends new orders sooner.
        retry_burst: Retries before new calls must earn more. New orders, steps of orders, and other calls each have so many.
        max_puzzle_bits: The hardest puzzle that the client solves to pass a rate limit.
        http_client: Sends the requests, as for a proxy. You close it. Without one, the client trusts the authority in HOLDFAST_CA too.
        join_calls: Whether concurrent calls of `orders.create`, and of `orders.confirm`, may share a request. Never with `http_client`.
    """

    def __init__(
        self,
        api: str | Sequence[str] = (),
        *,
        admin: str | Sequence[str] = (),
        key: str | _async_io.KeySource | None = None,
        attempt_timeout: float = 2.0,
        retry_for: float = 10.0,
        retry_burst: int = 500,
        max_puzzle_bits: int = 0,
        http_client: httpx.AsyncClient | None = None,
        join_calls: bool = True,
    ) -> None:
        if not api and not admin:
            raise UsageError('Name at least one node, like "http://127.0.0.1:7110".')
        if not isinstance(join_calls, bool):
            raise UsageError("join_calls must be True or False.")
        api_nodes, admin_nodes = Nodes("api", api or ()), Nodes("admin", admin or ())
        sender = AsyncSender(
            api=api_nodes,
            admin=admin_nodes,
            key=AsyncKey(key),
            flows={traffic: Flow(within("retry_burst", retry_burst, 0)) for traffic in Traffic},
            attempt_timeout=within("attempt_timeout", attempt_timeout, 0.001),
            retry_for=within("retry_for", retry_for, 0),
            pools=AsyncPools(http_client or Trust(api_nodes, admin_nodes)),
        )
        self._caller = AsyncCaller(sender, joins=join_calls, max_puzzle_bits=within("max_puzzle_bits", max_puzzle_bits, 0, MAX_PUZZLE_BITS))
        self.orders = AsyncOrders(self._caller)
        self.skus = AsyncSkus(self._caller)
        self.plans = AsyncPlans(self._caller)
        self.lines = AsyncLines(self._caller)
        self.places = AsyncPlaces(self._caller)
        self.refunds = AsyncRefunds(self._caller)
        self.exports = AsyncExports(self._caller)
        self.cluster = AsyncCluster(self._caller)

    def payments(
        self,
        *,
        since: datetime | str,
        refund_part: Callable[[Part], object] | None = None,
        refund: Callable[[models.RefundRecord], object] | None = None,
        review: Callable[[Review], object],
    ) -> AsyncPayments:
        """A shop's code for money: it confirms payments, and calls your function for each refund that falls due.

        Args:
            since: "start" for a shop that has never refunded by the old rule. Otherwise the time of its switch: a constant, which all its
                processes have before that time comes.
            refund_part: For a shop that confirms with `paid`. Makes one refund at your provider. It can get a part again, so pay each
                `key` once. A record without amounts goes to `refund`, or without that function to `review`.
            refund: Pays a record back: the whole payment, or else the price of `lines`. It can get a record again, so pay each `id` once.
            review: Passes a case on to your staff. It can get an `id` again.
        """
        return AsyncPayments(self._caller, since, refund_part, refund, review)

    def events(
        self,
        *,
        after: str | None = None,
        cluster_id: str | None = None,
        silence: float = FEED_SILENCE_SECONDS,
        **query: Unpack[params.FollowEventsQuery],
    ) -> AsyncFeed:
        """The change feed, to loop over. Without `buyer` it has all events, and needs the admin listener.

        Args:
            after: A stored `last_id`: the feed goes on behind it.
            cluster_id: A stored `cluster_id`: the feed of any other cluster raises ClusterChangedError.
            silence: A node that sends nothing for so many seconds is left.
        """
        request = feed_request(query, within("silence", silence, 0.001))
        # The api listener has the refunds too, but no other events.
        if query.get("refunds") and not self._caller.sender.admin.urls:
            request.is_admin = False
        return AsyncFeed(self._caller, request, after, cluster_id)

    async def holdings(self, sku: str, *, token: str | EllipsisType = ...) -> models.Holdings:
        """What a buyer has of a SKU or a sale: her held and confirmed orders, and her place.

        The buyer is that of `token`, or else that of the client's own token: a shop's key names none.
        """
        request = READ_HOLDINGS.request(sku)
        # A token that is None by mistake must not show what the client's own buyer has.
        if token is not ...:
            request.headers["authorization"] = bearer(token)
        return await self._caller.call(request)

    async def erase_buyer(self, **body: Unpack[params.EraseBuyer]) -> models.Erasure:
        """Removes a buyer's name and texts from all orders and places, for good. The units stay sold. `dry_run` only shows the effect.

        For operators, on the admin listener. After OutcomeUnknownError, call again: it erases the rest.
        """
        return await self._caller.call(ERASE_BUYER.request(body=body))

    async def time(self) -> models.ServerTime:
        """Cluster time. Count down with it, not with the visitor's clock."""
        return await self._caller.call(READ_TIME.request())

    async def aclose(self) -> None:
        """Closes the connections. A call in flight then ends with OutcomeUnknownError, or with UnavailableError if it has done nothing."""
        await self._caller.sender.pools.aclose()

    async def __aenter__(self) -> Self:
        """Opens a closed client again. A framework runs an application's start and end once for each of its tests."""
        self._caller.sender.pools.reopen()
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()
