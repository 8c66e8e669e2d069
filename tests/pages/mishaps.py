#!/usr/bin/env python3
"""With a node down, a merchant pauses, postpones, calls off and removes buyers. Buyers watch. Needs chromium, nginx and axe-core."""

from datetime import datetime, timedelta

import office
from devices import SHOP, add, device, never_says, pick
from harness import until
from office import act, downloaded, enter, field, follow, lose_the_answer, stop, tick
from playwright.sync_api import Page, Route, expect
from shopping import choose, details_say, join, orders, says, sell, sell_sizes, set_up_shop, start_nginx
from stage import Stage, staged
from trade import buy, merchant, refusal


def reads(page: Page, state: str) -> None:
    expect(page.locator(".heading .chip")).to_have_text(state)


def give_list(page: Page, content: bytes) -> None:
    field(page, "Or choose a file").set_input_files({"name": "bots.csv", "mimeType": "text/csv", "buffer": content})


def waiting(stage: Stage, sku: str) -> list[str]:
    places = stage.call("GET", f"/v1/skus/{sku}/line/places")["places"]
    return [place["buyer"] for place in places if place["status"] == "waiting"]


def a_pause_stops_the_time_of_a_hold(stage: Stage) -> None:
    url = sell(stage, "tee", hold_ttl_ms=600_000, closes_at="2040-01-01T00:00:00Z")
    ann, bob, page = device(stage, url, "ann"), device(stage, url, "bob"), merchant(stage, "sales/tee")
    choose(ann, "Hold for me")
    says(ann, "Pay before the time runs out.")
    act(page, "Stop sale: tee", "Close…")
    office.says(page, "pause it instead: then nobody loses a hold or an offer")
    act(page, "Back", "Pause…")
    office.says(page, "It still closes Sun 1 Jan 2040")
    stage.look(page, "pause-question")
    act(page, "Pause the sale")
    reads(page, "paused")
    expect(page.get_by_role("button", name="Resume sale: tee")).to_be_focused()
    assert buy(stage, "cy", "tee").body["rule"] == "paused"
    stage.look(page, "pause-sale")

    says(ann, "its time stands still. You can still pay.")
    says(bob, "The sale is paused")
    expect(bob.get_by_role("button")).to_have_count(0)
    stage.look(ann, "pause-hold")
    stage.look(bob, "pause-visitor")
    time_left = ann.inner_text("#timer")
    for _ in range(2):
        with ann.expect_response("**/v1/orders/*"):
            pass
    assert time_left and ann.inner_text("#timer") == time_left
    for language, words in (("de", "die Zeit steht still"), ("zh", "倒计时已停止")):
        ann.goto(f"{url}&lang={language}")
        says(ann, words)
    ann.goto(url)

    office.visit(page, "orders", orders(stage, "tee")[0]["id"])
    office.says(page, "Its sale is paused. It does not expire, and can be paid.")
    stage.look(page, "pause-order")
    office.visit(page, "sales")
    expect(page.locator("[data-key=tee] .chip")).to_have_text("paused")
    stage.look(page, "pause-list")
    follow(page, "Tour shirt, M")
    stop(page, "tee", "Close", "Other ways to stop")
    reads(page, "paused and closed")
    office.visit(page, "sales")
    expect(page.locator("[data-key=tee] .chip")).to_have_text("paused and closed")
    act(page, "Resume sale: tee")
    office.says(page, "it sells again only when you reopen it")
    act(page, "Resume the sale", "Reopen sale: tee", "Reopen the sale")
    says(bob, "On sale now")
    says(ann, "Pay before the time runs out.")
    expect(ann.locator("#timer")).not_to_have_text(time_left)
    # The pause has moved the deadline, and is no extension.
    expect(ann.get_by_role("button", name="I need more time")).to_be_visible()


def a_paused_line_keeps_its_offer_and_its_places(stage: Stage) -> None:
    url = sell_sizes(stage, "drop", {"42": 1})
    stage.run("line", "set", "drop")
    ann, bob, cy = (device(stage, url, name) for name in ("ann", "bob", "cy"))
    for buyer, state in ((ann, "Your turn has come."), (bob, "You are in the queue")):
        choose(buyer, "Join the queue")
        says(buyer, state)
    page = merchant(stage, "sales/drop/line")
    act(page, "End the queue")
    office.says(page, "You can pause or postpone the sale, or remove single buyers instead.")
    act(page, "Back")
    stop(page, "drop", "Pause")
    office.says(page, "It has been paused since")
    says(ann, "Your turn has come. The sale is paused.")
    says(bob, "You keep your place. Keep this page open")
    says(cy, "The sale is paused, but you can join.")
    stage.look(bob, "pause-place")
    stage.look(cy, "pause-join")
    office.visit(page, "sales", "drop-42")
    reads(page, "its sale is paused")
    stage.look(page, "pause-item")
    ann.route("**/pay?*", lambda route: route.fulfill(body="checkout"))
    choose(ann, "Pay now")
    ann.wait_for_url("**/pay?order=*")


def resuming_offers_to_move_a_closing_time_that_has_passed(stage: Stage) -> None:
    sell(stage, "brief")
    since = datetime.fromisoformat(stage.call("POST", "/v1/skus/brief/pause")["halt"]["since"])
    stage.run("sku", "set", "brief", "--closes-at", (since + timedelta(seconds=1)).isoformat(timespec="milliseconds"))
    until("the closing time", lambda: stage.call("GET", "/v1/skus/brief").get("overrun"))
    earliest = stage.call("GET", "/v1/skus/brief")["overrun"][0]["after"]
    page = merchant(stage, "sales/brief")
    act(page, "Resume sale: brief")
    page.get_by_role("checkbox", name="the time of the pause back").check()
    stage.look(page, "pause-overrun")
    act(page, "Resume the sale")
    office.says(page, "has ended.")
    assert stage.call("GET", "/v1/skus/brief")["closes_at"] >= earliest


def resuming_names_an_opening_that_was_postponed(stage: Stage) -> None:
    sell(stage, "moved", opens_at="2040-03-10T11:00:00Z")
    stage.call("POST", "/v1/skus/moved/pause")
    stage.call("POST", "/v1/skus/moved/postpone", {"opens_at": "2040-04-10T11:00:00Z"})
    page = merchant(stage, "sales/moved")
    act(page, "Resume sale: moved")
    expect(page.get_by_role("dialog")).to_contain_text("It opens Tue 10 Apr 2040")


def stopped_items_are_named_for_what_they_are(stage: Stage) -> None:
    url = sell_sizes(stage, "tour", {"1": 5, "2": 5}, per_buyer_limit=4)
    ann = device(stage, url, "ann")
    add(ann, "1")
    choose(ann, "Hold for me")
    says(ann, "It is yours, for now")
    stage.call("POST", "/v1/skus/tour-1/call-off")
    stage.call("POST", "/v1/skus/tour-2/pause")
    says(ann, "Your order can no longer be paid")
    says(ann, "Called off: “1”.")
    expect(ann.get_by_role("button")).to_have_text(["Give back 1 item"])
    stage.look(ann, "off-one-item")
    says(device(stage, url, "bob"), "The sale is paused")
    page = merchant(stage, "sales/tour")
    expect(page.locator("#sales .chip")).to_have_text(["called off", "paused"])
    office.says(page, "all items with units left are stopped")
    stage.look(page, "pause-items")
    act(page, "Resume item: tour-2", "Resume the sale")
    expect(page.locator("#left")).to_contain_text("in called-off items")


def a_sale_is_postponed_as_its_preview_says(stage: Stage) -> None:
    presale = {"name": "fans", "opens_at": "2040-03-01T09:00:00Z", "closes_at": "2040-03-02T09:00:00Z"}
    url = sell_sizes(stage, "gig", {"1": 5, "2": 5}, opens_at="2040-03-10T11:00:00Z", closes_at="2040-03-20T11:00:00Z", presales=[presale])
    stage.run("line", "set", "gig", "--draw-at", "2040-03-09T11:00:00Z")
    ann = device(stage, url, "ann")
    pick(ann, "1")
    choose(ann, "Join the raffle")
    says(ann, "Come back by Mar 10, 2040")
    page = merchant(stage, "sales/gig/settings")
    enter(page, {"Time zone": "Europe/Berlin", "Opens": "2040-03-12T12:00"})
    act(page, "Stop sale: gig", "Postpone…")
    enter(page, {"New opening": "2040-03-10T11:59"})
    act(page, "Postpone the sale")
    office.says(page, "Choose a time after the present opening, Sat 10 Mar 2040, 12:00 UTC+1.")
    # The clocks change between the new opening and the new closing.
    enter(page, {"New opening": "2040-03-17T12:00"})
    expect(page.locator("#moved dd")).to_contain_text(
        [
            "Sat 17 Mar 2040, 12:00 UTC+1",
            "Tue 27 Mar 2040, 13:00 UTC+2",
            "fans: Thu 8 Mar 2040, 10:00 UTC+1 to Fri 9 Mar 2040, 10:00 UTC+1",
            "It keeps its time: Fri 9 Mar 2040, 12:00 UTC+1.",
        ]
    )
    stage.look(page, "postpone-question")
    page.route("**/postpone", lose_the_answer, times=1)
    act(page, "Postpone the sale")
    office.says(page, "may or may not")
    act(page, "Postpone the sale")
    office.says(page, "is postponed until Sat 17 Mar 2040")
    sale = stage.call("GET", "/v1/skus/gig")
    times = [sale["opens_at"], sale["closes_at"], sale["presales"][0]["opens_at"], sale["presales"][0]["closes_at"]]
    assert [time[5:16] for time in times] == ["03-17T11:00", "03-27T11:00", "03-08T09:00", "03-09T09:00"], times
    for text in ("You are in the raffle", "Come back by Mar 17, 2040", "The shop has postponed the sale."):
        says(ann, text)
    stage.look(ann, "postpone-place")

    stage.call("POST", "/v1/skus", {"sku": "late", "stock": 1, "opens_at": "2040-03-10T11:00:00Z", "presales": [{**presale, "closes_at": None}]})
    stage.run("line", "set", "late")
    stage.call("POST", "/v1/skus/late/line", {"buyer": "ann"})
    office.visit(page, "sales", "late", "settings")
    office.heads(page, "late")
    enter(page, {"Opens": "2040-03-12T12:00"})
    act(page, "Save")
    office.says(page, "press “Stop sale”, and choose “Postpone”. Every place stays.")


def a_hundred_thousand_names_are_removed_and_one_is_let_back_in(stage: Stage) -> None:
    url = sell_sizes(stage, "raffle", {"1": 2})
    stage.run("line", "set", "raffle", "--draw-at", "2040-01-01T00:00:00Z")
    for buyer in ("bot-0", "+4930,1", "cy", "bot-99997"):
        join(stage, "raffle", buyer, "1")
    ann = device(stage, url, "ann")
    choose(ann, "Join the raffle")
    says(ann, "You are in the raffle")
    page = merchant(stage, "sales/raffle/line")
    follow(page, "Remove buyers")
    names = [f"bot-{number}" for number in range(99_998)] + ["ann", "'+4930,1"]
    table = "\r\n".join(['"place";"buyer"', *(f'"1";"{name}"' for name in [*names, "ann"])])
    for content, problem in [
        (b"ann\nJo Doe", "Line 2 has “Jo Doe”"),
        (b"PK\x03\x04", "This is a workbook"),
        (f"{table}\n1;more".encode(), "at most 100,000 buyers"),
    ]:
        give_list(page, content)
        act(page, "Show the preview")
        office.says(page, problem)
    give_list(page, table.encode("utf-16"))
    act(page, "Show the preview")
    office.says(page, "Will be removed for good: 4\n\nbot-0, bot-99997, ann and 1 more")
    office.says(page, "Never in this queue, and free to join it: 99,996")
    assert len(waiting(stage, "raffle")) == 5
    stage.look(page, "removal-preview")

    def break_off(route: Route) -> None:
        route.abort() if "bot-3000" in (route.request.post_data or "") else route.fallback()

    act(page, "Remove 4 buyers")
    office.says(page, "If you take it back before joining ends")
    stage.look(page, "removal-question")
    page.route("**/removals", break_off)
    act(page, "Remove them for good")
    office.says(page, "Done: 3,000 of 100,000 buyers.")
    office.says(page, "It broke off after 3,000 of 100,000 buyers.")
    stage.look(page, "removal-broken")
    assert len(waiting(stage, "raffle")) == 4
    page.unroute("**/removals")
    act(page, "Continue")
    office.says(page, "Removed for good: 4")
    assert waiting(stage, "raffle") == ["cy"]
    assert downloaded(page, "Save the names: Removed for good").split() == ["bot-0", "bot-99997", "ann", "+4930,1"]
    stage.look(page, "removal-done")
    says(ann, "You were removed from the queue")
    expect(ann.get_by_role("button")).to_have_count(0)
    stage.look(ann, "removal-buyer")

    tick(page, "Take a removal back")
    enter(page, {"Buyers": "ann\n\ncy"})
    act(page, "Show the preview")
    office.says(page, "Not removed: 1")
    act(page, "Let 1 buyer back in", "Let them back in")
    office.says(page, "Back in place: 1")
    says(ann, "You are in the raffle")
    follow(page, "Show the queue")
    expect(page.locator("#removed")).to_have_text("3 were removed")


def a_group_of_bots_is_removed_and_the_others_get_a_notice(stage: Stage) -> None:
    url, farm = sell(stage, "raid", stock=1), "<i>&" + "f" * 60
    stage.run("line", "set", "raid")
    for buyer, tag in (("bot-1", farm), ("bot-2", farm), ("cy", "home")):
        stage.run("line", "join", "raid", "--buyer", buyer, "--tag", tag)
    ann = device(stage, url, "ann", line_tag="office")
    choose(ann, "Join the queue")
    details_say(ann, "Receipt 3-")
    page = merchant(stage, "sales/raid/line")
    follow(page, "Remove buyers")
    expect(page.locator("#groups tbody th")).to_have_text([farm, "home", "office"])
    act(page, f"Preview removal: {farm}")
    office.says(page, "Will be kept from joining again. Their orders stay unless you cancel them: 1")
    stage.look(page, "group-preview")
    act(page, "Remove 2 buyers", "Remove them for good")
    expect(page.locator("#groups tbody th")).to_have_text(["home", "office"])
    assert waiting(stage, "raid") == ["cy", "ann"]
    act(page, "Take this back", "Let 2 buyers back in", "Let them back in")
    expect(page.locator("#groups tbody th")).to_have_text([farm, "home", "office"])

    follow(page, "Show the queue")
    act(page, "Post a notice")
    enter(page, {"Notice": "We have removed <b>bots</b>.\nYou keep your place."})
    stage.look(page, "notice-question")
    act(page, "Post it")
    says(ann, "We have removed <b>bots</b>. You keep your place.")
    office.says(page, "We have removed <b>bots</b>. You keep your place.")
    stage.look(page, "notice-posted")
    act(page, "Clear the notice", "Clear it")
    office.says(page, "There is no notice.")


def a_removed_buyer_is_told_that_she_cannot_join_again(stage: Stage) -> None:
    url = sell(stage, "list", stock=0)
    stage.run("line", "set", "list")
    ann = device(stage, url, "ann")
    choose(ann, "Join the queue")
    details_say(ann, "Receipt 0-")
    stage.call("POST", "/v1/skus/list/line/removals", {"buyers": ["ann"]})
    choose(ann, "Ask to join again")
    says(ann, "The shop does not let you join this queue again.")
    stage.look(ann, "removal-refused")


def a_called_off_show_invites_nobody(stage: Stage) -> None:
    url = sell(stage, "show", stock=2, title="Hamlet")
    ann, bob = device(stage, url, "ann"), device(stage, url, "bob")
    for buyer in (ann, bob):
        choose(buyer, "Hold for me")
        says(buyer, "It is yours, for now")
    ids = {order["buyer"]: order["id"] for order in orders(stage, "show")}
    stage.run("order", "confirm", ids["ann"])
    stage.run("line", "set", "show", "--any-name")
    cy, di = device(stage, url, "cy"), device(stage, url, "di")
    choose(cy, "Join the queue")
    details_say(cy, "Receipt 0-")
    stage.call("POST", "/v1/skus/show/call-off")
    for name, buyer in (("paid", ann), ("hold", bob), ("place", cy), ("visitor", di)):
        says(buyer, "The sale is called off")
        never_says(buyer, "for now")
        expect(buyer.get_by_role("button")).to_have_count(0)
        (says if buyer in (ann, bob) else never_says)(buyer, "ask the shop about your refund")
        stage.look(buyer, f"off-{name}")
    stage.run("order", "cancel", ids["ann"])
    says(ann, "Your order was cancelled.")
    for language, words in (("de", "Der Verkauf ist abgesagt"), ("zh", "发售已取消")):
        di.goto(f"{url}&lang={language}")
        says(di, words)
    assert refusal(buy(stage, "di", "show")) == "closed"

    page = merchant(stage, "sales/show/line")
    reads(page, "called off")
    office.says(page, "Nobody can order, join a queue or pay a hold.")
    office.says(page, "Nobody is served now.")
    expect(page.locator(".heading button")).to_have_text(["Reopen sale"])
    stage.look(page, "off-sale")
    office.visit(page, "orders", ids["bob"])
    office.says(page, "Its sale is called off, so it cannot be paid.")
    act(page, "Cancel the order")
    office.says(page, "The units go back into the stock")
    expect(page.locator("#effect")).not_to_contain_text("offers")


if __name__ == "__main__":
    with staged(__doc__) as running:
        running.ask_for_keys()
        set_up_shop(running, **SHOP)
        start_nginx(running)
        running.kill(3)
        until("a leader", lambda: running.call("POST", "/v1/plans", {"rows": [{"name": "A", "seats": ["1"]}]}))
        running.play(
            a_pause_stops_the_time_of_a_hold,
            a_paused_line_keeps_its_offer_and_its_places,
            resuming_offers_to_move_a_closing_time_that_has_passed,
            resuming_names_an_opening_that_was_postponed,
            stopped_items_are_named_for_what_they_are,
            a_sale_is_postponed_as_its_preview_says,
            a_hundred_thousand_names_are_removed_and_one_is_let_back_in,
            a_group_of_bots_is_removed_and_the_others_get_a_notice,
            a_removed_buyer_is_told_that_she_cannot_join_again,
            a_called_off_show_invites_nobody,
        )
