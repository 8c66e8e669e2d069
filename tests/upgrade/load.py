"""What goes on during an upgrade: the previous release's load generator, a shop with the SDK, and buyers who never retry."""

import json
import signal
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

from buyers import Buyers, buying
from harness import PATIENCE_SECONDS, SKU, Checks, Cluster, call, until
from holdfast import Holdfast, HoldfastError

# It runs until it is interrupted. It has an operator's key, so its releases would bury the raise in the audit log.
GENERATOR = ("bench", "mix", "--check", "--json", "--skus=4", "--release=0", "--connections=18", "--seconds=1h")
SHOP_THREADS, PURCHASE_PAUSE_SECONDS = 4, 0.05


@contextmanager
def generating(cluster: Cluster, rate: int, checks: Checks) -> Iterator[None]:
    """The generator compares all responses with the feed."""

    def has_sold() -> bool:
        if generator.poll() is not None:
            raise RuntimeError("the load generator has ended")
        skus = call(f"{cluster.url(1, 'admin')}/v1/skus", credential=cluster.operator_key)["skus"]
        return any(sku["held"] + sku["confirmed"] for sku in skus if sku["sku"].startswith("bench-"))

    environment = map("=".join, cluster.environment().items())
    generator = cluster.start("load", "env", "-i", *environment, cluster.program, *GENERATOR, f"--rate={rate}")
    # It gives up if a node restarts before it has connected.
    until("the load", has_sold)
    yield
    checks.that(generator.poll() is None, "the load has lasted through all steps")
    generator.send_signal(signal.SIGINT)
    code, output = generator.wait(2 * PATIENCE_SECONDS), cluster.log("load")
    report, _ = json.JSONDecoder().raw_decode(output, output.index("{"))
    judged = report["check"]
    is_sound = code == 0 and judged["orders"] > 0 and not judged["oddities"] and not report["violations"]
    checks.that(is_sound, f"the generator's responses agree with the feed: {judged}; violations: {report['violations']}")


@contextmanager
def purchasing(cluster: Cluster, key: str, checks: Checks) -> Iterator[None]:
    """Each purchase is a hold and its confirm, with the SDK's own retries. Its requests need no newer level than 6."""
    paid: dict[str, str] = {}
    failed: list[str] = []
    done = threading.Event()

    def purchase(thread: int) -> None:
        while not done.wait(PURCHASE_PAUSE_SECONDS):
            try:
                held = shop.orders.create(buyer=f"shopper-{thread}", lines=[{"sku": SKU, "quantity": 1}])
                paid[held.id] = shop.orders.confirm(held.id, payment=f"pay-{held.id}").status
            except HoldfastError as error:
                failed.append(repr(error))

    with Holdfast(cluster.urls("api"), key=key) as shop, ThreadPoolExecutor(SHOP_THREADS) as pool:
        threads = pool.map(purchase, range(SHOP_THREADS))
        try:
            yield
        finally:
            done.set()
        list(threads)
        stored = {order.id: order.status for thread in range(SHOP_THREADS) for order in shop.orders.list(buyer=f"shopper-{thread}")}
    checks.none(failed, f"failures beside {len(paid)} purchases")
    checks.that(stored == paid and set(paid.values()) == {"confirmed"}, f"they are the shop's {len(stored)} orders, all confirmed")


@contextmanager
def under_load(cluster: Cluster, shop_key: str, rate: int, checks: Checks) -> Iterator[Buyers]:
    """Afterwards no purchase has failed, no order is lost, and the digests are equal."""
    with generating(cluster, rate, checks), purchasing(cluster, shop_key, checks), buying(cluster, credential=shop_key) as buyers:
        yield buyers
    buyers.check_none_lost(checks)
    check_digests(cluster, checks)


def check_digests(cluster: Cluster, checks: Checks) -> None:
    verdict = cluster.run("verify", "--from", cluster.urls("admin")).splitlines()[-1]
    differing = [node for node in cluster.members if "different states" in cluster.log(f"node-{node}")]
    checks.that("agree on digest" in verdict and not differing, f"{verdict}; nodes that have logged a difference: {differing}")
