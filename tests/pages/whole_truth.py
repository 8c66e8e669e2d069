#!/usr/bin/env python3
"""The console and the shop page leave nothing out: closed items, the line, amounts, a changed order. Needs chromium, nginx and axe-core."""

import office
from devices import SHOP, device, never_says, pick
from harness import TOP
from office import act, console, enter, follow, give_file, heads, stop, tick
from playwright.sync_api import expect
from shopping import choose, join, orders, patch, says, sell_sizes, set_up_shop, start_nginx, visit
from stage import Stage, staged


def a_guest_sees_the_amount_and_then_her_changed_order(stage: Stage) -> None:
    set_up_shop(stage, price="€140")
    url = sell_sizes(stage, "boot", {"42": 5, "43": 5}, per_buyer_limit=2)
    page = visit(stage, url)
    says(page, "An order is held for")
    for _ in range(2):
        page.get_by_role("button", name="One more: 42").click()
    choose(page, "Hold for me")
    says(page, "Your order is held until the time runs out.")
    never_says(page, "Pay")
    expect(page.locator("#price")).to_have_text("2 × €140")
    expect(page.locator("#total")).to_have_text("Total €280")
    stage.look(page, "truth-amount")

    [order] = orders(stage, "boot")
    stage.call("POST", f"/v1/orders/{order['id']}/confirm", {})
    says(page, "Your order is confirmed")
    larger = {"buyer": order["buyer"], "lines": [{"sku": "boot-43", "quantity": 2}], "confirm": True, "replaces": order["id"]}
    changed = stage.call("POST", "/v1/orders", larger)
    says(page, "Your choice: 2 × 43")
    never_says(page, "cancelled")
    stage.call("POST", "/v1/orders", {**larger, "buyer": "friend", "replaces": changed["id"]})
    says(page, "Your order was changed or passed on.")


def totals_count_closed_items(stage: Stage) -> None:
    sell_sizes(stage, "cap", {"1": 10, "2": 30}, per_buyer_limit=10)
    stage.run("buy", "cap-1:10", "--buyer", "ann", "--confirm")
    page = console(stage, "sales/cap")
    figures = page.locator(".figures p")
    expect(figures.last).to_have_text("25 % of 40 sold")
    stop(page, "cap-2", "Close", "Stop item")
    expect(figures).to_have_text(["10 units sold", "0 held, not yet paid", "0 left, and 30 in closed items", "25 % of 40 sold"])
    expect(page.locator(".heading .chip")).to_have_text("its items are closed")
    stage.look(page, "truth-totals")
    follow(page, "Sales")
    expect(page.locator("#left")).to_contain_text("and 30 in closed items")
    office.visit(page, "sales", "cap")
    act(page, "Reopen item: cap-2", "Reopen the sale")
    expect(page.locator("#left")).to_have_text("30 left")
    stop(page, "cap", "Close")
    expect(page.locator(".heading .chip")).to_have_text("closed")
    expect(figures.last).to_have_text("25 % of 40 sold")


def new_stock_is_said_to_go_to_the_line_and_its_reason_is_shown(stage: Stage) -> None:
    sell_sizes(stage, "drop", {"42": 1})
    stage.run("buy", "drop-42", "--buyer", "ann", "--confirm")
    stage.run("line", "set", "drop", "--any-name", "--offer-ttl-ms", 60_000)
    for buyer in ("bob", "cy", "di"):
        join(stage, "drop", buyer, "42")
    page = console(stage, "sales/drop")
    act(page, "Change stock: drop-42")
    office.says(page, "The queue has 3 waiting buyers, so the units go to them first, as offers that expire after 1 minute.")
    stage.look(page, "truth-restock")
    enter(page, {"Units to add; with a minus, to remove": "1", "Reason": "Found in the cellar"})
    act(page, "Change the stock")
    office.says(page, "is changed")
    follow(page, "Report")
    office.says(page, "Found in the cellar")
    office.says(page, "Still waiting")


def the_best_seats_of_an_uploaded_hall_are_in_the_middle(stage: Stage) -> None:
    page = console(stage)
    aisles = b"row,seats,category\nA..E,1..4 | 5..16 | 17..20,front\n"
    pretix = (TOP / "examples/plans/hall.json").read_bytes()
    for title, content, name, middle in [("Aisles", aisles, "hall.csv", range(9, 13)), ("Pretix", pretix, "hall.json", range(4, 8))]:
        office.visit(page, "new")
        tick(page, "A sale with seats")
        enter(page, {"Title": title})
        give_file(page, content, name, "File of the seats")
        tick(page, "At once")
        act(page, "Create the sale")
        heads(page, title)
        order = stage.call("POST", "/v1/orders", {"buyer": "ann", "lines": [{"sku": f"{title.lower()}-front", "quantity": 2}]})
        assert all(int(seat.split("-")[-1]) in middle for seat in order["lines"][0]["seats"]), order


def a_presale_and_a_later_draw_are_set_in_one_sitting(stage: Stage) -> None:
    stage.ask_for_keys()
    set_up_shop(stage, **SHOP)
    url = sell_sizes(stage, "gig", {"1": 5, "2": 5}, opens_at="2040-02-10T12:00:00Z")
    page = console(stage, "sales/gig/presales", stage.operator_key)
    act(page, "Add a presale")
    enter(page, {"Name": "fans", "Time zone": "UTC", "Begins": "2040-02-01T12:00", "Ends": "2040-02-02T12:00"})
    act(page, "Save the presale")
    office.says(page, "The presale fans is saved")
    follow(page, "Queue")
    tick(page, "A raffle")
    tick(page, "Holdfast itself")
    enter(page, {"Joining ends": "2040-02-09T12:00"})
    stage.look(page, "truth-draw")
    act(page, "Set it up", "Let buyers join")
    office.says(page, "The raffle is saved")
    follow(page, "Settings")
    follow(page, "Phases")
    expect(page.get_by_role("button", name="Add a presale")).to_be_visible()

    fan = device(stage, url, "fan", presale="fans", presale_of="*")
    says(fan, "Your account has access to the presale.")
    patch(stage, "gig", presales=[{"name": "fans", "opens_at": "2020-01-01T00:00:00Z", "closes_at": "2040-02-02T12:00:00Z"}])
    says(fan, "Your presale is open")
    other = device(stage, url, "other")
    pick(other, "1")
    choose(other, "Join the raffle")
    says(other, "You are in the raffle")
    pick(fan, "2")
    choose(fan, "Hold for me")
    says(fan, "It is yours, for now")
    assert [order["buyer"] for order in orders(stage, "gig")] == ["fan"]


if __name__ == "__main__":
    with staged(__doc__) as running:
        start_nginx(running)
        running.play(
            a_guest_sees_the_amount_and_then_her_changed_order,
            totals_count_closed_items,
            new_stock_is_said_to_go_to_the_line_and_its_reason_is_shown,
            the_best_seats_of_an_uploaded_hall_are_in_the_middle,
            a_presale_and_a_later_draw_are_set_in_one_sitting,
        )
