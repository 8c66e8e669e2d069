#!/usr/bin/env python3
"""The guide's shop ships and refunds with `holdfast dev --webhook`, and with the sender of docs/operating/going-live.md.

Both commands are those of the manual, with no further option. The second needs what `going_live.py` needs for its machines.
"""

import os
import shlex
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from email.message import Message
from pathlib import Path

from fastapi.testclient import TestClient
from going_live import API, PAGE
from harness import HOST, Checks, Site, arguments, blocks, isolate, until
from machines import Machine, Network, address
from one_machine import FRESH
from receiver import receive
from socks.app import app
from socks.stand_ins import database, provider

CREATE = "sku create socks --stock 9"
# The address of this script in the machines' network.
OWN = address(100)


class Shop:
    """The shop of examples/fastapi. Until it runs, its webhooks get a 503."""

    def __init__(self, site: Site, host: str) -> None:
        self.web: TestClient | None = None
        self.url = receive(site, self.take, host)

    def take(self, body: bytes, headers: Message) -> int:
        return self.web.post("/hooks", content=body, headers=dict(headers.items())).status_code if self.web else 503

    @contextmanager
    def running(self, data: Path, **env: str) -> Iterator[TestClient]:
        os.environ.update({name: value.strip() for name, value in env.items()}, SHOP_DATA=str(data))
        with TestClient(app, follow_redirects=False) as web:
            self.web = web
            yield web
            self.web = None


def ships_and_refunds(checks: Checks, sender: str, web: TestClient) -> None:
    ann = {"cookie": "buyer=ann"}
    checkout = web.post("/buy", data={"cart": "cart-1", "socks": "2"}, headers=ann).headers["location"]
    payment = provider.payment(checkout.removeprefix("/provider/"))
    assert payment, checkout
    provider.pay(payment)
    assert web.post("/notice", data={"payment": payment.id}).status_code == 204
    until("the shipment", lambda: database.rows("shipments"))
    checks.that(database.rows("shipments") == [{"buyer": "ann", "payment": payment.id}], f"{sender}: a paid order ships")
    web.post("/cancel", data={"order": payment.order}, headers=ann)
    until("the refund", lambda: database.rows("refunded"))
    refunds = [(row["payment"], row["cents"]) for row in database.rows("provider-refunds")]
    checks.that(refunds == [(payment.id, payment.cents)], f"{sender}: its cancel is refunded once")


def with_dev(site: Site, checks: Checks) -> None:
    shop, folder = Shop(site, HOST), site.dir / "shop"
    _, *words = shlex.split(blocks("docs/payments.md", "Run your shop")[0].replace("http://127.0.0.1:3000/hooks", shop.url))
    dev = site.start("dev", site.program, *words, "--base-port", site.base_port)
    until("the cluster", lambda: "\nready" in site.log("dev"))
    site.operator_key = (folder / "operator.key").read_text().strip()
    site.run(*CREATE.split())
    key, secret = ((folder / name).read_text() for name in ("shop.key", "webhook.secret"))
    with shop.running(site.dir / "with-dev", HOLDFAST_API=site.urls("api"), HOLDFAST_KEY=key, WEBHOOK_SECRET=secret) as web:
        ships_and_refunds(checks, "dev", web)
    dev.terminate()


def with_setup(site: Site, checks: Checks) -> None:
    network = Network(site)
    shop, machine = Shop(site, OWN), Machine(network, 1)
    machine.types(FRESH)
    shutil.copy(network.package, machine.home)
    for heading in ("Start on one machine", "Make keys", "Send webhooks"):
        machine.types(blocks(PAGE, heading)[0].replace("https://shop.example/hooks", shop.url))
    machine.types(f"cluster/holdfast {CREATE}")
    folder = machine.home / "cluster"
    env = {"HOLDFAST_API": f"https://{address(1)}:{API}", "HOLDFAST_CA": str(folder / "ca.pem")}
    key, secret = ((folder / name).read_text() for name in ("shop-web.key", "webhook.secret"))
    with shop.running(site.dir / "with-setup", HOLDFAST_KEY=key, WEBHOOK_SECRET=secret, **env) as web:
        ships_and_refunds(checks, "setup", web)


def main() -> None:
    parser, checks, senders = arguments(__doc__), Checks(), {"dev": with_dev, "setup": with_setup}
    parser.add_argument("--only", nargs="+", choices=senders, default=list(senders))
    args = parser.parse_args()
    if "setup" in args.only:
        isolate()
    with Site(args.holdfast, args.base_port) as site:
        for name in args.only:
            senders[name](site, checks)
    checks.end()


if __name__ == "__main__":
    main()
