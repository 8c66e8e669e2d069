#!/usr/bin/env python3
"""What the files of deploy/ must say, and where they must agree. Starts nothing, and needs PyYAML from PyPI."""

import json
import os
import re
import tomllib
from typing import Any

import yaml
from harness import TOP

# From docs/operating/sizing.md, in MB. For a million orders: the state and its copy for a snapshot; three snapshots, reserve and history.
MEMORY_MB, MEMORY_MB_A_MILLION = 100 + 300 + 80 + 270, 170 + 120
DISK_MB, DISK_MB_A_MILLION = 4_300 + 100, 2 * 120 + 200 + 550
DEBIAN_PACKAGE_OF = {"/bin/kill": "procps"}
# Every Debian has these.
ESSENTIAL = {"+/bin/rm"}
AGGREGATIONS = "sum|min|max|avg|group|count|count_values|stddev|stdvar|quantile|topk|bottomk"


def text(path: str) -> str:
    return (TOP / "deploy" / path).read_text()


def megabytes(quantity: str) -> float:
    return int(quantity.removesuffix("Gi")) * 2**30 / 1e6


def the_manifest_agrees_with_its_configuration() -> None:
    manifest = yaml.safe_load_all(text("kubernetes/holdfast.yaml"))
    objects: dict[str, Any] = {one["kind"]: one for one in manifest if one["metadata"]["name"] != "holdfast-backup"}
    config, spec = tomllib.loads(objects["ConfigMap"]["data"]["cluster.toml"]), objects["StatefulSet"]["spec"]
    pod = spec["template"]["spec"]
    (container,) = pod["containers"]
    assert spec["updateStrategy"]["type"] == "OnDelete"
    version = tomllib.loads((TOP / "Cargo.toml").read_text())["workspace"]["package"]["version"]
    chart = yaml.safe_load(text("helm/holdfast/Chart.yaml"))
    assert chart["version"] == chart["appVersion"] == container["image"].split(":")[-1] == version
    assert config["access"]["required"] and config["tls"]["only"] and container["readinessProbe"]["httpGet"]["scheme"] == "HTTPS"
    millions = config["orders"]["max_orders"] / 1e6
    assert megabytes(container["resources"]["requests"]["memory"]) >= MEMORY_MB + millions * MEMORY_MB_A_MILLION
    assert megabytes(spec["volumeClaimTemplates"][0]["spec"]["resources"]["requests"]["storage"]) >= DISK_MB + millions * DISK_MB_A_MILLION
    (longest_stop,) = re.findall(r"^TimeoutStopSec=(\d+)$", text("systemd/holdfast@.service"), re.MULTILINE)
    assert pod["terminationGracePeriodSeconds"] >= container["lifecycle"]["preStop"]["sleep"]["seconds"] + int(longest_stop)


def compose_builds_one_untrained_image() -> None:
    services = yaml.safe_load(text("docker/compose.yaml"))["services"].values()
    assert [service["build"]["args"] for service in services if "build" in service] == [{"TRAINED": "no"}]
    assert len({service["image"] for service in services}) == 1
    for service in services:
        assert service["pull_policy"] == ("build" if "build" in service else "never"), "a stranger's image may have that name"
    for service in (service for service in services if "ports" in service):
        assert service["restart"] == "unless-stopped" and "--stay-down" in service["command"]


def the_package_depends_on_what_the_units_run() -> None:
    (depends,) = re.findall(r"^Depends: (.*)$", text("package/build.sh"), re.MULTILINE)
    for unit in (TOP / "deploy/systemd").iterdir():
        for program in re.findall(r"^Exec\w+=(\S+)", unit.read_text(), re.MULTILINE):
            assert program.endswith("/holdfast") or program in ESSENTIAL or DEBIAN_PACKAGE_OF[program] in depends.split(", "), f"{unit.name} runs {program}"


def nginx_has_the_calls_of_buyers() -> None:
    """With HOLDFAST_BLESS it copies them. `front.py` compares them with the permissions of the endpoints."""
    calls = re.findall(r"(?m)^(\^\S+) (\w+)$", text("haproxy/holdfast-buyers.map"))
    copy = "".join(f'    "~{pattern}" {kind};\n' for pattern, kind in calls)
    wanted, count = re.subn(r"(?s)(?<=    default refused;\n).*?(?=\n})", lambda _: copy.rstrip(), text("nginx/shop.conf"))
    if os.environ.get("HOLDFAST_BLESS"):
        (TOP / "deploy/nginx/shop.conf").write_text(wanted)
    assert calls and count == 1 and text("nginx/shop.conf") == wanted, "run this script with HOLDFAST_BLESS=1"


def mixes_clusters(expression: str) -> list[str]:
    """The aggregations, matches and selectors that would take the series of two clusters for one."""
    found = re.findall(rf"\b(?:{AGGREGATIONS})\b(?! by \(job, cluster[,)]| without )", expression)
    found += re.findall(r"\bon \((?!job, cluster[,)]).*?\)", expression)
    return found + re.findall(r"\b(?:without|ignoring) \([^)]*\b(?:job|cluster)\b|\bscalar\(|holdfast_\w+{[^}]*\bjob\b", expression)


def no_alert_mixes_clusters() -> None:
    for wrong in ("max(a) == 0", "sum by (node) (a)", "a and on (member) b", "sum without (job) (a)", 'holdfast_ready{job="holdfast"}'):
        assert mixes_clusters(wrong), wrong
    for group in yaml.safe_load(text("prometheus/alerts.yml"))["groups"]:
        for rule in group["rules"]:
            assert not mixes_clusters(" ".join(rule["expr"].split())), rule


def every_panel_shows_one_cluster() -> None:
    queries = [target["expr"] for panel in json.loads(text("grafana/holdfast.json"))["panels"] for target in panel.get("targets", [])]
    for query in queries:
        selectors = re.findall(r"\b(?:(?:holdfast|process)_\w+|ALERTS)({[^}]*})?", query)
        assert selectors and all(selector.startswith('{job="$job",cluster="$cluster"') for selector in selectors), query


def main() -> None:
    for check in (
        the_manifest_agrees_with_its_configuration,
        compose_builds_one_untrained_image,
        the_package_depends_on_what_the_units_run,
        nginx_has_the_calls_of_buyers,
        no_alert_mixes_clusters,
        every_panel_shows_one_cluster,
    ):
        check()
        print(f"ok: {check.__name__.replace('_', ' ')}")


if __name__ == "__main__":
    main()
