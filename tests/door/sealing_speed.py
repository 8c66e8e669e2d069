"""Whole purchases with sealing and a continuous backup ÷ those of a build without both.

Both clusters sell at the same time, so a change of the machine's speed affects them alike. Each runs in a session of its own, with its load
generator and its backup: Linux divides the processors equally among sessions.
"""

import json
import os
import subprocess
import sys
from pathlib import Path
from typing import Any

from harness import NODES, PATIENCE_SECONDS, Checks, arguments, running, until

RATE_RATIO = 0.92
CONNECTIONS = 256


def measure(program: Path, base_port: int, seconds: int, backs_up: bool) -> dict[str, Any]:
    with running(program, base_port) as cluster:
        if backs_up:
            cluster.start("backup", program, "backup", "--follow", "kept", cluster.endpoints()[1])
            until("the first base", lambda: any(cluster.dir.glob("kept/base-*")))
        term = cluster.metric(cluster.leader(), "holdfast_raft_term")
        bench = ["bench", "purchase", "--seconds", seconds, "--connections", CONNECTIONS, "--json"]
        point = json.loads(cluster.run(*bench, seconds=seconds + 2 * PATIENCE_SECONDS))["points"][0]
        counts = point["counts"]
        return {
            "rate": point["acknowledged_per_second"],
            "p99_ms": point["latency"]["acknowledged"]["p99_ms"],
            "failed": counts["errors"] + sum(counts["refused"].values()) + sum(counts["unknown"].values()),
            "elections": max(cluster.metric(node, "holdfast_raft_term") for node in NODES) - term,
            "volumes": min(len(list(cluster.dir.glob(f"node-{node}/orders/*.volume"))) for node in NODES),
            "log_files": len(list(cluster.dir.glob("kept/log-*"))),
            "bases": len(list(cluster.dir.glob("kept/base-*"))),
        }


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("other", type=Path, nargs="?", help="path of the build to divide by; without it, prints the figures of one cluster")
    parser.add_argument("--seconds", type=int, default=600)
    parser.add_argument("--backup", action="store_true")
    args, checks = parser.parse_args(), Checks()
    if not args.other:
        print(json.dumps(measure(args.holdfast, args.base_port, args.seconds, args.backup)))
        return
    command = [sys.executable, __file__, f"--seconds={args.seconds}"]
    halves = [[args.holdfast, "--backup", f"--base-port={args.base_port}"], [args.other, f"--base-port={args.base_port + 50}"]]
    runs = [subprocess.Popen([*command, *map(os.fspath, half)], stdout=subprocess.PIPE, start_new_session=True) for half in halves]
    new, other = [json.loads(printed) for printed in [half.communicate()[0] for half in runs]]
    print(f"this build: {new}\nthe other:  {other}")
    checks.that(not new["elections"], f"{new['elections']:.0f} elections; the other build had {other['elections']:.0f}")
    checks.that(not new["failed"], f"{new['failed']} requests failed")
    checks.that(new["volumes"] > 0, f"each node has sealed at least {new['volumes']} volumes")
    checks.that(new["bases"] == 1 and new["log_files"] > 0, f"the backup has {new['bases']} base and {new['log_files']} log files")
    ratio = new["rate"] / other["rate"]
    checks.aim(ratio >= RATE_RATIO, f"{new['rate']:.0f} purchases a second, {ratio:.2f} of the other build's")
    checks.end()


if __name__ == "__main__":
    main()
