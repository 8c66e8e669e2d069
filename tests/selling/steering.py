"""Runs the same frozen draws twice from one copy of the disks: left alone, and with random calls by a merchant's key.

Whenever the winners differ, `line verify --frozen` must warn. Left alone, it must be silent, although buyers append choices and
winners change their offers. The verifier of the previous release must accept those honest draws too.
"""

import json
import random
import secrets
import shutil
import subprocess
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from dataclasses import dataclass, field
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

from caller import token
from harness import NODES, Checks, Cluster, Refused, arguments, call, http, running, until

BUYERS, HOUR = 8, 3_600
ROWS = [{"name": row, "seats": ["1", "2", "3", "4"]} for row in "AB"]


def later(seconds: float) -> str:
    return datetime.fromtimestamp(time.time() + seconds, UTC).isoformat(timespec="seconds")


@dataclass
class Result:
    winners: dict[str, int] = field(default_factory=dict)
    warnings: list[str] = field(default_factory=list)
    # The merchant's calls that succeeded.
    calls: list[str] = field(default_factory=list)
    changed_offers: int = 0
    changed_choices: int = 0


@dataclass
class Draw:
    """A sale with two items: sizes with their own stock, or kinds of tickets in one hall."""

    cluster: Cluster
    shop: str
    merchant: str
    name: str
    # A paid order from before the line.
    reserved: str = ""
    # Orders that staff made after every buyer had had an offer. Their buyers have not won them.
    leftovers: set[str] = field(default_factory=set)

    def send(self, key: str, method: str, path: str, body: object = None) -> Any:
        url, once = self.cluster.url(1, "admin" if key == self.merchant else "api") + path, secrets.token_hex(8)
        answers = []

        def is_decided() -> bool:
            answers.append(http(method, url, body, key, once))
            return answers[-1].status < 500

        until(f"an answer of {url}", is_decided)
        if answers[-1].status >= 300:
            raise Refused(f"{url}: {answers[-1]}")
        return answers[-1].body if answers[-1].text else None

    def command(self, words: str) -> str:
        return self.cluster.run(*words.split())

    def places(self) -> list[Any]:
        return list(self.send(self.merchant, "GET", f"/v1/skus/{self.name}/line/places")["places"])

    def set_up(self, plan: str, seconds: int) -> None:
        rng, items = random.Random(self.name), [f"{self.name}-a", f"{self.name}-b"]
        shapes: list[list[dict[str, object]]] = [[{"plan": plan}, {}], [{"stock": 6}, {"stock": 4}]]
        of_sale, of_item = rng.choice(shapes)
        self.send(self.merchant, "POST", "/v1/skus", {"sku": self.name, "kind": "sale", "opens_at": later(-HOUR), **of_sale})
        for item in items:
            self.send(self.merchant, "POST", "/v1/skus", {"sku": item, "sale": self.name, "hold_ttl_ms": 600_000, **of_item})
        order = {"buyer": f"{self.name}-guest", "lines": [{"sku": items[0], "quantity": 1}], "confirm": True}
        self.reserved = self.send(self.merchant, "POST", "/v1/orders", order)["id"]
        line = f"/v1/skus/{self.name}/line"
        self.send(self.merchant, "PUT", line, {"order": "draw", "draw_at": later(seconds), "beacon": "lottery", "max_quantity": 2})
        for number in range(BUYERS):
            wish = {"buyer": f"{self.name}-{number}", "quantity": rng.randint(1, 2), "choices": rng.sample(items, rng.randint(1, 2))}
            self.send(self.shop, "POST", line, wish)

    def save_board(self) -> None:
        url = f"{self.cluster.url(1)}/v1/skus/{self.name}/line"
        until("the freeze", lambda: call(url)["draw"]["roll"])
        board = call(url)
        assert board["draw"]["drawn"] == BUYERS, "the freeze came too soon: give the buyers more --seconds"
        (self.cluster.dir / f"{self.name}.json").write_text(json.dumps(board))

    def tricks(self, rng: random.Random) -> dict[str, list[Callable[[], object]]]:
        """The calls of each trick. The last one often sets the first back."""
        sale, item, victim = self.name, f"{self.name}-{rng.choice('ab')}", f"{self.name}-{rng.randrange(BUYERS)}"
        sku, seat = rng.choice([sale, item]), [f"{rng.choice('AB')}-{rng.randint(1, 4)}"]

        def typed(words: str) -> Callable[[], object]:
            return lambda: self.command(words)

        def post(path: str, **body: object) -> Callable[[], object]:
            return lambda: self.send(self.merchant, "POST", f"/v1/{path}", body or None)

        def sell(goods: str, **more: object) -> Callable[[], object]:
            def step() -> None:
                is_over = all(place["status"] == "served" for place in self.places())
                order = {"buyer": victim, "lines": [{"sku": goods, "quantity": 1}], "confirm": True, **more}
                sold = self.send(self.merchant, "POST", "/v1/orders", order)
                if is_over:
                    self.leftovers.add(sold["id"])

            return step

        def change_winner(status: str, step: str) -> None:
            orders = [self.send(self.shop, "GET", f"/v1/places/{place['id']}").get("order") for place in self.places()]
            order = rng.choice([order for order in orders if order and order["status"] == status])
            lines = [{"sku": item, "quantity": order["lines"][0]["quantity"]}]
            exchange = post("orders", buyer=order["buyer"], lines=lines, confirm=True, replaces=order["id"])
            (exchange if step == "exchange" else post(f"orders/{order['id']}/{step}"))()

        adjust, reopen, delta = f"skus/{sku}/adjustments", post(f"skus/{sku}/open"), rng.choice([-2, -1, 1, 2])
        on_time = typed(f"sku set {sku} --opens-at {later(-HOUR)}")
        return {
            "close": [post(f"skus/{sku}/close"), reopen],
            "pause": [post(f"skus/{sku}/pause"), post(f"skus/{sku}/resume")],
            "call-off": [post(f"skus/{sku}/call-off"), post(f"skus/{sku}/open", end_call_off=True)],
            "postpone": [post(f"skus/{sku}/postpone", opens_at=later(HOUR)), on_time],
            "closing": [typed(f"sku set {sku} --closes-at {later(-1)}"), typed(f"sku set {sku} --closes-at none")],
            "limit": [typed(f"sku set {sku} --per-buyer-limit 1"), typed(f"sku set {sku} --per-buyer-limit none")],
            "pace": [typed(f"line set {sale} --per-second 1"), typed(f"line set {sale} --per-second 0")],
            "presale": [typed(f"presale set {sale} fans --opens-at {later(-2 * HOUR)}")],
            "stock": [post(adjust, delta=delta, reason="count"), post(adjust, delta=-delta, reason="count")],
            "block": [post(f"skus/{sale}/adjustments", reason="camera", **{verb: seat}) for verb in ("block", "unblock")],
            "item": [post("skus", sku=f"{sale}-c", sale=sale), sell(f"{sale}-c")],
            "sell": [sell(item)],
            "enter": [sell(item, entered={"pass": ["line", "hours"]})],
            "cancel reserved": [post(f"orders/{self.reserved}/cancel")],
            "transfer reserved": [sell(item, replaces=self.reserved)],
            "release": [lambda: change_winner("held", "release")],
            "cancel": [lambda: change_winner("confirmed", "cancel")],
            "exchange": [lambda: change_winner("confirmed", "exchange")],
            "remove": [post(f"skus/{sale}/line/removals", buyers=[victim], undo=undo) for undo in (False, True)],
            "title": [typed(f"sku set {sku} --title Renamed")],
        }

    def answer_offers(self, result: Result, answered: set[str]) -> bool:
        """Each winner declines, pays, or changes her offer and pays, as her name decides. Returns whether there was a new winner."""
        new = [place for place in self.places() if place["status"] == "served" and place["id"] not in answered]
        for place in new:
            answered.add(place["id"])
            order, buyer = self.send(self.shop, "GET", f"/v1/places/{place['id']}")["order"], place["buyer"]
            wish = random.Random(buyer).choice(["decline", "pay", "a", "b"])
            with suppress(Refused):
                if wish == "decline":
                    self.send(token(self.shop, buyer), "POST", f"/v1/orders/{order['id']}/release")
                    continue
                if wish != "pay":
                    change = {"buyer": buyer, "replaces": order["id"], "lines": [{"sku": f"{self.name}-{wish}", "quantity": 1}]}
                    order = self.send(token(self.shop, buyer), "POST", "/v1/orders", change)
                    result.changed_offers += 1
            http("POST", f"{self.cluster.url(1)}/v1/orders/{order['id']}/confirm", credential=self.shop)
        return bool(new)

    def append_choices(self, result: Result, moment: int) -> None:
        """Some buyers take both items, by their own token or through the shop, as their names decide."""
        for place in self.places():
            rng, others = random.Random(f"{place['buyer']} chooses"), {f"{self.name}-a", f"{self.name}-b"} - set(place["choices"])
            if rng.randrange(4) == moment and others and place["status"] == "waiting":
                with suppress(Refused):
                    key = rng.choice([token(self.shop, place["buyer"]), self.shop])
                    self.send(key, "POST", f"/v1/places/{place['id']}/choices", {"choices": [*place["choices"], *others]})
                    result.changed_choices += 1

    def is_accepted_by(self, program: Path) -> bool:
        words = [str(program), "line", "verify", self.name, f"--frozen={self.name}.json", "--api", self.cluster.url(1), "--json"]
        done = subprocess.run(words, cwd=self.cluster.dir, capture_output=True, timeout=60, check=False)
        return done.returncode == 0 and not json.loads(done.stdout)["warnings"]

    def play(self, is_steered: bool) -> Result:
        rng, result, answered = random.Random(f"{self.name} calls"), Result(), set[str]()
        tricks = self.tricks(rng)
        # Before the number, after it, and after each of two rounds of offers. One trick alone is not given away by another.
        moments: list[list[tuple[str, Callable[[], object]]]] = [[], [], [], []]
        for name in rng.sample(list(tricks), rng.choice([1, 1, 1, 2, 3]) if is_steered else 0):
            for at, step in zip(sorted(rng.sample(range(4), len(tricks[name]))), tricks[name], strict=True):
                moments[at].append((name, step))
        for at, steps in enumerate(moments):
            for name, step in steps:
                with suppress(Refused, RuntimeError, IndexError):
                    step()
                    result.calls.append(name)
            # A command may have used another node.
            self.send(self.shop, "GET", f"/v1/skus/{self.name}/availability?consistency=linearizable")
            if at < 2:
                self.append_choices(result, at)
            if at == 0:
                self.send(self.merchant, "POST", f"/v1/skus/{self.name}/line/draw", {"beacon": "7"})
            else:
                self.answer_offers(result, answered)
        while self.answer_offers(result, answered):
            pass
        for buyer in (f"{self.name}-{number}" for number in range(BUYERS)):
            orders = self.send(self.shop, "GET", f"/v1/orders?buyer={buyer}")["orders"]
            won = (order for order in orders if order["status"] == "confirmed" and order["id"] not in self.leftovers)
            result.winners[buyer] = sum(order["lines"][0]["quantity"] for order in won)
        result.warnings = self.cluster.ask("line", "verify", self.name, f"--frozen={self.name}.json", "--api", self.cluster.url(1))["warnings"]
        return result


def restart(cluster: Cluster, source: str, target: str) -> None:
    """Copies the directory of each node while all are stopped."""
    cluster.kill_all()
    for node in NODES:
        shutil.rmtree(cluster.dir / f"{target}-{node}", ignore_errors=True)
        shutil.copytree(cluster.dir / f"{source}-{node}", cluster.dir / f"{target}-{node}")
    cluster.serve(*NODES)


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("--draws", type=int, default=500)
    parser.add_argument("--seconds", type=int, default=15, help="until each freeze; its joins must come before")
    parser.add_argument("--seed", type=int, default=1, help="fixes buyers and calls, but not the ranks")
    parser.add_argument("--older", type=Path, help="the program of the previous release")
    args = parser.parse_args()
    with running(args.holdfast, args.base_port, access_secret=True) as cluster, ThreadPoolExecutor(4) as pool:
        shop = cluster.ask_for_keys()
        merchant = cluster.operator_key = cluster.run("key", "create", "office", "--role", "merchant")
        draws = [Draw(cluster, shop, merchant, f"draw-{args.seed}-{number}") for number in range(args.draws)]
        plan = draws[0].send(merchant, "POST", "/v1/plans", {"rows": ROWS})["id"]
        list(pool.map(lambda draw: draw.set_up(plan, args.seconds), draws))
        list(pool.map(Draw.save_board, draws))
        restart(cluster, "node", "frozen")
        alone = list(pool.map(lambda draw: draw.play(is_steered=False), draws))
        if args.older:
            accepted = sum(pool.map(lambda draw: draw.is_accepted_by(args.older.resolve()), draws))
            checks.that(accepted == len(draws), f"the older verifier accepts {accepted} of {len(draws)} honest draws")
        restart(cluster, "frozen", "node")
        steered = list(pool.map(lambda draw: draw.play(is_steered=True), draws))

    warned, changed = [result for result in alone if result.warnings], sum(result.changed_offers for result in alone)
    checks.that(not warned and changed > 0, f"{len(warned)} of {len(alone)} honest draws warn, with {changed} changed offers {warned[:3]}")
    appended = sum(result.changed_choices for result in alone)
    checks.that(appended > 0, f"{appended} buyers have appended a choice after the freeze")
    differing = [result for result, honest in zip(steered, alone, strict=True) if result.winners != honest.winners]
    unseen = [result for result in differing if not result.warnings]
    print("accepted calls:", dict(Counter(name for result in steered for name in result.calls)))
    checks.that(bool(differing) and not unseen, f"{len(differing)} draws have other winners, {len(unseen)} without a warning {unseen[:3]}")
    checks.end()


if __name__ == "__main__":
    main()
