#!/usr/bin/env python3
"""A hall sells through a queue until the cluster is restored. An operator types the manual, and the provider's books judge the result.

  disks       all disks are lost, some seconds after the backup ends
  adjustment  a restore to before a wrong change of stock
  call-off    a restore to before a wrong call-off, of which the shop has refunded a part
  killed      as `adjustment`; the catch-up and nodes are killed at random, and a backup of the half-done cluster is restored
"""

import argparse
import base64
import json
import random
import re
import secrets
import shlex
import shutil
import subprocess
import time
from collections import Counter, defaultdict
from functools import partial
from typing import Any

from caller import Caller, add_hall, problem_of, seconds_of
from harness import NODES, PATIENCE_SECONDS, Checks, Cluster, arguments, blocks, http, running, until
from receiver import receive
from restores_shop import CENTS, HALL, OFFER_SECONDS, PARKING, Shop

CASES = ("disks", "adjustment", "call-off", "killed")
PAGE = "docs/operating/restore.md"
EVENTS = ("order-held", "order-confirmed", "order-reduced", "order-cancelled", "refund-due")
MOST_COMMANDS, KILLS = 5, 6
PARKING_STOCK, ROW_SEATS = 1_000_000, 50
# The queue needs at least this long for all buyers, and serves no faster than the shop's one process can follow.
LEAST_SALE_SECONDS, MOST_PER_SECOND = 25, 100
NEWCOMERS = 10
# The shop shares the processors with the nodes, and must not cause elections.
SETTINGS = """
[raft]
election_timeout_min_ms = 750
election_timeout_max_ms = 1500
[stock]
resend_after_ms = 1500
reclaim_after_ms = 6000
"""


class Sale:
    def __init__(self, cluster: Cluster, args: argparse.Namespace) -> None:
        self.cluster, self.buyers, self.dice = cluster, args.buyers, random.Random(args.seed)
        self.key, secret = cluster.ask_for_keys(), "whsec_" + base64.b64encode(secrets.token_bytes(32)).decode()
        self.operator, self.shop = Caller.operator(cluster), Shop(cluster, cluster.urls("api"), self.key, secret, args.seed)
        self.commands = 0
        # The orders that the catch-up has told the operator about.
        self.reported: set[str] = set()
        ttl, per_second = f"{OFFER_SECONDS}s", max(1, min(args.buyers // LEAST_SALE_SECONDS, MOST_PER_SECOND))
        plan = add_hall(cluster, "R", max(1, args.buyers * 6 // 5 // ROW_SEATS), ROW_SEATS)
        cluster.run("sku", "create", HALL, "--plan", plan)
        cluster.run("sku", "create", PARKING, "--stock", PARKING_STOCK, "--hold-ttl-ms", ttl)
        cluster.run("line", "set", HALL, "--max-quantity=2", "--offer-ttl-ms", ttl, "--per-second", per_second)
        (cluster.dir / "webhook.secret").write_text(secret)
        sender = ("--url", receive(cluster, self.shop.take_webhook), "--secret-file=webhook.secret", "--cursor=cursor")
        self.sender = self.start("sender", "webhook", *sender, "--only", ",".join(EVENTS))
        self.backup = self.start("backup", "backup", "--follow=backups", "--every=1s")
        until("the first base", lambda: any(cluster.dir.glob("backups/base-*[0-9]")))
        for number in range(args.buyers):
            at = number / per_second
            self.shop.agenda.add(at if number % 10 == 0 else at / 4, partial(self.shop.join, f"fan-{number}"))
            if number % 10 == 5:
                self.shop.agenda.add(at, partial(self.shop.park, f"fan-{number}"))

    def start(self, name: str, *words: object) -> subprocess.Popen[bytes]:
        settings = (f"{variable}={value}" for variable, value in self.cluster.environment().items())
        return self.cluster.start(name, "env", *settings, self.cluster.program, *words)

    def sell_until(self, share: float) -> None:
        until(f"{share:.0%} of the buyers to pay", lambda: len(self.shop.books) >= share * self.buyers)

    def go_wrong(self, case: str) -> int | None:
        """Sells, and ends with all disks lost. Returns the index of the mistake."""
        self.sell_until(0.35)
        mistake = None
        if case == "disks":
            self.backup.kill()
        elif case == "call-off":
            self.shop.refunds_left = self.buyers // 10
            command = self.start("call-off", "sku", "call-off", HALL, "--apply")
            until("the first refunds", lambda: self.shop.refunds_left == 0)
            command.terminate()
        else:
            self.cluster.run("sku", "adjust", PARKING, f"--delta=-{PARKING_STOCK * 9 // 10}", "--reason=count")
        if case != "disks":
            acts = self.cluster.ask("audit", "log")["acts"]
            mistake = min(act["index"] for act in acts if act["act"].startswith(("sku adjust", "sku call-off")))
            until("the backup", lambda: self.cluster.ask("restore", "--check", "backups")["index"] >= mistake, lambda _: time.sleep(0.5))
        if case != "call-off":
            self.sell_until(0.55)
        self.cluster.kill_all()
        self.backup.kill()
        return mistake

    def types(self, command: list[str]) -> str:
        """A command of the manual. Only the catch-up may fail, if it names the orders that it cannot bring back."""
        self.commands += 1
        process = self.start("operator", *command)
        code, said = process.wait(2 * PATIENCE_SECONDS), self.cluster.log("operator")
        print(f"$ holdfast {shlex.join(command)}\n{said}".rstrip())
        named = set(re.findall(r"\w+", said)) & {payment.order.id for payment in list(self.shop.books.values())}
        assert code == 0 or (code == 1 and "--apply" in command and named), f"exit code {code}"
        self.reported |= named if code else set()
        return said

    def follow_manual(self, checks: Checks, mistake: int | None, is_killed: bool) -> None:
        cluster, section = self.cluster, "Restore" if mistake is None else "Restore a point in time"
        lines = re.findall(r"^ *(?:\$ )?holdfast (.*)", "".join(blocks(PAGE, section)), re.MULTILINE)
        restore, show, apply, end = (shlex.split(re.sub(r"--before \d+", f"--before {mistake}", line)) for line in lines)
        since = re.findall(r"^next:.*?([\d-]{10}T[\d:.]+Z)", self.types(restore), re.MULTILINE)[0]
        for node in NODES:
            shutil.rmtree(cluster.dir / f"node-{node}")
            (cluster.dir / f"restored/node-{node}").rename(cluster.dir / f"node-{node}")
        cluster.serve(*NODES)
        waiting = next(iter(self.shop.books.values()))
        early = http("POST", f"{cluster.url(1)}/v1/orders/{waiting.order.id}/confirm", {"payment": waiting.id}, self.key)
        checks.that((early.status, problem_of(early)) == (503, "catching-up"), "a notice must wait for the catch-up")
        until("the sender to notice the restore", lambda: "the cluster was restored" in cluster.log("sender"))
        self.shop.refunds_left = float("inf")
        print(f"shop.csv has {self.shop.export(cluster.dir / 'shop.csv', seconds_of(since)):,} rows")
        began = time.monotonic()
        self.types(show)
        if is_killed:
            self.break_off(apply, time.monotonic() - began)
        self.types(apply)
        self.types(end)
        checks.that(self.commands <= MOST_COMMANDS, f"the operator has typed {self.commands} commands")

    def break_off(self, apply: list[str], reading_seconds: float) -> None:
        """Kills each run once it has got further than the one before, or at any moment before that."""

        def confirmed() -> int:
            return int(self.operator.call(f"/v1/skus/{HALL}")["confirmed"])

        reached = [confirmed()]
        for kill in range(KILLS):
            process, is_early = self.start("killed", *apply), self.dice.random() < 0.2
            if is_early:
                time.sleep(self.dice.uniform(0, reading_seconds))
            while not is_early and process.poll() is None and confirmed() == reached[-1]:
                time.sleep(0.005)
            if kill % 3 == 1:
                self.cluster.kill(node := self.dice.choice(NODES))
                time.sleep(self.dice.uniform(0, 0.05))
            process.kill()
            process.wait()
            if kill % 3 == 1:
                self.cluster.serve(node)
            if kill == KILLS // 2:
                self.cluster.run("backup", "--out=half.backup")
                self.cluster.restore(self.cluster.dir / "half.backup")
            reached.append(confirmed())
        print(f"confirmed seats before and after each kill: {reached}")

    def finish(self) -> None:
        """Sells on while the queue finds new buyers, closes the checkout, and waits until the provider and the sender have nothing left."""
        shop, offers = self.shop, [len(self.shop.decided)]
        for number in range(NEWCOMERS):
            shop.agenda.add(0, partial(shop.join, f"newcomer-{number}"))
        until("a new offer", lambda: len(shop.decided) > offers[0])
        while offers[-1] < len(shop.decided):
            offers.append(len(shop.decided))
            time.sleep(OFFER_SECONDS / 2)
        shop.is_open = False
        until("the last notice", lambda: shop.agenda.open == 0)
        feed = (event for event in self.operator.events("imported=false&refunds=true") if event.type in EVENTS[1:])
        due = {event.data.get("repeats", event.id) for event in feed}
        until("the last webhook", lambda: self.sender.poll() is not None or due <= shop.events)

    def judge(self, checks: Checks) -> None:
        shop = self.shop
        exported = map(json.loads, self.cluster.run("order", "export", "--json").splitlines())
        live: dict[str, Any] = {order["id"]: order["lines"][0] for order in exported if order["status"] == "confirmed"}
        told = self.reported | {case.record.order for case in shop.for_staff.values() if case.record}
        paid = Counter[str]()
        for payment in shop.books.values():
            paid[payment.order.id] += payment.kept_cents
        refunds = sum(len(payment.refunds) for payment in shop.books.values())
        print(f"{len(shop.books):,} payments, {refunds:,} refunds, {len(live):,} paid orders")
        checks.that(self.sender.poll() is None, "the sender has gone on by itself")
        checks.none(shop.agenda.errors, "calls of the shop that were refused")
        checks.none([payment.id for payment in shop.books.values() if payment.kept_cents < 0], "payments that were refunded too often")
        worth = Counter({order: CENTS[line["sku"]] * line["quantity"] for order, line in live.items()})
        checks.none(worth - paid, "orders with goods that nobody has paid for")
        owed = set(paid - worth)
        checks.none(owed - told, "payments without goods or a refund, of which no person was told")
        checks.that(len(told) <= self.buyers // 100, f"orders that a person must look at: {len(told)}, of which {len(owed)} are owed money")
        sold = Counter(seat for line in live.values() for seat in line.get("seats", ()))
        checks.none([seat for seat, count in sold.items() if count > 1], "seats that are sold twice")
        self.judge_shipments(checks, live, told)
        parking, hall = (self.cluster.ask("sku", "show", sku) for sku in (PARKING, HALL))
        checks.that(parking["stock"] == PARKING_STOCK and not hall.get("halt"), "no mistake has come back")
        self.cluster.run("verify", "--from", self.cluster.urls("admin"))

    def judge_shipments(self, checks: Checks, live: dict[str, Any], told: set[str]) -> None:
        stops = defaultdict(list)
        for order, seats in self.shop.stops.values():
            stops[order].append(seats)
        checks.none([order for order, parts in stops.items() if len(parts) - parts.count(None) > 1], "returns that were stopped twice")
        shipped = {
            order: set(shipment.lines[0].seats or ()).difference(*filter(None, stops[order]))
            for order, shipment in self.shop.shipments.items()
            if None not in stops[order] and order not in told
        }
        checks.none(live.keys() - self.shop.shipments.keys(), "paid orders that never shipped")
        wrong = [order for order, seats in shipped.items() if order not in live or not seats <= set(live[order].get("seats", ()))]
        checks.none(wrong, "shipments of goods that the buyer does not have")
        times = Counter(seat for seats in shipped.values() for seat in seats)
        checks.none([seat for seat, count in times.items() if count > 1], "seats that have shipped twice")


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    parser.add_argument("--buyers", type=int, default=5000)
    parser.add_argument("--seed", type=int, default=0, help="fixes what buyers do, but not who wins a race")
    parser.add_argument("--only", choices=CASES, nargs="+", default=CASES)
    args = parser.parse_args()
    for case in args.only:
        print(f"--- {case}")
        began = time.monotonic()
        with running(args.holdfast, args.base_port, SETTINGS, access_secret=True) as cluster:
            sale = Sale(cluster, args)
            sale.follow_manual(checks, sale.go_wrong(case), case == "killed")
            sale.finish()
            sale.judge(checks)
        print(f"{case} took {time.monotonic() - began:.0f} s")
    checks.end()


if __name__ == "__main__":
    main()
