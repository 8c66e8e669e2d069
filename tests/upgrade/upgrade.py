"""A rolling upgrade under load from a released program, with killed leaders halfway; back, and forward again. Then the level rises.

The cluster has a secret, so its traffic ends up encrypted. The upgrade without kills must not pause sales for more than a second.
A release that knows seats sells those of a concert throughout. With an earlier one, a sale and a plan are refused while an old member is
there. Afterwards SKUs of the old release enter a sale, and a train sells seats. Orders are replaced whenever the level allows it.
A release that has volumes and continuous backups uses both throughout, and at the end the backup is restored.
If the new program has no newer level, the old one must still start at the end.
"""

import os
import re
import secrets
import shutil
import ssl
import subprocess
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from copy import copy
from itertools import cycle
from pathlib import Path
from typing import Any

from buyers import buying
from harness import NODES, PATIENCE_SECONDS, SKU, Answer, Checks, Cluster, Site, arguments, call, http, order_of, run, running, until
from upgrade_history import JOURNALS, SETTINGS, VOLUMES, History

LOAD = ("bench", "mix", "--check", "--skus=4", "--connections=18")
# A release that can change orders has more steps, and the load must outlast them.
LOAD_SECONDS, LOAD_SECONDS_WITH_CHANGES = 120, 180
# How long each mixture of builds sells.
MIXED_SECONDS = 1.5
# Most restarts of a leader until a node of the other build is elected.
ELECTIONS = 10
DIRECTORY_REFUSED = 4
# From this level on, nodes refuse plain connections of peers.
ONLY_ENCRYPTED = 9
# From this level on, orders can be replaced.
CHANGES = 11
# From this level on, a replaced order keeps a late payment. Its release also takes joined calls.
CHAINS = 12
# From this level on, a winner can change her offer, and an import can be taken back.
REMEDIES = 14
SALE = {"sku": "drop", "kind": "sale", "stock": 3, "per_buyer_limit": 2}
# The old release creates them, with ample stock.
SIZES = ("size-41", "size-42")
PLAN = {"rows": [{"name": "1", "seats": ["A", "B", "C"]}]}
HALL = {"rows": [{"name": "A", "seats": [str(seat) for seat in range(1, 65)]}]}


def knows(program: Path, command: str, option: str = "") -> bool:
    done = subprocess.run([program, command, "--help"], capture_output=True, text=True, check=False)
    return done.returncode == 0 and option in done.stdout


def raise_level(cluster: Cluster) -> int:
    return int(cluster.run("level", "raise").split()[-1])


def outcome(answer: Answer) -> str:
    """The status of an order, or the name of a problem and its SKU."""
    if "type" not in answer.body:
        return str(answer.body.get("status"))
    return f"{answer.body['type'].split(':')[-1]} {answer.body.get('sku', '')}".strip()


class Upgrade:
    """A cluster whose nodes run two builds."""

    def __init__(self, cluster: Cluster, newer: Path, newest: int, checks: Checks) -> None:
        self.cluster, self.checks = cluster, checks
        self.level, self.newest = 0, newest
        self.programs = {"old": cluster.program, "new": newer.resolve()}
        self.builds = dict.fromkeys(NODES, "old")
        self.shop_key = ""
        self.uses_chains = False
        self.has_seats = knows(cluster.program, "plan")
        # The paid orders of the concert, as they were answered.
        self.tickets: list[dict[str, Any]] = []
        # By path, some fields that changes of orders have left.
        self.changed: dict[str, dict[str, object]] = {}

    def start(self, node: int, build: str) -> None:
        self.cluster.program, self.builds[node] = self.programs[build], build
        self.cluster.serve(node)
        time.sleep(MIXED_SECONDS)

    def replace_one(self, build: str) -> None:
        """Restarts one more node with this build, the leader last."""
        leader = self.cluster.leader()
        self.start(min((node for node in NODES if self.builds[node] != build), key=lambda node: node == leader), build)

    def hands_over(self, leader: int, target: int) -> bool:
        """Asks for one transfer with the leader's own program, and tells whether the target leads."""
        self.cluster.program = self.programs[self.builds[leader]]
        try:
            return self.cluster.run("leader", "transfer", str(target)) == f"node {target} leads"
        except RuntimeError as refusal:
            # A target that lags beforehand is refused. If it syncs the last entries too late, an election follows, which it may lose.
            if not any(reason in str(refusal) for reason in ("no-next-leader", "lost the election")):
                raise
            print(str(refusal).strip())
            return False

    def leader_of(self, build: str) -> int:
        """Moves the leadership to a node of this build."""
        for _ in range(ELECTIONS):
            if self.builds[leader := self.cluster.leader()] == build:
                return leader
            if not knows(self.programs["old"], "leader"):
                self.start(leader, self.builds[leader])
                continue
            # A leader that stops chooses the node that is furthest, which may never be one of the slower build.
            self.hands_over(leader, next(node for node in NODES if self.builds[node] == build))
        raise RuntimeError(f"no {build} node is elected")

    def sells(self, what: str, act: Callable[[], object]) -> None:
        began = time.monotonic()
        act()
        statuses = [self.cluster.buy(node, self.shop_key).status for node in self.cluster.up()]
        seconds, builds = time.monotonic() - began, ", ".join(self.builds.values())
        # An order whose first attempt stayed without an outcome is repeated, and then found.
        self.checks.that(set(statuses) <= {200, 201}, f"{builds}: {what}; all that run answer {statuses} after {seconds:.2f} s")

    def kill_leader(self, build: str) -> None:
        leader = self.leader_of(build)
        self.sells(f"the {build} leader {leader} is killed", lambda: self.cluster.kill(leader))
        self.start(leader, build)

    def transfer(self, giver: str, taker: str) -> None:
        """Hands the leadership from one build to the other, by the giver's own command."""
        target = next(node for node in NODES if self.builds[node] == taker)

        def has_handed_over() -> bool:
            return self.hands_over(self.leader_of(giver), target)

        # Beforehand too, so that the restarts which this takes do not count as time of the transfer.
        self.leader_of(giver)
        self.sells(f"the {giver} leader hands over to the {taker} node {target}", lambda: until("a transfer", has_handed_over))

    def send(self, node: int, listener: str, method: str, path: str, body: object = None, key: str = "") -> Answer:
        """Repeats a request for as long as the node asks for that."""
        credential = self.shop_key if listener == "api" else self.cluster.operator_key
        key, deadline = key or secrets.token_hex(8), time.monotonic() + PATIENCE_SECONDS
        while True:
            answer = http(method, self.cluster.url(node, listener) + path, body, credential, key)
            # In a batch, each order may ask for that.
            wait_ms = re.search(r'"retry_after_ms":(\d+)', answer.text)
            if not wait_ms or time.monotonic() > deadline:
                return answer
            time.sleep(int(wait_ms[1]) / 1000)

    def is_under_load(self) -> bool:
        skus = self.send(1, "admin", "GET", "/v1/skus").body["skus"]
        return any(sku["held"] + sku["confirmed"] for sku in skus if sku["sku"].startswith("bench-"))

    def open_concert(self) -> None:
        plan = self.send(1, "admin", "POST", "/v1/plans", HALL).body["id"]
        skus = [{"sku": "concert", "kind": "sale", "per_buyer_limit": 1}, {"sku": "stalls", "sale": "concert", "plan": plan}]
        self.checks.that([self.send(1, "admin", "POST", "/v1/skus", sku).status for sku in skus] == [201, 201], "a concert goes on sale")

    def order_ticket(self, node: int, number: int, key: str = "ticket") -> Answer:
        order = {"buyer": f"fan-{number}", "lines": [{"sku": "stalls", "quantity": 1}], "reference": f"cart-{number}"}
        return self.send(node, "api", "POST", "/v1/orders", order, key)

    def has_ticket(self, node: int, number: int) -> bool:
        """Whether the node finds the order by id, key and reference, and refuses its buyer a second one."""
        ticket = self.tickets[number]
        found = [self.send(node, "api", "GET", f"/v1/orders/{ticket['id']}").body, self.order_ticket(node, number).body]
        found += self.send(node, "admin", "GET", f"/v1/orders?reference=cart-{number}").body["orders"]
        due = {"id": ticket["id"], "lines": ticket["lines"], "status": "confirmed"}
        due |= {"reference": f"cart-{number}", "payment": f"pay-{number}"}
        is_found = [{field: order.get(field) for field in due} for order in found] == [due] * 3
        return is_found and outcome(self.order_ticket(node, number, "second")) == "buyer-limit concert"

    def concert_sells(self) -> None:
        """Each node holds one more seat, and the next node confirms it."""
        if not self.has_seats:
            return
        for node in NODES:
            number = len(self.tickets)
            confirm = f"/v1/orders/{self.order_ticket(node, number).body['id']}/confirm"
            self.tickets.append(self.send(NODES[node % len(NODES)], "api", "POST", confirm, {"payment": f"pay-{number}"}).body)
        seats, sold = {seat for ticket in self.tickets for seat in ticket["lines"][0]["seats"]}, len(self.tickets)
        wrong = [(node, number) for node in NODES for number in range(sold) if not self.has_ticket(node, number)]
        told = f"{', '.join(self.builds.values())}: {sold} paid orders have {len(seats)} seats; wrong by node and order: {wrong}"
        self.checks.that(len(seats) == sold and not wrong, told)

    def change_box(self, first: int) -> None:
        """Uses each feature of level 11 on a new SKU. The nodes take the steps in turn, from `first` on."""
        box, nodes = f"box-{secrets.token_hex(4)}", cycle(NODES[first - 1 :] + NODES[: first - 1])

        def ask(method: str, path: str, **body: object) -> Answer:
            return self.send(next(nodes), "admin", method, path, body or None)

        def order(seat: str, buyer: str = "ann", **fields: object) -> str:
            lines = [{"sku": box, "quantity": 1, "seats": [f"1-{seat}"]}]
            return str(ask("POST", "/v1/orders", buyer=buyer, lines=lines, **fields).body["id"])

        plan, picture, spare = (
            ask("POST", "/v1/plans", rows=[{"name": row, "seats": ["A", "B", "C"]}]).body["id"] for row in ("1", box, f"{box}-spare")
        )
        ask("POST", "/v1/skus", sku=box, plan=plan, picture=picture)
        ask("DELETE", f"/v1/plans/{spare}")
        ask("POST", f"/v1/skus/{box}/adjustments", block=["1-C"], reason="press")
        cart = order("A")
        paid = order("B", replaces=cart)
        ask("POST", f"/v1/orders/{paid}/confirm", payment=box)
        house = order("C", "bob", replaces=paid, confirm=True, house=True, restock=False)
        ask("POST", "/v1/skus", sku=f"{box}-programme", stock=5)
        counts = [ask("POST", f"/v1/skus/{box}-programme/adjustments", stock=stock, if_stock=5, reason="count") for stock in (7, 9)]
        refusals = [outcome(answer).split()[0] for answer in (counts[1], ask("POST", f"/v1/orders/{paid}/cancel"))]
        if refusals != ["stock-stale", "order-replaced"]:
            self.checks.that(False, f"a stale count and the cancel of a replaced order get {refusals}")
        self.changed |= {
            # Seat A is free again, B is written off, and C is sold.
            f"/v1/skus/{box}/audit": {"stock": 2, "held": 0, "confirmed": 1, "conserved": True},
            f"/v1/skus/{box}-programme/audit": {"stock": 7},
            f"/v1/skus/{box}": {"picture": picture},
            f"/v1/plans/{spare}": {"status": 404},
            f"/v1/orders/{cart}": {"status": "released", "replaced_by": paid},
            f"/v1/orders/{paid}": {"status": "cancelled", "payment": box, "replaces": cart, "replaced_by": house},
            f"/v1/orders/{house}": {"status": "confirmed", "buyer": "bob", "replaces": paid},
        }

    def orders_change(self) -> None:
        """Each node takes each step of a change. Then every node shows all changes so far."""
        if self.level < CHANGES:
            return
        for node in NODES:
            self.change_box(node)
        if self.uses_chains:
            self.chain_takes_late_payments()
            self.joined_calls_buy()
        if self.level >= JOURNALS:
            self.remedies_work()
        # Its late payment amends a cancelled order, which the load generator of an older release takes for a violation.
        if self.level >= REMEDIES and self.uses_chains:
            self.remedies_are_safe()
        wrong = [
            (node, path, now)
            for node in NODES
            for path, due in self.changed.items()
            if not due.items() <= (now := self.send(node, "admin", "GET", path).body).items()
        ]
        self.checks.that(not wrong, f"{', '.join(self.builds.values())}: {len(self.changed)} reads after changes; wrong: {wrong}")

    def chain_takes_late_payments(self) -> None:
        order = order_of("late-payer") | {"confirm": True}
        old = self.send(1, "api", "POST", "/v1/orders", order).body["id"]
        stale, new = (self.send(2, "api", "POST", "/v1/orders", order | {"replaces": old, "if_units": units}) for units in (2, 1))
        notices = [self.send(node, "api", "POST", f"/v1/orders/{old}/confirm", {"payment": f"late-{node}"}) for node in NODES]
        got = [outcome(stale), outcome(new), *(notice.body.get("refund_required") for notice in notices)]
        self.checks.that(got == ["order-stale", "confirmed", False, True, True], f"a replaced order keeps one late payment: {got}")
        self.changed[f"/v1/orders/{old}"] = {"status": "cancelled", "payment": "late-1", "replaced_by": new.body.get("id")}

    def joined_calls_buy(self) -> None:
        """Each node holds two orders in one request, and the next node confirms them in one."""
        for node in NODES:
            orders = [order_of("joiner") | {"idempotency_key": secrets.token_hex(8)} for _ in range(2)]
            held = self.send(node, "api", "POST", "/v1/orders/batch", {"orders": orders, "joined": True}).body["results"]
            confirms = [{"id": result["order"]["id"], "payment": f"joined-{node}"} for result in held]
            self.send(NODES[node % len(NODES)], "api", "POST", "/v1/orders/confirms", {"confirms": confirms})
            self.changed |= {f"/v1/orders/{paid['id']}": {"status": "confirmed", "payment": paid["payment"]} for paid in confirms}

    def remedies_work(self) -> None:
        """Uses the features of level 13 on a new SKU, by the commands of the program that has started last."""
        gig, export = f"gig-{secrets.token_hex(4)}", self.cluster.dir / "orders.csv"
        self.send(1, "admin", "POST", "/v1/skus", {"sku": gig, "stock": 5})
        export.write_text(f"Order,Status,Email,SKU,Quantity,Transaction ID\n1,paid,ann@example.com,{gig},2,pay-{gig}\n")
        self.cluster.run("order", "import", str(export), "--source", gig, "--stock", "left", "--apply")
        order = {"buyer": "bob", "lines": [{"sku": gig, "quantity": 1}], "confirm": True}
        self.send(2, "admin", "POST", f"/v1/skus/{gig}/pause")
        got = [outcome(self.send(2, "api", "POST", "/v1/orders", order))]
        self.send(3, "admin", "POST", f"/v1/skus/{gig}/resume")
        got.append(outcome(self.send(3, "api", "POST", "/v1/orders", order)))
        refunds = len(self.cluster.ask("sku", "call-off", gig, "--apply")["refunds"])
        self.checks.that(got == [f"closed {gig}", "confirmed"] and refunds == 2, f"in and after a pause: {got}; {refunds} refunds")
        self.changed[f"/v1/skus/{gig}/audit"] = {"stock": 7, "confirmed": 0, "conserved": True}

    def remedies_are_safe(self) -> None:
        """Uses the features of level 14 on new SKUs. The nodes take the steps in turn."""
        zoo, nodes = f"zoo-{secrets.token_hex(4)}", cycle(NODES)
        adult, child, gala = (f"{zoo}-{name}" for name in ("adult", "child", "gala"))

        def ask(method: str, path: str, **body: object) -> Any:
            return self.send(next(nodes), "admin", method, f"/v1/{path}", body or None).body

        def order(buyer: str, sku: str, **fields: object) -> str:
            return str(ask("POST", "orders", buyer=buyer, lines=[{"sku": sku, "quantity": 1}], **fields)["id"])

        ask("POST", "skus", sku=zoo, kind="sale")
        for sku in (adult, child):
            ask("POST", "skus", sku=sku, sale=zoo, stock=1)
        ask("PUT", f"skus/{zoo}/line", order="arrival")
        place = ask("POST", f"skus/{zoo}/line", buyer="ann", choices=[adult], tag="net")["id"]
        notice = ask("PUT", f"skus/{zoo}/line/notice", text="Few are left.")["notice"]
        offer = ask("GET", f"places/{place}?wait_ms=10000")["order"]["id"]
        changed = order("ann", child, replaces=offer)
        ask("POST", f"orders/{changed}/confirm", payment=zoo)
        ask("POST", "skus", sku=gala, stock=1)
        wrong = order("bob", gala, confirm=True, entered={"imported": {"source": zoo, "id": "1"}, "add_units": True})
        ask("POST", f"orders/{wrong}/take-back", cancelled_too=False)
        paid = order("cy", gala, confirm=True)
        ask("POST", f"skus/{gala}/call-off")
        ask("POST", f"orders/{paid}/cancel")
        ask("POST", f"orders/{paid}/confirm", payment=gala)
        ask("POST", f"skus/{gala}/open")
        refunds = [(row["order"], row["in_call_off"], row["payments"]) for row in ask("GET", f"skus/{gala}/refunds")["refunds"]]
        self.checks.that(refunds == [(paid, True, [gala])], f"a reopened call-off keeps its refund, with the late payment: {refunds}")
        self.changed |= {
            f"/v1/places/{place}": {"goods": child, "fate": "paid"},
            f"/v1/orders/{offer}": {"status": "released", "replaced_by": changed},
            f"/v1/skus/{zoo}/line": {"notice": notice},
            f"/v1/skus/{zoo}/line/tags": {"tagged": 1},
            f"/v1/orders/{wrong}": {"status": "cancelled", "taken_back": True},
            f"/v1/skus/{gala}/audit": {"stock": 1, "confirmed": 0, "conserved": True},
        }

    def level_is_refused(self) -> None:
        for node in (node for node in NODES if self.builds[node] == "new"):
            answer = self.send(node, "admin", "POST", "/v1/cluster/level")
            self.checks.that(outcome(answer) == "older-member", f"node {node} refuses the newest level: {answer.body.get('detail')}")

    def sale_is_refused(self) -> None:
        for node in (node for node in NODES if self.builds[node] == "new"):
            answer = self.send(node, "admin", "POST", "/v1/skus", SALE)
            is_absent = self.send(node, "admin", "GET", "/v1/skus/drop").status == 404
            self.checks.that(outcome(answer) == "older-member" and is_absent, f"node {node} refuses a sale: {answer.body.get('detail')}")
            answer = self.send(node, "admin", "POST", "/v1/plans", PLAN)
            self.checks.that(outcome(answer) == "older-member", f"node {node} refuses a plan: {outcome(answer)}")

    def old_skus_enter_a_sale(self) -> None:
        created = self.send(1, "admin", "POST", "/v1/skus", SALE)
        self.cluster.run("sale", "add", "drop", *SIZES)
        entered = [self.send(2, "admin", "GET", f"/v1/skus/{size}").body.get("sale") for size in SIZES]
        self.checks.that(created.status == 201 and entered == ["drop", "drop"], f"SKUs of the old release enter a new sale: {entered}")
        try:
            told = self.cluster.run("sale", "add", "drop", SKU)
        except RuntimeError as refusal:
            told = str(refusal).strip().splitlines()[-1]
        self.checks.that("cannot move" in told, f"one that has sold does not: {told}")
        # The first two orders reach ann's limit, and bob's takes the last unit.
        wanted = [("ann", "held"), ("ann", "held"), ("ann", "buyer-limit drop"), ("bob", "held"), ("cy", "sold-out drop")]
        for number, (buyer, due) in enumerate(wanted):
            node, size = NODES[number % len(NODES)], SIZES[number % len(SIZES)]
            answer = self.send(node, "api", "POST", "/v1/orders", {"buyer": buyer, "lines": [{"sku": size, "quantity": 1}]})
            self.checks.that(outcome(answer) == due, f"{buyer} orders {size} at node {node}: {outcome(answer)}")
        audit = self.send(1, "admin", "GET", "/v1/skus/drop/audit").body
        held = [sku["held"] for sku in audit["skus"]]
        self.checks.that(audit["conserved"] and audit["held"] == 3 and held == [1, 2], f"the sale holds the sum of {held}")

    def train_sells_seats(self) -> None:
        plan = self.send(1, "admin", "POST", "/v1/plans", PLAN).body.get("id")
        created = self.send(2, "admin", "POST", "/v1/skus", {"sku": "train", "plan": plan, "stops": ["X", "Y", "Z"]})
        self.checks.that(created.status == 201, f"a train is created with the plan {plan}")
        wanted: list[tuple[dict[str, object], object]] = [
            ({"quantity": 1, "seats": ["1-C"], "to": "Y"}, ["1-C"]),
            ({"quantity": 1, "seats": ["1-C"]}, "seat-taken train"),
            ({"quantity": 2, "to": "Y"}, ["1-A", "1-B"]),
            ({"quantity": 3, "from": "Y"}, ["1-A", "1-B", "1-C"]),
            ({"quantity": 1}, "sold-out train"),
        ]
        for number, (wish, due) in enumerate(wanted):
            node = NODES[number % len(NODES)]
            answer = self.send(node, "api", "POST", "/v1/orders", {"buyer": f"rider-{number}", "lines": [{"sku": "train", **wish}]})
            got = answer.body["lines"][0].get("seats") if "lines" in answer.body else outcome(answer)
            self.checks.that(got == due, f"{wish} at node {node}: {got}")

    def forward_with_faults(self) -> None:
        for killed in ("old", "new"):
            self.replace_one("new")
            if knows(self.programs["old"], "leader"):
                self.transfer("old", "new")
                self.transfer("new", "old")
                if killed == "new":
                    self.transfer("old", "new")
            self.kill_leader(killed)
            if self.level < self.newest:
                self.level_is_refused()
            self.concert_sells()
            self.orders_change()
            if not self.has_seats:
                self.sale_is_refused()
        self.replace_one("new")

    def roll(self, build: str) -> None:
        for _ in NODES:
            self.replace_one(build)
        self.concert_sells()
        self.orders_change()

    def old_build_is_refused(self) -> None:
        with suppress(RuntimeError):
            self.start(1, "old")
        code, reason = self.cluster.processes[1].poll(), self.cluster.log("node-1").splitlines()[-1]
        is_told = "format version" in reason or "knows levels up to" in reason
        self.checks.that(code == DIRECTORY_REFUSED and is_told, f"the old build is refused: {reason}")


def sells_from_old_folders(older: Path, newer: Path, base_port: int) -> bool:
    """Whether the new program founds a cluster with the unedited files of the old one's `init`."""
    with Site(older, base_port) as site:
        site.run("init", *map(site.address, NODES))
        site.tls = ssl.create_default_context(cafile=site.data / "ca.pem")
        for node in NODES:
            files = [f"--config={site.data}/node-{node}/cluster.toml", f"--data=node-{node}"]
            site.callback(site.start(f"node-{node}", newer, "serve", "--bootstrap", f"--node={node}", *files).kill)
        until("the nodes", lambda: all(http("GET", f"{site.url(node)}/readyz", tls=site.tls).status == 200 for node in NODES))
        script = 'holdfast() { "$0" "$@"; }; . cluster/operator.sh; holdfast sku create cap --stock 1; holdfast buy cap --buyer ann'
        return "held" in run("bash", "-ec", script, newer, cwd=site.dir, env={"PATH": os.defpath}, seconds=PATIENCE_SECONDS)


def obeys_old_succession(older: Path, newer: Path, base_port: int) -> bool:
    """Whether the new program obeys the old one's files `succession`: that of a restored node, and those of the nodes that it stops."""
    restored, *superseded = NODES
    with running(older, base_port) as cluster:
        cluster.run("backup", "--out", "saved")
        old_id = call(f"{cluster.url(restored, 'admin')}/v1/cluster")["cluster_id"]
        cluster.kill_all()
        cluster.run("restore", "saved", "--out", "restored", "--supersede", old_id)
        shutil.rmtree(cluster.dir / f"node-{restored}")
        shutil.move(cluster.dir / f"restored/node-{restored}", cluster.dir)
        for node in NODES:
            cluster.program = newer if node == restored else older
            cluster.launch(node, "--bootstrap")
        until("the old cluster to learn of it", lambda: all((cluster.dir / f"node-{node}/succession").exists() for node in superseded))
        # Without the restored node, only their files keep this majority from selling.
        cluster.kill_all()
        cluster.program = newer
        for node in superseded:
            cluster.launch(node, "--bootstrap")
        until("a read by the majority", lambda: all(call(f"{cluster.url(node, 'admin')}/v1/skus/{SKU}/audit") for node in superseded))
        return all(outcome(http("POST", f"{cluster.url(node)}/v1/orders", order_of("ann"))) == "draining" for node in superseded)


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("older", type=Path, help="path of the program of release 0.1.0 or later")
    parser.add_argument("--seconds", type=int, help="length of the load, which must outlast all steps")
    parser.add_argument("--rate", type=int, default=2000, help="its requests in a second")
    args, checks = parser.parse_args(), Checks()
    with running(args.holdfast, args.base_port) as cluster:
        newest = raise_level(cluster)
    if knows(args.older, "init"):
        checks.that(sells_from_old_folders(args.older, args.holdfast, args.base_port), "the folders of the old `init` make a cluster")
    if knows(args.older, "restore", "--supersede"):
        checks.that(obeys_old_succession(args.older, args.holdfast, args.base_port), "a superseded cluster sells nothing")
    has_keys = knows(args.older, "access")
    settings = SETTINGS if knows(args.older, "backup", "--follow") else ""
    with running(args.older, args.base_port, settings, access_secret=has_keys) as cluster, ThreadPoolExecutor() as pool:
        upgrade = Upgrade(cluster, args.holdfast, newest, checks)
        for size in SIZES:
            cluster.run("sku", "create", size, "--stock", "1000")
        old_level = 0
        if has_keys:
            upgrade.shop_key = cluster.ask_for_keys()
            upgrade.level = old_level = raise_level(cluster)
            print(f"the old cluster asks for keys, at level {old_level}")
        # The load's check of an earlier release takes an `order-amended` in the feed for a violation.
        upgrade.uses_chains = old_level >= CHAINS
        history = History(cluster, checks) if old_level >= VOLUMES else None
        if history:
            history.follow(args.older.resolve())
            history.seal("before the upgrade")
        if upgrade.has_seats:
            upgrade.open_concert()
            upgrade.concert_sells()
        upgrade.orders_change()
        # The buyers keep the older client. It compares all answers with the feed, and a violation makes the command fail.
        seconds = args.seconds or (LOAD_SECONDS_WITH_CHANGES if old_level >= CHANGES else LOAD_SECONDS)
        words = (*LOAD, f"--rate={args.rate}", f"--seconds={seconds}")
        load = pool.submit(copy(cluster).run, *words, seconds=seconds + 2 * PATIENCE_SECONDS)
        # It gives up if a node restarts before it has connected.
        until("the load", lambda: load.result() if load.done() else upgrade.is_under_load())
        with buying(cluster, credential=upgrade.shop_key) as buyers:
            began = buyers.first_sale(time.monotonic() + MIXED_SECONDS)
            upgrade.forward_with_faults()
            if history:
                history.seal("the new build, before the way back")
            upgrade.roll("old")
            print(f"with killed leaders, and on the way back, the longest gap was {buyers.longest_gap(began):.3f} s")
            began = time.monotonic()
            upgrade.roll("new")
            level, encrypted = upgrade.send(1, "admin", "GET", "/v1/cluster").body["level"], cluster.peers_encrypted()
            checks.that(level == old_level, f"the upgrade alone leaves the level at {level}")
            checks.that(set(encrypted) == {level >= ONLY_ENCRYPTED}, f"at that level the nodes refuse plain connections: {encrypted}")
            if history:
                history.check_journals(old_level)
                history.check_backup(args.older.resolve(), old_level)
                # The old program cannot read entries of a newer level.
                history.follow(args.holdfast)
                cluster.program = args.holdfast
            upgrade.level = raise_level(cluster)
            checks.that(upgrade.level == newest, f"the level rises to {upgrade.level}, and the newest is {newest}")
            until("only encrypted connections", lambda: cluster.peers_encrypted() == [True] * len(NODES))
            time.sleep(MIXED_SECONDS)
            buyers.check_gap(checks, began, "from the first restart until all traffic is encrypted")
            if old_level < newest:
                upgrade.old_build_is_refused()
            else:
                upgrade.sells("the level is the same, so the old build starts", lambda: upgrade.start(1, "old"))
            upgrade.sells("the new build starts on that directory again", lambda: upgrade.start(1, "new"))
            upgrade.concert_sells()
            upgrade.orders_change()
            upgrade.old_skus_enter_a_sale()
            upgrade.train_sells_seats()
            if history:
                history.check_journals(newest)
        checks.that(not load.done(), "all this came while it sold")
        print(load.result())
        upgrade.uses_chains = newest >= CHAINS
        upgrade.orders_change()
        if history:
            history.seal("after the raise")
        buyers.check_none_lost(checks)
        if has_keys:
            checks.that(all(cluster.buy(node).status == 401 for node in NODES), "an order without a key is still refused")
        print(cluster.run("verify", "--from", cluster.urls("admin")))
        checks.that(not any("different states" in cluster.log(f"node-{node}") for node in NODES), "no node has reported a difference")
        if history:
            history.check_backup(args.holdfast, newest)
            history.restore()
            buyers.check_none_lost(checks)
    checks.end()


if __name__ == "__main__":
    main()
