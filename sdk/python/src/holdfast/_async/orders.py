"""The calls of orders."""

import builtins
from collections.abc import AsyncIterator, Iterable, Mapping, Sequence
from datetime import UTC, datetime
from types import EllipsisType
from typing import Unpack

from .. import _arguments, _contract, models, params
from .._call import confirm_call, order_call
from .._checks import unix_ms, visible, whole
from .._errors import HoldfastError, UsageError
from .._joined import NEVER_JOINED, is_plain_confirm
from .._limits import MAX_AMOUNT, MAX_BATCH_ORDERS, MAX_JOINED_ID_LENGTH
from .._orders import PLACE_ORDER, BatchOrder, PlacedOrder, as_returned, as_sent
from .._request import Request, order_identity, order_key, own_key
from . import plain
from .pages import check_complete, walk


class AsyncOrders(plain.AsyncOrders):
    """After OutcomeUnknownError, make the same call again, with the error's `idempotency_key` if it has one. None happens twice.

    An `idempotency_key` has 1 to 255 visible ASCII characters. Only a hold may lack it, and then gets a random one.
    """

    async def create(self, *, idempotency_key: str | None = None, **order: Unpack[_arguments.CreateOrder]) -> PlacedOrder:
        """Holds units, or buys them with `confirm`: all lines or none, and at most once for a buyer and a key. A line may name `seats`.

        With `replaces` that order ends in the same step, and keeps its payment. A refusal leaves it as it was.
        Send `if_units` with it: if the order no longer has so many units, the refusal is `order-stale`. Send `if_held` to edit a cart.
        To exchange a paid order, state the new lines' `value`. Without `confirm`, the exchange is a hold that waits for its surcharge.
        A buyer's token can replace only her offer from a line, with no more units than she was offered.
        """
        key = order_key(order, idempotency_key)
        buyer = visible("buyer", order.get("buyer"))
        if NEVER_JOINED.isdisjoint(order):
            placed, replayed = await self._caller.join(order_call(buyer, key, order))
        else:
            request = PLACE_ORDER.request(body=as_sent(order), key=key)
            request.identity = order_identity(buyer, key)
            # A cluster without keys takes the orders of staff only there.
            request.is_admin = order.get("entered") is not None and bool(self._caller.sender.admin.urls)
            placed, reply = await self._caller.reply(request)
            replayed = reply.is_replayed
        # It is frozen for its user, who has not seen it yet.
        vars(placed)["replayed"] = replayed
        return placed

    async def create_many(self, orders: Iterable[BatchOrder]) -> builtins.list[models.Order | HoldfastError]:
        """Places up to 8,192 independent orders. Returns for each the order, or the error that `create` would raise."""
        keyed = [{**as_sent(order), "idempotency_key": order_key(order, order.get("idempotency_key"))} for order in orders]
        if len(keyed) > MAX_BATCH_ORDERS:
            raise UsageError(f"A batch has up to {MAX_BATCH_ORDERS} orders, not {len(keyed)}.")
        return await self._caller.place_all(keyed) if keyed else []

    async def get(self, order_id: str) -> models.Order:
        """An order's current state."""
        return await self._caller.call(_contract.READ_ORDER.request(order_id))

    async def history(self, order_id: str) -> models.OrderHistory:
        """What happened to an order, oldest first. For viewers and staff, on the admin listener."""
        return await self._caller.call(_contract.READ_ORDER_HISTORY.request(order_id))

    async def page(self, **query: Unpack[params.ListOrdersQuery]) -> models.OrderList:
        """One page of orders, newest first. Without `buyer` it needs the admin listener."""
        return await self._caller.call(_listing(query))

    async def list(self, **query: Unpack[params.ListOrdersQuery]) -> AsyncIterator[models.Order]:
        """The orders of all pages. Raises if history is lost."""
        async for page in walk(self._caller, _listing, query, "cursor"):
            check_complete(page.gaps, "page")
            for order in page.orders:
                yield order

    async def confirm(self, order_id: str, **body: Unpack[params.ConfirmOrder]) -> models.Order:
        """Sells a held order, which keeps its first `payment`. `Payments.confirm` also takes care of a refused payment.

        `paid` or `if_units` says what the payment was made for. With `reseat` a late payment accepts other seats.
        """
        # A payment or a condition that is None by mistake would let a second payment pass, or one for other units.
        payment = visible("payment", body["payment"]) if "payment" in body else None
        if "if_units" in body:
            whole("if_units", body["if_units"], 0, 2**32 - 1)
        if "paid" in body:
            whole("The amount of paid", isinstance(paid := body["paid"], dict) and paid.get("amount"), 0, MAX_AMOUNT)
        if not isinstance(body.get("reseat", False), bool):
            raise UsageError("reseat must be True or False.")
        if is_plain_confirm(body) and isinstance(order_id, str) and len(order_id) <= MAX_JOINED_ID_LENGTH:
            return (await self._caller.join(confirm_call(order_id, payment, body)))[0]
        return await self._caller.call(_contract.CONFIRM_ORDER.request(order_id, body=body or None))

    async def honour(self, order_id: str, **body: Unpack[params.HonourOrder]) -> models.Order:
        """For staff: confirms an expired order of any age for a payment that Holdfast has not refused."""
        request = _contract.HONOUR_ORDER.request(order_id, body=body)
        # A cluster without keys takes the calls of staff only there.
        request.is_admin = bool(self._caller.sender.admin.urls)
        return await self._caller.call(request)

    async def extend(self, order_id: str, *, until: datetime | str | EllipsisType = ...) -> models.Order:
        """Adds the hold time of its SKUs to a hold, once. For shops: with `until` the hold lasts at least so long, or it raises."""
        if until is ...:
            return await self._caller.call(_contract.EXTEND_ORDER.request(order_id))
        time = datetime.fromtimestamp(unix_ms("until", until) / 1000, UTC)
        return await self._caller.call(_contract.EXTEND_ORDER.request(order_id, body={"until": time}))

    async def release(self, order_id: str) -> models.Order:
        """Gives up a held order. Its units go back on sale, unless the answer has `replaced_by`: that order goes on."""
        return await self._caller.call(_contract.RELEASE_ORDER.request(order_id))

    async def cancel(
        self, order_id: str, *, any_age: bool = False, restock: bool | None = None, settled: bool = False, payment: str | EllipsisType = ...
    ) -> models.Order:
        """Cancels a confirmed order. One that is older than the cluster's cancel window needs `any_age`.

        Its units go back on sale, but house seats are blocked again. `restock` puts all of them on sale, or none.
        With `settled` the money has left already, so the record has nothing to pay. With `payment` too, only that payment's has.
        After the refusal `order-replaced` the buyer has other goods: do not refund.
        """
        return await self._caller.call(_contract.CANCEL_ORDER.request(order_id, body=_terms(any_age, restock, settled, payment) or None))

    async def release_units(
        self, order_id: str, lines: Sequence[params.ReturnLine | models.Line], *, idempotency_key: str
    ) -> models.Order:
        """Returns some units or named `seats` of a held order, at most once for a key. The order goes on with the rest."""
        body = as_returned(lines)
        return await self._caller.call(_contract.RELEASE_ORDER.request(order_id, body=body, key=own_key(idempotency_key)))

    async def cancel_units(
        self,
        order_id: str,
        lines: Sequence[params.ReturnLine | models.Line],
        *,
        idempotency_key: str,
        any_age: bool = False,
        restock: bool | None = None,
        settled: bool = False,
        payment: str | EllipsisType = ...,
    ) -> models.Order:
        """Returns some units or named `seats` of a confirmed order, at most once for a key. The order goes on with the rest."""
        body = {**as_returned(lines), **_terms(any_age, restock, settled, payment)}
        return await self._caller.call(_contract.CANCEL_ORDER.request(order_id, body=body, key=own_key(idempotency_key)))


def _listing(query: Mapping[str, object]) -> Request[models.OrderList]:
    return _contract.LIST_ORDERS.request(query=query)


def _terms(any_age: object, restock: object, settled: object, payment: object) -> dict[str, object]:
    terms = {"any_age": any_age, "settled": settled} | ({} if restock is None else {"restock": restock})
    for name, value in terms.items():
        if not isinstance(value, bool):
            raise UsageError(f"{name} must be True or False.")
    # A payment that is None by mistake would settle the chain's other payments too.
    if payment is not ...:
        terms["payment"] = visible("payment", payment)
    return {name: value for name, value in terms.items() if value or name == "restock"}
