"""Shops with open connections keep buying while thousands of clients begin a TLS handshake at once."""

import itertools
import json
import resource
import secrets
import socket
import ssl
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress
from http.client import HTTPSConnection

from buyers import GAP_SECONDS
from harness import HOST, NODES, PATIENCE_SECONDS, Checks, Cluster, arguments, order_of, run, running, until

KEYS = {"P-256": ["ec", "-pkeyopt", "ec_paramgen_curve:P-256"], "RSA 2048": ["rsa:2048"]}
ORDER_EVERY_SECONDS = 0.01


def switch_on(cluster: Cluster, key: list[str]) -> ssl.SSLContext:
    files, names = ["-keyout", "key.pem", "-out", "cert.pem"], ["-subj", "/CN=node", "-addext", f"subjectAltName=IP:{HOST}"]
    run("openssl", "req", "-x509", "-nodes", "-days", 2, "-newkey", *key, *files, *names, cwd=cluster.dir)
    cluster.tls = ssl.create_default_context(cafile=cluster.dir / "cert.pem")
    cluster.configure('[tls]\ncertificate = "cert.pem"\nkey = "key.pem"')
    for node in NODES:
        cluster.serve(node)
    return cluster.tls


def buy(cluster: Cluster, node: int, accepted: list[float], over: threading.Event) -> int:
    """Orders on one connection. Returns how many orders were not accepted."""
    failed = 0
    with closing(HTTPSConnection(cluster.address(node), context=cluster.tls, timeout=PATIENCE_SECONDS)) as connection:
        while not over.wait(ORDER_EVERY_SECONDS):
            key = secrets.token_hex(8)
            headers = {"Content-Type": "application/json", "Idempotency-Key": key}
            connection.request("POST", "/v1/orders", json.dumps(order_of(key)), headers)
            answer = connection.getresponse()
            answer.read()
            if answer.status == 201:
                accepted.append(time.monotonic())
            else:
                failed += 1
    return failed


def wave(cluster: Cluster, tls: ssl.SSLContext, clients: int) -> int:
    """Returns how many hellos were answered. All send the same one, so the clients take no processor time from the nodes."""
    written = ssl.MemoryBIO()
    with suppress(ssl.SSLWantReadError):
        tls.wrap_bio(ssl.MemoryBIO(), written, server_hostname=HOST).do_handshake()
    hello = written.read()
    with ExitStack() as stack:
        ports = [cluster.port(node) for node in NODES] * clients
        connections = [stack.enter_context(socket.create_connection((HOST, port), PATIENCE_SECONDS)) for port in ports]
        for connection in connections:
            connection.sendall(hello)
        return sum(bool(connection.recv(1)) for connection in connections)


def measure(cluster: Cluster, name: str, clients: int, checks: Checks) -> None:
    tls, over = switch_on(cluster, KEYS[name]), threading.Event()
    accepted: list[float] = []
    with ThreadPoolExecutor(len(NODES)) as pool:
        try:
            shops = [pool.submit(buy, cluster, node, accepted, over) for node in NODES]
            until("orders", lambda: len(accepted) > 100)
            term, began = cluster.metric(1, "holdfast_raft_term"), time.monotonic()
            answered, ended = wave(cluster, tls, clients), time.monotonic()
            until("an order after the wave", lambda: accepted[-1] > ended)
        finally:
            over.set()
    gap = max(later - earlier for earlier, later in itertools.pairwise(sorted(accepted)) if later > began)
    failed, elections = sum(shop.result() for shop in shops), cluster.metric(1, "holdfast_raft_term") - term
    checks.that(answered >= clients, f"{name}: {answered} of {clients * len(NODES)} hellos are answered in {ended - began:.1f} s")
    checks.that(gap <= GAP_SECONDS, f"{name}: the longest gap between accepted orders is {gap:.2f} s, of {GAP_SECONDS:g} s at most")
    checks.that(not failed and not elections, f"{name}: {failed} orders failed, and there were {elections:g} elections")


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("--clients", type=int, default=2000, help="for each node")
    args, checks = parser.parse_args(), Checks()
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    for name in KEYS:
        with running(args.holdfast, args.base_port) as cluster:
            measure(cluster, name, args.clients, checks)
    checks.end()


if __name__ == "__main__":
    main()
