"""Three nodes sell at their highest rate, and all lose their power at once, again and again. Every node keeps every acknowledged order.

Each kind of disk gets one cluster with metadata in its orders and one without. After a cut the nodes start without a route to each other, and
must report no damage and no gap, so none can hide a loss by fetching from a peer. At the end each node lists all orders, and finds a sample by
id, buyer and reference. Stops at the first loss. Needs root.
"""

import mmap
import os
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from functools import partial
from itertools import cycle, islice
from pathlib import Path
from random import Random
from tempfile import TemporaryDirectory

from disks import CachingDisk, Disk
from findings import Lost, Reader, missing_entries, refuse_alarms, refuse_damage, sample
from harness import NODES, Checks, Cluster, arguments, call, isolate, run, until
from sellers import Sellers, Sold

# Snapshots come early and the Raft log is short, so that it cannot make up for the order log. The timeouts suit a busy machine.
SETTINGS = """[raft]
snapshot_every_entries = 20
log_keep_entries = 100
clean_every_ms = 1000
election_timeout_min_ms = 300
election_timeout_max_ms = 600
[stock]
resend_after_ms = 1000
[orders]
request_ttl_ms = 10000
"""
# A rule, because a route would also keep the nodes from binding these addresses.
PEER_HOST, NO_ROUTE_TO_PEERS = "127.0.1.{node}", ("pref", "1", "to", "127.0.1.0/24", "prohibit")
DISKS = ("ext4", "xfs", "cache")
DISK_BYTES = 16 << 30
# What the cuts of a cluster are aimed at. An erasure causes a rotation and then a sealing.
AIMS = ("rush", "rotation", "sealing", "rush", "rush", "rush", "rotation", "rush", "rush", "rush")
# The ranges of the seconds from the first sign of an aim to the cut.
DELAYS = {"rush": (0.5, 2.0), "rotation": (0.0, 0.003), "sealing": (0.0, 0.02)}
# After one in so many cuts, the power fails again during the start.
AGAIN_EVERY = 3
START_SEALS_SECONDS = 2
# The cut comes after this time even without a sign.
AIM_SECONDS = 20


def new_disk(kind: str, at: Path, random: Random) -> Disk:
    return CachingDisk(at, DISK_BYTES, random.getrandbits(32)) if kind == "cache" else Disk(at, DISK_BYTES, kind)


def check_disk(checks: Checks, kind: str, random: Random) -> None:
    """Overwrites a synced file past the page cache, which only the device's cache can lose, and writes a file without any sync."""
    block, blocks = mmap.PAGESIZE, 1024
    with TemporaryDirectory(prefix="holdfast-") as name, closing(new_disk(kind, Path(name) / "disk", random)) as disk:
        synced, overwritten, unsynced = (disk.at / file for file in ("synced", "overwritten", "unsynced"))
        old, new = b"o" * block, b"n" * block
        for path in (synced, overwritten):
            path.write_bytes(old * blocks)
        run("sync", synced, overwritten, disk.at)
        with open(os.open(overwritten, os.O_WRONLY | os.O_DIRECT), "wb", buffering=0) as file, mmap.mmap(-1, block * blocks) as aligned:
            aligned.write(new * blocks)
            file.write(aligned)
        unsynced.write_bytes(new)
        disk.cut()
        disk.power_on()
        is_honest = synced.read_bytes() == old * blocks and not (unsynced.exists() and unsynced.read_bytes() == new)
        checks.that(is_honest, f"{kind}: a cut keeps a synced file, and loses an unsynced one")
        if kind == "cache":
            content = overwritten.read_bytes()
            is_reordered = old + new in content and new + old in content
            checks.that(is_reordered, f"{kind}: it keeps {content.count(new)} of {blocks} unflushed blocks, some after lost ones")


def catalog(orders: Path) -> bytes:
    with suppress(FileNotFoundError):
        return (orders / "catalog").read_bytes()
    return b""


def signs(orders: Path, aim: str) -> set[tuple[str, int]]:
    """A rotation adds to this set by making a database, and a sealing by writing to a volume."""
    found = set()
    for entry in os.scandir(orders):
        with suppress(FileNotFoundError):
            if aim == "rotation" and entry.name.isdigit():
                found.add((entry.name, 0))
            elif aim == "sealing" and entry.name.endswith(".volume"):
                found.add((entry.name, entry.stat().st_size))
    return found


def await_sign(orders: Path, aim: str, seconds: float) -> bytes | None:
    """Returns the catalog from before the sign, if one came. Both steps end by replacing the catalog."""
    deadline, before, known = time.monotonic() + seconds, catalog(orders), signs(orders, aim)
    while time.monotonic() < deadline:
        time.sleep(0.002)
        newer = catalog(orders)
        if signs(orders, aim) - known:
            # The first rotation writes the first catalog just before its sign.
            return before or newer
        before = newer
    return None


class Life:
    """One cluster, from its founding to the search for its orders."""

    def __init__(self, cluster: Cluster, kind: str, sellers: Sellers, random: Random) -> None:
        self.cluster, self.sellers, self.random = cluster, sellers, random
        self.disks = {node: cluster.enter_context(closing(new_disk(kind, cluster.dir / f"node-{node}", random))) for node in NODES}
        cluster.callback(cluster.kill_all)
        self.counts: Counter[str] = Counter()
        # Of each node: what it has logged while it had power, and where the log of its current process begins.
        self.logs, self.log_begins = dict.fromkeys(NODES, ""), dict.fromkeys(NODES, 0)
        self.start_seconds = 0.0
        cluster.configure(SETTINGS, PEER_HOST)
        cluster.open()

    def log_file(self, node: int) -> Path:
        return self.cluster.dir / f"node-{node}.log"

    def read_log(self, node: int, end: int | None = None) -> str:
        text = self.log_file(node).read_bytes()[self.log_begins[node] : end]
        self.log_begins[node] += len(text)
        self.logs[node] += text.decode(errors="replace")
        return self.logs[node]

    def cut(self, first: int) -> None:
        ends = {node: self.log_file(node).stat().st_size for node in NODES}
        for node in sorted(NODES, key=lambda node: node != first):
            self.disks[node].cut()
        for process in self.cluster.processes.values():
            process.kill()
        self.cluster.kill_all()
        for node in NODES:
            self.read_log(node, ends[node])
            self.log_begins[node] = self.log_file(node).stat().st_size

    def power_on(self) -> None:
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda disk: disk.power_on(), self.disks.values()))

    def launch(self) -> None:
        for node in NODES:
            self.cluster.launch(node, "--bootstrap")

    def cause_scrub(self, node: int) -> None:
        """Returns a second before this node rotates and seals. It first cleans its Raft log, for which a few orders are enough."""
        admin = self.cluster.url(node, "admin")
        until("an erasure", lambda: call(f"{admin}/v1/erasures", {"buyer": "nobody"}))

        def is_log_clean() -> bool:
            self.cluster.buy(node)
            facts = next(member.get("facts") for member in call(f"{admin}/v1/cluster/health")["members"] if member["id"] == node)
            return bool(facts) and not facts.get("log_unscrubbed")

        until("a clean Raft log", is_log_clean)

    def sell_and_cut(self, aim: str) -> None:
        node = self.random.choice(NODES)
        orders, before = self.disks[node].at / "orders", None
        if aim != "rush":
            self.cause_scrub(node)
        with self.sellers.rush(self.cluster, NODES) as over:
            if aim == "rush":
                until("a sale", lambda: self.sellers.rushes[-1])
            else:
                before = await_sign(orders, aim, AIM_SECONDS)
            time.sleep(self.random.uniform(*DELAYS[aim]))
            over.set()
            self.cut(node)
        self.power_on()
        self.count(aim, orders, before)

    def start_and_cut(self) -> None:
        """Cuts at a random time, or earlier if a node seals what it has recovered."""
        node = self.random.choice(NODES)
        orders = self.disks[node].at / "orders"
        self.launch()
        before = await_sign(orders, "sealing", self.random.uniform(0, self.start_seconds + START_SEALS_SECONDS))
        self.cut(node)
        self.power_on()
        self.count("start", orders, before)

    def count(self, aim: str, orders: Path, before: bytes | None) -> None:
        """A cut has hit its step if the step had begun, and the catalog is still the one from before."""
        is_hit = before == catalog(orders)
        self.counts[aim] += 1
        self.counts[f"in {aim}"] += is_hit
        outcome = "at a random time" if before is None else "a hit" if is_hit else "too late"
        print(f"{'':6} cut, {aim}: {outcome}; {sum(map(len, self.sellers.rushes))} orders so far", flush=True)

    def examine(self, node: int) -> None:
        """A node that fell behind the leader's log has a gap by right, until it has fetched the history before the snapshot."""
        log = self.read_log(node)
        refuse_damage(self.cluster, node, log, may_lack_history="snapshot installed" in log)

    def restart(self, is_cut_again: bool) -> None:
        run("ip", "rule", "add", *NO_ROUTE_TO_PEERS)
        if is_cut_again:
            self.start_and_cut()
        began = time.monotonic()
        self.launch()
        for node in NODES:
            until(f"node {node} alone", partial(self.answers, node))
        self.start_seconds = time.monotonic() - began
        for node in NODES:
            self.examine(node)
        run("ip", "rule", "del", *NO_ROUTE_TO_PEERS)
        until("the cluster", lambda: all(map(self.cluster.is_ready, NODES)))
        self.settle()

    def answers(self, node: int) -> bool:
        self.cluster.is_ready(node)
        return missing_entries(self.cluster, node) >= 0

    def settle(self) -> None:
        for node in NODES:
            self.examine(node)
            if "snapshot installed" in self.logs[node]:
                self.counts["behind"] += 1
                until(f"the history of node {node}", partial(self.has_no_gap, node))
            self.logs[node] = ""
        refuse_alarms(self.cluster, NODES[0])

    def has_no_gap(self, node: int) -> bool:
        return not missing_entries(self.cluster, node)

    def search(self, some: list[Sold], node: int) -> None:
        with closing(Reader(self.cluster, node, self.sellers)) as reader:
            reader.list_all()
            reader.look_up(some)

    def live(self, cuts: int, sample_size: int) -> str:
        for number, aim in enumerate(islice(cycle(AIMS), cuts), 1):
            self.sell_and_cut(aim)
            self.restart(is_cut_again=number % AGAIN_EVERY == 0)
        some = sample(self.sellers, self.random, sample_size)
        with ThreadPoolExecutor() as pool:
            list(pool.map(partial(self.search, some), NODES))
        self.settle()
        return f"every node lists all orders, and finds {len(some)} by id, buyer and reference"

    def __str__(self) -> str:
        counts, sold = self.counts, sum(map(len, self.sellers.rushes))
        hits = ", ".join(f"{counts[f'in {aim}']} of {counts[aim]} hit a {aim}" for aim in ("rotation", "sealing"))
        cuts = f"{len(self.sellers.rushes)} cuts ({hits}) and {counts['start']} in a start ({counts['in start']} hit a sealing)"
        return f"{cuts}, {sold} orders at {sold / self.sellers.seconds:.0f} a second, {counts['behind']} catch-ups by snapshot"


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("--disks", nargs="+", choices=DISKS, default=DISKS)
    parser.add_argument("--metadata", nargs="+", choices=("with", "without"), default=("with", "without"))
    parser.add_argument("--cuts", type=int, default=20, help="for each kind of disk, divided among its clusters")
    parser.add_argument("--sample", type=int, default=1000, help="random orders to look up, beside those around the cuts")
    parser.add_argument("--seed", type=int, help="decides the delays, the lost writes and the sample, but not the timing of the nodes")
    args = parser.parse_args()
    isolate()
    # The rule for local addresses comes first, so move it behind ours.
    run("ip", "rule", "add", "pref", "2", "lookup", "local")
    run("ip", "rule", "del", "pref", "0")
    seed = Random().getrandbits(32) if args.seed is None else args.seed
    print(f"seed {seed}", flush=True)
    checks, random = Checks(), Random(seed)
    for kind in args.disks:
        check_disk(checks, kind, random)
        for metadata in args.metadata:
            began = time.monotonic()
            with Cluster(args.holdfast, args.base_port) as cluster:
                life = Life(cluster, kind, Sellers(metadata == "with"), random)
                try:
                    holds, result = True, life.live(-(-args.cuts // len(args.metadata)), args.sample)
                except Lost as lost:
                    holds, result = False, str(lost)
            checks.that(holds, f"{kind}, {metadata} metadata, {time.monotonic() - began:.0f} s: {life}: {result}")
            if checks.failed:
                checks.end()
    checks.end()


if __name__ == "__main__":
    main()
