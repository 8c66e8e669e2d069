"""A flash at ten times the plateau, 30 % of it from 20 addresses: with limits, people get the stock and the cluster keeps its rate.

The script plays a trusted proxy. It writes each request when it is due, without waiting for earlier answers, so what the nodes have not read
yet waits in the sockets. Bots send everything at the first moment, each order under a new name. Each person has an address and one order.
The stock is half of the requests. The plateau is the rate of the same generator with people alone, ample stock and no limits.

Generator and nodes share the processors, so each sale also prints the processor time of both for an accepted order.
"""

import json
import re
import resource
import socket
import time
from collections import Counter
from contextlib import ExitStack, suppress
from ipaddress import IPv4Address
from statistics import median
from typing import NamedTuple

from harness import HOST, NODES, PATIENCE_SECONDS, Checks, Cluster, arguments, running

BOT_SHARE = 0.3
BOT_ADDRESSES = 20
OVERLOAD = 10
TICK_SECONDS = 0.025
ANSWER = b"HTTP/1.1 "
ACCEPTED = b"HTTP/1.1 201"


class Progress(NamedTuple):
    """Totals from the start of a sale until some tick."""

    seconds: float
    answered: int
    accepted: int
    generator_seconds: float
    node_seconds: float

    def costs(self) -> str:
        generator, nodes = (1e6 * seconds / self.accepted for seconds in (self.generator_seconds, self.node_seconds))
        cores, refused = (self.generator_seconds + self.node_seconds) / self.seconds, self.answered - self.accepted
        return f"per accepted order: generator {generator:.1f} us, nodes {nodes:.1f} us; {cores:.2f} cores busy; {refused} refusals meanwhile"


class Sale(NamedTuple):
    offered: float  # Requests written per second.
    goodput: float  # Accepted orders per second, until nine tenths of them had their answer.
    people: Counter[int]  # Answers by status.
    bots: Counter[int]


class Line:
    """One connection, which sends its requests evenly over some seconds."""

    def __init__(self, requests: list[bytes], seconds: float) -> None:
        self.requests, self.seconds = requests, seconds
        self.socket = socket.socket()
        self.due = self.answered = self.accepted = 0
        self.unsent, self.heard = bytearray(), bytearray()

    def write(self, now: float) -> bool:
        """Writes what is due before the next tick. Returns whether everything is written."""
        total = len(self.requests)
        due = total if now + TICK_SECONDS >= self.seconds else int(total * (now + TICK_SECONDS) / self.seconds)
        self.unsent += b"".join(self.requests[self.due : due])
        self.due = due
        if self.unsent:
            with suppress(BlockingIOError):
                del self.unsent[: self.socket.send(self.unsent)]
        return due == total and not self.unsent

    def read(self) -> None:
        known = len(self.heard)
        try:
            self.heard += self.socket.recv(1 << 16)
        except BlockingIOError:
            return
        if len(self.heard) == known:
            raise ConnectionError("a node has closed a connection")
        self.answered += self.heard.count(ANSWER, max(0, known - len(ANSWER) + 1))
        self.accepted += self.heard.count(ACCEPTED, max(0, known - len(ACCEPTED) + 1))


def order(sku: str, buyer: str, address: IPv4Address) -> bytes:
    body = json.dumps({"buyer": f"{sku}-{buyer}", "lines": [{"sku": sku, "quantity": 1}]})
    head = f"POST /v1/orders HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nIdempotency-Key: cart\r\nX-Forwarded-For: {address}"
    return f"{head}\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()


def statuses(lines: list[Line]) -> Counter[int]:
    return Counter(int(status) for line in lines for status in re.findall(ANSWER + rb"(\d{3})", line.heard))


def exchange(lines: list[Line], cluster: Cluster) -> tuple[float, Progress]:
    """Runs until every request has its answer. Returns the offered rate, and the progress when nine tenths of the orders were accepted."""
    began, generator_began, nodes_began = time.monotonic(), time.process_time(), cluster.processor_seconds()
    writing, reading, written_at = lines, lines, 0.0
    progress = [Progress(0, 0, 0, 0, 0)]
    while reading:
        now = time.monotonic() - began
        if now > progress[-1].seconds + PATIENCE_SECONDS:
            raise TimeoutError(f"{len(reading)} connections still wait for answers")
        if writing:
            writing = [line for line in writing if not line.write(time.monotonic() - began)]
            written_at = time.monotonic() - began
        for line in reading:
            line.read()
        reading = [line for line in reading if line.answered < len(line.requests)]
        answered, accepted = sum(line.answered for line in lines), sum(line.accepted for line in lines)
        if answered > progress[-1].answered:
            used = time.process_time() - generator_began, cluster.processor_seconds() - nodes_began
            progress.append(Progress(time.monotonic() - began, answered, accepted, *used))
        time.sleep(max(0.0, began + now + TICK_SECONDS - time.monotonic()))
    most = next(tick for tick in progress if tick.accepted >= 0.9 * progress[-1].accepted)
    return sum(len(line.requests) for line in lines) / written_at, most


class Shop:
    def __init__(self, cluster: Cluster, connections: int) -> None:
        self.cluster, self.connections, self.sales = cluster, connections, 0

    def sell(self, stock: int, people: int, bots: int, seconds: float, limited: bool) -> Sale:
        """Sells a new SKU to new buyers at new addresses."""
        self.sales += 1
        sku, first = f"sale-{self.sales}", IPv4Address("10.0.0.0") + (self.sales << 18)
        self.cluster.run("sku", "create", sku, "--stock", str(stock))
        self.cluster.run("limit", "address", "10/60s" if limited else "off")
        of_bots = [order(sku, f"bot-{n}", first + n % BOT_ADDRESSES) for n in range(bots)]
        of_people = [order(sku, f"person-{n}", first + BOT_ADDRESSES + n) for n in range(people)]
        few, many = self.connections * bots // people, self.connections
        bot_lines = [Line(of_bots[n::few], 0) for n in range(few)]
        people_lines = [Line(of_people[n::many], seconds) for n in range(many)]
        with ExitStack() as sockets:
            for n, line in enumerate(bot_lines + people_lines):
                sockets.enter_context(line.socket).connect((HOST, self.cluster.port(NODES[n % len(NODES)])))
                line.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                line.socket.setblocking(False)
            offered, most = exchange(bot_lines + people_lines, self.cluster)
        goodput = most.accepted / most.seconds
        sale = Sale(offered, goodput, statuses(people_lines), statuses(bot_lines))
        kind = "plateau" if not bots else "flash, limited" if limited else "flash, no limit"
        print(f"{kind:15} offered {offered:9,.0f}/s, goodput {goodput:7,.0f}/s, people {dict(sale.people)}, bots {dict(sale.bots)}", flush=True)
        print(f"{'':15} {most.costs()}", flush=True)
        return sale


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("--requests", type=int, default=100_000, help="of one flash; at most 250,000")
    parser.add_argument("--connections", type=int, default=510, help="of people; bots get theirs in proportion")
    parser.add_argument("--rounds", type=int, default=3)
    args = parser.parse_args()
    most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
    stock, bots = args.requests // 2, int(args.requests * BOT_SHARE)
    people = args.requests - bots
    rounds: list[tuple[float, Sale]] = []
    with running(args.holdfast, args.base_port, f'[http]\ntrusted_proxies = ["{HOST}"]') as cluster:
        shop = Shop(cluster, args.connections)
        for _ in range(args.rounds):
            plateau = shop.sell(100 * stock, stock, 0, 0, limited=False).goodput
            seconds = args.requests / (OVERLOAD * plateau)
            rounds.append((plateau, shop.sell(stock, people, bots, seconds, limited=True)))
        unlimited = shop.sell(stock, people, bots, seconds, limited=False)
    offered = median(sale.offered / plateau for plateau, sale in rounds)
    goodput = median(sale.goodput / plateau for plateau, sale in rounds)
    share = min(sale.people[201] for _, sale in rounds) / stock
    checks.that(offered >= 0.9 * OVERLOAD, f"offered {offered:.1f} times the plateau")
    checks.that(share >= 0.95, f"people got at least {share:.1%} of the stock; without the limit {unlimited.people[201] / stock:.1%}")
    checks.aim(goodput >= 0.85, f"goodput is {goodput:.2f} of the plateau, and should be 0.85")
    checks.that(all(sale.people[201] + sale.bots[201] <= stock for _, sale in rounds), "no more than the stock was sold")
    checks.end()


if __name__ == "__main__":
    main()
