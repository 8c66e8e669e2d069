#!/usr/bin/env python3
"""The SDKs of a release read replaced orders and house orders, and get the problems of replacements as refusals."""

import json
import os
from typing import Any

from harness import PATIENCE_SECONDS, Checks, Site, arguments, call, run
from install import Installed

# The status and the seat of each order, and its events. Each of the first three replaces the one before.
ORDERS = [
    ("released", "1-A", ["order-held", "order-released"]),
    ("cancelled", "1-B", ["order-held", "order-confirmed", "order-cancelled"]),
    ("confirmed", "1-C", ["order-confirmed"]),
    ("confirmed", "1-D", ["order-confirmed"]),
]
REFUSALS = [["order-replaced", False], ["order-replaced", False], ["order-state", False], ["no-write-off", False], ["stock-stale", False]]


def change_orders(site: Site) -> list[str]:
    """Makes ORDERS, of which the last two have house seats. Returns their ids."""

    def post(path: str, **body: object) -> Any:
        return call(site.url(1, "admin") + path, body)

    def order(seat: str, **fields: object) -> str:
        return str(post("/v1/orders", buyer="ann", lines=[{"sku": "hall", "quantity": 1, "seats": [seat]}], **fields)["id"])

    post("/v1/skus", sku="hall", plan=post("/v1/plans", rows=[{"name": "1", "seats": list("ABCD")}])["id"])
    post("/v1/skus/hall/adjustments", block=["1-C", "1-D"], reason="press")
    cart = order("1-A")
    paid = order("1-B", replaces=cart)
    post(f"/v1/orders/{paid}/confirm", payment="pay-1")
    ids = [cart, paid, order("1-C", replaces=paid, confirm=True, house=True, restock=False), order("1-D", confirm=True, house=True)]
    # The readers' feed ends at this event.
    post("/v1/skus/demo/adjustments", stock=7, reason="count")
    return ids


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("--release", required=True, help="its version")
    parser.add_argument("--commit", required=True, help="of the release")
    args, checks = parser.parse_args(), Checks()
    has_links = args.release != "0.3.0"
    with Site(args.holdfast, args.base_port) as site:
        installed = Installed(site.dir / "installed", commit=args.commit, programs=("reader.py", "reader.ts"))
        sources = [installed.dir / "node_modules/holdfast-sdk/dist/contract.js", *installed.dir.glob("venv/**/holdfast/_contract.py")]
        knows = ["order-replaced" in source.read_text() for source in sources]
        checks.that(knows == [has_links] * 2, f"whether the SDKs know replacements: {knows}")
        versions = [json.loads((installed.dir / "node_modules/holdfast-sdk/package.json").read_text())["version"]]
        versions += [info.stem.rpartition("-")[2] for info in installed.dir.glob("venv/**/holdfast*.dist-info")]
        checks.that(versions == [args.release] * 2, f"the SDKs have the versions {versions}")
        site.dev()
        ids = change_orders(site)
        states = {order_id: [status, seat] for order_id, (status, seat, _) in zip(ids, ORDERS, strict=True)}
        events = {order_id: types for order_id, (*_, types) in zip(ids, ORDERS, strict=True)}
        expected = {"orders": states, "list": states, "histories": events, "feed": events, "release": "released", "refusals": REFUSALS}
        if has_links:
            expected["links"] = [[None, ids[1]], [ids[0], ids[2]], [ids[1], None], [None, None]]
        for name, command in installed.commands("reader").items():
            seen = json.loads(run(*command, *ids, env=os.environ | site.environment(), seconds=2 * PATIENCE_SECONDS))
            for part, value in expected.items():
                checks.that(seen[part] == value, f"{name}, {part}: {seen[part]}")
    checks.end()


if __name__ == "__main__":
    main()
