"""When calls join, which the scenarios leave to each client: slots, limits, tokens, the option, and calls that leave."""

import asyncio
import signal
import threading
import time
from functools import partial
from typing import Any

import httpx
import pytest
from callers import Kind, Shop, after, both_clients, echo
from holdfast import (
    AsyncHoldfast,
    Holdfast,
    HoldfastError,
    OutcomeUnknownError,
    RefusedError,
    UsageError,
    sign_buyer_token,
)
from holdfast._joined import is_plain_confirm
from scripted import ORDER, Exchange, Nodes

SHOP_KEY = "shop.1.secret"


@both_clients
@pytest.mark.usefixtures("lasting_slots")
def test_two_calls_go_at_once_and_the_others_together_while_confirms_have_their_own_slots(nodes: Nodes, kind: Kind) -> None:
    async def run() -> None:
        shop = Shop(kind, node, key=SHOP_KEY)
        await shop.fill_slots()
        shop.create(*range(20))
        await shop.waiting(20)
        shop.start("o-1", lambda: shop.client.orders.confirm("o-1"))
        await shop.calls["o-1"]
        answers.set()
        await shop.each_gets_its_own()

    node = nodes.start(after(answers := threading.Event()), after(answers), echo)
    asyncio.run(run())
    assert node.sizes == [1, 1, 1, 20] and [seen.is_joined for seen in node.seen] == [False] * 3 + [True] * 20
    assert {seen.headers["authorization"] for seen in node.seen} == {f"Bearer {SHOP_KEY}"}


@both_clients
def test_a_hung_request_frees_its_slot(nodes: Nodes, kind: Kind) -> None:
    async def run() -> None:
        shop, began = Shop(kind, node), time.monotonic()
        await shop.fill_slots()
        shop.create("third")
        await asyncio.wait_for(shop.calls["third"], 10)
        assert time.monotonic() - began >= 0.1 and not shop.calls["first"].done()
        answers.set()
        await shop.each_gets_its_own()

    node = nodes.start(after(answers := threading.Event()), after(answers), echo)
    asyncio.run(run())


@both_clients
@pytest.mark.usefixtures("lasting_slots")
@pytest.mark.parametrize(("calls", "padding", "full"), [(300, 0, 256), (8, 10_000, 6)])
def test_a_full_request_needs_no_slot(nodes: Nodes, kind: Kind, calls: int, padding: int, full: int) -> None:
    async def run() -> None:
        shop = Shop(kind, node)
        await shop.fill_slots()
        shop.create(*range(calls), metadata={"padding": "x" * padding})
        await shop.sent(2 + full)
        await shop.waiting(calls - full)
        answers.set()
        await shop.each_gets_its_own()

    node = nodes.start(after(answers := threading.Event()))
    asyncio.run(run())
    assert node.sizes == [1, 1, full, calls - full] and all(int(seen.headers["content-length"]) <= 64 << 10 for seen in node.seen)


@both_clients
@pytest.mark.usefixtures("lasting_slots")
@pytest.mark.parametrize("reason", ["option", "token", "token of a function", "http_client", "replaces", "house", "size"])
def test_some_calls_never_wait_or_join(nodes: Nodes, kind: Kind, reason: str) -> None:
    token = sign_buyer_token(SHOP_KEY, buyer="ann")
    http = (httpx.Client if kind is Holdfast else httpx.AsyncClient)(trust_env=False)
    settings: Any = {"option": {"join_calls": False}, "token": {"key": token}, "token of a function": {"key": lambda: token}}
    settings["http_client"] = {"http_client": http}
    fields: Any = {"replaces": {"replaces": "o-0"}, "house": {"house": True}, "size": {"metadata": {"padding": "x" * 62_000}}}

    async def run() -> None:
        shop = Shop(kind, node, **settings.get(reason, {}))
        await shop.fill_slots()
        shop.create(*range(4), **fields.get(reason, {}))
        await shop.sent(6)
        answers.set()
        await shop.each_gets_its_own()

    node = nodes.start(after(answers := threading.Event()))
    asyncio.run(run())
    assert not any(seen.is_joined for seen in node.seen)


@both_clients
@pytest.mark.usefixtures("lasting_slots")
@pytest.mark.parametrize("setback", ["lose", "no leader", "limited for 300 ms"])
def test_a_failed_request_costs_one_retry(nodes: Nodes, kind: Kind, setback: str) -> None:
    async def run() -> None:
        shop = Shop(kind, node, retry_burst=1)
        await shop.fill_slots()
        shop.create(*range(20))
        await shop.waiting(20)
        answers.set()
        await shop.each_gets_its_own()

    node = nodes.start(after(answers := threading.Event()), after(answers), setback, echo)
    asyncio.run(run())
    assert node.sizes[:3] == [1, 1, 20] and sum(node.sizes[3:]) == 20


@both_clients
@pytest.mark.usefixtures("lasting_slots")
def test_requests_that_meet_a_rate_limit_together_cost_one_retry(nodes: Nodes, kind: Kind) -> None:
    def limited(exchange: Exchange) -> None:
        have_arrived.wait(30)
        exchange.act("limited for 300 ms")

    async def run() -> None:
        shop = Shop(kind, node, retry_burst=1)
        await shop.fill_slots()
        shop.create(*range(12), metadata={"padding": "x" * 10_000})
        await shop.sent(8)
        await shop.waiting(6)
        answers.set()
        await shop.sent(14)
        have_arrived.set()
        await shop.each_gets_its_own()

    answers, have_arrived = threading.Event(), threading.Event()
    node = nodes.start(after(answers), after(answers), limited, limited, echo)
    asyncio.run(run())
    assert node.sizes[:4] == [1, 1, 6, 6] and sum(node.sizes[4:]) == 12


@both_clients
@pytest.mark.usefixtures("lasting_slots")
@pytest.mark.parametrize(("setback", "retry_burst"), [("limited for 300 ms", 2), ("no leader", 4)])
def test_retries_join_and_pay_for_each_request_to_a_node_in_trouble(nodes: Nodes, kind: Kind, setback: str, retry_burst: int) -> None:
    def second(exchange: Exchange) -> None:
        have_regrouped.wait(30)
        exchange.act(setback)

    async def run() -> None:
        shop = Shop(kind, node, retry_burst=retry_burst)
        await shop.fill_slots()
        shop.create(*range(20))
        await shop.waiting(20)
        answers.set()
        await shop.sent(24)
        await shop.waiting(18)
        have_regrouped.set()
        await shop.each_gets_its_own()

    answers, have_regrouped = threading.Event(), threading.Event()
    node = nodes.start(after(answers), after(answers), setback, second, second, second, echo)
    asyncio.run(run())
    assert node.sizes[:5] == [1, 1, 20, 1, 1] and 18 in node.sizes


def test_a_confirm_with_amounts_is_joined_unless_they_could_spoil_the_request() -> None:
    line = {"sku": "a", "quantity": 2, "amount": 900}
    spoiled = [[line | {"amount": 9.5}], [line | {"quantity": 0}], [line | {"seats": []}], [{"sku": "a"}], [line] * 17, None]
    joined = [is_plain_confirm({"paid": {"amount": 1800, "lines": lines}}) for lines in [[], [line, line], *spoiled]]
    assert joined == [True, True] + [False] * len(spoiled)


@both_clients
@pytest.mark.usefixtures("lasting_slots")
def test_a_confirm_with_an_overlong_id_goes_alone(nodes: Nodes, kind: Kind) -> None:
    async def run() -> None:
        shop = Shop(kind, node)
        for count, name in enumerate(["a", "b", "x" * 256], 1):
            shop.start(name, partial(shop.client.orders.confirm, name))
            await shop.sent(count)
        answers.set()
        await shop.each_gets_its_own()

    node = nodes.start(after(answers := threading.Event()))
    asyncio.run(run())
    assert not any(seen.is_joined for seen in node.seen)


@both_clients
@pytest.mark.usefixtures("lasting_slots")
def test_calls_join_again_some_time_after_an_old_node_has_refused(nodes: Nodes, kind: Kind, monkeypatch: pytest.MonkeyPatch) -> None:
    async def run() -> None:
        shop = Shop(kind, node)
        for number in (1, 2):
            answers.clear()
            await shop.fill_slots()
            shop.create(f"a{number}", f"b{number}")
            await shop.waiting(2)
            answers.set()
            await shop.each_gets_its_own()
            await asyncio.sleep(0.2)

    monkeypatch.setattr("holdfast._join_queue.JOIN_PAUSE_SECONDS", 0.1)
    node = nodes.start(after(answers := threading.Event()), after(answers), lambda exchange: exchange.begin(405, {}, ""), after(answers))
    asyncio.run(run())
    assert node.sizes == [1, 1, 2, 1, 1, 1, 1, 2]


@pytest.mark.usefixtures("lasting_slots")
@pytest.mark.parametrize("steps", range(8))
def test_the_call_that_would_send_the_request_may_be_cancelled_at_any_step(nodes: Nodes, steps: int) -> None:
    async def run() -> None:
        shop = Shop(AsyncHoldfast, node, retry_burst=0)
        await shop.fill_slots()
        shop.create("early", "late", "a", "b")
        await shop.waiting(4)
        shop.calls.pop("early").cancel()
        await shop.waiting(3)
        shop.calls.pop("first").cancel()
        for _ in range(steps):
            await asyncio.sleep(0)
        shop.calls.pop("late").cancel()
        await asyncio.wait_for(asyncio.gather(shop.calls["a"], shop.calls["b"]), 10)
        answers.set()
        await shop.each_gets_its_own()
        # The refusal is final only if the cancelled call was not sent.
        was_sent = "late" in [seen.name for seen in node.seen]
        with pytest.raises(HoldfastError) as caught:
            shop.create("late")
            await shop.calls["late"]
        assert isinstance(caught.value, OutcomeUnknownError) == was_sent

    node = nodes.start(after(answers := threading.Event()), after(answers), echo, "sold out, early")
    asyncio.run(run())
    assert "early" not in [seen.name for seen in node.seen]


@pytest.mark.usefixtures("lasting_slots")
@pytest.mark.parametrize("error", [KeyboardInterrupt, LookupError])
def test_only_the_thread_that_sends_gets_its_interruption_and_the_other_calls_need_no_retry(nodes: Nodes, error: type[Exception]) -> None:
    def time_limit(*_: object) -> None:
        raise error

    def interrupt(exchange: Exchange) -> None:
        signal.pthread_kill(threading.main_thread().ident or 0, signal.SIGINT)
        exchange.act("hang")

    async def behind_the_main_thread() -> None:
        await shop.fill_slots()
        slots_are_full.set()
        await shop.waiting(1)
        shop.create("a", "b")
        await shop.waiting(3)
        answers.set()
        await shop.each_gets_its_own()

    slots_are_full = threading.Event()
    node = nodes.start(after(answers := threading.Event()), after(answers), interrupt, echo)
    shop = Shop(Holdfast, node, retry_burst=0)
    before = signal.signal(signal.SIGINT, time_limit)
    nodes.callback(signal.signal, signal.SIGINT, before)
    others = shop.threads.submit(asyncio.run, behind_the_main_thread())
    assert slots_are_full.wait(30)
    pytest.raises(error, shop.client.orders.create, **ORDER)
    others.result(30)
    assert node.sizes == [1, 1, 3, 1, 1]


@both_clients
@pytest.mark.usefixtures("lasting_slots")
def test_a_dropped_order_is_refused_at_once_and_without_a_refund_alone_and_joined(nodes: Nodes, kind: Kind) -> None:
    def dropped(exchange: Exchange) -> None:
        answers.wait(30)
        problem = {"type": "urn:holdfast:problem:order-dropped", "status": 410}
        results = [{"problem": problem} for _ in exchange.items]
        exchange.answer({"status": 200, "json": {"results": results}} if results else {"status": 410, "json": problem})

    async def run() -> None:
        shop = Shop(kind, node, key=SHOP_KEY)
        for count, name in enumerate("abcd", 1):
            shop.start(name, partial(shop.client.orders.confirm, name))
            await (shop.sent(count) if count <= 2 else shop.waiting(count - 2))
        answers.set()
        for error in await asyncio.gather(*shop.calls.values(), return_exceptions=True):
            assert isinstance(error, RefusedError) and error.code == "order-dropped" and not error.refund_required

    answers, node = threading.Event(), nodes.start(dropped)
    asyncio.run(run())
    assert node.sizes == [1, 1, 2]


@both_clients
@pytest.mark.usefixtures("lasting_slots")
def test_closing_tells_each_call_whether_it_was_sent(nodes: Nodes, kind: Kind) -> None:
    async def run() -> None:
        shop = Shop(kind, nodes.start("hang"))
        await shop.fill_slots()
        shop.create("a", "b")
        await shop.waiting(2)
        shop.client.close() if isinstance(shop.client, Holdfast) else await shop.client.aclose()
        first, second, *waiting = await asyncio.gather(*shop.calls.values(), return_exceptions=True)
        assert isinstance(first, OutcomeUnknownError) and first.idempotency_key == "first" and isinstance(second, OutcomeUnknownError)
        assert [str(error) for error in waiting] == ["Nothing was done: the client was closed"] * 2
        shop.create("late")
        with pytest.raises(RuntimeError, match="is closed") as caught:
            await shop.calls["late"]
        assert isinstance(caught.value, UsageError) and len(shop.node.seen) == 2

    asyncio.run(run())
