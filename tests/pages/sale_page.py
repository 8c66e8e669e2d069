#!/usr/bin/env python3
"""With keys and a node down: a sale's tabs, the ways to stop it, and the box office on a phone. Needs chromium and axe-core."""

from datetime import UTC, datetime, timedelta
from typing import Any

from harness import Answer, http, until
from office import act, confirm_call_off, console, enter, field, follow, heads, says, stop, tick, visit
from playwright.sync_api import Locator, Page, ViewportSize, expect
from stage import Stage, press, show_as, staged
from trade import key_of, merchant, refusal, sell

HOURS = "Sell although it is not open"
# What a phone's browser leaves for the page.
PHONE: ViewportSize = {"width": 390, "height": 664}
ROWS = [{"name": name, "seats": list("12345678")} for name in "ABCD"]


def create(stage: Stage, sku: str, **settings: object) -> None:
    stage.call("POST", "/v1/skus", {"sku": sku, **settings})


def create_hall(stage: Stage, sku: str) -> None:
    create(stage, sku, kind="sale", title="The Glass Orchard", plan=stage.call("POST", "/v1/plans", {"rows": ROWS})["id"])
    for kind in ("Adult", "Child"):
        create(stage, f"{sku}-{kind}", sale=sku, title=kind)


def as_shop(stage: Stage, path: str, body: object) -> Answer:
    return http("POST", stage.url(1) + path, body, key_of(stage, "shop"))


def read(stage: Stage, path: str) -> Any:
    """Node 1 has applied what the console has done through it."""
    return stage.call("GET", f"/v1/{path}")


def tabs(page: Page) -> Locator:
    return page.get_by_role("navigation", name="This sale").get_by_role("link")


def card(page: Page, way: str) -> Locator:
    return page.locator(f".ways section:has(> h3:text-is('{way}'))")


def a_new_sale_has_its_tabs_by_importance(stage: Stage) -> None:
    page = merchant(stage, "new")
    enter(page, {"Title": "Night Runner", "Sizes or ticket kinds": "EU 42, 120\nEU 43, 80"})
    tick(page, "At once")
    stage.look(page, "sale-new")
    act(page, "Create the sale")
    heads(page, "Night Runner")
    expect(tabs(page)).to_have_text(["Overview", "Box office", "Queue", "Report", "Settings"])
    expect(page.locator(".heading button")).to_have_text(["Stop sale"])
    expect(page.locator("#sales button[data-key=stop]")).to_have_text(["Stop item"] * 2)
    stage.look(page, "sale-overview")
    follow(page, "Settings")
    expect(page.get_by_role("navigation", name="Settings").get_by_role("link")).to_have_text(["General", "Phases", "Copy"])
    stage.look(page, "sale-settings")


def every_address_of_a_sale_opens_its_page_under_one_of_six_tabs(stage: Stage) -> None:
    create_hall(stage, "old")
    stage.run("line", "set", "old", "--draw-at", "2040-01-01T00:00:00Z")
    page = merchant(stage)
    for part, tab, text in [
        ("", "Overview", "held, not yet paid"),
        ("seats", "Seats", "Row"),
        ("sell", "Box office", "Nothing is chosen yet."),
        ("report", "Report", "Units sold over time"),
        ("add", "Overview", "Add the items"),
        ("settings", "Settings", "Most units for one buyer"),
        ("presales", "Settings", "This sale has no presale."),
        ("line", "Raffle", "Joining ends"),
        ("remove", "Raffle", "Remove buyers from the queue"),
        ("copy", "Settings", "The copy has the same items"),
        ("call-off", "Overview", "Call the sale off"),
    ]:
        visit(page, "sales", "old", part)
        says(page, text)
        expect(tabs(page)).to_have_text(["Overview", "Box office", "Seats", "Raffle", "Report", "Settings"])
        expect(page.locator(".tabs [aria-current]")).to_have_text(tab)
    show_as(page, 390, False)
    assert len(set(tabs(page).evaluate_all("links => links.map((link) => link.offsetTop)"))) == 1, "the tabs take one line"


def the_ways_are_side_by_side_and_choosing_one_changes_nothing_yet(stage: Stage) -> None:
    create(stage, "gig", title="Harbour Lights", stock=3)
    sell(stage, "ann", {"gig": 2}, confirm=True)
    sell(stage, "bob", {"gig": 1})
    stage.run("line", "set", "gig")
    as_shop(stage, "/v1/skus/gig/line", {"buyer": "cy"})
    page = merchant(stage, "sales/gig")
    act(page, "Stop sale: gig")
    says(page, "So far 2 sold, and 1 held but not paid. The queue has 1 waiting buyer.")
    expect(page.locator(".ways h3")).to_have_text(["Pause", "Close", "Postpone", "Call off"])
    expect(page.locator(".ways dt")).to_have_text(["Holds", "Queue", "Money"] * 4)
    assert len(set(page.locator(".ways dt").evaluate_all("terms => terms.map((term) => term.offsetTop)"))) == 3, "a row for each subject"
    stage.look(page, "stop-ways")
    for way in ("Pause", "Close", "Postpone"):
        act(page, f"{way}…")
        expect(page.locator("#question")).to_contain_text(way)
        act(page, "Back")
    page.keyboard.press("Escape")
    expect(page.get_by_role("button", name="Stop sale: gig")).to_be_focused()
    assert read(stage, "skus/gig")["state"] == "open"


def each_way_does_what_its_column_says(stage: Stage) -> None:
    page = merchant(stage)
    for way in ("Pause", "Close", "Postpone", "Call off"):
        sku = way.lower().replace(" ", "-")
        create(stage, sku, title="Harbour Lights", stock=4)
        paid = sell(stage, "ann", {sku: 1}, confirm=True)
        paying, waiting, leaving = (sell(stage, buyer, {sku: 1}) for buyer in ("bob", "cy", "di"))
        stage.run("line", "set", sku)
        as_shop(stage, f"/v1/skus/{sku}/line", {"buyer": "eve"})
        deadline = read(stage, f"orders/{waiting}")["expires_at"]
        visit(page, "sales", sku)
        act(page, f"Stop sale: {sku}")
        holds, queue, money = card(page, way).locator("dd").all_inner_texts()
        carry_out(stage, page, way, sku)

        assert refusal(as_shop(stage, "/v1/orders", {"buyer": "fay", "lines": [{"sku": sku, "quantity": 1}]})) in ("closed", "not-open")
        assert (as_shop(stage, f"/v1/orders/{paying}/confirm", {}).status == 200) == ("Can be paid" in holds), way
        hold = read(stage, f"orders/{waiting}")
        assert (hold["status"] == "released") == ("given back" in holds), way
        if "time stops" in holds:
            await_later_deadline(stage, waiting, deadline)
        else:
            assert hold["status"] == "released" or (hold["expires_at"] == deadline and "Expire as usual" in holds), way
        assert (as_shop(stage, f"/v1/skus/{sku}/line", {"buyer": "gil"}).status < 300) == ("more can join" in queue), way
        as_shop(stage, f"/v1/orders/{leaving}/release", {})
        assert read(stage, f"orders/{leaving}")["status"] == "released"
        board = read(stage, f"skus/{sku}/line")
        assert board["served"] == 0 and board["waiting"] > 0, f"{way}: the free unit is offered to nobody, and the places stay"
        assert read(stage, f"orders/{paid}")["status"] == ("confirmed" if "Paid orders stay" in money else "cancelled"), way


def await_later_deadline(stage: Stage, order: str, deadline: str) -> None:
    until("a later deadline", lambda: read(stage, f"orders/{order}")["expires_at"] > deadline)


def carry_out(stage: Stage, page: Page, way: str, sku: str) -> None:
    if way == "Call off":
        follow(page, "Call off…")
        act(page, "Call it off")
        stage.look(page, "stop-call-off")
        confirm_call_off(page, sku)
        expect(page.locator("#refunds")).to_contain_text("ann")
    else:
        act(page, f"{way}…")
        if way == "Postpone":
            enter(page, {"New opening": "2040-03-17T12:00"})
            expect(page.locator("#moved")).to_contain_text("17 Mar 2040")
        stage.look(page, f"stop-{sku}")
        act(page, f"{way} the sale")
        expect(page.locator("dialog")).to_be_hidden()
    stage.look(page, f"stop-{sku}-done")


def a_way_that_is_not_possible_says_why(stage: Stage) -> None:
    create_hall(stage, "may")
    page = merchant(stage, "sales/may")
    act(page, "Stop item: may-Child")
    expect(card(page, "Postpone")).to_contain_text("Only the whole sale can be postponed.")
    says(page, "The rest of its sale goes on.")
    stage.look(page, "stop-item")
    act(page, "Pause…", "Pause the sale")
    expect(page.get_by_role("button", name="Resume item: may-Child")).to_be_focused()
    stop(page, "may", "Close")
    act(page, "Other ways to stop: may")
    expect(card(page, "Close")).to_contain_text("It is closed already.")
    expect(page.locator(".ways :is(a, button)")).to_have_text(["Postpone…", "Call off…"])
    # A show is often called off after its sale has ended.
    create(stage, "over", stock=1, closes_at="2020-01-01T00:00:00Z")
    visit(page, "sales", "over")
    heads(page, "over")
    act(page, "Stop sale: over")
    expect(page.locator(".ways :is(a, button)")).to_have_text(["Call off…"])


def the_first_screen_of_the_box_office_sells(stage: Stage) -> None:
    create(stage, "club", title="Late Club Night", stock=90)
    create_hall(stage, "hall")
    for role, view in (("merchant", "sales/{}/sell"), ("door", "sales/{}")):
        page = console(stage, view.format("club"), key_of(stage, role))
        page.set_viewport_size(PHONE)
        page.reload()
        page.get_by_role("button", name="Add", exact=True).click()
        expect(page.get_by_role("button", name="Review the sale")).to_be_in_viewport(ratio=1)
        assert page.evaluate("scrollY") == 0
        stage.look(page, f"phone-{role}-cart")
        fold = page.get_by_text("Buyer and reference")
        press(fold)
        enter(page, {"Buyer": "Jo Doe"})
        fold.click()
        act(page, "Review the sale")
        expect(field(page, "Buyer")).to_be_focused()
        enter(page, {"Buyer": ""})
        act(page, "Review the sale", "Sell")
        says(page, "Sold to a walk-in")
        stage.look(page, f"phone-{role}-sold")
        visit(page, *view.format("hall").split("/"))
        heads(page, "The Glass Orchard")
        stage.look(page, f"phone-{role}-seats")
        page.set_viewport_size(PHONE)
        expect(page.locator(".plan")).to_be_in_viewport(ratio=0.75)
        expect(page.get_by_role("button", name="Stop sale")).to_have_count(1 if role == "merchant" else 0)


def the_door_does_not_sell_a_night_that_closed_long_ago(stage: Stage) -> None:
    for days in (6, 8):
        closing = datetime.now(UTC) - timedelta(days=days)
        create(stage, f"night-{days}", stock=9, closes_at=closing.isoformat(timespec="seconds"))
    page = console(stage, "sales/night-8", key_of(stage, "door"))
    says(page, "Only a merchant can override this.")
    expect(field(page, HOURS)).to_be_disabled()
    expect(page.get_by_text("Tick a rule to override it.")).to_be_hidden()
    visit(page, "sales", "night-6")
    heads(page, "night-6")
    expect(page.get_by_text("Tick a rule to override it.")).to_be_visible()
    tick(page, HOURS)
    stage.look(page, "phone-override")
    act(page, "Add", "Review the sale", "Sell")
    says(page, "Sold to a walk-in")
    expect(field(merchant(stage, "sales/night-8/sell"), HOURS)).to_be_enabled()


if __name__ == "__main__":
    with staged(__doc__) as running:
        running.ask_for_keys()
        running.kill(3)
        until("a leader", lambda: running.call("POST", "/v1/plans", {"rows": ROWS}))
        running.play(
            a_new_sale_has_its_tabs_by_importance,
            every_address_of_a_sale_opens_its_page_under_one_of_six_tabs,
            the_ways_are_side_by_side_and_choosing_one_changes_nothing_yet,
            each_way_does_what_its_column_says,
            a_way_that_is_not_possible_says_why,
            the_first_screen_of_the_box_office_sells,
            the_door_does_not_sell_a_night_that_closed_long_ago,
        )
