#!/usr/bin/env python3
"""A real Prometheus scrapes a sale: every query of the dashboard has a value, and alerts fire when nodes die.

Each test of the alerts must also hold beside a sound cluster. Needs prometheus, and PyYAML from PyPI.
"""

import json
import re
import subprocess
import time
from collections.abc import Callable
from contextlib import suppress
from itertools import product
from typing import Any
from urllib.parse import urlencode

import yaml
from harness import NODES, TOP, Refused, Site, arguments, call, run, until

FILES = TOP / "deploy/prometheus"
VARIABLES = {"$job": "holdfast", "$cluster": "", "$sku": ".*", "$__rate_interval": "1m", "$__interval": "5s"}
FLASH_RATE = 400
# What a sound cluster has, and a new one on a busy machine may lack. `A+B` grows by B with each sample.
SOUND = {
    "holdfast_last_backup_timestamp_seconds": "1000",
    "holdfast_monitor_due_timestamp_seconds": "1000000",
    "holdfast_raft_committed_index": "0+1",
    "holdfast_digest_agreed_index": "0+1",
    "holdfast_log_sync_seconds": "0.001",
    "holdfast_round_trip_seconds": "0.001",
}


def start_prometheus(site: Site, shorten: Callable[[str], str] = str) -> None:
    """With the committed configuration: only the addresses differ, and the times that `shorten` changes."""
    config, count = re.subn(r"10\.0\.0\.(\d):7111", lambda found: site.address(int(found[1]), "admin"), (FILES / "prometheus.yml").read_text())
    assert count == config.count("- targets:") == len(NODES)
    # The alerts must not reach an Alertmanager of this machine. Nothing listens at this port.
    (site.dir / "prometheus.yml").write_text(shorten(config.replace("127.0.0.1:9093", f"127.0.0.1:{site.base_port + 1}")))
    (site.dir / "alerts.yml").write_text(shorten((FILES / "alerts.yml").read_text()))
    listen = f"--web.listen-address=127.0.0.1:{site.base_port}"
    site.start("prometheus", "prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=series", listen)


def prometheus(site: Site, path: str, **query: str) -> Any:
    return call(f"http://127.0.0.1:{site.base_port}/api/v1/{path}?{urlencode(query)}")["data"]


def queries() -> list[tuple[str, list[str]]]:
    """Each query of the dashboard, and the labels that its legend or variable needs."""
    text = (TOP / "deploy/grafana/holdfast.json").read_text()
    for name, value in VARIABLES.items():
        text = text.replace(name, value)
    # The nodes of `dev` have no certificate, and export 0.
    dashboard = json.loads(text.replace("> 0) - time()", ">= 0) - time()"))
    targets = [target for panel in dashboard["panels"] if panel["type"] != "row" for target in panel["targets"]]
    found = [(target["expr"], re.findall(r"{{(\w+)}}", target.get("legendFormat", ""))) for target in targets]
    for variable in dashboard["templating"]["list"]:
        # The targets of one cluster need no label `cluster`.
        selectors = re.findall(r"label_values\((.*), (\w+)\)", variable["query"])
        found += [(query, [] if label == "cluster" else [label]) for query, label in selectors]
    return found


def has_value_in_a_sale(site: Site, query: str, labels: list[str]) -> bool:
    for node, sku in zip(NODES, ["demo", "demo", "rare"]):
        orders = f"http://{site.address(node, 'api')}/v1/orders"
        # The rare one sells out.
        with suppress(Refused):
            order = call(orders, {"buyer": f"buyer-{node}", "lines": [{"sku": sku, "quantity": 1}]})
            call(f"{orders}/{order['id']}/confirm", {})
    series = prometheus(site, "query", query=query)["result"]
    return any(one["value"][1] != "NaN" and all(label in one["metric"] for label in labels) for one in series)


def peak_of_a_flash_sale(site: Site) -> float:
    """As Grafana asks for it over a long range, in steps of a minute."""
    began = time.time()
    site.run("bench", "rate", "--plateau", FLASH_RATE, "--at=100", "--seconds=10", "--connections=64")
    until("two more scrapes", lambda: float(prometheus(site, "query", query="min(timestamp(up))")["result"][0]["value"][1]) > began + 25)
    (query,) = (query for query, _ in queries() if "by (outcome) (irate(holdfast_orders_total" in query)
    series = prometheus(site, "query", query=query.replace("[5s:5s]", "[1m:5s]"))["result"]
    (peak,) = (float(one["value"][1]) for one in series if one["metric"]["outcome"] == "accepted")
    assert 0.9 * FLASH_RATE <= peak <= 1.2 * FLASH_RATE, peak
    return peak


def firing(site: Site) -> set[str]:
    return {alert["labels"]["alertname"] for alert in prometheus(site, "alerts")["alerts"] if alert["state"] == "firing"}


def members_named_by(site: Site, name: str) -> set[str]:
    alerts = prometheus(site, "alerts")["alerts"]
    return {alert["labels"]["member"] for alert in alerts if alert["labels"]["alertname"] == name and alert["state"] == "firing"}


def alerts_hold_beside_a_sound_cluster(site: Site) -> int:
    """The sound cluster has the real series of the running one, with the same ids. Returns the number of tests."""
    scraped = prometheus(site, "query", query='{job="holdfast",__name__!~".*:.*|ALERTS.*"}')["result"]
    (group,) = yaml.safe_load((FILES / "alerts.yml").read_text())["groups"]
    tests = yaml.safe_load((FILES / "alerts.test.yml").read_text())["tests"]
    (stops_sales,) = (rule["expr"] for rule in group["rules"] if rule.get("record") == "holdfast:stops_sales")
    causes = {rule["alert"] for rule in group["rules"] if "alert" in rule and rule["alert"].removeprefix("Holdfast") in stops_sales}
    for test in tests:
        # Only what the test reads, because promtool is slow.
        alerts = {None, *(expected["alertname"] for expected in test["alert_rule_test"])}
        if any("holdfast:stops_" in rule["expr"] for rule in group["rules"] if rule.get("alert", "") in alerts):
            alerts |= causes
        rules = [rule for rule in group["rules"] if rule.get("alert") in alerts]
        (site.dir / "some.yml").write_text(json.dumps({"groups": [{**group, "rules": rules}]}))
        names, series = set(re.findall(r"\w+", " ".join(rule["expr"] for rule in rules))), list(test["input_series"])
        for one, apart in product(scraped, ({"job": "holdfast-sound"}, {"cluster": "sound"})):
            labels = one["metric"] | apart
            if (name := labels.pop("__name__")) in names:
                selector = ",".join(f'{label}="{value}"' for label, value in labels.items())
                series.append({"series": f"{name}{{{selector}}}", "values": f"{SOUND.get(name, one['value'][1])}x200"})
        beside = {"rule_files": ["some.yml"], "evaluation_interval": "5s", "tests": [{**test, "input_series": series}]}
        (site.dir / "beside.yml").write_text(json.dumps(beside))
        run("promtool", "test", "rules", site.dir / "beside.yml")
    return len(tests)


def replace_node_3(site: Site) -> subprocess.Popen[bytes]:
    """Starts node 4 at the addresses of node 3, and leaves Prometheus as it is."""
    config = (site.dir / "cluster/cluster.toml").read_text()
    (site.dir / "cluster/replaced.toml").write_text(config.replace("id = 3", "id = 4"))
    node = site.start("node-4", site.program, "serve", "--config=cluster/replaced.toml", "--node=4", "--join", "--replace=3")
    until("node 4 to vote", lambda: prometheus(site, "query", query='holdfast_member_votes{node="3",member="4"} == 1')["result"])
    until("node 3 to be gone", lambda: prometheus(site, "query", query='holdfast_member_votes{member="3",state="gone"}')["result"])
    return node


def main() -> None:
    args = arguments(__doc__).parse_args()
    with Site(args.holdfast, args.base_port) as site:
        run("promtool", "check", "config", FILES / "prometheus.yml")
        run("promtool", "test", "rules", FILES / "alerts.test.yml")
        print("ok: promtool check config, promtool test rules")
        site.dev()
        site.ask("sale", "create", "show", "--stock", 100)
        site.ask("sku", "create", "rare", "--stock", 5, "--sale", "show")
        site.ask("sku", "create", "queued", "--stock", 1)
        call(f"{site.url(1, 'admin')}/v1/skus/queued/line", {"order": "arrival"}, "PUT")
        site.start("backup", site.program, "backup", "--follow=kept", "--every=5s", site.endpoints()[1])
        cluster = site.ask("status")["cluster"]["cluster_id"]
        call(f"{site.url(1, 'admin')}/v1/monitors/webhook", {"name": "shop", "cluster_id": cluster, "next": "1-0", "within_ms": 3_600_000})
        start_prometheus(site)
        (of_alerts,) = (query for query, _ in queries() if "ALERTS" in query)
        for query, labels in queries():
            if query != of_alerts:
                until(f"a series of {query}", lambda: has_value_in_a_sale(site, query, labels))
        print(f"ok: each of {len(queries()) - 1} queries of a sound cluster returns a series")
        print(f"ok: ten seconds at {FLASH_RATE} orders a second peak at {peak_of_a_flash_sale(site):.0f} on the dashboard")
        rules = [rule for group in prometheus(site, "rules")["groups"] for rule in group["rules"]]
        assert rules and all(rule["health"] == "ok" for rule in rules), rules
        defects = prometheus(site, "query", query='holdfast_problems_total{type="internal"} == 0')["result"]
        assert len(defects) == len(NODES), "HoldfastDefects would miss the first error"
        until("a healthy cluster to raise only the watchdog", lambda: firing(site) == {"HoldfastWatchdog"})
        print(f"ok: {alerts_hold_beside_a_sound_cluster(site)} tests of the alerts hold beside a sound cluster")
        site.kill(3)
        until("HoldfastNodeDown", lambda: "HoldfastNodeDown" in firing(site))
        node_4 = replace_node_3(site)
        until("the replacement to end the alert", lambda: "HoldfastNodeDown" not in firing(site))
        node_4.kill()
        until("HoldfastNodeDown for the replacement", lambda: members_named_by(site, "HoldfastNodeDown") == {"4"})
        assert "HoldfastMajorityLost" not in firing(site)
        site.kill(2)
        until("HoldfastMajorityLost", lambda: "HoldfastMajorityLost" in firing(site))
        until("the page on the dashboard", lambda: "HoldfastNotSelling" in str(prometheus(site, "query", query=of_alerts)["result"]))
        print(f"ok: {len(rules)} rules are evaluated; a dead node, its dead replacement and a lost majority raise their alerts")


if __name__ == "__main__":
    main()
