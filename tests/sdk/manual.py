#!/usr/bin/env python3
"""The installed SDKs run the manual's examples and make each of their calls at real nodes, the TypeScript one also in Chromium."""

import json
import os
import re
import secrets
import shutil
from base64 import b64encode
from http.server import BaseHTTPRequestHandler, HTTPServer
from typing import Any

from harness import HOST, PATIENCE_SECONDS, TOP, Checks, Site, arguments, run
from install import Installed
from playwright.sync_api import sync_playwright

MOST_LINES = 15
IN_A_BROWSER = "## In a browser"


def examples(markdown: str, language: str, site: Site) -> list[str]:
    """The blocks of one language, with the ports of this cluster."""
    moved = re.sub(r"\b71([1-3][01])\b", lambda port: str(site.base_port + int(port[1])), markdown)
    return re.findall(rf"```{language}\n(.*?)```", moved, re.DOTALL)


def output(installed: Installed, language: str, program: str, env: dict[str, str]) -> str:
    command = ["node", "--input-type=module", "--eval"] if language == "js" else [str(installed.python), "-c"]
    return run(*command, program, cwd=installed.dir, env=os.environ | env, seconds=2 * PATIENCE_SECONDS)


def first_example(site: Site, installed: Installed, checks: Checks) -> None:
    guide = (TOP / "docs/shops.md").read_text()
    for language in ("js", "python"):
        example = examples(guide, language, site)[0]
        checks.that(len(example.splitlines()) <= MOST_LINES, f"the guide's first example in {language} has at most {MOST_LINES} lines")
        checks.that(output(installed, language, example, {}) == examples(guide, "text", site)[0].strip(), "it prints what the guide says")


def page_of_the_sdks(site: Site, installed: Installed, checks: Checks, env: dict[str, str]) -> None:
    """The blocks of a language are one program. A comment `prints: …` says what its line prints."""
    page = (TOP / "docs/sdk.md").read_text().partition(IN_A_BROWSER)[0]
    site.run("sku", "create", "cap", "--stock", 10)
    site.run("line", "set", "cap")
    for language in ("js", "python"):
        program = "".join(examples(page, language, site))
        printed, promised = output(installed, language, program, env).splitlines(), re.findall(r" prints: (.*)", program)
        checks.that(printed == promised, f"the examples of docs/sdk.md in {language} print {promised}: {printed}")


def real_webhook(site: Site) -> dict[str, Any]:
    """The first request of `holdfast webhook`, and its secret."""
    got: dict[str, Any] = {"secret": f"whsec_{b64encode(secrets.token_bytes(32)).decode()}"}

    class Receiver(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            got.update(headers=dict(self.headers), body=self.rfile.read(int(self.headers["content-length"])).decode())
            self.send_response_only(204)
            self.end_headers()

    secret_file = site.dir / "webhook.secret"
    secret_file.touch(0o600)
    secret_file.write_text(got["secret"])
    with HTTPServer((HOST, 0), Receiver) as receiver:
        options = [f"--url=http://{HOST}:{receiver.server_port}", f"--secret-file={secret_file}", "--cursor=cursor", "--only=order-held"]
        sender = site.start("webhook", "env", "-i", f"HOLDFAST_ADMIN={site.urls('admin')}", site.program, "webhook", *options, "--from=0")
        receiver.timeout = PATIENCE_SECONDS
        receiver.handle_request()
        sender.terminate()
    return got


def in_a_browser(site: Site, installed: Installed, checks: Checks, token: str) -> None:
    """The page has the origin of a node. The first answer to its order is lost, and its first token is refused."""
    example = examples((TOP / "docs/sdk.md").read_text().partition(IN_A_BROWSER)[2], "js", site)[0]
    html = '<script type="importmap">{"imports": {"holdfast-sdk": "/sdk/index.js"}}</script>' + f'<script type="module">{example}</script>'
    dist, tokens = installed.dir / "node_modules/holdfast-sdk/dist", [token, "ended"]
    lost: list[str] = []

    def lose_first_order(route: Any) -> None:
        if lost:
            route.continue_()
            return
        answer = route.fetch()
        if answer.status == 201:
            lost.append(answer.json()["id"])
            route.abort()
        else:
            route.fulfill(response=answer)

    with sync_playwright() as playwright:
        page = playwright.chromium.launch(executable_path=shutil.which("chromium"), args=["--no-proxy-server"]).new_page()
        page.on("pageerror", lambda error: print(error))
        page.route("**/page", lambda route: route.fulfill(content_type="text/html", body=html))
        page.route("**/sdk/*.js", lambda route: route.fulfill(path=dist / route.request.url.rsplit("/", 1)[1]))
        page.route("**/token", lambda route: route.fulfill(body=tokens.pop()))
        page.route("**/v1/orders", lose_first_order)
        with page.expect_console_message(lambda message: message.type == "log", timeout=1000 * PATIENCE_SECONDS) as said:
            page.goto(f"{site.url(1)}/page")
        checks.that(said.value.text == "order-held", "in Chromium the example renews its token, solves a puzzle and follows its order")
    newest = [order["id"] for order in site.ask("order", "list", "--buyer", "eve")["orders"]]
    checks.that(len(newest) == 2 and lost == newest[:1], "its lost answer made no second order")


def main() -> None:
    args, checks = arguments(__doc__).parse_args(), Checks()
    with Site(args.holdfast, args.base_port) as site:
        installed = Installed(site.dir / "installed")
        site.dev()
        first_example(site, installed, checks)
        webhook = real_webhook(site)

        site.become_operator()
        shop_key = site.run("key", "create", "shop-web", "--role", "shop")
        site.run("access", "keys")
        env = site.environment() | {"HOLDFAST_KEY": shop_key}
        page_of_the_sdks(site, installed, checks, env)

        site.run("limit", "buyer", "1/600s")
        site.run("limit", "puzzle", 8)
        env |= {"OPERATOR_KEY": site.operator_key, "WEBHOOK": json.dumps(webhook)}
        for name, command in installed.commands("tour").items():
            checks.that(run(*command, env=os.environ | env, seconds=2 * PATIENCE_SECONDS) == "done", f"every call of the {name} SDK works")

        # This order uses up her limit.
        site.run("buy", "demo", "--buyer", "eve")
        signing = "import os, holdfast; print(holdfast.sign_buyer_token(os.environ['HOLDFAST_KEY'], buyer='eve'))"
        in_a_browser(site, installed, checks, output(installed, "python", signing, env))
    checks.end()


if __name__ == "__main__":
    main()
