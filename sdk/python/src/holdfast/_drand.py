"""Rounds of drand's network quicknet as the beacon of a draw. A node checks the number of a round, but takes `drand` as free text."""

import re

from ._checks import unix_ms
from .params import SetLine

SHORTHAND = "drand"
ROUND = re.compile("drand:quicknet:[0-9]+")
FIRST_ROUND_MS = 1_692_803_367_000
PERIOD_MS = 3_000
# The time to publish the frozen board.
MARGIN_MS = 600_000


def needs_round(line: SetLine) -> bool:
    """Whether the settings name drand, and lack the format that makes a node check its number."""
    beacon = str(line.get("beacon"))
    return bool(line.get("draw_at") and not line.get("beacon_format") and (beacon == SHORTHAND or ROUND.fullmatch(beacon)))


def with_round(line: SetLine) -> SetLine:
    """With that format. The word becomes the first round that is at least ten minutes after the draw."""
    wait_ms = unix_ms("draw_at", line.get("draw_at")) + MARGIN_MS - FIRST_ROUND_MS
    number = 1 + max(0, (wait_ms + PERIOD_MS - 1) // PERIOD_MS)
    beacon = line.get("beacon")
    return {**line, "beacon": f"drand:quicknet:{number}" if beacon == SHORTHAND else beacon, "beacon_format": "hex:96"}
