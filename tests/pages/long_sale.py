#!/usr/bin/env python3
"""A sale that lasts for weeks: its waves, its names, the night when the clocks go back, and its report. Needs what shop.py needs."""

import re
import time

from harness import NODES, call, run, until
from office import act, console, enter, heads
from office import says as console_says
from playwright.sync_api import Page, Route, expect
from shopping import after, says, sell_sizes, set_up_shop, start_nginx, visit
from stage import Stage, serving, show_as, staged
from venue import sell_file

DAY_MS = 86_400_000
HEBREW = "הופעה חיה 2030!"
BROKEN_WORDS = """() => {
  const [texts, range, broken] = [document.createTreeWalker(document.querySelector("main"), NodeFilter.SHOW_TEXT), new Range(), []];
  while (texts.nextNode()) for (const word of texts.currentNode.data.matchAll(/\\p{L}+/gu)) {
    range.setStart(texts.currentNode, word.index);
    range.setEnd(texts.currentNode, word.index + word[0].length);
    if (new Set([...range.getClientRects()].map(({ top }) => top)).size > 1) broken.push(word[0]);
  }
  return broken;
}"""
ENDS_ON_THE_LEFT = """(element) => {
  const [text, range] = [element.firstChild, new Range()];
  const left = (at) => (range.setStart(text, at), range.setEnd(text, at + 1), range.getBoundingClientRect().left);
  return left(text.data.indexOf("!")) < left(text.data.indexOf("2"));
}"""


def buy(stage: Stage, sku: str, quantity: int, **more: object) -> str:
    order = {"buyer": f"b{time.monotonic_ns()}", "lines": [{"sku": sku, "quantity": quantity}], "confirm": True, **more}
    return str(call(f"{stage.url(1)}/v1/orders", order)["id"])


def on_day(stage: Stage, day: int) -> None:
    for node in NODES:
        stage.kill(node)
        run("flock", stage.data / f"node-{node}/lock", "true")
    stage.revive(*NODES, clock_offset_ms=day * DAY_MS)
    until("the day", lambda: stage.call("GET", "/v1/time")["now_ms"] > 1000 * time.time() + (day - 1) * DAY_MS)


def stairs(page: Page) -> list[float]:
    """Where the chart's steps are, in percent of its width."""
    return [float(at) for at in re.findall(r"H([\d.]+)V", page.locator("#report path.line").get_attribute("d") or "")]


def the_page_counts_down_to_the_next_wave(stage: Stage) -> None:
    url = sell_sizes(stage, "waves", {"Early": 1})
    stage.call("POST", "/v1/skus", {"sku": "waves-late", "sale": "waves", "title": "Second wave", "stock": 50, "opens_at": after(3000)})
    page = visit(stage, url)
    expect(page.locator("#head")).to_have_text("On sale now")
    buy(stage, "waves-Early", 1)
    expect(page.locator("#head")).to_contain_text("Opens")
    expect(page.get_by_role("timer")).to_contain_text(re.compile(r"4\d:\d\d"))
    stage.look(page, "long-next-wave")
    console_says(console(stage, "sales/waves"), "its next item opens in 4")


def names_stay_whole_on_a_phone(stage: Stage) -> None:
    prices = {f"hall-Standard-{kind}": {"price": f"€{price}.00"} for kind, price in (("Adult", 55), ("Child", 25), ("Student", 35))}
    set_up_shop(stage, skus=prices)
    hall = sell_file(stage, "hall", "row,seats,category\nA..F,1..20,Standard\nG,1..20,Mezzanine\n", "--kinds", "Adult,Child,Student")
    for name, url in (("hall", hall), ("sizes", sell_sizes(stage, "named", {"Standard": 5, "Mezzanine": 5, "Box": 5}))):
        page = visit(stage, url)
        show_as(page, 390, False)
        expect(page.locator("#seat-legend" if name == "hall" else "#options")).to_contain_text("Mezzanine")
        assert page.evaluate(BROKEN_WORDS) == [], page.evaluate(BROKEN_WORDS)
        stage.look(page, f"long-{name}")
    page = stage.page()
    late: list[Route] = []
    page.route("**/seats.js", lambda route: late.append(route))
    page.goto(hall, wait_until="commit")
    says(page, "Student")
    until("the script for seats", lambda: late, serving(page))
    late[0].fallback()
    # The legend is there with the script, but filled only when the page is next drawn.
    expect(page.locator("#seat-legend")).to_contain_text("Mezzanine")
    assert page.locator("section").evaluate("section => section.offsetHeight") < 250, "the basket has left a gap"


def hebrew_runs_from_right_to_left(stage: Stage) -> None:
    page = visit(stage, sell_sizes(stage, "live", {"a": 5}, title=HEBREW, per_buyer_limit=4))
    stage.call("POST", "/v1/skus", {"sku": "live-b", "sale": "live", "title": "יציע 2!", "stock": 5})
    says(page, "יציע")
    assert page.locator("h1").evaluate(ENDS_ON_THE_LEFT) and page.locator(".kind b").last.evaluate(ENDS_ON_THE_LEFT)
    page.locator(".kind [name=more]").last.click()
    stage.look(page, "long-hebrew")


def a_time_that_the_clocks_repeat_has_its_offset(stage: Stage) -> None:
    for hour, shown in ((0, "02:30 {}+2"), (1, "02:30 {}+1"), (2, "03:30")):
        stage.call("POST", "/v1/skus", {"sku": f"night-{hour}", "stock": 1, "opens_at": f"2040-10-28T0{hour}:30:00Z"})
        page = stage.page("en-GB", zone="Europe/Berlin")
        page.goto(f"{stage.front}/shop/night-{hour}")
        expect(page.locator("#head")).to_have_text(re.compile(re.escape(shown.format("GMT")) + "$"))
        page.goto(f"{stage.url(1, 'admin')}/console#/sales/night-{hour}")
        expect(page.locator(".heading .chip")).to_have_text(f"opens 28 Oct 2040, {shown.format('UTC')}")


def the_report_shows_the_rush_and_adds_up_also_when_the_sale_is_retired(stage: Stage) -> None:
    stage.run("sale", "create", "tour", "--title", "Winter tour")
    for sku in ("floor", "balcony"):
        stage.run("sku", "create", sku, "--sale", "tour", "--stock", 500)
    orders = []
    for quantity in (40, 30, 20, 10):
        orders.append(buy(stage, "floor", quantity))
        # The report has real times.
        time.sleep(1)
    on_day(stage, 2)
    stage.run("order", "cancel", orders[3], "--any-age")
    page = console(stage, "sales/tour/report")
    console_says(page, "Sold now: 90 units")
    assert len(stairs(page)) == 4 and stairs(page)[-1] > 50, stairs(page)
    stage.look(page, "long-late-refund")
    page.context.close()

    on_day(stage, 20)
    buy(stage, "balcony", 25, replaces=orders[1], any_age=True)
    buy(stage, "balcony", 45)
    page = console(stage, "sales/tour/report")
    console_says(page, "The busiest time: 100 units in")
    assert len(stairs(page)) == 4 and stairs(page)[-1] > 50, stairs(page)
    expect(page.locator("#report .card", has_text="Where the units").locator("dd")).to_have_text(["145 units", "−10", "−5", "130 units"])
    stage.look(page, "long-rush")
    enter(page, {"Show": "The whole sale"})
    expect(page.get_by_role("img", name=re.compile(": 130 in the end"))).to_be_visible()

    stage.run("sku", "close", "tour")
    for sku in ("floor", "balcony", "tour"):
        stage.run("sku", "retire", sku, "--apply")
    console_says(page, "only its report is left")
    heads(page, "Winter tour")
    act(page, "Update")
    expect(page.locator("#sold b")).to_have_text("130")
    stage.look(page, "long-retired")


if __name__ == "__main__":
    with staged(__doc__) as running:
        start_nginx(running)
        running.play(
            the_page_counts_down_to_the_next_wave,
            names_stay_whole_on_a_phone,
            hebrew_runs_from_right_to_left,
            a_time_that_the_clocks_repeat_has_its_offset,
            the_report_shows_the_rush_and_adds_up_also_when_the_sale_is_retired,
        )
