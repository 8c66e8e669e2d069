"""Which method of the SDKs makes which call, and the code of those methods that only pass their arguments on. generate.py writes it."""

import re
import textwrap
from collections.abc import Iterator
from typing import NamedTuple

# A list gets two methods: NAME iterates over all pages, and NAMEPage returns one.
GENERATED = {
    "pauseSku": "skus.pause",
    "resumeSku": "skus.resume",
    "postponeSku": "skus.postpone",
    "readCallOff": "skus.callOffProgress",
    "auditSku": "skus.audit",
    "listAudits": "skus.audits",
    "readReport": "skus.reportProgress",
    "readSkuTable": "skus.table",
    "previewItems": "skus.preview",
    "previewPlan": "plans.preview",
    "lookUpImports": "orders.lookUpImports",
    "takeBackOrder": "orders.takeBack",
    "exportOrders": "exports.orders",
    "exportStock": "exports.stock",
    "exportReport": "exports.report",
    "exportRefunds": "exports.refunds",
    "exportRefundRecords": "exports.refundRecords",
    "exportPayments": "exports.payments",
    "exportPlaces": "exports.places",
    "readOverview": "cluster.overview",
    "readSettings": "cluster.settings",
    "readCaller": "cluster.me",
    "readActs": "cluster.auditLog",
}

BY_HAND = {
    "readTime": "time",
    "readAvailability": "skus.availability",
    "followEvents": "events",
    "readHoldings": "holdings",
    "createOrder": "orders.create",
    "createOrders": "orders.createMany",
    "readOrder": "orders.get",
    "listOrders": "orders.page",
    "confirmOrder": "orders.confirm",
    "releaseOrder": "orders.releaseUnits",
    "cancelOrder": "orders.cancelUnits",
    "extendOrder": "orders.extend",
    "honourOrder": "orders.honour",
    "confirmOrders": "orders.confirm",
    "readOrderHistory": "orders.history",
    "readBoard": "lines.board",
    "readRoll": "lines.roll",
    "joinLine": "lines.join",
    "setLine": "lines.set",
    "drawLine": "lines.draw",
    "endLine": "lines.end",
    "removeBuyers": "lines.removeBuyers",
    "readTags": "lines.tags",
    "setNotice": "lines.setNotice",
    "clearNotice": "lines.clearNotice",
    "readPlace": "places.get",
    "leaveLine": "places.leave",
    "lowerPlace": "places.lower",
    "changeChoices": "places.choose",
    "listPlaces": "places.page",
    "removePlace": "places.remove",
    "createSku": "skus.create",
    "readSku": "skus.get",
    "listSkus": "skus.page",
    "patchSku": "skus.update",
    "removeSku": "skus.remove",
    "adjustStock": "skus.adjust",
    "closeSku": "skus.close",
    "openSku": "skus.open",
    "callOffSku": "skus.callOff",
    "retireSku": "skus.retire",
    "eraseBuyer": "eraseBuyer",
    "addPlan": "plans.add",
    "readPlan": "plans.get",
    "removePlan": "plans.remove",
    "readMap": "skus.map",
    "listRefunds": "skus.refundsPage",
    "listRefundRecords": "refunds.page",
}

METHODS = BY_HAND | GENERATED
# The cursor of these lists is a percentage, which may repeat.
POLLED = {"exportReport"}
# These lists fail while a call-off is unfinished.
OF_CALL_OFFS = {"exportRefunds"}


class Operation(NamedTuple):
    name: str
    method: str
    path: str
    is_admin: bool
    is_bounded: bool
    # Names of schemas.
    query: str | None
    body: str | None
    answer: str | None
    summary: str
    is_keyed: bool
    # Whether its query or body has a required field.
    needs_fields: bool
    is_list: bool
    # The field of a page with its items, and their schema. Without them, a list yields whole pages.
    items: tuple[str, str] | None

    @property
    def ids(self) -> list[str]:
        return re.findall(r"{(\w+)}", self.path)

    @property
    def parts(self) -> dict[str, str]:
        return {part: schema for part, schema in (("query", self.query), ("body", self.body)) if schema}


def snake_case(name: str) -> str:
    return re.sub("(?=[A-Z])", "_", name).lower()


def groups(operations: list[Operation]) -> dict[str, dict[str, Operation]]:
    found: dict[str, dict[str, Operation]] = {}
    for call in operations:
        if call.name in GENERATED:
            assert call.answer and len(call.parts) <= 1 and len(call.ids) <= 1, f"write the methods of {call.name} by hand"
            group, name = GENERATED[call.name].split(".")
            found.setdefault(group.title(), {})[name] = call
    return found


def comment(text: str, opening: str, margin: str, closing: str) -> str:
    return textwrap.fill(text, 135, initial_indent=opening, subsequent_indent=margin) + closing


def typescript_methods(operations: list[Operation]) -> Iterator[str]:
    has_keys = any(call.is_keyed for call in operations if call.name in GENERATED)
    yield from ['import type { Caller } from "./caller.js";', f'import type {{ CallOptions{", WithKey" * has_keys} }} from "./options.js";']
    yield from ['import { finished, walk } from "./pages.js";', *['import { keyed } from "./request.js";'] * has_keys]
    yield 'import type * as types from "./types.js";'
    for group, calls in groups(operations).items():
        yield from ["", f"export class {group} {{", "  readonly #caller: Caller;", ""]
        yield from ["  constructor(caller: Caller) {", "    this.#caller = caller;", "  }"]
        for name, call in calls.items():
            yield from typescript_method(name, call)
        yield "}"


def typescript_method(name: str, call: Operation) -> Iterator[str]:
    fields = [f"{part}: types.{schema}{'' if call.needs_fields else ' = {}'}" for part, schema in call.parts.items()]
    options = "options: WithKey" if call.is_keyed else "options?: CallOptions"
    given = ", ".join([*(f"{each}: string" for each in call.ids), *fields, options])
    passed = ", ".join([*(f"id: {each}".removesuffix(": id") for each in call.ids), *call.parts, *["idempotencyKey"] * call.is_keyed])
    if call.is_list:
        items, item = (f"page.{call.items[0]}", call.items[1]) if call.items else ("[page]", call.answer)
        items = f"finished({items}, page.units_left)" if call.name in OF_CALL_OFFS else items
        page = ", ".join([*call.ids, "{ ...query, cursor }", "options"])
        yield from ["", comment(call.summary, "  /** ", "   * ", " */"), f"  {name}({given}): AsyncGenerator<types.{item}, void> {{"]
        yield f"    const read = (cursor: string | undefined) => this.{name}Page({page});"
        yield from [f"    return walk(query.cursor ?? undefined, read, (page) => {items}{', true' * (call.name in POLLED)});", "  }"]
    yield from ["", comment(f"One page of `{name}`." if call.is_list else call.summary, "  /** ", "   * ", " */")]
    yield f"  async {name}{'Page' * call.is_list}({given}): Promise<types.{call.answer}> {{"
    yield from ["    const [idempotencyKey, rest] = keyed(options);"] * call.is_keyed
    yield f'    return this.#caller.call("{call.name}", {{{passed and f" {passed} "}}}, {"rest" if call.is_keyed else "options"});'
    yield "  }"


def python_methods(operations: list[Operation]) -> Iterator[str]:
    yield from ["from collections.abc import AsyncIterator", "from typing import Unpack", "", "from .. import _contract, models, params"]
    yield from ["from .._request import own_key"] * any(call.is_keyed for call in operations if call.name in GENERATED)
    yield from ["from .caller import AsyncCaller", "from .pages import check_finished, walk"]
    for group, calls in groups(operations).items():
        yield from ["", "", f"class Async{group}:", "    def __init__(self, caller: AsyncCaller) -> None:", "        self._caller = caller"]
        for name, call in calls.items():
            yield from python_method(snake_case(name), call)


def python_method(name: str, call: Operation) -> Iterator[str]:
    # As in the methods by hand: `order_id` for /v1/orders/{id}.
    ids = [each if each == "sku" else f"{call.path.split('/')[2].removesuffix('s')}_id" for each in call.ids]
    fields = [f"**{part}: Unpack[params.{schema}]" for part, schema in call.parts.items()]
    given = ", ".join(["self", *(f"{each}: str" for each in ids), *["*, idempotency_key: str"] * call.is_keyed, *fields])
    passed = ", ".join([*ids, *(f"{part}={part}" for part in call.parts), *["key=own_key(idempotency_key)"] * call.is_keyed])
    request, margin = f"_contract.{snake_case(call.name).upper()}.request({passed})", " " * 8
    if call.is_list:
        yield from ["", f"    async def {name}({given}) -> AsyncIterator[models.{call.items[1] if call.items else call.answer}]:"]
        yield comment(call.summary, f'{margin}"""', margin, '"""')
        polls = ", polls=True" * (call.name in POLLED)
        yield f'        async for page in walk(self._caller, lambda query: {request}, query, "cursor"{polls}):'
        yield from ["            check_finished(page.units_left)"] * (call.name in OF_CALL_OFFS)
        yield f"            for item in page.{call.items[0]}:\n                yield item" if call.items else "            yield page"
    yield from ["", f"    async def {name}{'_page' * call.is_list}({given}) -> models.{call.answer}:"]
    yield comment(f"One page of `{name}`." if call.is_list else call.summary, f'{margin}"""', margin, '"""')
    yield f"        return await self._caller.call({request})"
