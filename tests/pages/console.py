#!/usr/bin/env python3
"""An operator at the console, by keyboard, while nodes are killed. Needs chromium, axe-core and `pip install playwright`."""

import json
import random
import re
import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from datetime import UTC, datetime, timedelta

from harness import http, until
from office import act, console, follow, heads, lose_the_answer, says, sign_in, stop, visit
from playwright.sync_api import expect
from stage import Stage, press, serving, staged

SOME = re.compile("[1-9]")


@contextmanager
def crowd(stage: Stage) -> Iterator[None]:
    """Buyers at all nodes. Most of them pay. They are many and slow, so that the pace depends little on the machine."""
    over = threading.Event()

    def buy() -> None:
        while not over.wait(random.uniform(0.1, 0.7)):
            orders = f"{stage.url(random.randint(1, 3))}/v1/orders"
            # With two units or more in every order, the last one could stay unsold.
            line = {"sku": random.choice(["tee-m", "tee-m", "row-a"]), "quantity": random.randint(1, 7)}
            # One node is killed meanwhile.
            with suppress(OSError):
                answer = http("POST", orders, {"buyer": f"b{random.getrandbits(40)}", "lines": [line]})
                if answer.status == 201 and random.random() < 0.8:
                    http("POST", f"{orders}/{answer.body['id']}/confirm")

    buyers = [threading.Thread(target=buy) for _ in range(48)]
    for buyer in buyers:
        buyer.start()
    try:
        yield
    finally:
        over.set()
        for buyer in buyers:
            buyer.join()


def a_sale_goes_on_while_its_leader_is_killed(stage: Stage) -> None:
    later = (datetime.now(UTC) + timedelta(minutes=30)).isoformat(timespec="seconds")
    stage.call("POST", "/v1/skus", {"sku": "lp-first", "title": "Vinyl, first pressing", "stock": 3000, "opens_at": later})
    stage.call("POST", "/v1/skus", {"sku": "row-a", "title": "Front rows, Saturday", "stock": 2400})
    stage.call("POST", "/v1/skus", {"sku": "tee-m", "title": "Tour shirt, M", "stock": 20000})
    page = stage.page()
    page.goto(stage.url(1, "admin"))
    expect(page.locator("#state")).to_have_text("3 of 3 nodes selling, no alarms")
    heads(page, "Sales")
    expect(page.locator("#accepted b")).to_have_text("0")
    expect(page.locator("[data-key=lp-first] .chip")).to_contain_text("opens in 2")
    follow(page, "Cluster")
    victim = 3 if stage.call("GET", "/v1/cluster")["leader"] == 2 else 2
    act(page, f"Let lead: node {victim}", "Hand over")
    expect(page.locator(f"#nodes [data-key='{victim}'] .chip")).to_have_text("sells and leads")
    with crowd(stage):
        expect(page.locator("#nodes p")).to_have_text([re.compile(r"^[1-9][\d.]* orders")] * 3)
        expect(page.locator("#typical b")).to_have_text(SOME)
        follow(page, "Sales")
        expect(page.locator("#feed")).to_contain_text("× tee-m sold")
        expect(page.locator("[data-key=row-a] .chip")).to_contain_text("all taken", timeout=120_000)
        until("a third to be sold", lambda: stage.call("GET", "/v1/skus/tee-m")["available"] < 13000, serving(page))
        stage.look(page, "console-sales")
        follow(page, "Cluster")
        expect(page.locator("#refused")).to_contain_text("sold out")
        stage.look(page, "console-cluster")
        stage.kill(victim)
        expect(page.locator("#alarms")).to_contain_text(f"node {victim} does not respond")
        expect(page.locator("[data-key=tee-m] .bar")).to_have_attribute("aria-label", re.compile(f" 0 at node {victim}"))
        expect(page.locator("#accepted b")).to_have_text(SOME)
        expect(page.locator("#done")).to_be_empty()
        stage.look(page, "console-alarm")
    follow(page, "Sales")
    expect(page).to_have_title(re.compile(r"^2 of 3 nodes selling, \d alarms? · Sales"))
    act(page, "Stop sale: tee-m", "Close…")
    stage.look(page, "console-stop")
    page.keyboard.press("Enter")
    says(page, "How do you want to stop")
    page.keyboard.press("Escape")
    expect(page.get_by_role("button", name="Stop sale: tee-m")).to_be_focused()
    assert stage.call("GET", "/v1/skus/tee-m")["state"] == "open", "a second Enter must cancel"
    stop(page, "tee-m", "Close")
    expect(page.get_by_role("button", name="Reopen sale: tee-m")).to_be_focused()
    audit = stage.call("GET", "/v1/skus/tee-m/audit")
    left = audit["stock"] - audit["confirmed"] - audit["held"]
    expect(page.locator("[data-key=tee-m] .amount")).to_have_text([f"{units:,}" for units in (audit["confirmed"], audit["held"], left)])
    act(page, "Reopen sale: tee-m", "Reopen the sale")
    stage.revive(victim)
    expect(page.locator("#state")).to_have_text("3 of 3 nodes selling, no alarms")
    follow(page, "Cluster")
    act(page, "Drain: node 3", "Drain the node")
    expect(page.locator("#state")).to_have_text("2 of 3 nodes selling, 1 alarm")
    act(page, "Resume: node 3", "Resume the node")
    expect(page.locator("#state")).to_have_text("3 of 3 nodes selling, no alarms")


def a_hand_over_names_who_was_elected(stage: Stage) -> None:
    page = console(stage, "cluster")
    page.route("**/v1/cluster/leader", lambda route: route.fulfill(json={"leader": 7}))
    press(page.get_by_role("button", name="Let lead").first)
    act(page, "Hand over")
    expect(page.locator("#done")).to_contain_text("Node 7 was elected instead")


def no_node_is_said_to_sell_while_the_disks_or_a_catch_up_stop_orders(stage: Stage) -> None:
    page = console(stage, "cluster")
    overview = page.evaluate("fetch('/v1/overview').then((answer) => answer.json())")
    overview["cluster"]["space"]["orders_stopped"] = True
    page.route("**/v1/overview?*", lambda route: route.fulfill(json=overview))
    expect(page.locator("#state")).to_contain_text("No new orders")
    expect(page.get_by_text("refuses new orders", exact=True)).to_have_count(3)
    overview["cluster"]["catch_up"] = {"next": "run <this>"}
    expect(page.locator("#state")).to_have_text("Catching up after a restore")
    expect(page.locator("#catch-up")).to_contain_text("sells nothing: run <this>")


def rates_are_differences_and_a_restart_makes_no_spike(stage: Stage) -> None:
    def node(id: int, started: int, ms: int, orders: dict[str, int], counts: list[int]) -> object:
        buckets = [{"within_us": bound, "count": count} for bound, count in zip([2000, 4000, None], counts)]
        return {"id": id, "started": started, "uptime_ms": ms, "orders": orders, "commit_buckets": buckets}

    orders = {"accepted": 110, "sold-out": 8, "overloaded": 2, "replayed": 40}
    before = {"nodes": [node(1, 1, 1000, {"accepted": 10}, [5, 5, 5]), node(2, 1, 100, {"accepted": 900}, [9, 9, 9])]}
    after = {"nodes": [node(1, 1, 3000, orders, [5, 105, 105]), node(2, 2, 900, {"accepted": 1}, [1, 1, 1])]}
    sample = console(stage).evaluate("async pair => (await import('/console/cluster/rates.js')).between(...pair)", [before, after])
    assert [sample[name] for name in ("accepted", "refused", "failed", "typical", "slowest")] == [50, 4, 1, 3, 3.98], sample


def a_title_is_text_and_a_repeated_adjustment_counts_once(stage: Stage) -> None:
    title = "<b>Bold</b> & " + "long" * 30
    stage.call("POST", "/v1/skus", {"sku": "Gig / floor?", "title": title, "stock": 10})
    page = console(stage)
    press(page.get_by_role("searchbox"))
    page.keyboard.type("bold")
    expect(page.locator("#sales tbody a")).to_have_text([title])
    page.route("**/adjustments", lose_the_answer, times=1)
    act(page, "Change stock: Gig / floor?")
    says(page, "It has 10 units")
    page.keyboard.type("5")
    page.keyboard.press("Tab")
    page.keyboard.type("Found a box\n")
    says(page, "may or may not")
    stage.look(page, "console-stock")
    not_now = {"type": "urn:holdfast:problem:no-leader", "detail": "No leader."}
    page.route("**/adjustments", lambda route: route.fulfill(status=503, json=not_now), times=1)
    with page.expect_response("**/adjustments"):
        page.keyboard.press("Enter")
    says(page, "may or may not")
    page.keyboard.press("Enter")
    expect(page.locator("#done")).to_contain_text("is changed")
    assert stage.call("GET", "/v1/skus/Gig%20%2F%20floor%3F")["stock"] == 15
    follow(page, title)
    heads(page, title)
    stage.look(page, "console-item")
    stage.run("sku", "remove", "Gig / floor?")
    heads(page, "Not found")
    page.go_back()
    says(page, "Nothing has “bold”")


def a_form_on_another_port_does_not_stop_a_sale(stage: Stage) -> None:
    page = stage.page()
    page.goto(f"{stage.url(1)}/livez")
    page.set_content(f'<form method="post" action="{stage.url(1, "admin")}/v1/skus/demo/close"><button>Send</button></form>')
    act(page, "Send")
    expect(page.locator("body")).to_contain_text("foreign-origin")
    assert stage.call("GET", "/v1/skus/demo")["state"] == "open"


def the_page_and_status_watch_outlive_their_node_and_the_majority(stage: Stage) -> None:
    page = console(stage, "cluster")
    command = ["timeout", "120", str(stage.program), "status", "--watch", "--json"]
    with subprocess.Popen(command, stdout=subprocess.PIPE, env=stage.environment()) as watch:
        reports = map(json.loads, watch.stdout or [])
        assert any(not report["alarms"] for report in reports)
        expect(page.locator("#state")).to_contain_text("no alarms")
        stage.kill(1)
        assert any("node 1 does not respond" in alarm for report in reports for alarm in report["alarms"])
    assert watch.returncode == 0, "it must end when nobody reads"
    expect(page.locator("#lost")).to_contain_text("Node 1 does not answer")
    stage.look(page, "console-lost")
    press(page.get_by_role("link", name="Watch from node 2"))
    expect(page.locator("#state")).to_contain_text("2 of 3 nodes selling")
    stage.kill(3)
    expect(page.locator("#nodes .chip")).to_have_text(["no answer", "waits for a leader", "no answer"])
    stage.look(page, "console-minority")
    stage.revive(1, 3)
    expect(page.locator("#state")).to_have_text("3 of 3 nodes selling, no alarms")


def in_mode_keys_a_viewer_watches_and_an_operator_acts(stage: Stage) -> None:
    page = console(stage)
    heads(page, "Sales")
    stage.ask_for_keys()
    viewer = stage.run("key", "create", "wall", "--role", "viewer")
    for key, refusal in [("mistyped", "This is not a key"), (stage.run("key", "create", "web", "--role", "shop"), "of a shop does not")]:
        sign_in(page, key)
        says(page, refusal)
    stage.look(page, "console-key")
    sign_in(page, viewer)
    heads(page, "Sales")
    page.reload()
    for view, text in [(["sales"], "The demo SKU"), (["cluster"], "Node 3"), (["sales", "demo", "line"], "has no queue")]:
        visit(page, *view)
        says(page, text)
        expect(page.locator("main button, main a[href='#/new'], main a[href$=settings]")).to_have_count(0)
    visit(page, "new")
    heads(page, "Not with this key")
    visit(page, "sales")
    stage.run("key", "revoke", "wall")
    heads(page, "Sign in")
    sign_in(page, stage.operator_key)
    stop(page, "demo", "Close")
    expect(page.locator("[data-key=demo] .chip")).to_have_text("closed")
    act(page, "Sign out")
    expect(page.locator("#state")).to_have_text("Locked")


if __name__ == "__main__":
    with staged(__doc__) as running:
        running.play(
            a_sale_goes_on_while_its_leader_is_killed,
            a_hand_over_names_who_was_elected,
            no_node_is_said_to_sell_while_the_disks_or_a_catch_up_stop_orders,
            rates_are_differences_and_a_restart_makes_no_spike,
            a_title_is_text_and_a_repeated_adjustment_counts_once,
            a_form_on_another_port_does_not_stop_a_sale,
            the_page_and_status_watch_outlive_their_node_and_the_majority,
            in_mode_keys_a_viewer_watches_and_an_operator_acts,
        )
