"""A crowd queues for a hall. Half of the winners change seats or ticket kinds with their own tokens, and the leader is killed meanwhile.

No seat is sold twice, no rank is overtaken, nobody has more than her offer, every payment has its goods, and the draw verifies without a
warning. A replay of the change feed is the judge.
"""

import random
import secrets
import subprocess
import threading
import time
from collections import Counter, defaultdict, deque
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import suppress
from datetime import UTC, datetime
from http.client import HTTPException
from pathlib import Path
from typing import Any

from crowd import post_all
from harness import PATIENCE_SECONDS, SKU, Answer, Checks, Cluster, arguments, http, run, running, until
from holdfast import Holdfast, free_seats, sign_buyer_token
from holdfast.models import FeedEvent, LinePlace, Order

SHOW, ADULT, CHILD = "show", "adult", "child"
LINE = f"/v1/skus/{SHOW}/line"
ROW_SEATS = 20
LARGEST_PARTY = 4
BUYERS_PER_SEAT = 10
WINNERS_AT_ONCE = 16
TRIES = 4
REFUSALS = {"in-line", "seat-taken", "sold-out", "insufficient-stock"}


def seats_of(order: Order) -> set[str]:
    return {seat for line in order.lines for seat in line.seats}


def children_of(order: Order) -> int:
    return sum(line.quantity for line in order.lines if line.sku == CHILD)


def problem_of(answer: Answer) -> str:
    return str(answer.body.get("type", "")).split(":")[-1]


class Winners:
    """What the winners and their shop do."""

    def __init__(self, cluster: Cluster, shop: Holdfast, key: str) -> None:
        self.cluster, self.shop, self.key = cluster, shop, key
        self.plan = shop.plans.get(shop.skus.map(SHOW).plan)
        # The seats for which each payment was taken and not refunded.
        self.paid: dict[str, set[str]] = {}
        self.acts: list[str] = []

    def post(self, path: str, body: object, credential: str) -> Answer:
        key, deadline = secrets.token_hex(8), time.monotonic() + PATIENCE_SECONDS
        while time.monotonic() < deadline:
            with suppress(OSError, HTTPException):
                answer = http("POST", f"{self.cluster.url(random.choice(self.cluster.up()))}/v1/orders{path}", body, credential, key)
                if answer.status != 503 and "retry_after_ms" not in answer.body:
                    return answer
            time.sleep(0.1)
        raise TimeoutError(f"no answer to {body}")

    def pay(self, order: str, seats: set[str]) -> None:
        answer = self.post(f"/{order}/confirm", {"payment": f"pay-{order}"}, self.key)
        if answer.body.get("refund_required"):
            self.acts.append("payments refunded")
        else:
            self.paid[f"pay-{order}"] = seats

    def change(self, offer: Order, token: str, luck: random.Random) -> tuple[str, set[str]]:
        """Returns the order that she has in the end, and its seats."""
        own = sorted(seats_of(offer))

        def ask(lines: list[dict[str, Any]]) -> Answer:
            return self.post("", {"buyer": offer.buyer, "replaces": offer.id, "if_units": len(own), "lines": lines}, token)

        if luck.random() < 0.1:
            assert problem_of(more := ask([{"sku": ADULT, "quantity": len(own) + 1}])) == "order-state", more
            self.acts.append("extra seats refused")
        for attempt in range(TRIES):
            children = 0 if attempt else luck.randint(0, len(own))
            moves = children == children_of(offer) or luck.random() < 0.5
            free = own + (free_seats(self.plan, self.shop.skus.map(SHOW)) if moves else [])
            seats = free[luck.randint(0, len(free) - len(own)) :][: len(own)]
            kinds = {CHILD: seats[:children], ADULT: seats[children:]}
            answer = ask([{"sku": sku, "quantity": len(named), "seats": named} for sku, named in kinds.items() if named])
            if answer.status == 201:
                return answer.body["id"], set(seats)
            assert problem_of(answer) in REFUSALS, answer
            self.acts.append(f"changes refused with {problem_of(answer)}")
        return offer.id, set(own)

    def visit(self, offer: Order, changes: bool) -> None:
        luck, token = random.Random(offer.buyer), sign_buyer_token(self.key, buyer=offer.buyer)
        order, seats = self.change(offer, token, luck) if changes else (offer.id, seats_of(offer))
        if order != offer.id and luck.random() < 0.2:
            self.pay(offer.id, seats_of(offer))
        if luck.random() < 0.1:
            assert (answer := self.post(f"/{order}/release", {}, token)).status == 200, answer
        else:
            self.pay(order, seats)


class Replay:
    """The hall and the line, as the feed tells them."""

    def __init__(self, places: list[LinePlace], rows: int, children: int) -> None:
        self.places, self.children = {place.buyer: place for place in places}, children
        self.rows = {f"R{row}": bytearray(b"." * ROW_SEATS) for row in range(rows)}
        self.offers: dict[str, Order] = {}
        self.newest: dict[str, Order] = {}
        self.faults: Counter[str] = Counter()
        # The ranks that wait, by kind and quantity.
        self.waiting: dict[tuple[str, int], deque[int]] = defaultdict(deque)
        for place in sorted(places, key=lambda place: place.rank or 0):
            self.waiting[place.choices[0], place.quantity].append(place.rank or 0)

    def fits(self, kind: str, quantity: int) -> bool:
        return (kind == ADULT or quantity <= self.children) and any(b"." * quantity in row for row in self.rows.values())

    def mark(self, order: Order, is_taken: bool) -> None:
        self.children += -children_of(order) if is_taken else children_of(order)
        for row, number in (seat.split("-") for seat in seats_of(order)):
            sign = ord("x" if is_taken else ".")
            self.faults["seats given twice"] += self.rows[row][int(number) - 1] == sign
            self.rows[row][int(number) - 1] = sign

    def take(self, event: FeedEvent) -> None:
        if event.type == "order-held":
            self.hold(event.order)
        elif event.type == "order-released" and not event.order.replaced_by:
            self.mark(event.order, is_taken=False)

    def hold(self, order: Order) -> None:
        place, old, offer = self.places[order.buyer], self.newest.get(order.buyer), self.offers.setdefault(order.buyer, order)
        earlier = [wish for wish, ranks in self.waiting.items() if ranks and ranks[0] < (place.rank or 0)]
        overtakes = not (old and seats_of(order) <= seats_of(old)) and any(self.fits(*wish) for wish in earlier)
        if old:
            self.mark(old, is_taken=False)
        else:
            self.waiting[place.choices[0], place.quantity].remove(place.rank or 0)
        self.mark(order, is_taken=True)
        if old and children_of(order) > children_of(old):
            overtakes |= any(kind == CHILD and quantity > self.children for kind, quantity in earlier)
        self.faults["ranks overtaken"] += overtakes
        is_same_offer = (order.expires_at, order.replaces) == (offer.expires_at, old and old.id)
        self.faults["orders beyond their offer"] += len(seats_of(order)) > place.quantity or not is_same_offer
        self.newest[order.buyer] = order


def queue(cluster: Cluster, key: str, rows: int, children: int, seconds: int) -> None:
    """Returns when the list of the draw is frozen, and its board saved."""
    (cluster.dir / "hall.csv").write_text("row,seats\n" + "".join(f"R{row},1..{ROW_SEATS}\n" for row in range(rows)))
    cluster.run("sale", "create", SHOW, "--plan", cluster.run("plan", "add", "hall.csv"))
    cluster.run("sku", "create", ADULT, "--sale", SHOW)
    cluster.run("sku", "create", CHILD, "--sale", SHOW, "--stock", children)
    closes, luck = time.time() + seconds, random.Random(0)
    draw = [f"--draw-at={datetime.fromtimestamp(closes, UTC).isoformat(timespec='seconds')}", "--beacon=dice", "--beacon-format=decimal:0"]
    cluster.run("line", "set", SHOW, *draw, f"--max-quantity={LARGEST_PARTY}", f"--per-second={max(5, rows // 4)}", "--offer-ttl-ms=600000")
    buyers = range(rows * ROW_SEATS * BUYERS_PER_SEAT)
    joins = ({"buyer": f"fan-{at}", "quantity": luck.randint(1, LARGEST_PARTY), "choices": [ADULT if at % 10 else CHILD]} for at in buyers)
    assert all(answer.status == 202 for answer in post_all(cluster, LINE, joins, key))
    time.sleep(max(0, closes - time.time()))
    until("the freeze", lambda: all(http("GET", cluster.url(node) + LINE).body["draw"]["roll"] for node in cluster.up()))
    (cluster.dir / "frozen.json").write_text(cluster.run("line", "show", SHOW, "--json"))


def sell(cluster: Cluster, winners: Winners, kill_after: int) -> list[FeedEvent]:
    """Draws, and lets the winners come until the hall is sold. Returns the feed."""
    events, visits = list[FeedEvent](), list[Future[None]]()

    def follow() -> None:
        for event in winners.shop.events(from_=0):
            if getattr(event, "reason", "") == "the end":
                return
            events.append(event)
            if event.type == "order-held" and not event.order.replaces:
                visits.append(pool.submit(winners.visit, event.order, len(visits) % 2 == 0))

    def is_sold() -> bool:
        for visit in visits:
            visit.result()
        board = winners.shop.lines.board(SHOW)
        return board.final and board.held == 0

    with ThreadPoolExecutor(WINNERS_AT_ONCE) as pool:
        (follower := threading.Thread(target=follow, daemon=True)).start()
        cluster.run("line", "draw", SHOW, "--beacon=4")
        until("the first winners", lambda: len(visits) >= kill_after)
        cluster.kill(killed := cluster.leader())
        cluster.leader()
        cluster.serve(killed)
        until("the sell-out", is_sold)
        cluster.run("sku", "adjust", SKU, "--delta=1", "--reason=the end")
        until("the end of the feed", lambda: not follower.is_alive())
    return events


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("released", type=Path, help="the program of the previous release, whose verifier must accept the draw")
    parser.add_argument("--seats", type=int, default=5000, help=f"{BUYERS_PER_SEAT} buyers come for each")
    parser.add_argument("--seconds", type=int, default=20, help="until the list of the draw freezes; later buyers wait behind it")
    args = parser.parse_args()
    rows, children = args.seats // ROW_SEATS, args.seats // 5
    with running(args.holdfast, args.base_port, access_secret=True) as cluster:
        key = cluster.ask_for_keys()
        queue(cluster, key, rows, children, args.seconds)
        shop = cluster.enter_context(Holdfast(cluster.urls("api"), admin=cluster.urls("admin"), key=key))
        winners = Winners(cluster, shop, key)
        events = sell(cluster, winners, kill_after=args.seats // 8)
        replay = Replay(list(shop.places.list(SHOW, limit=1000)), rows, children)
        for event in events:
            replay.take(event)
        changed = sum(order.replaces is not None for order in replay.newest.values())
        print(*(f"{count:6} {what}" for what, count in sorted(Counter(winners.acts).items())), sep="\n")
        checks.that(changed >= 0.4 * len(replay.offers), f"{len(replay.places):,} buyers, {len(replay.offers):,} offers, {changed:,} changed")
        for fault, count in replay.faults.items():
            checks.that(count == 0, f"{count} {fault}")
        goods = {event.order.payment: seats_of(event.order) for event in events if event.type == "order-confirmed"}
        sold = sum(map(len, goods.values()))
        checks.that(goods == winners.paid and sold == rows * ROW_SEATS, f"{len(winners.paid):,} payments have their {sold:,} seats")
        places = ((order.id, shop.places.get(replay.places[buyer].id).order) for buyer, order in replay.newest.items())
        checks.that(all(shown and shown.id == newest for newest, shown in places), "each place shows its newest order")
        for program in (args.holdfast, args.released):
            command = [str(program), "line", "verify", SHOW, f"--frozen={cluster.dir}/frozen.json", f"--api={cluster.urls('api')}"]
            said = subprocess.check_output(command, env={}, stderr=subprocess.STDOUT, text=True)
            warnings = [line for line in said.splitlines() if "warning" in line.lower()]
            checks.that(not warnings, f"{run(program, '--version')} verifies the draw, with the warnings {warnings}")
    checks.end()


if __name__ == "__main__":
    main()
