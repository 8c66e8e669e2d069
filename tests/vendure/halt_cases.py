"""A pause and a call-off while buyers pay at Stripe and Mollie."""

from concurrent.futures import ThreadPoolExecutor

from charges import Charge, ends, mollie
from harness import call, until
from provider_cases import SHORT, at_stripe, expire
from storefront import SOCKS, Shop
from vendure import Server

# Of one unit, with tax.
PRICE = 11_900


def begin(shop: Shop, name: str, variant: int, count: int) -> list[Charge]:
    return [(mollie if number % 2 else at_stripe)(shop, shop.guest(f"{name}-{number}", {variant: 1})) for number in range(count)]


def pay(charges: list[Charge]) -> None:
    """Each webhook arrives twice."""
    for charge in charges:
        assert {charge.pay().notify(), charge.notify()} <= {200, 201}


def ship(shop: Shop, charge: Charge, sku: str) -> str:
    """Ships one unit. Returns the reason against it, if any."""
    lines = [{"orderLineId": line["id"], "quantity": 1} for line in shop.order(charge.code)["lines"] if line["productVariant"]["sku"] == sku]
    handler = {"code": "manual-fulfillment", "arguments": [{"name": name, "value": "x"} for name in ("method", "trackingCode")]}
    fields = "... on ErrorResult { message } ... on CreateFulfillmentError { reason: fulfillmentHandlerError }"
    query = f"mutation ($it: FulfillOrderInput!) {{ addFulfillmentToOrder(input: $it) {{ {fields} }} }}"
    return " ".join(shop.admin.ask(query, it={"lines": lines, "handler": handler}).values())


def outcome(shop: Shop, charge: Charge) -> tuple[int, int, list[int]]:
    """The units that the order has, those that have shipped, and the refunds at the provider."""
    order = shop.admin.ask(f"{{ order(id: {shop.order(charge.code)['id']}) {{ totalQuantity fulfillments {{ lines {{ quantity }} }} }} }}")
    return order["totalQuantity"], sum(line["quantity"] for parcel in order["fulfillments"] for line in parcel["lines"]), charge.refunds()


def pause(shop: Shop) -> None:
    shop.cluster.run("sale", "create", "fair")
    late = begin(shop, "pause-late", shop.offer("day-1", 50, "--sale", "fair", *SHORT), 4)
    doomed = begin(shop, "pause-doomed", shop.offer("day-2", 50, "--sale", "fair", *SHORT), 2)
    expire(shop, "fair")
    in_time = begin(shop, "pause-held", shop.offer("day-3", 50, "--sale", "fair"), 4)
    shop.cluster.run("sku", "pause", "fair")
    pay(late + doomed + in_time)
    ends(shop, "holds are paid in a pause", in_time, sold=4)
    shop.that("has not confirmed" in ship(shop, late[0], "day-1"), "a late payment in a pause does not ship yet")
    shop.cluster.run("sku", "call-off", "day-2", "--apply", "--out", "day-2.csv")
    shop.cluster.run("sku", "resume", "fair")
    ends(shop, "it gets its units after the pause", late, sold=4)
    ends(shop, "or its refund, if they were called off meanwhile", doomed, refunded=2)


def call_off(shop: Shop) -> None:
    gala = shop.offer("gala", 50)
    before, during, after, (shipped, early) = (begin(shop, f"gala-{count}", gala, count) for count in (4, 12, 3, 2))
    mixed, waiting = at_stripe(shop, shop.guest("gala-mixed", {gala: 1, SOCKS: 1})), shop.guest("gala-waiting", {gala: 1})
    split = mollie(shop, shop.guest("gala-split", {gala: 3, SOCKS: 1}))
    waiting.check_out()
    pay([*before, shipped, mixed, split, early])
    ends(shop, "orders are paid before a call-off", [*before, shipped, mixed, split, early], sold=8)
    until("a parcel", lambda: not ship(shop, shipped, "gala"))
    until("a first parcel", lambda: not ship(shop, split, "gala"))
    shop.cluster.run("order", "cancel", next(order["id"] for order in shop.holdfast_orders() if order.get("payment") == early.code))
    with ThreadPoolExecutor(2) as pool:
        payments = pool.map(pay, (during[::2], during[1::2]))
        until("a payment", lambda: shop.has_units(during[0].code))
        call(f"{shop.cluster.url(1, 'admin')}/v1/skus/gala/call-off", method="POST", credential=shop.cluster.operator_key)
        list(payments)
    stock_level = "{ activeOrder { lines { productVariant { stockLevel } } } }"
    until("the shop to show it", lambda: "OUT" in str(waiting.ask(stock_level)))
    shop.that(waiting.pay() == {"reason": "holdfast-closed"}, "no card is charged for a hold that is called off")
    shop.that("called off" in ship(shop, before[0], "gala"), "a paid order does not ship, even before its cancel")
    shop.cluster.run("sku", "call-off", "gala", "--apply", "--out", "gala.csv")
    pay(after)
    ends(shop, "each charge before, during and after the call-off has one refund", before + during + after, refunded=19)
    shop.soon("the called-off units of a mixed order are refunded", lambda: outcome(shop, mixed) == (1, 0, [PRICE]))
    shop.soon("so are the unshipped ones of a partly shipped order", lambda: outcome(shop, split) == (2, 1, [2 * PRICE]))
    shop.that([ship(shop, charge, "socks") for charge in (mixed, split)] == ["", ""], "the rest of both ships")
    shop.cluster.run("sku", "open", "gala", "--end-call-off")
    brief_call_offs(shop)
    outcomes = [outcome(shop, charge) for charge in (mixed, split, shipped)]
    shop.that(outcomes == [(1, 1, [PRICE]), (2, 2, [2 * PRICE]), (1, 1, [])], f"each unit has shipped or has one refund: {outcomes}")
    shop.that(not early.refunds() and "cancelled in Holdfast" in ship(shop, early, "gala"), "a cancel before the call-off is left to staff")
    notes = [len(shop.notes(shop.order(charge.code))) for charge in (mixed, split, shipped, early)]
    shop.that(notes == [0, 1, 1, 1], f"that cancel and shipped units get one note: {notes}")


def brief_call_offs(shop: Shop) -> None:
    shop.cluster.run("sale", "create", "brief")
    goods = {"reopened": ("--sale", "brief"), "retired": ()}
    charges = [charge for sku, sale in goods.items() for charge in begin(shop, sku, shop.offer(sku, 9, *sale), 2)]
    pay(charges)
    ends(shop, "orders are paid before two brief call-offs", charges, sold=4)
    with Server.all_frozen():
        for command in ("call-off brief --apply", "open brief --end-call-off", "call-off retired --apply", "retire retired --apply"):
            shop.cluster.run("sku", *command.split())
    ends(shop, "a sale is reopened or retired between two polls", charges, refunded=4)


CASES = (pause, call_off)
