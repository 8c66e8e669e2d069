"""Pauses between the attempts of a call, and their limits: the call's time and the client's budget of retries."""

import random

from ._fate import Fate, Setback
from ._flow import Flow
from ._fork import LOCK
from ._limits import FIRST_PAUSE_SECONDS, LONGEST_PAUSE_SECONDS, MAX_QUEUED_SECONDS, RUSH_PART, SHEDDING_SECONDS
from ._monotonic import monotonic

# Not the shared generator, which a program may seed alike in all its processes.
jitter = random.SystemRandom().random


class SharedRetries:
    """The calls of a joined request pay for their next retries together, then for those after them, and so on.

    Alone, at most MAX_ATTEMPTS of them would have met a fault at once, and they would have reached a rate limit more slowly.
    """

    def __init__(self, flow: Flow) -> None:
        self._flow = flow
        self._paid = 0
        # Of their next backoff, so that they can share a request again.
        self.jitter = jitter()

    def try_spend(self, number: int) -> bool:
        with LOCK:
            if self._paid < number and self._flow.try_spend():
                self._paid += 1
            return self._paid >= number


class Pace:
    """The timing of one call."""

    def __init__(self, retry_for: float, flow: Flow, began: float) -> None:
        self._began, self._retry_for = began, retry_for
        self._last_start = self._began + retry_for
        self._longest = FIRST_PAUSE_SECONDS
        self.flow = flow
        self._shared: SharedRetries | None = None
        self._shared_retries = 0
        self.credit = MAX_QUEUED_SECONDS

    @property
    def left(self) -> float:
        """The seconds in which another attempt may start."""
        return self._last_start - monotonic()

    def extend(self, seconds: float) -> float:
        """Gives the call more time, from its credit. Returns how much."""
        granted = max(0, min(seconds, self.credit))
        self.credit -= granted
        self._last_start += granted
        return granted

    def displaced(self, fate: Fate) -> Setback | None:
        """The end of a new order that has waited too long in a rush. One that may have had an effect goes on, to find that out."""
        is_old = self.flow.rushed_at - self._began > max(self._retry_for / RUSH_PART, SHEDDING_SECONDS)
        return self.flow.refusal if is_old and not (fate.until_ms or fate.succeeded_at) else None

    def regroup(self, shared: SharedRetries | None, was_served: bool) -> None:
        """Each request that finds a node in trouble costs one retry, whatever its calls have paid before. `shared` is the request's."""
        if not (was_served and self._shared):
            self._shared, self._shared_retries = shared, 0

    def pause(self, wait: float, is_recheck: bool = False) -> float | None:
        """`wait` and a random time, so that requests that failed together return apart. None if time or budget are used up."""
        if is_burst := self.flow.is_burst:
            self.extend(self._retry_for - self.left)
        seconds = wait + self._longest * (self._shared.jitter if self._shared and not self._shared_retries else jitter())
        # Behind some proxies every refusal of a healthy cluster needs a recheck.
        if seconds >= self.left or not (is_recheck or is_burst or self._pay()):
            return None
        self._longest = min(2 * self._longest, LONGEST_PAUSE_SECONDS)
        return seconds

    def _pay(self) -> bool:
        if not self._shared:
            return self.flow.try_spend()
        self._shared_retries += 1
        return self._shared.try_spend(self._shared_retries)
