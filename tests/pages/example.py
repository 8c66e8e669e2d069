#!/usr/bin/env python3
"""The example shop, started by its one command, in Chromium: two tabs, repeated and late payment notices, other sizes, markup in names."""

import os
import re
import signal
import socket
from pathlib import Path
from typing import Any

from harness import HOST, NODES, PATIENCE_SECONDS, TOP, http, until
from playwright.sync_api import Locator, Page, expect
from stage import Stage, press, staged

MARKUP = "<img src=x onerror=alert(1)>&amp;\"'"


def button(page: Page, name: str) -> Locator:
    return page.get_by_role("button", name=name, exact=True)


def shows(page: Page, heading: str) -> None:
    expect(page.get_by_role("heading", name=heading, exact=True)).to_be_visible()


def sign_in(stage: Stage, name: str) -> Page:
    page = stage.page()
    page.goto(stage.front)
    page.get_by_label("Your name").fill(name)
    press(button(page, "Sign in"))
    expect(button(page, "Sign out")).to_be_visible()
    return page


def other_tab(stage: Stage, page: Page) -> Page:
    tab = page.context.new_page()
    tab.goto(stage.front)
    return tab


def hold(page: Page, size: int) -> None:
    page.get_by_role("radio", name=f"EU {size}").check()
    press(button(page, "Hold and pay"))


def change_size(page: Page, size: int) -> None:
    page.get_by_role("radio", name=f"EU {size}").check()
    press(button(page, "Change size"))


def at_checkout(page: Page) -> tuple[str, str]:
    """The ids of the order and of its payment."""
    shows(page, "Pay €180")
    return page.locator("dd").last.inner_text().strip(), page.url.partition("session=")[2]


def notify(page: Page, name: str, taken: int, heading: str) -> None:
    press(button(page, name))
    expect(page.get_by_text(f"Notices that the shop has taken: {taken}")).to_be_visible()
    shows(page, heading)


def back(page: Page) -> None:
    press(page.get_by_role("link", name="Back to the shop"))


def change(stage: Stage, sku: str, *options: str) -> None:
    stage.run("sku", "set", sku, *options)


def order(stage: Stage, order_id: str) -> Any:
    return stage.call("GET", f"/v1/orders/{order_id}")


def units(stage: Stage, sku: str) -> tuple[int, int]:
    """Held and confirmed."""
    audit = stage.call("GET", f"/v1/skus/{sku}/audit")
    return audit["held"], audit["confirmed"]


def pay_late(stage: Stage, name: str, size: int) -> tuple[Page, str, str]:
    """Pays without a notice, and lets the hold expire."""
    page = sign_in(stage, name)
    change(stage, f"aero-{size}", "--hold-ttl-ms", "1s")
    hold(page, size)
    order_id, payment = at_checkout(page)
    change(stage, f"aero-{size}", "--hold-ttl-ms", "10m")
    notify(page, "Pay, but delay the notice", 0, "€180 paid")
    until("the end of the hold", lambda: order(stage, order_id)["status"] == "expired")
    return page, order_id, payment


def the_cluster_asks_for_keys_and_the_shop_for_a_signature(stage: Stage) -> None:
    assert http("GET", f"{stage.url(1)}/v1/orders?buyer=ann").status == 401
    page = sign_in(stage, "Mal")
    hold(page, 39)
    order_id, payment = at_checkout(page)
    assert http("POST", f"{stage.front}/notice", {"reference": order_id, "payment": payment}).status == 400
    other = sign_in(stage, "Nia").request
    for path, form in (("give-back", {"order": order_id}), ("pay", {"order": order_id}), ("hold", {"size": "demo", "cart": "1"})):
        assert "/?note=" in other.post(f"{stage.front}/{path}", form=dict(form)).url, path
    for sender, size, note in ((other, "aero-40", "unknown-order"), (page.request, "demo", "no-size")):
        assert sender.post(f"{stage.front}/change", form={"order": order_id, "size": size}).url.endswith(f"/?note={note}")
    assert (order(stage, order_id)["status"], units(stage, "demo")) == ("held", (0, 0))
    back(page)
    press(button(page, "Give it back"))
    expect(page.get_by_role("radio", name="EU 39 4 left")).to_be_enabled()


def a_repeated_notice_changes_nothing(stage: Stage) -> None:
    page = stage.page()
    page.goto(stage.front)
    stage.look(page, "example-signed-out")
    page = sign_in(stage, "Ann")
    hold(page, 42)
    order_id, payment = at_checkout(page)
    expect(page.get_by_text("Stand-in for a hosted checkout")).to_be_visible()
    stage.look(page, "example-checkout")
    notify(page, "Pay", 1, "€180 paid")
    notify(page, "Send the notice again", 2, "€180 paid")
    assert (order(stage, order_id)["payment"], units(stage, "aero-42")) == (payment, (0, 1))
    # On another device.
    shows(sign_in(stage, "Ann"), "Your pair in EU 42 is paid")


def a_checkout_that_is_complete_but_unpaid_buys_nothing(stage: Stage) -> None:
    page = sign_in(stage, "Deb")
    hold(page, 39)
    order_id, payment = at_checkout(page)
    notify(page, "Pay by bank debit", 1, "€180 on its way")
    assert order(stage, order_id)["status"] == "held"
    notify(page, "Let the money arrive", 2, "€180 paid")
    assert order(stage, order_id)["payment"] == payment


def of_payments_in_two_tabs_one_is_refunded(stage: Stage) -> None:
    first = sign_in(stage, "Bob")
    stale = other_tab(stage, first)
    hold(first, 43)
    order_id, payment = at_checkout(first)
    hold(stale, 44)
    expect(stale.get_by_role("status")).to_contain_text("one pair a person")
    shows(stale, "EU 43 is held for you")
    stage.look(stale, "example-held")
    press(button(stale, "Pay"))
    assert at_checkout(stale)[0] == order_id
    notify(first, "Pay", 1, "€180 paid")
    notify(stale, "Pay", 1, "€180 refunded")
    notify(stale, "Send the notice again", 2, "€180 refunded")
    notify(first, "Send the notice again", 2, "€180 paid")
    assert (order(stage, order_id)["payment"], units(stage, "aero-43"), units(stage, "aero-44")) == (payment, (0, 1), (0, 0))
    stage.look(stale, "example-refunded")
    back(stale)
    shows(stale, "Your pair in EU 43 is paid")
    expect(stale.get_by_role("status")).to_contain_text("You paid twice")
    stage.look(stale, "example-paid")


def a_late_notice_buys_a_pair_that_is_left(stage: Stage) -> None:
    page, order_id, payment = pay_late(stage, "Cy", 45)
    notify(page, "Send the notice", 1, "€180 paid")
    assert (order(stage, order_id)["payment"], units(stage, "aero-45")) == (payment, (0, 1))
    back(page)
    shows(page, "Your pair in EU 45 is paid")


def a_late_notice_is_refunded_for_good_if_none_is_left(stage: Stage) -> None:
    page, order_id, _ = pay_late(stage, "Di", 46)
    rival = sign_in(stage, "Ed")
    hold(rival, 46)
    at_checkout(rival)
    notify(page, "Send the notice", 1, "€180 refunded")
    shop = other_tab(stage, page)
    expect(shop.get_by_role("status")).to_contain_text("We refunded it")
    expect(shop.get_by_role("radio", name="EU 46 on hold")).to_be_disabled()
    shop.get_by_role("radio", name="EU 41").check()
    stage.look(shop, "example-sizes")
    back(rival)
    press(button(rival, "Give it back"))
    expect(rival.get_by_role("radio", name="EU 46 1 left")).to_be_enabled()
    notify(page, "Send the notice again", 2, "€180 refunded")
    assert (order(stage, order_id)["status"], units(stage, "aero-46")) == ("expired", (0, 0))


def a_held_pair_changes_size_and_the_old_checkout_is_refunded(stage: Stage) -> None:
    checkout = sign_in(stage, "Gus")
    hold(checkout, 44)
    old_id, _ = at_checkout(checkout)
    deadline = order(stage, old_id)["expires_at"]
    page, *stale = (other_tab(stage, checkout) for _ in range(4))
    change_size(page, 45)
    shows(page, "EU 45 is held for you")
    expect(page.get_by_role("radio", name="EU 45 yours")).to_be_disabled()
    press(button(stale[0], "Pay"))
    press(button(stale[1], "Give it back"))
    change_size(stale[2], 40)
    for tab in stale:
        expect(tab.get_by_role("status")).to_contain_text("already changed the size")
        shows(tab, "EU 45 is held for you")
    notify(checkout, "Pay", 1, "€180 refunded")
    back(checkout)
    expect(checkout.get_by_role("status")).to_contain_text("We refunded it")
    stage.look(checkout, "example-changed-held")
    press(button(page, "Pay"))
    new_id, payment = at_checkout(page)
    assert [order(stage, new_id)[field] for field in ("status", "replaces", "expires_at")] == ["held", old_id, deadline]
    notify(page, "Pay", 1, "€180 paid")
    assert (order(stage, new_id)["payment"], units(stage, "aero-44")) == (payment, (0, 0))


def a_paid_pair_changes_size_and_keeps_its_payment(stage: Stage) -> None:
    checkout = sign_in(stage, "Hal")
    hold(checkout, 44)
    old_id, payment = at_checkout(checkout)
    second, unpaid = other_tab(stage, checkout), other_tab(stage, checkout)
    press(button(second, "Pay"))
    at_checkout(second)
    notify(checkout, "Pay", 1, "€180 paid")
    page, late = other_tab(stage, checkout), other_tab(stage, checkout)
    stage.run("buy", "aero-46", "--buyer", "faster")
    change_size(late, 46)
    expect(late.get_by_role("status")).to_contain_text("that size is gone")
    shows(late, "Your pair in EU 44 is paid")
    # The same form twice, and once from a page that is older than the payment.
    for tab in (unpaid, page):
        change_size(tab, 39)
        shows(tab, "Your pair in EU 39 is paid")
        expect(tab.get_by_role("status")).to_have_count(0)
    stage.look(page, "example-changed-paid")
    notify(checkout, "Send the notice again", 2, "€180 paid")
    notify(second, "Pay", 1, "€180 refunded")
    old = order(stage, old_id)
    new = order(stage, old["replaced_by"])
    assert (old["status"], old["payment"], new["status"], new["replaces"]) == ("cancelled", payment, "confirmed", old_id)
    assert units(stage, "aero-44") == (0, 0)


def markup_stays_text(stage: Stage) -> None:
    change(stage, "aero", "--title", f"</title>{MARKUP}")
    change(stage, "aero-40", "--title", f"EU 40{MARKUP}")
    page = sign_in(stage, MARKUP)
    expect(page).to_have_title(f"</title>{MARKUP}")
    expect(page.get_by_text(MARKUP).filter(visible=True)).to_have_count(3)
    stage.look(page, "example-markup")
    hold(page, 40)
    expect(page.locator("dd").first).to_have_text(MARKUP)
    back(page)
    shows(page, f"EU 40{MARKUP} is held for you")
    expect(page.locator("img")).to_have_count(1)
    change(stage, "aero", "--title", "Aero One")


def a_form_without_an_answer_can_be_sent_again(stage: Stage) -> None:
    page = sign_in(stage, "Flo")
    nodes = [int((stage.data / f"node-{node}.pid").read_text()) for node in NODES]
    try:
        for node in nodes:
            os.kill(node, signal.SIGSTOP)
        hold(page, 41)
        shows(page, "No answer yet")
    finally:
        for node in nodes:
            os.kill(node, signal.SIGCONT)
    stage.look(page, "example-try-again")
    press(button(page, "Try again"))
    at_checkout(page)
    assert units(stage, "aero-41") == (1, 0)


def main() -> None:
    with staged(__doc__, has_dev=False) as stage:
        settings = [f"--chdir={stage.program.parent}", f"HOLDFAST_PROGRAM=./{stage.program.name}", f"SHOP_PORT={stage.base_port}"]
        example = stage.start("example", "env", *settings, TOP / "examples/shop/run")
        until("the shop", lambda: example.poll() is not None or f"shop     {stage.front}/" in stage.log("example"))
        key_file = re.search("with the key in (.*)", stage.log("example"))
        assert key_file and example.poll() is None, "the example did not start"
        stage.data, stage.operator_key = Path(key_file[1]).parent, Path(key_file[1]).read_text().strip()
        stage.play(
            the_cluster_asks_for_keys_and_the_shop_for_a_signature,
            a_repeated_notice_changes_nothing,
            a_checkout_that_is_complete_but_unpaid_buys_nothing,
            of_payments_in_two_tabs_one_is_refunded,
            a_late_notice_buys_a_pair_that_is_left,
            a_late_notice_is_refunded_for_good_if_none_is_left,
            a_held_pair_changes_size_and_the_old_checkout_is_refunded,
            a_paid_pair_changes_size_and_keeps_its_payment,
            markup_stays_text,
            a_form_without_an_answer_can_be_sent_again,
        )
        example.terminate()
        example.wait(PATIENCE_SECONDS)
        for port in (stage.base_port, stage.base_port + 1, *map(stage.port, NODES)):
            with socket.socket() as probe:
                assert probe.connect_ex((HOST, port)) != 0, f"port {port} is still open"
        assert not stage.data.exists()
        print("ok it stops everything and deletes its data")


if __name__ == "__main__":
    main()
