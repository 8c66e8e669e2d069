"""The connections of a client, and the turns and queues to use them. Each process and each event loop has its own."""

import ssl
from collections.abc import Callable
from functools import partial

import httpx

from .. import _async_io
from .._fork import LOCK
from .._join_queue import JoinQueue
from .._joined import CONFIRMS, CREATES
from .._limits import MAX_ATTEMPTS, MAX_POLLS
from .given import AsyncGivenTransport
from .transport import AsyncTransport


class AsyncPool:
    def __init__(self, transport: AsyncTransport) -> None:
        self.transport = transport
        self.turns = _async_io.Turns(MAX_ATTEMPTS)
        # Reads that a node delays must not hold orders up.
        self.polls = _async_io.Turns(MAX_POLLS)
        self.key_lock = _async_io.Lock()
        self.queues = {kind: JoinQueue() for kind in (CREATES, CONFIRMS)}


class AsyncPools:
    def __init__(self, source: httpx.AsyncClient | ssl.SSLContext) -> None:
        """`source` is the user's client, or what the default transport trusts."""
        self._is_given = not isinstance(source, ssl.SSLContext)
        self._new_transport: Callable[[], AsyncTransport] = (
            partial(_async_io.default_transport(), source) if isinstance(source, ssl.SSLContext) else partial(AsyncGivenTransport, source)
        )
        self._pools: dict[_async_io.Scope, AsyncPool] = {}
        self._is_closed = False

    def current(self) -> AsyncPool:
        if self._is_closed:
            raise RuntimeError("The client is closed.")
        scope = _async_io.scope()
        if pool := self._pools.get(scope):
            return pool
        with LOCK:
            if scope not in self._pools:
                self._pools = {other: pool for other, pool in self._pools.items() if not _async_io.is_over(other)}
                self._pools[scope] = AsyncPool(self._new_transport())
            return self._pools[scope]

    async def aclose(self) -> None:
        """Other event loops close their connections when they end."""
        self._is_closed = not self._is_given
        if pool := self._pools.get(_async_io.scope()):
            await pool.transport.aclose()
