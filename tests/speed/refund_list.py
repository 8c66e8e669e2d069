"""Among millions of orders, the first page of today's refunds comes within a second, and purchases beside its reader keep their rate."""

import itertools
import statistics
import time
from concurrent.futures import ThreadPoolExecutor, wait

from caller import Caller
from harness import PATIENCE_SECONDS, SKU, Checks, Cluster, arguments, running

FIRST_PAGE_SECONDS, LEAST_RATE = 1, 0.95
# The orders are made in so many steps, with cancels after each. "Today" begins with the second half.
STEPS = 10
READS_A_SECOND = 2


def fill(cluster: Cluster, shop: Caller, orders: int, refunds: int) -> str:
    """Returns the time at which today begins."""
    times = []
    for _ in range(STEPS):
        shop.pay_many(paid := shop.hold_many(SKU, refunds // STEPS))
        cluster.run("bench", "purchase", "--joined", "--purchases", orders // STEPS, seconds=10 * PATIENCE_SECONDS)
        with ThreadPoolExecutor(32) as pool:
            times.append(min(pool.map(lambda order: shop.call(f"/v1/orders/{order}/cancel", {})["refund"]["at"], paid)))
    return str(times[STEPS // 2])


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("--orders", type=int, default=5_000_000)
    parser.add_argument("--refunds", type=int, default=10_000)
    parser.add_argument("--rounds", type=int, default=10, help="twice as many if the result is close")
    parser.add_argument("--seconds", type=int, default=2)
    args = parser.parse_args()
    with running(args.holdfast, args.base_port, access_secret=True) as cluster:
        key = cluster.ask_for_keys()
        path = f"/v1/refunds?since={fill(cluster, Caller.shop(cluster, key), args.orders, args.refunds)}"
        sold = sum(audit["confirmed"] for audit in cluster.ask("status")["audits"])
        checks.that(sold >= args.orders // STEPS * STEPS, f"{sold:,} paid orders")
        readers = [Caller.shop(cluster, key, node) for node in cluster.members]
        for node, reader in enumerate(readers, 1):
            # A list is linearizable. This waits until the node has applied the last orders, which is not the list's time.
            reader.call(f"/v1/skus/{SKU}/availability?consistency=linearizable")
            began, page = time.monotonic(), reader.call(path)
            took, today = time.monotonic() - began, len(reader.listed(path, "refunds"))
            is_whole = bool(page["refunds"]) and today == args.refunds // STEPS * (STEPS - STEPS // 2)
            told = f"node {node}: the first {len(page['refunds'])} of today's {today:,} refunds come in {took * 1000:.0f} ms"
            checks.that(is_whole and took <= FIRST_PAGE_SECONDS, told)
        turns, pages, ratios = itertools.cycle(readers), list[float](), list[float]()

        def rate(is_read: bool) -> float:
            with ThreadPoolExecutor() as pool:
                bench = pool.submit(cluster.ask, "bench", "purchase", "--joined", "--seconds", args.seconds)
                while is_read and not wait([bench], 1 / READS_A_SECOND).done:
                    began = time.monotonic()
                    next(turns).call(path)
                    pages.append(time.monotonic() - began)
                return float(bench.result()["points"][0]["acknowledged_per_second"])

        def slowdown(number: int) -> float:
            rates = {is_read: rate(is_read) for is_read in (number % 2 == 0, number % 2 == 1)}
            ratios.append(rates[True] / rates[False])
            return 1 / ratios[-1]

        checks.median_at_most(1 / LEAST_RATE, "a purchase's time beside a reader ÷ alone", lambda: list(map(slowdown, range(args.rounds))))
        print(f"beside {READS_A_SECOND} first pages a second, purchases have {statistics.median(ratios):.3f} of their rate")
        checks.aim(max(pages) <= FIRST_PAGE_SECONDS, f"those pages take {statistics.median(pages):.2f} s, and {max(pages):.2f} s at most")
    checks.end()


if __name__ == "__main__":
    main()
