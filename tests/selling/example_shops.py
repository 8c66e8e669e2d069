"""The shops in Next.js and FastAPI, outside the checkout with the installed SDKs, in their development and production modes.

The cluster has keys and TLS, and its leader is killed in each sale. Every payment must end with its goods, one refund or a chargeback.
"""

import argparse
import base64
import json
import os
import secrets
import shutil
import signal
import ssl
import subprocess
import sys
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress
from http.client import HTTPConnection
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from harness import HOST, NODES, PATIENCE_SECONDS, TOP, Checks, Cluster, arguments, http, run, until

PRICES, SHIPPING = {"socks": 1200, "slippers": 2900}, 450
AT_ONCE = 8
KINDS = ("pays", "pays twice", "pays after a release", "pays for more than is held", "cancels", "disputes")
NEXT = ("node", "node_modules/next/dist/bin/next")
UVICORN = ("venv/bin/python", "-m", "uvicorn", "socks.app:app")
COMMANDS = {
    ("nextjs", "production"): (*NEXT, "start", "--hostname", HOST),
    ("nextjs", "development"): (*NEXT, "dev", "--hostname", HOST),
    ("fastapi", "production"): (*UVICORN, "--workers", "2"),
    ("fastapi", "development"): (*UVICORN, "--reload", "--reload-dir", "socks"),
}
SETTINGS = {"NEXT_TELEMETRY_DISABLED": "1", "npm_config_audit": "false", "PIP_CONSTRAINT": str(TOP / ".ci/requirements.txt")}


def install(folder: Path, name: str) -> None:
    """Afterwards the shop has its packages, and no source of the SDK is near it."""
    made, clone, shop = shutil.ignore_patterns("node_modules", "dist", "target", "*.tgz"), folder / f"clone-{name}", folder / name
    shutil.copytree(TOP / "examples" / name, shop, ignore=made)
    shutil.copytree(TOP / "sdk", clone / "sdk", ignore=made)
    for licence in TOP.glob("LICENSE-*"):
        shutil.copy(licence, clone)
    commands = {
        "nextjs": f'(cd "$0/sdk/typescript" && npm install && npm pack); npm install "$0"/sdk/typescript/*.tgz; {" ".join(NEXT)} build',
        "fastapi": '"$1" -m venv venv; venv/bin/pip install --requirement requirements.txt "$0/sdk/python"',
    }
    run("bash", "-ec", commands[name], clone, sys.executable, cwd=shop, env=os.environ | SETTINGS)
    shutil.rmtree(clone)


class Sale:
    """Buyers and a payment provider at one running shop."""

    def __init__(self, cluster: Cluster, data: Path) -> None:
        self.cluster, self.data = cluster, data
        # The cents of each payment, by what must become of them.
        self.kept: dict[str, int] = {}
        self.owed: dict[str, int] = {}
        self.disputed: dict[str, int] = {}
        self.confirmed: set[str] = set()

    def post(self, path: str, buyer: str, **form: object) -> str:
        """Repeats the request after a 5xx, as a buyer and a provider do. Returns where the shop sends her."""
        locations: list[str] = []

        def is_answered() -> bool:
            with closing(HTTPConnection(HOST, self.cluster.base_port, timeout=PATIENCE_SECONDS)) as connection:
                headers = {"content-type": "application/x-www-form-urlencoded", "cookie": f"buyer={buyer}"}
                connection.request("POST", path, urlencode(form), headers)
                answer = connection.getresponse()
                locations.append(answer.getheader("location", ""))
                assert answer.status == 303 or answer.status >= 500, f"{path}: {answer.status} {answer.read()!r}"
                return answer.status == 303

        until(f"an answer to {path}", is_answered)
        return locations[-1]

    def rows(self, table: str) -> dict[str, Any]:
        return {file.stem: json.loads(file.read_text()) for file in (self.data / table).glob("*.json")}

    def staff(self, order: str, step: str, body: object) -> None:
        key, cluster = secrets.token_hex(8), self.cluster

        def is_done(node: int) -> bool:
            with suppress(OSError):
                url = f"{cluster.url(node)}/v1/orders/{order}/{step}"
                return http("POST", url, body, cluster.operator_key, key, cluster.tls).status == 200
            return False

        until(f"the {step} of {order}", lambda: any(map(is_done, NODES)))

    def buy(self, number: int) -> None:
        buyer, kind, pairs = f"{self.data.name}-{number}", KINDS[number % len(KINDS)], 2 + number % 3
        checkouts = [self.post("/buy", buyer, cart="cart", socks=pairs, slippers=1) for _ in range(2 if kind == "pays twice" else 1)]
        assert all(checkout.startswith("/provider/") for checkout in checkouts), checkouts
        cents = pairs * PRICES["socks"] + PRICES["slippers"] + SHIPPING
        payments = [checkout.removeprefix("/provider/") for checkout in checkouts]
        order = json.loads((self.data / f"provider-checkouts/{payments[0]}.json").read_text())["order"]
        if kind == "pays after a release":
            self.staff(order, "release", {})
        elif kind == "pays for more than is held":
            self.staff(order, "release", {"lines": [{"sku": "socks", "quantity": 1}]})
        else:
            self.confirmed.add(order)
        for checkout in checkouts * 2:
            self.post(checkout, buyer, notice="now")
        if kind == "cancels":
            assert self.post("/cancel", buyer, order=order) == "/"
        if kind == "disputes":
            self.post(checkouts[0], buyer, bank="dispute")
            self.disputed[payments[0]] = cents
            return
        for payment in payments:
            (self.kept if kind in ("pays", "pays twice") and payment == payments[0] else self.owed)[payment] = cents

    def judge(self, what: str, checks: Checks) -> None:
        with suppress(TimeoutError):
            until("the webhooks", lambda: len(self.rows("refunded")) >= len(self.owed) and self.rows("shipments").keys() >= self.confirmed)
        cluster, ids = self.cluster, {row["order"] for row in self.rows("provider-checkouts").values()}
        leader = cluster.url(cluster.leader())
        urls = [f"{leader}/v1/orders/{order}" for order in ids]
        orders = [http("GET", url, credential=cluster.operator_key, tls=cluster.tls).body for url in urls]
        sold = [each for each in orders if each["status"] == "confirmed"]
        goods = {each["payment"]: sum(line["quantity"] * PRICES[line["sku"]] for line in each["lines"]) + SHIPPING for each in sold}
        refunds = Counter((row["payment"], row["cents"]) for row in self.rows("provider-refunds").values())
        paid = {payment: row["cents"] for payment, row in self.rows("provider-payments").items()}
        is_right = paid == self.kept | self.owed | self.disputed and goods == self.kept and refunds == Counter(self.owed.items())
        checks.that(is_right, f"{what}: of {len(paid)} payments, {len(goods)} have goods, and {refunds.total()} one refund")
        checks.that(self.rows("shipments").keys() == self.confirmed, f"{what}: it ships the {len(self.confirmed)} orders that were paid")
        checks.that(not self.rows("for-staff"), f"{what}: nothing is left to staff")


def sell(cluster: Cluster, name: str, mode: str, shop_key: str, args: argparse.Namespace, checks: Checks) -> None:
    what, url = f"{name}-{mode}", f"http://{HOST}:{cluster.base_port}"
    sale = Sale(cluster, cluster.dir / what)
    env = cluster.environment() | {"HOLDFAST_CA": str(cluster.dir / "cluster/ca.pem")}
    shop_env = SETTINGS | env | {"HOLDFAST_KEY": shop_key, "SHOP_URL": url, "SHOP_DATA": str(sale.data)}
    shop_env["WEBHOOK_SECRET"] = (cluster.dir / "webhook.secret").read_text()

    def start(log: str, settings: dict[str, str], folder: Path, *command: object) -> None:
        with open(cluster.dir / f"{log}.log", "wb") as file:
            words, all_settings = list(map(str, command)), os.environ | settings
            process = subprocess.Popen(words, cwd=folder, env=all_settings, stdout=file, stderr=file, start_new_session=True)
        stack.callback(process.wait)
        # With its workers.
        stack.callback(os.killpg, process.pid, signal.SIGKILL)

    with ExitStack() as stack:
        start(what, shop_env, cluster.dir / name, *COMMANDS[name, mode], "--port", cluster.base_port)
        until("the shop's page", lambda: " left" in http("GET", url).text)
        position = http("GET", f"{cluster.url(1)}/v1/refunds", credential=shop_key, tls=cluster.tls).body["next_index"]
        sender = [f"--url={url}/hooks", "--secret-file=webhook.secret", f"--cursor={what}.cursor", f"--from={position}"]
        start("webhook", env, cluster.dir, cluster.program, "webhook", *sender)
        pool = ThreadPoolExecutor(AT_ONCE)
        stack.callback(pool.shutdown, cancel_futures=True)
        buyers = [pool.submit(sale.buy, number) for number in range(args.buyers)]
        buyers[args.buyers // 3].result()
        cluster.kill(leader := cluster.leader())
        checks.that(not buyers[-1].done(), f"{what}: the leader is killed in mid-sale")
        for buyer in buyers:
            buyer.result()
        cluster.serve(leader)
        sale.judge(what, checks)


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("--buyers", type=int, default=60, help="for each shop and mode")
    args = parser.parse_args()
    with Cluster(args.holdfast, args.base_port) as cluster:
        with ThreadPoolExecutor() as threads:
            list(threads.map(install, [cluster.dir] * 2, ("nextjs", "fastapi")))
        cluster.run("init", HOST)
        cluster.run("access", "init")
        tls = '[tls]\ncertificate = "cluster/node-1/cert.pem"\nkey = "cluster/node-1/key.pem"'
        cluster.configure(f'[access]\nsecret_file = "access.secret"\n{tls}')
        cluster.open()
        for sku in PRICES:
            cluster.run("sku", "create", sku, "--stock", 100 * args.buyers)
        shop_key = cluster.ask_for_keys()
        cluster.tls = ssl.create_default_context(cafile=cluster.dir / "cluster/ca.pem")
        (cluster.dir / "webhook.secret").touch(0o600)
        (cluster.dir / "webhook.secret").write_text(f"whsec_{base64.b64encode(secrets.token_bytes(32)).decode()}")
        for name, mode in COMMANDS:
            sell(cluster, name, mode, shop_key, args, checks)
    checks.end()


if __name__ == "__main__":
    main()
