#!/usr/bin/env python3
"""The waiting page: its times, its backoff, a shop that is down, and a shop's own look and language. Needs what shop.py needs."""

import os
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

from devices import SHOP, come_back, device, is_awake, never_says
from harness import until
from playwright.sync_api import Error, Page, Route, expect
from shopping import after, choose, details_say, join, patch, says, sell, sell_sizes, set_up_shop, shows_large, start_nginx
from stage import Stage, serving, staged

# Moves the page's clock. The page sets it again only after a minute, or on a return to its tab.
SKIP = "(ms) => { const before = performance.now.bind(performance); performance.now = () => before() + ms }"


def the_earliest_time_counts_neither_removed_places_nor_sizes_that_are_gone(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    url = sell_sizes(stage, "paced", {"41": 0, "42": 500}, opens_at="2040-03-01T10:00:00Z")
    stage.run("line", "set", "paced", "--per-second", "1")
    sizes = {f"{name}-{number}": size for name, size in (("bot", "42"), ("fan", "42"), ("unlucky", "41")) for number in range(70)}
    with ThreadPoolExecutor(16) as pool:
        list(pool.map(lambda buyer: join(stage, "paced", buyer, sizes[buyer]), sizes))
    for buyer in ("ann", "late"):
        join(stage, "paced", buyer, "42")
    page = device(stage, url, "ann", "en-GB")
    shows_large(page, "210", "At most 210 people ahead of you")
    expect(page.locator("#text")).to_have_text("Come back by 1 Mar 2040, 10:00, because you have 10 minutes to respond if your turn comes.")
    expect(page.locator("#until")).to_have_text("Opens in")
    details_say(page, "500 available.\nAt this pace your turn will not come before 1 Mar 2040, 10:02, unless")
    expect(page.get_by_role("progressbar")).to_be_hidden()
    stage.call("POST", "/v1/skus/paced/line/removals", {"buyers": list(sizes)[:70]})
    shows_large(page, "141", "At most 141 people ahead of you")
    details_say(page, "500 available.\nAt this pace your turn will not come before 1 Mar 2040, 10:01, unless")
    expect(page.get_by_role("progressbar")).to_have_attribute("value", str(69 / 210))
    stage.look(page, "paced")
    stage.run("sku", "adjust", "paced-42", "--delta=-490", "--reason", "lost")
    details_say(page, "10 available.\nYour turn will not come before 1 Mar 2040, 10:00.\nThere may not be enough for you.")


def requests_within(page: Page, asked: list[str], seconds: int) -> int:
    """Skips so much time, and counts the requests for a token after the page's next refresh."""
    page.evaluate(SKIP, 1000 * seconds)
    with page.expect_request("**/availability"):
        pass
    page.wait_for_timeout(500)
    return len(asked)


def the_page_backs_off_and_obeys_retry_after(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    page, asked, status, headers = device(stage, "about:blank"), list[str](), 401, dict[str, str]()

    def answer(route: Route) -> None:
        asked.append(route.request.url)
        route.fulfill(status=status, headers=headers)

    page.route("**/token", answer)
    page.goto(sell(stage, "shielded"))
    expect(page.get_by_role("link", name="Sign in")).to_be_visible()
    assert [requests_within(page, asked, seconds) for seconds in (30, 90)] == [2, 2]
    status, headers = 503, {"Retry-After": "120"}
    come_back(page)
    says(page, "The shop's sign-in does not answer.")
    come_back(page)
    assert [requests_within(page, asked, seconds) for seconds in (0, 80, 100)] == [3, 3, 4]


def her_place_and_her_offer_outlast_the_shop(stage: Stage) -> None:
    set_up_shop(stage, **SHOP)
    url = sell(stage, "alone", opens_at=after(240))
    stage.run("line", "set", "alone", "--offer-ttl-ms", "60000")
    ann, bob = device(stage, url, "ann"), device(stage, url, "bob")
    for page in (ann, bob):
        choose(page, "Join the queue")
        says(page, "You are in the queue")
    bob.evaluate("sessionStorage.clear()")
    for page in (ann, bob):
        for path in ("**/token", "**/settings.json"):
            page.route(path, lambda route: route.fulfill(status=502))
        page.reload()
        says(page, "You are in the queue")
        says(page, "The shop's sign-in does not answer.")
        never_says(page, "Leave the queue")
    # After a reload, WebKit needs a new tap.
    choose(ann, "Keep the screen on")
    until("the wake lock", lambda: is_awake(ann), serving(ann))
    expect(ann.get_by_role("button", name="Keep the screen on")).to_be_hidden()
    patch(stage, "alone", opens_at=None)
    expect(ann.get_by_role("timer")).to_contain_text("10:")
    says(bob, "Your turn may have come")
    stage.look(bob, "shop-down")
    bob.unroute("**/token")
    says(bob, "It is yours, for now")

    # A buyer who has signed out is forgotten.
    ann.route("**/token", lambda route: route.fulfill(status=401), times=1)
    # The reload may end the script that causes it.
    with ann.expect_event("load"), suppress(Error):
        come_back(ann)
    says(ann, "Waiting for your sign-in")


def a_shop_sets_its_look_and_its_language(stage: Stage) -> None:
    texts = {
        "pt": {"holdForMe": "Guardar", "onSale": "À venda"},
        "pt-BR": {"holdForMe": "Reservar"},
        "zh-TW": {"holdForMe": "為我保留"},
        "pl": {"left": "{count} sztuka|{count} sztuki|{count} sztuk", "Terms": "Regulamin"},
        "not a tag": {},
    }
    links = [{"text": "Terms", "url": "/terms"}, {"text": "Script", "url": "javascript:void 0"}, None]
    set_up_shop(stage, **SHOP, texts=texts, links=links, logo="/runner.svg", stylesheet="/own.css")
    url, page = sell(stage, "own", stock=22), device(stage, "about:blank", "ann", "pt-BR")
    page.route("**/own.css", lambda route: route.fulfill(body="h1 { font-size: 30px }", content_type="text/css"))
    for asked, language, words in [
        ("", "pt-BR", ["Reservar", "À venda"]),
        ("pt-PT", "pt", ["Guardar"]),
        ("zh-hk", "zh-TW", ["為我保留"]),
        ("zh-CN", "zh", ["为我保留"]),
        ("pl", "pl", ["22 sztuki"]),
    ]:
        page.goto(f"{url}&lang={asked}")
        for text in words:
            says(page, text)
        expect(page.locator("html")).to_have_attribute("lang", language)
    stage.run("buy", "own", "--buyer", "zoe")
    expect(page.get_by_role("timer")).to_have_text("21 sztuk")
    expect(page.get_by_role("navigation").get_by_role("link")).to_have_text(["Regulamin"])
    expect(page.get_by_role("img", name="Shop")).to_be_visible()
    expect(page.locator("h1")).to_have_css("font-size", "30px")

    # The translations cannot be loaded at first.
    page.route("**/shop/page/*.js*", lambda route: route.fulfill(status=404))
    page.goto(f"{url}&lang=de")
    says(page, "Hold for me")
    page.unroute("**/shop/page/*.js*")
    says(page, "Für mich reservieren")


if __name__ == "__main__":
    os.environ["TZ"] = "UTC"
    with staged(__doc__) as running:
        running.ask_for_keys()
        start_nginx(running)
        running.play(
            the_earliest_time_counts_neither_removed_places_nor_sizes_that_are_gone,
            the_page_backs_off_and_obeys_retry_after,
            her_place_and_her_offer_outlast_the_shop,
            a_shop_sets_its_look_and_its_language,
        )
