"""The scenes of level 15: refund records, conditions of a confirm, honoured orders, longer holds, outages, and changed choices."""

import time

from harness import NODES
from log_calls import Calls, expect, lines_of
from log_scenes import HOUR, SHORT_MS, since

# A longer gap in the log is an outage.
OUTAGE_SECONDS = 12


@since(15)
def refund_records(c: Calls) -> None:
    mug = c.sku("mug", stock=9)
    order = c.hold("ann", {mug: 3})
    refusals = [c.step(order, "confirm", payment="for-two", if_units=2).body for _ in range(2)]
    assert refusals[0]["refund"]["whole_payment"] and refusals[0]["refund"]["id"] == refusals[1]["refund"]["id"], refusals
    expect(c.step(order, "confirm", payment="for-three", if_units=3), "confirmed")
    assert c.step(order, "confirm", payment="twice").body["refund"]["payments"] == ["twice"]
    assert expect(c.step(order, "cancel", lines=lines_of({mug: 1})), "confirmed")["refund"]["lines"][0]["quantity"] == 1
    exchanged = c.buy("ann", {mug: 1}, replaces=order)
    assert expect(c.step(exchanged, "cancel"), "cancelled")["refund"]["payments"] == ["for-three"]
    unnamed = c.buy("bob", {mug: 1})
    record = expect(c.step(unnamed, "cancel"), "cancelled")["refund"]
    assert c.step(unnamed, "confirm", payment="late").body["refund"]["earlier"] == [record["id"]]
    released = c.hold("cy", {mug: 1})
    expect(c.step(released, "release"), "released")
    assert c.step(released, "confirm", payment="in-vain").body["refund"]["whole_payment"]


@since(15)
def other_seats(c: Calls) -> None:
    hall = c.sku("hall", plan=c.plan(R=6), late_confirm="reacquire")
    best = c.hold("ann", {hall: 1}, hold_ttl_ms=SHORT_MS)
    (seat,) = c.read(f"orders/{best}")["lines"][0]["seats"]
    other = "R-1" if seat != "R-1" else "R-6"
    named = c.hold("bob", {hall: [other]}, hold_ttl_ms=SHORT_MS)
    c.await_expiry(named)
    c.buy("cy", {hall: [seat, other]})
    assert expect(c.step(best, "confirm", payment="pay-ann", reseat=True), "confirmed")["lines"][0]["seats"] != [seat]
    expect(c.step(named, "confirm", payment="pay-bob", reseat=True), "hold-expired", refund_required=True)
    expect(c.step(named, "honour", "merchant", payment="cash", reseat=True), "confirmed")


@since(15)
def honouring(c: Calls) -> None:
    gig = c.sku("gig", stock=5, per_buyer_limit=1, hold_ttl_ms=SHORT_MS, late_confirm="refuse")
    unpaid, refunded = c.hold("ann", {gig: 1}), c.hold("bob", {gig: 1})
    c.await_expiry(refunded)
    expect(c.step(refunded, "confirm", payment="pay-bob"), "hold-expired", refund_required=True)
    assert c.step(refunded, "honour", "merchant", payment="pay-bob").status == 409
    c.buy("ann", {gig: 1})
    expect(c.step(unpaid, "honour", "merchant", payment="pay-ann"), "buyer-limit")
    expect(c.post(f"orders/{unpaid}/honour", "merchant", **{"payment": "pay-ann", "pass": ["limit"]}), "confirmed")
    c.counts(gig, confirmed=2)


@since(15)
def longer_holds(c: Calls) -> None:
    order, end = c.hold("ann", {c.sku("mug", stock=1): 1}), c.after(HOUR / 4)
    longer = expect(c.step(order, "extend", until=end), "held")["expires_at"]
    assert longer[:19] == end[:19], (longer, end)
    expect(c.step(order, "extend", until=c.after(60)), "held", expires_at=longer)
    expect(c.step(order, "extend", until=c.after(24 * HOUR)), "malformed")
    gig = c.sku("gig", stock=1)
    c.line(gig, offer_ttl_ms=60_000)
    offer = c.wins(gig, "bob")
    expect(c.post(f"skus/{gig}/postpone", opens_at=c.after(HOUR)))
    assert c.read(f"orders/{offer}")["expires_at"] > c.after(HOUR / 2)


@since(15)
def only_the_close(c: Calls) -> None:
    gig = c.sku("gig", stock=1)
    c.switch(gig, "close", "pause")
    for _ in range(2):
        assert "halt" in expect(c.post(f"skus/{gig}/open", only_close=True))
    assert c.switch(gig, "resume")["state"] == "open"


@since(15)
def further_choices(c: Calls) -> None:
    festival = c.sku("festival", kind="sale")
    friday, sunday = c.sku("friday", sale=festival, stock=1), c.sku("sunday", sale=festival, stock=3, late_confirm="reacquire")
    late = c.hold("zoe", {sunday: 1}, hold_ttl_ms=SHORT_MS)
    c.await_expiry(late)
    c.line(festival, max_quantity=3)
    c.wins(festival, "ann", choices=[friday])
    place = c.waits(festival, "bob", choices=[friday])
    # Nobody waits for these goods.
    expect(c.step(late, "confirm", payment="pay-zoe"), "confirmed")
    assert c.post(f"places/{place}/choices", "buyer:bob", choices=[friday, sunday]).status // 100 == 2
    assert c.read(f"orders/{c.offer(place)}")["lines"][0]["sku"] == sunday


@since(15)
def entered_for_a_place(c: Calls) -> None:
    cap = c.sku("cap", stock=2)
    c.line(cap, max_quantity=3)
    c.wins(cap, "ann")
    place = c.waits(cap, "bob", quantity=3)
    sold = c.buy("bob", {cap: 1}, "merchant", entered={"pass": ["line"]})
    c.has(f"places/{place}", status="waiting", quantity=2)
    expect(c.step(sold, "cancel", "merchant"), "cancelled")
    c.has(f"places/{place}", status="waiting", quantity=3)
    c.buy("bob", {cap: 1}, "merchant", entered={"pass": ["line"], "settle_place": True})
    c.has(f"places/{place}", status="served")


def outage(c: Calls) -> None:
    """Stops all nodes, so no other scene may run beside it."""
    order = c.hold("ann", {c.sku("mug", stock=1): 1}, hold_ttl_ms=OUTAGE_SECONDS * 1000)
    c.cluster.kill_all()
    time.sleep(OUTAGE_SECONDS + 1)
    c.cluster.serve(*NODES)
    expect(c.step(order, "confirm", payment="in-time"), "confirmed")
