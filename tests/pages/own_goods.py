#!/usr/bin/env python3
"""The shop page is true for a buyer's own goods, phase, orders and network, at three widths and in all languages.

Needs what shop.py needs. With `--shots` it saves a picture of each state, language and width.
"""

import os
from collections.abc import Callable
from typing import Any

from devices import SHOP, add, come_back, device, never_says, pick, shop_key
from harness import http, until
from plans import row
from playwright.sync_api import Page, expect
from seats import add_from_list, lines_of, sell_seats
from shopping import (
    after,
    agree_to,
    choose,
    join,
    orders,
    patch,
    says,
    sell,
    sell_sizes,
    set_up_shop,
    shows_large,
    start_nginx,
    token_of,
    visit,
)
from stage import Stage, check_with_axe, serving, show_as, staged
from venue import SMALL_HALL, legend, sell_file

NARROW = 320
WIDTHS = (1280, 390, NARROW)
# What a state has on the screen in any language. A heading with an ellipsis asks for a moment.
SHAPE = """() => ["go", "note", "number", "short", "goods"].map((id) => document.getElementById(id))
    .map((part) => part.checkVisibility() && part.textContent.trim() !== "")
    .concat(document.getElementById("head").textContent.includes("…"))"""
# The words in the key of a plan that a row's end has cut. Chinese has no words to cut.
CUT_WORDS = """() => [...document.querySelectorAll("#plan-bar li, #seat-legend b")].flatMap(({ lastChild: text }) =>
    [...(text?.data ?? "").matchAll(/\\p{sc=Latin}+/gu)].filter(({ 0: word, index }) => {
        const range = new Range();
        range.setStart(text, index);
        range.setEnd(text, index + word.length);
        return range.getClientRects().length > 1;
    }).map(([word]) => word))"""
STADIUM = "row,seats,category\n" + "".join(f"{row},1..8,Level {row}\n" for row in "ABCD")


def look_at_each_width(stage: Stage, page: Page, name: str) -> None:
    for width in WIDTHS:
        show_as(page, width, width == 390)
        if stage.options.shots:
            page.screenshot(path=stage.options.shots / f"own-{name}-{width}.png", full_page=True)
        assert page.evaluate("document.documentElement.scrollWidth") <= width, f"{name} is wider than {width} pixels"
        assert not (cut := page.evaluate(CUT_WORDS)), f"{name} breaks inside {cut} at {width} pixels"
        check_with_axe(page, f"{name} at {width} pixels")


def look_in(stage: Stage, page: Page, name: str, language: str, shape: object, arrange: Callable[[Page], object]) -> None:
    with page.context.new_page() as tab:
        tab.on("pageerror", lambda error: stage.errors.append(str(error)))
        tab.goto(f"{page.url}{'&' if '?' in page.url else '?'}lang={language}")
        expect(tab.locator("#translated")).not_to_be_empty()
        expect(tab.locator("#head")).not_to_contain_text("…")
        arrange(tab)
        until(f"{name} in {language}", lambda: tab.evaluate(SHAPE) == shape, serving(tab))
        look_at_each_width(stage, tab, f"{name}-{language}")


def look(stage: Stage, page: Page, name: str, arrange: Callable[[Page], object] = id) -> None:
    """Each translation gets a new tab, which `arrange` brings into the state if loading the page does not."""
    shape = page.evaluate(SHAPE)
    look_at_each_width(stage, page, f"{name}-en")
    page.context.set_offline(False)
    for language in ("de", "zh"):
        look_in(stage, page, name, language, shape, arrange)


def heads(page: Page, text: str) -> None:
    expect(page.locator("#head")).to_have_text(text)


def her_night_is_paused_postponed_and_called_off(stage: Stage) -> None:
    looks = {"tour": {"price": "€59"}, "tour-Friday": {"price": "€89.50", "date": "Friday 20 April"}}
    set_up_shop(stage, **SHOP, sells="tickets", skus=looks)
    url = sell_sizes(stage, "tour", {"Friday": 10, "Saturday": 10}, opens_at=after(3600))
    stage.run("line", "set", "tour")
    join(stage, "tour", "ann", "Friday")
    ann = device(stage, url, "ann", "en-GB")
    says(ann, "You are next")
    expect(ann.locator("#price")).to_have_text("€89.50")
    expect(ann.locator("#event")).to_have_text("Friday 20 April")
    stage.call("POST", "/v1/skus/tour-Friday/pause")
    patch(stage, "tour", opens_at=None)
    heads(ann, "Your choice is paused")
    never_says(ann, "You are next")
    look(stage, ann, "paused")
    patch(stage, "tour-Friday", opens_at="2040-04-09T10:00:00Z")
    stage.call("POST", "/v1/skus/tour-Friday/resume")
    says(ann, "Friday: sales begin on 9 Apr 2040, 10:00. Come back by 9 Apr 2040, 10:00")
    expect(ann.locator("#text")).not_to_contain_text("Paused")
    expect(ann.get_by_role("timer")).to_contain_text("days")
    never_says(ann, "You are next")
    look(stage, ann, "postponed")
    stage.call("POST", "/v1/skus/tour-Friday/call-off")
    heads(ann, "Your choice is called off")
    look(stage, ann, "called-off")
    for language, words in (("de", "Ihre Wahl ist abgesagt"), ("zh", "您的选择已取消")):
        ann.goto(f"{url}?lang={language}")
        heads(ann, words)
    ann.goto(url)
    agree_to(ann, "Add Saturday")
    says(ann, "Your choice: Saturday")


def a_draw_before_the_opening_has_a_winner_and_a_loser(stage: Stage) -> None:
    set_up_shop(stage, **SHOP, skus={"lots": {"price": "€59"}, "lots-Stalls": {"price": "€89.50"}})
    url = sell_sizes(stage, "lots", {"Stalls": 1, "Box": 0}, opens_at="2040-03-01T10:00:00Z")
    stage.run("line", "set", "lots", "--draw-at", after(3))
    places = {buyer: join(stage, "lots", buyer, "Stalls", "Box")["id"] for buyer in ("ann", "bob")}
    until("the draw", lambda: stage.call("GET", "/v1/skus/lots/line")["draw"]["seed"])
    ranked = sorted(places, key=lambda buyer: int(stage.call("GET", f"/v1/places/{places[buyer]}")["rank"]))
    winner, loser = (device(stage, url, buyer) for buyer in ranked)
    heads(winner, "You were drawn")
    heads(loser, "You were not drawn so far")
    expect(winner.locator("#price")).to_have_text("€89.50, or else €59")
    look(stage, winner, "won")
    look(stage, loser, "lost")

    # One of them is away while the sale is postponed.
    loser.goto("about:blank")
    stage.call("POST", "/v1/skus/lots/postpone", {"opens_at": "2040-03-08T10:00:00Z"})
    says(winner, "The shop has postponed the sale.")
    for page in (winner, loser):
        page.goto(url)
        says(page, "The shop has postponed the sale.")


def holdings_of_the_fan(stage: Stage) -> Any:
    token = token_of(shop_key(stage), sub="ann", presale="fans", presale_of="cup")
    return http("GET", f"{stage.front}/v1/me/skus/cup", credential=token).body


def a_fan_goes_from_the_line_of_her_presale_to_that_of_the_general_sale(stage: Stage) -> None:
    set_up_shop(stage, **SHOP, skus={f"cup-Level {level}": {"price": f"€{90 - 20 * at}"} for at, level in enumerate("ABCD")})
    settings = ("--opens-at", "2040-03-10T10:00:00Z", "--per-buyer-limit", "6")
    url = sell_file(stage, "cup", STADIUM, "--kinds", "Adult,Child,Senior,Student", settings=settings)
    presale = {"name": "fans", "opens_at": "2040-03-01T10:00:00Z", "per_buyer_limit": 3, "goods": ["cup-Level A", "cup-Level B"]}
    patch(stage, "cup", presales=[presale])
    stage.run("line", "set", "cup", "--presale", "fans", "--max-quantity", "2", "--joins-at", "2040-03-01T09:00:00Z")
    stage.run("line", "set", "cup", "--max-quantity", "2")
    ann = device(stage, url, "ann", "en-GB", presale="fans", presale_of="cup")
    heads(ann, "You can join on 1 Mar 2040, 09:00")
    expect(ann.get_by_role("checkbox")).to_have_count(1 + 2 * 4)
    expect(ann.locator("#options small")).to_contain_text(["Any price · 16 left", "€90 · 8 left", "€70 · 8 left"])
    pick(ann, "Best available")
    ann.get_by_label("How many?").select_option("2")
    expect(ann.locator("#go")).to_be_disabled()
    look(stage, ann, "before-joining")

    stage.run("line", "set", "cup", "--presale", "fans", "--joins-at", "none")
    stage.call("POST", "/v1/skus/cup/line", {"buyer": "zoe", "choices": ["cup"], "quantity": 2, "presale": "fans"})
    says(ann, "Your presale opens on 1 Mar 2040, 10:00.")
    look(stage, ann, "presale-join")
    choose(ann, "Join the queue")
    shows_large(ann, "1", "At most 1 person ahead of you")
    says(ann, "You are in the presale, which ends on 10 Mar 2040, 10:00. You chose Best available.")
    look(stage, ann, "presale-waiting")

    with ann.context.expect_page() as opened:
        ann.get_by_role("link", name="Go to the general sale").click()
    with opened.value as general:
        says(general, "Your place in the presale does not count in the general sale.")
        expect(general.locator("#options b")).to_have_text(["Best available", *(f"Level {level}: Adult" for level in "ABCD")])
        look(stage, general, "general-join")

    presale["opens_at"] = after(-1)
    patch(stage, "cup", presales=[presale])
    says(ann, "Your choice: 2 × Level A: Adult")
    expect(ann.locator("#note")).to_be_empty()
    choose(ann, "Change seats or tickets")
    add(ann, "Level A: Child")
    choose(ann, "Take these instead")
    says(ann, "Your choice: 1 × Level A: Adult, 1 × Level A: Child")
    look(stage, ann, "presale-offer")
    first = holdings_of_the_fan(stage)["presale_place"]
    stage.run("order", "confirm", first["order"]["id"])

    choose(ann, "Order more")
    look(stage, ann, "join-again", lambda tab: tab.locator("#go").click())
    # The pause keeps her second place waiting until the presale has ended.
    stage.call("POST", "/v1/skus/cup/pause")
    choose(ann, "Join the queue")
    heads(ann, "The sale is paused")
    again = holdings_of_the_fan(stage)["presale_place"]
    assert (again["status"], again["ticket"]) == ("waiting", first["ticket"] + 1), again

    patch(stage, "cup", presales=[{**presale, "closes_at": after(1)}])
    expect(ann.get_by_role("link", name="Go to the presale")).to_be_visible()
    stage.call("POST", "/v1/skus/cup/resume")
    choose(ann, "Join the queue")
    says(ann, "Come back by 10 Mar 2040, 10:00")
    assert holdings_of_the_fan(stage)["place"]["ticket"] == 0
    ann.goto(f"{url}?presale=fans")
    heads(ann, "The presale has ended")
    look(stage, ann, "presale-over")


def a_full_presale_points_to_the_general_sale(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    presales = [{"name": "fans", "opens_at": after(-60), "up_to": 1}]
    url = sell(stage, "full", opens_at="2040-03-10T10:00:00Z", presales=presales)
    stage.run("line", "set", "full", "--presale", "fans")
    stage.call("POST", "/v1/skus/full/line", {"buyer": "zoe", "presale": "fans", "confirm": True})
    ann = device(stage, url, "ann", "en-GB", presale="fans", presale_of="full")
    heads(ann, "The presale is sold out")
    choose(ann, "Join the queue")
    expect(ann.get_by_role("button", name="Leave the queue")).to_be_visible()
    says(ann, "The general sale opens on 10 Mar 2040, 10:00.")
    look(stage, ann, "presale-full")
    says(device(stage, url, "bob"), "A presale is running. Your account has no access to it.")


def a_returned_ticket_goes_to_the_buyer_who_has_asked_to_stay(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    url = sell(stage, "list", stock=1)
    stage.run("line", "set", "list", "--waiting-list")
    zoe, _, _ = (stage.call("POST", "/v1/skus/list/line", {"buyer": buyer}) for buyer in ("zoe", "absent", "ann"))
    ann = device(stage, url, "ann")
    says(ann, "only if you ask to stay")
    look(stage, ann, "list-coming")
    stage.run("order", "confirm", zoe["order"]["id"])
    heads(ann, "The waiting list has begun")
    ann.reload()
    says(ann, "You are not in the queue any more.")
    look(stage, ann, "list-lapsed")

    bob = device(stage, url, "bob")
    expect(bob.locator("#go")).to_have_text("Join the waiting list")
    look(stage, bob, "list-join")
    choose(bob, "Join the waiting list")
    says(bob, "You stay on the waiting list.")
    choose(ann, "Stay on the waiting list")
    says(ann, "You stay on the waiting list.")
    look(stage, ann, "list-staying")
    stage.run("order", "cancel", zoe["order"]["id"])
    says(ann, "It is yours, for now")


def the_second_pair_takes_the_last_ticket(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    url = sell(stage, "last", stock=1)
    stage.run("line", "set", "last", "--max-quantity", "2")
    for buyer in ("zoe", "ann"):
        stage.call("POST", "/v1/skus/last/line", {"buyer": buyer, "quantity": 2})
    ann = device(stage, url, "ann")
    says(ann, "Only 1 left.")
    never_says(ann, "Only cancellations")
    look(stage, ann, "last")
    agree_to(ann, "Ask for only 1 item")
    says(ann, "It is yours, for now")


def she_learns_that_she_has_missed_her_turn(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    url = sell(stage, "missed", stock=1)
    stage.run("line", "set", "missed", "--offer-ttl-ms", "1000")
    order = stage.call("POST", "/v1/skus/missed/line", {"buyer": "ann"})["order"]["id"]
    until("the end of the offer", lambda: stage.call("GET", f"/v1/orders/{order}")["status"] == "expired")
    ann = device(stage, url, "ann")
    expect(ann.locator("#note")).to_contain_text("Your turn came at")
    look(stage, ann, "missed")


def a_guest_keeps_the_numbers_of_cancelled_orders(stage: Stage) -> None:
    set_up_shop(stage)
    guest = visit(stage, sell(stage, "twice"))
    for count in (1, 2):
        choose(guest, "Hold for me")
        says(guest, "It is yours, for now")
        stage.run("order", "confirm", orders(stage, "twice")[0]["id"])
        if count == 1:
            choose(guest, "Order more")
    says(guest, "2 items are yours\n")
    newer, older = (order["id"] for order in orders(stage, "twice"))
    stage.run("order", "cancel", older)
    guest.reload()
    expect(guest.locator("#orders li")).to_contain_text([f"confirmed\nOrder {newer}", f"no longer yours\nOrder {older}"])
    heads(guest, "It is yours")
    stage.run("sku", "call-off", "twice", "--apply", "--out", stage.dir / "refunds.csv")
    says(guest, "ask the shop about your refund")
    expect(guest.locator("#orders li")).to_contain_text([f"no longer yours\nOrder {order}" for order in (newer, older)])
    look(stage, guest, "refund")


def her_seats_have_a_price_outlast_a_reload_and_shrink_openly(stage: Stage) -> None:
    set_up_shop(stage, **SHOP, price="€89.50")
    ann = device(stage, sell_seats(stage, "pair", [row("A", 2)]), "ann")
    show_as(ann, NARROW, False)
    for seat in "12":
        add_from_list(ann, "a", seat)
    ann.reload()
    expect(ann.locator("#picked button")).to_have_text(["Row A, seat 1", "Row A, seat 2"])
    expect(ann.get_by_role("button", name="Hold for me · €179.00")).to_be_in_viewport()
    stage.call("POST", "/v1/orders", {"buyer": "zoe", "lines": [{"sku": "pair", "quantity": 1, "seats": ["A-1"]}]})
    says(ann, "Just taken: Row A, seat 1. No other seat is free, so your choice has one seat fewer.")
    look(stage, ann, "shrunk")
    choose(ann, "Take only one seat · €89.50")
    says(ann, "It is yours, for now")
    assert lines_of(stage, "pair", "ann")[0]["seats"] == ["A-2"]


def the_legend_keeps_each_price_whole(stage: Stage) -> None:
    kinds = {"Adult": "1.289,50 €", "Concession": "1.089,50 €"}
    prices = {f"hall-{part}-{kind}": {"price": price} for part in ("Front", "Back") for kind, price in kinds.items()}
    set_up_shop(stage, **SHOP, skus=prices)
    ann = device(stage, sell_file(stage, "hall", SMALL_HALL, "--kinds", "Adult,Concession"), "ann")
    show_as(ann, NARROW, False)
    add(ann, "Front: Adult")
    parts = legend(ann).locator("span span")
    expect(parts).to_have_count(4)
    assert parts.evaluate_all("all => all.every((one) => one.offsetHeight < 2 * parseFloat(getComputedStyle(one).lineHeight))")
    legend(ann).last.scroll_into_view_if_needed()
    look(stage, ann, "legend")


def go_offline(tab: Page) -> None:
    """Only this tab."""
    tab.evaluate("Object.defineProperty(navigator, 'onLine', { value: false }) && 0")
    tab.route("**/v1/**", lambda route: route.abort())


def her_own_network_is_no_outage_of_the_shop(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    url = sell_sizes(stage, "net", {"41": 5, "42": 5})
    ann = device(stage, url, "ann")
    pick(ann, "41")
    choose(ann, "Hold for me")
    says(ann, "It is yours, for now")
    ann.context.set_offline(True)
    choose(ann, "Pay now")
    says(ann, "You are offline.")
    ann.route("**/v1/**", lambda route: route.abort())
    look(stage, ann, "offline", go_offline)
    assert ann.url == url
    says(ann, "No connection to the shop.")
    ann.unroute("**/v1/**")
    come_back(ann)
    expect(ann.locator("#note")).to_be_empty()
    for node in (2, 3):
        stage.kill(node)
    says(ann, "The shop does not answer.")
    look(stage, ann, "outage")


if __name__ == "__main__":
    os.environ["TZ"] = "UTC"
    with staged(__doc__) as running:
        start_nginx(running)
        running.play(a_guest_keeps_the_numbers_of_cancelled_orders)
        running.ask_for_keys()
        running.play(
            her_night_is_paused_postponed_and_called_off,
            a_draw_before_the_opening_has_a_winner_and_a_loser,
            a_fan_goes_from_the_line_of_her_presale_to_that_of_the_general_sale,
            a_full_presale_points_to_the_general_sale,
            a_returned_ticket_goes_to_the_buyer_who_has_asked_to_stay,
            the_second_pair_takes_the_last_ticket,
            she_learns_that_she_has_missed_her_turn,
            her_seats_have_a_price_outlast_a_reload_and_shrink_openly,
            the_legend_keeps_each_price_whole,
            her_own_network_is_no_outage_of_the_shop,
        )
