"""The previous release writes a history with all its features. Both programs must then say the same about it.

Node 1 runs the release and node 2 the new program. Both get the same requests: the feed, orders with their histories, reports, refunds,
exports, take-backs on trial, and payments for orders that have ended. The responses must agree byte for byte, but for further last
columns. The old nodes keep the cluster at their level. The new program also restores an earlier point of the release's backup, and its
catch-up must give the same orders.
"""

import argparse
import csv
import io
import json
import re
import time
from collections import Counter
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import Any
from urllib.parse import quote

from harness import NODES, SKU, Answer, Checks, Cluster, arguments, until
from log_calls import Calls, expect, lines_of
from release_log import Log, writing

# An expiry between the two requests changes the responses, so a difference counts only if it lasts.
ATTEMPTS = 4
MOST_DIFFERENCES = 10
WALK_CALLS = 600
# The fields of an order that a catch-up brings back.
CAUGHT_UP = ("id", "status", "buyer", "lines", "payment", "replaces", "replaced_by")
# What differs between any two nodes: the feed's random pause before a reconnect, the id of a request, and in a report the node's id and
# the time of its start.
OF_THE_NODE = re.compile(
    r'^retry: \d+|"request_id":"\w+"|(?<="turned_away":\{)"node":\d,"since":"[^"]+"'
    r'|[-:.T\d]{23}Z(?=\\",\\"requests)|(?<=requests to node )\d'
)
# The cases that each comparison must have met.
IN_RESPONSES = ["taken_back", "replaced_by", '"imported":true', '"in_call_off":true', '"partial":true', '"erased":true', "written_off"]
IN_RESPONSES += ["order-amended", "box_office", '"refund_required":true', '"refund_required":false']


def where_they_part(old: str, new: str) -> str:
    at = next((at for at, (one, other) in enumerate(zip(old, new, strict=False)) if one != other), min(len(old), len(new)))
    return f"{old[max(at - 80, 0) : at + 80]!r} became {new[max(at - 80, 0) : at + 80]!r}"


def as_wide_as(old: str, new: str) -> str:
    """Cuts off the columns that the new program has appended to a CSV text."""
    mark, text = new[: new.startswith("\ufeff")], io.StringIO()
    old_rows, new_rows = (csv.reader(io.StringIO(sheet.removeprefix("\ufeff"), newline="")) for sheet in (old, new))
    width = len(next(old_rows, []))
    csv.writer(text, quoting=csv.QUOTE_ALL, lineterminator="\n").writerows(row[:width] for row in new_rows)
    return mark + text.getvalue()


class Comparison:
    def __init__(self, checks: Checks, what: str) -> None:
        self.checks, self.what = checks, what
        self.texts: list[str] = []
        self.kinds: Counter[str] = Counter()
        self.differences: list[str] = []

    def add(self, kind: str, name: str, old: str, new: str) -> None:
        self.texts.append(old)
        self.kinds[kind] += 1
        if old != new:
            self.differences.append(f"{name}: {where_they_part(old, new)}")
        if len(self.differences) >= MOST_DIFFERENCES:
            self.end([])
            self.checks.end()

    def end(self, cases: list[str]) -> None:
        print(*self.differences, f"{self.what}: {dict(self.kinds)}, {sum(map(len, self.texts))} characters", sep="\n")
        self.checks.that(not self.differences, f"{self.what}: {len(self.differences)} of {len(self.texts)} differ")
        unmet = [case for case in cases if not any(case in text for text in self.texts)]
        if cases:
            self.checks.that(not unmet, f"{self.what}: of {len(cases)} cases they lack {unmet or 'none'}")


class Responses(Comparison):
    def __init__(self, log: Log, what: str) -> None:
        super().__init__(log.checks, f"responses {what}")
        self.old, self.new = (replace(log.calls("reader"), node=node) for node in (1, 2))

    def ask(self, kind: str, path: str, body: object = None) -> Answer:
        """Returns the response of the release."""
        for attempt in range(ATTEMPTS):
            time.sleep(0.1 * attempt**2)
            answers = [self.fetch(calls, path, body) for calls in (self.old, self.new)]
            old, new = (self.compared(answer, is_logged=kind == "payment") for answer in answers)
            if kind == "export" and all(answer.status == 200 for answer in answers) and "exports/report" not in path:
                sheets = [answer.body["csv"] for answer in answers]
                new = new.replace(json.dumps(sheets[1], ensure_ascii=False), json.dumps(as_wide_as(*sheets), ensure_ascii=False))
            if old == new:
                break
        self.add(kind, f"{path} {body or ''}", old, new)
        return answers[0]

    @staticmethod
    def fetch(calls: Calls, path: str, body: object) -> Answer:
        while True:
            answer = calls.send("GET" if body is None else "POST", path, body)
            # A report takes several calls.
            if not path.endswith("/report") or answer.status != 200 or "report" in answer.body:
                return answer

    @staticmethod
    def compared(answer: Answer, is_logged: bool) -> str:
        """A request that goes through the log gets an entry and a time of its own."""
        if not is_logged:
            return f"{answer.status} {OF_THE_NODE.sub('', answer.text)}"
        fields = {name: value for name, value in answer.body.items() if name not in ("index", "stamp_ms", "server_time", "request_id")}
        return f"{answer.status} {json.dumps(fields, separators=(',', ':'))}"

    def pages(self, kind: str, path: str) -> Iterator[Any]:
        cursor = ""
        while (answer := self.ask(kind, path + cursor)).status == 200:
            yield answer.body
            if not answer.body.get("next"):
                return
            cursor = f"{'&' if '?' in path else '?'}cursor={quote(str(answer.body['next']))}"

    def read_all(self) -> None:
        for query in ("", "&imported=false", "&sales=true"):
            assert self.ask("feed", f"events?from=0&follow=false{query}").status == 200
        orders = [order for page in self.pages("orders", "orders?facts=true&limit=1000") for order in page["orders"]]
        assert list(self.pages("export", "exports/orders"))
        # The load generator's orders are all alike, and the newest level plays all scenes of the earlier ones again.
        is_varied = re.compile(rf"L{self.old.level}-|L\d+-(walk|aging|raise)-").match
        orders = [order for order in orders if any(is_varied(line["sku"]) for line in order["lines"])]
        for order in orders:
            self.ask("history", f"orders/{order['id']}/history")
        self.read_sales({line["sku"] for order in orders if order["status"] == "cancelled" for line in order["lines"]})
        for order in orders:
            self.try_steps(order)

    def read_sales(self, goods: set[str]) -> None:
        """Those with a cancel, and their goods."""
        sales = {self.old.send("GET", f"skus/{sku}").body.get("sale") or sku for sku in goods}
        for sku in sorted(sales):
            self.ask("report", f"skus/{sku}/report")
            list(self.pages("export", f"exports/report?sku={sku}"))
            list(self.pages("export", f"exports/refunds?sku={sku}"))
        for sku in sorted(sales | goods):
            list(self.pages("refunds", f"skus/{sku}/refunds"))

    def try_steps(self, order: dict[str, Any]) -> None:
        if order.get("channel") == "import":
            for cancelled_too in (False, True):
                self.ask("take-back", f"orders/{order['id']}/take-back", {"dry_run": True, "cancelled_too": cancelled_too})
        if order["status"] in ("released", "cancelled"):
            for body in ({}, {"payment": order.get("payment", "pay-0")}, {"payment": "another"}):
                self.ask("payment", f"orders/{order['id']}/confirm", body)


def compare_responses(log: Log, newer: Path, what: str, cases: list[str]) -> None:
    """Restarts all nodes, because a report also has what its node has counted since its start."""
    cluster, released = log.cluster, log.cluster.program
    cluster.kill_all()
    for node in NODES:
        cluster.program = newer if node == 2 else released
        cluster.launch(node, "--bootstrap")
    cluster.program = released
    until("the nodes", lambda: all(map(cluster.is_ready, NODES)))
    responses = Responses(log, what)
    responses.read_all()
    responses.end(cases)
    cluster.kill_all()


def index_now(log: Log) -> int:
    return int(log.ask(f"skus/{SKU}/audit", "GET")["index"])


def around_a_point(log: Log, c: Calls) -> int:
    """Ends orders in each way: some from before a point, and some from after it. Returns the first index after that point."""
    floor = c.sku("floor", stock=99)

    def begin(side: str) -> dict[str, str]:
        orders = {name: c.hold(name, {floor: 2}) for name in ("paid", "released", "edited")}
        orders |= {name: c.buy(name, {floor: 2}) for name in ("reduced", "cancelled", "replaced", "replaced-and-cancelled")}
        for name in ("wrong", "cancelled-and-wrong"):
            orders[name] = c.buy(name, {floor: 2}, "merchant", entered=c.imported(f"{side}-{name}", add_units=True, payment=name))
        return orders

    kept = begin("kept")
    point = index_now(log) + 1
    for orders in (kept, begin("lost")):
        expect(c.step(orders["paid"], "confirm", payment="in-time"), "confirmed")
        expect(c.step(orders["released"], "release"), "released")
        expect(c.step(c.hold("edited", {floor: 1}, replaces=orders["edited"]), "confirm"), "confirmed")
        expect(c.step(orders["reduced"], "cancel", "merchant", lines=lines_of({floor: 1}), restock=False), "confirmed")
        expect(c.step(orders["cancelled"], "cancel"), "cancelled")
        successor = c.buy("replaced", {floor: 3}, replaces=orders["replaced"])
        c.step(orders["replaced"], "confirm", payment="late")
        expect(c.step(successor, "confirm", payment="on-top"), "confirmed")
        expect(c.step(c.buy("replaced-and-cancelled", {floor: 1}, replaces=orders["replaced-and-cancelled"]), "cancel"), "cancelled")
        expect(c.step(orders["cancelled-and-wrong"], "cancel"), "cancelled")
        for name in ("wrong", "cancelled-and-wrong"):
            expect(c.step(orders[name], "take-back", "merchant", cancelled_too=True))
    # An operator may type the reason of an import.
    for reference in ({}, {"reference": "note"}):
        expect(c.post(f"skus/{floor}/adjustments", delta=1, reason="units of an imported order", **reference))
    return point


def orders_of(cluster: Cluster, sku: str) -> set[str]:
    orders = map(json.loads, cluster.run("order", "export", "--sku", sku, "--json").splitlines())
    return {json.dumps([order.get(field) for field in CAUGHT_UP]) for order in orders}


def compare_catch_up(log: Log, args: argparse.Namespace, folder: Path, point: int) -> None:
    with Cluster(args.holdfast, args.base_port + 50) as restored:
        restored.members, restored.operator_key = (1,), log.cluster.operator_key
        restored.configure(f'[access]\nsecret_file = "{log.cluster.dir}/access.secret"')
        restored.run("restore", folder, "--before", point, "--out=.")
        restored.serve(1)
        print(restored.run("catch-up", "run", folder, "--without=none", "--apply"))
        due, found = (orders_of(cluster, log.calls("point").name("floor")) for cluster in (log.cluster, restored))
        log.checks.none(due ^ found, f"of {len(due)} orders, those that differ after a catch-up")
        restored.run("catch-up", "end")


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("released", type=Path, help="path of the program of the previous release")
    args, checks = parser.parse_args(), Checks()
    with writing(args.released, args.base_port, checks) as log:
        cluster, folder = log.cluster, log.cluster.dir / "followed"
        log.sell()
        settings = [f"{name}={value}" for name, value in cluster.environment().items()]
        follower = cluster.start("follower", "env", *settings, cluster.program, "backup", "--follow", folder, "--every=1s")
        until("a base", lambda: any(folder.rglob("base-*[0-9]")))
        point = around_a_point(log, log.calls("point"))
        end = index_now(log)
        # A backup leaves idle entries for later, but not this one.
        cluster.run("sku", "open", SKU)
        until("the backup", lambda: cluster.ask("restore", folder, "--check", "--may-lack-orders")["index"] >= end)
        follower.terminate()
        follower.wait()
        compare_catch_up(log, args, folder, point)
        log.walk.go(log.level, WALK_CALLS)
        log.erase_paid_orders()
        compare_responses(log, args.holdfast, "with all history", IN_RESPONSES)
        log.change_forgotten_orders()
        compare_responses(log, args.holdfast, "after 40 days and a drop of history", [])
    checks.end()


if __name__ == "__main__":
    main()
