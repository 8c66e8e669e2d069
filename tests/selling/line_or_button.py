#!/usr/bin/env python3
"""One sale by button, by line, and by line with the leader killed at the opening. Prints the figures as a table.

With the defaults it needs an optimized build, about 2 GB of memory and three and a half minutes.
"""

import json
import math
import subprocess
import sys
import time
from collections.abc import Callable
from contextlib import closing
from datetime import datetime
from http.client import HTTPConnection
from itertools import islice
from pathlib import Path
from typing import Any

from harness import HOST, NODES, Checks, Cluster, arguments, call, http, run, running, until

ROWS = [
    ("requests", "requests", "{:,}"),
    ("peak load, requests a second", "peak_per_second", "{:,}"),
    ("seconds from the opening until everybody has a true answer", "answered_after_s", "{:.2f}"),
    ("share of the quickest tenth among the winners", "quickest_tenth_percent", "{:.1f} %"),
    ("processor time a buyer, all nodes", "cpu_us_per_buyer", "{:.0f} µs"),
]


def bench(cluster: Cluster, options: list[str], meanwhile: Callable[[Cluster], None] = lambda _: None) -> Any:
    nodes = cluster.endpoints()
    with subprocess.Popen([cluster.program, "bench", "flash", "--line", "--json", *nodes, *options], stdout=subprocess.PIPE) as process:
        try:
            meanwhile(cluster)
            output = process.communicate()[0]
        finally:
            process.kill()
    if process.returncode != 0:
        raise RuntimeError(f"the sale failed: {output.decode()}")
    return json.loads(output)


def kill_the_leader_at_the_opening(cluster: Cluster) -> None:
    def newest() -> Any:
        return call(f"{cluster.url(1, 'admin')}/v1/skus")["skus"][-1]

    until("the time of the opening", lambda: newest()["opens_at"] is not None)
    sku = newest()
    time.sleep(max(0, datetime.fromisoformat(sku["opens_at"]).timestamp() - time.time() - 0.5))
    leader, deadline = cluster.leader(), time.monotonic() + 30
    while not (front := http("GET", f"{cluster.url(leader)}/v1/skus/{sku['sku']}/line").body.get("front")):
        if time.monotonic() > deadline:
            raise TimeoutError("the line does not open")
        time.sleep(0.002)
    cluster.processes[leader].kill()
    print(f"killed the leader when {front:,} of {sku['stock']:,} units were offered", flush=True)


def survivor(cluster: Cluster) -> int:
    return next(node for node in NODES if cluster.processes[node].poll() is None)


def served_tickets(cluster: Cluster, count: int) -> list[int]:
    """The first tickets that the change feed reports as served."""
    admin = cluster.port(survivor(cluster), "admin")
    with closing(HTTPConnection(HOST, admin, timeout=10)) as feed:
        feed.request("GET", "/v1/events?from=1")
        events = (json.loads(line[5:]) for line in feed.getresponse() if line.startswith(b"data:"))
        return list(islice((event["ticket"] for event in events if event["type"] == "place-served"), count))


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("--buyers", type=int, default=1_000_000)
    parser.add_argument("--units", type=int, default=10_000)
    parser.add_argument("--seconds", type=int, default=70, help="time in which the buyers join")
    given, checks = parser.parse_args(), Checks()
    options = [f"--buyers={given.buyers}", f"--units={given.units}", f"--seconds={given.seconds}", "--connections=512"]

    with running(given.holdfast, given.base_port) as cluster:
        calm = bench(cluster, options)
    with running(given.holdfast, given.base_port) as cluster:
        killed = bench(cluster, [*options, "--no-button"], kill_the_leader_at_the_opening)
        verified = json.loads(cluster.run("line", "verify", killed["line"]["sku"], "--json"))
        served = served_tickets(cluster, given.units)
        recompute = [sys.executable, Path(__file__).with_name("recompute.py"), f"--first={given.units}"]
        recomputed = run(*recompute, cluster.url(survivor(cluster)), killed["line"]["sku"]).split()

    sales = [calm["button"], calm["line"], killed["line"]]
    print(f"\n| {given.buyers:,} buyers, {given.units:,} units | button | line | line, leader killed at the opening |\n|---|---|---|---|")
    for name, field, form in ROWS:
        print("|", " | ".join([name, *("–" if sale[field] is None else form.format(sale[field]) for sale in sales)]), "|")
    print("", f"the buyers joined within {given.seconds} s", *sorted({*calm["notes"], *killed["notes"]}), sep="\nnote: ")

    # 3.3 standard deviations: one point with 10,000 units. A fair draw misses it once in a thousand.
    share, spread = calm["line"]["quickest_tenth_percent"], 100 / math.sqrt(given.units)
    checks.that(abs(share - 10) <= spread, f"the quickest tenth has {share:.1f} % of the line's units: 10 % ± {spread:.1f}")
    checks.that(not any("too late" in note for note in calm["notes"] + killed["notes"]), "every buyer was in the draw")
    expected = [{"rank": rank, "ticket": ticket} for rank, ticket in enumerate(served)]
    checks.that(verified["winners"] == expected, f"after the kill, the feed has the {len(served):,} winners of `line verify`, in their order")
    checks.that(list(map(int, recomputed)) == served, "the manual's description of a draw gives the same winners")
    checks.end()


if __name__ == "__main__":
    main()
