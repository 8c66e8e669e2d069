"""A real cluster for a shop's tests, in any test runner."""

import asyncio
import json
import math
import os
import subprocess
import threading
from collections import deque
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import cached_property, partial
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler
from socketserver import ThreadingTCPServer
from tempfile import TemporaryFile
from typing import Any, Literal, Self
from urllib.parse import urlsplit

from ._async.client import AsyncHoldfast
from ._errors import UsageError
from ._limits import MAX_KEPT_WEBHOOKS, WEBHOOK_WAIT_SECONDS
from ._sync.client import Holdfast

__all__ = ["DevCluster", "WebhookRequest"]


@dataclass(frozen=True)
class WebhookRequest:
    """A signed request, as a shop's receiver would get it."""

    body: bytes
    headers: dict[str, str]


class DevCluster:
    """Starts a temporary `holdfast dev` on free ports, with a clock to advance. It ends with this process at the latest.

    Args:
        program: The path of `holdfast`. Default: the variable HOLDFAST_PROGRAM, or else the one on the path.
        keys: Whether the cluster requires keys, as in production. It then starts some seconds later.
        webhook_url: Posts the webhooks to this address, instead of keeping them for `next_webhook`.
        refunds: The webhooks include `refund-due`, also without this option.
    """

    client: Holdfast
    """An operator's client, which can make every call. Use it to set a test up, and to look at the result."""
    shop_client: Holdfast
    """For the shop under test: it has a shop's rights, as in production. From its first call on, the cluster requires keys."""
    env: dict[str, str]
    """The settings for the shop under test: HOLDFAST_API, HOLDFAST_ADMIN, WEBHOOK_SECRET, and with `keys` a shop's HOLDFAST_KEY."""
    operator_key: str | None
    """Only with `keys`."""

    def __init__(
        self,
        *,
        program: str | os.PathLike[str] | None = None,
        nodes: int = 1,
        keys: bool = False,
        webhook_url: str | None = None,
        refunds: Literal[True] = True,
    ) -> None:
        with ExitStack() as stack:
            self._inbox = None if webhook_url else _Inbox(stack)
            flags = ["--base-port=0", "--bind-host=127.0.0.1", "--json", "--test-clock", "--stop-on-stdin-close", f"--nodes={nodes}"]
            flags += [f"--webhook={self._inbox.url if self._inbox else webhook_url}", "--webhook-refunds", *["--keys"] * keys]
            program = os.fspath(program or os.environ.get("HOLDFAST_PROGRAM") or "holdfast")
            described = json.loads(_start([program, "dev", *flags], stack))
            api, admin = ",".join(described["api"]), ",".join(described["admin"])
            self.operator_key, self._clock = described.get("operator_key"), str(described["clock"])
            self._root_key = self.operator_key or _root_key(program, described["dir"])
            self._shop_key: str | None = described.get("shop_key")
            self.client = stack.enter_context(Holdfast(api, admin=admin, key=self._root_key))
            self.shop_client = stack.enter_context(Holdfast(api, admin=admin, key=self._shop_key or self._require_keys))
            self.env = {"HOLDFAST_API": api, "HOLDFAST_ADMIN": admin, "WEBHOOK_SECRET": described["webhook_secret"]}
            self.env |= {"HOLDFAST_KEY": described["shop_key"]} if keys else {}
            self._stack = stack.pop_all()

    @cached_property
    def async_shop_client(self) -> AsyncHoldfast:
        """`shop_client` for asyncio. It serves any event loop."""
        key = self._shop_key or partial(asyncio.to_thread, self._require_keys)
        return AsyncHoldfast(self.env["HOLDFAST_API"], admin=self.env["HOLDFAST_ADMIN"], key=key)

    def _require_keys(self) -> str:
        """Does what `holdfast dev --keys` does, and returns the shop's key."""
        if self._shop_key is None:
            access = self.env["HOLDFAST_ADMIN"].split(",")[0] + "/v1/access"
            # Together, because each waits for seconds until all nodes have the change.
            with ThreadPoolExecutor() as threads:
                mode = threads.submit(_call, "PATCH", access, {"mode": "keys"}, self._root_key)
                made = _call("POST", f"{access}/keys", {"name": "shop", "role": "shop"}, self._root_key)
                mode.result()
            self._shop_key = str(made["key"])
        return self._shop_key

    def advance(self, time: float | timedelta | datetime | str) -> datetime:
        """Moves cluster time forward by seconds or a span, or to a time, and returns that. Everything that was due by then has happened."""
        time = time.total_seconds() if isinstance(time, timedelta) else time
        time = time.isoformat(timespec="milliseconds") if isinstance(time, datetime) else time
        moved = _call("POST", self._clock, {"to": time} if isinstance(time, str) else {"ms": math.ceil(1000 * time)})
        return datetime.fromisoformat(moved["now"])

    def next_webhook(self, event_type: str) -> WebhookRequest:
        """Takes the oldest webhook of this type, such as `order-confirmed`. Waits up to 10 s for one."""
        if not self._inbox:
            raise UsageError("The webhooks go to webhook_url.")
        return self._inbox.take(event_type)

    def stop(self) -> None:
        """Stops the cluster and deletes its data."""
        self._stack.close()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()


def _call(method: str, url: str, body: object, key: str | None = None) -> Any:
    """A request that no client has."""
    parts = urlsplit(url)
    headers = {"content-type": "application/json"} | ({"authorization": f"Bearer {key}"} if key else {})
    with closing(HTTPConnection(parts.netloc)) as connection:
        connection.request(method, parts.path, json.dumps(body), headers)
        response = connection.getresponse()
        if response.status >= 300:
            raise (UsageError if response.status < 500 else RuntimeError)(response.read().decode())
        return json.load(response)


def _root_key(program: str, folder: str) -> str:
    return subprocess.check_output([program, "key", "root", f"--secret-file={folder}/access.secret"], text=True).strip()


def _start(command: list[str], stack: ExitStack) -> bytes:
    """Returns the first line of its output."""
    with TemporaryFile() as errors:
        try:
            process = stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors))
        except OSError as error:
            raise UsageError("holdfast cannot be run. Put it on the path, or set HOLDFAST_PROGRAM.") from error
        # Closing its input is not enough, because a forked server may keep that open.
        stack.callback(process.terminate)
        if process.stdout and (line := process.stdout.readline()):
            return bytes(line)
        errors.seek(0)
        raise RuntimeError(f"holdfast dev did not start:\n{errors.read().decode(errors='replace')}")


class _Inbox(ThreadingTCPServer):
    """Receives webhooks until the stack closes, and keeps the newest."""

    daemon_threads = True
    request_queue_size = 128

    def __init__(self, stack: ExitStack) -> None:
        super().__init__(("127.0.0.1", 0), _Receiver)
        self.url = f"http://127.0.0.1:{self.server_address[1]}"
        self.kept: deque[tuple[str, WebhookRequest]] = deque(maxlen=MAX_KEPT_WEBHOOKS)
        self.arrival = threading.Condition()
        threading.Thread(target=stack.enter_context(self).serve_forever, kwargs={"poll_interval": 0.02}, daemon=True).start()
        stack.callback(self.shutdown)

    def take(self, event_type: str) -> WebhookRequest:
        with self.arrival:
            found = self.arrival.wait_for(lambda: next((each for each in self.kept if each[0] == event_type), None), WEBHOOK_WAIT_SECONDS)
            if not found:
                raise TimeoutError(f"No webhook {event_type} has arrived. These have: {', '.join(dict(self.kept))}")
            self.kept.remove(found)
            return found[1]


class _Receiver(BaseHTTPRequestHandler):
    server: _Inbox

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["content-length"]))
        with self.server.arrival:
            self.server.kept.append((json.loads(body)["type"], WebhookRequest(body, dict(self.headers))))
            self.server.arrival.notify_all()
        self.send_response_only(204)
        self.end_headers()
