"""The browsers of signed-in buyers, in a shop that has tokens."""

import re
from functools import cache

from playwright.sync_api import Page, expect
from shopping import sign_in
from stage import Stage

SHOP = {"token_url": "/token", "sign_in": "/login?next={page}", "checkout": "/pay?order={order}"}
PICTURE = """<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 800 800"><path fill="#fde3cf" d="M0 0h800v800H0z"/>
<path fill="#c2410c" d="M170 460l20-160 70 35 70-45 110 95 150 35q50 15 50 40z"/><path fill="#fff" d="M160 460h490v40H160z"/></svg>"""
# A browser without a screen never hides a tab, shows no notification and has no wake lock, so the script plays them.
# The lock has the rule of WebKit: the first needs a tap.
HIDING = """
Object.defineProperty(document, "hidden", { get: () => window.isHidden ?? false });
window.hide = (isHidden) => { window.isHidden = isHidden; document.dispatchEvent(new Event("visibilitychange")) };
addEventListener("click", () => { window.tappedAt = Date.now() }, true);
Object.assign(navigator.wakeLock ?? {}, {
  async request() {
    if (!window.lock && !(Date.now() - window.tappedAt < 1000)) throw new DOMException("no tap", "NotAllowedError");
    return (window.lock = { released: false, async release() { this.released = true } });
  },
});
window.notices = [];
window.Notification = class {
  static permission = "default";
  static async requestPermission() { return (Notification.permission = "granted") }
  constructor(title) { notices.push(title) }
};"""


@cache
def shop_key(stage: Stage) -> str:
    return stage.run("key", "create", "web", "--role", "shop")


def device(stage: Stage, url: str, buyer: str = "", locale: str = "en-US", has_touch: bool = False, **claims: object) -> Page:
    """A new browser at `url`, in which this buyer is signed in, or nobody."""
    page = stage.page(locale, has_touch)
    page.context.add_init_script(HIDING)
    page.context.route("**/runner.svg", lambda route: route.fulfill(body=PICTURE, content_type="image/svg+xml"))
    page.context.route("**/token", lambda route: route.fulfill(status=401))
    if buyer:
        sign_in(page, shop_key(stage), sub=buyer, **claims)
    page.goto(url)
    return page


def never_says(page: Page, text: str) -> None:
    expect(page.locator("main")).not_to_contain_text(text, use_inner_text=True, timeout=1)


def is_awake(page: Page) -> bool:
    return bool(page.evaluate("window.lock?.released === false"))


def come_back(page: Page) -> None:
    page.wait_for_timeout(1050)  # The page takes anything faster for one return.
    page.evaluate("hide(false)")


def pick(page: Page, *sizes: str) -> None:
    for size in sizes:
        page.get_by_label(re.compile(f"^{size}")).check()


def add(page: Page, *goods: str) -> None:
    """Puts one of each into the basket."""
    for name in goods:
        page.get_by_role("button", name=f"One more: {name}", exact=True).click()
