#!/usr/bin/env python3
"""Shops that still have the shop.conf and a copy of the page of a release. Needs what shop.py needs, and a clone with its history."""

import posixpath
import re

from devices import SHOP, add, device, pick
from harness import TOP, run
from plans import hall, plan_with
from playwright.sync_api import Page, expect
from seats import STOPS, add_from_list, lines_of, sell_seats
from shopping import choose, says, sell, set_up_shop, start_nginx
from stage import Stage, press, staged
from venue import SMALL_HALL, legend, sell_file, written

RELEASE_0_2, RELEASE_0_3 = "d2a2593", "5fd77aa"
# The releases whose page is a bundle: 0.4.0 and later.
BUNDLED = ("c2ccf60", "c5c77d5", "d247f4d", "207d49d")


def released(release: str, path: str) -> str:
    return run("git", "show", f"{release}:{path}", cwd=TOP)


def source_of_0_3(name: str) -> str:
    return released(RELEASE_0_3, posixpath.normpath(f"node/http/src/pages/shop/{name}"))


def script_of_0_3(table: str) -> str:
    """That release joined the modules of a table, without their imports."""
    names = re.findall(r'include_str!\("(.*)"\)', source_of_0_3("mod.rs").split(f"const {table}:")[1].split("];")[0])
    return re.sub(r"^import .*", "", "\n".join(map(source_of_0_3, names)), flags=re.MULTILINE)


def page_of_0_3() -> str:
    page = source_of_0_3("page.html").replace(' src="main.js">', f">{script_of_0_3('MODULES')}")
    return page.replace('<link rel="stylesheet" href="page.css">', f"<style>{source_of_0_3('page.css')}</style>")


def bundle_of(release: str, name: str) -> str:
    return released(release, f"node/http/src/pages/shop/dist/{name}")


def sell_kinds(stage: Stage, sale: str, **settings: object) -> str:
    url = sell_seats(stage, sale, hall(), kind="sale", **settings)
    for kind in ("Adult", "Child"):
        stage.call("POST", "/v1/skus", {"sku": f"{sale}-{kind.lower()}", "sale": sale, "title": kind})
    return url


def its_shop_conf_serves_the_new_page(stage: Stage) -> None:
    page = stage.page()
    page.goto(sell(stage, "plain"))
    choose(page, "Hold for me")
    says(page, "It is yours, for now")


def its_shop_conf_serves_the_translations(stage: Stage) -> None:
    says(device(stage, sell(stage, "german"), locale="de-DE"), "Maschinell übersetzt")


def its_shop_conf_sells_seats_with_the_new_page(stage: Stage) -> None:
    ann = device(stage, sell_seats(stage, "new", hall()), "ann")
    add_from_list(ann, "b", "3")
    choose(ann, "Hold for me")
    plan_with(ann, "Seating plan with your seats")
    assert lines_of(stage, "new", "ann")[0]["seats"] == ["B-3"]


def the_new_page_sells_seats_with_a_cached_script_of_0_3(stage: Stage) -> None:
    ann, script = device(stage, "about:blank", "ann"), script_of_0_3("SEAT_MODULES")
    ann.route("**/seats.js*", lambda route: route.fulfill(body=script, content_type="text/javascript"))
    ann.goto(sell_kinds(stage, "cached"))
    add_from_list(ann, "b", "3")
    pick(ann, "Child")
    choose(ann, "Hold for me")
    says(ann, "Seat B-3")
    assert lines_of(stage, "cached", "ann") == [{"sku": "cached-child", "quantity": 1, "seats": ["B-3"]}]


def its_copy_sells_seats_with_the_new_script(stage: Stage) -> None:
    copy = page_of_0_3()
    (stage.dir / "shop.html").write_text(copy)
    url = sell_kinds(stage, "train", stops=STOPS)
    ann, bob = pages = [device(stage, "about:blank", name) for name in ("ann", "bob")]
    for page in pages:
        page.route(url, lambda route: route.continue_())  # Past --from-disk.
        answer = page.goto(url)
        assert answer and answer.text() == copy
        pick(page, "Child")
        page.get_by_label("From").select_option("Berlin")
        add_from_list(page, "b", "1")
        expect(page.locator("#picked button")).to_have_count(1)
    choose(ann, "Hold for me")
    says(ann, "Berlin → München\nSeat B-1")
    says(bob, "Just taken: Row B, seat 1.")
    bob.get_by_label("Best available").check()
    bob.get_by_label("How many?").select_option("3")
    choose(bob, "Hold for me")
    plan_with(bob, "Seating plan with your seats")
    [line] = lines_of(stage, "train-child", "bob")
    assert (len(line["seats"]), line["from"]) == (3, "Berlin")


def fill_basket_in_the_picture(stage: Stage, page: Page, sale: str, head: str) -> None:
    """Holds a chosen seat of one category and the best of another, in one order."""
    plan_with(page, "12 of 12 seats are free")
    assert "Stage" in written(page)
    add_from_list(page, "a", "3")
    press(legend(page).nth(1))
    add(page, "Back: Child")
    choose(page, "Hold for me")
    says(page, head)
    front, back = lines_of(stage, sale, "ann")
    assert front == {"sku": f"{sale}-Front-Adult", "quantity": 1, "seats": ["A-3"]}
    assert (back["sku"], [seat[0] for seat in back["seats"]]) == (f"{sale}-Back-Child", ["B"])


def play_with_bundle(stage: Stage, release: str) -> None:
    def the_new_page_fills_a_basket_with_its_cached_script(stage: Stage) -> None:
        ann, script = device(stage, "about:blank", "ann"), bundle_of(release, "seats.js")
        ann.route("**/seats.js*", lambda route: route.fulfill(body=script, content_type="text/javascript"))
        ann.goto(sell_file(stage, "cached", SMALL_HALL, "--kinds", "Adult,Child"))
        fill_basket_in_the_picture(stage, ann, "cached", "2 tickets are yours, for now")

    def its_copy_fills_a_basket_with_the_new_script(stage: Stage) -> None:
        copy, url = bundle_of(release, "page.html"), sell_file(stage, "copied", SMALL_HALL, "--kinds", "Adult,Child")
        (stage.dir / "shop.html").write_text(copy)
        ann = device(stage, "about:blank", "ann")
        ann.route(url, lambda route: route.continue_())  # Past --from-disk.
        answer = ann.goto(url)
        assert answer and answer.text() == copy
        fill_basket_in_the_picture(stage, ann, "copied", "2 are yours, for now")

    stage.ask_for_keys()
    start_nginx(stage, released(release, "deploy/nginx/shop.conf"))
    set_up_shop(stage, **SHOP)
    if "texts.js" in released(release, "deploy/nginx/shop.conf"):
        stage.play(its_shop_conf_serves_the_translations)
    stage.play(
        its_shop_conf_sells_seats_with_the_new_page,
        the_new_page_fills_a_basket_with_its_cached_script,
        its_copy_fills_a_basket_with_the_new_script,
    )


if __name__ == "__main__":
    with staged(__doc__) as running:
        start_nginx(running, released(RELEASE_0_2, "deploy/nginx/shop.conf"))
        running.play(its_shop_conf_serves_the_new_page)
    with staged(__doc__) as running:
        running.ask_for_keys()
        start_nginx(running, released(RELEASE_0_3, "deploy/nginx/shop.conf"))
        set_up_shop(running, **SHOP)
        running.play(
            its_shop_conf_sells_seats_with_the_new_page,
            the_new_page_sells_seats_with_a_cached_script_of_0_3,
            its_copy_sells_seats_with_the_new_script,
        )
    for commit in BUNDLED:
        with staged(__doc__) as running:
            play_with_bundle(running, commit)
