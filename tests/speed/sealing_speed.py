"""Joined purchases through two sealings, with a continuous backup ÷ those of another build, from 0.5.0 on.

Both clusters sell at the same time, so a change of the machine's speed affects them alike. Each runs in a session of its own, with its load
generator and its backup: Linux divides the processors equally among sessions. They sell in rounds, until all nodes have sealed enough,
and have written enough snapshots.
"""

import json
import subprocess
import sys
from contextlib import ExitStack
from pathlib import Path
from statistics import mean
from typing import Any

from harness import NODES, PATIENCE_SECONDS, Checks, arguments, running, until

RATE_RATIO = 0.97
MOST_SECONDS = 1500


def sell(program: Path, base_port: int, seconds: int) -> None:
    """For each line of the standard input, sells for one round and prints its figures. The counts are those since the start."""
    with running(program, base_port) as cluster:
        cluster.start("backup", program, "backup", "--follow", "kept", cluster.endpoints()[1])
        until("the first base", lambda: any(cluster.dir.glob("kept/base-*")))
        term, failed = cluster.metric(cluster.leader(), "holdfast_raft_term"), 0
        seen = {node: set[Path]() for node in NODES}
        snapshots = {node: set[Path]() for node in NODES}

        def written(node: int) -> int:
            snapshots[node] |= set(cluster.dir.glob(f"node-{node}/snapshots/*.snap"))
            return len(snapshots[node])

        def sealed(node: int) -> int:
            """A sealing ends when its database is removed."""
            databases = {file for folder in ("orders", "orders/*") for file in cluster.dir.glob(f"node-{node}/{folder}/conf")}
            seen[node] |= databases
            return len(seen[node] - databases)

        print(max(map(sealed, NODES)), flush=True)
        for _ in sys.stdin:
            report = cluster.run("bench", "purchase", "--joined", "--seconds", seconds, "--json", seconds=seconds + 2 * PATIENCE_SECONDS)
            point = json.loads(report)["points"][0]
            counts = point["counts"]
            failed += counts["errors"] + sum(counts["refused"].values()) + sum(counts["unknown"].values())
            failed += sum("unreachable" in note for note in json.loads(report)["notes"])
            figures = {
                "rate": round(point["acknowledged_per_second"]),
                "p99_ms": point["latency"]["acknowledged"]["p99_ms"],
                "failed": failed,
                "elections": int(max(cluster.metric(node, "holdfast_raft_term") for node in NODES) - term),
                "sealings": min(map(sealed, NODES)),
                "snapshots": min(map(written, NODES)),
                "log_files": len(list(cluster.dir.glob("kept/**/log-*"))),
                "bases": len(list(cluster.dir.glob("kept/base-*"))),
            }
            print(json.dumps(figures), flush=True)


def read(half: subprocess.Popen[str]) -> Any:
    assert half.stdout
    return json.loads(half.stdout.readline() or sys.exit("a cluster has failed"))


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("other", type=Path, nargs="?", help="path of the build to divide by. Without it, the script is one half")
    parser.add_argument("--seconds", type=int, default=20, help="of a round")
    parser.add_argument("--sealings", type=int, default=2, help="of each node, at least")
    parser.add_argument("--snapshots", type=int, default=0, help="of each node, at least")
    args, checks = parser.parse_args(), Checks()
    if not args.other:
        sell(args.holdfast, args.base_port, args.seconds)
        return
    rounds: list[list[Any]] = []
    with ExitStack() as stack:
        halves: list[subprocess.Popen[str]] = []
        for program, port in ((args.holdfast, args.base_port), (args.other, args.base_port + 50)):
            command = [sys.executable, __file__, str(program), f"--base-port={port}", f"--seconds={args.seconds}"]
            started = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, start_new_session=True)
            halves.append(stack.enter_context(started))
            read(started)
        while len(rounds) * args.seconds < MOST_SECONDS:
            for half in halves:
                print(file=half.stdin, flush=True)
            rounds.append([read(half) for half in halves])
            print(f"this build: {rounds[-1][0]}\nthe other:  {rounds[-1][1]}", flush=True)
            if all(figures["sealings"] >= args.sealings and figures["snapshots"] >= args.snapshots for figures in rounds[-1]):
                break
    new, other = rounds[-1]
    checks.that(not new["elections"], f"{new['elections']} elections; the other build had {other['elections']}")
    checks.that(not new["failed"], f"{new['failed']} requests failed")
    checks.that(min(new["sealings"], other["sealings"]) >= args.sealings, f"{new['sealings']} and {other['sealings']} sealings a node")
    checks.that(min(new["snapshots"], other["snapshots"]) >= args.snapshots, f"{new['snapshots']} and {other['snapshots']} snapshots")
    checks.that(new["bases"] == 1 and new["log_files"] > 0, f"the backup has {new['bases']} base and {new['log_files']} log files")
    rate, other_rate = (mean(figures["rate"] for figures in side) for side in zip(*rounds, strict=True))
    checks.aim(rate >= RATE_RATIO * other_rate, f"{rate:.0f} purchases a second, {rate / other_rate:.3f} of the other build's")
    checks.end()


if __name__ == "__main__":
    main()
