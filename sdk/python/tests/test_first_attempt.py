"""A joined first attempt has no fate, pace or trace. Whatever gets them later must find them as if they had been there."""

import asyncio
import gc
import threading
from collections.abc import Callable
from functools import partial
from typing import Any

import pytest
from callers import Kind, Shop, after, both_clients, echo
from holdfast import AsyncHoldfast, Holdfast, OutcomeUnknownError, ProtocolError, RefusedError, UnavailableError, UsageError, models
from holdfast._fate import Fate
from holdfast._limits import SHEDDING_SECONDS
from holdfast._pace import Pace
from scripted import FILE, ORDER, Exchange, Nodes, Step

pytestmark = pytest.mark.usefixtures("lasting_slots")


class Queued(Shop):
    """The calls `a` and `b` share the third request. `a` sends it, and `b` only waits. `steps` answer that request and later ones."""

    def __init__(self, kind: Kind, nodes: Nodes, *steps: Step, **settings: Any) -> None:
        self.slots = threading.Event()
        nodes.callback(self.slots.set)
        super().__init__(kind, nodes.start(after(self.slots), after(self.slots), *steps), **settings)

    async def queue(self, **fields: Any) -> None:
        await self.fill_slots()
        order: Any = ORDER | fields
        for number, key in enumerate("ab", 1):
            self.start(key, partial(self.client.orders.create, **order, idempotency_key=key))
            await self.waiting(number)

    async def send(self) -> None:
        await self.queue()
        self.slots.set()
        await self.sent(4)
        await asyncio.gather(self.calls["first"], self.calls["second"])

    async def error(self, name: str) -> Any:
        (result,) = await asyncio.gather(self.calls[name], return_exceptions=True)
        return result

    async def again(self, key: str) -> Any:
        self.start("again", lambda: self.client.orders.create(**ORDER, idempotency_key=key))
        return await self.error("again")

    @property
    def deadline_ms(self) -> int:
        return int(self.node.seen[3].headers["apply-before"])

    @property
    def remembered(self) -> list[str]:
        fates = self.client._caller._fates
        return sorted(identity.split()[-1] for identity in [*fates._first, *fates._known])


def once(event: threading.Event, step: Step) -> Callable[[Exchange], None]:
    return lambda exchange: exchange.act(step) if event.wait(30) else None


def count(kind: type) -> int:
    gc.collect()
    return sum(type(each) is kind for each in gc.get_objects())


@both_clients
def test_waiting_calls_have_no_fate_or_pace_and_successes_leave_nothing(nodes: Nodes, kind: Kind) -> None:
    async def run() -> None:
        shop = Queued(kind, nodes, echo)
        await shop.fill_slots()
        before = count(Fate), count(Pace)
        shop.create(*range(20))
        await shop.waiting(20)
        assert (count(Fate), count(Pace)) <= before
        shop.slots.set()
        await shop.each_gets_its_own()
        assert shop.remembered == []

    asyncio.run(run())


def test_tasks_that_call_in_one_turn_of_the_loop_share_a_request(nodes: Nodes) -> None:
    async def run() -> None:
        shop = Shop(AsyncHoldfast, node)
        shop.create(*range(5))
        await shop.each_gets_its_own()

    node = nodes.start(echo)
    asyncio.run(run())
    assert node.sizes == [5]


@both_clients
def test_a_lost_attempt_stays_open_with_its_deadline(nodes: Nodes, kind: Kind) -> None:
    async def run() -> None:
        shop = Queued(kind, nodes, "lose", retry_burst=0)
        await shop.send()
        error = await shop.error("b")
        assert isinstance(error, OutcomeUnknownError) and (error.idempotency_key, error.until_ms) == ("b", shop.deadline_ms)
        await shop.error("a")
        assert shop.remembered == ["a", "b"]

    asyncio.run(run())


@both_clients
@pytest.mark.parametrize(("answer", "kind_of_error"), [("sold out", RefusedError), ("order of bob", ProtocolError)])
def test_its_answer_is_judged_once_and_has_the_request_id(nodes: Nodes, kind: Kind, answer: str, kind_of_error: type) -> None:
    def with_id(exchange: Exchange) -> None:
        given = FILE["answers"][answer]
        result = {"order" if given["status"] < 300 else "problem": given["json"]}
        exchange.answer({"status": 200, "headers": {"x-request-id": "r-1"}, "json": {"results": [result] * 2}})

    async def run() -> None:
        shop = Queued(kind, nodes, with_id)
        await shop.send()
        error = await shop.error("b")
        assert type(error) is kind_of_error and getattr(error, "request_id", None) == "r-1" and shop.node.sizes == [1, 1, 2]

    asyncio.run(run())


@both_clients
@pytest.mark.parametrize("first", ["in flight", "cancelled", "succeeded"])
def test_a_second_call_with_the_key_reports_no_refusal_that_the_first_may_contradict(nodes: Nodes, kind: Kind, first: str) -> None:
    if first == "cancelled" and kind is Holdfast:
        pytest.skip("A thread cannot be cancelled.")
    refusal = "sold out, before the order" if first == "succeeded" else "sold out, early"

    async def run() -> None:
        shop = Queued(kind, nodes, once(answers, "held"), refusal, retry_burst=0)
        await shop.send()
        if first == "cancelled":
            shop.calls["b"].cancel()
        if first == "succeeded":
            answers.set()
        if first != "in flight":
            await shop.error("b")
        error = await shop.again("b")
        assert isinstance(error, OutcomeUnknownError) and error.until_ms == (None if first == "succeeded" else shop.deadline_ms)
        assert isinstance(await shop.again("another"), RefusedError)
        answers.set()
        await asyncio.gather(*shop.calls.values(), return_exceptions=True)
        assert shop.remembered == (["b"] if first == "cancelled" else [])

    answers = threading.Event()
    asyncio.run(run())


@both_clients
def test_a_batch_with_the_key_of_a_waiting_call_learns_of_its_later_attempt(nodes: Nodes, kind: Kind) -> None:
    def refuse(exchange: Exchange) -> None:
        problem = FILE["answers"]["sold out"]["json"] | {"stamp_ms": 1}
        exchange.answer({"status": 200, "json": {"results": [{"problem": problem}]}})

    async def run() -> None:
        shop = Queued(kind, nodes, once(refusal, refuse), once(answers, echo), retry_burst=0)
        await shop.queue()
        shop.start("batch", lambda: shop.client.orders.create_many([{"buyer": "ann", "lines": ORDER["lines"], "idempotency_key": "b"}]))
        await shop.sent(3)
        shop.slots.set()
        await shop.sent(5)
        refusal.set()
        assert [type(each) for each in await shop.calls["batch"]] == [OutcomeUnknownError]
        answers.set()
        assert (await shop.calls["b"]).id == "b"

    refusal, answers = threading.Event(), threading.Event()
    asyncio.run(run())


def test_a_call_that_is_cancelled_in_the_queue_leaves_nothing(nodes: Nodes) -> None:
    async def run() -> None:
        shop = Queued(AsyncHoldfast, nodes, "sold out, early", retry_burst=0)
        await shop.queue()
        shop.calls["b"].cancel()
        await shop.waiting(1)
        assert "b" not in shop.remembered
        shop.slots.set()
        assert isinstance(await shop.again("b"), RefusedError)

    asyncio.run(run())


@both_clients
def test_the_time_for_retries_counts_from_the_call_and_not_from_its_failure(nodes: Nodes, kind: Kind) -> None:
    async def run() -> None:
        shop = Queued(kind, nodes, once(failure, "no leader"), echo, retry_for=1)
        await shop.send()
        await asyncio.sleep(1.1)
        failure.set()
        assert isinstance(await shop.error("b"), UnavailableError) and shop.node.sizes == [1, 1, 2]

    failure = threading.Event()
    asyncio.run(run())


@both_clients
@pytest.mark.parametrize("seconds", [1.1, SHEDDING_SECONDS + 0.1])
def test_the_wait_behind_served_calls_does_not_count(nodes: Nodes, kind: Kind, seconds: float) -> None:
    async def run() -> None:
        shop = Queued(kind, nodes, "no leader", echo, retry_for=1)
        await shop.queue()
        await asyncio.sleep(seconds)
        shop.slots.set()
        await shop.each_gets_its_own()

    asyncio.run(run())


@both_clients
def test_closing_ends_an_attempt_in_flight_as_unknown(nodes: Nodes, kind: Kind) -> None:
    async def run() -> None:
        shop = Queued(kind, nodes, "hang")
        await shop.send()
        shop.client.close() if isinstance(shop.client, Holdfast) else await shop.client.aclose()
        error = await shop.error("b")
        assert isinstance(error, OutcomeUnknownError) and error.until_ms == shop.deadline_ms

    asyncio.run(run())


@both_clients
@pytest.mark.parametrize("steps", [["replayed"], ["lose", "replayed"]])
def test_lines_that_the_caller_changes_meanwhile_change_nothing(nodes: Nodes, kind: Kind, steps: list[str]) -> None:
    async def run() -> None:
        shop, lines = Queued(kind, nodes, *steps), [{"sku": "tee", "quantity": 1}]
        await shop.queue(lines=lines)
        lines[0]["sku"] = "cap"
        shop.slots.set()
        order = await shop.calls["b"]
        assert order.replayed and order.lines == [models.Line(sku="tee", quantity=1)]
        assert all(seen.body == ORDER for seen in shop.node.seen)
        await shop.calls["a"]

    asyncio.run(run())


def test_a_body_that_contains_itself_is_a_usage_error(nodes: Nodes) -> None:
    metadata: dict[str, Any] = {}
    metadata["self"] = metadata
    with Holdfast(nodes.down()) as client, pytest.raises(UsageError):
        client.orders.create(buyer="ann", lines=ORDER["lines"], metadata=metadata)
