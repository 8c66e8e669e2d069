"""The transport through httpx: the user's own client, or one for a test that mocks httpx."""

import ssl
import sys

import httpx

from .. import _async_io
from .._outgoing import Outgoing
from .._reply import Failure, Fault


class AsyncGivenStream:
    def __init__(self, response: httpx.Response) -> None:
        self._response = response
        self._pieces = response.aiter_bytes()
        self.status = response.status_code
        self.headers = response.headers.items()

    def allow_silence(self, seconds: float) -> None:
        # httpx has one timeout for head and body, and reads it again when the body begins.
        self._response.request.extensions["timeout"]["read"] = seconds

    async def read(self) -> bytes:
        try:
            return await anext(self._pieces, b"")
        except (httpx.RequestError, OSError) as error:
            raise _fault(error) from error

    async def aclose(self) -> None:
        await self._response.aclose()


class AsyncGivenTransport:
    def __init__(self, http: httpx.AsyncClient) -> None:
        self._http = http

    async def send(self, sent: Outgoing) -> AsyncGivenStream:
        timeouts = httpx.Timeout(sent.seconds, connect=sent.connect_seconds, pool=sent.connect_seconds)
        request = self._http.build_request(sent.method, sent.node + sent.target, headers=sent.headers, content=sent.body, timeout=timeouts)
        try:
            response = await self._http.send(request, stream=True, follow_redirects=False)
        except (httpx.RequestError, OSError) as error:
            raise _fault(error) from error
        if connection := response.extensions.get("network_stream"):
            await _async_io.confine(connection)
        return AsyncGivenStream(response)

    async def aclose(self) -> None:
        """The user closes the client."""


class AsyncMockedTransport(AsyncGivenTransport):
    """A test that mocks httpx must not place real orders."""

    def __init__(self, trust: ssl.SSLContext) -> None:
        super().__init__(httpx.AsyncClient(trust_env=False, verify=trust, limits=httpx.Limits(max_connections=None)))

    async def aclose(self) -> None:
        await self._http.aclose()


def may_be_mocked() -> bool:
    return "respx" in sys.modules or "pytest_httpx" in sys.modules


def _fault(error: Exception) -> Fault:
    if isinstance(error, httpx.PoolTimeout):
        return Fault(Failure.POOL_FULL, error)
    if isinstance(error, httpx.ConnectError | httpx.ConnectTimeout):
        return Fault(Failure.UNREACHABLE, error)
    return Fault(Failure.TIMED_OUT, error) if isinstance(error, httpx.TimeoutException) else Fault.after_sending(error)
