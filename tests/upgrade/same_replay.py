"""A release writes one log with the features of its level. Both programs replay it, and must produce the same bytes.

`backup --data` replays a stopped node's log, and writes the digest, the snapshot and the pages of history into one file. In a copy of the
directory without snapshots and order log, it must compute all three from the first entry on.
"""

import shutil
import struct
from datetime import UTC, datetime, timedelta
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from harness import NODES, PATIENCE_SECONDS, SKU, Checks, Cluster, Refused, arguments, order_of, run, running, until
from upgrade import CHAINS, HALL, SIZES, Upgrade, raise_level

SETTINGS = "[raft]\nsnapshot_every_entries = 100\n[orders]\nstate_hash_every = 1"
# By their kinds in a backup file. The manifest has index, level and digest.
PARTS = {1: "manifest", 2: "snapshot", 3: "pages"}
PART_HEAD, FILE_HEAD_BYTES, CHECKSUM_BYTES = struct.Struct("<BI"), 9, 4
# Longer than the cancel window.
LATER_MS = 40 * 86_400_000
JOINED = 600
# Two payment ids that differ by a multiple of the polynomial of CRC-32, so that one can replace the other in a log.
PAYMENT, ALTERED = "p" * 33, "".join("pP"[0x1DB710641 >> bit & 1] for bit in range(33))

Parts = dict[str, bytes]


def replay(program: Path, data: Path, is_log_alone: bool) -> Parts:
    with TemporaryDirectory(dir=data.parent) as folder:
        emptied = ("orders", "snapshots") if is_log_alone else ()
        copy = shutil.copytree(data, f"{folder}/data", ignore=lambda parent, names: names if Path(parent).name in emptied else [])
        run(program, "backup", "--data", copy, "--may-lack-orders", "--out", f"{folder}/file", env={}, seconds=PATIENCE_SECONDS)
        content = Path(folder, "file").read_bytes()
    parts, at = dict.fromkeys(PARTS.values(), b""), FILE_HEAD_BYTES
    while at < len(content):
        kind, length = PART_HEAD.unpack_from(content, at)
        end = at + PART_HEAD.size + length
        if kind in PARTS:
            parts[PARTS[kind]] += content[at:end]
        at = end + CHECKSUM_BYTES
    return parts


def differences(one: Parts, other: Parts) -> list[str]:
    return [name for name in one if one[name] != other[name]]


def after(seconds: float) -> str:
    return (datetime.now(UTC) + timedelta(seconds=seconds)).isoformat(timespec="milliseconds")


def units(sku: str, quantity: int = 1) -> list[dict[str, object]]:
    return [{"sku": sku, "quantity": quantity}]


class Log(Upgrade):
    """Adds the remaining features to those of a rolling upgrade. Only the release runs nodes."""

    def __init__(self, cluster: Cluster, newer: Path, checks: Checks) -> None:
        super().__init__(cluster, newer, CHAINS, checks)
        self.uses_chains = True
        self.data = cluster.dir / "node-1"
        self.paid: list[str] = []

    def ask(self, path: str, method: str = "POST", **body: object) -> Any:
        answer = self.send(1, "admin", method, f"/v1/{path}", body or None)
        if answer.status // 100 != 2:
            raise Refused(f"{method} {path}: {answer}")
        return answer.body if answer.text else None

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
        """Each feature raises the level on its first use, so the log has lower levels too."""
        self.cluster.run("bench", "mix", "--skus=4", "--connections=6", "--rate=500", "--seconds=1")
        self.shop_key = self.cluster.ask_for_keys()
        # A root key would expire when the clocks jump.
        self.cluster.operator_key = self.cluster.run("key", "create", "staff", "--role", "operator")
        self.ask("orders", **order_of("first"), confirm=True)
        self.steps_of_orders()
        for size in SIZES:
            self.ask("skus", sku=size, stock=1_000)
        self.old_skus_enter_a_sale()
        self.train_sells_seats()
        self.level = raise_level(self.cluster)
        self.open_concert()
        self.concert_sells()
        self.orders_change()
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

    def change_forgotten_orders(self) -> None:
        self.resume(LATER_MS)
        until("the orders to be forgotten", lambda: self.cluster.metric(1, "holdfast_remembered_orders") < len(self.paid))
        for order in (self.paid[12], self.tickets[0]["id"]):
            self.ask(f"orders/{order}/cancel", any_age=True)
        self.ask("orders", **order_of("heir"), replaces=self.paid[13], confirm=True, any_age=True)
        self.erase(15)
        self.ask("cluster/history/drop", before=self.tickets[0]["created_at"], all_skus=True)

    def compare(self, what: str) -> Parts:
        """Stops the cluster. The standard is what the release makes of its whole directory."""
        index = self.ask(f"skus/{SKU}/audit", "GET")["index"]
        self.cluster.kill_all()
        due = replay(self.programs["old"], self.data, is_log_alone=False)
        print(f"{what}: {index} entries up to level {self.level}; bytes:", {name: len(part) for name, part in due.items()})
        assert any(self.data.glob("snapshots/*.snap"))
        for start, is_log_alone in (("the log alone", True), ("the release's snapshot", False)):
            wrong = differences(due, replay(self.programs["new"], self.data, is_log_alone))
            self.checks.that(not wrong, f"from {start}, the new program differs in {wrong or 'nothing'}")
        return due

    def notices_another_payment(self, due: Parts) -> None:
        for segment in self.data.glob("log/*.segment"):
            segment.write_bytes(segment.read_bytes().replace(PAYMENT.encode(), ALTERED.encode()))
        wrong = differences(due, replay(self.programs["new"], self.data, is_log_alone=True))
        self.checks.that(wrong == list(due), f"the comparison can fail: with one payment id altered in the log, it differs in {wrong}")


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("released", type=Path, help="path of the program of release 0.5.0 or later")
    args, checks = parser.parse_args(), Checks()
    with running(args.released, args.base_port, SETTINGS, access_secret=True) as cluster:
        log = Log(cluster, args.holdfast, checks)
        for stage in (log.sell, log.erase_paid_orders, log.change_forgotten_orders):
            stage()
            parts = log.compare(stage.__name__)
        log.notices_another_payment(parts)
    checks.end()


if __name__ == "__main__":
    main()
