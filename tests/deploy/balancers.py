"""What the two machines of "Add a load balancer, monitoring and backups" in docs/operating/machines.md must do.

Needs haproxy, keepalived, prometheus, prometheus-alertmanager, openssl and curl.
"""

import json
import re
import resource
import secrets
import socket
import ssl
import threading
import time
from contextlib import ExitStack, closing
from datetime import datetime
from http.client import HTTPConnection
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from harness import PATIENCE_SECONDS, Checks, Site, blocks, until
from machines import Machine, address

MACHINES, SHARED, OWN = (8, 9), address(10), address(100)
NAME, PORT = "stock.internal", 8443
# `going_live.py` adds the authority of its cluster.
TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
FEEDS, FEEDS_AT_ONCE, ORDERS = 5_000, 20, 60


class Pager(ThreadingHTTPServer):
    """Stands in for the paging service and the dead man's switches. Remembers the path and the name of each alert."""

    def __init__(self, site: Site) -> None:
        super().__init__((OWN, 0), Handler)
        self.seen: set[tuple[str, str]] = set()
        threading.Thread(target=self.serve_forever, daemon=True).start()
        site.callback(self.shutdown)

    def fit(self, commands: str, machine: int) -> str:
        """The page's commands with this server's address, and the machine's own switch."""
        fitted, count = re.subn(r"https://\w+\.example", f"http://{OWN}:{self.server_port}", commands)
        assert count == 3
        return fitted.replace("machine-8", f"machine-{machine}")


class Handler(BaseHTTPRequestHandler):
    server: Pager

    def do_POST(self) -> None:
        message = json.loads(self.rfile.read(int(self.headers["content-length"])))
        self.server.seen |= {(self.path, alert["labels"]["alertname"]) for alert in message["alerts"]}
        self.send_response_only(204)
        self.end_headers()


def connect(seconds: float = PATIENCE_SECONDS) -> socket.socket:
    return TLS.wrap_socket(socket.create_connection((SHARED, PORT), seconds), server_hostname=NAME)


def order(key: str, buyer: str, seconds: float = PATIENCE_SECONDS) -> int:
    """The status of one attempt at the shared address."""
    headers = {"Host": NAME, "Authorization": f"Bearer {key}", "Content-Type": "application/json", "Idempotency-Key": secrets.token_hex(8)}
    with closing(HTTPConnection(SHARED)) as connection:
        connection.sock = connect(seconds)
        connection.request("POST", "/v1/orders", json.dumps({"buyer": buyer, "lines": [{"sku": "crowd", "quantity": 1}]}), headers)
        return connection.getresponse().status


def failed_orders(key: str) -> int:
    return sum(order(key, f"guest-{number}") != 201 for number in range(ORDERS))


def ask_for_feed(key: str, buyer: str) -> socket.socket:
    feed = connect()
    feed.sendall(f"GET /v1/events?buyer={buyer} HTTP/1.1\r\nHost: {NAME}\r\nAuthorization: Bearer {key}\r\n\r\n".encode())
    return feed


def reads(feed: socket.socket, text: bytes) -> bytes:
    """All up to the text, or up to the end of the connection."""
    read = b""
    while text not in read and (more := feed.recv(4096)):
        read += more
    return read


def is_open(feed: socket.socket) -> bool:
    feed.setblocking(False)
    try:
        while more := feed.recv(4096):
            # The last chunk of a response.
            if more.endswith(b"\r\n0\r\n\r\n"):
                break
    except ssl.SSLWantReadError:
        return True
    return False


def a_crowd_is_carried(checks: Checks, key: str) -> None:
    _, most_files = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    until("the shared address", lambda: order(key, "first", seconds=1) == 201)
    with ExitStack() as stack:
        feeds: list[socket.socket] = []
        for first in range(0, FEEDS, FEEDS_AT_ONCE):
            feeds += [stack.enter_context(ask_for_feed(key, f"fan-{first + number}")) for number in range(FEEDS_AT_ONCE)]
            # Only a node sends this header. The empty feed of HAProxy has status 200 too.
            assert all(b"holdfast-cluster" in reads(feed, b"\r\n\r\n").lower() for feed in feeds[first:]), f"no feed after {first}"
        checks.that(failed_orders(key) == 0, f"{ORDERS} orders pass beside {FEEDS:,} open feeds")
        followed = range(0, FEEDS, 100)
        has_news = all(order(key, f"fan-{n}") == 201 and b"order-held" in reads(feeds[n], b"order-held") for n in followed)
        checks.that(has_news, f"each of {len(followed)} feeds shows its buyer's order")
        still_open = sum(map(is_open, feeds))
        checks.that(still_open == FEEDS, f"{still_open:,} feeds are still open")


def buyers_get_their_front(checks: Checks, machine: Machine, number: int) -> None:
    def is_served() -> bool:
        return ssl.get_server_certificate((address(number), 443)) == (machine.home / "fullchain.pem").read_text()

    issue = "openssl req -x509 -nodes -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=www -keyout privkey.pem -out fullchain.pem"
    commands = blocks("docs/shop-page.md", "Put it on the internet")[0]
    machine.types(f"{issue}\n{commands}")
    until("the site's certificate", is_served)
    machine.types(f"{issue}\n{commands.splitlines()[0]}\nsystemctl reload haproxy")
    until("the renewed certificate", is_served)
    status = machine.types("curl -sSk --noproxy '*' -o /dev/null -w '%{http_code}' https://127.0.0.1/shop/crowd")
    checks.that(status == "200", f"the shop page has status {status}, with a certificate that a reload of haproxy has renewed")


def somebody_is_paged(checks: Checks, pager: Pager, pair: dict[int, Machine]) -> None:
    until("both heartbeats", lambda: {(f"/machine-{number}", "HoldfastWatchdog") for number in pair} <= pager.seen)
    machine = pair[MACHINES[0]]
    for severity in ("page", "ticket"):
        machine.types(f"amtool --alertmanager.url=http://127.0.0.1:9093 alert add alertname={severity} severity={severity}")
    until("a page and a ticket", lambda: {("/urgent", "page"), ("/later", "ticket")} <= pager.seen)
    machine.types("systemctl stop prometheus")
    (watchdog,) = json.loads(machine.types("curl -sS --noproxy '*' 'http://127.0.0.1:9093/api/v2/alerts?filter=severity%3Dnone'"))
    left = datetime.fromisoformat(watchdog["endsAt"]).timestamp() - time.time()
    checks.that(left <= 240, f"pages, tickets and both heartbeats arrive; without Prometheus its heartbeat ends in {left:.0f} s")


def one_may_fail(checks: Checks, key: str, pair: dict[int, Machine]) -> None:
    def holds(machine: Machine) -> bool:
        return f" {SHARED}/" in machine.types("ip address")

    def holder() -> Machine:
        (machine,) = filter(holds, pair.values())
        return machine

    def sells_after(what: str) -> None:
        began = time.monotonic()
        until(f"an order after {what}", lambda: order(key, "next", seconds=1) == 201)
        pause = time.monotonic() - began
        checks.that(pause < 15 and failed_orders(key) == 0, f"orders pass again {pause:.1f} s after {what}")

    first = holder()
    first.types("systemctl stop haproxy-buyers")
    until("the address to leave", lambda: not holds(first))
    sells_after("the address has left a machine without the process for buyers")
    first.types("systemctl start haproxy-buyers")
    second = holder()
    assert second is not first
    second.types("systemctl stop haproxy")
    sells_after("the end of HAProxy")
    # This must start both processes, or the address cannot come back.
    second.types("systemctl start haproxy")
    assert holder() is first
    first.lose()
    sells_after("the loss of a load balancer")
