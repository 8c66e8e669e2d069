"""Clusters whose links and disks are slow from before the bootstrap."""

import argparse
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import NamedTuple

from buyers import ORDER_EVERY_SECONDS, Buyers, buying
from distance import RELAY_HOST, relays
from harness import HOST, NODES, Cluster

# A node that may join later. Its link is as slow as the others.
NEWCOMER = 4


class Slowness(NamedTuple):
    round_trip_ms: int
    sync_ms: int

    def __str__(self) -> str:
        return f"R {self.round_trip_ms:3} ms, S {self.sync_ms:3} ms"

    @property
    def seconds(self) -> float:
        return (self.round_trip_ms + self.sync_ms) / 1000

    @property
    def bound(self) -> float:
        return 1 + 10 * self.seconds


@contextmanager
def selling(cluster: Cluster, slowness: Slowness) -> Iterator[Buyers]:
    # In a slow cluster twenty orders in R + S are enough.
    with buying(cluster, max(ORDER_EVERY_SECONDS, slowness.seconds / 20)) as buyers:
        yield buyers
    # Without this proof, a library that was not loaded or a link around the relays would pass every check.
    if (fastest := min((sale.accepted - sale.sent for sale in buyers.sales), default=slowness.seconds)) < slowness.seconds:
        raise RuntimeError(f"the cluster is not slow: an order took {fastest:.3f} s")


@contextmanager
def slow_cluster(args: argparse.Namespace, slowness: Slowness, peer_host: str = HOST, access_secret: bool = False) -> Iterator[Cluster]:
    """A new cluster that has been slow since before its bootstrap."""
    with ExitStack() as outer, Cluster(args.holdfast, args.base_port) as cluster:
        library = cluster.dir / "surroundings.so"
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, Path(__file__).with_name("surroundings.c"), "-ldl"], check=True)
        (cluster.dir / "sync-ms").write_text(str(slowness.sync_ms))
        cluster.node_environment = {
            "LD_PRELOAD": str(library),
            "SLOW_SYNC_FILE": str(cluster.dir / "sync-ms"),
            "RESOLVER_DOWN_FILE": str(cluster.dir / "resolver-down"),
        }
        access = cluster.new_access_secret() if access_secret else ""
        if slowness.round_trip_ms:
            ports = [cluster.port(node, "peer") for node in (*NODES, NEWCOMER)]
            outer.enter_context(relays(ports, slowness.round_trip_ms / 1000))
            cluster.configure(f'bind_host = "{HOST}"{access}', RELAY_HOST)
        else:
            # A node does not trust a name to stay on loopback.
            cluster.configure(f'bind_host = "{HOST}"{access}', peer_host)
        cluster.open()
        yield cluster
