"""What idle connections, slow heads and slow bodies cost the leader: its memory, and the p99 of orders beside them."""

import argparse
import resource
import secrets
import select
import socket
import threading
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path
from typing import NamedTuple

from harness import HOST, PATIENCE_SECONDS, SKU, TOP, Checks, Cluster, arguments, run, running, until

MIB = 1 << 20
REQUEST_MEMORY = 256 * MIB
# By default a node would close the slow clients during the measurement.
SETTINGS = f"[http]\nheader_timeout_ms = 70000\nbody_timeout_ms = 70000\nmax_request_memory_bytes = {REQUEST_MEMORY}"
BATCH = b"POST /v1/orders/batch HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 16000000\r\n\r\n"
# After a second a node moves a request with an incomplete body to its HTTP library, which takes more memory.
SETTLE_SECONDS = 1.2


class Crowd(NamedTuple):
    name: str
    size: int
    sends: bytes
    is_slow: bool  # then each sends one more byte a second
    least_kept: int
    most_mib: int


# An idle connection takes about 7 KiB, and one with a slow head 25 KiB.
CROWDS = [
    Crowd("idle connections", 10_000, b"GET /v1/time HTTP/1.1\r\nHost: localhost\r\n\r\n", False, 10_000, 100),
    Crowd("slow heads", 2_000, b"GET /v1/time HTTP/1.1\r\nX: " + b"x" * 6_000, True, 2_000, 80),
    Crowd("slow bodies of 8 MB", 64, BATCH + b" " * 8_000_000, True, 24, 320),
]


class Round(NamedTuple):
    p99_ms: float
    failed: int  # Answers other than 2xx, and requests without one.


def wrk(port: int, seconds: int) -> Round:
    """Orders at 100 connections."""
    command = ["wrk", "-t1", "-c100", f"-d{seconds}s", "-s", TOP / "tests/bench/orders.lua", f"http://{HOST}:{port}"]
    words = run(*command, "--", secrets.token_hex(4), SKU, seconds=seconds + PATIENCE_SECONDS).splitlines()[-1].split()
    told = dict(zip(words[::2], map(float, words[1::2]), strict=True))
    if not told["expected"]:
        raise RuntimeError(f"no request succeeded: {told}")
    return Round(told["p99_ms"], int(told["non_2xx"] + told["lost"]))


@contextmanager
def present(crowd: Crowd, port: int) -> Iterator[list[socket.socket]]:
    clients: list[socket.socket] = []
    over = threading.Event()

    def trickle() -> None:
        while crowd.is_slow and not over.is_set():
            for part in range(100):
                for client in clients[part::100]:
                    with suppress(ConnectionError):
                        client.send(b" ")
                over.wait(0.01)

    with ExitStack() as stack:
        for _ in range(crowd.size):
            clients.append(stack.enter_context(socket.create_connection((HOST, port), PATIENCE_SECONDS)))
            # The node closes a connection whose body finds no room.
            with suppress(ConnectionError):
                clients[-1].sendall(crowd.sends)
        if not crowd.is_slow:
            assert all(client.recv(4096).startswith(b"HTTP/1.1 200") for client in clients)
        thread = threading.Thread(target=trickle)
        thread.start()
        stack.callback(thread.join)
        stack.callback(over.set)
        time.sleep(SETTLE_SECONDS)
        yield clients


def still_waiting(clients: list[socket.socket]) -> int:
    ended = select.poll()
    for client in clients:
        ended.register(client, select.POLLIN)
    return len(clients) - len(ended.poll(0))


def peak_mib(cluster: Cluster, node: int) -> float:
    status = Path(f"/proc/{cluster.processes[node].pid}/status").read_text()
    return int(status.split("VmHWM:")[1].split()[0]) / 1024


def measure(args: argparse.Namespace, checks: Checks, crowd: Crowd, cluster: Cluster) -> None:
    node = cluster.leader()
    port, before, what = cluster.port(node), peak_mib(cluster, node), f"{crowd.size:,} {crowd.name}"
    alone, beside = [], []
    kept: list[int] = []

    def ratio() -> float:
        with present(crowd, port) as clients:
            # Later the orders take memory too.
            if not kept:
                grown, counted = peak_mib(cluster, node) - before, cluster.metric(node, "holdfast_request_memory_bytes")
                is_bounded = grown <= crowd.most_mib and counted <= REQUEST_MEMORY
                checks.that(is_bounded, f"{what}: {grown:.0f} MiB more, at most {crowd.most_mib} ({counted / MIB:.0f} MiB counted)")
                wrk(port, 1)
            beside.append(wrk(port, args.seconds))
            kept.append(still_waiting(clients))
        until("the memory to be free", lambda: cluster.metric(node, "holdfast_request_memory_bytes") == 0)
        alone.append(wrk(port, args.seconds))
        return beside[-1].p99_ms / alone[-1].p99_ms

    checks.median_at_most(2, f"{what}: p99 of orders ÷ that without them", lambda: [ratio() for _ in range(args.rounds)])
    failed = sum(one.failed for one in beside + alone)
    checks.that(min(kept) >= crowd.least_kept and not failed, f"{what}: {min(kept):,} stayed to the end; {failed} orders without 2xx")


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("--rounds", type=int, default=6)
    parser.add_argument("--seconds", type=int, default=2, help="length of each measurement")
    args, checks = parser.parse_args(), Checks()
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    for crowd in CROWDS:
        with running(args.holdfast, args.base_port, SETTINGS) as cluster:
            measure(args, checks, crowd, cluster)
    checks.end()


if __name__ == "__main__":
    main()
