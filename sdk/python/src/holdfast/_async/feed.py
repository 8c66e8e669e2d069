"""The change feed, continued at another node without losing or repeating an event."""

from collections.abc import AsyncGenerator, Callable, Mapping
from contextlib import aclosing

from .. import _async_io
from .._contract import FOLLOW_EVENTS
from .._errors import ClusterChangedError, ProtocolError, UnavailableError, UsageError
from .._feed import EventReader, parse_id
from .._limits import LONGEST_PAUSE_SECONDS
from .._model import Model
from .._pace import Pace, jitter
from .._reply import Failure, Fault
from .._request import Request
from ..models import FeedEvent
from .caller import AsyncCaller
from .transport import AsyncStream

IMPORTED = "The next event is of an imported order. Pass imported=False if you ship, refund or send mail, and otherwise True."


class AsyncFeed:
    """With `follow=False` it ends when it has caught up. Otherwise leave the loop.

    It raises if no node serves it for `retry_for`, and a new loop over the same feed goes on where the last one ended. An event of a type
    that this release does not know is an EventUnknown. The members of `models.SaleEvent`, and `models.EventRefundDue`, are
    subclasses of that.

    It raises UsageError before an imported order, unless its query has `imported`. A reader that ships must not get such an order, and one
    that counts must not miss it.
    """

    def __init__(self, caller: AsyncCaller, request: Request[Model], after: str | None, cluster_id: str | None) -> None:
        self._caller = caller
        self._request = request
        self._last = self._before_last = parse_id(str(after))
        self._cluster_id = cluster_id
        if after is not None and self._last is None:
            raise UsageError('after must be the id of an event, like "17-0".')

    @property
    def last_id(self) -> str | None:
        """The id of the last event, or of the place where the feed began or has caught up. Store it when you have processed the event."""
        return f"{self._last[0]}-{self._last[1]}" if self._last else None

    @property
    def cluster_id(self) -> str | None:
        """The cluster whose events these are."""
        return self._cluster_id

    async def for_each(self, handler: Callable[[FeedEvent], object]) -> None:
        """Calls the handler with one event after another. If it raises, the feed steps back, so the next call begins with that event.

        A loop cannot do that: it does not tell the feed whether its body has failed.
        """
        async with aclosing(self.__aiter__()) as events:
            async for event in events:
                try:
                    await _async_io.result(handler(event))
                except BaseException:
                    self._last = self._before_last
                    raise

    async def __aiter__(self) -> AsyncGenerator[FeedEvent, None]:
        outage: Pace | None = None
        while True:
            if self.last_id:
                self._request.headers["last-event-id"] = self.last_id
            _, reply = await self._caller.reply(self._request)
            stream: AsyncStream = reply.stream
            reader, was_served, had_events, was_silent = EventReader(), False, False, False
            try:
                self._check(reply.headers)
                while piece := await stream.read():
                    for event_id, event in reader.push(piece):
                        was_served = True
                        if self._last is None or event_id > self._last:
                            if event and event.raw.get("imported") and self._request.subject.get("imported") is not True:
                                raise UsageError(IMPORTED)
                            self._before_last, self._last = self._last, event_id
                            if event:
                                had_events = True
                                yield event
                    if reader.has_caught_up:
                        return
            except Fault as fault:
                was_silent = fault.failure is Failure.TIMED_OUT
            finally:
                await stream.aclose()
            # A node that shuts down ends its streams.
            self._caller.sender.nodes(self._request).leave(reply.node, avoids=was_silent)
            # A node begins with an id. A proxy without nodes sends an empty feed, so that browsers come back.
            outage = None if was_served else outage or self._caller.new_pace()
            if outage:
                if (seconds := outage.pause(0)) is None:
                    raise UnavailableError(f"Nothing was done: no node serves the feed at {reply.node}")
                await _async_io.sleep(seconds)
            elif not had_events:
                await _async_io.sleep(LONGEST_PAUSE_SECONDS * jitter())

    def _check(self, headers: Mapping[str, str]) -> None:
        if (kind := headers.get("content-type")) and not kind.startswith("text/event-stream"):
            raise ProtocolError(f"{kind} came instead of the feed")
        cluster_id = headers.get("holdfast-cluster")
        if cluster_id and self._cluster_id and cluster_id != self._cluster_id:
            raise ClusterChangedError(cluster_id)
        self._cluster_id = self._cluster_id or cluster_id


def feed_request(query: Mapping[str, object], silence: float) -> Request[Model]:
    request = FOLLOW_EVENTS.request(query=query)
    request.headers["accept"] = "text/event-stream"
    request.silence = silence
    return request
