"""One node with a long history and a full database loses its power. It sells about as soon as a release does after a kill, and has all orders.

The example `long_history` writes the older orders once, at level 12. Each run gets a copy, with links to the volumes, and sells until its
database is nearly due for sealing. Both programs use the same file system on a loop device. Needs root.
"""

import os
import shutil
import time
from contextlib import closing, suppress
from functools import partial
from pathlib import Path
from random import Random
from statistics import median
from tempfile import TemporaryDirectory

from disks import Disk
from findings import Reader, refuse_alarms, refuse_damage, sample
from harness import HOST, SKU, Checks, Cluster, arguments, call, http, isolate, order_of, run, until
from sellers import Sellers

SELLING_RATIO = 1.2
WHOLE_SECONDS = 15
NODE = 1
ORDERS_AN_ENTRY, LEVEL = 200, 12
# A node seals its database at 512 MiB.
FULL_MIB = 480
SAMPLE = 100


class Alone(Cluster):
    """A cluster of one node, whose directory is `data`."""

    def __init__(self, program: Path, base_port: int, data: Path) -> None:
        super().__init__(program, base_port)
        self.orders = data / "orders"
        (self.dir / f"node-{NODE}").symlink_to(data)
        (self.dir / "cluster.toml").write_text(self.entry(NODE, HOST))

    def has_one_database_of(self, size_bytes: int) -> bool:
        """Whether the open database is this large, and no other waits to be sealed. The first has no folder of its own."""
        with suppress(FileNotFoundError):
            files = [*self.orders.glob("db"), *self.orders.glob("*/db")]
            return len(files) == 1 and sum(path.stat().st_size for path in [*files, *files[0].parent.glob("blobs/*")]) >= size_bytes
        return False


def prepare(release: Path, base_port: int, example: Path, orders: int, top: Path) -> Path:
    """Returns a data directory with the older orders. A restore leaps over billions of entries, and they take that place."""
    founded, store, restored = top / "founded", top / "store", top / "restored"
    founded.mkdir()
    run(example, "write", store, orders, ORDERS_AN_ENTRY, LEVEL)
    with Alone(release, base_port, founded) as node:
        node.serve(NODE)
        node.run("sku", "create", SKU, "--stock", "1000000000")
        node.run("backup", "--out", "saved")
        node.kill_all()
        run(example, "extend", store, node.ask("restore", "saved", "--out", restored)["index"])
    data = restored / f"node-{NODE}"
    shutil.rmtree(data / "orders")
    shutil.move(store / "orders", data)
    return data


def link_or_copy(source: str, to: str) -> None:
    if source.endswith(".volume"):
        os.link(source, to)
    else:
        shutil.copy2(source, to)


def measure(node: Alone, disk: Disk, sellers: Sellers, full_bytes: int, has_cut: bool) -> tuple[float, float]:
    """Returns the seconds from the start to the first new order, and until look-ups find the orders of the full database."""
    node.serve(NODE)
    call(f"{node.url(NODE, 'admin')}/v1/cluster/level", method="POST")

    def has_more_than(orders: int) -> bool:
        return len(sellers.rushes[-1]) > orders

    with sellers.rush(node, [NODE]) as over:
        while not (sellers.rushes[-1] and node.has_one_database_of(full_bytes)):
            until("more orders", partial(has_more_than, len(sellers.rushes[-1])))
        over.set()
        if has_cut:
            disk.cut()
        node.kill(NODE)
    if has_cut:
        disk.power_on()
    some, logged = sample(sellers, Random(0), SAMPLE), len(node.log(f"node-{NODE}"))
    began = time.monotonic()
    node.launch(NODE, "--bootstrap")

    def sells() -> bool:
        return node.is_ready(NODE) and http("POST", f"{node.url(NODE)}/v1/orders", order_of("ann")).status == 201

    until("the first order", sells, lambda _: time.sleep(0.005))
    selling = time.monotonic() - began
    with closing(Reader(node, NODE, sellers)) as reader:
        reader.look_up(some)
        whole = time.monotonic() - began
        if has_cut:
            reader.list_all()
    refuse_damage(node, NODE, node.log(f"node-{NODE}")[logged:])
    refuse_alarms(node, NODE)
    how = "a power cut" if has_cut else "a kill"
    print(f"{node.program.name}, {how} after {len(sellers.sold())} orders: sells in {selling:.2f} s, finds them in {whole:.2f} s", flush=True)
    return selling, whole


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("release", type=lambda path: Path(path).resolve(), help="path of the program to compare with, of level 12 or more")
    parser.add_argument("example", type=lambda path: Path(path).resolve(), help="path of the example long_history")
    parser.add_argument("--orders", type=int, default=20_000_000, help="the older orders")
    parser.add_argument("--full-mib", type=int, default=FULL_MIB, help="the size of the database at the cut")
    parser.add_argument("--metadata", action="store_true", help="fill the database with fewer and larger orders")
    parser.add_argument("--rounds", type=int, default=3)
    args = parser.parse_args()
    isolate()
    checks = Checks()
    times: dict[bool, list[tuple[float, float]]] = {False: [], True: []}
    size_bytes = (16 << 30) + args.orders * 1000
    with TemporaryDirectory(prefix="holdfast-") as name, closing(Disk(Path(name) / "disk", size_bytes)) as disk:
        prepared, data = prepare(args.release, args.base_port, args.example, args.orders, disk.at), disk.at / "data"
        for has_cut in [False, True] * args.rounds:
            shutil.copytree(prepared, data, copy_function=link_or_copy)
            run("sync", "--file-system", data)
            with Alone(args.holdfast if has_cut else args.release, args.base_port, data) as node:
                times[has_cut].append(measure(node, disk, Sellers(args.metadata), args.full_mib << 20, has_cut))
            shutil.rmtree(data)
    killed, cut = (median(selling for selling, _ in times[has_cut]) for has_cut in (False, True))
    checks.aim(cut <= SELLING_RATIO * killed, f"sells {cut:.2f} s after a power cut: {cut / killed:.2f} of the release's time after a kill")
    whole = max(whole for _, whole in times[True])
    checks.aim(whole <= WHOLE_SECONDS, f"history is whole after at most {whole:.1f} s")
    checks.end()


if __name__ == "__main__":
    main()
