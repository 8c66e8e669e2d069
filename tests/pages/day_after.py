#!/usr/bin/env python3
"""With one node down, a merchant changes orders, sells, reads the report and calls a show off. Needs chromium and axe-core."""

import csv
import io
import re
from typing import Any

from harness import call, until
from office import act, changes_only, confirm_call_off, downloaded, enter, exported, field, follow, heads, lose_the_answer, says, tick
from playwright.sync_api import Page, Route, expect
from stage import Stage, staged
from trade import key_of, merchant, sell

MARKUP = "<img src=x onerror=alert(1)>"
FORMULA = "=HYPERLINK(1);@a -b"
SEARCH = "Buyer, reference, payment, seat or id"
HALL = "zone,row,seats,category\nStalls,A..C,1..4 | 5..12 | 13..16,Front\nStalls,D..F,1..4 | 5..12 | 13..16,Back\n"
ORDERS: dict[str, str] = {}


def paid(stage: Stage, buyer: str, *lines: dict[str, Any], **more: object) -> str:
    """An order that the shop has held and then confirmed, with the payment `pi_BUYER`."""
    shop, url = key_of(stage, "shop"), f"{stage.url(1)}/v1/orders"
    ORDERS[buyer] = call(url, {"buyer": buyer, "lines": lines, **more}, credential=shop)["id"]
    until("the payment", lambda: call(f"{url}/{ORDERS[buyer]}/confirm", {"payment": f"pi_{buyer}"}, credential=shop))
    return ORDERS[buyer]


def seats(kind: str, *names: str, show: str = "hamlet") -> dict[str, Any]:
    return {"sku": f"{show}-{kind}", "quantity": len(names), "seats": [f"Stalls-{name}" for name in names]}


def units(sku: str, quantity: int = 1) -> dict[str, Any]:
    return {"sku": sku, "quantity": quantity}


def newest(stage: Stage, order: str) -> Any:
    read = stage.call("GET", f"/v1/orders/{order}")
    return newest(stage, read["replaced_by"]) if "replaced_by" in read else read


def press_seats(page: Page, row: str, *buttons: str) -> None:
    enter(page, {"Row": row})
    for name in buttons:
        page.get_by_role("button", name=name, exact=True).click()


def summary(page: Page, *facts: str) -> None:
    expect(page.locator("dialog dd")).to_have_text(list(facts))


def set_up(stage: Stage) -> None:
    (stage.dir / "hall.csv").write_text(HALL)
    for show, title in (("hamlet", f"Hamlet {MARKUP}"), ("matinee", "Hamlet, matinee")):
        stage.run("sale", "create", show, "--title", title)
        stage.run("plan", "import", "hall.csv", "--sale", show, "--kinds", "Adult,Child", "--hold-ttl-ms", 3_600_000, "--apply")
    stage.run("sku", "block", "hamlet-Front", "--seats", "Stalls-B-8,Stalls-B-9", "--reason", f"Press {MARKUP}")
    stage.run("sale", "create", "shoe", "--title", "Runner")
    for size in (42, 43):
        stage.run("sku", "create", f"shoe-{size}", "--sale", "shoe", "--stock", 6, "--title", f"EU {size}")
    stage.run("sku", "create", "rail", "--plan", stage.ask("sku", "show", "matinee-Back")["seating"]["plan"], "--stops", "Ash,Bay,Cove")
    paid(stage, "anna.schmidt", seats("Front-Adult", "A-5"), seats("Front-Child", "A-6"), reference="WEB-1040", metadata={"cart": 7})
    paid(stage, "bob", units("shoe-42", 3), reference=MARKUP)
    paid(stage, "cy", seats("Back-Adult", "D-1", "D-2"), units("shoe-43"), reference=FORMULA)
    paid(stage, "di", seats("Back-Adult", "E-1"), reference="Di Doe", metadata={"ship_to": "12 Sample Street"})
    paid(stage, "eve", seats("Back-Adult", "F-1", "F-2", "F-3"))
    paid(stage, "rae", {"sku": "rail", "quantity": 1, "seats": ["Stalls-D-1"], "from": "Ash", "to": "Bay"})
    stage.run("order", "release", sell(stage, "flo", {"hamlet-Back-Adult": 1}))
    unpaid = {"buyer": "gus", "lines": [seats("Front-Adult", "C-1", "C-2")]}
    ORDERS["gus"] = call(f"{stage.url(1)}/v1/orders", unpaid, credential=key_of(stage, "shop"))["id"]
    stage.kill(3)
    until("a leader", lambda: stage.call("GET", "/v1/cluster")["leader"] in (1, 2) and stage.call("GET", "/v1/skus/shoe/audit"))


def an_order_is_found_by_its_payment_and_one_of_its_seats_is_moved(stage: Stage) -> None:
    page = merchant(stage, "orders")
    for text in ("web-1040", "1040", "ANNA", "a 6", "pi_anna.schmidt"):
        enter(page, {SEARCH: text})
        act(page, "Find")
        says(page, f"Orders with “{text}”")
        expect(page.locator("#orders td:nth-child(3)")).to_have_text(["anna.schmidt"])
    says(page, "All orders were searched")
    stage.look(page, "after-search")
    follow(page, ORDERS["anna.schmidt"])
    expect(page.locator("#history li").first).to_contain_text(f"1 × Hamlet {MARKUP}: Front, Child (Stalls-A-6)")
    follow(page, "Change the order")
    act(page, "Review the change")
    says(page, "Nothing is changed yet")
    press_seats(page, "Stalls-A: 5 to 12", "6 chosen", "7 free")
    stage.look(page, "after-move")
    act(page, "Review the change")
    front = f"1 × Hamlet {MARKUP}: Front"
    summary(page, f"{front}, Child (Stalls-A-6)", f"{front}, Child (Stalls-A-7)", f"{front}, Adult (Stalls-A-5)", "anna.schmidt")
    says(page, "charge or refund any difference")
    stage.look(page, "after-review")
    act(page, "Change the order")
    says(page, "pi_anna.schmidt in")
    stage.look(page, "after-order")
    moved = newest(stage, ORDERS["anna.schmidt"])
    assert moved["lines"] == [seats("Front-Adult", "A-5"), seats("Front-Child", "A-7")], moved
    assert (moved["reference"], moved["metadata"]) == ("WEB-1040", {"cart": 7})
    expect(page.locator("img[src=x]")).to_have_count(0)


def a_search_says_how_far_it_has_looked(stage: Stage) -> None:
    def unfinished(route: Route) -> None:
        route.fulfill(json={"orders": [], "next": "older", "searched": 20_000, "searched_back_to": "2026-03-01T12:00:00.000Z"})

    page = merchant(stage, "orders")
    says(page, "Newest orders")
    page.route(re.compile(r"/v1/orders\?.*q="), unfinished)
    enter(page, {SEARCH: "bob"})
    act(page, "Find")
    says(page, "Looked at the newest 100,000 orders, back to 1 Mar 2026")
    expect(page.locator("#orders td:nth-child(3)")).to_have_text(["bob"])
    act(page, "Search older orders")
    says(page, "Looked at the newest 200,000 orders")


def a_size_is_changed_once_although_the_answer_is_lost(stage: Stage) -> None:
    page = merchant(stage, f"orders/{ORDERS['bob']}/change")
    enter(page, {"Units": "2", "Add an item": "shoe-43"})
    act(page, "Add")
    stage.look(page, "after-size")
    act(page, "Review the change")
    summary(page, "1 × Runner: EU 42", "1 × Runner: EU 43", "2 × Runner: EU 42", "bob")
    page.route("**/v1/orders", lose_the_answer, times=1)
    act(page, "Change the order")
    says(page, "may or may not")
    page.on("dialog", lambda question: question.accept())
    page.reload()
    says(page, "The change of this order got no clear answer")
    act(page, "Find out", "Send it again")
    says(page, "The order is changed")
    changed = newest(stage, ORDERS["bob"])
    assert (changed["replaces"], changed["lines"]) == (ORDERS["bob"], [units("shoe-42", 2), units("shoe-43")]), changed


def a_damaged_unit_stays_off_sale(stage: Stage) -> None:
    page = merchant(stage, f"orders/{newest(stage, ORDERS['bob'])['id']}")
    act(page, "Cancel the order")
    tick(page, "A part of it")
    enter(page, {"Units of EU 42": "1"})
    tick(page, "Keep them off sale")
    stage.look(page, "after-damaged")
    act(page, "Cancel these units")
    says(page, "Cancelled: 1 unit")
    says(page, "Kept off sale: 1 unit")
    shoe = stage.call("GET", "/v1/skus/shoe-42")
    assert (shoe["stock"], shoe["confirmed"]) == (5, 1), shoe


def a_ticket_goes_to_another_date_and_buyer(stage: Stage) -> None:
    page = merchant(stage, f"orders/{ORDERS['di']}/change")
    act(page, "Remove: Stalls-E-1")
    enter(page, {"Another date or sale": "matinee"})
    act(page, "Show")
    says(page, "Seats of Hamlet, matinee")
    press_seats(page, "Stalls-E: 1 to 4", "1 free")
    enter(page, {"Buyer": "Dee Dee"})
    tick(page, "Keep returned units off sale")
    act(page, "Review the change")
    expect(field(page, "Buyer")).to_have_attribute("aria-invalid", "true")
    enter(page, {"Buyer": "dee"})
    act(page, "Review the change")
    says(page, "dee, instead of di")
    act(page, "Change the order")
    heads(page, "Order of dee")
    assert not {"reference", "metadata"} & newest(stage, ORDERS["di"]).keys()
    assert newest(stage, ORDERS["di"])["lines"] == [seats("Back-Adult", "E-1", show="matinee")]
    assert stage.call("GET", "/v1/skus/hamlet-Back")["seating"]["blocked"] == 1


def a_family_keeps_its_kinds_and_passes_its_notes_on_by_choice(stage: Stage) -> None:
    stage.run("sale", "create", "encore", "--title", "Encore")
    stage.run("plan", "import", "hall.csv", "--sale", "encore", "--kinds", "Adult,Child", "--apply")
    family = [seats("Front-Adult", "A-5", show="matinee"), seats("Front-Child", "A-6", show="matinee")]
    page = merchant(stage, f"orders/{paid(stage, 'hal', *family, metadata={'cart': 8})}/change")
    enter(page, {"Another date or sale": "encore"})
    act(page, "Show")
    says(page, "Seats of Encore")
    press_seats(page, "Stalls-A: 5 to 12", "7 free", "8 free")
    act(page, "Remove: Stalls-A-5", "Remove: Stalls-A-6")
    enter(page, {"Buyer": "ida"})
    says(page, 'The new buyer can then read: {"cart":8}')
    tick(page, "Give the reference and the shop’s notes to the new buyer")
    act(page, "Review the change", "Change the order")
    heads(page, "Order of ida")
    moved = newest(stage, ORDERS["hal"])
    assert moved["lines"] == [seats("Front-Adult", "A-7", show="encore"), seats("Front-Child", "A-8", show="encore")], moved
    assert moved["metadata"] == {"cart": 8}


def a_passenger_travels_further_in_her_seat(stage: Stage) -> None:
    page = merchant(stage, f"orders/{ORDERS['rae']}/change")
    enter(page, {"To": "Cove"})
    act(page, "Review the change")
    summary(page, "1 × rail (Stalls-D-1 from Ash to Bay)", "1 × rail (Stalls-D-1 from Ash to Cove)", "rae")
    act(page, "Change the order")
    says(page, "The order is changed")
    assert newest(stage, ORDERS["rae"])["lines"][0]["to"] == "Cove"


def a_house_seat_is_sold_once(stage: Stage) -> None:
    page = merchant(stage, "sales/hamlet")
    follow(page, "Box office")
    press_seats(page, "Stalls-B: 5 to 12", "8 blocked", "7 free")
    enter(page, {"Buyer": "critic", "Reference": "Receipt 12"})
    act(page, "Review the sale")
    says(page, "House seats and free seats cannot be taken in one step")
    act(page, "Remove: Stalls-B-7")
    stage.look(page, "after-box-office")
    act(page, "Review the sale")
    says(page, "Holdfast takes no money")
    page.route("**/v1/orders", lose_the_answer, times=1)
    act(page, "Sell")
    says(page, "may or may not")
    act(page, "Back")
    says(page, "The sale to critic got no clear answer")
    expect(page.get_by_role("button", name="Review the sale")).to_be_hidden()
    act(page, "Find out", "Send it again")
    follow(page, "Show the order")
    heads(page, "Order of critic")
    says(page, "by anna")
    says(page, "House seat: Stalls-B-8")
    [order] = stage.call("GET", "/v1/orders?buyer=critic")["orders"]
    assert (order["status"], order["lines"]) == ("confirmed", [seats("Front-Adult", "B-8")]), order


def two_tabs_change_one_order_and_neither_undoes_the_other(stage: Stage) -> None:
    def about_to_move(seat: str) -> Page:
        page = merchant(stage, f"orders/{newest(stage, ORDERS['eve'])['id']}/change")
        press_seats(page, "Stalls-F: 5 to 12", f"{seat} free")
        act(page, "Remove: Stalls-F-2" if seat == "7" else "Remove: Stalls-F-1", "Review the change")
        return page

    first, second = about_to_move("5"), about_to_move("6")
    act(first, "Change the order")
    says(first, "The order is changed")
    act(second, "Change the order")
    says(second, "Somebody else has changed this order meanwhile, so your change was not made")
    act(second, "Back")
    says(second, "Another order has replaced this one")
    second.context.close()

    third = about_to_move("7")
    fourth = merchant(stage, f"orders/{newest(stage, ORDERS['eve'])['id']}")
    act(fourth, "Cancel the order")
    act(first, "Cancel the order")
    tick(first, "A part of it")
    tick(first, "Stalls-F-3")
    act(first, "Cancel these units")
    says(first, "Cancelled: 1 unit")
    act(fourth, "Cancel these units")
    says(fourth, "A part of this order was cancelled meanwhile, so you changed nothing")
    fourth.context.close()
    act(third, "Change the order")
    says(third, "A part of this order was cancelled meanwhile")
    act(third, "Back", "Start again")
    # An order has its seats as the plan ranks them: the middle first.
    expect(third.locator("#cart label")).to_have_text(["Seat Stalls-F-5", "Seat Stalls-F-2"])
    assert newest(stage, ORDERS["eve"])["lines"] == [seats("Back-Adult", "F-5", "F-2")]


def chart_ends_with(page: Page, units: int) -> None:
    """If the earlier scenes took over a minute, the chart leaves them out, and a sentence below it has the units."""
    whole = page.get_by_role("img", name=re.compile(f"Units sold from .*: {units} in the end"))
    expect(whole.or_(page.get_by_text(f"long after the peak. Sold now: {units} unit")).first).to_be_visible()


def the_report_is_read_and_exported(stage: Stage) -> None:
    page = merchant(stage, "sales/hamlet")
    waiting: list[Route] = []
    page.route("**/report", lambda route: waiting.append(route), times=1)
    page.route("**/report", lambda route: route.fulfill(json={"percent": 37}), times=1)
    follow(page, "Report")
    says(page, "37 %")
    until("the next call", lambda: waiting, lambda seconds: page.wait_for_timeout(1000 * seconds))
    waiting[0].continue_()
    expect(page.locator("#report .figures b")).to_have_text(["7", "2", "1", "67 %"])
    chart_ends_with(page, 7)
    says(page, f"Press {MARKUP}")
    stage.look(page, "after-report")
    enter(page, {"Show": "Front, Child"})
    chart_ends_with(page, 1)
    cells = [cell for row in exported(page) for cell in row.values()]
    assert any(f"Press {MARKUP}" in cell for cell in cells), cells
    expect(page.locator("img[src=x]")).to_have_count(0)


def the_show_is_called_off_although_the_answer_is_lost(stage: Stage) -> None:
    page = merchant(stage, "sales/hamlet")
    act(page, "Stop sale: hamlet")
    follow(page, "Call off…")
    act(page, "Call it off")
    says(page, "7 sold and 2 held")
    stage.look(page, "after-call-off")
    page.route("**/call-off", changes_only(lose_the_answer), times=1)
    confirm_call_off(page, "hamlet")
    says(page, "The sale is called off")
    says(page, "4 refunds of the call-off")
    stage.look(page, "after-refunds")

    page.get_by_role("button", name="Download the refunds").focus()
    rows = list(csv.DictReader(io.StringIO(downloaded(page, "Download the refunds")[1:], newline="")))
    assert sorted(tuple(row[name] for name in ("buyer", "payments", "units", "sku", "seats", "in_call_off")) for row in rows) == [
        ("anna.schmidt", "pi_anna.schmidt", "1", "hamlet-Front-Adult", "Stalls-A-5", "yes"),
        ("anna.schmidt", "pi_anna.schmidt", "1", "hamlet-Front-Child", "Stalls-A-7", "yes"),
        ("critic", "", "1", "hamlet-Front-Adult", "Stalls-B-8", "yes"),
        ("cy", "pi_cy", "2", "hamlet-Back-Adult", "Stalls-D-1, Stalls-D-2", "yes"),
        ("eve", "pi_eve", "1", "hamlet-Back-Adult", "Stalls-F-3", "no"),
        ("eve", "pi_eve", "2", "hamlet-Back-Adult", "Stalls-F-5, Stalls-F-2", "yes"),
    ], rows
    # Both files guard against formulas.
    theirs = csv.DictReader(io.StringIO(stage.run("order", "export", "--sku", "hamlet").removeprefix("\ufeff"), newline=""))
    assert {row["reference"] for row in [*rows, *theirs] if row["buyer"] == "cy"} == {"'=HYPERLINK(1);'@a '-b"}
    assert newest(stage, ORDERS["cy"])["lines"] == [units("shoe-43")]
    assert [newest(stage, ORDERS[buyer])["status"] for buyer in ("gus", "di")] == ["released", "confirmed"]
    assert stage.call("GET", "/v1/skus/hamlet-Back-Adult")["halt"]["kind"] == "called_off"


if __name__ == "__main__":
    with staged(__doc__) as running:
        running.ask_for_keys()
        set_up(running)
        running.play(
            an_order_is_found_by_its_payment_and_one_of_its_seats_is_moved,
            a_search_says_how_far_it_has_looked,
            a_size_is_changed_once_although_the_answer_is_lost,
            a_damaged_unit_stays_off_sale,
            a_ticket_goes_to_another_date_and_buyer,
            a_family_keeps_its_kinds_and_passes_its_notes_on_by_choice,
            a_passenger_travels_further_in_her_seat,
            a_house_seat_is_sold_once,
            two_tabs_change_one_order_and_neither_undoes_the_other,
            the_report_is_read_and_exported,
            the_show_is_called_off_although_the_answer_is_lost,
        )
