"""The cluster secret is rotated under load, by three rolling restarts. No order is lost, and sales never pause for more than a second."""

import secrets
import time
from concurrent.futures import ThreadPoolExecutor

from buyers import buying
from harness import NODES, PATIENCE_SECONDS, Checks, Cluster, arguments, running, until

OTHER_FILE = "other.secret"
# How long each mixture of secrets sells.
MIXED_SECONDS = 1.0


def configure(cluster: Cluster, secret: str, other: str = "") -> None:
    cluster.secret = secret
    (cluster.dir / OTHER_FILE).write_text(other)
    cluster.configure(other and f'other_secret_file = "{OTHER_FILE}"')


def roll(cluster: Cluster) -> None:
    """Restarts every node, the leader last."""
    leader = cluster.leader()
    for node in sorted(NODES, key=lambda node: node == leader):
        cluster.serve(node)
        time.sleep(MIXED_SECONDS)


def refusal_of(cluster: Cluster, secret: str) -> str:
    """Starts node 1 with this secret, and returns what it logs of the refusal."""
    cluster.kill(1)
    configure(cluster, secret)
    node = cluster.start("outdated", cluster.program, "serve", "--node=1", "--config=cluster.toml", "--data=node-1")

    def lines() -> list[str]:
        return [line for line in cluster.log("outdated").splitlines() if "secret" in line and "peer" in line]

    until("the refusal of the old secret", lines)
    node.kill()
    return lines()[0]


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("--seconds", type=int, default=45, help="length of the load, which must outlast all steps")
    parser.add_argument("--rate", type=int, default=2000, help="its requests in a second")
    args, checks = parser.parse_args(), Checks()
    with running(args.holdfast, args.base_port) as cluster, ThreadPoolExecutor() as pool:
        old, new = cluster.secret, secrets.token_hex(32)
        # It compares all answers with the feed, and a violation makes the command fail.
        words = ("bench", "mix", "--check", "--skus=4", "--connections=18", f"--rate={args.rate}", f"--seconds={args.seconds}")
        load = pool.submit(cluster.run, *words, seconds=args.seconds + 2 * PATIENCE_SECONDS)
        with buying(cluster) as buyers:
            buyers.first_sale(time.monotonic() + 2 * MIXED_SECONDS)
            for what, secret, other in [("the new secret is added", old, new), ("both are swapped", new, old), ("the old one goes", new, "")]:
                began = time.monotonic()
                configure(cluster, secret, other)
                roll(cluster)
                buyers.check_gap(checks, began, what)
        checks.that(not load.done(), "all this came while it sold")
        print(load.result())
        buyers.check_none_lost(checks)
        checks.that(cluster.peers_encrypted() == [True] * len(NODES), "every node takes only encrypted connections")
        print(cluster.run("verify", "--from", cluster.urls("admin")))
        print(f"a node with the old secret stays outside: {refusal_of(cluster, old)}")
    checks.end()


if __name__ == "__main__":
    main()
