"""An order that is sent 1,000 times to three nodes, as its buyer and as the shop, is one order."""

import time
from concurrent.futures import ThreadPoolExecutor

from cluster import NODES, Checks, arguments, running
from tokens import sign

REPEATS = 1_000
AT_ONCE = 60


def main() -> None:
    args, checks = arguments(__doc__).parse_args(), Checks()
    with running(args.holdfast, args.base_port, access_secret=True) as cluster, ThreadPoolExecutor(AT_ONCE) as pool:
        key = cluster.ask_for_keys()
        credentials = [key, sign(key, {"sub": "ann", "exp": int(time.time()) + 900})]
        answers = list(pool.map(lambda n: cluster.buy(NODES[n % len(NODES)], credentials[n % 2], "one-key"), range(REPEATS)))
        different = {(answer.status, answer.body.get("id")) for answer in answers}
        checks.that(len(different) == 1 and answers[0].status == 201, f"{len(answers)} answers: {different}")
        for node in NODES:
            orders = cluster.call(cluster.api(node), "GET", "/v1/orders?buyer=ann", credential=key).body["orders"]
            checks.that(len(orders) == 1, f"orders at node {node}: {len(orders)}")
        held = cluster.sku()["held"]
        checks.that(held == 1, f"units held: {held}")
    checks.end()


if __name__ == "__main__":
    main()
