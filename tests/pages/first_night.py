#!/usr/bin/env python3
"""A merchant puts a hall and a train on sale from their files, without a terminal, in mode `keys`. Needs chromium and axe-core."""

import json
import shlex
from typing import Any

from harness import TOP, call
from office import act, changes_only, console, enter, field, follow, give_file, heads, lose_the_answer, says, tick, visit
from playwright.sync_api import Page, Route, expect
from stage import Stage, staged
from trade import key_of, merchant

MARKUP = "<img src=x onerror=throw(1)>"
SOLD = f"""Section,Row,Seats,Category
Stalls,A..F,1..10 | 11..30 | 31..40,Premium
Stalls,G..L,1..10 | 11..30 | 31..40,Stalls
Circle,A..E,1..20 | 21..40,Circle
Balcony,A..E,1..20 | 21..40,Balcony
Gallery,A..C,1..20 | 21..40,{MARKUP}
"""
HALL = f"{SOLD}Gallery,D,1..12,Press\n".encode()
SMALL = b"row,seats,category\nA,1..4,front\nB,1..4,rear\n"
PLANS = TOP / "examples/plans"


def begin(stage: Stage, title: str, content: bytes, name: str = "hall.csv") -> Page:
    page = merchant(stage, "new")
    tick(page, "A sale with seats")
    enter(page, {"Title": title})
    give_plan(page, content, name)
    return page


def give_plan(page: Page, content: bytes, name: str = "hall.csv") -> None:
    give_file(page, content, name, "File of the seats")


def made(stage: Stage, sale: str) -> list[Any]:
    """What a sale is, whatever it is called and has sold."""

    def terms(sku: Any) -> Any:
        seating = sku.get("seating", {})
        names = [sku.get(name, "").removeprefix(sale) for name in ("sku", "sale")]
        return [*names, *(sku.get(name) for name in ("title", "kind", "hold_ttl_ms")), seating.get("plan"), seating.get("stops")]

    skus = stage.call("GET", f"/v1/skus?sale={sale}")["skus"]
    return [stage.call("GET", f"/v1/skus/{sale}").get("picture"), *map(terms, skus)]


def imported(stage: Stage, sale: str, content: bytes, *options: str) -> list[Any]:
    """What the command line makes of a file."""
    (stage.dir / "plan").write_bytes(content)
    stage.run("sale", "create", sale)
    stage.run("plan", "import", "plan", "--sale", sale, "--apply", *options)
    return made(stage, sale)


def a_seller_of_sneakers_is_asked_nothing_about_seats(stage: Stage) -> None:
    page = merchant(stage, "new")
    expect(field(page, "Sizes or ticket kinds")).to_be_visible()
    for label in ("File of the seats", "Seating plan", "Stops"):
        expect(field(page, label)).to_be_hidden()
    stage.look(page, "night-empty")
    tick(page, "A sale with seats")
    expect(field(page, "Stops")).to_be_hidden()
    enter(page, {"Title": "Nothing"})
    act(page, "Create the sale")
    expect(field(page, "File of the seats")).to_have_attribute("aria-invalid", "true")
    stage.look(page, "night-no-file")


def a_hall_of_a_thousand_seats_goes_on_sale(stage: Stage) -> None:
    page = begin(stage, "Tosca", HALL)
    says(page, "1,012 seats in 6 categories")
    field(page, "Press").uncheck()
    says(page, "1,000 seats in 5 categories")
    expect(field(page, "Press")).to_be_focused()
    expect(page.locator("#venue canvas")).to_be_visible()
    expect(field(page, MARKUP)).to_be_checked()
    enter(page, {"Ticket kinds": "Adult\nAdult", "Most units for one buyer": "6", "Time to pay, in minutes": "20"})
    act(page, "Create the sale")
    says(page, "Two tickets would be called “tosca-Premium-Adult”")
    enter(page, {"Ticket kinds": "Adult\nChild"})
    tick(page, "At once")
    stage.look(page, "night-hall")
    act(page, "Create the sale")
    heads(page, "Tosca")
    expect(page.locator("#left b")).to_have_text("1,000")
    says(page, f"{MARKUP}, Child")
    stage.look(page, "night-sale")
    sale = stage.call("GET", "/v1/skus/tosca")
    assert sale["picture"] and sale["per_buyer_limit"] == 6, sale
    assert made(stage, "tosca") == imported(stage, "typed", HALL, "--off-sale=Press", "--kinds=Adult,Child", "--hold-ttl-ms=1200000")


def it_is_copied_and_the_buyer_of_a_seat_is_found(stage: Stage) -> None:
    page = merchant(stage, "sales/tosca")
    follow(page, "Settings")
    follow(page, "Copy")
    enter(page, {"Title": "Tosca 2"})
    tick(page, "At once")
    stage.look(page, "night-copy")
    act(page, "Create the copy")
    heads(page, "Tosca 2")
    assert made(stage, "tosca-2") == made(stage, "tosca")
    for buyer, sale in (("ann", "tosca"), ("bob", "tosca-2")):
        order = {"buyer": buyer, "lines": [{"sku": f"{sale}-Circle-Child", "quantity": 1, "seats": ["Circle-B-7"]}]}
        call(f"{stage.url(1)}/v1/orders", order, credential=key_of(stage, "shop"))
    follow(page, "Orders")
    enter(page, {"Buyer, reference, payment, seat or id": "circle-b-7"})
    act(page, "Find")
    says(page, "Orders with “circle-b-7”")
    expect(page.locator("#orders tbody tr")).to_have_count(1)
    expect(page.locator("#orders tbody tr")).to_contain_text("bob")
    stage.look(page, "night-holder")


def a_train_gets_stops_and_no_stage(stage: Stage) -> None:
    train = (PLANS / "train.csv").read_bytes()
    page = begin(stage, "G7", train)
    tick(page, "It is a train or a bus")
    act(page, "Create the sale")
    says(page, "Enter 2 to 65 stops")
    enter(page, {"Stops": "Beijing\nJinan\nShanghai"})
    stage.look(page, "night-train")
    act(page, "Create the sale")
    heads(page, "G7")
    assert made(stage, "g7") == imported(stage, "g8", train, "--stops=Beijing,Jinan,Shanghai")
    says(page, "/shop/g7 on your shop’s host")
    stage.call("POST", "/v1/skus", {"sku": "g7-own", "plan": made(stage, "g7")[1][-2], "stops": ["A", "B"]})
    stage.call("POST", "/v1/skus", {"sku": "g7-own-map", "stock": 25})
    follow(page, "Sales")
    enter(page, {"Find a sale or item": "g7-own"})
    expect(page.locator("#left")).to_have_text("25+ left, not all counted")


def what_the_file_leaves_open_is_asked_in_the_form(stage: Stage) -> None:
    page = begin(stage, "Odd", b"Rang;Fauteuils;Status\nA;1..8;open\nB;1..8;Presse\n")
    says(page, "name other headings under “Column of the rows” and “Column of the seats”")
    stage.look(page, "night-columns")
    enter(page, {"Column of the rows": "Rang", "Column of the seats": "Fauteuils"})
    says(page, "“Presse” is not known: set “Statuses for sale” to Presse, “Statuses to block” to Presse or “Statuses not for sale”")
    stage.look(page, "night-notes")
    enter(page, {"Statuses not for sale": "Presse"})
    expect(page.locator("#venue")).to_contain_text("8 seats. Compare")

    give_plan(page, b"row,seats\nA,1-12\nB,12-Jan\n")
    says(page, "Line 3: “12-Jan” is no list of seats")
    give_plan(page, b"a" * (4 * 2**20 + 1), "huge.json")
    act(page, "Create the sale")
    expect(page.locator("form > [role=alert]")).to_contain_text("on the command line, with “holdfast plan import”")

    pretix = (PLANS / "hall.json").read_bytes()
    give_plan(page, pretix, "hall.json")
    tick(page, "Sell from the stage outwards")
    act(page, "More ways to read it")
    enter(page, {"Width of an aisle": "wide"})
    says(page, "In “Width of an aisle”, write a number above 0")
    enter(page, {"Width of an aisle": "", "Name of the stage": "Screen"})
    stage.look(page, "night-pretix")
    hint = page.get_by_text("needs --focus").inner_text()
    act(page, "Create the sale")
    heads(page, "Odd")
    [(x, y)] = [label["at"] for label in stage.call("GET", f"/v1/plans/{made(stage, 'odd')[0]}")["labels"] if label["kind"] == "stage"]
    assert made(stage, "odd") == imported(stage, "even", pretix, f"--focus={x},{y}", "--stage=Screen")
    assert hint.endswith(f"--focus {x},{y}."), hint


def a_half_made_sale_is_finished_at_any_node(stage: Stage) -> None:
    def break_at_the_rear(route: Route) -> None:
        return lose_the_answer(route) if json.loads(route.request.post_data or "")["sku"].endswith("-rear") else route.fallback()

    def broken_off(title: str) -> str:
        page = begin(stage, title, SMALL)
        enter(page, {"Ticket kinds": "Adult\nChild"})
        page.route("**/v1/skus", changes_only(break_at_the_rear))
        act(page, "Create the sale")
        says(page, "It broke off")
        return page.url.split("#/")[1]

    whole = imported(stage, "whole", SMALL, "--kinds=Adult,Child")
    page = console(stage, broken_off("Linked"), key_of(stage, "merchant"), node=2)
    act(page, "Continue")
    heads(page, "Linked")
    assert made(stage, "linked") == whole

    broken_off("Lost")
    visit(page, "sales", "lost")
    follow(page, "Finish it")
    give_plan(page, SMALL.replace(b"front", b"stalls"))
    act(page, "Finish the sale")
    says(page, "It has “lost-front”, which these choices do not give")
    give_plan(page, SMALL)
    enter(page, {"Ticket kinds": "Adult\nChild"})
    stage.look(page, "night-finish")
    act(page, "Finish the sale")
    says(page, "This is a draft")
    assert made(stage, "lost") == whole


def a_sale_whose_picture_is_refused_is_made_without_it(stage: Stage) -> None:
    def refuse_the_picture(route: Route) -> None:
        if "labels" not in json.loads(route.request.post_data or ""):
            return route.fallback()
        route.fulfill(status=409, json={"type": f"urn:holdfast:problem:{problem}", "detail": "Refused."})

    for problem in ("capacity",):
        page = begin(stage, problem, b"row,seats,category\nY,1..4,front\nZ,1..4,rear\n")
        page.route("**/v1/plans", refuse_the_picture)
        act(page, "Create the sale")
        says(page, "buyers see one category at a time")
        stage.look(page, "night-no-picture")
        follow(page, "Go to the sale")
        says(page, "This is a draft")
        picture, *categories = made(stage, problem)
        assert picture is None and len(categories) == 2, (picture, categories)


def a_category_that_was_left_out_is_added_by_the_command_shown(stage: Stage) -> None:
    page = begin(stage, "Later", SMALL)
    field(page, "rear").uncheck()
    enter(page, {"Ticket kinds": "Adult\nChild under 12", "Time to pay, in minutes": "20"})
    act(page, "Create the sale")
    heads(page, "Later")
    follow(page, "Add items")
    says(page, "holdfast plan import FILE --sale later --apply")
    says(page, "open their category and add a ticket kind there")
    stage.look(page, "night-add-category")
    (stage.dir / "FILE").write_bytes(SMALL)
    stage.run(*shlex.split(page.locator("code", has_text="plan import").inner_text())[1:])
    assert made(stage, "later") == imported(stage, "early", SMALL, "--kinds=Adult,Child under 12", "--hold-ttl-ms=1200000")
    follow(page, "Overview")
    page.get_by_role("link", name="front", exact=True).click()
    follow(page, "Add items")
    enter(page, {"Sizes or ticket kinds": "Senior"})
    act(page, "Add the items")
    says(page, "1 item created")
    senior = stage.ask("sku", "show", "later-front-senior")
    assert senior["sale"] == "later-front" and senior["unlimited"], senior


def an_image_is_no_file_of_seats(stage: Stage) -> None:
    page = begin(stage, "Drawn", stage.page().screenshot(), "hall.png")
    says(page, "This is an image or a PDF, not a sheet or a plan")
    expect(field(page, "Encoding").filter(visible=True)).to_have_count(0)
    give_plan(page, SMALL)
    says(page, "8 seats in 2 categories")


if __name__ == "__main__":
    with staged(__doc__) as running:
        running.ask_for_keys()
        # Later scenes use the sales of earlier ones.
        running.play(
            a_seller_of_sneakers_is_asked_nothing_about_seats,
            a_hall_of_a_thousand_seats_goes_on_sale,
            it_is_copied_and_the_buyer_of_a_seat_is_found,
            a_train_gets_stops_and_no_stage,
            what_the_file_leaves_open_is_asked_in_the_form,
            a_half_made_sale_is_finished_at_any_node,
            a_sale_whose_picture_is_refused_is_made_without_it,
            a_category_that_was_left_out_is_added_by_the_command_shown,
            an_image_is_no_file_of_seats,
        )
