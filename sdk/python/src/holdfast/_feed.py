"""Reads the events of the change feed from pieces of any size."""

import re
from collections.abc import Iterator
from typing import Any

from ._contract import EVENTS
from ._errors import ProtocolError
from ._limits import MAX_EVENT_BYTES
from ._reply import parse
from .models import EventRefundDue, EventUnknown, FeedEvent, RefundRecord

# The log index, and the position within its entry.
EventId = tuple[int, int]


def parse_id(text: str) -> EventId | None:
    found = re.fullmatch("([0-9]{1,20})-([0-9]{1,5})", text)
    return (int(found[1]), int(found[2])) if found else None


def as_event(raw: Any) -> FeedEvent:
    try:
        return EVENTS.get(raw["type"], EventUnknown).from_json(raw)
    except (LookupError, TypeError, ValueError) as error:
        raise ProtocolError(f"an event cannot be read: {error}") from None


def refund_of(event: FeedEvent) -> RefundRecord | None:
    """The record of the event `refund-due`, from the feed or a webhook. `FeedEvent` has that event only as an EventUnknown."""
    return event.refund if isinstance(event, EventRefundDue) else None


class EventReader:
    """Parses the server-sent events of one connection."""

    def __init__(self) -> None:
        self._line = bytearray()
        self._data = bytearray()
        self._id: EventId | None = None
        self._is_last = False
        self.has_caught_up = False

    def push(self, piece: bytes) -> Iterator[tuple[EventId, FeedEvent | None]]:
        """The events that end in this piece. A feed begins with an id that has no event."""
        parts = piece.split(b"\n")
        for number, part in enumerate(parts, 1):
            self._line += part
            if len(self._line) + len(self._data) > MAX_EVENT_BYTES:
                raise ProtocolError("an event is too long")
            if number == len(parts):
                return
            line, self._line = self._line.removesuffix(b"\r"), bytearray()
            if line.startswith(b"id:"):
                self._id = parse_id(line[3:].decode("latin-1").strip())
            elif line.startswith(b"event:"):
                self._is_last = line[6:].strip() == b"caught-up"
            elif line.startswith(b"data:"):
                self._data += line[5:] + b"\n"
            elif not line:
                yield from self._end()

    def _end(self) -> Iterator[tuple[EventId, FeedEvent | None]]:
        data, start, self._data, self._id = self._data, self._id, bytearray(), None
        if data:
            event = as_event(parse(data))
            yield (event.index, event.position), event
        elif start:
            self.has_caught_up = self._is_last
            yield start, None
