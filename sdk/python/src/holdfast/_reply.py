"""What an attempt gets: an answer, or a fault."""

import json
import re
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any

import httpx

from .models import Problem


@dataclass
class Reply:
    node: str
    response: httpx.Response
    body: Any
    """None unless it is JSON."""
    until_ms: float = 0
    """The deadline under which the fates have its attempt."""

    @property
    def stamp_ms(self) -> int | None:
        """Cluster time of a definite answer."""
        return self._digits("holdfast-stamp")

    @property
    def retry_after(self) -> int | None:
        """A date is ignored, because it would need the wall clock."""
        return self._digits("retry-after")

    @cached_property
    def problem(self) -> Problem:
        """The problem of an answer other than 2xx. Its type is `about:blank` if a proxy answered."""
        status = self.response.status_code
        try:
            problem = Problem.from_json(self.body)
        except ValueError:
            problem = Problem()
        return (
            replace(problem, status=status) if problem.type else Problem(type="about:blank", title=f"HTTP status {status}", status=status)
        )

    def _digits(self, header: str) -> int | None:
        text = self.response.headers.get(header, "")
        return int(text) if re.fullmatch("[0-9]{1,15}", text) else None


@dataclass
class Fault:
    """Why there is no answer."""

    node: str
    cause: Exception

    @property
    def maybe_sent(self) -> bool:
        return not isinstance(self.cause, httpx.ConnectError | httpx.ConnectTimeout | httpx.PoolTimeout)

    @property
    def detail(self) -> str:
        if isinstance(self.cause, httpx.PoolTimeout):
            return "too many requests of this client are in flight"
        if not self.maybe_sent:
            return f"{self.node} cannot be reached: {str(self.cause) or 'timed out'}"
        if isinstance(self.cause, TimeoutError | httpx.TimeoutException):
            return f"{self.node} did not answer in time"
        return f"the connection to {self.node} failed: {str(self.cause) or type(self.cause).__name__}"


def parse(text: bytes | bytearray) -> Any:
    try:
        return json.loads(text)
    except (ValueError, RecursionError):
        return None
