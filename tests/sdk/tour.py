"""Makes each call of the Python SDK at a cluster that asks for keys, and allows a buyer one order unless a puzzle is solved."""

import json
import os
import threading
import time
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from itertools import islice
from unittest import TestCase

from holdfast import (
    Holdfast,
    Part,
    RefusedError,
    UnavailableError,
    blocked_seats,
    free_seats,
    models,
    params,
    refund_of,
    sign_buyer_token,
    verify_webhook,
)

API, ADMIN, KEY = (os.environ[f"HOLDFAST_{name}"] for name in ("API", "ADMIN", "KEY"))
SKU = "py / größe 5%?"
SALE, SMALL, LARGE, HALL = "py-drop", "py-s", "py-l", "py-hall"
operator, shop = Holdfast(API, admin=ADMIN, key=os.environ["OPERATOR_KEY"]), Holdfast(API, admin=ADMIN, key=KEY)
orders, lines, places = shop.orders, shop.lines, shop.places
raises = TestCase().assertRaises


def units(quantity: int) -> list[params.CreateLine]:
    return [{"sku": SKU, "quantity": quantity}]


def stock() -> None:
    operator.skus.create(sku=SKU, stock=1, closes_at=datetime(2020, 1, 1, tzinfo=UTC))
    assert (operator.skus.retire(SKU, dry_run=True).applied, operator.skus.retire(SKU).applied) == (False, True)
    made = operator.skus.create(sku=SKU, stock=9, opens_at=datetime(2020, 1, 1, tzinfo=UTC))
    assert operator.skus.update(SKU, made.version, title="Tee", opens_at=None).title == "Tee"
    assert operator.skus.adjust(SKU, delta=1, reason="found", idempotency_key="py-1").stock == 10
    assert (operator.skus.close(SKU).state, operator.skus.open(SKU).state) == ("closed", "open")
    assert operator.skus.get(SKU).stock == 10
    assert [sku.sku for sku in operator.skus.list(limit=1)] == [sku.sku for sku in operator.skus.page().skus]


def life_of_orders() -> None:
    order_id = orders.create(buyer="py-1", lines=units(4), metadata={"gift": [True]}, idempotency_key='"a\\').id
    assert orders.get(order_id).metadata == {"gift": [True]}
    assert orders.page(buyer="py-1", key='"a\\').orders[0].id == order_id
    assert orders.extend(order_id).status == "held"
    assert orders.release_units(order_id, units(1), idempotency_key="py-2").lines[0].quantity == 3
    assert orders.confirm(order_id, payment="p-1", if_units=3).payment == "p-1"
    with raises(RefusedError) as caught:
        orders.confirm(order_id, payment="p-2")
    assert caught.exception.refund_required
    assert orders.cancel_units(order_id, units(1), any_age=True, idempotency_key="py-3").lines[0].quantity == 2
    assert shop.skus.availability(SKU, consistency="linearizable").available == 8
    assert orders.cancel(order_id).status == orders.cancel(order_id, any_age=True).status == "cancelled"
    assert refusal(lambda: operator.erase_buyer(buyer="py-1")) == "buyer-active"
    assert operator.erase_buyer(buyer="py-nobody", dry_run=True).orders == 0

    placed, refused = orders.create_many({"buyer": f"py-batch-{quantity}", "lines": units(quantity)} for quantity in (1, 11))
    assert isinstance(placed, models.Order) and isinstance(refused, RefusedError) and refused.code == "insufficient-stock"
    assert orders.release(placed.id).status == "released"


def as_a_buyer() -> None:
    with raises(UnavailableError):
        orders.create(buyer="py-1", lines=units(1))
    with Holdfast(API, key=lambda: sign_buyer_token(KEY, buyer="py-1", expires_in=3), max_puzzle_bits=8) as buyer:
        second = buyer.orders.create(buyer="py-1", lines=units(1))
        assert len(list(orders.list(sku=SKU, limit=1))) == 3
        # The feed outlives its first token.
        threading.Timer(4, orders.release, [second.id]).start()
        assert [event.type for event in islice(buyer.events(buyer="py-1", from_=second.index), 2)] == ["order-held", "order-released"]


def draw() -> None:
    draw_at = datetime.fromtimestamp(operator.time().now_ms / 1000 + 3, UTC)
    operator.lines.set(SKU, order="draw", draw_at=draw_at, beacon="the lottery", max_quantity=2)
    stays, leaves, _ = (lines.join(SKU, buyer=f"py-{name}", quantity=2) for name in "abc")
    assert places.lower(stays.id, 1).quantity == 1
    assert places.leave(leaves.id).status == "left"
    assert places.remove(SKU, "py-c").fate == "removed"
    assert [place and place.id for place in (places.find(SKU, "py-a"), places.find(SKU, "nobody"))] == [stays.id, None]
    assert len(list(places.list(SKU, limit=1))) == 3
    assert places.wait(stays.id, timeout=3.5).status == "waiting"
    operator.lines.draw(SKU, "4 8 15")
    offer = places.wait(stays.id).order
    assert offer and places.get(stays.id).status == "served"
    assert (lines.board(SKU).served, lines.roll(SKU, from_=1).from_) == (1, 1)
    operator.lines.end(SKU)
    orders.release(offer.id)
    operator.skus.remove(SKU)


def error_of(call: Callable[[], object]) -> RefusedError:
    with raises(RefusedError) as caught:
        call()
    return caught.exception


def refusal(call: Callable[[], object]) -> str | None:
    return error_of(call).code


def pair(size: str) -> list[params.CreateLine]:
    return [{"sku": size, "quantity": 1}]


def presale() -> str:
    """Sells all of the small size. Returns one of the orders."""
    presales: list[params.Presale] = [{"name": "fans", "opens_at": datetime(2020, 1, 1, tzinfo=UTC), "up_to": 2}]
    sale = operator.skus.create(sku=SALE, kind="sale", per_buyer_limit=1, opens_at="2099-01-01T00:00:00Z", presales=presales)
    assert operator.skus.update(SALE, sale.version, presales=sale.presales).presales == sale.presales
    for size, pairs in ((SMALL, 2), (LARGE, 3)):
        operator.skus.create(sku=size, sale=SALE, stock=pairs)
    assert [size.sku for size in operator.skus.list(sale=SALE, limit=1)] == [SMALL, LARGE]
    assert refusal(lambda: orders.create(buyer="py-early", lines=pair(SMALL))) == "not-open"
    assert refusal(lambda: orders.create(buyer="py-whole", lines=pair(SALE))) == "not-goods"
    token = sign_buyer_token(KEY, buyer="py-fan", presale="fans", sale=SALE)
    with Holdfast(API, key=token) as fan:
        order_id = fan.orders.create(buyer="py-fan", lines=pair(SMALL)).id
        assert [order.id for order in fan.holdings(SALE).orders] == [order_id]
    has = shop.holdings(LARGE, token=token)
    assert (has.buyer, has.presale, has.orders) == ("py-fan", "fans", [])
    orders.confirm(order_id)
    orders.create(buyer="py-friend", lines=pair(SMALL), presale="fans", confirm=True, idempotency_key="py-4")
    assert refusal(lambda: orders.create(buyer="py-third", lines=pair(LARGE), presale="fans")) == "presale-full"
    left = shop.skus.availability(SALE, consistency="linearizable")
    assert ([size.available for size in left.skus], left.presales[0].state) == ([0, 3], "open")
    assert [event.type for event in operator.orders.history(order_id).events] == ["order-held", "order-confirmed"]
    return order_id


def line_with_choices(small_order: str) -> None:
    assert refusal(lambda: operator.lines.set(SMALL, order="arrival")) == "sale-rule"
    operator.skus.update(SALE, operator.skus.get(SALE).version, presales=None, opens_at=None)
    operator.lines.set(SALE, order="arrival")
    assert refusal(lambda: lines.join(SALE, buyer="py-astray", choices=["demo"])) == "not-a-choice"
    loses, wins = lines.join(SALE, buyer="py-loses", choices=[SMALL]), lines.join(SALE, buyer="py-wins", choices=[SMALL, LARGE])
    assert (places.wait(wins.id).goods, places.wait(loses.id).final) == (LARGE, True)
    flexible = lines.join(SALE, buyer="py-flexible", choices=[SMALL])
    places.choose(flexible.id, [SMALL, LARGE])
    assert places.wait(flexible.id).goods == LARGE
    threading.Timer(0.5, orders.cancel, [small_order]).start()
    assert places.wait(loses.id, past_final=True).goods == SMALL


def seats() -> None:
    train = "py-train"
    added = operator.plans.add(rows=[{"name": "py", "seats": ["A", "B", "C"], "at": [[0, 0], [1, 0], [2, 0]]}])
    operator.skus.create(sku=train, plan=added.id, stops=["Trier", "Bad Ems", "Köln"])
    seating = operator.skus.adjust(train, block=["py-C"], reason="crew", idempotency_key="py-5").seating
    assert seating and seating.blocked == 1
    trip = orders.create(buyer="py-rider", lines=[{"sku": train, "quantity": 2, "from_": "Bad Ems"}])
    assert trip.lines == [models.Line(sku=train, quantity=2, seats=["py-A", "py-B"], from_="Bad Ems", to="Köln")]
    assert shop.skus.availability(train, to="Bad Ems", consistency="linearizable").available == 2
    seat_a: list[params.ReturnLine] = [{"sku": train, "quantity": 1, "seats": ["py-A"]}]
    assert orders.release_units(trip.id, seat_a, idempotency_key="py-6").lines[0].seats == ["py-B"]
    assert refusal(lambda: orders.release_units(trip.id, seat_a, idempotency_key="py-7")) == "unknown-seat"
    plan, seat_map = shop.plans.get(added.id), shop.skus.map(train, from_="Bad Ems", blocked=True, consistency="linearizable")
    assert (free_seats(plan, seat_map), blocked_seats(plan, seat_map), plan.rows[0].at[2]) == (["py-A"], ["py-C"], [2, 0])
    assert refusal(lambda: orders.create(buyer="py-late", lines=[{"sku": train, "quantity": 1, "seats": ["py-B"]}])) == "seat-taken"
    assert operator.plans.add(rows=plan.rows, labels=plan.labels).id == added.id
    given = orders.create(buyer="py-heir", lines=orders.get(trip.id).lines, replaces=trip.id, if_units=1)
    assert orders.release_units(given.id, given.lines, idempotency_key="py-8").status == "released"


def seat(name: str) -> list[params.CreateLine]:
    return [{"sku": HALL, "quantity": 1, "seats": [f"{HALL}-{name}"]}]


def changes() -> None:
    plan = operator.plans.add(rows=[{"name": HALL, "seats": ["A", "B", "C"]}]).id
    operator.skus.create(sku=HALL, plan=plan)
    operator.skus.adjust(HALL, block=[f"{HALL}-C"], reason="press", idempotency_key="py-9")
    cart = orders.create(buyer="py-first", lines=seat("A"))
    moved = orders.create(buyer="py-second", lines=seat("B"), replaces=cart.id, if_units=1)
    assert refusal(lambda: orders.create(buyer="py-stale", lines=moved.lines, replaces=moved.id, if_units=2)) == "order-stale"
    assert (moved.replaces, orders.release(cart.id).replaced_by) == (cart.id, moved.id)
    assert error_of(lambda: orders.confirm(cart.id, payment="p-3")).refund_required
    assert orders.confirm(moved.id, payment="p-4").replaces == cart.id
    (batched,) = orders.create_many([{"buyer": "py-many", "lines": seat("A"), "replaces": moved.id}])
    assert isinstance(batched, RefusedError) and batched.code == "malformed"
    upgrade: params.CreateOrder = {"buyer": "py-critic", "lines": seat("C"), "replaces": moved.id, "confirm": True, "house": True}
    upgrade |= {"if_units": 1, "any_age": True, "restock": False}
    upgraded, again = (orders.create(**upgrade, idempotency_key="upgrade") for _ in range(2))
    assert (again.id, again.replaces, again.replayed) == (upgraded.id, moved.id, True)
    errors = error_of(lambda: orders.cancel(moved.id)), error_of(lambda: orders.confirm(moved.id, payment="p-4"))
    assert [(error.code, error.refund_required) for error in errors] == [("order-replaced", False), ("order-state", False)]
    events = operator.orders.history(moved.id).events
    assert (events[0].replaces, events[-1].replaced_by) == (cart.id, upgraded.id)
    orders.cancel(upgraded.id, restock=False)
    assert free_seats(shop.plans.get(plan), shop.skus.map(HALL, consistency="linearizable")) == [f"{HALL}-A"]
    assert refusal(lambda: operator.plans.remove(plan, forget_names=True)) == "plan-in-use"
    operator.skus.remove(HALL)
    assert refusal(lambda: operator.plans.remove(plan)) == "plan-in-use"
    operator.plans.remove(plan, forget_names=True)
    assert orders.get(upgraded.id).lines == [models.Line(sku=HALL, quantity=1)]


def counted_stock() -> None:
    mug = operator.skus.create(sku="py-mug", stock=5).sku
    assert operator.skus.adjust(mug, stock=7, if_stock=5, reason="count", idempotency_key="py-10").stock == 7
    assert refusal(lambda: operator.skus.adjust(mug, stock=8, if_stock=5, reason="count", idempotency_key="py-11")) == "stock-stale"
    mugs = orders.create(buyer="py-mugs", lines=[{"sku": mug, "quantity": 3}], confirm=True, idempotency_key="py-12")
    orders.cancel_units(mugs.id, [{"sku": mug, "quantity": 1}], restock=False, idempotency_key="py-13")
    short = operator.skus.adjust(mug, stock=1, if_stock=6, close_if_short=True, reason="count", idempotency_key="py-14")
    assert (short.stock, short.state) == (2, "closed")


def back_office() -> None:
    skus, later = operator.skus, datetime(2099, 1, 1, tzinfo=UTC)
    show = skus.create(sku="py-show", stock=5, opens_at=later.replace(year=2098)).sku
    assert skus.postpone(show, opens_at=later).opens_at == later
    entered: params.Entered = {"pass_": ["hours"], "payment": "p-5"}
    two: list[params.CreateLine] = [{"sku": show, "quantity": 2}]
    order = operator.orders.create(buyer="py-guest", lines=two, confirm=True, entered=entered, idempotency_key="py-15")
    assert skus.pause(show).halt and not skus.resume(show).halt
    assert skus.report(show).total.sold == 2
    skus.call_off(show)
    assert skus.call_off_progress(show).state == "undecided"
    with TestCase().assertRaisesRegex(Exception, "still have 2 units"):
        list(skus.refunds(show))
    with TestCase().assertRaisesRegex(Exception, "still have 2 units"):
        list(operator.exports.refunds(sku=show))
    operator.orders.cancel(order.id)
    assert [refund.payments for refund in skus.refunds(show)] == [["p-5"]]
    assert "p-5" in "".join(page.csv for page in operator.exports.refunds(sku=show))
    skus.close(show)
    assert skus.open(show).halt and not skus.open(show, end_call_off=True).halt
    entered["payment"] = "p-again"
    order = operator.orders.create(buyer="py-vip", lines=two, confirm=True, entered=entered, idempotency_key="again")
    skus.call_off(show, orders="refund")
    while skus.call_off_progress(show).state == "running":
        time.sleep(0.1)
    assert operator.orders.get(order.id).status == "cancelled"


def money() -> None:
    hats = orders.create(buyer="py-payer", lines=[{"sku": operator.skus.create(sku="py-hat", stock=9).sku, "quantity": 2}])
    until = hats.created_at + timedelta(minutes=11)
    assert orders.extend(hats.id, until=until).expires_at == until
    assert refusal(lambda: orders.extend(hats.id, until="2099-01-01T00:00:00Z")) == "malformed"
    paid_back: list[models.RefundRecord] = []
    positions: list[str] = []
    payments = Holdfast(API, key=KEY).payments(since=hats.created_at, refund=paid_back.append, review=TestCase().fail)
    payments.follow(position=None, save=positions.append, follow=False)
    assert payments.confirm(hats.id, payment="p-6", if_units=3) is None
    assert payments.confirm(hats.id, payment="p-7", if_units=2, reseat=True)
    payments.follow(position=positions[-1], save=positions.append, follow=False)
    cancelled = orders.cancel(hats.id)
    payments.follow(position=positions[-1], save=positions.append, follow=False)
    assert [(record.reason, record.payments) for record in paid_back] == [("mismatched_payment", ["p-6"]), ("cancel", ["p-7"])]
    events = list(shop.events(refunds=True, from_=hats.index, follow=False))
    assert list(filter(None, map(refund_of, events))) == list(shop.refunds.list(order=hats.id))[::-1] == paid_back
    assert cancelled.refund == paid_back[1]
    assert "p-6" in "".join(page.csv for page in operator.exports.refund_records(sku="py-hat"))
    late_switch = shop.payments(since="2099-01-01T00:00:00Z", refund=TestCase().fail, review=TestCase().fail)
    for cancel in (cancelled, next(event for event in events if event.type == "order-cancelled")):
        assert (payments.uses_old_rule(cancel), late_switch.uses_old_rule(cancel)) == (False, True)
    for event in events:
        payments.handle(event)
        late_switch.handle(event)
    assert paid_back[2:] == paid_back[:2]


def amounts() -> None:
    belt, parts = operator.skus.create(sku="py-belt", stock=9).sku, list[Part]()
    cart = orders.create(buyer="py-belts", lines=[{"sku": belt, "quantity": 2}])
    payments = shop.payments(since=cart.created_at, refund_part=parts.append, review=TestCase().fail)
    assert payments.confirm(cart.id, payment="p-9", paid={"amount": 2100, "lines": [{"sku": belt, "quantity": 2, "amount": 2000}]})
    value: list[params.PaidLine] = [{"sku": belt, "quantity": 3, "amount": 3000}]
    # It is her second order.
    with Holdfast(API, key=KEY, max_puzzle_bits=8) as solver:
        more = solver.orders.create(buyer="py-belts", lines=[{"sku": belt, "quantity": 3}], replaces=cart.id, if_units=2, value=value)
    assert more.pending_exchange and payments.confirm(more.id, payment="p-10", paid={"amount": 1000})
    payments.chargeback(cart.id, "p-9")
    for event in shop.events(refunds=True, from_=cart.index, follow=False):
        payments.handle(event)
    assert [(part.payment, part.amount) for part in parts] == [("p-10", 1000)]
    assert [(part.payment, part.amount) for part in parts[0].record.settled_parts] == [("p-9", 2100)]


def honouring() -> None:
    brief = orders.create(buyer="py-slow", lines=pair(operator.skus.create(sku="py-brief", stock=9, hold_ttl_ms=1000).sku))
    next(event for event in shop.events(buyer="py-slow", from_=brief.index) if event.type == "order-expired")
    assert operator.orders.honour(brief.id, payment="p-8").status == "confirmed"


if __name__ == "__main__":
    stock()
    life_of_orders()
    as_a_buyer()
    draw()
    line_with_choices(presale())
    seats()
    changes()
    counted_stock()
    back_office()
    money()
    amounts()
    honouring()
    event = verify_webhook(**json.loads(os.environ["WEBHOOK"])).event
    assert event.type == "order-held" and event.order.buyer == "bob"
    print("done")
