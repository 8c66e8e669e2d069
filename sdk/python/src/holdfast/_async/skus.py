"""The calls of SKUs."""

from collections.abc import AsyncIterator
from typing import Unpack

from .. import _arguments, _contract, models, params
from .._checks import whole
from .._errors import UsageError
from .._request import own_key, random_key
from . import plain
from .pages import check_complete, check_finished, walk


class AsyncSkus(plain.AsyncSkus):
    """All but `availability` and `map` need the admin listener.

    Their changes have no deadline, so a refusal after an unanswered attempt raises OutcomeUnknownError: read the SKU to find out.
    """

    async def availability(self, sku: str, **query: Unpack[params.ReadAvailabilityQuery]) -> models.Availability:
        """How many units can be bought now; of a sale also those of each SKU under it; of a train for a journey. For everybody."""
        return await self._caller.call(_contract.READ_AVAILABILITY.request(sku, query=query))

    async def map(self, sku: str, **query: Unpack[params.ReadMapQuery]) -> models.SeatMap:
        """Which seats are free, of a train for a journey. `free_seats` names them. For everybody."""
        return await self._caller.call(_contract.READ_MAP.request(sku, query=query))

    async def create(self, **body: Unpack[_arguments.CreateSku]) -> models.Sku:
        """Puts stock or the seats of a `plan` on sale. With `kind="sale"` it makes a sale, which the SKUs under it name as their `sale`."""
        return await self._caller.call(_contract.CREATE_SKU.request(body=body))

    async def get(self, sku: str) -> models.Sku:
        """A SKU's current state."""
        return await self._caller.call(_contract.READ_SKU.request(sku))

    async def page(self, **query: Unpack[params.ListSkusQuery]) -> models.SkuList:
        """One page of SKUs, in the order of their creation."""
        return await self._caller.call(_contract.LIST_SKUS.request(query=query))

    async def list(self, **query: Unpack[params.ListSkusQuery]) -> AsyncIterator[models.Sku]:
        """The SKUs of all pages."""
        async for page in walk(self._caller, lambda query: _contract.LIST_SKUS.request(query=query), query, "cursor"):
            for sku in page.skus:
                yield sku

    async def update(self, sku: str, version: int, **body: Unpack[_arguments.PatchSku]) -> models.Sku:
        """Changes the settings if they are still at `version`. None removes a setting."""
        request = _contract.PATCH_SKU.request(sku, body=body)
        request.headers["if-match"] = f'"{whole("version", version, 0, 2**64 - 1)}"'
        return await self._caller.call(request)

    async def adjust(self, sku: str, *, idempotency_key: str, **body: Unpack[params.AdjustStock]) -> models.Sku:
        """Adds or removes stock with `delta`, sets it with `stock`, or takes seats off sale and back with `block` and `unblock`.

        It happens at most once for a key. If the stock is not `if_stock`, the refusal is `stock-stale`.
        """
        # A condition that is None by mistake would overwrite another job's change.
        if "if_stock" in body:
            whole("if_stock", body["if_stock"], 0, 2**64 - 1)
        return await self._caller.call(_contract.ADJUST_STOCK.request(sku, body=body, key=own_key(idempotency_key)))

    async def close(self, sku: str) -> models.Sku:
        """Stops the sale at once."""
        return await self._caller.call(_contract.CLOSE_SKU.request(sku))

    async def open(self, sku: str, *, only_close: bool = False, end_call_off: bool = False) -> models.Sku:
        """Ends a close at once, with or without `only_close`.

        A pause stays until `resume`, and a call-off until `end_call_off`: the answer then has `halt`.
        """
        if not isinstance(only_close, bool) or not isinstance(end_call_off, bool):
            raise UsageError("The options must be True or False.")
        # Without `only_close`, a cluster that has not finished its upgrade would end a pause or a call-off.
        body = ({"only_close": True} if only_close or not end_call_off else {}) | ({"end_call_off": True} if end_call_off else {})
        return await self._caller.call(_contract.OPEN_SKU.request(sku, body=body, key=random_key()))

    async def call_off(self, sku: str, **body: Unpack[params.CallOff]) -> models.Sku:
        """Calls a sale off at once: nobody can order, join or pay any more.

        With `orders="refund"` the cluster then cancels its orders, which `call_off_progress` follows. Without `orders` it cancels none, and
        raises an alarm until a later call decides.
        """
        return await self._caller.call(_contract.CALL_OFF_SKU.request(sku, body=body or None))

    async def refunds_page(self, sku: str, **query: Unpack[params.ListRefundsQuery]) -> models.RefundList:
        """One page of the cancels of paid units, also of a list that is incomplete."""
        return await self._caller.call(_contract.LIST_REFUNDS.request(sku, query=query))

    async def refunds(self, sku: str, **query: Unpack[params.ListRefundsQuery]) -> AsyncIterator[models.Refund]:
        """All cancels of paid units. Only those with `in_call_off` belong to a call-off. Raises if that is unfinished, or if history is lost."""
        async for page in walk(self._caller, lambda query: _contract.LIST_REFUNDS.request(sku, query=query), query, "cursor"):
            check_finished(page.units_left if page.call_off else None)
            check_complete(page.gaps, "refunds_page")
            for refund in page.refunds:
                yield refund

    async def report(self, sku: str) -> models.SaleReport:
        """The report of a sale, or of single goods. Each request computes a part, so a long history takes several."""
        while True:
            if report := (await self.report_progress(sku)).report:
                return report

    async def retire(self, sku: str, **body: Unpack[params.RetireSku]) -> models.Retirement:
        """Retires a closed SKU without holds, for good. Its name becomes free, and its orders stay. `dry_run` only shows the effect."""
        return await self._caller.call(_contract.RETIRE_SKU.request(sku, body=body))

    async def remove(self, sku: str) -> None:
        """Removes a SKU of which no order has units."""
        await self._caller.call(_contract.REMOVE_SKU.request(sku))
