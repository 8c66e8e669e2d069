"""One node and its backup on one machine: a changed bit in memory, a shared disk that fills up and a jump of the clock cost no good copy.

Needs root, for a small file system.
"""

import os
import secrets
import shutil
import subprocess
import time
from contextlib import suppress
from pathlib import Path

from harness import HOST, PATIENCE_SECONDS, SKU, Checks, Cluster, arguments, isolate, run, until

MIB = 1 << 20
JUMP_SECONDS = 30 * 86_400
SNAPSHOT_ENTRIES = 20


class Shop(Cluster):
    def urls(self, listener: str) -> str:
        return self.url(1, listener)

    def open(self) -> None:
        settings = f"[raft]\nsnapshot_every_entries = {SNAPSHOT_ENTRIES}\n[orders]\nrequest_ttl_ms = 10000\n"
        (self.dir / "cluster.toml").write_text(f'[cluster]\nsecret = "{self.secret}"\n{settings}{self.entry(1, HOST)}')
        self.serve(1)
        self.run("sku", "create", SKU, "--stock", "100000")

    def follow(self, *options: str) -> subprocess.Popen[bytes]:
        return self.start("backup", self.program, "backup", "--follow=kept", "--every=1s", self.endpoints()[1], *options)

    def bases(self) -> set[Path]:
        return set(self.dir.glob("kept/base-*[0-9]"))

    def snapshots(self) -> set[Path]:
        return set(self.dir.glob("node-1/snapshots/*.snap"))

    def sells(self, orders: int = 1) -> bool:
        return all(self.buy(1).status == 201 for _ in range(orders))

    def says(self, *words: object) -> str:
        """The output of a command that may fail."""
        try:
            return self.run(*words)
        except RuntimeError as failure:
            return str(failure)

    def corrupt_a_title(self) -> str:
        """Changes one bit of a new title in the node's memory, and returns the right title."""
        title = secrets.token_hex(16)
        self.run("sku", "set", SKU, "--title", title)
        before = self.snapshots()
        until("two snapshots", lambda: self.sells() and len(self.snapshots() - before) >= 2)
        # After a restart, no buffer that will reach the disk has the title.
        self.serve(1)
        process = Path(f"/proc/{self.processes[1].pid}")
        ranges = [line.split()[0].split("-") for line in (process / "maps").read_text().splitlines() if " rw-p " in line]
        with (process / "mem").open("r+b", 0) as memory:
            for start in (start for first, end in ranges for start in range(int(first, 16), int(end, 16), MIB)):
                with suppress(OSError):
                    block, found = os.pread(memory.fileno(), MIB + len(title), start), -1
                    while (found := block.find(title.encode(), found + 1)) >= 0:
                        os.pwrite(memory.fileno(), bytes([block[found] ^ 1]), start + found)
        return title


def changed_bit(shop: Shop, checks: Checks) -> None:
    shop.open()
    title = shop.corrupt_a_title()
    with suppress(OSError):
        shop.sells(10 * SNAPSHOT_ENTRIES)
    code = shop.processes[1].wait(PATIENCE_SECONDS)
    checks.that(code == 3 and "state in memory is corrupted" in shop.log("node-1"), "the node stops")
    shop.run("verify", "--data", "node-1")
    shop.serve(1)
    checks.that(shop.sku()["title"] == title, "the restart rebuilds the state")
    until("the alarm", lambda: shop.sells() and "test the machine's memory" in shop.says("status"))

    title = shop.corrupt_a_title()
    # As if a restart had been tried in vain.
    (shop.dir / "node-1/snapshots/refused").touch()
    until("the second refusal", lambda: shop.sells() and "discarded again" in shop.log("node-1"))
    good = shop.snapshots()
    checks.that(shop.sells(3 * SNAPSHOT_ENTRIES) and shop.snapshots() == good, "then the node keeps selling, and keeps its snapshots")
    checks.that("its log grows" in shop.says("status"), "status has the alarm")
    held, process = shop.sku()["held"], shop.processes[1]
    shop.serve(1)
    checks.that((process.returncode, shop.sku()["title"], shop.sku()["held"]) == (0, title, held), "it stops, and starts with every order")


def shared_disk(shop: Shop, checks: Checks) -> None:
    run("mount", "-t", "tmpfs", "-o", "size=512m", "none", shop.dir)
    shop.callback(run, "umount", "--lazy", shop.dir)
    shop.open()
    shop.follow("--base-every=2s")
    until("two bases", lambda: shop.sells() and len(shop.bases()) >= 2)
    checks.that("a backup shares its disk" in shop.says("doctor", "--orders=250000"), "doctor budgets for the backup")
    checks.that("a backup shares its disk" not in shop.says("doctor", "--orders=1000"), "doctor accepts a disk with room for both")

    # Room for log files, but not for a base.
    reserve = int(shop.metric(1, "holdfast_disk_reserve_bytes"))
    run("fallocate", "--length", shutil.disk_usage(shop.dir).free - reserve - 40 * MIB, shop.dir / "ballast")
    until("the older bases to go", lambda: len(shop.bases()) == 1 and "a node needs the rest" in shop.log("backup"))
    until("the monitor", lambda: "no new base" in shop.says("doctor", "--orders=1"))
    bases, logs = shop.bases(), set(shop.dir.glob("kept/**/log-*"))
    checks.that(shop.sells(SNAPSHOT_ENTRIES), "the node keeps selling")
    until("a log file", lambda: set(shop.dir.glob("kept/**/log-*")) - logs)
    checks.that("a node needs the rest" in shop.says("backup", "--out=single"), "a single backup spares the reserve too")
    checks.that(shop.bases() == bases, "the last base stays")
    (shop.dir / "ballast").unlink()
    until("a new base", lambda: shop.bases() - bases)


def clock_jump(shop: Shop, checks: Checks) -> None:
    shop.open()
    backup = shop.follow("--base-every=5s")
    until("two bases", lambda: shop.sells() and len(shop.bases()) >= 2)
    backup.terminate()
    backup.wait(PATIENCE_SECONDS)
    bases, then = shop.bases(), time.time() - JUMP_SECONDS
    for base in bases:
        os.utime(base, (then, then))
    shop.node_options = [f"--clock-offset-ms={JUMP_SECONDS * 1000}"]
    shop.serve(1)
    backup = shop.follow()
    until("a base after the jump", lambda: shop.bases() - bases)
    logs = set(shop.dir.glob("kept/**/log-*"))
    until("five rounds", lambda: shop.sells() and len(set(shop.dir.glob("kept/**/log-*")) - logs) >= 5)
    checks.that(bases < shop.bases(), "a jump of 30 days deletes no base")
    backup.terminate()
    backup.wait(PATIENCE_SECONDS)
    shop.follow("--keep=2s")
    until("the oldest base to expire", lambda: not min(bases).exists())


def main() -> None:
    cases = {case.__name__: case for case in (changed_bit, shared_disk, clock_jump)}
    parser = arguments(__doc__)
    parser.add_argument("--only", nargs="+", choices=cases, default=list(cases))
    args, checks = parser.parse_args(), Checks()
    isolate()
    for name in args.only:
        with Shop(args.holdfast, args.base_port) as shop:
            cases[name](shop, checks)
    checks.end()


if __name__ == "__main__":
    main()
