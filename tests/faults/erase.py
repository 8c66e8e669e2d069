"""Erases buyers among many orders, and all nodes scrub themselves, one with a power cut. Then no file and no new backup has their texts.

Every text of these buyers has one random word, which is searched in several encodings. Other buyers have another word. That one must be
found, which shows that the search can see into each kind of file. Needs root: node 1 is on ext4 in a file, whose power can be cut.
"""

import base64
import mmap
import re
import secrets
import subprocess
import time
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

from disks import Disk
from harness import NODES, SKU, Checks, Cluster, arguments, call, http, isolate, order_of, until

SETTINGS = """
[orders]
idempotency_ttl_ms = 60000
idempotency_after_end_ms = 60000
[raft]
election_timeout_min_ms = 500
election_timeout_max_ms = 1000
[stock]
resend_after_ms = 1000
"""
GONE, KEPT = (f"{kind}{secrets.token_hex(8)}" for kind in ("gone", "kept"))
LEAVERS = [f"{GONE}-{number}@example.com" for number in range(6)]
STAYERS = [f"{KEPT}-{number}@example.com" for number in range(2)]
# One in so many orders is of a buyer who is erased. The first of them has half, which takes several entries to erase.
EVERY = 200
BATCH = 1000
DRAWN, DRAWN_UNITS = "cap", 3
LONG_SECONDS = 3600


def encodings(word: str) -> list[bytes]:
    plain = word.encode()
    # Base64 depends on the position of a text, and its ends on the neighbours.
    shifted = [base64.b64encode(bytes(shift) + plain)[4:-4] for shift in range(3)]
    return [plain, plain.hex().encode(), plain.hex().upper().encode(), word.encode("utf-16-le"), *shifted]


def files_with(word: str, top: Path) -> list[str]:
    """The files at or below `top` that have the word. A running node may remove one meanwhile."""
    found = []
    for path in [top, *top.rglob("*")]:
        try:
            if path.is_file() and path.stat().st_size:
                with path.open("rb") as file, mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as content:
                    if any(content.find(text) >= 0 for text in encodings(word)):
                        found.append(str(path.relative_to(top.parent)))
        except FileNotFoundError:
            continue
    return found


def parts_with(word: str, data: Path) -> set[str]:
    return {Path(path).parts[1] for path in files_with(word, data)}


def nth_order(number: int) -> dict[str, Any]:
    turn, within = divmod(number, EVERY)
    if within > 1:
        return order_of(f"buyer-{number}") | {"idempotency_key": f"key-{number}", "confirm": True}
    word, buyer = (KEPT, STAYERS[0]) if within else (GONE, LEAVERS[0 if turn % 2 else turn // 2 % len(LEAVERS)])
    texts = {"idempotency_key": f"{word}-{number}", "reference": f"{word}-{number}", "metadata": {"street": f"{word} lane"}}
    return order_of(buyer) | texts | {"confirm": True}


def sell(cluster: Cluster, orders: int) -> str:
    """Places the orders, a paid one, and the winners of a draw. Returns the id of the paid one."""
    for first in range(0, orders, BATCH):
        batch = {"orders": [nth_order(number) for number in range(first, min(first + BATCH, orders))]}

        def is_placed(batch: object = batch) -> bool:
            return all("order" in result for result in call(f"{cluster.url(1)}/v1/orders/batch", batch)["results"])

        until("a batch", is_placed)
    paid: str = call(f"{cluster.url(1)}/v1/orders", order_of(LEAVERS[1]))["id"]
    call(f"{cluster.url(1)}/v1/orders/{paid}/confirm", {"payment": f"pay-{GONE}"})
    cluster.run("sku", "create", DRAWN, "--stock", DRAWN_UNITS)
    draw_at = (datetime.now(UTC) + timedelta(seconds=20)).strftime("%Y-%m-%dT%H:%M:%SZ")
    cluster.run("line", "set", DRAWN, "--any-name", "--draw-at", draw_at)
    for buyer in LEAVERS + STAYERS:
        call(f"{cluster.url(1)}/v1/skus/{DRAWN}/line", {"buyer": buyer, "confirm": True})
    until("the draw", lambda: call(f"{cluster.url(1)}/v1/skus/{DRAWN}/line")["served"] == DRAWN_UNITS)
    return paid


def erase(cluster: Cluster, checks: Checks, orders: int) -> None:
    url = f"{cluster.url(2, 'admin')}/v1/erasures"
    checks.that(http("POST", url, {"buyer": LEAVERS[1]}).status == 409, "a buyer whose order still has its key is refused")
    refusals = "".join(http("POST", url, {"buyer": buyer, "dry_run": True}).text for buyer in LEAVERS)
    # Without any request: each would make the leader log an entry, and each entry forgets keys.
    due = max(map(datetime.fromisoformat, re.findall(r"Repeat the request at (\S+) or later", refusals)))
    time.sleep(max(0, due.timestamp() - time.time()))
    began = time.monotonic()
    answers = [call(url, {"buyer": buyer}) for buyer in LEAVERS]
    took = time.monotonic() - began
    erased, places = (sum(answer[what] for answer in answers) for what in ("orders", "places"))
    won = erased - len(range(0, orders, EVERY)) - 1
    is_all = DRAWN_UNITS - len(STAYERS) <= won <= DRAWN_UNITS and places == len(LEAVERS)
    checks.that(is_all, f"at the time named, {len(LEAVERS)} buyers with {erased} orders and {places} places are erased in {took:.2f} s")


def unscrubbed(cluster: Cluster, part: str) -> int:
    """The number of nodes that do not report this part as clean."""
    members = call(f"{cluster.url(2, 'admin')}/v1/cluster/health")["members"]
    return sum(not member.get("facts") or member["facts"].get(f"{part}_unscrubbed", False) for member in members)


def check_backup(cluster: Cluster, checks: Checks, name: str) -> None:
    cluster.run("backup", "--out", name, seconds=LONG_SECONDS)
    is_clean = files_with(KEPT, cluster.dir / name) and not files_with(GONE, cluster.dir / name)
    checks.that(bool(is_clean), f"{name} has the texts of other buyers, and none of the erased")


def check_data(cluster: Cluster, checks: Checks, node: int, orders: int, when: str) -> None:
    result = cluster.run("verify", "--data", f"node-{node}", seconds=LONG_SECONDS).splitlines()[-1]
    checks.that(result.startswith("sound:") and f" {orders} orders " in result, f"node {node} {when}: {result}")


def cut_power(disk: Disk, process: subprocess.Popen[bytes], is_time: Callable[[], bool]) -> bool:
    """Cuts the power when it is time, or when the process has ended. Returns whether it still ran."""
    deadline = time.monotonic() + LONG_SECONDS
    while process.poll() is None and not is_time() and time.monotonic() < deadline:
        time.sleep(0.0002)
    was_running = process.poll() is None and time.monotonic() < deadline
    disk.cut()
    process.kill()
    process.wait()
    disk.power_on()
    return was_running


def scrub_with_cut(cluster: Cluster, checks: Checks, disk: Disk, orders: int) -> None:
    """Node 1 loses its power while it scrubs itself."""

    def writes_a_volume() -> Callable[[], bool]:
        before = set(disk.at.glob("orders/*.volume"))
        return lambda: not before.issuperset(disk.at.glob("orders/*.volume"))

    checks.that(cut_power(disk, cluster.processes[1], writes_a_volume()), "the power is cut while the running node writes a volume")
    check_data(cluster, checks, 1, orders, "after that")
    cluster.serve(1)


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("--orders", type=int, default=1_000_000)
    args = parser.parse_args()
    isolate()
    checks, total = Checks(), args.orders + 1 + DRAWN_UNITS
    with Cluster(args.holdfast, args.base_port) as cluster:
        disk = Disk(cluster.dir / "node-1", (4 << 30) + args.orders * 2000)
        cluster.callback(disk.close)
        cluster.callback(cluster.kill_all)
        data = {node: cluster.dir / f"node-{node}" for node in NODES}
        cluster.configure(SETTINGS)
        cluster.open()
        paid = sell(cluster, args.orders)
        cluster.run("backup", "--out", "before.backup", seconds=LONG_SECONDS)
        checks.that(bool(files_with(GONE, cluster.dir / "before.backup")), "before the erasure, the search finds the texts in a backup")
        checks.that(all({"log", "orders"} <= parts_with(GONE, path) for path in data.values()), "and in log and order log of each node")

        erase(cluster, checks, args.orders)
        began = time.monotonic()
        checks.that(unscrubbed(cluster, "orders") == len(NODES), "each node reports its order log as not scrubbed")
        scrub_with_cut(cluster, checks, disk, total)
        check_backup(cluster, checks, "unscrubbed.backup")
        until("the scrubs", lambda: unscrubbed(cluster, "orders") + unscrubbed(cluster, "log") == 0, lambda _: time.sleep(0.5))
        found = [file for path in data.values() for file in files_with(GONE, path)]
        checks.that(not found, f"after {time.monotonic() - began:.0f} s each node reports both parts as clean; files with erased texts: {found}")

        order = call(f"{cluster.url(1)}/v1/orders/{paid}")
        checks.that(order["erased"] and order["status"] == "confirmed" and GONE not in str(order), "an erased order is still sold")
        result = cluster.run("verify", "--from", cluster.urls("admin"), seconds=LONG_SECONDS).splitlines()[-1]
        checks.that(result.startswith("sound"), f"verify --from: {result}")
        print(cluster.run("line", "verify", DRAWN))
        checks.that(cluster.sku()["confirmed"] == args.orders + 1, f"line verify passes, and all units of {SKU} stay sold")
        check_backup(cluster, checks, "scrubbed.backup")
        cluster.run("restore", "unscrubbed.backup", "--config", "cluster.toml", "--out", "restored", seconds=LONG_SECONDS)
        places = [*data.values(), cluster.dir / "restored", *cluster.dir.glob("node-*.log")]
        found = [file for place in places for file in files_with(GONE, place)]
        checks.that(not found, f"files with erased texts among data directories, a restored cluster and the nodes' output: {found}")
        checks.that(all("orders" in parts_with(KEPT, path) for path in data.values()), "the texts of other buyers are still there")
    checks.end()


if __name__ == "__main__":
    main()
