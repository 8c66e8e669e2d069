#!/usr/bin/env python3
"""A continuous backup runs through kills, changes of members, and a return of all disks to images.

Random times from the spans that `restore --check` lists must each restore exactly the orders up to that time.
"""

import itertools
import json
import random
import shutil
import signal
import threading
import time
from contextlib import suppress
from datetime import UTC, datetime
from http.client import HTTPException
from pathlib import Path

from harness import NODES, SKU, Checks, Cluster, arguments, http, order_of, running, until

# Frequent snapshots, so that nodes purge their logs and forget digests.
SETTINGS = "[raft]\nsnapshot_every_entries = 1500\nlog_keep_entries = 100"
BUYERS = 4


def millis(text: str) -> int:
    return round(datetime.fromisoformat(text).timestamp() * 1000)


class Buyers:
    """While it is entered, buyers place orders, and repeat each until a node acknowledges it. `placed` gets the time of each id."""

    names = itertools.count()

    def __init__(self, cluster: Cluster, placed: dict[str, int]) -> None:
        self.cluster, self.placed, self.done = cluster, placed, threading.Event()
        self.threads = [threading.Thread(target=self.buy, daemon=True) for _ in range(BUYERS)]

    def __enter__(self) -> None:
        for thread in self.threads:
            thread.start()

    def __exit__(self, failure: object, *_: object) -> None:
        self.done.set()
        for thread in self.threads:
            thread.join(0 if failure else None)

    def buy(self) -> None:
        while not self.done.is_set():
            name = f"buyer-{next(self.names)}"
            for node in itertools.cycle(random.sample(NODES, len(NODES))):
                with suppress(OSError, HTTPException):
                    answer = http("POST", f"{self.cluster.url(node)}/v1/orders", order_of(name) | {"confirm": True}, key=name)
                    if answer.status == 201:
                        self.placed[answer.body["id"]] = millis(answer.body["created_at"])
                        break
                time.sleep(0.05)


class Backup:
    def __init__(self, cluster: Cluster) -> None:
        self.cluster, self.folder = cluster, cluster.dir / "kept"
        self.start()

    def start(self) -> None:
        options = ["--every=1s", "--base-every=10s", self.cluster.endpoints()[1]]
        self.process = self.cluster.start("backup", self.cluster.program, "backup", "--follow", self.folder, *options)

    def catch_up(self, placed: dict[str, int]) -> None:
        def has_all() -> bool:
            with suppress(RuntimeError):
                return millis(self.cluster.ask("restore", "--check", self.folder)["as_of"]) >= max(placed.values())
            return False

        until("the backup to catch up", has_all)


def hurt(cluster: Cluster, backup: Backup, pause: float) -> None:
    """Kills a follower, the leader, the backup, and everything at once."""
    leader = cluster.leader()
    for nodes, with_backup in (([leader % 3 + 1], False), ([leader], False), ([], True), (list(NODES), True)):
        time.sleep(pause)
        for node in nodes:
            cluster.kill(node)
        if with_backup:
            backup.process.kill()
        time.sleep(pause)
        cluster.serve(*nodes)
        if with_backup:
            backup.start()
    time.sleep(pause)


def change_members(cluster: Cluster) -> None:
    config = (cluster.dir / "cluster.toml").read_text()
    cluster.join(4)
    until("node 4", lambda: cluster.is_ready(4))
    cluster.run("member", "promote", 4)
    cluster.run("member", "remove", 4)
    (cluster.dir / "cluster.toml").write_text(config)


def take_images(cluster: Cluster) -> None:
    for node in NODES:
        cluster.processes[node].send_signal(signal.SIGSTOP)
    for node in NODES:
        shutil.copytree(cluster.dir / f"node-{node}", cluster.dir / f"image-{node}")
    for node in NODES:
        cluster.processes[node].send_signal(signal.SIGCONT)


def put_images_back(cluster: Cluster) -> None:
    cluster.kill_all()
    for node in NODES:
        shutil.rmtree(cluster.dir / f"node-{node}")
        (cluster.dir / f"image-{node}").rename(cluster.dir / f"node-{node}")
    cluster.serve(*NODES)


def restored_ids(program: Path, base_port: int, folder: Path, at: int) -> set[str]:
    with Cluster(program, base_port) as single:
        (single.dir / "cluster.toml").write_text(single.entry(1, "127.0.0.1"))
        single.run("restore", folder, "--out=.", "--until", datetime.fromtimestamp(at / 1000, UTC).isoformat(timespec="milliseconds"))
        single.serve(1)
        return {json.loads(row)["id"] for row in single.run("order", "export", "--sku", SKU, "--json").splitlines()}


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("--times", type=int, default=20, help="times to restore")
    parser.add_argument("--pause", type=float, default=2, help="seconds between two faults")
    args = parser.parse_args()
    with running(args.holdfast, args.base_port, SETTINGS) as cluster:
        backup, old = Backup(cluster), dict[str, int]()
        with Buyers(cluster, old):
            hurt(cluster, backup, args.pause)
            change_members(cluster)
        take_images(cluster)
        new = dict(old)
        with Buyers(cluster, old):
            time.sleep(2 * args.pause)
        backup.catch_up(old)
        put_images_back(cluster)
        with Buyers(cluster, new):
            hurt(cluster, backup, args.pause)
        backup.catch_up(new)
        backup.process.terminate()
        backup.process.wait()
        checks.that(not any("different states" in cluster.log(f"node-{node}") for node in NODES), "no node has raised a false alarm")
        cluster.kill_all()

        earlier = list(backup.folder.glob("history-until-*"))
        checks.that(len(earlier) == 1, f"the history before the images is set aside once: {[folder.name for folder in earlier]}")
        spans = []
        for folder, placed in ((earlier[0], old), (backup.folder, new)):
            listed = cluster.ask("restore", "--check", folder)["folder"]["spans"]
            spans += [(folder, placed, range(millis(span["from"]), millis(span["before"]))) for span in listed]
        print(f"{len(old)} and {len(new)} orders; spans of {', '.join(f'{len(times) / 1000:.1f}' for *_, times in spans)} s")
        for folder, placed, times in random.choices(spans, [len(times) for *_, times in spans], k=args.times):
            at = random.choice(times)
            found = restored_ids(args.holdfast, args.base_port + 50, folder, at)
            checks.that(found == {id for id, created in placed.items() if created <= at}, f"{folder.name} at {at}: exactly {len(found)} orders")
    checks.end()


if __name__ == "__main__":
    main()
