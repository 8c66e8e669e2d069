#!/usr/bin/env python3
"""The installed SDKs run the manual's examples and make each of their calls at real nodes, the TypeScript one also in Chromium."""

import json
import os
import re
import secrets
import shutil
import threading
from base64 import b64encode
from functools import partial
from http.server import BaseHTTPRequestHandler, HTTPServer, SimpleHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from harness import HOST, PATIENCE_SECONDS, TOP, Checks, Site, arguments, blocks, run
from install import Installed
from playwright.sync_api import sync_playwright

MOST_LINES = 15
JEST = "jest@30.5.2"
JEST_TEST = """const { Holdfast, RefusedError } = require("holdfast-sdk");
test("a refusal", () => expect(new Holdfast({ api: process.env.API }).skus.availability("gone")).rejects.toThrow(RefusedError), 60_000);
"""
IN_A_BROWSER = "### The page"
# Drops the first accepted order's answer, and notes two headers of the next.
LOSE_FIRST_ORDER = """
const realFetch = fetch;
window.fetch = async (url, init) => {
  const answer = await realFetch(url, init);
  if (answer.status !== 201) return answer;
  window.shownHeaders = [answer.headers.get("idempotency-replayed"), answer.headers.has("holdfast-stamp")];
  if (window.lostOrder) return answer;
  window.lostOrder = (await answer.json()).id;
  throw new TypeError("the answer is lost");
};
"""


def examples(markdown: str, language: str, site: Site) -> list[str]:
    """The blocks of one language, with the ports of this cluster."""
    moved = re.sub(r"\b71([1-3][01])\b", lambda port: str(site.base_port + int(port[1])), markdown)
    return re.findall(rf"```{language}\n(.*?)```", moved, re.DOTALL)


def output(installed: Installed, language: str, program: str, env: dict[str, str]) -> str:
    command = ["node", "--input-type=module", "--eval"] if language == "js" else [str(installed.python), "-c"]
    return run(*command, program, cwd=installed.dir, env=os.environ | env, seconds=2 * PATIENCE_SECONDS)


def prepare(site: Site, page: str, heading: str) -> None:
    commands = "\n".join(re.findall(r"^holdfast .*", blocks(page, heading)[0], re.MULTILINE))
    run("bash", "-ec", f'holdfast() {{ "$0" "$@"; }}\n{commands}', site.program, cwd=TOP, env=site.environment())


def first_example(site: Site, installed: Installed, checks: Checks) -> None:
    guide = (TOP / "docs/shops.md").read_text()
    for language in ("js", "python"):
        example = examples(guide, language, site)[0]
        checks.that(len(example.splitlines()) <= MOST_LINES, f"the guide's first example in {language} has at most {MOST_LINES} lines")
        checks.that(output(installed, language, example, {}) == examples(guide, "text", site)[0].strip(), "it prints what the guide says")
    (purchase,) = examples((TOP / "README.md").read_text(), "python", site)
    checks.that(output(installed, "python", purchase, {}) == "confirmed", "the README's purchase is confirmed")


def page_of_the_sdks(site: Site, installed: Installed, checks: Checks, env: dict[str, str]) -> None:
    """The blocks of a language are one program. A comment `prints: …` says what its line prints."""
    page = (TOP / "docs/sdk.md").read_text().partition(IN_A_BROWSER)[0]
    prepare(site, "docs/sdk.md", "Follow events")
    for language in ("js", "python"):
        program = "".join(examples(page, language, site))
        printed, promised = output(installed, language, program, env).splitlines(), re.findall(r" prints: (.*)", program)
        checks.that(printed == promised, f"the examples of docs/sdk.md in {language} print {promised}: {printed}")


def page_of_the_tickets(site: Site, installed: Installed, checks: Checks, env: dict[str, str]) -> None:
    """Like the page of the SDKs. Each language has a buyer of its own."""
    page = (TOP / "docs/tickets.md").read_text()
    for heading in ("The hall", "A presale with a queue (waiting room)"):
        prepare(site, "docs/tickets.md", heading)
    for language in ("js", "python"):
        program = re.sub(r"\bann\b", language, "".join(examples(page, language, site)))
        printed, promised = output(installed, language, program, env).splitlines(), re.findall(r" prints: (.*)", program)
        checks.that(printed == promised, f"the examples of docs/tickets.md in {language} print {promised}: {printed}")


def with_require(site: Site, installed: Installed, checks: Checks) -> None:
    (installed.dir / "shop.test.cjs").write_text(JEST_TEST)
    report = json.loads(installed.shell(f"npm install --ignore-scripts {JEST} >&2 && API={site.url(1)} npx jest --json"))
    checks.that(report["numPassedTests"] == 1, "Jest without a configuration requires the package, and calls a node")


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


def origin(site: Site, is_listed: bool) -> str:
    return f"http://{HOST}:{site.base_port + (0 if is_listed else 1)}"


def start_with_origin(site: Site) -> None:
    """The first start writes the configuration, and the second has the origin of the shop's page in it."""
    first = site.dev()
    first.terminate()
    first.wait(2 * PATIENCE_SECONDS)
    with (site.data / "cluster.toml").open("a") as config:
        config.write(f'\n[http]\ncors_origins = ["{origin(site, is_listed=True)}"]\n')
    site.dev()


def in_a_browser(site: Site, installed: Installed, checks: Checks, token: str) -> None:
    """The page has another origin than the nodes. Its first token is refused. Nothing is intercepted, so Chromium enforces CORS."""
    example = examples((TOP / "docs/sdk.md").read_text().partition(IN_A_BROWSER)[2], "js", site)[0]
    imports = '<script type="importmap">{"imports": {"holdfast-sdk": "/index.js"}}</script>'
    dist, tokens = installed.dir / "node_modules/holdfast-sdk/dist", ["ended"]

    class Shop(SimpleHTTPRequestHandler):
        def do_GET(self) -> None:
            if self.path.endswith(".js"):
                return super().do_GET()
            self.send_response_only(200)
            self.send_header("content-type", "text/html")
            self.end_headers()
            page = f'{imports}<script>{LOSE_FIRST_ORDER}</script><script type="module">{example}</script>'
            self.wfile.write((page if self.path != "/token" else tokens.pop() if tokens else token).encode())

        def log_message(self, *_: object) -> None:
            pass

    for port in (site.base_port, site.base_port + 1):
        server = site.enter_context(ThreadingHTTPServer((HOST, port), partial(Shop, directory=str(dist))))
        threading.Thread(target=server.serve_forever).start()
        site.callback(server.shutdown)

    def newest() -> list[str]:
        return [order["id"] for order in site.ask("order", "list", "--buyer", "eve")["orders"]]

    with sync_playwright() as playwright:
        page = playwright.chromium.launch(executable_path=shutil.which("chromium"), args=["--no-proxy-server"]).new_page()
        page.set_default_timeout(1000 * PATIENCE_SECONDS)
        said: list[str] = []
        page.on("console", lambda message: said.append(message.text))
        page.on("pageerror", lambda error: said.append(f"{error.name}: {error.message}"))
        with page.expect_event("console", lambda message: message.text.startswith("order-")):
            page.goto(origin(site, is_listed=True))
        checks.that(said[-1] == "order-held", "from a listed origin the example renews its token, solves a puzzle and follows its order")
        checks.that(newest()[:-1] == [page.evaluate("lostOrder")], "its lost answer made no second order")
        checks.that(page.evaluate("shownHeaders") == ["true", True], "it may read the headers that tell a replay and cluster time")

        with page.expect_event("pageerror") as refused:
            page.goto(origin(site, is_listed=False))
        is_blocked = any("blocked by CORS policy" in text for text in said)
        checks.that(is_blocked and refused.value.name == "UnavailableError", "from another origin Chromium blocks it, and nothing was done")
        checks.that(len(newest()) == 2, "that page ordered nothing")


def main() -> None:
    args, checks = arguments(__doc__).parse_args(), Checks()
    with Site(args.holdfast, args.base_port) as site:
        installed = Installed(site.dir / "installed")
        start_with_origin(site)
        first_example(site, installed, checks)
        with_require(site, installed, checks)
        webhook = real_webhook(site)

        site.become_operator()
        shop_key = site.run("key", "create", "shop-web", "--role", "shop")
        site.run("access", "keys")
        env = site.environment() | {"HOLDFAST_KEY": shop_key}
        page_of_the_sdks(site, installed, checks, env)
        page_of_the_tickets(site, installed, checks, env)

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
