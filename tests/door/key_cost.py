"""Orders a second at 100 connections to the leader, divided by those of a build that knows no keys.

Both builds get the same bytes, so the generator does the same work. The older one ignores `Authorization`.
"""

import argparse
import time
from collections.abc import Callable
from functools import partial
from pathlib import Path

from cluster import Checks, Cluster, running
from load import BUYERS, Round, compare, load_arguments, order, prepare, wrk
from tokens import sign


def measure(args: argparse.Namespace, checks: Checks, what: str, least: float, credential: Callable[[str, str], str] | None) -> None:
    with running(args.holdfast, args.base_port, access_secret=bool(credential)) as new, running(args.older, args.base_port + 50) as old:
        key = new.ask_for_keys() if credential else ""
        assert new.buy(1).status == (401 if credential else 201), "the cluster is in the wrong mode"
        requests = prepare(new.folder / "orders", (order(buyer, credential(key, buyer) if credential else "") for buyer in BUYERS))

        def load(cluster: Cluster, seconds: int = args.seconds) -> Round:
            return wrk(cluster.api(cluster.leader()), requests, seconds)

        for warming in (new, old):
            load(warming, 1)
        compare(checks, f"{what} ÷ older build", least, args.rounds, partial(load, new), partial(load, old))


def main() -> None:
    parser = load_arguments(__doc__, rounds=8)
    parser.add_argument("older", type=Path, help="path of the program of commit 6df38a6")
    args, checks = parser.parse_args(), Checks()
    measure(args, checks, "mode open", 0.98, None)
    measure(args, checks, "shop key", 0.95, lambda key, _: key)
    measure(args, checks, "buyer tokens", 0.9, lambda key, buyer: sign(key, {"sub": buyer, "exp": int(time.time()) + 3600}))
    checks.end()


if __name__ == "__main__":
    main()
