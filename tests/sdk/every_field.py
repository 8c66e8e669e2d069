"""Writes a program for each SDK that calls every method with every field of the OpenAPI document, checks its types, and runs it at a node.

Each call has the required fields and one more. That one must be in the request, and the node must serve the call or refuse it for its
state. A new field needs an entry here only if a node checks its form, or accepts it only beside another.
"""

import importlib
import json
import keyword
import sys
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from typing import Any
from urllib.parse import parse_qsl, urlsplit

from harness import TOP, Checks, run
from install import Installed

sys.path.append(str(TOP / "sdk"))
generate, methods = importlib.import_module("generate"), importlib.import_module("methods")
CONTRACT = generate.Contract(json.loads((TOP / "docs/reference/openapi.json").read_text()))

Fields = dict[str, Any]
FieldPath = tuple[str, ...]
NOW, DAY = datetime.now(UTC).replace(microsecond=0), timedelta(days=1)
# The programs have variables with these names, for ids that a node has issued.
IDS = {"orders": "ORDER", "places": "PLACE", "plans": "PLAN"}
# The SDKs send these by themselves, which their scenarios check.
OWN = {"confirmOrders", "createOrders.joined", "readPlace.wait_ms"}
NOT_UNDERSTOOD = {"malformed", "forbidden", "not-found", "method-not-allowed", "key-required"}

# By a field's name, alone or behind that of its operation.
VALUES: Fields = {
    "sku": "demo",
    **{f"callOffSku.{name}": ["stall"] for name in ("refund", "spare")},
    "exportRefunds.sku": "cap",
    "listRefundRecords.order": "ORDER",
    **{f"{name}.cursor": "1-0" for name in ("listRefundRecords", "exportRefundRecords", "exportPayments")},
    "extendOrder.until": NOW,
    "placed_at": NOW - DAY,
    "closes_at": NOW + 2 * DAY,
    "replaces": "ORDER",
    "plan": "PLAN",
    "picture": "PLAN",
    "stops": ["A", "B"],
    "restock": False,
    "paid": {"amount": 9, "lines": [{"sku": "demo", "quantity": 1, "amount": 9}]},
    "cursor": "0",
    **{f"{name}.cursor": "ORDER" for name in ("listOrders", "listRefunds", "exportOrders", "exportRefunds")},
    "beacon_format": "digits:4",
    "max_hold_ttl_ms": 1_200_000,
    "options": [],
    "rows": [{"name": "1", "seats": ["A"], "at": [[0, 0]]}],
    "labels": [{"kind": "stage", "at": [5, 5]}, {"kind": "row", "row": "1", "text": "x"}],
    "time_zone": "UTC",
    "file": "c2t1LHN0b2NrCmEsMQo=",
}
# The other fields of a call with this one.
BESIDE: dict[str, Fields] = {
    **{f"createOrder.{name}": {"replaces": "ORDER", "confirm": True} for name in ("any_age", "if_units", "restock")},
    **{f"createOrder.{name}": {"replaces": "ORDER"} for name in ("if_held", "value")},
    **{f"{name}.paid": {"confirm": True} for name in ("createOrder", "createOrders")},
    **{f"setLine.{name}": {"order": "draw", "draw_at": NOW + DAY, "beacon": "x"} for name in ("beacon", "beacon_format", "draw_at")},
    **{f"adjustStock.{name}": {"stock": 50} for name in ("reason", "reference", "if_stock", "close_if_short")},
    **{f"cancelOrder.{name}": {"lines": [{"sku": "demo", "quantity": 1}]} for name in ("any_age", "restock", "settled")},
    "cancelOrder.payment": {"lines": [{"sku": "demo", "quantity": 1}], "settled": True},
    **{f"callOffSku.{name}": {"orders": "refund"} for name in ("past", "refund", "spare", "whole_orders", "settled")},
    "listOrders.key": {"buyer": "x"},
    "stops": {"plan": "PLAN"},
    "house": {"confirm": True},
    "entered": {"confirm": True},
    "add_units": {"imported": {"source": "x", "id": "y"}},
}
# The further fields of every call of an operation.
ALWAYS: dict[str, Fields] = {"followEvents": {"from": 0}} | {name: {"any_name": True} for name in ("setLine", "createSku", "patchSku")}
ALWAYS["createSku"]["sale"] = "x"
# TypeScript's arguments after the id, where they are not one object. `it` is that object.
ARGUMENTS = {
    "createOrders": "it.orders",
    "createOrder": "it, { idempotencyKey: crypto.randomUUID() }",
    "adjustStock": "it, { idempotencyKey: crypto.randomUUID() }",
    "releaseOrder": "it.lines ?? [], { idempotencyKey: crypto.randomUUID() }",
    "cancelOrder": "it.lines ?? [], { anyAge: it.any_age, restock: it.restock ?? undefined, settled: it.settled, "
    "...(it.payment ? { payment: it.payment } : {}), idempotencyKey: crypto.randomUUID() }",
    "drawLine": "it.beacon",
    "lowerPlace": "it.quantity",
    "changeChoices": "it.choices",
    "extendOrder": "{ until: it.until ?? undefined }",
    "openSku": "{ onlyClose: it.only_close, endCallOff: it.end_call_off }",
    "removePlace": "it.buyer, { presale: it.presale }",
    "leaveLine": "{ keepOrder: it.keep_order }",
    "patchSku": "1, it",
}

TYPESCRIPT = """import * as sdk from "holdfast-sdk";
import { DevCluster } from "holdfast-sdk/testing";
const cluster = await DevCluster.start();
let sent: unknown[] = [];
const noting: typeof fetch = (url, init) => ((sent = [init?.method, url, init?.body ?? ""]), fetch(url, init));
const client = new sdk.Holdfast({ api: cluster.env.HOLDFAST_API, admin: cluster.env.HOLDFAST_ADMIN, fetch: noting, attemptTimeoutMs: 30_000 });
const PLAN = (await client.plans.add({ rows: [{ name: "1", seats: ["A"] }] })).id;
const ORDER = (await client.orders.create({ buyer: "x", lines: [{ sku: "demo", quantity: 9 }] })).id;
await client.skus.create({ sku: "cap", stock: 0 });
await client.skus.create({ sku: "fair", kind: "sale" });
await client.skus.create({ sku: "stall", sale: "fair", stock: 1 });
await client.lines.set("cap", { order: "arrival" });
const PLACE = (await client.lines.join("cap", { buyer: "x" })).id;
async function first(items: AsyncIterable<unknown>) { for await (const item of items) return item; }
async function send<T>(it: T, call: (it: T) => Promise<unknown>) {
  const [result] = [await call(it).catch((error) => error)].flat();
  console.log(JSON.stringify([...sent, result instanceof sdk.RefusedError ? result.code : !(result instanceof Error), String(result)]));
}
CALLS
await cluster.stop();
"""
PYTHON = """import datetime, json, typing, uuid, holdfast, holdfast.testing, httpx
cluster = holdfast.testing.DevCluster()
sent: list[httpx.Request] = []
noting = httpx.Client(event_hooks={"request": [sent.append]}, trust_env=False)
client = holdfast.Holdfast(cluster.env["HOLDFAST_API"], admin=cluster.env["HOLDFAST_ADMIN"], http_client=noting, attempt_timeout=30)
PLAN = client.plans.add(rows=[{"name": "1", "seats": ["A"]}]).id
ORDER = client.orders.create(buyer="x", lines=[{"sku": "demo", "quantity": 9}]).id
client.skus.create(sku="cap", stock=0)
client.skus.create(sku="fair", kind="sale")
client.skus.create(sku="stall", sale="fair", stock=1)
client.lines.set("cap", order="arrival")
PLACE = client.lines.join("cap", buyer="x").id
def first(items: typing.Iterable[object]) -> object: return next(iter(items), None)
def send(call: typing.Callable[[], object]) -> None:
    try: result = call()
    except holdfast.HoldfastError as error: result = error
    result = result[0] if isinstance(result, list) else result
    code = result.code if isinstance(result, holdfast.RefusedError) else not isinstance(result, Exception)
    print(json.dumps([sent[-1].method, str(sent[-1].url), sent[-1].content.decode(), code, str(result)]))
CALLS
cluster.stop()
"""


def resolved(schema: Fields) -> Fields:
    part: Fields = next(each for each in generate.alternatives(schema) if each.get("type") != "null")
    return resolved(CONTRACT.schemas[next(generate.references(part))]) if "$ref" in part else part


def paths(schema: Fields) -> Iterator[FieldPath]:
    schema = resolved(schema)
    if "items" in schema:
        yield from paths(schema["items"])
    for name, field in schema.get("properties", {}).items():
        yield from [(name, *rest) for rest in paths(field)] or [(name,)]


def entry(table: Fields, operation: str, name: str) -> Any:
    return table.get(f"{operation}.{name}", table.get(name))


def example(operation: str, name: str, schema: Fields, path: FieldPath) -> Any:
    """A value with its required fields, and with the one at `path`."""
    schema = resolved(schema)
    if (value := entry(VALUES, operation, name)) is not None:
        return value
    if "items" in schema:
        return [example(operation, name, schema["items"], path)] * max(schema.get("minItems", 1), 1)
    if fields := schema.get("properties"):
        names = [*schema.get("required", []), *path[:1]]
        made = {each: example(operation, each, fields[each], path[1:] if each in path[:1] else ()) for each in names}
        return made | (path and entry(BESIDE, operation, path[0]) or {})
    plain = {"string": "x", "integer": 60_000 if name.endswith("_ms") else 1, "boolean": True, "object": {"from_": 1}}
    return schema["enum"][0] if "enum" in schema else NOW + DAY if schema.get("format") == "date-time" else plain[schema["type"]]


def in_python(name: str) -> str:
    return name + "_" * keyword.iskeyword(name)


def literal(value: Any, is_python: bool) -> str:
    if isinstance(value, dict):
        return "{" + ", ".join(f'"{in_python(name) if is_python else name}": {literal(value[name], is_python)}' for name in value) + "}"
    if isinstance(value, list):
        return f"[{', '.join(literal(each, is_python) for each in value)}]"
    if value in IDS.values():
        return str(value)
    return repr(value) if is_python else f'new Date("{value.isoformat()}")' if isinstance(value, datetime) else json.dumps(value)


def statements(call: Any, path: FieldPath) -> tuple[str, str]:
    """The call in TypeScript and in Python."""
    schema, method = call.body or call.query, methods.METHODS[call.name]
    # Beside a body, a query is passed as options.
    options = {path[0]: "x"} if call.body and call.query and path[0] in CONTRACT.schemas[call.query]["properties"] else {}
    fields = example(call.name, "", CONTRACT.schemas[schema], () if options else path) | ALWAYS.get(call.name, {}) if path else {}
    sku = '"cap"' if "/line" in call.path else '"fair"' if "/call-off" in call.path else '"demo"'
    ids = [IDS.get(call.path.split("/")[2], sku) for _ in call.ids]
    iterates = "first" * (method == "events" or (call.is_list and call.name in methods.GENERATED))
    given = ", ".join(ids + [ARGUMENTS.get(call.name, "it")] * bool(path) + [literal(options, False)] * bool(options))
    keywords = [f"{in_python(name)}={literal(value, True)}" for name, value in (fields | options).items()]
    named = ", ".join(ids + ["1"] * (call.name == "patchSku") + keywords)
    named += ", idempotency_key=uuid.uuid4().hex" * ("idempotencyKey" in given)
    return (
        f"await send<{f'sdk.{schema}' if path else 'object'}>({literal(fields, False)}, (it) => {iterates}(client.{method}({given})));",
        f"send(lambda: {iterates}(client.{methods.snake_case(method)}({named})))",
    )


def fault(call: Any, path: FieldPath, line: str) -> str | None:
    method, url, body, code, result = json.loads(line)
    sent = json.loads(body or "{}") | dict(parse_qsl(urlsplit(url).query))
    for name in path:
        sent = next((each[name] for each in (sent if isinstance(sent, list) else [sent or {}]) if name in each), None)
    is_sent = sent is not None and method == call.method and urlsplit(url).path.endswith(call.path.rpartition("}")[2])
    return None if is_sent and code and code not in NOT_UNDERSTOOD else f"{call.name} {'.'.join(path)}: {method} {url} {body}: {result}"


def send_every_field(installed: Installed, checks: Checks) -> None:
    cases: list[tuple[Any, FieldPath]] = []
    # Removals come last, so that the other calls find their subject.
    for call in sorted(CONTRACT.operations, key=lambda call: call.method == "DELETE" or call.name == "retireSku"):
        found = [path for name in call.parts.values() for path in paths(CONTRACT.schemas[name]) if f"{call.name}.{path[0]}" not in OWN]
        cases += [(call, path) for path in found or [()] if call.name not in OWN]
    typescript, python = zip(*(statements(*case) for case in cases), strict=True)
    (installed.dir / "fields.ts").write_text(TYPESCRIPT.replace("CALLS", "\n".join(typescript)))
    (installed.dir / "fields.py").write_text(PYTHON.replace("CALLS", "\n".join(python)))
    run("tsc", "--strict", "--target", "es2022", "--module", "nodenext", "fields.ts", cwd=installed.dir)
    run("mypy", "--strict", "--python-executable", installed.python, "fields.py", cwd=installed.dir)
    for name, command in installed.commands("fields").items():
        lines = run(*command, seconds=90).splitlines()
        faults = filter(None, (fault(*case, line) for case, line in zip(cases, lines, strict=True)))
        told = "".join(f"\n  {each}" for each in faults)
        checks.that(not told, f"{name}: {len(cases)} calls have every field of {len({call.name for call, _ in cases})} operations{told}")
