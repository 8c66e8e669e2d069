#!/usr/bin/env python3
"""A real Prometheus watches a cluster with two backups, restic and a webhook sender. Only the times are shortened.

Each fault must raise its own alert and no other of these, and the alert must end after the remedy that its section of the manual names.
The program must be able to plant bugs, as `holdfast-under-test` is. Needs prometheus and restic.
"""

import os
import re
import resource
import signal
import subprocess
import threading
import time
from collections.abc import Callable

from harness import Checks, Cluster, arguments, http, run, running, until
from monitoring import firing, start_prometheus
from receiver import receive

WATCHED = {"BackupBaseOld", "BackupDamaged", "BackupFollowerBehind", "OffsiteBehind", "WebhookBehind", "NodesDiffer", "BackupBehind"}
WITHIN = "--within=15s"


class Scene:
    def __init__(self, cluster: Cluster, checks: Checks) -> None:
        self.cluster, self.checks = cluster, checks
        self.shop_key = cluster.ask_for_keys()
        self.keys = {role: cluster.run("key", "create", role, "--role", role) for role in ("backup", "viewer")}
        self.copies = threading.Event()

    def start(self, name: str, role: str, *words: object) -> subprocess.Popen[bytes]:
        """A write beyond a limit on the size of files then fails, and does not end the process."""
        shell = ["sh", "-c", "trap '' XFSZ; exec \"$@\"", "sh", "env", f"HOLDFAST_KEY={self.keys[role]}"]
        return self.cluster.start(name, *shell, self.cluster.program, *words, self.cluster.endpoints()[1])

    def follow(self, name: str, base_every: str) -> subprocess.Popen[bytes]:
        return self.start(name, "backup", "backup", "--follow", name, "--name", name, "--every=2s", "--base-every", base_every)

    def send(self, url: str) -> subprocess.Popen[bytes]:
        options = [f"--url={url}", "--secret-file=webhook.secret", "--cursor=cursor", "--from=0", "--retry-after=1s"]
        return self.start("webhook", "viewer", "webhook", *options, WITHIN)

    def copy(self) -> None:
        """As the unit does, but without its pause."""
        restic = {"RESTIC_REPOSITORY": str(self.cluster.dir / "far"), "RESTIC_PASSWORD": "secret", "RESTIC_CACHE_DIR": str(self.cluster.dir / "cache")}
        env = os.environ | self.cluster.environment() | restic | {"HOLDFAST_KEY": self.keys["backup"]}
        run("restic", "init", env=env)
        command = [str(self.cluster.program), "monitor", "offsite", WITHIN, "--", "restic", "backup", "--quiet", "--exclude=holdfast-unfinished-*", "."]
        while not self.copies.wait(2):
            subprocess.run(command, cwd=self.cluster.dir / "two", env=env, capture_output=True, check=False)

    def alerts(self) -> set[str]:
        return {name.removeprefix("Holdfast") for name in firing(self.cluster)} & WATCHED

    def shows(self, alert: str, what: str, fault: Callable[[], object], remedy: Callable[[], object]) -> None:
        until("no alert", lambda: not self.alerts())
        began = time.monotonic()
        fault()
        until(alert, lambda: alert in self.alerts())
        raised, alerts = time.monotonic() - began, self.alerts()
        doctor = subprocess.run([self.cluster.program, "doctor"], env=self.cluster.environment(), capture_output=True, text=True, check=False).stdout
        remedy()
        until(f"the end of {alert}", lambda: not self.alerts())
        check = what.split(": ")[0]
        self.checks.that(alerts == {alert} and f"FAULT {check}: " in doctor, f"{what} raises {sorted(alerts)} after {raised:.0f} s, until its remedy")

    def buy(self, orders: int) -> None:
        for _ in range(orders):
            assert self.cluster.buy(1, self.shop_key).status == 201


def backups(scene: Scene) -> None:
    folder = scene.cluster.dir
    one, _ = scene.follow("one", "5s"), scene.follow("two", "1h")
    until("both bases", lambda: len({base.parent for base in folder.glob("*/base-*")}) == 2)
    copying = threading.Thread(target=scene.copy)
    copying.start()
    scene.cluster.callback(copying.join)
    scene.cluster.callback(scene.copies.set)

    def limit(size: int) -> None:
        resource.prlimit(one.pid, resource.RLIMIT_FSIZE, (size, resource.RLIM_INFINITY))

    scene.shows("BackupBaseOld", "bases: a base that fails", lambda: limit(40_000), lambda: limit(resource.RLIM_INFINITY))
    # With such frequent bases, a dead follower would owe one as soon as it owes log files.
    one.terminate()
    one.wait()
    one = scene.follow("one", "1h")

    def empty() -> None:
        for _ in range(2):
            scene.buy(1)
            time.sleep(5)
        sorted(folder.glob("two/logs/*/*/log-*"))[-2].write_bytes(b"")

    scene.shows("BackupDamaged", "backup-files: an emptied log file", empty, lambda: next(folder.glob("two/*.damaged")).unlink())
    scene.shows("BackupFollowerBehind", "backup: a dead follower of two", one.kill, lambda: scene.follow("one", "1h"))
    far, away = folder / "far", folder / "away"
    scene.shows("OffsiteBehind", "offsite: a restic that fails", lambda: far.rename(away), lambda: away.rename(far))
    scene.copies.set()
    copying.join()
    scene.cluster.run("monitor", "remove", *(monitor["name"] for monitor in scene.cluster.ask("monitor", "list") if monitor["kind"] == "offsite"))


def webhooks(scene: Scene) -> None:
    statuses = [204]
    url = receive(scene.cluster, lambda *_: statuses[-1])
    (scene.cluster.dir / "webhook.secret").write_text("whsec_" + "QUJD" * 10)
    sender = scene.send(url)
    until("its report", lambda: any(monitor["kind"] == "webhook" for monitor in scene.cluster.ask("monitor", "list")))

    def answer(status: int) -> None:
        statuses.append(status)
        scene.buy(1)

    scene.shows("WebhookBehind", "webhooks: a receiver that refuses", lambda: answer(500), lambda: answer(204))
    scene.shows("WebhookBehind", "webhooks: a dead sender", lambda: sender.send_signal(signal.SIGKILL), lambda: scene.send(url))


def nodes(scene: Scene) -> None:
    cluster, rare = scene.cluster, {"buyer": "ann", "lines": [{"sku": "rare", "quantity": 1}]}
    cluster.run("sku", "create", "rare", "--stock=90", "--per-buyer-limit=1")
    cluster.node_environment = {"HOLDFAST_PLANT": "LimitTooStrict"}
    cluster.serve(3)
    cluster.node_environment = {}

    def differ() -> None:
        http("POST", f"{cluster.url(1)}/v1/orders", rare, scene.shop_key, "rare")
        assert cluster.processes[3].wait(30) == 3

    def replace() -> None:
        config = cluster.dir / "cluster.toml"
        config.write_text(config.read_text().replace("id = 3", "id = 4"))
        cluster.start("node-4", cluster.program, "serve", "--config", config, "--node=4", "--join", "--replace=3")

    scene.shows("NodesDiffer", "nodes: a node that differs", differ, replace)


def main() -> None:
    args, checks = arguments(__doc__).parse_args(), Checks()
    with running(args.holdfast, args.base_port, access_secret=True) as cluster:
        # So that a base is larger than any log file.
        cluster.run("bench", "purchase", "--joined", "--seconds=2")
        scene = Scene(cluster, checks)

        def shorten(text: str) -> str:
            key = f"    authorization: {{ credentials: {scene.keys['viewer']} }}\n"
            return re.sub(r"for: \w+", "for: 5s", text).replace("    metrics_path:", f"{key}    metrics_path:")

        start_prometheus(cluster, shorten)
        for faults in (backups, webhooks, nodes):
            faults(scene)
    checks.end()


if __name__ == "__main__":
    main()
