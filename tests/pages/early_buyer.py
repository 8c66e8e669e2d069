#!/usr/bin/env python3
"""A waiting buyer takes what is left, and the page stays true when answers are old, missing or far off. Needs what shop.py needs."""

from typing import Any

from buyer import place_of
from devices import SHOP, add, come_back, device, is_awake, never_says, pick
from harness import until
from plans import row
from playwright.sync_api import Page, Route, expect
from seats import sell_seats
from shopping import after, agree_to, choose, details_say, join, patch, says, sell, sell_sizes, set_up_shop, shows_large, start_nginx
from stage import Stage, press, serving, staged

STALE = {"type": "urn:holdfast:problem:stale", "status": 503}


def offers(page: Page, *buttons: str) -> None:
    expect(page.locator("#fallbacks button:visible")).to_have_text(list(buttons))


def refresh(page: Page, path: str) -> None:
    """Returns when the page has read this path, and drawn the answer."""
    with page.expect_response(path):
        come_back(page)
    page.wait_for_timeout(700)


def she_adds_other_goods_before_hers_run_out(stage: Stage) -> None:
    set_up_shop(stage, **SHOP, skus={"tour": {"date": "20 November", "place": "Harbour Hall"}, "tour-Tier": {"price": "€39.50"}})
    url = sell_sizes(stage, "tour", {"Floor": 4, "Tier": 2, "Box": 0}, opens_at=after(3600), per_buyer_limit=2)
    stage.run("line", "set", "tour", "--max-quantity", "2")
    stage.call("POST", "/v1/skus/tour/line", {"buyer": "zoe", "choices": ["tour-Floor"], "quantity": 2})
    ann = device(stage, url, "ann")
    expect(ann.locator("#event")).to_have_text("20 November\nHarbour Hall")
    pick(ann, "Floor")
    ann.get_by_label("How many?").select_option("2")
    choose(ann, "Join the queue")
    shows_large(ann, "1", "At most 1 person ahead of you")
    offers(ann)
    stage.call("POST", "/v1/skus/tour/line", {"buyer": "late", "choices": ["tour-Tier"], "quantity": 2})
    stage.run("sku", "adjust", "tour-Floor", "--delta=-2", "--reason", "cameras")
    says(ann, "There may not be enough for you.")
    # Box is too small for her party, and Zoe may take all that is left of Floor.
    stage.run("sku", "adjust", "tour-Box", "--delta=1", "--reason", "found")
    ann.wait_for_timeout(1500)
    refresh(ann, "**/tour/line")
    offers(ann, "Add Tier · €39.50")
    stage.look(ann, "early-short")

    choose(ann, "Add Tier")
    stage.look(ann, "early-question")
    press(ann.get_by_role("dialog").get_by_role("button", name="Back"))
    assert place_of(stage, "tour", "ann")["choices"] == ["tour-Floor"]

    def lose(route: Route) -> None:
        assert route.fetch().status == 200
        route.abort()

    ann.route("**/choices", lose, times=1)
    agree_to(ann, "Add Tier")
    says(ann, "You chose Floor, or else Tier. You want 2 tickets.")
    expect(ann.locator("#note")).to_be_empty()
    assert place_of(stage, "tour", "ann")["rank"] == 1
    patch(stage, "tour", opens_at=None)
    says(ann, "Your choice: 2 × Tier")
    expect(ann.locator("#total")).to_have_text("Total €79.00")
    assert place_of(stage, "tour", "late")["status"] == "waiting"


def a_fifth_choice_replaces_one_that_is_sold_out(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    url = sell_sizes(stage, "full", {"41": 1, "42": 0, "43": 1, "44": 1, "45": 1})
    stage.run("line", "set", "full")
    for size in ("41", "43", "44"):
        join(stage, "full", f"first-{size}", size)
    join(stage, "full", "ann", "41", "42", "43", "44")
    ann = device(stage, url, "ann")
    choose(ann, "Add 45")
    says(ann, "It replaces 42.")
    press(ann.get_by_role("button", name="Confirm"))
    says(ann, "Your choice: 45")


def a_change_after_the_draw_raises_no_warning(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    url = sell_sizes(stage, "lots", {"41": 0, "42": 1})
    stage.run("line", "set", "lots", "--draw-at", after(4))
    join(stage, "lots", "ann", "41")
    ann = device(stage, url, "ann")
    says(ann, "You were not drawn")
    agree_to(ann, "Add 42")
    says(ann, "Your choice: 42")
    ann.get_by_text("Check the raffle").click()
    refresh(ann, "**/lots/line")
    expect(ann.locator("#changed")).to_be_empty()
    never_says(ann, "typed in")


def a_failing_proxy_leaves_her_in_doubt(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    url = sell_sizes(stage, "old", {"41": 0, "42": 1})
    stage.run("line", "set", "old")
    join(stage, "old", "ann", "41")
    ann = device(stage, url, "ann")
    expect(ann.locator("#head")).to_have_text("Your choice is sold out")
    ann.route("**/choices", lambda route: route.fulfill(status=502, body="nginx"), times=1)
    agree_to(ann, "Add 42")
    says(ann, "That may not have worked.")


def a_party_of_three_takes_a_pair(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    url = sell_seats(stage, "play", [row("A", 3), row("B", 2), row("C", 2), row("D", 2)], opens_at=after(3600))
    stage.run("line", "set", "play", "--max-quantity", "3")
    for buyer in ("zoe", "bea"):
        stage.call("POST", "/v1/skus/play/line", {"buyer": buyer, "quantity": 3})
    bea = device(stage, url, "bea")
    offers(bea, "Ask for only 2 tickets")
    patch(stage, "play", opens_at=None)
    says(bea, "Waiting for 3 together\n\nAt most 2 free seats are side by side.")
    stage.look(bea, "early-party")
    agree_to(bea, "Ask for only 2 tickets")
    says(bea, "2 tickets are yours, for now")


def goods_that_are_too_few_are_a_last_resort(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    url = sell_sizes(stage, "trio", {"Floor": 0, "Tier": 2}, per_buyer_limit=3)
    stage.run("line", "set", "trio", "--max-quantity", "3")
    stage.call("POST", "/v1/skus/trio/line", {"buyer": "ann", "choices": ["trio-Floor"], "quantity": 3})
    ann = device(stage, url, "ann")
    choose(ann, "Add Tier")
    says(ann, "Only 2 left. You must also ask for fewer.")
    press(ann.get_by_role("button", name="Confirm"))
    agree_to(ann, "Ask for only 2 items")
    says(ann, "Your choice: 2 × Tier")


def held_units_are_no_reason_to_ask_for_fewer(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    url = sell(stage, "held", stock=2)
    stage.run("line", "set", "held", "--max-quantity", "2")
    zoe, _ = (stage.call("POST", "/v1/skus/held/line", {"buyer": buyer}) for buyer in ("zoe", "bob"))
    stage.call("POST", "/v1/skus/held/line", {"buyer": "ann", "quantity": 2})
    ann = device(stage, url, "ann")
    says(ann, "You are first in the queue, but all that is left is held for others.")
    never_says(ann, "You are next")
    offers(ann)
    stage.look(ann, "early-held")
    stage.run("order", "release", zoe["order"]["id"])
    agree_to(ann, "Ask for only 1 item")
    says(ann, "It is yours, for now")


def she_changes_her_choices_during_a_pause(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    url = sell_sizes(stage, "still", {"41": 0, "42": 1})
    stage.run("line", "set", "still")
    join(stage, "still", "ann", "41")
    stage.call("POST", "/v1/skus/still/pause")
    ann = device(stage, url, "ann")
    expect(ann.locator("#head")).to_have_text("The sale is paused")
    agree_to(ann, "Add 42")
    says(ann, "You chose 41, or else 42.")
    offers(ann)
    stage.call("POST", "/v1/skus/still/resume")
    says(ann, "Your choice: 42")


def the_tap_on_join_keeps_the_screen_on_later(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    url = sell(stage, "awake", opens_at=after(3600))
    stage.run("line", "set", "awake")
    ann = device(stage, url, "ann")
    choose(ann, "Join the queue")
    says(ann, "You are next")
    refresh(ann, "**/awake/line")
    assert not is_awake(ann)
    patch(stage, "awake", opens_at=after(240))
    until("the wake lock", lambda: is_awake(ann), serving(ann))
    never_says(ann, "Keep the screen on")


def neither_an_older_answer_nor_a_503_closes_a_sale(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    url, path = sell(stage, "cut"), "**/cut/availability"
    stage.run("sku", "close", "cut")
    closed = stage.call("GET", "/v1/skus/cut/availability?consistency=linearizable")
    stage.run("sku", "open", "cut")
    ann = device(stage, url, "ann")
    says(ann, "On sale now")
    ann.route(path, lambda route: route.fulfill(json=closed))
    refresh(ann, path)
    never_says(ann, "closed")
    ann.route(path, lambda route: route.fulfill(status=503, json=STALE))
    says(ann, "The shop does not answer.")
    says(ann, "On sale now")
    ann.reload()
    says(ann, "The shop does not answer.")
    expect(ann.locator("#head")).to_have_text("One moment …")
    ann.unroute(path)
    says(ann, "On sale now")
    # A new cluster counts its log from 0.
    ann.route(path, lambda route: route.fulfill(json={**closed, "index": 1, "as_of_ms": closed["as_of_ms"] + 3_600_000}))
    says(ann, "The sale is closed for now")


def only_the_cluster_ends_a_hold(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    ann = device(stage, sell(stage, "brief", hold_ttl_ms=3000), "ann")
    with ann.expect_response("**/v1/orders") as answer:
        choose(ann, "Hold for me")
    held: Any = answer.value.json()
    ann.route("**/v1/**", lambda route: route.fulfill(status=503, json=STALE))
    says(ann, "Your order may still be held")
    says(ann, "The shop does not answer.")
    never_says(ann, "time")
    stage.look(ann, "early-outage")
    ann.unroute("**/v1/**")
    ann.route("**/v1/me/**", lambda route: route.abort())
    ann.route("**/v1/orders/*", lambda route: route.fulfill(json={**held, "index": held["index"] + 1, "expires_at": after(300)}))
    says(ann, "Pay before the time runs out.")
    ann.unroute("**/v1/orders/*")
    says(ann, "The time to pay ran out.")


def an_offer_waits_for_a_postponed_sale(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    url = sell_sizes(stage, "later", {"41": 1, "42": 1}, opens_at=after(-60))
    stage.run("line", "set", "later")
    join(stage, "later", "ann", "41")
    ann = device(stage, url, "ann", "en-GB")
    ann.get_by_text("Your turn has come.").click()
    until("the wake lock", lambda: is_awake(ann), serving(ann))
    stage.call("POST", "/v1/skus/later/postpone", {"opens_at": "2040-03-01T10:00:00Z"})
    ann.reload()
    says(ann, "Your order is held until 1 Mar 2040")
    says(ann, "The shop has postponed the sale.")
    expect(ann.get_by_role("button")).to_have_text(["Pay now", "I need more time", "Give back 1 item"])
    ann.get_by_text("Your turn has come.").click()
    until("the end of the wake lock", lambda: not is_awake(ann), serving(ann))
    stage.look(ann, "early-postponed")


def a_total_is_right_or_absent(stage: Stage) -> None:
    url, ann = sell_sizes(stage, "sum", {"A": 9, "B": 9}, per_buyer_limit=4), device(stage, "about:blank", "ann")
    for first, second, total in [
        ("€0.10", "€19.99", "€20.19"),
        ("1.234,50 €", "31 €", "2.500,00 €"),
        ("CHF 1'200", "CHF 5.05", "CHF 2'405.05"),
        ("280元", "80元", "640元"),
        ("€20", "$20", ""),
        ("€20 + €2 fee", "€20", ""),
        ("€20 pp", "€10 pp", ""),
        ("€20", "", ""),
    ]:
        set_up_shop(stage, **SHOP, skus={"sum-A": {"price": first}, "sum-B": {"price": second}})
        ann.goto(url)
        # The basket outlasts the reload.
        if first == "€0.10":
            add(ann, "A", "A", "B")
        says(ann, "1 × B")
        expect(ann.locator("#sum")).to_have_text(total)
        expect(ann.locator("#total")).to_be_visible(visible=bool(total))


def a_shops_own_words_outrank_tickets(stage: Stage) -> None:
    url, ann = sell(stage, "words", stock=3, opens_at=after(3600)), device(stage, "about:blank", "ann")
    stage.run("line", "set", "words", "--draw-at", after(1800), "--beacon", "drand")
    stage.call("POST", "/v1/skus/words/line", {"buyer": "ann"})
    for settings, language, text in list[tuple[dict[str, object], str, str]](
        [
            ({}, "en", "1 person waits for 3 items"),
            ({"sells": "tickets"}, "en", "1 person waits for 3 tickets"),
            ({"sells": "tickets"}, "de", "1 Person wartet auf 3 Tickets"),
            ({"place": "Our store", "sells": "items"}, "en", "1 person waits for 3 items"),
            ({"sells": "tickets", "texts": {"en": {"units": "{count} passes"}}}, "en", "1 person waits for 3 passes"),
        ]
    ):
        set_up_shop(stage, **SHOP, **settings)
        ann.goto(f"{url}&lang={language}")
        shows_large(ann, "1", text)
    details_say(ann, "has the same chance.\nReceipt 0-")


if __name__ == "__main__":
    with staged(__doc__) as running:
        running.ask_for_keys()
        start_nginx(running)
        running.play(
            a_party_of_three_takes_a_pair,
            goods_that_are_too_few_are_a_last_resort,
            held_units_are_no_reason_to_ask_for_fewer,
            she_changes_her_choices_during_a_pause,
            a_failing_proxy_leaves_her_in_doubt,
            the_tap_on_join_keeps_the_screen_on_later,
            neither_an_older_answer_nor_a_503_closes_a_sale,
            only_the_cluster_ends_a_hold,
            a_total_is_right_or_absent,
            a_shops_own_words_outrank_tickets,
            she_adds_other_goods_before_hers_run_out,
            a_fifth_choice_replaces_one_that_is_sold_out,
            a_change_after_the_draw_raises_no_warning,
            an_offer_waits_for_a_postponed_sale,
        )
