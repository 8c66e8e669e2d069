#!/usr/bin/env python3
"""The plugin for Vendure at real nodes with keys: an upgrade, a rush under faults, each way that a checkout ends, Stripe and Mollie."""

import os
import random
import socket
import threading
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path

import halt_cases
import missing_cases
import order_cases
import provider_cases
from charges import with_address
from harness import HOST, NODES, Checks, Cluster, arguments, blocks, run, running, until
from storefront import CAP_M, CAP_S, DROP, LAST, SHOE_42, SHOE_43, SOCKS, TEE, Shop
from vendure import Failed, Server, Session, install, pinned, swap_plugin

BUYERS, PAIRS, RUSH_SECONDS = 200, 20, 600
# Each is armed when so many payments were tried. sdk/vendure/test/faulty.ts has the points.
FAULTS = {
    0: ["held.throw.1", "held.throw.2", "held.throw.3", "paid.throw.1", "paid.throw.2", "paid.throw.3", "paid.throw.4"],
    1: ["held.kill.1"],
    8: ["paid.kill.1"],
    14: ["committed.kill.1"],
    18: ["confirmed.kill.1"],
}
KILL_LEADER_AT_ACCEPTED = 8
# Payments begin this far apart, so that the faults fall between them.
PAYMENT_GAP_SECONDS = 0.7
# The plugin reuses a reading this long, and a cart counts a pair that was still held then.
AVAILABILITY_KEPT_SECONDS = 1


class Rush:
    """Each buyer tries until she has paid or the drop is over. After a rolled-back payment every second one leaves."""

    def __init__(self, shop: Shop) -> None:
        self.shop, self.lock, self.over = shop, threading.Lock(), threading.Event()
        self.till = threading.Lock()
        self.seen: Counter[str] = Counter()
        self.unsold_at_kill = 0
        self.has_units = True

    def count(self, what: str) -> int:
        with self.lock:
            self.seen[what] += 1
            return self.seen[what]

    def arm(self, payments: int) -> None:
        for fault in FAULTS.get(payments, []):
            (self.shop.faults / fault).touch()
        if self.seen["accepted"] >= KILL_LEADER_AT_ACCEPTED and len(self.shop.cluster.up()) == len(NODES):
            self.unsold_at_kill = sum(self.shop.units("drop"))
            self.shop.cluster.kill(self.shop.cluster.leader())

    def buy(self, buyer: Session) -> None:
        state = "AddingItems"
        while not self.over.is_set():
            try:
                if state == "unknown":
                    state = (buyer.ask("{ activeOrder { state } }") or {"state": "PaymentSettled"})["state"]
                if state == "PaymentSettled":
                    return
                state = self.check_out(buyer) if state == "AddingItems" else self.pay(buyer)
            except Failed as failure:
                assert str(failure) in ("planted", "no answer"), failure
                if self.count(f"{failure} in {state}") % 2 and (str(failure), state) == ("planted", "ArrangingPayment"):
                    return
                state = "unknown"

    def check_out(self, buyer: Session) -> str:
        order = buyer.check_out()
        if "reason" not in order:
            return str(order["state"])
        self.count(order["reason"])
        while not self.over.wait(random.uniform(1, 10)) and not self.has_units:
            pass
        return "AddingItems"

    def pay(self, buyer: Session) -> str:
        with self.till:
            self.shop.server.revive()
            time.sleep(PAYMENT_GAP_SECONDS)
            self.arm(self.count("payments"))
        order = buyer.pay(random.choice(["card", "hosted"]))
        if order.get("reason") == "holdfast-hold-expired":
            buyer.ask('mutation { transitionOrderToState(state: "AddingItems") { __typename } }')
        self.count(order.get("reason", "accepted"))
        return "unknown"

    def run(self) -> None:
        shop = self.shop
        shop.cluster.run("sku", "create", "drop", "--stock", PAIRS, "--per-buyer-limit", 1, "--hold-ttl-ms", 40_000)
        with ThreadPoolExecutor(4) as pool:
            buyers = list(pool.map(lambda number: shop.guest(f"buyer-{number}", {DROP: 1}), range(BUYERS)))
        self.arm(0)
        began = time.monotonic()
        with ThreadPoolExecutor(BUYERS) as pool, ExitStack() as end:
            end.callback(self.over.set)
            runs = [pool.submit(self.buy, buyer) for buyer in buyers]
            while (units := shop.units("drop")) != (0, 0) and time.monotonic() < began + RUSH_SECONDS:
                self.has_units = units[0] > 0
                shop.server.revive()
                time.sleep(0.5)
        for done in runs:
            done.result()
        print(f"       {time.monotonic() - began:.0f} s: {dict(self.seen)}")
        shop.agree()
        paid = [order for order in shop.orders() if order["payments"] and order["lines"][0]["productVariant"]["sku"] == "drop"]
        kept = sum(not payment["refunds"] for order in paid for payment in order["payments"])
        shop.that(kept == PAIRS, f"{BUYERS} buyers, {PAIRS} pairs: {kept} paid and not refunded, {len(paid) - kept} refunded")
        shop.that(not list(shop.faults.iterdir()) and shop.server.kills == 4, f"every hook threw; {shop.server.kills} kills of Vendure")
        shop.that(self.unsold_at_kill > 0, f"the leader was killed with {self.unsold_at_kill} pairs unsold")
        time.sleep(AVAILABILITY_KEPT_SECONDS)
        refusal = Session(shop.server).add(DROP)
        shop.that(refusal == "holdfast-sold-out", f"a cart takes no further pair: {refusal}")
        shop.cluster.serve(*set(NODES) - set(shop.cluster.up()))


def upgrade(shop: Shop) -> None:
    """The plugin of 0.4.0 has made the tables. The new one does not start if they need a migration."""
    tie = shop.offer("tie", 5)
    holder, returner, payer = (shop.guest(name, {tie: 1}) for name in ("old-a", "old-b", "old-c"))
    codes = [guest.check_out()["code"] for guest in (holder, returner, payer)]
    returner.pay()
    shop.reaches("tie", 2, 2, "the plugin of 0.4.0 sells")
    (shop.faults / "committed.kill.0").touch()
    with suppress(Failed):
        payer.pay()
    shop.server.process.wait()
    swap_plugin(shop.server.shop)
    shop.server.start("again")
    holder.pay()
    shop.admin.do(f"cancelOrder(input: {{ orderId: {shop.order(codes[1])['id']} }})")
    payment = shop.order(codes[1])["payments"][0]
    shop.admin.do(f"refundOrder(input: {{ paymentId: {payment['id']}, amount: {payment['amount']} }})")
    shop.reaches("tie", 3, 0, "without a migration, the new plugin goes on with its held, paid and confirmed orders")


def abandoned(shop: Shop) -> None:
    shop.cluster.run("sku", "create", "last", "--stock", 1, "--hold-ttl-ms", 8000)
    ann, bob = shop.guest("ann", {LAST: 1}), shop.guest("bob", {LAST: 1})
    order = ann.check_out()
    shop.that(bool(order["holdfastExpiresAt"]) and bob.check_out() == {"reason": "holdfast-sold-out"}, "a checkout holds the last unit")
    until("the shop to show it", lambda: shop.level(LAST).startswith("OUT"))
    shop.reaches("last", 1, 0, "an abandoned checkout: the unit returns")
    until("the shop to show it", lambda: shop.level(LAST) == "LOW_STOCK")
    bob.check_out()
    shop.that(bob.pay().get("state") == "PaymentSettled", "another buyer gets it")
    shop.that(ann.pay() == {"reason": "holdfast-hold-expired"}, "the first buyer's card is not charged")
    ann.pay("hosted")
    until("the refund", lambda: shop.order(order["code"])["payments"][0]["refunds"])
    shop.that(shop.order(order["code"])["state"] == "Cancelled", "her late payment is refunded, and her order cancelled")


def changed_cart(shop: Shop) -> None:
    shop.cluster.run("sale", "create", "shoe", "--per-buyer-limit", 2)
    for size in ("shoe-42", "shoe-43"):
        shop.cluster.run("sku", "create", size, "--sale", "shoe", "--stock", 20)
    cy = shop.guest("cy", {SHOE_42: 2})
    cy.check_out()
    cy.go_back().fill({SHOE_43: 2, SOCKS: 1}).remove("shoe-42").check_out()
    shop.that((shop.units("shoe-42"), shop.units("shoe-43")) == ((20, 0), (18, 2)), "a changed cart at its limit: the hold follows")
    refused = cy.go_back().fill({SHOE_42: 1}).check_out()
    shop.that(refused == {"reason": "holdfast-buyer-limit"} and shop.units("shoe-43") == (18, 2), "a refused change keeps the old hold")
    cy.do("removeAllOrderLines")
    cy.fill({SOCKS: 1}).check_out()
    shop.that(shop.units("shoe-43") == (20, 0) and cy.pay().get("state") == "PaymentSettled", "a cart without shoes releases them")


def limits(shop: Shop) -> None:
    carts = [with_address(shop.guest("di", {size: 1})) for size in (SHOE_42, SHOE_43) * 5]
    with ThreadPoolExecutor(len(carts)) as pool:
        # A later cart may take over the hold of an earlier one.
        refusals = list(pool.map(lambda cart: cart.check_out().get("reason"), carts))
        shop.that(shop.units("shoe") == (38, 2), "ten carts of one customer at once, with a limit of 2, hold two pairs")
        results = list(pool.map(lambda cart, refusal: {"reason": refusal} if refusal else cart.pay(), carts, refusals))
    ends = Counter(result.get("reason") or result["state"] for result in results)
    refused = ends["holdfast-buyer-limit"] + ends["holdfast-hold-expired"]
    shop.that((ends["PaymentSettled"], refused) == (2, 8), f"two of them are charged: {dict(ends)}")
    cart = shop.guest("ed", {SHOE_42: 1})
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda _: cart.check_out(), range(4)))
    shop.that(cart.pay().get("state") == "PaymentSettled", "four clicks on one checkout buy")
    shop.reaches("shoe", 37, 0, "they took one pair")


def partial_refund(shop: Shop) -> None:
    flo = shop.guest("flo", {SHOE_43: 2})
    flo.check_out()
    order = shop.order(flo.pay()["code"])
    shop.reaches("shoe", 35, 0, "two pairs are sold")
    one = f"lines: [{{ orderLineId: {order['lines'][0]['id']}, quantity: 1 }}]"
    shop.admin.do(f"cancelOrder(input: {{ orderId: {order['id']}, {one} }})")
    shop.admin.do(f"refundOrder(input: {{ paymentId: {order['payments'][0]['id']}, amount: 11900, {one} }})")
    shop.reaches("shoe", 36, 0, "a partial refund: that unit returns")


def during_charge(shop: Shop) -> None:
    def overtake(change: Callable[[Session, str], object]) -> str:
        jo = shop.guest("jo", {SHOE_42: 1})
        order = jo.check_out()
        (shop.faults / "pause").touch()
        with ThreadPoolExecutor(1) as pool, ExitStack() as end:
            end.callback((shop.faults / "paused").unlink, missing_ok=True)
            payment = pool.submit(jo.pay)
            until("the charge", (shop.faults / "paused").exists)
            change(jo, order["id"])
        payment.result()
        return str(order["code"])

    def refunded(what: str, change: Callable[[Session, str], object]) -> None:
        code = overtake(change)
        until("the refund", lambda: shop.order(code)["payments"][0]["refunds"])
        shop.reaches("shoe", 36, 0, f"{what} during the charge: the payment is refunded, and the unit returns")

    refunded("a cancel", lambda _, order: shop.admin.do(f"cancelOrder(input: {{ orderId: {order} }})"))
    refunded("back to the cart", lambda jo, _: jo.do('transitionOrderToState(state: "AddingItems")'))
    refunded("the address of a customer at her limit", lambda jo, _: jo.name("di"))
    code = overtake(lambda jo, _: jo.name("kim"))
    shop.soon("another address during the charge: that customer has the pair", lambda: shop.has_units(code))


def draw(shop: Shop) -> None:
    shop.cluster.run("sale", "create", "cap", "--per-buyer-limit", 1)
    for size in ("cap-s", "cap-m"):
        shop.cluster.run("sku", "create", size, "--sale", "cap", "--stock", 1)
    fans = [Session(shop.server).sign_up(f"fan-{number}") for number in range(6)]
    early = shop.guest("gus", {CAP_S: 1})
    shop.cluster.run("line", "set", "cap", "--draw-at", f"{datetime.now(UTC) + timedelta(seconds=15):%FT%TZ}")
    choices = f"(productVariantIds: [{CAP_S}, {CAP_M}])"
    join = f"mutation {{ joinHoldfastLine{choices} {{ ticket }} }}"
    tickets = [fan.ask(join)["ticket"] for fan in fans * 2]
    shop.that(tickets == [*range(6)] * 2, "six customers join a draw twice, and get one ticket each")
    shop.that(early.check_out() == {"reason": "holdfast-in-line"}, "nobody buys past the draw")
    shop.that("not currently authorized" in early.refusal(join), "a guest cannot join")
    shop.reaches("cap", 0, 2, "the draw offers both caps")
    ends: Counter[str] = Counter()
    for fan in fans:
        offered = fan.ask(f"{{ holdfastPlace{choices} {{ offeredVariantId }} }}")["offeredVariantId"]
        reason = fan.add(offered or CAP_M) or fan.fill({}).check_out().get("reason")
        ends[f"{'won' if offered else 'lost'}: {'refused' if reason else fan.pay()['state']}"] += 1
    shop.that(ends == {"won: PaymentSettled": 2, "lost: refused": 4}, f"only the winners buy: {dict(ends)}")
    shop.that("verified" in shop.cluster.run("line", "verify", "cap"), "the draw can be verified")


def down(shop: Shop) -> None:
    holder = shop.guest("hal", {TEE: 1})
    holder.check_out()
    crowd = [shop.guest(f"crowd-{number}", {TEE: 1}) for number in range(20)]
    shop.cluster.kill_all()
    began = time.monotonic()
    with ThreadPoolExecutor(len(crowd)) as pool:
        checkouts = pool.map(Session.check_out, crowd)
        other = shop.guest("ida", {SOCKS: 1})
        other.check_out()
        shop.that(other.pay().get("state") == "PaymentSettled", "Holdfast down: other products still sell")
        reasons = {order.get("reason") for order in checkouts}
    seconds = time.monotonic() - began
    shop.that(reasons == {"holdfast-unavailable"} and seconds < 20, f"20 checkouts of its variants are refused, all in {seconds:.1f} s")
    shop.that(holder.pay() == {"reason": "holdfast-unavailable"}, "no card is charged")
    shop.that(shop.level(TEE).startswith("OUT") and shop.level(SOCKS) == "IN_STOCK", "only its variants show as sold out")
    code = holder.pay("hosted")["code"]
    until("a failed confirm", lambda: any(f"{code} is paid, and try" in log.read_text() for log in shop.cluster.dir.glob("vendure-*.log")))
    shop.cluster.serve(*NODES)
    until("the confirm", lambda: shop.units("tee")[1] == 0)
    shop.that(shop.order(code)["state"] == "PaymentSettled", "a payment from the outage is confirmed afterwards")
    until("a checkout", lambda: "reason" not in crowd[0].check_out())
    shop.that(crowd[0].pay().get("state") == "PaymentSettled", "checkouts work again")


def example(cluster: Cluster, clone: Path, checks: Checks) -> None:
    settings = [f"SHOP_PORT={cluster.base_port + 50}", f"SHOP_PROGRAM={cluster.program}"]
    process = cluster.start("example", "env", "-C", clone, *settings, *blocks("docs/vendure.md", "Try it")[0].split())
    until("the example", lambda: "\nready " in cluster.log("example") or process.poll() is not None)
    said = ("ann: PaymentSettled", "bob: leaves without paying", "cy: holdfast-sold-out", "ready ")
    checks.that(all(f"\n{line}" in cluster.log("example") for line in said), "the example starts with its one command, and sells")
    process.terminate()
    process.wait()


def with_typescript_7(clone: Path, checks: Checks) -> None:
    """A new shop, because npm moves no package that is installed already."""
    folder = clone.with_name("typescript-7")
    folder.mkdir()
    (folder / "package.json").write_text("{}")
    for packages in (pinned(clone, "typescript", "@vendure/core"), list(clone.glob("sdk/*/holdfast-*.tgz"))):
        run("npm", "install", "--ignore-scripts", "--no-audit", *packages, cwd=folder)
    loaded = run("node", "--print", 'require("holdfast-vendure").HoldfastPlugin.name', cwd=folder)
    is_nested = not (folder / "node_modules/@nestjs/graphql").exists()
    checks.that(loaded == "HoldfastPlugin" and is_nested, "the plugin loads beside TypeScript 7, which hides @nestjs/graphql from it")


def free_base() -> int:
    """The first of 100 free ports, below those that the system gives to outgoing connections."""
    for base in random.sample(range(10_000, 20_000, 100), 100):
        with suppress(OSError), ExitStack() as sockets:
            for port in range(base, base + 100):
                sockets.enter_context(socket.socket()).bind((HOST, port))
            return base
    raise OSError("no free ports")


def main() -> None:
    parser = arguments(__doc__)
    parser.set_defaults(base_port=free_base())
    options, checks = parser.parse_args(), Checks()
    os.environ["VENDURE_DISABLE_TELEMETRY"] = "true"
    with running(options.holdfast, options.base_port, access_secret=True) as cluster:
        clone = install(cluster.dir)
        with_typescript_7(clone, checks)
        example(cluster, clone, checks)
        shop = Shop(cluster, checks)
        upgrade(shop)
        Rush(shop).run()
        # From here on two processes share the outbox.
        Server(cluster, shop.settings | {"port": cluster.base_port + 1}, "worker")
        for scenario in (abandoned, changed_cart, limits, partial_refund, during_charge, draw, down):
            scenario(shop)
        shop.agree()
        cluster.run("order", "cancel", shop.read("orders?status=confirmed", "admin")["orders"][0]["id"])
        until("the planted cancel", shop.differences)
        checks.that(len(shop.differences()) == 1, "a planted difference is found")
        for case in (*order_cases.CASES, *provider_cases.CASES, *halt_cases.CASES, *missing_cases.CASES):
            case(shop)
        checks.that(not any(shop.key in log.read_text() for log in cluster.dir.glob("*.log")), "no log has the shop's key")
        checks.that(not any("MaxListenersExceeded" in log.read_text() for log in cluster.dir.glob("*.log")), "Node warns of no leak")
    checks.end()


if __name__ == "__main__":
    main()
