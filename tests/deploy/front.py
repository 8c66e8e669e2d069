#!/usr/bin/env python3
"""The HAProxy of `holdfast deploy all` filters, caches and queues as the manual says: before real nodes, and before stand-ins that fail."""

import re
import shutil
import signal
import ssl
import subprocess
import threading
import time
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager, suppress
from http.client import HTTPSConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from itertools import product

import haproxy
import httpx
import nginx
from haproxy import SecureCluster
from harness import HOST, NODES, SKU, TOP, Checks, arguments, order_of, until
from holdfast import sign_buyer_token

ID = "0" * 26
BUYERS_WRITES = ["POST /v1/orders", f"POST /v1/orders/{ID}/release", "POST /v1/skus/a/line", f"DELETE /v1/places/{ID}"]
SHOPS_WRITES = ["POST /v1/orders", "POST /v1/orders/batch", f"POST /v1/orders/{ID}/confirm", "DELETE /v1/skus/a/line/places?buyer=ann"]
# Anybody may call these at a node, but no page needs them.
NOT_FOR_PAGES = {"/livez", "/readyz", "/openapi.json", "/v1/me"}
# The writes of buyers that three nodes get at once, and a few more. Then the orders of shops that they get at once.
AT_ONCE, CROWD, SHOPS_AT_ONCE = 192, 200, 48


def caller(cluster: SecureCluster, offset: int) -> httpx.Client:
    assert cluster.tls
    limits = httpx.Limits(max_connections=None)
    return httpx.Client(
        base_url=f"https://{HOST}:{cluster.base_port + offset}", verify=cluster.tls, trust_env=False, timeout=60, limits=limits
    )


def problem(response: httpx.Response) -> str:
    return "".join(re.findall(r"urn:holdfast:problem:([a-z-]+)", response.text))


class StandIns(ExitStack):
    """Three servers with a node's certificate. The header `respond` of a request says what they do."""

    def __init__(self, cluster: SecureCluster) -> None:
        super().__init__()
        self.cluster = cluster
        self.seen: list[tuple[int, str]] = []
        self.drained: set[int] = set()
        self.health = 200
        self.turns, self.taken = threading.Semaphore(0), threading.Semaphore(0)
        # The connections of HAProxy's own reads of the clock. The first ones are held until all have arrived.
        self.warmed: set[object] = set()
        self.is_warm = threading.Event()
        self.callback(self.is_warm.set)
        self.ports = {node: self.serve(node) for node in NODES}
        self.callback(self.turns.release, 10 * CROWD)

    def serve(self, node: int, has_tls: bool = True) -> int:
        stand_ins = self

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_GET(self) -> None:
                self.rfile.read(int(self.headers.get("content-length", 0)))
                status = stand_ins.health if self.path == "/readyz" else stand_ins.status(node, self)
                self.close_connection = not status
                if status:
                    self.send_response_only(status)
                    if status == 403:
                        self.send_header("X-Accel-Redirect", "@reroute")
                    self.send_header("Cache-Control", "max-age=60")
                    self.send_header("Content-Length", "0")
                    self.send_header("Got", " ".join(name.lower() for name in self.headers))
                    self.end_headers()

            do_POST = do_PUT = do_PATCH = do_DELETE = do_GET

        class Server(ThreadingHTTPServer):
            request_queue_size = CROWD

            def handle_error(self, *_: object) -> None:
                """A health check resets its connection."""

        server = self.enter_context(Server((HOST, 0), Handler))
        if has_tls:
            tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            tls.load_cert_chain(self.cluster.data / "node-1/cert.pem", self.cluster.data / "node-1/key.pem")
            server.socket = tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        self.callback(server.shutdown)
        return server.server_port

    def status(self, node: int, request: BaseHTTPRequestHandler) -> int:
        if request.path == "/v1/time" and "x-forwarded-for" not in request.headers:
            self.warmed.add((node, request.client_address))
            self.is_warm.wait()
            return 200
        if node in self.drained:
            return 403 if "holdfast-reroute" in request.headers else 503
        self.seen.append((node, f"{request.command} {request.path} {request.headers.get('number', '')}".strip()))
        respond = request.headers.get("respond", "200")
        if respond == "in turn":
            self.turns.acquire()
            self.taken.release()
            return 200
        return int(respond)

    def answer(self, count: int) -> None:
        """Lets held requests go, and waits for them: a later request could otherwise take one of their turns."""
        self.turns.release(count)
        assert all(self.taken.acquire(timeout=60) for _ in range(count))

    def await_requests(self, count: int) -> None:
        until(f"{count} requests", lambda: len(self.seen) >= count, lambda _: time.sleep(0.002))

    def lines(self) -> list[str]:
        """The requests since the last call."""
        seen, self.seen = self.seen, []
        return [line for _, line in seen]

    @contextmanager
    def behind_haproxy(self) -> Iterator[subprocess.Popen[bytes]]:
        def edit(text: str) -> str:
            for node, port in self.ports.items():
                text = text.replace(self.cluster.address(node), f"{HOST}:{port}")
            text = text.replace("inter 20s", "inter 100s")
            # A busy machine needs long to send a crowd. One thread reads the requests in the order in which they were sent.
            return re.sub(r"(timeout (server|queue|http-request)) (5|10|35|45)s", r"\1 100s", text).replace(
                "global\n", "global\nnbthread 1\n"
            )

        with haproxy.in_front_of(self.cluster, edit, site=f"{HOST}:{self.serve(0, has_tls=False)}") as for_buyers:
            yield for_buyers


def only_the_calls_of_buyers_pass(checks: Checks, name: str, public: httpx.Client, nodes: StandIns) -> None:
    """The table of endpoints is generated from the node's own definitions."""
    rows = re.findall(r"(?m)^\| `(\w+) (/\S+)` \|.*\| (api|admin) \| ([^|]*)\|", (TOP / "docs/reference/endpoints.md").read_text())
    assert len(rows) > 50
    wrong = []
    for method, pattern, listener, who in rows:
        path = re.sub(r"{\w+}", ID, pattern.replace("plans/{id}", f"plans/{'0' * 32}").replace("{sku}", "a%2Fb"))
        query = "?buyer=ann" * (method == "GET" and path.endswith(("/orders", "/events", "/places")))
        public.request(method, path + query, headers={"authorization": "Bearer x"})
        is_for_buyers = listener == "api" and ("buyers" in who or "everybody" in who) and path not in NOT_FOR_PAGES
        # The other paths belong to the shop's own server, which is stand-in 0.
        if any(node for node, _ in nodes.seen) != is_for_buyers:
            wrong.append(f"{method} {pattern}")
        nodes.lines()
    checks.none(wrong, f"of {len(rows)} endpoints, {name} treats otherwise than their permission says")
    disguised = [f"POST /v1/orders/{ID}/confirm?/release", "POST /v1/orders/batch?/v1/orders", f"POST /v1/orders/{ID}/%63onfirm"]
    without_token = ["GET /v1/orders?buyer=ann", "GET /v1/events?buyer=ann", "GET /v1/skus/a/availability?consistency=linearizable"]
    statuses = {public.request(line.split()[0], line.split()[1]).status_code for line in disguised + without_token}
    checks.that(statuses == {404} and not nodes.lines(), f"{name} refuses disguised calls, and lists without a token")
    got = public.get("/v1/orders?buyer=ann", headers={"authorization": "Bearer x", "cookie": "a=b"}).headers["got"].split()
    checks.that("holdfast-require" in got and "cookie" not in got, f"{name} makes the node check the token of a list, and drops cookies")


def no_private_answer_is_cached(checks: Checks, name: str, public: httpx.Client, nodes: StandIns) -> None:
    """The stand-ins allow caches to keep every answer."""
    own = ["/v1/time", "/v1/me/skus/a", f"/v1/orders/{ID}", f"/v1/places/{ID}"]
    signed_in = ["/v1/orders?buyer=ann", "/v1/skus/a/line/places?buyer=ann", "/v1/skus/a/map?blocked=true"]
    nodes.lines()
    calls: list[tuple[str, dict[str, str]]] = [(path, {}) for path in own]
    calls += [(path, {"authorization": "Bearer x"}) for path in own + signed_in]
    for path, headers in 2 * calls:
        public.get(path, headers=headers)
    checks.that(len(nodes.lines()) == 2 * len(calls), f"{name} caches no private answer")
    boards = [f"/v1/skus/tour/line{rest}" for rest in ("", "?presale=a", "?presale=b", "/roll?presale=a&from=1000")]
    for path in boards:
        public.get(path)
    checks.that({f"GET {path}" for path in boards} <= set(nodes.lines()), f"{name} keeps the boards of a sale's lines apart")


def no_write_is_repeated(checks: Checks, front: httpx.Client, writes: list[str], nodes: StandIns) -> None:
    for line, respond in product(writes, ("503", "0")):
        method, path = line.split()
        # Like a node, HAProxy closes a connection that it has used before, if it cannot tell the outcome.
        with suppress(httpx.RemoteProtocolError):
            front.request(method, path, headers={"respond": respond})
        checks.that(nodes.lines() == [line], f"{line} is sent once after {'a broken connection' if respond == '0' else respond}")
    front.get(f"/v1/orders/{ID}", headers={"respond": "503"})
    checks.that(len({node for node, _ in nodes.seen}) > 1, f"a read is repeated at another node: {len(nodes.lines())} attempts")
    nodes.drained = {1}
    outcomes = {(front.request(*line.split()).status_code, len(nodes.lines())) for line in writes for _ in NODES}
    checks.that(outcomes == {(200, 1)}, f"a write goes past a drained node: {outcomes}")
    nodes.drained = set(NODES)
    refusal = front.post("/v1/orders")
    checks.that((refusal.status_code, problem(refusal)) == (503, "draining"), "the answer is `draining` if no node sells")
    nodes.drained = set()
    marks = [front.post("/v1/orders", headers=headers).headers["holdfast-delivery"] for headers in ({}, {"via": "1.1 cdn"})]
    checks.that(marks == ["once", "unknown"], f"the delivery is `once`, except behind another proxy: {marks}")
    nodes.lines()


def begin(stack: ExitStack, cluster: SecureCluster, offset: int, line: str, **headers: str) -> None:
    """Sends a request that the stand-ins hold, on a connection of its own."""
    connection = stack.enter_context(closing(HTTPSConnection(HOST, cluster.base_port + offset, context=cluster.tls, timeout=60)))
    method, path = line.split()
    connection.request(method, path, headers={"respond": "in turn", "authorization": "Bearer x"} | headers)


def a_crowd_is_queued(checks: Checks, cluster: SecureCluster, public: httpx.Client, shops: httpx.Client, nodes: StandIns) -> None:
    with ExitStack() as stack:
        for _ in range(AT_ONCE):
            begin(stack, cluster, 0, "POST /v1/orders", **{"content-length": "9"})
        for number in range(CROWD):
            begin(stack, cluster, 0, "POST /v1/orders", number=str(number))
        nodes.await_requests(AT_ONCE)
        passed = len(nodes.lines())
        checks.that(passed == AT_ONCE, f"{passed} of {CROWD} orders reach the nodes at once, beside {AT_ONCE} that never send their body")

        reads = ["/v1/time", f"/v1/places/{ID}?wait_ms=1", "/v1/events?buyer=ann", "/v1/skus/other/availability"]
        beside = [shops.post(f"/v1/orders/{ID}/confirm"), shops.post("/v1/orders/confirms"), shops.post("/v1/orders"), shops.get("/readyz")]
        beside += [front.get(path, headers={"authorization": "Bearer x"}) for front, path in product((public, shops), reads)]
        checks.that(all("got" in each.headers for each in beside), "confirms, the clock, health, polls and feeds do not wait behind them")
        nodes.lines()

        for count in range(1, CROWD - AT_ONCE + 1):
            nodes.answer(1)
            nodes.await_requests(count)
        following = [int(line.split()[-1]) for line in nodes.lines()]
        checks.that(following == list(range(AT_ONCE, CROWD)), f"the others follow in the order of arrival: {following}")
        nodes.answer(AT_ONCE)


def the_excess_is_refused(checks: Checks, cluster: SecureCluster, shops: httpx.Client, nodes: StandIns) -> None:
    with ExitStack() as stack:
        for _ in range(SHOPS_AT_ONCE):
            begin(stack, cluster, 1, "POST /v1/orders")
        nodes.await_requests(SHOPS_AT_ONCE)
        nodes.lines()
        refusal = shops.post("/v1/orders")
        marks = [refusal.headers[name] for name in ("content-type", "retry-after", "holdfast-delivery")]
        is_clear = (refusal.status_code, problem(refusal), marks) == (503, "overloaded", ["application/problem+json", "1", "once"])
        checks.that(
            is_clear and refusal.json()["retry_after_ms"] > 0 and not nodes.lines(), "an order that waits too long is refused, unsent"
        )
        checks.that("got" in shops.post(f"/v1/orders/{ID}/confirm").headers, "a confirm passes the orders of shops too")
        nodes.lines()
        nodes.answer(SHOPS_AT_ONCE)


def polls_and_feeds_take_no_place(checks: Checks, cluster: SecureCluster, public: httpx.Client, nodes: StandIns) -> None:
    with ExitStack() as stack:
        for count, path in enumerate(CROWD * [f"/v1/places/{ID}?wait_ms=30000", "/v1/events?buyer=ann"], 1):
            begin(stack, cluster, 0, f"GET {path}")
            nodes.await_requests(count)
        statuses = public.post("/v1/orders").status_code, public.get(f"/v1/orders/{ID}").status_code
        checks.that(statuses == (200, 200), f"an order and a read pass beside {CROWD} long polls and {CROWD} feeds")
        nodes.answer(2 * CROWD)
    for respond in ("503", "0"):
        with caller(cluster, 0) as new:
            feed = new.get("/v1/events?buyer=ann", headers={"authorization": "Bearer x", "respond": respond})
        checks.that((feed.status_code, feed.text) == (200, "retry: 5000\n\n"), f"a page gets an empty feed if the nodes respond {respond}")


def before_stand_ins(checks: Checks, cluster: SecureCluster) -> None:
    with StandIns(cluster) as nodes, nodes.behind_haproxy() as for_buyers, caller(cluster, 0) as public, caller(cluster, 1) as shops:
        until("the connections for an opening", lambda: len(nodes.warmed) >= AT_ONCE)
        checks.that(len(nodes.warmed) == AT_ONCE, f"HAProxy opens {len(nodes.warmed)} connections before the first buyer")
        nodes.is_warm.set()
        only_the_calls_of_buyers_pass(checks, "HAProxy", public, nodes)
        no_private_answer_is_cached(checks, "HAProxy", public, nodes)
        got = public.get("/checkout", headers={"cookie": "a=b"}).headers["got"].split()
        checks.that("cookie" in got and nodes.lines() == ["GET /checkout"], "the shop's own server gets the other paths, with cookies")
        large = [public.post("/v1/orders", content=body) for body in (b"x" * 20_000, iter([b"x" * 20_000]))]
        checks.that([problem(each) for each in large] == ["too-large"] * 2 and not nodes.lines(), "a buyer's body must fit the buffer")
        no_write_is_repeated(checks, public, BUYERS_WRITES, nodes)
        no_write_is_repeated(checks, shops, SHOPS_WRITES, nodes)
        with caller(cluster, 0) as new:
            broken = new.post("/v1/orders", headers={"respond": "0"})
        checks.that((broken.status_code, problem(broken), len(nodes.lines())) == (503, "outcome-unknown", 1), "a lost answer is unknown")
        a_crowd_is_queued(checks, cluster, public, shops, nodes)
        the_excess_is_refused(checks, cluster, shops, nodes)
        polls_and_feeds_take_no_place(checks, cluster, public, nodes)
        for_buyers.send_signal(signal.SIGSTOP)
        with caller(cluster, 1) as new:
            checks.that("got" in new.post(f"/v1/orders/{ID}/confirm").headers, "a confirm passes while the process for buyers is frozen")
        for_buyers.send_signal(signal.SIGCONT)
        nodes.health = 503
        until("all checks to fail", lambda: "Running on backup" in cluster.log("haproxy-buyers"))
        checks.that("got" in public.post("/v1/orders").headers, "an order reaches a node although all health checks fail")
        servers = f"server {HOST}:{nodes.serve(1, has_tls=False)};"
        with (
            nginx.in_front_of(cluster, servers, file="shop.conf", port=cluster.base_port + 2) as port,
            httpx.Client(base_url=f"http://{HOST}:{port}", trust_env=False) as other,
        ):
            nodes.lines()
            only_the_calls_of_buyers_pass(checks, "nginx", other, nodes)
            no_private_answer_is_cached(checks, "nginx", other, nodes)


def public_answers_are_cached(checks: Checks, cluster: SecureCluster, public: httpx.Client) -> None:
    cluster.run("sku", "create", "gone", "--stock", 0)
    until("all nodes to know the SKU", lambda: all(public.get("/v1/skus/gone/availability").is_success for _ in NODES))
    for sku in (SKU, "gone"):
        began, names = time.monotonic(), ("host", "origin", "authorization", "x-request-id", "if-none-match")
        tricks = [dict.fromkeys(names, f"own-{number}") | {"cache-control": "no-cache", "pragma": "no-cache"} for number in range(40)]
        reads = [public.get(f"/v1/skus/{sku}/availability", headers=headers) for headers in tricks]
        asked = {read.raise_for_status().headers["x-request-id"] for read in reads}
        is_cached = len(asked) <= 2 + time.monotonic() - began and not any(name.startswith("own") for name in asked)
        checks.that(is_cached, f"{len(asked)} of 40 reads of {sku} reach a node, whatever their headers are")
        time.sleep(2)
        checks.that(public.get(f"/v1/skus/{sku}/availability").headers["x-request-id"] not in asked, "and the answer is soon replaced")
    plan = cluster.run("plan", "add", TOP / "examples/plans/train.csv")
    cluster.run("sku", "create", "train", "--stops", "A,B,C", "--plan", plan)
    until("the plan", lambda: public.get(f"/v1/plans/{plan}").is_success)
    for path in ("/shop/tee?from=mail", "/shop/page/seats.js", "/shop/page/texts.js?1", f"/v1/plans/{plan}"):
        forms = [public.get(path, headers={"accept-encoding": each}) for each in ("gzip;q=0", "gzip", "identity", "br, gzip")]
        is_same = all(form.is_success and form.content == forms[0].content and form.headers["vary"] == "Accept-Encoding" for form in forms)
        codings, asked = [form.headers.get("content-encoding") for form in forms], {form.headers["x-request-id"] for form in forms}
        checks.that(is_same and codings == [None, "gzip"] * 2 and len(asked) == 2, f"{path} is cached with and without gzip")
    cluster.run("sale", "create", "sizes")
    for size in range(10):
        cluster.run("sku", "create", f"size-{size}", "--stock", 1, "--sale", "sizes")
    until("all sizes", lambda: "size-9" in public.get("/v1/skus/sizes/availability").text)
    small, large = (
        {public.get(f"/v1/skus/{sku}/availability").headers.get("content-encoding") for _ in range(5)} for sku in (SKU, "sizes")
    )
    checks.that(None in small and large == {"gzip"}, f"of the cached answers, only a large one is compressed: {small}, {large}")
    checks.that(public.get("/shop/page/settings.json").json() == {} and public.get("/").status_code == 404, "a new front has no settings")


def sells(cluster: SecureCluster, buyer: str) -> bool:
    """A buyer holds a unit, and the shop confirms it. Each call has a new connection, and repeats a 503 as clients do."""

    def post(offset: int, path: str, body: object, key: str) -> httpx.Response:
        headers = {"authorization": f"Bearer {key}"} | ({"idempotency-key": buyer} if body else {})
        with caller(cluster, offset) as front:
            for _ in range(20):
                if (response := front.post(path, json=body, headers=headers)).status_code != 503:
                    break
                time.sleep(0.25)
        return response.raise_for_status()

    held = post(0, "/v1/orders", order_of(buyer), sign_buyer_token(cluster.shop_key, buyer=buyer)).json()
    return bool(post(1, f"/v1/orders/{held['id']}/confirm", None, cluster.shop_key).json()["status"] == "confirmed")


def the_authority_is_replaced(checks: Checks, cluster: SecureCluster) -> None:
    """The nodes run in the folders that the command writes to. So it works on a copy, whose files they get last."""
    shutil.copytree(cluster.data, cluster.dir / "next", ignore=shutil.ignore_patterns("node-[0-9]*"))
    for node in NODES:
        (cluster.dir / f"next/node-{node}").mkdir()
        shutil.copy(cluster.data / f"node-{node}/cluster.toml", cluster.dir / f"next/node-{node}")
    cluster.run("enroll", "--new-authority", "--dir", "next")
    for name in ("ca.pem", "ca.key"):
        shutil.copy(cluster.dir / "next" / name, cluster.data)
    cluster.tls = ssl.create_default_context(cafile=cluster.data / "ca.pem")
    with haproxy.in_front_of(cluster):
        checks.that(sells(cluster, "before"), "the cluster sells while its callers trust a new authority too")
        for file in (cluster.dir / "next").glob("node-*/*.pem"):
            shutil.copy(file, cluster.data / file.parent.name)
        newest, _ = (cluster.data / "ca.pem").read_text().split("-----\n-----")
        cluster.tls = ssl.create_default_context(cadata=f"{newest}-----\n")
        until("the new certificates", lambda: sells(cluster, "during") and all(map(cluster.is_ready, NODES)))
        checks.that(sells(cluster, "after"), "and when its nodes have changed, without a restart")


def before_real_nodes(checks: Checks, cluster: SecureCluster) -> None:
    with haproxy.in_front_of(cluster), caller(cluster, 0) as public, caller(cluster, 1) as shops:
        checks.that(sells(cluster, "ann"), "a buyer holds through the public front, and the shop confirms through its own")
        public_answers_are_cached(checks, cluster, public)
        batch = {"orders": [order_of(f"buyer-{number}") | {"idempotency_key": str(number)} for number in range(1000)]}
        placed = shops.post("/v1/orders/batch", json=batch, headers={"authorization": f"Bearer {cluster.shop_key}"})
        checks.that(len(placed.json()["results"]) == 1000 and "keep-alive" not in placed.headers, "a batch may exceed the buffer")
        cluster.run("member", "drain", 2)
        checks.that(all(sells(cluster, f"guest-{number}") for number in range(6)), "it sells while a node is drained")
        cluster.run("member", "resume", 2)
        for port in (cluster.base_port, cluster.base_port + 1):
            with suppress(httpx.TransportError):
                checks.that(False, f"port {port} answers plain HTTP with {httpx.get(f'http://{HOST}:{port}/v1/time', trust_env=False)}")


def main() -> None:
    args, checks = arguments(__doc__).parse_args(), Checks()
    with SecureCluster(args.holdfast, args.base_port) as cluster:
        cluster.set_up()
        cluster.run("sku", "create", SKU, "--stock", 10**6)
        before_real_nodes(checks, cluster)
        before_stand_ins(checks, cluster)
        the_authority_is_replaced(checks, cluster)
    checks.end()


if __name__ == "__main__":
    main()
