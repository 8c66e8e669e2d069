#!/usr/bin/env python3
"""A merchant in the console sees which order has replaced which, and sets a stock. Needs chromium and axe-core."""

import re

from harness import call
from office import act, agrees_with_command, enter, exported, follow, heads, lose_the_answer, says, visit
from playwright.sync_api import Page, expect
from stage import Stage, staged
from trade import key_of, merchant, sell

MARKUP = "<b>pi</b>"


def pay(stage: Stage, order: str, payment: str) -> None:
    call(f"{stage.url(1)}/v1/orders/{order}/confirm", {"payment": payment}, credential=key_of(stage, "shop"))


def fact(page: Page, name: str, text: str) -> None:
    expect(page.locator(f"dt:text-is('{name}') + dd")).to_have_text(text)


def replaced_orders_are_linked_and_a_refund_finds_the_payment(stage: Stage) -> None:
    stage.run("sale", "create", "shoe")
    for size in (41, 42, 43):
        stage.run("sku", "create", f"shoe-{size}", "--sale", "shoe", "--stock", 5)
    cart = sell(stage, "ann", {"shoe-41": 2})
    paid = sell(stage, "ann", {"shoe-41": 1}, replaces=cart)
    pay(stage, paid, MARKUP)
    page = merchant(stage, f"orders/{paid}")
    act(page, "Cancel the order")
    larger = sell(stage, "ann", {"shoe-42": 1}, replaces=paid, confirm=True)
    with page.expect_response("**/cancel") as answer:
        act(page, "Cancel these units")
    assert answer.value.json()["type"].endswith("order-replaced")
    expect(page.locator("dialog [role=alert]")).to_contain_text("replaced")
    act(page, "Back")
    says(page, "no reason for a refund")
    expect(page.locator(".heading .chip")).to_have_text("replaced")
    expect(page.locator("main button")).to_have_count(0)
    expect(page.locator("#history b")).to_have_text(["Ordered and held", "Sold", "Replaced"])
    expect(page.locator("#history li").first).to_contain_text(f"Replaces {cart}")
    expect(page.locator("#history li").last).to_contain_text(f"Replaced by {larger}")
    stage.look(page, "replaced-old")

    gift = sell(stage, "bob", {"shoe-43": 1}, replaces=larger, confirm=True)
    follow(page, "Show the new order")
    fact(page, "Replaced by", gift)
    follow(page, "Show the new order")
    heads(page, "Order of bob")
    fact(page, "Replaces", larger)
    fact(page, "Paid before", f"{MARKUP} in {paid}")
    stage.look(page, "replaced-new")
    act(page, "Cancel the order")
    says(page, "also what was paid for the orders that this one has replaced")
    act(page, "Cancel these units")
    expect(page.locator(".heading .chip")).to_have_text("cancelled")
    page.route(f"**/v1/orders/{paid}", lambda route: route.abort())
    page.reload()
    fact(page, "Paid before", f"For earlier payments, see {paid}")

    visit(page, "orders")
    expect(page.locator("#orders .chip")).to_have_text(["cancelled", "replaced", "replaced", "replaced"])
    expect(page.locator(f"[data-key='{paid}'] th")).to_have_text(re.compile(f"Replaces {cart}Replaced by {larger}"))
    stage.look(page, "replaced-list")
    visit(page, "sales")
    says(page, "1 × shoe-42 replaced")
    visit(page, "export")
    rows = exported(page)
    links = [(gift, larger, ""), (larger, paid, gift), (paid, cart, larger), (cart, "", paid)]
    assert [(row["order"], row["replaces"], row["replaced_by"]) for row in rows] == links
    assert all(agrees_with_command(stage, row, "shoe") for row in rows)


def limit_is_entered(stage: Stage, page: Page, sale: str) -> None:
    stage.run("sale", "create", sale)
    visit(page, "sales", sale)
    act(page, f"Change capacity: {sale}")
    enter(page, {"Units in all, with those that are sold": "30", "Reason": "The room"})


def a_stock_is_set_once_and_only_if_it_is_unchanged(stage: Stage) -> None:
    page = merchant(stage)
    limit_is_entered(stage, page, "club")
    page.route("**/adjustments", lose_the_answer, times=1)
    with page.expect_request("**/adjustments") as sent:
        act(page, "Change the capacity")
    assert sent.value.post_data_json == {"stock": 30, "if_stock": 10**12, "reason": "The room"}
    says(page, "may or may not")
    act(page, "Change the capacity")
    says(page, "is changed")
    assert stage.call("GET", "/v1/skus/club")["stock"] == 30

    limit_is_entered(stage, page, "bar")
    stage.run("sku", "set", "bar", "--stock", 50)
    act(page, "Change the capacity")
    says(page, "The capacity was changed meanwhile")
    assert stage.call("GET", "/v1/skus/bar")["stock"] == 50

    limit_is_entered(stage, page, "pub")
    stage.run("sku", "create", "pub-entry", "--sale", "pub", "--stock", "none")
    for buyer in range(4):
        sell(stage, f"guest-{buyer}", {"pub-entry": 10})
    act(page, "Change the capacity")
    says(page, "Orders have more units than this")


if __name__ == "__main__":
    with staged(__doc__) as running:
        running.ask_for_keys()
        running.play(
            replaced_orders_are_linked_and_a_refund_finds_the_payment,
            a_stock_is_set_once_and_only_if_it_is_unchanged,
        )
