"""What calls do while the cluster sheds new orders."""

import asyncio
import threading
import time
from collections.abc import Callable

import pytest
from callers import Kind, Shop, after, both_clients, echo
from holdfast import UnavailableError
from holdfast._limits import MAX_ATTEMPTS, SHEDDING_SECONDS
from scripted import FILE, Exchange, Nodes, Step, as_result


def by_key(step: Callable[[str], str]) -> Step:
    def answer(exchange: Exchange) -> None:
        if exchange.items:
            exchange.answer({"status": 200, "json": {"results": [as_result(FILE["answers"][step(item.name)]) for item in exchange.items]}})
        else:
            exchange.act(step(exchange.whole.name))

    return answer


@both_clients
@pytest.mark.parametrize("joins", [True, False])
def test_a_rush_displaces_old_orders_without_open_attempts(nodes: Nodes, kind: Kind, joins: bool, monkeypatch: pytest.MonkeyPatch) -> None:
    async def run() -> None:
        shop = Shop(kind, node, join_calls=joins)
        shop.create("open")
        await shop.sent(1)
        shop.create("old")
        until = time.monotonic() + 2 * SHEDDING_SECONDS
        while time.monotonic() < until:
            shop.create("new")
            await asyncio.gather(shop.calls["new"], asyncio.sleep(0.05))
        shed.clear()
        with pytest.raises(UnavailableError) as caught:
            await shop.calls["old"]
        assert (caught.value.code, caught.value.retry_after) == ("overloaded", 0.1)
        await shop.calls["open"]

    monkeypatch.setattr("holdfast._join_queue.JoinQueue.least_joined", 1)
    shed = {"open", "old"}
    node = nodes.start("outcome unknown", by_key(lambda key: "shed" if key in shed else "held"))
    asyncio.run(run())


@both_clients
def test_a_burst_is_worked_off_beyond_its_time_and_its_budget(nodes: Nodes, kind: Kind) -> None:
    next_at, have_begun = 0.0, threading.Event()

    def slowly(_: str) -> str:
        nonlocal next_at
        if time.monotonic() < next_at:
            return "shed"
        next_at = time.monotonic() + 0.15
        return "held"

    def answer(exchange: Exchange) -> None:
        have_begun.wait(30)
        exchange.act(by_key(slowly))

    async def run() -> None:
        shop = Shop(kind, nodes.start(answer), retry_for=2, retry_burst=20, join_calls=False)
        shop.create(*range(16))
        await shop.sent(16)
        have_begun.set()
        await asyncio.gather(*shop.calls.values())

    asyncio.run(run())


@both_clients
def test_a_confirm_does_not_wait_for_the_turns_of_new_orders(nodes: Nodes, kind: Kind) -> None:
    async def run() -> None:
        shop = Shop(kind, nodes.start(*[after(answers)] * MAX_ATTEMPTS, echo), join_calls=False)
        shop.create(*range(MAX_ATTEMPTS))
        await shop.sent(MAX_ATTEMPTS)
        shop.start("o-1", lambda: shop.client.orders.confirm("o-1"))
        await asyncio.wait_for(shop.calls["o-1"], 10)
        answers.set()
        await shop.each_gets_its_own()

    answers = threading.Event()
    asyncio.run(run())
