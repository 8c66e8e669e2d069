"""Joined purchases among many open holds that an outage has prolonged ÷ the same without an outage.

Two clusters sell at the same time, so that a change of the machine's speed affects both alike.
"""

import statistics
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

from caller import Caller
from harness import Checks, Cluster, arguments, running, until

LEAST_RATE = 0.97
HOLD_MS = 86_400_000
OUTAGE_SECONDS = 15


class Side:
    def __init__(self, cluster: Cluster, holds: int) -> None:
        self.cluster, self.shop = cluster, Caller.shop(cluster, cluster.ask_for_keys())
        cluster.run("sku", "create", "cap", "--stock", holds, "--hold-ttl-ms", HOLD_MS)
        self.holds = self.shop.hold_many("cap", holds)

    def outage(self) -> object:
        return Caller.operator(self.cluster).call("/v1/cluster/health").get("last_outage", {}).get("sentence")

    def purchases(self, seconds: int) -> float:
        return float(self.cluster.ask("bench", "purchase", "--joined", "--seconds", seconds)["points"][0]["acknowledged_per_second"])

    def confirms(self, count: int) -> float:
        began = time.monotonic()
        self.shop.pay_many([self.holds.pop() for _ in range(count)])
        return count / (time.monotonic() - began)


def compare(checks: Checks, what: str, sides: tuple[Side, Side], rounds: int, rate: Callable[[Side], float]) -> None:
    rates: dict[Side, list[float]] = {side: [] for side in sides}

    def slowdown(number: int) -> float:
        with ThreadPoolExecutor() as pool:
            list(pool.map(lambda side: rates[side].append(rate(side)), sides[:: 1 if number % 2 else -1]))
        return rates[sides[0]][-1] / rates[sides[1]][-1]

    checks.median_at_most(1 / LEAST_RATE, f"time for {what}, after an outage ÷ without", lambda: list(map(slowdown, range(rounds))))
    ratio = statistics.median(after / before for before, after in zip(*rates.values(), strict=True))
    print(f"{what} a second: {statistics.median(rates[sides[0]]):,.0f} without an outage, and {ratio:.3f} of that after it", flush=True)


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("--holds", type=int, default=200_000)
    parser.add_argument("--rounds", type=int, default=10, help="twice as many if the result is close")
    parser.add_argument("--seconds", type=int, default=2)
    args = parser.parse_args()
    with (
        running(args.holdfast, args.base_port, access_secret=True) as steady,
        running(args.holdfast, args.base_port + 50, access_secret=True) as stopped,
    ):
        sides = Side(steady, args.holds), Side(stopped, args.holds)
        stopped.kill_all()
        # So both have new processes.
        steady.upgrade(args.holdfast)
        time.sleep(OUTAGE_SECONDS)
        stopped.serve(*stopped.members)
        until("the report of the outage", sides[1].outage)
        checks.that(sides[0].outage() is None, f"only one has had an outage: {sides[1].outage()}")
        compare(checks, "joined purchases", sides, args.rounds, lambda side: side.purchases(args.seconds))
        compare(checks, "confirms of those holds", sides, args.rounds, lambda side: side.confirms(args.holds // (2 * args.rounds)))
    checks.end()


if __name__ == "__main__":
    main()
