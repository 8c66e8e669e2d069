"""Calls take parts of answers as they are."""

from contextlib import suppress
from dataclasses import replace

from holdfast import Holdfast, HoldfastError, models, params
from scripted import Nodes

TEE = {"sku": "tee", "quantity": 2}
SEATS = {"sku": "g1", "quantity": 2, "seats": ["1-A", "1-B"]}
TRIP = SEATS | {"from": "Trier", "to": "Köln"}


def test_the_lines_of_an_order_make_another_and_are_returned(nodes: Nodes) -> None:
    node, lines = nodes.start("order", "batch of one", "written off"), [models.Line.from_json(line) for line in (TEE, TRIP)]
    with Holdfast(node.url, attempt_timeout=5) as client:
        client.orders.create(buyer="ann", lines=lines)
        client.orders.create_many([{"buyer": "ann", "lines": lines}])
        client.orders.release_units("o-1", lines, idempotency_key="a")
        client.orders.cancel_units("o-1", lines, idempotency_key="b")
    single, batch, *returns = (seen.body for seen in node.seen)
    assert single["lines"] == batch["orders"][0]["lines"] == [TEE, TRIP]
    assert returns == [{"lines": [TEE, SEATS]}] * 2


def test_a_typed_request_takes_the_lines_of_an_order_and_reads_as_dictionaries(nodes: Nodes) -> None:
    """mypy checks the types. `tests/sdk/old_python.py` does that for all fields of each release."""
    again: params.CreateOrder = {"buyer": "ann", "lines": [models.Line.from_json(TEE)]}
    own: params.CreateOrder = {"buyer": "ann", "lines": [{"sku": "tee", "quantity": 2}]}
    node = nodes.start("order")
    with Holdfast(node.url, attempt_timeout=5) as client:
        client.orders.create(**again)
    assert node.seen[0].body["lines"][0]["quantity"] == own["lines"][0]["quantity"]
    assert sku_of_first_line(again) == sku_of_first_line(own)


def sku_of_first_line(order: params.CreateOrder) -> str:
    """For mypy: a part of an answer keeps the types of its attributes."""
    line = order["lines"][0]
    if isinstance(line, dict):
        return line["sku"]
    return line.sku


def test_a_changed_line_is_sent_as_it_is_now_and_without_unknown_fields(nodes: Nodes) -> None:
    node, line = nodes.start("written off"), models.Line.from_json(TEE | {"of a later release": 1})
    with Holdfast(node.url, attempt_timeout=5) as client:
        client.orders.cancel_units("o-1", [replace(line, quantity=1)], idempotency_key="k")
    assert node.seen[0].body == {"lines": [{"sku": "tee", "quantity": 1}]}


def test_rows_labels_and_presales_are_sent_as_they_came(nodes: Nodes) -> None:
    drawing = {"rows": [{"name": "A", "seats": ["1"], "at": [[0, 0]]}, {"name": "B", "seats": ["1"]}], "labels": [{"kind": "stage"}]}
    presale = {"name": "fans", "opens_at": "2040-05-01T10:00:00.250+00:00", "up_to": 0}
    node, plan = nodes.start("malformed"), models.Plan.from_json({"id": "ab12", **drawing})
    with Holdfast(admin=node.url, attempt_timeout=5) as client:
        with suppress(HoldfastError):
            client.plans.add(rows=plan.rows, labels=plan.labels)
        with suppress(HoldfastError):
            client.skus.update("tee", 1, presales=[models.PresaleInfo.from_json(presale)])
    assert [seen.body for seen in node.seen] == [drawing, {"presales": [presale]}]
