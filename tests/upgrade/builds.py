"""A cluster whose nodes run the previous release or the new program, and the steps between the two."""

import time
from collections.abc import Callable
from pathlib import Path

from harness import NODES, Checks, Cluster, call, until

# The level of the previous release.
PREVIOUS = 15
NEWEST = PREVIOUS + 1
# How long each mixture of builds sells.
MIXED_SECONDS = 1.5
# Most transfers until a node of the other build leads.
TRANSFERS = 10
# Each erasure is scrubbed at once, and the digests soon cover the whole state.
SETTINGS = '[raft]\nclean_every_ms = 1000\n[orders]\nstate_hash_every = 256\n[access]\nsecret_file = "access.secret"'


class Builds:
    def __init__(self, cluster: Cluster, newer: Path, shop_key: str, checks: Checks) -> None:
        self.cluster, self.shop_key, self.checks = cluster, shop_key, checks
        self.programs = {"old": cluster.program, "new": newer}
        self.of = dict.fromkeys(NODES, "old")

    def __str__(self) -> str:
        return ", ".join(self.of.values())

    def restart(self, node: int, build: str, holds: bool = False) -> None:
        """Returns when the node is ready. Commands then use its program."""
        self.cluster.configure(f"hold_upgrade = true\n{SETTINGS}" if holds else SETTINGS)
        self.cluster.program, self.of[node] = self.programs[build], build
        self.cluster.serve(node)

    def start(self, node: int, build: str, holds: bool = False) -> None:
        self.restart(node, build, holds)
        time.sleep(MIXED_SECONDS)

    def next_for(self, build: str) -> int:
        """A node that runs the other build, the leader last."""
        leader = self.cluster.leader()
        return min((node for node in NODES if self.of[node] != build), key=lambda node: node == leader)

    def levels(self) -> list[int]:
        urls = (f"{self.cluster.url(node, 'admin')}/v1/cluster" for node in NODES)
        return [call(url, credential=self.cluster.operator_key)["level"] for url in urls]

    def is_at(self, level: int) -> None:
        found = self.levels()
        self.checks.that(set(found) == {level}, f"{self}: the nodes are at level {level}: {found}")

    def hands_over(self, leader: int, target: int) -> bool:
        """Asks for one transfer with the leader's own program, and tells whether the target leads."""
        self.cluster.program = self.programs[self.of[leader]]
        try:
            return self.cluster.run("leader", "transfer", str(target)) == f"node {target} leads"
        except RuntimeError as refusal:
            # A target that lags beforehand is refused. If it syncs the last entries too late, an election follows, which it may lose.
            if not any(reason in str(refusal) for reason in ("no-next-leader", "lost the election")):
                raise
            print(str(refusal).strip())
            return False

    def leader_of(self, build: str) -> int:
        """Moves the leadership to a node of this build."""
        for _ in range(TRANSFERS):
            if self.of[leader := self.cluster.leader()] == build:
                return leader
            self.hands_over(leader, next(node for node in NODES if self.of[node] == build))
        raise RuntimeError(f"no {build} node is elected")

    def let_lead(self, node: int) -> None:
        until("a transfer", lambda: (leader := self.cluster.leader()) == node or self.hands_over(leader, node))

    def sells(self, what: str, act: Callable[[], object]) -> None:
        began = time.monotonic()
        act()
        statuses = [self.cluster.buy(node, self.shop_key).status for node in self.cluster.up()]
        seconds = time.monotonic() - began
        # An order whose first attempt stayed without an outcome is repeated, and then found.
        self.checks.that(set(statuses) <= {200, 201}, f"{self}: {what}; all that run answer {statuses} after {seconds:.2f} s")

    def kill_leader(self, build: str, holder: int) -> None:
        leader = self.leader_of(build)
        self.sells(f"the {build} leader {leader} is killed", lambda: self.cluster.kill(leader))
        self.start(leader, build, holds=leader == holder)

    def transfer(self, giver: str, taker: str) -> None:
        """Hands the leadership from one build to the other, by the giver's own command."""
        target = next(node for node in NODES if self.of[node] == taker)

        def has_handed_over() -> bool:
            return self.hands_over(self.leader_of(giver), target)

        # Beforehand too, so that it does not count as time of the transfer.
        self.leader_of(giver)
        self.sells(f"the {giver} leader hands over to the {taker} node {target}", lambda: until("a transfer", has_handed_over))
