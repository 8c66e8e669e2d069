"""A long history costs little: memory, disk and look-ups at two sizes, and a new visitor's holdings at a node with the larger one."""

import re
import shutil
from pathlib import Path
from statistics import median
from tempfile import TemporaryDirectory

from caller import token
from harness import NODES, SKU, TOP, Checks, Cluster, arguments, run, running

MEMORY_BYTES_AN_ORDER = 15
DISK_BYTES_AN_ORDER = 800
LOOK_UP_P99_US = 10_000
HOLDINGS_RATIO = 0.7
RESTART_MS = 10_000
RESTART_RATIO = 1.5
VISITORS = 20_000
LEADER, LONG, EMPTY = NODES


def figures(example: Path, *words: object) -> dict[str, float]:
    text = run(example, *words)
    print(f"{words[0]} {words[2]}: {' '.join(text.split())}", flush=True)
    return {name: float(value) for name, value in (line.split("=") for line in text.splitlines())}


def measure(checks: Checks, example: Path, folder: Path, orders: int) -> tuple[float, float]:
    """Writes a store. Returns the resident bytes of a process that has opened it, and the milliseconds of the start after the kill."""
    disk = figures(example, "write", folder, orders)["disk_bytes_an_order"]
    checks.that(disk <= DISK_BYTES_AN_ORDER, f"{orders} orders: {disk:.0f} bytes of disk each")
    restart = figures(example, "restart", folder, orders)["restart_ms"]
    first, second = (figures(example, "read", folder, orders) for _ in range(2))
    for name in ("by_id", "by_buyer", "by_reference"):
        p99 = max(first[f"{name}_p99_us"], second[f"{name}_p99_us"])
        checks.aim(p99 <= LOOK_UP_P99_US, f"{orders} orders: p99 {name} {p99 / 1000:.1f} ms")
    return second["opened_bytes"], restart


def give_history(cluster: Cluster, example: Path, store: Path) -> None:
    """A restore leaps over billions of entries. One node gets the store in their place."""
    cluster.run("backup", "--out", "saved")
    cluster.kill_all()
    for node in NODES:
        shutil.rmtree(cluster.dir / f"node-{node}")
    run(example, "extend", store, cluster.ask("restore", "saved", "--open", "--out", ".")["index"])
    shutil.rmtree(cluster.dir / f"node-{LONG}/orders")
    shutil.move(store / "orders", cluster.dir / f"node-{LONG}")
    cluster.serve(*NODES)
    cluster.run("leader", "transfer", LEADER)


def holdings_a_second(cluster: Cluster, node: int, requests: Path) -> float:
    said = run("wrk", "-t1", "-c64", "-d2s", "-s", TOP / "tests/bench/prepared.lua", cluster.url(node), "--", 0, requests)
    told = {name: float(value) for name, value in re.findall(r"(\w+) ([\d.]+)", said.splitlines()[-1])}
    if told["non_2xx"] or told["lost"]:
        raise RuntimeError(f"holdings failed: {told}")
    return told["per_second"]


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("example", type=lambda path: Path(path).resolve(), help="path of the example long_history")
    parser.add_argument("--orders", type=int, nargs=2, default=[2_000_000, 20_000_000])
    args, checks = parser.parse_args(), Checks()
    with TemporaryDirectory(prefix="holdfast-") as name:
        stores = [Path(name) / str(orders) for orders in args.orders]
        measured = (measure(checks, args.example, store, orders) for store, orders in zip(stores, args.orders, strict=True))
        (small, early), (large, late) = measured
        checks.aim(late <= min(RESTART_MS, RESTART_RATIO * early), f"from a kill to the next order: {early:.0f} ms and {late:.0f} ms")
        growth = (large - small) / (args.orders[1] - args.orders[0])
        checks.aim(growth <= MEMORY_BYTES_AN_ORDER, f"memory grows by {growth:.1f} bytes an order")

        with running(args.holdfast, args.base_port, access_secret=True) as cluster:
            shop_key, requests = cluster.ask_for_keys(), cluster.dir / "requests"
            give_history(cluster, args.example, stores[1])
            head = f"GET /v1/me/skus/{SKU} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {{}}\r\nRequest-Number: \f\r\n\r\n\f"
            requests.write_text("".join(head.format(token(shop_key, f"visitor-{number}")) for number in range(VISITORS)), newline="")
            turns = [(LONG, EMPTY), (EMPTY, LONG)] * 5
            rates = [{node: holdings_a_second(cluster, node, requests) for node in turn} for turn in turns]
    ratio, rate = median(pair[LONG] / pair[EMPTY] for pair in rates), median(pair[LONG] for pair in rates)
    checks.aim(ratio >= HOLDINGS_RATIO, f"a new visitor's holdings: {rate:.0f} a second, {ratio:.2f} of the rate without history")
    checks.end()


if __name__ == "__main__":
    main()
