"""Walks over the pages of a list."""

from collections.abc import AsyncIterator, Callable, Mapping
from typing import TypeVar

from .. import models
from .._errors import ProtocolError
from .._request import Request
from .caller import AsyncCaller

Page = TypeVar("Page", models.OrderList, models.SkuList, models.PlacePage)


async def walk(
    caller: AsyncCaller, request: Callable[[Mapping[str, object]], Request[Page]], query: Mapping[str, object], cursor: str
) -> AsyncIterator[Page]:
    """Every page from that of `query` on. `cursor` names the parameter that takes a page's `next`."""
    while True:
        page = await caller.call(request(query))
        yield page
        if page.next is None:
            return
        if page.next == query.get(cursor):
            raise ProtocolError("a page names itself as the next one")
        query = {**query, cursor: page.next}
