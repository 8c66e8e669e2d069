"""A shop that follows the manual keeps its money right through chains of replacements, while the leader is killed and restarted.

Notices come late, repeated and to any order of a chain. Buyers pay twice, and send stale forms. The receiver of the webhooks fails now and
then. At the end an event is called off while notices still come. money_rules.py has what must hold then.
"""

import json
import secrets
import subprocess
from base64 import b64encode
from concurrent.futures import Executor, Future, ThreadPoolExecutor
from email.message import Message
from itertools import takewhile
from random import Random

from harness import PATIENCE_SECONDS, SKU, Checks, Cluster, arguments, running, until
from holdfast import Holdfast, verify_webhook
from holdfast.models import Order
from money_buyers import Buyer
from money_provider import BOOTS, GIG, SIZES, Provider
from money_rules import RULES, Account, by_buyer
from money_shop import Shop, Warehouse
from receiver import receive

KILLS = 5
BUYERS_AT_ONCE = 8
RACERS = 16
LARGEST_BASKET = 6
# One buyer in so many goes to the gig.
GIG_EVERY = 4
# The share of webhooks that get a 500. A third of those were processed, as when an answer is lost.
FAILING_WEBHOOKS = 0.15
CALL_OFF_RUNS = 5
SHOWN_VIOLATIONS = 3


def put_on_sale(operator: Holdfast) -> None:
    for sale in (BOOTS, GIG):
        operator.skus.create(sku=sale, kind="sale")
        for size in SIZES:
            operator.skus.create(sku=f"{sale}-{size}", sale=sale, stock=10**9, late_confirm="refuse" if size == "xl" else "reacquire")
        operator.lines.set(sale, order="arrival", max_quantity=LARGEST_BASKET)


def send_webhooks(cluster: Cluster, shop: Shop, warehouse: Warehouse, random: Random) -> None:
    """Starts the receiver, and `holdfast webhook`."""
    secret = f"whsec_{b64encode(secrets.token_bytes(32)).decode()}"

    def take(body: bytes, headers: Message) -> int:
        webhook = verify_webhook(body, headers, secret)
        luck = random.random() / FAILING_WEBHOOKS
        if luck > 2 / 3:
            warehouse.take(webhook)
        shop.count("webhooks failed" if luck < 1 else "webhooks accepted")
        return 500 if luck < 1 else 200

    (cluster.dir / "webhook.secret").touch(0o600)
    (cluster.dir / "webhook.secret").write_text(secret)
    environment = cluster.environment() | {"HOLDFAST_KEY": cluster.run("key", "create", "hooks", "--role", "viewer")}
    url = receive(cluster, take)
    options = [f"--url={url}", "--secret-file=webhook.secret", "--cursor=webhook.cursor", "--from=0", "--retry-after=500ms"]
    cluster.start("webhook", "env", "-i", *map("=".join, environment.items()), cluster.program, "webhook", *options)


def buy_while_leaders_die(cluster: Cluster, shop: Shop, buyers: list[Buyer]) -> None:
    """The buyers come in waves, so each kill hits some however fast the machine is."""
    pool = ThreadPoolExecutor(BUYERS_AT_ONCE)
    try:
        for first in range(KILLS):
            wave = [pool.submit(buyer.run) for buyer in buyers[first::KILLS]]
            for visit in wave[: len(wave) // 3]:
                visit.result()
            cluster.kill(killed := cluster.leader())
            cluster.leader()
            cluster.serve(killed)
            shop.connect()
            for visit in wave:
                visit.result()
    finally:
        pool.shutdown(cancel_futures=True)


def call_off(cluster: Cluster, shop: Shop) -> set[str]:
    """Repeats the command if it breaks off. Returns the payments that it has listed."""
    command, listed = [str(cluster.program), "order", "cancel", "--sale", GIG, "--apply", "--json"], set[str]()
    for _ in range(CALL_OFF_RUNS):
        done = subprocess.run(command, env=cluster.environment(), capture_output=True, text=True, timeout=5 * PATIENCE_SECONDS, check=False)
        listed |= shop.refund_called_off(json.loads(done.stdout or '{"orders":[]}'))
        if done.returncode == 0:
            return listed
        print(done.stderr.strip())
    raise RuntimeError("the gig cannot be called off")


def call_off_while_notices_come(cluster: Cluster, shop: Shop, buyers: list[Buyer], racers: Executor, random: Random) -> set[str]:
    """Most of the unsent notices start when the sale closes, and the others when the command has ended."""
    notices = [notice for buyer in buyers for notice in buyer.notices(0.7)]
    random.shuffle(notices)
    command = racers.submit(call_off, cluster, shop)
    until("the sale to close", lambda: command.done() or shop.ask(lambda client: client.skus.availability(GIG)).state != "open")
    sent: list[Future[None]] = [racers.submit(notice) for notice in notices]
    listed = command.result()
    during = sum(notice.done() for notice in sent)
    sent += [racers.submit(notice) for buyer in buyers for notice in buyer.notices(1)]
    for notice in sent:
        notice.result()
    print(f"calling off has listed {len(listed)} payments; {during} notices came during it, and {len(sent) - during} later")
    return listed


def orders_at_rest(operator: Holdfast, warehouse: Warehouse) -> list[Order]:
    """Waits until the warehouse has every event of the feed."""
    operator.skus.adjust(SKU, delta=1, reason="the end", idempotency_key="the-end")
    events = takewhile(lambda event: getattr(event, "reason", "") != "the end", operator.events(from_=0))
    ids = {f"{event.index}-{event.position}" for event in events}
    while missing := len(ids - warehouse.known_ids):
        until(f"one of {missing} webhooks", lambda: len(ids - warehouse.known_ids) < missing)
    return list(operator.orders.list(limit=1000))


def judge(checks: Checks, accounts: list[Account]) -> None:
    for name, rule in RULES.items():
        violations = [f"{account.buyer.name} {violation}" for account in accounts for violation in rule(account)]
        checks.that(not violations, f"{len(violations)} violations of {name}")
        for violation in violations[:SHOWN_VIOLATIONS]:
            print(f"       {violation}")


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("--chains", type=int, default=1000, help="one for each buyer")
    parser.add_argument("--seed", type=int, default=0)
    args, checks = parser.parse_args(), Checks()
    provider, warehouse, random = Provider(), Warehouse(), Random(args.seed)
    with running(args.holdfast, args.base_port, access_secret=True) as cluster, ThreadPoolExecutor(RACERS) as racers:
        shop = Shop(cluster, cluster.ask_for_keys(), provider)
        print(f"seed {args.seed}")
        operator = Holdfast(admin=cluster.urls("admin"), key=cluster.operator_key, attempt_timeout=PATIENCE_SECONDS)
        put_on_sale(cluster.enter_context(operator))
        send_webhooks(cluster, shop, warehouse, Random(args.seed))
        buyers = [Buyer(f"buyer-{at}", BOOTS if at % GIG_EVERY else GIG, args.seed, shop, racers) for at in range(args.chains)]
        buy_while_leaders_die(cluster, shop, buyers)
        listed = call_off_while_notices_come(cluster, shop, buyers, racers, random)
        orders = by_buyer(orders_at_rest(operator, warehouse))
    payments, parcels = by_buyer(provider.payments.values()), by_buyer(warehouse.parcels.values())
    print(f"{len(provider.payments)} payments, of which {len(shop.refused)} were refused; {KILLS} leaders killed")
    print(*(f"{count:6} {what}" for what, count in sorted(shop.tally.items())), sep="\n")
    chains = sum(len(orders[buyer.name]) > 1 for buyer in buyers)
    checks.that(chains == args.chains, f"{chains} chains have {sum(map(len, orders.values()))} orders")
    offers = sum(order.node == 0 and order.replaces is not None for chain in orders.values() for order in chain)
    checks.that(offers > 0, f"{offers} of them are changed offers of a line")
    # No order is old or erased here. The shop's records would otherwise make up for a payment that Holdfast drops.
    checks.that(not shop.tally["notices left to the shop's records"], "no notice is left to the shop's records")
    accounts = [Account(buyer, orders[buyer.name], payments[buyer.name], parcels[buyer.name], shop.refused, listed) for buyer in buyers]
    judge(checks, accounts)
    checks.end()


if __name__ == "__main__":
    main()
