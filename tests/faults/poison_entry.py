"""In a rush, applying one entry panics on all three nodes. After the manual's commands, every acknowledged order must be there.

The program needs the feature `holdfast-storage/abort-points`. The defect stays in it for all commands, and for the new cluster.
"""

import json
import re
import shlex
import time
from contextlib import suppress
from http.client import HTTPException

from harness import NODES, Checks, Cluster, arguments, blocks, http, order_of, until
from sellers import Sellers

POISON = "the-poisoned-buyer"
DEFECT = {"HOLDFAST_TEST_POISON": POISON}


class Defective(Cluster):
    def environment(self) -> dict[str, str]:
        return super().environment() | DEFECT


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("--orders", type=int, default=300_000, help="acknowledged before the entry")
    args, checks, sellers = parser.parse_args(), Checks(), Sellers(has_metadata=False)
    with Defective(args.holdfast, args.base_port) as cluster:
        cluster.node_environment = DEFECT
        cluster.configure("[orders]\nrequest_ttl_ms = 10000")
        cluster.open()

        def stopped() -> list[int]:
            return [node for node in NODES if cluster.processes[node].poll() is not None]

        def poison() -> bool:
            with suppress(OSError, HTTPException):
                assert http("POST", f"{cluster.url(1)}/v1/orders", order_of(POISON)).status != 201, "this build has no planted panic"
            return bool(stopped())

        with sellers.rush(cluster, NODES):
            until("the orders", lambda: len(sellers.rushes[0]) >= args.orders)
            until("the panic", poison)
            # The last node may never learn that the entry is committed.
            until("the end of a majority", lambda: len(stopped()) >= 2)
        node, began = stopped()[0], time.monotonic()
        checks.that("#every-node-stops-at-the-same-entry" in cluster.log(f"node-{node}"), f"nodes {stopped()} stop, and name the procedure")
        cluster.kill_all()
        manual = blocks("docs/operating/failures.md", "Every node stops at the same entry")[0].replace("node-1", f"node-{node}")
        first, *others = (line for line in manual.splitlines() if line.startswith("holdfast "))
        entry = ""
        try:
            cluster.run(*shlex.split(first)[1:], seconds=600)
        except RuntimeError as refusal:
            entry = "".join(re.findall(r"Add --before (\d+)", str(refusal)))
        checks.that(bool(entry) and not (cluster.dir / "saved.backup").exists(), f"without --before, the backup fails at entry {entry}")
        for command in others:
            print(cluster.run(*shlex.split(command.replace("81260", entry))[1:], seconds=600))
        for name in (f"node-{node}" for node in NODES):
            (cluster.dir / name).rename(cluster.dir / f"old-{name}")
            (cluster.dir / "restored" / name).rename(cluster.dir / name)
        cluster.serve(*NODES)
        cluster.run("catch-up", "end")
        checks.that(cluster.buy(1).status == 201, f"it sells again after {(time.monotonic() - began) / 60:.2f} minutes")
        exported = map(json.loads, cluster.run("order", "export", "--json", seconds=600).splitlines())
        lost = set(sellers.sold()) - {(order["id"], order["buyer"]) for order in exported if order["status"] == "confirmed"}
        checks.that(not lost, f"{len(lost)} of {len(sellers.sold())} acknowledged orders are lost")
    checks.end()


if __name__ == "__main__":
    main()
