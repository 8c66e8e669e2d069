#!/usr/bin/env python3
"""A merchant sets all phases of a tour up on one screen of the console, and checks a presale's draw after it has ended."""

import csv
import io
from typing import Any

from harness import until
from office import act, console, downloaded, enter, follow, says, tick
from playwright.sync_api import expect
from shopping import after, patch, sell_sizes
from stage import Stage, staged

OPENING = "2040-03-10T10:00:00Z"


def board(stage: Stage, sale: str, presale: str = "") -> Any:
    return stage.call("GET", f"/v1/skus/{sale}/line" + (f"?presale={presale}" if presale else ""))


def two_presales_the_public_sale_and_a_waiting_list(stage: Stage) -> None:
    sell_sizes(stage, "tour", {"Floor": 50, "Tier": 50}, opens_at=OPENING)
    page = console(stage, "sales/tour/presales", stage.operator_key)
    act(page, "Add a presale")
    enter(page, {"Name": "fans", "Time zone": "UTC", "Begins": "2040-03-01T10:00", "Ends": "2040-03-02T10:00"})
    tick(page, "Only some")
    act(page, "Save the presale")
    says(page, "Tick at least one item.")
    tick(page, "Runner 90, Floor")
    stage.look(page, "phases-presale")
    act(page, "Save the presale")
    expect(page.locator("[data-key=fans]")).to_contain_text("Runner 90, Floor")
    act(page, "Add a presale")
    enter(page, {"Name": "bank", "Begins": "2040-03-03T10:00"})
    act(page, "Save the presale")
    expect(page.locator("[data-key=bank]")).to_contain_text("without a queue")

    act(page, "Set up a queue or raffle: fans")
    tick(page, "A raffle")
    tick(page, "Holdfast itself")
    enter(page, {"Joining begins": "2040-03-01T09:00", "Joining ends": "2040-03-02T10:00"})
    act(page, "Set it up")
    says(page, "Joining must end before the presale closes.")
    enter(page, {"Joining ends": "2040-03-01T10:00"})
    stage.look(page, "phases-raffle")
    act(page, "Set it up")
    expect(page.locator("[data-key=fans]")).to_contain_text("by a raffle")

    act(page, "Set up a queue or raffle: public sale")
    expect(page.locator("dialog .notice")).to_have_text(["The presale bank has no queue of its own. Its units go to the first who order."])
    enter(page, {"Joining begins": "2040-03-10T09:00", "Best available": "tour-Tier\ntour-Floor"})
    act(page, "Set it up", "Add a waiting list")
    enter(page, {"An offer waits, in minutes": "30"})
    act(page, "Save the waiting list")
    expect(page.locator("[data-key='waiting list']")).to_contain_text("30 minutes")
    # Each form keeps the terms of the other.
    act(page, "Change the queue: public sale")
    enter(page, {"Most offers a second": "20"})
    act(page, "Save")
    says(page, "The queue is saved.")
    expect(page.locator("#phases")).to_contain_text("The presale bank has no queue of its own.")
    expect(page.locator("#phases h2")).to_have_text(["Presale fans", "Presale bank", "Public sale", "Waiting list"])
    stage.look(page, "phases")

    fans, public = board(stage, "tour", "fans"), board(stage, "tour")
    assert (fans["joins_at"], fans["draw"]["draw_at"]) == ("2040-03-01T09:00:00.000Z", "2040-03-01T10:00:00.000Z"), fans
    assert [choice["sku"] for choice in fans["choices"]] == ["tour-Floor"], fans
    assert (public["per_second"], public["ranking"]) == (20, ["tour-Tier", "tour-Floor"]), public
    assert (public["waiting_list"], public["presales_without_line"]) == ({"offer_ttl_ms": 1_800_000}, ["bank"]), public

    act(page, "Remove: fans", "Remove the presale")
    says(page, "The presale has a queue.")
    act(page, "Back", "Edit: fans")
    tick(page, "All items")
    act(page, "Save the presale")
    expect(page.locator("[data-key=fans]")).not_to_contain_text("Sells only")


def the_raffle_of_a_presale_is_drawn_and_checked_after_its_end(stage: Stage) -> None:
    presale = {"name": "fans", "opens_at": after(-60)}
    sell_sizes(stage, "gig", {"Floor": 1}, opens_at=OPENING, presales=[presale])
    stage.run("line", "set", "gig", "--presale", "fans", "--draw-at", after(8), "--beacon", "the lottery")
    for buyer in ("ann", "bob"):
        stage.call("POST", "/v1/skus/gig/line", {"buyer": buyer, "choices": ["gig-Floor"], "presale": "fans"})
    page = console(stage, "sales/gig/presales", stage.operator_key)
    expect(page.locator("[data-key=fans] .chip")).to_have_text("the raffle needs its number")
    follow(page, "Show the raffle: fans")
    enter(page, {"The public number": "4 8 15"})
    act(page, "Check and draw", "Draw")
    expect(page.locator("#served b")).to_have_text("1")

    patch(stage, "gig", presales=[{**presale, "closes_at": after(1)}])
    until("the end of the presale", lambda: board(stage, "gig", "fans")["state"] == "closed")
    says(page, "Its queue serves nobody any more.")
    stage.look(page, "phases-ended")
    rows = csv.DictReader(io.StringIO(downloaded(page, "Export the buyers").removeprefix("\ufeff")))
    assert sorted(row["buyer"] for row in rows) == ["ann", "bob"]
    assert "verified" in stage.run(*page.locator("dd code").inner_text().split()[1:])


if __name__ == "__main__":
    with staged(__doc__) as running:
        running.ask_for_keys()
        running.play(two_presales_the_public_sale_and_a_waiting_list, the_raffle_of_a_presale_is_drawn_and_checked_after_its_end)
