"""The connections of a client, and the turns and queues to use them. Each process and each event loop has its own."""

import sys

import httpx

from .. import _async_io
from .._errors import ClosedError
from .._flow import Traffic
from .._fork import LOCK
from .._join_queue import JoinQueue
from .._joined import CONFIRMS, CREATES, Kind
from .._limits import MAX_ATTEMPTS, MAX_POLLS
from .._model import Model
from .._nodes import Trust
from .given import AsyncGivenTransport, AsyncMockedTransport, may_be_mocked
from .transport import AsyncTransport


class AsyncPool:
    def __init__(self, transport: AsyncTransport) -> None:
        self.transport = transport
        may_wait = _async_io.may_wait()
        self.turns = {traffic: _async_io.Turns(MAX_ATTEMPTS if may_wait else sys.maxsize) for traffic in Traffic}
        # Reads that a node delays must not hold orders up.
        self.polls = _async_io.Turns(MAX_POLLS if may_wait else sys.maxsize)
        self.key_lock = _async_io.new_lock()
        # The user's client may add to each request what belongs to one call, such as a credential. A mock expects single requests.
        may_join = may_wait and not isinstance(transport, AsyncGivenTransport)
        self.queues: dict[Kind[Model], JoinQueue] = {kind: JoinQueue() for kind in (CREATES, CONFIRMS) if may_join}


class AsyncPools:
    def __init__(self, source: httpx.AsyncClient | Trust) -> None:
        """`source` is the user's client, or what the default transport trusts."""
        self._source = source
        if isinstance(source, Trust):
            self._default_transport = _async_io.default_transport()
        self._pools: dict[tuple[_async_io.Scope, bool], AsyncPool] = {}
        self.is_closed = False

    def check_open(self) -> None:
        if self.is_closed:
            raise ClosedError("The client is closed.")

    def reopen(self) -> None:
        with LOCK:
            if self.is_closed:
                self._pools, self.is_closed = {}, False

    def current(self) -> AsyncPool:
        here = _async_io.scope(), may_be_mocked()
        if pool := self._pools.get(here):
            return pool
        with LOCK:
            if here not in self._pools:
                self._pools = {other: pool for other, pool in self._pools.items() if not _async_io.is_over(other[0])}
                self._pools[here] = AsyncPool(self._new_transport(is_mocked=here[1]))
            return self._pools[here]

    def _new_transport(self, is_mocked: bool) -> AsyncTransport:
        if not isinstance(self._source, Trust):
            return AsyncGivenTransport(self._source)
        return (AsyncMockedTransport if is_mocked else self._default_transport)(self._source.context())

    async def aclose(self) -> None:
        """Other event loops close their connections when they end."""
        self.is_closed = isinstance(self._source, Trust)
        for is_mocked in (False, True):
            if pool := self._pools.get((_async_io.scope(), is_mocked)):
                await pool.transport.aclose()
