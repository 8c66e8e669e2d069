"""Plants each fault in real nodes. `holdfast doctor` must find it and no other, and find nothing after the fix that it names."""

import argparse
import json
import re
import shlex
import shutil
import ssl
import subprocess
import time
from pathlib import Path
from typing import Any

from harness import HOST, NODES, PATIENCE_SECONDS, SKU, Checks, Cluster, arguments, until
from slowness import Slowness, slow_cluster

SECURE = """
[tls]
certificate = "cert.pem"
key = "key.pem"
only = true
[access]
secret_file = "access.secret"
"""
# What a cluster of `Cluster.open` lacks.
CARELESS = "access traffic backup tokens"


class Doctor:
    def __init__(self, checks: Checks, cluster: Cluster, program: Path) -> None:
        self.checks, self.cluster, self.program = checks, cluster, program
        self.findings: dict[str, Any] = {}
        self.key = ""

    def run(self, *words: str, key: str = "") -> subprocess.CompletedProcess[str]:
        env = self.cluster.environment() | ({"HOLDFAST_CA": "cluster/ca.pem"} if self.cluster.tls else {})
        env |= {"HOLDFAST_KEY": key} if key else {}
        return subprocess.run([self.program, *words], cwd=self.cluster.dir, env=env, capture_output=True, text=True, check=False)

    def types(self, line: str) -> str:
        done = self.run(*shlex.split(line))
        assert done.returncode == 0, f"{line}: {done.stderr}"
        return done.stdout.strip()

    def finds(self, what: str, faults: str, unchecked: str = "", orders: int = 1000) -> None:
        """Waits until exactly these checks have these verdicts."""
        wanted = dict.fromkeys(unchecked.split(), "unchecked") | dict.fromkeys(faults.split(), "fault")
        deadline = time.monotonic() + PATIENCE_SECONDS
        while True:
            done = self.run("doctor", "--json", f"--orders={orders}", key=self.key)
            failed = [check for check in json.loads(done.stdout or '{"checks":[]}')["checks"] if check["verdict"] != "ok"]
            holds = {check["check"]: check["verdict"] for check in failed} == wanted and done.returncode == bool(wanted)
            if holds or time.monotonic() > deadline:
                break
            time.sleep(0.5)
        self.findings = {check["check"]: check["findings"] for check in failed}
        self.checks.that(holds, f"{what}: {faults or 'no fault'}" + ("" if holds else f", but got {self.findings} {done.stderr}"))

    def blames(self, check: str, nodes: str) -> None:
        problems = [finding["problem"] for finding in self.findings.get(check, []) if finding["verdict"] == "fault"]
        self.checks.that(bool(problems) and all(nodes in problem for problem in problems), f"  {problems}")

    def command(self, check: str) -> str:
        """The first command of the program that the fix of this check names."""
        return str(re.findall(r"`holdfast ([^`]*)`", self.findings[check][0]["fix"])[0])

    def obey(self, *checks: str) -> None:
        for check in checks:
            self.types(self.command(check))


def restart(cluster: Cluster, *nodes: int, flag: str = "") -> None:
    """Starts or restarts these nodes with a further flag of `serve`."""
    program, script = cluster.program, cluster.dir / f"with{flag}"
    script.write_text(f'#!/bin/sh\nexec {shlex.quote(str(program))} "$@" {flag}\n')
    script.chmod(0o755)
    cluster.program = script
    cluster.serve(*nodes)
    cluster.program = program


def from_careless_to_sound(doctor: Doctor) -> None:
    cluster = doctor.cluster
    cluster.run("init", HOST, "--days", 29)
    cluster.run("access", "init")
    cluster.configure('[access]\nsecret_file = "access.secret"')
    cluster.serve(*NODES)
    doctor.types(f"sku create {SKU} --stock 1000 --hold-ttl-ms 0")
    doctor.finds("a cluster that nobody has secured", CARELESS)
    cluster.become_operator()
    doctor.obey("access", "tokens")
    # It can change nothing.
    doctor.key = doctor.types("key create board --role viewer")
    doctor.finds("with keys and a limit", "traffic backup tokens")
    doctor.obey("backup", "tokens")
    for file in ("cert.pem", "key.pem"):
        shutil.copy(cluster.dir / "cluster/node-1" / file, cluster.dir)
    cluster.tls = ssl.create_default_context(cafile=cluster.dir / "cluster/ca.pem")
    for settings, faults in ((SECURE.replace("only = true", ""), "traffic certificates"), (SECURE, "certificates")):
        cluster.configure(settings)
        cluster.serve(*NODES)
        doctor.finds(f"a certificate of 29 days, {'only TLS' if settings == SECURE else 'beside plain HTTP'}", faults)
    doctor.obey("certificates")
    shutil.copy(cluster.dir / "cluster/node-1/cert.pem", cluster.dir)
    doctor.finds("a sound cluster", "")


def faults_of_nodes(doctor: Doctor) -> None:
    cluster = doctor.cluster
    # A backup counts for five minutes.
    doctor.types("backup --out before-faults")
    cluster.kill(2)
    until("a leader", lambda: json.loads(doctor.types("status --json"))["cluster"]["leader"] in (1, 3))
    doctor.finds("a node is down", "nodes voters", "access traffic certificates clocks sync round-trips memory disk level settings")
    doctor.blames("nodes", "node 2")
    restart(cluster, 2, flag="--clock-offset-ms=5000")
    doctor.finds("a clock is 5 s ahead", "clocks")
    doctor.blames("clocks", "node 2")
    cluster.serve(2)
    doctor.types("member demote 3 --no-spare")
    doctor.finds("two voters", "voters")
    doctor.obey("voters")
    doctor.types("member drain 3")
    doctor.finds("a voter is drained", "nodes")
    doctor.obey("nodes")
    (cluster.dir / "key.pem").write_text("half a key")
    doctor.finds("a damaged key", "certificates")
    shutil.copy(cluster.dir / "cluster/node-1/key.pem", cluster.dir)
    (cluster.dir / "other.secret").write_text("0123456789abcdef" * 4)
    cluster.configure(f'other_secret_file = "other.secret"\n{SECURE}[orders]\nmax_orders = 7000000')
    cluster.serve(3)
    doctor.finds("a second secret, and a setting that does not count", "traffic settings")
    doctor.blames("settings", "node 3")
    cluster.configure(SECURE)
    cluster.serve(3)
    doctor.finds("all is mended", "")


def too_little_room(doctor: Doctor) -> None:
    doctor.types("backup --out after-faults")
    doctor.finds("a million million orders", "cap memory disk", orders=10**12)
    doctor.types("settings set max_orders=1000 max_orders_per_buyer=10")
    doctor.finds("one order more than the cap", "cap", orders=1001)
    doctor.obey("cap")
    doctor.finds("a higher cap", "", orders=1001)


def an_erased_buyer(doctor: Doctor) -> None:
    cluster = doctor.cluster
    for line in ("sku create mug --stock 0 --per-buyer-limit 1", "line set mug", "line join mug --buyer zoe", "buyer erase zoe --apply"):
        doctor.types(line)
    doctor.finds("a buyer is erased", "scrub")
    doctor.checks.that("unscrubbed:  node 1 (" in doctor.types("status"), "  status names the nodes")
    cluster.serve(*NODES)
    until("the scrubs", lambda: "unscrubbed" not in doctor.types("status"))
    doctor.finds("all nodes are scrubbed", "")


def no_secret(doctor: Doctor) -> None:
    doctor.cluster.configure("")
    file = doctor.cluster.dir / "cluster.toml"
    file.write_text(re.sub("secret = .*", "", file.read_text()))
    doctor.cluster.open()
    doctor.finds("no cluster secret", CARELESS)
    is_named = any("no cluster secret" in finding["problem"] for finding in doctor.findings["traffic"])
    doctor.checks.that(is_named and "peers:       plain\n" in doctor.types("status"), "  doctor and status say that the peers are plain")


def slow_nodes(checks: Checks, args: argparse.Namespace) -> None:
    for slowness, fault in ((Slowness(0, 80), "sync"), (Slowness(80, 0), "round-trips")):
        with slow_cluster(args, slowness) as cluster:
            Doctor(checks, cluster, args.holdfast).finds(str(slowness), f"{CARELESS} {fault}")


def main() -> None:
    args, checks = arguments(__doc__).parse_args(), Checks()
    for steps in ([from_careless_to_sound, faults_of_nodes, too_little_room, an_erased_buyer], [no_secret]):
        with Cluster(args.holdfast, args.base_port) as cluster:
            doctor = Doctor(checks, cluster, args.holdfast)
            for step in steps:
                step(doctor)
    slow_nodes(checks, args)
    checks.end()


if __name__ == "__main__":
    main()
