"""The manual's holdfast.php, one process a request: every payment has goods or a refund, while nodes are killed and paused."""

import base64
import hmac
import os
import secrets
import shutil
import signal
import subprocess
import time
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import closing
from http.client import HTTPConnection
from itertools import cycle
from pathlib import Path

from harness import HOST, PATIENCE_SECONDS, Checks, Cluster, arguments, call, running, until

SKU = "ticket"
# With the fee.
TICKET_CENTS, SPARE_CENTS = 4650, 1350
AT_ONCE = 24
HOLD_SECONDS = 8
# Longer than the example waits for a response.
PAUSE_SECONDS = 6
# One buyer in so many pays late, and another one twice.
ODD_EVERY = 25
FAULTS = 4


class Shop:
    def __init__(self, cluster: Cluster, key: str) -> None:
        self.dir = cluster.dir
        self.env = {"PATH": os.environ["PATH"], "HOLDFAST_API": cluster.urls("api"), "HOLDFAST_KEY": key}
        self.payments: list[str] = []
        shutil.copy(Path(__file__).with_name("holdfast.php"), self.dir)
        shutil.copy(Path(__file__).with_name("php_shop.php"), self.dir / "shop.php")
        for name in ("shipped", "refunded", "reviewed"):
            (self.dir / name).touch()

    def request(self, *words: str) -> str:
        """Repeats a request whose outcome is unknown, as a buyer and a payment provider do."""
        for _ in range(5):
            done = subprocess.run(["php", "shop.php", *words], cwd=self.dir, env=self.env, capture_output=True, text=True, check=False)
            if "The outcome is unknown" not in done.stdout + done.stderr:
                break
        assert done.returncode == 0 and not done.stderr, done
        return done.stdout

    def buy(self, number: int) -> None:
        if not (order := self.request("hold", f"cart {number}", f"buyer-{number}", SKU)):
            return
        if number % ODD_EVERY == 0:
            time.sleep(HOLD_SECONDS + 1)
        payments = [f"card-{number}", f"wallet-{number}"] if number % ODD_EVERY == 1 else [f"card-{number}"]
        self.payments += payments
        for payment in payments * (2 if number % ODD_EVERY <= 2 else 1):
            self.request("confirm", order, payment, SKU)

    def noted(self, name: str) -> set[str]:
        return set((self.dir / name).read_text().split())


def disturb(cluster: Cluster, buyers: list[Future[None]]) -> None:
    """Kills and pauses the leader in turn, at even steps of the sale."""
    for step, fault in zip(range(1, FAULTS + 1), cycle(("kill", "pause"))):
        buyers[step * len(buyers) // (FAULTS + 2)].result()
        node = cluster.leader()
        if fault == "kill":
            cluster.kill(node)
            cluster.serve(node)
        else:
            cluster.processes[node].send_signal(signal.SIGSTOP)
            time.sleep(PAUSE_SECONDS)
            cluster.processes[node].send_signal(signal.SIGCONT)


def deliver(port: int, secret: bytes, age_seconds: int = 0, sent: bytes = b'{"type":"other"}') -> int:
    """The status for a webhook that was signed with this secret, and whose body may have changed since."""
    stamp = str(int(time.time()) - age_seconds)
    signature = base64.b64encode(hmac.digest(secret, f'1-0.{stamp}.{{"type":"other"}}'.encode(), "sha256")).decode()
    with closing(HTTPConnection(HOST, port, timeout=PATIENCE_SECONDS)) as connection:
        headers = {"webhook-id": "1-0", "webhook-timestamp": stamp, "webhook-signature": f"v1,x v1,{signature}"}
        connection.request("POST", "/", sent, headers)
        return connection.getresponse().status


def paid_orders(cluster: Cluster) -> list[str]:
    """The payment of each confirmed order."""
    payments: list[str] = []
    url = first = f"{cluster.url(cluster.leader(), 'admin')}/v1/orders?sku={SKU}&limit=200"
    while True:
        page = call(url, credential=cluster.operator_key)
        payments += [order["payment"] for order in page["orders"] if order["status"] == "confirmed"]
        if not page.get("next"):
            return payments
        url = f"{first}&cursor={page['next']}"


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("--buyers", type=int, default=1000)
    args, checks, secret = parser.parse_args(), Checks(), secrets.token_bytes(32)
    stock, port = args.buyers * 9 // 10, args.base_port
    with running(args.holdfast, port, access_secret=True) as cluster:
        call(f"{cluster.url(1, 'admin')}/v1/skus", {"sku": SKU, "stock": stock, "hold_ttl_ms": 1000 * HOLD_SECONDS})
        cluster.run("sku", "create", "spare", "--stock", 1)
        shop = Shop(cluster, cluster.ask_for_keys())
        (cluster.dir / "webhook.secret").touch(0o600)
        (cluster.dir / "webhook.secret").write_text(f"whsec_{base64.b64encode(secret).decode()}\n")
        cluster.start("php", "php", "-q", "-S", f"{HOST}:{port}", "shop.php")
        until("the receiver", lambda: deliver(port, secret) == 200)
        forged = [deliver(port, b"other"), deliver(port, secret, age_seconds=600), deliver(port, secret, sent=b'{"type":"x"}')]
        checks.that(forged == [401] * 3, "a webhook with another secret, an old time or another body is refused")
        sender = ["webhook", "--url", f"http://{HOST}:{port}/", "--secret-file", "webhook.secret", "--cursor", "cursor", "--from", 0]
        cluster.start("webhook", "env", "-i", *(f"{name}={value}" for name, value in cluster.environment().items()), args.holdfast, *sender)

        pool = ThreadPoolExecutor(AT_ONCE)
        cluster.callback(pool.shutdown, cancel_futures=True)
        buyers = [pool.submit(shop.buy, number) for number in range(args.buyers)]
        disturb(cluster, buyers)
        for buyer in buyers:
            buyer.result()
        paid = paid_orders(cluster)
        for name in ("returned", "disputed"):
            cancelled = shop.request("hold", "cart", name, "spare")
            shop.request("confirm", cancelled, f"{name}-1", "spare")
            cluster.run("order", "cancel", cancelled)
        shop.payments.append("returned-1")
        until("the refunds of the cancels", lambda: shop.noted("reviewed") and "/returned-1/" in "".join(shop.noted("refunded")))
        checks.that(shop.noted("reviewed") == {"disputed"}, "only the refund that the provider refuses goes to a person")
        refunds = [line.split("/")[1:] for line in shop.noted("refunded")]
        refunded = [payment for payment, _ in refunds]
        wrong = [payment for payment, cents in refunds if int(cents) != (SPARE_CENTS if payment == "returned-1" else TICKET_CENTS)]
        checks.none(wrong, "refunds of another amount than was paid")
        told = f"of {len(shop.payments)} payments, {len(paid)} have goods and the other {len(refunded)} a refund"
        checks.that(sorted([*paid, *refunded]) == sorted(shop.payments), told)
        checks.that(stock // 2 < len(paid) <= stock, f"most of the {stock} units are sold")
        kinds = {payment.split("-")[0] for payment in refunded}
        checks.that(kinds == {"card", "wallet", "returned"}, "late and second payments were among them, and a cancel")
        until("the webhooks", lambda: shop.noted("shipped") >= set(paid))
        checks.that(shop.noted("shipped") == {*paid, "returned-1", "disputed-1"}, "the webhooks ship exactly the paid orders")
    checks.end()


if __name__ == "__main__":
    main()
