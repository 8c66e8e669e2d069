#!/usr/bin/env python3
"""The SDKs where shops run them: in bursts, with the authority of `holdfast init`, and under gunicorn and uvicorn behind holdfast.conf."""

import argparse
import itertools
import json
import os
import signal
import socket
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from distance import RELAY_HOST, relays
from harness import HOST, NODES, PATIENCE_SECONDS, SKU, TOP, Checks, Cluster, arguments, call, http, run, until
from install import Installed

BURST = 2000
BUYERS = 32
PACKAGES = "gevent gunicorn==27.0.1 packaging tornado==6.6.3 uvicorn==0.59.1 uvloop==0.24.0"
# The number of workers, and the arguments.
SERVERS = {
    "gunicorn": (4, "--preload --workers 4 --threads 8 --bind {host}:{port} web_shop:wsgi"),
    "uvicorn": (1, "--lifespan off --no-access-log --host {host} --port {port} web_shop:asgi"),
}
# All of gunicorn, with the interface of each.
KINDS_OF_WORKERS = dict.fromkeys(("sync", "gthread --threads 16", "gevent", "gevent_pywsgi", "tornado"), "wsgi") | {"asgi": "asgi"}
# Each of these serves one crowd, with TLS to the nodes.
SETUPS = [
    *(
        f"gunicorn{preload} -k {kind} --bind {{host}}:{{port}} web_shop:{app}"
        for kind, app in KINDS_OF_WORKERS.items()
        for preload in ("", " --preload")
    ),
    *(f"uvicorn --loop {loop} {SERVERS['uvicorn'][1]}" for loop in ("asyncio", "uvloop")),
]
SETUP_BUYERS = 200
# With their seconds. The stalls outlast the calls of one client of the shop, and of both.
FAULTS = (("kill the leader", 3), ("stall", 6), ("kill a follower", 3), ("stall", 13), ("kill the leader", 3), ("stall", 6))
LONGEST_ATTEMPT_SECONDS = 5
UNKNOWN = "OutcomeUnknownError"
NGINX_CONF = """daemon off; master_process off; pid nginx.pid; error_log stderr crit; events {}
http {
    access_log requests.txt; client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path f; uwsgi_temp_path u; scgi_temp_path s;
    include holdfast.conf;
}"""


def start_nginx(cluster: Cluster) -> str:
    address = f"{HOST}:{cluster.base_port}"
    conf = (TOP / "deploy/nginx/holdfast.conf").read_text()
    assert "listen 80 " in conf
    (cluster.dir / "holdfast.conf").write_text(conf.replace("listen 80 ", f"listen {address} "))
    (cluster.dir / "nginx.conf").write_text(NGINX_CONF)
    (cluster.dir / "holdfast-servers.conf").write_text(cluster.run("deploy", "nginx"))
    cluster.start("nginx", "nginx", "-p", cluster.dir, "-c", "nginx.conf")
    until("nginx", lambda: http("GET", f"http://{address}/v1/time").status == 200)
    return address


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex((HOST, port)) == 0


def open_with_tls(cluster: Cluster) -> tuple[str, Path]:
    """Returns the api addresses and their authority."""
    cluster.run("init", HOST)
    cluster.configure('[tls]\ncertificate = "cluster/node-1/cert.pem"\nkey = "cluster/node-1/key.pem"')
    cluster.open()
    return cluster.urls("api").replace("http:", "https:"), cluster.dir / "cluster/ca.pem"


def bursts(args: argparse.Namespace, installed: Installed, checks: Checks) -> None:
    commands = installed.commands("burst")
    commands["asyncio"] = [*commands["Python"], "asyncio"]

    def expect(what: str, expected: dict[str, int], api: str, calls: int, authority: Path | str = "") -> None:
        env = os.environ | {"HOLDFAST_CA": str(authority)}
        for name, command in commands.items():
            began = time.monotonic()
            counts = json.loads(run(*command[:2], api, calls, *command[2:], env=env, seconds=2 * PATIENCE_SECONDS))
            checks.that(counts == expected, f"{name}, {what}: {counts} in {time.monotonic() - began:.1f} s")

    with Cluster(args.holdfast, args.base_port) as cluster:
        secure, authority = open_with_tls(cluster)
        cluster.run("init", HOST, "--out", "other")
        # Her order is the event that each client reads.
        cluster.buy(1)
        all_held, unavailable = {"held": BURST, "order-held": 1}, {"UnavailableError": 1}
        expect("calls at once", all_held, cluster.urls("api"), BURST)
        expect("the same with TLS", all_held, secure, BURST, authority)
        expect("with another authority", unavailable, secure, 1, cluster.dir / "other/ca.pem")
        checks.that(cluster.sku()["held"] == 1 + 2 * len(commands) * BURST, "the cluster holds one unit for each success")
        proxy = start_nginx(cluster)
        cluster.kill_all()
        expect("the feed of a dead cluster behind nginx", unavailable, proxy, 0)


class Crowd:
    """Each buyer tries once. Every tenth asks for a SKU that is sold out."""

    def __init__(self, shop: str, clients: tuple[str, ...]) -> None:
        self.shop, self.clients = shop, clients
        self.reports: dict[int, Any] = {}
        self.numbers = itertools.count()
        self.is_over = False

    def buy(self, number: int) -> None:
        client, sku = self.clients[number % len(self.clients)], SKU if number % 10 else "gone"
        self.reports[number] = call(f"{self.shop}/{client}/{sku}/{number}", method="POST")

    def keep_buying(self) -> None:
        while not self.is_over:
            self.buy(next(self.numbers))

    def count(self, field: str = "outcome") -> Counter[str]:
        return Counter(report[field] for report in list(self.reports.values()))

    def wait_for(self, purchases: float) -> None:
        until(f"{purchases:.0f} purchases", lambda: self.count()["paid"] >= purchases)


def inflict(fault: str, seconds: float, cluster: Cluster, relay_pid: int) -> None:
    if fault == "stall":
        os.kill(relay_pid, signal.SIGSTOP)
        time.sleep(seconds)
        os.kill(relay_pid, signal.SIGCONT)
    else:
        node = cluster.leader() if "leader" in fault else cluster.leader() % len(NODES) + 1
        cluster.kill(node)
        time.sleep(seconds)
        cluster.serve(node)


def agrees(buyer: int, report: Any, orders: list[Any]) -> bool:
    held, paid = (f"web-{buyer}", "held", None), (f"web-{buyer}", "confirmed", f"pay-{buyer}")
    has = [(order.get("reference"), order["status"], order.get("payment")) for order in orders]
    allowed: dict[str, list[list[Any]]]
    if report["id"]:
        allowed = {"paid": [[paid]], "UnavailableError": [[held]], UNKNOWN: [[held], [paid]]}
    else:
        allowed = {"RefusedError": [] if buyer % 10 else [[]], "UnavailableError": [[]], UNKNOWN: [[], [held]]}
    return has in allowed.get(report["outcome"], []) and all(report["id"] in (None, order["id"]) for order in orders)


def compare(what: str, cluster: Cluster, crowd: Crowd, checks: Checks) -> None:
    orders: dict[int, list[Any]] = {buyer: [] for buyer in crowd.reports}
    url, cursor = f"{cluster.url(cluster.leader(), 'admin')}/v1/orders?limit=1000", ""
    while True:
        page = call(url + cursor)
        for order in page["orders"]:
            orders[int(order["buyer"])].append(order)
        if "next" not in page:
            break
        cursor = f"&cursor={page['next']}"
    wrong = [(report, orders[buyer]) for buyer, report in crowd.reports.items() if not agrees(buyer, report, orders[buyer])]
    checks.that(not wrong, f"{what}: of {dict(crowd.count())}, {len(wrong)} disagree with the cluster {wrong[:3] or ''}")


def sale(server: str, args: argparse.Namespace, installed: Installed, checks: Checks) -> None:
    (workers, options), port = SERVERS[server], args.base_port + 1
    with Cluster(args.holdfast, args.base_port) as cluster:
        relay_pid = cluster.enter_context(relays([cluster.port(node, "peer") for node in NODES], 0))
        cluster.configure(f'bind_host = "{HOST}"', RELAY_HOST)
        cluster.open()
        cluster.run("sku", "set", SKU, "--hold-ttl-ms", "1h")
        cluster.run("sku", "create", "gone", "--stock", 0)
        command = [installed.python, "-m", server, *options.format(host=HOST, port=port).split()]
        cluster.start(server, "env", "-iC", installed.dir, f"HOME={cluster.dir}", f"HOLDFAST_API={start_nginx(cluster)}", *command)
        until(server, lambda: is_listening(port))

        crowd = Crowd(f"http://{HOST}:{port}", ("patient", "default", "default"))
        with ThreadPoolExecutor(BUYERS) as threads:
            buyers = [threads.submit(crowd.keep_buying) for _ in range(BUYERS)]
            try:
                for number, (fault, seconds) in enumerate(FAULTS, 1):
                    crowd.wait_for(args.purchases * number / (len(FAULTS) + 1))
                    inflict(fault, seconds, cluster, relay_pid)
                crowd.wait_for(args.purchases)
            finally:
                crowd.is_over = True
            for buyer in buyers:
                buyer.result()
            # A call that was reported as without effect must not have one later.
            time.sleep(LONGEST_ATTEMPT_SECONDS)
            compare(server, cluster, crowd, checks)
            unknown = [number for number, report in crowd.reports.items() if report["outcome"] == UNKNOWN]
            list(threads.map(crowd.buy, unknown))
        compare("after repeating the unknown ones", cluster, crowd, checks)
        checks.that(bool(unknown) and not crowd.count()[UNKNOWN], "the faults left outcomes unknown, and one more call settled each")
        checks.that(len(crowd.count("worker")) == workers, f"workers that served: {len(crowd.count('worker'))}")


def setups(args: argparse.Namespace, installed: Installed, checks: Checks) -> None:
    port = args.base_port + 1
    with Cluster(args.holdfast, args.base_port) as cluster:
        secure, authority = open_with_tls(cluster)
        cluster.run("sku", "create", "gone", "--stock", 0)
        env = ["env", "-iC", installed.dir, f"HOME={cluster.dir}", f"HOLDFAST_API={secure}", f"HOLDFAST_CA={authority}"]
        for number, setup in enumerate(SETUPS):
            command = setup.format(host=HOST, port=port)
            server = cluster.start(f"server-{number}", *env, installed.python, "-m", *command.split())
            until(command, lambda: is_listening(port))
            crowd = Crowd(f"http://{HOST}:{port}", ("unhurried",))
            with ThreadPoolExecutor(BUYERS) as threads:
                list(threads.map(crowd.buy, range(number * SETUP_BUYERS, (number + 1) * SETUP_BUYERS)))
            expected = {"paid": SETUP_BUYERS * 9 // 10, "RefusedError": SETUP_BUYERS // 10}
            checks.that(crowd.count() == expected, f"{command}: {dict(crowd.count())}")
            server.terminate()
            server.wait(PATIENCE_SECONDS)
        checks.that(cluster.sku()["confirmed"] == len(SETUPS) * SETUP_BUYERS * 9 // 10, "the cluster has sold one unit for each purchase")


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("--purchases", type=int, default=5000, help="the least for each server")
    parser.add_argument("--only", nargs="+", choices=["bursts", "setups", *SERVERS])
    args = parser.parse_args()
    with TemporaryDirectory(prefix="holdfast-") as folder:
        installed = Installed(Path(folder), by_url=True)
        installed.shell(f"pip install {PACKAGES}")
        for part in args.only or ["bursts", "setups", *SERVERS]:
            if part in SERVERS:
                sale(part, args, installed, checks)
            else:
                (bursts if part == "bursts" else setups)(args, installed, checks)
    checks.end()


if __name__ == "__main__":
    main()
