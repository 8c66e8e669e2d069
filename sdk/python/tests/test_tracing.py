"""A call stays in its caller's context, and leads to the nodes' logs."""

import asyncio
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from typing import Any

import pytest
from callers import Kind, Shop, after, both_clients
from holdfast import AsyncHoldfast, Holdfast, HoldfastError
from holdfast._outgoing import Outgoing
from opentelemetry import baggage, context, trace
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter
from scripted import FILE, ORDER, Exchange, Nodes, Step

BUYERS = 400


@pytest.fixture
def spans(monkeypatch: pytest.MonkeyPatch) -> InMemorySpanExporter:
    provider, exporter = TracerProvider(), InMemorySpanExporter()
    provider.add_span_processor(SimpleSpanProcessor(exporter))
    monkeypatch.setattr(trace, "get_tracer_provider", lambda: provider)
    return exporter


@contextmanager
def checkout(buyer: str) -> Iterator[None]:
    token = context.attach(baggage.set_baggage("buyer", buyer))
    with trace.get_tracer("shop").start_as_current_span(buyer):
        yield
    context.detach(token)


def buy(client: Holdfast, buyer: str) -> Any:
    with checkout(buyer):
        return client.orders.create(**ORDER, idempotency_key=buyer)


async def buy_in_a_task(client: AsyncHoldfast, buyer: str) -> Any:
    with checkout(buyer):
        return await client.orders.create(**ORDER, idempotency_key=buyer)


@both_clients
@pytest.mark.usefixtures("lasting_slots")
def test_each_call_is_a_span_in_its_own_trace_and_a_joined_request_in_none(nodes: Nodes, kind: Kind, spans: InMemorySpanExporter) -> None:
    # What an instrumented HTTP library would see, by the key of the request.
    contexts: list[tuple[str | None, object, int]] = []

    async def run() -> None:
        shop = Shop(kind, node)
        transport: Any = shop.client._caller.sender.pools.current().transport

        def noting(send: Any, sent: Outgoing) -> Any:
            if sent.method == "POST":
                span_id = trace.get_current_span().get_span_context().span_id
                contexts.append((sent.headers.get("idempotency-key"), baggage.get_baggage("buyer"), span_id))
            return send(sent)

        transport.send = partial(noting, transport.send)
        for number in range(BUYERS):
            client, buyer = shop.client, str(number)
            shop.start(buyer, partial(buy, client, buyer) if isinstance(client, Holdfast) else partial(buy_in_a_task, client, buyer))
            if number < 2:
                await shop.sent(number + 1)
        await shop.sent(2 + 256)
        await shop.waiting(BUYERS - 2 - 256)
        answers.set()
        await shop.each_gets_its_own()

    node = nodes.start(after(answers := threading.Event()))
    asyncio.run(run())
    buyers = {span.context.span_id: span.name for span in spans.get_finished_spans() if not span.parent}
    calls = {buyers[span.parent.span_id]: span for span in spans.get_finished_spans() if span.parent}
    assert len(calls) == len(spans.get_finished_spans()) / 2 == BUYERS
    assert {(span.name, span.kind) for span in calls.values()} == {("holdfast createOrder", trace.SpanKind.CLIENT)}
    assert contexts == [(buyer, buyer, calls[buyer].context.span_id) for buyer in "01"] + [(None, None, 0)] * 2
    ids = [calls[buyer].context for buyer in "01"]
    alone = [f"00-{each.trace_id:032x}-{each.span_id:016x}-{each.trace_flags:02x}" for each in ids]
    assert [seen.headers.get("traceparent") for seen in node.seen] == alone + [None] * (BUYERS - 2)


def test_an_order_that_fails_at_first_is_one_span_from_its_beginning(nodes: Nodes, spans: InMemorySpanExporter) -> None:
    def step(exchange: Exchange) -> None:
        arrivals.append(time.time_ns())
        exchange.act("no leader" if len(arrivals) == 1 else "held")

    async def run() -> None:
        async with AsyncHoldfast(nodes.start(step).url, attempt_timeout=5) as client:
            await buy_in_a_task(client, "ann")

    arrivals: list[int] = []
    asyncio.run(run())
    (span,) = [span for span in spans.get_finished_spans() if span.parent]
    assert len(arrivals) == 2 and (span.start_time or 0) < arrivals[0] < arrivals[1] < (span.end_time or 0)


def with_id(name: str) -> Step:
    def step(exchange: Exchange) -> None:
        answer = FILE["answers"][name]
        exchange.answer(answer | {"headers": answer.get("headers", {}) | {"x-request-id": "r-1"}})

    return step


@pytest.mark.parametrize(
    ("steps", "attributes"),
    [
        ([with_id("sold out")], {"holdfast.problem": "sold-out"}),
        ([with_id("no leader")], {"holdfast.problem": "no-leader", "error.type": "UnavailableError"}),
        ([with_id("no leader"), "lose"], {"error.type": "OutcomeUnknownError"}),
        ([with_id("time")], {"error.type": "ProtocolError"}),
    ],
)
def test_an_error_and_its_span_have_the_request_id(nodes: Nodes, steps: list[Step], attributes: Any, spans: InMemorySpanExporter) -> None:
    with Holdfast(nodes.start(*steps).url, attempt_timeout=5, retry_burst=1) as client, pytest.raises(HoldfastError) as caught:
        client.orders.create(**ORDER)
    (span,) = spans.get_finished_spans()
    assert caught.value.request_id == "r-1" and span.attributes == attributes | {"holdfast.request_id": "r-1"}
    assert span.status.is_ok == ("error.type" not in attributes)


def test_a_batch_is_one_span_and_its_errors_have_the_request_id(nodes: Nodes, spans: InMemorySpanExporter) -> None:
    node = nodes.start(with_id("no leader"))
    with Holdfast(node.url, attempt_timeout=5, retry_burst=0) as client:
        (error,) = client.orders.create_many([{"buyer": "ann", "lines": ORDER["lines"]}])
    (span,) = spans.get_finished_spans()
    assert isinstance(error, HoldfastError) and error.request_id == "r-1"
    assert span.name == "holdfast createOrders" and f"{span.context.span_id:016x}" in node.seen[0].headers["traceparent"]


def test_without_a_provider_no_trace_is_sent(nodes: Nodes) -> None:
    node = nodes.start("held")
    with Holdfast(node.url, attempt_timeout=5) as client:
        client.orders.create(**ORDER)
    assert "traceparent" not in node.seen[0].headers


@pytest.mark.usefixtures("spans")
def test_a_request_has_the_state_of_its_trace(nodes: Nodes) -> None:
    node, parent = nodes.start("held"), trace.SpanContext(1, 2, True, trace.TraceFlags(1), trace.TraceState([("shop", "1")]))
    with Holdfast(node.url, attempt_timeout=5) as client, trace.use_span(trace.NonRecordingSpan(parent)):
        client.orders.create(**ORDER)
    assert node.seen[0].headers["tracestate"] == "shop=1"
