#!/usr/bin/env python3
"""The shop page in Chromium, behind deploy/nginx/shop.conf. Needs chromium, nginx and `pip install playwright pyjwt`."""

import json
import time
from datetime import UTC, datetime, timedelta

from harness import http, until
from playwright.sync_api import Route, expect
from shopping import choose, give_up, orders, saved_page, says, sell, sign_in, start_nginx, visit
from stage import Stage, serving, staged


def nginx_passes_only_what_buyers_need(stage: Stage) -> None:
    front, order = stage.front, {"buyer": "ann", "lines": [{"sku": "demo", "quantity": 1}]}
    own = "/v1/orders/" + json.loads(http("POST", f"{front}/v1/orders", order)[1])["id"]
    left = "/v1/skus/demo/availability"
    reads = ["/v1/orders?buyer=ann", "/v1/events?buyer=ann", "/v1/skus/demo", f"{left}?consistency=linearizable", "/openapi.json"]
    reads += ["/console", "/v1/me", "/v1/me/skus/demo?buyer=ann"]
    for method, paths in [("GET", reads), ("POST", [f"{own}/confirm", f"{own}/cancel", "/v1/orders/batch"])]:
        for path in paths:
            status, text = http(method, front + path)
            assert status == 404 and "nginx" in text, f"{method} {path}: {status} {text}"
    for method, path in [("GET", "/shop/demo"), ("GET", own), ("POST", f"{own}/extend"), ("POST", f"{own}/release")]:
        assert http(method, front + path)[0] == 200, path
    began = time.monotonic()
    assert all(http("GET", front + left)[0] == 200 for _ in range(100))
    assert 1 <= (stage.dir / "asked.log").read_text().count(f"{left} 127.") <= 2 + time.monotonic() - began


def a_browser_finds_its_way_from_the_api_address(stage: Stage) -> None:
    page = visit(stage, stage.url(1))
    expect(page.get_by_role("textbox")).to_have_value("demo")
    stage.look(page, "signpost")
    choose(page, "Open its page")
    says(page, "The demo SKU")
    says(visit(stage, f"{stage.url(1)}/shop/mistyped"), "This is not for sale")


def two_clicks_a_killed_node_and_a_reload_make_one_order(stage: Stage) -> None:
    page = visit(stage, sell(stage, "Tee / M"))
    leader = stage.call("GET", "/v1/cluster")["leader"]
    caught: list[Route] = []
    page.route("**/v1/orders", lambda route: caught.append(route) if not caught else route.fallback())
    page.get_by_role("button", name="Hold for me").dblclick()
    until("the order", lambda: caught, serving(page))
    expect(page.locator("#go")).to_be_disabled()
    # The leader takes the order and dies. Its answer never reaches the page.
    taken = caught[0].fetch(url=f"{stage.url(leader)}/v1/orders").json()
    stage.kill(leader)
    says(page, "Ordering")
    page.reload()
    says(page, f"Order {taken['id']}")
    caught[0].abort()
    stage.revive(leader)
    assert [order["id"] for order in orders(stage, "Tee / M")] == [taken["id"]]


def an_order_that_a_proxy_hides_behind_a_refusal_is_found(stage: Stage) -> None:
    url = sell(stage, "hidden", stock=1)
    ann, bob = visit(stage, url), visit(stage, url)
    refusal = {"type": "urn:holdfast:problem:sold-out", "status": 409, "final": True}

    def refuse(route: Route) -> None:
        if route.request.frame.page == ann:
            route.fetch()
        route.fulfill(status=409, json=refusal, headers={"Via": "1.1 cdn", "Holdfast-Stamp": "1"})

    for page, text in ((bob, "Nothing was ordered"), (ann, "It is yours, for now")):
        page.route("**/v1/orders", refuse, times=1)
        choose(page, "Hold for me")
        says(page, text)
    assert len(orders(stage, "hidden")) == 1


def a_sale_from_countdown_to_sold_out_on_a_wrong_clock(stage: Stage) -> None:
    ann = stage.page()
    ann.add_init_script("{ const right = Date.now; Date.now = () => right() + 3600e3 }")
    opens = datetime.now(UTC) + timedelta(seconds=12)
    url = sell(stage, "last", stock=2, per_buyer_limit=2, opens_at=opens.isoformat(timespec="milliseconds"))
    ann.goto(url)
    expect(ann.get_by_role("timer")).to_contain_text("00:")
    expect(ann.locator("#go")).to_be_disabled()
    ann.get_by_label("How many?").focus()
    ann.keyboard.press("2")
    stage.look(ann, "shop-countdown")
    place = ann.locator("#go").bounding_box()
    expect(ann.locator("#go")).to_be_enabled()
    assert ann.locator("#go").bounding_box() == place, "the button must stay under the buyer's finger"
    assert datetime.now(UTC) > opens - timedelta(seconds=1)
    stage.look(ann, "shop-open")
    choose(ann, "Hold for me")
    says(ann, "2 items are yours, for now")
    choose(ann, "I need more time")
    expect(ann.get_by_role("timer")).to_contain_text("19:")
    bob = visit(stage, url)
    says(bob, "2 are only held and may come back")
    stage.look(bob, "shop-taken")
    give_up(ann, "Give back")
    says(ann, "was given back")
    bob.get_by_role("combobox").select_option("2")
    choose(bob, "Hold for me")
    says(bob, "2 items are yours")
    stage.call("POST", f"/v1/orders/{orders(stage, 'last')[0]['id']}/confirm")
    says(bob, "Your order is confirmed")
    says(ann, "Sold out")
    stage.look(bob, "shop-confirmed")


def a_hold_runs_out_in_a_browser_without_storage(stage: Stage) -> None:
    page = stage.page()
    page.add_init_script("Object.defineProperty(window, 'localStorage', { get() { throw new Error('off') } })")
    page.goto(sell(stage, "brief", hold_ttl_ms=5000))
    choose(page, "Hold for me")
    says(page, "It is yours")
    page.reload()
    says(page, "The time to pay ran out")


def a_refusal_is_final_only_after_every_unanswered_attempt(stage: Stage) -> None:
    page = visit(stage, sell(stage, "doubt"))
    caught: list[Route] = []
    page.route("**/v1/orders", lambda route: caught.append(route) if not caught else route.fallback())
    choose(page, "Hold for me")
    until("the order", lambda: caught, serving(page))
    stage.call("POST", "/v1/skus/doubt/close")
    deadline = int(caught[0].request.headers["apply-before"])
    caught[0].abort()
    says(page, "The sale was closed. Nothing was ordered.")
    assert stage.call("GET", "/v1/time")["now_ms"] >= deadline and not orders(stage, "doubt")


def problems_that_the_page_does_not_know_get_true_texts(stage: Stage) -> None:
    script = [(409, "of-a-newer-build"), (429, "rate-limited"), (503, "of-a-newer-build"), (403, "forbidden")]
    asked: list[tuple[float, str]] = []

    def answer(route: Route) -> None:
        asked.append((time.monotonic(), route.request.headers["idempotency-key"]))
        if not script:
            return route.fallback()
        status, kind = script.pop(0)
        route.fulfill(status=status, json={"type": f"urn:holdfast:problem:{kind}", "retry_after_ms": 4000 if status == 429 else None})

    page = visit(stage, sell(stage, "odd"))
    page.route("**/v1/orders", answer)
    choose(page, "Hold for me")
    says(page, "The shop refused this. Nothing was ordered.")
    stage.look(page, "shop-refused")
    choose(page, "Hold for me")
    says(page, "Too many requests")
    stage.look(page, "shop-ordering")
    says(page, "Your order may have gone through")
    choose(page, "Ask again")
    says(page, "It is yours")
    assert asked[2][0] - asked[1][0] >= 4 and len({key for _, key in asked}) == 1, asked


def in_mode_keys_a_shops_copy_orders_with_a_token(stage: Stage) -> None:
    stage.ask_for_keys()
    url = sell(stage, "signed", per_buyer_limit=1)
    page = visit(stage, url)
    choose(page, "Hold for me")
    says(page, "Please sign in to the shop first. Nothing was ordered.")

    (stage.dir / "shop.html").write_text(saved_page(stage, token_url="/token", checkout="/pay?order={order}"))
    page = stage.page()
    page.context.unroute_all()
    page.route("**/token", lambda route: route.fulfill(status=401))
    page.goto(url)
    expect(page.get_by_role("link", name="Sign in")).to_be_visible()
    page.unroute("**/token")
    sign_in(page, stage.run("key", "create", "web", "--role", "shop"), sub="ann")
    says(page, "Hold for me")
    sign_in(page, stage.run("key", "rotate", "web"), sub="ann")
    choose(page, "Hold for me")
    says(page, "It is yours")
    stage.look(page, "shop-held")
    [order] = orders(stage, "signed")
    assert order["buyer"] == "ann"
    choose(page, "Pay now")
    expect(page).to_have_url(f"{stage.front}/pay?order={order['id']}")
    page.evaluate("localStorage.clear()")
    page.goto(url)
    says(page, f"Order {order['id']}")


def standing_and_rate_limits_are_explained(stage: Stage) -> None:
    """Goes on with the mode and the copy of the scene before."""
    url, key = sell(stage, "members"), stage.run("key", "create", "club", "--role", "shop")
    stage.run("limit", "standing", "members", "2")
    page = stage.page()
    page.context.unroute_all()
    sign_in(page, key, sub="bob", standing=1)
    page.goto(url)
    says(page, "Your account does not qualify for this sale.")
    expect(page.locator("#go")).to_be_hidden()
    stage.run("limit", "buyer", "1/10m")
    sign_in(page, key, sub="bob", standing=2)
    page.reload()
    choose(page, "Hold for me")
    give_up(page, "Give back")
    choose(page, "Hold for me")
    says(page, "Too many requests. Nothing was ordered. Try again in")
    assert len(orders(stage, "members")) == 1


if __name__ == "__main__":
    with staged(__doc__) as running:
        start_nginx(running)
        running.play(
            nginx_passes_only_what_buyers_need,
            a_browser_finds_its_way_from_the_api_address,
            two_clicks_a_killed_node_and_a_reload_make_one_order,
            an_order_that_a_proxy_hides_behind_a_refusal_is_found,
            a_sale_from_countdown_to_sold_out_on_a_wrong_clock,
            a_hold_runs_out_in_a_browser_without_storage,
            a_refusal_is_final_only_after_every_unanswered_attempt,
            problems_that_the_page_does_not_know_get_true_texts,
            in_mode_keys_a_shops_copy_orders_with_a_token,
            standing_and_rate_limits_are_explained,
        )
