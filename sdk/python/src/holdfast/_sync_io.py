"""What the blocking client does differently from the one for asyncio."""

import inspect
import os
import time
from collections.abc import Callable
from contextlib import nullcontext, suppress
from threading import Lock, Semaphore
from time import sleep
from typing import TypeAlias, TypeVar, TypeVarTuple

from ._errors import UsageError
from ._fork import confine, this_process
from ._puzzle import search
from ._reply import Reply
from ._sync_http import Transport
from .models import Puzzle

__all__ = [
    "KeySource",
    "Lock",
    "Scope",
    "Signal",
    "Turns",
    "confine",
    "default_transport",
    "detach",
    "is_over",
    "result",
    "scope",
    "shield",
    "sleep",
    "solve",
    "timeout",
]

T = TypeVar("T")
Ts = TypeVarTuple("Ts")
KeySource: TypeAlias = Callable[[], str]
# Where a connection may be used: in one process.
Scope: TypeAlias = int

# Nothing can interrupt a thread. Each operation on a socket has a timeout instead.
timeout = nullcontext

scope = this_process


class Turns(Semaphore):
    def __init__(self, count: int) -> None:
        super().__init__(count)
        # Held by the next thread. Without it a thread in a loop would take its turn back before that one wakes.
        self._front = Lock()

    def take(self, seconds: float) -> bool:
        deadline = time.monotonic() + seconds
        if not self._front.acquire(timeout=seconds):
            return False
        try:
            return self.acquire(timeout=max(deadline - time.monotonic(), 0))
        finally:
            self._front.release()


class Signal:
    """Wakes one call, also if it comes before the wait."""

    def __init__(self) -> None:
        self._unset = Lock()
        self._unset.acquire()

    def set(self) -> None:
        with suppress(RuntimeError):
            self._unset.release()

    def wait(self, seconds: float | None) -> None:
        self._unset.acquire(timeout=-1 if seconds is None else seconds)


def default_transport() -> type[Transport]:
    return Transport


def is_over(other: Scope) -> bool:
    return other != os.getpid()


def detach(work: Callable[[*Ts], None], *arguments: *Ts) -> None:
    """The calling thread does the work, because nothing cancels it."""
    work(*arguments)


def shield(reply: Reply) -> Reply:
    return reply


def result(returned: T) -> T:
    if inspect.isawaitable(returned):
        raise UsageError("An asynchronous function needs AsyncHoldfast.")
    return returned


def solve(puzzle: Puzzle, seconds: float) -> str | None:
    return search(puzzle, time.monotonic() + seconds)
