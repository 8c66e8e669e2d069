"""Moves a drop and a hall by the commands of docs/move-in.md.

A large import runs beside a sale, is killed three times, and is repeated 40 days later.
"""

import csv
import json
import os
import re
import secrets
import shlex
import subprocess
import time
from base64 import b64encode
from collections import Counter
from collections.abc import Iterable, Iterator
from typing import Any

from buyers import buying
from harness import NODES, TOP, Checks, Cluster, arguments, http, running, until
from receiver import receive

PAID, LEFT, OVER_LIMIT, LATE = 5000, 3000, 100, 10
SEATS = [f"{row}-{seat}" for row in range(1, 31) for seat in range(1, 21)]
SOLD_SEATS = [seat for number, seat in enumerate(SEATS) if number % 3]
HEADINGS = "Order,Status,Email,SKU,Quantity,Seats,Transaction ID,Date"
# A million rows in five minutes.
ROWS_PER_SECOND = 1_000_000 / 300
MEMORY_BYTES, MEMORY_BYTES_PER_ROW = 96 << 20, 48
DAY_MS = 86_400_000


def write(cluster: Cluster, name: str, headings: str, rows: Iterable[str]) -> None:
    with (cluster.dir / name).open("w") as file:
        print(headings, file=file)
        file.writelines(f"{row}\n" for row in rows)


def row(number: int, buyer: str, sku: str, units: int = 1, seats: str = "", status: str = "paid") -> str:
    return f'{number},{status},{buyer}@example.com,{sku},{units},"{seats}",pi_{number},2025-11-20 12:00'


def confirmed(cluster: Cluster, sku: str) -> Iterator[dict[str, str]]:
    cluster.run("order", "export", "--sku", sku, "--status", "confirmed", "--out", "export.csv", seconds=600)
    with (cluster.dir / "export.csv").open(encoding="utf-8-sig", newline="") as file:
        yield from csv.DictReader(file)


def listen(cluster: Cluster) -> list[Any]:
    """Starts a webhook sender for all history, and returns the list of what it delivers."""
    events: list[Any] = []
    url = receive(cluster, lambda body, _: events.append(json.loads(body)))
    (cluster.dir / "webhook.secret").write_text(f"whsec_{b64encode(secrets.token_bytes(32)).decode()}")
    options = [f"--url={url}", "--secret-file=webhook.secret", "--cursor=webhook.cursor", "--from=0"]
    cluster.start("webhook", "env", "-i", cluster.program, "webhook", *options, *cluster.endpoints())
    return events


def by_the_page(cluster: Cluster, checks: Checks) -> None:
    orders = [row(number, f"fan{number}", "tee-m", 3 if number < OVER_LIMIT else 1) for number in range(PAID)]
    orders += [row(10_000 + at, f"guest{at}", "show-seats", 2, ", ".join(SOLD_SEATS[at : at + 2])) for at in range(0, len(SOLD_SEATS), 2)]
    orders += [row(20_000, "quitter", "tee-m", status="refunded")]
    write(cluster, "orders.csv", HEADINGS, orders)
    write(cluster, "all-orders.csv", HEADINGS, orders + [row(30_000 + number, f"late{number}", "tee-m") for number in range(LATE)])
    write(cluster, "stock.csv", "SKU,Stock", [f"tee-m,{LEFT + LATE}"])
    manifest = [f"{seat.replace('-', ',')},{'sold' if seat in SOLD_SEATS else 'open'}" for seat in SEATS]
    write(cluster, "seats.csv", "Row,Seat,Status", manifest)
    events = listen(cluster)
    for command in re.findall(r"^\$ holdfast (.*)", (TOP / "docs/move-in.md").read_text(), re.MULTILINE):
        cluster.run(*shlex.split(command))

    drop, sold = cluster.ask("sku", "show", "tee-m"), PAID + 2 * OVER_LIMIT + LATE
    checks.that((drop["available"], drop["confirmed"]) == (LEFT, sold), f"{drop['available']} units are left, and {drop['confirmed']} sold")
    seats = Counter(seat for order in confirmed(cluster, "show-seats") for seat in order["seats"].split(", "))
    checks.that(seats == Counter(SOLD_SEATS), f"{seats.total()} seats are sold, each once")

    def buy(buyer: str, **line: object) -> str:
        answer = http("POST", f"{cluster.url(1)}/v1/orders", {"buyer": f"{buyer}@example.com", "confirm": True, "lines": [line]})
        return "sold" if answer.status == 201 else str(answer.body["type"].rsplit(":", 1)[-1])

    refusals = Counter(buy(f"fan{number}", sku="tee-m", quantity=1) for number in range(OVER_LIMIT))
    checks.that(refusals == {"buyer-limit": OVER_LIMIT}, f"the buyers over the limit get {dict(refusals)}")
    refusals = Counter(buy("newcomer", sku="show-seats", quantity=1, seats=[seat]) for seat in SOLD_SEATS)
    checks.that(refusals == {"seat-taken": len(SOLD_SEATS)}, f"orders of the sold seats get {dict(refusals)}")
    answers = [buy(f"fan{OVER_LIMIT}", sku="tee-m", quantity=1) for _ in range(2)]
    checks.that(answers == ["sold", "buyer-limit"], f"a buyer with one imported unit gets {answers}")

    def of_orders() -> list[Any]:
        return [event for event in events if "@example.com" in json.dumps(event)]

    # The sender works through history in its order, so it has passed the imports by then.
    until("the webhook of the new order", of_orders)
    checks.that(len(of_orders()) == 1 and len(events) < 10, f"{len(of_orders())} of {len(events)} webhooks are about an order: the new one")


def start_import(cluster: Cluster, file: str) -> subprocess.Popen[bytes]:
    options = ["--source=large", "--stock=left", "--time-zone=UTC", "--apply", *cluster.endpoints()]
    return cluster.start("import", "env", "-i", cluster.program, "order", "import", file, *options)


def finish(cluster: Cluster, process: subprocess.Popen[bytes]) -> tuple[str, int]:
    """The last line of an import, and its peak memory in bytes."""
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    if process.returncode:
        raise RuntimeError(f"the import ended with {process.returncode}")
    return cluster.log("import").splitlines()[-1], usage.ru_maxrss << 10


def killed_and_repeated(cluster: Cluster, checks: Checks, rows: int) -> None:
    cluster.run("sku", "create", "cap", "--stock", LEFT, "--per-buyer-limit", 1)
    write(cluster, "large.csv", HEADINGS, (row(number, f"fan{number}", "cap") for number in range(rows)))

    def sold() -> int:
        return int(cluster.ask("sku", "show", "cap")["confirmed"])

    with buying(cluster, every=0.02) as buyers:
        began = time.monotonic()
        for quarter in (1, 2, 3):
            process = start_import(cluster, "large.csv")
            while process.poll() is None and sold() < rows * quarter // 4:
                time.sleep(0.1)
            process.kill()
            checks.that(process.wait() < 0, f"killed at {sold()} of {rows} orders, after {time.monotonic() - began:.0f} s")
        summary, memory = finish(cluster, start_import(cluster, "large.csv"))
        seconds, gap = time.monotonic() - began, buyers.longest_gap(began)
    checks.aim(seconds <= max(60, rows / ROWS_PER_SECOND), f"{rows} rows in {seconds:.0f} s, over all four runs: {summary}")
    checks.that(memory <= MEMORY_BYTES + rows * MEMORY_BYTES_PER_ROW, f"its peak memory is {memory >> 20} MiB")
    checks.that(len(buyers.sales) > 0, f"{len(buyers.sales)} of {buyers.offered} purchases beside it succeeded, at most {gap:.2f} s apart")
    buyers.check_none_lost(checks)

    cluster.kill_all()
    cluster.node_options = [f"--clock-offset-ms={40 * DAY_MS}"]
    cluster.serve(*NODES)
    # The holds of the buyers expire only now, and are remembered for an hour more.
    until("the state to forget the orders", lambda: cluster.ask("settings", "show")["remembered_orders"] <= buyers.offered)
    (cluster.dir / "large.csv").rename(cluster.dir / "renamed.csv")
    began = time.monotonic()
    summary, memory = finish(cluster, start_import(cluster, "renamed.csv"))
    later = f"40 days later, in {time.monotonic() - began:.0f} s and {memory >> 20} MiB: {summary}"
    checks.that(summary == f"0 orders entered, {rows} here already.", later)
    references = sorted(int(order["reference"]) for order in confirmed(cluster, "cap"))
    left = cluster.ask("sku", "show", "cap")["available"]
    checks.that(references == list(range(rows)) and left == LEFT, f"{len(references)} orders are there, each once; {left} units are left")


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("--rows", type=int, default=50_000, help="of the large import")
    args, checks = parser.parse_args(), Checks()
    # First, because the peak memory of a command begins at that of this script.
    with running(args.holdfast, args.base_port) as cluster:
        killed_and_repeated(cluster, checks, args.rows)
    with running(args.holdfast, args.base_port) as cluster:
        by_the_page(cluster, checks)
    checks.end()


if __name__ == "__main__":
    main()
