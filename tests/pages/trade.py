"""Who acts in merchant.py, in mode `keys`: the merchant, the shop's server, and buyers with tokens."""

from functools import cache
from typing import Any

from harness import Answer, call, http
from office import console
from playwright.sync_api import Page
from shopping import token_of
from stage import Stage


@cache
def key_of(stage: Stage, role: str) -> str:
    return stage.run("key", "create", {"merchant": "anna", "door": "gate", "shop": "web"}[role], "--role", role)


def merchant(stage: Stage, view: str = "") -> Page:
    return console(stage, view, key_of(stage, "merchant"))


def as_buyer(stage: Stage, buyer: str, path: str, body: dict[str, Any], **claims: object) -> Answer:
    return http("POST", stage.front + path, {"buyer": buyer, **body}, token_of(key_of(stage, "shop"), sub=buyer, **claims))


def buy(stage: Stage, buyer: str, sku: str, quantity: int = 1, **claims: object) -> Answer:
    return as_buyer(stage, buyer, "/v1/orders", {"lines": [{"sku": sku, "quantity": quantity}]}, **claims)


def sell(stage: Stage, buyer: str, units: dict[str, int], **more: object) -> str:
    """An order of the shop's server."""
    order = {"buyer": buyer, "lines": [{"sku": sku, "quantity": quantity} for sku, quantity in units.items()], **more}
    return str(call(f"{stage.url(1)}/v1/orders", order, credential=key_of(stage, "shop"))["id"])


def refusal(answer: Answer) -> str:
    return str(answer.body.get("type", answer.text)).removeprefix("urn:holdfast:problem:")


def under(stage: Stage, sale: str) -> list[tuple[str, str, int | None]]:
    skus = stage.call("GET", f"/v1/skus?sale={sale}")["skus"]
    return [(sku["sku"], sku["title"], None if sku.get("unlimited") else sku["stock"]) for sku in skus]
