"""The key or token that requests carry."""

import re

from .. import _async_io
from .._checks import bearer

# A buyer's token has its claims where a key has its number.
KEY = re.compile(r"[^.]*\.[0-9]+\.")


class AsyncKey:
    def __init__(self, key: str | _async_io.KeySource | None) -> None:
        self._source = key if callable(key) else None
        self.known = None if key is None or callable(key) else bearer(key)
        """The `Authorization` header."""

    @property
    def shared_headers(self) -> dict[str, str] | None:
        """Those of a joined request. None if calls must go alone."""
        if (header := self.known) is None:
            return None if self._source else {}
        return {"authorization": header} if KEY.match(header) else None

    async def header(self, lock: _async_io.Lock) -> str | None:
        """The `Authorization` header. Calls that ask at the same time share one call of the function."""
        if self._source is None:
            return self.known
        async with lock:
            header = self.known = self.known or bearer(await _async_io.result(self._source()))
            return header

    def forget(self, header: str | None) -> bool:
        """Drops a header that a node has refused. Returns whether the next one may differ."""
        if self._source is not None and self.known == header:
            self.known = None
        return self._source is not None
