#!/usr/bin/env python3
"""Types the commands of docs/operating/kubernetes.md, against a real control plane and real nodes. kubelet.py stands in for the rest.

Needs root, ip, openssl, etcd, kubectl, kube-apiserver, kube-controller-manager and kube-scheduler. It runs in a network of its own.
"""

import http.client
import json
import shutil
import signal
import socket
import ssl
import subprocess
import time
import uuid
from collections import Counter, deque
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from typing import Any

from control_plane import ControlPlane
from harness import TOP, Site, arguments, blocks, isolate, until
from kubelet import Kubelet

PAGE = "docs/operating/kubernetes.md"
# How long kube-proxy goes on using an endpoint that has been withdrawn.
PROXY_LAG_SECONDS = 5
STEP_SECONDS = 600


class Installation:
    def __init__(self, site: Site, plane: ControlPlane, kubelet: Kubelet) -> None:
        self.plane, self.kubelet, self.dir = plane, kubelet, site.dir / "mine"
        shutil.copytree(TOP / "deploy/kubernetes", self.dir)
        self.secrets, self.start, self.function, self.keys = blocks(PAGE, "Install")

    def attempt(self, commands: str) -> subprocess.CompletedProcess[str]:
        shell = ["bash", "-eo", "pipefail", "-c", self.function + commands]
        return subprocess.run(shell, cwd=self.dir, capture_output=True, text=True, timeout=STEP_SECONDS, check=False)

    def type(self, *commands: str) -> str:
        done = self.attempt("".join(commands))
        assert done.returncode == 0, f"{commands}\n{done.stdout}{done.stderr}"
        return done.stdout

    def edit(self, old: str, new: str) -> None:
        text = (self.dir / "holdfast.yaml").read_text()
        assert text.count(old) == 1, old
        (self.dir / "holdfast.yaml").write_text(text.replace(old, new))

    def uids(self) -> set[str]:
        return {pod["metadata"]["uid"] for pod in self.plane.all("pods").values() if "deletionTimestamp" not in pod["metadata"]}

    def voters(self) -> set[int]:
        return {seat["id"] for seat in json.loads(self.type("hf member list --json"))["members"] if seat["votes"]}

    def serving(self, count: int) -> list[str]:
        """Waits until the shops' Service has that many endpoints, and returns them."""
        until(f"{count} endpoints", lambda: len(self.plane.endpoints("holdfast")) == count)
        return [address for _, address in self.plane.endpoints("holdfast")]

    def call(self, address: str, path: str, body: object = None, with_key: bool = True) -> tuple[int, Any]:
        """Calls the api listener as a shop does, on a new connection."""
        headers = {"Content-Type": "application/json", "Idempotency-Key": uuid.uuid4().hex} if body else {}
        if with_key:
            headers["Authorization"] = f"Bearer {(self.dir / 'shop-web.key').read_text().strip()}"
        trust = ssl.create_default_context(cafile=self.dir / "ca.crt")
        with closing(http.client.HTTPConnection("holdfast", 7110)) as connection:
            connection.sock = trust.wrap_socket(socket.create_connection((address, 7110), 10), server_hostname="holdfast")
            connection.request("POST" if body else "GET", path, json.dumps(body) if body else None, headers)
            answer = connection.getresponse()
            return answer.status, json.load(answer)

    def buy(self, address: str, with_key: bool = True) -> tuple[int, Any]:
        return self.call(address, "/v1/orders", {"buyer": "ann", "lines": [{"sku": "tee", "quantity": 1}], "confirm": True}, with_key)

    def order(self, address: str) -> str:
        """Buys until the node accepts an order, and returns its id."""
        answers = []
        until("an order", lambda: answers.append(self.buy(address)) or answers[-1][0] == 201)
        return str(answers[-1][1]["id"])

    def has(self, address: str, order: str) -> None:
        until(f"the order at {address}", lambda: self.call(address, f"/v1/orders/{order}")[1].get("status") == "confirmed")


def pods_spread_over_zones_and_sell_with_keys_and_tls(it: Installation) -> str:
    for name, zone, cores in [("a1", "a", 4), ("a2", "a", 4), ("b1", "b", 4), ("c1", "c", 1)]:
        it.plane.add_machine(name, zone, cores)
    it.type(it.secrets)

    def verdicts() -> list[str]:
        pods = it.plane.all("pods").values()
        refusals = [one.get("message", "") for pod in pods for one in pod["status"].get("conditions", [])]
        zones = [pod["spec"]["nodeName"][0] for pod in pods if "nodeName" in pod["spec"]]
        return sorted(zones + ["waits" for one in refusals if "spread" in one])

    with ThreadPoolExecutor() as pool:
        started = pool.submit(it.type, it.start)
        until("the scheduler", lambda: len(verdicts()) == 3)
        placed = verdicts()
        it.plane.add_machine("c2", "c")
        started.result()
    assert placed == ["a", "b", "waits"], f"zone c had no room: {placed}"
    it.type(it.keys, "hf sku create tee --stock 1000000")
    address = it.serving(3)[0]
    assert it.buy(address, with_key=False)[0] == 401
    with closing(http.client.HTTPConnection(address, 7110, timeout=10)) as plain:
        plain.request("GET", "/v1/time")
        assert plain.getresponse().status == 400
    print("ok: one pod in each zone; they refuse plain HTTP and callers without a key")
    return it.order(address)


def an_upgrade_refuses_no_connection(it: Installation) -> None:
    before, answers = it.uids(), Counter[object]()
    # As the manifest of 0.2.0 leaves it.
    rolling = {"spec": {"updateStrategy": {"type": "RollingUpdate", "rollingUpdate": {"partition": 0}}}}
    it.type(f"kubectl patch statefulset holdfast -p '{json.dumps(rolling)}'")
    it.edit("image: registry.example/holdfast:", "image: registry.example/newer:")
    seen = deque([(0.0, it.serving(3))])
    with ThreadPoolExecutor() as pool:
        upgrade = pool.submit(it.type, *blocks(PAGE, "Upgrade or change the configuration"))
        while not upgrade.done():
            seen.append((time.monotonic(), [address for _, address in it.plane.endpoints("holdfast")]))
            assert len(seen[-1][1]) >= 2, "two pods are out at once"
            while seen[1][0] < time.monotonic() - PROXY_LAG_SECONDS:
                seen.popleft()
            for address in seen[0][1]:
                try:
                    answers[it.buy(address)[0]] += 1
                except OSError as error:
                    answers[type(error).__name__] += 1
            time.sleep(0.1)
        upgrade.result()
    assert not before & it.uids(), "a pod was not restarted"
    # A shop repeats a 503, which a change of the leader may cause.
    assert set(answers) <= {201, 503} and answers[201] > 10 * answers[503], answers
    print(f"ok: restart.sh replaced all pods; the answers meanwhile: {dict(answers)}")


def nothing_restarts_while_a_pod_is_down(it: Installation) -> None:
    it.type("kubectl delete pvc/data-holdfast-2 pod/holdfast-2")
    until("the pod with an empty volume to stay down", lambda: "instead of exiting with code 4" in it.kubelet.log("holdfast-2"))
    before = it.uids()
    it.edit("image: registry.example/newer:", "image: registry.example/newest:")
    done = it.attempt("kubectl apply -f holdfast.yaml; ./restart.sh 10")
    assert done.returncode == 1 and "2 of 3 pods are ready" in done.stderr, done
    assert it.uids() == before, "a pod was stopped"
    print("ok: a pod with a lost volume stays down; neither Kubernetes nor restart.sh stops another")


def a_replacement_starts_beside_the_bootstrap_marker(it: Installation, order: str) -> None:
    it.type(it.start.splitlines()[0])
    it.edit("holdfast-2: --node 2", "holdfast-2: --node 4 --join --replace 2")
    it.edit("id = 2", "id = 4")
    it.type(*blocks(PAGE, "Replace a lost volume"))
    until("node 4 to vote", lambda: it.voters() == {1, 3, 4})
    for address in it.serving(3):
        it.has(address, order)
    it.type(it.start.splitlines()[-1])
    print("ok: the pod returns under a new id, although holdfast-bootstrap exists")


def a_fourth_pod_comes_and_goes(it: Installation) -> None:
    manifest, before = (it.dir / "holdfast.yaml").read_text(), it.uids()
    last = '    peer = "holdfast-3.holdfast-nodes:7112"\n'
    addresses = "".join(f'    {name} = "holdfast-4.holdfast-nodes:{7110 + n}"\n' for n, name in enumerate(["api", "admin", "peer"]))
    it.edit(last, f"{last}    [[members]]\n    id = 5\n{addresses}")
    it.edit("  cluster.toml: |", "  holdfast-4: --node 5 --join\n  cluster.toml: |")
    it.edit("replicas: 3", "replicas: 4")
    it.type(*blocks(PAGE, "Add a pod"))
    for address in it.serving(4):
        it.order(address)
    it.type(*blocks(PAGE, "Remove a pod"))
    (it.dir / "holdfast.yaml").write_text(manifest)
    it.type("kubectl apply -f holdfast.yaml")
    assert it.uids() == before and it.voters() == {1, 3, 4}
    print("ok: a fourth pod joins, sells and leaves")


def a_backup_is_restored(it: Installation, order: str) -> None:
    it.type(*blocks(PAGE, "Back up"))
    later = it.order(it.serving(3)[0])
    *restore, reopen = blocks(PAGE, "Restore")
    it.type(*restore)
    assert not it.plane.endpoints("holdfast"), "buyers came back too early"
    it.type(reopen)
    for address in it.serving(3):
        it.has(address, order)
        assert it.call(address, f"/v1/orders/{later}")[0] == 404
        it.order(address)
    print("ok: the restored pods have the orders of the backup and no later one, and sell with the old key")


def main() -> None:
    args = arguments(__doc__).parse_args()
    isolate()
    # Pods have sessions of their own, and would outlive this process.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with Site(args.holdfast, args.base_port) as site:
        plane = ControlPlane(site)
        with closing(Kubelet(site, plane)) as kubelet:
            it = Installation(site, plane, kubelet)
            order = pods_spread_over_zones_and_sell_with_keys_and_tls(it)
            an_upgrade_refuses_no_connection(it)
            nothing_restarts_while_a_pod_is_down(it)
            a_replacement_starts_beside_the_bootstrap_marker(it, order)
            a_fourth_pod_comes_and_goes(it)
            a_backup_is_restored(it, order)


if __name__ == "__main__":
    main()
