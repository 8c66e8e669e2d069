#!/usr/bin/env python3
"""The line on the shop page and in the console, behind deploy/nginx/shop.conf. Needs what shop.py needs."""

import json
from typing import Any

from harness import http, until
from playwright.sync_api import Route, expect
from shopping import after, choose, details_say, give_up, orders, patch, says, sell, set_up_shop, shows_large, sign_in, start_nginx, visit
from stage import Stage, staged


def join(stage: Stage, sku: str, buyer: str) -> Any:
    return stage.call("POST", f"/v1/skus/{sku}/line", {"buyer": buyer})


def a_draw_from_joining_to_the_offer(stage: Stage) -> None:
    page = visit(stage, sell(stage, "drawn", stock=500, opens_at=after(3600)))
    asked: list[str] = []
    page.on("request", lambda request: asked.append(request.url))
    stage.run("line", "set", "drawn", "--draw-at", after(30), "--beacon", "the lottery", "--offer-ttl-ms", "60000", "--any-name")
    others = [join(stage, "drawn", f"buyer-{number}") for number in range(30)]
    says(page, "30 people wait for 500 items. Everyone who joins by")
    details_say(page, "The shop will type in the number for the draw (the lottery).")
    stage.look(page, "line-join")
    choose(page, "Join the raffle")
    says(page, "You are in the raffle")
    page.reload()
    says(page, "because you have 60 seconds to respond if your turn comes.")
    shows_large(page, "31", "31 people wait for 500 items")
    stage.look(page, "line-before")
    console = visit(stage, f"{stage.url(1, 'admin')}/console")
    expect(console.locator("#sales")).to_contain_text("the raffle needs its number")
    expect(console.locator("#sales")).to_contain_text("31 buyers in the queue")
    stage.look(console, "line-console")
    console.close()

    stage.run("line", "draw", "drawn", "--beacon", "4 8 15")
    details_say(page, "500 available.\nYour turn will not come before")
    details_say(page, "The shop has typed in the number for the draw.")
    stage.look(page, "line-drawn")
    assert not any("/v1/places/" in url for url in asked), "a waiting page asked a node"
    assert json.loads(stage.run("line", "verify", "drawn", "--json", "--api", stage.front))["draw"]["drawn"] == len(others) + 1
    # The page computes the rank by itself; a node must agree.
    place = page.evaluate("JSON.parse(Object.entries(localStorage).find(([name]) => name.endsWith('place'))[1])")
    assert place["rank"] == stage.call("GET", f"/v1/places/{place['id']}")["rank"]
    patch(stage, "drawn", opens_at=None)
    says(page, "It is yours, for now")
    says(page, "10:")  # The minute of the offer, extended by the SKU's ten.


def a_waiting_list_for_two_together(stage: Stage) -> None:
    url = sell(stage, "pair", stock=2)
    stage.run("line", "set", "pair", "--max-quantity", "2")
    ann, bob, cy = (join(stage, "pair", buyer) for buyer in ("ann", "bob", "cy"))
    page = visit(stage, url)
    page.get_by_label("How many?").select_option("2")
    choose(page, "Join the queue")
    shows_large(page, "1", "At most 1 person ahead of you")
    details_say(page, "2 are only held and may come back.")
    stage.look(page, "line-waiting")
    give_up(page, "Leave the queue")
    says(page, "You are not in the queue any more.")
    choose(page, "Join the queue")
    details_say(page, "Receipt 3-")
    stage.run("line", "leave", cy["id"])
    dan = join(stage, "pair", "dan")  # Needs only one, and so is served first.
    stage.run("order", "release", ann["order"]["id"])
    says(page, "Waiting for 2 together")
    stage.run("order", "release", stage.call("GET", f"/v1/places/{dan['id']}")["order"]["id"])
    stage.run("order", "confirm", bob["order"]["id"])
    says(page, "Only 1 left.")
    expect(page.locator("#fallbacks button")).to_have_text(["Ask for only 1 item"])
    stage.run("order", "cancel", bob["order"]["id"])
    says(page, "2 items are yours, for now")

    line, place = "/v1/skus/pair/line", f"/v1/places/{cy['id']}?wait_ms=9"
    assert http("GET", stage.front + place).body["id"] == cy["id"], "the SDK waits this way"
    for method, path in [("PUT", line), ("DELETE", line), ("POST", f"{line}/draw"), ("GET", f"{place}&other=1")]:
        status, text = http(method, stage.front + path)
        assert status == 404 and "nginx" in text, f"{method} {path} was passed on"


def in_mode_keys_a_token_joins_and_finds_its_place_on_another_device(stage: Stage) -> None:
    stage.ask_for_keys()
    key = stage.run("key", "create", "web", "--role", "shop")
    set_up_shop(stage, token_url="/token", texts={"en": {"joinLine": "Queue up"}})
    url = sell(stage, "signed", stock=1)
    stage.run("line", "set", "signed", "--max-quantity", "2")
    bob = join(stage, "signed", "bob")
    desk, phone = stage.page(), stage.page()
    for page in (desk, phone):
        sign_in(page, key, sub="ann")
        page.goto(url)
        says(page, "Queue up")
    choose(desk, "Queue up")
    details_say(desk, "Receipt 1-")
    phone.get_by_label("How many?").select_option("2")
    choose(phone, "Queue up")
    says(phone, "You had a place already.")
    details_say(phone, "Receipt 1-")
    stage.run("line", "remove", "signed", "--buyer", "ann")
    says(desk, "The shop has ended your place.")
    # The page reads the removed place once more. That read reaches a node only after she has joined again.
    late: list[Route] = []
    desk.route("**/v1/places/*", lambda route: route.continue_() if late else late.append(route))
    until("the read", lambda: late, lambda seconds: desk.wait_for_timeout(1000 * seconds))
    choose(desk, "Ask to join again")
    details_say(desk, "Receipt 2-")
    late[0].continue_()
    says(phone, "The shop has ended your place.")
    stage.run("order", "release", bob["order"]["id"])
    says(desk, "It is yours, for now")
    until("one order each", lambda: [order["buyer"] for order in orders(stage, "signed")] == ["ann", "bob"])


if __name__ == "__main__":
    with staged(__doc__) as running:
        start_nginx(running)
        running.play(
            a_draw_from_joining_to_the_offer,
            a_waiting_list_for_two_together,
            in_mode_keys_a_token_joins_and_finds_its_place_on_another_device,
        )
