#!/usr/bin/env python3
"""A wrong change of stock is undone by the manual: a restore to the moment before it, then its lists.

Every order that was paid at the end must be there once, with its buyer, seats and payment. Every refund of a later call-off must be due once.
"""

import csv
import json
import shlex
from collections import Counter
from typing import Any

from harness import NODES, Checks, Cluster, arguments, blocks, call, running, until


class Shop:
    def __init__(self, cluster: Cluster, key: str) -> None:
        self.url, self.key = f"{cluster.url(1)}/v1/orders", key
        # The log index of the newest order. A backup does not copy the idle entries after it.
        self.last_index = 0

    def step(self, order: str, step: str, body: object) -> Any:
        return call(f"{self.url}/{order}/{step}", body, credential=self.key)

    def hold(self, buyer: str, sku: str, **more: object) -> str:
        order = {"buyer": buyer, "reference": f"web-{buyer}", "lines": [{"sku": sku, "quantity": 2}]}
        placed = call(self.url, order | more, credential=self.key)
        self.last_index = placed["index"]
        return str(placed["id"])

    def buy(self, buyer: str, sku: str) -> str:
        order = self.hold(buyer, sku)
        self.step(order, "confirm", {"payment": f"pay-{buyer}"})
        return order

    def return_one(self, order: str) -> None:
        self.step(order, "cancel", {"lines": [{"sku": "hall", "quantity": 1}]})


def paid(cluster: Cluster) -> Counter[tuple[str, ...]]:
    """The paid orders, each with the one payment of its chain."""
    orders = {order["id"]: order for order in map(json.loads, cluster.run("order", "export", "--json").splitlines())}

    def payment(order: Any) -> str:
        return str(order.get("payment") or (payment(orders[order["replaces"]]) if "replaces" in order else ""))

    live = (order for order in orders.values() if order["status"] == "confirmed" and not order.get("erased"))
    return Counter((order["buyer"], order["reference"], json.dumps(order["lines"]), payment(order)) for order in live)


def repeat_changes(cluster: Cluster, shop: Shop, rows: list[dict[str, str]]) -> None:
    for row in rows:
        if row["change"] == "paid":
            shop.step(row["order"], "confirm", {"payment": row["payment"]})
        elif row["change"] == "reduced":
            cluster.run("order", "cancel", row["order"], f"{row['sku']}:{row['units']}", "--seats", row["seats"])
        elif row["change"] == "units-added":
            cluster.run("sku", "adjust", row["sku"], "--delta", row["units"], "--reason=restore")
        elif row["change"] == "taken-back":
            cluster.run("order", "take-back", row["order"], "--cancelled-too", "--apply")
        elif row["change"] != "written-off":
            shop.step(row["order"], {"released": "release", "cancelled": "cancel"}[row["change"]], {})


def write_off(cluster: Cluster, rows: list[dict[str, str]]) -> None:
    for row in (row for row in rows if row["change"] == "written-off"):
        verb, what = ("block", f"--seats={row['seats']}") if row["seats"] else ("adjust", f"--delta=-{row['units']}")
        cluster.run("sku", verb, row["sku"], what, "--reason=restore")


def left(cluster: Cluster) -> list[int]:
    return [cluster.ask("sku", "show", sku)["available"] for sku in ("hall", "cap")]


def read_list(cluster: Cluster, name: str) -> list[dict[str, str]]:
    with (cluster.dir / name).open(encoding="utf-8-sig") as file:
        return list(csv.DictReader(file))


def due(cluster: Cluster, *names: str) -> list[tuple[str, ...]]:
    rows = (row for name in names for row in read_list(cluster, name) if row["in_call_off"] == "yes")
    return sorted((row["buyer"], row["payments"], row["sku"], row["units"]) for row in rows)


def call_off(cluster: Cluster, shop: Shop, held: str, bought: str) -> None:
    """`held` and `bought` are from before the mistake."""
    shop.step(held, "confirm", {"payment": "pay-slow-fan"})
    shop.hold("early-fan", "gig", confirm=True, replaces=bought)
    shop.buy("late-fan", "gig")
    mixed = shop.hold("mixed-fan", "gig", lines=[{"sku": sku, "quantity": 1} for sku in ("gig", "tee")])
    shop.step(mixed, "confirm", {"payment": "pay-mixed-fan"})
    cluster.run("sku", "call-off", "gig", "--apply", "--out=refunds.csv")


def sell_after_mistake(cluster: Cluster, shop: Shop, purchases: int) -> None:
    kept = [shop.buy(f"early-{number}", "hall") for number in range(purchases // 20 + 2)]
    to_pay, to_release = shop.hold("slow", "hall"), shop.hold("gone", "hall")
    (cluster.dir / "old.csv").write_text("Order,Status,Buyer,SKU,Units\n1,paid,moved-in,cap,90\n")
    cluster.run("order", "import", "old.csv", "--source=old", "--stock=left", "--apply")
    fans = shop.hold("slow-fan", "gig"), shop.buy("early-fan", "gig")
    cluster.run("sku", "adjust", "tee", "--delta=-999000000", "--reason=count")
    call_off(cluster, shop, *fans)
    cluster.run("order", "take-back", "--sale=cap", "--while-open", "--apply")
    shop.step(kept.pop(), "cancel", {})
    shop.return_one(kept.pop())
    shop.step(to_pay, "confirm", {"payment": "pay-slow"})
    shop.step(to_release, "release", {})
    later = [shop.buy(f"late-{number}", "hall" if number % 2 else "tee") for number in range(purchases)]
    shop.step(later.pop(0), "cancel", {})
    for damaged in (later.pop(0), shop.buy("unlucky", "cap")):
        shop.step(damaged, "cancel", {"restock": False})
    (cluster.dir / "old.csv").write_text("Order,Status,Buyer,SKU,Units\n1,paid,moved-in,cap,9\n")
    cluster.run("order", "import", "old.csv", "--source=old", "--stock=left", "--apply")
    shop.return_one(later.pop())
    for number, old in enumerate(kept + later[: len(kept)]):
        shop.hold(f"heir-{number}", "hall", confirm=True, replaces=old)


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("--purchases", type=int, default=500, help="after the mistake; a tenth as many orders are replaced")
    args = parser.parse_args()
    with running(args.holdfast, args.base_port, access_secret=True) as old, Cluster(args.holdfast, args.base_port + 50) as new:
        key, folder = old.ask_for_keys(), old.dir / "backups"
        rows = [{"name": f"R{row}", "seats": [str(seat) for seat in range(1, 41)]} for row in range(args.purchases // 10)]
        plan = call(f"{old.url(1, 'admin')}/v1/plans", {"rows": rows}, credential=old.operator_key)["id"]
        old.run("sku", "create", "hall", "--plan", plan)
        old.run("sku", "create", "cap", "--stock=5")
        old.run("sku", "create", "gig", "--stock=20")
        settings = [f"{name}={value}" for name, value in old.environment().items()]
        old.start("backup", "env", *settings, args.holdfast, "backup", "--follow", folder, "--every=1s")
        until("the first base", lambda: list(folder.glob("base-*")))
        sell_after_mistake(old, shop := Shop(old, key), args.purchases)
        expected, stock = paid(old), left(old)
        mistake = next(act["index"] for act in old.ask("audit", "log")["acts"] if act["act"].startswith("sku adjust"))
        until("the backup", lambda: old.ask("restore", "--check", folder)["index"] >= shop.last_index)
        old.kill_all()

        new.configure(f'[access]\nsecret_file = "{old.dir}/access.secret"')
        print(new.run("restore", folder, "--before", mistake, "--closed", "--out=restored"))
        for node in NODES:
            (new.dir / f"restored/node-{node}").rename(new.dir / f"node-{node}")
        new.operator_key = old.operator_key
        new.serve(*NODES)
        new.kill(3)
        changes = read_list(new, "restored/later-changes.csv")
        kinds = Counter(row["change"] for row in changes)
        once = Counter(["units-added", "paid", "reduced", "released", "cancelled", "taken-back"])
        checks.that(kinds == once + Counter({"written-off": 2, "paid": 1, "cancelled": 2}), f"{dict(kinds)}")
        called_off = {row["replaces"] or row["order"] for row in read_list(old, "refunds.csv")}
        repeat_changes(new, Shop(new, key), [row for row in changes if row["change"] != "cancelled" or row["order"] not in called_off])
        for run in ("first", "second"):
            print(new.run(*shlex.split(blocks("docs/operating/restore.md", "Bring back what was paid since")[0])[1:]))
            new.run("sku", "call-off", "gig", "--apply", f"--out={run}.csv")
            refunds = due(new, f"{run}.csv", "restored/left-out-refunds.csv")
            checks.that(len(refunds) == 4 and refunds == due(old, "refunds.csv"), f"each refund of the call-off is due once: {refunds}")
            checks.that(paid(new) == expected, f"after the {run} import, each of {expected.total()} paid orders is there once, as it was")
        write_off(new, changes)
        checks.that(new.sku()["stock"] == 1_000_000_000 and left(new) == stock, f"the mistake is undone, and other SKUs have {left(new)} left")
    checks.end()


if __name__ == "__main__":
    main()
