#!/usr/bin/env python3
"""With a node down, a merchant sells at the door: to walk-ins, the best seats, and past the rules of a sale. Needs chromium and axe-core."""

from typing import Any

from harness import call, until
from office import act, enter, field, follow, heads, lose_the_answer, says, tick, visit
from playwright.sync_api import Page, expect
from stage import Stage, staged
from trade import merchant, sell

HOURS, PRESALE = "Sell although it is not open", "Sell without access to the presale"
LINE, LIMIT = "Sell ahead of the queue", "Sell more than the limit"
ROWS = [{"name": name, "seats": list("12345")} for name in "AB"]


def create(stage: Stage, sku: str, **settings: object) -> None:
    stage.call("POST", "/v1/skus", {"sku": sku, "title": "Gala", **settings})


def box_office(stage: Stage, sku: str) -> Page:
    page = merchant(stage, f"sales/{sku}/settings")
    enter(page, {"Time zone": "America/New_York"})
    page.reload()
    follow(page, "Box office")
    return page


def orders(stage: Stage, sku: str) -> Any:
    return stage.call("GET", f"/v1/orders?sku={sku}")["orders"]


def in_the_way(page: Page, *rules: str) -> None:
    expect(page.locator("section:has(> h2:text('Rules in the way')) .option:visible b")).to_have_text(list(rules))


def sells(page: Page, what: str) -> None:
    act(page, "Review the sale", "Sell")
    expect(page.locator("#last-sale")).to_be_focused()
    expect(page.locator("#last-sale")).to_contain_text(what)
    says(page, "Nothing is chosen yet.")


def is_refused(page: Page, why: str) -> None:
    act(page, "Review the sale", "Sell")
    expect(page.locator("dialog [role=alert]")).to_contain_text(why)
    act(page, "Back")


def stop_a_node(stage: Stage) -> None:
    stage.kill(3)
    until("a leader", lambda: stage.call("GET", "/v1/skus/x-1/availability?consistency=linearizable"))


def each_walk_in_is_a_buyer_of_her_own(stage: Stage) -> None:
    page = box_office(stage, "x-1")
    for _ in range(2):
        act(page, "Add")
        sells(page, "Sold to a walk-in:\n1 × Gala")
    assert len({order["buyer"] for order in orders(stage, "x-1")}) == 2


def the_door_sells_the_best_seats_after_the_closing_time(stage: Stage) -> None:
    plan = stage.call("POST", "/v1/plans", {"rows": ROWS})["id"]
    create(stage, "x-2", kind="sale", plan=plan, per_buyer_limit=4, closes_at="2020-01-01T01:00:00Z")
    for kind in ("Adult", "Child"):
        create(stage, f"x-2-{kind}", sale="x-2", title=kind)
    page = box_office(stage, "x-2")
    says(page, "“Gala” closed Tue 31 Dec 2019, 20:00 UTC−5.")
    stage.look(page, "door-rule")
    enter(page, {"Add an item": "Adult (best seats)"})
    act(page, "Add", "Add")
    enter(page, {"Add an item": "Child (best seats)"})
    act(page, "Add")
    is_refused(page, f"20:00 UTC−5. Nothing was done. To override this rule, go back and tick “{HOURS}”.")
    tick(page, HOURS)
    enter(page, {"Buyer": "Walk in", "Reference": "Receipt 1"})
    stage.look(page, "door-cart")
    act(page, "Review the sale")
    stage.look(page, "door-question")
    act(page, "Back")
    sells(page, "1 × Gala: Child")
    [order] = orders(stage, "x-2")
    assert sorted(seat for line in order["lines"] for seat in line["seats"]) == ["A-1", "A-2", "A-3"], order
    expect(field(page, "Reference")).to_have_value("")
    stage.look(page, "door-next")

    enter(page, {"Add an item": "Adult (best seats)"})
    act(page, "Add")
    enter(page, {"Units": "6"})
    in_the_way(page, HOURS, LIMIT)
    tick(page, LIMIT)
    is_refused(page, "has at most 5 free seats side by side")
    tick(page, "The best seats may be apart")
    page.route("**/v1/orders", lose_the_answer, times=1)
    act(page, "Review the sale", "Sell")
    says(page, "may or may not")
    page.reload()
    says(page, "The sale to a walk-in got no clear answer")
    act(page, "Find out", "Send it again")
    says(page, "6 × Gala: Adult")
    assert len(orders(stage, "x-2")) == 2
    follow(page, "Show the order")
    says(page, "Channel\nBox office")


def a_speaker_passes_the_presale_the_line_and_the_limit(stage: Stage) -> None:
    presale = {"name": "fans", "opens_at": "2020-01-01T00:00:00Z"}
    create(stage, "x-3", stock=3, per_buyer_limit=1, opens_at="2040-07-01T16:00:00Z", presales=[presale])
    stage.run("line", "set", "x-3", "--draw-at", "2040-06-01T00:00:00Z")
    page = box_office(stage, "x-3")
    in_the_way(page, PRESALE, LINE)
    says(page, "“Gala” opens Sun 1 Jul 2040, 12:00 UTC−4. Now only its presale fans runs.")
    says(page, "“Gala” is kept for its raffle.")
    stage.call("POST", "/v1/skus/x-3/line", {"buyer": "fan"})
    says(page, "“Gala” has 1 waiting buyer.")
    stage.look(page, "door-rules")
    tick(page, PRESALE)
    act(page, "Add")
    enter(page, {"Buyer": "speaker"})
    is_refused(page, f"tick “{LINE}”")
    tick(page, LINE)
    sells(page, "Sold to speaker")
    act(page, "Add")
    enter(page, {"Buyer": "speaker"})
    is_refused(page, "One buyer may have 1 unit of “Gala”, and “speaker” has 1 already.")
    tick(page, LIMIT)
    sells(page, "Sold to speaker")
    act(page, "Add", "Add")
    expect(field(page, LIMIT)).not_to_be_checked()
    tick(page, LIMIT)
    is_refused(page, "“Gala” has only 1 unit left")
    act(page, "Review the sale")
    stage.call("POST", "/v1/skus/x-3/pause")
    act(page, "Sell")
    says(page, "“Gala” is paused, and the box office cannot override that.")
    act(page, "Back")
    expect(page.get_by_role("button", name="Review the sale")).to_be_hidden()
    stage.look(page, "door-paused")
    follow(page, "Raffle")
    act(page, "Leave the page")
    says(page, "Staff have sold 2 units ahead of the queue.")
    stage.look(page, "door-board")


def a_passenger_gets_the_best_seat_of_her_journey(stage: Stage) -> None:
    create(stage, "x-4", plan=stage.call("POST", "/v1/plans", {"rows": ROWS})["id"], stops=["Ash", "Bay", "Cove"])
    page = box_office(stage, "x-4")
    act(page, "Add")
    enter(page, {"From": "Bay"})
    sells(page, "1 × Gala (A-1 from Bay to Cove)")


def a_change_passes_rules_and_an_imported_order_shows_its_time(stage: Stage) -> None:
    create(stage, "x-5", stock=9, per_buyer_limit=1)
    order = sell(stage, "ann", {"x-5": 1}, confirm=True)
    stage.run("sku", "close", "x-5")
    page = merchant(stage, f"orders/{order}/change")
    enter(page, {"Units": "2"})
    in_the_way(page, HOURS, LIMIT)
    tick(page, HOURS)
    tick(page, LIMIT)
    stage.look(page, "door-change")
    act(page, "Review the change", "Change the order")
    says(page, "The order is changed.")
    assert [(one["status"], one["lines"][0]["quantity"]) for one in orders(stage, "x-5") if one["id"] != order] == [("confirmed", 2)]

    entered = {"pass": ["hours"], "placed_at": "2020-02-03T12:00:00Z", "imported": {"source": "old", "id": "7"}}
    body = {"buyer": "bob", "lines": [{"sku": "x-5", "quantity": 1}], "confirm": True, "entered": entered}
    visit(page, "orders", call(f"{stage.url(1)}/v1/orders", body, credential=stage.operator_key)["id"])
    heads(page, "Order of bob")
    says(page, "Channel\nImported\nFirst placed\n3 Feb 2020")
    stage.look(page, "door-imported")


if __name__ == "__main__":
    with staged(__doc__) as running:
        running.ask_for_keys()
        create(running, "x-1", stock=9, per_buyer_limit=1)
        stop_a_node(running)
        running.play(
            each_walk_in_is_a_buyer_of_her_own,
            the_door_sells_the_best_seats_after_the_closing_time,
            a_speaker_passes_the_presale_the_line_and_the_limit,
            a_passenger_gets_the_best_seat_of_her_journey,
            a_change_passes_rules_and_an_imported_order_shows_its_time,
        )
