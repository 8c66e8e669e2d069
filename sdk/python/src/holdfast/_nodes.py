"""The nodes of one kind of listener, and which of them is asked."""

import os
import re
import ssl
from collections.abc import Sequence
from contextlib import suppress

import httpx

from ._errors import UsageError
from ._fork import LOCK
from ._limits import AVOIDED_SECONDS
from ._monotonic import monotonic

# An address without a scheme is plain HTTP only for these hosts, so that no key leaves this machine in clear by omission.
LOOPBACK = re.compile(r"localhost|127(\.[0-9]+){3}|::1")


class Nodes:
    def __init__(self, listener: str, addresses: str | Sequence[str]) -> None:
        listed = addresses.split(",") if isinstance(addresses, str) else addresses
        self._listener = listener
        # The current one is first.
        self.urls = list(dict.fromkeys(_origin(address, number) for number, address in enumerate(listed, 1)))
        self._avoided_until = dict.fromkeys(self.urls, 0.0)

    def current(self) -> str:
        if self.urls:
            return self.urls[0]
        which = " Lists and feeds need it unless they name a buyer." if self._listener == "admin" else ""
        raise UsageError(f"This call needs a client with {self._listener}=….{which}")

    def leave(self, url: str, *, avoids: bool) -> None:
        """Moves on from a node that did not serve, unless another call has done so. With `avoids` it is passed over for a while."""
        with LOCK:
            now = monotonic()
            self._avoided_until[url] = now + AVOIDED_SECONDS if avoids else 0.0
            if url == self.urls[0]:
                in_turn = [*self.urls[1:], url]
                first = next((place for place, other in enumerate(in_turn) if self._avoided_until[other] <= now), 0)
                self.urls = in_turn[first:] + in_turn[:first]


class Trust:
    """The certificate authorities of the operating system and of HOLDFAST_CA. Reading them is slow, so plain nodes get none."""

    def __init__(self, *listeners: Nodes) -> None:
        self._is_needed = any(url.startswith("https:") for nodes in listeners for url in nodes.urls)
        self._file = os.environ.get("HOLDFAST_CA")
        self._class, self._context = ssl.SSLContext, self._read()

    def context(self) -> ssl.SSLContext:
        """A preloaded worker of gevent replaces the class after the client was made, and the old one cannot wrap its sockets."""
        if self._class is not ssl.SSLContext:
            self._context, self._class = self._read(), ssl.SSLContext
        return self._context

    def _read(self) -> ssl.SSLContext:
        if not self._is_needed:
            return ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context = ssl.create_default_context()
        if self._file:
            try:
                context.load_verify_locations(self._file)
            except OSError as error:
                raise UsageError(f"HOLDFAST_CA must name a PEM file with certificates: {error}") from error
        return context


def _origin(address: str, number: int) -> str:
    with suppress(httpx.InvalidURL, AttributeError, TypeError):
        text = address.strip()
        if "://" not in text:
            text = ("http://" if LOOPBACK.fullmatch(httpx.URL(f"http://{text}").host) else "https://") + text
        url = httpx.URL(text)
        is_plain = url.raw_path == b"/" and not url.userinfo and not url.fragment and "%" not in url.host
        if url.scheme in ("http", "https") and url.host and is_plain and (url.port or 0) < 1 << 16:
            return f"{url.scheme}://{url.netloc.decode()}"
    # The address stays out of the message: it may have a password.
    raise UsageError(f"Address {number} is not that of a node. Write http://host:port or https://host:port, without a path.")
