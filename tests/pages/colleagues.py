#!/usr/bin/env python3
"""The console loses nothing and guesses nothing: two merchants, a node that dies, slips in a form. Needs chromium and axe-core."""

import json
from typing import Any
from urllib.parse import quote

from office import act, changes_only, console, enter, field, follow, heads, lose_the_answer, says, tick, visit
from playwright.sync_api import Route, expect
from stage import Stage, staged
from trade import under

MARKUP = '<img src=x onerror="throw 1"> & Co'
OPENING = "2040-02-01T12:00:00.000Z"


def scheduled(stage: Stage, sale: str) -> None:
    stage.run("sale", "create", sale, "--per-buyer-limit", 1, "--opens-at", OPENING)
    stage.run("sku", "create", f"{sale}-a", "--sale", sale, "--stock", 5)


def read(stage: Stage, path: str) -> Any:
    return stage.call("GET", f"/v1/skus/{path}")


def the_form_of_a_draw_keeps_what_a_colleague_has_changed(stage: Stage) -> None:
    def colleague(day: str, *more: object) -> None:
        stage.run("line", "set", "draw", "--any-name", "--draw-at", f"2040-01-{day}T18:00:00Z", *more)

    scheduled(stage, "draw")
    colleague("30")
    page = console(stage, "sales/draw/line")
    enter(page, {"Most offers a second": "5"})
    colleague("31", "--max-quantity", 2)
    page.route("**/line", changes_only(lose_the_answer))
    act(page, "Save")
    says(page, "may or may not")
    page.unroute("**/line")
    act(page, "Save")
    says(page, "The raffle is saved")
    board = read(stage, "draw/line")
    assert (board["draw"]["draw_at"], board["max_quantity"], board["per_second"]) == ("2040-01-31T18:00:00.000Z", 2, 5), board

    expect(field(page, "Most units in one offer")).to_have_value("2")
    enter(page, {"Most offers a second": "6"})
    colleague("31", "--per-second", 9)
    act(page, "Save")
    says(page, "Somebody else has changed this")
    assert read(stage, "draw/line")["per_second"] == 9


def setting_up_a_line_replaces_no_draw_of_a_colleague(stage: Stage) -> None:
    scheduled(stage, "both")
    page = console(stage, "sales/both/line")
    act(page, "Set it up")
    stage.run("line", "set", "both", "--any-name", "--draw-at", "2040-01-31T18:00:00Z")
    act(page, "Let buyers join")
    says(page, "Somebody else has changed this")
    assert read(stage, "both/line")["order"] == "draw"

    scheduled(stage, "own")
    visit(page, "sales", "own", "line")
    heads(page, "own")
    page.route("**/line", changes_only(lose_the_answer))
    act(page, "Set it up", "Let buyers join")
    says(page, "may or may not")
    page.unroute("**/line")
    act(page, "Let buyers join")
    says(page, "The queue is saved")


def a_sale_is_not_deleted_with_the_new_item_of_a_colleague(stage: Stage) -> None:
    scheduled(stage, "gone")
    page = console(stage, "sales/gone/settings")
    act(page, "Delete: gone")
    stage.run("sku", "create", "gone-b", "--sale", "gone", "--stock", 5)
    act(page, "Delete it")
    says(page, "Somebody else has added items")
    assert not read(stage, "gone").get("stopped") and read(stage, "gone-b")["stock"] == 5


def a_time_in_the_past_is_asked_about(stage: Stage) -> None:
    scheduled(stage, "past")
    page = console(stage, "sales/past/presales")
    act(page, "Add a presale")
    enter(page, {"Name": "fans", "Time zone": "UTC", "Begins": "2020-01-01T10:00", "Ends": "2020-01-02T10:00"})
    tick(page, "Go on without sign-in")
    for label in ("Begins", "Ends"):
        act(page, "Save the presale")
        expect(field(page, label)).to_have_attribute("aria-invalid", "true")
        tick(page, f"Yes, it {label.lower()} in the past")
    stage.look(page, "colleagues-past")
    # The answer was about another time.
    enter(page, {"Ends": "", "Begins": "2021-01-01T10:00"})
    act(page, "Save the presale")
    says(page, "This time has passed")
    assert not read(stage, "past").get("presales")
    enter(page, {"Begins": "2040-01-01T10:00"})
    act(page, "Save the presale")
    says(page, "The presale fans is saved")
    follow(page, "Queue")
    says(page, "The presale fans has no queue of its own.")

    visit(page, "sales", "demo", "settings")
    enter(page, {"Closes": "2020-01-01T10:00"})
    act(page, "Save")
    says(page, "This time has passed")
    tick(page, "Yes, it closes in the past")
    act(page, "Save")
    expect(page.locator(".heading .chip")).to_have_text("over")


def a_column_that_may_be_a_price_is_asked_about(stage: Stage) -> None:
    page = console(stage, "new")
    enter(page, {"Title": "Shoe", "Sizes or ticket kinds": f"{MARKUP}\t80\t180,00\nEU 42\t12\t180,00".replace('"', "'")})
    act(page, "Create the sale")
    question = "A column may be a price: choose the “Column of the units”."
    expect(page.locator("form > [role=alert]")).to_have_text(question)
    stage.look(page, "colleagues-price")
    enter(page, {"Column of the units": "Column 2: 80"})
    says(page, "2 items with 92 units")
    # The answer was about another list.
    typed = field(page, "Sizes or ticket kinds").input_value()
    enter(page, {"Sizes or ticket kinds": "EU 41\t180,00\t80"})
    expect(page.locator(".upload").last).to_have_text(question)
    enter(page, {"Sizes or ticket kinds": typed})
    enter(page, {"Column of the units": "Column 2: 80"})
    says(page, "Not read: “Column 3: 180,00”")
    act(page, "Create the sale")
    heads(page, "Shoe")
    assert [(title, units) for _, title, units in under(stage, "shoe")] == [(MARKUP.replace('"', "'"), 80), ("EU 42", 12)]


def a_half_filled_form_is_left_only_on_purpose(stage: Stage) -> None:
    page = console(stage)
    follow(page, "New sale")
    enter(page, {"Title": "Half"})
    page.go_back()
    says(page, "Leave without saving?")
    stage.look(page, "colleagues-leaving")
    act(page, "Back")
    expect(field(page, "Title")).to_have_value("Half")
    assert page.url.endswith("#/new")
    with page.expect_event("dialog") as asked:
        page.evaluate("setTimeout(() => location.reload())")
    assert asked.value.type == "beforeunload"
    asked.value.dismiss()
    follow(page, "Orders")
    act(page, "Leave the page")
    heads(page, "Orders")
    follow(page, "Cluster")
    says(page, "Node 3")


def a_job_in_an_address_does_nothing_by_itself(stage: Stage) -> None:
    hours = {"opens_at": "2020-01-01T00:00:00.000Z"}
    job = {"label": MARKUP, "sale": "late", "creates": {}, "shared": {}, "schedule": hours, "items": [["late-a", MARKUP, 3]]}
    whole = json.dumps(job)
    others: list[dict[str, Any]] = [{"shared": {"any_name": True}}, {"items": [7]}, {"blocks": [["demo", ["A-1"]]]}]
    for damaged in ("", whole[:-9], "null", *(json.dumps(job | other) for other in others)):
        page = console(stage, f"new/1?job={quote(damaged)}")
        heads(page, "This page does not have the list")
        page.close()
    page = console(stage, f"new/1?job={quote(whole)}")
    heads(page, f"Creating {MARKUP}")
    act(page, "Continue")
    says(page, "so buyers can order at once")
    assert "late" not in [sku["sku"] for sku in stage.call("GET", "/v1/skus")["skus"]]
    act(page, "Continue anyway")
    heads(page, "late")
    assert under(stage, "late") == [("late-a", MARKUP, 3)]


def a_sale_is_finished_at_another_node_when_the_first_dies(stage: Stage) -> None:
    def die_at_the_second_size(route: Route) -> None:
        if json.loads(route.request.post_data or "")["sku"] == "drop-42" and not killed:
            killed.append(1)
            stage.kill(1)
        route.fallback()

    killed: list[int] = []
    page = console(stage, "new")
    enter(page, {"Title": f"Drop {MARKUP}", "SKU of the sale": "drop", "Sizes or ticket kinds": "41, 5\n42, 6\n43, 7"})
    tick(page, "At a set time")
    enter(page, {"Time zone": "UTC", "Opens": OPENING[:16]})
    page.route("**/v1/skus", changes_only(die_at_the_second_size))
    act(page, "Create the sale")
    follow(page, "Watch from node 2")
    page.wait_for_url(f"{stage.url(2, 'admin')}/**")
    says(page, "It broke off")
    stage.look(page, "colleagues-other-node")
    stage.revive(1)
    act(page, "Continue")
    heads(page, f"Drop {MARKUP}")
    assert stage.call("GET", "/v1/skus/drop", node=2)["opens_at"] == OPENING

    page.goto(f"{stage.url(1, 'admin')}/console")
    expect(page.locator("[data-key=drop] .chip")).to_contain_text("opens")
    expect(page.locator("main")).not_to_contain_text("is not finished")
    assert under(stage, "drop") == [("drop-41", "41", 5), ("drop-42", "42", 6), ("drop-43", "43", 7)]


if __name__ == "__main__":
    with staged(__doc__) as running:
        running.play(
            the_form_of_a_draw_keeps_what_a_colleague_has_changed,
            setting_up_a_line_replaces_no_draw_of_a_colleague,
            a_sale_is_not_deleted_with_the_new_item_of_a_colleague,
            a_time_in_the_past_is_asked_about,
            a_column_that_may_be_a_price_is_asked_about,
            a_half_filled_form_is_left_only_on_purpose,
            a_job_in_an_address_does_nothing_by_itself,
            a_sale_is_finished_at_another_node_when_the_first_dies,
        )
