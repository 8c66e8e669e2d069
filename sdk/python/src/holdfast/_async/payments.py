"""A shop's rule for money: each payment buys its order, or gets a record of a refund, which the shop pays once by its id.

A shop that had the old rule switches at a cluster time. Stamps never go back, so a time names one position of the feed. Unlike a log
index, every process of the shop can know it before it is reached, so that no refund falls under both rules or under neither.
If that time has passed when `follow` first runs, old code may have refunded the records in between, so those go to a person.
"""

from collections.abc import Callable
from contextlib import aclosing
from datetime import datetime

from .. import _async_io, models, params
from .._checks import unix_ms
from .._contract import READ_TIME
from .._errors import HoldfastError, RefusedError, UsageError
from .._feed import refund_of
from .._limits import FEED_SILENCE_SECONDS
from .._payments import (
    BEFORE_START,
    LAST_IN_ENTRY,
    MAY_BE_OLD,
    NO_AMOUNT,
    ORDER_IS_GONE,
    Part,
    Position,
    Review,
    is_restore,
    review_of_chargeback,
    review_of_gap,
    review_of_restore,
)
from .caller import AsyncCaller
from .feed import AsyncFeed, feed_request
from .orders import AsyncOrders
from .refunds import records_begin, records_of


class AsyncPayments:
    """Call `confirm` for each payment notice, and keep either `follow` running or pass each webhook to `handle`. A cancel needs no code."""

    def __init__(
        self,
        caller: AsyncCaller,
        since: datetime | str,
        refund_part: Callable[[Part], object] | None,
        refund: Callable[[models.RefundRecord], object] | None,
        review: Callable[[Review], object],
    ) -> None:
        if not all(map(callable, (refund or refund_part, refund_part or refund, review))):
            raise UsageError("Pass the functions review, and refund_part or refund.")
        self._caller = caller
        self._orders = AsyncOrders(caller)
        self._since_ms = 0 if since == "start" else max(0, unix_ms('Unless it is "start", since', since))
        self._refund_part = refund_part
        self._refund = refund
        self._review = review

    async def confirm(
        self, order_id: str, *, payment: str, paid: "params.Paid | None" = None, if_units: int | None = None, reseat: bool = False
    ) -> models.Order | None:
        """Returns the confirmed order, or None if the payment gets no goods now and its money is taken care of.

        After an error, let the notice come again. It raises a RefusedError with `refund_required` only for a refund that falls under the
        old rule.
        """
        if paid is None and if_units is None:
            raise UsageError("Say what the payment was made for: pass paid or if_units.")
        body: params.ConfirmOrder = {"payment": payment}
        if paid is not None:
            body["paid"] = paid
        if if_units is not None:
            body["if_units"] = if_units
        if reseat is not False:
            body["reseat"] = reseat
        try:
            order = await self._orders.confirm(order_id, **body)
        except RefusedError as error:
            if not self._is_ours(error.refund) and error.problem.refund_required is not False:
                raise
            await self._pay_unlisted(error.refund)
            return None
        await self._pay_unlisted(order.refund)
        return order

    async def chargeback(self, order_id: str, payment: str) -> None:
        """For a payment whose money has left: by a chargeback, or a whole refund in your provider's dashboard.

        It cancels what that payment has bought, also after an exchange, and refunds nothing from it. `order_id` is the order of its
        checkout. After an error, call it again.
        """
        try:
            await self._orders.cancel(order_id, settled=True, payment=payment, any_age=True)
        except RefusedError as error:
            if error.code in ORDER_IS_GONE:
                await _async_io.result(self._review(review_of_chargeback(order_id, payment)))
            elif error.code == "order-replaced" and (newer := (await self._orders.get(order_id)).replaced_by):
                await self.chargeback(newer, payment)
            # Otherwise another payment has bought the order.
            elif (error.code, error.problem.pointer) != ("order-state", "/payment"):
                raise

    async def follow(self, *, position: str | None, save: Callable[[str], object], follow: bool = True) -> None:
        """Handles each record from `position` on, one after another. After a restore it calls `review`, and goes on.

        It raises if a function of yours raises, or if no node serves the feed for `retry_for`. Then call it again with the stored position.

        Args:
            position: What `save` got last. None at the first start. If `since` has passed by then, the records so far go to `review`.
            save: Stores the position. It is called after your functions have succeeded.
            follow: False ends when it has caught up.
        """
        if not callable(save):
            raise UsageError("save must be a function.")
        at = Position.parse(position, self._since_ms)
        while True:
            is_admin, begin = await self._begin()
            if position is None and self._since_ms and not at.started:
                at.started = begin.next_index
            if is_fresh := not at.last_id:
                at.last_id = f"{max(begin.first_index - 1, 0)}-{LAST_IN_ENTRY}"
                # At once, so that the next start notices another `since`.
                await _async_io.result(save(str(at)))
            feed = self._feed(at, is_admin=is_admin, follow=follow)
            try:
                return await self._read(feed, at, save)
            except HoldfastError as error:
                if not is_restore(error) or (is_fresh and not feed.cluster_id):
                    raise
            # The restored history has the same records up to its end. Its new ones are later than all that were handled, unless a clock
            # is wrong.
            time = READ_TIME.request()
            time.is_admin = is_admin
            done_ms = at.done_ms if (await self._caller.call(time)).now_ms >= at.done_ms else at.since_ms
            await _async_io.result(self._review(review_of_restore(Position(at.since_ms, done_ms, feed.cluster_id, feed.last_id))))
            at = Position(at.since_ms, done_ms, started=at.started)

    async def handle(self, event: models.FeedEvent) -> None:
        """Handles the event of a webhook, as `follow` would. It ignores all types but `refund-due` and `history-gap`."""
        await self._handle(event, self._since_ms)

    async def uses_old_rule(self, cancel: models.Order | models.FeedEvent) -> bool:
        """For a shop that switches: whether its old code must refund this cancel. Pass the response of the cancel, or its event."""
        if isinstance(cancel, models.Order):
            return not self._is_ours(cancel.refund)
        # The upgrade of the cluster may have ended after the time of the switch.
        return unix_ms("at", cancel.at) < self._since_ms or cancel.index < (await self._begin())[1].first_index

    def _feed(self, at: Position, *, is_admin: bool, follow: bool) -> AsyncFeed:
        request = feed_request({"refunds": True, "imported": False, "follow": None if follow else False}, FEED_SILENCE_SECONDS)
        request.is_admin = is_admin
        return AsyncFeed(self._caller, request, at.last_id, at.cluster_id)

    async def _read(self, feed: AsyncFeed, at: Position, save: Callable[[str], object]) -> None:
        async def store() -> None:
            at.cluster_id, at.last_id = feed.cluster_id, feed.last_id
            await _async_io.result(save(str(at)))

        async with aclosing(feed.__aiter__()) as events:
            async for event in events:
                if await self._handle(event, at.done_ms, at.started):
                    at.done_ms = unix_ms("at", event.at) if refund_of(event) else at.done_ms
                    await store()
        await store()

    def _is_ours(self, record: models.RefundRecord | None) -> bool:
        return record is not None and unix_ms("at", record.at) >= self._since_ms

    async def _pay_unlisted(self, record: models.RefundRecord | None) -> None:
        if record and record.only_here and self._is_ours(record):
            await self._pay(record)

    async def _pay(self, record: models.RefundRecord, started: int = 0) -> None:
        is_early = record.index < started and bool(record.payments)
        if record.check or is_early or await self._may_be_old(record):
            text = record.check or (BEFORE_START if is_early else MAY_BE_OLD)
            await _async_io.result(self._review(Review(id=record.id, text=text, record=record)))
        elif not record.payments:
            # Nothing is due: the money has left already, or a later record has taken this one's place.
            return
        elif self._refund_part and record.parts:
            for part in record.parts:
                await _async_io.result(self._refund_part(Part(payment=part.payment or "", amount=part.amount, key=part.key, record=record)))
        elif self._refund:
            await _async_io.result(self._refund(record))
        else:
            await _async_io.result(self._review(Review(id=record.id, text=NO_AMOUNT, record=record)))

    async def _may_be_old(self, record: models.RefundRecord) -> bool:
        """Whether it may pay for a cancel from before the switch, which the old rule owes."""
        if self._since_ms == 0 or not record.earlier:
            return False
        try:
            is_admin, _ = await self._begin()
            listed = await records_of(self._caller, record.order, is_admin=is_admin)
        except RefusedError as error:
            # A shop that only gets webhooks may have no right to the list.
            if error.code == "forbidden":
                return True
            raise
        return not set(record.earlier) <= {other.id for other in listed if self._is_ours(other)}

    async def _handle(self, event: models.FeedEvent, from_ms: int, started: int = 0) -> bool:
        """Returns whether the event is a record or a gap from `from_ms` on."""
        if (record := refund_of(event)) and unix_ms("at", event.at) >= from_ms:
            await self._pay(record, started)
            return True
        if isinstance(event, models.GapEvent) and unix_ms("at", event.gap.dropped_before or event.at) >= from_ms:
            await _async_io.result(self._review(review_of_gap(event.gap)))
            return True
        return False

    async def _begin(self) -> tuple[bool, models.RefundRecords]:
        """Whether to use the admin listener, and where records begin. The api listener sends less, but only to a key."""
        try:
            if self._caller.sender.api.urls:
                return False, await records_begin(self._caller, is_admin=False)
        except RefusedError as error:
            if error.code != "forbidden" or not self._caller.sender.admin.urls:
                raise
        # The feed makes a cluster begin to write records, but the list of this listener does not.
        await self._feed(Position(0, 0), is_admin=True, follow=False).for_each(lambda _: None)
        return True, await records_begin(self._caller, is_admin=True)
