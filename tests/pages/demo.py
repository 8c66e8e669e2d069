"""`holdfast dev --demo` as a newcomer meets it: from the start page to a paid order in each of its sales, and to the console."""

import re

from harness import until
from playwright.sync_api import Page, expect
from shopping import choose
from stage import Stage, staged


def visit(stage: Stage, way: str) -> Page:
    page = stage.page()
    page.goto(stage.front)
    page.get_by_text(way, exact=True).click()
    return page


def pay(stage: Stage, page: Page, name: str, *shown: str) -> None:
    expect(page.get_by_role("button", name="Pay now")).to_be_visible(timeout=120_000)
    choose(page, "Pay now")
    for text in ("Stand-in payment", *shown):
        expect(page.locator("main")).to_contain_text(text)
    stage.look(page, f"demo-pay-{name}")
    page.get_by_role("button", name="Pretend to pay").click()
    expect(page.get_by_role("heading")).to_have_text("Paid")
    order = stage.call("GET", f"/v1/orders/{page.url.rsplit('=', 1)[1]}")
    assert order["status"] == "confirmed" and order["payment"].startswith("stand-in-"), order
    page.get_by_role("link", name="Back to the sale").click()
    expect(page).to_have_url(re.compile("/shop/"))


def more(page: Page, *goods: str) -> None:
    for name in goods:
        page.get_by_role("button", name=f"One more: {name}").click()


def the_start_page_leads_to_the_console(stage: Stage) -> None:
    page = stage.page()
    page.goto(stage.front)
    stage.look(page, "demo-start")
    page.get_by_role("link", name="Open the console").click()
    for title in ("Night Runner", "The Glass Orchard", "Coast Express", "Harbour at Dusk"):
        expect(page.locator("main")).to_contain_text(title)


def a_parent_pays_for_three_seats(stage: Stage) -> None:
    page = visit(stage, "Choose seats")
    more(page, "Premium: Adult", "Premium: Adult", "Premium: Child")
    page.locator("#go").click()
    pay(stage, page, "theatre", "2 × Premium, Adult", "1 × Premium, Child", "Stalls, row A, seat 11", "€240")


def a_traveller_pays_for_a_journey(stage: Stage) -> None:
    page = visit(stage, "Book a journey")
    more(page, "First class")
    page.locator("#go").click()
    pay(stage, page, "train", "from Ashgrove to Dunehaven", "€59")


def a_visitor_gets_a_print_in_the_end(stage: Stage) -> None:
    page = visit(stage, "Go to the raffle")
    expect(page.locator("#go")).to_contain_text("raffle")
    page.locator("#go").click()
    pay(stage, page, "draw", "1 × Harbour at Dusk", "€90")


def a_fan_waits_in_the_presale_of_the_premiere(stage: Stage) -> None:
    page = visit(stage, "Go to the presale")
    expect(page.locator("#options b")).to_have_text(["Best available", "Premium", "Front"])
    page.get_by_role("checkbox", name="Best available").check()
    choose(page, "Join the queue")
    expect(page.locator("#number")).to_contain_text("ahead of you")
    stage.look(page, "demo-presale")
    pay(stage, page, "premiere", "1 × Premium", "€120")


def a_size_sells_with_a_node_down(stage: Stage) -> None:
    stage.kill(1)
    page = visit(stage, "Pick a size")
    more(page, "EU 42")
    page.locator("#go").click()
    expect(page.get_by_role("button", name="Pay now")).to_be_visible()
    stage.revive(1)
    pay(stage, page, "drop", "1 × Night Runner, EU 42", "€140")


def main() -> None:
    with staged(__doc__, has_dev=False) as stage:
        stage.start("dev", stage.program, "dev", "--demo", "--data", stage.data.name, "--base-port", stage.base_port)
        until("the demo", lambda: f"Open the demo at {stage.front}" in stage.log("dev"))
        stage.play(
            the_start_page_leads_to_the_console,
            a_parent_pays_for_three_seats,
            a_traveller_pays_for_a_journey,
            a_visitor_gets_a_print_in_the_end,
            a_fan_waits_in_the_presale_of_the_premiere,
            a_size_sells_with_a_node_down,
        )


if __name__ == "__main__":
    main()
