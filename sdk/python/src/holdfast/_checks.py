"""Checks of arguments."""

import re
from contextlib import suppress
from datetime import datetime

from ._errors import UsageError
from ._limits import MAX_SETTING

VISIBLE = re.compile("[!-~]{1,255}")


def within(name: str, value: float, least: float, most: float = MAX_SETTING) -> float:
    if isinstance(value, int | float) and least <= value <= most:
        return value
    raise UsageError(f"{name} must be a number from {least} to {most}.")


def whole(name: str, value: object, least: int, most: int) -> int:
    if type(value) is int and least <= value <= most:
        return value
    raise UsageError(f"{name} must be a whole number from {least} to {most}.")


def visible(name: str, value: object) -> str:
    """Ids of buyers and payments, and idempotency keys."""
    if isinstance(value, str) and VISIBLE.fullmatch(value):
        return value
    raise UsageError(f"{name} must be a text of 1 to 255 visible ASCII characters.")


def unix_ms(name: str, time: object) -> int:
    with suppress(ValueError):
        time = datetime.fromisoformat(time.upper()) if isinstance(time, str) else time
    if not isinstance(time, datetime) or time.utcoffset() is None:
        raise UsageError(f"{name} must be a time with a time zone, such as 2040-11-20T11:30:00Z.")
    return 1000 * int(time.replace(microsecond=0).timestamp()) + time.microsecond // 1000


def bearer(key: object) -> str:
    """The `Authorization` header. A file with a key ends with a newline, and no message shows the key."""
    if isinstance(key, str) and re.fullmatch("[!-~]+", key.strip()):
        return f"Bearer {key.strip()}"
    raise UsageError("The key is empty or has characters that no key has. Copy it again.")
