#!/usr/bin/env python3
"""The basket of the shop page, in mode `keys` behind deploy/nginx/shop.conf: kinds and categories in one order, and the sign-in.

Needs what shop.py needs.
"""

from typing import Any
from urllib.parse import parse_qs, urlsplit

from devices import SHOP, add, device, never_says, pick, shop_key
from plans import drawn, hall, opera, plan_with, row
from playwright.sync_api import Locator, Page, Route, expect
from seats import STOPS, add_from_list, lines_of, phone, sell_seats, take
from shopping import after, choose, orders, patch, says, sell, set_up_shop, sign_in, start_nginx
from stage import Stage, press, staged
from trade import merchant
from venue import SMALL_HALL, legend, sell_file

PRICES = {"gala-stalls-adult": "€59", "gala-stalls-child": "€29", "gala-balcony": "€35", "gala-programme": "€6"}


def zone(name: str) -> list[dict[str, Any]]:
    return [{**part, "name": f"{name}-{part['name']}"} for part in hall()]


def sell_theatre(stage: Stage, sale: str, stalls: list[dict[str, Any]] | None = None, **settings: object) -> str:
    """Stalls for adults and children, a balcony with one kind of ticket, and programmes."""
    stage.call("POST", "/v1/skus", {"sku": sale, "kind": "sale", "title": "The Long Way Home", **settings})
    sell_seats(stage, f"{sale}-stalls", stalls or zone("Stalls"), kind="sale", sale=sale, title="Stalls")
    for kind in ("Adult", "Child"):
        stage.call("POST", "/v1/skus", {"sku": f"{sale}-stalls-{kind.lower()}", "sale": f"{sale}-stalls", "title": kind})
    sell_seats(stage, f"{sale}-balcony", zone("Balcony"), sale=sale, title="Balcony")
    stage.call("POST", "/v1/skus", {"sku": f"{sale}-programme", "sale": sale, "title": "Programme", "stock": 2})
    return f"{stage.front}/shop/{sale}"


def summary(page: Page) -> Locator:
    return page.locator("#summary p")


def go_through_sign_in(stage: Stage, page: Page, buyer: str) -> None:
    def log_in(route: Route) -> None:
        sign_in(page, shop_key(stage), sub=buyer)
        [back] = parse_qs(urlsplit(route.request.url).query)["next"]
        route.fulfill(content_type="text/html", body=f'<a href="{back}">Back to the shop</a>')

    page.route("**/login?*", log_in)
    page.get_by_role("link", name="Sign in").click()
    page.get_by_role("link", name="Back to the shop").click()


def a_parent_on_a_phone_holds_two_adults_and_a_child_side_by_side(stage: Stage) -> None:
    ann = phone(stage, sell_theatre(stage, "gala"), "ann")
    plan_with(ann, "48 of 48 seats are free")
    expect(ann.get_by_role("button", name="Select your tickets")).to_be_disabled()
    for kind in ("Adult", "Adult", "Child"):
        ann.get_by_role("button", name=f"One more: Stalls: {kind}").tap()
    expect(summary(ann)).to_have_text(["2 × Stalls: Adult", "1 × Stalls: Child"])
    says(ann, "Child\n€29 · 48 left")
    stage.look(ann, "basket-best")
    choose(ann, "Hold for me")
    says(ann, "3 tickets are yours, for now")
    says(ann, "Stalls, row A, seats 1, 2, 3")
    expect(ann.locator("#price")).to_have_text("2 × €59 + 1 × €29")
    stage.look(ann, "basket-held")
    [order] = orders(stage, "gala")
    assert order["lines"] == [
        {"sku": "gala-stalls-adult", "quantity": 2, "seats": ["Stalls-A-1", "Stalls-A-2"]},
        {"sku": "gala-stalls-child", "quantity": 1, "seats": ["Stalls-A-3"]},
    ]


def tapped_seats_of_two_categories_make_one_order(stage: Stage) -> None:
    ann = phone(stage, sell_theatre(stage, "mixed", per_buyer_limit=4), "ann")
    plan_with(ann, "48 of 48 seats are free")
    first, second = drawn(ann)[8:10]
    for seat in (first, second):
        ann.touchscreen.tap(seat["x"], seat["y"])
    expect(summary(ann)).to_have_text(["2 × Stalls: Adult\nStalls, row B, seats 1, 2"])
    ann.get_by_role("button", name="One fewer: Stalls: Adult").tap()
    add(ann, "Stalls: Child")
    expect(ann.get_by_role("button", name="Choose 1 more seat")).to_be_disabled()
    ann.get_by_label("Show the seats of").select_option(label="Balcony")
    expect(ann.get_by_role("button", name="Stalls: Choose 1 more seat")).to_be_disabled()
    add_from_list(ann, "balcony, row c", "8")
    add(ann, "Programme")
    expect(ann.get_by_role("button", name="One more: Balcony")).to_be_disabled()
    add_from_list(ann, "balcony, row c", "7")
    ann.get_by_label("Show the seats of").select_option(label="Stalls")
    add_from_list(ann, "stalls-b", "2")
    add_from_list(ann, "stalls-b", "3")
    says(ann, "You can choose at most 2 seats.")
    stage.look(ann, "basket-own")
    choose(ann, "Hold for me")
    says(ann, "Stalls, row B, seats 1, 2\nBalcony, row C, seat 7")
    ann.get_by_label("Show the seats of").select_option(label="Balcony")
    assert len([seat for seat in drawn(ann, "--ink") if seat["width"] > 20]) == 1
    [order] = orders(stage, "mixed")
    assert [(line["sku"], line["quantity"], line.get("seats")) for line in order["lines"]] == [
        ("mixed-stalls-adult", 1, ["Stalls-B-1"]),
        ("mixed-stalls-child", 1, ["Stalls-B-2"]),
        ("mixed-balcony", 1, ["Balcony-C-7"]),
        ("mixed-programme", 1, None),
    ]


def a_refusal_leads_to_its_category_and_keeps_the_basket(stage: Stage) -> None:
    url = sell_theatre(stage, "tight", [row(f"Stalls-{name}", 2) for name in "ABC"])
    ann = device(stage, url, "ann")
    ann.get_by_label("Show the seats of").select_option(label="Balcony")
    add_from_list(ann, "balcony-a", "1")
    for name in ("Stalls: Adult", "Stalls: Adult", "Stalls: Child"):
        press(ann.get_by_role("button", name=f"One more: {name}"))
    choose(ann, "Hold for me")
    says(ann, "Stalls: At most 2 free seats are side by side. Nothing was ordered.")
    expect(ann.locator("#takeFewer")).to_be_hidden()
    # Only the refusal can tell the page that the seat is gone.
    ann.route("**/tight-balcony/map", lambda route: route.abort())
    take(stage, "tight-balcony", "Balcony-A-1")
    choose(ann, "Take 3 seats apart")
    says(ann, "Just taken: Balcony, row A, seat 1. Next best: Balcony, row A, seat 2.")
    stage.look(ann, "basket-refused")
    choose(ann, "Take this seat instead")
    choose(ann, "Take 3 seats apart")
    says(ann, "4 tickets are yours, for now")
    assert [len(line["seats"]) for line in lines_of(stage, "tight", "ann")] == [2, 1, 1]


def a_basket_waits_for_all_its_goods_and_is_ordered_once(stage: Stage) -> None:
    url = sell_theatre(stage, "once")
    patch(stage, "once-programme", opens_at=after(3600))
    ann = device(stage, url, "ann")
    add(ann, "Balcony", "Programme", "Programme")
    expect(ann.get_by_role("button", name="One more: Programme")).to_be_disabled()
    expect(ann.get_by_role("button", name="Not open yet")).to_be_disabled()
    patch(stage, "once-programme", opens_at=None)
    sent: list[Any] = []
    ann.on("request", lambda request: sent.append(request) if request.method == "POST" else None)
    ann.route("**/v1/orders", lambda route: route.abort())
    choose(ann, "Hold for me")
    says(ann, "No answer yet.")
    ann.reload()
    ann.unroute("**/v1/orders")
    says(ann, "1 × Balcony, 2 × Programme")
    assert len({(request.headers["idempotency-key"], request.post_data) for request in sent}) == 1 < len(sent)
    assert len(orders(stage, "once")) == 1


def a_basket_survives_the_sign_in(stage: Stage) -> None:
    url = sell_theatre(stage, "back", per_buyer_limit=4)
    stage.run("buy", "back-programme", "--buyer", "ann", "--confirm")
    ann = phone(stage, url, "")
    add(ann, "Stalls: Adult", "Stalls: Child")
    for seat in "12":
        add_from_list(ann, "stalls-d", seat)
    add(ann, "Balcony", "Balcony")
    go_through_sign_in(stage, ann, "ann")
    choose(ann, "Order more")
    stalls = ["1 × Stalls: Adult\nStalls, row D, seat 1", "1 × Stalls: Child\nStalls, row D, seat 2"]
    expect(summary(ann)).to_have_text([*stalls, "2 × Balcony"])
    expect(ann.get_by_role("button", name="Take 1 out")).to_be_disabled()
    press(ann.get_by_role("button", name="One fewer: Balcony"))
    choose(ann, "Hold for me")
    says(ann, "Stalls, row D, seats 1, 2\nBalcony, row A")

    # The next person at this browser starts with an empty basket.
    sign_in(ann, shop_key(stage), sub="bob")
    ann.reload()
    expect(ann.get_by_role("button", name="Select your tickets")).to_be_disabled()


def chosen_seats_wait_for_their_script_after_the_sign_in(stage: Stage) -> None:
    ann = phone(stage, sell_seats(stage, "saved", hall()), "")
    add_from_list(ann, "d", "7")
    ann.route("**/seats.js*", lambda route: route.fulfill(status=502))
    go_through_sign_in(stage, ann, "ann")
    says(ann, "On sale now")
    expect(ann.locator("#go")).to_be_disabled()
    says(ann, "The shop does not answer.")
    ann.unroute("**/seats.js*")
    choose(ann, "Hold for me")
    assert lines_of(stage, "saved", "ann")[0]["seats"] == ["D-7"]


def a_journey_survives_the_sign_in(stage: Stage) -> None:
    ann = phone(stage, sell_seats(stage, "night", [row("7-1", 4)], stops=STOPS), "")
    ann.get_by_label("From").select_option("Berlin")
    ann.get_by_label("To", exact=True).select_option("Nürnberg")
    ann.get_by_label("How many?").select_option("2")
    go_through_sign_in(stage, ann, "ann")
    choose(ann, "Hold for me")
    says(ann, "Berlin → Nürnberg\nCoach 7, row 1, seats 1, 2")


def choices_for_a_line_survive_a_sign_in_in_another_tab(stage: Stage) -> None:
    url = sell(stage, "drop", kind="sale", stock=0)
    for size in ("41", "42"):
        stage.call("POST", "/v1/skus", {"sku": f"drop-{size}", "sale": "drop", "title": size})
    stage.run("line", "set", "drop")
    ann = device(stage, url)
    pick(ann, "42", "41")
    context = ann.context
    ann.close()
    tab = context.new_page()
    sign_in(tab, shop_key(stage), sub="ann")
    tab.goto(url)
    choose(tab, "Join the queue")
    says(tab, "You chose 42, or else 41.")


def there_and_back_have_a_journey_each(stage: Stage) -> None:
    stage.call("POST", "/v1/skus", {"sku": "trip", "kind": "sale", "title": "Day trip"})
    for name, stops in (("There", STOPS), ("Back", STOPS[::-1])):
        sell_seats(stage, f"trip-{name.lower()}", [row("1-1", 4)], stops=stops, sale="trip", separate_seats=True, title=name)
    ann = device(stage, f"{stage.front}/shop/trip", "ann")
    for name, start, end in (("There", "Berlin", "Nürnberg"), ("Back", "Nürnberg", "Berlin")):
        add(ann, name)
        ann.get_by_label("From").select_option(start)
        ann.get_by_label("To", exact=True).select_option(end)
    expect(summary(ann)).to_have_text(["1 × There\nBerlin → Nürnberg", "1 × Back\nNürnberg → Berlin"])
    stage.look(ann, "basket-trains")
    choose(ann, "Hold for me")
    says(ann, "Berlin → Nürnberg\nCoach 1, row 1, seat 1\nNürnberg → Berlin\nCoach 1, row 1, seat 1")


def a_ticket_keeps_its_journey_when_another_train_gets_one(stage: Stage) -> None:
    stage.call("POST", "/v1/skus", {"sku": "pair", "kind": "sale"})
    for name, stops in (("Long", STOPS), ("Short", STOPS[1:])):
        sell_seats(stage, f"pair-{name}", [row("1-1", 4)], stops=stops, sale="pair", separate_seats=True, title=name)
    ann = device(stage, f"{stage.front}/shop/pair", "ann")
    plan_with(ann, "4 of 4 seats are free")
    add(ann, "Long", "Short")
    ann.get_by_label("To", exact=True).select_option("Nürnberg")
    expect(summary(ann)).to_have_text(["1 × Long\nHamburg → München", "1 × Short\nBerlin → Nürnberg"])


def seats_are_spelled_out_only_where_their_names_allow_it(stage: Stage) -> None:
    seats = {"Upper-Circle-AA": "12a", "225-1": "21", "Table 3": "4", "Box 2": "left", "A": "1-2"}
    url = sell_seats(stage, "named", [{"name": name, "seats": [seat]} for name, seat in seats.items()])
    stage.run("buy", "named:5", "--apart", "--buyer", "ann")
    ann = device(stage, url, "ann")
    says(ann, "Upper-Circle, row AA, seat 12a\nSection 225, row 1, seat 21\nTable 3, seat 4\nSeats Box 2-left, A-1-2")


def names_stay_text_in_three_languages(stage: Stage) -> None:
    markup = "<img src=x onerror=alert(1)>{count}|$&"
    url = sell_theatre(stage, "marked", zone(markup))
    patch(stage, "marked-stalls", title=markup)
    patch(stage, "marked-stalls-child", title="<b>Child")
    for locale, more, go, held in [
        ("de-DE", "Eins mehr: ", "Für mich reservieren", f"{markup}, Reihe A, Plätze 1, 2"),
        ("zh-CN", "增加一件：", "为我保留", f"{markup} B排 1, 2座"),
        ("en-GB", "One more: ", "Hold for me", f"{markup}, row C, seats 1, 2"),
    ]:
        page = device(stage, url, locale, locale)
        for kind in (0, 1):
            page.get_by_role("button", name=more + markup).nth(kind).click()
        expect(summary(page)).to_contain_text([markup, "<b>Child"])
        stage.look(page, f"basket-{locale}")
        choose(page, go)
        says(page, held)
        expect(page.locator("img[src=x]")).to_have_count(0)
        page.context.close()


def a_sale_whose_items_are_closed_is_not_sold_out(stage: Stage) -> None:
    ann = device(stage, sell_file(stage, "halted", SMALL_HALL, "--kinds", "Adult,Child"), "ann")
    stage.run("sku", "close", "halted-Front")
    says(ann, "On sale now")
    stage.run("sku", "close", "halted-Back")
    says(ann, "The sale is closed for now")
    office = merchant(stage, "sales/halted")
    says(office, "all items with units left are closed")
    never_says(office, "sold out")
    stage.look(office, "basket-halted")
    says(merchant(stage, "sales"), "its items are closed")

    # One category is sold out, and the other could still sell.
    stage.run("sku", "open", "halted-Back")
    says(ann, "On sale now")
    stage.run("sku", "set", "halted-Back-Adult", "--hold-ttl-ms", "0")
    stage.run("buy", "halted-Back-Adult", "--seats", ",".join(f"B-{seat}" for seat in range(1, 7)), "--buyer", "bob")
    says(ann, "The sale is closed for now")
    stage.run("line", "set", "halted")
    says(ann, "The sale is closed for now, but you can join.")
    pick(ann, "Front: Adult")
    choose(ann, "Join the queue")
    says(ann, "You keep your place in case it goes on.")

    for category in ("Front", "Back"):
        patch(stage, f"halted-{category}", closes_at=after(-1))
    expect(ann.locator("#head")).to_have_text("The sale is closed")
    expect(office.locator(".heading")).to_contain_text("over")


def the_best_seats_of_two_categories_are_several(stage: Stage) -> None:
    ann = device(stage, sell_file(stage, "both", SMALL_HALL), "ann")
    plan_with(ann, "12 of 12 seats are free")
    add(ann, "Front")
    says(ann, "You get the best free seat.")
    press(legend(ann).nth(1))
    add(ann, "Back")
    says(ann, "You get the best free seats of each category.")


def beside_an_order_the_other_seats_do_not_look_taken(stage: Stage) -> None:
    ann = device(stage, sell_file(stage, "beside", opera()), "ann")
    plan_with(ann, "1,000 of 1,000 seats are free")
    never_says(ann, "Other seats")
    add(ann, "Gold")
    choose(ann, "Hold for me")
    says(ann, "Other seats")
    stage.look(ann, "basket-beside")
    ann = device(stage, sell_file(stage, "rings", SMALL_HALL), "ann")
    add(ann, "Front")
    choose(ann, "Hold for me")
    says(ann, "Other seats")
    others = drawn(ann, "--seat-taken")
    is_filled = """(canvas, { x, y, width }) => {
      const box = canvas.getBoundingClientRect(), pen = canvas.getContext("2d");
      const at = (share) => String(pen.getImageData(x - box.x + share * width, y - box.y, 1, 1).data);
      return at(0.27) === at(0.42);
    }"""
    assert len(others) == 11 and not ann.locator("canvas").evaluate(is_filled, others[0]), others


def a_category_that_the_picture_lacks_is_named_in_the_legend(stage: Stage) -> None:
    url = sell_file(stage, "grown", SMALL_HALL)
    sell_seats(stage, "grown-extra", [row("Pit-A", 4)], sale="grown", title="Pit")
    ann = device(stage, url, "ann")
    expect(ann.get_by_role("group", name="Categories")).to_contain_text("With a separate seating plan: Pit")
    stage.look(ann, "basket-outside")


if __name__ == "__main__":
    with staged(__doc__) as running:
        running.ask_for_keys()
        start_nginx(running)
        set_up_shop(running, **SHOP, skus={sku: {"price": price} for sku, price in PRICES.items()})
        running.play(
            a_parent_on_a_phone_holds_two_adults_and_a_child_side_by_side,
            tapped_seats_of_two_categories_make_one_order,
            a_refusal_leads_to_its_category_and_keeps_the_basket,
            a_basket_waits_for_all_its_goods_and_is_ordered_once,
            a_basket_survives_the_sign_in,
            chosen_seats_wait_for_their_script_after_the_sign_in,
            a_journey_survives_the_sign_in,
            choices_for_a_line_survive_a_sign_in_in_another_tab,
            there_and_back_have_a_journey_each,
            a_ticket_keeps_its_journey_when_another_train_gets_one,
            seats_are_spelled_out_only_where_their_names_allow_it,
            names_stay_text_in_three_languages,
            a_sale_whose_items_are_closed_is_not_sold_out,
            the_best_seats_of_two_categories_are_several,
            beside_an_order_the_other_seats_do_not_look_taken,
            a_category_that_the_picture_lacks_is_named_in_the_legend,
        )
