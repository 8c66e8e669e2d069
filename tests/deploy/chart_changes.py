#!/usr/bin/env python3
"""Changes an installation of the chart while the Python SDK buys. No order may fail or be lost. Needs what kubernetes.py needs.

upgrade: from a released chart, then bad changes and their rollbacks. template: a revert without Helm's history, and a certificate that
ends. dependency: the chart in a shop's chart, on tainted machines and with a ResourceQuota.
"""

import json
import random
import ssl
import threading
import time
from collections import deque
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import httpx
from harness import TOP, arguments, until
from holdfast import Holdfast
from installation import PROXY_LAG_SECONDS, Installation, prepared

PRE_STOP = f"preStopSeconds: {PROXY_LAG_SECONDS + 2}\n"
CERTIFICATE_MINUTES = 4
# The ids are like those that OpenShift assigns.
STORE = """
service: { port: 8080 }
tolerations: &tolerations [{ key: shop, operator: Exists }]
resources: &resources { limits: { cpu: 2, memory: 4Gi }, requests: { cpu: 100m } }
podSecurityContext: &user { runAsUser: 1000680000, runAsGroup: 0, fsGroup: 1000680000 }
securityContext: { runAsNonRoot: true, allowPrivilegeEscalation: false, capabilities: { drop: [ALL] }, seccompProfile: { type: RuntimeDefault } }
holdfast:
  enabled: true
  commonLabels: { team: stock }
  tolerations: *tolerations
  podSecurityContext: *user
  resources: *resources
  job: { resources: *resources }
  backup: { resources: *resources }
"""


class Service(httpx.HTTPTransport):
    """Stands in for kube-proxy, with its lag. Each request has a new connection, and so verifies the certificate."""

    def __init__(self, it: Installation) -> None:
        super().__init__(verify=ssl.create_default_context(cafile=it.dir / "ca.crt"), limits=httpx.Limits(max_keepalive_connections=0))
        self.it, self.seen = it, deque([(0.0, it.serving(3))])

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        self.seen.append((time.monotonic(), [address for _, address in self.it.plane.endpoints(self.it.name)]))
        while self.seen[1][0] < self.seen[-1][0] - PROXY_LAG_SECONDS:
            self.seen.popleft()
        request.extensions["sni_hostname"] = request.url.host
        request.url = request.url.copy_with(host=random.choice(self.seen[0][1]))
        return super().handle_request(request)


@contextmanager
def buying(it: Installation) -> Iterator[None]:
    it.type(it.keys, "hf sku create tee --stock 100000 --per-buyer-limit 4")
    key, stop = (it.dir / "shop-web.key").read_text().strip(), threading.Event()
    shop = Holdfast(f"https://{it.name}:7110", key=key, http_client=httpx.Client(transport=Service(it)))

    def buy() -> list[str]:
        orders: list[str] = []
        while not stop.wait(0.5):
            buyer = f"buyer-{len(orders)}"
            orders.append(shop.orders.create(buyer=buyer, lines=[{"sku": "tee", "quantity": 1}], confirm=True, idempotency_key="cart").id)
        return orders

    with ThreadPoolExecutor() as pool:
        buyer = pool.submit(buy)
        try:
            yield
        finally:
            stop.set()
        orders = buyer.result()
    assert {shop.orders.get(order).status for order in orders} == {"confirmed"}
    assert json.loads(it.type("hf sku show tee --json"))["confirmed"] == len(orders)
    print(f"ok: none of {len(orders)} orders has failed, is lost or was made twice")


def a_released_chart_upgrades_in_place(it: Installation) -> None:
    before, version = it.uids(), it.type("hf --version")
    it.type(it.upgrade)
    assert not before & it.uids() and it.type("hf --version") != version
    assert "--no-restart" in it.type("kubectl get cronjob holdfast-upkeep -o yaml"), "a failed upgrade would go on by itself"
    it.passes_doctor()
    print(f"ok: the installation of {version.strip()} has kept its keys and certificate; doctor passes")


def a_rollback_heals_a_pod_that_never_started(it: Installation, change: str, phase: str) -> None:
    def replacements() -> int:
        """The upgrade's Job may see the restored template before Helm deletes it."""
        return sum(log.read_text().count("did not start") for log in it.kubelet.site.dir.glob("holdfast-job-*.log"))

    before, earlier = it.uids(), replacements()
    it.type(f"{it.upgrade.partition(' --wait')[0]} --set {change}")
    until("the new pod", lambda: [pod["status"]["phase"] for pod in it.nodes() if pod["metadata"]["uid"] not in before] == [phase])
    it.serving(2)
    it.type(it.rollback)
    it.serving(3)
    assert len(before & it.uids()) == 2 and replacements() > earlier
    print(f"ok: {change} leaves one pod {phase} and not ready; the rollback replaces only that one")


def a_typo_reaches_no_pod(it: Installation) -> None:
    def jobs() -> dict[str, Any]:
        found = json.loads(it.type("kubectl get jobs -l app.kubernetes.io/name=holdfast-job -o json"))["items"]
        return {job["metadata"]["uid"]: job for job in found}

    before = it.uids(), it.plane.all("configmaps")
    good = json.loads(it.type("helm history holdfast -o json"))[-1]["revision"]
    for typo, named in [
        ("config.raft.hartbeat_ms=60", "hartbeat_ms"),
        ("fullnameOverride=stock", "second, empty cluster"),
        ("config.raft.heartbeat_ms=0", "heartbeat_ms"),
        ("members.2.options=--jion", "--jion"),
    ]:
        done = it.attempt(f"{it.upgrade.strip()} --set {typo}")
        assert done.returncode == 1 and named in done.stderr + it.kubelet.log("holdfast-check"), done
    assert it.attempt(it.rollback).returncode == 1, "the previous revision has a typo too"
    assert (it.uids(), it.plane.all("configmaps")) == before
    earlier = jobs()
    it.type(f"{it.rollback.strip()} {good}")
    assert [job["status"].get("succeeded") for uid, job in jobs().items() if uid not in earlier] == [1], "its Job runs again"
    it.type(it.upgrade)
    assert (it.uids(), it.plane.all("configmaps")) == before
    print("ok: a wrong key, name, value or option changes nothing, nor does a rollback to one; a rollback to a good one runs its Job")


def upgrade(it: Installation, commit: str) -> None:
    it.type(f"mkdir released; git -C {TOP} archive {commit} deploy cluster.toml | tar -x -C released\n", it.values)
    it.add_values(PRE_STOP)
    it.type(it.install.replace("deploy/", "released/deploy/"))
    an_older_dependency_keeps_its_name(it)
    with buying(it):
        a_released_chart_upgrades_in_place(it)
        a_rollback_heals_a_pod_that_never_started(it, "resources.requests.cpu=64", "Pending")
        a_rollback_heals_a_pod_that_never_started(it, "config.cluster.name=other", "Running")
        a_typo_reaches_no_pod(it)


def template(it: Installation) -> None:
    render = "helm template stock deploy/helm/holdfast -f values.yaml"

    def deploy(tag: str) -> None:
        def count() -> int:
            return sum(pod["spec"]["containers"][0]["image"].endswith(f":{tag}") for pod in it.nodes())

        it.type(f"{render} --set fullnameOverride=holdfast,image.tag={tag} | kubectl apply -f -")
        until(f"a pod with image {tag}", count)
        until(f"all pods with image {tag}", lambda: count() == 3)
        it.serving(3)
        it.type("kubectl wait job -l app.kubernetes.io/name=holdfast-job --for=condition=Complete --timeout=2m")

    it.add_values(f'{PRE_STOP}job: {{ schedule: "* * * * *" }}\ntls: {{ lifetime: {CERTIFICATE_MINUTES}m }}\n')
    deploy("a")
    first_end = ssl.cert_time_to_seconds(it.type("kubectl exec holdfast-1 -- openssl x509 -in tls.crt -noout -enddate").strip().split("=")[1])
    assert first_end <= time.time() + 60 * CERTIFICATE_MINUTES
    with buying(it):
        deploy("b")
        deploy("a")
        print("ok: the pods follow the images a, b, a, though nothing is pruned")
        it.type(f"{render} --set fullnameOverride=other -s templates/job.yaml -s templates/config.yaml | kubectl apply -f -")
        until("the refusal", lambda: "set fullnameOverride to holdfast," in it.kubelet.log("other-job"))
        assert "other-founding" not in it.plane.all("secrets")
        print("ok: a changed custom name founds no second cluster")
        time.sleep(max(0, first_end + 10 - time.time()))
    assert any("is valid until" in log.read_text() for log in it.kubelet.site.dir.glob("holdfast-upkeep-*.log"))
    print("ok: the CronJob has renewed the certificate, and the first one has ended")


def nobody_moves_the_clock(it: Installation) -> None:
    address, key = it.serving(3)[0], it.type("hf key root").strip()
    with httpx.Client(verify=ssl.create_default_context(cafile=it.dir / "ca.crt"), headers={"Authorization": f"Bearer {key}"}) as operator:
        named = {"sni_hostname": it.name}
        assert operator.get(f"https://{address}:7111/v1/cluster", extensions=named).status_code == 200
        for port in (7110, 7111):
            assert operator.post(f"https://{address}:{port}/clock/advance", json={"ms": 86_400_000}, extensions=named).status_code == 404
    assert abs(it.call(address, "/v1/time")[1]["now_ms"] / 1000 - time.time()) < 60
    print("ok: an operator's key does not advance the clock")


def dependency(it: Installation) -> None:
    it.type("kubectl taint nodes --all shop:NoSchedule; kubectl create resourcequota room --hard=limits.cpu=16,limits.memory=32Gi")
    until("the ResourceQuota", lambda: it.plane.all("resourcequotas")["room"]["status"])
    it.type("helm create store; cp -r deploy/helm/holdfast store/charts")
    it.type("""echo 'dependencies: [{ name: holdfast, version: "*", condition: holdfast.enabled }]' >> store/Chart.yaml""")
    it.add_values(STORE)
    install = "helm upgrade --install store ./store -f values.yaml --wait --wait-for-jobs"
    it.type(install)
    with buying(it):
        it.type(install)
        it.passes_doctor()
    ((_, store),) = it.plane.endpoints("store")
    assert httpx.get(f"http://{store}:8080/").status_code == 200
    secrets = [one["metadata"]["labels"] for name, one in it.plane.all("secrets").items() if name.startswith(it.name)]
    assert [labels["team"] for labels in secrets] == ["stock"] * 5, secrets
    print("ok: the shop and the cluster both run, each behind its own Service; doctor passes")
    nobody_moves_the_clock(it)

    renamed = "--set holdfast.fullnameOverride=stock -s charts/holdfast/templates/check.yaml"
    it.type(f"helm template store ./store -f values.yaml {renamed} | kubectl apply -f -")
    until("the refusal", lambda: "set fullnameOverride to store-holdfast" in it.kubelet.log("stock-check"))
    assert "second, empty cluster" in it.attempt(f"sed -i 's/condition:/alias: stock, &/' store/Chart.yaml; {install}").stderr
    print("ok: another name is refused, by Helm and under `helm template`")


def an_older_dependency_keeps_its_name(it: Installation) -> None:
    """Renders a parent chart over the release, whose objects have the names that 0.6.0 also took in a parent."""
    it.type("mkdir -p parent/charts; cp -r deploy/helm/holdfast parent/charts")
    chart = {"apiVersion": "v2", "name": "parent", "version": "1.0.0", "dependencies": [{"name": "holdfast", "version": "*", "alias": "stock"}]}
    (it.dir / "parent/Chart.yaml").write_text(json.dumps(chart))
    assert "serviceName: holdfast-stock-nodes" in it.type("helm template holdfast ./parent")
    assert "serviceName: holdfast-nodes" in it.type("helm upgrade holdfast ./parent --dry-run=server")
    print("ok: in a parent chart, an installation that has the release's name keeps it")


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("scenario", choices=["upgrade", "template", "dependency"])
    parser.add_argument("--released", type=Path, help="for upgrade: the program of the previous release")
    parser.add_argument("--chart", metavar="COMMIT", help="the commit of that release")
    args = parser.parse_args()
    with prepared(args, "store-holdfast" if args.scenario == "dependency" else "holdfast", args.released) as it:
        for zone in "abc":
            it.plane.add_machine(zone, zone)
        if args.scenario == "upgrade":
            upgrade(it, args.chart)
        elif args.scenario == "template":
            template(it)
        else:
            dependency(it)


if __name__ == "__main__":
    main()
