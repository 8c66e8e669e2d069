"""Browsers buy at an opening and in a crowd, and a shop's confirms get past them. Needs root, an optimized build and a quiet machine.

Each run has a new cluster. Rates and times are medians of the rounds. Counts of failures must hold in every round.
"""

import argparse
import math
import re
import resource
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from statistics import median

from browsers_site import NODE_CORES, Phase, Shop, make_void, on
from harness import NODES, Checks, arguments, isolate

PAGES = 6000
LARGEST_WAVE = 12_000
# Pages a second. With TLS each needs a handshake. If loading fell behind, it would count as polling.
LOAD_RATE, TLS_LOAD_RATE = 1000, 400
# HAProxy shares its core with the browsers, and a handshake takes both some milliseconds.
HAPROXY_LOAD_RATE = 120
# Nobody orders for this long before an opening.
QUIET_SECONDS = 60
# The longest wait is at most this factor × the control's plus this time, and this share of that with the files of 0.8.0.
CONTROL_FACTOR, CONTROL_MS, RELEASED_SHARE = 2, 200, 0.2
UNITS, EARLY_BUYERS, EARLY_WINNERS = 1000, 1200, 900
# The least successes ÷ capacity, by the percentage of the capacity that arrives.
LEAST_SHARES = {200: 0.8, 500: 0.7}
EXCESS_SHARE = 0.8
# The most that the shipped front gives to buyers, and those that it needs beside them.
BUYERS_CONNECTIONS, SPARE_CONNECTIONS = 100_000, 1000
# The front shares the generator's core, so the nodes must be slower than without one.
EXCESS_NICENESS = 13
# A crowd of which fewer arrive has not been sent.
LEAST_ARRIVED = 0.9
SEATS = 20_000
CONFIRM_P99_MS = 1000
FAULT_PAGES, FAULT_AFTER_SECONDS, FAULT_WITHIN = 3000, 1, "4s"
# Two elections of one build differ by about this much.
FAULT_TOLERANCE_MS = 250
DEFAULT_MAX_CONNECTIONS, POLLING_FACTOR, POLLING_CORES = 16_384, 1.2, 0.5
# A page looks at least this often.
LOOK_SECONDS = 6


class Trial(Checks):
    def __init__(self, args: argparse.Namespace) -> None:
        super().__init__()
        self.args, self.rounds, self.is_full = args, range(args.rounds), bool(args.full)

    @contextmanager
    def shop(self, edit: Callable[[str], str] = str, program: Path | None = None) -> Iterator[Shop]:
        with Shop(program or self.args.holdfast, self.args.generator or self.args.holdfast) as shop:
            shop.set_up(edit, on(NODE_CORES))
            yield shop

    def confirms(self, what: str, phases: list[Phase]) -> None:
        failed = sum(sum(phase["confirms"]["failed"].values()) for phase in phases)
        self.that(not failed, f"{what}: {failed} confirms failed")
        for client in ("running", "new"):
            p99 = median(ms(phase["confirms"][f"{client}_client"], "p99") for phase in phases)
            self.that(p99 < CONFIRM_P99_MS, f"{what}: the p99 of a {client} client's confirms is {p99:.0f} ms, below {CONFIRM_P99_MS}")


def ms(quantiles: dict[str, float] | None, name: str) -> float:
    return quantiles[f"{name}_ms"] if quantiles else math.inf


def press(shop: Shop, pages: int, *more: str, at_opening: Callable[[], None] | None = None) -> dict[str, Phase]:
    rate = HAPROXY_LOAD_RATE if shop.front.startswith("https") else LOAD_RATE
    return shop.bench("opening", f"--pages={pages}", f"--load-rate={rate}", *more, at_opening=at_opening)


def all_hold(trial: Trial, what: str, pages: int, phases: list[Phase]) -> None:
    problems, fewest = sum(sum(phase["problems"].values()) for phase in phases), min(phase["succeeded"] for phase in phases)
    trial.that(not problems and fewest == pages, f"{what}: {fewest} hold, after {problems} refusals and errors")
    trial.confirms(what, phases)


def opening(trial: Trial) -> None:
    rounds: dict[str, list[dict[str, Phase]]] = {"HAProxy": [], "bare nginx": [], "the other build": []}
    for _ in trial.rounds:
        with trial.shop() as shop:
            shop.start_haproxy()
            rounds["HAProxy"].append(press(shop, PAGES, f"--seconds={QUIET_SECONDS - PAGES // HAPROXY_LOAD_RATE}"))
        with trial.shop(lambda config: config.replace("only = true", "only = false")) as shop:
            shop.start_bare_nginx()
            rounds["bare nginx"].append(press(shop, PAGES))
        with trial.shop(program=trial.args.against) as shop:
            shop.start_own_front()
            rounds["the other build"].append(press(shop, PAGES, "--patience=15"))
    longest = []
    for name, runs in rounds.items():
        openings = [each["the opening"] for each in runs]
        waits = [median(ms(phase["wait"], quantile) for phase in openings) for quantile in ("p50", "max")]
        counts = [median(phase["succeeded"] for phase in openings), median(sum(phase["problems"].values()) for phase in openings)]
        poll, load = (
            median(microseconds(each[what], unit) for each in runs) for what, unit in (("waiting", "served"), ("loading", "arrived"))
        )
        print(
            f"FIGURE {name}: {counts[0]:.0f} hold, {counts[1]:.0f} refusals, median wait {waits[0]:.0f} ms, longest {waits[1]:.0f} ms;",
            end=" ",
        )
        print(f"the front takes {poll:.0f} µs for a poll and {load:.0f} µs for a new page", flush=True)
        longest.append(waits[1])
    own, control, other = longest
    all_hold(trial, f"{PAGES} pages", PAGES, [each["the opening"] for each in rounds["HAProxy"]])
    trial.that(own <= CONTROL_FACTOR * control + CONTROL_MS, f"the longest wait is {own:.0f} ms, behind a bare nginx {control:.0f} ms")
    trial.that(own <= RELEASED_SHARE * other, f"the longest wait is {own:.0f} ms, with the other build {other:.0f} ms")


def microseconds(phase: Phase, unit: str) -> float:
    return float(1e6 * phase["nodes_cores"] * phase["seconds"] / phase[unit])


def arrival(trial: Trial) -> None:
    """The name of a buyer ends with her rank among those who press."""
    early = []
    for _ in trial.rounds if trial.is_full else range(1):
        with trial.shop() as shop:
            shop.start_haproxy()
            press(shop, PAGES, f"--stock={UNITS}")
            (sku,) = (one["sku"] for one in shop.ask("sku", "list") if one["stock"] == UNITS)
            winners = shop.ask("order", "list", f"--sku={sku}", f"--limit={UNITS}")["orders"]
            early.append(sum(int(re.findall(r"\d+$", order["buyer"])[0]) < EARLY_BUYERS for order in winners))
    trial.that(median(early) >= EARLY_WINNERS, f"{median(early):.0f} of {UNITS} winners are among the first {EARLY_BUYERS} who pressed")


def largest(trial: Trial) -> None:
    # HAProxy reserves two files for each connection.
    pages = min(LARGEST_WAVE, resource.getrlimit(resource.RLIMIT_NOFILE)[1] // 2 - SPARE_CONNECTIONS)
    phases = []
    for _ in trial.rounds:
        with trial.shop() as shop:
            shop.start_haproxy()
            shop.confirm_through_haproxy()
            phases.append(press(shop, pages)["the opening"])
    all_hold(trial, f"{pages} pages", pages, phases)


def excess(trial: Trial) -> None:
    """The public front has no TLS here: its handshakes would take the generator's core long before the nodes are busy."""

    def edit(text: str) -> str:
        # On a machine that allows fewer files, too, buyers must be refused before HAProxy is full. It reserves two files for each.
        most = min(BUYERS_CONNECTIONS, resource.getrlimit(resource.RLIMIT_NOFILE)[1] // 2 - SPARE_CONNECTIONS)
        return re.sub(r' ssl crt "\$HOLDFAST_CERTIFICATE".*', "", text).replace(f"fe_conn gt {BUYERS_CONNECTIONS}", f"fe_conn gt {most}")

    rounds = []
    for _ in trial.rounds:
        with trial.shop() as shop:
            shop.start_haproxy(edit, "http")
            shop.confirm_through_haproxy()
            shop.slow_down(EXCESS_NICENESS)
            rounds.append(shop.bench("visits", "--at=500", "--seconds=20"))
    crowds = [(each["500 %"], each["capacity"]["succeeded_per_second"]) for each in rounds]
    arrived = min(crowd["arrived"] / crowd["seconds"] / capacity for crowd, capacity in crowds)
    trial.that(arrived >= LEAST_ARRIVED * 5, f"excess: {arrived:.1f} times the capacity arrived")
    share = median(crowd["succeeded_per_second"] / capacity for crowd, capacity in crowds)
    trial.that(share >= EXCESS_SHARE, f"excess: {share:.2f} of the capacity succeeded, at least {EXCESS_SHARE}")
    trial.that(not any("timeout" in crowd["problems"] for crowd, _ in crowds), "excess: every request is answered within its deadline")
    trial.confirms("excess", [crowd for crowd, _ in crowds])


def visits(trial: Trial, button: str) -> None:
    percents = list(LEAST_SHARES) if trial.is_full else [max(LEAST_SHARES)]
    options = [f"--button={button}", f"--at={','.join(map(str, percents))}", f"--seconds={10 if trial.is_full else 6}"]
    rounds, elections = [], 0.0
    for _ in trial.rounds:
        with trial.shop() as shop:
            term = shop.term()
            shop.slow_down()
            rounds.append(shop.bench("visits", *options, *[f"--stock={SEATS}"] * (button == "seat")))
            elections += shop.term() - term
    trial.that(not elections, f"visits for a {button}: {elections:.0f} elections")
    for percent in percents:
        what, least = f"visits for a {button}, {percent} %", LEAST_SHARES[percent]
        crowds = [(each[f"{percent} %"], each["capacity"]["succeeded_per_second"]) for each in rounds]
        arrived = min(crowd["arrived"] / crowd["seconds"] / capacity for crowd, capacity in crowds)
        trial.that(arrived >= LEAST_ARRIVED * percent / 100, f"{what}: {arrived:.1f} times the capacity arrived")
        share = median(crowd["succeeded_per_second"] / capacity for crowd, capacity in crowds)
        trial.that(share >= least, f"{what}: {share:.2f} of the capacity succeeded, at least {least}")
        trial.confirms(what, [crowd for crowd, _ in crowds])


def fault(trial: Trial, name: str, strike: Callable[[Shop, int], None]) -> None:
    def once(program: Path) -> Phase:
        with trial.shop(program=program) as shop:
            shop.start_own_front()
            leader = shop.leader()

            def at_opening() -> None:
                time.sleep(FAULT_AFTER_SECONDS)
                strike(shop, leader)

            return press(shop, FAULT_PAGES, f"--within-ms={FAULT_WITHIN}", at_opening=at_opening)["the opening"]

    new, old = zip(*((once(trial.args.holdfast), once(trial.args.against)) for _ in trial.rounds), strict=True)
    fewest = min(phase["succeeded"] for phase in new)
    trial.that(fewest == FAULT_PAGES, f"{name}: {fewest} of {FAULT_PAGES} hold")
    own, other = (median(ms(phase["wait"], "mean") for phase in side) for side in (new, old))
    trial.that(own <= other + FAULT_TOLERANCE_MS, f"{name}: a buyer waits {own:.0f} ms on average, with the other build {other:.0f} ms")


def polling(trial: Trial) -> None:
    limit = DEFAULT_MAX_CONNECTIONS if trial.is_full else DEFAULT_MAX_CONNECTIONS // 4
    pages, seconds = round(POLLING_FACTOR * limit), 2 * LOOK_SECONDS
    phases = []
    for _ in trial.rounds:
        with trial.shop(lambda config: config.replace("[http]\n", f"[http]\nmax_connections = {limit}\n")) as shop:
            options = f"--front={shop.url(NODES[0])}", f"--pages={pages}", f"--load-rate={TLS_LOAD_RATE}", f"--seconds={seconds}"
            phases.append(shop.bench("opening", *options, "--patience=1")["waiting"])
    what = f"{pages} pages poll a node that allows {limit}"
    lost, served = max(phase["lost_connections"] for phase in phases), min(phase["served"] for phase in phases)
    trial.that(not lost and served >= limit * seconds / LOOK_SECONDS, f"{what}: {served} polls served, {lost} connections lost")
    cores = median(phase["nodes_cores"] for phase in phases)
    trial.that(cores < POLLING_CORES, f"{what}: the nodes take {cores:.2f} cores, below {POLLING_CORES}")


FAULTS: dict[str, Callable[[Trial], None]] = {
    "fault-kill": partial(fault, name="the leader is killed", strike=Shop.kill),
    "fault-silence": partial(fault, name="the leader's machine drops all packets", strike=Shop.silence),
    "fault-drain": partial(fault, name="the leader is drained", strike=Shop.drain),
}
CASES: dict[str, Callable[[Trial], None]] = {
    "opening": opening,
    "arrival": arrival,
    "largest": largest,
    "excess": excess,
    **{f"visits-{button}": partial(visits, button=button) for button in ("unit", "seat", "join")},
    **FAULTS,
    "polling": polling,
}


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("--generator", type=Path, help="the program that makes the load, if the nodes' build has no `bench opening`")
    parser.add_argument("--against", type=Path, help="the other build of the opening and the faults, with its own front")
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--full", action="store_true", help="longer visits, also at twice the capacity; polling at the default limit")
    groups = sorted({name.partition("-")[0] for name in CASES} | set(CASES))
    parser.add_argument("--only", nargs="+", choices=groups, default=list(CASES), metavar="CASE", help=", ".join(groups))
    args = parser.parse_args()
    chosen = [name for name in CASES if name.startswith(tuple(args.only))]
    if args.rounds < 1 or {"opening", *FAULTS} & set(chosen) and not args.against:
        parser.error("--rounds must be at least 1, and the opening and the faults need --against")
    args.generator, args.against = (path and path.resolve() for path in (args.generator, args.against))
    isolate()
    make_void()
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    trial = Trial(args)
    for name in chosen:
        CASES[name](trial)
    trial.end()


if __name__ == "__main__":
    main()
