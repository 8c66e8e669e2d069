#!/usr/bin/env python3
"""A third of a draw's buyers are removed while a node is down, and all join again. None of them wins, and each verifier accepts the draw."""

import csv
import time
from collections import Counter
from datetime import UTC, datetime
from pathlib import Path

from crowd import post_all
from harness import Checks, arguments, run, running, until

LINE = "/v1/skus/raffle/line"


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("released", type=Path, help="the program of the previous release, whose verifier must accept the draw")
    parser.add_argument("--buyers", type=int, default=300_000)
    parser.add_argument("--seconds", type=int, default=180, help="until the draw; all joins must come before")
    args = parser.parse_args()
    buyers = [f"{'fan' if number % 3 else 'bot'}-{number}" for number in range(args.buyers)]
    bots, units = buyers[::3], args.buyers // 30
    with running(args.holdfast, args.base_port, access_secret=True) as cluster:
        key, closes = cluster.ask_for_keys(), time.time() + args.seconds
        cluster.run("sku", "create", "raffle", "--stock", units)
        cluster.run("line", "set", "raffle", "--draw-at", datetime.fromtimestamp(closes, UTC).isoformat(timespec="seconds"))
        joined = post_all(cluster, LINE, ({"buyer": buyer, "confirm": True} for buyer in buyers), key)
        checks.that(all(answer.status == 202 for answer in joined), f"{len(joined):,} buyers have joined")
        assert time.time() < closes, "the draw came too soon: give the buyers more --seconds"
        cluster.kill(cluster.leader())

        (cluster.dir / "bots.txt").write_text("\n".join([*bots, buyers[1]]))
        (cluster.dir / "mistake.txt").write_text(buyers[1])
        for more in ([], ["--apply"]):
            began, report = time.monotonic(), cluster.ask("line", "remove", "raffle", "--file=bots.txt", *more)
            counts = {result: len(names) for result, names in report["buyers"].items()}
            checks.that(counts == {"removed": len(bots) + 1}, f"{'removal' if more else 'preview'}: {counts} in {time.monotonic() - began:.1f} s")
        undone = cluster.ask("line", "remove", "raffle", "--file=mistake.txt", "--undo", "--apply")["buyers"]
        checks.that(undone == {"restored": [buyers[1]]}, "a mistake is taken back")
        again = Counter(answer.body.get("rule") for answer in post_all(cluster, LINE, ({"buyer": bot} for bot in bots), key))
        checks.that(again == {"removed": len(bots)} and time.time() < closes, f"before the draw closes, all join again: {dict(again)}")

        time.sleep(max(0, closes - time.time()))
        until("all winners", lambda: cluster.ask("sku", "show", "raffle")["confirmed"] == units)
        cluster.run("line", "export", "raffle", "--out=results.csv")
        with (cluster.dir / "results.csv").open(encoding="utf-8-sig") as file:
            results = Counter((row["buyer"][:3], row["result"]) for row in csv.DictReader(file))
        expected = {("fan", "won"): units, ("fan", "lost"): args.buyers - len(bots) - units, ("bot", "left"): len(bots)}
        checks.that(results == expected, f"results: {dict(results)}")
        for program in (args.holdfast, args.released):
            said = run(program, "line", "verify", "raffle", f"--api={cluster.url(cluster.leader())}", env={})
            checks.that(said.startswith("verified") and "removed" in said, f"{run(program, '--version')}: {said.splitlines()[0]}")
    checks.end()


if __name__ == "__main__":
    main()
