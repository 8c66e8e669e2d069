#!/usr/bin/env python3
"""The shop page is true for a buyer's own goods, orders and network, on a phone of 320 pixels. Needs what shop.py needs."""

import os

from devices import SHOP, add, come_back, device, never_says, pick
from harness import until
from plans import row
from playwright.sync_api import Page, expect
from seats import add_from_list, lines_of, sell_seats
from shopping import after, agree_to, choose, join, orders, patch, says, sell, sell_sizes, set_up_shop, start_nginx, visit
from stage import Stage, check_with_axe, show_as, staged
from venue import SMALL_HALL, legend, sell_file

NARROW = 320


def look(stage: Stage, page: Page, name: str) -> None:
    show_as(page, NARROW, False)
    assert page.evaluate("document.documentElement.scrollWidth") <= NARROW, f"{name} is wider than {NARROW} pixels"
    check_with_axe(page, name)
    if stage.options.shots:
        page.screenshot(path=stage.options.shots / f"own-{name}.png")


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
        look(stage, ann, f"called-off-{language}")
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
    look(stage, ann, "offline")
    assert ann.url == url
    ann.route("**/v1/**", lambda route: route.abort())
    ann.context.set_offline(False)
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
            the_second_pair_takes_the_last_ticket,
            she_learns_that_she_has_missed_her_turn,
            her_seats_have_a_price_outlast_a_reload_and_shrink_openly,
            the_legend_keeps_each_price_whole,
            her_own_network_is_no_outage_of_the_shop,
        )
