#!/usr/bin/env python3
"""A merchant's eight tasks in the console, in mode `keys`, while buyers come through shop.conf. Needs chromium, nginx and axe-core."""

import json
import re
from datetime import UTC, datetime, timedelta

from harness import call, http
from office import (
    act,
    agrees_with_command,
    changes_only,
    downloaded,
    enter,
    exported,
    field,
    follow,
    give_file,
    heads,
    lose_the_answer,
    says,
    stop,
    tick,
    visit,
)
from playwright.sync_api import Route, expect
from shopping import start_nginx
from stage import Stage, staged
from trade import as_buyer, buy, key_of, merchant, refusal, sell, under

MARKUP = '<img src=x onerror="throw 1"> & <b>Co</b>'
FORMULA = '=HYPERLINK("x");+1'


def the_public_server_has_no_console(stage: Stage) -> None:
    assert [http("GET", stage.front + path).status for path in ("/console", "/v1/overview/skus")] == [404, 404]


def a_sale_is_typed_in_and_stays_a_draft(stage: Stage) -> None:
    page = merchant(stage)
    follow(page, "New sale")
    act(page, "Create the sale")
    expect(field(page, "Title")).to_be_focused()
    enter(page, {"Title": "Court Classic ’85", "Sizes or ticket kinds": "EU 41, 80\nEU 42, 120\nEU 42.5, 1.200\nEU 41, 5"})
    expect(field(page, "SKU of the sale")).to_have_value("court-classic-85")
    enter(page, {"SKU of the sale": "court", "Most units for one buyer": "2", "Time to pay, in minutes": "15"})
    act(page, "Create the sale")
    says(page, "The preview shows 3 wrong lines. Nothing was created.")
    says(page, "1.200 is 1200 or 1.2: write it without the point, or set “Decimal mark”.")
    stage.look(page, "merchant-new-wrong")
    assert [sku["sku"] for sku in stage.call("GET", "/v1/skus")["skus"]] == ["demo"]
    enter(page, {"Sizes or ticket kinds": "EU 41, 80\nEU 42, 120\nEU 42.5, 1200\nEU 43, 5"})
    says(page, "4 items with 1,405 units.")
    stage.look(page, "merchant-new")
    act(page, "Create the sale")
    heads(page, "Court Classic ’85")
    says(page, "This is a draft")
    stage.look(page, "merchant-draft")
    sizes = [("41", 80), ("42", 120), ("42.5", 1200), ("43", 5)]
    assert under(stage, "court") == [(f"court-eu-{size}", f"EU {size}", units) for size, units in sizes]
    assert stage.call("GET", "/v1/skus/court-eu-41")["hold_ttl_ms"] == 900_000
    assert refusal(buy(stage, "ann", "court-eu-41")) == "not-open"


def it_is_scheduled_in_a_named_zone(stage: Stage) -> None:
    page = merchant(stage, "sales/court")
    follow(page, "Schedule it")
    tick(page, "At a set time")
    enter(page, {"Time zone": "Europe/Berlin", "Opens": "2040-03-25T02:30"})
    says(page, "The clocks in Europe/Berlin skip this time")
    act(page, "Save")
    says(page, "This time does not exist")
    enter(page, {"Opens": "2020-10-28T12:00"})
    act(page, "Save")
    says(page, "This time has passed")
    enter(page, {"Opens": "2040-10-28T02:30", "Closes": "2040-11-01T18:00"})
    act(page, "Save")
    says(page, "Choose which of the two you mean")
    stage.look(page, "merchant-schedule")
    enter(page, {"Opens: the clocks show this time twice": "The second 02:30, at UTC+1"})
    # A colleague's change of another setting stays.
    stage.run("sku", "set", "court", "--per-buyer-limit", "3")
    page.route("**/v1/skus/court", changes_only(lose_the_answer))
    act(page, "Save")
    says(page, "may or may not")
    act(page, "Save")
    says(page, "Sun 28 Oct 2040, 02:30 UTC+1")
    sale = stage.call("GET", "/v1/skus/court")
    assert (sale["opens_at"], sale["closes_at"], sale["per_buyer_limit"]) == ("2040-10-28T01:30:00.000Z", "2040-11-01T17:00:00.000Z", 3)

    follow(page, "Settings")
    enter(page, {"Time zone": "America/New_York", "Most units for one buyer": "4"})
    expect(field(page, "Opens")).to_have_value("2040-10-27T21:30")
    stage.run("sku", "set", "court", "--per-buyer-limit", "2")
    act(page, "Save")
    says(page, "Somebody else has changed this")
    assert stage.call("GET", "/v1/skus/court")["per_buyer_limit"] == 2


def a_presale_lets_in_only_its_buyers(stage: Stage) -> None:
    page = merchant(stage, "sales/court")
    follow(page, "Settings")
    follow(page, "Phases")
    act(page, "Add a presale")
    enter(page, {"Name": "fans", "Time zone": "UTC", "Begins": "2041-01-01T00:00", "Ceiling": "2", "Most units for one buyer": "1"})
    act(page, "Save the presale")
    says(page, "It must begin before the sale opens")
    enter(page, {"Begins": f"{datetime.now(UTC) - timedelta(minutes=1):%Y-%m-%dT%H:%M}"})
    act(page, "Save the presale")
    says(page, "This time has passed")
    tick(page, "Yes, it begins in the past")
    stage.look(page, "merchant-presale")
    act(page, "Save the presale")
    says(page, "Presale fans")
    expect(page.locator("[data-key=fans] .chip")).to_have_text("begun")
    stage.look(page, "merchant-presales")
    assert refusal(buy(stage, "ann", "court-eu-41")) == "not-open"
    assert refusal(buy(stage, "ann", "court-eu-41", 2, presale="fans", presale_of="court")) == "buyer-limit"
    assert [buy(stage, fan, "court-eu-42", presale="fans", presale_of="court").status for fan in ("ann", "bob")] == [201, 201]
    assert refusal(buy(stage, "cy", "court-eu-41", presale="fans", presale_of="court")) == "presale-full"
    act(page, "Edit: fans")
    enter(page, {"Ceiling": "3"})
    act(page, "Save the presale")
    expect(page.locator("[data-key=fans]")).to_contain_text("3 units")
    assert buy(stage, "cy", "court-eu-41", presale="fans", presale_of="court").status == 201
    act(page, "Remove: fans", "Remove the presale")
    says(page, "This sale has no presale")


def a_pasted_sale_that_breaks_off_is_never_on_sale_and_goes_on(stage: Stage) -> None:
    def break_at_the_third(route: Route) -> None:
        sku = json.loads(route.request.post_data or "")["sku"]
        return lose_the_answer(route) if sku == "tour-student" else route.fallback()

    page = merchant(stage, "new")
    cells = f"SKU\tTitle\tUnits\ntour-adult\tAdult\t\ntour-child\t{MARKUP}\t40\ntour-student\tStudent\t60\ntour-vip\tVIP\t1 000"
    enter(page, {"Title": f"Tour {MARKUP}", "SKU of the sale": "tour", "Capacity": "500", "Sizes or ticket kinds": cells})
    enter(page, {"Time to pay, in minutes": "600"})
    tick(page, "At once")
    page.route("**/v1/skus", changes_only(break_at_the_third))
    act(page, "Create the sale")
    says(page, "It broke off")
    says(page, "2 of 4 items")
    stage.look(page, "merchant-broken")
    assert refusal(buy(stage, "ann", "tour-adult")) == "not-open"

    elsewhere = merchant(stage, "sales/tour/settings")
    says(elsewhere, "It can be scheduled when it has all its items")
    elsewhere.close()

    page.unroute("**/v1/skus")
    visit(page, "sales")
    page.reload()
    expect(page.locator("[data-key=tour] .chip")).to_have_text("incomplete")
    follow(page, "Show")
    act(page, "Continue")
    heads(page, f"Tour {MARKUP}")
    expect(page.locator(".heading .chip")).to_have_text("on sale")
    expect(page.locator("#sales tbody a")).to_have_text(["Adult", MARKUP, "Student", "VIP"])
    assert [units for *_, units in under(stage, "tour")] == [None, 40, 60, 1000]
    assert buy(stage, "ann", "tour-adult").status == 201


def another_browser_finishes_an_incomplete_sale_and_deletes_it(stage: Stage) -> None:
    stage.call("POST", "/v1/skus", {"sku": "half", "kind": "sale", "opens_at": "9999-01-01T00:00:00Z"})
    stage.call("POST", "/v1/skus", {"sku": "half-s", "title": "S", "sale": "half", "stock": 1})
    page = merchant(stage, "sales/half")
    follow(page, "Finish it")
    enter(page, {"Sizes or ticket kinds": "S, 9\nM, 2"})
    act(page, "Add the items")
    says(page, "This SKU exists already in half")
    stage.look(page, "merchant-add")
    enter(page, {"Sizes or ticket kinds": "S, 1\nM, 2"})
    says(page, "1 item with 2 units. 1 line left out.")
    act(page, "Add the items")
    says(page, "This is a draft")
    assert under(stage, "half") == [("half-s", "S", 1), ("half-m", "M", 2)]
    act(page, "Change capacity: half")
    enter(page, {"Units in all, with those that are sold": "2", "Reason": "A small room"})
    act(page, "Change the capacity")
    expect(page.locator("#left b")).to_have_text("2")
    follow(page, "Settings")
    act(page, "Delete: half", "Delete it")
    heads(page, "Sales")
    assert not any(sku["sku"].startswith("half") for sku in stage.call("GET", "/v1/skus")["skus"])


def a_draw_is_set_up_and_gets_its_number(stage: Stage) -> None:
    page = merchant(stage, "new")
    enter(page, {"Title": "Runner Raffle", "SKU of the sale": "raffle", "Most units for one buyer": "1"})
    give_file(page, "Size;Stock\r\n42;2\r\n43;1\r\n".encode("utf-16"))
    act(page, "Create the sale")
    follow(page, "Queue")
    says(page, "Schedule the sale first")
    follow(page, "Settings")
    tick(page, "At a set time")
    enter(page, {"Opens": "2040-01-02T00:00"})
    act(page, "Save")
    says(page, "The settings are saved")
    follow(page, "Queue")
    tick(page, "A raffle")
    tick(page, "A public number")
    enter(page, {"Time zone": "UTC", "Which number": f"The lottery {MARKUP}", "How many numbers": "3", "An offer waits, in minutes": "5"})
    enter(page, {"Joining ends": "2040-01-01T00:00"})
    stage.look(page, "merchant-draw")
    # The field has whole minutes.
    ends = datetime.now(UTC) + timedelta(seconds=100)
    enter(page, {"Joining ends": f"{ends:%Y-%m-%dT%H:%M}"})
    act(page, "Set it up", "Let buyers join")
    says(page, "buyers can join")
    for number in range(8):
        assert as_buyer(stage, f"fan-{number}", "/v1/skus/raffle/line", {"choices": ["raffle-42", "raffle-43"]}).status == 202
    expect(page.locator("#joined b")).to_have_text("8")
    follow(page, "Settings")
    tick(page, "At once")
    act(page, "Save")
    expect(page.locator(".heading .chip")).to_have_text("the raffle needs its number", timeout=120_000)
    follow(page, "Enter the number")
    frozen = downloaded(page, "Save the frozen list")
    (stage.dir / "frozen.json").write_text(frozen)
    enter(page, {"The public number": "15 8 4"})
    act(page, "Check and draw")
    says(page, "This is not written as the raffle demands")
    stage.look(page, "merchant-number")
    enter(page, {"The public number": "4 8 15"})
    act(page, "Check and draw")
    stage.look(page, "merchant-number-sure")
    act(page, "Draw")
    expect(page.locator("#served b")).to_have_text("3")
    says(page, f"The lottery {MARKUP}")
    assert stage.ask("line", "verify", "raffle", "--frozen", "frozen.json")["draw"]["seed"]
    enter(page, {"An offer waits, in minutes": "7.5"})
    act(page, "Save")
    says(page, "The raffle is saved")
    board = stage.call("GET", "/v1/skus/raffle/line")
    assert (board["offer_ttl_ms"], board["beacon_format"], board["draw"]["number"]) == (450_000, "ascending:3", "4 8 15")
    follow(page, "Export the buyers")
    assert sorted(place["goods"] for place in exported(page)) == [""] * 5 + ["raffle-42"] * 2 + ["raffle-43"]


def a_line_is_set_up_and_ended(stage: Stage) -> None:
    page = merchant(stage, "sales/demo/line")
    act(page, "Set it up", "Let buyers join")
    says(page, "in the order in which they joined")
    assert stage.call("GET", "/v1/skus/demo/line")["order"] == "arrival"
    act(page, "End the queue", "End the queue")
    says(page, "The queue of this sale was ended")
    act(page, "Set it up", "Let buyers join")
    says(page, "in the order in which they joined")
    act(page, "End the queue", "End the queue")
    says(page, "The queue of this sale was ended")


def thousands_of_items_are_imported_sorted_and_paged(stage: Stage) -> None:
    page = merchant(stage, "new")
    rows = "".join(f'part-{number:04},"Spare part, no. {number}",{1 + number * 7 % 2003}\n' for number in range(2003))
    enter(page, {"Title": "Too many"})
    give_file(page, f"\ufeffSKU,Title,Stock\n{rows}".encode())
    act(page, "Create the sale")
    says(page, "A sale can have 256 items, not 2,003")
    tick(page, "Separate items")
    tick(page, "At once")
    act(page, "Create the items")
    expect(page.locator("h1")).to_have_text("Sales", timeout=600_000)
    sell(stage, "dan", {"part-1500": 9}, confirm=True)
    enter(page, {"Find a sale or item": "part-"})
    says(page, "1 to 50 of 2,003")
    expect(page.locator("#left b")).to_have_text(f"{2003 * 2004 // 2 - 9:,}")
    follow(page, "Sold")
    expect(page.locator("#sales tbody tr").first).to_have_attribute("data-key", "part-1500")
    expect(page.get_by_role("link", name="Sold", exact=True)).to_be_focused()
    enter(page, {"Sort by": "SKU, A to Z"})
    expect(page.locator("#sales tbody tr").first).to_have_attribute("data-key", "part-0000")
    page.get_by_role("button", name="Last").click()
    says(page, "2,001 to 2,003 of 2,003")
    page.reload()
    expect(page.locator("#sales tbody a")).to_have_text([f"Spare part, no. {number}" for number in (2000, 2001, 2002)])
    stage.look(page, "merchant-paged")
    page.go_back()
    says(page, "1 to 50 of 2,003")


def a_sale_is_watched_as_one_thing(stage: Stage) -> None:
    page = merchant(stage, "sales?q=student")
    expect(page.locator("#sales tbody a")).to_have_text([f"Tour {MARKUP}"])
    sell(stage, "eve", {"tour-adult": 100, "tour-student": 60}, confirm=True)
    expect(page.locator("[data-key=tour] .amount")).to_have_text(["160", "1", "339"])
    follow(page, f"Tour {MARKUP}")
    expect(page.locator(".figures b")).to_have_text(["160", "1", "339", "32 %"])
    expect(page.locator("#sales .chip")).to_have_text(["on sale", "on sale", "sold out", "on sale"])
    stage.look(page, "merchant-sale")
    stop(page, "tour", "Close")
    expect(page.locator("#sales .chip")).to_have_text(["its sale is closed"] * 4)
    act(page, "Reopen sale: tour", "Reopen the sale")
    expect(page.locator(".heading .chip")).to_have_text("on sale")
    follow(page, "Cluster")
    says(page, "Node 3")
    expect(page.locator("main button")).to_have_count(0)


def an_order_is_found_and_cancelled_in_part_and_whole(stage: Stage) -> None:
    order = sell(stage, "<i>zoe</i>", {"tour-adult": 3, "tour-child": 2}, reference=MARKUP, metadata={"note": MARKUP})
    call(f"{stage.url(1)}/v1/orders/{order}/confirm", {"payment": "pi_1"}, credential=key_of(stage, "shop"))
    page = merchant(stage)
    follow(page, "Orders")
    says(page, "Newest orders")
    stage.look(page, "merchant-orders")
    for text, found in [
        ("nobody", "No order is found"),
        (order, "with this id"),
        ("<i>zoe</i>", "Orders with “<i>zoe"),
        (MARKUP, "Orders with"),
    ]:
        enter(page, {"Buyer, reference, payment, seat or id": text})
        act(page, "Find")
        expect(page.locator("#orders h2")).to_have_text([re.compile(found)])
    follow(page, order)
    says(page, MARKUP)
    act(page, "Cancel the order")
    tick(page, "A part of it")
    act(page, "Cancel these units")
    says(page, "Enter how many units to cancel")
    enter(page, {"Units of Adult": "1"})
    stage.look(page, "merchant-cancel")
    page.route("**/cancel", lose_the_answer, times=2)
    for _ in range(2):
        with page.expect_event("requestfailed"):
            act(page, "Cancel these units")
        says(page, "may or may not")
    expect(field(page, "Units of Adult")).to_be_disabled()
    page.reload()
    says(page, "The cancellation of 1 unit got no clear answer")
    expect(page.get_by_role("button", name="Cancel the order")).to_have_count(0)
    stage.look(page, "merchant-unknown")
    act(page, "Find out", "Send it again")
    says(page, "Cancelled: 1 unit")
    assert [line["quantity"] for line in stage.call("GET", f"/v1/orders/{order}")["lines"]] == [2, 2]
    act(page, "Cancel the order", "Cancel these units")
    expect(page.locator("#history b")).to_have_text(["Ordered and held", "Sold", "Cancelled in part", "Cancelled"])
    expect(page.locator("#history li")).to_contain_text([f"3 × Tour {MARKUP}: Adult", "payment pi_1", "by anna", "by anna"])
    expect(page.locator("h1")).to_be_focused()
    stage.look(page, "merchant-order")
    assert stage.call("GET", "/v1/skus/tour")["confirmed"] == 160

    held = buy(stage, "yan", "tour-vip").body["id"]
    visit(page, "orders", held)
    heads(page, "Order of yan")
    act(page, "Cancel the order", "Cancel these units")
    expect(page.locator(".heading .chip")).to_have_text("given back unpaid")


def orders_and_stock_are_exported(stage: Stage) -> None:
    sell(stage, "@max", {"tour-vip": 1}, reference=FORMULA, confirm=True)
    many = [{"buyer": f"b{n}", "idempotency_key": "k", "lines": [{"sku": "demo", "quantity": 1}]} for n in range(1100)]
    for start in range(0, len(many), 100):
        results = call(f"{stage.url(1)}/v1/orders/batch", {"orders": many[start : start + 100]}, credential=key_of(stage, "shop"))[
            "results"
        ]
        assert all("order" in result for result in results), results
    page = merchant(stage, "sales/tour")
    follow(page, "Export")
    heads(page, "Export")
    rows = exported(page)
    stage.look(page, "merchant-export")
    assert [row["buyer"] for row in rows] == ["'@max", "yan", *["<i>zoe</i>"] * 3, "eve", "eve", "ann"], rows
    assert rows[0]["reference"] == "'=HYPERLINK(\"x\");'+1"
    assert agrees_with_command(stage, rows[0], "tour-vip")
    enter(page, {"Status": "sold", "Cells are separated by": "Semicolons"})
    assert [row["units"] for row in exported(page, ";")] == ["1", "100", "60"]
    enter(page, {"SKU of a sale or item": "demo", "Status": "Any"})
    enter(page, {"Time zone": "Asia/Tokyo"})
    stage.run("order", "export", "--sku", "demo", "--separator", "semicolon", "--time-zone", "Asia/Tokyo", "--out", "demo.csv")
    assert downloaded(page) == (stage.dir / "demo.csv").read_bytes().decode()
    assert len({row["order"] for row in exported(page, ";")}) == 1100
    enter(page, {"Placed before": "2020-01-01T00:00"})
    assert exported(page, ";") == []
    lost = {"csv": "\ufeff", "rows": 0, "gaps": [{"from": 1, "through": 9, "accepted_at": "2020-01-01T00:00:00.000Z"}]}
    page.route("**/v1/exports/orders?*", lambda route: route.fulfill(json=lost), times=1)
    exported(page)
    says(page, "orders may be missing")
    tick(page, "Stock")
    enter(page, {"SKU of a sale or item": "tour"})
    assert [(row["Stock"], row["Sold"]) for row in exported(page, ";")] == [("", "100"), ("40", "0"), ("60", "60"), ("1000", "1")]
    enter(page, {"SKU of a sale or item": "Classic"})
    expect(page.locator("datalist option")).to_have_attribute("value", "court")
    act(page, "Download the CSV file")
    expect(field(page, "SKU of a sale or item")).to_have_attribute("aria-invalid", "true")


def a_draw_by_drand_takes_only_its_round(stage: Stage) -> None:
    stage.run("sku", "create", "poster", "--stock", 1)
    page, line = merchant(stage, "sales/poster/line"), "/v1/skus/poster/line"
    tick(page, "A raffle")
    enter(page, {"Time zone": "UTC", "Joining ends": "2040-01-01T00:00"})
    stage.look(page, "merchant-drand")
    act(page, "Set it up", "Let buyers join")
    says(page, "drand:quicknet:172062012")
    enter(page, {"Joining ends": "2040-01-01T00:01"})
    act(page, "Save")
    says(page, "drand:quicknet:172062032")
    stage.run("line", "set", "poster", "--draw-at", (datetime.now(UTC) + timedelta(seconds=5)).isoformat(timespec="seconds"))
    says(page, "the list is frozen")
    stage.run("sku", "set", "poster", "--stock", 2)
    page.reload()
    says(page, "stock (1)")
    enter(page, {"An offer waits, in minutes": "20"})
    act(page, "Save")
    says(page, "limits (1)")
    number = stage.call("GET", line)["draw"]["beacon"].split(":")[-1]
    expect(page.get_by_role("link", name=f"Open round {number}")).to_have_attribute("href", re.compile(f"e971/public/{number}$"))
    enter(page, {"The text of the round": json.dumps({"round": int(number), "randomness": "a" * 64, "signature": "b" * 96})})
    stage.look(page, "merchant-round")
    act(page, "Check and draw")
    with page.expect_request(f"**{line}/draw") as sent:
        act(page, "Draw")
    assert sent.value.post_data_json == {"beacon": "b" * 96}
    says(page, "This is not the signature")


if __name__ == "__main__":
    with staged(__doc__) as running:
        start_nginx(running)
        running.ask_for_keys()
        # Later scenes use the sales of earlier ones.
        running.play(
            the_public_server_has_no_console,
            a_sale_is_typed_in_and_stays_a_draft,
            it_is_scheduled_in_a_named_zone,
            a_presale_lets_in_only_its_buyers,
            a_pasted_sale_that_breaks_off_is_never_on_sale_and_goes_on,
            another_browser_finishes_an_incomplete_sale_and_deletes_it,
            a_draw_is_set_up_and_gets_its_number,
            a_sale_is_watched_as_one_thing,
            an_order_is_found_and_cancelled_in_part_and_whole,
            orders_and_stock_are_exported,
            a_line_is_set_up_and_ended,
            thousands_of_items_are_imported_sorted_and_paged,
            a_draw_by_drand_takes_only_its_round,
        )
