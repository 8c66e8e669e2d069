"""A larger crowd never buys much less, and a buyer who has paid gets the confirm. Needs an optimized build and a quiet machine.

Each run has a new cluster. Rates and latencies are medians of the rounds. Counts of failures and deadlines must hold in every round.
"""

import argparse
import math
import resource
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from statistics import median

from harness import Checks, arguments, http
from overload_crowd import Bench, Result, Setup, Shop

RUSH_PERCENT = 500
# The least purchases ÷ capacity, by the percentage of the capacity that is offered.
LEAST_SHARES = {200: 0.85, RUSH_PERCENT: 0.7}
CONFIRM_P99_FACTOR = 3
# The default of http.max_request_memory_bytes.
WAITING_MIB = 256
RECOVERY_SECONDS = 5
SMALL_SALE_RATE, SMALL_SALE_SHARE = 100, 0.99
ANSWER_SECONDS, PROBE_PAUSE_SECONDS = 1, 0.1
DROP_BUYERS, DROP_UNITS, DROP_SECONDS = 300_000, 10_000, 3
# Two runs of one build differ by about this much.
DROP_TOLERANCE_SECONDS = 0.1
CAPACITY_RATIO, LATENCY_RATIO = 0.97, 1.1
# With fewer rounds, noise decides a comparison of two builds, so it is only an aim.
DECISIVE_ROUNDS = 3


class Trial(Checks):
    def __init__(self, args: argparse.Namespace) -> None:
        super().__init__()
        self.args, self.seconds, self.rounds = args, int(args.seconds), range(args.rounds)
        self.closed: dict[Setup, list[Result]] = {}
        self.compared = self.that if args.rounds >= DECISIVE_ROUNDS else self.aim

    @contextmanager
    def shop(self, setup: Setup, program: Path | None = None) -> Iterator[Shop]:
        with Shop(program or self.args.holdfast, self.args.base_port, self.args.generator or self.args.holdfast, setup) as shop:
            shop.open()
            yield shop

    def once(self, setup: Setup, load: Callable[[Shop], Bench], program: Path | None = None) -> Result:
        with self.shop(setup, program) as shop:
            return load(shop).result()

    def capacity(self, setup: Setup) -> float:
        if setup not in self.closed:
            self.closed[setup] = [self.once(setup, lambda shop: shop.yardstick(self.seconds)) for _ in self.rounds]
        return median(result.rate for result in self.closed[setup])

    def both(self, setup: Setup, load: Callable[[Shop], Bench]) -> tuple[list[Result], list[Result]]:
        """The results of this build and of the other. They take turns at going first."""
        sides: tuple[list[Result], list[Result]] = ([], [])
        for number in self.rounds:
            for side in (number % 2, 1 - number % 2):
                sides[side].append(self.once(setup, load, self.args.against if side else None))
        return sides

    def all_confirmed(self, what: str, results: list[Result]) -> None:
        failed = sum(result.failed_confirms for result in results)
        self.that(not failed and all(result.rate for result in results), f"{what}: {failed} confirms failed")


def curve(trial: Trial, setup: Setup) -> None:
    closed: list[Result] = []
    crowds: dict[int, list[Result]] = {percent: [] for percent in LEAST_SHARES}
    # A machine's speed drifts within minutes, so each round measures its own capacity.
    for _ in trial.rounds:
        closed.append(trial.once(setup, partial(Shop.yardstick, seconds=trial.seconds)))
        for percent, results in crowds.items():
            results.append(trial.once(setup, partial(Shop.crowd, seconds=trial.seconds, capacity=closed[-1].rate, percent=percent)))
    trial.closed[setup] = closed
    for percent, least in LEAST_SHARES.items():
        what, results = f"{setup}, {percent} %", crowds[percent]
        share = median(result.rate / capacity.rate for result, capacity in zip(results, closed, strict=True))
        trial.that(share >= least, f"{what}: purchases are {share:.2f} of the capacity, at least {least}")
        wrong = sum(result.problems("stale", "no-leader", "errors", "invalid-answer") for result in results)
        elections = sum(result.elections for result in results)
        trial.that(not wrong and not elections, f"{what}: {wrong} answers were stale, no-leader or invalid; {elections} elections")
        peak, usual_peak = (max(result.peak_mib for result in side) for side in (results, closed))
        trial.that(peak <= usual_peak + WAITING_MIB, f"{what}: a node took {peak} MiB, at most {usual_peak} + {WAITING_MIB}")
        trial.all_confirmed(what, results)
        p99, usual = (median(result.ms("steps", "p99") for result in side) for side in (results, closed))
        trial.that(p99 <= CONFIRM_P99_FACTOR * usual, f"{what}: confirms' p99 is {p99:.0f} ms, at most {CONFIRM_P99_FACTOR} × {usual:.0f}")


def recovery(trial: Trial, setup: Setup, kills: bool = False) -> None:
    capacity, what = trial.capacity(setup), f"{setup}{', leader killed' * kills}"

    def load(shop: Shop) -> Bench:
        leader = shop.leader()
        rush = shop.crowd(trial.seconds, capacity, RUSH_PERCENT, f"--after={RECOVERY_SECONDS}")
        if kills:
            time.sleep(trial.seconds / 2)
            shop.kill(leader)
        return rush

    results = [trial.once(setup, load) for _ in trial.rounds]
    trial.all_confirmed(what, results)
    seconds = median(result.seconds("recovered_within_s") for result in results)
    trial.that(seconds <= RECOVERY_SECONDS, f"{what}: the full rate is back within {seconds:g} s, at most {RECOVERY_SECONDS}")


def slowest_answer(shop: Shop, listener: str, path: str, end: float) -> float:
    """Asks all nodes in turn, on new connections. Any status but 200 counts as no answer."""
    slowest = 0.0
    while not slowest or time.monotonic() < end:
        for node in shop.members:
            began = time.monotonic()
            if http("GET", shop.url(node, listener) + path, credential=shop.operator_key).status != 200:
                return math.inf
            slowest = max(slowest, time.monotonic() - began)
            time.sleep(PROBE_PAUSE_SECONDS)
    return slowest


def pause(shop: Shop, node: int, sku: str) -> float:
    """The seconds until a pause is acknowledged. It is then in the log, so no later order is accepted."""
    began = time.monotonic()
    answer = http("POST", f"{shop.url(node, 'admin')}/v1/skus/{sku}/pause", credential=shop.operator_key)
    return time.monotonic() - began if answer.status == 200 else math.inf


def neighbours(trial: Trial) -> None:
    capacity = trial.capacity(Setup())
    # The console is a page, and the calls that fill it.
    probes = {"/readyz": "api", "/console": "admin", "/v1/skus": "admin", "/v1/cluster": "admin"}
    for _ in trial.rounds:
        with trial.shop(Setup()) as shop, ThreadPoolExecutor(len(probes)) as pool:
            key, follower = shop.run("key", "create", "other", "--role", "shop"), shop.leader() % len(shop.members) + 1
            # The small sale starts first, because its own set-up is not under test.
            small = Bench(shop, "small sale", trial.seconds + 1, [f"--capacity={SMALL_SALE_RATE}", "--at=100", "--connections=256"], key)
            before = {sku["sku"] for sku in shop.ask("sku", "list")}
            rush, end = shop.crowd(trial.seconds + 2 * ANSWER_SECONDS, capacity, RUSH_PERCENT), time.monotonic() + trial.seconds
            answers = {path: pool.submit(slowest_answer, shop, listener, path, end) for path, listener in probes.items()}
            (rushed,) = {sku["sku"] for sku in shop.ask("sku", "list")} - before
            time.sleep(max(0, end - time.monotonic()))
            took = {"a pause": pause(shop, follower, rushed)} | {path: answer.result() for path, answer in answers.items()}
            rush.result()
            sale = small.result()
        share = sale.point["counts"]["steps"] / (sale.point["counts"]["acknowledged"] + sum(sale.lost_holds.values()))
        trial.that(share >= SMALL_SALE_SHARE, f"beside a rush: {share:.1%} of another key's buyers bought, at least {SMALL_SALE_SHARE:.0%}")
        for what, seconds in took.items():
            trial.that(seconds <= ANSWER_SECONDS, f"in a rush: {what} succeeded within {seconds:.2f} s, at most {ANSWER_SECONDS}")


def sell_out(trial: Trial) -> None:
    options = f"--stock={DROP_UNITS}", "--patience-ms=60000"
    for setup in (Setup(), Setup(joined=False)):
        what = f"{setup}, {DROP_BUYERS} buyers for {DROP_UNITS} units"
        sides = trial.both(setup, lambda shop: shop.crowd(DROP_SECONDS, DROP_BUYERS / DROP_SECONDS, 100, *options))
        unanswered = sum(result.problems("unsent", "no-answer", "errors") for result in sides[0])
        sold = {result.point["counts"]["steps"] for result in sides[0]}
        trial.that(not unanswered and sold == {DROP_UNITS}, f"{what}: {sorted(sold)} sold, {unanswered} calls without an answer")
        for event, figure in {"sold out": "sold_out_after_s", "everybody answered": "answered_after_s"}.items():
            new, old = (median(result.seconds(figure) for result in side) for side in sides)
            trial.compared(new <= old + DROP_TOLERANCE_SECONDS, f"{what}: {event} after {new:.2f} s, with the other build {old:.2f} s")


def cost(trial: Trial) -> None:
    for setup in (Setup(), Setup(joined=False)):
        new, old = (median(result.rate for result in side) for side in trial.both(setup, lambda shop: shop.closed_loop(trial.seconds)))
        trial.compared(new >= CAPACITY_RATIO * old, f"{setup}: capacity ÷ the other build's is {new / old:.3f}, at least {CAPACITY_RATIO}")
        sides = trial.both(setup, partial(Shop.crowd, seconds=trial.seconds, capacity=old, percent=50))
        for call, calls in {"hold": "acknowledged", "confirm": "steps"}.items():
            new, old = (median(result.ms(calls, "p50") for result in side) for side in sides)
            what = f"{setup}: the median {call} at half load takes {new:.2f} ms, at most {LATENCY_RATIO} × {old:.2f}"
            trial.compared(new <= LATENCY_RATIO * old, what)


CURVES = {f"curve-{nodes}-{form}": Setup(nodes, form == "joined") for nodes in (1, 3) for form in ("joined", "single")}
COMPARISONS = {"sell-out": sell_out, "cost": cost}
CASES: dict[str, Callable[[Trial], None]] = {
    **{name: partial(curve, setup=setup) for name, setup in CURVES.items()},
    "kill": partial(recovery, setup=Setup(), kills=True),
    "slow-syncs": partial(recovery, setup=Setup(sync_ms=40)),
    "nginx": partial(recovery, setup=Setup(proxied=True)),
    "neighbours": neighbours,
    **COMPARISONS,
}


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("--generator", type=Path, help="the program that makes the load, if the nodes' build has no `bench overload`")
    parser.add_argument("--against", type=Path, help="the other build of the cases sell-out and cost")
    parser.add_argument("--seconds", type=int, default=5, help="of each run")
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--only", nargs="+", choices=["curve", *CASES], default=[], metavar="CASE", help=f"curve, {', '.join(CASES)}")
    args = parser.parse_args()
    if min(args.seconds, args.rounds) < 1:
        parser.error("--seconds and --rounds must be at least 1")
    if not args.against and COMPARISONS.keys() & args.only:
        parser.error("sell-out and cost need --against")
    # nginx inherits the limit.
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    trial = Trial(args)
    for name in (name for name in CASES if name.startswith(tuple(args.only or CASES))):
        if name in COMPARISONS and not args.against:
            print(f"skipped {name}: it needs --against", flush=True)
        else:
            CASES[name](trial)
    trial.end()


if __name__ == "__main__":
    main()
