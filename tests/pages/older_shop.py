#!/usr/bin/env python3
"""A shop that still has the shop.conf and a copy of the page of 0.2.0. Needs what shop.py needs, and a clone with that release."""

from harness import TOP, run
from shopping import choose, orders, saved_page, says, sell, sign_in, start_nginx
from stage import Stage, staged

RELEASE = "d2a2593"


def released(path: str) -> str:
    return run("git", "show", f"{RELEASE}:{path}", cwd=TOP)


def its_shop_conf_serves_the_new_page(stage: Stage) -> None:
    page = stage.page()
    page.goto(sell(stage, "plain"))
    choose(page, "Hold for me")
    says(page, "It is yours, for now")


def its_copy_joins_a_line_and_a_new_copy_goes_on(stage: Stage) -> None:
    stage.ask_for_keys()
    key = stage.run("key", "create", "web", "--role", "shop")
    url = sell(stage, "queued", stock=1)
    stage.run("line", "set", "queued")
    bob = stage.call("POST", "/v1/skus/queued/line", {"buyer": "bob"})
    copy = stage.dir / "shop.html"
    copy.write_text(released("node/src/http/pages/shop.html").replace('data-token-url=""', 'data-token-url="/token"'))
    desk, phone = stage.page(), stage.page()
    for page in (desk, phone):
        page.context.unroute_all()
        sign_in(page, key, sub="ann")
    desk.goto(url)
    choose(desk, "Join the line")
    says(desk, "Ticket 1,")
    stage.run("order", "release", bob["order"]["id"])
    says(desk, "It is yours, for now")

    # This shop.conf does not pass on what a buyer has. The browser's storage has it, and joining again finds it.
    copy.write_text(saved_page(stage, token_url="/token"))
    desk.goto(f"{url}&again")
    says(desk, "Your turn has come.")
    phone.goto(url)
    says(phone, "If you have joined on another device, joining again finds your place.")
    choose(phone, "Join the line")
    says(phone, f"Order {orders(stage, 'queued')[0]['id']}")


if __name__ == "__main__":
    with staged(__doc__) as running:
        start_nginx(running, released("deploy/nginx/shop.conf"))
        running.play(its_shop_conf_serves_the_new_page, its_copy_joins_a_line_and_a_new_copy_goes_on)
