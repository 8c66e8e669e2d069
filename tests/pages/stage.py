"""What the scripts share: a real cluster, Chromium, and screenshots."""

import argparse
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import urllib.error
import urllib.request
import uuid
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from playwright.sync_api import Browser, Locator, Page, Route, expect, sync_playwright

TOP = Path(__file__).resolve().parents[2]
PAGES = TOP / "node/src/http/pages"
PATIENCE_S = 40


def http(method: str, url: str, body: object = None, key: str = "") -> tuple[int, str]:
    """Status and body; status 0 if nobody answers."""
    headers = {"Content-Type": "application/json"}
    if body:
        headers["Idempotency-Key"] = str(uuid.uuid4())
    if key:
        headers["Authorization"] = f"Bearer {key}"
    request = urllib.request.Request(url, json.dumps(body).encode() if body else None, headers, method=method)
    try:
        with urllib.request.urlopen(request, timeout=20) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        return error.code, error.read().decode()
    except OSError:
        return 0, ""


def until(what: str, holds: Callable[[], object], page: Page | None = None) -> None:
    """Waits for a condition. The routes of `page` are served meanwhile."""
    deadline = time.monotonic() + PATIENCE_S
    while not holds():
        assert time.monotonic() < deadline, f"waited in vain for {what}"
        if page:
            page.wait_for_timeout(100)
        else:
            time.sleep(0.1)


def press(target: Locator) -> None:
    """Reaches a control with Tab alone, and presses Enter."""
    expect(target).to_be_enabled()
    for _ in range(80):
        if target.evaluate("element => element === document.activeElement"):
            return target.page.keyboard.press("Enter")
        target.page.keyboard.press("Tab")
    raise AssertionError(f"the keyboard does not reach {target}")


class Stage:
    """Three nodes of `holdfast dev`, and a browser."""

    def __init__(self, options: argparse.Namespace, browser: Browser, cleanup: ExitStack) -> None:
        self.options, self.browser, self.cleanup = options, browser, cleanup
        self.dir = Path(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="holdfast-pages-")))
        self.key = ""
        self.errors: list[str] = []
        self.start(options.holdfast, "dev", "--data", self.dir / "data", "--base-port", str(options.base_port))
        until("the greeting of dev", lambda: f"watch  {self.admin(1)}/console" in (self.dir / "output").read_text())

    def url(self, above_base: int) -> str:
        return f"http://127.0.0.1:{self.options.base_port + above_base}"

    def api(self, node: int) -> str:
        return self.url(10 * node)

    def admin(self, node: int) -> str:
        return self.url(10 * node + 1)

    def environment(self) -> dict[str, str]:
        api, admin = (",".join(map(listener, (1, 2, 3))) for listener in (self.api, self.admin))
        return {**os.environ, "HOLDFAST_API": api, "HOLDFAST_ADMIN": admin, "HOLDFAST_KEY": self.key}

    def start(self, *command: str | Path) -> None:
        """Starts a process that ends with the script."""
        with open(self.dir / "output", "a") as output:
            process = subprocess.Popen(command, stdout=output, stderr=output, env=self.environment())
        self.cleanup.callback(process.wait)
        self.cleanup.callback(process.terminate)

    def holdfast(self, *arguments: str | Path) -> str:
        return subprocess.check_output([self.options.holdfast, *arguments], env=self.environment(), text=True).strip()

    def call(self, method: str, path: str, body: object = None, node: int = 1) -> Any:
        """A call of an operator, which must succeed."""
        status, text = http(method, self.admin(node) + path, body, self.key)
        assert status in (200, 201, 202), f"{method} {path}: {status} {text}"
        return json.loads(text)

    def ask_for_keys(self) -> None:
        self.key = self.holdfast("key", "root", "--secret-file", self.dir / "data/access.secret")
        self.holdfast("access", "keys")

    def kill(self, node: int) -> None:
        os.kill(int((self.dir / f"data/node-{node}.pid").read_text()), signal.SIGKILL)

    def revive(self, *nodes: int) -> None:
        data = self.dir / "data"
        for node in nodes:
            self.start(self.options.holdfast, "serve", "--config", data / "cluster.toml", "--node", str(node), "--data", data / f"node-{node}")
        until("all nodes", lambda: all(http("GET", f"{self.api(node)}/readyz")[0] == 200 for node in (1, 2, 3)))

    def page(self) -> Page:
        """The page of a new visitor."""
        page = self.browser.new_context(viewport={"width": 1280, "height": 720}, reduced_motion="reduce").new_page()
        page.on("pageerror", lambda error: self.errors.append(str(error)))
        page.on("console", lambda line: self.errors.append(line.text) if "Content Security Policy" in line.text else None)
        if self.options.from_disk:
            page.context.route(lambda url: urlsplit(url).path.startswith(("/console", "/shop/")), from_disk)
        return page

    def look(self, page: Page, name: str) -> None:
        """Checks that the page fits a phone and a desk, and takes pictures if they are wanted."""
        whole = page.locator("dialog[open]").count() == 0
        for width in (390, 1280):
            page.set_viewport_size({"width": width, "height": 720})
            assert page.evaluate("document.documentElement.scrollWidth") <= width, f"{name} is wider than {width} pixels"
            if self.options.shots:
                for scheme in ("dark", "light"):
                    page.emulate_media(color_scheme="dark" if scheme == "dark" else "light")
                    page.screenshot(path=self.options.shots / f"{name}-{width}-{scheme}.png", full_page=whole)

    def play(self, *scenes: Callable[["Stage"], None]) -> None:
        for scene in scenes:
            scene(self)
            assert not self.errors, self.errors
            for context in self.browser.contexts:
                context.close()
            print("ok", scene.__name__.replace("_", " "), flush=True)


def from_disk(route: Route) -> None:
    path = urlsplit(route.request.url).path.replace("/shop/page/", "/")
    route.fulfill(path=PAGES / ("shop.html" if path.startswith("/shop/") else "console/index.html" if path == "/console" else path[1:]))


@contextmanager
def staged(about: str | None) -> Iterator[Stage]:
    parser = argparse.ArgumentParser(description=about)
    parser.add_argument("holdfast", help="path of the program")
    parser.add_argument("--base-port", type=int, default=24100, help="the 50 ports from this one on must be free")
    parser.add_argument("--shots", type=Path, help="folder for screenshots")
    parser.add_argument("--from-disk", action="store_true", help="take the pages from the source tree: no build after a change")
    options = parser.parse_args()
    chromium = shutil.which("chromium") or sys.exit("NOT RUN: no chromium is on the path")
    expect.set_options(timeout=PATIENCE_S * 1000)
    with sync_playwright() as playwright, ExitStack() as cleanup:
        browser = playwright.chromium.launch(executable_path=chromium)
        cleanup.callback(browser.close)
        stage = Stage(options, browser, cleanup)
        try:
            yield stage
        except Exception:
            shown = [page.inner_text("body") for context in browser.contexts for page in context.pages]
            print((stage.dir / "output").read_text()[-2000:], *shown, *stage.errors, sep="\n---\n", file=sys.stderr)
            raise
