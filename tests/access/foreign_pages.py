"""In Chromium, pages of another site and of another port try to close a sale and to order. Nothing changes.

A page of a listed origin orders on the api listener, and reads problems and events.
"""

import json
import shutil
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from harness import HOST, SKU, Checks, arguments, order_of, running
from playwright.sync_api import Page, sync_playwright

ONLY_LOOPBACK = ["--no-proxy-server", "--disable-quic", f"--host-resolver-rules=MAP *localhost {HOST}, MAP * ~NOTFOUND, EXCLUDE {HOST}"]

FORM = """url => document.body.appendChild(Object.assign(document.createElement("form"), { method: "post", action: url })).submit()"""
# With "no-cors" the browser drops both headers. With "cors" it asks the node first.
FETCH = """([url, body, mode]) => {
    const headers = { "Content-Type": "application/json", "Idempotency-Key": crypto.randomUUID() };
    return fetch(url, { method: "POST", mode, body, headers }).then(answer => answer.status, () => "blocked");
}"""
# The status of a new order, of its replay and of a problem, with headers that a page reads only if the node exposes them; and the first event.
BUY = """async ([api, body]) => {
    const send = body => fetch(`${api}/v1/orders`, { method: "POST", body, headers: { "Content-Type": "application/json", "Idempotency-Key": "k" } });
    const [first, again, bad] = [await send(body), await send(body), await send("{")];
    const events = new EventSource(`${api}/v1/events?buyer=ann&from=1`);
    const event = await new Promise(resolve => ["order-held", "error"].forEach(type => events.addEventListener(type, resolve)));
    events.close();
    return [first.status, again.headers.get("idempotency-replayed"), bad.status, bad.headers.has("x-request-id"), event.type];
}"""


class EmptyPage(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response_only(200)
        self.send_header("Content-Type", "text/html")
        self.end_headers()
        self.wfile.write(b"<!doctype html><body>")


def attempts(page: Page, origin: str, url: str, body: str) -> tuple[object, bool]:
    """Sends a request in three ways. Returns the fate of the one with headers, and whether the node refused the form for its origin."""
    page.goto(origin)
    page.evaluate(FETCH, [url, body, "no-cors"])
    with_headers = page.evaluate(FETCH, [url, body, "cors"])
    with page.expect_navigation() as form:
        page.evaluate(FORM, url)
    return with_headers, form.value.status == 403 and "foreign-origin" in form.value.text()


def main() -> None:
    args, checks = arguments(__doc__).parse_args(), Checks()
    threading.Thread(target=ThreadingHTTPServer((HOST, args.base_port), EmptyPage).serve_forever, daemon=True).start()
    # To a browser, localhost and 127.0.0.1 are two sites.
    other_site, other_port = f"http://localhost:{args.base_port}", f"http://{HOST}:{args.base_port}"
    listed = f"http://shop.localhost:{args.base_port}"
    with running(args.holdfast, args.base_port, f'[http]\ncors_origins = ["{listed}"]') as cluster, sync_playwright() as playwright:
        page = playwright.chromium.launch(executable_path=shutil.which("chromium"), args=ONLY_LOOPBACK).new_page()
        api, admin = cluster.url(1), cluster.url(1, "admin")
        order = json.dumps(order_of("ann"))
        on_admin = [(f"{admin}/v1/orders", order), (f"{admin}/v1/skus/{SKU}/close", "")]
        for origin, requests in {other_site: [(f"{api}/v1/orders", order), *on_admin], other_port: on_admin, listed: on_admin}.items():
            for url, body in requests:
                checks.that(attempts(page, origin, url, body) == ("blocked", True), f"a page of {origin} is refused at {url}")
        sku = cluster.sku()
        checks.that((sku["state"], sku["held"]) == ("open", 0), f"the sale is {sku['state']}, units held: {sku['held']}")

        # Shows that only their origin stopped these requests.
        page.goto(f"{admin}/v1/time")
        statuses = [page.evaluate(FETCH, [url, body, "cors"]) for url, body in on_admin]
        sku = cluster.sku()
        checks.that((sku["state"], sku["held"]) == ("closed", 1), f"a page of the node itself orders and closes: {statuses}")

        cluster.run("sku", "open", SKU)
        page.goto(listed)
        seen = page.evaluate(BUY, [api, order])
        checks.that(seen == [201, "true", 400, True, "order-held"], f"a page of a listed origin uses the api listener: {seen}")
    checks.end()


if __name__ == "__main__":
    main()
