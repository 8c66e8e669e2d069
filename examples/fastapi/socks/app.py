"""The shop's page and forms, and the route for payment notices."""

import uuid
from html import escape
from typing import Annotated

from fastapi import FastAPI, Form, Request, Response
from fastapi.responses import HTMLResponse, PlainTextResponse, RedirectResponse
from holdfast import HoldfastError, RefusedError
from holdfast.models import Order

from . import hooks
from .checkout import CENTS_A_PAIR, SKU, check_out
from .client import Client, lifespan
from .money import confirm
from .stand_ins import hosted_checkout, provider
from .stand_ins.accounts import Buyer

app = FastAPI(lifespan=lifespan)
app.include_router(hooks.router)
app.include_router(hosted_checkout.router)


def form_of(order: Order) -> str:
    pairs, cart = order.lines[0].quantity, escape(order.reference or "")
    buttons = {
        "held": f'<input type="hidden" name="cart" value="{cart}"><button name="pairs" value="{pairs}">Pay</button>',
        "confirmed": f'<button name="order" value="{order.id}" formaction="/cancel">Cancel</button>',
    }
    return f'<form method="post" action="/buy">{pairs} × socks: {order.status} {buttons.get(order.status, "")}</form>'


@app.get("/", response_class=HTMLResponse)
async def home(holdfast: Client, buyer: Buyer, note: str = "") -> str:
    available = (await holdfast.skus.availability(SKU)).available
    said = "There are not that many pairs left." if note == "sold-out" else note and "That did not work."
    orders = "".join(map(form_of, (await holdfast.orders.page(buyer=buyer)).orders))
    # The cart is part of the idempotency key. A double click sends the same one twice, and so makes one order.
    return f"""<!doctype html><html lang="en"><meta name="viewport" content="width=device-width"><title>Socks</title>
        <body style="font: 1rem/1.5 system-ui; max-width: 36rem; margin: 2rem auto; padding: 0 1rem"><main>
        <h1>Socks</h1><p role="status">{said}</p><p>€{CENTS_A_PAIR / 100:g} a pair, {available} left</p>
        <form method="post" action="/buy"><input type="hidden" name="cart" value="{uuid.uuid4()}">
        <label>Pairs <input type="number" name="pairs" min="1" max="4" value="1" required></label> <button>Buy</button></form>
        <h2>Your orders</h2>{orders}</main></html>"""


@app.post("/buy")
async def buy(
    holdfast: Client, buyer: Buyer, cart: Annotated[str, Form(pattern="^[A-Za-z0-9_-]{1,64}$")], pairs: Annotated[int, Form(ge=1, le=4)]
) -> Response:
    return RedirectResponse(await check_out(holdfast, buyer, cart, pairs) or "/", 303)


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
        await confirm(holdfast, found)


@app.exception_handler(HoldfastError)
async def explain(request: Request, error: HoldfastError) -> Response:
    """After a refusal, the buyer reads why. After any other error, she can send the same form again. A notice must fail, to come again."""
    if request.url.path not in ("/buy", "/cancel"):
        raise error
    if isinstance(error, RefusedError):
        return RedirectResponse(f"/?note={error.code}", 303)
    return PlainTextResponse("No answer yet. Reload this page: nothing happens twice.", 503)
