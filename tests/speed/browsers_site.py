"""A shop that follows the manual, for browsers.py: a cluster of `holdfast init`, behind the unedited shop.conf of `holdfast deploy all`.

It needs a network of its own, because those files name fixed ports. The nodes share the first core, and nginx and the load the others.
"""

import json
import os
import signal
import ssl
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from harness import LISTENERS, NODES, PATIENCE_SECONDS, Cluster, http, run, until

FRONT = "http://127.0.0.1"
FIRST_PORT = 7110
CORES = sorted(os.sched_getaffinity(0))
NODE_CORES, OTHER_CORES = CORES[:1], CORES[1:] or CORES
# Beside a busy process, a thread with this niceness gets a tenth of the core.
SLOW_NICENESS = 10
# The limits are those of the manual.
MAIN = """daemon off; user root; worker_processes {workers}; worker_rlimit_nofile 20000; pid /run/nginx.pid;
events {{ worker_connections 16384; }}
http {{
    access_log off;
    client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path f; uwsgi_temp_path u; scgi_temp_path s;
    proxy_ssl_protocols {protocol};
    include {site};
}}
"""

Phase = dict[str, Any]


def host(node: int) -> str:
    """Never 127.0.0.1, to which all responses go."""
    return f"127.0.0.{10 + node}"


def on(cores: list[int]) -> list[str]:
    return ["taskset", "--cpu-list", ",".join(map(str, cores))]


def make_void() -> None:
    """Makes routing table 9 lose every packet without an error, and room for rules that come before the local addresses."""
    run("ip", "link", "add", "void", "arp", "off", "up", "type", "veth", "peer", "name", "void-end")
    run("ip", "link", "set", "void-end", "up")
    Path("/proc/sys/net/ipv4/conf/void/route_localnet").write_text("1")
    run("ip", "route", "add", "default", "dev", "void", "table", 9)
    run("ip", "rule", "add", "pref", 2, "lookup", "local")
    run("ip", "rule", "del", "pref", 0)


class Shop(Cluster):
    def __init__(self, program: Path, generator: Path) -> None:
        super().__init__(program, FIRST_PORT)
        self.generator = generator
        self.data = self.dir / "cluster"
        self.shop_key = ""

    def address(self, node: int, listener: str = "api") -> str:
        return f"{host(node)}:{FIRST_PORT + LISTENERS.index(listener)}"

    def environment(self) -> dict[str, str]:
        return super().environment() | {"HOLDFAST_CA": str(self.data / "ca.pem"), "HOLDFAST_SHOP_KEY": self.shop_key}

    def is_ready(self, node: int) -> bool:
        if self.processes[node].poll() is not None:
            raise RuntimeError(f"node {node} has ended")
        return http("GET", f"{self.url(node)}/readyz", tls=self.tls).status == 200

    def set_up(self, edit: Callable[[str], str]) -> None:
        """`edit` changes the configuration of each node."""
        run(self.program, "init", *map(host, NODES), cwd=self.dir)
        self.tls = ssl.create_default_context(cafile=self.data / "ca.pem")
        for node in NODES:
            config = self.data / f"node-{node}/cluster.toml"
            config.write_text(edit(config.read_text()))
            command = [*on(NODE_CORES), str(self.program), "serve", f"--node={node}", "--bootstrap", "--stop-on-stdin-close"]
            with (self.dir / f"node-{node}.log").open("a") as log:
                self.processes[node] = subprocess.Popen(command, cwd=config.parent, stdin=subprocess.PIPE, stdout=log, stderr=log)
        until("the nodes", lambda: all(map(self.is_ready, NODES)))
        self.operator_key = self.run("key", "root", "--secret-file", self.data / "node-1/access.secret")
        self.shop_key = self.run("key", "create", "shop-web", "--role", "shop")

    def start_nginx(self, protocol: str, workers: int) -> None:
        """`protocol` is that to the nodes: a version of TLS, which is nginx's default in some release, or `plain`."""
        self.run("deploy", "all", "--server-name", "stock.internal")
        folder = self.data / "deploy/nginx"
        (folder / "plain.conf").write_text((folder / "shop.conf").read_text().replace("proxy_pass https:", "proxy_pass http:"))
        site, version = ("plain.conf", "TLSv1.3") if protocol == "plain" else ("shop.conf", protocol)
        (folder / "nginx.conf").write_text(MAIN.format(workers=workers, protocol=version, site=site))
        run("mount", "-t", "tmpfs", "none", "/var/cache")
        self.callback(run, "umount", "--lazy", "/var/cache")
        cores = OTHER_CORES if workers <= len(OTHER_CORES) else CORES
        self.start("nginx", *on(cores), "nginx", "-e", "stderr", "-p", folder, "-c", "nginx.conf")
        until("nginx", lambda: http("GET", f"{FRONT}/v1/time").status == 200)

    def slow_down(self) -> None:
        """Makes the nodes so slow that a generator beside them can send five times their capacity."""
        self.start("busy", *on(NODE_CORES), sys.executable, "-c", "while True: pass")
        for process in self.processes.values():
            for thread in os.listdir(f"/proc/{process.pid}/task"):
                os.setpriority(os.PRIO_PROCESS, int(thread), SLOW_NICENESS)

    def silence(self, node: int) -> None:
        """The node's machine drops all packets from now on."""
        run("ip", "rule", "add", "pref", 1, "to", host(node), "lookup", 9)
        self.callback(run, "ip", "rule", "del", "pref", 1)
        self.processes[node].send_signal(signal.SIGSTOP)

    def term(self) -> float:
        return max(self.metric(node, "holdfast_raft_term") for node in NODES)

    def bench(self, *options: object, at_opening: Callable[[], None] | None = None) -> dict[str, Phase]:
        """The phases of `holdfast bench` by name. The generator fails if a retry has bought a second unit."""
        pids = ",".join(str(process.pid) for process in self.processes.values())
        command = [*on(OTHER_CORES), str(self.generator), "bench", *map(str, options), "--json", f"--pids={pids}"]
        with (self.dir / "bench.log").open("w") as log:
            process = self.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=log, env=os.environ | self.environment()))
        self.callback(process.kill)
        if at_opening:
            until("the opening", lambda: "the opening" in self.log("bench") or process.poll() is not None, lambda _: time.sleep(0.01))
            at_opening()
        output, _ = process.communicate(timeout=10 * PATIENCE_SECONDS)
        if process.returncode:
            raise RuntimeError(f"the generator failed: {self.log('bench')}")
        phases = {phase["what"]: phase for phase in json.loads(output)["phases"]}
        for phase in phases.values():
            print(f"       {described(phase)}", flush=True)
        return phases


def described(phase: Phase) -> str:
    waits = " ".join(f"{name} {phase['wait'][f'{name}_ms']:.0f}" for name in ("mean", "p50", "p99", "max")) if phase["wait"] else "-"
    names = "arrived", "unsent", "succeeded", "refused", "gave_up", "served", "problems"
    counts = ", ".join(f"{name} {phase[name]}" for name in names if phase[name])
    cores = ", ".join(f"{name} {phase[f'{name}_cores'] or 0:.2f}" for name in ("nodes", "generator"))
    return f"{phase['what']}, {phase['seconds']:.1f} s: {counts}; lost {phase['lost_connections']}; ms {waits}; cores: {cores}"
