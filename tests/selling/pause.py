#!/usr/bin/env python3
"""A pause outlasts every hold and offer of a sale, while the leader is killed and a backup is restored. All expire only afterwards."""

import time
from typing import Any

from crowd import post_all
from harness import NODES, Checks, Cluster, arguments, call, http, running, until

SKUS = ("cap", "raffle")
BATCH = 2000


def numbers(cluster: Cluster, field: str) -> list[int]:
    return [cluster.ask("sku", "show", sku)[field] for sku in SKUS]


def terms(cluster: Cluster) -> set[float]:
    return {cluster.metric(node, "holdfast_raft_term") for node in cluster.up()}


def hold(cluster: Cluster, count: int, key: str) -> list[str]:
    ids: list[str] = []
    while len(ids) < count:
        buyers = [f"buyer-{number}" for number in range(len(ids), min(count, len(ids) + BATCH))]
        orders = [{"idempotency_key": buyer, "buyer": buyer, "lines": [{"sku": "cap", "quantity": 1}]} for buyer in buyers]
        results: list[Any] = call(f"{cluster.url(1)}/v1/orders/batch", {"orders": orders}, credential=key)["results"]
        if all("order" in result for result in results):
            ids += [result["order"]["id"] for result in results]
    return ids


def timed(cluster: Cluster, verb: str) -> str:
    began = time.monotonic()
    cluster.run("sku", verb, "drop")
    cluster.run("sku", verb, "raffle")
    return f"{verb}: {(time.monotonic() - began) * 500:.0f} ms a command"


def resume(cluster: Cluster, held: list[int], seconds: float, checks: Checks) -> None:
    checks.that(numbers(cluster, "held") == held, f"{sum(held):,} holds and offers have outlasted the pause")
    before, told, began = terms(cluster), timed(cluster, "resume"), time.monotonic()
    checks.that(numbers(cluster, "held") == held, f"{told}, and nothing expires at once")
    while any(numbers(cluster, "held")) and time.monotonic() < began + seconds + 30:
        time.sleep(0.5)
    checks.that(numbers(cluster, "held") == [0, 0], f"all have expired after {time.monotonic() - began:.0f} s")
    checks.that(terms(cluster) == before, "the resume and the expiry cause no election")
    cluster.run("verify", "--from", *(cluster.url(node, "admin") for node in NODES))


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("--each", type=int, default=100_000, help="holds, and as many offers")
    parser.add_argument("--seconds", type=int, default=60, help="the hold time, within which all must be made")
    args = parser.parse_args()
    with running(args.holdfast, args.base_port, access_secret=True) as cluster, Cluster(args.holdfast, args.base_port + 50) as restored:
        key, ttl = cluster.ask_for_keys(), f"--hold-ttl-ms={args.seconds * 1000}"
        cluster.run("sale", "create", "drop", "--stock", args.each)
        cluster.run("sku", "create", "cap", "--stock", args.each, "--sale=drop", ttl)
        cluster.run("sku", "create", "raffle", "--stock", args.each, ttl)
        cluster.run("line", "set", "raffle")
        post_all(cluster, "/v1/skus/raffle/line", ({"buyer": f"fan-{number}"} for number in range(args.each)), key)
        ids = hold(cluster, args.each, key)
        until("all offers", lambda: numbers(cluster, "held") == [args.each] * 2)

        before, told, paused = terms(cluster), timed(cluster, "pause"), time.monotonic()
        time.sleep(args.seconds + 2)
        checks.that(terms(cluster) == before, f"{told}; neither it nor the passing of all deadlines causes an election")
        cluster.kill(leader := cluster.leader())
        paid = f"{cluster.url(cluster.leader())}/v1/orders/{ids[0]}/confirm"
        until("a payment", lambda: http("POST", paid, credential=key).status != 503)
        checks.that(numbers(cluster, "confirmed") == [1, 0], "with the leader killed, a hold is paid after its first deadline")
        cluster.run("backup", "--out", restored.dir / "paused.backup")
        cluster.serve(leader)

        restored.configure(f'[access]\nsecret_file = "{cluster.dir}/access.secret"')
        restored.run("restore", "paused.backup", "--out=.")
        restored.operator_key = cluster.operator_key
        print(f"the pause has lasted {time.monotonic() - paused:.0f} s")
        resume(cluster, [args.each - 1, args.each], args.seconds, checks)
        cluster.kill_all()
        print("the restored cluster:")
        restored.serve(*NODES)
        restored.run("catch-up", "end")
        resume(restored, [args.each - 1, args.each], args.seconds, checks)
    checks.end()


if __name__ == "__main__":
    main()
