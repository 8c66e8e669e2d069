"""A cluster of `holdfast init`, and an HAProxy with the files that `holdfast deploy all` writes for it."""

import os
import re
import shutil
import socket
import ssl
import subprocess
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path

from harness import HOST, NODES, Cluster, http, run, until


class SecureCluster(Cluster):
    """It asks for keys and TLS."""

    def __init__(self, program: Path, base_port: int) -> None:
        super().__init__(program, base_port)
        self.data = self.dir / "cluster"
        self.shop_key = ""

    def environment(self) -> dict[str, str]:
        return super().environment() | {"HOLDFAST_CA": str(self.data / "ca.pem"), "HOLDFAST_SHOP_KEY": self.shop_key}

    def is_ready(self, node: int) -> bool:
        if self.processes[node].poll() is not None:
            raise RuntimeError(f"node {node} has ended")
        return http("GET", f"{self.url(node)}/readyz", tls=self.tls).status == 200

    def set_up(self, edit: Callable[[str], str] = str, prefix: Sequence[str] = ()) -> None:
        """`edit` changes the configuration of each node, and `prefix` comes before its command."""
        run(self.program, "init", *map(self.address, NODES), cwd=self.dir)
        self.tls = ssl.create_default_context(cafile=self.data / "ca.pem")
        for node in NODES:
            config = self.data / f"node-{node}/cluster.toml"
            config.write_text(edit(config.read_text()))
            command = [*prefix, str(self.program), "serve", f"--node={node}", "--bootstrap", "--stop-on-stdin-close"]
            with (self.dir / f"node-{node}.log").open("a") as log:
                self.processes[node] = subprocess.Popen(command, cwd=config.parent, stdin=subprocess.PIPE, stdout=log, stderr=log)
        until("the nodes", lambda: all(map(self.is_ready, NODES)))
        self.operator_key = self.run("key", "root", "--secret-file", self.data / "node-1/access.secret")
        self.shop_key = self.run("key", "create", "shop-web", "--role", "shop")


@contextmanager
def running(command: list[str], env: dict[str, str], log_file: Path, port: int) -> Iterator[subprocess.Popen[bytes]]:
    with log_file.open("a") as log, subprocess.Popen(command, env=env, stdout=log, stderr=log) as process:

        def listens() -> bool:
            if process.poll() is not None:
                raise RuntimeError(f"{log_file.stem} has ended")
            socket.create_connection((HOST, port)).close()
            return True

        try:
            until(log_file.stem, listens)
            yield process
        finally:
            process.kill()


@contextmanager
def in_front_of(
    cluster: SecureCluster, edit: Callable[[str], str] = str, prefix: Sequence[str] = (), site: str = "", certificate: Path | None = None
) -> Iterator[subprocess.Popen[bytes]]:
    """Runs both processes, and yields that for buyers.

    Buyers call the cluster's base port, and shops the next one. Without a `certificate`, buyers get that for shops.
    """
    cluster.run("deploy", "all", "--server-name", HOST)
    file = cluster.data / "deploy/haproxy/haproxy.cfg"
    # Only root could change its user.
    file.write_text(edit(re.sub(r"    (user|group) haproxy\n", "", file.read_text())))
    public, shops = (f"{HOST}:{cluster.base_port + offset}" for offset in (0, 1))
    settings = {"HOLDFAST_PUBLIC": public, "HOLDFAST_SHOPS": shops, "HOLDFAST_CERTIFICATE": str(file.with_name("holdfast-shops.pem"))}
    if certificate:
        settings["HOLDFAST_CERTIFICATE"] = str(certificate)
    env = os.environ | settings | ({"HOLDFAST_SITE": site} if site else {})
    # -dW refuses a configuration with warnings.
    command = [*prefix, shutil.which("haproxy") or "/usr/sbin/haproxy", "-db", "-dW", "-f", str(file)]
    unit = dict(re.findall(r"(?m)^Environment=(\w+)=(.*)$", file.with_name("haproxy-buyers.service").read_text()))
    with (
        running(command, env, cluster.dir / "haproxy.log", cluster.base_port + 1),
        running(command, env | unit, cluster.dir / "haproxy-buyers.log", cluster.base_port) as for_buyers,
    ):
        yield for_buyers
