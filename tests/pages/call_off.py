#!/usr/bin/env python3
"""With a merchant's key and a node down, the cluster finishes a call-off whose page is closed. Browsers and a terminal then have one list of
refunds, which equals a count from the feed. The merchant chooses for items that are retired or over, and decides on a call-off that waits.
HOLDFAST_ORDERS sets the number of orders. Needs chromium and axe-core."""

import csv
import io
import json
import os
import subprocess
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import closing, suppress
from functools import partial
from http.client import HTTPConnection
from typing import Any

from harness import NODES, PATIENCE_SECONDS, call, http, run, until
from office import act, confirm_call_off, console, downloaded, field, follow, says, tick
from playwright.sync_api import Page, expect
from stage import PATIENCE_MS, Stage, serving, staged
from trade import key_of

ORDERS = int(os.environ.get("HOLDFAST_ORDERS", "1500"))
BATCH = 250
# A list of refunds takes time in proportion to the orders.
LIST_PATIENCE_MS = PATIENCE_MS * max(1, ORDERS // 3000)
# One row, because a line offers only seats side by side.
HALL = "zone,row,seats,category\nStalls,A,1..16,Front\n"
MARKUP = "<img src=x onerror=alert(1)>"
# An order, whether the call-off has cancelled its units, its payments, a SKU, and the units and their seats.
Row = tuple[str, str, str, str, int, str]


def as_shop(stage: Stage, path: str, body: object) -> Any:
    return call(stage.url(1) + path, body, credential=key_of(stage, "shop"))


def line(sku: str, quantity: int = 1) -> dict[str, Any]:
    return {"sku": sku, "quantity": quantity}


def sell_batch(stage: Stage, numbers: range) -> dict[int, str]:
    """Every tenth order also has a mug, and every twentieth stays unpaid."""
    ids: dict[int, str] = {}

    def order(number: int) -> dict[str, Any]:
        lines = [line("gala-floor", 2 + number % 2), *([line("mug")] if number % 10 == 0 else [])]
        return {"idempotency_key": "cart", "buyer": f"b{number}", "reference": f"WEB-{number}", "lines": lines}

    def are_placed() -> bool:
        results = as_shop(stage, "/v1/orders/batch", {"orders": [order(number) for number in numbers]})["results"]
        ids.update({number: result["order"]["id"] for number, result in zip(numbers, results, strict=True) if result.get("order")})
        return len(ids) == len(numbers)

    until("the orders", are_placed)
    confirms = [{"id": order, "payment": f"pi_{number}"} for number, order in ids.items() if number % 20 != 7]
    until("the payments", lambda: all("order" in one for one in as_shop(stage, "/v1/orders/confirms", {"confirms": confirms})["results"]))
    return ids


def set_up(stage: Stage) -> None:
    (stage.dir / "hall.csv").write_text(HALL)
    stage.run("sale", "create", "gala", "--title", "Winter gala")
    stage.run("plan", "import", "hall.csv", "--sale", "gala", "--apply")
    stage.run("sku", "create", "gala-floor", "--sale", "gala", "--title", "Floor", "--stock", 3 * ORDERS, "--hold-ttl-ms", "1h")
    stage.run("sku", "create", "mug", "--stock", ORDERS, "--hold-ttl-ms", "1h")
    ids = {n: id for first in range(0, ORDERS, BATCH) for n, id in sell_batch(stage, range(first, min(first + BATCH, ORDERS))).items()}
    for number in range(0, min(ORDERS, 1000), 100):
        as_shop(stage, f"/v1/orders/{ids[number + 1]}/cancel", {})
        as_shop(stage, f"/v1/orders/{ids[number + 2]}/cancel", {"lines": [line("gala-floor")]})
        for old, sku in ((number + 3, "gala-floor"), (number + 4, "mug")):
            new = as_shop(stage, "/v1/orders", {"buyer": f"b{old}", "lines": [line(sku)], "replaces": ids[old], "confirm": True})
            as_shop(stage, f"/v1/orders/{new['id']}/confirm", {"payment": f"more_{old}"})
    as_shop(stage, "/v1/orders", {"buyer": "seated", "reference": MARKUP, "lines": [line("gala-Front", 2)], "confirm": True})
    stage.run("line", "set", "gala", "--max-quantity", 16)
    stage.run("line", "join", "gala", "--buyer", "patient", "--choice", "gala-Front", "--quantity", 15)
    stage.kill(3)
    until("a leader", lambda: stage.call("GET", "/v1/cluster")["leader"] in (1, 2) and stage.call("GET", "/v1/skus/gala/audit"))


def sold(stage: Stage) -> int:
    return int(stage.call("GET", "/v1/skus/gala/audit")["confirmed"])


def tab(stage: Stage, node: int) -> Page:
    page = console(stage, "sales/gala/call-off", key_of(stage, "merchant"), node)
    page.set_default_timeout(LIST_PATIENCE_MS)
    return page


def command(stage: Stage, *words: str) -> subprocess.Popen[str]:
    """In the merchant's terminal, which tries the dead node first."""
    admins = ",".join(stage.url(node, "admin") for node in (3, 2, 1))
    env = stage.environment() | {"HOLDFAST_KEY": key_of(stage, "merchant"), "HOLDFAST_ADMIN": admins}
    return subprocess.Popen([stage.program, "sku", "call-off", "gala", *words], cwd=stage.dir, env=env, stdout=subprocess.PIPE, text=True)


def await_sold(stage: Stage, most: int, pause: Callable[[float], None]) -> None:
    """Waits for as long as cancels go on."""
    left = sold(stage)
    while left > most:
        until("a cancel", partial(lambda before: sold(stage) < before, left), pause)
        left = sold(stage)
        pause(0.05)


def events(stage: Stage) -> Iterator[Any]:
    stage.run("sku", "adjust", "mug", "--delta", 1, "--reason", "the end")
    with closing(HTTPConnection(stage.address(2, "admin"), timeout=PATIENCE_SECONDS)) as connection:
        connection.request("GET", "/v1/events?from=0", headers={"Authorization": f"Bearer {stage.operator_key}"})
        for event in (json.loads(text[5:]) for text in connection.getresponse() if text.startswith(b"data:")):
            if event.get("reason") == "the end":
                return
            yield event
    raise EOFError("the feed has ended")


def counted_from_the_feed(stage: Stage, first_index: int) -> Counter[Row]:
    """Cancels after `first_index` belong to the call-off."""
    orders: dict[str, Any] = {}
    rows: Counter[Row] = Counter()

    def payments(order: Any) -> list[str]:
        return [*filter(None, [order.get("payment")]), *(payments(orders[order["replaces"]]) if "replaces" in order else [])]

    for event in (event for event in events(stage) if "order" in event):
        order = orders[event["order"]["id"]] = orders.get(event["order"]["id"], {}) | event["order"]
        is_part = event["type"] == "order-reduced" and order["status"] == "confirmed"
        is_whole = event["type"] == "order-cancelled" and "replaced_by" not in order
        lines = event["returned"] if is_part else order["lines"] if is_whole else []
        if any(line["sku"] != "mug" for line in lines):
            first = (order["id"], "yes" if event["index"] > first_index else "no", " ".join(payments(order)))
            rows.update((*first, line["sku"], line["quantity"], ", ".join(line.get("seats", []))) for line in lines)
    return rows


def a_call_off_outlasts_its_page_and_has_one_list(stage: Stage) -> None:
    audit, began = stage.call("GET", "/v1/skus/gala/audit"), time.monotonic()
    units, paid = audit["confirmed"], ORDERS - len(range(7, ORDERS, 20))

    first = tab(stage, 1)
    says(first, "Call it off")
    stage.look(first, "call-off-before")
    act(first, "Call it off")
    stage.look(first, "call-off-question")
    confirm_call_off(first, "gala")
    until("the call-off", lambda: stage.call("GET", "/v1/skus/gala/call-off")["state"] in ("running", "done"), serving(first))
    first.close()
    await_sold(stage, 0, time.sleep)

    second, third = tab(stage, 2), tab(stage, 1)
    # Of each hundred of the first thousand, one order was cancelled before, and one was changed to a mug.
    due = paid + 1 - 2 * len(range(0, min(ORDERS, 1000), 100))
    for page in (third, second):
        says(page, "The sale is called off")
        says(page, f"{due:,} refunds of the call-off")
    expect(third.locator("img[src=x]")).to_have_count(0)
    stage.look(third, "call-off-done")

    terminal = command(stage, "--apply", "--out", "refunds.csv")
    said = terminal.communicate()[0]
    assert terminal.returncode == 0 and f"gala is called off. Your shop has {due} refunds to make." in said, said
    text = (stage.dir / "refunds.csv").read_bytes().decode()
    assert downloaded(second, "Download the refunds") == text == downloaded(third, "Download the refunds")
    rows = csv.DictReader(io.StringIO(text[1:], newline=""))
    listed = Counter((row["order"], row["in_call_off"], row["payments"], row["sku"], int(row["units"]), row["seats"]) for row in rows)
    counted = counted_from_the_feed(stage, audit["index"])
    assert listed == counted, (listed - counted, counted - listed)
    assert sum(row[4] for row in listed.elements() if row[1] == "yes") == units
    print(f"{ORDERS} orders, {due} refunds of {units} units, {listed.total() - due} earlier ones, {time.monotonic() - began:.0f} s")


def reopening_does_what_it_warns_of(stage: Stage) -> None:
    stage.call("POST", "/v1/skus/gala/close")
    page = console(stage, "sales/gala", key_of(stage, "merchant"))
    act(page, "Reopen sale: gala")
    says(page, "Returned units go on public sale. The queue has 1 waiting buyer, who will get offers.")
    stage.look(page, "call-off-reopen")
    assert stage.call("GET", "/v1/skus/gala")["held"] == 0
    act(page, "Reopen the sale")
    until("the offer", lambda: stage.call("GET", "/v1/skus/gala")["held"] == 15, serving(page))
    page = console(stage, "sales/gala/call-off", key_of(stage, "merchant"))
    act(page, "List earlier refunds")
    says(page, "of the call-off")


def festival(stage: Stage, sale: str) -> None:
    """Its early birds are retired, Friday was played, and Sunday is on sale. Each has one buyer of its name."""
    stage.run("sale", "create", sale)
    for name in ("early", "friday", "sunday"):
        stage.run("sku", "create", f"{sale}-{name}", "--sale", sale, "--stock", 9)
        as_shop(stage, "/v1/orders", {"buyer": name, "lines": [line(f"{sale}-{name}", 2)], "confirm": True})
    stage.run("sku", "close", f"{sale}-early")
    stage.run("sku", "retire", f"{sale}-early", "--apply")
    stage.run("sku", "set", f"{sale}-friday", "--closes-at", "2020-01-01T00:00:00Z")


def refunded(stage: Stage, sale: str) -> list[str]:
    return sorted(refund["buyer"] for refund in stage.call("GET", f"/v1/skus/{sale}/refunds")["refunds"] if refund["in_call_off"])


def the_merchant_chooses_for_items_that_are_retired_or_over(stage: Stage) -> None:
    festival(stage, "fest")
    page = console(stage, "sales/fest/call-off", key_of(stage, "merchant"))
    rows = page.get_by_role("table", name="Who gets money back").locator("tbody tr")
    expect(rows).to_contain_text(["retired2you choose", "over since", "on sale2get a refund"])
    stage.look(page, "call-off-items")
    act(page, "Call it off")
    confirm_call_off(page, "fest")
    says(page, "Choose whether its buyers get their money back")
    stage.look(page, "call-off-choice")
    assert "halt" not in stage.call("GET", "/v1/skus/fest")
    field(page, "fest-early").select_option("refund")
    field(page, "fest-friday").select_option("spare")
    confirm_call_off(page, "fest")
    says(page, "2 refunds of the call-off")
    says(page, "Items that stay sold")
    stage.look(page, "call-off-kept")
    assert refunded(stage, "fest") == ["early", "sunday"]

    act(page, "Refund some of them")
    field(page, "fest-friday").select_option("refund")
    confirm_call_off(page, "fest")
    says(page, "3 refunds of the call-off")


def a_retired_item_shares_no_closing_time(stage: Stage) -> None:
    festival(stage, "nights")
    stage.run("sku", "set", "nights-sunday", "--closes-at", "2020-01-01T00:00:00Z")
    page = console(stage, "sales/nights/call-off", key_of(stage, "merchant"))
    expect(page.get_by_role("table", name="Who gets money back").locator("tbody tr")).to_contain_text(["you choose"] * 3)
    act(page, "Call it off")
    for name, fate in (("early", "spare"), ("friday", "spare"), ("sunday", "refund")):
        field(page, f"nights-{name}").select_option(fate)
    confirm_call_off(page, "nights")
    says(page, "1 refund of the call-off")
    assert refunded(stage, "nights") == ["sunday"]


def a_terminal_asks_for_each_of_them(stage: Stage) -> None:
    festival(stage, "fair")
    env = stage.environment() | {"HOLDFAST_KEY": key_of(stage, "merchant")}
    for answers, code, buyers in ((b"yes\n\n", 1, []), (b"yes\nno\n", 0, ["early", "sunday"])):
        keyboard, terminal = os.openpty()
        os.write(keyboard, answers)
        words = [str(stage.program), "sale", "call-off", "fair", "--apply"]
        done = subprocess.run(words, env=env, stdin=terminal, stderr=terminal, stdout=subprocess.PIPE, timeout=60, check=False)
        assert (done.returncode, refunded(stage, "fair")) == (code, buyers), os.read(keyboard, 9999)
        os.close(keyboard)
        os.close(terminal)


def a_call_off_that_waits_or_is_stuck_says_so_and_has_a_way_out(stage: Stage) -> None:
    stage.run("sku", "create", "play", "--stock", 9)
    mixed = as_shop(stage, "/v1/orders", {"buyer": "gone", "lines": [line("play"), line("mug")], "confirm": True})["id"]
    as_shop(stage, "/v1/orders", {"buyer": "ann", "lines": [line("play")], "confirm": True})
    # A buyer can be erased only when her idempotency keys are forgotten.
    stage.operator_key = stage.run("key", "create", "ops", "--role", "operator")
    for node in NODES:
        with suppress(ProcessLookupError):
            stage.kill(node)
        run("flock", stage.data / f"node-{node}/lock", "true")
    stage.revive(*NODES, clock_offset_ms=2 * 86_400_000)

    def is_erased() -> bool:
        with suppress(RuntimeError):
            return bool(stage.run("buyer", "erase", "gone", "--apply"))
        return False

    until("the erasure", is_erased)
    stage.call("POST", "/v1/skus/play/call-off")
    page = console(stage, "sales/play", key_of(stage, "merchant"))
    expect(page.locator(".heading .chip")).to_have_text("called off, not finished")
    follow(page, "Decide")
    says(page, "nobody has said what happens to its paid orders")
    stage.look(page, "call-off-undecided")
    act(page, "Keep the remaining orders", "Keep the orders")
    expect(page.locator(".heading .chip")).to_have_text("called off")
    assert refunded(stage, "play") == []

    act(page, "Refund some of them")
    field(page, "play").select_option("refund")
    confirm_call_off(page, "play")
    says(page, "The call-off is stuck")
    says(page, mixed)
    stage.look(page, "call-off-stuck")
    act(page, "Try again")
    tick(page, "Cancel the remaining orders whole")
    confirm_call_off(page, "play")
    says(page, "2 refunds of the call-off")


def one_item_is_called_off_and_a_later_payment_is_listed(stage: Stage) -> None:
    stage.run("sale", "create", "tour")
    for name in ("leeds", "york"):
        stage.run("sku", "create", name, "--sale", "tour", "--stock", 9, "--hold-ttl-ms", "1h")
    hold = as_shop(stage, "/v1/orders", {"buyer": "slow", "lines": [line("york")]})["id"]
    page = console(stage, "sales/york/call-off", key_of(stage, "merchant"))
    act(page, "Call it off")
    says(page, "The item will be withdrawn, and the rest of its sale goes on.")
    confirm_call_off(page, "york", "item")
    says(page, "The item is called off")
    assert stage.call("GET", "/v1/skus/leeds")["state"] == "open"
    assert http("POST", f"{stage.url(1)}/v1/orders/{hold}/confirm", {"payment": "pi_slow"}, key_of(stage, "shop")).status == 409
    says(page, "1 payment after the call-off")
    says(page, "pi_slow")
    stage.look(page, "call-off-later-payment")


if __name__ == "__main__":
    with staged(__doc__) as running:
        expect.set_options(timeout=LIST_PATIENCE_MS)
        running.ask_for_keys()
        set_up(running)
        running.play(a_call_off_outlasts_its_page_and_has_one_list, reopening_does_what_it_warns_of)
        running.play(
            the_merchant_chooses_for_items_that_are_retired_or_over,
            a_retired_item_shares_no_closing_time,
            a_terminal_asks_for_each_of_them,
            one_item_is_called_off_and_a_later_payment_is_listed,
            a_call_off_that_waits_or_is_stuck_says_so_and_has_a_way_out,
        )
