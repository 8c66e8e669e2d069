"""Verifies the requests of `holdfast webhook`, by the Standard Webhooks specification."""

import base64
import hmac
import re
import time
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass
from typing import Protocol

from ._checks import within
from ._errors import UsageError, WebhookError
from ._feed import as_event
from ._limits import WEBHOOK_TOLERANCE_SECONDS
from ._reply import parse
from .models import FeedEvent


class Headers(Protocol):
    """A dict, or the headers of any web framework."""

    def items(self) -> Iterable[tuple[str, str]]: ...


@dataclass(frozen=True)
class Webhook:
    id: str
    """The same for each delivery of an event. Store it with your work, and skip an id that you know."""
    event: FeedEvent


def verify_webhook(body: bytes | str, headers: Headers, secret: str, *, tolerance: float = WEBHOOK_TOLERANCE_SECONDS) -> Webhook:
    """Returns the event, or raises WebhookError if the request is forged or old.

    Args:
        body: The body as it came, not parsed.
        secret: The sender's secret, or the text of its file with several.
        tolerance: The seconds by which the webhook's time may differ from this machine's.
    """
    if not isinstance(body, bytes | bytearray | str):
        raise UsageError("Pass the body as it came, as bytes or text. A parsed body cannot be verified.")
    within("tolerance", tolerance, 0, 2**32)
    secrets, content = _secrets(secret), _bytes(body) if isinstance(body, str) else body
    webhook_id, timestamp, offered = (_header(headers, f"webhook-{name}") for name in ("id", "timestamp", "signature"))
    signed = _bytes(f"{webhook_id}.{timestamp}.") + content
    right = [b"v1," + base64.b64encode(hmac.digest(each, signed, "sha256")) for each in secrets]
    if not any(hmac.compare_digest(each, signature) for signature in _bytes(offered).split() for each in right):
        raise WebhookError("No signature fits. Pass the body as it came, and the sender's secret.")
    if not re.fullmatch("[0-9]{1,15}", timestamp) or abs(time.time() - int(timestamp)) > tolerance:
        raise WebhookError(f"The webhook's time is more than {tolerance:g} s from this machine's.")
    payload = parse(content)
    return Webhook(webhook_id, as_event(payload.get("data") if isinstance(payload, dict) else None))


def _bytes(text: str) -> bytes:
    return text.encode(errors="surrogatepass")


def _secrets(text: str) -> list[bytes]:
    with suppress(ValueError, AttributeError, TypeError):
        # Padding may be missing.
        lines = [line.removeprefix("whsec_").rstrip("=") for line in text.split()]
        secrets = [base64.b64decode(line + "=" * (-len(line) % 4), validate=True) for line in lines]
        if secrets and all(secrets):
            return secrets
    raise UsageError("A webhook's secret is whsec_ and Base64.")


def _header(headers: Headers, name: str) -> str:
    if value := next((value for key, value in headers.items() if key.lower() == name), ""):
        return value
    raise WebhookError(f"The header {name} is missing.")
