"""Walks over the pages of a list."""

from collections.abc import AsyncIterator, Callable, Mapping, Sequence
from typing import TypeVar

from .._errors import ProtocolError, UsageError
from .._model import Model
from .._request import Request
from .caller import AsyncCaller

Page = TypeVar("Page", bound=Model)
Query = Mapping[str, object]


async def walk(
    caller: AsyncCaller, request: Callable[[Query], Request[Page]], query: Query, cursor: str, polls: bool = False
) -> AsyncIterator[Page]:
    """Every page from that of `query` on. `cursor` names the parameter that takes a page's `next`. With `polls`, that may repeat."""
    while True:
        page = await caller.call(request(query))
        yield page
        if (following := page.raw.get("next")) is None:
            return
        if following == query.get(cursor) and not polls:
            raise ProtocolError("a page names itself as the next one")
        query = {**query, cursor: following}


def check_complete(gaps: Sequence[object] | None, method: str) -> None:
    """Raises if lost history may have taken items of a page. `method` reads one page."""
    if gaps:
        raise UsageError(f"The list is incomplete. A part of history is lost. {method} reads it as it is.")


def check_finished(units_left: int | None) -> None:
    """Raises if a call-off has units left, whose refunds its list lacks."""
    if units_left:
        advice = "call_off_progress says what must happen to them. refunds_page reads the list as it is."
        raise UsageError(f"The list of refunds is incomplete. Orders still have {units_left} units: {advice}")
