#!/usr/bin/env python3
"""Generates clients from /openapi.json with openapi-typescript and openapi-python-client, and uses them."""

import json
import os
import subprocess
from pathlib import Path

from harness import Checks, Site, arguments, call

TYPESCRIPT = """
import type { components } from "./api";

type Schemas = components["schemas"];

export const order: Schemas["CreateOrder"] = { buyer: "ann", lines: [{ sku: "demo", quantity: 1 }], metadata: { gift: [true] } };
export const gift = (order: Schemas["Order"]): unknown => order.metadata?.gift;
export const buyer = (event: Schemas["FeedEvent"]): string => (event.type === "order-held" ? event.order.buyer : event.at);
// @ts-expect-error: an order needs lines.
export const empty: Schemas["CreateOrder"] = { buyer: "ann" };
"""

PYTHON = """
import sys

from holdfast import Client
from holdfast.api.admin import create_backup, read_overview
from holdfast.api.api import confirm_order, create_order
from holdfast.models import CreateLine, CreateOrder, CreateOrderMetadataType0, Problem

with Client(sys.argv[1], raise_on_unexpected_status=True, httpx_args={"trust_env": False}) as client:
    metadata = CreateOrderMetadataType0.from_dict({"gift": [True]})
    wanted = CreateOrder(buyer="ann", lines=[CreateLine(sku="demo", quantity=1)], metadata=metadata)
    order = create_order.sync(client=client, body=wanted, idempotency_key="cart")
    assert order.metadata["gift"] == [True], order
    assert confirm_order.sync(order.id, client=client).status == "confirmed"
    wanted.buyer, wanted.lines[0].sku = "bob", "none"
    refused = create_order.sync(client=client, body=wanted, idempotency_key="cart")
    assert isinstance(refused, Problem) and refused.status == 404, refused
    events = read_overview.sync(client=client).events
    assert {event.type_: event.order.id for event in events} == {"order-held": order.id, "order-confirmed": order.id}, events
    assert create_backup.sync(client=client).payload.read(8) == b"HFBACKUP"
"""


def succeeds(site: Site, generators: Path, *command: str) -> bool:
    path = os.pathsep.join([str(generators / "bin"), str(generators / "node_modules/.bin"), os.environ["PATH"]])
    return subprocess.run(command, cwd=site.dir, env=os.environ | {"PATH": path}, timeout=600, check=False).returncode == 0


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("--generators", type=Path, required=True, help="a virtual environment that also has the node_modules")
    args = parser.parse_args()
    generators = args.generators.resolve()
    with Site(args.holdfast, args.base_port) as site:
        site.dev()
        # The admin listener serves every call.
        url = site.url(1, "admin")
        document = call(f"{url}/openapi.json")
        (site.dir / "openapi.json").write_text(json.dumps(document))
        (site.dir / "use.ts").write_text(TYPESCRIPT)

        checks.that(succeeds(site, generators, "openapi-typescript", "openapi.json", "-o", "api.ts"), "openapi-typescript generates")
        empty = [line for line in (site.dir / "api.ts").read_text().splitlines() if "Record<string, never>" in line]
        checks.that(all(line.startswith("export type") for line in empty), "no object is typed as always empty")
        checks.that(succeeds(site, generators, "tsc", "--noEmit", "--strict", "use.ts"), "a program with these types passes the check")

        generate = ["generate", "--path=openapi.json", "--output-path=holdfast", "--meta=none", "--fail-on-warning"]
        checks.that(succeeds(site, generators, "openapi-python-client", *generate), "openapi-python-client drops nothing")
        modules = list((site.dir / "holdfast/api").glob("*/[a-z]*.py"))
        checks.that(len(modules) == sum(map(len, document["paths"].values())), "it has a module for each call")
        checks.that(succeeds(site, generators, "python", "-c", PYTHON, url), "its client buys, and reads a problem, events and a backup")
    checks.end()


if __name__ == "__main__":
    main()
