"""Short stories that each use some features, and assert what happens. A log has each at its first level and at all later ones.

Where a level has changed a rule, the scene expects both results. So both sides of the rule are in the log.
"""

from collections.abc import Callable

from harness import until
from log_calls import Calls, expect, lines_of

Scene = Callable[[Calls], None]
SCENES: list[tuple[int, Scene]] = []
HOUR = 3_600
# A hold that expires while its scene waits.
SHORT_MS = 1_000


def since(level: int) -> Callable[[Scene], None]:
    return lambda scene: SCENES.append((level, scene))


@since(0)
def steps(c: Calls) -> None:
    mug, cup = c.sku("mug", stock=5, per_buyer_limit=3), c.sku("cup", stock=1)
    expect(c.post("skus", sku=mug, stock=1), "sku-exists")
    paid, dropped = c.hold("ann", {mug: 2, cup: 1}), c.hold("bob", {mug: 1})
    expect(c.order("ann", {mug: 2}), "buyer-limit")
    expect(c.order("cy", {mug: 3}), "insufficient-stock")
    expect(c.order("cy", {mug: 1, cup: 1}), "sold-out")
    expect(c.step(paid, "cancel"), "order-state")
    for _ in range(2):
        expect(c.step(paid, "extend"), "held")
        expect(c.step(dropped, "release"), "released")
    expect(c.step(dropped, "confirm"), "order-state", refund_required=True)
    expect(c.step(paid, "confirm"), "confirmed")
    expect(c.step(paid, "release"), "order-state")
    expect(c.adjust(mug, delta=-4), "adjustment-refused")
    expect(c.adjust(mug, delta=-1), stock=4)
    expect(c.step(paid, "cancel"), "cancelled")
    for quantity, result in ((1, "held"), (1, "held"), (2, "idempotency-key-reused")):
        expect(c.send("POST", "orders", {"buyer": c.name("di"), "lines": lines_of({mug: quantity})}, "shop", "same"), result)
    c.counts(mug, stock=4, held=1, confirmed=0)


@since(0)
def hours(c: Calls) -> None:
    gig = c.sku("gig", stock=5, opens_at=c.after(HOUR), title="A gig")
    expect(c.order("ann", {gig: 1}), "not-open")
    expect(c.patch(gig, opens_at=c.after(-HOUR)))
    held = c.hold("ann", {gig: 1})
    c.switch(gig, "close")
    expect(c.order("bob", {gig: 1}), "closed")
    expect(c.step(held, "confirm"), "confirmed")
    c.switch(gig, "open")
    expect(c.patch(gig, hold_ttl_ms=0))
    expect(c.order("bob", {gig: 1}), "confirmed")
    expect(c.patch(gig, closes_at=c.after(-1)))
    expect(c.order("cy", {gig: 1}), "closed")


@since(0)
def late_payments(c: Calls) -> None:
    kind = c.sku("kind", stock=2, hold_ttl_ms=SHORT_MS, late_confirm="reacquire")
    strict = c.sku("strict", stock=1, hold_ttl_ms=SHORT_MS, late_confirm="refuse")
    first, second, third = c.hold("ann", {kind: 1}), c.hold("bob", {kind: 1}), c.hold("cy", {strict: 1})
    c.await_expiry(third)
    expect(c.step(third, "extend"), "hold-expired")
    c.buy("di", {kind: 1})
    expect(c.step(first, "confirm"), "confirmed")
    for order in (second, third):
        expect(c.step(order, "confirm"), "hold-expired", refund_required=True)


@since(1)
def parts(c: Calls) -> None:
    mug, cup = c.sku("mug", stock=9, max_hold_ttl_ms=HOUR * 1000), c.sku("cup", stock=9)
    c.buy("ann", {c.sku("für " + "x" * 70, stock=1, title="t" * 300): 1})
    order = c.hold("ann", {mug: 5, cup: 2}, reference="web-1", metadata={"gift": "für Zoë"}, hold_ttl_ms=60_000)
    expect(c.step(order, "release", lines=lines_of({mug: 1})), "held")
    expect(c.step(order, "confirm"), "confirmed")
    expect(c.step(order, "cancel", lines=lines_of({mug: 5})), "more-than-left")
    expect(c.step(order, "cancel", "operator", lines=lines_of({mug: 1, cup: 2})), "confirmed")
    expect(c.send("DELETE", f"skus/{mug}"), "sku-in-use")
    expect(c.send("DELETE", f"skus/{cup}"))
    c.buy("bob", {c.sku("cup", stock=1): 1})
    expect(c.step(order, "cancel", lines=lines_of({mug: 3})), "cancelled")
    c.counts(mug, held=0, confirmed=0)


@since(4)
def line(c: Calls) -> None:
    cap = c.sku("cap", stock=3, per_buyer_limit=3, late_confirm="reacquire", hold_ttl_ms=SHORT_MS)
    late = c.hold("zoe", {cap: 1})
    c.await_expiry(late)
    c.line(cap, max_quantity=3, max_places=5, offer_ttl_ms=600_000)
    offer = c.wins(cap, "ann", quantity=2)
    party = c.waits(cap, "bob", quantity=3)
    expect(c.order("zed", {cap: 1}), "in-line")
    expect(c.step(late, "confirm"), "hold-expired", refund_required=True)
    single = c.wins(cap, "cy", confirm=True)
    leaver, last = c.waits(cap, "di"), c.waits(cap, "ed")
    expect(c.join(cap, "fay"), "line-full")
    expect(c.send("DELETE", f"places/{leaver}", by="buyer:di"), "left")
    expect(c.step(offer, "release", "buyer:ann"), "released")
    expect(c.step(c.offer(last), "confirm"), "confirmed")
    expect(c.step(single, "cancel"), "cancelled")
    expect(c.adjust(cap, delta=1))
    c.offer(party)
    expect(c.send("DELETE", f"places/{party}", by="shop"), "place-state")
    expect(c.send("DELETE", f"skus/{cap}/line"), ended=True)
    expect(c.join(cap, "gus"), "no-line")


@since(4)
def skipped_places(c: Calls) -> None:
    cap, empty = c.sku("cap", stock=1, per_buyer_limit=2), c.sku("empty", stock=0)
    c.buy("greedy", {cap: 1})
    c.line(cap)
    greedy, bot, last = (c.waits(cap, buyer) for buyer in ("greedy", "bot", "last"))
    expect(c.patch(cap, per_buyer_limit=1))
    expect(c.send("PATCH", "access", {"refuse_buyers": [c.name("bot")]}))
    expect(c.adjust(cap, delta=2))
    c.offer(last)
    c.has(f"places/{greedy}", status="over_limit")
    c.has(f"places/{bot}", status="left" if c.level >= 6 else "served")
    c.line(empty)
    c.waits(empty, "ann")
    expect(c.send("DELETE", f"skus/{empty}"), "sku-in-use")


@since(4)
def draw(c: Calls) -> None:
    """The line draws by itself, at a pace, and all its offers expire."""
    cap = c.sku("cap", stock=2)
    c.line(cap, "draw", draw_at=c.after(2), offer_ttl_ms=SHORT_MS, per_second=2)
    places = [c.join(cap, f"buyer-{n}").body["id"] for n in range(3)]
    for place in places:
        c.await_expiry(c.offer(place))
    assert c.read(f"skus/{cap}/line")["draw"]["seed"]


@since(6)
def payments(c: Calls) -> None:
    mug = c.sku("mug", stock=5)
    named, unnamed = c.hold("a" * 100, {mug: 1}), c.buy("bob", {mug: 1})
    for order in (named, named, unnamed):
        expect(c.step(order, "confirm", payment=f"pay-{order}"), "confirmed", payment=f"pay-{order}")
    expect(c.step(named, "confirm", payment="second"), "order-state", refund_required=True)
    expect(c.step(named, "cancel", "operator"), "cancelled")
    expect(c.step(named, "confirm", payment="third"), "order-state", refund_required=True)


@since(6)
def frozen_draw(c: Calls) -> None:
    """A draw that waits for its number, while staff change it."""
    cap = c.sku("cap", stock=2, per_buyer_limit=2)
    c.line(cap, "draw", draw_at=c.after(5), beacon="a lottery", beacon_format="ascending:3", max_quantity=2)
    expect(c.order("zed", {cap: 1}), "in-line")
    places = [c.waits(cap, f"buyer-{n}", quantity=2) for n in range(4)]
    expect(c.send("PATCH", f"places/{places[0]}", {"quantity": 1}, "buyer:buyer-0"), "waiting", quantity=1)
    until("the freeze", lambda: c.read(f"skus/{cap}/line")["draw"].get("roll"))
    expect(c.send("DELETE", f"skus/{cap}/line/places?buyer={c.name('buyer-1')}"), "left", fate="removed")
    expect(c.send("PUT", f"skus/{cap}/line", {"order": "arrival"}), "line-fixed")
    expect(c.adjust(cap, delta=3))
    expect(c.patch(cap, per_buyer_limit=3))
    c.switch(cap, "close", "open")
    expect(c.post(f"skus/{cap}/line/draw", beacon="4 8 15"))
    for place in (places[0], *places[2:]):
        c.offer(place)
    changes = c.read(f"skus/{cap}/line").get("changes") or {}
    assert set(changes) == ({"stock", "limits", "halts", "removals"} if c.level >= 14 else set()), changes


@since(7)
def sale(c: Calls) -> None:
    tour = c.sku("tour", kind="sale", stock=6, per_buyer_limit=3)
    floor = c.sku("floor", kind="sale", sale=tour, stock=3)
    adult, child, balcony = c.sku("adult", sale=floor), c.sku("child", sale=floor), c.sku("balcony", stock=9)
    expect(c.patch(balcony, sale=tour), sale=tour)
    family = c.hold("ann", {adult: 2, child: 1})
    expect(c.order("ann", {balcony: 1}), "buyer-limit", sku=tour)
    expect(c.order("bob", {child: 1}), "sold-out", sku=floor)
    expect(c.order("bob", {floor: 1}), "not-goods")
    c.buy("bob", {balcony: 3})
    expect(c.order("cy", {balcony: 1}), "sold-out", sku=tour)
    expect(c.patch(balcony, sale=None), "sku-in-use")
    expect(c.step(family, "release", lines=lines_of({child: 1})), "held")
    expect(c.send("DELETE", f"skus/{child}"))
    c.counts(tour, held=2, confirmed=3)


@since(7)
def presale(c: Calls) -> None:
    fans = {"name": "fans", "opens_at": c.after(-HOUR), "per_buyer_limit": 2, "up_to": 3}
    presales = [fans, {"name": "club", "opens_at": c.after(-HOUR)}]
    tour = c.sku("tour", kind="sale", opens_at=c.after(HOUR), presales=presales)
    seat = c.sku("seat", sale=tour, stock=9, late_confirm="reacquire")
    late = c.hold("zoe", {seat: 1}, presale="fans", hold_ttl_ms=SHORT_MS)
    c.await_expiry(late)
    expect(c.order("ann", {seat: 1}), "not-open")
    c.buy("ann", {seat: 2}, presale="fans")
    expect(c.order("ann", {seat: 1}, presale="fans"), "buyer-limit")
    c.hold("bob", {seat: 1}, presale="fans")
    expect(c.order("cy", {seat: 1}, presale="fans"), "presale-full")
    expect(c.step(late, "confirm"), "hold-expired" if c.level >= 11 else "confirmed")
    if c.level >= 12:
        c.line(tour)
        place = c.waits(tour, "di", choices=[seat])
        expect(c.patch(tour, presales=[fans | {"up_to": 4}]))
        c.buy("cy", {seat: 1}, presale="fans")
        expect(c.patch(tour, opens_at=c.after(-1)))
        c.offer(place)


@since(7)
def choices(c: Calls) -> None:
    boots = c.sku("boots", kind="sale", per_buyer_limit=2)
    small, large = c.sku("small", sale=boots, stock=2), c.sku("large", sale=boots, stock=2)
    c.buy("zoe", {large: 1})
    c.line(boots, max_quantity=2)
    expect(c.join(boots, "ann", choices=[c.sku("sandals", stock=1)]), "not-a-choice")
    first = c.wins(boots, "ann", quantity=2, choices=[large, small])
    second, greedy = c.waits(boots, "bob", choices=[small]), c.waits(boots, "cy", quantity=2, choices=[large])
    expect(c.order("di", {large: 1}), "in-line")
    expect(c.step(first, "release", lines=lines_of({small: 1})), "held")
    c.offer(second)
    expect(c.send("PATCH", f"places/{greedy}", {"quantity": 1}, "shop"), "served", goods=large)


@since(9)
def retiring(c: Calls) -> None:
    tour = c.sku("tour", kind="sale", stock=9)
    early = c.sku("early", sale=tour, stock=5)
    paid, held = c.buy("ann", {early: 3}), c.hold("bob", {early: 1})
    c.switch(early, "close")
    expect(c.post(f"skus/{early}/retire"), "sku-active")
    expect(c.step(held, "release"), "released")
    expect(c.post(f"skus/{early}/retire"), confirmed=3)
    c.buy("ann", {c.sku("early", sale=tour, stock=1): 1})
    expect(c.step(paid, "cancel", any_age=True), "cancelled")
    c.counts(tour, confirmed=1)


@since(10)
def hall(c: Calls) -> None:
    stalls = c.sku("stalls", plan=c.plan(A=5, B=3), late_confirm="reacquire")
    kept, lost = (c.hold(buyer, {stalls: [seat]}, hold_ttl_ms=SHORT_MS) for buyer, seat in (("yan", "B-1"), ("zoe", "B-2")))
    c.await_expiry(lost)
    c.buy("ann", {stalls: ["B-2"]})
    expect(c.step(kept, "confirm"), "confirmed")
    expect(c.step(lost, "confirm"), "hold-expired", refund_required=True)
    expect(c.order("bob", {stalls: ["B-2"]}), "seat-taken")
    party = expect(c.order("bob", {stalls: 3}, confirm=True), "confirmed")
    couple = expect(c.order("bob", {c.sku("balcony", plan=c.plan(A=8)): 2}), "held")
    assert (couple["lines"][0]["seats"] == ["A-4", "A-5"]) == (c.level < 14), couple
    expect(c.order("cy", {stalls: 3}), "not-together")
    apart = {"buyer": c.name("cy"), "lines": [{"sku": stalls, "quantity": 3, "apart": True}]}
    expect(c.step(expect(c.send("POST", "orders", apart, "shop"), "held")["id"], "release"), "released")
    expect(c.step(party["id"], "cancel", lines=lines_of({stalls: ["A-3"]})), "confirmed")
    expect(c.adjust(stalls, block=["B-2"]), "seat-taken")
    expect(c.adjust(stalls, block=["A-3", "B-3"]), stock=6)
    c.line(stalls)
    for buyer in ("di", "ed"):
        c.wins(stalls, buyer)
    place = c.waits(stalls, "fay")
    expect(c.adjust(stalls, unblock=["B-3"]), stock=7)
    assert c.read(f"orders/{c.offer(place)}")["lines"][0]["seats"] == ["B-3"]


@since(10)
def train(c: Calls) -> None:
    coach = c.sku("coach", kind="sale", plan=c.plan(C=2), stops=["X", "Y", "Z"])
    fare = c.sku("fare", sale=coach)

    def ride(buyer: str, result: str, **wish: object) -> str:
        body = expect(c.post("orders", "shop", buyer=c.name(buyer), lines=[{"sku": fare, "quantity": 1, **wish}]), result)
        return str(body.get("id"))

    first = ride("ann", "held", seats=["C-1"], to="Y")
    ride("bob", "seat-taken", seats=["C-1"])
    expect(c.step(ride("bob", "held", quantity=2, **{"from": "Y"}), "confirm"), "confirmed")
    ride("cy", "sold-out")
    expect(c.step(first, "release"), "released")
    ride("cy", "held", quantity=2, to="Y")


@since(11)
def replacements(c: Calls) -> None:
    boots = c.sku("boots", kind="sale", per_buyer_limit=2)
    small, large = (c.sku(size, sale=boots, stock=3, max_hold_ttl_ms=HOUR * 1000) for size in ("small", "large"))
    cart = c.hold("ann", {small: 1})
    expect(c.order("ann", {large: 3}, replaces=cart), "buyer-limit")
    longer = c.hold("ann", {small: 1, large: 1}, replaces=cart, hold_ttl_ms=1_800_000)
    expect(c.order("ann", {large: 1}, replaces=cart), "order-replaced")
    expect(c.step(cart, "confirm", payment="for-the-cart"), "order-state", refund_required=True)
    expect(c.step(longer, "confirm"), "confirmed")
    expect(c.order("ann", {large: 2}, replaces=longer, confirm=True, if_units=1), "order-stale")
    expect(c.patch(boots, closes_at=c.after(-1)))
    gift = c.buy("bob", {large: 2}, replaces=longer, restock=False)
    expect(c.step(longer, "confirm", payment="late"), "order-state", refund_required=False)
    c.has(f"orders/{longer}", payment="late" if c.level >= 12 else None)
    expect(c.step(longer, "cancel"), "order-replaced")
    expect(c.step(gift, "cancel", lines=lines_of({large: 1}), restock=False), "confirmed")
    c.counts(small, stock=2, confirmed=0)
    c.counts(large, stock=2, confirmed=1)


@since(11)
def time_slots(c: Calls) -> None:
    museum = c.sku("museum", kind="sale")
    morning, evening = c.sku("morning", sale=museum, stock=1), c.sku("evening", sale=museum, stock=3)
    visit, early = c.buy("ann", {evening: 1}), c.buy("bob", {morning: 1})
    c.line(museum)
    winner = c.wins(museum, "cy", choices=[evening], confirm=True)
    c.buy("cy", {evening: 1}, replaces=winner)
    c.waits(museum, "di", choices=[morning])
    expect(c.patch(morning, closes_at=c.after(-1)))
    expect(c.step(early, "cancel"), "cancelled")
    expect(c.order("ed", {evening: 1}), "held" if c.level >= 12 else "in-line")
    expect(c.order("ann", {morning: 1}, replaces=visit, confirm=True), "closed" if c.level >= 12 else "confirmed")


@since(11)
def house_seats(c: Calls) -> None:
    box = c.sku("box", plan=c.plan(L=3), picture=c.plan(L=3, M=3))
    expect(c.send("DELETE", f"plans/{c.plan(**{c.name('spare'): 1})}"))
    expect(c.send("DELETE", f"plans/{c.plan(L=3)}"), "plan-in-use")
    expect(c.adjust(box, block=["L-3"]))
    critic = c.buy("critic", {box: ["L-3"]}, "merchant" if c.level >= 12 else "shop", house=True)
    moved = c.buy("critic", {box: ["L-1"]}, replaces=critic, restock=False)
    expect(c.step(moved, "cancel", "merchant", restock=False), "cancelled")
    c.counts(box, stock=1, confirmed=0)


@since(11)
def shortfall(c: Calls) -> None:
    mug = c.sku("mug", stock=5, late_confirm="reacquire")
    late, paid = c.hold("zoe", {mug: 1}, hold_ttl_ms=SHORT_MS), c.buy("ann", {mug: 3})
    c.await_expiry(late)
    expect(c.adjust(mug, stock=6, if_stock=4), "stock-stale")
    expect(c.adjust(mug, stock=2), "adjustment-refused")
    expect(c.adjust(mug, stock=2, close_if_short=True), stock=3, state="closed")
    expect(c.step(paid, "cancel"), "cancelled")
    expect(c.step(late, "confirm"), "hold-expired" if c.level >= 12 else "confirmed")
    expect(c.adjust(mug, stock=2))
    c.switch(mug, "open")
    c.buy("bob", {mug: 1})
