"""The previous release writes one log that passes through the levels, for checks that let two builds read the same data.

    with writing(released, base_port, checks) as log:
        for stage in log.stages():
            stage()    # The nodes run afterwards. A stage but the first needs them stopped: `log.cluster.kill_all()`.

Later stages erase buyers and drop history, so only the first one leaves every order to read.
"""

from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

from builds import PREVIOUS
from features import HALL, Features, outcome
from harness import NODES, SKU, Checks, Cluster, Refused, order_of, until
from log_calls import Calls, expect
from log_payments import outage
from log_remedies import Aging, across_the_raise
from log_scenes import SCENES
from log_walk import Walk

SETTINGS = "[raft]\nsnapshot_every_entries = 100\nlog_keep_entries = 1000000\n[orders]\nstate_hash_every = 1"
# Longer than the cancel window.
LATER_MS = 40 * 86_400_000
SALE = {"sku": "drop", "kind": "sale", "stock": 3, "per_buyer_limit": 2}
SIZES = ("size-41", "size-42")
PLAN = {"rows": [{"name": "1", "seats": ["A", "B", "C"]}]}
JOINED = 600
NEWCOMER = 4
# Its length lets `same_replay.py` alter it without changing a checksum.
PAYMENT = "p" * 33
# The calls of the random walk at each level and in each later stage, and the further ones at the newest level.
WALK_CALLS, MORE_WALK_CALLS = 200, 2_000


def after(seconds: float) -> str:
    return (datetime.now(UTC) + timedelta(seconds=seconds)).isoformat(timespec="milliseconds")


def units(sku: str, quantity: int = 1) -> list[dict[str, object]]:
    return [{"sku": sku, "quantity": quantity}]


class Log(Features):
    """Adds the remaining features to those of a rolling upgrade. Only the release runs nodes."""

    def __init__(self, cluster: Cluster, checks: Checks) -> None:
        super().__init__(cluster, checks)
        self.level = 0
        self.data = cluster.dir / "node-1"
        self.paid: list[str] = []
        self.keys: dict[str, str] = {}
        self.walk = Walk(self.calls("walk"))
        self.aging = Aging(self.calls("aging"))

    def stages(self) -> list[Callable[[], None]]:
        return [self.sell, self.erase_paid_orders, self.change_forgotten_orders]

    def calls(self, name: str) -> Calls:
        return Calls(self.cluster, self.keys, self.level, f"L{self.level}-{name}")

    def ask(self, path: str, method: str = "POST", **body: object) -> Any:
        answer = self.send(1, "admin", method, f"/v1/{path}", body or None)
        if answer.status // 100 != 2:
            raise Refused(f"{method} {path}: {answer}")
        return answer.body if answer.text else None

    def play(self, level: int) -> None:
        """Plays all scenes of this level and the earlier ones at once, beside the walk. None of them may raise the level."""
        self.level = level
        with ThreadPoolExecutor(len(SCENES) + 1) as pool:
            plays = [pool.submit(scene, self.calls(scene.__name__)) for first, scene in SCENES if first <= level]
            pool.submit(self.walk.go, level, WALK_CALLS).result()
            failures = [failure for play in plays if (failure := play.exception())]
        if failures:
            raise BaseExceptionGroup(f"scenes at level {level}", failures)
        found = self.ask("cluster", "GET")["level"]
        self.checks.that(found == level, f"{len(plays)} scenes for level {level} have ended at level {found}")

    def make_key(self, role: str) -> None:
        self.keys[role] = self.cluster.run("key", "create", f"{role}-1", "--role", role)

    def play_without_keys(self) -> None:
        self.play(0)
        self.ask("orders", **order_of("first-use"), reference="level 1")
        self.play(1)

    def play_with_keys(self) -> None:
        """Raises the level by the first use of a feature."""
        self.keys |= {"shop": self.shop_key, "operator": self.cluster.operator_key}
        c = self.calls("first-use")
        sku = c.sku("mug", stock=9)
        c.line(c.sku("cap", stock=0))
        self.play(4)
        expect(c.step(c.hold("ann", {sku: 1}), "confirm", payment="level-6"), "confirmed")
        self.play(6)
        c.sku("sale", kind="sale")
        self.play(7)
        self.make_key("merchant")
        self.ask("cluster/settings", "PATCH", max_orders=2_000_000)
        self.play(9)
        c.plan(A=1)
        self.play(10)
        expect(c.adjust(sku, stock=8))
        self.play(11)
        c.buy("bob", {sku: 1}, "merchant")
        self.play(12)
        c.switch(sku, "pause", "resume")
        self.play(13)
        after_the_raise = across_the_raise(self.calls("raise"))
        self.make_key("door")
        after_the_raise()
        self.play(14)
        expect(c.step(c.hold("cy", {sku: 1}), "confirm", if_units=1), "confirmed")
        self.play(PREVIOUS)
        outage(self.calls("outage"))
        self.walk.go(self.level, MORE_WALK_CALLS)
        self.aging.begin()
        self.report_work()
        self.change_members()

    def change_members(self) -> None:
        """A fourth node joins and is removed. The founders keep their own configuration."""
        configuration = self.cluster.dir / "cluster.toml"
        founders = configuration.read_text()
        self.cluster.node_options = []
        self.cluster.join(NEWCOMER)
        until("the new node", lambda: self.cluster.is_ready(NEWCOMER))
        self.cluster.run("member", "remove", NEWCOMER)
        self.cluster.kill(NEWCOMER)
        configuration.write_text(founders)

    def report_work(self) -> None:
        sender = {"name": "hooks", "cluster_id": self.ask("cluster", "GET")["cluster_id"], "next": "1-0", "within_ms": 60_000}
        changes = [
            self.ask("monitors/backup", name="nightly", monitors=[{"kind": "backup-base", "within_ms": 60_000, "age_ms": 0}]),
            self.ask("monitors/webhook", **sender),
            self.ask("monitors?name=hooks", "DELETE"),
        ]
        assert all(change["changed"] for change in changes), changes

    def skus_enter_a_sale(self) -> None:
        created = self.send(1, "admin", "POST", "/v1/skus", SALE)
        self.cluster.run("sale", "add", "drop", *SIZES)
        entered = [self.send(2, "admin", "GET", f"/v1/skus/{size}").body.get("sale") for size in SIZES]
        self.checks.that(created.status == 201 and entered == ["drop", "drop"], f"existing SKUs enter a new sale: {entered}")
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

    def steps_of_orders(self) -> None:
        self.ask("skus", sku="mug", stock=50, per_buyer_limit=9, late_confirm="reacquire", max_hold_ttl_ms=3_600_000)
        late = self.ask("orders", buyer="late", lines=units("mug"), hold_ttl_ms=1_000)["id"]
        order = self.ask("orders", buyer="ann", lines=units("mug", 5) + units(SKU), reference="steps", metadata={"gift": "für Zoë"})["id"]
        self.ask(f"orders/{order}/extend")
        self.ask(f"orders/{order}/release", lines=units("mug"))
        self.ask(f"orders/{order}/confirm")
        self.ask(f"orders/{order}/confirm", payment="named-later")
        self.ask(f"orders/{order}/cancel", lines=units("mug"))
        self.ask(f"orders/{order}/cancel")
        until("an expiry", lambda: self.ask(f"orders/{late}", "GET")["status"] == "expired")
        self.ask(f"orders/{late}/confirm", payment="after-expiry")

    def joined_purchases(self) -> None:
        """Large entries with each mix of options. Some holds stay open, and each payment is repeated, and followed by a wrong one."""
        orders = []
        for n in range(JOINED):
            options = [("reference", f"web-{n}"), ("metadata", {"note": "x" * n}), ("hold_ttl_ms", 300_000)]
            chosen = dict(option for bit, option in enumerate(options) if n >> bit & 1)
            orders.append(order_of(f"buyer-{n}") | {"idempotency_key": f"key-{n}"} | chosen)
        self.paid = [result["order"]["id"] for result in self.ask("orders/batch", orders=orders, joined=True)["results"]][:250]
        for payment, is_accepted in (("pay", True), ("pay", True), ("other", False)):
            results = self.ask("orders/confirms", confirms=[{"id": order, "payment": f"{payment}-{order}"} for order in self.paid])
            assert {"order" in result for result in results["results"]} == {is_accepted}, results

    def lines_and_presale(self) -> None:
        presales = [{"name": "fans", "opens_at": after(-60), "per_buyer_limit": 2, "up_to": 3}]
        self.ask("skus", sku="gig", stock=5, opens_at=after(3_600), presales=presales)
        self.ask("skus/gig/line", "PUT", order="arrival", any_name=True)
        self.ask("orders", buyer="fan", lines=units("gig"), presale="fans")
        self.ask("skus", sku="boots", kind="sale")
        for size in ("small", "large"):
            self.ask("skus", sku=size, sale="boots", stock=2)
        self.ask("skus/boots/line", "PUT", order="arrival", max_quantity=2, any_name=True)
        places = [self.ask("skus/boots/line", buyer=f"buyer-{n}", quantity=2, choices=["small", "large"])["id"] for n in range(8)]
        self.ask(f"places/{places[2]}", "DELETE")
        self.ask(f"places/{places[3]}", "PATCH", quantity=1)
        self.ask("skus/boots/line/places?buyer=buyer-4", "DELETE")
        first, second = (self.ask(f"places/{place}", "GET")["order"]["id"] for place in places[:2])
        self.ask(f"orders/{first}/release")
        self.ask(f"orders/{second}/confirm", payment=PAYMENT)
        self.ask("orders", buyer="buyer-1", lines=units("large"), replaces=second, confirm=True)
        self.ask("skus", sku="cap", stock=2)
        self.ask("skus/cap/line", "PUT", order="draw", draw_at=after(3), beacon="a lottery", beacon_format="ascending:3", any_name=True)
        for n in range(5):
            self.ask("skus/cap/line", buyer=f"buyer-{n}", confirm=True)
        until("the draw", lambda: self.ask("skus/cap/line/draw", beacon="4 8 15"))
        until("its winners", lambda: self.ask("skus/cap/audit", "GET")["confirmed"] == 2)

    def operate(self) -> None:
        for role in ("merchant", "backup"):
            self.ask("access/keys", name=role, role=role)
        self.ask("access/keys/merchant/rotate", grace_ms=1_000)
        self.ask("access/keys/backup", "DELETE")
        self.ask("access", "PATCH", refuse_buyers=["bot"])
        self.ask("limits", "PATCH", buyer={"orders": 1_000, "seconds": 1})
        self.ask("cluster/settings", "PATCH", max_orders=1_000_000)
        self.ask("cluster/settings", "PATCH", max_erased_orders=100_000)
        for change in ({"weight": 2}, {"drained": True}, {"drained": False}):
            self.ask("cluster/members/3", "PATCH", **change)
        self.ask("plans", rows=HALL["rows"], labels=[{"kind": "stage", "text": "Stage", "at": [0, 0]}])
        self.ask("skus", sku="mistake", stock=1)
        self.ask("skus/mistake/adjustments", delta=5, reason="delivery")
        self.cluster.run("sku", "set", "mistake", "--title", "Mistake")
        self.ask("skus/mistake", "DELETE")
        for step in ("close", "open", "close", "retire"):
            self.ask(f"skus/mug/{step}")
        self.cluster.run("backup", "--out", "saved")

    def sell(self) -> None:
        """The log begins at level 0 and passes through each level that changes a rule."""
        self.cluster.run("bench", "mix", "--skus=4", "--connections=6", "--rate=500", "--seconds=1")
        self.play_without_keys()
        self.shop_key = self.cluster.ask_for_keys()
        # A root key would expire when the clocks jump.
        self.cluster.operator_key = self.cluster.run("key", "create", "staff", "--role", "operator")
        self.play_with_keys()
        self.ask("orders", **order_of("first"), confirm=True)
        self.steps_of_orders()
        for size in SIZES:
            self.ask("skus", sku=size, stock=1_000)
        self.skus_enter_a_sale()
        self.train_sells_seats()
        self.open_concert()
        self.use("the release")
        self.joined_purchases()
        self.lines_and_presale()
        self.operate()

    def resume(self, offset_ms: int) -> None:
        self.cluster.node_options = [f"--clock-offset-ms={offset_ms}"]
        self.cluster.serve(*NODES)
        # Otherwise the node deletes its log after an erasure.
        self.ask("backup/reader", id=1, after=0, keep_for_ms=600_000)

    def erase(self, buyer: int) -> None:
        until("an erasure", lambda: self.ask("erasures", buyer=f"buyer-{buyer}"))
        assert self.ask(f"orders/{self.paid[buyer]}", "GET")["erased"]

    def erase_paid_orders(self) -> None:
        self.resume(LATER_MS // 10)
        for buyer in (0, 11):
            self.erase(buyer)
        self.ask(f"orders/{self.paid[0]}/confirm", payment=f"pay-{self.paid[0]}")
        self.ask(f"orders/{self.paid[11]}/cancel")
        self.ask("skus/boots/line", "DELETE")
        self.aging.erase()
        self.walk.go(self.level, WALK_CALLS)

    def change_forgotten_orders(self) -> None:
        self.resume(LATER_MS)
        # The jump of the clocks is an outage, which open holds outlast. Each has at least one unit.
        holds = sum(sku["held"] for sku in self.cluster.ask("sku", "list") if sku.get("kind") != "sale")
        until("the orders to be forgotten", lambda: self.cluster.metric(1, "holdfast_remembered_orders") - holds < len(self.paid))
        for order in (self.paid[12], self.tickets[0]["id"]):
            self.ask(f"orders/{order}/cancel", any_age=True)
        self.ask("orders", **order_of("heir"), replaces=self.paid[13], confirm=True, any_age=True)
        self.erase(15)
        self.aging.end()
        self.walk.go(self.level, WALK_CALLS)
        self.ask("cluster/history/drop", before=self.tickets[0]["created_at"], all_skus=True)


@contextmanager
def writing(released: Path, base_port: int, checks: Checks) -> Iterator[Log]:
    with Cluster(released, base_port) as cluster:
        log = Log(cluster, checks)
        cluster.node_options = ["--founding-level=0"]
        cluster.run("access", "init")
        cluster.configure(f'{SETTINGS}\n[access]\nsecret_file = "access.secret"')
        cluster.open()
        yield log
