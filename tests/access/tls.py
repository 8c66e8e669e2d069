"""Follows docs/operating/tls.md: switches TLS on node by node, calls with every kind of client, and renews the certificate under load."""

import re
import socket
import ssl
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

import nginx
from harness import HOST, NODES, SKU, TOP, Checks, Cluster, arguments, blocks, running, until

PAGE = "docs/operating/tls.md"
CA = "--ca=ca.pem"
EXPIRY = "holdfast_tls_expiry_timestamp_seconds"


def printed(language: str) -> list[str]:
    """The manual's blocks in this language."""
    return re.findall(f"```{language}\n(.*?)```", (TOP / PAGE).read_text(), re.DOTALL)


def shell(cluster: Cluster, script: str) -> str:
    command = ["bash", "-ec", f'holdfast() {{ "$0" "$@"; }}\n{script}', str(cluster.program)]
    return subprocess.run(command, cwd=cluster.dir, check=True, capture_output=True, text=True).stdout


def curl(cluster: Cluster, scheme: str, port: int, options: str = "") -> str:
    return shell(cluster, f"curl -s -m 30 --noproxy '*' --cacert ca.pem {options} {scheme}://{HOST}:{port}/v1/time")


def switch_on(cluster: Cluster, checks: Checks) -> None:
    shell(cluster, *blocks(PAGE, "From your own authority"))
    cluster.tls = ssl.create_default_context(cafile=cluster.dir / "ca.pem")
    for only, plain in (("false", "now_ms"), ("true", "takes only TLS")):
        cluster.configure(f"{printed('toml')[0]}only = {only}")
        for node in NODES:
            cluster.serve(node)
        for port in (cluster.port(1), cluster.port(1, "admin")):
            takes_tls = all("now_ms" in curl(cluster, "https", port, version) for version in ("--tls-max 1.2", "--tlsv1.3"))
            checks.that(takes_tls and plain in curl(cluster, "http", port), f"only = {only}, port {port}: TLS 1.2, 1.3 and plain HTTP")


def call(cluster: Cluster, checks: Checks) -> None:
    for command, says in {
        f"buy {SKU}:1 --buyer ann": "held",
        "order list --buyer ann": "held",
        "member list": HOST,
        "access status": "open",
        f"verify --from {cluster.urls('admin')}": SKU,
        "bench rate --plateau 100 --at 100 --connections 6 --seconds 1 --check": ": 0 violations",
    }.items():
        checks.that(says in cluster.run(*command.split(), CA), f"holdfast {command}")
    job = f"HOLDFAST_ADMIN={cluster.urls('admin')} HOLDFAST_CA=ca.pem python3 '{TOP}/examples/warehouse/sync.py' {SKU} warehouse.db"
    checks.that("for sale" in shell(cluster, job), "the warehouse's job trusts HOLDFAST_CA")
    settings = printed("nginx")[0].replace("/etc/nginx/", "")
    with nginx.in_front_of(cluster, cluster.run("deploy", "nginx", CA), settings) as port:
        checks.that("now_ms" in curl(cluster, "http", port), "nginx calls the nodes by https")


def renew(cluster: Cluster, checks: Checks) -> None:
    over = threading.Event()

    def buy(node: int) -> list[int]:
        """Each order makes a new handshake, and a failed one ends the script."""
        return [cluster.buy(node).status for _ in iter(over.is_set, True)]

    def all_show(metric: str, value: float) -> None:
        until(f"{metric} {value}", lambda: all(cluster.metric(node, metric) == value for node in NODES))

    with ThreadPoolExecutor(len(NODES)) as pool:
        buyers = pool.map(buy, NODES)
        try:
            (cluster.dir / "key.pem").write_text("half a key")
            all_show("holdfast_tls_files_unusable", 1)
            shell(cluster, "holdfast enroll --renew 1 --days 366 && cp cluster/node-1/*.pem .")
            all_show(EXPIRY, ssl.cert_time_to_seconds(shell(cluster, "openssl x509 -in cert.pem -noout -enddate").strip().split("=")[1]))
            all_show("holdfast_tls_files_unusable", 0)
        finally:
            over.set()
        statuses = [status for buyer in buyers for status in buyer]
    checks.that(set(statuses) == {201}, f"{len(statuses)} orders while the key broke and the pair was renewed: {set(statuses)}")
    presented = {ssl.get_server_certificate((HOST, cluster.port(node, kind))) for node in NODES for kind in ("api", "admin")}
    checks.that(presented == {(cluster.dir / "cert.pem").read_text()}, "all listeners present the new certificate")


def fill(cluster: Cluster, checks: Checks) -> None:
    with ExitStack() as stack:
        for _ in range(300):
            stack.enter_context(socket.create_connection((HOST, cluster.port(1, "admin"))))
        until("the warning", lambda: "a listener is full" in cluster.log("node-1"))
    until("a free connection", lambda: cluster.is_ready(1))
    said = [line for line in cluster.log("node-1").splitlines() if "a listener is full" in line]
    checks.that(len(said) == 1 and cluster.address(1, "admin") in said[0], f"a full admin listener says so once: {said}")


def main() -> None:
    args, checks = arguments(__doc__).parse_args(), Checks()
    with running(args.holdfast, args.base_port) as cluster:
        for step in (switch_on, call, renew, fill):
            step(cluster, checks)
    checks.end()


if __name__ == "__main__":
    main()
