"""What the scenarios do not say about seats."""

from dataclasses import replace
from typing import Any

import pytest
from holdfast import Holdfast, ProtocolError, UsageError, blocked_seats, free_seats, models
from scripted import Nodes

PLAN = models.Plan(id="ab12", rows=[models.PlanRow(name="A", seats=["1", "2"])])
MAP = models.SeatMap(sku="gala", plan="ab12", seats=2, available=1, index=7, as_of_ms=1, free="Ag==")


def test_a_map_that_does_not_fit_the_plan_names_no_seats() -> None:
    assert free_seats(PLAN, MAP) == ["A-2"]
    with pytest.raises(UsageError):
        free_seats(replace(PLAN, id="cd34"), MAP)
    with pytest.raises(UsageError):
        blocked_seats(PLAN, MAP)
    for free in ("", "AgA=", "A!=="):
        with pytest.raises(ProtocolError):
            free_seats(PLAN, replace(MAP, free=free))


def test_only_the_lines_of_a_batch_get_from_for_its_keyword(nodes: Nodes) -> None:
    node = nodes.start("batch of one")
    line: Any = {"sku": "g1", "quantity": 1, "from_": "Trier"}
    with Holdfast(node.url) as client:
        client.orders.create_many([{"buyer": "ann", "lines": [line], "metadata": {"from_": 1}}])
        with pytest.raises(UsageError):
            client.orders.create(buyer="ann", lines=[line | {"from": "Köln"}])
    [order] = node.seen[0].body["orders"]
    assert (order["lines"], order["metadata"]) == ([{"sku": "g1", "quantity": 1, "from": "Trier"}], {"from_": 1})
    assert "from_" in line and len(node.seen) == 1
