#!/usr/bin/env python3
"""An on-sale with tokens and a node down: buyers wait, read a notice, change their offers and pay. Needs what shop.py needs."""

import re
from collections.abc import Callable
from typing import Any

from buyer import place_of
from devices import SHOP, add, device, is_awake, never_says, pick
from harness import until
from plans import drawn, plan_with
from playwright.sync_api import Page, Route, expect
from seats import add_from_list, phone
from shopping import after, choose, details_say, give_up, join, orders, patch, says, sell_sizes, set_up_shop, shows_large, start_nginx
from stage import Stage, press, serving, show_as, staged
from venue import sell_file

HALL = "row,seats,category\nA..C,1..8,Front\nD..E,1..8,Back\n"
NOTICE = "Doors open at 7. <b>Bring your ID.</b>"
ARABIC = {
    "joinLine": "انضم إلى الطابور",
    "inLine": "أنت في الطابور",
    "changeSeats": "تغيير المقاعد أو التذاكر",
    "changeOffer": "غيّر عرضك",
    "takeChoice": "خذ هذه بدلاً منها",
    "payNow": "ادفع الآن",
    "Privacy": "الخصوصية",
}


def offer_of(stage: Stage, sale: str, buyer: str = "ann") -> Any:
    return place_of(stage, sale, buyer)["order"]


def queue_for_seats(stage: Stage, sale: str) -> str:
    """A hall that has not opened. One buyer waits already."""
    prices = {f"{sale}-Front-Adult": {"price": "€60"}, f"{sale}-Front-Child": {"price": "€30"}, f"{sale}-Back": {"price": "€25"}}
    links = [{"text": "Terms", "url": "/terms"}, {"text": "Privacy", "url": "/privacy"}]
    set_up_shop(stage, **SHOP, skus=prices, logo="/runner.svg", links=links, texts={"ar": ARABIC})
    url = sell_file(stage, sale, HALL, "--kinds", "Adult,Child", settings=("--opens-at", after(3600), "--per-buyer-limit", "2"))
    stage.run("line", "set", sale, "--max-quantity", "2", "--per-second", "5")
    join(stage, sale, "zoe", "Back-Adult")
    return url


def wait_choose_and_pay(stage: Stage, sale: str, page: Page, move: Callable[[], list[str]], words: dict[str, str]) -> None:
    """Every button is pressed by keyboard. `move` chooses two other seats, and returns their names."""
    page.locator(f"#options input[value={sale}-Front-Adult]").press("Space")
    page.get_by_role("combobox").press("ArrowDown")
    choose(page, words.get("joinLine", "Join the queue"))
    shows_large(page, "1", "At most 1 person ahead of you")
    details_say(page, "Your turn will not come before")
    assert not is_awake(page)
    stage.run("line", "notice", sale, NOTICE)
    expect(page.locator("#notice-text")).to_have_text(NOTICE, timeout=15_000)
    stage.look(page, f"{sale}-waiting")
    stage.run("line", "notice", sale, "--clear")
    patch(stage, sale, opens_at=None)
    plan_with(page, "Seating plan with your seats")
    never_says(page, "Doors open")
    assert is_awake(page)
    stage.look(page, f"{sale}-offer")
    offer = offer_of(stage, sale)

    choose(page, words.get("changeSeats", "Change seats or tickets"))
    plan_with(page, "37 of 40 seats are free")
    expect(page.get_by_role("button", name="Nothing is changed yet")).to_be_disabled()
    seats = move()
    press(page.locator(f"button[name=more][value={sale}-Front-Child]"))
    stage.look(page, f"{sale}-choosing")
    choose(page, words.get("takeChoice", "Take these instead"))
    expect(page.locator("#head")).to_have_text(re.compile(r"2 tickets\W* are yours, for now"))
    changed = offer_of(stage, sale)
    assert [(line["sku"], *line["seats"]) for line in changed["lines"]] == [
        (f"{sale}-Front-Adult", seats[0]),
        (f"{sale}-Front-Child", seats[1]),
    ]
    assert changed["expires_at"] == offer["expires_at"]
    expect(page.locator("#price")).to_have_text("1 × €60 + 1 × €30")
    expect(page.locator("#sum")).to_have_text("€90")
    expect(page.locator("#note")).to_be_empty()
    stage.look(page, f"{sale}-changed")
    choose(page, words.get("payNow", "Pay now"))
    expect(page).to_have_url(f"{stage.front}/pay?order={changed['id']}")
    stage.run("order", "confirm", changed["id"])
    page.go_back()
    says(page, "Your order is confirmed.")
    assert not is_awake(page)
    stage.look(page, f"{sale}-paid")


def by_touch_on_a_phone(stage: Stage) -> None:
    page = phone(stage, queue_for_seats(stage, "touch"), "ann")

    def tap_the_last_two() -> list[str]:
        show_as(page, 390, False)
        for seat in drawn(page)[-2:]:
            page.touchscreen.tap(seat["x"], seat["y"])
        return ["C-7", "C-8"]

    wait_choose_and_pay(stage, "touch", page, tap_the_last_two, {})


def by_keyboard_from_right_to_left(stage: Stage) -> None:
    page = device(stage, queue_for_seats(stage, "rtl"), "ann", "ar-MA")
    expect(page.get_by_role("link", name=ARABIC["Privacy"])).to_have_css("direction", "rtl")

    def use_the_list() -> list[str]:
        press(page.get_by_label("Find a row"))
        page.keyboard.type("b")
        for _ in range(2):
            press(page.get_by_role("button", name="Add this seat"))
        return ["B-1", "B-2"]

    wait_choose_and_pay(stage, "rtl", page, use_the_list, ARABIC)


def a_lost_answer_a_second_device_and_another_category(stage: Stage) -> None:
    url = queue_for_seats(stage, "twice")
    stage.call("POST", "/v1/skus/twice/line", {"buyer": "ann", "choices": ["twice-Front-Adult"], "quantity": 2})
    patch(stage, "twice", opens_at=None)
    desk, other = device(stage, url, "ann"), device(stage, url, "ann")
    for page in (desk, other):
        choose(page, "Change seats or tickets")
    desk.get_by_role("button", name="One fewer: Front: Adult").click()
    says(desk, "Take only 1, and give back the rest")
    add(desk, "Front: Adult")
    says(desk, "Nothing is changed yet")
    desk.get_by_role("group", name="Categories").get_by_role("button", name="Back").click()
    add(desk, "Back: Child")
    add_from_list(desk, "e", "8")

    def lose(route: Route) -> None:
        assert route.fetch().status == 201
        route.abort()

    desk.route("**/v1/orders", lose, times=1)
    choose(desk, "Take these instead")
    for page in (desk, other):
        says(page, "Your choice: 1 × Front: Adult, 1 × Back: Child")
        says(page, "Row E, seat 8")
    assert [order["status"] for order in orders(stage, "twice") if order["buyer"] == "ann"] == ["held", "released"]


def the_last_seats_change_their_kind_while_others_wait(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    url = sell_file(stage, "full", "row,seats,category\nA,1..2,Box\n", "--kinds", "Adult,Child")
    stage.run("line", "set", "full", "--max-quantity", "2")
    for buyer, kind in (("ann", "Adult"), ("bob", "Child")):
        stage.call("POST", "/v1/skus/full/line", {"buyer": buyer, "choices": [f"full-Box-{kind}"], "quantity": 2})
    page = phone(stage, url, "ann")
    expect(page.get_by_role("button", name="Change seats or tickets")).to_be_in_viewport()
    choose(page, "Change seats or tickets")
    add(page, "Box: Child")
    choose(page, "Take these instead")
    says(page, "Your choice: 1 × Box: Adult, 1 × Box: Child")


def a_refused_size_leaves_the_offer(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    url = sell_sizes(stage, "shoe", {"41": 1, "42": 1, "43": 1}, per_buyer_limit=2)
    stage.run("line", "set", "shoe", "--max-quantity", "2")
    join(stage, "shoe", "zoe", "42")
    offer = join(stage, "shoe", "ann", "41")["order"]
    page = device(stage, url, "ann")
    choose(page, "Change your choice")
    expect(page.get_by_role("radio", name="41 Held for you")).to_be_checked()
    pick(page, "42")
    choose(page, "Take this instead")
    says(page, "Your order stays as it was.")
    stage.look(page, "shoe-refused")
    choose(page, "Keep my order")
    says(page, "Your choice: 41")
    assert offer_of(stage, "shoe")["id"] == offer["id"]
    choose(page, "Change your choice")
    pick(page, "43")
    choose(page, "Take this instead")
    says(page, "Your choice: 43")

    # This device has not heard of the next change when she gives her offer back.
    stale = offer_of(stage, "shoe")["id"]

    def change_first(route: Route) -> None:
        stage.call("POST", "/v1/orders", {"buyer": "ann", "replaces": stale, "lines": [{"sku": "shoe-41", "quantity": 1}]})
        route.continue_()

    page.route("**/release", change_first)
    give_up(page, "Give back")
    says(page, "Your order was already changed elsewhere.")
    says(page, "Your choice: 41")


def a_change_after_the_freeze_shows_even_if_it_is_set_back(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    opening = after(3600)
    url = sell_sizes(stage, "lots", {"41": 1, "42": 1}, opens_at=opening)
    stage.run("line", "set", "lots", "--draw-at", after(8), "--beacon", "the lottery")
    join(stage, "lots", "ann", "41")
    page = device(stage, url, "ann")
    until("the saved board", lambda: page.evaluate("Object.keys(localStorage).some((key) => key.endsWith('board'))"), serving(page))
    stage.run("line", "draw", "lots", "--beacon", "4 8 15")
    page.get_by_text("Check the raffle").click()
    says(page, "The shop has typed in the number for the draw.")
    expect(page.locator("#changed")).to_be_empty()
    with page.expect_download() as download:
        press(page.get_by_role("link", name="--frozen"))
    assert "verified" in stage.run("line", "verify", "lots", "--frozen", download.value.path())

    page.goto("about:blank")
    for time in (after(7200), opening):
        patch(stage, "lots", opens_at=time)
    page.goto(url)
    says(page, "The sale was changed after the raffle closed: opening hours.")
    page.get_by_text("Check the raffle").click()
    stage.look(page, "lots-changed")
    board = stage.call("GET", "/v1/skus/lots/line")
    board["draw"]["commitment"] = "00" * 32
    page.route("**/lots/line", lambda route: route.fulfill(json=board))
    page.reload()
    says(page, "contradict what this browser saved earlier")


if __name__ == "__main__":
    with staged(__doc__) as running:
        running.ask_for_keys()
        start_nginx(running)
        running.kill(3)
        running.play(
            by_touch_on_a_phone,
            by_keyboard_from_right_to_left,
            a_lost_answer_a_second_device_and_another_category,
            the_last_seats_change_their_kind_while_others_wait,
            a_refused_size_leaves_the_offer,
            a_change_after_the_freeze_shows_even_if_it_is_set_back,
        )
