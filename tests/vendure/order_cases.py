"""Drafts, a buyer's own holds, changes of paid orders, and what merchants and storefronts are told."""

from datetime import UTC, datetime, timedelta
from typing import Any

from charges import with_address
from harness import until
from storefront import SOCKS, Shop
from vendure import ORDER, Session


def is_long(order: Any) -> bool:
    return datetime.fromisoformat(order["holdfastExpiresAt"]) > datetime.now(UTC) + timedelta(hours=23)


def move(shop: Shop, order: Any, state: str) -> Any:
    return shop.admin.do(f'transitionOrderToState(id: {order["id"]}, state: "{state}")', ORDER)


def record_transfer(shop: Shop, order: Any) -> None:
    shop.admin.do(f'addManualPaymentToOrder(input: {{ orderId: {order["id"]}, method: "transfer", metadata: {{}} }})')


def open_draft(shop: Shop, variant: int) -> Any:
    order = shop.admin.ask("mutation { createDraftOrder { id } }")
    customer = '{ emailAddress: "office@example.org", firstName: "Olga", lastName: "Office" }'
    shop.admin.do(f"addItemToDraftOrder(orderId: {order['id']}, input: {{ productVariantId: {variant}, quantity: 1 }})")
    shop.admin.do(f"setCustomerForDraftOrder(orderId: {order['id']}, input: {customer})")
    shop.admin.do(f"setDraftOrderShippingMethod(orderId: {order['id']}, shippingMethodId: 1)")
    return order


def draft(shop: Shop, variant: int) -> Any:
    return move(shop, open_draft(shop, variant), "ArrangingPayment")


def bought(shop: Shop, name: str, variant: int) -> Any:
    buyer = shop.guest(name, {variant: 1})
    buyer.check_out()
    code = buyer.pay()["code"]
    until("the confirm", lambda: shop.has_units(code))
    return shop.order(code)


def transfers(shop: Shop) -> None:
    desk = shop.offer("desk", 5, "--hold-ttl-ms", "2s", "--max-hold-ttl-ms", "1d")
    orders = [draft(shop, desk), shop.guest("transfer", {desk: 1}).check_out()]
    shop.that(all(map(is_long, orders)), "a draft and a bank transfer get the longest hold, and staff see its end")
    shop.guest("brief", {desk: 1}).check_out()
    shop.reaches("desk", 3, 2, "they outlast an ordinary hold")
    lamp = shop.offer("lamp", 5, "--hold-ttl-ms", "2s")
    orders.append(draft(shop, lamp))
    shop.reaches("lamp", 5, 0, "the hold of a draft ends if its SKU allows no longer one")
    for order in orders:
        record_transfer(shop, order)
    shop.soon("all three transfers buy their units", lambda: all(shop.has_units(order["code"]) for order in orders))


def longer_later(shop: Shop) -> None:
    """Needs level 12."""
    buyer = shop.guest("undecided", {shop.offer("sofa", 1, "--max-hold-ttl-ms", "1d"): 1})
    buyer.check_out()
    buyer.go_back().name("transfer-later")
    shop.that(is_long(buyer.check_out()) and shop.units("sofa") == (0, 1), "a running hold becomes long when the buyer chooses a transfer")


def changed_during_checkout(shop: Shop) -> None:
    pen = shop.offer("pen", 2)
    codes = []
    for method in ("hosted", "card"):
        buyer = shop.guest(f"typo-{method}", {pen: 1})
        codes.append(buyer.check_out()["code"])
        buyer.name(f"corrected-{method}")
        buyer.pay(method)
    shop.soon("two guests correct their addresses during the checkout, and both buy", lambda: all(map(shop.has_units, codes)))
    ink = shop.variant("ink", "trackInventory: FALSE")
    buyers = {method: shop.guest(f"early-{method}", {ink: 1}) for method in ("hosted", "card")}
    codes = [buyer.check_out()["code"] for buyer in buyers.values()]
    shop.cluster.run("sku", "create", "ink", "--stock", 2)
    shop.admin.ask(f'mutation {{ updateProductVariants(input: [{{ id: {ink}, customFields: {{ holdfastSku: "ink" }} }}]) {{ id }} }}')
    for method, buyer in buyers.items():
        buyer.pay(method)
    shop.soon("a variant gets its SKU during two checkouts, and both buy", lambda: all(map(shop.has_units, codes)))


def own_hold(shop: Shop) -> None:
    ring = shop.offer("ring", 1)
    buyer = shop.guest("visitor", {ring: 1})
    buyer.check_out()
    order = buyer.sign_up("member").fill({ring: 1}).check_out()
    shop.that("reason" not in order, "a guest signs in with another address, and gets the last unit again")
    buyer.go_back().do("removeAllOrderLines")
    shop.that(shop.units("ring") == (1, 0), "an emptied cart releases its hold")
    buyer.fill({ring: 1, SOCKS: 1}).check_out()
    line = next(line for line in shop.order(order["code"])["lines"] if line["productVariant"]["sku"] == "ring")
    buyer.go_back().do(f"adjustOrderLine(orderLineId: {line['id']}, quantity: 0)")
    shop.that(shop.units("ring") == (1, 0), "so does one that keeps other products")

    loyal = shop.guest("loyal", {ring: 1})
    loyal.check_out()
    shop.that(
        loyal.sign_up("loyal").ask("{ activeOrder { holdfastExpiresAt } }")["holdfastExpiresAt"], "a sign-in that keeps the cart keeps it"
    )

    watch = shop.offer("watch", 5, "--per-buyer-limit", 1)
    phone, laptop, stranger = (with_address(shop.guest("two-browsers", {watch: 1})) for _ in range(3))
    first, second = phone.check_out(), laptop.check_out()
    shop.that(second.get("holdfastExpiresAt") == first["holdfastExpiresAt"], "a second browser takes over the hold, with its deadline")
    shop.that(phone.pay() == {"reason": "holdfast-hold-expired"}, "the first is not charged")
    phone.pay("hosted")
    shop.soon("if it has paid already, it takes the unit back", lambda: shop.has_units(first["code"]) and shop.units("watch") == (4, 0))
    shop.that(stranger.check_out() == {"reason": "holdfast-buyer-limit"}, "a paid order is never taken over")


def strangers_hold(shop: Shop) -> None:
    """The others know only her e-mail address."""
    bag = shop.offer("bag", 1)
    owner, nowhere, elsewhere, payer = (shop.guest("well-known", {bag: 1}) for _ in range(4))
    for other in (elsewhere, payer):
        other.do('setOrderShippingAddress(input: { streetLine1: "Side Street 2", postalCode: "10115", countryCode: "DE" })')
    code = payer.check_out()["code"]
    shop.cluster.run("order", "release", next(order["id"] for order in shop.holdfast_orders() if order.get("reference") == code))
    with_address(owner).check_out()
    reasons = [other.check_out().get("reason") for other in (nowhere, elsewhere)]
    shop.that(reasons == ["holdfast-sold-out"] * 2, "a guest's e-mail address does not take over her hold")
    payer.pay("hosted")
    shop.soon("nor does a late payment with it", lambda: shop.order(code)["payments"][0]["refunds"])
    shop.that(owner.pay().get("state") == "PaymentSettled", "she buys the unit")


def refused_refund(shop: Shop) -> None:
    coat, scarf = shop.offer("coat", 5), shop.offer("scarf", 5, "--per-buyer-limit", 1)
    bought(shop, "ola", scarf)
    order = bought(shop, "ola", coat)
    shop.admin.ask(f"mutation {{ updateProductVariants(input: [{{ id: {scarf}, price: 5000 }}]) {{ id }} }}")
    move(shop, order, "Modifying")
    change = f"addItems: [{{ productVariantId: {scarf}, quantity: 1 }}], "
    change += f"adjustOrderLines: [{{ orderLineId: {order['lines'][0]['id']}, quantity: 0 }}], "
    change += f"refunds: [{{ paymentId: {order['payments'][0]['id']}, amount: 5950 }}]"
    call = f"modifyOrder(input: {{ orderId: {order['id']}, dryRun: false, {change} }})"
    refusal = shop.admin.refusal(f"mutation {{ {call} {{ __typename }} }}")
    is_unchanged = shop.order(order["code"]) == order | {"state": "Modifying"}
    shop.that("holdfast-buyer-limit" in refusal and is_unchanged, "a change to a cheaper product is refused before its refund")


def changed_after_payment(shop: Shop) -> None:
    shop.cluster.run("sale", "create", "boot", "--per-buyer-limit", 1)
    small, large, rare = (shop.offer(f"boot-{size}", stock, "--sale", "boot") for size, stock in (("s", 5), ("l", 5), ("xl", 0)))
    order, other = bought(shop, "lea", small), bought(shop, "max", small)

    def change(variant: int, keep: int = 0) -> str:
        line = next(line for line in shop.order(order["code"])["lines"] if line["quantity"])
        lines = f"addItems: [{{ productVariantId: {variant}, quantity: 1 }}], "
        lines += f"adjustOrderLines: [{{ orderLineId: {line['id']}, quantity: {keep} }}]"
        return shop.admin.refusal(
            f"mutation {{ modifyOrder(input: {{ orderId: {order['id']}, dryRun: false, {lines} }}) {{ __typename }} }}"
        )

    def give(customer: str) -> str:
        return shop.admin.refusal(f"mutation {{ setOrderCustomer(input: {{ orderId: {order['id']}, customerId: {customer} }}) {{ id }} }}")

    def stock() -> list[int]:
        return [shop.units(f"boot-{size}")[0] for size in "sl"]

    move(shop, order, "Modifying")
    shop.that("holdfast-insufficient-stock for boot-xl" in change(rare), "staff cannot change to a size that is sold out")
    shop.that("holdfast-buyer-limit" in change(large, keep=1) and stock() == [3, 5], "nor add a pair beyond the limit")
    (shop.faults / "modified.throw.1").touch()
    shop.that(change(large) == "planted" and stock() == [4, 4], "a change is rolled back after Holdfast has made it")
    move(shop, order, "PaymentSettled")
    shop.soon("Holdfast's order is changed back", lambda: stock() == [3, 5] and shop.has_units(order["code"]))
    move(shop, order, "Modifying")
    shop.that(change(large) == "" and stock() == [4, 4] and shop.has_units(order["code"]), "staff change a paid size under a limit of 1")
    move(shop, order, "PaymentSettled")

    shop.that("holdfast-buyer-limit" in give(other["customer"]["id"]), "a paid order cannot move to a customer at her limit")
    nia = shop.guest("nia", {small: 1})
    shop.that(give(nia.ask("{ activeOrder { customer { id } } }")["customer"]["id"]) == "", "it moves to another")
    shop.that(shop.has_units(order["code"]) and nia.check_out() == {"reason": "holdfast-buyer-limit"}, "whose limit it counts against")
    shop.admin.do(f"cancelOrder(input: {{ orderId: {order['id']} }})")
    shop.soon("a cancel returns the new size", lambda: stock() == [4, 5])


def refusals(shop: Shop) -> None:
    many = [shop.offer(f"many-{number}", 1) for number in range(17)]
    reason = shop.guest("collector", dict.fromkeys(many, 1)).check_out()
    shop.that(reason == {"reason": "holdfast-too-many-skus"}, "17 SKUs in a cart have a code of their own")
    cart = shop.guest("nostalgic", {many[0]: 1})
    shop.cluster.run("sku", "close", "many-0")
    shop.cluster.run("sku", "retire", "many-0", "--apply")
    shop.soon("so has a retired SKU", lambda: cart.check_out() == {"reason": "holdfast-unknown-sku"})
    cart = shop.guest("slow", {many[1]: 1, many[2]: 1})
    shop.guest("fast", {many[2]: 1}).check_out()
    fields = "... on OrderStateTransitionError { transitionError holdfastVariantIds }"
    refusal = cart.ask(f'mutation {{ transitionOrderToState(state: "ArrangingPayment") {{ {fields} }} }}')
    shop.that(refusal == {"transitionError": "holdfast-sold-out", "holdfastVariantIds": [str(many[2])]}, "a refusal names its variant")


def catalog(shop: Shop) -> None:
    tracked = shop.variant("tracked", "trackInventory: INHERIT")
    update = f'updateProductVariants(input: [{{ id: {tracked}, customFields: {{ holdfastSku: "tee" }} }}])'
    shop.that("trackInventory" in shop.admin.refusal(f"mutation {{ {update} {{ id }} }}"), "a variant that Vendure tracks gets no SKU")

    poster = shop.offer("poster", 1)
    product = shop.admin.ask(f"{{ productVariant(id: {poster}) {{ productId }} }}")["productId"]
    duplicator = '{ code: "product-duplicator", arguments: [{ name: "includeVariants", value: "true" }] }'
    call = f'duplicateEntity(input: {{ entityName: "Product", entityId: {product}, duplicatorInput: {duplicator} }})'
    copy = shop.admin.do(call, "... on DuplicateEntitySuccess { newEntityId }")["newEntityId"]
    variants = shop.admin.ask(f"{{ product(id: {copy}) {{ variants {{ customFields {{ holdfastSku }} }} }} }}")["variants"]
    shop.that(variants == [{"customFields": {"holdfastSku": "poster"}}], "a copy of a product has the same SKU, as the manual says")

    def indexed() -> list[bool]:
        items = Session(shop.server).ask('{ search(input: { term: "poster" }) { items { productVariantId inStock } } }')["items"]
        return [item["inStock"] for item in items if item["productVariantId"] == str(poster)]

    until("the search index", lambda: indexed() == [True])
    shop.cluster.run("buy", "poster", "--buyer", "somebody", "--confirm")
    until("the shop to show it", lambda: shop.level(int(product)).startswith("OUT"))
    shop.admin.ask("mutation { reindex { id } }")
    shop.soon("a rebuilt search index shows that the last unit is sold", lambda: indexed() == [False])
    shop.cluster.run("sku", "adjust", "poster", "--delta", 1, "--reason", "found")
    shop.soon("and it follows new stock by itself", lambda: indexed() == [True])


CASES = (
    transfers,
    longer_later,
    changed_during_checkout,
    own_hold,
    strangers_hold,
    refused_refund,
    changed_after_payment,
    refusals,
    catalog,
)
