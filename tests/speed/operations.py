"""Times seats, joins, offers, exchanges, returns, imports, exports and searches through HTTP, the command line and the Python SDK.

Each size has a new cluster. Each operation checks its result. With `--against`, another build runs the same, and the table has the ratios.
"""

import csv
import io
import itertools
import math
import random
import statistics
import time
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any, Protocol

from caller import Caller, add_hall, seats_of
from harness import SKU, Checks, Cluster, arguments, running, until
from holdfast import Holdfast

# A usual sale has 20,000 orders. These are a tenth of that, and ten times as many.
SIZES = (2_000, 200_000)
# For so many orders there is one seat, one waiting buyer, and one row of an import.
ORDERS_A_SEAT, ORDERS_A_PLACE, ORDERS_A_ROW = 4, 20, 100
ROW_SEATS, PARTY = 50, 2
CALLS, THREADS = 20, 16
# Exports and searches of a small sale are repeated, until they have read so many orders.
ORDERS_READ = 20_000
HALL, LINE, OTHER = "hall", "drop", "cap"
# The buyer of the oldest order, so that a search reads all others first.
SOUGHT = "Muller@example.com"

# Milliseconds, by operation and way.
Times = dict[tuple[str, str], float]


class Way(Protocol):
    """One way to call a cluster."""

    def seats(self, buyer: str) -> list[str]: ...

    def join(self, buyer: str) -> int:
        """Returns the ticket."""

    def offer(self, units: int, place: str) -> str:
        """Adds stock, and returns the status of a place when it waits no more."""

    def exchange(self, order: str) -> str | None:
        """Returns the order that the new one replaces."""

    def give_back(self, order: str) -> int:
        """Returns one unit, and says how many are left."""

    def enter(self, ids: list[str]) -> None: ...

    def export(self) -> str: ...

    def search(self, text: str) -> list[str]:
        """Returns the buyers."""


def at_once(work: Callable[[str], object], items: Sequence[str]) -> list[Any]:
    with ThreadPoolExecutor(THREADS) as pool:
        return list(pool.map(work, items))


def order_of(buyer: str, sku: str, units: int) -> dict[str, Any]:
    return {"buyer": buyer, "lines": [{"sku": sku, "quantity": units}], "confirm": True}


def exchange_of(order: str) -> dict[str, Any]:
    return order_of("ann", OTHER, PARTY) | {"replaces": order, "if_units": PARTY}


def import_of(name: str) -> dict[str, Any]:
    return order_of(name, OTHER, 1) | {"entered": {"imported": {"source": "old", "id": name}}}


class Http:
    def __init__(self, cluster: Cluster) -> None:
        self.shop, self.staff = Caller.shop(cluster, cluster.operator_key, 1), Caller.operator(cluster, 1)

    def seats(self, buyer: str) -> list[str]:
        return seats_of(self.shop.call("/v1/orders", order_of(buyer, HALL, PARTY)))

    def join(self, buyer: str) -> int:
        return int(self.shop.call(f"/v1/skus/{LINE}/line", {"buyer": buyer})["ticket"])

    def offer(self, units: int, place: str) -> str:
        self.staff.call(f"/v1/skus/{LINE}/adjustments", {"delta": units, "reason": "restock"})
        return str(self.shop.call(f"/v1/places/{place}?wait_ms=25000")["status"])

    def exchange(self, order: str) -> str | None:
        return str(self.shop.call("/v1/orders", exchange_of(order))["replaces"])

    def give_back(self, order: str) -> int:
        return int(self.shop.call(f"/v1/orders/{order}/cancel", {"lines": [{"sku": OTHER, "quantity": 1}]})["lines"][0]["quantity"])

    def enter(self, ids: list[str]) -> None:
        at_once(lambda name: self.staff.call("/v1/orders", import_of(name)), ids)

    def export(self) -> str:
        return "".join(page["csv"] for page in self.staff.pages(f"/v1/exports/orders?sku={SKU}"))

    def search(self, text: str) -> list[str]:
        return [order["buyer"] for order in self.staff.listed(f"/v1/orders?q={text}", "orders")]


class CommandLine:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster

    def seats(self, buyer: str) -> list[str]:
        return seats_of(self.cluster.ask("buy", f"{HALL}:{PARTY}", "--buyer", buyer, "--confirm"))

    def join(self, buyer: str) -> int:
        return int(self.cluster.ask("line", "join", LINE, "--buyer", buyer)["ticket"])

    def offer(self, units: int, place: str) -> str:
        self.cluster.run("sku", "adjust", LINE, "--delta", units, "--reason", "restock")
        statuses: list[str] = []

        def has_waited() -> bool:
            statuses.append(self.cluster.ask("line", "show", "--place", place)["status"])
            return statuses[-1] != "waiting"

        until("the offer", has_waited, pause=lambda _: None)
        return statuses[-1]

    def exchange(self, order: str) -> str | None:
        new = self.cluster.ask("buy", f"{OTHER}:{PARTY}", "--buyer", "ann", "--confirm", "--replaces", order, "--if-units", PARTY)
        return str(new["replaces"])

    def give_back(self, order: str) -> int:
        return int(self.cluster.ask("order", "cancel", order, f"{OTHER}:1")["lines"][0]["quantity"])

    def enter(self, ids: list[str]) -> None:
        rows = "".join(f"{name},paid,{name},{OTHER},1\n" for name in ids)
        (self.cluster.dir / "old.csv").write_text(f"Order,Status,Buyer,SKU,Quantity\n{rows}")
        self.cluster.run("order", "import", "old.csv", "--source", "old", "--stock", "total", "--apply")

    def export(self) -> str:
        return self.cluster.run("order", "export", "--sku", SKU)

    def search(self, text: str) -> list[str]:
        return [order["buyer"] for order in self.cluster.ask("order", "list", "--find", text)["orders"]]


class Sdk:
    def __init__(self, client: Holdfast) -> None:
        self.client = client

    def seats(self, buyer: str) -> list[str]:
        order = self.client.orders.create(**order_of(buyer, HALL, PARTY), idempotency_key=buyer)
        return [seat for line in order.lines for seat in line.seats]

    def join(self, buyer: str) -> int:
        return self.client.lines.join(LINE, buyer=buyer).ticket

    def offer(self, units: int, place: str) -> str:
        self.client.skus.adjust(LINE, delta=units, reason="restock", idempotency_key=place)
        return self.client.places.wait(place, past_final=True).status

    def exchange(self, order: str) -> str | None:
        return self.client.orders.create(**exchange_of(order), idempotency_key=order).replaces

    def give_back(self, order: str) -> int:
        return self.client.orders.cancel_units(order, [{"sku": OTHER, "quantity": 1}], idempotency_key=order).lines[0].quantity

    def enter(self, ids: list[str]) -> None:
        at_once(lambda name: self.client.orders.create(**import_of(name), idempotency_key="import"), ids)

    def export(self) -> str:
        return "".join(page.csv for page in self.client.exports.orders(sku=SKU))

    def search(self, text: str) -> list[str]:
        return [order.buyer for order in self.client.orders.list(q=text)]


class Sale:
    """A cluster with so many paid orders, a hall that is half sold, and a line of waiting buyers."""

    def __init__(self, cluster: Cluster, orders: int) -> None:
        self.cluster, self.http, self.orders = cluster, Http(cluster), orders
        shop, rows = self.http.shop, orders // ORDERS_A_SEAT // ROW_SEATS
        shop.call("/v1/orders", order_of(SOUGHT, SKU, 1))
        # Buyers do not pay in the order in which they came, so the payments of neighbours lie far apart in history.
        shop.pay_many(random.Random(0).sample(shop.hold_many(SKU, orders - 1), orders - 1))
        cluster.run("sku", "create", OTHER, "--stock", orders)
        cluster.run("sku", "create", HALL, "--plan", add_hall(cluster, "R", rows, ROW_SEATS), "--hold-ttl-ms", "1h")
        shop.hold_many(HALL, rows * ROW_SEATS // 2)
        cluster.run("sku", "create", LINE, "--stock", 0)
        cluster.run("line", "set", LINE)
        buyers = [f"fan-{number}" for number in range(orders // ORDERS_A_PLACE)]
        places = at_once(lambda buyer: shop.call(f"/v1/skus/{LINE}/line", {"buyer": buyer}), buyers)
        self.places: list[str] = [place["id"] for place in sorted(places, key=lambda place: place["ticket"])]
        self.tickets, self.served = itertools.count(len(places)), 0

    def paid_orders(self) -> list[str]:
        return [self.http.shop.call("/v1/orders", order_of("ann", OTHER, PARTY))["id"] for _ in range(CALLS)]

    def sold(self) -> int:
        return int(self.http.staff.call(f"/v1/skus/{OTHER}/audit")["confirmed"])

    def operations(self, name: str, way: Way) -> Iterator[tuple[str, float, bool]]:
        """Each operation with its median time, and whether its results are right."""
        buyers = [f"{name}-{number}".replace(" ", "-") for number in range(max(CALLS, self.orders // ORDERS_A_ROW))]
        took, seats = timed(way.seats, buyers[:CALLS])
        yield f"{PARTY} best seats", took, len(set(itertools.chain(*seats))) == CALLS * PARTY
        took, tickets = timed(way.join, buyers[:CALLS])
        yield "a join", took, tickets == list(itertools.islice(self.tickets, CALLS))
        offers = len(self.places) // 4
        self.served += offers
        took, statuses = timed(lambda place: way.offer(offers, place), [self.places[self.served - 1]])
        yield "offers to a quarter of the line", took, statuses == ["served"]
        took, replaced = timed(way.exchange, old := self.paid_orders())
        yield "an exchange", took, replaced == old
        took, left = timed(way.give_back, self.paid_orders())
        yield "a return", took, left == [PARTY - 1] * CALLS
        before = self.sold()
        took, _ = timed(lambda _: way.enter(buyers), [""])
        yield "an import of 1 % of the orders", took, self.sold() - before == len(buyers)
        reads = math.ceil(ORDERS_READ / self.orders)
        took, texts = timed(lambda _: way.export(), [""] * reads)
        rows = list(csv.reader(io.StringIO(texts[-1])))[1:]
        yield "an export", took, len(rows) == len({row[0] for row in rows if row[1] == "confirmed"}) == self.orders
        took, found = timed(way.search, ["muller"] * reads)
        yield "a search", took, found == [[SOUGHT]] * reads


def timed(work: Callable[[str], object], items: Sequence[str]) -> tuple[float, list[Any]]:
    """The median milliseconds for an item, and the results."""
    times, results = [], []
    for item in items:
        began = time.monotonic()
        results.append(work(item))
        times.append(time.monotonic() - began)
    return statistics.median(times) * 1000, results


@contextmanager
def ways(cluster: Cluster) -> Iterator[dict[str, Way]]:
    with Holdfast(cluster.url(1), admin=cluster.url(1, "admin"), key=cluster.operator_key) as client:
        yield {"HTTP": Http(cluster), "command line": CommandLine(cluster), "SDK": Sdk(client)}


def measure(program: Path, base_port: int, orders: int, checks: Checks) -> Times:
    times, wrong = Times(), []
    with running(program, base_port, access_secret=True) as cluster:
        cluster.ask_for_keys()
        sale = Sale(cluster, orders)
        with ways(cluster) as named:
            for name, way in named.items():
                for operation, took, is_right in sale.operations(name, way):
                    times[operation, name] = took
                    wrong += [] if is_right else [f"{operation}, {name}"]
    checks.none(wrong, f"{program}, {orders:,} orders: wrong results")
    return times


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("--against", type=Path, help="path of another build")
    parser.add_argument("--orders", type=int, nargs="+", default=SIZES, help=f"the sizes, from {SIZES[0]:,} on")
    args = parser.parse_args()
    for orders in args.orders:
        times = measure(args.holdfast, args.base_port, orders, checks)
        others = measure(args.against, args.base_port, orders, checks) if args.against else {}
        operations, names = (dict.fromkeys(column) for column in zip(*times, strict=True))
        print(f"{'ms (÷ the other build)' if others else 'ms':32}", *(f"{name:>18}" for name in names))
        for operation in operations:
            keys = [(operation, name) for name in names]
            cells = (f"{times[key]:,.1f}" + (f" ({times[key] / others[key]:.2f})" if others else "") for key in keys)
            print(f"{operation:32}", *(f"{cell:>18}" for cell in cells), flush=True)
    checks.end()


if __name__ == "__main__":
    main()
