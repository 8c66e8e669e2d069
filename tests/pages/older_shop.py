#!/usr/bin/env python3
"""Shops that still have the shop.conf and a copy of the page of 0.8.0. Needs what shop.py needs, and a clone with its history."""

from devices import SHOP, add, device
from harness import TOP, run
from plans import hall, plan_with
from playwright.sync_api import Page
from seats import add_from_list, lines_of, sell_seats
from shopping import choose, says, sell, set_up_shop, start_nginx
from stage import Stage, press, staged
from venue import SMALL_HALL, legend, sell_file, written

PREVIOUS_RELEASE = "f3c44ea8"


def released(release: str, path: str) -> str:
    return run("git", "show", f"{release}:{path}", cwd=TOP)


def bundle_of(release: str, name: str) -> str:
    return released(release, f"node/http/src/pages/shop/dist/{name}")


def its_shop_conf_serves_the_translations(stage: Stage) -> None:
    says(device(stage, sell(stage, "german"), locale="de-DE"), "Maschinell übersetzt")


def its_shop_conf_sells_seats_with_the_new_page(stage: Stage) -> None:
    ann = device(stage, sell_seats(stage, "new", hall()), "ann")
    add_from_list(ann, "b", "3")
    choose(ann, "Hold for me")
    plan_with(ann, "Seating plan with your seats")
    assert lines_of(stage, "new", "ann")[0]["seats"] == ["B-3"]


def fill_basket_in_the_picture(stage: Stage, page: Page, sale: str) -> None:
    """Holds a chosen seat of one category and the best of another, in one order."""
    plan_with(page, "12 of 12 seats are free")
    assert "Stage" in written(page)
    add_from_list(page, "a", "3")
    press(legend(page).nth(1))
    add(page, "Back: Child")
    choose(page, "Hold for me")
    says(page, "2 tickets are yours, for now")
    front, back = lines_of(stage, sale, "ann")
    assert front == {"sku": f"{sale}-Front-Adult", "quantity": 1, "seats": ["A-3"]}
    assert (back["sku"], [seat[0] for seat in back["seats"]]) == (f"{sale}-Back-Child", ["B"])


def play_with_bundle(stage: Stage, release: str) -> None:
    def the_new_page_fills_a_basket_with_its_cached_script(stage: Stage) -> None:
        ann, script = device(stage, "about:blank", "ann"), bundle_of(release, "seats.js")
        ann.route("**/seats.js*", lambda route: route.fulfill(body=script, content_type="text/javascript"))
        ann.goto(sell_file(stage, "cached", SMALL_HALL, "--kinds", "Adult,Child"))
        fill_basket_in_the_picture(stage, ann, "cached")

    def its_copy_fills_a_basket_with_the_new_script(stage: Stage) -> None:
        copy, url = bundle_of(release, "page.html"), sell_file(stage, "copied", SMALL_HALL, "--kinds", "Adult,Child")
        (stage.dir / "shop.html").write_text(copy)
        ann = device(stage, "about:blank", "ann")
        ann.route(url, lambda route: route.continue_())  # Past --from-disk.
        answer = ann.goto(url)
        assert answer and answer.text() == copy
        fill_basket_in_the_picture(stage, ann, "copied")

    stage.ask_for_keys()
    start_nginx(stage, released(release, "deploy/nginx/shop.conf"))
    set_up_shop(stage, **SHOP)
    stage.play(
        its_shop_conf_serves_the_translations,
        its_shop_conf_sells_seats_with_the_new_page,
        the_new_page_fills_a_basket_with_its_cached_script,
        its_copy_fills_a_basket_with_the_new_script,
    )


if __name__ == "__main__":
    with staged(__doc__) as running:
        play_with_bundle(running, PREVIOUS_RELEASE)
