"""The names of the seats in a map."""

from base64 import b64decode

from ._errors import ProtocolError, UsageError
from .models import Plan, SeatMap


def free_seats(plan: Plan, seat_map: SeatMap) -> list[str]:
    """The full names of the seats that are free for the map's journey, in the order of the plan."""
    return _named(plan, seat_map, seat_map.free)


def blocked_seats(plan: Plan, seat_map: SeatMap) -> list[str]:
    """The full names of the blocked seats, in the order of the plan. The map must have been read with `blocked=True`."""
    if seat_map.blocked is None:
        raise UsageError("Read the map with blocked=True.")
    return _named(plan, seat_map, seat_map.blocked)


def _named(plan: Plan, seat_map: SeatMap, text: str) -> list[str]:
    if plan.id != seat_map.plan:
        raise UsageError(f"The map is of the plan {seat_map.plan}, not of {plan.id}.")
    names = [f"{row.name}-{seat}" for row in plan.rows for seat in row.seats]
    try:
        bits = b64decode(text, validate=True)
    except ValueError:
        bits = b""
    if len(bits) != (len(names) + 7) // 8:
        raise ProtocolError("the map does not have a bit for each seat of its plan")
    return [name for seat, name in enumerate(names) if bits[seat >> 3] >> (seat & 7) & 1]
