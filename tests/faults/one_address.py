"""A shop without an SDK orders at one address, and never retries. Its balancer soon avoids a node that is drained, cut off or frozen.

The balancers are holdfast.conf, and HAProxy for TCP, which checks /readyz and keeps open connections. Needs root, for a network of its own.
"""

import asyncio
import json
import re
import resource
import secrets
import signal
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager

from harness import HOST, NODES, SKU, TOP, Checks, Cluster, arguments, http, isolate, order_of, run, until
from nginx import in_front_of

FAULTS = ("drained", "cut off", "frozen")
ORDERS_A_SECOND = (5, 500)
PEER_HOST = "127.0.1.{node}"
# Before the fault, and from the fault until calls count. nginx tries the node again while they do.
WARM_SECONDS, GRACE_SECONDS, COUNTED_SECONDS = 2, 15, 30
# Shorter than nginx's timeout, so nginx must notice a hanging node although its callers have gone.
GIVE_UP_SECONDS = 2
MOST_BAD = 0.01
HAPROXY = """global
    maxconn 4000
    nbthread 1
listen api
    bind {address}
    mode tcp
    balance first
    option httpchk GET /readyz
    timeout connect 500ms
    timeout client 1m
    timeout server 1m
"""

Connection = tuple[asyncio.StreamReader, asyncio.StreamWriter]


class Shop:
    """Keeps its connections, as HTTP libraries do."""

    def __init__(self, balancer: str, port: int, rate: int) -> None:
        self.name, self.port, self.rate = f"{balancer} at {rate} orders a second", port, rate
        self.idle: list[Connection] = []
        # When each call began, and whether it was slow or failed.
        self.calls: list[tuple[float, bool]] = []

    async def connection(self) -> Connection:
        while self.idle:
            reader, writer = self.idle.pop()
            if not reader.at_eof():
                return reader, writer
            writer.close()
        return await asyncio.open_connection(HOST, self.port)

    async def order(self) -> bool:
        body = json.dumps(order_of(secrets.token_hex(8)))
        fields = f"Host: localhost\r\nIdempotency-Key: k\r\nContent-Type: application/json\r\nContent-Length: {len(body)}"
        reader, writer = await self.connection()
        with ExitStack() as unless_kept:
            unless_kept.callback(writer.close)
            writer.write(f"POST /v1/orders HTTP/1.1\r\n{fields}\r\n\r\n{body}".encode())
            head = (await reader.readuntil(b"\r\n\r\n")).lower()
            await reader.readexactly(int(re.findall(rb"content-length: (\d+)", head)[0]))
            if b"connection: close" not in head:
                unless_kept.pop_all()
                self.idle.append((reader, writer))
        return head.startswith(b"http/1.1 201")

    async def call(self) -> None:
        began = time.monotonic()
        try:
            is_placed = await asyncio.wait_for(self.order(), GIVE_UP_SECONDS)
        except (OSError, EOFError):
            is_placed = False
        self.calls.append((began, not is_placed))

    async def sell(self, seconds: int) -> None:
        began = time.monotonic()
        async with asyncio.TaskGroup() as calls:
            for number in range(seconds * self.rate):
                await asyncio.sleep(began + number / self.rate - time.monotonic())
                calls.create_task(self.call())
        for _, writer in self.idle:
            writer.close()


@contextmanager
def fault(cluster: Cluster, name: str, node: int) -> Iterator[None]:
    with ExitStack() as undo:
        if name == "drained":
            cluster.run("member", "drain", node)
            undo.callback(cluster.run, "member", "resume", node)
        elif name == "frozen":
            cluster.processes[node].send_signal(signal.SIGSTOP)
            undo.callback(cluster.processes[node].send_signal, signal.SIGCONT)
        else:
            for end in ("from", "to"):
                run("ip", "rule", "add", "pref", 1, end, PEER_HOST.format(node=node), "blackhole")
                undo.callback(run, "ip", "rule", "del", "pref", 1)
        yield


@contextmanager
def haproxy(cluster: Cluster, port: int, first: int) -> Iterator[int]:
    """Gives all connections to the node `first` while that is ready."""
    servers = [f"    server n{node} {cluster.address(node)} check inter 1s\n" for node in sorted(NODES, key=lambda node: node != first)]
    (cluster.dir / f"{port}.cfg").write_text(HAPROXY.format(address=f"{HOST}:{port}") + "".join(servers))
    process = cluster.start(f"haproxy-{port}", "haproxy", "-db", "-f", f"{port}.cfg")
    until("HAProxy", lambda: http("GET", f"http://{HOST}:{port}/readyz").status == 200)
    yield port
    process.terminate()
    process.wait()


async def sell_through(cluster: Cluster, checks: Checks, name: str) -> None:
    node, servers = cluster.leader() % len(NODES) + 1, cluster.run("deploy", "nginx")
    with ExitStack() as stack:
        shops = []
        for port, rate in enumerate(ORDERS_A_SECOND, cluster.base_port):
            shops.append(Shop("nginx", stack.enter_context(in_front_of(cluster, servers, port=port)), rate))
            shops.append(Shop("HAProxy", stack.enter_context(haproxy(cluster, port + len(ORDERS_A_SECOND), node)), rate))
        selling = asyncio.gather(*(shop.sell(WARM_SECONDS + GRACE_SECONDS + COUNTED_SECONDS) for shop in shops))
        await asyncio.sleep(WARM_SECONDS)
        began = time.monotonic()
        await asyncio.to_thread(stack.enter_context, fault(cluster, name, node))
        await selling
        assert name == "frozen" or not cluster.is_ready(node), f"node {node} is not {name}"
    for shop in shops:
        counted = [is_bad for at, is_bad in shop.calls if at >= began + GRACE_SECONDS]
        earlier = sum(is_bad for _, is_bad in shop.calls) - sum(counted)
        told = f"{name}, {shop.name}: {sum(counted)} of {len(counted)} calls are slow or fail, and {earlier} before them"
        checks.that(sum(counted) <= MOST_BAD * len(counted), told)
    until("all nodes", lambda: all(map(cluster.is_ready, NODES)))


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("--fault", choices=FAULTS, action="append")
    args, checks = parser.parse_args(), Checks()
    isolate()
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    # Makes room for rules that come before the local addresses.
    run("ip", "rule", "add", "pref", 2, "lookup", "local")
    run("ip", "rule", "del", "pref", 0)
    with Cluster(args.holdfast, args.base_port) as cluster:
        library = cluster.dir / "surroundings.so"
        run("cc", "-shared", "-fPIC", "-o", library, TOP / "tests/support/surroundings.c", "-ldl")
        cluster.configure("", PEER_HOST)
        for node in NODES:
            cluster.node_environment = {"LD_PRELOAD": str(library), "SOURCE_ADDRESS": PEER_HOST.format(node=node)}
            cluster.launch(node, "--bootstrap")
        until("the cluster", lambda: all(map(cluster.is_ready, NODES)))
        cluster.run("sku", "create", SKU, "--stock", 10**9)
        for name in args.fault or FAULTS:
            asyncio.run(sell_through(cluster, checks, name))
    checks.end()


if __name__ == "__main__":
    main()
