#!/usr/bin/env python3
"""The installed TypeScript SDK in Next.js, which loads it several times, replaces `fetch`, and throws its signals through it."""

import json
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from harness import HOST, PATIENCE_SECONDS, SKU, Checks, Cluster, arguments, http, run, running, until
from install import Installed

PACKAGES = "next@16.5.3 react@19 react-dom@19"
NEXT = "node_modules/next/dist/bin/next"
SHOP = {
    "holdfast.js": """import { Holdfast } from "holdfast-sdk";
export const holdfast = (globalThis.holdfast ??= new Holdfast({ api: process.env.HOLDFAST_API, key: process.env.HOLDFAST_KEY }));
""",
    "app/layout.js": """import { Suspense } from "react";
export default function Layout({ children }) {
  return <html><body><Suspense>{children}</Suspense></body></html>;
}
""",
    # It does not say that it is dynamic. Next.js finds that out by a signal.
    "app/page.js": f"""import {{ holdfast }} from "../holdfast.js";
export default async function Page() {{
  const {{ available }} = await holdfast.skus.availability("{SKU}", {{ consistency: "linearizable" }});
  return <p>{{`${{available}} left`}}</p>;
}}
""",
    "app/paid/route.js": """import { RefusedError } from "holdfast-sdk";
import { holdfast } from "../../holdfast.js";
export async function POST(request) {
  const { id, payment } = await request.json();
  const confirmed = await holdfast.orders.confirm(id, { payment }).catch((error) => error);
  return new Response(confirmed instanceof RefusedError && confirmed.refundRequired ? "refund" : (confirmed.status ?? "error"));
}
""",
}


class Shop:
    def __init__(self, cluster: Cluster, folder: Path, checks: Checks) -> None:
        self.cluster, self.folder, self.checks = cluster, folder, checks
        self.key = cluster.ask_for_keys()
        self.url = f"http://{HOST}:{cluster.base_port}"
        settings = [f"HOLDFAST_API={cluster.urls('api')}", f"HOLDFAST_KEY={self.key}", "NEXT_TELEMETRY_DISABLED=1"]
        self.next = ["env", f"--chdir={folder}", *settings, "node", NEXT]
        for name, text in SHOP.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text(text)

    def build(self, caches_components: bool) -> None:
        (self.folder / "next.config.js").write_text(f"export default {json.dumps({'cacheComponents': caches_components})};")
        run(*self.next, "build")

    @contextmanager
    def serving(self, mode: str) -> Iterator[None]:
        server = self.cluster.start(f"next-{mode}", *self.next, mode, "--hostname", HOST, "--port", self.cluster.base_port)
        until("Next.js", lambda: http("GET", self.url).status == 200)
        yield
        server.terminate()
        server.wait(PATIENCE_SECONDS)

    def pay(self, order_id: str, payment: str) -> str:
        return http("POST", f"{self.url}/paid", {"id": order_id, "payment": f"{payment}-{order_id}"}).text

    def sells(self, what: str, refund: str = "refund") -> str:
        """The page has made the client, so the route has another copy of the errors. Returns the order's id."""
        order_id = str(self.cluster.buy(1, self.key).body["id"])
        answers = [self.pay(order_id, payment) for payment in ("first", "second")]
        self.checks.that(answers == ["confirmed", refund], f"{what}: two payments of one order get {answers}")
        left = http("GET", f"{self.cluster.url(1)}/v1/skus/{SKU}/availability?consistency=linearizable").body["available"]
        self.checks.that(f"{left} left" in http("GET", self.url).text, f"{what}: the page shows today's stock")
        return order_id

    def reloads(self, order_id: str) -> None:
        route = self.folder / "app/paid/route.js"
        route.write_text(route.read_text().replace('"refund"', '"refund again"').replace('"error"', '"error again"'))
        until("the reload", lambda: self.pay(order_id, "third").endswith(" again"))
        self.sells("after a hot reload", "refund again")


def main() -> None:
    args, checks = arguments(__doc__).parse_args(), Checks()
    with running(args.holdfast, args.base_port, access_secret=True) as cluster:
        installed = Installed(cluster.dir / "shop", programs=("burst.ts",))
        installed.shell(f"npm install {PACKAGES} && rm -r venv burst.*")
        shop = Shop(cluster, installed.dir, checks)
        for caches_components in (True, False):
            shop.build(caches_components)
            with shop.serving("start"):
                shop.sells("built with cacheComponents" if caches_components else "built")
        with shop.serving("dev"):
            shop.reloads(shop.sells("in development"))
    checks.end()


if __name__ == "__main__":
    main()
