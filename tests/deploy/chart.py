#!/usr/bin/env python3
"""Renders the Helm chart, and starts nothing. Needs helm, and PyYAML and kubernetes-validate from PyPI."""

import subprocess
import tempfile
import tomllib
from typing import Any

import yaml
from harness import TOP, run

RENDER = ["helm", "template", "holdfast", "deploy/helm/holdfast"]
MANIFEST = "deploy/kubernetes/holdfast.yaml"
OLDEST_KUBERNETES = "1.31"
EVERY_VALUE = """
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


def render(values: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([*RENDER, "--namespace=stock", "-f", "-"], input=values, cwd=TOP, capture_output=True, text=True, check=False)


def the_plain_manifest_is_what_the_chart_renders() -> None:
    assert run(*RENDER, cwd=TOP) == (TOP / MANIFEST).read_text().strip(), f"run: {' '.join(RENDER)} > {MANIFEST}"


def every_value_renders_valid_objects() -> None:
    done = render(EVERY_VALUE)
    assert done.returncode == 0 and done.stdout == render(EVERY_VALUE).stdout, done.stderr
    objects: dict[tuple[str, str], Any] = {(one["kind"], one["metadata"]["name"]): one for one in yaml.safe_load_all(done.stdout)}
    assert "Secret" not in {kind for kind, _ in objects}
    config = tomllib.loads(objects["ConfigMap", "holdfast-config"]["data"]["cluster.toml"])
    assert [member["id"] for member in config["members"]] == [1, 4, 3, 5] and repr(config["orders"]["max_orders"]) == "50000000"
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


def wrong_values_are_refused() -> None:
    for values, named in [("backups: {}", "backups"), ("members: { 5: { id: 5 } }", "lacks pod 4"), ("webhooks: { a: {} }", "url")]:
        done = render(values)
        assert done.returncode == 1 and named in done.stderr, done


def main() -> None:
    for check in (the_plain_manifest_is_what_the_chart_renders, every_value_renders_valid_objects, wrong_values_are_refused):
        check()
        print(f"ok: {check.__name__.replace('_', ' ')}")


if __name__ == "__main__":
    main()
