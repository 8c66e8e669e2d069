"""Buyers pay all at once at a node that has restarted from a snapshot, which lacks the references of their holds.

The cluster asks for keys, and one node is down. Days later some buyers are erased, and the node restarts again.
"""

import asyncio
import os
import time
from collections import Counter
from collections.abc import Awaitable, Iterable

from harness import NODES, SKU, Checks, Cluster, arguments, call, http, running, until
from holdfast import AsyncHoldfast
from holdfast.models import Order

BURST = 12_000
# Of the buyers who have paid, so many are erased. As many others stay, because they have a new hold.
ERASED = 20
# The whole pool of blocking threads, one worker for each core, and the threads of the stores.
MOST_THREADS = 96 + (os.cpu_count() or 1) + 30
DAY_MS = 86_400_000
RESTARTED, OTHER, DOWN = NODES

# Buyer, reference, metadata and payment id.
Texts = tuple[object, ...]
GONE: Texts = ("", None, None, None)


def texts_of(cart: int, is_read: bool = False) -> Texts:
    """The answer to a confirm does not repeat the metadata."""
    return f"buyer-{cart % BURST}", f"cart-{cart}", {"note": f"note-{cart}"} if is_read else None, f"pay-{cart}"


def judge(answer: Order | BaseException, due: Texts) -> str:
    if isinstance(answer, BaseException):
        return f"{type(answer).__name__} {getattr(answer, 'code', '')}"
    return "right" if answer.status == "confirmed" and (answer.buyer, answer.reference, answer.metadata, answer.payment) == due else "wrong"


class Shop:
    def __init__(self, cluster: Cluster, client: AsyncHoldfast, checks: Checks) -> None:
        self.cluster, self.orders, self.checks = cluster, client.orders, checks
        self.ids: dict[int, str] = {}

    async def hold(self, cart: int) -> None:
        buyer, reference, note = f"buyer-{cart % BURST}", f"cart-{cart}", f"note-{cart}"
        order = await self.orders.create(buyer=buyer, lines=[{"sku": SKU, "quantity": 1}], reference=reference, metadata={"note": note})
        self.ids[cart] = order.id

    async def confirm(self, cart: int) -> Order:
        return await self.orders.confirm(self.ids[cart], payment=f"pay-{cart}")

    def restart_from_snapshot(self) -> None:
        admin, key = self.cluster.url(RESTARTED, "admin"), self.cluster.operator_key
        index = call(f"{admin}/v1/skus/{SKU}/audit", credential=key)["index"]
        folder = self.cluster.dir / f"node-{RESTARTED}/snapshots"

        def log_an_entry(_: float) -> None:
            self.cluster.buy(RESTARTED, key)

        until("a snapshot", lambda: any(int(file.name.split("-")[0]) >= index for file in folder.glob("*.snap")), log_an_entry)
        self.cluster.kill(RESTARTED)
        self.cluster.serve(RESTARTED)

    async def check(self, what: str, calls: Iterable[Awaitable[Order]], due: Iterable[Texts]) -> None:
        """Makes all calls at once, and counts the node's threads meanwhile."""
        began, threads, answers = time.monotonic(), 0, asyncio.gather(*calls, return_exceptions=True)
        while not answers.done():
            await asyncio.wait([answers], timeout=0.02)
            threads = max(threads, len(os.listdir(f"/proc/{self.cluster.processes[RESTARTED].pid}/task")))
        found = Counter(judge(answer, texts) for answer, texts in zip(answers.result(), due, strict=True))
        told = f"{what}: {dict(found)} in {time.monotonic() - began:.1f} s, with at most {threads} threads"
        self.checks.that(set(found) == {"right"} and threads <= MOST_THREADS, told)

    async def burst(self) -> None:
        carts = range(BURST)
        await asyncio.gather(*map(self.hold, carts))
        self.restart_from_snapshot()
        # Buyers do not pay in the order of their holds.
        mixed = sorted(carts, key=lambda cart: str(cart)[::-1])
        for what in ("confirms after a restart", "the same confirms again"):
            await self.check(what, map(self.confirm, mixed), map(texts_of, mixed))

    def erase(self, cart: int) -> str:
        answer = http("POST", f"{self.cluster.url(OTHER, 'admin')}/v1/erasures", {"buyer": texts_of(cart)[0]}, self.cluster.operator_key)
        return "erased" if answer.status == 200 else str(answer.body["type"].split(":")[-1])

    async def erasure(self) -> None:
        # A buyer can be erased only when her idempotency keys have expired.
        self.cluster.kill_all()
        self.cluster.node_options = [f"--clock-offset-ms={2 * DAY_MS}"]
        self.cluster.serve(RESTARTED, OTHER)
        erased, holding = range(ERASED), range(BURST + ERASED, BURST + 2 * ERASED)
        await asyncio.gather(*map(self.hold, holding))
        until("the erasures", lambda: all(self.erase(cart) == "erased" for cart in erased))
        refusals = set(map(self.erase, holding))
        self.checks.that(refusals == {"buyer-active"}, f"{ERASED} buyers are erased, and those with an open hold get {refusals}")
        # What an erased buyer orders later is new data.
        await asyncio.gather(*(self.hold(BURST + cart) for cart in erased))
        self.restart_from_snapshot()
        carts = [*range(3 * ERASED), *range(BURST, BURST + 2 * ERASED)]
        due = [GONE if cart in erased else texts_of(cart) for cart in carts]
        await self.check("confirms after the erasure and a restart", map(self.confirm, carts), due)
        due = [GONE if cart in erased else texts_of(cart, is_read=True) for cart in carts]
        await self.check("reads of those orders", (self.orders.get(self.ids[cart]) for cart in carts), due)
        hidden = [cart for cart in carts if not (await self.orders.page(reference=f"cart-{cart}")).orders]
        self.checks.that(hidden == list(erased), f"a search by reference finds all but {len(hidden)} of them")


async def main(checks: Checks) -> None:
    args = arguments(__doc__).parse_args()
    with running(args.holdfast, args.base_port, "[raft]\nsnapshot_every_entries = 150", access_secret=True) as cluster:
        key = cluster.ask_for_keys()
        # A root key would expire when the clocks jump.
        cluster.operator_key = cluster.run("key", "create", "staff", "--role", "operator")
        cluster.kill(DOWN)
        async with AsyncHoldfast(cluster.url(RESTARTED), admin=cluster.url(RESTARTED, "admin"), key=key) as client:
            shop = Shop(cluster, client, checks)
            await shop.burst()
            await shop.erasure()


if __name__ == "__main__":
    findings = Checks()
    asyncio.run(main(findings))
    findings.end()
