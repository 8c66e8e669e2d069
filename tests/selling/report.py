"""The report of a sale equals a count from the feed, on every node. With --timed: it is ready in time, and purchases go on beside it."""

import itertools
import json
import random
import signal
import statistics
import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from datetime import datetime
from http.client import HTTPConnection
from typing import Any

from harness import NODES, PATIENCE_SECONDS, Checks, Cluster, arguments, call, http

READY_WITHIN_SECONDS = 30
LEAST_RATE = 0.8
SIZES = {"tour-s": 40, "tour-m": 400, "tour-l": 4000}
# More SKUs than a node keeps reports of, so that asking for them in turn never finds one ready.
PROBES = 20


def millis(text: str) -> int:
    return round(datetime.fromisoformat(text).timestamp() * 1000)


class Count:
    """What the feed says of some SKUs. It follows each order, whereas the report adds up events."""

    def __init__(self, skus: set[str]) -> None:
        self.skus = skus
        self.open: dict[str, Counter[str]] = {}
        self.expired: set[str] = set()
        self.sold: Counter[str] = Counter()
        self.returned: Counter[str] = Counter()
        self.holds: Counter[str] = Counter()
        self.changes: Counter[int] = Counter()
        self.waits: list[int] = []
        self.sold_out: dict[str, str] = {}

    def units(self, lines: list[Any]) -> Counter[str]:
        return Counter({line["sku"]: line["quantity"] for line in lines if line["sku"] in self.skus})

    def add(self, event: Any) -> None:
        kind, order = event["type"].removeprefix("order-"), event.get("order")
        if kind == "sold-out":
            self.sold_out.setdefault(event["sku"], event["at"])
        units = self.units(event.get("returned") or order["lines"]) if order else None
        if not units:
            return
        at, name = millis(event["at"]), order["id"]
        if kind == "held":
            self.open[name] = units
            self.holds["placed"] += 1
        elif kind == "confirmed":
            self.sold.update(units)
            self.changes[at] += units.total()
            if self.open.pop(name, None) or name in self.expired:
                self.holds.update(paid=1, paid_late=name in self.expired)
                self.expired.discard(name)
                self.waits.append(at - millis(order["created_at"]))
        elif kind == "expired":
            del self.open[name]
            self.expired.add(name)
        elif kind == "released":
            del self.open[name]
            self.holds["replaced" if "replaced_by" in order else "released"] += 1
        elif kind == "reduced" and name in self.open:
            self.open[name].subtract(units)
        elif kind in ("reduced", "cancelled"):
            self.sold.subtract(units)
            self.changes[at] -= units.total()
            self.returned.update({} if "replaced_by" in order else units)

    def differences(self, report: Any) -> list[str]:
        held: Counter[str] = Counter()
        for units in self.open.values():
            held.update(units)
        steps: Counter[int] = Counter()
        for at, change in self.changes.items():
            steps[at - at % report["step_ms"]] += change
        timeline = [(at, sum(steps[other] for other in steps if other <= at)) for at in sorted(steps)]
        holds = {name: self.holds[name] for name in report["holds"]} | {"expired": len(self.expired), "open": len(self.open)}
        items = {sku: (self.sold[sku], held[sku], self.returned[sku], self.sold_out.get(sku)) for sku in self.skus}
        median, payment = statistics.median_low(self.waits), report["payment"]
        pairs = [
            (items, {it["sku"]: (it["sold"], it["held"], it["returned"], it.get("sold_out_at")) for it in report["items"]}),
            (timeline, [(millis(step["at"]), step["sold"]) for step in report["total"]["timeline"]]),
            (holds, report["holds"]),
            ((max(self.waits), len(self.waits)), (payment["longest_ms"], sum(bar["orders"] for bar in payment["spread"]))),
            # The report rounds up to two digits.
            (median, median if median <= payment["median_ms"] <= 1.1 * median else payment["median_ms"]),
        ]
        return [f"the feed has {counted}, the report {reported}" for counted, reported in pairs if counted != reported]


def feed(cluster: Cluster, last_reason: str) -> Iterator[Any]:
    """All events before the adjustment with this reason."""
    with closing(HTTPConnection(cluster.address(1, "admin"), timeout=PATIENCE_SECONDS)) as connection:
        connection.request("GET", "/v1/events?from=0")
        for line in connection.getresponse():
            if line.startswith(b"data:"):
                event = json.loads(line[5:])
                if event.get("reason") == last_reason:
                    return
                yield event
    raise EOFError("the feed has ended")


def report_of(cluster: Cluster, node: int, sku: str) -> tuple[Any, list[int]]:
    """The report, and the progress that was shown before it."""
    shown: list[int] = []
    while "report" not in (answer := call(f"{cluster.url(node, 'admin')}/v1/skus/{sku}/report")):
        shown.append(answer["percent"])
    return answer["report"], shown


def buy_variously(cluster: Cluster, number: int) -> None:
    """One buyer, whose steps are drawn. The cluster may refuse any of them."""
    draw, orders = random.Random(number), f"{cluster.url(NODES[number % len(NODES)])}/v1/orders"

    def place(**more: object) -> Any:
        lines = [{"sku": sku, "quantity": draw.randint(1, 3)} for sku in draw.sample(sorted(SIZES), draw.randint(1, 2))]
        return http("POST", orders, {"buyer": f"buyer-{number}", "lines": lines, **more}).body

    terms: list[dict[str, object]] = [{}, {}, {"hold_ttl_ms": 1}, {"confirm": True}]
    order = place(**draw.choice(terms))
    for _ in range(draw.randint(0, 4)):
        if "id" not in order:
            return
        is_paid, step = order["status"] == "confirmed", draw.choice(["confirm", "confirm", "replace", "part", "end"])
        back = f"{orders}/{order['id']}/{'cancel' if is_paid else 'release'}"
        if step == "confirm":
            order = http("POST", f"{orders}/{order['id']}/confirm").body
        elif step == "replace":
            units = sum(line["quantity"] for line in order["lines"])
            order = place(replaces=order["id"], confirm=is_paid, if_held=not is_paid, if_units=units)
        else:
            order = http("POST", back, {"lines": [{"sku": order["lines"][0]["sku"], "quantity": 1}]} if step == "part" else None).body


def sell_many(cluster: Cluster, orders: int) -> str:
    """Makes whole purchases of one SKU, and returns its name."""

    def skus() -> list[Any]:
        return [sku for sku in call(f"{cluster.url(1, 'admin')}/v1/skus")["skus"] if sku["sku"].startswith("bench-")]

    bench = cluster.start("bench", cluster.program, "bench", "purchase", "--seconds=20m", "--connections=256", *cluster.endpoints())
    while sum(sku["confirmed"] for sku in skus()) < orders:
        assert bench.poll() is None, "the purchases have ended"
        time.sleep(0.1)
    bench.send_signal(signal.SIGINT)
    bench.wait(PATIENCE_SECONDS)
    return str(skus()[0]["sku"])


def purchase_rate(cluster: Cluster, seconds: int) -> float:
    return float(cluster.ask("bench", "purchase", "--seconds", seconds)["points"][0]["acknowledged_per_second"])


def time_first_report(cluster: Cluster, checks: Checks, sku: str, seconds: int) -> None:
    """Beside purchases, which make it pause."""
    with ThreadPoolExecutor() as pool:
        purchases, began = pool.submit(purchase_rate, cluster, seconds), time.monotonic()
        report, shown = report_of(cluster, 1, sku)
        took = time.monotonic() - began
        purchases.result()
    checks.that(took <= READY_WITHIN_SECONDS, f"the report of {report['holds']['placed']} orders is ready after {took:.1f} s")
    checks.that(shown == sorted(shown) and len(shown) >= took // 3, f"it shows its progress {len(shown)} times")


def compare_rates(cluster: Cluster, checks: Checks, rounds: int, seconds: int) -> None:
    def beside_reports(node: int) -> float:
        with ThreadPoolExecutor() as pool:
            purchases = pool.submit(purchase_rate, cluster, seconds)
            sku = next(probes)
            while not purchases.done():
                if "report" in call(f"{cluster.url(node, 'admin')}/v1/skus/{sku}/report"):
                    sku = next(probes)
            return purchases.result()

    names = [f"probe-{number}" for number in range(PROBES)]
    for name in names:
        cluster.run("sku", "create", name, "--stock", 1)
    probes, ratios = itertools.cycle(names), []
    for number in range(rounds):
        # Each comes first in turn, because a cluster slows down while its history grows.
        before = None if number % 2 else purchase_rate(cluster, seconds)
        ratios.append(beside_reports(NODES[number % len(NODES)]) / (before or purchase_rate(cluster, seconds)))
    ratio = statistics.median(ratios)
    checks.that(ratio >= LEAST_RATE, f"purchases beside a report have {ratio:.2f} of their rate: {[round(one, 2) for one in ratios]}")


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("--orders", type=int, default=2000, help="purchases of the large sale")
    parser.add_argument("--buyers", type=int, default=300, help="buyers of the varied sale")
    parser.add_argument("--timed", action="store_true")
    parser.add_argument("--rounds", type=int, default=6)
    parser.add_argument("--seconds", type=int, default=10, help="of each measurement of purchases")
    args, checks = parser.parse_args(), Checks()
    with Cluster(args.holdfast, args.base_port) as cluster:
        cluster.configure("")
        cluster.serve(*NODES)
        cluster.run("sale", "create", "tour")
        for sku, stock in SIZES.items():
            cluster.run("sku", "create", sku, "--sale=tour", "--stock", stock, "--late-confirm=reacquire")
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(lambda number: buy_variously(cluster, number), range(args.buyers)))
        large = sell_many(cluster, args.orders)
        counts = {"tour": Count(set(SIZES)), large: Count({large})}
        # No hold may expire between the reports and the end of the feed.
        for sku in counts:
            for order in cluster.ask("order", "list", "--sku", sku, "--status=held", "--limit=10000")["orders"]:
                http("POST", f"{cluster.url(1)}/v1/orders/{order['id']}/release")
        cluster.run("sku", "adjust", "tour-l", "--delta=1", "--reason=end")
        if args.timed:
            time_first_report(cluster, checks, large, args.seconds)
        reports = {sku: [report_of(cluster, node, sku)[0] for node in NODES] for sku in counts}
        for event in feed(cluster, "end"):
            for count in counts.values():
                count.add(event)
        for sku, count in counts.items():
            differences = [difference for report in reports[sku] for difference in count.differences(report)]
            checks.that(not differences, f"{sku}: each node's report equals the feed, with the holds {dict(count.holds)} {differences[:3]}")
        checks.that(all(counts["tour"].holds.values()) and len(counts["tour"].holds) == 5, "holds have ended in every way")
        if args.timed:
            compare_rates(cluster, checks, args.rounds, args.seconds)
    checks.end()


if __name__ == "__main__":
    main()
