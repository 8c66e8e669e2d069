#!/usr/bin/env python3
"""Types the commands of docs/operating/kubernetes.md, against a real control plane and real nodes. kubelet.py stands in for the rest.

Needs root, ip, openssl, haproxy, helm, etcd, kubectl, kube-apiserver, kube-controller-manager and kube-scheduler. It runs in a network of
its own. At the end it applies the plain manifest.
"""

import http.client
import json
import re
import time
from collections import Counter, deque
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from threading import Thread

from control_plane import BRIDGE
from harness import TOP, arguments, blocks, until
from installation import PAGE, PROXY_LAG_SECONDS, Installation, prepared

LOSE_A_VOLUME = "kubectl delete pvc/data-holdfast-2 pod/holdfast-2"
# Added to the manual's values.
VALUES = f"""
preStopSeconds: {PROXY_LAG_SECONDS + 2}
backup: {{ options: [--every, 2s] }}
webhooks: {{ shop: {{ url: "http://{BRIDGE}:8000/", options: [--from, "0"] }} }}
shop: {{ enabled: true, replicas: 1, settings: {{ colour: teal }}, ingress: {{ host: shop.example, tlsSecret: shop }} }}
"""


def receiver() -> list[str]:
    """The bodies of the webhooks that arrive from now on."""
    bodies: list[str] = []

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            bodies.append(self.rfile.read(int(self.headers["Content-Length"])).decode())
            self.send_response_only(204)
            self.end_headers()

    Thread(target=ThreadingHTTPServer((BRIDGE, 8000), Handler).serve_forever, daemon=True).start()
    return bodies


def one_command_gives_keys_tls_and_a_backup(it: Installation) -> str:
    for name, zone, cores in [("a1", "a", 4), ("a2", "a", 4), ("b1", "b", 4), ("c1", "c", 1)]:
        it.plane.add_machine(name, zone, cores)
    it.type(it.values)
    it.add_values(VALUES)

    def verdicts() -> list[str]:
        refusals = [one.get("message", "") for pod in it.nodes() for one in pod["status"].get("conditions", [])]
        zones = [pod["spec"]["nodeName"][0] for pod in it.nodes() if "nodeName" in pod["spec"]]
        return sorted(zones + ["waits" for one in refusals if "spread" in one])

    with ThreadPoolExecutor() as pool:
        started = pool.submit(it.type, it.install)
        until("the scheduler", lambda: started.done() or len(verdicts()) == 3)
        placed = verdicts()
        it.plane.add_machine("c2", "c")
        started.result()
    assert placed == ["a", "b", "waits"], f"zone c had no room: {placed}"
    assert it.plane.all("secrets")["holdfast-founding"]["data"].keys() == {"cluster"}
    it.type(it.keys, "hf sku create tee --stock 100000 --per-buyer-limit 1000")
    address = it.serving(3)[0]
    assert it.buy(address, with_key=False)[0] == 401
    with closing(http.client.HTTPConnection(address, 7110, timeout=10)) as plain:
        plain.request("GET", "/v1/time")
        assert plain.getresponse().status == 400
    it.passes_doctor()
    print("ok: one pod in each zone; they refuse plain HTTP and callers without a key; doctor passes")
    return it.order(address)


def the_shop_page_and_the_webhooks_work(it: Installation, order: str, bodies: list[str]) -> None:
    ((_, shop),) = it.plane.endpoints("holdfast-shop")

    def get(path: str) -> tuple[int, str]:
        with closing(http.client.HTTPConnection(shop, 8080, timeout=10)) as connection:
            connection.request("GET", path)
            answer = connection.getresponse()
            return answer.status, answer.read().decode()

    assert json.loads(get("/shop/page/settings.json")[1]) == {"colour": "teal"}
    statuses = [get(path)[0] for path in ("/shop/tee", "/v1/skus/tee/availability", "/v1/cluster")]
    assert statuses == [200, 200, 404], statuses
    until("the order's webhook", lambda: any(order in body for body in bodies))
    print("ok: HAProxy serves the shop page and refuses other calls; the sender posts the order")


def refuses_no_connection(it: Installation, commands: str) -> None:
    """Buys while the commands replace all pods."""
    before, answers = it.uids(), Counter[object]()
    seen = deque([(0.0, it.serving(3))])
    with ThreadPoolExecutor() as pool:
        upgrade = pool.submit(it.type, commands)
        while not upgrade.done():
            seen.append((time.monotonic(), [address for _, address in it.plane.endpoints("holdfast")]))
            assert len(seen[-1][1]) >= 2, "two pods are out at once"
            while len(seen) > 1 and seen[1][0] < time.monotonic() - PROXY_LAG_SECONDS:
                seen.popleft()
            for address in seen[0][1]:
                try:
                    answers[it.buy(address)[0]] += 1
                except OSError as error:
                    answers[type(error).__name__] += 1
            time.sleep(0.3)
        upgrade.result()
    assert not before & it.uids(), "a pod was not restarted"
    # A shop repeats a 503, which a change of the leader may cause.
    assert set(answers) <= {201, 503} and answers[201] > 10 * answers[503], answers
    print(f"ok: the Job replaced all pods; the answers meanwhile: {dict(answers)}")


def nothing_restarts_while_a_pod_is_down(it: Installation) -> None:
    it.type(LOSE_A_VOLUME)
    until("the pod with an empty volume to wait", lambda: "the volume is empty" in it.kubelet.log("holdfast-2"))
    before = it.uids()
    assert it.attempt(f"{it.upgrade.strip()} --set image.tag=newest,patience=5s --timeout 40s").returncode == 1
    log = it.kubelet.log("holdfast-job")
    assert "gives up" in log and "2 of 3 pods are ready" in log and it.uids() == before, log
    print("ok: a pod with a lost volume waits; neither Kubernetes nor the Job stops another")


def a_replacement_is_ready_only_when_it_votes(it: Installation, order: str) -> None:
    with ThreadPoolExecutor() as pool:
        replaced = pool.submit(it.type, *blocks(PAGE, "Replace a lost volume"))
        addresses = it.serving(3)
        assert it.voters() == {1, 3, 4}
        replaced.result()
    for address in addresses:
        it.has(address, order)
    print("ok: the pod returns under a new id, and votes when it is ready")


def a_fourth_pod_comes_and_goes(it: Installation) -> None:
    before, fourth = it.uids(), "members: { 4: { id: 5, options: --join },"
    it.edit("members: {", fourth)
    it.type(it.upgrade)
    for address in it.serving(4):
        it.order(address)
    it.edit(fourth, "members: {")
    it.type("hf member remove 5\n", it.upgrade, "kubectl delete pvc/data-holdfast-4")
    assert it.uids() == before and it.voters() == {1, 3, 4}
    print("ok: a fourth pod joins, sells and leaves")


def lost_volumes_found_no_cluster_and_are_restored(it: Installation, first: str, bodies: list[str]) -> None:
    address = it.serving(3)[0]
    order = it.order(address)
    created = it.call(address, f"/v1/orders/{order}")[1]["created_at"]
    check = "kubectl exec holdfast-backup-0 -- holdfast restore --check backups --json"
    until("the backup", lambda: json.loads(it.type(check))["as_of"] >= created)
    it.type("kubectl delete --wait=false pvc/data-holdfast-{1,2,3} pod/holdfast-{1,2,3}")
    until("the founders to wait", lambda: all("the volume is empty" in it.kubelet.log(f"holdfast-{pod}") for pod in (1, 3)))
    pause, *restore, catch_up = blocks(PAGE, "Restore")
    it.type(pause, *blocks(PAGE, "Back up"), "mv backups-*.tar backups.tar\n", *restore)
    until("the backup's pod", lambda: it.attempt("kubectl exec holdfast-backup-0 -- test -d backups").returncode == 0)
    assert it.buy(it.serving(3)[0])[0] == 503, "it sells before it has caught up"
    it.type("echo type,order,payment > shop.csv\n", catch_up)
    for address in it.serving(3):
        it.has(address, first)
        it.has(address, order)
        newest = it.order(address)
    until("the webhook of a new order", lambda: any(newest in body for body in bodies))
    until("a new backup", lambda: it.attempt(check).returncode == 0)
    print("ok: empty volumes found no cluster; the restored pods have the orders, sell with the old key, are backed up and send webhooks")


def a_replacement_is_replaced(it: Installation) -> None:
    """This pod has --join already, so it does not wait with an empty volume."""
    it.type(LOSE_A_VOLUME)
    until("the pod to start under its old id", lambda: it.attempt("kubectl exec holdfast-2 -- test -d /var/lib/holdfast/node").returncode == 0)
    it.edit("id: 4, options: --join --replace 2", "id: 6, options: --join --replace 4")
    it.type(*blocks(PAGE, "Replace a lost volume")[0].splitlines(keepends=True)[1:])
    assert it.voters() == {1, 3, 6}
    print("ok: the same pod loses a second volume, and returns")


def it_starts_anew(it: Installation) -> None:
    it.type(*blocks(PAGE, "Start anew"), it.values, it.install)
    assert it.buy(it.serving(3)[0])[0] == 401, "the key of the deleted cluster"
    it.type(it.keys, "hf sku create tee --stock 10")
    it.order(it.serving(3)[0])
    print("ok: after the manual's deletions, an installation founds a new cluster with new keys")


def the_plain_manifest_founds_only_with_permission(it: Installation) -> None:
    it.type("helm uninstall holdfast --wait; kubectl delete pvc --all; kubectl delete secret holdfast-{founding,tls,keys}")
    it.type(f"kubectl apply -f {TOP}/deploy/kubernetes/holdfast.yaml")
    until("the pods to wait", lambda: all("the volume is empty" in it.kubelet.log(f"holdfast-{pod}") for pod in (1, 2, 3)))
    (permit,) = re.findall(r"`(kubectl create secret .*)`", it.kubelet.log("holdfast-job"))
    it.type(permit, "; kubectl wait job -l app.kubernetes.io/name=holdfast-job --for=condition=Complete --timeout=2m\n", it.keys)
    it.type("hf sku create tee --stock 10")
    it.order(it.serving(3)[0])
    print("ok: with an older Secret, the plain manifest founds a cluster only after the command in the Job's log")


def main() -> None:
    with prepared(arguments(__doc__).parse_args()) as it:
        bodies = receiver()
        order = one_command_gives_keys_tls_and_a_backup(it)
        the_shop_page_and_the_webhooks_work(it, order, bodies)
        it.edit("registry.example/holdfast", "registry.example/newer")
        refuses_no_connection(it, it.upgrade)
        nothing_restarts_while_a_pod_is_down(it)
        a_replacement_is_ready_only_when_it_votes(it, order)
        a_fourth_pod_comes_and_goes(it)
        lost_volumes_found_no_cluster_and_are_restored(it, order, bodies)
        a_replacement_is_replaced(it)
        it_starts_anew(it)
        the_plain_manifest_founds_only_with_permission(it)


if __name__ == "__main__":
    main()
