"""Rolling upgrades from the previous release under load. No purchase fails, no order is lost, and the digests are equal.

  leader-first, leader-last   The level rises by itself, and only after the last node. Sales pause for at most a second.
  held     One node holds the upgrade back, while leaders are killed. All nodes return to the release, and are then upgraded for good.
           Volumes and a continuous backup are in use throughout, and at the end the backup is restored.
  behind   The old cluster is one level behind its release. The first new node has that level raised before it is ready.
  files    The new program uses the folders of the old `init`, and obeys the old `restore --supersede`.
"""

import argparse
import os
import shutil
import ssl
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from builds import MIXED_SECONDS, NEWEST, PREVIOUS, SETTINGS, Builds
from features import Features, outcome
from harness import NODES, PATIENCE_SECONDS, SKU, Checks, Cluster, Site, arguments, call, http, order_of, run, running, until
from load import check_digests, under_load
from upgrade_history import History

DIRECTORY_REFUSED = 4


@contextmanager
def old_cluster(args: argparse.Namespace, checks: Checks, *options: str) -> Iterator[Builds]:
    with Cluster(args.released, args.base_port) as cluster:
        cluster.run("access", "init")
        cluster.configure(SETTINGS)
        cluster.node_options = list(options)
        cluster.open()
        cluster.node_options = []
        yield Builds(cluster, args.holdfast, cluster.ask_for_keys(), checks)


def records_of_the_raise(cluster: Cluster) -> tuple[list[str], list[str]]:
    """The lines of the nodes' logs and of the audit log."""
    logged = [line for node in NODES for line in cluster.log(f"node-{node}").splitlines() if "the upgrade is finished" in line]
    return logged, [line for line in cluster.run("audit", "log", "--limit=5").splitlines() if f"level raise {NEWEST}" in line]


def level_rises(builds: Builds) -> None:
    until(f"level {NEWEST}", lambda: set(builds.levels()) == {NEWEST})
    until("the raise in the log and the audit log", lambda: all(records_of_the_raise(builds.cluster)))
    logged, audited = records_of_the_raise(builds.cluster)
    builds.checks.that(len(audited) == 1, f"{builds}: the level has risen by itself. Log: {logged[0]}; audit log: {audited}")


def old_build_is_refused(builds: Builds) -> None:
    with suppress(RuntimeError):
        builds.restart(1, "old")
    code, reason = builds.cluster.processes[1].poll(), builds.cluster.log("node-1").splitlines()[-1]
    builds.checks.that(code == DIRECTORY_REFUSED and "knows levels up to" in reason, f"the old build is refused: {reason}")
    builds.sells("the new build starts on that directory again", lambda: builds.restart(1, "new"))


def roll(args: argparse.Namespace, checks: Checks, leading: str) -> None:
    """A node of the build `leading` leads while the builds are mixed."""
    with old_cluster(args, checks) as builds, under_load(builds.cluster, builds.shop_key, args.rate, checks) as buyers:
        began = buyers.first_sale(time.monotonic())
        for is_first in (True, False):
            builds.restart(builds.cluster.leader() if is_first and leading == "new" else builds.next_for("new"), "new")
            builds.leader_of(leading)
            time.sleep(MIXED_SECONDS)
            builds.is_at(PREVIOUS)
        checks.that(not any(records_of_the_raise(builds.cluster)), "no log has a raise before the last node")
        builds.start(builds.next_for("new"), "new")
        level_rises(builds)
        buyers.check_gap(checks, began, "from the first restart until the level has risen")
        old_build_is_refused(builds)


def forward_with_faults(builds: Builds, features: Features) -> None:
    holder = builds.next_for("new")
    for killed in ("old", "new"):
        node = builds.next_for("new") if killed == "new" else holder
        builds.start(node, "new", holds=node == holder)
        builds.transfer("old", "new")
        builds.transfer("new", "old")
        builds.kill_leader(killed, holder)
        features.use(str(builds))
    builds.start(builds.next_for("new"), "new")
    # The hold counts wherever the leader is.
    for leader in (holder, holder % len(NODES) + 1):
        builds.let_lead(leader)
        time.sleep(MIXED_SECONDS)
        builds.is_at(PREVIOUS)


def warnings_of_a_hold(cluster: Cluster) -> list[str]:
    return [line for line in cluster.run("status").splitlines() if "hold_upgrade" in line]


def held(args: argparse.Namespace, checks: Checks) -> None:
    with old_cluster(args, checks) as builds:
        cluster = builds.cluster
        features, history = Features(cluster, checks, builds.shop_key), History(cluster, checks)
        history.follow(args.released)
        history.seal("before the upgrade")
        features.open_concert()
        features.use(str(builds))
        with under_load(cluster, builds.shop_key, args.rate, checks) as buyers:
            forward_with_faults(builds, features)
            warnings = warnings_of_a_hold(cluster)
            checks.that(bool(warnings), f"status warns: {warnings}")
            features.use(str(builds))
            history.seal("the new build, before the way back")
            for _ in NODES:
                builds.start(builds.next_for("old"), "old")
            builds.is_at(PREVIOUS)
            features.use(str(builds))
            check_digests(cluster, checks)
            history.check_backup(args.released, PREVIOUS)
            # The old program cannot read entries of a newer level.
            history.follow(args.holdfast)
            for _ in NODES:
                builds.start(builds.next_for("new"), "new")
            level_rises(builds)
            checks.none(warnings_of_a_hold(cluster), "warnings of a hold afterwards")
            features.use(str(builds))
            history.seal("after the raise")
        checks.that(all(cluster.buy(node).status == 401 for node in NODES), "an order without a key is still refused")
        history.check_backup(args.holdfast, NEWEST)
        history.restore()
        buyers.check_none_lost(checks)


def behind(args: argparse.Namespace, checks: Checks) -> None:
    with (
        old_cluster(args, checks, f"--founding-level={PREVIOUS - 1}") as builds,
        under_load(builds.cluster, builds.shop_key, args.rate, checks),
    ):
        builds.is_at(PREVIOUS - 1)
        builds.restart(first := builds.next_for("new"), "new")
        level = builds.levels()[NODES.index(first)]
        checks.that(level == PREVIOUS, f"{builds}: when the first new node is ready, it is at level {level}")
        builds.start(builds.next_for("new"), "new")
        builds.is_at(PREVIOUS)
        builds.start(builds.next_for("new"), "new")
        level_rises(builds)


def sells_from_old_folders(older: Path, newer: Path, base_port: int) -> bool:
    """Whether the new program founds a cluster with the unedited files of the old one's `init`."""
    with Site(older, base_port) as site:
        site.run("init", *map(site.address, NODES))
        site.tls = ssl.create_default_context(cafile=site.data / "ca.pem")
        for node in NODES:
            files = [f"--config={site.data}/node-{node}/cluster.toml", f"--data=node-{node}"]
            site.callback(site.start(f"node-{node}", newer, "serve", "--bootstrap", f"--node={node}", *files).kill)
        until("the nodes", lambda: all(http("GET", f"{site.url(node)}/readyz", tls=site.tls).status == 200 for node in NODES))
        script = 'holdfast() { "$0" "$@"; }; . cluster/operator.sh; holdfast sku create cap --stock 1; holdfast buy cap --buyer ann'
        return "held" in run("bash", "-ec", script, newer, cwd=site.dir, env={"PATH": os.defpath}, seconds=PATIENCE_SECONDS)


def obeys_old_succession(older: Path, newer: Path, base_port: int) -> bool:
    """Whether the new program obeys the old one's files `succession`: that of a restored node, and those of the nodes that it stops."""
    restored, *superseded = NODES
    with running(older, base_port) as cluster:
        cluster.run("backup", "--out", "saved")
        old_id = call(f"{cluster.url(restored, 'admin')}/v1/cluster")["cluster_id"]
        cluster.kill_all()
        cluster.run("restore", "saved", "--out", "restored", "--supersede", old_id)
        shutil.rmtree(cluster.dir / f"node-{restored}")
        shutil.move(cluster.dir / f"restored/node-{restored}", cluster.dir)
        for node in NODES:
            cluster.program = newer if node == restored else older
            cluster.launch(node, "--bootstrap")
        until("the old cluster to learn of it", lambda: all((cluster.dir / f"node-{node}/succession").exists() for node in superseded))
        # Without the restored node, only their files keep this majority from selling.
        cluster.kill_all()
        cluster.program = newer
        for node in superseded:
            cluster.launch(node, "--bootstrap")
        until("a read by the majority", lambda: all(call(f"{cluster.url(node, 'admin')}/v1/skus/{SKU}/audit") for node in superseded))
        return all(outcome(http("POST", f"{cluster.url(node)}/v1/orders", order_of("ann"))) == "draining" for node in superseded)


def files(args: argparse.Namespace, checks: Checks) -> None:
    checks.that(sells_from_old_folders(args.released, args.holdfast, args.base_port), "the folders of the old `init` make a cluster")
    checks.that(obeys_old_succession(args.released, args.holdfast, args.base_port), "a superseded cluster sells nothing")


def main() -> None:
    cases: dict[str, Callable[[argparse.Namespace, Checks], None]] = {
        "leader-first": lambda args, checks: roll(args, checks, leading="new"),
        "leader-last": lambda args, checks: roll(args, checks, leading="old"),
        "held": held,
        "behind": behind,
        "files": files,
    }
    parser, checks = arguments(__doc__), Checks()
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    parser.add_argument("released", type=lambda path: Path(path).resolve(), help="path of the program of the previous release")
    parser.add_argument("--rate", type=int, default=2000, help="requests of the load generator in a second")
    parser.add_argument("--only", nargs="+", choices=cases, default=cases)
    args = parser.parse_args()
    for name in args.only:
        began = time.monotonic()
        cases[name](args, checks)
        print(f"{name} took {time.monotonic() - began:.0f} s\n", flush=True)
    checks.end()


if __name__ == "__main__":
    main()
