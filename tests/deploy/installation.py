"""An installation of the chart on a control plane, and the shell in which its operator types."""

import http.client
import json
import re
import shutil
import signal
import socket
import ssl
import subprocess
import uuid
from argparse import Namespace
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

from control_plane import ControlPlane
from harness import TOP, Site, blocks, isolate, until
from kubelet import Kubelet

PAGE = "docs/operating/kubernetes.md"
# How long kube-proxy goes on using an endpoint that has been withdrawn.
PROXY_LAG_SECONDS = 5
STEP_SECONDS = 600


class Installation:
    def __init__(self, site: Site, plane: ControlPlane, kubelet: Kubelet) -> None:
        self.plane, self.kubelet, self.name, self.dir = plane, kubelet, kubelet.name, site.dir / "mine"
        shutil.copytree(TOP / "deploy/helm", self.dir / "deploy/helm")
        install, function, keys = blocks(PAGE, "Install")
        self.function, self.keys = function.replace("/holdfast", f"/{self.name}"), keys.replace("holdfast", self.name)
        self.values, self.install = install.splitlines(keepends=True)
        self.upgrade, self.rollback = blocks(PAGE, "Upgrade or change the configuration")

    def attempt(self, commands: str) -> subprocess.CompletedProcess[str]:
        shell = ["bash", "-eo", "pipefail", "-c", self.function + commands]
        return subprocess.run(shell, cwd=self.dir, capture_output=True, text=True, timeout=STEP_SECONDS, check=False)

    def type(self, *commands: str) -> str:
        done = self.attempt("".join(commands))
        assert done.returncode == 0, f"{commands}\n{done.stdout}{done.stderr}"
        return done.stdout

    def add_values(self, text: str) -> None:
        with (self.dir / "values.yaml").open("a") as file:
            file.write(text)

    def edit(self, old: str, new: str) -> None:
        text = (self.dir / "values.yaml").read_text()
        assert text.count(old) == 1, old
        (self.dir / "values.yaml").write_text(text.replace(old, new))

    def nodes(self) -> list[Any]:
        pods = self.plane.all("pods").items()
        return [pod for name, pod in pods if re.fullmatch(rf"{self.name}-\d", name) and "deletionTimestamp" not in pod["metadata"]]

    def uids(self) -> set[str]:
        return {pod["metadata"]["uid"] for pod in self.nodes()}

    def passes_doctor(self) -> None:
        """The times of a test's machine say nothing about the chart."""
        outcomes: list[subprocess.CompletedProcess[str]] = []

        def passes() -> bool:
            outcomes.append(self.attempt("hf doctor --skip sync,round-trips"))
            return not outcomes[-1].returncode

        try:
            until("doctor", passes)
        except TimeoutError:
            raise AssertionError(outcomes[-1]) from None

    def voters(self) -> set[int]:
        return {seat["id"] for seat in json.loads(self.type("hf member list --json"))["members"] if seat["votes"]}

    def serving(self, count: int) -> list[str]:
        """Waits until the shops' Service has that many endpoints, and returns them."""
        until(f"{count} endpoints", lambda: len(self.plane.endpoints(self.name)) == count)
        return [address for _, address in self.plane.endpoints(self.name)]

    def call(self, address: str, path: str, body: object = None, with_key: bool = True) -> tuple[int, Any]:
        """Calls the api listener as a shop does, on a new connection."""
        headers = {"Content-Type": "application/json", "Idempotency-Key": uuid.uuid4().hex} if body else {}
        if with_key:
            headers["Authorization"] = f"Bearer {(self.dir / 'shop-web.key').read_text().strip()}"
        trust = ssl.create_default_context(cafile=self.dir / "ca.crt")
        with closing(http.client.HTTPConnection(self.name, 7110)) as connection:
            connection.sock = trust.wrap_socket(socket.create_connection((address, 7110), 10), server_hostname=self.name)
            connection.request("POST" if body else "GET", path, json.dumps(body) if body else None, headers)
            answer = connection.getresponse()
            return answer.status, json.load(answer)

    def buy(self, address: str, with_key: bool = True) -> tuple[int, Any]:
        return self.call(address, "/v1/orders", {"buyer": "ann", "lines": [{"sku": "tee", "quantity": 1}], "confirm": True}, with_key)

    def order(self, address: str) -> str:
        """Buys until the node accepts an order, and returns its id."""
        answers: list[tuple[int, Any]] = []

        def is_accepted() -> bool:
            answers.append(self.buy(address))
            return answers[-1][0] == 201

        until("an order", is_accepted)
        return str(answers[-1][1]["id"])

    def has(self, address: str, order: str) -> None:
        until(f"the order at {address}", lambda: self.call(address, f"/v1/orders/{order}")[1].get("status") == "confirmed")


@contextmanager
def prepared(args: Namespace, name: str = "holdfast", released: Path | None = None) -> Iterator[Installation]:
    """A control plane without machines, in a network of its own. The names of the chart's objects will begin with `name`."""
    isolate()
    # Pods have sessions of their own, and would outlive this process.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with Site(args.holdfast, args.base_port) as site:
        plane = ControlPlane(site)
        with closing(Kubelet(site, plane, released, name)) as kubelet:
            yield Installation(site, plane, kubelet)
