"""Imports a second export after random changes. Then takes a wrong import back, and imports the corrected file."""

import json
import random
import shlex
import subprocess
from collections import Counter
from dataclasses import dataclass, replace
from typing import Any

from harness import Checks, Cluster, arguments, http, running, until
from move_in import confirmed, listen, write

ORDERS, LATE = 40, 8
HEADINGS = "Order,Key,Status,Email,SKU,Quantity,Seats,Transaction ID,Date,Cancelled at"


@dataclass(frozen=True)
class Order:
    number: int
    buyer: str
    payment: str
    # The end of each SKU's name, with its units.
    goods: tuple[tuple[str, int], ...]
    row: str = "A"
    status: str = "paid"
    day: int = 20
    cancelled: str = ""

    def rows(self, sale: str) -> list[str]:
        items = [f"{sale}-{size},{units}," for size, units in self.goods] + [f"{sale}-seats,1,{self.row}-{self.number}"]
        first = f"{self.number},K{self.number},{self.status},{self.buyer}"
        last = f"{self.payment},2025-11-{self.day}T12:00:{self.number:02}Z,{self.cancelled}"
        return [f"{first},{item},{last}" for item in items]


def new_orders(rng: random.Random, numbers: range) -> list[Order]:
    """Some buyers order twice."""
    return [Order(number, f"fan{rng.randrange(ORDERS)}@example.com", f"pi_{number}", (("m", rng.randint(2, 3)),)) for number in numbers]


def changes(order: Order) -> list[tuple[str, Order]]:
    """What may happen to an order in the old shop, each with the difference that an import must name."""
    return [
        ("seats", replace(order, row="B")),
        ("items", replace(order, goods=(("l", 2),))),
        ("items", replace(order, goods=(*order.goods, ("l", 1)))),
        ("items", replace(order, goods=())),
        ("units", replace(order, goods=(("m", 4),))),
        ("units", replace(order, goods=(*order.goods, ("m", -1)))),
        ("buyer", replace(order, buyer="heir@example.com")),
        ("payment", replace(order, payment=f"{order.payment}_b")),
        ("date", replace(order, day=22)),
        ("status", replace(order, status="refunded")),
        ("unclear", replace(order, status="chargeback")),
        ("unclear", replace(order, cancelled="2025-12-01")),
    ]


def create(cluster: Cluster, sale: str) -> None:
    """A closed sale with two sizes and a hall, in which every other seat of row A is blocked."""
    cluster.run("sale", "create", sale, "--stock", 1000)
    cluster.run("sku", "close", sale)
    for size in "ml":
        cluster.run("sku", "create", f"{sale}-{size}", "--stock", 300, "--sale", sale)
    seats = (f"{row},{seat},{'sold' if row == 'A' and seat % 2 else 'open'}" for row in "AB" for seat in range(1, ORDERS + LATE + 1))
    write(cluster, "seats.csv", "Row,Seat,Status", seats)
    cluster.run("plan", "import", "seats.csv", "--sale", sale, "--apply")


def attempt(cluster: Cluster, *words: str) -> tuple[int, list[Any]]:
    """The exit code and the lines of JSON of a command that may fail."""
    command = [str(cluster.program), *words, "--json"]
    done = subprocess.run(command, cwd=cluster.dir, env=cluster.environment(), capture_output=True, text=True, timeout=120, check=False)
    return done.returncode, [json.loads(line) for line in done.stdout.splitlines()] if "import" in words else [json.loads(done.stdout)]


def enter(cluster: Cluster, sale: str, orders: list[Order], options: str) -> tuple[int, list[Any]]:
    write(cluster, "orders.csv", HEADINGS, (row for order in orders for row in order.rows(sale)))
    return attempt(cluster, "order", "import", "orders.csv", "--apply", *options.split())


def compare(cluster: Cluster, seed: int, tally: Counter[str]) -> None:
    rng, sale = random.Random(seed), f"sale{seed}"
    create(cluster, sale)
    first = new_orders(rng, range(1, ORDERS + 1))
    enter(cluster, sale, first, f"--source={sale} --stock=left")
    second = [rng.choice(changes(order)) if rng.random() < 0.5 else ("", order) for order in first]
    orders = ([order for _, order in second] + new_orders(rng, range(ORDERS + 1, ORDERS + LATE + 1)))[:: -1 if seed % 2 else 1]
    options = f"--stock=total --source={sale}" + ["", "-again", " --id-column=Key"][seed % 3]
    if seed % 3:
        code, lines = enter(cluster, sale, orders, f"{options} --skip-wrong-lines")
        tally["faults"] += code != 1 or "entered" in lines[-1]["counts"]
        options += " --doubles=skip"
    code, lines = enter(cluster, sale, orders, options)
    named = {int(line["id"].lstrip("K")): " ".join(line.get("differences", [])) for line in lines[:-1]}
    missed = [(kind, order, named[order.number]) for kind, order in second if named[order.number] != kind]
    expected = Counter(kind for kind, _ in second if kind)
    payments = Counter(order["payment"] for order in confirmed(cluster, sale) if order["seats"])
    is_once = payments == Counter(f"pi_{order.number}" for order in orders)
    if missed or not is_once or code != 1 or lines[-1]["differences"] != expected:
        print(f"seed {seed}: exit code {code}, {lines[-1]['counts']}, misjudged: {missed}")
        tally["faults"] += 1
    tally["changes"] += expected.total()


def compare_bare(cluster: Cluster, seed: int, tally: Counter[str]) -> None:
    """With another id and neither payments nor dates, only its buyer shows that an exchanged order is known."""
    rng, sale = random.Random(seed), f"bare{seed}"
    create(cluster, sale)
    first, options = new_orders(rng, range(1, ORDERS + 1)), f"--source={sale} --stock=left --payment-column= --date-column="
    enter(cluster, sale, first, options)
    second = [rng.choice(changes(order)[:6])[1] if rng.random() < 0.5 else order for order in first]
    second += [replace(order, buyer="late@example.com") for order in new_orders(rng, range(ORDERS + 1, ORDERS + LATE + 1))]
    rng.shuffle(second)
    for more, expected in (("", 0), ("--doubles=skip", 0), ("--doubles=skip --skip-wrong-lines", LATE)):
        _, lines = enter(cluster, sale, second, f"{options} --id-column=Key {more}")
        tally["faults"] += [line["buyer"] for line in lines[:-1] if line["action"] == "entered"] != ["late@example.com"] * expected


def books(cluster: Cluster, sale: str) -> str:
    """The stock, the blocked seats and the paid orders of a sale, without its name."""
    skus = [cluster.ask("sku", "show", sale + end) for end in ("", "-m", "-l", "-seats")]
    orders = sorted([order[field] for field in ("buyer", "sku", "units", "seats", "payment")] for order in confirmed(cluster, sale))
    blocked = cluster.ask("sku", "map", f"{sale}-seats", "--list", "blocked")
    return str(([(sku["stock"], sku["available"], sku["confirmed"]) for sku in skus], blocked, orders)).replace(sale, "")


def take_back(cluster: Cluster, checks: Checks) -> None:
    rng, events = random.Random(0), listen(cluster)
    right = new_orders(rng, range(1, ORDERS + 1))
    wrong = [rng.choice(changes(order)[:9])[1] for order in right[LATE:]] + new_orders(rng, range(ORDERS + 1, ORDERS + LATE + 1))
    for sale in ("clean", "mended"):
        create(cluster, sale)
        enter(cluster, sale, right[:LATE], f"--source={sale} --stock=total")
    before, (_, lines) = books(cluster, "mended"), enter(cluster, "mended", wrong, "--source=mended --stock=left")
    undo, imported = shlex.split(lines[-1]["remarks"][-1].split("holdfast ")[1]), books(cluster, "mended")
    preview = cluster.ask(*undo)
    cluster.run("sku", "open", "mended")
    code, _ = attempt(cluster, *undo, "--apply")
    cluster.run("sku", "close", "mended")
    checks.that(code == 1 and books(cluster, "mended") == imported, "a preview changes nothing, and no seat of an open sale is freed")
    done = cluster.ask(*undo, "--apply")
    checks.that(done == preview | {"applied": True} and done["orders"] == len(wrong), f"{done['orders']} orders are taken back, as shown")
    checks.that(books(cluster, "mended") == before != imported, "stock, seats and the orders of the earlier import are as before")
    codes = [enter(cluster, sale, right, f"--source={sale} --stock=left")[0] for sale in ("clean", "mended")]
    checks.that(cluster.ask(*undo, "--apply")["orders"] == 0, "a repeated take-back leaves the corrected orders alone")
    checks.that(codes == [0, 0] and books(cluster, "mended") == books(cluster, "clean"), "all is as after the corrected file alone")

    notices = [http("POST", f"{cluster.url(2)}/v1/orders/{it['order']}/confirm", {"payment": it["payment"]}).body for it in lines[:-1]]
    refunds = http("GET", f"http://{cluster.address(3, 'admin')}/v1/skus/mended/refunds").body["refunds"]
    checks.that(not refunds and all(it["refund_required"] is False for it in notices), "no list and no confirm asks for a refund")
    ids = sorted({order["order"] for order in confirmed(cluster, "mended")})
    cluster.run("order", "cancel", ids[-1])

    def of_orders() -> list[Any]:
        return [event for event in events if "@example.com" in json.dumps(event)]

    until("the webhook of an ordinary cancel", of_orders)
    checks.that([ids[-1] in json.dumps(event) for event in of_orders()] == [True], "the only webhook of an order is an ordinary cancel")
    code, [kept] = attempt(cluster, "order", "take-back", "--sale=mended", "--apply")
    checks.that((code, kept["orders"], kept["staying"]) == (1, ORDERS - 1, 1), "a cancelled order stays unless it is asked for")
    cluster.run("order", "take-back", ids[-1], "--cancelled-too", "--apply")
    create(cluster, "empty")
    checks.that(books(cluster, "mended") == books(cluster, "empty"), "then its units leave too")
    cluster.run("verify", "--from", f"http://{cluster.address(1, 'admin')}")
    cluster.kill_all()
    cluster.run("verify", "--data", "node-1")


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("--seeds", type=int, default=30, help="pairs of exports")
    args, checks, tally = parser.parse_args(), Checks(), Counter[str]()
    with running(args.holdfast, args.base_port) as cluster:
        for seed in range(args.seeds):
            compare(cluster, seed, tally)
            if seed % 3 == 0:
                compare_bare(cluster, seed, tally)
        checks.that(tally["faults"] == 0, f"{tally['changes']} changes in {args.seeds} exports are named, and no order has entered twice")
        take_back(cluster, checks)
    checks.end()


main()
