#!/usr/bin/env python3
"""A real Prometheus and Alertmanager with the shipped files watch eight clusters, each with its own incident. No time is shortened.

An incident that stops sales must be one page within two minutes, and its end must be no further one. The first row of the dashboard must
agree with what the buyers count. Needs root, prometheus and prometheus-alertmanager.
"""

import json
import os
import secrets
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from http.client import HTTPException
from itertools import cycle
from pathlib import Path
from statistics import fmean
from typing import Any, NamedTuple

import yaml
from groups import MIB, Group
from harness import NODES, SKU, TOP, Checks, Cluster, Site, arguments, http, isolate, order_of, run, until
from monitoring import FILES, prometheus
from receiver import receive

PAGED_WITHIN, QUIET_SECONDS, MEASURED_SECONDS = 120, 90, 20
RATE = 6
# The rush sends so many orders in a call, and a node lets a quarter of them wait.
RUSH = 200
PANELS = ("Buyers", "Answers that fail", "Orders a second", "Nodes that sell")
NOT_SERVED, PARTLY, SERVED = 0, 1, 2


class Shop(Cluster):
    """A cluster with keys, a continuous backup, a disk and a control group of its own, and buyers who count their answers."""

    def __init__(self, program: Path, base_port: int, job: str) -> None:
        super().__init__(program, base_port)
        self.job, self.orders, self.is_done = job, 1, threading.Event()
        self.answers: list[tuple[float, int]] = []
        run("mount", "-t", "tmpfs", "-o", "size=1g", "none", self.dir)
        self.callback(run, "umount", "--lazy", self.dir)
        self.group = Group(self, job, program)
        self.callback(self.kill_all)

    def begin(self) -> None:
        self.run("access", "init")
        self.configure(f'[access]\nsecret_file = "access.secret"\n[orders]\nmax_waiting = {RUSH // 4}')
        self.serve(*NODES)
        self.run("sku", "create", SKU, "--stock", 1_000_000)
        self.key = self.ask_for_keys()
        settings = [f"{name}={value}" for name, value in self.environment().items()]
        self.start("backup", "env", *settings, self.program, "backup", "--follow", self.dir / "kept")
        buying = threading.Thread(target=self.keep_buying)
        buying.start()
        self.callback(buying.join)
        self.callback(self.is_done.set)

    def keep_buying(self) -> None:
        """A buyer goes on to the next node if one does not answer."""
        nodes, due = cycle(NODES), time.monotonic()
        while not self.is_done.wait(max(0, (due := max(due + 1 / RATE, time.monotonic() - 1)) - time.monotonic())):
            for _ in NODES:
                with suppress(OSError, HTTPException):
                    statuses = self.order(next(nodes))
                    self.answers += [(time.time(), status) for status in statuses]
                    break

    def order(self, node: int) -> list[int]:
        if self.orders == 1:
            return [http("POST", f"{self.url(node)}/v1/orders", order_of(secrets.token_hex(8)), self.key).status]
        orders = [{"idempotency_key": "cart", **order_of(secrets.token_hex(8))} for _ in range(self.orders)]
        answer = http("POST", f"{self.url(node)}/v1/orders/batch", {"orders": orders}, self.key)
        if answer.status != 200:
            return [answer.status] * self.orders
        return [201 if "order" in result else result["problem"]["status"] for result in answer.body["results"]]

    def rotate(self) -> None:
        self.next_key = self.run("key", "rotate", "shop-web", "--grace", "1s")

    def use_next_key(self) -> None:
        self.key = self.next_key

    def take_memory(self) -> None:
        """Only memory that the nodes take from now on counts in their group."""
        self.group.limit(90)
        for process in self.processes.values():
            (self.group.path / "cgroup.procs").write_text(str(process.pid))

    def fill_disk(self) -> None:
        free = os.statvfs(self.dir)
        run("fallocate", "--length", free.f_bavail * free.f_frsize - 80 * MIB, self.dir / "filler")

    def restart_each(self) -> None:
        for node in 2 * NODES:
            self.serve(node)
            time.sleep(5)

    def rush(self) -> None:
        self.orders = RUSH

    def sell_out(self) -> None:
        self.run("sku", "set", SKU, "--stock", self.ask("sku", "audit", SKU)["held"] + 99)

    def lose(self, *nodes: int) -> None:
        for node in nodes:
            self.kill(node)


class Incident(NamedTuple):
    job: str
    fault: Callable[[Shop], object]
    remedy: Callable[[Shop], object]
    pages: list[str]
    buyers: int
    selling_nodes: int


STOPPED = ["HoldfastNotSelling"]
INCIDENTS = [
    Incident("dead-node", lambda shop: shop.kill(shop.leader()), lambda shop: shop.serve(*set(NODES) - set(shop.up())), [], SERVED, 2),
    Incident("lost-majority", lambda shop: shop.lose(1, 2), lambda shop: shop.serve(1, 2), STOPPED, NOT_SERVED, 0),
    Incident("ended-key", Shop.rotate, Shop.use_next_key, ["HoldfastKeyEnded"], NOT_SERVED, 3),
    Incident("short-memory", Shop.take_memory, lambda shop: shop.group.limit(4096), STOPPED, NOT_SERVED, 0),
    Incident("full-disk", Shop.fill_disk, lambda shop: (shop.dir / "filler").unlink(), STOPPED, NOT_SERVED, 0),
    Incident("rolling-restart", Shop.restart_each, id, [], SERVED, 3),
    Incident("rush", Shop.rush, id, [], PARTLY, 3),
    Incident("sell-out", Shop.sell_out, id, [], SERVED, 3),
]


def watch(site: Site, shops: list[Shop], page_url: str, other_url: str) -> None:
    """Starts both programs. Only addresses and keys differ from the shipped files."""
    config = yaml.safe_load((FILES / "prometheus.yml").read_text().replace("9093", str(site.base_port + 1)))
    (job,) = config["scrape_configs"]
    config["rule_files"], config["scrape_configs"] = [str(FILES / "alerts.yml")], []
    for shop in shops:
        targets = [{**target, "targets": [shop.address(node, "admin")]} for node, target in zip(NODES, job["static_configs"])]
        own = {"job_name": f"holdfast-{shop.job}", "static_configs": targets, "authorization": {"credentials": shop.operator_key}}
        config["scrape_configs"].append(job | own)
    (site.dir / "prometheus.yml").write_text(json.dumps(config))
    routes = (FILES / "alertmanager.yml").read_text().replace("PAGE_URL", page_url)
    (site.dir / "alertmanager.yml").write_text(routes.replace("TICKET_URL", other_url).replace("HEARTBEAT_URL", other_url))
    listen = [f"--web.listen-address=127.0.0.1:{site.base_port + offset}" for offset in (0, 1)]
    site.start("prometheus", "prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=series", listen[0])
    alone = ["--config.file=alertmanager.yml", "--storage.path=alerts", "--cluster.listen-address="]
    site.start("alertmanager", "prometheus-alertmanager", *alone, listen[1])
    until("all nodes", lambda: len(prometheus(site, "query", query="holdfast_ready == 1")["result"]) == len(NODES) * len(shops))


def panel(site: Site, shop: Shop, title: str, at: float) -> list[Any]:
    panels = json.loads((TOP / "deploy/grafana/holdfast.json").read_text())["panels"]
    (query,) = (one["targets"][0]["expr"] for one in panels if one["title"] == title)
    query = query.replace("$job", f"holdfast-{shop.job}").replace("$cluster", "")
    return list(prometheus(site, "query", query=query, time=str(at))["result"])


def compare_panels(checks: Checks, site: Site, shop: Shop, incident: Incident, end: float) -> None:
    """A panel shows the time between two scrapes, so this takes the mean of its values."""
    times = [end - seconds for seconds in range(0, MEASURED_SECONDS, 5)]
    buyers, failing, rate, nodes = (fmean(float(panel(site, shop, title, at)[0]["value"][1]) for at in times) for title in PANELS)
    statuses = [status for at, status in shop.answers if end - MEASURED_SECONDS - 2.5 < at <= end - 2.5]
    sold, failed = statuses.count(201) / MEASURED_SECONDS, sum(status >= 500 or status == 401 for status in statuses) / len(statuses)
    alerts = {one["metric"]["alertname"] for one in panel(site, shop, "Firing alerts", end)}
    is_same = (buyers, nodes) == (incident.buyers, incident.selling_nodes) and abs(failing - failed) < 0.1 and abs(rate - sold) <= sold / 5
    told = f"{rate:.1f} orders a second, {failing:.0%} failing, {nodes:g} nodes and {sorted(alerts)}"
    told += f"; buyers count {sold:.1f} and {failed:.0%}"
    checks.that(is_same and alerts >= set(incident.pages), f"{shop.job}: the dashboard shows level {buyers:g}, {told}")


def main() -> None:
    args, checks = arguments(__doc__).parse_args(), Checks()
    isolate()
    pages: list[tuple[float, Any]] = []
    with Site(args.holdfast, args.base_port) as site, ThreadPoolExecutor(len(INCIDENTS)) as pool:
        # The script has a network of its own, so any port is free.
        shops = [site.enter_context(Shop(args.holdfast, args.base_port + 100 * at, one.job)) for at, one in enumerate(INCIDENTS, 1)]
        list(pool.map(Shop.begin, shops))
        watch(site, shops, receive(site, lambda body, _: pages.append((time.time(), json.loads(body)))), receive(site, lambda *_: None))
        began = time.time()
        list(pool.map(lambda shop, incident: incident.fault(shop), shops, INCIDENTS))
        time.sleep(max(0, began + PAGED_WITHIN - time.time()))
        end = time.time()
        for shop, incident in zip(shops, INCIDENTS):
            compare_panels(checks, site, shop, incident, end)
        list(pool.map(lambda shop, incident: incident.remedy(shop), shops, INCIDENTS))
        time.sleep(QUIET_SECONDS)
        for shop, incident in zip(shops, INCIDENTS):
            own = [(at, page) for at, page in pages if page["status"] == "firing" and page["groupLabels"]["job"] == f"holdfast-{shop.job}"]
            is_right = [page["groupLabels"]["alertname"] for _, page in own] == incident.pages and all(at < end for at, _ in own)
            is_mended = any(status in (201, 409) for at, status in shop.answers if at > time.time() - MEASURED_SECONDS)
            told = [(round(at - began), page["commonAnnotations"].get("summary")) for at, page in own]
            checks.that(is_right and is_mended, f"{shop.job}: pages, after seconds: {told}")
    checks.end()


if __name__ == "__main__":
    main()
