"""One node gets passing and lasting read errors, and a flipped bit, in each kind of file. The script then does what the program prints.

Every acknowledged order must be readable afterwards. The oldest are in a volume and in the backup's base, later ones in a journal and in its
log files, and the last few only on the disk. Read errors that pass must need no backup. Needs a C compiler.
"""

import json
import re
import shutil
import subprocess
import time
from contextlib import suppress
from itertools import count
from pathlib import Path
from typing import NamedTuple

from harness import HOST, PATIENCE_SECONDS, SKU, TOP, Checks, Cluster, arguments, call, http, order_of, run, until

ENTRIES = 60
SETTINGS = "[raft]\nsnapshot_every_entries = 25\nlog_keep_entries = 5\n[orders]\nrequest_ttl_ms = 10000\n"
PASSES_AFTER_SECONDS = 2
LAST_BUYER = "the-last-buyer"


class Target(NamedTuple):
    name: str
    pattern: str
    image: str = "stopped"
    # The damaged byte: a share of the file's content, a distance from its end, or the place of a text.
    where: float | int | bytes = 0.3


TARGETS = [
    Target("volume", "orders/*.volume"),
    Target("table of a volume", "orders/*.volume", where=90),
    Target("journal", "orders/*.journal", where=b"newer-20-0"),
    Target("journal after a kill", "orders/*.journal", "killed", b"newer-20-0"),
    Target("end of a journal, which the backup lacks", "orders/*.journal", "killed", LAST_BUYER.encode()),
    Target("database", "orders/*/db"),
    Target("catalog", "orders/catalog"),
    Target("snapshot", "snapshots/*.snap"),
    Target("old entry", "log/*.segment", "killed", b"newer-0-0"),
    Target("last entry", "log/*.segment", where=LAST_BUYER.encode()),
    *(Target(name, name) for name in ("identity", "starts", "members", "log.made", "log/seen")),
]


class Shop(Cluster):
    def __init__(self, program: Path, base_port: int) -> None:
        super().__init__(program, base_port)
        self.node, self.bad_link, self.keys = self.dir / "node-1", self.dir / "bad", count()
        self.buyers: set[str] = set()
        self.steps: list[str] = []
        (self.dir / "cluster.toml").write_text(f'[cluster]\nsecret = "{self.secret}"\n{SETTINGS}{self.entry(1, HOST)}')
        run("cc", "-shared", "-fPIC", "-o", self.dir / "read_errors.so", TOP / "tests/faults/read_errors.c", "-ldl")

    def urls(self, listener: str) -> str:
        return self.url(1, listener)

    def environment(self) -> dict[str, str]:
        return super().environment() | self.node_environment

    def sell(self, buyers: list[str]) -> None:
        orders = [order_of(buyer) | {"idempotency_key": buyer, "confirm": True} for buyer in buyers]
        until("a sale", lambda: json.dumps(call(f"{self.url(1)}/v1/orders/batch", {"orders": orders})).count('"confirmed"') == len(buyers))

    def sell_many(self, name: str, entries: int, each: int) -> None:
        for entry in range(entries):
            buyers = [f"{name}-{entry}-{at}" for at in range(each)]
            self.sell(buyers)
            self.buyers.update(buyers)

    def prepare(self, orders: int) -> None:
        """Writes the folder `backups`, and two images of the data directory."""
        each = max(1, orders // (2 * ENTRIES))
        self.serve(1)
        self.run("sku", "create", SKU, "--stock", 10**9)
        self.sell_many("older", ENTRIES, each)
        until("a snapshot", lambda: any(self.node.glob("snapshots/*.snap")))
        self.kill(1)
        self.serve(1)
        until("a volume", lambda: any(self.node.glob("orders/*.volume")) and len(list(self.node.glob("orders/*.journal"))) == 1)
        backup = self.start("backup", self.program, "backup", "--follow", "backups", "--every", "1s", *self.endpoints())
        until("a base", lambda: any(self.dir.glob("backups/base-*")))
        self.sell_many("newer", ENTRIES, each)
        index = self.buy(1).body["index"]
        until("the log files", lambda: any(int(log.name.split("-")[-1]) >= index for log in self.dir.glob("backups/**/log-*")))
        backup.terminate()
        backup.wait()
        self.sell_many(LAST_BUYER, 1, 3)
        self.processes[1].communicate(timeout=PATIENCE_SECONDS)
        shutil.copytree(self.node, self.dir / "stopped")
        self.serve(1)
        self.kill(1)
        shutil.copytree(self.node, self.dir / "killed")

    def find(self, target: Target) -> tuple[Path, int]:
        files = sorted(self.node.glob(target.pattern), key=lambda file: (len(file.name), file.name), reverse=True)
        if isinstance(text := target.where, bytes):
            # A long log has lost that text with its oldest segment.
            return next(((file, at) for file in files if (at := file.read_bytes().rfind(text)) > 0), (files[-1], 5000))
        length = len(files[0].read_bytes().rstrip(b"\0"))
        return files[0], length - text if isinstance(text, int) else int(length * text)

    def starts(self) -> bool:
        with suppress(RuntimeError):
            self.serve(1)
        return self.processes[1].poll() is None

    def listed(self) -> set[str]:
        """Fails unless the node lists all its history."""
        buyers: set[str] = set()
        cursor = ""
        while True:
            page = call(f"{self.url(1, 'admin')}/v1/orders?limit=1000{cursor}")
            buyers.update(order["buyer"] for order in page["orders"] if order["status"] == "confirmed")
            if not page.get("next"):
                return buyers
            cursor = f"&cursor={page['next']}"

    def spoil(self, target: Target, fault: str) -> None:
        self.kill(1)
        self.bad_link.unlink(missing_ok=True)
        shutil.rmtree(self.node)
        shutil.copytree(self.dir / target.image, self.node)
        (file, byte), self.steps = self.find(target), []
        self.node_environment = {"LD_PRELOAD": f"{self.dir}/read_errors.so", "BAD_FILE": str(self.bad_link)}
        if fault == "a flipped bit":
            content = bytearray(file.read_bytes())
            content[byte] ^= 4
            file.write_bytes(content)
        elif fault == "lasting read errors":
            self.node_environment["BAD_BYTE"] = str(byte)
        elif fault == "passing read errors while it runs":
            self.serve(1)
        if fault != "a flipped bit":
            self.bad_link.hardlink_to(file)
        if (self.processes[1].poll() is None or self.starts()) and "passing" in fault:
            with suppress(OSError):
                self.listed()
            time.sleep(PASSES_AFTER_SECONDS)
        if "passing" in fault:
            self.bad_link.unlink()

    def start_anew(self) -> None:
        """The manual's section "No node can start"."""
        out = f"saved-{next(self.keys)}"
        backup = ("backup", "--data", self.node, "--may-lack-orders", "--out", out)
        try:
            saved = self.ask(*backup)
        except RuntimeError as refusal:
            if not (advice := re.search(r"Add --before (\d+)", str(refusal))):
                raise
            saved = self.ask(*backup, "--before", advice[1])
        folder = self.ask("restore", "--check", "backups")
        rest = saved.get("left_out") or {}
        best = out if rest.get("later") or saved["index"] >= folder["index"] else "backups"
        self.node.rename(self.dir / f"{out}.node")
        self.run("restore", best, "--out", ".")
        self.serve(1)
        self.steps.append("restore of the disk" if best == out else "restore of the folder")
        if rest:
            self.steps[-1] += f" (the disk lacks entries {rest['from']} to {rest['through']})"
        if rest.get("later"):
            self.run("catch-up", "run", rest["later"], "--apply")
            self.steps.append("catch-up run")
        self.run("catch-up", "end")

    def fill(self) -> None:
        def attempt(folder: Path) -> subprocess.CompletedProcess[str]:
            command = [str(self.program), "history", "fill", str(folder)]
            return subprocess.run(command, env=self.environment(), capture_output=True, text=True, check=False)

        self.steps.append("history fill")
        if (first := attempt(self.dir / "backups")).returncode:
            assert "backup --follow" in first.stderr, first.stderr
            # Later cases need the folder as it was.
            folder = shutil.copytree(self.dir / "backups", self.dir / f"backups-{next(self.keys)}")
            backup = self.start("backup", self.program, "backup", "--follow", folder, "--every", "1s", *self.endpoints())
            until("the newest entries", lambda: not attempt(folder).returncode, lambda _: time.sleep(0.5))
            backup.terminate()
            backup.wait()
            self.steps += ["backup --follow", "history fill"]

    def follow_advice(self, may_use_backup: bool) -> bool:
        """Takes the step that the program names. Returns whether it names none, and lists its history."""
        if self.processes[1].poll() is not None:
            if "restart" not in self.steps and self.starts():
                self.steps.append("restart")
            else:
                assert may_use_backup and "#no-node-can-start" in self.log("node-1").splitlines()[-1], "the node names no way out"
                self.start_anew()
        status = subprocess.run([self.program, "status"], env=self.environment(), capture_output=True, text=True, check=False).stdout
        if aside := re.search(r"set (\S+) .*aside.*you can delete that", status):
            run("rm", "-r", self.node / aside[1])
            self.steps.append("delete")
        elif "history fill" in status and may_use_backup:
            self.sell([f"meanwhile-{next(self.keys)}"])
            self.fill()
        return bool(self.listed()) and "damage" not in status and "history of orders" not in status

    def lost(self, target: Target, fault: str) -> int:
        self.spoil(target, fault)
        if (target.name, fault) == ("volume", "a flipped bit"):
            until("the gap", lambda: http("GET", f"{self.url(1, 'admin')}/v1/orders?status=expired") and self.ask("history", "show")["lost"])
            until("the list of a new buyer", lambda: call(f"{self.url(1)}/v1/orders?buyer=new&status=held"))
        until("the end of the alarms", lambda: self.follow_advice("passing" not in fault), lambda _: time.sleep(0.5))
        self.sell(["afterwards"])
        return len(self.buyers - self.listed())


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("--orders", type=int, default=12_000, help="at least 1,200")
    parser.add_argument("--only", default="", help="a pattern for the kinds of files")
    args, checks = parser.parse_args(), Checks()
    with Shop(args.holdfast, args.base_port) as shop:
        shop.prepare(args.orders)
        for target in (target for target in TARGETS if re.search(args.only, target.name)):
            # A running node reads no other files.
            running = ["passing read errors while it runs"] if target.name in ("volume", "journal", "database") else []
            for fault in [*running, "passing read errors at a start", "lasting read errors", "a flipped bit"]:
                lost = shop.lost(target, fault)
                checks.that(not lost, f"{target.name}, {fault}: {lost} of {len(shop.buyers)} lost; steps: {', '.join(shop.steps) or 'none'}")
    checks.end()


if __name__ == "__main__":
    main()
