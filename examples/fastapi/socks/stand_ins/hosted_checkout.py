"""A STAND-IN for the provider's hosted checkout. Unlike a real one, it has buttons that delay and repeat a notice, and play the bank."""

import os
import time
from typing import Annotated

import httpx
from fastapi import APIRouter, Depends, Form, HTTPException, Response
from fastapi.responses import HTMLResponse, PlainTextResponse, RedirectResponse

from . import provider

router = APIRouter()


def named(payment_id: str) -> provider.Payment:
    if not (payment := provider.payment(payment_id)):
        raise HTTPException(404)
    return payment


@router.get("/provider/{payment_id}", response_class=HTMLResponse)
def show(payment: Annotated[provider.Payment, Depends(named)]) -> str:
    if payment.is_paid:
        form = f"""<p>{"Charged back" if payment.is_disputed else "Paid"}. Refunded: €{provider.refunded_cents(payment.id) / 100:.2f}</p>
            <button>Send the notice</button> <button name="bank" value="dispute">Dispute the payment</button>
            <button name="bank" value="fail">Let its refunds fail</button>"""
    elif time.time() < payment.ends_at:
        form = '<button>Pay</button> <button name="notice" value="later">Pay, but delay the notice</button>'
    else:
        form = "This checkout has ended."
    return f"""<!doctype html><html lang="en"><meta name="viewport" content="width=device-width"><title>Checkout</title>
        <main><p>Stand-in for a hosted checkout. No money moves.</p><h1>€{payment.cents / 100:.2f}</h1>
        <form method="post">{form}</form><p><a href="/">Back to the shop</a></p></main></html>"""


@router.post("/provider/{payment_id}")
def pay(
    payment: Annotated[provider.Payment, Depends(named)], notice: Annotated[str, Form()] = "now", bank: Annotated[str, Form()] = ""
) -> Response:
    provider.pay(payment)
    if bank == "dispute":
        provider.dispute(payment)
    if bank == "fail":
        provider.fail_refunds(payment)
    if notice != "later":
        taken = httpx.post(f"{os.environ['SHOP_URL']}/notice", data={"payment": payment.id}, timeout=30, trust_env=False)
        if not taken.is_success:
            return PlainTextResponse("The shop has not taken the notice. Reload this page to send it again.", 502)
    return RedirectResponse(f"/provider/{payment.id}", 303)
