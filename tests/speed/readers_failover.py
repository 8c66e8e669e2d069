"""The webhook sender and the continuous backup leave a node that is cut off as soon as those of the previous release.

They reach each node only through a relay. The admin addresses that the members name take connections, and never answer. Each program has a
cluster of its own, and both run at once.
"""

import socket
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from pathlib import Path
from statistics import median
from typing import Any, NamedTuple

from harness import HOST, NODES, Checks, Cluster, Refused, arguments, until
from receiver import receive

# The host of the admin addresses that the members name. The nodes listen at HOST.
NAMED_HOST = "127.0.0.2"
PIECE_BYTES = 1 << 16
LOOK_SECONDS = 0.002
# The medians of two equal programs may differ by so much.
NOISE_SECONDS = 0.1


class Reader(NamedTuple):
    name: str
    arguments: list[str]
    # How the request begins by which it reads from a node.
    request: bytes
    has: Callable[[Any], bool]
    # How long a node stays cut off, and then healed.
    rest_seconds: float
    # It reads at fixed times, so each cut follows one of its reads.
    is_periodic: bool


class Relay:
    """Passes connections on to one admin listener. While it is cut, it closes them."""

    def __init__(self, cluster: Cluster, node: int, request: bytes) -> None:
        self.target, self.request = (HOST, cluster.port(node, "admin")), request
        self.listener = cluster.enter_context(socket.create_server((HOST, 0)))
        self.url = f"http://{HOST}:{self.listener.getsockname()[1]}"
        self.lock, self.connections, self.is_cut = threading.Lock(), set[socket.socket](), False
        # When it last passed `request` on.
        self.used_at = 0.0
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self) -> None:
        with suppress(OSError):
            while True:
                threading.Thread(target=self.connect, args=(self.listener.accept()[0],), daemon=True).start()

    def connect(self, near: socket.socket) -> None:
        with suppress(OSError), near, socket.create_connection(self.target) as far:
            with self.lock:
                if self.is_cut:
                    return
                self.connections.add(near)
            back = threading.Thread(target=self.carry, args=(far, near), daemon=True)
            back.start()
            self.carry(near, far)
            back.join()

    def carry(self, source: socket.socket, sink: socket.socket) -> None:
        with suppress(OSError):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, True)
            while piece := source.recv(PIECE_BYTES):
                if piece.startswith(self.request):
                    self.used_at = time.monotonic()
                sink.sendall(piece)
        with suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)

    @contextmanager
    def cut(self) -> Iterator[None]:
        with self.lock:
            self.is_cut = True
            while self.connections:
                with suppress(OSError):
                    self.connections.pop().shutdown(socket.SHUT_RDWR)
        yield
        self.is_cut = False


class Hidden(Cluster):
    """Its members name admin addresses at which they do not listen."""

    def entry(self, node: int, peer_host: str) -> str:
        port = self.port(node, "admin")
        self.enter_context(socket.create_server((NAMED_HOST, port)))
        return super().entry(node, peer_host).replace(f'"{HOST}:{port}"', f'"{NAMED_HOST}:{port}"')


def readers(cluster: Cluster) -> list[Reader]:
    bodies: list[bytes] = []
    (cluster.dir / "secret").write_text("QUJD" * 8)
    url = receive(cluster, lambda body, _: bodies.append(body))

    def is_received(order: Any) -> bool:
        return any(f'"{order["id"]}"'.encode() in body for body in bodies)

    def is_kept(order: Any) -> bool:
        return any(int(file.name.rpartition("-")[2]) >= order["index"] for file in (cluster.dir / "kept").rglob("log-*-*"))

    sender = ["webhook", "--url", url, "--secret-file", "secret", "--cursor", "cursor", "--from", "0"]
    return [
        # It rests until it has asked for the members again, which takes 2 s at the named addresses, and pauses for 1 s.
        Reader("sender", sender, b"GET /v1/events", is_received, 3.2, is_periodic=False),
        Reader("backup", ["backup", "--follow", "kept", "--every", "1s"], b"POST /v1/backup/log", is_kept, 1, is_periodic=True),
    ]


def pass_order(cluster: Cluster, reader: Reader) -> None:
    """Waits until the reader has a new order. Each node takes one, because an idle follower learns of a commit later."""
    answers = [cluster.buy(node) for node in NODES]
    if any(answer.status != 201 for answer in answers):
        raise Refused(f"an order is refused: {answers}")
    order = answers[0].body
    until(f"the {reader.name} to get an order", lambda: reader.has(order), lambda _: time.sleep(LOOK_SECONDS))


def failovers(cluster: Cluster, reader: Reader, cuts: int) -> list[float]:
    """The seconds from each cut until the reader has an order that was placed after it."""
    relays = [Relay(cluster, node, reader.request) for node in NODES]

    def in_use() -> Relay:
        return max(relays, key=lambda relay: relay.used_at)

    addresses = [f"HOLDFAST_API={cluster.urls('api')}", f"HOLDFAST_ADMIN={','.join(relay.url for relay in relays)}"]
    process = cluster.start(reader.name, "env", "-i", *addresses, cluster.program, *reader.arguments)
    until(f"the {reader.name} to read", lambda: in_use().used_at)
    pass_order(cluster, reader)
    times = []
    for _ in range(cuts):
        time.sleep(reader.rest_seconds)
        if reader.is_periodic:
            pass_order(cluster, reader)
        used, began = in_use(), time.monotonic()
        with used.cut():
            pass_order(cluster, reader)
            times.append(time.monotonic() - began)
            if in_use() is used:
                raise RuntimeError(f"the {reader.name} got an order without changing its node, so another one was in use")
            time.sleep(reader.rest_seconds)
    process.terminate()
    return times


def measure(program: Path, base_port: int, cuts: int) -> dict[str, list[float]]:
    with Hidden(program, base_port) as cluster:
        cluster.configure(f'bind_host = "{HOST}"')
        cluster.open()
        return {reader.name: failovers(cluster, reader, cuts) for reader in readers(cluster)}


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("older", type=Path, help="the program of the previous release")
    parser.add_argument("--cuts", type=int, default=7, help="for each reader and program")
    args = parser.parse_args()
    with ThreadPoolExecutor() as pool:
        own, older = pool.map(measure, (args.holdfast, args.older), (args.base_port, args.base_port + 50), (args.cuts, args.cuts))

    def told(times: list[float]) -> str:
        return f"{median(times):.3f} s ({' '.join(f'{seconds:.2f}' for seconds in times)})"

    for name, times in own.items():
        holds = median(times) <= median(older[name]) + NOISE_SECONDS
        checks.that(holds, f"the {name} fails over in a median of {told(times)}, and that of the previous release in {told(older[name])}")
    checks.end()


if __name__ == "__main__":
    main()
