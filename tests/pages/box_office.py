#!/usr/bin/env python3
"""A merchant in the console sells seats: the map of a hall and of a train, blocks, returns, copies. Needs chromium and axe-core."""

import re
from base64 import b64decode
from typing import Any
from urllib.parse import urlencode

from harness import call, until
from office import act, agrees_with_command, console, enter, exported, field, follow, heads, lose_the_answer, says, tick, visit
from playwright.sync_api import Page, expect
from stage import Stage, press, serving, staged
from trade import key_of, merchant

MARKUP = '<img src=x onerror="throw 1">, B'
HALL = [{"name": name, "seats": list("12345")} for name in ("A", MARKUP, "C")]
# The colours of the plan, in the light scheme.
TAKEN, BLOCKED = [0xB9, 0xBC, 0xBD], [0x4B, 0x4F, 0x57]
PIXELS = """(canvas, colour) => canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height).data
    .filter((_, at, all) => at % 4 === 0 && colour.every((part, offset) => all[at + offset] === part)).length"""


def add_plan(stage: Stage, rows: object) -> str:
    return str(stage.call("POST", "/v1/plans", {"rows": rows})["id"])


def seat(stage: Stage, buyer: str, sku: str, *seats: str, **journey: str) -> str:
    order = {"buyer": buyer, "lines": [{"sku": sku, "quantity": len(seats), "seats": seats, **journey}], "confirm": True}
    return str(call(f"{stage.url(1)}/v1/orders", order, credential=key_of(stage, "shop"))["id"])


def blocked(stage: Stage, sku: str) -> list[int]:
    shown = stage.call("GET", f"/v1/skus/{sku}/map?blocked=true&consistency=linearizable")
    bits = int.from_bytes(b64decode(shown["blocked"]), "little")
    return [number for number in range(shown["seats"]) if bits >> number & 1]


def lines_of(stage: Stage, order: str) -> Any:
    return stage.call("GET", f"/v1/orders/{order}")["lines"]


def counts(page: Page, free: int, taken: int, off_sale: int) -> None:
    expect(page.locator("#free b, #taken b, #blocked b")).to_have_text([f"{count:,}" for count in (free, taken, off_sale)])


def draws(page: Page, colour: list[int]) -> bool:
    return bool(page.locator("canvas").evaluate(PIXELS, colour))


def a_seated_sale_is_created_from_a_plan(stage: Stage) -> None:
    plan = add_plan(stage, HALL)
    page = merchant(stage, "new")
    tick(page, "A sale with seats")
    tick(page, "From a stored plan")
    enter(page, {"Title": "Gala", "Seating plan": "0" * 32, "Sizes or ticket kinds": "Adult\nChild"})
    tick(page, "At once")
    act(page, "Create the sale")
    says(page, "No plan has this id")
    enter(page, {"Seating plan": plan})
    expect(field(page, "Capacity")).to_be_hidden()
    stage.look(page, "seats-new")
    act(page, "Create the sale")
    heads(page, "Gala")
    says(page, "15, with 0 blocked")
    expect(page.get_by_role("button", name="Change capacity")).to_have_count(0)
    assert stage.call("GET", "/v1/skus/gala")["seating"]["plan"] == plan


def the_map_fills_and_seats_are_blocked_by_keyboard(stage: Stage) -> None:
    page = merchant(stage)
    follow(page, "15 seats")
    counts(page, 15, 0, 0)
    assert not draws(page, TAKEN)
    seat(stage, "ann", "gala-adult", "A-1", "A-2")
    counts(page, 13, 2, 0)
    until("sold seats on the plan", lambda: draws(page, TAKEN), serving(page))
    assert not draws(page, BLOCKED)
    expect(page.get_by_role("button", name="1 taken")).to_be_disabled()

    press(page.get_by_role("button", name="5 free"))
    field(page, "Row").focus()
    page.keyboard.press("ArrowDown")
    act(page, "Choose the whole row")
    says(page, f"6 seats chosen: A-5, {MARKUP}-1")
    stage.look(page, "seats-chosen")
    act(page, "Block", "Block 6 seats")
    expect(field(page, "Reason")).to_have_attribute("aria-invalid", "true")
    page.keyboard.insert_text("press")
    stage.look(page, "seats-block")
    page.route("**/adjustments", lose_the_answer, times=1)
    act(page, "Block 6 seats")
    says(page, "may or may not")
    act(page, "Block 6 seats")
    says(page, "6 seats blocked.")
    counts(page, 7, 2, 6)
    until("blocked seats on the plan", lambda: draws(page, BLOCKED), serving(page))
    assert blocked(stage, "gala") == [4, 5, 6, 7, 8, 9]

    act(page, "2 blocked", "Unblock")
    enter(page, {"Reason": "one fewer"})
    act(page, "Unblock 1 seat")
    counts(page, 8, 2, 5)
    assert blocked(stage, "gala") == [4, 5, 7, 8, 9]
    visit(page, "sales")
    says(page, "1 seat of gala unblocked: one fewer")


def a_seat_that_is_sold_meanwhile_is_not_blocked(stage: Stage) -> None:
    page = merchant(stage, "sales/gala/seats")
    enter(page, {"Row": "C: 1 to 5"})
    act(page, "1 free", "2 free", "Block")
    enter(page, {"Reason": "camera"})
    seat(stage, "bob", "gala-adult", "C-2")
    act(page, "Block 2 seats")
    expect(page.locator("dialog [role=alert]")).to_contain_text("C-2")
    act(page, "Back")
    says(page, "no longer chosen: C-2.")
    says(page, "1 seat chosen: C-1")
    assert blocked(stage, "gala") == [4, 5, 7, 8, 9]


def a_click_on_the_plan_chooses_a_seat_of_a_stadium(stage: Stage) -> None:
    rows = [{"name": f"R{row}", "seats": [str(number) for number in range(1, 61)]} for row in range(1000)]
    stage.call("POST", "/v1/skus", {"sku": "cup", "plan": add_plan(stage, rows)})
    page = merchant(stage, "sales/cup/seats")
    counts(page, 60_000, 0, 0)
    enter(page, {"Row": "R510: 1 to 60"})
    page.locator("canvas").click()
    says(page, "1 seat chosen: R510-31")
    for row in range(17):
        enter(page, {"Row": f"R{row}: 1 to 60"})
        page.get_by_role("button", name="Choose the whole row").click()
    says(page, "At most 1,000 seats")
    says(page, "961 seats chosen")
    act(page, "Block")
    enter(page, {"Reason": "guests"})
    act(page, "Block 961 seats")
    counts(page, 59_039, 0, 961)
    assert blocked(stage, "cup") == [*range(960), 510 * 60 + 30]
    act(page, "Whole plan")
    stage.look(page, "seats-stadium")


def a_train_is_shown_by_journey(stage: Stage) -> None:
    page = merchant(stage, "new")
    for label in ("A sale with seats", "From a stored plan", "It is a train or a bus"):
        tick(page, label)
    enter(page, {"Title": "G1", "Seating plan": "gala", "Stops": "Aa\nB & b\nAa", "Sizes or ticket kinds": "Adult"})
    tick(page, "At once")
    act(page, "Create the sale")
    says(page, "“Aa” is listed twice")
    enter(page, {"Stops": "Aa\nB & b\n\nCc"})
    act(page, "Create the sale")
    heads(page, "G1")
    expect(page.locator("#left")).to_contain_text("by journey")
    seat(stage, "cy", "g1-adult", "A-1", "A-2", to="B & b")
    follow(page, "Seats")
    counts(page, 13, 2, 0)
    says(page, "free from Aa to Cc")
    enter(page, {"From": "B & b"})
    counts(page, 15, 0, 0)
    expect(page.get_by_role("button", name="1 partly taken")).to_be_disabled()
    stage.look(page, "seats-train")
    enter(page, {"To": "B & b"})
    says(page, "free from Aa to B & b")
    counts(page, 13, 2, 0)
    follow(page, "Queue")
    says(page, "A train cannot have a queue")


def named_seats_are_cancelled_and_exported(stage: Stage) -> None:
    first, second, third = (f"{MARKUP}-{number}" for number in (1, 2, 3))
    order = seat(stage, "di", "g1-adult", first, second, third, **{"from": "B & b"})
    page = merchant(stage, "orders")
    says(page, "2 × G1: Adult (A-1, A-2 from Aa to B & b)")
    follow(page, order)
    says(page, f"Seats {first}, {second}, {third} from B & b to Cc")
    act(page, "Cancel the order")
    tick(page, "A part of it")
    act(page, "Cancel these units")
    says(page, "Tick the seats to cancel.")
    tick(page, first)
    stage.look(page, "seats-cancel")
    page.route("**/cancel", lose_the_answer, times=1)
    act(page, "Cancel these units")
    says(page, "may or may not")
    page.reload()
    act(page, "Find out", "Send it again")
    says(page, f"Cancelled: 1 unit ({first}).")
    expect(page.locator("#history li").last).to_contain_text(re.compile(f"in part: 1 × G1: Adult .{re.escape(first)} from"))
    assert lines_of(stage, order) == [{"sku": "g1-adult", "quantity": 2, "seats": [second, third], "from": "B & b", "to": "Cc"}]

    visit(page, "export")
    row = exported(page)[0]
    assert (row["order"], row["from"], row["to"]) == (order, "B & b", "Cc")
    assert agrees_with_command(stage, row, "g1-adult")


def a_viewer_sees_the_map_and_blocks_nothing(stage: Stage) -> None:
    page = console(stage, "sales/gala/seats", stage.run("key", "create", "wall", "--role", "viewer"))
    counts(page, 7, 3, 5)
    expect(page.get_by_role("button", name="5 blocked")).to_be_disabled()
    expect(page.get_by_role("button", name="Block", exact=True)).to_have_count(0)
    stage.look(page, "seats-viewer")


def an_item_beside_seats_needs_its_units(stage: Stage) -> None:
    stage.run("sale", "create", "ball", "--stock", 99)
    stage.call("POST", "/v1/skus", {"sku": "ball-seats", "sale": "ball", "plan": add_plan(stage, HALL)})
    stage.run("sku", "create", "ball-child", "--sale", "ball", "--stock", "none")
    stage.run("sku", "adjust", "ball-child", "--delta", -1, "--reason", "slip")
    page = merchant(stage, "sales/ball")
    says(page, "which is as good as no limit")
    stage.look(page, "seats-hazards")
    act(page, "Change stock: ball-child")
    enter(page, {"Units in all, with those that are sold": "4", "Reason": "on laps"})
    act(page, "Change the stock")
    expect(page.locator("#hazards")).to_be_hidden()
    assert stage.call("GET", "/v1/skus/ball-child")["stock"] == 4

    seat(stage, "hal", "ball-seats", "C-1")
    visit(page, "sales", "ball", "add")
    says(page, "New items get no seats")
    says(page, "open the order and change it")
    enter(page, {"Sizes or ticket kinds": "Student"})
    act(page, "Add the items")
    says(page, "1 wrong line. Nothing was created.")


def who_has_a_seat_is_found_from_the_plan_and_by_its_name(stage: Stage) -> None:
    page = merchant(stage, "sales/gala/seats")
    page.get_by_role("button", name="2 taken").focus()
    page.keyboard.press("Enter")
    stage.look(page, "seats-taken")
    follow(page, "Who has A-2?")
    expect(page.locator("#orders tbody tr")).to_have_text([re.compile("ann.*Gala: Adult")])
    stage.look(page, "seats-holder")

    # The next page of the list has the order, and its seat is shared with another ticket kind.
    name = f"{MARKUP}-2"
    stage.run("order", "cancel", seat(stage, "eve", "gala-adult", name))
    seat(stage, "flo", "gala-child", name)
    seat(stage, "gus", "gala-adult", "C-5")
    page.route("**/v1/orders?*", lambda route: route.continue_(url=route.request.url.replace("limit=1000", "limit=1")))
    for sku, wanted, status, found in [("gala", name, "", ["flo"]), ("gala", name, "cancelled", ["eve"]), ("g1", "A-1", "", ["cy"])]:
        page.goto(f"{page.url.split('#')[0]}#/orders?{urlencode({'sku': sku, 'seat': wanted, 'status': status})}")
        expect(page.locator("#orders td:nth-child(3)")).to_have_text(found)
    says(page, "Orders with the seat “A-1”")
    page.goto(f"{page.url.split('#')[0]}#/orders?sku=gala&seat=C-4")
    says(page, "No held or sold order has the seat “C-4”")
    enter(page, {"Buyer, reference, payment, seat or id": "c 5"})
    act(page, "Find")
    expect(page.locator("#orders td:nth-child(3)")).to_have_text(["gus"])


def a_seated_sale_is_copied_for_another_date_also_if_that_breaks_off(stage: Stage) -> None:
    def terms(sale: str) -> list[Any]:
        names = ("sku", "sale", "kind", "seating", "stock", "per_buyer_limit", "hold_ttl_ms", "max_hold_ttl_ms", "late_confirm", "title")
        skus = stage.call("GET", f"/v1/skus?sale={sale}", node=2)["skus"]
        return sorted(str([sku.get(name) for name in names]).replace(f"'{sale}-", "'").replace(f"'{sale}'", "top") for sku in skus)

    for sku in [
        {"sku": "may-1", "kind": "sale", "per_buyer_limit": 6},
        {"sku": "may-1-adult", "sale": "may-1", "stock": 10**12, "title": MARKUP, "hold_ttl_ms": 60_000, "max_hold_ttl_ms": 90_000},
        {"sku": "may-1-front", "sale": "may-1", "kind": "sale", "title": "Front", "plan": add_plan(stage, HALL[:2])},
        {"sku": "may-1-child", "sale": "may-1-front", "stock": 4, "per_buyer_limit": 2, "late_confirm": "reacquire"},
        {"sku": "may-1-rear", "sale": "may-1", "plan": add_plan(stage, HALL[2:])},
        {"sku": "programme", "sale": "may-1", "stock": 50},
        {"sku": "may-3-rear", "stock": 1},
    ]:
        stage.call("POST", "/v1/skus", sku)
    stage.run("sale", "add", "may-1-front", "may-1-adult")
    for name, seats in (("may-1-front", ["A-5", f"{MARKUP}-1"]), ("may-1-rear", ["C-3"])):
        stage.call("POST", f"/v1/skus/{name}/adjustments", {"block": seats, "reason": "house"})
    seat(stage, "ann", "may-1-adult", "A-1")

    page = merchant(stage, "sales/may-1")
    follow(page, "Settings")
    follow(page, "Copy")
    enter(page, {"Title": "May 3"})
    act(page, "Create the copy")
    says(page, "would be called “may-3-rear”, like another one")
    enter(page, {"Title": "May 2"})
    act(page, "Create the copy")
    says(page, "Choose whether the copy sells the blocked seats")
    tick(page, "Block them too")
    tick(page, "At once")
    stage.look(page, "seats-copy")
    page.route("**/may-2-front/adjustments", lose_the_answer)
    act(page, "Create the copy")
    says(page, "It broke off")
    assert stage.call("GET", "/v1/skus/may-2")["state"] == "not_open"

    page = console(stage, page.url.split("#/")[1], key_of(stage, "merchant"), node=2)
    act(page, "Continue")
    heads(page, "May 2")
    assert terms("may-2") == terms("may-1")
    assert (blocked(stage, "may-2-front"), blocked(stage, "may-2-rear")) == ([4, 5], [2])
    assert stage.call("GET", "/v1/skus/may-2", node=2)["per_buyer_limit"] == 6
    seat(stage, "ann", "may-2-adult", "A-1")

    for source, title, fate in (("g1", "G2", ""), ("gala", "Encore", "Sell them")):
        visit(page, "sales", source, "copy")
        enter(page, {"Title": title})
        if fate:
            tick(page, fate)
        act(page, "Create the copy")
        heads(page, title)
        says(page, "This is a draft")
        old, new = (stage.call("GET", f"/v1/skus/{sku}", node=2)["seating"] for sku in (source, title.lower()))
        assert (new["plan"], new.get("stops"), new["blocked"]) == (old["plan"], old.get("stops"), 0), (old, new)


if __name__ == "__main__":
    with staged(__doc__) as running:
        running.ask_for_keys()
        # Later scenes use the sales of earlier ones.
        running.play(
            a_seated_sale_is_created_from_a_plan,
            the_map_fills_and_seats_are_blocked_by_keyboard,
            a_seat_that_is_sold_meanwhile_is_not_blocked,
            a_click_on_the_plan_chooses_a_seat_of_a_stadium,
            a_train_is_shown_by_journey,
            named_seats_are_cancelled_and_exported,
            a_viewer_sees_the_map_and_blocks_nothing,
            an_item_beside_seats_needs_its_units,
            who_has_a_seat_is_found_from_the_plan_and_by_its_name,
            a_seated_sale_is_copied_for_another_date_also_if_that_breaks_off,
        )
