"""The shop's page and forms, and the route for payment notices."""

import uuid
from html import escape
from typing import Annotated

from fastapi import FastAPI, Form, Request, Response
from fastapi.responses import HTMLResponse, PlainTextResponse, RedirectResponse
from holdfast import HoldfastError, RefusedError, params
from holdfast.models import Order

from . import hooks, money
from .checkout import PRICES, SHIPPING, check_out
from .client import Client, lifespan
from .stand_ins import hosted_checkout, provider
from .stand_ins.accounts import Buyer

NOTES = {"": "", "sold-out": "There are not that many pairs left.", "empty": "Choose at least one pair."}
Pairs = Annotated[int, Form(ge=0, le=4)]

app = FastAPI(lifespan=lifespan)
app.include_router(hooks.router)
app.include_router(hosted_checkout.router)


def form_of(order: Order) -> str:
    fields = {"cart": order.reference or ""} | {line.sku: str(line.quantity) for line in order.lines}
    hidden = "".join(f'<input type="hidden" name="{escape(name)}" value="{escape(value)}">' for name, value in fields.items())
    goods = escape(", ".join(f"{line.quantity} × {line.sku}" for line in order.lines))
    buttons = {"held": "<button>Pay</button>", "confirmed": f'<button name="order" value="{order.id}" formaction="/cancel">Cancel</button>'}
    return f'<form method="post" action="/buy">{hidden}{goods}: {order.status} {buttons.get(order.status, "")}</form>'


@app.get("/", response_class=HTMLResponse)
async def home(holdfast: Client, buyer: Buyer, note: str = "") -> str:
    goods = ""
    for sku, cents in PRICES.items():
        offer = f"{sku}: €{cents / 100:g} a pair, {(await holdfast.skus.availability(sku)).available} left"
        goods += f'<p><label><input type="number" name="{sku}" min="0" max="4" value="0"> × {offer}</label></p>'
    orders = "".join(map(form_of, (await holdfast.orders.page(buyer=buyer)).orders))
    # The cart is part of the idempotency key. A double click sends the same one twice, and so makes one order.
    return f"""<!doctype html><html lang="en"><meta name="viewport" content="width=device-width"><title>Socks</title>
        <body style="font: 1rem/1.5 system-ui; max-width: 36rem; margin: 2rem auto; padding: 0 1rem"><main>
        <h1>Socks and slippers</h1><p role="status">{NOTES.get(note, "That did not work.")}</p>
        <form method="post" action="/buy"><input type="hidden" name="cart" value="{uuid.uuid4()}">
        {goods}<button>Buy</button> Shipping costs €{SHIPPING / 100:.2f}.</form>
        <h2>Your orders</h2>{orders}</main></html>"""


@app.post("/buy")
async def buy(
    holdfast: Client, buyer: Buyer, cart: Annotated[str, Form(pattern="^[A-Za-z0-9_-]{1,64}$")], socks: Pairs = 0, slippers: Pairs = 0
) -> Response:
    lines = [params.CreateLine(sku=sku, quantity=pairs) for sku, pairs in (("socks", socks), ("slippers", slippers)) if pairs]
    if not lines:
        return RedirectResponse("/?note=empty", 303)
    return RedirectResponse(await check_out(holdfast, buyer, cart, lines) or "/", 303)


@app.post("/cancel")
async def cancel(holdfast: Client, buyer: Buyer, order: Annotated[str, Form(pattern="^[a-z0-9]{1,64}$")]) -> Response:
    """It moves no money. The cancel makes a refund record, which arrives as a webhook."""
    # The shop's key can cancel every order, so the shop must check whose it is.
    if (await holdfast.orders.get(order)).buyer != buyer:
        return RedirectResponse("/?note=unknown-order", 303)
    await holdfast.orders.cancel(order)
    return RedirectResponse("/", 303)


@app.post("/notice", status_code=204)
async def take_notice(holdfast: Client, payment: Annotated[str, Form()]) -> None:
    """Anybody can post a notice, so the shop asks the provider about its payment."""
    if (found := provider.payment(payment)) and found.is_paid:
        await money.take_notice(holdfast, found)


@app.exception_handler(HoldfastError)
async def explain(request: Request, error: HoldfastError) -> Response:
    """After a refusal, the buyer reads why. After any other error, she can send the same form again. A notice must fail, to come again."""
    if request.url.path not in ("/buy", "/cancel"):
        raise error
    if isinstance(error, RefusedError):
        return RedirectResponse(f"/?note={error.code}", 303)
    return PlainTextResponse("No answer yet. Reload this page: nothing happens twice.", 503)
