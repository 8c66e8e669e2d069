"""One client as servers use it: in forked workers, in many event loops, with cancelled calls and in bursts."""

import asyncio
import json
import multiprocessing
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import httpx
import pytest
from holdfast import AsyncHoldfast, Holdfast, OutcomeUnknownError, RefusedError, UnavailableError, models
from holdfast._fork import LOCK
from scripted import FILE, ORDER, Exchange, Nodes

both_pools = pytest.mark.parametrize("is_given", [False, True])
both_clients = pytest.mark.parametrize("blocks", [True, False])


def kept_open(exchange: Exchange) -> None:
    """An order that names the client's end of the connection."""
    exchange.protocol_version, exchange.close_connection = "HTTP/1.1", False
    text = json.dumps(FILE["answers"]["order"]["json"] | {"port": exchange.client_address[1]})
    exchange.begin(200, {"content-length": str(len(text))}, text)


def port_in_child(holdfast: Holdfast) -> object:
    return in_child(lambda: holdfast.orders.create(**ORDER).raw["port"])


def in_child(work: Callable[[], object]) -> object:
    receiving, sending = multiprocessing.Pipe()
    child = multiprocessing.get_context("fork").Process(target=lambda: sending.send(work()))
    child.start()
    try:
        assert receiving.poll(20)
        return receiving.recv()
    finally:
        child.kill()
        child.join()


@both_pools
def test_a_forked_worker_leaves_the_connection_to_its_parent(nodes: Nodes, is_given: bool) -> None:
    http = nodes.enter_context(httpx.Client(trust_env=False)) if is_given else None
    with Holdfast(nodes.start(kept_open).url, http_client=http, attempt_timeout=5, retry_for=0) as holdfast:
        port = holdfast.orders.create(**ORDER).raw["port"]
        assert port_in_child(holdfast) != port
        assert holdfast.orders.create(**ORDER).raw["port"] == port


def test_a_forked_worker_inherits_no_lock_of_another_thread(nodes: Nodes) -> None:
    inside, forked = threading.Event(), threading.Event()

    def key() -> str:
        if not inside.is_set():
            with LOCK:
                inside.set()
                time.sleep(0.2)
            forked.wait(30)
        return "t"

    with Holdfast(nodes.start(kept_open).url, key=key) as holdfast, ThreadPoolExecutor() as threads:
        threads.submit(holdfast.orders.get, "o-1")
        inside.wait()
        assert port_in_child(holdfast)
        forked.set()


@both_pools
def test_each_call_may_have_a_new_event_loop(nodes: Nodes, is_given: bool) -> None:
    node, http = nodes.start(kept_open), httpx.AsyncClient(trust_env=False) if is_given else None
    holdfast = AsyncHoldfast(node.url, http_client=http, attempt_timeout=5, retry_for=0)
    assert [asyncio.run(holdfast.orders.create(**ORDER)).id for _ in range(4)] == ["o-1"] * 4
    assert len(node.seen) == 4 and len(holdfast._caller.sender.pools._pools) == 1


def test_an_application_may_start_and_end_with_its_client_again(nodes: Nodes) -> None:
    url = nodes.start(kept_open).url
    blocking, other = Holdfast(url, attempt_timeout=5, retry_for=0), AsyncHoldfast(url, attempt_timeout=5, retry_for=0)

    async def lifespans() -> None:
        for _ in range(2):
            async with other:
                assert len({(await other.orders.get("o-1")).raw["port"] for _ in range(2)}) == 1
            with pytest.raises(RuntimeError, match="is closed"):
                await other.orders.get("o-1")

    for _ in range(2):
        asyncio.run(lifespans())
        with blocking:
            assert len({blocking.orders.get("o-1").raw["port"] for _ in range(2)}) == 1


def test_a_forked_worker_with_a_loop_of_its_own_leaves_the_connection_to_its_parent(nodes: Nodes) -> None:
    holdfast = AsyncHoldfast(nodes.start(kept_open).url, attempt_timeout=5, retry_for=0)

    async def port() -> object:
        return (await holdfast.orders.create(**ORDER)).raw["port"]

    async def in_worker() -> object:
        async with holdfast:
            return await port()

    with asyncio.Runner() as parent:
        before = parent.run(port())
        assert in_child(lambda: asyncio.run(in_worker())) != before
        assert parent.run(port()) == before


def test_a_forked_worker_reads_a_refusal_while_a_thread_of_its_parent_reads_one(nodes: Nodes, monkeypatch: pytest.MonkeyPatch) -> None:
    inside, forked, read = threading.Event(), threading.Event(), models.Problem.from_json

    def slowly(raw: object) -> models.Problem:
        if not inside.is_set():
            inside.set()
            forked.wait(30)
        return read(raw)

    def refusal() -> object:
        return pytest.raises(RefusedError, holdfast.orders.create, **ORDER).value.code

    monkeypatch.setattr(models.Problem, "from_json", slowly)
    with Holdfast(nodes.start("sold out").url, attempt_timeout=5) as holdfast, ThreadPoolExecutor() as threads:
        in_parent = threads.submit(refusal)
        inside.wait()
        assert in_child(refusal) == "sold-out"
        forked.set()
        assert in_parent.result() == "sold-out"


def test_event_loops_in_several_threads_share_a_client(nodes: Nodes) -> None:
    holdfast = AsyncHoldfast(nodes.start(kept_open).url, key=lambda: asyncio.sleep(0.1, "t"), attempt_timeout=5, retry_for=0)
    with ThreadPoolExecutor(4) as threads:
        assert set(threads.map(lambda _: asyncio.run(holdfast.orders.create(**ORDER)).id, range(20))) == {"o-1"}


@both_pools
def test_a_call_that_is_cancelled_at_any_step_frees_its_turn_and_connection(
    nodes: Nodes, is_given: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("holdfast._async.pool.MAX_ATTEMPTS", 1)
    http = httpx.AsyncClient(trust_env=False, limits=httpx.Limits(max_connections=1)) if is_given else None

    async def run() -> None:
        async with AsyncHoldfast(nodes.start("order").url, http_client=http, attempt_timeout=5, retry_for=0) as holdfast:
            for steps in range(40):
                call = asyncio.create_task(holdfast.orders.get("o-1"))
                for _ in range(steps):
                    await asyncio.sleep(0)
                call.cancel()
                with suppress(asyncio.CancelledError):
                    await call
                assert (await holdfast.orders.get("o-1")).id == "o-1"

    asyncio.run(run())


@pytest.fixture
def one_turn(monkeypatch: pytest.MonkeyPatch) -> None:
    for kind in ("_sync", "_async"):
        monkeypatch.setattr(f"holdfast.{kind}.pool.MAX_ATTEMPTS", 1)


def burst(blocks: bool, url: str, calls: int, joins: bool = False) -> list[BaseException | None]:
    """The errors of so many orders at once, each with one attempt of a second."""

    async def run() -> list[BaseException | None]:
        async with AsyncHoldfast(url, attempt_timeout=1, retry_for=0, join_calls=joins) as holdfast:
            done, _ = await asyncio.wait([asyncio.create_task(holdfast.orders.create(**ORDER)) for _ in range(calls)])
            return [call.exception() for call in done]

    if not blocks:
        return asyncio.run(run())
    with Holdfast(url, attempt_timeout=1, retry_for=0, join_calls=joins) as holdfast, ThreadPoolExecutor(calls) as threads:
        return [call.exception() for call in [threads.submit(lambda: holdfast.orders.create(**ORDER)) for _ in range(calls)]]


@both_clients
@pytest.mark.usefixtures("one_turn")
def test_waiting_for_a_turn_shortens_no_attempt(nodes: Nodes, blocks: bool) -> None:
    def slow(exchange: Exchange) -> None:
        time.sleep(0.1)
        exchange.act("held")

    node = nodes.start(slow)
    assert burst(blocks, node.url, 13) == [None] * 13
    assert int(node.seen[-1].headers["apply-before"]) - int(node.seen[0].headers["apply-before"]) >= 1200


@both_clients
@pytest.mark.usefixtures("one_turn")
def test_a_call_that_gets_no_turn_in_time_has_done_nothing(nodes: Nodes, blocks: bool) -> None:
    node = nodes.start("hang")
    errors = [type(error) for error in burst(blocks, node.url, 10)]
    assert errors.count(OutcomeUnknownError) == len(node.seen) == 10 - errors.count(UnavailableError) < 5


@both_clients
@pytest.mark.usefixtures("one_turn")
def test_joined_calls_that_get_no_turn_in_time_have_done_nothing(nodes: Nodes, blocks: bool) -> None:
    node = nodes.start("hang")
    errors = [type(error) for error in burst(blocks, node.url, 10, joins=True)]
    assert errors.count(OutcomeUnknownError) == len(node.seen) == 10 - errors.count(UnavailableError) and len(node.sizes) < 3


@pytest.mark.usefixtures("one_turn")
def test_a_wait_for_a_place_takes_no_turn_from_orders(nodes: Nodes) -> None:
    def served_after_an_order(exchange: Exchange) -> None:
        holdfast.orders.create(**ORDER)
        exchange.act("served")

    with Holdfast(nodes.start("waiting", served_after_an_order, "held").url, retry_burst=0) as holdfast:
        assert holdfast.places.wait("p-1").status == "served"
