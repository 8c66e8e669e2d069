"""Fills nodes in a control group with little memory, beside a continuous backup. Needs root.

None may be killed. While new orders are refused, holds are paid, a backup is taken, and all nodes restart after a kill.
With more memory they must sell again.
"""

import json
import os
import re
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from itertools import count
from pathlib import Path
from threading import Event

from groups import MIB, Group
from harness import HOST, PATIENCE_SECONDS, SKU, Checks, Cluster, arguments, call, http, order_of, until
from sellers import Sellers

HOLDS = 256
# Sales resume for moments while buffers empty. The memory is full when nothing was sold for this long.
FULL_SECONDS = 5
FILL_SECONDS = 600
# A snapshot is due after a third of this. A node knows the size of its log only to within 1 MiB.
KEPT_LOG_BYTES = 3 * MIB
# They take about 3 MiB of log, so node 3 misses more than is kept.
MISSED_BATCHES = 80
# They take about 2.4 MiB: enough to make a snapshot due wherever the last one was, and less than the log that is kept.
LAST_BATCHES = 64


class Small(Cluster):
    """The backups run in the group of node 1."""

    def __init__(self, program: Path, base_port: int, nodes: int, groups: int, mib: int) -> None:
        super().__init__(program, base_port)
        self.nodes, self.mib = range(1, nodes + 1), mib
        self.groups = [Group(self, str(at), program) for at in range(groups)]
        # A group can be removed only when it is empty.
        self.callback(self.kill_all)
        for group in self.groups:
            group.limit(mib)
        # Nodes with one host name divide its memory. These three spellings of loopback count as three machines.
        hosts = [HOST, "127.0.1", "127.1"] if groups > 1 else [HOST] * nodes
        members = "".join(self.entry(node, hosts[node - 1]) for node in self.nodes)
        (self.dir / "cluster.toml").write_text(f'[cluster]\nsecret = "{self.secret}"\n{members}')

    def urls(self, listener: str) -> str:
        return ",".join(self.url(node, listener) for node in self.nodes)

    def launch(self, node: int, how: str) -> None:
        plain = self.program
        self.program = self.groups[(node - 1) % len(self.groups)].program
        super().launch(node, how)
        self.program = plain

    def refuses(self) -> bool:
        return '"rule":"memory"' in http("POST", f"{self.url(1)}/v1/orders", order_of(os.urandom(8).hex())).text

    @contextmanager
    def measured(self, what: str) -> Iterator[None]:
        """Prints the most memory that a group has used meanwhile, without the page cache."""
        over, began = Event(), time.monotonic()

        def peak() -> int:
            most = 0
            while not over.wait(0.02):
                most = max(most, *(group.used_mib() for group in self.groups))
            return most

        with ThreadPoolExecutor(1) as pool:
            used = pool.submit(peak)
            try:
                yield
            finally:
                over.set()
                print(f"       {what}: {time.monotonic() - began:.0f} s, up to {used.result() / self.mib:.0%} of the memory", flush=True)


def fill(site: Small, checks: Checks) -> int:
    """Sells until the memory is full. Returns the number of acknowledged orders."""
    forecast = min(member["facts"]["memory_room_orders"] for member in call(f"{site.url(1, 'admin')}/v1/cluster/health")["members"])
    sellers, sold, at_alarm = Sellers(has_metadata=False), 0, None
    at_refusal = 0
    began = last_sale = time.monotonic()
    with sellers.rush(site, site.nodes):
        while time.monotonic() < last_sale + FULL_SECONDS or not site.refuses():
            assert not any(group.kills() for group in site.groups), f"the kernel killed a process after {sold} orders"
            assert time.monotonic() < began + FILL_SECONDS, f"the memory is not full after {sold} orders"
            time.sleep(0.1)
            if len(sellers.rushes[0]) > sold:
                sold, last_sale = len(sellers.rushes[0]), time.monotonic()
            if at_alarm is None and "% full" in site.log("node-1"):
                at_alarm = sold
            if not at_refusal and "refused for lack of memory" in site.log("node-1"):
                at_refusal = sold
        alarms = json.dumps(site.ask("status")["alarms"])
    checks.that(at_alarm is not None and at_alarm < 0.9 * sold, f"{sold} orders fit, and the alarm came at {at_alarm}")
    checks.that(at_refusal >= 0.8 * forecast, f"about {forecast} were forecast, and the first refusal came at {at_refusal}")
    checks.that("Add memory" in alarms and at_refusal > 0, "`status` and the log say why")
    return sold


def fall_behind(site: Small, checks: Checks) -> None:
    """Node 3 gets a snapshot, and has room for only one state."""

    def sell(batches: int) -> None:
        for _ in range(batches):
            buyers = (os.urandom(32).hex() for _ in range(HOLDS))
            orders = [order_of(one) | {"idempotency_key": one, "confirm": True} for one in buyers]
            call(f"{site.url(1)}/v1/orders/batch", {"orders": orders})

    def has_newer_snapshots() -> bool:
        names = [[file.name for file in site.dir.glob(f"node-{node}/snapshots/*.snap")] for node in (1, 2)]
        return all(any(int(re.findall(r"\d+", name)[0]) > behind for name in own) for own in names)

    site.kill(3)
    site.groups[2].limit(site.mib)
    # The others keep only a short log. Orders for a longer one would not fit into node 3.
    config = site.dir / "cluster.toml"
    usual = config.read_text()
    config.write_text(f"{usual}log_keep_bytes = {KEPT_LOG_BYTES}\n")
    site.serve(1, 2)
    config.write_text(usual)
    sell(MISSED_BATCHES)
    # After an older snapshot the log would not reach back far enough, and node 3 would need a second one.
    behind = site.metric(1, "holdfast_raft_applied_index")
    sell(LAST_BATCHES)
    until("newer snapshots", has_newer_snapshots)
    site.launch(3, "--bootstrap")
    checks.that(site.processes[3].wait(PATIENCE_SECONDS) == 1, "a node without room for two states asks for a restart")
    site.serve(3)
    checks.that(site.buy(3).status == 201, "and then sells")


def check(site: Small, checks: Checks) -> None:
    site.serve(*site.nodes)
    site.run("sku", "create", SKU, "--stock", "1000000000", "--hold-ttl-ms", "1h")
    backup = [site.groups[0].program, "backup", *site.endpoints()]
    follower = site.start("follow", *backup, "--follow", "backups", "--every", "1s")
    orders = [order_of(f"payer-{at}") | {"idempotency_key": f"hold-{at}"} for at in range(HOLDS)]
    holds = [result["order"]["id"] for result in call(f"{site.url(1)}/v1/orders/batch", {"orders": orders})["results"]]
    with site.measured("filling"):
        sold = fill(site, checks)
    with site.measured("payments and a whole backup"):
        base = site.start("base", *backup, "--out", "base")
        results = call(f"{site.url(1)}/v1/orders/confirms", {"confirms": [{"id": hold} for hold in holds]})["results"]
        checks.that([result["order"]["status"] for result in results] == ["confirmed"] * HOLDS, f"{HOLDS} holds are paid")
        checks.that(site.ask("order", "cancel", holds[0])["status"] == "cancelled", "an order is cancelled")
        checks.that(base.wait(FILL_SECONDS) == 0, "the backup is complete")
    with site.measured("a kill and a restart"):
        site.kill_all()
        # A small node is full before its first snapshot is due.
        with (site.dir / "cluster.toml").open("a") as file:
            file.write("[raft]\nsnapshot_every_entries = 50\n")
        site.serve(*site.nodes)
        checks.that(site.sku()["confirmed"] >= sold + HOLDS - 1, "every acknowledged unit is still sold")
    # A restart frees what the allocator had kept. Fill that too, so that only the remedy can make room.
    with site.measured("filling again, and a snapshot"):
        more = Sellers(has_metadata=False)
        more.numbers = count(10_000_000)
        with more.rush(site, site.nodes):
            until("a refusal", site.refuses)
        until("a snapshot at each node", lambda: all(any(site.dir.glob(f"node-{node}/snapshots/*.snap")) for node in site.nodes))
    for group in site.groups:
        group.limit(2 * site.mib)
    until("the end of the alarms", lambda: "memory" not in json.dumps(site.ask("status")["alarms"]))
    checks.that(all(site.buy(node).status == 201 for node in site.nodes), "with a higher limit every node sells, without a restart")
    if len(site.groups) > 1:
        fall_behind(site, checks)
    checks.that(follower.poll() is None and not any(group.kills() for group in site.groups), "the kernel killed nothing")


def main() -> None:
    layouts = {"one": (1, 1), "three": (3, 3), "shared": (3, 1)}
    parser = arguments(__doc__)
    parser.add_argument("--mib", type=int, nargs="+", default=[512, 1024], help="the limit of each control group")
    parser.add_argument(
        "--nodes", choices=layouts, nargs="+", default=list(layouts), help="one, three in a group each, or three in one group"
    )
    args, checks = parser.parse_args(), Checks()
    for layout in args.nodes:
        for mib in args.mib:
            print(f"{layout}, {mib} MiB", flush=True)
            nodes, groups = layouts[layout]
            with Small(args.holdfast, args.base_port, nodes, groups, mib) as site:
                check(site, checks)
    checks.end()


if __name__ == "__main__":
    main()
