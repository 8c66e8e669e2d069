"""The scenarios that the clients of all languages pass, with both clients of this package. sdk/README.md describes their file."""

import asyncio
import inspect
import keyword
import time
from collections.abc import AsyncIterable, Callable
from itertools import islice
from typing import Any

import pytest
from holdfast import (
    AsyncHoldfast,
    Holdfast,
    HoldfastError,
    OutcomeUnknownError,
    ProtocolError,
    RefusedError,
    UnavailableError,
    blocked_seats,
    free_seats,
)
from scripted import FILE, NOW_MS, ORDER, Nodes, Seen

Client = Holdfast | AsyncHoldfast

CALLS: dict[str, Callable[[Client, Any], Any]] = {
    "place": lambda client, call: client.orders.create(**order(call), idempotency_key=call["key"]),
    "place_many": lambda client, call: client.orders.create_many(order(call) | {"idempotency_key": key} for key in call["keys"]),
    "confirm": lambda client, call: client.orders.confirm(call["id"], payment=call["payment"]),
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


@pytest.mark.parametrize("kind", [Holdfast, AsyncHoldfast])
@pytest.mark.parametrize("scenario", FILE["scenarios"], ids=lambda scenario: scenario["name"])
def test_scenario(scenario: Any, kind: type[Client], nodes: Nodes) -> None:
    started = [None if steps == "down" else nodes.start(*steps, time=scenario.get("time", "time")) for steps in scenario["nodes"]]
    urls = [node.url if node else nodes.down() for node in started]
    settings = {"retry_burst": 20} | scenario.get("settings", {})
    attempt_ms = settings.pop("attempt_timeout_ms", 5000)
    asyncio.run(make_calls(kind(urls, admin=urls, attempt_timeout=attempt_ms / 1000, retry_for=30, **settings), scenario["calls"]))
    for node, expected in zip(started, scenario["requests"], strict=True):
        seen = [told(each, node.seen[0], attempt_ms) for each in node.seen] if node else []
        assert (len(seen) if isinstance(expected, int) else cut(seen, expected)) == expected


async def make_calls(client: Client, calls: list[Any]) -> None:
    for call in calls:
        began = time.monotonic()
        try:
            result = await perform(client, call)
        except HoldfastError as error:
            result = error
        assert cut(outcome(result), call["expect"]) == call["expect"]
        assert 1000 * (time.monotonic() - began) >= call.get("at_least_ms", 0)
    client.close() if isinstance(client, Holdfast) else await client.aclose()


async def perform(client: Client, call: Any) -> Any:
    result = CALLS[call["call"]](client, call)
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
            return {"error": "refused", "code": result.code, "refund_required": result.refund_required}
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
