"""What the scripts for the shop page share: nginx with shop.conf, the shop's settings and tokens, and a buyer's moves."""

import json
import shutil
import time
from datetime import UTC, datetime, timedelta
from typing import Any
from urllib.parse import quote

import jwt
from harness import TOP, http, until
from playwright.sync_api import Page, expect
from stage import BUNDLE, Stage, press

NGINX_CONF = """daemon off; master_process off; pid nginx.pid; error_log stderr crit; events {}
http {
    log_format asked '$request_uri $upstream_addr'; access_log asked.log asked;
    client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path f; uwsgi_temp_path u; scgi_temp_path s;
    include shop.conf;
}"""


def start_nginx(stage: Stage, conf: str = "") -> None:
    conf = conf or (TOP / "deploy/nginx/shop.conf").read_text()
    address = stage.front.removeprefix("http://")
    for theirs, ours in [("listen 80 ", f"listen {address} "), ("/var/cache", str(stage.dir)), ("/var/www/holdfast", str(stage.dir))]:
        assert theirs in conf
        conf = conf.replace(theirs, ours)
    (stage.dir / "shop.conf").write_text(conf)
    (stage.dir / "nginx.conf").write_text(NGINX_CONF)
    (stage.dir / "holdfast-servers.conf").write_text(stage.run("deploy", "nginx"))
    stage.start("nginx", shutil.which("nginx") or "/usr/sbin/nginx", "-p", stage.dir, "-c", "nginx.conf")
    until("nginx", lambda: http("GET", f"{stage.front}/v1/time")[0] == 200)


def sell(stage: Stage, sku: str, **settings: object) -> str:
    """Creates a SKU, and returns the address of its page."""
    stage.call("POST", "/v1/skus", {"sku": sku, "title": "Tour shirt, M", "stock": 3486, **settings})
    return f"{stage.front}/shop/{quote(sku, safe='')}?utm_source=mail"


def sell_sizes(stage: Stage, sale: str, stocks: dict[str, int], **settings: object) -> str:
    """Creates a sale with a SKU for each size, and returns the address of its page."""
    stage.call("POST", "/v1/skus", {"sku": sale, "kind": "sale", "title": "Runner 90", "per_buyer_limit": 1, **settings})
    for size, stock in stocks.items():
        stage.call("POST", "/v1/skus", {"sku": f"{sale}-{size}", "sale": sale, "title": f"Runner 90, {size}", "stock": stock})
    return f"{stage.front}/shop/{sale}"


def join(stage: Stage, sale: str, buyer: str, *sizes: str) -> Any:
    return stage.call("POST", f"/v1/skus/{sale}/line", {"buyer": buyer, "choices": [f"{sale}-{size}" for size in sizes]})


def visit(stage: Stage, url: str) -> Page:
    page = stage.page()
    page.goto(url)
    return page


def choose(page: Page, name: str) -> None:
    page.wait_for_timeout(650)  # The page takes anything faster for a double click.
    press(page.get_by_role("button", name=name))


def says(page: Page, text: str) -> None:
    expect(page.locator("main")).to_contain_text(text, use_inner_text=True)


def details_say(page: Page, text: str) -> None:
    """Unfolds the details, which must have the text, and folds them again."""
    summary = page.locator("#details summary")
    expect(page.locator("#facts")).to_be_hidden()
    summary.click()
    expect(page.locator("#facts")).to_contain_text(text, use_inner_text=True)
    summary.click()


def shows_large(page: Page, number: str, label: str) -> None:
    expect(page.locator("#number b")).to_have_text(number)
    expect(page.locator("#number")).to_contain_text(label)
    expect(page.locator("#number")).to_be_visible()


def agree_to(page: Page, button: str) -> None:
    choose(page, button)
    press(page.get_by_role("dialog").get_by_role("button", name="Confirm"))


def orders(stage: Stage, sku: str, node: int = 1) -> Any:
    return stage.call("GET", f"/v1/orders?sku={quote(sku, safe='')}", node=node)["orders"]


def token_of(shop_key: str, **claims: object) -> str:
    name, secret = shop_key.rsplit(".", 1)
    return jwt.encode({"exp": int(time.time()) + 900, **claims}, secret, headers={"kid": name})


def sign_in(page: Page, shop_key: str, **claims: object) -> None:
    """Plays the shop's server, which gives the page its token."""
    token = token_of(shop_key, **claims)
    page.context.route("**/token", lambda route: route.fulfill(body=token))


def give_up(page: Page, button: str) -> None:
    choose(page, button)
    press(page.get_by_role("dialog").get_by_role("button", name="Give it up"))


def saved_page(stage: Stage, **attributes: str) -> str:
    """A shop's copy of the page, with these `data-` attributes."""
    page = (BUNDLE / "page.html").read_text() if stage.options.from_disk else http("GET", f"{stage.url(1)}/shop/demo").text
    for name, value in attributes.items():
        empty = f'data-{name.replace("_", "-")}=""'
        assert empty in page
        page = page.replace(empty, f'{empty[:-1]}{value}"')
    return page


def set_up_shop(stage: Stage, **settings: object) -> None:
    (stage.dir / "settings.json").write_text(json.dumps(settings))


def after(seconds: int) -> str:
    return (datetime.now(UTC) + timedelta(seconds=seconds)).isoformat(timespec="seconds")


def patch(stage: Stage, sku: str, **settings: object) -> None:
    headers = {"If-Match": "*", **({"Authorization": f"Bearer {stage.operator_key}"} if stage.operator_key else {})}
    with stage.browser.new_context() as context:
        answer = context.request.patch(f"{stage.url(1, 'admin')}/v1/skus/{sku}", data=settings, headers=headers)
        assert answer.ok, answer.text()
