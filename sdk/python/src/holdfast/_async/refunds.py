"""The list of the records of refunds."""

from collections.abc import AsyncIterator, Mapping
from typing import Unpack

from .. import _contract, models, params
from .._request import Request
from .caller import AsyncCaller
from .pages import check_complete, walk

# A page from this time on is empty, and so is cheap.
FAR_AHEAD = "2200-01-01T00:00:00Z"


class AsyncRefunds:
    """For looking refunds up. To pay them, use `payments`. A client without a key needs the admin listener."""

    def __init__(self, caller: AsyncCaller) -> None:
        self._caller = caller

    async def page(self, **query: Unpack[params.ListRefundRecordsQuery]) -> models.RefundRecords:
        """One page of records, newest first. It also tells of lost or dropped history."""
        return await self._caller.call(self._request(query))

    async def list(self, **query: Unpack[params.ListRefundRecordsQuery]) -> AsyncIterator[models.RefundRecord]:
        """The records of all pages. Raises if history is lost."""
        async for page in walk(self._caller, self._request, query, "cursor"):
            check_complete(page.gaps, "page")
            for record in page.refunds:
                yield record

    def _request(self, query: Mapping[str, object]) -> Request[models.RefundRecords]:
        return _listing(query, bool(self._caller.sender.admin.urls))


async def records_begin(caller: AsyncCaller, *, is_admin: bool) -> models.RefundRecords:
    """An empty page, for its `first_index` and `next_index`. It is refused while the cluster writes no records."""
    return await caller.call(_listing({"since": FAR_AHEAD}, is_admin))


async def records_of(caller: AsyncCaller, order: str, *, is_admin: bool) -> list[models.RefundRecord]:
    """The records of an order and of its chain of replacements. They come in one page."""
    return (await caller.call(_listing({"order": order}, is_admin))).refunds


def _listing(query: Mapping[str, object], is_admin: bool) -> Request[models.RefundRecords]:
    request = _contract.LIST_REFUND_RECORDS.request(query=query)
    request.is_admin = is_admin
    return request
