"""What a transport sends."""

from typing import NamedTuple

# Some firewalls refuse a request without one.
USER_AGENT = {"user-agent": "holdfast-sdk-python"}


class Outgoing(NamedTuple):
    node: str
    method: str
    target: str
    headers: dict[str, str]
    body: bytes | None
    connect_seconds: float
    """Less than `seconds`, because only a failure to connect shows that nothing was sent."""
    seconds: float
