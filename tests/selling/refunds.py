"""Each payment has goods or its refund, exactly once, while nodes and the shop are killed, also just after a response.

Notices come late and repeated. Buyers pay twice, too late or for other units, exchange and return. Staff take imports back, erase buyers
and call a sale off. Afterwards responses, feed, webhooks, list and export must show the same records, at each node and after a restore.

  records   the shop refunds each record once, by its id, and has no other rule
  older     the shop follows the guide of release 0.7.0, which has no refund records
  switch    the shop switches to records in the middle
"""

import argparse
import json
import sys
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import suppress
from http.client import HTTPException

import refunds_shop
from caller import PAUSE_SECONDS, RETRY_SECONDS, Caller
from harness import HOST, PATIENCE_SECONDS, Checks, Cluster, arguments, http, running, until
from receiver import receive
from refunds_buyers import Buyer, Payment, Provider, Store
from refunds_shop import BOOTS, GIG, NEVER, SIZES, price_of
from refunds_views import compare_nodes, compare_webhooks, differences, follow_webhooks, listed

MODES = ("records", "older", "switch")
# A buyer can be erased only when her idempotency keys are forgotten.
SETTINGS = "[orders]\nidempotency_ttl_ms = 60000\nidempotency_after_end_ms = 60000"
BUYERS_AT_ONCE = 24
# One buyer in so many goes to the gig, or is erased.
GIG_EVERY, ERASED_EVERY = 4, 50
SWITCH_AFTER_SECONDS = 5


class Run:
    def __init__(self, cluster: Cluster, args: argparse.Namespace, switch: float) -> None:
        self.cluster, self.args, self.key, self.provider = cluster, args, cluster.ask_for_keys(), Provider()
        self.store = Store(Caller.shop(cluster, self.key), Caller.operator(cluster), self.provider, self.notify, switch == 0)
        self.buyers = [Buyer(f"buyer-{at}", BOOTS if at % GIG_EVERY else GIG, args.seed, self.store) for at in range(args.buyers)]
        self.erased: list[Buyer] = []
        for sale in (BOOTS, GIG):
            cluster.run("sale", "create", sale)
            for size in SIZES:
                late = "reacquire" if size == "m" else "refuse"
                cluster.run("sku", "create", f"{sale}-{size}", "--sale", sale, "--stock", 10**9, "--late-confirm", late)
        self.provider_url, self.is_over = receive(cluster, self.provider.take), threading.Event()
        cluster.callback(self.is_over.set)
        self.start_shop(switch)

    def start_shop(self, switch: float) -> None:
        self.switch, addresses = switch, {"api": self.store.shop.addresses, "admin": self.store.staff.addresses}
        settings = {"switch": switch, "key": self.key, "provider": self.provider_url, "port": self.cluster.base_port} | addresses
        (self.cluster.dir / "shop.json").write_text(json.dumps(settings))
        self.shop = self.cluster.start("shop", sys.executable, refunds_shop.__file__, "shop.json")

    def stop_shop(self) -> None:
        self.shop.kill()
        self.shop.wait()
        self.store.acts.append("kills of the shop")

    def tell_shop(self, notice: object) -> bool:
        assert self.shop.poll() != 1, "the shop has failed"
        with suppress(OSError, HTTPException):
            return http("POST", f"http://{HOST}:{self.cluster.base_port}/", notice).status == 204
        return False

    def notify(self, payment: Payment) -> None:
        deadline = time.monotonic() + RETRY_SECONDS
        while not self.tell_shop({"order": payment.order, "payment": payment.id, "units": payment.units, "is_fatal": False}):
            assert time.monotonic() < deadline and not self.is_over.wait(PAUSE_SECONDS), f"the shop does not take {payment}"

    def for_each(self, buyers: Iterable[Buyer], act: Callable[[Buyer], None], faults: int = 0) -> None:
        """The faults are spread over the buyers, so each hits some however fast the machine is."""
        pool = ThreadPoolExecutor(BUYERS_AT_ONCE)
        try:
            visits = [pool.submit(act, buyer) for buyer in buyers]
            for number in range(faults):
                visits[len(visits) * number // faults].result()
                (self.kill_after_cancel, self.kill_after_refusal, self.kill_anywhere)[number % 3]()
            for visit in visits:
                visit.result()
        finally:
            pool.shutdown(wait=False, cancel_futures=True)

    def witness(self) -> Buyer:
        self.buyers.append(buyer := Buyer(f"witness-{len(self.buyers)}", BOOTS, self.args.seed, self.store))
        buyer.buy()
        return buyer

    def restart(self, node: int) -> None:
        self.cluster.kill(node)
        self.cluster.leader()
        self.cluster.serve(node)
        self.store.acts.append("kills of a node")

    def kill_after_cancel(self) -> None:
        buyer, node = self.witness(), self.cluster.members[len(self.buyers) % len(self.cluster.members)]
        buyer.cancel(Caller.shop(self.cluster, self.key, node))
        self.restart(node)

    def kill_after_refusal(self) -> None:
        """The shop and the leader die when Holdfast has refused a second payment."""
        buyer, leader = self.witness(), self.cluster.leader()
        buyer.pay_again()
        second = buyer.payments[-1]
        is_taken = self.tell_shop({"order": second.order, "payment": second.id, "units": second.units, "is_fatal": True})
        buyer.unsent = []
        self.restart(leader)
        self.stop_shop()
        self.start_shop(self.switch)
        if not is_taken:
            buyer.notice(second)

    def kill_anywhere(self) -> None:
        self.stop_shop()
        self.start_shop(self.switch)
        self.restart(self.cluster.leader())

    def switch_rules(self) -> None:
        """By the guide: the shop's new code runs before the time of the switch."""
        self.stop_shop()
        self.start_shop(time.time() + SWITCH_AFTER_SECONDS)
        time.sleep(SWITCH_AFTER_SECONDS)

    def sell(self, is_switching: bool) -> None:
        everybody, half = list(self.buyers), len(self.buyers) // 2
        self.for_each(everybody[:half], Buyer.run, self.args.kills // 2)
        with ThreadPoolExecutor() as pool:
            later = everybody[half:]
            if is_switching:
                switching = pool.submit(self.switch_rules)
                # These buyers come slowly enough to meet each step of the switch.
                while not switching.done() and len(later) > half // 2:
                    self.for_each(later[: half // 50 + 1], Buyer.run)
                    later = later[half // 50 + 1 :]
                    wait([switching], 0.5)
                switching.result()
            self.for_each(later, Buyer.run, self.args.kills - self.args.kills // 2)

    def erase(self) -> None:
        """The older guide leaves erased orders to the shop's own records, so only a shop with refund records gets here."""
        self.erased = [buyer for buyer in self.buyers if buyer.kept][: max(10, len(self.buyers) // ERASED_EVERY)]
        self.for_each(self.erased, lambda buyer: buyer.send(1))
        deadline = time.monotonic() + RETRY_SECONDS
        for buyer in self.erased:
            while not buyer.be_erased():
                assert time.monotonic() < deadline, f"{buyer.name} cannot be erased"
                time.sleep(1)
        self.for_each(self.erased, Buyer.come_back_erased)

    def call_off(self) -> None:
        """Most of the last notices come meanwhile, and the rest afterwards."""
        with ThreadPoolExecutor() as pool:
            command = pool.submit(self.cluster.run, "sku", "call-off", GIG, "--apply", "--out=called-off.csv", seconds=5 * PATIENCE_SECONDS)
            until("the call-off", lambda: command.done() or self.store.shop.call(f"/v1/skus/{GIG}/availability")["state"] != "open")
            self.for_each(self.buyers, lambda buyer: buyer.send(0.6))
            command.result()
        self.for_each(self.buyers, lambda buyer: buyer.send(1))

    def check_by_hand(self) -> None:
        """A person looks up what Holdfast could not know, in the books of the shop and the provider."""
        owners = {order: buyer for buyer in self.buyers for order in buyer.orders}
        orders = self.store.staff.listed("/v1/orders?status=confirmed&limit=1000", "orders")
        live = {order["id"]: price_of(order["lines"]) for order in orders}
        for record in self.provider.to_check.values():
            buyer = owners[record["order"]]
            owed = sum(payment.amount - payment.refunded for payment in buyer.payments) - sum(live.get(order, 0) for order in buyer.orders)
            self.provider.refund(record["id"], [payment.id for payment in reversed(buyer.payments)], max(0, owed))

    def faults(self) -> tuple[list[str], list[str]]:
        """At rest: the buyers whose payments do not equal their goods, and those who were refunded twice."""
        until("the shop", lambda: self.tell_shop({}))
        self.check_by_hand()
        live = {order["id"]: order["lines"] for order in self.store.staff.listed("/v1/orders?status=confirmed&limit=1000", "orders")}
        owed, twice = list[str](), list[str]()
        for buyer in self.buyers:
            goods = sum(price_of(live.get(order, [])) for order in buyer.orders)
            paid, excess = sum(payment.amount - payment.refunded for payment in buyer.payments), self.provider.excess[buyer.name]
            told = f"{buyer.name} has paid {paid} for goods of {goods}, and refunds have asked for {excess} more: {buyer.payments}"
            owed += [told] * (paid > goods)
            twice += [told] * (paid < goods or excess > buyer.surcharges)
        print(f"{len(self.buyers):,} buyers, {len(self.provider.payments):,} payments, {len(self.provider.keys):,} refunds", end="; ")
        print(f"{len(self.provider.to_check):,} records asked for a person")
        print(", ".join(f"{count:,} {what}" for what, count in sorted(Counter(self.store.acts).items())), flush=True)
        return owed, twice

    def compare_views(self, checks: Checks, webhooks: list[object] | None) -> None:
        cluster, expected, erased = self.cluster, listed(self.cluster), {order for buyer in self.erased for order in buyer.orders}
        print(", ".join(f"{count:,} {what}" for what, count in sorted(Counter(record["reason"] for record in expected.values()).items())))
        responses = self.store.responses + [json.loads(line) for line in (cluster.dir / "responses.jsonl").read_text().splitlines()]
        # The cluster has made these cancels, so no caller got a response.
        unseen = {name for name, record in expected.items() if record["reason"] == "call_off" and not record["whole_payment"]}
        checks.none(differences(expected, responses, erased, unseen), f"differences between the list and {len(responses):,} responses")
        compare_nodes(checks, "at rest", cluster, self.key, expected)
        compare_webhooks(checks, "at rest", webhooks, expected, erased)
        self.stop_shop()
        cluster.run("backup", "--out=end.backup")
        cluster.restore(cluster.dir / "end.backup")
        compare_nodes(checks, "after a restore", cluster, self.key, expected)
        compare_webhooks(checks, "after a restore", follow_webhooks(cluster), expected, set())


def show(checks: Checks, args: argparse.Namespace, mode: str) -> None:
    with running(args.holdfast, args.base_port, SETTINGS, access_secret=True) as cluster:
        run = Run(cluster, args, 0 if mode == "records" else NEVER)
        webhooks = follow_webhooks(cluster) if mode == "records" else None
        run.sell(is_switching=mode == "switch")
        if mode == "records":
            run.erase()
        run.call_off()
        owed, twice = run.faults()
        checks.none(twice, f"{mode}: buyers with a refund twice")
        checks.none(owed, f"{mode}: buyers with neither goods nor a refund for a payment")
        erased = {order for buyer in run.erased for order in buyer.orders}
        cases = [record for record in run.provider.to_check.values() if record["order"] not in erased]
        needless = [record for record in cases if len(record["payments"]) == 1 and "earlier" not in record]
        checks.none(needless, f"{mode}: records that ask for a person although they have one payment, and their buyer was not erased")
        if mode == "switch":
            by_records = sum(key.startswith("rf-") for key in run.provider.keys)
            checks.that(0 < by_records < len(run.provider.keys), f"switch: {by_records:,} of those refunds were made by records")
        if mode == "records":
            run.compare_views(checks, webhooks)


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    parser.add_argument("--buyers", type=int, default=10_000)
    parser.add_argument("--kills", type=int, default=12, help="of nodes; the shop dies with two in three")
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--only", nargs="+", choices=MODES, default=MODES)
    args = parser.parse_args()
    for mode in args.only:
        show(checks, args, mode)
    checks.end()


if __name__ == "__main__":
    main()
