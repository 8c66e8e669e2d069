"""By the provider's books, each buyer has paid exactly for what she holds, while nodes and the shop are killed.

Buyers pay late, twice, for other lines and in cash. They return, exchange up and down, have surcharges declined, and dispute payments.
Notices come late and repeated, some refunds fail, and two sales are called off.

  amounts   the manual's shop, with several prices in an order and a fee. Only cash and failed refunds may go to a person
  plain     the shop of the guide of release 0.8.0, which sends no amounts. A person pays what the buyers of its cases are owed
"""

import argparse
import json
import signal
import sys
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

from books_buyers import BOOTS, GIG, PARKING, PLAY, PRICES, SALES, Buyer, Store
from books_ledger import Ledger
from caller import PAUSE_SECONDS, RETRY_SECONDS, Caller
from harness import HOST, TOP, Checks, Cluster, arguments, running, until

MODES = ("amounts", "plain")
BUYERS_AT_ONCE = 32
# The sale of each buyer, in turn.
TURNS = (*[BOOTS] * 6, GIG, PLAY)
MONEY, MOST_MONEY_LINES = TOP / "examples/fastapi/socks/money.py", 20
REASONS = {"late_payment", "second_payment", "mismatched_payment", "cancel", "partial_return", "call_off", "exchange"}


class Shop:
    """The process of books_shop.py. The next notice starts it again after a kill."""

    def __init__(self, cluster: Cluster, key: str, has_amounts: bool) -> None:
        self.cluster, self.caller = cluster, Caller([f"{HOST}:{cluster.base_port}"], "")
        self.ledger, self.lock, self.is_over, self.kills = Ledger(cluster.dir / "ledger.db"), threading.Lock(), False, 0
        settings = {"api": cluster.urls("api"), "key": key, "has_amounts": has_amounts, "host": HOST, "port": cluster.base_port}
        (cluster.dir / "shop.json").write_text(json.dumps(settings | {"ledger": "ledger.db"}))
        self.start()

    def start(self) -> None:
        path, program = f"PYTHONPATH={TOP}/sdk/python/src:{TOP}/examples/fastapi", Path(__file__).with_name("books_shop.py")
        self.process = self.cluster.start("shop", "env", path, sys.executable, "-B", program, "shop.json")

    def kill(self) -> None:
        with self.lock:
            self.process.kill()
            self.process.wait()

    def notify(self, payment: str = "") -> None:
        """Repeats a notice until the shop takes it. Without a payment, waits until the shop has handled all records."""
        deadline = time.monotonic() + RETRY_SECONDS
        while not self.caller.attempt("/", {"payment": payment}):
            with self.lock:
                assert not self.is_over and time.monotonic() < deadline, f"the shop does not take the notice {payment}"
                if (code := self.process.poll()) is not None:
                    assert code == -signal.SIGKILL, "the shop has failed"
                    self.kills += 1
                    self.start()
            time.sleep(PAUSE_SECONDS)


class Run:
    def __init__(self, cluster: Cluster, has_amounts: bool, buyers: int, seed: int) -> None:
        self.cluster, self.key = cluster, cluster.ask_for_keys()
        self.shop, staff = Shop(cluster, self.key, has_amounts), Caller.operator(cluster)
        self.store = Store(Caller.shop(cluster, self.key), staff, self.shop.ledger, self.shop.notify, has_amounts)
        self.buyers = [Buyer(f"buyer-{at}", TURNS[at % len(TURNS)], seed, self.store) for at in range(buyers)]
        for sale in SALES:
            staff.call("/v1/skus", {"sku": sale, "kind": "sale"})
        for sku in PRICES:
            within = {} if sku == PARKING else {"sale": sku.partition("-")[0]}
            staff.call("/v1/skus", {"sku": sku, "stock": 10**9, "late_confirm": "reacquire" if "adult" in sku else "refuse", **within})

    def for_each(self, buyers: Iterable[Buyer], act: Callable[[Buyer], None], events: Sequence[Callable[[], None]] = ()) -> None:
        """The events are spread over the buyers, so each hits some however fast the machine is."""
        pool = ThreadPoolExecutor(BUYERS_AT_ONCE)
        try:
            visits = [pool.submit(act, buyer) for buyer in buyers]
            for number, event in enumerate(events, 1):
                for visit in visits[: len(visits) * number // (len(events) + 1)]:
                    visit.result()
                event()
            for visit in visits:
                visit.result()
        except BaseException:
            with self.shop.lock:
                self.shop.is_over = True
            raise
        finally:
            pool.shutdown(wait=False, cancel_futures=True)

    def kill(self, with_shop: bool) -> None:
        """Kills the leader with the shop, or else another node."""
        leader = self.cluster.leader()
        node = leader if with_shop else next(node for node in self.cluster.members if node != leader)
        self.cluster.kill(node)
        if with_shop:
            self.shop.kill()
        self.cluster.leader()
        self.cluster.serve(node)
        self.store.acts.append("kills of a node")

    def call_off(self, sale: str) -> None:
        self.store.called_off.add(sale)
        self.store.staff.call(f"/v1/skus/{sale}/call-off", {"orders": "refund"})

    def sell(self, kills: int) -> None:
        events: list[Callable[[], None]] = [partial(self.kill, number % 3 != 2) for number in range(kills)]
        events.insert(kills * 2 // 3, partial(self.call_off, GIG))
        self.for_each(self.buyers, Buyer.run, events)
        self.call_off(PLAY)
        self.for_each(self.buyers, lambda buyer: buyer.send(1), [partial(self.kill, True)])
        until("the call-offs", lambda: all(self.store.staff.call(f"/v1/skus/{sale}/call-off")["state"] == "done" for sale in (GIG, PLAY)))

    def rest(self) -> None:
        """Afterwards the shop has handled each record, and knows of each refund that has failed."""
        for node in self.cluster.members:
            Caller.shop(self.cluster, self.key, node).call(f"/v1/skus/{PARKING}/availability?consistency=linearizable")
        self.shop.notify()
        for payment in self.shop.ledger.fail_pending():
            self.shop.notify(payment)

    def judge(self, checks: Checks, mode: str) -> None:
        ledger, live = self.shop.ledger, self.store.staff.listed("/v1/orders?status=confirmed&limit=1000", "orders")
        refunds, cases, owed = ledger.refunds(), ledger.rows("for-staff"), Counter(ledger.kept())
        for order in live:
            owed[order["buyer"]] -= self.store.worth(order)
        needless = []
        for name, case in cases.items():
            refund, record = refunds.get(name), case["record"] or {}
            if not self.store.has_amounts:
                owed[record["buyer"]] = min(0, owed[record["buyer"]])
            # With amounts a person pays only what the case says. After a dispute, the bank has taken that too.
            elif refund and refund.state in ("failed", "disputed"):
                owed[refund.buyer] -= 0 if refund.is_of_disputed else refund.cents
            elif record.get("paid_with") == "cash" and "amount" in record:
                owed[record["buyer"]] -= record["amount"]
            else:
                needless.append(case)
        print(f"{len(self.buyers):,} buyers, {len(live):,} with goods; {len(cases):,} cases for a person; {self.shop.kills} shops killed")
        print(f"refunds: {tally(refund.state for refund in refunds.values())}\n{tally(self.store.acts)}", flush=True)
        twice = [f"{buyer} has {-cents} too much" for buyer, cents in owed.items() if cents < 0]
        twice += [f"{key} asks for too much: {refund}" for key, refund in refunds.items() if refund.state == "too much"]
        checks.none(twice, f"{mode}: buyers who were refunded twice, or have goods that they have not paid for")
        checks.none([f"{buyer} is owed {cents}" for buyer, cents in owed.items() if cents > 0], f"{mode}: buyers who were forgotten")
        orders = Counter(order["buyer"] for order in live)
        checks.none([buyer for buyer, count in orders.items() if count > 1], f"{mode}: buyers who have two orders of one chain")
        if self.store.has_amounts:
            checks.none(needless, f"{mode}: cases for a person that are neither cash nor a failed refund")


def tally(things: Iterable[str]) -> str:
    return ", ".join(f"{count:,} {what}" for what, count in sorted(Counter(things).items()))


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.formatter_class = argparse.RawDescriptionHelpFormatter
    parser.add_argument("--buyers", type=int, default=10_000, help="at least 500, so that each kind of refund occurs")
    parser.add_argument("--kills", type=int, default=6, help="of nodes, during the sale; the shop dies with two in three")
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--only", nargs="+", choices=MODES, default=MODES)
    args = parser.parse_args()
    lines = sum(bool(line.strip()) and not line.strip().startswith('"""') for line in MONEY.read_text().splitlines())
    checks.that(lines <= MOST_MONEY_LINES, f"the shop's code for money has {lines} lines")
    for mode in args.only:
        with running(args.holdfast, args.base_port, access_secret=True) as cluster:
            run = Run(cluster, mode == "amounts", args.buyers, args.seed)
            run.sell(args.kills)
            run.rest()
            run.judge(checks, mode)
            reasons = [record["reason"] for record in run.store.staff.listed("/v1/refunds", "refunds")]
            checks.that(set(reasons) == REASONS, f"{mode}: the records have every reason: {tally(reasons)}")
    checks.end()


if __name__ == "__main__":
    main()
