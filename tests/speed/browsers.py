"""Browsers buy at an opening and in a crowd, and a shop's confirms get past them. Needs root, an optimized build and a quiet machine.

Each run has a new cluster. Rates and times are medians of the rounds. Counts of failures must hold in every round.
"""

import argparse
import math
import resource
import socket
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from pathlib import Path
from statistics import median
from urllib.parse import urlsplit

from browsers_site import FRONT, Phase, Shop, make_void
from harness import NODES, Checks, arguments, isolate

PAGES = 6000
# With the connections to the nodes, they fill the 16,384 of one worker of nginx.
LARGEST_WAVE = 12_000
LOAD_RATE = 1000
# Straight from a node, a page needs a handshake. If loading fell behind, it would count as polling.
TLS_LOAD_RATE = 400
PROTOCOLS = ("TLSv1.2", "TLSv1.3")
PLAIN_FACTOR = 2
# The least successes ÷ capacity, by the percentage of the capacity that arrives.
LEAST_SHARES = {200: 0.8, 500: 0.7}
# A crowd of which fewer arrive has not been sent.
LEAST_ARRIVED = 0.9
SEATS = 20_000
CONFIRM_P99_MS = 1000
FAULT_PAGES, FAULT_AFTER_SECONDS, FAULT_WITHIN = 3000, 1, "4s"
# Two elections of one build differ by about this much.
FAULT_TOLERANCE_MS = 250
# More than nginx passes on at once. Its queue alone would make most buyers wait a second.
SLOW_CALLERS, SLOW_CALLERS_MS = 300, 500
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
            shop.set_up(edit)
            yield shop

    def confirms(self, what: str, phases: list[Phase]) -> None:
        failed = sum(sum(phase["confirms"]["failed"].values()) for phase in phases)
        self.that(not failed, f"{what}: {failed} confirms failed")
        for client in ("running", "new"):
            p99 = median(ms(phase["confirms"][f"{client}_client"], "p99") for phase in phases)
            self.that(p99 < CONFIRM_P99_MS, f"{what}: the p99 of a {client} client's confirms is {p99:.0f} ms, below {CONFIRM_P99_MS}")


def ms(quantiles: dict[str, float] | None, name: str) -> float:
    return quantiles[f"{name}_ms"] if quantiles else math.inf


def press(shop: Shop, pages: int, *more: str, at_opening: Callable[[], None] | None = None) -> Phase:
    options = f"--front={FRONT}", f"--pages={pages}", f"--load-rate={LOAD_RATE}", *more
    return shop.bench("opening", *options, at_opening=at_opening)["the opening"]


def wave(trial: Trial, protocol: str, workers: int, pages: int) -> Phase:
    with trial.shop(lambda config: config.replace("only = true", "only = false") if protocol == "plain" else config) as shop:
        shop.start_nginx(protocol, workers)
        return press(shop, pages)


def all_hold(trial: Trial, what: str, pages: int, phases: list[Phase]) -> None:
    errors = sum(phase["problems"].get(status, 0) for phase in phases for status in ("502", "504"))
    fewest = min(phase["succeeded"] for phase in phases)
    trial.that(not errors and fewest == pages, f"{what}: {fewest} hold, after {errors} answers 502 or 504")
    trial.confirms(what, phases)


def opening(trial: Trial, workers: int) -> None:
    rounds = [{protocol: wave(trial, protocol, workers, PAGES) for protocol in ("plain", *PROTOCOLS)} for _ in trial.rounds]
    took = {protocol: median(each[protocol]["last_success_after_s"] or math.inf for each in rounds) for protocol in rounds[0]}
    for protocol in PROTOCOLS:
        what = f"{PAGES} pages, {protocol}, workers: {workers}"
        all_hold(trial, what, PAGES, [each[protocol] for each in rounds])
        found = f"the last holds after {took[protocol]:.2f} s, at most {PLAIN_FACTOR} × {took['plain']:.2f} with plain HTTP"
        trial.that(took[protocol] <= PLAIN_FACTOR * took["plain"], f"{what}: {found}")


def largest(trial: Trial, workers: int) -> None:
    for protocol in PROTOCOLS:
        phases = [wave(trial, protocol, workers, LARGEST_WAVE) for _ in trial.rounds]
        all_hold(trial, f"{LARGEST_WAVE} pages, {protocol}, workers: {workers}", LARGEST_WAVE, phases)


def slow_callers(trial: Trial) -> None:
    """Callers that never finish their bodies must not take the places of nginx's limit."""
    with trial.shop() as shop, ExitStack() as callers:
        shop.start_nginx(PROTOCOLS[0], 1)

        def at_opening() -> None:
            for _ in range(SLOW_CALLERS):
                caller = callers.enter_context(socket.create_connection((urlsplit(FRONT).hostname, 80)))
                caller.sendall(b"POST /v1/orders HTTP/1.1\r\nHost: shop.example\r\nContent-Length: 99\r\n\r\n{")

        phase = press(shop, FAULT_PAGES, f"--within-ms={FAULT_WITHIN}", at_opening=at_opening)
    what = f"{FAULT_PAGES} pages beside {SLOW_CALLERS} slow callers"
    all_hold(trial, what, FAULT_PAGES, [phase])
    trial.that(ms(phase["wait"], "p50") < SLOW_CALLERS_MS, f"{what}: the median wait is {ms(phase['wait'], 'p50'):.0f} ms")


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
            shop.start_nginx(PROTOCOLS[0], 1)
            leader = shop.leader()

            def at_opening() -> None:
                time.sleep(FAULT_AFTER_SECONDS)
                strike(shop, leader)

            return press(shop, FAULT_PAGES, f"--within-ms={FAULT_WITHIN}", at_opening=at_opening)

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
}
CASES: dict[str, Callable[[Trial], None]] = {
    **{f"opening-{workers}": partial(opening, workers=workers) for workers in (1, 2)},
    **{f"largest-{workers}": partial(largest, workers=workers) for workers in (1, 2)},
    **{f"visits-{button}": partial(visits, button=button) for button in ("unit", "seat", "join")},
    **FAULTS,
    "slow": slow_callers,
    "polling": polling,
}


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("--generator", type=Path, help="the program that makes the load, if the nodes' build has no `bench opening`")
    parser.add_argument("--against", type=Path, help="the other build of the faults, with its own nginx file")
    parser.add_argument("--rounds", type=int, default=1)
    parser.add_argument("--full", action="store_true", help="longer visits, also at twice the capacity; polling at the default limit")
    groups = sorted({name.partition("-")[0] for name in CASES} | set(CASES))
    parser.add_argument("--only", nargs="+", choices=groups, default=list(CASES), metavar="CASE", help=", ".join(groups))
    args = parser.parse_args()
    chosen = [name for name in CASES if name.startswith(tuple(args.only))]
    if args.rounds < 1 or FAULTS.keys() & chosen and not args.against:
        parser.error("--rounds must be at least 1, and the faults need --against")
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
