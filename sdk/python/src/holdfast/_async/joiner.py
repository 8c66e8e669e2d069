"""Sends the attempts of concurrent calls in one request. Each call then judges its own answer, and comes back for a retry."""

from .. import _async_io
from .._copies import was_delivered_once
from .._fate import Fate, Setback
from .._flow import traffic_of
from .._fork import LOCK
from .._join_queue import Call, Group, JoinQueue
from .._joined import Kind, split
from .._limits import MAX_JOINED_BYTES, MAX_QUEUED_SECONDS
from .._model import Model
from .._pace import Pace, SharedRetries
from .._reply import Fault, Reply
from .._request import Request
from .sender import NO_TURN, AsyncSender


class AsyncJoiner:
    def __init__(self, sender: AsyncSender) -> None:
        self._sender = sender

    async def attempt(
        self, kind: Kind, name: str, request: Request[Model], fate: Fate, pace: Pace
    ) -> tuple[Reply | Setback, SharedRetries | None] | None:
        """None if the call must ask alone."""
        if not (queue := self._sender.pools.current().queues.get(kind)):
            return None
        item = kind.item(name, request.body)
        if len(item) > MAX_JOINED_BYTES or self._sender.key.shared_headers is None or not self._sender.api.urls:
            return None
        signal = _async_io.Signal()
        call = Call(item, fate, pace, signal)
        try:
            queue.enter(call)
            while not call.is_over:
                step = queue.next_step(call)
                if not isinstance(step, Group):
                    await signal.wait(step)
                elif len(step.calls) >= queue.least_joined:
                    await _async_io.detach(self._serve, kind, queue, step)
                else:
                    try:
                        return await self._sender.in_turn(request, [fate], pace), None
                    finally:
                        queue.finish(step)
        except BaseException:
            queue.leave(call)
            raise
        return (call.outcome, call.retries) if call.outcome else None

    async def _serve(self, kind: Kind, queue: JoinQueue, group: Group) -> None:
        """An exception here, such as a server's time-out, belongs to the thread that sends. The other calls then ask alone."""
        outcome: Setback | None = None
        try:
            turns = self._sender.pools.current().turns[traffic_of(kind.operation)]
            # `_send` ends each call that is out of time. A retry must not end the wait of the others.
            if not await turns.take(max(self._sender.retry_for, self._sender.attempt_timeout) + MAX_QUEUED_SECONDS):
                outcome = NO_TURN
                return
            try:
                outcome = await self._send(kind, queue, group)
            finally:
                turns.release()
        finally:
            for call in group.calls:
                call.end(outcome)
            queue.finish(group)

    async def _send(self, kind: Kind, queue: JoinQueue, group: Group) -> Setback | None:
        """Returns the outcome of the calls that got none of their own."""
        sender, node = self._sender, self._sender.api.current()
        retries = SharedRetries(group.calls[0].pace.flow)
        for call in group.calls:
            call.retries = retries
            if end := sender.overdue(call.pace, call.fate, call.began):
                call.end(end)
        if (headers := sender.key.shared_headers) is None or all(call.is_over for call in group.calls):
            return None
        if sender.clock.is_stale and (setback := await sender.learn_time(node)):
            return setback
        # In one step: a call that is cancelled before it is left out, and the fate of one that is cancelled later is remembered.
        with LOCK:
            calls, until_ms = [call for call in group.calls if not call.is_over], sender.deadline_ms()
            for call in calls:
                call.fate.note(until_ms)
        if not calls:
            return None
        request = kind.request(call.item for call in calls)
        reply = await sender.send(node, request, request.headers | headers | {"apply-before": str(until_ms)})
        if isinstance(reply, Fault):
            if not reply.maybe_sent:
                _withdraw(calls, until_ms)
            return Setback.of_fault(reply, node)
        reply.until_ms = until_ms
        if (replies := split(reply, len(calls))) is None:
            # A proxy that refuses the request may have given a copy to a newer node.
            if 400 <= reply.status < 500 and was_delivered_once(reply):
                _withdraw(calls, until_ms)
            queue.pause()
            return None
        sender.note_served(request, min(replies, key=lambda each: each.status))
        if reply.is_success and (failed := [each for each in replies if each.status >= 500]):
            sender.note_failed(request, node, failed)
        # Not under the lock, at which all the woken threads would line up.
        for call, own in zip(calls, replies, strict=True):
            call.end(own)
        return None


def _withdraw(calls: list[Call], until_ms: int) -> None:
    for call in calls:
        call.fate.withdraw(until_ms)
