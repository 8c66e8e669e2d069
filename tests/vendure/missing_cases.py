"""Charges whose order the providers' plugins cannot find, and deletions of orders that have a note about a charge."""

import secrets
from typing import Any

from charges import ADDRESS, Charge, ends, mollie, stripe
from order_cases import open_draft
from storefront import SOCKS, Shop
from vendure import Session


def sign_in(shop: Shop, name: str, password: str, session: Session | None = None) -> Session:
    session = session or Session(shop.server)
    session.do(f'login(username: "{name}@example.org", password: "{password}")')
    return session


def member(shop: Shop, name: str) -> tuple[Session, str]:
    """Her session and her password."""
    password = secrets.token_hex(8)
    account = f'emailAddress: "{name}@example.org", password: "{password}", firstName: "{name}", lastName: "Member"'
    Session(shop.server).do(f"registerCustomerAccount(input: {{ {account} }})")
    return sign_in(shop, name, password), password


def noted(shop: Shop, what: str, *charges: Charge) -> None:
    """The providers repeat a webhook that has failed."""
    statuses = [[charge.pay().notify() for charge in charges] for _ in range(2)]
    shop.that(set(statuses[1]) <= {200, 201}, f"{what}: the repeated webhook is accepted: {statuses}")
    ends(shop, what, list(charges), noted=len(charges))


def guests_cart(shop: Shop) -> None:
    belt = shop.offer("belt", 5)
    home, password = member(shop, "merger")
    code = home.fill({SOCKS: 1}).ask("{ activeOrder { code } }")["code"]
    guest = shop.guest("", {belt: 1})
    first = stripe(shop, guest)
    second = stripe(shop, guest.fill({belt: 1}))
    sign_in(shop, "merger", password, guest)
    shop.that(first.notify("another secret") >= 400 and not shop.orders([first.code]), "a wrong signature makes no order for a note")
    noted(shop, "a sign-in deletes a guest's cart with two charges", first, second)
    shop.that(shop.order(first.code)["state"] == "Cancelled" and not shop.order(code)["payments"], "the notes are on a cancelled order")

    # The guest's quantity replaces the two belts.
    guest = shop.guest("", {belt: 3})
    charge = stripe(shop, guest).pay()
    charge.notify()
    cart = sign_in(shop, "merger", password, guest).ask("{ activeOrder { code totalQuantity } }")
    ends(shop, "the webhook comes before that sign-in", [charge], noted=1)
    shop.that(cart == {"code": code, "totalQuantity": 4}, "the carts are still merged")


def members_cart(shop: Shop) -> None:
    """A guest's cart replaces an empty one."""
    tie = shop.offer("bow-tie", 5)
    for when in ("after", "before"):
        home, password = member(shop, f"emptier-{when}")
        charges = [stripe(shop, home.fill({tie: 1})), mollie(shop, home)]
        home.do("removeAllOrderLines")
        if when == "before":
            for charge in charges:
                charge.pay().notify()
        guest = shop.guest("", {SOCKS: 1})
        cart = guest.ask("{ activeOrder { code } }")
        sign_in(shop, f"emptier-{when}", password, guest)
        shop.that(guest.ask("{ activeOrder { code } }") == cart, "a guest's cart replaces the customer's emptied one")
        if when == "before":
            ends(shop, "its webhooks come before that", charges, noted=2)
        else:
            noted(shop, "its webhooks come after that", *charges)


def payment_link(shop: Shop, order: Any) -> Charge:
    shop.admin.ask(f"mutation {{ setDraftOrderShippingAddress(orderId: {order['id']}, input: {ADDRESS}) {{ id }} }}")
    intent = shop.admin.do(f'createMolliePaymentIntent(input: {{ orderId: "{order["id"]}" }})', "... on MolliePaymentIntent { url }")
    return Charge(shop, intent["url"].rsplit("/", 1)[1])


def drafts(shop: Shop) -> None:
    def delete(order: Any) -> str:
        return str(shop.admin.ask(f"mutation {{ deleteDraftOrder(orderId: {order['id']}) {{ result }} }}")["result"])

    shelf = shop.offer("shelf", 1)
    order = open_draft(shop, shelf)
    charge = payment_link(shop, order)
    shop.that((shop.units("shelf"), delete(order), shop.units("shelf")) == ((0, 1), "DELETED", (1, 0)), "a deleted draft releases its hold")
    shop.that(charge.notify() >= 400 and not shop.orders([charge.code]), "its unpaid charge makes no order for a note")
    noted(shop, "the link of a deleted draft is paid", charge)

    order = open_draft(shop, SOCKS)
    charge = payment_link(shop, order).pay("authorized")
    charge.notify()
    shop.that(delete(order) == "NOT_DELETED", "a draft with a note about a charge cannot be deleted")
    history = 'history(options: { filter: { type: { eq: "ORDER_NOTE" } } }) { items { id } }'
    for note in (shop.admin.ask(f"{{ order(id: {order['id']}) {{ {history} }} }}") or {"history": {"items": []}})["history"]["items"]:
        shop.admin.ask(f"mutation {{ deleteOrderNote(id: {note['id']}) {{ result }} }}")
    shop.that(delete(order) == "DELETED", "until staff delete the note")


def changed_settings(shop: Shop) -> None:
    def update(entity: str, fields: str) -> None:
        shop.admin.ask(f"mutation {{ update{entity}(input: {{ {fields} }}) {{ __typename }} }}")

    method = shop.admin.ask('{ paymentMethods(options: { filter: { code: { eq: "stripe" } } }) { items { id } } }')["items"][0]["id"]
    charge = stripe(shop, shop.guest("disabled", {SOCKS: 1})).pay()
    update("PaymentMethod", f"id: {method}, enabled: false")
    charge.notify()
    update("PaymentMethod", f"id: {method}, enabled: true")
    ends(shop, "Stripe's method is disabled before the webhook", [charge], noted=1)

    # With one channel, Vendure takes any token.
    zones = "defaultShippingZoneId: 1, defaultTaxZoneId: 1"
    fields = f'code: "second", token: "second", defaultLanguageCode: en, defaultCurrencyCode: USD, pricesIncludeTax: false, {zones}'
    second = shop.admin.do(f"createChannel(input: {{ {fields} }})", "... on Channel { id }")
    charges = [begin(shop, shop.guest(f"token-{begin.__name__}", {SOCKS: 1})).pay() for begin in (stripe, mollie)]
    channel = shop.admin.ask("{ activeChannel { id token } }")
    update("Channel", f'id: {channel["id"]}, token: "renewed"')
    for charge in charges:
        charge.notify()
    ends(shop, "the channel has a new token before the webhooks", charges, noted=2)
    update("Channel", f'id: {channel["id"]}, token: "{channel["token"]}"')
    shop.admin.ask(f"mutation {{ deleteChannel(id: {second['id']}) {{ result }} }}")


CASES = (guests_cart, members_cart, drafts, changed_settings)
