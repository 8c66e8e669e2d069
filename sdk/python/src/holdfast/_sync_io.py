"""What the blocking client does differently from the one for asyncio.

gevent replaces names of `threading`, `time` and `socket`, in a preloaded worker after this import. So each use looks them up.
"""

import inspect
import socket
import threading
import time
from collections.abc import Callable
from contextlib import nullcontext, suppress
from contextvars import Context
from typing import TypeAlias, TypeVar, TypeVarTuple

from ._errors import UsageError
from ._fork import confine, this_process
from ._monotonic import monotonic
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
    "let_others_run",
    "may_wait",
    "new_lock",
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
Lock: TypeAlias = "threading.RLock"
# Where connections and locks may be used: in one process, until gevent replaces their classes.
Scope: TypeAlias = tuple[int, object, object]

# Nothing can interrupt a thread. Each operation on a socket has a timeout instead.
timeout = nullcontext


class Turns:
    def __init__(self, count: int) -> None:
        self._free = threading.Semaphore(count)
        # Held by the next thread. Without it a thread in a loop would take its turn back before that one wakes.
        self._front = threading.Lock()

    def take(self, seconds: float) -> bool:
        deadline = monotonic() + seconds
        if not self._front.acquire(timeout=seconds):
            return False
        try:
            return self._free.acquire(timeout=max(deadline - monotonic(), 0))
        finally:
            self._front.release()

    def release(self) -> None:
        self._free.release()


class Signal:
    """Wakes one call, also if it comes before the wait."""

    def __init__(self) -> None:
        self._unset = threading.Lock()
        self._unset.acquire()

    def set(self) -> None:
        with suppress(RuntimeError):
            self._unset.release()

    def wait(self, seconds: float | None) -> None:
        self._unset.acquire(timeout=-1 if seconds is None else seconds)


def new_lock() -> Lock:
    """Reentrant, so that it blocks no greenlet where none may wait."""
    return threading.RLock()


def may_wait() -> bool:
    """Whether a call may wait for another. Not with cooperative sockets and native locks: the wait would stop the other call too."""
    return not socket.socket.__module__.startswith(("gevent", "eventlet")) or threading.Lock.__module__ != "_thread"


def let_others_run() -> None:
    """Threads do so anyway."""


def sleep(seconds: float) -> None:
    time.sleep(seconds)


def default_transport() -> type[Transport]:
    return Transport


def scope() -> Scope:
    return this_process(), threading.Lock, socket.socket


def is_over(other: Scope) -> bool:
    return other != scope()


def detach(work: Callable[[*Ts], None], *arguments: *Ts) -> None:
    """The calling thread does the work, outside its own context."""
    Context().run(work, *arguments)


def shield(reply: Reply) -> Reply:
    return reply


def result(returned: T) -> T:
    if inspect.isawaitable(returned):
        raise UsageError("An asynchronous function needs AsyncHoldfast.")
    return returned


def solve(puzzle: Puzzle, seconds: float) -> str | None:
    return search(puzzle, monotonic() + seconds)
