"""The scenes of levels 13 and 14: pauses, call-offs, entered orders, and what staff and winners can do in a line."""

import time
from collections.abc import Callable
from dataclasses import dataclass, field

from harness import until
from log_calls import Calls, expect, lines_of
from log_scenes import HOUR, SHORT_MS, since


@since(13)
def pause(c: Calls) -> None:
    tour = c.sku("tour", kind="sale")
    seat, shirt = c.sku("seat", sale=tour, stock=9, late_confirm="reacquire"), c.sku("shirt", stock=9)
    late = c.hold("zoe", {seat: 1}, hold_ttl_ms=SHORT_MS)
    c.await_expiry(late)
    paid, basket = c.hold("ann", {seat: 1}), c.hold("bob", {seat: 1, shirt: 1}, hold_ttl_ms=4 * SHORT_MS)
    c.switch(tour, "pause")
    c.switch(shirt, "pause")
    expect(c.order("cy", {seat: 1}), "closed", rule="paused")
    expect(c.order("ann", {seat: 2}, replaces=paid), "closed")
    expect(c.step(paid, "extend"), "held")
    for order in (paid, late):
        expect(c.step(order, "confirm", payment=f"pay-{order}"), "confirmed")
    c.switch(tour, "resume")
    time.sleep(5 * SHORT_MS / 1000)
    c.has(f"orders/{basket}", status="held")
    c.switch(shirt, "resume")
    c.await_expiry(basket)
    is_halted = "halt" in c.switch(tour, "pause", "close", "open")
    assert is_halted == (c.level >= 14)
    assert c.switch(tour, "open", "close", "pause", "resume")["state"] == "closed"


@since(13)
def paused_choice(c: Calls) -> None:
    """Two sizes compete for one unit, and the first in line waits for the paused one."""
    boots = c.sku("boots", kind="sale", stock=1)
    small, large = c.sku("small", sale=boots), c.sku("large", sale=boots)
    c.line(boots)
    c.switch(small, "pause")
    places = [c.waits(boots, "ann", choices=[small]), c.join(boots, "bob", choices=[large]).body["id"]]
    c.switch(small, "resume")
    c.offer(places[0 if c.level >= 14 else 1])


@since(13)
def pause_past_the_hours(c: Calls) -> None:
    """A presale ends during a pause, and staff give it more time although a buyer waits."""
    fans = {"name": "fans", "opens_at": c.after(-HOUR), "closes_at": c.after(5)}
    gig = c.sku("gig", stock=5, opens_at=c.after(HOUR), presales=[fans])
    c.line(gig)
    c.waits(gig, "ann")
    c.switch(gig, "pause")
    until("the end of the presale", lambda: c.after(-1) > fans["closes_at"])
    expect(c.patch(gig, presales=[fans | {"closes_at": c.after(2)}]), "ok" if c.level >= 14 else "sale-rule")
    c.switch(gig, "resume")


@since(13)
def postponement(c: Calls) -> None:
    over = {"name": "fans", "opens_at": c.after(-2 * HOUR), "closes_at": c.after(-HOUR)}
    running = {"name": "club", "opens_at": c.after(-HOUR)}
    tour = c.sku("tour", kind="sale", opens_at=c.after(HOUR), closes_at=c.after(2 * HOUR), presales=[over, running])
    seat = c.sku("seat", sale=tour, stock=5, closes_at=c.after(2 * HOUR))
    held = c.hold("ann", {seat: 1}, presale="club")
    c.line(tour)
    place = c.waits(tour, "bob", choices=[seat])
    expect(c.post(f"skus/{tour}/postpone", opens_at=c.after(60)), "malformed")
    moved = expect(c.post(f"skus/{tour}/postpone", opens_at=c.after(24 * HOUR)))
    assert (moved["presales"][0]["closes_at"] < c.after(0)) == (c.level >= 14), moved
    expect(c.order("cy", {seat: 1}, presale="club"), "not-open")
    expect(c.step(held, "confirm"), "confirmed")
    c.has(f"places/{place}", status="waiting")
    shirt = c.sku("shirt", stock=1)
    expect(c.post(f"skus/{shirt}/postpone", opens_at=c.after(HOUR)))
    expect(c.order("cy", {shirt: 1}), "not-open")


@since(13)
def call_off(c: Calls) -> None:
    gala, other = c.sku("gala", kind="sale"), c.sku("other", kind="sale")
    seat, shirt = c.sku("seat", sale=gala, plan=c.plan(G=9), late_confirm="reacquire"), c.sku("shirt", stock=9)
    late = c.hold("zoe", {seat: 1}, hold_ttl_ms=SHORT_MS)
    c.await_expiry(late)
    before, unnamed, held = c.buy("ann", {seat: 1}), c.buy("bob", {seat: 1}), c.hold("cy", {seat: 1})
    first = c.hold("di", {seat: 1, shirt: 1})
    expect(c.step(first, "confirm", payment="pay-di"), "confirmed")
    mixed = c.buy("di", {seat: 2, shirt: 1}, replaces=first)
    expect(c.step(before, "cancel"), "cancelled")
    c.switch(gala, "pause", "call-off")
    expect(c.order("ed", {seat: 1}), "closed", rule="called-off")
    for order in (held, late):
        assert c.step(order, "confirm", payment="too-late").body["refund_required"]
    expect(c.step(held, "release", "merchant"), "released")
    expect(c.step(unnamed, "cancel", "merchant"), "cancelled")
    expect(c.step(mixed, "cancel", "merchant", lines=lines_of({seat: 2})), "confirmed")
    expect(c.step(unnamed, "confirm", payment="pay-bob"), "order-state", refund_required=c.level < 14)
    expect(c.step(unnamed, "confirm", payment="twice"), "order-state", refund_required=True)

    def marked() -> list[str]:
        return sorted(refund["order"] for refund in c.read(f"skus/{gala}/refunds")["refunds"] if refund["in_call_off"])

    assert marked() == sorted([unnamed, mixed])
    c.switch(gala, "close", "open", "open")
    again = c.buy("ed", {seat: 1})
    expect(c.step(again, "cancel"), "cancelled")
    expect(c.patch(seat, sale=other), sale=other)
    assert marked() == (sorted([unnamed, mixed]) if c.level >= 14 else [])


@since(13)
def called_off_choice(c: Calls) -> None:
    festival = c.sku("festival", kind="sale")
    friday, sunday = c.sku("friday", sale=festival, stock=1), c.sku("sunday", sale=festival, stock=5)
    c.line(festival)
    c.wins(festival, "ann", choices=[friday], confirm=True)
    c.waits(festival, "bob", choices=[friday])
    c.switch(friday, "call-off")
    expect(c.order("cy", {sunday: 1}), "held" if c.level >= 14 else "in-line")
    gig = c.sku("gig", stock=1)
    c.buy("di", {gig: 1})
    c.switch(gig, "call-off")
    expect(c.post(f"skus/{gig}/retire"), "sku-active" if c.level >= 14 else "ok")


@since(13)
def box_office(c: Calls) -> None:
    presales = [{"name": "fans", "opens_at": c.after(-HOUR), "up_to": 1}]
    gig = c.sku("gig", stock=5, per_buyer_limit=1, opens_at=c.after(HOUR), presales=presales)
    expect(c.order("ann", {gig: 2}, "merchant", confirm=True, entered={"pass": ["hours"]}), "buyer-limit")
    sold = c.buy("ann", {gig: 2}, "merchant", entered={"pass": ["hours", "limit"], "payment": "cash", "placed_at": c.after(-HOUR)})
    c.has(f"orders/{sold}", channel="box_office", payment="cash")
    c.buy("bob", {gig: 1}, "merchant", entered={"pass": ["presale"]})
    c.line(gig, max_quantity=1)
    place = c.waits(gig, "cy")
    # From level 15 on, a line keeps only the units that its buyers need.
    expect(c.order("di", {gig: 2 if c.level >= 15 else 1}, "merchant", confirm=True, entered={"pass": ["hours", "limit"]}), "in-line")
    c.buy("cy", {gig: 1}, "merchant", entered={"pass": ["hours", "line"]})
    c.has(f"places/{place}", status="served" if c.level >= 14 else "waiting")
    c.has(f"skus/{gig}/line", passed=1)
    c.buy("ann", {gig: 3}, "merchant", replaces=sold, entered={"pass": ["hours", "limit", "line"]})
    expect(c.order("di", {gig: 1}, "merchant", confirm=True, entered={"pass": ["hours", "line"]}), "sold-out")


@since(13)
def imports(c: Calls) -> None:
    tour = c.sku("tour", kind="sale", stock=2, per_buyer_limit=2)
    floor = c.sku("floor", sale=tour, stock=2)
    first = c.buy("ann", {floor: 2}, "merchant", entered=c.imported(1, add_units=True, payment="pay-1"))
    assert c.buy("ann", {floor: 2}, "merchant", entered=c.imported(1, add_units=True, payment="pay-1")) == first
    c.buy("bob", {floor: 1}, "merchant", entered=c.imported(2))
    expect(c.order("ann", {floor: 1}), "buyer-limit")
    expect(c.step(first, "cancel", lines=lines_of({floor: 1})), "confirmed")
    c.counts(tour, stock=4, confirmed=2)
    c.switch(tour, "pause")
    expect(c.order("cy", {floor: 1}, "merchant", confirm=True, entered=c.imported(3)), "closed")
    c.switch(tour, "resume")


@since(13)
def bars(c: Calls) -> None:
    cap = c.sku("cap", stock=1)
    c.line(cap)
    offer = c.wins(cap, "winner")
    bot, wronged = c.waits(cap, "bot"), c.waits(cap, "wronged")
    assert c.bar(cap, "bot", "wronged", "stranger") == ["removed", "removed", "not_in_line"]
    expect(c.join(cap, "bot"), "place-state", rule="removed")
    assert c.bar(cap, "wronged", undo=True) == ["restored"]
    assert c.bar(cap, "winner") == ["served"]
    expect(c.step(offer, "release"), "released")
    c.offer(wronged)
    c.has(f"places/{bot}", fate="removed")
    expect(c.join(cap, "winner"), "place-state" if c.level >= 14 else "waiting")


@since(13)
def changed_offer(c: Calls) -> None:
    zoo = c.sku("zoo", kind="sale")
    adult, child, tour = (c.sku(name, sale=zoo, stock=stock) for name, stock in (("adult", 4), ("child", 4), ("tour", 1)))
    c.line(zoo, max_quantity=2)
    c.waits(zoo, "first", quantity=2, choices=[tour])
    place = c.join(zoo, "ann", quantity=2, choices=[adult]).body["id"]
    offer = c.offer(place)
    if c.level < 14:
        return
    expect(c.order("ann", {adult: 3}, "buyer:ann", replaces=offer), "order-state")
    expect(c.order("bob", {adult: 1}, replaces=offer), "order-state")
    expect(c.order("ann", {adult: 1, tour: 1}, replaces=offer), "in-line")
    family = c.hold("ann", {adult: 1, child: 1}, "buyer:ann", replaces=offer, if_units=2)
    fewer = c.hold("ann", {child: 1}, "operator", replaces=family)
    expect(c.order("ann", {child: 2}, replaces=fewer), "order-state")
    assert c.offer(place) == fewer
    expect(c.step(fewer, "confirm", payment="pay-ann"), "confirmed")
    barred = c.wins(zoo, "bot", choices=[adult])
    c.bar(zoo, "bot")
    expect(c.order("bot", {child: 1}, replaces=barred), "order-state")
    stalls = c.sku("stalls", plan=c.plan(S=6))
    c.line(stalls, max_quantity=2)
    seats = c.hold("cy", {stalls: ["S-1", "S-6"]}, "buyer:cy", replaces=c.wins(stalls, "cy", quantity=2))
    expect(c.order("di", {stalls: ["S-1"]}, replaces=c.wins(stalls, "di")), "seat-taken")
    expect(c.step(seats, "release", "buyer:cy"), "released")


@since(14)
def tags_and_notices(c: Calls) -> None:
    cap = c.sku("cap", stock=0)
    c.line(cap, max_quantity=3)
    places = [c.waits(cap, f"bot-{n}", tag="9f2c", quantity=3) for n in range(3)]
    expect(c.send("DELETE", f"places/{places[0]}", by="shop"), "left")
    c.waits(cap, "bot-0", tag="other", quantity=3)
    c.has(f"skus/{cap}/line/tags", tagged=3)
    for text in ("Sold out.", "More on Friday."):
        assert expect(c.send("PUT", f"skus/{cap}/line/notice", {"text": text}, "merchant"))["notice"]["text"] == text
        expect(c.send("DELETE", f"skus/{cap}/line/notice"), notice=None)
    expect(c.send("PUT", f"skus/{cap}/line/notice", {"text": "This one stays."}))
    expect(c.adjust(cap, delta=1))
    c.buy("bot-1", {cap: 1}, "merchant", entered={"pass": ["line"]})
    c.has(f"places/{places[1]}", status="waiting", quantity=2)
    c.has(f"orders/{c.buy('walk-in', {c.sku('gig', stock=1): 1}, 'door')}", channel="box_office")


@since(14)
def take_backs(c: Calls) -> None:
    floor, box = c.sku("floor", stock=0), c.sku("box", plan=c.plan(T=3))
    c.line(floor)
    place = c.waits(floor, "ann")
    wrong = c.buy("ann", {floor: 2}, "merchant", entered=c.imported(1, add_units=True))
    c.has(f"places/{place}", status="served")
    for _ in range(2):
        assert expect(c.step(wrong, "take-back", "merchant"))["order"]["taken_back"]
    c.has(f"places/{place}", status="waiting")
    c.counts(floor, stock=0, confirmed=0)
    again = c.buy("bob", {floor: 1}, "merchant", entered=c.imported(1, add_units=True))
    expect(c.step(again, "cancel"), "cancelled")
    offer = c.offer(place)
    expect(c.step(again, "take-back", "merchant", cancelled_too=True), "order-state")
    expect(c.step(offer, "release"), "released")
    expect(c.step(again, "take-back", "merchant", cancelled_too=True))
    c.counts(floor, stock=0, held=0)
    expect(c.adjust(box, block=["T-1"]))
    seated = c.buy("cy", {box: ["T-1"]}, "merchant", house=True, entered=c.imported(2, add_units=True))
    expect(c.step(seated, "take-back", "merchant"))
    c.counts(box, stock=2, confirmed=0)
    replaced = c.buy("di", {box: ["T-2"]}, "merchant", entered=c.imported(3))
    c.buy("di", {box: ["T-3"]}, replaces=replaced)
    expect(c.step(replaced, "take-back", "merchant"), "order-replaced")


@since(14)
def repeated_opening(c: Calls) -> None:
    """The retry of an opening that has ended a close does not end the pause too."""
    gig = c.sku("gig", stock=1)
    c.switch(gig, "pause", "close")
    for key, is_halted in (("first", True), ("first", True), ("second", False)):
        assert ("halt" in expect(c.send("POST", f"skus/{gig}/open", key=key))) == is_halted


def across_the_raise(c: Calls) -> Callable[[], None]:
    """Begins at level 13 what level 14 must find when it begins. Returns the rest of the scene."""
    gala, gig, cap, raffle = (c.sku(name, stock=2) for name in ("gala", "gig", "cap", "raffle"))
    paid = c.buy("ann", {gala: 1})
    c.switch(gala, "call-off")
    expect(c.step(paid, "cancel"), "cancelled")
    c.switch(gig, "pause", "close")
    c.line(cap, max_quantity=2)
    offer = c.wins(cap, "bob", quantity=2)
    expect(c.order("bob", {cap: 1}, replaces=offer), "order-state")
    c.line(raffle, "draw", draw_at=c.after(2), beacon="a lottery")
    c.waits(raffle, "cy")
    until("the freeze", lambda: c.read(f"skus/{raffle}/line")["draw"].get("roll"))

    def rest() -> None:
        c.switch(gala, "open")
        assert [refund["in_call_off"] for refund in c.read(f"skus/{gala}/refunds")["refunds"]] == [True]
        assert "halt" in c.switch(gig, "open")
        c.hold("bob", {cap: 1}, replaces=offer)
        expect(c.adjust(raffle, delta=1))
        c.has(f"skus/{raffle}/line", changes={"stock": 1})

    return rest


@dataclass
class Aging:
    """A scene in three parts. The idempotency keys end after the first, and the cancel window after the second."""

    c: Calls
    orders: dict[str, str] = field(default_factory=dict)

    def begin(self) -> None:
        c = self.c
        gala, gig, cap = c.sku("gala", plan=c.plan(O=9)), c.sku("gig", stock=9, per_buyer_limit=1), c.sku("cap", stock=0)
        self.orders = {buyer: c.buy(buyer, {gala: 2}) for buyer in ("erased", "forgotten")}
        self.orders["mover"] = c.buy("mover", {gig: 1}, "merchant", entered=c.imported(1, add_units=True))
        self.orders["private"] = c.buy("private", {gig: 1}, "merchant", entered=c.imported(2, payment="pay-2"))
        self.orders["paused"] = c.hold("paused", {c.sku("shirt", stock=1): 1})
        c.switch(c.name("shirt"), "pause")
        c.switch(gig, "close")
        c.line(cap)
        c.waits(cap, "bot", tag="9f2c")
        c.bar(cap, "bot")

    def erase(self) -> None:
        c = self.c
        for buyer in ("erased", "private", "bot"):
            expect(c.post("erasures", buyer=c.name(buyer)), applied=True)
        c.waits(c.name("cap"), "bot")
        c.switch(c.name("gala"), "call-off")
        expect(c.step(self.orders["erased"], "cancel", lines=lines_of({c.name("gala"): 1})), "order-erased")
        expect(c.step(self.orders["erased"], "cancel"), "cancelled")
        expect(c.step(self.orders["private"], "take-back", "merchant"))

    def end(self) -> None:
        c = self.c
        expect(c.step(self.orders["forgotten"], "cancel", any_age=True), "cancelled")
        c.has(f"skus/{c.name('gala')}/refunds", units_left=0)
        c.switch(c.name("gig"), "open")
        expect(c.order("mover", {c.name("gig"): 1}), "buyer-limit")
        expect(c.step(self.orders["mover"], "take-back", "merchant"))
        c.counts(c.name("gig"), stock=9, confirmed=0)
        c.switch(c.name("shirt"), "resume")
        expect(c.step(self.orders["paused"], "confirm"), "confirmed")
