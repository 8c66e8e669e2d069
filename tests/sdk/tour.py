"""Makes each call of the Python SDK at a cluster that asks for keys, and allows a buyer one order unless a puzzle is solved."""

import json
import os
import threading
from datetime import UTC, datetime
from itertools import islice
from unittest import TestCase

from holdfast import Holdfast, RefusedError, UnavailableError, models, params, sign_buyer_token, verify_webhook

API, ADMIN, KEY = (os.environ[f"HOLDFAST_{name}"] for name in ("API", "ADMIN", "KEY"))
SKU = "py / größe 5%?"
operator, shop = Holdfast(API, admin=ADMIN, key=os.environ["OPERATOR_KEY"]), Holdfast(API, admin=ADMIN, key=KEY)
orders, lines, places = shop.orders, shop.lines, shop.places
raises = TestCase().assertRaises


def units(quantity: int) -> list[params.CreateLine]:
    return [{"sku": SKU, "quantity": quantity}]


def stock() -> None:
    made = operator.skus.create(sku=SKU, stock=9, opens_at=datetime(2020, 1, 1, tzinfo=UTC))
    assert operator.skus.update(SKU, made.version, title="Tee", opens_at=None).title == "Tee"
    assert operator.skus.adjust(SKU, delta=1, reason="found").stock == 10
    assert (operator.skus.close(SKU).state, operator.skus.open(SKU).state) == ("closed", "open")
    assert operator.skus.get(SKU).stock == 10
    assert [sku.sku for sku in operator.skus.list(limit=1)] == [sku.sku for sku in operator.skus.page().skus]


def life_of_orders() -> None:
    order_id = orders.create(buyer="py-1", lines=units(4), metadata={"gift": [True]}, idempotency_key='"a\\').id
    assert orders.get(order_id).metadata == {"gift": [True]}
    assert orders.page(buyer="py-1", key='"a\\').orders[0].id == order_id
    assert orders.extend(order_id).status == "held"
    assert orders.release_units(order_id, units(1)).lines[0].quantity == 3
    assert orders.confirm(order_id, payment="p-1").payment == "p-1"
    with raises(RefusedError) as caught:
        orders.confirm(order_id, payment="p-2")
    assert caught.exception.refund_required
    assert orders.cancel_units(order_id, units(1)).lines[0].quantity == 2
    assert shop.skus.availability(SKU, consistency="linearizable").available == 8
    assert orders.cancel(order_id).status == "cancelled"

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


if __name__ == "__main__":
    stock()
    life_of_orders()
    as_a_buyer()
    draw()
    event = verify_webhook(**json.loads(os.environ["WEBHOOK"])).event
    assert event.type == "order-held" and event.order.buyer == "bob"
    print("done")
