#!/usr/bin/env python3
"""Seats on the shop page, in mode `keys` behind deploy/nginx/shop.conf: a hall, two buyers for one seat, 60,000 seats, a train, a line.

Needs what shop.py needs.
"""

import time
from typing import Any

from devices import SHOP, add, device, never_says, pick
from harness import http, until
from plans import NOTE_WRITING, drawn, hall, plan_with, row, stadium
from playwright.sync_api import Page, expect
from shopping import after, choose, orders, patch, says, set_up_shop, start_nginx
from stage import Stage, press, serving, show_as, staged

STOPS = ["Hamburg", "Berlin", "Halle & Leipzig", "Nürnberg", "München"]


def sell_seats(stage: Stage, sku: str, rows: list[dict[str, Any]], **settings: object) -> str:
    """Creates a SKU with a plan, and returns the address of its page."""
    plan = stage.call("POST", "/v1/plans", {"rows": rows})["id"]
    stage.call("POST", "/v1/skus", {"sku": sku, "title": "The Long Way Home", "plan": plan, **settings})
    return f"{stage.front}/shop/{sku}"


def take(stage: Stage, sku: str, *seats: str, **journey: str) -> None:
    line = {"sku": sku, "quantity": len(seats), "seats": seats, **journey}
    stage.call("POST", "/v1/orders", {"buyer": "zoe", "lines": [line], "confirm": True})


def lines_of(stage: Stage, sku: str, buyer: str) -> list[Any]:
    def found() -> list[Any]:
        return [line for order in orders(stage, sku) if order["buyer"] == buyer for line in order["lines"]]

    until(f"the order of {buyer}", found)
    return found()


def in_one_row(seats: list[str]) -> str:
    [name] = {seat.split("-")[0] for seat in seats}
    return f"Row {name}, seats {', '.join(seat.split('-')[1] for seat in seats)}"


def phone(stage: Stage, url: str, buyer: str) -> Page:
    page = device(stage, url, buyer, has_touch=True)
    show_as(page, 390, False)
    return page


def add_from_list(page: Page, row_name: str, seat: str) -> None:
    page.get_by_label("Choose myself").check()
    page.get_by_label("Find a row").fill(row_name)
    page.get_by_label("Seat", exact=True).select_option(label=seat)
    page.get_by_role("button", name="Add this seat").click()


def nginx_passes_and_caches_plans_maps_and_journeys(stage: Stage) -> None:
    sell_seats(stage, "cached", hall(), stops=STOPS)
    journey = "?from=Berlin&to=Halle%20%26%20Leipzig"
    left = http("GET", f"{stage.front}/v1/skus/cached/availability{journey}").body
    assert (left["available"], left["to"]) == (48, "Halle & Leipzig")
    plan = f"/v1/plans/{left['seating']['plan']}"
    for path in (plan, "/shop/page/seats.js", "/v1/skus/cached/map", f"/v1/skus/cached/map{journey}"):
        began = time.monotonic()
        assert all(http("GET", stage.front + path).status == 200 for _ in range(30)), path
        most = 2 + time.monotonic() - began if "/map" in path else 1
        assert 1 <= (stage.dir / "asked.log").read_text().count(f"{path} 127.") <= most, path
    reads = [f"{plan}?1", "/v1/skus/cached/map?blocked=true", f"/v1/skus/cached/map{journey}&consistency=linearizable"]
    for method, path in [*(("GET", path) for path in reads), ("POST", "/v1/plans"), ("POST", "/v1/skus/cached/adjustments")]:
        status, text = http(method, stage.front + path)
        assert status == 404 and "nginx" in text, f"{method} {path}: {status} {text}"


def only_a_sku_with_a_plan_loads_the_script(stage: Stage) -> None:
    loaded = "performance.getEntriesByType('resource').filter(({ name }) => name.includes('seats.js')).length"
    page = device(stage, f"{stage.front}/shop/demo", "ann")
    says(page, "On sale now")
    assert page.evaluate(loaded) == 0
    page.route("**/seats.js*", lambda route: route.fulfill(status=502))
    page.goto(sell_seats(stage, "unloaded-train", hall(), stops=STOPS))
    says(page, "The shop does not answer.")
    expect(page.locator("#go")).to_be_disabled()
    page.goto(sell_seats(stage, "unloaded", hall()))
    choose(page, "Hold for me")
    says(page, "Seat A-")
    page.unroute("**/seats.js*")
    plan_with(page, "Seating plan with your seats")


def best_available_comes_first_and_a_second_device_shows_the_seats(stage: Stage) -> None:
    url = sell_seats(stage, "best", hall())
    take(stage, "best", "A-2", "A-3", "A-7", "C-4")
    ann = device(stage, url, "ann")
    plan_with(ann, "44 of 48 seats are free")
    assert len(drawn(ann)) == 44
    expect(ann.get_by_role("radio").first).to_be_checked()
    expect(ann.get_by_label("Best available")).to_be_checked()
    ann.get_by_label("How many?").select_option("3")
    stage.look(ann, "seats-hall")
    choose(ann, "Hold for me")
    says(ann, "3 tickets are yours, for now")
    [line] = lines_of(stage, "best", "ann")
    other = phone(stage, url, "ann")
    for page in (ann, other):
        says(page, in_one_row(line["seats"]))
        plan_with(page, "Seating plan with your seats")
    assert len([seat for seat in drawn(other, "--ink") if seat["width"] > 20]) == 3
    stage.look(other, "seats-held")


def two_buyers_tap_one_seat(stage: Stage) -> None:
    for width in (390, 1280):
        sku = f"race-{width}"
        url = sell_seats(stage, sku, hall())
        ann, bob, cy = pages = [phone(stage, url, name) for name in ("ann", "bob", "cy")]
        for page in pages:
            show_as(page, width, False)
            plan_with(page, "48 of 48 seats are free")
            seat = drawn(page)[8]
            assert seat["width"] >= 24
            page.touchscreen.tap(seat["x"], seat["y"])
            expect(page.get_by_role("button", name="Remove Row B, seat 1")).to_be_visible()
        # Bob learns it only from his refusal, and Cy from the map.
        old = http("GET", f"{stage.front}/v1/skus/{sku}/map").body
        bob.route("**/map", lambda route, _, old=old: route.fulfill(json=old))
        choose(ann, "Hold for me")
        says(ann, "Row B, seat 1")
        choose(bob, "Hold for me")
        says(bob, "A seat that you chose is taken. Nothing was ordered.")
        for page in (bob, cy):
            says(page, "Just taken: Row B, seat 1. Next best: Row B, seat 2.")
        stage.look(bob, "seats-next-best")
        choose(bob, "Take this seat instead")
        says(bob, "Row B, seat 2")
        says(cy, "Just taken: Row B, seat 2. Next best: Row B, seat 3.")
        assert [lines_of(stage, sku, name)[0]["seats"] for name in ("ann", "bob")] == [["B-1"], ["B-2"]]
        assert len(orders(stage, sku)) == 2
        for page in pages:
            page.context.close()


def a_stranded_single_gets_a_warning_and_the_limit_holds(stage: Stage) -> None:
    page = device(stage, sell_seats(stage, "single", hall(), per_buyer_limit=2), "ann")
    page.get_by_label("Choose myself").check()
    expect(page.get_by_role("button", name="Choose your seats")).to_be_disabled()
    add_from_list(page, "c", "2")
    says(page, "That leaves a single seat free: Row C, seat 1.")
    stage.look(page, "seats-stranded")
    add_from_list(page, "c", "1")
    never_says(page, "single seat")
    add_from_list(page, "c", "3")
    says(page, "You can choose at most 2 seats.")
    press(page.get_by_role("button", name="Remove Row C, seat 1"))
    # The aisle is no neighbour.
    add_from_list(page, "c", "7")
    says(page, "That leaves single seats free: Row C, seats 1, 6, 8.")
    choose(page, "Hold for me")
    says(page, "Row C, seats 2, 7")


def too_few_side_by_side_offers_fewer_or_apart(stage: Stage) -> None:
    url = sell_seats(stage, "pairs", [row(name, 2, first) for name in "ABC" for first in (1, 3)])
    for buyer, button, count in (("ann", "Take 2 side by side", 2), ("bob", "Take 3 seats apart", 3)):
        page = phone(stage, url, buyer)
        plan_with(page, "of 12 seats are free")
        page.get_by_label("How many?").select_option("3")
        choose(page, "Hold for me")
        says(page, "At most 2 free seats are side by side. Nothing was ordered.")
        expect(page.get_by_role("button", name=button)).to_be_in_viewport()
        stage.look(page, "seats-not-together")
        choose(page, button)
        says(page, f"{count} tickets are yours, for now")
        assert len(lines_of(stage, "pairs", buyer)[0]["seats"]) == count


def sixty_thousand_seats_by_finger_and_by_keyboard(stage: Stage) -> None:
    rows = stadium()
    url = sell_seats(stage, "stadium", rows)
    blocked = [f"{one['name']}-{seat}" for one in rows[:200] for seat in one["seats"]]
    for first in range(0, len(blocked), 1000):
        stage.call("POST", "/v1/skus/stadium/adjustments", {"block": blocked[first : first + 1000], "reason": "the stage"})
    ann = phone(stage, url, "ann")
    plan = plan_with(ann, "52,000 of 60,000 seats are free")
    stage.look(ann, "seats-stadium")
    show_as(ann, 390, False)
    ann.evaluate(NOTE_WRITING)
    plan.tap(position={"x": 178, "y": 30})
    near = drawn(ann)
    written = ann.evaluate("written")
    assert "Section B19" in [text for text, _ in written]
    assert len({text for text, x in written if x == 13}) >= 5, "rows have names far from their ends too, in a strip beside the seats"
    assert max(seat["width"] for seat in near) >= 34, "a tap on tiny seats zooms in"
    expect(ann.get_by_label("Best available")).to_be_checked()
    fingers = ann.context.new_cdp_session(ann)
    box = plan.bounding_box()
    assert box

    def slide(*ways: tuple[int, int]) -> None:
        for kind, part in (("touchStart", 0), ("touchMove", 0.5), ("touchMove", 1), ("touchEnd", 1)):
            points = [{"id": n, "x": start + part * (end - start), "y": box["y"] + 160} for n, (start, end) in enumerate(ways)]
            fingers.send("Input.dispatchTouchEvent", {"type": kind, "touchPoints": [] if kind == "touchEnd" else points})

    slide((250, 130))
    assert drawn(ann) != near, "one finger pans"
    slide((150, 130), (230, 250))
    seats = [seat for seat in drawn(ann) if seat["width"] >= 50]
    assert seats, "two fingers zoom"
    expect(ann.get_by_label("Best available")).to_be_checked()
    ann.touchscreen.tap(seats[len(seats) // 2]["x"], seats[len(seats) // 2]["y"])
    name = ann.locator("#picked button").inner_text()
    stage.look(ann, "seats-stadium-near")
    choose(ann, "Hold for me")
    expect(ann.locator("#my-seats")).to_have_text(name)
    ann.context.close()

    bob = device(stage, url, "bob")
    plan_with(bob, "51,999 of 60,000 seats are free")
    press(bob.get_by_label("Best available"))
    bob.keyboard.press("ArrowRight")
    says(bob, "The list has the best 100 of 1,300 rows with free seats.")
    assert bob.locator("main *").count() < 400
    press(bob.get_by_label("Find a row"))
    bob.keyboard.type("b7-60")
    says(bob, "1 row has free seats.")
    for _ in range(2):
        press(bob.get_by_role("button", name="Add this seat"))
    expect(bob.get_by_role("status").filter(has_text="2 seats are chosen: Section B7, row 60, seats 1, 2.")).to_have_count(1)
    choose(bob, "Hold for me")
    says(bob, "Section B7, row 60, seats 1, 2")
    stage.look(bob, "seats-stadium-held")


def a_train_asks_from_and_to(stage: Stage) -> None:
    stage.call("POST", "/v1/skus", {"sku": "ice", "kind": "sale", "title": "ICE 1005"})
    coaches = [row(f"{coach}-{number}", 2, first) for coach in (2, 3) for number in range(1, 13) for first in (1, 3)]
    sell_seats(stage, "ice-1", [row("1-1", 2)], stops=STOPS, sale="ice", title="First class")
    sell_seats(stage, "ice-2", coaches, stops=STOPS, sale="ice", title="Second class")
    take(stage, "ice-1", "1-1-1", "1-1-2", to="Berlin")
    ann = device(stage, f"{stage.front}/shop/ice", "ann")
    says(ann, "On sale now")
    add(ann, "First class")
    says(ann, "Sold out for this journey")
    expect(ann.locator("#go")).to_be_disabled()
    ann.get_by_label("From").select_option("Berlin")
    says(ann, "2 seats left")
    expect(ann.get_by_label("To", exact=True).get_by_role("option")).to_have_text(STOPS[2:])
    ann.get_by_label("To", exact=True).select_option("Halle & Leipzig")
    ann.get_by_label("Show the seats of").select_option(label="Second class")
    plan_with(ann, "96 of 96 seats are free")
    stage.look(ann, "seats-train")
    ann.get_by_label("Show the seats of").select_option(label="First class")
    add_from_list(ann, "1-1", "1")
    choose(ann, "Hold for me")
    says(ann, "Berlin → Halle & Leipzig\nCoach 1, row 1, seat 1")
    stage.look(ann, "seats-train-held")
    [line] = lines_of(stage, "ice-1", "ann")
    assert (line["seats"], line["from"], line["to"]) == (["1-1-1"], "Berlin", "Halle & Leipzig")

    # The seat is sold again from where she leaves.
    bob = device(stage, f"{stage.front}/shop/ice-1", "bob")
    bob.get_by_label("From").select_option("Berlin")
    says(bob, "1 seat left")
    bob.get_by_label("From").select_option("Halle & Leipzig")
    says(bob, "2 seats left")
    bob.get_by_label("How many?").select_option("2")
    choose(bob, "Hold for me")
    says(bob, "Halle & Leipzig → München\nCoach 1, row 1, seats 1, 2")


def a_winner_sees_her_seats_in_a_sale_with_a_plan(stage: Stage) -> None:
    url = sell_seats(stage, "gala", hall(), kind="sale")
    for kind in ("Adult", "Child"):
        stage.call("POST", "/v1/skus", {"sku": f"gala-{kind.lower()}", "sale": "gala", "title": kind})
    ann = device(stage, url, "ann")
    add(ann, "Child")
    add_from_list(ann, "a", "1")
    choose(ann, "Hold for me")
    says(ann, "Row A, seat 1")
    stage.run("line", "set", "gala", "--max-quantity", "2")
    until("the line", lambda: "waiting" in http("GET", f"{stage.front}/v1/skus/gala/availability").body, serving(ann))
    bob = device(stage, url, "bob")
    pick(bob, "Adult")
    bob.get_by_label("How many?").select_option("2")
    expect(bob.locator("canvas")).to_have_count(0)
    choose(bob, "Join the queue")
    says(bob, "Your turn has come.")
    says(bob, in_one_row(lines_of(stage, "gala-adult", "bob")[0]["seats"]))
    plan_with(bob, "Seating plan with your seats")


def a_pair_in_line_is_promised_no_single_seats(stage: Stage) -> None:
    url = sell_seats(stage, "scattered", [row(name, 3) for name in "ABC"], opens_at=after(3600))
    stage.call("POST", "/v1/skus/scattered/adjustments", {"block": ["A-2", "B-2", "C-2"], "reason": "cameras"})
    stage.run("line", "set", "scattered", "--max-quantity", "2")
    ann = device(stage, url, "ann")
    ann.get_by_label("How many?").select_option("2")
    choose(ann, "Join the queue")
    says(ann, "Waiting for 2 together")
    never_says(ann, "You are next")
    patch(stage, "scattered", opens_at=None)

    # One who comes alone passes her. His hold may come back, but would seat no pair.
    bob = device(stage, url, "bob")
    says(bob, "1 person waits for 6 tickets")
    choose(bob, "Join the queue")
    says(bob, "Your turn has come.")
    ann.reload()
    says(ann, "Waiting for 2 together\n\nNo two free seats are side by side.")
    never_says(ann, "You are next")
    stage.look(ann, "seats-line-pair")
    stage.call("POST", "/v1/skus/scattered/adjustments", {"unblock": ["A-2", "B-2"], "reason": "one camera"})
    says(ann, "2 tickets are yours, for now")


def names_stay_text_in_three_languages(stage: Stage) -> None:
    markup = "<img src=x onerror=alert(1)>{count}|$&"
    url = sell_seats(stage, "marked", [{"name": markup, "seats": ["<b>", "x-y", "3"]}], stops=[markup, "<i>+ ?#"])
    for locale, own, adding, go, seat, held in [
        ("de-DE", "Selbst wählen", "Diesen Platz hinzufügen", "Für mich reservieren", "<b>", f"Platz {markup}-<b>"),
        ("zh-CN", "自行选座", "添加此座位", "为我保留", "x-y", f"座位：{markup}-x-y"),
        ("en-GB", "Choose myself", "Add this seat", "Hold for me", "3", f"{markup}, seat 3"),
    ]:
        page = device(stage, url, locale, locale)
        page.get_by_label(own).check()
        expect(page.locator("#seat option").first).to_have_text(seat)
        page.get_by_role("button", name=adding).click()
        stage.look(page, f"seats-{locale}")
        choose(page, go)
        says(page, f"{markup} → <i>+ ?#\n{held}")
        expect(page.locator("img[src=x]")).to_have_count(0)
        page.context.close()


if __name__ == "__main__":
    with staged(__doc__) as running:
        running.ask_for_keys()
        start_nginx(running)
        set_up_shop(running, **SHOP)
        running.play(
            nginx_passes_and_caches_plans_maps_and_journeys,
            only_a_sku_with_a_plan_loads_the_script,
            best_available_comes_first_and_a_second_device_shows_the_seats,
            two_buyers_tap_one_seat,
            a_stranded_single_gets_a_warning_and_the_limit_holds,
            too_few_side_by_side_offers_fewer_or_apart,
            sixty_thousand_seats_by_finger_and_by_keyboard,
            a_train_asks_from_and_to,
            a_winner_sees_her_seats_in_a_sale_with_a_plan,
            a_pair_in_line_is_promised_no_single_seats,
            names_stay_text_in_three_languages,
        )
