"""The plugin beside Vendure's own plugins for Stripe and Mollie."""

import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

from charges import WEBHOOK_SECRET, Charge, ends, ledger, mollie, stripe, try_mollie, with_address
from harness import until
from storefront import SOCKS, Shop
from vendure import Failed, Session

BUYERS, PAIRS = 200, 20
SHORT = ("--hold-ttl-ms", "3s")


def set_up(shop: Shop) -> None:
    """Step 4 of the manual."""
    handlers = {
        "stripe": ("stripe", {"apiKey": "sk_test_for_tests", "webhookSecret": WEBHOOK_SECRET}),
        "mollie": ("mollie-payment-handler", {"apiKey": "test_for_tests", "redirectUrl": "https://example.org/paid"}),
    }
    for code, (handler, arguments) in handlers.items():
        method = {
            "code": code,
            "enabled": True,
            "checker": {"code": "holdfast-hold", "arguments": []},
            "handler": {"code": handler, "arguments": [{"name": name, "value": value} for name, value in arguments.items()]},
            "translations": [{"languageCode": "en", "name": code}],
        }
        shop.admin.ask("mutation ($method: CreatePaymentMethodInput!) { createPaymentMethod(input: $method) { id } }", method=method)


def at_stripe(shop: Shop, buyer: Session) -> Charge:
    """Checks out until the intent is made within the hold, which may be short."""
    while True:
        assert "reason" not in buyer.check_out()
        try:
            return stripe(shop, buyer)
        except Failed as failure:
            assert str(failure) == "holdfast-hold-expired", failure
            buyer.go_back()


def expire(shop: Shop, sku: str) -> None:
    until("the end of the holds", lambda: shop.units(sku)[1] == 0, lambda _: time.sleep(0.3))


def sell_elsewhere(shop: Shop, sku: str) -> None:
    expire(shop, sku)
    shop.cluster.run("buy", sku, "--buyer", "somebody", "--confirm")


def in_time(shop: Shop) -> None:
    pin = shop.offer("pin", 9)
    charges = [at_stripe(shop, shop.guest("s-socks", {SOCKS: 1})), at_stripe(shop, shop.guest("s-pin", {pin: 1}))]
    charges.append(mollie(shop, shop.guest("m-pin", {pin: 1})))
    shop.that(shop.units("pin") == (7, 2), "Stripe and Mollie begin a payment beside the checker, and its unit is held")
    shop.that(charges[2].notify() // 100 == 2 and not shop.notes(shop.order(charges[2].code)), "an unpaid charge at Mollie gets no note")
    forged = charges[1].notify("another secret")
    shop.that(forged == 400 and not shop.notes(shop.order(charges[1].code)), "nor does a wrong signature, which is refused")
    with ThreadPoolExecutor(12) as pool:
        statuses = set(pool.map(Charge.notify, [charge.pay() for charge in charges] * 4))
    ends(shop, "four webhooks at once make one payment", charges, sold=3)
    shop.that(statuses <= {200, 201}, f"all are accepted: {statuses}")


def late(shop: Shop) -> None:
    for is_free in (True, False):
        for how in ("stripe", "stripe-cart", "mollie"):
            sku = f"late-{how}-{is_free}".lower()
            buyer = shop.guest(sku, {shop.offer(sku, 1, *SHORT): 1})
            charge = mollie(shop, buyer) if how == "mollie" else at_stripe(shop, buyer)
            if how == "stripe-cart":
                buyer.go_back()
            (expire if is_free else sell_elsewhere)(shop, sku)
            if how == "stripe" and not is_free:
                refusal = buyer.refusal("mutation { createStripePaymentIntent }")
                shop.that(refusal == "holdfast-hold-expired", "Stripe begins no payment after the hold")
            statuses = {charge.pay().notify(), charge.notify()}
            assert statuses <= {200, 201}, statuses
            ends(
                shop,
                f"a late payment ({how}), its unit {'free' if is_free else 'sold'}",
                [charge],
                **{"sold" if is_free else "refunded": 1},
            )


def without_checkout(shop: Shop) -> None:
    one = shop.offer("only-one", 1)
    charges = [stripe(shop, shop.guest(f"hasty-{number}", {one: 1})).pay() for number in range(3)]
    with ThreadPoolExecutor(3) as pool:
        list(pool.map(Charge.notify, charges))
    ends(shop, "three carts pay for one unit without a hold", charges, sold=1, refunded=2)


def dropped_by_vendure(shop: Shop) -> None:
    """The providers' plugins record none of these charges."""
    mug = shop.offer("mug", 20)
    for name, begin in (("Stripe", at_stripe), ("Mollie", mollie)):
        cancelled = begin(shop, shop.guest(f"cancelled-{name}", {mug: 1}))
        shop.admin.do(f"cancelOrder(input: {{ orderId: {shop.order(cancelled.code)['id']} }})")
        buyer = shop.guest(f"emptied-{name}", {mug: 1})
        emptied = begin(shop, buyer)
        (buyer.go_back() if name == "Stripe" else buyer).do("removeAllOrderLines")
        for charge in [cancelled.pay(), emptied.pay()] * 2:
            charge.notify()
        ends(shop, f"{name} charges a cancelled order and an empty cart", [cancelled, emptied], noted=2)
    buyer = shop.guest("twice", {mug: 1})
    tabs = [mollie(shop, buyer), mollie(shop, buyer), at_stripe(shop, buyer)]
    with ThreadPoolExecutor(3) as pool:
        list(pool.map(Charge.notify, [charge.pay() for charge in tabs]))
    ends(shop, "one order is paid in three tabs at once", tabs, sold=1, noted=2)


def too_little(shop: Shop) -> None:
    cup = shop.offer("cup", 5, *SHORT)
    buyer = shop.guest("greedy", {cup: 1})
    charge = at_stripe(shop, buyer).pay()
    buyer.go_back().add(cup)
    for _ in range(2):
        charge.notify()
    ends(shop, "a repeated webhook does not pay for a cart that has grown", [charge], noted=1)


def pay_later(shop: Shop) -> None:
    hat = shop.offer("hat", 5)
    charge = mollie(shop, shop.guest("later", {hat: 1}), at_once=False)
    for status in ("authorized", "paid"):
        charge.pay(status).notify()
        ends(shop, f"Mollie's pay-later method is {status}", [charge], sold=1)
    moved = with_address(shop.guest("later-moved", {hat: 1}))
    moved.check_out()
    charge = mollie(shop, moved, at_once=False)
    charge.pay("authorized").notify()
    ends(shop, "it is authorized for an order that was moved against the manual", [charge], noted=1)
    charge = mollie(shop, shop.guest("later-late", {shop.offer("last-hat", 1, *SHORT): 1}), at_once=False)
    sell_elsewhere(shop, "last-hat")
    charge.pay("authorized").notify()
    ends(shop, "it is authorized too late, and Mollie's handler cannot cancel", [charge], noted=1)


class Rush:
    """Of ten buyers five use Mollie, four use Stripe, and one uses Stripe without a checkout. Each webhook comes three times."""

    def __init__(self, shop: Shop) -> None:
        self.shop, self.pool = shop, ThreadPoolExecutor(32)
        pair = shop.offer("pair", PAIRS, "--per-buyer-limit", 1, "--hold-ttl-ms", "15s")
        with ThreadPoolExecutor(4) as pool:
            self.buyers = list(pool.map(lambda number: with_address(shop.guest(f"payer-{number}", {pair: 1})), range(BUYERS)))
        self.charges: dict[int, Charge] = {}
        self.statuses: Counter[int] = Counter()

    def begin(self, number: int) -> None:
        buyer = self.buyers[number]
        if number % 2:
            outcome = try_mollie(self.shop, buyer)
        else:
            outcome = (number % 10 and buyer.check_out().get("reason")) or self.intent(buyer)
        if isinstance(outcome, Charge):
            self.charges[number] = outcome.pay()
        else:
            assert outcome in ("holdfast-sold-out", "holdfast-unavailable", "holdfast-hold-expired"), outcome

    def intent(self, buyer: Session) -> Charge | str:
        try:
            return stripe(self.shop, buyer)
        except Failed as failure:
            buyer.go_back()
            return str(failure)

    def wave(self) -> list[Charge]:
        """All buyers without a charge try. Returns the new charges that have a hold."""
        waiting = [number for number in range(BUYERS) if number not in self.charges]
        # Mollie's call is slower, so in one crowd Stripe's buyers would get all units.
        for crowd in (waiting[:PAIRS], waiting[PAIRS:]):
            list(self.pool.map(self.begin, crowd))
        return [self.charges[number] for number in waiting if number in self.charges and number % 10]

    def notify(self, charges: list[Charge], times: int = 2) -> None:
        self.statuses.update(self.pool.map(Charge.notify, [charge for charge in charges for _ in range(times)]))

    def run(self) -> None:
        shop, began = self.shop, time.monotonic()
        first = self.wave()
        hasty = [charge for number, charge in self.charges.items() if number % 10 == 0]
        self.notify(first[:10])
        expire(shop, "pair")
        self.notify(first[10:14])
        ends(shop, "four webhooks after their holds, while pairs are free", first[10:14], sold=4)
        # The other late webhooks race the second wave.
        with ThreadPoolExecutor(1) as other:
            racing = other.submit(self.notify, first[14:16])
            second = self.wave()
        racing.result()
        self.notify(second)
        expire(shop, "pair")
        self.notify(hasty)
        until("the last pair", lambda: shop.units("pair") == (0, 0))
        self.notify(first[16:])
        charges = list(self.charges.values())
        self.notify(charges, times=1)
        self.pool.shutdown()
        ends(shop, f"{BUYERS} buyers, {PAIRS} pairs, {len(charges)} charges", charges, sold=PAIRS, refunded=len(charges) - PAIRS)
        kinds = Counter(f"{'Mollie' if c.id.startswith('tr_') else 'Stripe'} {'refunded' if c.refunds() else 'kept'}" for c in charges)
        shop.that(len(kinds) == 4, f"{time.monotonic() - began:.0f} s: {dict(kinds)}; answers to webhooks: {dict(self.statuses)}")
        shop.that(shop.units("pair") == (0, 0) and set(self.statuses) <= {200, 201}, "all pairs are sold, and no webhook failed")
        first[10].file.with_suffix(".refunds").write_text("1\n")
        shop.that(ledger(shop, charges)["sold"] == PAIRS - 1, "a planted refund is found")


def rush(shop: Shop) -> None:
    Rush(shop).run()


CASES = (set_up, in_time, late, without_checkout, dropped_by_vendure, too_little, pay_later, rush)
