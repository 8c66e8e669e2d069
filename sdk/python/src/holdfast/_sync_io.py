"""What the blocking client does differently from the one for asyncio."""

import time
from collections.abc import Callable
from contextlib import nullcontext
from threading import Lock
from time import sleep
from typing import TypeAlias

from ._puzzle import search
from .models import Puzzle

__all__ = ["KeySource", "Lock", "get_key", "sleep", "solve", "timeout"]

KeySource: TypeAlias = Callable[[], str]

# Nothing can interrupt a thread. Each operation on a socket has a timeout instead.
timeout = nullcontext


def get_key(source: KeySource) -> str:
    return source()


def solve(puzzle: Puzzle, seconds: float) -> str | None:
    return search(puzzle, time.monotonic() + seconds)
