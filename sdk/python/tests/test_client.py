"""What the scenarios cannot say: cancelled calls, calls at the same time, functions for keys, wrong arguments, streams that stay open."""

import asyncio
import pickle
import threading
import time
from collections.abc import Callable
from datetime import UTC, datetime, timedelta, timezone
from functools import partial
from typing import Any

import httpx
import pytest
from holdfast import (
    AsyncHoldfast,
    ClusterChangedError,
    Feed,
    Holdfast,
    OutcomeUnknownError,
    ProtocolError,
    RefusedError,
    UnavailableError,
    UsageError,
    models,
)
from holdfast._feed import EventReader
from holdfast._nodes import Nodes as Addresses
from holdfast._subject import foreign_field
from scripted import FILE, ORDER, Exchange, Nodes

EVENT = FILE["answers"]["feed, with a new type"]["text"].split("\n\n")[1] + "\n\n"
NOTHING: Any = None
WORD: Any = "no"
patient = partial(Holdfast, attempt_timeout=5)


def test_a_cancelled_call_leaves_its_attempt_open(nodes: Nodes) -> None:
    node = nodes.start("hang", "sold out, early")

    async def run() -> None:
        async with AsyncHoldfast(node.url, attempt_timeout=5, retry_burst=0) as holdfast:
            call = asyncio.create_task(holdfast.orders.create(**ORDER, idempotency_key="k"))
            while not node.seen and not call.done():
                await asyncio.sleep(0.01)
            call.cancel()
            with pytest.raises(asyncio.CancelledError):
                await call
            with pytest.raises(OutcomeUnknownError):
                await holdfast.orders.create(**ORDER, idempotency_key="k")

    asyncio.run(run())


def test_a_call_is_not_refused_while_another_thread_has_its_key_under_way(nodes: Nodes) -> None:
    def held_after_second(exchange: Exchange) -> None:
        with pytest.raises(OutcomeUnknownError):
            holdfast.orders.create(**ORDER, idempotency_key="k")
        exchange.act("held")

    with patient(nodes.start(held_after_second, "sold out, early").url, retry_burst=0) as holdfast:
        assert holdfast.orders.create(**ORDER, idempotency_key="k").id == "o-1"


def test_a_call_without_a_key_gets_one_of_its_own_which_an_unknown_outcome_names(nodes: Nodes) -> None:
    node = nodes.start("held", "lose")
    with patient(node.url, retry_burst=1) as holdfast:
        holdfast.orders.create(**ORDER)
        with pytest.raises(OutcomeUnknownError) as caught:
            holdfast.orders.create(**ORDER)
    other, *keys = (seen.headers["idempotency-key"] for seen in node.seen)
    assert keys == [caught.value.idempotency_key] * 2 and other not in keys


@pytest.mark.parametrize(
    ("later", "pointer", "error"),
    [({}, "/lines", RefusedError), ({}, "header/apply-before", OutcomeUnknownError), ({"reference": "r"}, "/lines", OutcomeUnknownError)],
)
def test_malformed_settles_only_lost_attempts_that_sent_the_same(nodes: Nodes, later: Any, pointer: str, error: type[Exception]) -> None:
    problem = {"type": "urn:holdfast:problem:malformed", "status": 400, "pointer": pointer}
    node = nodes.start("lose", lambda exchange: exchange.answer({"status": 400, "json": problem}))
    with Holdfast(node.url, attempt_timeout=5, retry_burst=0) as holdfast:
        pytest.raises(OutcomeUnknownError, holdfast.orders.create, **ORDER, idempotency_key="k")
        pytest.raises(error, holdfast.orders.create, **ORDER, **later, idempotency_key="k")


def test_a_malformed_batch_settles_no_attempt_of_another_call(nodes: Nodes) -> None:
    with Holdfast(nodes.start("lose", "malformed").url, attempt_timeout=5, retry_burst=0) as holdfast:
        for _ in range(2):
            (error,) = holdfast.orders.create_many([{"buyer": "ann", "lines": ORDER["lines"], "idempotency_key": "k"}])
            assert isinstance(error, OutcomeUnknownError)


def test_a_new_token_is_asked_for_once_when_the_old_one_is_refused(nodes: Nodes) -> None:
    node, tokens = nodes.start("held", "unauthorized", "held", "unauthorized"), iter(["t1", "t2", "t3"])

    async def token() -> str:
        return next(tokens)

    async def run() -> None:
        async with AsyncHoldfast(node.url, attempt_timeout=5, key=token) as holdfast:
            await holdfast.orders.create(**ORDER)
            await holdfast.orders.create(**ORDER)
            with pytest.raises(RefusedError):
                await holdfast.orders.create(**ORDER)

    asyncio.run(run())
    assert [seen.headers["authorization"].removeprefix("Bearer ") for seen in node.seen] == ["t1", "t1", "t2", "t2", "t3"]


def test_a_call_with_a_token_of_its_own_neither_sends_nor_renews_the_clients(nodes: Nodes) -> None:
    node = nodes.start("order", "unauthorized", "order")
    with patient(node.url, key=["t2", "t1"].pop) as holdfast:
        holdfast.orders.get("o-1")
        pytest.raises(RefusedError, holdfast.holdings, "drop", token="anns")
        holdfast.orders.get("o-1")
    assert [seen.headers["authorization"].removeprefix("Bearer ") for seen in node.seen] == ["t1", "anns", "t1"]


def test_an_open_attempt_is_still_told_when_the_function_for_the_key_fails(nodes: Nodes) -> None:
    with patient(nodes.start("lose", "unauthorized").url, key=["t1"].pop) as holdfast:
        for error in (OutcomeUnknownError, UnavailableError):
            with pytest.raises(error) as caught:
                holdfast.orders.create(**ORDER)
            assert isinstance(caught.value.__cause__, IndexError)


def test_a_call_ends_although_the_function_for_the_key_hangs_and_the_next_asks_it_again(nodes: Nodes) -> None:
    pauses = [0, 600]

    async def run() -> None:
        async with AsyncHoldfast(nodes.start("order").url, key=lambda: asyncio.sleep(pauses.pop(), "t"), retry_for=0) as holdfast:
            with pytest.raises(UnavailableError):
                await holdfast.orders.get("o-1")
            assert (await holdfast.orders.get("o-1")).id == "o-1"

    asyncio.run(asyncio.wait_for(run(), 20))


def test_a_wait_for_a_place_asks_only_for_the_rest_of_its_time_after_a_lost_answer(nodes: Nodes) -> None:
    node = nodes.start("waiting", lambda _: time.sleep(1), "served")
    with patient(node.url) as holdfast:
        holdfast.places.wait("p-1", timeout=20)
    lost, again = (int(seen.line.partition("wait_ms=")[2]) for seen in node.seen[1:])
    assert again <= lost - 990


def test_nothing_was_sent_to_a_node_that_is_down(nodes: Nodes) -> None:
    with patient(admin=nodes.down(), retry_burst=1) as holdfast, pytest.raises(UnavailableError):
        holdfast.skus.close("tee")


def test_a_call_ends_in_time_although_its_answer_never_does(nodes: Nodes) -> None:
    def drip(exchange: Exchange) -> None:
        exchange.begin(200, {}, "")
        while exchange.wfile.write(b" "):
            time.sleep(0.02)

    with Holdfast(admin=nodes.start(drip).url, attempt_timeout=0.5, retry_for=0) as holdfast, pytest.raises(OutcomeUnknownError):
        holdfast.skus.close("tee")


def test_a_wrong_call_sends_nothing(nodes: Nodes) -> None:
    node = nodes.start("order")
    holdfast = Holdfast(node.url, admin=node.url)
    calls: list[Callable[[], object]] = [
        lambda: holdfast.orders.get(".."),
        lambda: holdfast.orders.get("\ud800"),
        lambda: holdfast.orders.release(NOTHING),
        lambda: holdfast.orders.cancel_units("o-1", NOTHING, idempotency_key="k"),
        lambda: holdfast.orders.cancel_units("o-1", ORDER["lines"], idempotency_key=NOTHING),
        lambda: holdfast.orders.release_units("o-1", ORDER["lines"], idempotency_key=NOTHING),
        lambda: holdfast.skus.adjust("tee", delta=1, reason="found", idempotency_key=NOTHING),
        lambda: holdfast.orders.create(buyer="ann", lines=ORDER["lines"], confirm=True),
        lambda: holdfast.orders.create(buyer="ann", lines=ORDER["lines"], hold_ttl_ms=0),
        lambda: holdfast.orders.create_many([{"buyer": "ann", "lines": ORDER["lines"], "confirm": True}]),
        lambda: holdfast.orders.confirm("o-1", payment=None),
        lambda: holdfast.orders.confirm("o-1", payment="p", paid=None),
        lambda: holdfast.orders.confirm("o-1", payment="p", paid={"amount": WORD}),
        lambda: holdfast.orders.cancel("o-1", settled=True, payment=NOTHING),
        lambda: holdfast.payments(since="start", review=print),
        lambda: holdfast.payments(since="start", refund_part=print, review=print).confirm("o-1", payment="p"),
        lambda: holdfast.orders.create(**ORDER, idempotency_key=""),
        lambda: holdfast.orders.create(buyer="ann", lines=ORDER["lines"], metadata={"price": float("nan")}),
        lambda: holdfast.orders.create(buyer="ann", lines=ORDER["lines"], replaces=None),  # type: ignore[arg-type]
        lambda: holdfast.orders.create_many([{"buyer": "ann", "lines": ORDER["lines"], "replaces": None}]),  # type: ignore[typeddict-item]
        lambda: holdfast.orders.create(buyer="ann", lines=ORDER["lines"], replaces="o-1", if_units=NOTHING),
        lambda: holdfast.orders.create_many([{"buyer": "ann", "lines": ORDER["lines"], "if_units": NOTHING}]),
        lambda: holdfast.orders.cancel("o-1", restock=WORD),
        lambda: holdfast.skus.adjust("tee", stock=3, if_stock=None, reason="count", idempotency_key="k"),  # type: ignore[arg-type]
        lambda: holdfast.orders.create_many({"buyer": "ann", "lines": []} for _ in range(8193)),
        lambda: holdfast.skus.update("tee", 1, closes_at=datetime.fromisoformat("2040-05-01T10:00")),
        lambda: holdfast.skus.update("tee", NOTHING, title="Tee"),
        lambda: next(holdfast.orders.list(buyer=NOTHING)),
        lambda: holdfast.holdings("drop", token=NOTHING),
        lambda: holdfast.events(buyer=NOTHING),
        lambda: holdfast.events(after="7"),
        lambda: Holdfast(node.url).orders.page(),
    ]
    for call in calls:
        pytest.raises(UsageError, call)
    assert not node.seen


def test_an_address_without_a_scheme_is_plain_http_only_on_this_machine() -> None:
    for near in ("127.0.0.1:7110", "127.8.0.2:7110", "LOCALHOST:7110", "[::1]:7110"):
        assert Addresses("api", near).urls == [f"http://{near.lower()}"]
    for far in ("10.0.0.1:7110", "a:80", "0.0.0.0:7110", "[fe80::1]:7110", "127.0.0.1.example:7110", "localhost.example:7110"):
        assert Addresses("api", far).urls == [f"https://{far}"]
    assert Addresses("api", "http://10.0.0.1:7110").urls == ["http://10.0.0.1:7110"]


def test_a_list_of_orders_does_not_pass_over_lost_history(nodes: Nodes) -> None:
    node = nodes.start(partial(Exchange.begin, status=200, headers={}, text='{"orders":[],"gaps":[{"from":3,"through":4}]}'))
    with patient(admin=node.url) as holdfast, pytest.raises(UsageError, match="history is lost"):
        list(holdfast.orders.list())


def test_wrong_settings_are_refused_and_show_no_secret() -> None:
    for address in ("", "http://a:1/v1", "ftp://a", "http://ann:secret@a:1", "a b", "a:99999", "a:b"):
        with pytest.raises(UsageError, match="^Address 2 (?!.*secret)"):
            Holdfast(["node-1:7110", address])
    wrong: list[dict[str, Any]] = [{"api": ""}, {"key": ""}, {"key": "a\nb"}, {"attempt_timeout": 0}, {"retry_for": float("nan")}]
    wrong.append({"join_calls": "no"})
    for settings in wrong:
        pytest.raises(UsageError, Holdfast, **{"api": "node-1:7110", **settings})
    assert "secret" not in repr(vars(Holdfast("node-1:7110, http://[::1]:7110/", key="secret\n")))


def test_times_are_datetimes_both_ways_and_new_fields_are_kept(nodes: Nodes) -> None:
    node = nodes.start("held, with fields of a later release", "malformed")
    with httpx.Client(trust_env=False) as http:
        with patient(node.url, admin=node.url, http_client=http) as holdfast:
            order = holdfast.orders.create(**ORDER)
            with pytest.raises(RefusedError):
                holdfast.skus.update("tee", 3, opens_at=datetime(2040, 5, 1, 10, tzinfo=timezone(timedelta(hours=2))), title=None)
        assert not http.is_closed
    assert (order.created_at, order.expires_at, order.raw["seat"]) == (datetime(2026, 11, 20, 12, tzinfo=UTC), None, {"row": 3})
    assert (node.seen[1].body, node.seen[1].headers["if-match"]) == ({"opens_at": "2040-05-01T10:00:00.000+02:00", "title": None}, '"3"')


@pytest.mark.parametrize("change", [{"id": None}, {"lines": {}}, {"lines": [3]}, {"created_at": "soon"}, {"created_at": 3}, {"index": "7"}])
def test_a_field_of_another_type_is_no_answer(change: dict[str, object]) -> None:
    pytest.raises(ValueError, models.Order.from_json, FILE["answers"]["order"]["json"] | change)


def test_errors_can_be_pickled() -> None:
    problem = models.Problem(type="urn:holdfast:problem:hold-expired", title="Expired", refund_required=True)
    errors = [RefusedError(problem), UnavailableError("a", problem, 2), OutcomeUnknownError("a", "k", 7), ProtocolError("a", "k")]
    for error in [*errors, ClusterChangedError("b")]:
        copy = pickle.loads(pickle.dumps(error))
        assert (str(copy), vars(copy)) == (str(error), vars(error))


@pytest.mark.parametrize("blocks", [True, False])
def test_a_feed_leaves_a_silent_node_but_not_one_that_is_only_slower_than_an_attempt(nodes: Nodes, blocks: bool) -> None:
    closed = threading.Event()

    def stream(before: str, seconds: float, after: str, exchange: Exchange) -> None:
        exchange.begin(200, {}, before)
        time.sleep(seconds)
        exchange.wfile.write(after.encode())
        exchange.act("hang")
        if after:
            closed.set()

    async def first() -> models.FeedEvent:
        async with AsyncHoldfast(admin=urls, attempt_timeout=1) as holdfast:
            return await anext(aiter(holdfast.events(silence=2)))

    silent, slow = nodes.start(partial(stream, "id: 6-0\n\n", 0, "")), nodes.start(partial(stream, ":\n\n", 1.2, EVENT))
    urls = [silent.url, slow.url]
    event = next(iter(Holdfast(admin=urls, attempt_timeout=1).events(silence=2))) if blocks else asyncio.run(first())
    assert isinstance(event, models.EventSoldOut) and closed.wait(30)
    assert [seen.headers["last-event-id"] for seen in slow.seen] == ["6-0"]


def test_a_feed_goes_on_behind_a_stored_id_but_not_in_another_cluster(nodes: Nodes) -> None:
    node = nodes.start(*(partial(Exchange.begin, status=200, headers={"holdfast-cluster": name}, text=EVENT) for name in "ab"))
    with patient(admin=node.url) as holdfast:
        feed = holdfast.events(after="7-1")
        next(iter(feed))
        pytest.raises(ClusterChangedError, next, iter(feed))
    assert (feed.cluster_id, [seen.headers["last-event-id"] for seen in node.seen]) == ("a", ["7-1", "8-0"])


def test_a_feed_stops_before_an_imported_order_unless_its_caller_has_chosen(nodes: Nodes) -> None:
    node = nodes.start(partial(Exchange.begin, status=200, headers={}, text=EVENT.replace('"type"', '"imported":true,"type"')))
    with patient(admin=node.url) as holdfast:
        feed = holdfast.events(after="7-1")
        with pytest.raises(UsageError, match="imported=False"):
            next(iter(feed))
        assert feed.last_id == "7-1"
        assert next(iter(holdfast.events(imported=True, after=feed.last_id))).raw["imported"]


def test_a_feed_ends_only_when_it_has_caught_up(nodes: Nodes) -> None:
    texts = (EVENT.replace("sold-out", "sale-paused"), "id: 8-0\n\nid: 9-65535\nevent: caught-up\n\n")
    node = nodes.start(*(partial(Exchange.begin, status=200, headers={}, text=text) for text in texts))
    with patient(admin=node.url) as holdfast:
        feed = holdfast.events(sales=True, follow=False)
        assert [event.sku for event in feed if isinstance(event, models.SaleEvent)] == ["tee"]
    assert (feed.last_id, len(node.seen)) == ("9-65535", 2)


def test_a_feed_may_be_cut_anywhere_but_has_no_endless_line() -> None:
    feed = ("id: 1-0\r\n\r\n" + EVENT.replace("tee", "größe").replace(',"at"', ',\ndata:"at"') + "data: unfinished").encode()
    for cut in range(len(feed)):
        reader = EventReader()
        events = [*reader.push(feed[:cut]), *reader.push(feed[cut:])]
        assert [(event_id, event and event.raw["sku"]) for event_id, event in events] == [((1, 0), None), ((8, 0), "größe")]
    pytest.raises(ProtocolError, list, EventReader().push(bytes(2**20 + 1)))


@pytest.mark.parametrize("blocks", [True, False])
def test_a_feed_repeats_the_event_whose_handler_failed(nodes: Nodes, blocks: bool) -> None:
    node = nodes.start("feed, without an event", "feed, with a new type")
    feed, handled = (Holdfast if blocks else AsyncHoldfast)(admin=node.url).events(), []

    def handle(event: models.FeedEvent) -> None:
        handled.append((event.index, feed.last_id))
        if len(handled) != 2:
            raise LookupError

    for last_id in ("6-65535", "7-0", "7-0"):
        with pytest.raises(LookupError):
            feed.for_each(handle) if isinstance(feed, Feed) else asyncio.run(feed.for_each(lambda event: asyncio.to_thread(handle, event)))
        assert feed.last_id == last_id
    assert handled == [(7, "7-0"), (7, "7-0"), (8, "8-0"), (8, "8-0")]


def test_the_empty_feeds_of_a_proxy_are_an_outage(nodes: Nodes) -> None:
    empty = partial(Exchange.begin, status=200, headers={}, text="retry: 5000\n\n")
    with patient(admin=nodes.start("feed, without an event", empty, "feed, overlapping").url, retry_for=0) as holdfast:
        feed = holdfast.events(after="6-65535")
        pytest.raises(UnavailableError, next, iter(feed))
        assert next(iter(feed)).index == 7


def test_the_answer_to_another_request_is_not_accepted(nodes: Nodes) -> None:
    calls: list[tuple[str, Callable[[Holdfast], object]]] = [
        ("held", lambda holdfast: holdfast.orders.create(buyer="bob", lines=ORDER["lines"])),
        ("held", lambda holdfast: holdfast.orders.create(buyer="ann", lines=[{"sku": "cap", "quantity": 1}])),
        ("order", lambda holdfast: holdfast.orders.release("o-2")),
        ("confirmed", lambda holdfast: holdfast.orders.confirm("o-1", payment="pay-2")),
        ("last page", lambda holdfast: holdfast.orders.page(buyer="bob")),
        ("waiting", lambda holdfast: holdfast.lines.join("cap", buyer="ann")),
        ("waiting", lambda holdfast: holdfast.places.get("p-2")),
    ]
    for answer, call in calls:
        with patient(nodes.start(answer).url) as holdfast, pytest.raises(ProtocolError, match="another"):
            call(holdfast)
    with patient(nodes.start("batch of one").url) as holdfast:
        assert isinstance(holdfast.orders.create_many([{"buyer": "bob", "lines": ORDER["lines"]}])[0], ProtocolError)
    assert not foreign_field({"id": "AB", "sku": "o\u0308", "buyer": "ann"}, {"id": "ab", "sku": "ö", "buyer": ""})


def test_a_wrong_authority_is_refused_if_a_node_needs_it(monkeypatch: pytest.MonkeyPatch) -> None:
    for file in ("missing.pem", __file__):
        monkeypatch.setenv("HOLDFAST_CA", file)
        Holdfast("http://127.0.0.1:7110")
        pytest.raises(UsageError, Holdfast, "https://127.0.0.1:7110")
