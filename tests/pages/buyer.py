#!/usr/bin/env python3
"""Signed-in buyers on the shop page, in mode `keys` behind deploy/nginx/shop.conf: sizes, presales, a draw, two devices, languages.

Needs what shop.py needs.
"""

import os
from typing import Any
from urllib.parse import quote

from devices import SHOP, add, come_back, device, never_says, pick, shop_key
from harness import http, until
from playwright.sync_api import Route, expect
from shopping import after, choose, give_up, join, orders, patch, says, sell, sell_sizes, set_up_shop, sign_in, start_nginx, token_of
from stage import Stage, check_with_axe, serving, show_as, staged


def place_of(stage: Stage, sku: str, buyer: str) -> Any:
    return http("GET", f"{stage.front}/v1/me/skus/{sku}", credential=token_of(shop_key(stage), sub=buyer)).body["place"]


def nginx_shows_each_buyer_her_own_and_caches_nothing_of_it(stage: Stage) -> None:
    sell(stage, "own")
    stage.run("buy", "own", "--buyer", "ann")
    url = f"{stage.front}/v1/me/skus/own"
    assert [http("GET", url, credential=token_of(shop_key(stage), sub=name)).body["units"] for name in ("ann", "bob", "ann")] == [1, 0, 1]
    assert http("GET", url).status == 401
    assert (stage.dir / "asked.log").read_text().count("/v1/me/skus/own 127.") == 4


def sizes_by_button_in_two_tabs_and_on_a_second_device(stage: Stage) -> None:
    set_up_shop(stage, **SHOP, colour="#c2410c", skus={"run": {"picture": "/runner.svg", "price": "€180"}})
    sizes = [38, 39, 40, 41, *range(43, 50), 42, 40.5]
    url = sell_sizes(stage, "run", {str(size): {"41": 1, "42": 1, "43": 7}.get(str(size), 400) for size in sizes}, per_buyer_limit=2)
    stage.run("buy", "run-41", "--buyer", "zoe", "--confirm")
    ann, bob = device(stage, url, "ann"), device(stage, url, "bob")
    says(ann, "€180")
    says(ann, "41\nSold out")
    expect(ann.locator(".kind b")).to_have_text([str(size) for size in sorted(sizes)])
    expect(ann.get_by_role("button", name="One more: 41")).to_be_disabled()
    expect(ann.get_by_role("button", name="Select an item")).to_be_disabled()
    tab = ann.context.new_page()
    tab.goto(url)
    for page in (ann, bob):
        add(page, "42")
    stage.look(ann, "buyer-sizes")
    show_as(bob, 390, False)
    bob.evaluate("scrollTo(0, 0)")
    expect(bob.locator("#go")).to_be_in_viewport(ratio=1)
    choose(ann, "Hold for me")
    for page in (ann, tab):
        says(page, "It is yours, for now")
    [order] = orders(stage, "run-42")
    says(bob, "42\nAll held")
    expect(bob.locator("#summary")).to_have_text("1 × 42")
    expect(bob.locator("#go")).to_be_disabled()

    choose(ann, "Give back")
    stage.look(ann, "buyer-question")
    ann.keyboard.press("Enter")
    expect(ann.get_by_role("dialog")).to_be_hidden()
    phone = device(stage, f"{url}/", "ann")
    says(phone, f"Order {order['id']}")
    expect(phone.locator("#terms")).to_have_text("Your choice: 42")
    stage.look(phone, "buyer-held")
    stage.run("order", "confirm", order["id"])
    for page in (ann, tab, phone):
        says(page, "Your order is confirmed.")

    choose(phone, "Order more")
    add(phone, "43")
    expect(phone.get_by_role("button", name="One more: 43")).to_be_disabled()
    choose(phone, "Hold for me")
    says(phone, "43: held")
    come_back(ann)
    says(ann, "43: held")
    stage.look(ann, "buyer-two-orders")
    stage.run("order", "confirm", orders(stage, "run-43")[0]["id"])
    says(ann, "2 items are yours\n")
    expect(ann.locator("#go")).to_be_hidden()


def a_limit_of_one_offers_one_size(stage: Stage) -> None:
    set_up_shop(stage, **SHOP, skus={"pair-42": {"price": "€190"}})
    url = sell_sizes(stage, "pair", {"41": 0, "42": 1, "43": 7})
    ann, bob = device(stage, url, "ann"), device(stage, url, "bob")
    expect(ann.get_by_role("radio", name="41 Sold out")).to_be_disabled()
    for page in (ann, bob):
        pick(page, "43", "42")
    expect(ann.locator("#price")).to_have_text("€190")
    expect(ann.get_by_label("How many?")).to_be_hidden()
    stage.look(ann, "buyer-one-size")
    choose(ann, "Hold for me")
    says(ann, "Your choice: 42")
    expect(bob.get_by_role("radio", name="42 €190 · All held")).to_be_checked()
    expect(bob.locator("#go")).to_be_disabled()


def a_draw_with_choices_has_a_winner_on_a_second_device_and_losers(stage: Stage) -> None:
    set_up_shop(stage, **SHOP, skus={"raffle": {"picture": "/runner.svg", "price": "€180"}})
    url = sell_sizes(stage, "raffle", {"41": 0, "42": 1, "43": 0, "44": 0, "49": 5}, opens_at=after(3600))
    pages = {name: device(stage, url, name) for name in ("ann", "bob")}
    stage.run("line", "set", "raffle", "--draw-at", after(50), "--beacon", "the lottery", "--offer-ttl-ms", "60000")
    for page in pages.values():
        says(page, "Choose up to 4")
        pick(page, "43", "42", "44", "41")
        expect(page.get_by_role("checkbox", name="49")).to_be_disabled()
        page.get_by_role("checkbox", name="44").uncheck()
        choose(page, "Join the raffle")
        says(page, "You chose 43, or else 42, or else 41.")
        page.evaluate("window.told = new Set(); setInterval(() => told.add(document.title + document.body.innerText), 50)")
    stranger = device(stage, f"{stage.front}/shop/raffle-49", "cy")
    expect(stranger.get_by_role("checkbox", name="49")).to_be_checked()
    pick(stranger, "42")
    stage.look(stranger, "buyer-choices")
    stranger.context.close()
    stage.look(pages["ann"], "buyer-in-draw")
    until("the end of joining", lambda: stage.call("GET", "/v1/skus/raffle/line")["draw"]["roll"], serving(pages["ann"]))
    stage.run("line", "draw", "raffle", "--beacon", "4 8 15")
    winner, loser = sorted(pages, key=lambda name: int(place_of(stage, "raffle", name)["rank"]))
    pages[winner].context.close()
    lost, asked = pages[loser], list[str]()
    lost.on("request", lambda request: asked.append(request.url))

    # Latecomers for the unloved size send the front past the loser, and change the board again and again.
    patch(stage, "raffle", opens_at=None)
    says(lost, "You were not drawn so far")
    for number in range(3):
        join(stage, "raffle", f"late-{number}", "49")
        with lost.expect_response("**/raffle/line"):
            pass
    stage.look(lost, "buyer-not-yet")
    phone = device(stage, url, winner)
    says(phone, "You were drawn.")
    never_says(phone, "at the end")
    expect(phone.get_by_role("timer")).to_contain_text("10:")
    stage.look(phone, "buyer-won")
    stage.run("order", "confirm", place_of(stage, "raffle", winner)["order"]["id"])
    says(lost, "All your choices are gone.")
    expect(lost.locator("#fallbacks button")).to_have_text(["Add 49"])
    expect(lost.get_by_role("heading", name="You were not drawn", exact=True)).to_be_visible()
    assert not [url for url in asked if "/v1/places/" in url or "/v1/me/" in url], "a loser's page asked a node"
    assert not [text for text in lost.evaluate("[...told]") if "your turn" in text.lower().replace("if your turn comes", "")]

    lost.get_by_text("Check the raffle").click()
    choose(lost, "Compute it in this browser")
    says(lost, "Correct: your receipt is in the list, and the public data give you turn 2.")
    stage.look(lost, "buyer-lost")
    assert "verified" in stage.run(*lost.locator("#command").inner_text().split()[1:])
    lost.route("**/roll?*", lambda route: route.fulfill(json={"receipts": ["00" * 16] * 2}))
    choose(lost, "Compute it in this browser")
    says(lost, "The public data do not agree")
    says(device(stage, url, loser), "All your choices are gone.")
    give_up(lost, "Leave the queue")
    for size in ("43", "42", "41"):
        lost.get_by_role("checkbox", name=size).uncheck()
    pick(lost, "49")
    choose(lost, "Join the queue")
    says(lost, "It is yours, for now")


def an_offer_in_a_hidden_tab_is_announced_and_extended(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    url = sell(stage, "hidden", stock=0)
    stage.run("line", "set", "hidden", "--offer-ttl-ms", "60000")
    ann, bob = device(stage, url, "ann"), device(stage, url, "bob")
    for page in (ann, bob):
        choose(page, "Join the queue")
        says(page, "You keep your place.")
    choose(ann, "Notify me")
    expect(ann.get_by_role("button", name="Notify me")).to_be_hidden()
    choose(bob, "Leave the queue")
    says(bob, "Give up your place?")
    for page in (ann, bob):
        page.evaluate("hide(true)")
    stage.run("sku", "adjust", "hidden", "--delta", "2", "--reason", "found")
    for page, notices in ((ann, ["It is your turn! Tour shirt, M"]), (bob, [])):
        expect(page).to_have_title("It is your turn! Tour shirt, M")
        assert page.evaluate("notices") == notices
    expect(bob.get_by_role("dialog")).to_be_hidden()
    offers = {order["buyer"]: order for order in orders(stage, "hidden")}

    def is_extended(buyer: str) -> bool:
        return bool(place_of(stage, "hidden", buyer)["order"]["expires_at"] > after(120))

    assert not is_extended("ann") and not is_extended("bob")
    come_back(ann)
    expect(ann.get_by_role("timer")).to_contain_text("10:")
    assert is_extended("ann") and not is_extended("bob")
    choose(bob, "Pay now")
    expect(bob).to_have_url(f"{stage.front}/pay?order={offers['bob']['id']}")
    assert is_extended("bob")
    give_up(ann, "Give back")
    says(ann, "Your order was given back.")
    expect(ann).to_have_title("Tour shirt, M")


def a_presale_opens_only_with_its_entitlement(stage: Stage) -> None:
    set_up_shop(stage, **SHOP, skus={"tour-adult": {"price": "€59"}, "tour-child": {"price": "€29"}})
    presale = {"name": "fans", "opens_at": after(30), "up_to": 3, "per_buyer_limit": 2}
    tour = {"sku": "tour", "kind": "sale", "title": "The Long Way Home, Berlin", "stock": 5000, "per_buyer_limit": 4}
    stage.call("POST", "/v1/skus", {**tour, "opens_at": after(200_000), "presales": [presale]})
    for kind in ("Adult", "Child"):
        stage.call("POST", "/v1/skus", {"sku": f"tour-{kind.lower()}", "sale": "tour", "title": kind})
    url = f"{stage.front}/shop/tour"
    fan = device(stage, url, "ann", presale="fans", presale_of="tour")
    says(fan, "Your presale opens at")
    add(fan, "Adult", "Adult")
    expect(fan.get_by_role("button", name="One more: Child")).to_be_disabled()
    expect(fan.locator("#go")).to_be_disabled()
    other, nobody = device(stage, url, "bob", presale="staff", presale_of="tour"), device(stage, f"{url}?from=mail")
    says(other, "Your account has no access to it.")
    says(device(stage, url, "eve", presale="fans", presale_of="another-tour"), "Your account has no access to it.")
    says(nobody, "Sign in to see whether you have access.")
    for page in (other, nobody):
        expect(page.get_by_role("timer")).to_contain_text("2 days 07:")
    expect(nobody.get_by_role("link", name="Sign in")).to_have_attribute("href", f"/login?next={quote('/shop/tour?from=mail', safe='')}")
    says(nobody, "Child\n€29 · Available")
    stage.look(nobody, "buyer-signed-out")
    says(fan, "Your presale is open")
    stage.look(fan, "buyer-presale")
    choose(fan, "Hold for me")
    says(fan, "2 × Adult")
    says(other, "A presale is running. Your account has no access to it.")
    add(other, "Child")
    expect(other.locator("#go")).to_be_disabled()
    stage.look(other, "buyer-no-access")

    late = device(stage, url, "cy", presale="fans", presale_of="tour")
    add(late, "Child", "Child")
    choose(late, "Hold for me")
    says(late, "The presale has too few left.")
    late.get_by_role("button", name="One fewer: Child").click()
    choose(late, "Hold for me")
    says(late, "It is yours, for now")
    says(device(stage, url, "dan", presale="fans", presale_of="tour"), "Your presale has nothing left.")


def a_presale_that_refuses_is_not_called_open(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    url = sell_sizes(stage, "early", {"41": 4, "42": 4}, opens_at=after(200_000), presales=[{"name": "fans", "opens_at": after(-60)}])
    patch(stage, "early-42", opens_at=after(100_000))
    fan = device(stage, url, "ann", presale="fans", presale_of="early")
    pick(fan, "42")
    choose(fan, "Hold for me")
    says(fan, "Nothing was ordered.")
    for page in (fan, device(stage, f"{url}-42", "ann", presale="fans", presale_of="early")):
        expect(page.get_by_role("timer")).to_contain_text("1 day 03:")
        never_says(page, "Your presale is open")
    pick(fan, "41")
    says(fan, "Your presale is open")

    stage.run("access", "open")
    choose(fan, "Hold for me")
    says(fan, "Nothing was ordered.")
    never_says(fan, "Your presale is open")
    expect(fan.get_by_role("timer")).to_contain_text("2 days 07:")
    stage.run("access", "keys")


def a_paused_sale_is_not_over(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    page = device(stage, sell(stage, "paused").replace("?", "/?"), "ann")
    says(page, "On sale now")
    stage.run("sku", "close", "paused")
    says(page, "The sale is closed for now")
    stage.look(page, "buyer-paused")
    stage.run("line", "set", "paused")
    says(page, "The sale is closed for now, but you can join.")
    choose(page, "Join the queue")
    says(page, "You keep your place in case it goes on.")
    stage.run("sku", "open", "paused")
    says(page, "It is yours, for now")
    other = device(stage, sell(stage, "over", closes_at=after(3)), "ann")
    expect(other.locator("#head")).to_have_text("The sale is closed")
    other.goto(sell(stage, "draft", opens_at="9999-01-01T00:00:00Z"))
    says(other, "Not on sale yet")


def a_failing_token_address_is_not_a_buyer_who_signed_out(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    page = device(stage, sell(stage, "token"))
    says(page, "3,486 left")
    expect(page.get_by_role("link", name="Sign in")).to_be_visible()

    def fail(route: Route) -> None:
        route.fulfill(status=502, body="Bad gateway")

    page.route("**/token", fail)
    come_back(page)
    says(page, "The shop's sign-in does not answer.")
    expect(page.get_by_role("link", name="Sign in")).to_be_hidden()
    expect(page.locator("#go")).to_be_disabled()
    stage.look(page, "buyer-no-token")
    sign_in(page, shop_key(stage), sub="ann")
    page.unroute("**/token")
    choose(page, "Hold for me")
    says(page, "It is yours, for now")

    # A token that is still valid outlasts a failure. Another buyer's token ends all that was shown.
    page.route("**/token", fail)
    with page.expect_response("**/token"):
        come_back(page)
    choose(page, "I need more time")
    expect(page.get_by_role("timer")).to_contain_text("19:")
    never_says(page, "does not answer")
    sign_in(page, shop_key(stage), sub="bob")
    page.unroute("**/token")
    come_back(page)
    says(page, "Hold for me")

    (stage.dir / "settings.json").write_text("{broken")
    guest = device(stage, sell(stage, "unset"))
    says(guest, "The shop does not answer.")
    expect(guest.locator("#go")).to_be_disabled()


def markup_stays_text_and_a_link_sets_nothing(stage: Stage) -> None:
    markup = "<img src=x onerror=alert(1)><b>{count}|$&"
    set_up_shop(stage, **SHOP, skus={"marked": {"price": markup, "picture": "/missing.png"}})
    stage.call("POST", "/v1/skus", {"sku": "marked", "kind": "sale", "title": f"A {markup}"})
    for name in ("a", "b"):
        stage.call("POST", "/v1/skus", {"sku": f"marked-{name}", "sale": "marked", "title": f"{name} {markup}", "stock": 5})
    stage.run("line", "set", "marked")
    stage.run("sku", "close", "marked")
    page = device(stage, f"{stage.front}/shop/marked?price=1&colour=red&picture=/runner.svg&checkout=/x&token_url=/x", "ann")
    expect(page.get_by_role("heading", level=1)).to_have_text(f"A {markup}")
    expect(page.locator("#price")).to_have_text(markup)
    pick(page, "b <img")
    stage.look(page, "buyer-markup")
    expect(page.locator("#go")).to_have_css("background-color", "rgb(15, 118, 110)")
    choose(page, "Join the queue")
    says(page, f"You chose b {markup}.")
    expect(page.locator("img:visible, img[src=x]")).to_have_count(0)


def every_colour_stays_readable(stage: Stage) -> None:
    url = sell_sizes(stage, "colours", {"S": 5, "M": 5})
    for colour, rgb in [("yellow", "255, 255, 0"), ("#000", "0, 0, 0"), ("#fff", "255, 255, 255"), ("#777", "119, 119, 119")]:
        set_up_shop(stage, **SHOP, colour=colour)
        page = device(stage, url, "ann")
        pick(page, "M")
        expect(page.locator("#go")).to_have_css("background-color", f"rgb({rgb})")
        for is_dark in (True, False):
            show_as(page, 390, is_dark)
            check_with_axe(page, colour)
        page.context.close()


def three_languages_with_their_times(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    url = sell_sizes(stage, "words", {"41": 4, "42": 1200}, opens_at="2040-11-20T14:00:00Z")
    for locale, link, language, texts in [
        ("en-GB", "", "en", ["Opens on 20 Nov 2040, 15:00", "At most 1 per person."]),
        ("de-AT", "", "de", ["Start: 20.11.2040, 15:00", "Höchstens 1 pro Person.", "Maschinell übersetzt"]),
        ("zh-CN", "", "zh", ["2040年11月20日 15:00 开售", "每人限购 1 件。", "机器翻译"]),
        ("fr-FR", "", "en", ["Opens on 20 nov. 2040, 15:00"]),
        ("en-US", "?lang=de", "de", ["Noch nicht geöffnet"]),
        ("en-US", "?lang=constructor", "en", ["Nov 20, 2040, 3:00"]),
    ]:
        page = device(stage, url + link, "ann", locale)
        for text in texts:
            says(page, text)
        expect(page.locator("html")).to_have_attribute("lang", language)
        if language != "en" and not link:
            stage.look(page, f"buyer-{language}")
        page.context.close()


def a_second_device_knows_its_order_while_the_leader_is_down(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    url = sell_sizes(stage, "down", {"41": 4, "42": 4})
    shop_key(stage)  # It needs a leader.
    stage.run("buy", "down-41", "--buyer", "ann")
    leader = stage.call("GET", "/v1/cluster")["leader"]
    stage.kill(leader)
    page = device(stage, url, "ann")
    says(page, "It is yours, for now")
    stage.revive(leader)


if __name__ == "__main__":
    os.environ["TZ"] = "Etc/GMT-1"  # The browser's clock is one hour ahead of UTC.
    with staged(__doc__) as running:
        running.ask_for_keys()
        start_nginx(running)
        running.play(
            nginx_shows_each_buyer_her_own_and_caches_nothing_of_it,
            sizes_by_button_in_two_tabs_and_on_a_second_device,
            a_limit_of_one_offers_one_size,
            a_draw_with_choices_has_a_winner_on_a_second_device_and_losers,
            an_offer_in_a_hidden_tab_is_announced_and_extended,
            a_presale_opens_only_with_its_entitlement,
            a_presale_that_refuses_is_not_called_open,
            a_paused_sale_is_not_over,
            a_failing_token_address_is_not_a_buyer_who_signed_out,
            markup_stays_text_and_a_link_sets_nothing,
            every_colour_stays_readable,
            three_languages_with_their_times,
            a_second_device_knows_its_order_while_the_leader_is_down,
        )
