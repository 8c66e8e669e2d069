"""Stripe and Mollie as a buyer and a shop see them, and the ledger over all three systems. sdk/vendure/test/providers.ts is their API."""

import hmac
import json
import time
from collections import Counter
from contextlib import closing, suppress
from http.client import HTTPConnection
from typing import Any
from urllib.parse import urlsplit

from harness import HOST, PATIENCE_SECONDS, until
from storefront import PLACED, Shop
from vendure import IN_FLIGHT, Session

WEBHOOK_SECRET = "whsec_for_tests"
ADDRESS = '{ streetLine1: "Main Street 1", city: "Berlin", postalCode: "10115", countryCode: "DE" }'


class Charge:
    def __init__(self, shop: Shop, name: str) -> None:
        self.shop, self.id, self.file = shop, name, shop.charges / f"{name}.json"
        self.fields = json.loads(self.file.read_text())
        self.code: str = self.fields["code"]

    def pay(self, status: str = "paid") -> "Charge":
        """The buyer pays at the provider. No webhook is sent yet."""
        self.fields["status"] = status
        self.file.with_suffix(".new").write_text(json.dumps(self.fields))
        self.file.with_suffix(".new").rename(self.file)
        return self

    def refunds(self) -> list[int]:
        file = self.file.with_suffix(".refunds")
        return [int(line) for line in file.read_text().split()] if file.exists() else []

    def notify(self, secret: str = WEBHOOK_SECRET) -> int:
        """Sends the webhook, and returns the status of its answer."""
        if self.id.startswith("tr_"):
            path, body = urlsplit(self.fields["webhookUrl"]).path, f"id={self.id}"
            headers = {"Content-Type": "application/x-www-form-urlencoded"}
        else:
            intent = {"id": self.id, "amount_received": self.fields["cents"], "metadata": self.fields["metadata"]}
            path, body = "/payments/stripe", json.dumps({"type": "payment_intent.succeeded", "data": {"object": intent}})
            now = int(time.time())
            signature = hmac.new(secret.encode(), f"{now}.{body}".encode(), "sha256").hexdigest()
            headers = {"Content-Type": "application/json", "Stripe-Signature": f"t={now},v1={signature}"}
        with IN_FLIGHT, closing(HTTPConnection(HOST, self.shop.server.port, timeout=PATIENCE_SECONDS)) as connection:
            connection.request("POST", path, body, headers)
            return connection.getresponse().status

    def fate(self, order: Any) -> str:
        """`sold`, `refunded` or `noted`. Anything else is a difference between the provider and Vendure."""
        payments = [payment for payment in order["payments"] if payment["transactionId"] == self.id]
        cents, refunds = self.fields["cents"], self.refunds()
        if not payments and not refunds and sum(self.id in note for note in self.shop.notes(order)) == 1:
            return "noted"
        state = "Authorized" if self.fields["status"] == "authorized" else "Settled"
        if [(payment["amount"], payment["state"]) for payment in payments] == [(cents, state)]:
            recorded = payments[0]["refunds"]
            if order["state"] in PLACED and not refunds and not recorded:
                return "sold"
            if order["state"] == "Cancelled" and refunds == [cents] and recorded == [{"state": "Settled", "total": cents}]:
                return "refunded"
            alert = f"Payment {payments[0]['id']} of"
            if (
                order["state"] != "PaymentSettled"
                and not refunds
                and any(alert in note or "has a payment" in note for note in self.shop.notes(order))
            ):
                return "noted"
        return f"{self.id} has the refunds {refunds}, and Vendure has {order}"


def with_address(buyer: Session) -> Session:
    buyer.do(f"setOrderShippingAddress(input: {ADDRESS})")
    return buyer


def stripe(shop: Shop, buyer: Session) -> Charge:
    return Charge(shop, buyer.ask("mutation { createStripePaymentIntent }").removesuffix("_secret"))


def try_mollie(shop: Shop, buyer: Session, at_once: bool = True) -> Charge | str:
    """The charge, or the reason against it."""
    fields = "... on MolliePaymentIntent { url } ... on ErrorResult { message }"
    intent = buyer.ask(f"mutation {{ createMolliePaymentIntent(input: {{ immediateCapture: {json.dumps(at_once)} }}) {{ {fields} }} }}")
    return Charge(shop, intent["url"].rsplit("/", 1)[1]) if "url" in intent else str(intent["message"])


def mollie(shop: Shop, buyer: Session, at_once: bool = True) -> Charge:
    charge = try_mollie(shop, with_address(buyer), at_once)
    assert isinstance(charge, Charge), charge
    return charge


def ledger(shop: Shop, charges: list[Charge]) -> Counter[str]:
    """Counts the fates of the charges. A payment without a charge, and units that differ from Holdfast's, are further entries."""
    codes = [charge.code for charge in charges]
    orders = {order["code"]: order for order in shop.orders(codes)}
    fates = Counter(charge.fate(orders[charge.code]) if charge.code in orders else "no order" for charge in charges)
    known = {charge.id for charge in charges}
    fates.update(f"no charge: {p}" for order in orders.values() for p in order["payments"] if p["transactionId"] not in known)
    fates.update(shop.unit_differences(list(orders.values()), ("confirmed",), codes))
    return fates


def ends(shop: Shop, what: str, charges: list[Charge], **wanted: int) -> None:
    with suppress(TimeoutError):
        until(what, lambda: ledger(shop, charges) == wanted, lambda _: time.sleep(0.5))
    found = ledger(shop, charges)
    shop.that(found == wanted, f"{what}: {dict(found)}")
