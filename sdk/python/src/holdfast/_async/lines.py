"""The calls of lines, and of places in them."""

import math
from collections.abc import AsyncIterator, Sequence
from typing import Unpack

from .. import _async_io, _contract, models, params
from .._checks import within
from .._drand import needs_round, with_round
from .._errors import RefusedError
from .._limits import POLL_PAUSE_SECONDS
from .._monotonic import monotonic
from .caller import AsyncCaller
from .pages import walk


class AsyncLines:
    """With `presale`, a method means the line of that presale instead of the SKU's own."""

    def __init__(self, caller: AsyncCaller) -> None:
        self._caller = caller

    async def join(self, sku: str, **body: Unpack[params.JoinLine]) -> models.LinePlace:
        """Joins the line of a SKU, or with `choices` that of a sale. It can be repeated: a buyer who has a place gets that place."""
        return await self._caller.call(_contract.JOIN_LINE.request(sku, body=body))

    async def board(self, sku: str, *, presale: str | None = None) -> models.LineBoard:
        """The public board."""
        return await self._caller.call(_contract.READ_BOARD.request(sku, query={"presale": presale}))

    async def roll(self, sku: str, **query: Unpack[params.ReadRollQuery]) -> models.RollPage:
        """One page of the public roll. Its `next` is `from_` of the next one."""
        return await self._caller.call(_contract.READ_ROLL.request(sku, query=query))

    async def set(self, sku: str, *, presale: str | None = None, **body: Unpack[params.SetLine]) -> models.LineBoard:
        """Gives a SKU or a presale a line, or replaces the settings of its line. For operators.

        The beacon `drand` becomes the first round of drand that is ten minutes after `draw_at`. Only that round's signature draws the line.
        """
        rounded = with_round(body) if needs_round(body) else None
        # A line that has this text already keeps it, because its beacon cannot change once a buyer has joined.
        if rounded and await self._beacon(sku, presale) != body.get("beacon"):
            body = rounded
        return await self._caller.call(_contract.SET_LINE.request(sku, query={"presale": presale}, body=body))

    async def _beacon(self, sku: str, presale: str | None) -> str | None:
        request = _contract.READ_BOARD.request(sku, query={"presale": presale})
        request.is_admin = True
        try:
            board = await self._caller.call(request)
        except RefusedError:
            return None
        return board.draw.beacon if board.draw and not board.ended else None

    async def draw(self, sku: str, beacon: str, *, presale: str | None = None) -> models.LineBoard:
        """Draws a line with the public number that its beacon names. For operators."""
        return await self._caller.call(_contract.DRAW_LINE.request(sku, query={"presale": presale}, body={"beacon": beacon}))

    async def end(self, sku: str, *, presale: str | None = None) -> models.LineBoard:
        """Ends a line, and forgets its places. Its orders stay. For operators."""
        return await self._caller.call(_contract.END_LINE.request(sku, query={"presale": presale}))

    async def remove_buyers(self, sku: str, *, presale: str | None = None, **body: Unpack[params.RemoveBuyers]) -> models.Removals:
        """Removes up to 1,000 buyers, so that they cannot join again, or takes that back. The public record shows it. For operators."""
        return await self._caller.call(_contract.REMOVE_BUYERS.request(sku, query={"presale": presale}, body=body))

    async def tags(self, sku: str, *, presale: str | None = None) -> models.TagGroups:
        """The largest groups of places that share a tag. For operators."""
        return await self._caller.call(_contract.READ_TAGS.request(sku, query={"presale": presale}))

    async def set_notice(self, sku: str, *, presale: str | None = None, **body: Unpack[params.SetNotice]) -> models.LineBoard:
        """Posts a notice on the public board, in place of any earlier one. For operators."""
        return await self._caller.call(_contract.SET_NOTICE.request(sku, query={"presale": presale}, body=body))

    async def clear_notice(self, sku: str, *, presale: str | None = None) -> models.LineBoard:
        """Takes the notice off the board. For operators."""
        return await self._caller.call(_contract.CLEAR_NOTICE.request(sku, query={"presale": presale}))


class AsyncPlaces:
    def __init__(self, caller: AsyncCaller) -> None:
        self._caller = caller

    async def get(self, place_id: str) -> models.LinePlace:
        """A place's current state."""
        return await self._caller.call(_contract.READ_PLACE.request(place_id))

    async def wait(self, place_id: str, *, timeout: float | None = None, past_final: bool = False) -> models.LinePlace:
        """The place when it waits no more or is `final`, or as it is after `timeout` seconds.

        With `past_final` it goes on waiting, for a cancellation or new stock. For a few buyers: a crowd reads the board instead.
        """
        request = _contract.READ_PLACE.request(place_id)
        request.wait_until = monotonic() + (math.inf if timeout is None else within("timeout", timeout, 0))
        # A node would delay its answer for a place that is final already.
        place = await self.get(place_id)
        while place.status == "waiting" and (past_final or not place.final) and request.wait:
            await _async_io.sleep(POLL_PAUSE_SECONDS)
            place = await self._caller.call(request)
        return place

    async def leave(self, place_id: str, *, keep_order: bool = False) -> models.LinePlace:
        """Leaves the line. A paid order stays, and its buyer can join again. With a held offer it is refused as `place-state`: release that.

        A place with `confirm` that has got its order needs `keep_order`.
        """
        return await self._caller.call(_contract.LEAVE_LINE.request(place_id, query={"keep_order": keep_order or None}))

    async def lower(self, place_id: str, quantity: int) -> models.LinePlace:
        """Lowers the quantity of a waiting place, which keeps its turn."""
        return await self._caller.call(_contract.LOWER_PLACE.request(place_id, body={"quantity": quantity}))

    async def choose(self, place_id: str, choices: Sequence[str]) -> models.LinePlace:
        """Lets a waiting place take other goods too, and keeps its turn. Pass all its choices: only one that is finally sold out can go."""
        return await self._caller.call(_contract.CHANGE_CHOICES.request(place_id, body={"choices": choices}))

    async def find(self, sku: str, buyer: str, *, presale: str | None = None) -> models.LinePlace | None:
        """A buyer's latest place in a line, if there is one."""
        page = await self._caller.call(_contract.LIST_PLACES.request(sku, query={"presale": presale, "buyer": buyer}))
        return page.places[-1] if page.places else None

    async def remove(self, sku: str, buyer: str, *, presale: str | None = None) -> models.LinePlace:
        """Removes a buyer's place for good, which the public record shows. For shops."""
        return await self._caller.call(_contract.REMOVE_PLACE.request(sku, query={"presale": presale, "buyer": buyer}))

    async def page(self, sku: str, **query: Unpack[params.ListPlacesQuery]) -> models.PlacePage:
        """One page of the places of a line, by ticket. Without `buyer` it needs the admin listener."""
        return await self._caller.call(_contract.LIST_PLACES.request(sku, query=query))

    async def list(self, sku: str, **query: Unpack[params.ListPlacesQuery]) -> AsyncIterator[models.LinePlace]:
        """The places of all pages."""
        async for page in walk(self._caller, lambda query: _contract.LIST_PLACES.request(sku, query=query), query, "from_"):
            for place in page.places:
                yield place
