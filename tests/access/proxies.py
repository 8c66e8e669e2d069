"""No proxy turns "unknown" into "no effect", and a page of a listed origin makes every call of a buyer through shop.conf."""

import re
import threading
import time
from collections.abc import Callable
from functools import partial
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from itertools import product

import httpx
from harness import HOST, NODES, SKU, TOP, Checks, Cluster, arguments, running
from holdfast import Holdfast, HoldfastError, OutcomeUnknownError, RefusedError, UnavailableError, sign_buyer_token
from holdfast.params import CreateOrder
from nginx import in_front_of

ORIGIN = "https://page.example"
ID = "0" * 26
WRITES = ["POST /v1/orders", f"POST /v1/orders/{ID}/release", "POST /v1/skus/a/line", f"PATCH /v1/places/{ID}", f"DELETE /v1/places/{ID}"]
SHOPS_WRITES = ["POST /v1/orders/batch", "DELETE /v1/skus/a/line/places?buyer=ann"]
PROBLEM = re.compile(r"urn:holdfast:problem:([a-z-]+)")
web = httpx.Client(trust_env=False, timeout=60)

Send = Callable[[int], httpx.Response]


def serve(cluster: Cluster, answer: Callable[[BaseHTTPRequestHandler, Send], httpx.Response | None]) -> str:
    """A server that may send its request to nodes. Like HAProxy it changes nothing in a response but `Connection`."""

    class Handler(BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            body, headers = self.rfile.read(int(self.headers.get("content-length", 0))), dict(self.headers)
            if response := answer(
                self, lambda node: web.request(self.command, cluster.url(node) + self.path, content=body, headers=headers)
            ):
                self.send_response_only(response.status_code)
                for name in response.headers.keys() - {"connection"}:
                    self.send_header(name, response.headers[name])
                self.end_headers()
                self.wfile.write(response.content)

        do_POST = do_PATCH = do_DELETE = do_GET

    server = cluster.enter_context(ThreadingHTTPServer((HOST, 0), Handler))
    threading.Thread(target=server.serve_forever, args=[0.01]).start()
    cluster.callback(server.shutdown)
    return f"{HOST}:{server.server_port}"


def upstreams(*addresses: str) -> str:
    """The lines that `holdfast deploy nginx` writes for each."""
    lines = "".join(re.findall(r"server 10\.0\.0\.1:7110 .*\n", (TOP / "deploy/nginx/holdfast-servers.conf").read_text()))
    return "".join(lines.replace("10.0.0.1:7110", address) for address in addresses)


def order(buyer: str, sku: str) -> CreateOrder:
    return {"buyer": buyer, "lines": [{"sku": sku, "quantity": 1}]}


def outcome(call: Callable[[], object]) -> object:
    try:
        return call()
    except HoldfastError as error:
        return error


def nginx_repeats_no_write(cluster: Cluster, checks: Checks, file: str, writes: list[str]) -> None:
    seen: list[str] = []

    def fail(request: BaseHTTPRequestHandler, _: Send) -> httpx.Response | None:
        seen.append(f"{request.command} {request.path}")
        return httpx.Response(503) if request.headers["failure"] == "503" else None

    with in_front_of(cluster, upstreams(*(serve(cluster, fail) for _ in range(3))), file=file) as port:
        for line, failure in product([*writes, "GET /v1/time"], ("503", "a broken connection")):
            seen.clear()
            method, path = line.split()
            response = web.request(method, f"http://{HOST}:{port}{path}", headers={"failure": failure})
            copies, delivery = (3 + (failure == "503"), "unknown") if method == "GET" else (1, "once")
            status = 502 if file == "shop.conf" and failure != "503" else 503
            got = seen, response.status_code, response.headers["holdfast-delivery"]
            checks.that(got == ([line] * copies, status, delivery), f"{file} sends {line} {copies} times after {failure}")


def nginx_leaves_out_only_a_node_that_fails(cluster: Cluster, checks: Checks, file: str) -> None:
    reached: list[str] = []

    def node(name: str, request: BaseHTTPRequestHandler, _: Send) -> httpx.Response | None:
        reached.append(name)
        return None if name == "silent" else httpx.Response(503 if name == "busy" else 200)

    with in_front_of(cluster, upstreams(*(serve(cluster, partial(node, name)) for name in ("silent", "busy", "well"))), file=file) as port:
        reads = {web.get(f"http://{HOST}:{port}/v1/time").status_code for _ in range(6)}
        reached.clear()
        for _ in range(9):
            web.post(f"http://{HOST}:{port}/v1/orders")
    got = reads, reached.count("silent"), min(reached.count("busy"), reached.count("well")) >= 3
    checks.that(got == ({200}, 1, True), f"{file} asks a node that does not answer once, and keeps one that answers 503: {reached}")


def a_busy_moment_costs_a_node_no_reads(cluster: Cluster, checks: Checks, file: str) -> None:
    reached: list[str] = []

    def node(name: str, request: BaseHTTPRequestHandler, _: Send) -> httpx.Response:
        reached.append(name)
        return httpx.Response(503 if request.headers["busy"] == name else 200, text=request.path)

    with in_front_of(cluster, upstreams(*(serve(cluster, partial(node, name)) for name in "abc")), file=file) as port:
        for path in ("/v1/me/skus/a%2Fb", f"/v1/places/{ID}?wait_ms=1"):
            reads = [web.get(f"http://{HOST}:{port}{path}", headers={"busy": busy}) for busy in "aaa------"]
            got = {(read.status_code, read.text) for read in reads}, set(reached[-6:])
            checks.that(got == ({(200, path)}, set("abc")), f"{file} repeats {path} after a 503, and keeps that node: {got}")


def nginx_names_its_own_responses(cluster: Cluster, checks: Checks, file: str) -> None:
    for node in (1, 4):
        with in_front_of(cluster, upstreams(cluster.address(node)), file=file) as port:
            for path in ("/nothing", "/v1/nothing", "/v1/time", "/v1/events"):
                named = web.get(f"http://{HOST}:{port}{path}", headers={"x-request-id": "own"}).headers.get_list("x-request-id")
                checks.that(named == ["own"], f"{file} answers {path} with one request id, with node {node}: {named}")


def behind_a_declared_proxy(cluster: Cluster, checks: Checks) -> None:
    cluster.run("sku", "create", "gone", "--stock", 0)
    proxy = serve(cluster, lambda _, send: send(1))
    checks.that(attempts_until_sold_out(proxy) == 1, "sold out takes one request behind a proxy that the node's configuration vouches for")
    batch = {"orders": [{**order("ann", "gone"), "idempotency_key": str(number)} for number in range(2000)]}
    calls = [("DELETE", f"places/{ID}", None), ("POST", "orders", order("ann", "gone")), ("POST", "orders/batch", batch)]
    responses = [
        web.request(method, f"{cluster.url(1)}/v1/{path}", json=body, headers={"idempotency-key": "k"} if path == "orders" else {})
        for method, path, body in calls
    ]
    marks = [response.headers["holdfast-delivery"] for response in responses]
    checks.that(marks == ["direct", "once", "once"], f"that covers a batch, but no DELETE: {marks}")


def joined_calls_stay_off_the_disk(cluster: Cluster, checks: Checks) -> None:
    large = serve(cluster, lambda *_: httpx.Response(200, content=b"x" * 8_000_000))
    with in_front_of(cluster, upstreams(large)) as port:
        for path in ("batch", "confirms"):
            with web.stream("POST", f"http://{HOST}:{port}/v1/orders/{path}", content=b"x" * 62_000) as response:
                # A client that reads slowly.
                time.sleep(0.2)
                assert len(response.read()) == 8_000_000
    checks.that("temporary file" not in cluster.log("nginx"), "nginx writes neither joined calls nor their responses to its disk")


def nginx_reroutes_only_what_had_no_effect(cluster: Cluster, checks: Checks, file: str, writes: list[str]) -> None:
    """nginx takes its nodes in turn, so each request begins at another one."""
    reached: list[str] = []

    def drained(request: BaseHTTPRequestHandler, _: Send) -> httpx.Response:
        assert "holdfast-reroute" in request.headers
        return httpx.Response(403, headers={"x-accel-redirect": "@reroute"})

    def selling(request: BaseHTTPRequestHandler, _: Send) -> httpx.Response | None:
        reached.append(f"{request.command} {request.path} {request.headers['content-length']}")
        status = int(request.headers["status"])
        return httpx.Response(status) if status else None

    def outcomes(port: int, line: str, status: int) -> set[tuple[int, str, int]]:
        """The status, the delivery, and how many selling nodes got the whole request."""
        method, path = line.split()
        found = set()
        for _ in range(4):
            reached.clear()
            response = web.request(method, f"http://{HOST}:{port}{path}", content=b"x" * 50_000, headers={"status": str(status)})
            found.add((response.status_code, response.headers["holdfast-delivery"], reached.count(f"{line} 50000")))
        return found

    nobody, sellers = [serve(cluster, drained) for _ in range(2)], [serve(cluster, selling) for _ in range(2)]
    broken = 502 if file == "shop.conf" else 503
    with in_front_of(cluster, upstreams(*nobody, *sellers), file=file) as port:
        for line, (status, passed) in product(writes, [(200, 200), (503, 503), (0, broken)]):
            got = outcomes(port, line, status)
            checks.that(got == {(passed, "once", 1)}, f"{file} takes {line} past drained nodes to one that answers {status or 'nothing'}")
    with in_front_of(cluster, upstreams(nobody[0], cluster.address(4), sellers[0]), file=file) as port:
        checks.that(all(outcomes(port, line, 200) == {(200, "once", 1)} for line in writes), "and past a node that is down")
    with in_front_of(cluster, upstreams(nobody[0], cluster.address(4)), file=file) as port:
        checks.that(all(outcomes(port, line, 200) == {(broken, "once", 0)} for line in writes), "it gives up if all others are down")
    with in_front_of(cluster, upstreams(*nobody), file=file) as port:
        refusal = web.post(f"http://{HOST}:{port}/v1/orders")
        got_draining = refusal.status_code, PROBLEM.findall(refusal.text), refusal.headers["holdfast-delivery"]
        checks.that(got_draining == (503, ["draining"], "once"), "it answers `draining` if no node sells")


def attempts_until_sold_out(address: str, **headers: str) -> int:
    """Counted from the first refusal."""
    responses: list[httpx.Response] = []
    http = httpx.Client(trust_env=False, headers=headers, event_hooks={"response": [responses.append]})
    refusal = outcome(lambda: Holdfast(address, http_client=http).orders.create(**order("ann", "gone")))
    assert isinstance(refusal, RefusedError) and refusal.code == "sold-out", refusal
    return len(responses) - [response.status_code for response in responses].index(409)


def sold_out_is_quick(cluster: Cluster, checks: Checks) -> None:
    cluster.run("sku", "create", "gone", "--stock", 0)
    for connection in ("keep-alive", "close"):
        checks.that(
            attempts_until_sold_out(cluster.address(1), connection=connection) == 1, f"sold out takes one request with {connection}"
        )
    batch = {"orders": [{**order("ann", "gone"), "idempotency_key": str(number)} for number in range(2000)]}
    marks = web.post(f"{cluster.url(1)}/v1/orders/batch", json=batch).headers
    checks.that(marks["keep-alive"] == "direct" and "connection" in marks, "a large batch has the marks of a direct response too")
    for file in ("holdfast.conf", "shop.conf"):
        # Nothing listens at the port of a fourth node.
        with in_front_of(cluster, upstreams(cluster.address(4), cluster.address(1)), file=file) as port:
            checks.that(all(attempts_until_sold_out(f"{HOST}:{port}") == 1 for _ in range(3)), f"and behind {file}, with a node down")
            checks.that(attempts_until_sold_out(f"{HOST}:{port}", via="1.1 cdn") > 1, f"it is rechecked behind a CDN and {file}")


def behind_a_repeating_proxy(cluster: Cluster, checks: Checks, admin: Holdfast) -> None:
    meanwhile: list[Callable[[], object]] = []

    def repeat(request: BaseHTTPRequestHandler, send: Send) -> httpx.Response:
        """Hides the attempt at node 1. That comes first, or else after the other attempt and `meanwhile`."""
        if request.command == "GET" or not meanwhile:
            send(1)
            return send(2)
        refusal = send(2)
        meanwhile.pop()()
        hidden.append(PROBLEM.findall(refusal.text + send(1).text))
        return refusal

    hidden: list[list[str]] = []
    shop = Holdfast(serve(cluster, repeat), attempt_timeout=3)
    admin.skus.create(sku="last", stock=0)
    restock = partial(admin.skus.adjust, "last", delta=1, reason="found")
    meanwhile.append(partial(restock, idempotency_key="for-ann"))
    held = shop.orders.create(**order("ann", "last"))
    checks.that(held.replayed, "an order behind sold out is found")
    meanwhile.append(partial(restock, idempotency_key="for-bob"))
    batches = [shop.orders.create_many([{**order("bob", "last"), "idempotency_key": key}]) for key in "ab"]
    checks.that(not isinstance(batches[0][0], HoldfastError), "so is one of a batch")
    checks.that(isinstance(batches[1][0], RefusedError), "without one the batch is refused")

    admin.lines.set("last", order="arrival", max_places=1)
    first = shop.lines.join("last", buyer="di")
    full = outcome(lambda: shop.lines.join("last", buyer="ed"))
    checks.that(isinstance(full, RefusedError) and full.code == "line-full", "a full line is a refusal")
    meanwhile.append(lambda: admin.lines.set("last", order="arrival", max_places=2))
    checks.that(shop.lines.join("last", buyer="ed").status == "waiting", "a place behind line-full is found")
    checks.that(hidden == [["sold-out"], ["sold-out"], ["line-full"]], f"each hidden attempt succeeded after its refusal: {hidden}")
    steps = [partial(shop.places.leave, first.id), partial(shop.places.remove, "last", "ed")]
    on_order = [partial(step, held.id) for step in (shop.orders.extend, shop.orders.confirm, shop.orders.cancel)]
    checks.that(not any(isinstance(outcome(step), HoldfastError) for step in steps + on_order), "no step is refused because of its copy")

    cluster.run("limit", "buyer", "1/600s")
    alone = Holdfast(serve(cluster, lambda _, send: send(1)))
    alone.orders.create(**order("flo", SKU))
    limited = outcome(lambda: alone.orders.create(**order("flo", SKU)))
    checks.that(isinstance(limited, UnavailableError) and limited.code == "rate-limited", "a rate limit is proven to have had no effect")
    cluster.run("limit", "buyer", "off")
    hasty = Holdfast(serve(cluster, repeat), retry_for=1)
    checks.that(isinstance(outcome(lambda: hasty.orders.create(**order("gus", "gone"))), OutcomeUnknownError), "no recheck, no refusal")


def buyers_calls(page: Holdfast) -> None:
    page.time()
    held = page.orders.create(buyer="eve", lines=[{"sku": SKU, "quantity": 2}])
    assert next(iter(page.events(buyer="eve", from_=held.index))).type == "order-held"
    page.orders.get(held.id)
    page.orders.extend(held.id)
    page.orders.release_units(held.id, [{"sku": SKU, "quantity": 1}], idempotency_key=held.id)
    page.orders.release(held.id)
    assert [each.id for each in page.orders.list(buyer="eve")] == [held.id]
    page.holdings(SKU)
    page.skus.availability("train", from_="B")
    page.skus.availability(SKU, consistency="linearizable")
    page.skus.map("train", blocked=True)
    page.plans.get(page.skus.map("train", to="C", from_="B").plan)
    place = page.lines.join("gone", buyer="eve", quantity=2)
    page.lines.board("gone")
    page.lines.roll("gone", from_=1)
    page.places.lower(place.id, 1)
    assert page.places.find("gone", "eve")
    # Longer than nginx waits for other calls.
    page.places.wait(place.id, timeout=6)
    page.places.leave(place.id)


def through_shop_conf(cluster: Cluster, checks: Checks, admin: Holdfast) -> None:
    plan = cluster.run("plan", "add", TOP / "examples/plans/train.csv")
    cluster.run("sku", "create", "train", "--stops", "A,B,C", "--plan", plan)
    admin.lines.set("gone", order="arrival", max_quantity=2)
    token = sign_buyer_token(cluster.ask_for_keys(), buyer="eve")
    responses: list[httpx.Response] = []
    http = httpx.Client(trust_env=False, headers={"origin": ORIGIN}, event_hooks={"response": [responses.append]})
    with in_front_of(cluster, upstreams(*map(cluster.address, NODES)), file="shop.conf") as port:
        buyers_calls(Holdfast(f"{HOST}:{port}", key=token, http_client=http))
        for response in responses:
            method, url = response.request.method, response.url
            preflight = web.options(url, headers={"origin": ORIGIN, "access-control-request-method": method})
            allowed = [each.headers.get("access-control-allow-origin") for each in (preflight, response)]
            shows_delivery = "Holdfast-Delivery" in response.headers.get("access-control-expose-headers", "")
            checks.that(preflight.is_success and allowed == [ORIGIN] * 2 and shows_delivery, f"a listed origin may {method} {url.path}")

        front, began = f"http://{HOST}:{port}/v1/skus", time.monotonic()
        origins = [f"https://{number}.example" for number in range(20)] + [ORIGIN]
        reads = [web.get(f"{front}/none/availability", headers={"origin": each, "authorization": f"Bearer {token}"}) for each in origins]
        asked = {read.headers["x-request-id"] for read in reads}
        checks.that(len(asked) <= 2 + time.monotonic() - began, "neither tokens nor made-up origins pass the cache")
        checks.that([read.headers.get("access-control-allow-origin") for read in reads] == [None] * 20 + [ORIGIN], "only one may read it")
        paths = (f"{front}/{SKU}/map", f"http://{HOST}:{port}/v1/time")
        repeated = [web.get(path, headers={"x-request-id": "own"}).headers["x-request-id"] == "own" for path in paths]
        checks.that(repeated == [False, True], "a buyer gets her own request id, but not into the cache")
        places = [web.get(f"{front}/gone/line/places?buyer=eve", headers={"authorization": f"Bearer {each}"}) for each in (token, "x")]
        checks.that([each.status_code for each in places] == [200, 401], "a buyer's place is not cached")
        fresh = [web.get(f"{front}/gone/availability?_=1", headers={"authorization": f"Bearer {each}"}) for each in (token, "x")]
        checks.that([each.status_code for each in fresh] == [200, 401], "a read past the cache needs a valid token")
        for path in ("shop/train", "shop/page/seats.js", "shop/page/texts.js", f"v1/plans/{plan}"):
            address = f"http://{HOST}:{port}/{path}"
            forms = [web.get(address, headers={"accept-encoding": each}) for each in ("gzip", "gzip;q=0", "br, gzip")]
            # What nginx compresses itself has no length.
            codings = [(form.headers.get("content-encoding"), "content-length" in form.headers) for form in forms]
            is_same = all(form.content == forms[0].content and "Accept-Encoding" in form.headers["vary"] for form in forms)
            checks.that(is_same and codings == [("gzip", True), (None, True), ("gzip", True)], f"{path} is cached with and without gzip")


def main() -> None:
    args, checks = arguments(__doc__).parse_args(), Checks()
    with running(args.holdfast, args.base_port, f'[http]\ncors_origins = ["{ORIGIN}"]', access_secret=True) as cluster:
        admin = Holdfast(admin=cluster.url(1, "admin"))
        joined_calls_stay_off_the_disk(cluster, checks)
        for file, writes in (("holdfast.conf", WRITES + SHOPS_WRITES), ("shop.conf", WRITES)):
            nginx_repeats_no_write(cluster, checks, file, writes)
            nginx_leaves_out_only_a_node_that_fails(cluster, checks, file)
            a_busy_moment_costs_a_node_no_reads(cluster, checks, file)
            nginx_names_its_own_responses(cluster, checks, file)
            nginx_reroutes_only_what_had_no_effect(cluster, checks, file, writes)
        sold_out_is_quick(cluster, checks)
        behind_a_repeating_proxy(cluster, checks, admin)
        through_shop_conf(cluster, checks, admin)
    with running(args.holdfast, args.base_port, "[http]\nproxy_never_repeats_writes = true") as cluster:
        behind_a_declared_proxy(cluster, checks)
    checks.end()


if __name__ == "__main__":
    main()
