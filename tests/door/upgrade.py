"""A rolling upgrade under load from the program of commit 6df38a6, back, and forward again. Then the level rises and refuses the old one."""

import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from copy import copy
from pathlib import Path

from cluster import NODES, Checks, Cluster, arguments, running

LOAD = ("bench", "mix", "--check", "--skus=4", "--connections=18", "--rate=2000", "--seconds=30")
# How long each mixture of builds sells.
MIXED_SECONDS = 1.5
DIRECTORY_REFUSED = 4


def roll(cluster: Cluster, program: Path) -> None:
    """Replaces the program on one node after the other, the leader last."""
    cluster.program, leader = program.resolve(), cluster.leader()
    for node in sorted(NODES, key=lambda node: node == leader):
        time.sleep(MIXED_SECONDS)
        cluster.start(node)


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("older", type=Path, help="path of the program of commit 6df38a6")
    args, checks = parser.parse_args(), Checks()
    with running(args.older, args.base_port) as cluster, ThreadPoolExecutor() as pool:
        # The buyers keep the older client. A violation makes the command fail.
        load = pool.submit(copy(cluster).run, *LOAD)
        for program in (args.holdfast, args.older, args.holdfast):
            roll(cluster, program)
        print(cluster.run("level", "raise"))
        checks.that(not load.done(), "nine restarts and the new level came while it sold")
        print(load.result())
        print(cluster.run("verify", "--from", cluster.urls(cluster.admin)))

        cluster.program = args.older.resolve()
        with suppress(RuntimeError):
            cluster.start(1)
        reason = (cluster.folder / "node-1.log").read_text().splitlines()[-1]
        checks.that(cluster.processes[1].poll() == DIRECTORY_REFUSED and "format version" in reason, f"the older build is refused: {reason}")
    checks.end()


if __name__ == "__main__":
    main()
