#!/usr/bin/env python3
"""One picture of the venue, for buyers in mode `keys` behind deploy/nginx/shop.conf, and in the console. Needs what shop.py needs."""

import json
import re
from functools import cache
from typing import Any

from box_office import blocked, counts
from devices import SHOP, add, device, never_says, pick
from office import act, enter, follow
from plans import NOTE_WRITING, drawn, opera, plan_with, row, stadium
from playwright.sync_api import Locator, Page, expect
from seats import STOPS, add_from_list, lines_of, phone, sell_seats, take
from shopping import after, choose, orders, patch, says, set_up_shop, start_nginx
from stage import Stage, press, show_as, staged
from trade import merchant

CATEGORIES = {"Gold": 160, "Silver": 160, "Bronze": 280, "Circle": 240, "Gallery": 160}
PRICES = {"opera-Gold-Adult": "€90", "opera-Gold-Child": "€45", "opera-Silver": "€70", "opera-Circle": "€40"}
SMALL_HALL = "row,seats,category\nA,1..6,Front\nB,1..6,Back\n"
COACHES = "coach,row,seats,class\n1,1..4,A | C D,First\n2,1..6,A B | C D,Second\n3,1..6,A B | C D,Second\n"


def sell_file(stage: Stage, sale: str, content: str, *options: str, settings: tuple[str, ...] = ()) -> str:
    file = stage.dir / f"{sale}.{'json' if content.startswith('{') else 'csv'}"
    file.write_text(content)
    stage.run("sale", "create", sale, "--title", "The Long Way Home", *settings)
    stage.run("plan", "import", file, "--sale", sale, "--apply", *options)
    return f"{stage.front}/shop/{sale}"


@cache
def sell_opera(stage: Stage) -> str:
    return sell_file(stage, "opera", opera(), "--kinds", "Adult,Child")


def legend(page: Page) -> Locator:
    return page.get_by_role("group", name="Categories").get_by_role("button")


def written(page: Page) -> set[str]:
    """The texts in the picture of the whole plan."""
    page.evaluate(NOTE_WRITING)
    page.get_by_role("button", name="Whole plan").click()
    drawn(page)
    return {text for text, _ in page.evaluate("written")}


def tap(page: Page, seat: dict[str, float]) -> None:
    page.touchscreen.tap(seat["x"], seat["y"])


def zoom_to(page: Page, colour: str) -> list[dict[str, float]]:
    """Taps the tiny seats of a category, and returns those that are then large enough."""
    point = page.locator("canvas").evaluate(
        """(canvas, colour) => {
          canvas.scrollIntoView({ block: "center" });
          const wanted = getComputedStyle(canvas).getPropertyValue(colour).match(/\\w\\w/g).map((part) => parseInt(part, 16));
          const { data } = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height), box = canvas.getBoundingClientRect();
          const found = [];
          for (let at = 0; at < data.length; at += 4) if (wanted.every((part, n) => data[at + n] === part)) found.push(at / 4);
          const at = found[Math.floor(found.length * 0.45)];
          return { x: box.x + (at % canvas.width), y: box.y + Math.floor(at / canvas.width) };
        }""",
        colour,
    )
    tap(page, point)
    seats = drawn(page, colour)
    widest = max(seat["width"] for seat in seats)
    assert widest >= 34
    return [seat for seat in seats if seat["width"] >= widest - 1]


def a_parent_on_a_phone_holds_three_seats_side_by_side_in_a_hall_of_a_thousand(stage: Stage) -> None:
    ann = phone(stage, sell_opera(stage), "ann")
    expect(plan_with(ann, "1,000 of 1,000 seats are free")).to_be_in_viewport(ratio=0.9)
    expect(legend(ann)).to_contain_text([f"{name} {count} free" for name, count in CATEGORIES.items()])
    expect(legend(ann).first).to_contain_text("Adult €90, Child €45")
    assert {"Stage", "Stalls", "Circle", "Gallery"} <= written(ann)
    stage.look(ann, "venue-first")
    show_as(ann, 390, False)
    seats = zoom_to(ann, "--seat-4")
    first = next(at for at, seat in enumerate(seats) if at > 8 and seats[at + 2]["x"] - seat["x"] in range(86, 91))
    place = ann.locator("canvas").bounding_box()
    for seat in seats[first : first + 3]:
        tap(ann, seat)
        assert ann.locator("canvas").bounding_box() == place, "the plan moves under the finger"
    expect(legend(ann).nth(3)).to_have_attribute("aria-pressed", "true")
    expect(ann.get_by_role("button", name="One more:")).to_have_count(2)
    ann.get_by_role("button", name="One more: Circle: Child").tap()
    expect(ann.locator("#summary b")).to_have_text(["2 × Circle: Adult", "1 × Circle: Child"])
    stage.look(ann, "venue-chosen")
    choose(ann, "Hold for me")
    says(ann, "3 tickets are yours, for now")
    adults, child = lines_of(stage, "opera", "ann")
    assert (adults["sku"], adults["quantity"], child["sku"]) == ("opera-Circle-Adult", 2, "opera-Circle-Child")
    [name] = {seat.split("-")[1] for seat in adults["seats"] + child["seats"]}
    one, two, three = (int(seat.split("-")[2]) for seat in adults["seats"] + child["seats"])
    says(ann, f"Circle, row {name}, seats {one}, {one + 1}, {one + 2}")
    assert (two, three) == (one + 1, one + 2)
    stage.look(ann, "venue-held")


def seats_of_two_categories_are_clicked_and_the_legend_follows_the_sale(stage: Stage) -> None:
    bob = device(stage, sell_opera(stage), "bob")
    bob.set_viewport_size({"width": 1600, "height": 1000})
    plan_with(bob, "of 1,000 seats are free")
    expect(legend(bob)).to_have_count(5)
    assert [len(drawn(bob, f"--seat-{n}")) for n in (1, 2, 3, 5)] == [160, 160, 280, 160]
    for colour in ("--seat-1", "--seat-5", "--seat-2"):
        seat = drawn(bob, colour)[0]
        bob.mouse.click(seat["x"], seat["y"])
    names = ["Stalls, row A, seat 11", "Stalls, row A, seat 1", "Gallery, row A, seat 1"]
    expect(bob.locator("#picked button")).to_have_text(names)
    press(bob.get_by_role("button", name=f"Remove {names[0]}"))
    take(stage, "opera-Bronze-Adult", "Stalls-J-1", "Stalls-J-2")
    expect(legend(bob).nth(2)).to_contain_text("278 free")
    plan_with(bob, f"{1000 - sum(line['quantity'] for order in orders(stage, 'opera') for line in order['lines'])} of 1,000")
    assert len(drawn(bob, "--seat-3")) == 278
    press(legend(bob).nth(2))
    assert (len(drawn(bob, "--seat-3")), drawn(bob, "--seat-1")) == (278, []), "a category can be found without telling colours apart"
    add(bob, "Bronze: Child")
    choose(bob, "Hold for me")
    says(bob, "3 tickets are yours, for now")
    assert [line["sku"] for line in lines_of(stage, "opera", "bob")] == ["opera-Silver-Adult", "opera-Bronze-Child", "opera-Gallery-Adult"]


def a_seat_that_is_taken_in_another_category_is_replaced_openly(stage: Stage) -> None:
    ann = device(stage, sell_file(stage, "aside", SMALL_HALL), "ann")
    for seat in "12":
        add_from_list(ann, "a", seat)
    press(legend(ann).nth(1))
    take(stage, "aside-Front", "A-1")
    notice = "Just taken: Row A, seat 1. Next best: Row A, seats 2, 3."
    says(ann, notice)
    expect(legend(ann).nth(1)).to_have_attribute("aria-pressed", "true")
    add_from_list(ann, "b", "1")
    says(ann, notice)
    expect(ann.locator("#go")).to_have_text("Take these 2 seats instead")
    press(ann.get_by_role("button", name="Remove Row A, seat 3"))
    choose(ann, "Hold for me")
    assert [line["seats"] for line in lines_of(stage, "aside", "ann")] == [["A-2"], ["B-1"]]


def every_category_is_on_sale_while_the_plans_load(stage: Stage) -> None:
    for sale, settings in (("slow", ()), ("slow-single", ("--per-buyer-limit", "1"))):
        url = sell_file(stage, sale, SMALL_HALL, settings=settings)
        page = device(stage, "about:blank", "ann")
        page.route("**/v1/plans/*", lambda _: None)
        page.goto(url)
        says(page, "Loading the seating plan")
        page.wait_for_timeout(600)  # The choice of goods follows the plan by one drawing.
        (pick if settings else add)(page, "Back")
        choose(page, "Hold for me")
        assert lines_of(stage, sale, "ann")[0]["sku"] == f"{sale}-Back"


def an_idle_hall_costs_one_map_a_look_and_all_reads_are_public(stage: Stage) -> None:
    url = sell_opera(stage)
    patch(stage, "opera-Bronze", closes_at=after(-1))
    page = device(stage, url, "cy")
    expect(legend(page)).to_have_count(5)
    asked: list[Any] = []
    page.on("request", lambda request: asked.append(request))
    for _ in range(3):
        with page.expect_response("**/opera/availability"):
            pass
    reads = [request for request in asked if re.search("/v1/(skus|plans)/", request.url)]
    assert {request.url.split("/v1/")[1] for request in reads} == {"skus/opera/availability", "skus/opera-Gold/map"}
    assert not [request for request in reads if "authorization" in request.headers]


def the_console_shows_the_same_hall_and_blocks_across_categories(stage: Stage) -> None:
    url = sell_file(stage, "ball", opera())
    take(stage, "ball-Gold", "Stalls-A-11")
    stage.run("buy", "ball-Circle", "--seats", "Circle-A-1,Circle-A-2", "--buyer", "di")
    sell_seats(stage, "ball-extra", [row("Pit-A", 4)], sale="ball", title="Pit")
    page = merchant(stage, "sales/ball/seats")
    page.set_viewport_size({"width": 1600, "height": 1400})
    counts(page, 997, 3, 0)
    expect(page.locator(".seat-keys li")).to_contain_text(["159 of 160 free", "238 of 240 free", "2 held", "sold", "blocked"])
    says(page, "Not in this picture: Pit")
    assert {"Stage", "Stalls", "Circle", "Gallery"} <= written(page)
    page.get_by_role("button", name="Zoom in").click()
    for colour in ("--seat-2", "--seat-3"):
        seat = drawn(page, colour)[-9]
        page.mouse.click(seat["x"], seat["y"])
    act(page, "Block")
    enter(page, {"Reason": "cameras"})
    act(page, "Block 2 seats")
    counts(page, 995, 3, 2)
    assert [len(blocked(stage, f"ball-{name}")) for name in CATEGORIES] == [0, 1, 1, 0, 0]
    act(page, "Whole plan")
    stage.look(page, "venue-console")
    enter(page, {"Row": "Circle-A: 1 to 20"})
    page.get_by_role("button", name="2 held").focus()
    page.keyboard.press("Enter")
    follow(page, "Who has Circle-A-2?")
    expect(page.locator("#orders tbody tr")).to_have_text([re.compile("di.*Circle-A-2")])

    # The page of one category has it in the same colour, and one that the picture lacks is drawn alone.
    eve = device(stage, f"{url}-Gallery", "eve")
    plan_with(eve, "160 of 160 seats are free")
    says(eve, "Not sold here")
    assert (len(drawn(eve, "--seat-5")), drawn(eve)) == (160, [])
    stage.look(eve, "venue-category")
    eve.goto(url)
    eve.get_by_label("Show the seats of").select_option(label="Pit")
    plan_with(eve, "4 of 4 seats are free")


def with_a_limit_of_one_a_click_chooses_the_category(stage: Stage) -> None:
    page = device(stage, sell_file(stage, "single", opera(), settings=("--per-buyer-limit", "1")), "ann")
    plan_with(page, "1,000 of 1,000 seats are free")
    for colour in ("--seat-1", "--seat-5"):
        seat = drawn(page, colour)[0]
        page.mouse.click(seat["x"], seat["y"])
    expect(page.locator("#picked button")).to_have_text(["Gallery, row A, seat 1"])
    never_says(page, "Choose one")
    closed = drawn(page, "--seat-2")[3]
    patch(stage, "single-Silver", closes_at=after(-1))
    plan_with(page, "840 of 1,000 seats are free")
    assert drawn(page, "--seat-2") == []
    page.mouse.click(closed["x"], closed["y"])
    says(page, "is not free.")
    stage.look(page, "venue-single")
    choose(page, "Hold for me")
    assert lines_of(stage, "single", "ann") == [{"sku": "single-Gallery", "quantity": 1, "seats": ["Gallery-A-1"]}]


def two_dates_with_one_picture_keep_their_own_seats(stage: Stage) -> None:
    stage.run("sale", "create", "season")
    for date in ("may", "june"):
        sell_file(stage, date, opera(), "--separate-seats", settings=("--sale", "season"))
    take(stage, "june-Silver", "Stalls-A-1")
    page = device(stage, f"{stage.front}/shop/season", "ann")
    plan_with(page, "1,000 of 1,000 seats are free")
    page.get_by_label("Show the seats of").select_option("june-Gold")
    plan_with(page, "999 of 1,000 seats are free")

    # No plan occurs twice here, and only Saturday sells the balcony.
    picture = stage.call("POST", "/v1/plans", {"rows": [row("Stalls-A", 6), row("Balcony-A", 3)]})["id"]
    stage.call("POST", "/v1/skus", {"sku": "week", "kind": "sale", "picture": picture})
    for date, categories in {"fri": {"Stalls": 6}, "sat": {"Stalls": 4, "Balcony": 3}}.items():
        stage.call("POST", "/v1/skus", {"sku": date, "kind": "sale", "sale": "week"})
        for name, count in categories.items():
            sell_seats(stage, f"{date}-{name}", [row(f"{name}-A", count)], sale=date, separate_seats=True, title=name)
    page.goto(f"{stage.front}/shop/week")
    plan_with(page, "6 of 6 seats are free")
    page.get_by_label("Show the seats of").select_option("sat-Balcony")
    plan_with(page, "7 of 7 seats are free")
    counts(merchant(stage, "sales/week/seats"), 6, 0, 0)


def two_halls_keep_their_own_labels(stage: Stage) -> None:
    stage.call("POST", "/v1/skus", {"sku": "house", "kind": "sale"})
    for name, text in (("Club", "Sofa"), ("Barn", "Bench")):
        picture = stage.call("POST", "/v1/plans", {"rows": [row("1", 4)], "labels": [{"kind": "row", "row": "1", "text": text}]})["id"]
        stage.call("POST", "/v1/skus", {"sku": name, "kind": "sale", "sale": "house", "picture": picture})
        sell_seats(stage, f"{name}-all", [row("1", 4)], sale=name, separate_seats=True, title="All")
    ann = device(stage, f"{stage.front}/shop/house", "ann")
    add_from_list(ann, "sofa", "1")
    ann.get_by_label("Show the seats of").select_option("Barn-all")
    add_from_list(ann, "bench", "4")
    expect(ann.locator("#summary p")).to_contain_text(["Sofa, seat 1", "Bench, seat 4"])
    choose(ann, "Hold for me")
    says(ann, "2 tickets are yours, for now")
    says(device(stage, ann.url, "ann"), "Sofa, seat 1\nBench, seat 4")


def a_stadium_of_three_categories_by_finger_and_by_keyboard(stage: Stage) -> None:
    rows = stadium()
    labels = [{"kind": "stage", "at": [0, 0], "text": "Pitch"}]
    picture = stage.call("POST", "/v1/plans", {"rows": rows, "labels": labels})["id"]
    stage.call("POST", "/v1/skus", {"sku": "cup", "kind": "sale", "title": "Cup final", "picture": picture})
    for at, name in enumerate(("Lower", "Middle", "Upper")):
        sell_seats(stage, f"cup-{name}", rows[500 * at : 500 * (at + 1)], sale="cup", title=name)
    ann = phone(stage, f"{stage.front}/shop/cup", "ann")
    plan_with(ann, "60,000 of 60,000 seats are free")
    assert {"Pitch", "B1"} <= written(ann)
    stage.look(ann, "venue-stadium")
    show_as(ann, 390, False)
    seats = zoom_to(ann, "--seat-2")
    tap(ann, seats[len(seats) // 2])
    name = ann.locator("#picked button").inner_text()
    stage.look(ann, "venue-stadium-near")
    choose(ann, "Hold for me")
    expect(ann.locator("#my-seats")).to_have_text(name)
    assert lines_of(stage, "cup", "ann")[0]["sku"] == "cup-Middle"
    ann.context.close()

    bob = device(stage, f"{stage.front}/shop/cup", "bob")
    press(legend(bob).nth(2))
    press(bob.get_by_label("Best available"))
    bob.keyboard.press("ArrowRight")
    press(bob.get_by_label("Find a row"))
    bob.keyboard.type("b7-60")
    press(bob.get_by_role("button", name="Add this seat"))
    assert bob.locator("main *").count() < 400
    choose(bob, "Hold for me")
    says(bob, "Section B7, row 60, seat 1")


def the_labels_of_a_pretix_plan_are_read_and_stay_text(stage: Stage) -> None:
    markup = "<img src=x onerror=alert(1)>{count}$&"

    def line(number: int, category: str, **labels: str) -> dict[str, Any]:
        seats = [{"seat_number": str(n), "position": {"x": 30 * n, "y": 40 * number}, "category": category} for n in range(1, 7)]
        return {"row_number": str(number), "seats": seats, **labels}

    boxes = [line(2, "<b>Box", row_label="Box %s left", seat_label="Chair %s"), line(3, "<b>Box", row_label=markup)]
    zones = [{"name": "Stalls", "rows": [line(1, "Plain")]}, {"name": "<i>Side", "position": {"x": 0, "y": 80}, "rows": boxes}]
    url = sell_file(stage, "marked", json.dumps({"categories": [{"name": "Plain"}, {"name": "<b>Box"}], "zones": zones}))
    page = device(stage, url, "ann")
    plan_with(page, "18 of 18 seats are free")
    assert {"Stage", "Stalls", "<i>Side", "Box 2 left"} <= written(page)
    legend(page).filter(has_text="<b>Box").click()
    add_from_list(page, "box 2", "Chair 1")
    add_from_list(page, "img", "6")
    stage.look(page, "venue-labels")
    choose(page, "Hold for me")
    says(page, f"<i>Side, Box 2 left, Chair 1\n<i>Side, {markup}, seat 6")
    assert lines_of(stage, "marked", "ann")[0]["seats"] == ["<i>Side-2-1", "<i>Side-3-6"]
    expect(page.locator("img[src=x]")).to_have_count(0)
    for locale, stage_word, free in (("de-DE", "Bühne", "6 frei"), ("zh-CN", "舞台", "6 个可选")):
        page = device(stage, url, locale, locale)
        page.add_init_script(f"({NOTE_WRITING})()")
        page.reload()
        says(page, free)
        page.wait_for_function("(word) => written.some(([text]) => text === word)", arg=stage_word)
        stage.look(page, f"venue-{locale}")


def a_train_shows_its_coaches_with_and_without_a_picture(stage: Stage) -> None:
    url = sell_file(stage, "ice", COACHES, "--stops", ",".join(STOPS))
    take(stage, "ice-Second", "2-1-A", "2-1-B", to="Berlin")
    ann = phone(stage, url, "ann")
    expect(legend(ann)).to_contain_text(["12 free", "46 free"])
    assert {"Coach 1", "Coach 2", "Coach 3"} <= written(ann) and "Stage" not in written(ann)
    ann.get_by_label("From").select_option("Berlin")
    expect(legend(ann)).to_contain_text(["12 free", "48 free"])
    seats = zoom_to(ann, "--seat-2")
    tap(ann, seats[0])
    name = ann.locator("#picked button").inner_text()
    assert re.fullmatch(r"Coach [23], row \d, seat [A-D]", name)
    ann.get_by_role("button", name="Whole plan").tap()
    stage.look(ann, "venue-train")
    choose(ann, "Hold for me")
    says(ann, f"Berlin → München\n{name}")

    stage.run("sale", "set", "ice", "--picture", "none")
    bob = device(stage, f"{url}-Second", "bob")
    plan_with(bob, "of 48 seats are free")
    assert {text for text in written(bob) if "Coach" in text} == {"Coach 2", "Coach 3"}
    never_says(bob, "Categories")
    stage.look(bob, "venue-train-alone")


if __name__ == "__main__":
    with staged(__doc__) as running:
        running.ask_for_keys()
        start_nginx(running)
        set_up_shop(running, **SHOP, skus={sku: {"price": price} for sku, price in PRICES.items()})
        running.play(
            a_parent_on_a_phone_holds_three_seats_side_by_side_in_a_hall_of_a_thousand,
            seats_of_two_categories_are_clicked_and_the_legend_follows_the_sale,
            a_seat_that_is_taken_in_another_category_is_replaced_openly,
            every_category_is_on_sale_while_the_plans_load,
            an_idle_hall_costs_one_map_a_look_and_all_reads_are_public,
            the_console_shows_the_same_hall_and_blocks_across_categories,
            with_a_limit_of_one_a_click_chooses_the_category,
            two_dates_with_one_picture_keep_their_own_seats,
            two_halls_keep_their_own_labels,
            a_stadium_of_three_categories_by_finger_and_by_keyboard,
            the_labels_of_a_pretix_plan_are_read_and_stay_text,
            a_train_shows_its_coaches_with_and_without_a_picture,
        )
