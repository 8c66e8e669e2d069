"""What an attempt gets: an answer, or a fault."""

import json
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field, replace
from enum import Enum, auto
from typing import Any

from .models import Problem


@dataclass(slots=True)
class Reply:
    node: str
    status: int
    headers: Mapping[str, str]
    """With names in lower case. A joined call has those of the whole response."""
    body: Any
    """None unless it is JSON."""
    stamp_ms: int | None = None
    """Cluster time of a definite answer."""
    retry_after: int | None = None
    is_replayed: bool = False
    until_ms: float = 0
    """The deadline under which the fates have its attempt."""
    stream: Any = None
    """Only of a feed: the open response."""
    _problem: Problem | None = field(default=None, init=False)

    @staticmethod
    def of(node: str, status: int, fields: Iterable[tuple[str, str]], body: Any) -> "Reply":
        headers: dict[str, str] = {}
        for name, value in fields:
            name = name.lower()
            # A proxy that adds its own `Holdfast-Delivery` must not be overlooked.
            headers[name] = f"{headers[name]}, {value}" if name in headers else value
        # A date in `Retry-After` is ignored, because it would need the wall clock.
        stamp_ms, retry_after = _digits(headers.get("holdfast-stamp")), _digits(headers.get("retry-after"))
        return Reply(node, status, headers, body, stamp_ms, retry_after, headers.get("idempotency-replayed") == "true")

    @property
    def is_success(self) -> bool:
        return 200 <= self.status < 300

    @property
    def request_id(self) -> str | None:
        return self.headers.get("x-request-id")

    @property
    def problem(self) -> Problem:
        """The problem of an answer other than 2xx. Its type is `about:blank` if a proxy answered."""
        # Not `cached_property`: in Python 3.11 all replies share its lock, which a forked worker could inherit locked.
        self._problem = self._problem or self._read_problem()
        return self._problem

    def _read_problem(self) -> Problem:
        status = self.status
        try:
            problem = Problem.from_json(self.body)
        except ValueError:
            problem = Problem()
        if not problem.type:
            return Problem(type="about:blank", title=f"HTTP status {status}", status=status)
        # A rush brings thousands of refusals a second, and a copy takes longer than reading one.
        return problem if problem.status == status else replace(problem, status=status)


class Failure(Enum):
    # Nothing was sent after these three.
    CLOSED = auto()
    POOL_FULL = auto()
    UNREACHABLE = auto()
    TIMED_OUT = auto()
    BROKEN = auto()


class Fault(Exception):
    """Why there is no answer. Each transport raises it in place of its library's errors."""

    def __init__(self, failure: Failure, cause: Exception) -> None:
        super().__init__(failure, cause)
        self.failure, self.cause = failure, cause

    @staticmethod
    def after_sending(cause: Exception) -> "Fault":
        return Fault(Failure.TIMED_OUT if isinstance(cause, TimeoutError) else Failure.BROKEN, cause)

    @property
    def maybe_sent(self) -> bool:
        return self.failure not in (Failure.CLOSED, Failure.POOL_FULL, Failure.UNREACHABLE)

    def detail(self, node: str) -> str:
        match self.failure:
            case Failure.CLOSED:
                return "the client was closed"
            case Failure.POOL_FULL:
                return "too many requests of this client are in flight"
            case Failure.UNREACHABLE:
                return f"{node} cannot be reached: {str(self.cause) or 'timed out'}"
            case Failure.TIMED_OUT:
                return f"{node} did not answer in time"
            case Failure.BROKEN:
                return f"the connection to {node} failed: {str(self.cause) or type(self.cause).__name__}"


def parse(text: bytes | bytearray) -> Any:
    try:
        return json.loads(text)
    except (ValueError, RecursionError):
        return None


def _digits(text: str | None) -> int | None:
    return int(text) if text and len(text) <= 15 and text.isascii() and text.isdigit() else None
