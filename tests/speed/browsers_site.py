"""A shop that follows the manual, for browsers.py: a cluster of `holdfast init`, behind the unedited files of `holdfast deploy all`.

It needs a network of its own, because those files name fixed ports. The nodes share the first core, and the front and the load the others.
"""

import json
import os
import signal
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import haproxy
from harness import HOST, LISTENERS, NODES, PATIENCE_SECONDS, http, run, until

FIRST_PORT = 7110
CORES = sorted(os.sched_getaffinity(0))
NODE_CORES, OTHER_CORES = CORES[:1], CORES[1:] or CORES
# Beside a busy process, a thread with this niceness gets a tenth of the core.
SLOW_NICENESS = 10
# The limits are those of the manual.
NGINX = """daemon off; master_process off; worker_rlimit_nofile 20000; pid /run/nginx.pid;
events { worker_connections 16384; }
http {
    access_log off;
    client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path f; uwsgi_temp_path u; scgi_temp_path s;
    proxy_ssl_protocols TLSv1.3;
    include shop.conf;
}
"""
BARE = """upstream nodes { least_conn; SERVERS keepalive 4096; }
server {
    listen 80 backlog=4096;
    location / { proxy_pass http://nodes; proxy_http_version 1.1; proxy_set_header Connection ""; proxy_set_header Host $http_host; }
}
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


class Shop(haproxy.SecureCluster):
    def __init__(self, program: Path, generator: Path) -> None:
        super().__init__(program, FIRST_PORT)
        self.generator = generator
        # Where browsers call, where the shop confirms if not at the nodes, and the process of the buyers' front.
        self.front, self.shops_front, self.front_pid = "", "", 0

    def address(self, node: int, listener: str = "api") -> str:
        return f"{host(node)}:{FIRST_PORT + LISTENERS.index(listener)}"

    def start_haproxy(self, edit: Callable[[str], str] = str, scheme: str = "https") -> None:
        self.front_pid = self.enter_context(haproxy.in_front_of(self, edit, on(OTHER_CORES), certificate=self.site_certificate())).pid
        self.front = f"{scheme}://{HOST}:{FIRST_PORT}"

    def site_certificate(self) -> Path:
        """With P-256, because the browsers' handshakes with P-384 would fill the core that they share with the front."""
        key, certificate, both = (self.dir / f"site.{ending}" for ending in ("key", "crt", "pem"))
        authority = "-CA", self.data / "ca.pem", "-CAkey", self.data / "ca.key"
        names = "-subj", "/CN=site", "-addext", "basicConstraints=CA:FALSE", "-addext", f"subjectAltName=IP:{HOST}"
        new_key = "-nodes", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-keyout", key
        run("openssl", "req", "-x509", "-days", 2, *new_key, *authority, *names, "-out", certificate)
        both.write_text(certificate.read_text() + key.read_text())
        return both

    def confirm_through_haproxy(self) -> None:
        """The handshakes of the shop's new clients then take time on the front's core, which would distort a comparison of fronts."""
        self.shops_front = f"https://{HOST}:{FIRST_PORT + 1}"

    def start_own_front(self) -> None:
        """That of the program. Release 0.8.0 writes files for nginx."""
        self.run("deploy", "all", "--server-name", HOST)
        folder = self.data / "deploy/nginx"
        if not folder.exists():
            return self.start_haproxy()
        run("mount", "-t", "tmpfs", "none", "/var/cache")
        self.callback(run, "umount", "--lazy", "/var/cache")
        return self.start_nginx(folder)

    def start_bare_nginx(self) -> None:
        """The control: it filters, caches and encrypts nothing."""
        (self.dir / "shop.conf").write_text(BARE.replace("SERVERS", "".join(f"server {self.address(node)}; " for node in NODES)))
        self.start_nginx(self.dir)

    def start_nginx(self, folder: Path) -> None:
        (folder / "nginx.conf").write_text(NGINX)
        self.front_pid = self.start("nginx", *on(OTHER_CORES), "nginx", "-e", "stderr", "-p", folder, "-c", "nginx.conf").pid
        self.front = f"http://{HOST}"
        until("nginx", lambda: http("GET", f"{self.front}/v1/time").status == 200)

    def drain(self, node: int) -> None:
        self.run("member", "drain", node)

    def slow_down(self, niceness: int = SLOW_NICENESS) -> None:
        """Makes the nodes so slow that a generator beside them can send five times their capacity."""
        self.start("busy", *on(NODE_CORES), sys.executable, "-c", "while True: pass")
        for process in self.processes.values():
            for thread in os.listdir(f"/proc/{process.pid}/task"):
                os.setpriority(os.PRIO_PROCESS, int(thread), niceness)

    def silence(self, node: int) -> None:
        """The node's machine drops all packets from now on."""
        run("ip", "rule", "add", "pref", 1, "to", host(node), "lookup", 9)
        self.callback(run, "ip", "rule", "del", "pref", 1)
        self.processes[node].send_signal(signal.SIGSTOP)

    def term(self) -> float:
        return max(self.metric(node, "holdfast_raft_term") for node in NODES)

    def bench(self, *options: object, at_opening: Callable[[], None] | None = None) -> dict[str, Phase]:
        """The phases of `holdfast bench` by name. The generator fails if a retry has bought a second unit.

        Behind a front, `nodes_cores` is the processor time of that front.
        """
        pids = self.front_pid or ",".join(str(process.pid) for process in self.processes.values())
        options += (f"--front={self.front}",) * bool(self.front) + (f"--api={self.shops_front}",) * bool(self.shops_front)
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
    cores = ", ".join(f"{name} {phase[key] or 0:.2f}" for name, key in (("server", "nodes_cores"), ("generator", "generator_cores")))
    return f"{phase['what']}, {phase['seconds']:.1f} s: {counts}; lost {phase['lost_connections']}; ms {waits}; cores: {cores}"
