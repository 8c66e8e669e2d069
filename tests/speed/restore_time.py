#!/usr/bin/env python3
"""Sells joined purchases beside a continuous backup, and times a restore for three nodes: from the log files, and from one base."""

import json
import shutil
import time

from harness import PATIENCE_SECONDS, Checks, Cluster, arguments, running, until

LONG_SECONDS = 30 * PATIENCE_SECONDS


def confirmed(cluster: Cluster) -> int:
    return sum(audit["confirmed"] for audit in cluster.ask("status")["audits"])


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("--orders", type=int, default=5_000_000)
    args = parser.parse_args()
    with running(args.holdfast, args.base_port) as cluster:
        backup = cluster.start("backup", cluster.program, "backup", "--follow=kept", cluster.endpoints()[1])
        until("the first base", lambda: any(cluster.dir.glob("kept/base-*")))
        while confirmed(cluster) < args.orders:
            cluster.run("bench", "purchase", "--joined", "--seconds=15")
        sold = confirmed(cluster)
        cluster.run("backup", "--out=whole", seconds=LONG_SECONDS)
        index = cluster.ask("status")["cluster"]["applied"]
        cluster.run("sku", "create", "last", "--stock=0")
        until("the last log file", lambda: any(int(log.name.split("-")[2]) > index for log in cluster.dir.glob("kept/**/log-*")))
        backup.terminate()
        backup.wait()
        for source in ("kept", "whole"):
            cluster.kill_all()
            for directory in cluster.dir.glob("node-*/"):
                shutil.rmtree(directory)
            began = time.monotonic()
            read = json.loads(cluster.run("restore", source, "--out=.", "--json", seconds=LONG_SECONDS))["backup"]
            written = time.monotonic()
            cluster.serve(1, 2, 3)
            cluster.run("catch-up", "end")
            size = (read["bytes"] + read.get("folder", {}).get("log_bytes", 0)) / 1e6
            told = f"{source}: {sold} orders in {size:.0f} MB are restored in {written - began:.0f} s, and sell {time.monotonic() - written:.0f} s later"
            checks.that(confirmed(cluster) == sold, told)
    checks.end()


if __name__ == "__main__":
    main()
