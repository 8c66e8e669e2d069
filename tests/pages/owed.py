#!/usr/bin/env python3
"""After a bad night, staff honour expired orders, list refunds, count stock, and read of an outage. Needs chromium and axe-core."""

import time
from datetime import datetime, timedelta
from typing import Any

from harness import NODES, call, http, until
from office import act, console, enter, exported, field, follow, heads, says, sign_in, tick, visit
from playwright.sync_api import Route, expect
from stage import Stage, staged
from trade import key_of, merchant, sell


def create(stage: Stage, sku: str, **settings: object) -> None:
    stage.call("POST", "/v1/skus", {"sku": sku, "title": "Gala", **settings})


def expired(stage: Stage, buyer: str, sku: str) -> str:
    order = sell(stage, buyer, {sku: 1}, hold_ttl_ms=1000)
    until("the end of the hold", lambda: stage.call("GET", f"/v1/orders/{order}")["status"] == "expired")
    return order


def notice(stage: Stage, order: str, payment: str) -> Any:
    """What the shop learns when it passes a payment on."""
    return http("POST", f"{stage.url(1)}/v1/orders/{order}/confirm", {"payment": payment}, key_of(stage, "shop")).body


def the_door_is_pointed_to_an_expired_order_and_honours_it(stage: Stage) -> None:
    create(stage, "x-1", plan=stage.call("POST", "/v1/plans", {"rows": [{"name": "A", "seats": list("1234")}]})["id"], per_buyer_limit=1)
    old = expired(stage, "ann", "x-1")
    sell(stage, "ann", {"x-1": 1}, confirm=True)
    page = console(stage, "sales/x-1", key_of(stage, "door"))
    act(page, "Add")
    enter(page, {"Buyer": "ann"})
    act(page, "Review the sale")
    says(page, "“ann” has an expired order.")
    stage.look(page, "owed-pointer")
    follow(page, old)
    act(page, "Leave the page")
    heads(page, "Order of ann")
    act(page, "Honour the order", "Honour the order")
    says(page, "Enter the id of the payment")
    enter(page, {"Id of the payment": "pay-ann"})
    act(page, "Honour the order")
    says(page, "A seat of this order is taken by now.")
    tick(page, "Give other seats if these are taken")
    act(page, "Honour the order")
    says(page, "tick “Sell more than the limit”")
    tick(page, "Sell more than the limit")
    stage.look(page, "owed-honour")
    act(page, "Honour the order")
    says(page, "Payment\npay-ann")
    expect(page.get_by_role("button", name="Honour the order")).to_have_count(0)
    told = notice(stage, old, "pay-ann")
    assert told["status"] == "confirmed" and "refund" not in told, told


def a_merchant_lists_and_exports_the_refunds(stage: Stage) -> None:
    create(stage, "x-2", stock=9)
    late, paid = expired(stage, "bob", "x-2"), sell(stage, "cy", {"x-2": 2})
    ids = [notice(stage, late, "pay-<b>")["refund"]["id"]]
    notice(stage, paid, "pay-cy")
    ids.insert(0, stage.ask("order", "cancel", paid, "x-2:1")["refund"]["id"])
    page = merchant(stage, f"orders/{late}")
    says(page, "Paid too late: The whole payment")
    stage.look(page, "owed-order")
    act(page, "Honour the order")
    enter(page, {"Id of the payment": "pay-<b>"})
    act(page, "Honour the order")
    says(page, "Holdfast has refused this payment before")
    enter(page, {"Id of the payment": "pay-other"})
    act(page, "Honour the order")
    says(page, "This order has a refund due")
    says(page, "Payment pay-<b>")
    expect(field(page, "I have checked that this payment is not refunded")).to_be_visible()
    act(page, "Back")
    visit(page, "orders")
    follow(page, "Refunds")
    expect(page.locator("tbody th .soft")).to_have_text(ids)
    says(page, "Payment pay-<b>")
    says(page, "1 × Gala")
    stage.look(page, "owed-list")
    assert [row["id"] for row in exported(page)] == ids
    enter(page, {"Order id": late})
    act(page, "Find")
    expect(page.locator("tbody th .soft")).to_have_text(ids[1:])
    enter(page, {"Order id": "", "Due from": "2090-01-01T00:00"})
    act(page, "Find")
    says(page, "0 refunds.")


def the_box_office_says_what_was_paid_and_its_records_have_amounts(stage: Stage) -> None:
    create(stage, "x-6", stock=9)
    page = merchant(stage, "sales/x-6")
    follow(page, "Box office")
    act(page, "Add", "Add", "Review the sale")
    enter(page, {"Paid with": "card", "Price of 2 × Gala, in cents": "12.50"})
    act(page, "Sell")
    says(page, "Write only digits")
    enter(page, {"Price of 2 × Gala, in cents": "2500"})
    stage.look(page, "owed-till")
    act(page, "Sell")
    follow(page, "Show the order")
    says(page, "Paid with\nCard terminal")
    act(page, "Cancel the order")
    tick(page, "A part of it")
    enter(page, {"Units of Gala": "1"})
    act(page, "Cancel these units")
    says(page, "1,250 from a payment without an id")
    says(page, "Check this:")
    act(page, "Cancel the order")
    tick(page, "The money has already left")
    act(page, "Cancel these units")
    says(page, "The money had already left, so nothing is due.")
    stage.look(page, "owed-amounts")
    visit(page, "export")
    tick(page, "Payments and refunds")
    rows = [(row["kind"], row["paid"], row["refunded"]) for row in exported(page) if row["paid_with"] == "card"]
    assert rows == [("payment", "2500", ""), ("refund", "", "1250"), ("settled", "", "1250")], rows


def a_reopening_leaves_a_call_off_that_came_just_before_it(stage: Stage) -> None:
    create(stage, "x-3", stock=9)
    stage.run("sku", "close", "x-3")
    page = merchant(stage, "sales/x-3")

    def call_off_first(route: Route) -> None:
        stage.call("POST", "/v1/skus/x-3/call-off")
        route.fallback()

    page.route("**/open", call_off_first, times=1)
    act(page, "Reopen sale: x-3", "Reopen the sale")
    says(page, "The close has ended, but “Gala” was called off meanwhile.")
    assert stage.call("GET", "/v1/skus/x-3")["halt"]["kind"] == "called_off"


def changed_choices_are_counted_apart(stage: Stage) -> None:
    create(stage, "x-4", kind="sale", opens_at="2090-01-01T00:00:00Z")
    for size in "sm":
        create(stage, f"x-4-{size}", sale="x-4", stock=1)
    stage.run("line", "set", "x-4")
    place = stage.call("POST", "/v1/skus/x-4/line", {"buyer": "di", "choices": ["x-4-s"]})["id"]
    call(f"{stage.url(1)}/v1/places/{place}/choices", {"choices": ["x-4-s", "x-4-m"]}, credential=key_of(stage, "shop"))
    page = merchant(stage, "sales/x-4/line")
    says(page, "Buyers have changed what they wait for 1 time.")
    stage.look(page, "owed-choices")
    assert "changed 1 time by buyers" in stage.run("line", "show", "x-4")


def the_overview_and_status_report_an_outage(stage: Stage) -> None:
    create(stage, "x-5", stock=9)
    sell(stage, "eve", {"x-5": 1})
    for node in NODES:
        stage.kill(node)
    # The outage itself: a shorter gap does not count as one.
    time.sleep(13)
    stage.revive(*NODES)
    until("the report", lambda: "last_outage" in stage.call("GET", "/v1/cluster/health"))
    outage = stage.call("GET", "/v1/cluster/health")["last_outage"]
    assert outage["sentence"] in stage.run("status")
    before, after = outage["sentence"].split(outage["ended_at"])
    in_tokyo = datetime.fromisoformat(outage["ended_at"]) + timedelta(hours=9)
    page = stage.page(zone="Asia/Tokyo")
    page.goto(f"{stage.url(1, 'admin')}/console")
    sign_in(page, stage.operator_key)
    heads(page, "Sales")
    for view in ("cluster", "sales"):
        visit(page, view)
        heads(page, view.title())
        says(page, f"Last outage: {before}{in_tokyo.day} ")
        says(page, f"{in_tokyo:%Y, %H:%M:%S} UTC+9{after}.")
    stage.look(page, "owed-outage")


if __name__ == "__main__":
    with staged(__doc__) as running:
        running.ask_for_keys()
        running.play(
            the_door_is_pointed_to_an_expired_order_and_honours_it,
            a_merchant_lists_and_exports_the_refunds,
            the_box_office_says_what_was_paid_and_its_records_have_amounts,
            a_reopening_leaves_a_call_off_that_came_just_before_it,
            changed_choices_are_counted_apart,
            the_overview_and_status_report_an_outage,
        )
