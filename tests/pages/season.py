#!/usr/bin/env python3
"""A theatre's season in the console, with a merchant and door staff. Also tries the door's key on every endpoint that the program
describes. HOLDFAST_SALES sets the number of sales. Needs chromium and axe-core."""

import os
import re
import subprocess
from datetime import UTC, datetime, timedelta

from harness import http
from office import act, confirm_call_off, console, enter, follow, heads, says, stop, tick, visit
from playwright.sync_api import Page, expect
from stage import Stage, show_as, staged
from trade import key_of, merchant, sell

SALES = int(os.environ.get("HOLDFAST_SALES", "307"))
DOOR_READS = {"listOrders", "readOrder", "readOrderHistory", "listSkus", "readSku", "readSkuTable", "readOverview"}
AT_DOOR = {"createOrder", "honourOrder", *DOOR_READS}
TONIGHT = "Tosca – Première"
MARKUP = "<img src=x onerror=alert(1)>"


def phone(stage: Stage) -> Page:
    page = console(stage, key=key_of(stage, "door"))
    show_as(page, 390, False)
    return page


def lists(page: Page, *titles: str) -> None:
    expect(page.locator(f"#sales tbody tr:nth-child(-n+{len(titles)}) bdi")).to_have_text(list(titles))


def a_door_key_comes_with_a_warning_until_keys_are_required(stage: Stage) -> None:
    def warning() -> str:
        command = [str(stage.program), "key", "create", "gate", "--role", "door"]
        return subprocess.run(command, env=stage.environment(), capture_output=True, text=True, check=True).stderr

    stage.run("access", "observe")
    assert "limits nothing" in warning()
    stage.run("access", "keys")
    assert not warning()


def the_only_sale_opens_at_its_box_office(stage: Stage) -> None:
    stage.run("sku", "remove", "demo")
    plan = stage.call("POST", "/v1/plans", {"rows": [{"name": name, "seats": list("12345678")} for name in "ABC"]})["id"]
    stage.call("POST", "/v1/skus", {"sku": "tosca", "title": TONIGHT, "plan": plan})
    page = phone(stage)
    heads(page, TONIGHT)
    expect(page.locator("#menu a")).to_have_text(["Box office", "Orders"])
    act(page, "Add", "Review the sale", "Sell")
    says(page, "Sold to a walk-in")
    stage.look(page, "season-door")


def paused_and_running_sales_come_first(stage: Stage) -> None:
    stage.call("POST", "/v1/skus", {"sku": "aida", "title": "Aida", "stock": 100})
    ended = SALES // 2
    for night in range(SALES - 2):
        at = (datetime.now(UTC) + timedelta(days=night - ended + (-1 if night < ended else 1))).isoformat(timespec="seconds")
        hours = {"closes_at" if night < ended else "opens_at": at}
        stage.call("POST", "/v1/skus", {"sku": f"c{night}", "title": f"Carmen, night {night}", "stock": 100, **hours})
    page = merchant(stage)
    lists(page, "Aida", TONIGHT, f"Carmen, night {ended}")
    expect(page.locator("#left b")).to_have_text(f"{23 + 100 * (SALES - 1 - ended):,}")
    stop(page, "tosca", "Pause")
    lists(page, TONIGHT, "Aida")
    stage.look(page, "season-sales")
    act(page, "Resume sale: tosca", "Resume the sale")
    expect(page.locator("dialog")).to_be_hidden()
    enter(page, {"Filter by state": "Ended"})
    page.reload()
    lists(page, f"Carmen, night {ended - 1}")
    enter(page, {"Find a sale or item": f"carmen {SALES - 3}"})
    says(page, "Nothing that is ended has")
    enter(page, {"Filter by state": "Any state"})
    expect(page.locator("#sales tbody bdi")).to_have_text([f"Carmen, night {SALES - 3}"])


def the_door_sells_after_the_closing_and_finds_an_order(stage: Stage) -> None:
    order = sell(stage, "ann@example.org", {"tosca": 2}, confirm=True)
    stage.run("sku", "close", "tosca")
    page = phone(stage)
    heads(page, "Box office")
    lists(page, "Aida", TONIGHT)
    stage.look(page, "season-choice")
    follow(page, f"Carmen, night {SALES // 2}")
    expect(page.get_by_label("Sell although it is not open")).to_be_disabled()
    follow(page, "Box office")
    expect(page.locator("#closed-last a")).to_have_text([TONIGHT])
    page.locator("#closed-last a").click()
    heads(page, TONIGHT)
    tick(page, "Sell although it is not open")
    act(page, "Add", "Review the sale", "Sell")
    says(page, "Sold to a walk-in")
    follow(page, "Find an order")
    says(page, "Enter a part of the buyer")
    enter(page, {"Buyer, reference, payment, seat or id": "ann@"})
    act(page, "Find")
    says(page, order)
    expect(page.get_by_role("link", name="Export")).to_have_count(0)
    stage.look(page, "season-search")
    follow(page, order)
    heads(page, "Order of ann@example.org")
    expect(page.locator("#view :is(button, .button)")).to_have_count(0)
    visit(page, "export")
    heads(page, "No such page")


def every_other_endpoint_refuses_the_door(stage: Stage) -> None:
    public, allowed, refused = set[str](), set[str](), set[str]()
    for path, operations in stage.call("GET", "/openapi.json")["paths"].items():
        for method, operation in operations.items():
            name = operation["operationId"]
            url = stage.url(1, "admin") + re.sub(r"{\w+}", "9", path) + ("?q=ann" if name == "listOrders" else "")
            anonymous, door = (http(method.upper(), url, credential=key).status for key in ("", key_of(stage, "door")))
            (public if anonymous != 401 else refused if door == 403 else allowed).add(name)
            assert anonymous == 401 or method == "get", name
    assert allowed == AT_DOOR, allowed ^ AT_DOOR
    sale = {"buyer": "eve", "lines": [{"sku": "aida", "quantity": 1}], "confirm": True}
    beyond: list[dict[str, object]] = [
        {"confirm": False},
        {"house": True, "lines": [{"sku": "tosca", "quantity": 1, "seats": ["C-1"]}]},
        {"replaces": sell(stage, "eve", {"aida": 1}, confirm=True)},
        {"entered": {"pass": ["line"]}},
        {"entered": {"pass": ["hours"]}, "lines": [{"sku": f"c{SALES - 3}", "quantity": 1}]},
        {"entered": {"imported": {"source": "old", "id": "1"}}},
    ]
    for more in beyond:
        assert http("POST", f"{stage.url(1)}/v1/orders", {**sale, **more}, key_of(stage, "door")).status == 403, more
    print(f"{len(public)} endpoints are public, {len(allowed)} take the door's key, and {len(refused)} refuse it")


def a_call_off_asks_for_the_name_and_the_merchant_reads_who_did_what(stage: Stage) -> None:
    stage.run("sku", "adjust", "aida", "--delta", 1, "--reason", MARKUP)
    page = merchant(stage, "sales/tosca/call-off")
    act(page, "Call it off")
    for wrong in ("", "Aida"):
        confirm_call_off(page, wrong)
        says(page, "This is not its name")
    stage.look(page, "season-call-off")
    assert "halt" not in stage.call("GET", "/v1/skus/tosca")
    confirm_call_off(page, "tosca premiere")
    says(page, "3 refunds of the call-off")
    follow(page, "Log")
    says(page, MARKUP)
    stage.look(page, "season-log")
    for words, count in (("anna call-off tosca", 1), ("gate tosca", 2), ("key create", 0)):
        enter(page, {"Find an entry": words})
        expect(page.locator("#log tbody tr")).to_have_count(count)


if __name__ == "__main__":
    with staged(__doc__) as stage:
        stage.ask_for_keys()
        stage.play(
            a_door_key_comes_with_a_warning_until_keys_are_required,
            the_only_sale_opens_at_its_box_office,
            paused_and_running_sales_come_first,
            the_door_sells_after_the_closing_and_finds_an_order,
            every_other_endpoint_refuses_the_door,
            a_call_off_asks_for_the_name_and_the_merchant_reads_who_did_what,
        )
