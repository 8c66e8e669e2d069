#!/usr/bin/env python3
"""Types docs/operating/going-live.md and machines.md, but what `one_machine.py`, `second_year.py`, `disaster.py` and `offsite.py` do:
from the Debian package to nodes that systemd runs, on machines made of namespaces.

Callers without a key try all the while, and the traffic between the nodes is captured. Needs root, systemd, sshd, tcpdump, ip, dpkg-dev, and
what `balancers.py` needs.
"""

import json
import re
import ssl
import subprocess
import threading
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from http.client import HTTPException
from pathlib import Path

import balancers
from harness import HOST, NODES, PATIENCE_SECONDS, SKU, TOP, Checks, Cluster, Site, arguments, blocks, http, isolate, run, until
from machines import BRIDGE, PATH, Machine, Network, address
from receiver import receive

PAGE, MACHINES_PAGE = "docs/operating/going-live.md", "docs/operating/machines.md"
SURROUND = "Add a load balancer, monitoring and backups"
FOUNDERS, NEWCOMER = (1, 2, 3), 4
API, ADMIN, PEER = 7110, 7111, 7112
# The buyer of the page.
BUYER = "first-buyer"
NEED_A_KEY: list[tuple[int, str, str, object]] = [
    (API, "POST", "/v1/orders", {"buyer": "eve", "lines": [{"sku": "tee-m", "quantity": 1}]}),
    (API, "GET", f"/v1/orders?buyer={BUYER}", None),
    (ADMIN, "GET", "/v1/cluster", None),
    (ADMIN, "GET", "/metrics", None),
    (ADMIN, "POST", "/v1/skus", {"sku": "eves", "stock": 1}),
    (ADMIN, "POST", "/v1/access/keys", {"name": "eve", "role": "operator"}),
    (ADMIN, "PATCH", "/v1/access", {"mode": "open"}),
    (ADMIN, "POST", "/v1/backup", None),
]
# Copies to the folder in which `Machine.types` works.
SCP = r"""scp() {
  local word host path words=()
  for word; do
    host=${word%%:*} path=${word#*:}
    [[ $path = /* ]] || path=/srv/operator/$path
    [[ $word != root@* ]] || word=$MACHINES/machine-${host##*.}/root$path
    words+=("$word")
  done
  cp -L "${words[@]}"
}"""


def trusting_all() -> ssl.SSLContext:
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return context


class Stranger(threading.Thread):
    """Makes calls that need a key without one, at one node, by TLS and plainly. Counts the statuses, and 0 for no answer."""

    def __init__(self, node: int) -> None:
        super().__init__(daemon=True)
        self.node, self.done = node, threading.Event()
        self.seen: Counter[tuple[str, int]] = Counter()
        self.start()

    def run(self) -> None:
        tls = trusting_all()
        while not self.done.is_set():
            for port, method, path, body in NEED_A_KEY:
                for scheme in ("https", "http"):
                    try:
                        status = http(method, f"{scheme}://{address(self.node)}:{port}{path}", body, tls=tls).status
                    except (OSError, HTTPException):
                        status = 0
                    self.seen[scheme, status] += 1
                # Without a pause while the node starts, which is when a gap would be.
                self.done.wait(0.25 if self.seen["https", 401] else 0.005)


class Operator:
    """Types into a shell that has the installed program, and `operator.sh` once the page has read it."""

    def __init__(self, site: Site, network: Network) -> None:
        self.dir, self.opening = site.dir, SCP
        self.env = {"PATH": f"{site.dir}/bin:{network.installed}/usr/bin:{PATH}", "MACHINES": str(network.memory)}

    def types(self, commands: str) -> str:
        said = run("bash", "-ec", f"{self.opening}\n{commands}", cwd=self.dir, env=self.env, seconds=2 * PATIENCE_SECONDS)
        self.opening += "".join(f"\n{line}" for line in commands.splitlines() if line.startswith(". "))
        return said

    def forgets(self) -> None:
        """Opens a new shell."""
        self.opening = SCP

    def awaits(self, commands: str) -> str:
        """Repeats commands until they succeed. The last failure says what is wrong."""
        said: list[str] = []

        def succeeds() -> bool:
            try:
                said.append(self.types(commands))
            except RuntimeError:
                return False
            return True

        try:
            until(commands, succeeds)
        except TimeoutError:
            return self.types(commands)
        return said[0]

    def is_ready(self, node: int) -> bool:
        """By a client that is not Holdfast's, with the strictest rules for certificates."""
        tls = ssl.create_default_context(cafile=self.dir / "cluster/ca.pem")
        tls.verify_flags |= ssl.VERIFY_X509_STRICT
        return http("GET", f"https://{address(node)}:{ADMIN}/readyz", tls=tls).status == 200


def on_any_machine(text: str) -> str:
    """Without the one figure that depends on the free memory."""
    return re.sub(r"(?<=can keep about )\d+\.\d(?= million)", "N", text)


def is_printed(output: str) -> bool:
    return on_any_machine(f"```text\n{output}\n```") in on_any_machine((TOP / PAGE).read_text())


@contextmanager
def capture(site: Site, name: str, interface: str, host: str, *ports: int) -> Iterator[Path]:
    """All packets of these ports on the interface that leads to `host`. They are in the file when the block has ended."""
    file, wanted = site.dir / f"{name}.pcap", " or ".join(f"port {port}" for port in ports)
    tcpdump = site.start(name, "tcpdump", "-i", interface, "-Z", "root", "--immediate-mode", "-B", 65536, "-U", "-w", file, wanted)
    until("tcpdump", lambda: "listening on" in site.log(name))
    yield file
    # A packet of its own marks the end: when that is in the file, all earlier ones are.
    subprocess.run(["bash", "-c", f"echo end-of-capture >/dev/udp/{host}/{ports[0]}"], check=True)
    until("the last packet", lambda: b"end-of-capture" in file.read_bytes())
    tcpdump.terminate()
    tcpdump.wait()
    assert "\n0 packets dropped by kernel" in site.log(name), site.log(name)


def for_node(commands: str, node: int) -> str:
    """The manual's commands for node 1, for another node. Its address ends in its number."""
    return re.sub(r"(node-|holdfast@|10\.0\.0\.1?)1\b", rf"\g<1>{node}", commands)


def start_selling(checks: Checks, operator: Operator) -> None:
    (commands,) = blocks(MACHINES_PAGE, "Start on three machines")
    checks.that("held" in operator.types(commands), f"{len(commands.splitlines())} commands lead from three machines to a first order")
    operator.types(*blocks(PAGE, "Make keys"))


def start_without_ssh(operator: Operator, machines: dict[int, Machine]) -> None:
    write, start = blocks(MACHINES_PAGE, "Without SSH")
    init, copy = write.splitlines()
    operator.types(init)
    for node in FOUNDERS:
        operator.types(for_node(copy, node))
        machines[node].types(for_node(start, node))
    until("the founders", lambda: all(map(operator.is_ready, FOUNDERS)))
    operator.types(*blocks(PAGE, "Make keys"))


def finds_nothing(operator: Operator) -> bool:
    """The page's output also has the backups and the webhook sender, which start later."""
    lines = operator.awaits(*blocks(PAGE, "Ask the doctor")).splitlines()
    return [line.split(":")[0] for line in lines] == ["expected orders", "not set up", "skipped", "ok"]


def go_live(checks: Checks, operator: Operator) -> None:
    start_selling(checks, operator)
    checks.that(finds_nothing(operator), "doctor finds nothing")
    checks.that("peers:       encrypted\n" in operator.types("holdfast status"), "status says that the peers are encrypted")


def a_node_joins(checks: Checks, operator: Operator) -> None:
    operator.types(*blocks(MACHINES_PAGE, "Add a node"))
    order = json.loads(operator.types(f"holdfast buy tee-m --buyer {BUYER} --json --api https://{address(NEWCOMER)}:{API}"))
    checks.that(order["status"] == "held", "a node joins, and sells")


def process_of(machine: Machine, node: int) -> str:
    return machine.types(f"systemctl show --value --property=MainPID holdfast@{node}")


def a_certificate_is_renewed(checks: Checks, operator: Operator, machine: Machine) -> None:
    def served() -> str:
        return ssl.get_server_certificate((address(1), API))

    first, process = served(), process_of(machine, 1)
    # Against that life the certificates are as short as after half a year.
    operator.types(blocks(MACHINES_PAGE, "Renew a certificate")[0].strip() + " --days 730")
    until("the new certificate", lambda: served() == (operator.dir / "cluster/node-1/cert.pem").read_text() != first)
    checks.that(operator.is_ready(1) and process_of(machine, 1) == process, "a renewed certificate is served without a restart")


def a_later_start_founds_nothing(checks: Checks, operator: Operator, machine: Machine) -> None:
    machine.types("systemctl restart holdfast@2")
    until("node 2", lambda: operator.is_ready(2))
    words = machine.types(f"cat /proc/{process_of(machine, 2)}/cmdline").split("\0")
    checks.that("serve" in words and "--bootstrap" not in words, "a restart has no --bootstrap")
    readable = machine.types("find /etc/holdfast /var/lib/holdfast -type f -perm /o=rw")
    checks.that(not readable, f"other users can read no file of a node {readable}")


def a_failed_start_fails_its_command(checks: Checks, operator: Operator, machine: Machine) -> None:
    file = "/etc/holdfast/cluster.toml"
    machine.types(f"echo 'typo = 1' >>{file}")
    for command in (f"holdfast config check {file}", "systemctl restart holdfast@2"):
        checks.that(machine.types(f"{command} 2>/dev/null || echo failed") == "failed", f"with a typo, `{command}` fails")
    machine.types(f"sed -i /^typo/d {file}\nholdfast config check {file}\nsystemctl restart holdfast@2")
    until("node 2", lambda: operator.is_ready(2))


def sender_by_hand(url: str) -> str:
    """The page's commands, for a cluster that may have paid orders."""
    (commands,) = blocks(MACHINES_PAGE, "Start a sender by hand")
    with_option = "echo OPTIONS=--from=0 >> /etc/holdfast/webhook-shop.env\nsystemctl"
    return commands.replace("https://shop.example/hooks", url).replace("systemctl", with_option)


def surround(checks: Checks, operator: Operator, network: Network) -> None:
    pair, pager = {number: Machine(network, number) for number in balancers.MACHINES}, balancers.Pager(network.site)
    write, prepare, install = blocks(MACHINES_PAGE, SURROUND)
    checks.that(f"https://{balancers.NAME}:{balancers.PORT}" in operator.types(write), "deploy all names the address for shops")
    balancers.TLS.load_verify_locations(operator.dir / "cluster/ca.pem")
    for number, machine in pair.items():
        machine.types(pager.fit(prepare, number))
        machine.types(install)
        until("Prometheus", partial(machine.types, "ss --no-header --listening --tcp --numeric 'sport = :9090'"))
        checks.that(not machine.types("ss --no-header --listening --tcp 'sport = :9090 and not src 127.0.0.1'"), "Prometheus is on loopback")
    pair[min(pair)].types(sender_by_hand(receive(network.site, lambda *_: None, balancers.OWN)))
    until("doctor to print what the page shows", lambda: is_printed(operator.awaits(*blocks(PAGE, "Ask the doctor"))))
    key = (operator.dir / "cluster/shop-web.key").read_text().strip()
    operator.types("holdfast sku create crowd --stock 100000")
    balancers.a_crowd_is_carried(checks, key)
    operator.types("holdfast member drain 2")
    checks.that(balancers.failed_orders(key) == 0, "no order fails while a node is drained")
    operator.types("holdfast member resume 2")
    balancers.buyers_get_their_front(checks, pair[min(pair)], min(pair))
    balancers.somebody_is_paged(checks, pager, pair)
    balancers.one_may_fail(checks, key, pair)


def capture_without_a_secret(site: Site) -> Path:
    """The control: a capture shows the name if the peers do not encrypt. Such nodes start only on loopback."""
    with Cluster(site.program, site.base_port) as cluster:
        (cluster.dir / "cluster.toml").write_text("".join(cluster.entry(node, HOST) for node in NODES))
        cluster.open()
        with capture(site, "control", "lo", HOST, *(cluster.port(node, "peer") for node in NODES)) as file:
            cluster.run("buy", SKU, "--buyer", BUYER)
    return file


def main() -> None:
    args, checks = arguments(__doc__).parse_args(), Checks()
    isolate()
    with Site(args.holdfast, args.base_port) as site:
        network = Network(site)
        machines = {node: Machine(network, node) for node in (*FOUNDERS, NEWCOMER)}
        operator, strangers = Operator(site, network), [Stranger(node) for node in machines]
        until("the strangers", lambda: all(stranger.seen["https", 0] for stranger in strangers))
        with capture(site, "encrypted", BRIDGE, address(1), PEER) as encrypted:
            go_live(checks, operator)
            a_node_joins(checks, operator)
            a_certificate_is_renewed(checks, operator, machines[1])
            a_later_start_founds_nothing(checks, operator, machines[2])
            a_failed_start_fails_its_command(checks, operator, machines[2])
            checks.that(finds_nothing(operator), "doctor still finds nothing")
        until("a refusal by each node", lambda: all(stranger.seen["https", 401] for stranger in strangers))
        for stranger in strangers:
            stranger.done.set()
            stranger.join()
            seen = +stranger.seen
            is_refused = seen.keys() <= {("https", 0), ("https", 401), ("https", 503), ("http", 0), ("http", 400)}
            checks.that(is_refused, f"no call to node {stranger.node} succeeds without a key: {dict(sorted(seen.items()))}")
        surround(checks, operator, network)
        for file, is_plain in ((encrypted, False), (capture_without_a_secret(site), True)):
            packets = file.read_bytes()
            names = packets.count(BUYER.encode())
            checks.that(bool(names) == is_plain, f"{file.name} has {len(packets):,} bytes of peer traffic, and the buyer's name {names} times")
    checks.end()


if __name__ == "__main__":
    main()
