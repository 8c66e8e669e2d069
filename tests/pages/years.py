#!/usr/bin/env python3
"""A merchant in the console, a year after the sale: old orders, an erased buyer, a retired item. Needs chromium and axe-core."""

import re

from harness import NODES, run, until
from office import act, confirm_call_off, enter, exported, follow, heads, lose_the_answer, says, tick, visit
from playwright.sync_api import expect
from stage import Stage, staged
from trade import key_of, merchant, sell

YEAR_MS = 365 * 24 * 3_600_000
ORDERS: dict[str, str] = {}


def a_year_passes(stage: Stage) -> None:
    # The key of root ends after an hour.
    stage.operator_key = stage.run("key", "create", "ops", "--role", "operator")
    key_of(stage, "merchant")
    for sku in ("gig", "mug", "cap"):
        stage.run("sku", "create", sku, "--stock", 9, "--hold-ttl-ms", 0)
    ORDERS["ann"] = sell(stage, "ann", {"mug": 2}, reference="WEB-1")
    ORDERS["bob"] = sell(stage, "bob", {"mug": 3})
    ORDERS["cy"] = sell(stage, "cy", {"gig": 1})
    ORDERS["eve"] = sell(stage, "eve", {"cap": 1})
    sell(stage, "gus", {"cap": 2})
    for node in NODES:
        stage.kill(node)
        run("flock", stage.data / f"node-{node}/lock", "true")
    stage.revive(*NODES, clock_offset_ms=YEAR_MS)
    until("the state to forget the orders", lambda: stage.ask("settings", "show")["remembered_orders"] == 0)


def sold(stage: Stage, sku: str) -> int:
    return int(stage.call("GET", f"/v1/skus/{sku}/audit")["confirmed"])


def an_old_order_is_cancelled_in_part_once_and_then_whole(stage: Stage) -> None:
    page = merchant(stage, f"orders/{ORDERS['bob']}")
    act(page, "Cancel the order")
    tick(page, "A part of it")
    enter(page, {"Units of mug": "1"})
    page.route("**/cancel", lambda route: lose_the_answer(route) if "any_age" in (route.request.post_data or "") else route.fallback())
    act(page, "Cancel these units")
    says(page, "may or may not")
    page.unroute("**/cancel")
    page.reload()
    act(page, "Find out")
    act(page, "Send it again")
    says(page, "Cancelled: 1 unit.")
    assert sold(stage, "mug") == 4
    act(page, "Cancel the order")
    act(page, "Cancel these units")
    says(page, "The order is cancelled.")
    steps = ("Sold", "in part: 1 × mug.*anna", "Cancelled: 2 × mug")
    expect(page.locator("#history li")).to_have_text([re.compile(step) for step in steps])
    assert sold(stage, "mug") == 2


def an_old_order_is_passed_on_and_its_item_is_called_off(stage: Stage) -> None:
    page = merchant(stage, f"orders/{ORDERS['eve']}/change")
    enter(page, {"Buyer": "flo"})
    act(page, "Review the change", "Change the order")
    heads(page, "Order of flo")
    visit(page, "sales", "cap", "call-off")
    act(page, "Call it off")
    confirm_call_off(page, "cap")
    says(page, "The sale is called off")
    assert sorted(page.locator("#refunds td:nth-child(2)").all_inner_texts()) == ["flo", "gus"]
    assert sold(stage, "cap") == 0


def an_erased_buyer_has_no_name_and_the_order_is_cancelled_whole(stage: Stage) -> None:
    stage.run("buyer", "erase", "ann", "--apply")
    page = merchant(stage, "orders")
    says(page, "an erased buyer")
    follow(page, ORDERS["ann"])
    heads(page, "Order of an erased buyer")
    expect(page.locator("main")).not_to_contain_text("WEB-1")
    stage.look(page, "years-erased")
    act(page, "Cancel the order")
    says(page, "it can only be cancelled whole")
    expect(page.get_by_label("A part of it")).to_have_count(0)
    act(page, "Cancel these units")
    says(page, "The order is cancelled.")


def a_retired_item_is_not_taken_for_the_new_one_of_its_name(stage: Stage) -> None:
    stage.run("sku", "close", "gig")
    stage.run("sku", "retire", "gig", "--apply")
    stage.run("sku", "create", "gig", "--stock", 5, "--title", "This year")
    page = merchant(stage, "orders")
    says(page, "1 × gig (retired)")
    follow(page, ORDERS["cy"])
    heads(page, "Order of cy")
    expect(page.locator("main")).not_to_contain_text("This year")
    act(page, "Cancel the order")
    says(page, "nothing goes back on sale")
    stage.look(page, "years-retired")
    act(page, "Cancel these units")
    says(page, "The order is cancelled.")
    assert stage.call("GET", "/v1/skus/gig")["available"] == 5
    sell(stage, "di", {"gig": 1})
    visit(page, "export")
    assert [(row["buyer"], row["retired"]) for row in exported(page) if row["sku"] == "gig"] == [("di", ""), ("cy", "yes")]


if __name__ == "__main__":
    with staged(__doc__) as running:
        running.ask_for_keys()
        a_year_passes(running)
        running.play(
            an_old_order_is_cancelled_in_part_once_and_then_whole,
            an_old_order_is_passed_on_and_its_item_is_called_off,
            an_erased_buyer_has_no_name_and_the_order_is_cancelled_whole,
            a_retired_item_is_not_taken_for_the_new_one_of_its_name,
        )
