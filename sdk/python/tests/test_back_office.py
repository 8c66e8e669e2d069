"""What the calls of staff send, and where."""

import json
from contextlib import suppress
from datetime import datetime
from functools import partial
from typing import Any

import pytest
from holdfast import Holdfast, HoldfastError, UsageError
from scripted import FILE, Exchange, Nodes


def test_an_entered_order_goes_to_an_admin_listener_with_its_keywords_renamed(nodes: Nodes) -> None:
    node = nodes.start("malformed")
    with Holdfast(admin=[nodes.down(), node.url], attempt_timeout=5) as client, suppress(HoldfastError):
        client.orders.create(buyer="ann", lines=[], entered={"pass_": ["limit"]}, metadata={"pass_": 1})
    assert [seen.body for seen in node.seen] == [{"buyer": "ann", "lines": [], "entered": {"pass": ["limit"]}, "metadata": {"pass_": 1}}]


def test_the_export_of_a_report_outlasts_a_percentage_that_repeats(nodes: Nodes) -> None:
    pages = [{"csv": "", "rows": 0, "next": "7"}] * 2 + [{"csv": "sold", "rows": 1}]
    node = nodes.start(*(partial(Exchange.begin, status=200, headers={}, text=json.dumps(page)) for page in pages))
    with Holdfast(admin=node.url, attempt_timeout=5) as client:
        assert "".join(page.csv for page in client.exports.report(sku="tee")) == "sold"


@pytest.mark.parametrize("as_datetime", [False, True])
@pytest.mark.parametrize("case", FILE["beacons"], ids=lambda case: case["name"])
def test_a_beacon(nodes: Nodes, case: Any, as_datetime: bool) -> None:
    def answer(exchange: Exchange) -> None:
        draw = {"draw_at": "2040-11-20T11:30:00Z", "commitment": "", "beacon": case.get("present")}
        if "present" in case or exchange.command == "PUT":
            exchange.answer({"status": 200, "json": FILE["answers"]["board"]["json"] | {"draw": draw}})
        else:
            exchange.act("unknown sku")

    node, line = nodes.start(answer), dict(case["line"])
    with suppress(ValueError):
        line |= {"draw_at": datetime.fromisoformat(line["draw_at"])} if as_datetime else {}
    with Holdfast(admin=node.url, attempt_timeout=5) as client:
        if "sent" in case:
            client.lines.set("tee", **line)
            assert node.seen[-1].body | {"draw_at": None} == line | case["sent"] | {"draw_at": None}
        else:
            pytest.raises(UsageError, client.lines.set, "tee", **line)
            assert not node.seen
