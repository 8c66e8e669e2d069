"""The scenarios that the clients of all languages pass, with both clients of this package. sdk/README.md describes their file."""

import asyncio
import inspect
import json
import keyword
import threading
import time
from collections.abc import AsyncIterable, Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from itertools import islice
from typing import Any

import pytest
from holdfast import (
    AsyncHoldfast,
    Holdfast,
    HoldfastError,
    OutcomeUnknownError,
    Part,
    ProtocolError,
    RefusedError,
    UnavailableError,
    UsageError,
    blocked_seats,
    free_seats,
)
from holdfast._join_queue import JoinQueue
from holdfast.models import RefundRecord
from scripted import FILE, NOW_MS, ORDER, Exchange, Nodes, Seen, as_result

Client = Holdfast | AsyncHoldfast

CALLS: dict[str, Callable[[Client, Any], Any]] = {
    "place": lambda client, call: client.orders.create(**order(call), idempotency_key=call["key"]),
    "place_many": lambda client, call: client.orders.create_many(order(call) | {"idempotency_key": key} for key in call["keys"]),
    "confirm": lambda client, call: client.orders.confirm(call["id"], payment=call["payment"], **call.get("with", {})),
    "extend_until": lambda client, call: client.orders.extend(call["id"], until=call["until"]),
    "release": lambda client, call: client.orders.release(call["id"]),
    "cancel": lambda client, call: client.orders.cancel(call["id"]),
    "extend": lambda client, call: client.orders.extend(call["id"]),
    "cancel_units": lambda client, call: client.orders.cancel_units(call["id"], ORDER["lines"], idempotency_key=call["key"]),
    "cancel_any_age": lambda client, call: client.orders.cancel(call["id"], any_age=True),
    "cancel_units_any_age": lambda client, call: client.orders.cancel_units(
        call["id"], ORDER["lines"], idempotency_key=call["key"], any_age=True
    ),
    "write_off": lambda client, call: client.orders.cancel(call["id"], restock=False),
    "write_off_units": lambda client, call: client.orders.cancel_units(
        call["id"], ORDER["lines"], idempotency_key=call["key"], any_age=True, restock=False
    ),
    "get": lambda client, call: client.orders.get(call["id"]),
    "adjust": lambda client, call: client.skus.adjust(call["sku"], **call["adjustment"], idempotency_key=call["key"]),
    "remove_plan": lambda client, call: client.plans.remove(call["id"], forget_names=call.get("forget_names")),
    "retire": lambda client, call: client.skus.retire(call["sku"]),
    "erase": lambda client, call: client.erase_buyer(buyer=call["buyer"]),
    "create_sku": lambda client, call: client.skus.create(sku=call["sku"], stock=1),
    "availability": lambda client, call: client.skus.availability(call["sku"], consistency="linearizable"),
    "place_line": lambda client, call: client.orders.create(buyer="ann", lines=[spelled(call["line"])], idempotency_key=call["key"]),
    "cancel_line": lambda client, call: client.orders.cancel_units(call["id"], [call["line"]], idempotency_key=call["key"]),
    "add_plan": lambda client, call: client.plans.add(rows=call["rows"]),
    "seats": lambda client, call: client.skus.map(call["sku"], **journey(call), blocked=True, consistency="local"),
    "journey": lambda client, call: client.skus.availability(call["sku"], **journey(call), consistency="local"),
    "block": lambda client, call: client.skus.adjust(call["sku"], block=call["seats"], reason="press", idempotency_key=call["key"]),
    "join": lambda client, call: client.lines.join(call["sku"], buyer="ann"),
    "wait": lambda client, call: client.places.wait(call["id"]),
    "list": lambda client, call: client.orders.list(buyer=call["buyer"]),
    "events": lambda client, call: client.events(from_=call["from"]) if "from" in call else client.events(),
}


@pytest.mark.parametrize("way", ["alone", "joined"])
@pytest.mark.parametrize("kind", [Holdfast, AsyncHoldfast])
@pytest.mark.parametrize("scenario", FILE["scenarios"] + FILE["sdk_scenarios"], ids=lambda scenario: scenario["name"])
def test_scenario(scenario: Any, kind: type[Client], way: str, nodes: Nodes, monkeypatch: pytest.MonkeyPatch) -> None:
    if way == "joined":
        scenario = scenario | scenario.get("joined", {})
        gather(monkeypatch, 1)
    started = [None if steps == "down" else nodes.start(*steps, time=scenario.get("time", "time")) for steps in scenario["nodes"]]
    urls = [node.url if node else nodes.down() for node in started]
    attempt_ms = scenario.get("settings", {}).get("attempt_timeout_ms", 5000)
    asyncio.run(make_calls(client_for(scenario, kind, urls), scenario["calls"]))
    for node, expected in zip(started, scenario["requests"], strict=True):
        seen = [told(each, node.seen[0], attempt_ms) for each in node.seen] if node else []
        assert (len(seen) if isinstance(expected, int) else cut(seen, expected)) == expected
    # A node that is down takes the first attempt.
    if (first := started[0]) and first.seen:
        assert first.seen[0].is_joined == (way == "joined" and is_joinable(scenario["calls"][0]))


# A thread cannot be cancelled.
JOINED = [
    pytest.param(scenario, kind, id=f"{scenario['name']}-{kind.__name__}")
    for scenario in FILE["joined_scenarios"]
    for kind in (Holdfast, AsyncHoldfast)
    if kind is AsyncHoldfast or not any(call.get("cancel") for call in scenario["together"])
]


@pytest.mark.parametrize(("scenario", "kind"), JOINED)
def test_joined_scenario(scenario: Any, kind: type[Client], nodes: Nodes, monkeypatch: pytest.MonkeyPatch) -> None:
    steps, may_answer = {name: list(own) for name, own in scenario["steps"].items()}, threading.Event()

    def next_answer(seen: Seen) -> Any:
        own = steps[seen.name]
        answer = FILE["answers"][own.pop(0) if len(own) > 1 else own[0]]
        return answer | {"json": answer["json"] | {"id": seen.name}} if answer["status"] < 300 else answer

    def by_name(exchange: Exchange, headers: dict[str, str], lacks: int = 0) -> None:
        if not exchange.items:
            return exchange.answer(next_answer(exchange.whole))
        results = [as_result(next_answer(item)) for item in exchange.items]
        exchange.begin(200, {"holdfast-stamp": "1600000"} | headers, json.dumps({"results": results[: len(results) - lacks]}))

    def first(exchange: Exchange) -> None:
        assert may_answer.wait(30)
        if (whole := scenario.get("whole")) in (None, "short"):
            by_name(exchange, scenario.get("headers", {}), lacks=whole == "short")
        else:
            exchange.items = ()
            exchange.act(whole)

    async def run() -> None:
        client = client_for(scenario, kind, [node.url])
        asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(len(scenario["together"])))
        tasks = [(call, asyncio.create_task(check(client, call))) for call in scenario["together"]]
        while not node.seen and not any(task.done() for _, task in tasks):
            await asyncio.sleep(0.005)
        for task in (task for call, task in tasks if call.get("cancel")):
            task.cancel()
            with pytest.raises(asyncio.CancelledError):
                await task
        may_answer.set()
        await asyncio.gather(*(task for call, task in tasks if not call.get("cancel")))
        await make_calls(client, scenario.get("calls", []))

    gather(monkeypatch, len(scenario["together"]))
    node = nodes.start(first, partial(by_name, headers={}))
    asyncio.run(run())
    ways = {name: ["joined" if seen.is_joined else "alone" for seen in node.seen if seen.name == name] for name in steps}
    assert ways == scenario["seen"] and node.sizes[0] == len(scenario["together"])


def gather(monkeypatch: pytest.MonkeyPatch, calls: int) -> None:
    """The first request waits for so many calls. After it no call waits, and even one goes as a joined request."""

    class Gathering(JoinQueue):
        least_joined = 1

        def _has_free_slot(self) -> bool:
            nonlocal calls
            calls = 1 if len(self._waiting) >= calls else calls
            return calls == 1

    for kind in ("_sync", "_async"):
        monkeypatch.setattr(f"holdfast.{kind}.pool.JoinQueue", Gathering)


def is_joinable(call: Any) -> bool:
    return call["call"] in ("place", "place_line", "confirm", "notice") and not call.get("with", {}).keys() & {"replaces", "house"}


def client_for(scenario: Any, kind: type[Client], urls: list[str]) -> Client:
    settings = {"retry_burst": 20} | scenario.get("settings", {})
    return kind(urls, admin=urls, attempt_timeout=settings.pop("attempt_timeout_ms", 5000) / 1000, retry_for=30, **settings)


async def check(client: Client, call: Any) -> None:
    began = time.monotonic()
    try:
        result = await perform(client, call)
    except HoldfastError as error:
        result = error
    assert cut(outcome(result), call["expect"]) == call["expect"]
    assert 1000 * (time.monotonic() - began) >= call.get("at_least_ms", 0)


async def make_calls(client: Client, calls: list[Any]) -> None:
    for call in calls:
        await check(client, call)
    client.close() if isinstance(client, Holdfast) else await client.aclose()


async def pay(client: Client, call: Any) -> list[str]:
    """What a shop does for this call, in order."""
    did: list[str] = []

    def pay_back(key: str, what: str) -> None:
        if key == call.get("fails"):
            raise InterruptedError("failed")
        did.append(f"refund {what}")

    def refund(record: RefundRecord) -> None:
        pay_back(record.id, record.id)

    def refund_part(part: Part) -> None:
        pay_back(part.key, f"{part.amount} of {part.payment} as {part.key}")

    functions = call.get("functions", ["record"])
    payments = client.payments(
        since=call["since"],
        refund_part=refund_part if "part" in functions else None,
        refund=refund if "record" in functions else None,
        review=lambda case: did.append(f"review {case.id}"),
    )
    try:
        if call["call"] == "follow":
            await settled(payments.follow(position=call["position"], save=lambda text: did.append(f"save {text}"), follow=False))
        elif call["call"] == "chargeback":
            await settled(payments.chargeback(call["id"], call["payment"]))
        else:
            order = await settled(payments.confirm(call["id"], payment=call["payment"], if_units=1))
            did.append(order.status if order else "no goods")
    except InterruptedError as error:
        did.append(str(error))
    return did


async def perform(client: Client, call: Any) -> Any:
    if call["call"] in ("notice", "chargeback", "follow"):
        return await pay(client, call)
    result = await asyncio.to_thread(CALLS[call["call"]], client, call)
    if call["call"] == "list":
        return [order.id for order in await take(result, None)]
    if call["call"] == "events":
        return [f"{event.index}-{event.position}" for event in await take(result, call["count"])]
    result = await settled(result)
    if call["call"] == "seats":
        plan = await settled(client.plans.get(result.plan))
        return {"free": free_seats(plan, result), "blocked": blocked_seats(plan, result)}
    return [outcome(each) for each in result] if call["call"] == "place_many" else result


async def settled(result: Any) -> Any:
    return await result if inspect.isawaitable(result) else result


def in_python(name: str) -> str:
    return f"{name}_" if keyword.iskeyword(name) else name


def spelled(fields: dict[str, Any]) -> Any:
    return {in_python(name): value for name, value in fields.items()}


def order(call: Any) -> Any:
    return ORDER | call.get("with", {})


def journey(call: Any) -> Any:
    return {"from_": call["journey"][0], "to": call["journey"][1]}


async def take(items: Any, count: int | None) -> list[Any]:
    if not isinstance(items, AsyncIterable):
        return list(islice(items, count))
    taken = []
    async for item in items:
        taken.append(item)
        if len(taken) == count:
            break
    return taken


def outcome(result: Any) -> dict[str, Any]:
    match result:
        case RefusedError():
            refund = result.refund and result.refund.id
            return {"error": "refused", "code": result.code, "refund_required": result.refund_required, "refund": refund}
        case UsageError():
            return {"error": "usage"}
        case UnavailableError():
            return {"error": "unavailable", "code": result.code}
        case OutcomeUnknownError():
            return {"error": "unknown", "key": result.idempotency_key}
        case ProtocolError():
            return {"error": "protocol"}
        case Exception():
            raise result
    return {"ok": result}


def told(seen: Seen, first: Seen, attempt_ms: int) -> dict[str, Any]:
    names = {"key": "idempotency-key", "authorization": "authorization", "last_event_id": "last-event-id", "solution": "holdfast-solution"}
    is_bounded = NOW_MS + attempt_ms - 1 <= int(seen.headers.get("apply-before", 0)) < NOW_MS + 60_000
    is_first = seen.headers.get("apply-before") == first.headers.get("apply-before")
    return {"line": seen.line, "body": seen.body, "bounded": is_bounded, "first_deadline": is_first} | {
        name: seen.headers.get(header) for name, header in names.items()
    }


def cut(got: Any, expected: Any) -> Any:
    """`got` as JSON, without the fields that `expected` lacks."""
    if isinstance(got, list) and isinstance(expected, list) and len(got) == len(expected):
        return list(map(cut, got, expected))
    if isinstance(expected, dict):
        fields = got if isinstance(got, dict) else {name: getattr(got, in_python(name), None) for name in expected}
        return {name: cut(fields.get(name), field) for name, field in expected.items()}
    return got
