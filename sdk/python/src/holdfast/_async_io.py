"""What the client for asyncio does differently from the blocking one."""

import asyncio
import inspect
import time
from asyncio import Lock, sleep, timeout
from collections.abc import Awaitable, Callable
from typing import TypeAlias

from ._puzzle import search
from .models import Puzzle

__all__ = ["KeySource", "Lock", "get_key", "sleep", "solve", "timeout"]

KeySource: TypeAlias = Callable[[], str | Awaitable[str]]


async def get_key(source: KeySource) -> str:
    key = source()
    return await key if inspect.isawaitable(key) else key


async def solve(puzzle: Puzzle, seconds: float) -> str | None:
    return await asyncio.to_thread(search, puzzle, time.monotonic() + seconds)
