#!/usr/bin/env python3
"""Renders the Helm chart, and starts nothing. Needs helm, and PyYAML and kubernetes-validate from PyPI."""

import json
import shutil
import subprocess
import tempfile
import tomllib
from pathlib import Path
from typing import Any

import yaml
from harness import TOP, run

RENDER = ["helm", "template", "holdfast", "deploy/helm/holdfast"]
CHART = TOP / RENDER[-1]
MANIFEST = "deploy/kubernetes/holdfast.yaml"
OLDEST_KUBERNETES = "1.31"
# The releases that have a chart: 0.6.0 and later.
RELEASED = ("d247f4d", "207d49d", "f3c44ea")
VALUES_OF_0_6_0 = """
image: { tag: other, pullSecrets: [registry] }
members: { 2: { id: 4, options: --join --replace 2 }, 4: { id: 5, options: --join } }
config: { orders: { max_orders: 50000000 }, stock: { buffer_ratio: 0.2 }, http: { cors_origins: ["https://shop.example"] } }
storage: { class: fast }
zones: false
nodeSelector: { disk: ssd }
tolerations: [{ key: stock, operator: Exists }]
podAnnotations: { restarted: 1 }
tls: { names: [stock.example], issuerRef: { name: internal } }
networkPolicy: { adminFrom: [{ namespaceSelector: { matchLabels: { team: stock } } }] }
webhooks: { shop: { url: "https://shop.example/a?b=c&d" }, erp: { url: "https://erp.example", options: [--from, "0"] } }
prometheus: { enabled: true, labels: { release: monitoring } }
shop: { enabled: true, ingress: { host: shop.example, className: nginx, tlsSecret: shop, annotations: { a: b } } }
"""
EVERY_VALUE = f"""{VALUES_OF_0_6_0}
enabled: true
closed: true
proxyNeverRepeatsWrites: true
openShift: true
commonLabels: {{ team: stock }}
imagePullSecrets: [{{ name: mirror }}]
priorityClassName: high
podLabels: {{ tier: data }}
podSecurityContext: {{ supplementalGroups: [1000680000] }}
securityContext: {{ readOnlyRootFilesystem: false }}
affinity: {{ podAntiAffinity: {{ requiredDuringSchedulingIgnoredDuringExecution: [{{ topologyKey: rack }}] }} }}
topologySpreadConstraints: [{{ topologyKey: rack, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway }}]
"""


def render(values: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([*RENDER, "--namespace=stock", "-f", "-"], input=values, cwd=TOP, capture_output=True, text=True, check=False)


def objects_of(release: str, chart: Path, *values: str) -> dict[tuple[str, str], Any]:
    with tempfile.TemporaryDirectory() as folder:
        for number, text in enumerate(values):
            Path(folder, str(number)).write_text(text)
        text = run("helm", "template", release, chart, *(f"--values={folder}/{number}" for number in range(len(values))))
    found = [one for one in yaml.safe_load_all(text) if one]
    named = {(one["kind"], one["metadata"]["name"]): one for one in found}
    assert len(named) == len(found), "two objects share a name"
    return named


def pods_of(objects: dict[tuple[str, str], Any]) -> list[Any]:
    specs = [one.get("spec", {}) for one in objects.values()]
    specs += [spec["jobTemplate"]["spec"] for spec in specs if "jobTemplate" in spec]
    return [spec["template"] for spec in specs if "template" in spec]


def the_plain_manifest_is_what_the_chart_renders() -> None:
    assert run(*RENDER, cwd=TOP) == (TOP / MANIFEST).read_text().strip(), f"run: {' '.join(RENDER)} > {MANIFEST}"


def every_value_renders_valid_objects() -> None:
    done = render(EVERY_VALUE)
    assert done.returncode == 0 and done.stdout == render(EVERY_VALUE).stdout, done.stderr
    objects: dict[tuple[str, str], Any] = {(one["kind"], one["metadata"]["name"]): one for one in yaml.safe_load_all(done.stdout)}
    assert "Secret" not in {kind for kind, _ in objects}
    config = tomllib.loads(objects["ConfigMap", "holdfast-config"]["data"]["cluster.toml"])
    assert [member["id"] for member in config["members"]] == [1, 4, 3, 5] and repr(config["orders"]["max_orders"]) == "50000000"
    assert config["http"] == {"cors_origins": ["https://shop.example"], "proxy_never_repeats_writes": True}
    assert {"holdfast.stock.svc", "stock.example"} <= set(objects.pop(("Certificate", "holdfast"))["spec"]["dnsNames"])
    assert "--dns-name" not in done.stdout
    rules = yaml.safe_load((TOP / "deploy/prometheus/alerts.yml").read_text())["groups"]
    assert objects.pop(("PrometheusRule", "holdfast"))["spec"]["groups"] == [group | {"interval": "5s"} for group in rules]
    relabelings = objects.pop(("PodMonitor", "holdfast"))["spec"]["podMetricsEndpoints"][0]["relabelings"]
    assert [one["replacement"] for one in relabelings if one["targetLabel"] == "node"] == ["1", "4", "3", "5"]
    with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
        yaml.safe_dump_all(objects.values(), file)
        file.flush()
        run("kubernetes-validate", "--strict", "-k", OLDEST_KUBERNETES, file.name)


def every_pod_takes_the_usual_values() -> None:
    limits = {"memory": "4Gi"}
    own = {"resources": {"limits": limits}, "nodeSelector": {"pool": "small"}, "podAnnotations": {"mesh": "off"}}
    sections = {"resources": {"limits": limits}, "job": own, "backup": own, "shop": own, "webhooks": {"shop": own, "erp": own}}
    objects = objects_of("holdfast", CHART, EVERY_VALUE, json.dumps(sections))
    for one in objects.values():
        assert {"team", "helm.sh/chart", "app.kubernetes.io/instance", "app.kubernetes.io/managed-by"} <= one["metadata"]["labels"].keys(), one
    assert len(pods_of(objects)) == 8
    for pod in pods_of(objects):
        labels, spec, (container,) = pod["metadata"]["labels"], pod["spec"], pod["spec"]["containers"]
        assert (labels["team"], labels["tier"], spec["priorityClassName"], spec["tolerations"][0]["key"]) == ("stock", "data", "high", "stock")
        assert spec["imagePullSecrets"] == [{"name": "mirror"}, {"name": "registry"}]
        assert container["resources"]["limits"] == limits and container["resources"]["requests"]
        assert not {"runAsUser", "runAsGroup", "fsGroup"} & spec["securityContext"].keys()
        assert spec["securityContext"]["supplementalGroups"] == [1000680000] and not container["securityContext"]["readOnlyRootFilesystem"]
        if labels["app.kubernetes.io/component"] == "node":
            (apart,) = spec["affinity"]["podAntiAffinity"].values()
            assert [term["topologyKey"] for term in apart] == ["rack", "kubernetes.io/hostname"] and spec["nodeSelector"] == {"disk": "ssd"}
        else:
            assert spec["nodeSelector"] == own["nodeSelector"] and pod["metadata"]["annotations"]["mesh"] == "off"


def a_released_installation_keeps_its_names_and_immutable_fields() -> None:
    for commit in RELEASED:
        compare_with_chart_of(commit)


def compare_with_chart_of(commit: str) -> None:
    with tempfile.TemporaryDirectory() as folder:
        run("sh", "-c", 'git archive "$0" deploy cluster.toml | tar -x -C "$1"', commit, folder, cwd=TOP)
        released, reusing = Path(folder, RENDER[-1]), Path(folder, "reusing")
        # `--reuse-values` keeps the older chart's defaults.
        shutil.copy(released / "values.yaml", shutil.copytree(CHART, reusing))
        old, new, reused = (objects_of("stock", chart, VALUES_OF_0_6_0) for chart in (released, CHART, reusing))
    assert [one.get("spec") for one in new.values()] == [one.get("spec") for one in reused.values()]
    for key in (key for key in old if key[0] != "Job"):
        for field in ("selector", "serviceName", "podManagementPolicy", "volumeClaimTemplates"):
            assert old[key].get("spec", {}).get(field) == new[key].get("spec", {}).get(field), (key, field)


def a_parent_chart_keeps_its_objects() -> None:
    for name in ("store", "holdfast-store"):
        with tempfile.TemporaryDirectory() as folder:
            parent = Path(folder, name)
            run("helm", "create", parent)
            alone = objects_of(name, parent)
            shutil.copytree(CHART, parent / "charts/holdfast")
            both = objects_of(name, parent)
        assert all(both[key] == one for key, one in alone.items())
        assert both["NetworkPolicy", f"{name}-holdfast"]["spec"]["podSelector"]["matchLabels"] == {"app.kubernetes.io/name": f"{name}-holdfast"}


def a_release_waits_for_the_checks_and_its_chart_names_its_image() -> None:
    jobs = yaml.safe_load((TOP / ".github/workflows/release.yml").read_text())["jobs"]
    assert "checks" in jobs["publish"]["needs"] and jobs["checks"]["uses"].endswith("/checks.yml")
    with tempfile.TemporaryDirectory() as folder:
        chart = Path(run(TOP / "deploy/package/release.sh", "--repository", "images.example:5000/stock", "--out", folder, "chart"))
        images = {pod["spec"]["containers"][0]["image"] for pod in pods_of(objects_of("holdfast", chart))}
    assert images == {f"images.example:5000/stock:{chart.stem.removeprefix('holdfast-')}"}


def every_key_of_the_configuration_is_accepted() -> None:
    reference = tomllib.loads((TOP / "cluster.toml").read_text())
    del reference["members"]
    objects_of("holdfast", CHART, json.dumps({"config": reference}))


def wrong_values_are_refused() -> None:
    for values, named in [
        ("backups: {}", "backups"),
        ("members: { 5: { id: 5 } }", "lacks pod 4"),
        ("webhooks: { a: {} }", "url"),
        ("job: { toleration: [] }", "toleration"),
        ("shop: { enabled: true, ingress: { host: shop.example } }", "tlsSecret"),
        ("config: { raft: { hartbeat_ms: 60 } }", "raft.hartbeat_ms"),
        ("config: { cluster: { heartbeat_ms: 60 } }", "cluster.heartbeat_ms"),
        ("config: { orders: { max_orders: 10M } }", "must be a number"),
        ("config: { http: { cors_origins: a } }", "must be a list"),
        ("config: { rift: { heartbeat_ms: 60 } }", "rift.heartbeat_ms"),
        (f"fullnameOverride: {'a' * 46}", "at most 45"),
    ]:
        done = render(values)
        assert done.returncode == 1 and named in done.stderr, done


def main() -> None:
    for check in (
        the_plain_manifest_is_what_the_chart_renders,
        every_value_renders_valid_objects,
        every_pod_takes_the_usual_values,
        a_released_installation_keeps_its_names_and_immutable_fields,
        a_parent_chart_keeps_its_objects,
        a_release_waits_for_the_checks_and_its_chart_names_its_image,
        every_key_of_the_configuration_is_accepted,
        wrong_values_are_refused,
    ):
        check()
        print(f"ok: {check.__name__.replace('_', ' ')}")


if __name__ == "__main__":
    main()
