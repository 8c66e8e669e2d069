"""Volumes and a continuous backup during the rolling upgrade of upgrade.py."""

import secrets
import subprocess
from pathlib import Path
from typing import Any

from harness import NODES, PATIENCE_SECONDS, SKU, Checks, Cluster, call, order_of, until


class History:
    def __init__(self, cluster: Cluster, checks: Checks) -> None:
        self.cluster, self.checks = cluster, checks
        self.backup: subprocess.Popen[bytes] | None = None
        self.sealed: list[str] = []

    def files(self, node: int, kind: str) -> set[Path]:
        return set(self.cluster.dir.glob(f"node-{node}/orders/*.{kind}"))

    def ask(self, node: int, path: str, body: object = None) -> Any:
        return call(self.cluster.url(node, "admin") + path, body, credential=self.cluster.operator_key)

    def seal(self, what: str) -> None:
        """Makes each node write a volume. The scrub after an erasure does that long before a database is full, even if it finds nothing."""
        before = {node: self.files(node, "volume") for node in NODES}
        self.sealed.append(self.ask(self.cluster.leader(), "/v1/orders", order_of("sealed") | {"confirm": True})["id"])
        self.cluster.run("buyer", "erase", secrets.token_hex(8), "--apply")
        until("a new volume on each node", lambda: all(self.files(node, "volume") - before[node] for node in NODES))
        statuses = {self.ask(node, f"/v1/orders/{order}")["status"] for node in NODES for order in self.sealed}
        self.checks.that(statuses == {"confirmed"}, f"{what}: each node has sealed a volume, and has the orders from before it")

    def follow(self, program: Path) -> None:
        """Lets this program continue the backup."""
        self.stop_backup()
        environment = map("=".join, self.cluster.environment().items())
        self.backup = self.cluster.start("backup", "env", "-i", *environment, program, "backup", "--follow", "kept", "--every=1s")
        until("the first base", lambda: any(self.cluster.dir.glob("kept/base-*")))

    def stop_backup(self) -> None:
        if self.backup:
            self.backup.terminate()
            self.backup.wait(PATIENCE_SECONDS)

    def check_backup(self, program: Path, level: int) -> None:
        """This program can restore all that the cluster has now, from the first base on."""
        self.cluster.program = program
        index = self.ask(self.cluster.leader(), f"/v1/skus/{SKU}/audit")["index"]
        # A backup leaves idle entries for later, but not this one.
        self.cluster.run("sku", "open", SKU)
        until("the backup", lambda: any(int(log.name.split("-")[2]) >= index for log in self.cluster.dir.glob("kept/**/log-*[0-9]")))
        found, bases = self.cluster.ask("restore", "kept", "--check"), len(list(self.cluster.dir.glob("kept/base-*")))
        told = f"the backup has {bases} base, and reaches index {found['index']} of {index}, at level {found['level']}"
        self.checks.that(bases == 1 and found["index"] >= index and found["level"] == level, told)

    def restore(self) -> None:
        """Replaces the cluster by one that is made from the backup."""
        self.stop_backup()
        self.cluster.restore(self.cluster.dir / "kept")
        self.cluster.run("catch-up", "end")
