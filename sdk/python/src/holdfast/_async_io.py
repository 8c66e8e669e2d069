"""What the client for asyncio does differently from the blocking one."""

import asyncio
import inspect
import os
import time
from asyncio import Lock, timeout
from collections.abc import AsyncGenerator, Awaitable, Callable, Coroutine
from contextlib import suppress
from contextvars import Context
from typing import TYPE_CHECKING, Any, TypeAlias, TypeVar, TypeVarTuple
from weakref import WeakSet

from ._fork import LOCK
from ._monotonic import monotonic
from ._puzzle import search
from ._reply import Reply
from .models import Puzzle

if TYPE_CHECKING:
    from ._async_http import Transport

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
KeySource: TypeAlias = Callable[[], str | Awaitable[str]]
# Where a connection may be used: in one process, by one event loop.
Scope: TypeAlias = tuple[int, asyncio.AbstractEventLoop]

_confined: dict[Scope, tuple[WeakSet[Any], AsyncGenerator[None, None]]] = {}
# The loop itself keeps no task alive.
_detached: set[asyncio.Task[None]] = set()


class Turns(asyncio.Semaphore):
    async def take(self, seconds: float) -> bool:
        if not self.locked():
            return await self.acquire()
        with suppress(TimeoutError):
            async with timeout(seconds):
                return await self.acquire()
        return False


class Signal:
    """Wakes one call. Nothing runs between that call's look at its state and its wait, so a signal before the wait can be dropped."""

    _woken: asyncio.Future[None] | None = None

    def set(self) -> None:
        if self._woken and not self._woken.done():
            self._woken.set_result(None)

    def wait(self, seconds: float | None) -> Awaitable[None]:
        woken: asyncio.Future[None] = asyncio.Future()
        self._woken = woken
        if seconds is not None:
            timer = woken.get_loop().call_later(seconds, self.set)
            woken.add_done_callback(lambda _: timer.cancel())
        return woken


def new_lock() -> Lock:
    return Lock()


def may_wait() -> bool:
    return True


async def let_others_run() -> None:
    """The tasks that are ready run first, so that their calls can share a request with this one."""
    await asyncio.sleep(0)


async def sleep(seconds: float) -> None:
    """freezegun stops the loop's timers too, so a thread waits in their place."""
    await (asyncio.sleep(seconds) if inspect.isbuiltin(time.monotonic) else asyncio.to_thread(time.sleep, seconds))


def default_transport() -> "type[Transport]":
    """Importing aiohttp is slow, and the blocking client does not need it."""
    from ._async_http import Transport

    return Transport


def scope() -> Scope:
    return os.getpid(), asyncio.get_running_loop()


def is_over(other: Scope) -> bool:
    return other[1].is_closed()


async def confine(connection: Any) -> None:
    """Closes a connection of the user's httpx client when its loop ends. The next loop could send on it, but not receive."""
    if (here := scope()) not in _confined:
        connections: WeakSet[Any] = WeakSet()
        closing = _close_at_end(connections)
        await anext(closing)
        with LOCK:
            for other in list(filter(is_over, _confined)):
                del _confined[other]
            _confined[here] = connections, closing
    _confined[here][0].add(connection)


async def _close_at_end(connections: WeakSet[Any]) -> AsyncGenerator[None, None]:
    """A loop has no hook for its end, but it closes the generators that were started in it."""
    try:
        yield
    finally:
        for connection in list(connections):
            with suppress(OSError):
                await connection.aclose()


async def detach(work: Callable[[*Ts], Coroutine[Any, Any, None]], *arguments: *Ts) -> None:
    """Starts work that has nothing of its caller's context, and that the caller's cancellation does not end. Does not wait."""
    _detached.add(task := asyncio.create_task(work(*arguments), context=Context()))
    task.add_done_callback(_detached.discard)


async def shield(exchange: Coroutine[Any, Any, Reply]) -> Reply:
    """Lets the exchange run to its end although the caller is cancelled."""
    task = asyncio.create_task(exchange)
    try:
        return await asyncio.shield(task)
    except asyncio.CancelledError:
        await detach(_discard, task)
        raise


async def _discard(exchange: Awaitable[Reply]) -> None:
    with suppress(Exception):
        if stream := (await exchange).stream:
            await stream.aclose()


async def result(returned: T | Awaitable[T]) -> T:
    """Of a function of the user, which may be asynchronous."""
    return await returned if inspect.isawaitable(returned) else returned


async def solve(puzzle: Puzzle, seconds: float) -> str | None:
    return await asyncio.to_thread(search, puzzle, monotonic() + seconds)
