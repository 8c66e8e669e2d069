"""The harness with a browser: Chromium, the keyboard, axe-core, and screenshots."""

import argparse
import os
import re
import shutil
import sys
from collections.abc import Callable, Iterator
from contextlib import closing, contextmanager
from functools import cache
from itertools import product
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from harness import HOST, NODES, TOP, Site, arguments, call, until
from playwright.sync_api import Browser, Locator, Page, Route, expect, sync_playwright

PAGES = TOP / "node/http/src/pages"
BUNDLE = PAGES / "shop/dist"
PATIENCE_MS = 40_000
# The one rule that WCAG 2.2 adds is off by default.
AXE = """async () => (await axe.run({ resultTypes: ["violations"], rules: { "target-size": { enabled: true } } })).violations
    .flatMap((rule) => rule.nodes.map((node) => `${rule.id} at ${node.target}: ${node.failureSummary}`))"""


def serving(page: Page) -> Callable[[float], None]:
    """A pause for `until`, during which the routes of `page` are served."""
    return lambda seconds: page.wait_for_timeout(1000 * seconds)


def press(target: Locator) -> None:
    """Reaches a control with Tab alone, and presses Enter."""
    expect(target).to_be_enabled()
    for _ in range(80):
        if target.evaluate("element => element === document.activeElement"):
            return target.page.keyboard.press("Enter")
        target.page.keyboard.press("Tab")
    raise AssertionError(f"the keyboard does not reach {target}")


def show_as(page: Page, width: int, is_dark: bool) -> None:
    page.set_viewport_size({"width": width, "height": 720})
    page.emulate_media(color_scheme="dark" if is_dark else "light")


@cache
def axe_source() -> str:
    """axe-core lies with the other JavaScript tools, whose `node_modules/.bin` is on the path."""
    places = [Path(folder).parent for folder in os.get_exec_path()] + [TOP / "target/tools/node_modules"]
    found = [file for place in places if (file := place / "axe-core/axe.min.js").exists()]
    return found[0].read_text() if found else sys.exit("NOT RUN: axe-core is missing; `.ci/long shop` installs it")


def check_with_axe(page: Page, name: str) -> None:
    """Fails if any default rule of axe-core, or that of WCAG 2.2, objects to the page as it is now."""
    # Unlike a script element, this is not subject to the page's Content-Security-Policy.
    if not page.evaluate("'axe' in window"):
        page.evaluate(f"() => {{ {axe_source()} }}")
    findings = page.evaluate(AXE)
    assert not findings, "\n".join([f"axe-core objects to {name}:", *findings])


class Stage(Site):
    """Three nodes of `holdfast dev`, and a browser."""

    def __init__(self, options: argparse.Namespace, browser: Browser) -> None:
        super().__init__(options.holdfast, options.base_port)
        self.options, self.browser = options, browser
        # Where a script may start nginx.
        self.front = f"http://{HOST}:{self.base_port}"
        self.errors: list[str] = []

    def call(self, method: str, path: str, body: object = None, node: int = 1) -> Any:
        """A call of an operator, which must succeed."""
        return call(self.url(node, "admin") + path, body, method, self.operator_key)

    def ask_for_keys(self) -> None:
        self.become_operator()
        self.run("access", "keys")

    def revive(self, *nodes: int, clock_offset_ms: int = 0, flags: tuple[str, ...] = ()) -> None:
        for node in nodes:
            place = [f"--config={self.data}/cluster.toml", f"--node={node}", f"--data={self.data}/node-{node}"]
            self.start(f"node-{node}", self.program, "serve", *place, *flags, f"--clock-offset-ms={clock_offset_ms}")
        until("all nodes", lambda: all(call(f"{self.url(node)}/readyz") for node in NODES))

    def page(self, locale: str = "en-US", has_touch: bool = False, zone: str | None = None) -> Page:
        """The page of a new visitor."""
        context = self.browser.new_context(
            viewport={"width": 1280, "height": 720}, reduced_motion="reduce", locale=locale, has_touch=has_touch, timezone_id=zone
        )
        page = context.new_page()
        page.on("pageerror", lambda error: self.errors.append(str(error)))
        page.on("console", lambda line: self.errors.append(line.text) if "Content Security Policy" in line.text else None)
        if self.options.from_disk:
            # With a function instead of a pattern, every call of the API would wait for this script.
            page.context.route(re.compile(r"^https?://[^/]+/(console|shop/)"), from_disk)
        return page

    def look(self, page: Page, name: str) -> None:
        """Checks that the page fits a phone and a desk and passes axe-core, in dark and light. Takes pictures if they are wanted."""
        self.shoot(page, name)
        for width, is_dark in ((390, True), (1280, False)):
            show_as(page, width, is_dark)
            assert page.evaluate("document.documentElement.scrollWidth") <= width, f"{name} is wider than {width} pixels"
            check_with_axe(page, f"{name} at {width} pixels")

    def shoot(self, page: Page, name: str) -> None:
        """With `--shots`, takes four pictures: phone and desk, dark and light."""
        if self.options.shots:
            whole = page.locator("dialog[open]").count() == 0
            for width, scheme in product((390, 1280), ("dark", "light")):
                show_as(page, width, scheme == "dark")
                page.screenshot(path=self.options.shots / f"{name}-{width}-{scheme}.png", full_page=whole)

    def play(self, *scenes: Callable[["Stage"], None]) -> None:
        for scene in scenes:
            if self.options.only and not any(word in scene.__name__ for word in self.options.only):
                continue
            scene(self)
            assert not self.errors, self.errors
            for context in self.browser.contexts:
                context.close()
            print("ok", scene.__name__.replace("_", " "), flush=True)


def from_disk(route: Route) -> None:
    path = urlsplit(route.request.url).path
    if path in ("/shop/page/seats.js", "/shop/page/texts.js"):
        return route.fulfill(path=BUNDLE / Path(path).name, content_type="text/javascript")
    if path.startswith("/shop/"):
        return route.fallback() if path.startswith("/shop/page/") else route.fulfill(path=BUNDLE / "page.html")
    route.fulfill(path=PAGES / ("console/index.html" if path == "/console" else path[1:]))


@contextmanager
def staged(about: str | argparse.ArgumentParser | None, has_dev: bool = True) -> Iterator[Stage]:
    parser = about if isinstance(about, argparse.ArgumentParser) else arguments(about)
    parser.add_argument("--shots", type=Path, help="folder for screenshots")
    parser.add_argument("--from-disk", action="store_true", help="take the pages from the source tree: no Cargo after a change")
    parser.add_argument("--only", action="append", metavar="WORD", help="play only the scenes with this in their name; may be repeated")
    options = parser.parse_args()
    # The headless shell opens a page in about half the time.
    chromium = shutil.which("chromium-headless-shell") or shutil.which("chromium") or sys.exit("NOT RUN: no chromium is on the path")
    expect.set_options(timeout=PATIENCE_MS)
    with (
        sync_playwright() as playwright,
        closing(playwright.chromium.launch(executable_path=chromium)) as browser,
        Stage(options, browser) as stage,
    ):
        if has_dev:
            stage.dev()
            until("the greeting of dev", lambda: f"watch  {stage.url(1, 'admin')}/console" in stage.log("dev"))
        try:
            yield stage
        except Exception:
            shown = [page.inner_text("body") for context in browser.contexts for page in context.pages]
            print(*shown, *stage.errors, sep="\n---\n", file=sys.stderr)
            raise
