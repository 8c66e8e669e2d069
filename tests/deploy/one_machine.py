#!/usr/bin/env python3
"""Types the start of docs/operating/going-live.md on one machine under systemd, and grows it to three while it sells.

Needs what `going_live.py` needs for its machines, and sudo.
"""

import json
import re
import secrets
import shutil
import ssl
import threading
import time
from collections import Counter
from http.client import HTTPException
from pathlib import Path

from going_live import ADMIN, API, MACHINES_PAGE, PAGE, Stranger, is_printed, on_any_machine, process_of
from harness import SKU, TOP, Checks, Site, arguments, blocks, http, isolate, order_of, until
from machines import Machine, Network, address

BUYERS, ORDERS_AROUND = 8, 500
# What the package has done to the files that all machines share.
FRESH = "dpkg --purge holdfast && userdel holdfast"
JOURNAL = """rm /units/service.d/log.conf
printf '[Journal]\\nStorage=volatile\\nAudit=no\\nReadKMsg=no\\n' >/etc/systemd/journald.conf
setsid -f /lib/systemd/systemd-journald </dev/null >/dev/null 2>&1
until [ -S /run/systemd/journal/stdout ]; do sleep 0.1; done"""
# As on Ubuntu's servers after each run of apt: restarts without a question.
NEEDRESTART = "DEBIAN_FRONTEND=noninteractive needrestart -l -r a </dev/null"
NEW_DISK = "mkdir -p {0} && mount -t tmpfs -o mode=755 none {0} && mkdir -m 700 {0}/lost+found"


class Crowd:
    """Orders at one node without a pause, and never repeats a request. Counts the statuses, and 0 for no answer."""

    def __init__(self, node: int, key: str, tls: ssl.SSLContext) -> None:
        self.url, self.key, self.tls = f"https://{address(node)}:{API}/v1/orders", key, tls
        self.statuses: list[int] = []
        self.done = threading.Event()
        self.threads = [threading.Thread(target=self.buy, daemon=True) for _ in range(BUYERS)]
        for thread in self.threads:
            thread.start()

    def buy(self) -> None:
        while not self.done.is_set():
            try:
                self.statuses.append(http("POST", self.url, order_of(secrets.token_hex(8)), self.key, tls=self.tls).status)
            except (OSError, HTTPException):
                self.statuses.append(0)

    def await_more(self) -> None:
        wanted = len(self.statuses) + ORDERS_AROUND
        until("more orders", lambda: len(self.statuses) >= wanted)

    def end(self) -> Counter[int]:
        self.done.set()
        for thread in self.threads:
            thread.join()
        return Counter(self.statuses)


def refusal(machine: Machine, command: str) -> str:
    """What a command says, which must fail."""
    return machine.types(f"if {command} 2>&1; then exit 1; fi")


def start(checks: Checks, network: Network, first: Machine) -> None:
    first.types(f"{FRESH}\n{JOURNAL}")
    shutil.copy(network.package, first.home)
    stranger = Stranger(1)
    commands = blocks(PAGE, "Start on one machine")[0].splitlines()
    _, setup, _, order = map(first.types, commands)
    checks.that(len(commands) <= 4 and "held" in order, f"{len(commands)} commands lead from the package to a first order")
    checks.that(is_printed(setup), "setup prints what the page shows")
    risks, _, rest = first.types("cluster/holdfast doctor").rpartition("\n\n")
    checks.that(is_printed(risks) and " backup," in rest, "doctor passes, and names the page's risks")
    until("a refusal", lambda: stranger.seen["https", 401])
    stranger.done.set()
    stranger.join()
    checks.that(all(status in (0, 400, 401, 503) for _, status in stranger.seen), f"no call succeeds without a key: {dict(stranger.seen)}")
    process = process_of(first, 1)
    is_same = on_any_machine(first.types(commands[1])) == on_any_machine(setup).rpartition("\n\nNext")[0]
    checks.that(is_same and process_of(first, 1) == process, "a repetition leaves the node running")
    checks.that(not first.types("git init -q . && git add -A cluster 2>/dev/null; git ls-files"), "git takes nothing of the folder")


def no_call_moves_the_clock(checks: Checks, first: Machine) -> None:
    key, tls = first.types("holdfast key root --secret-file cluster/access.secret"), ssl.create_default_context(cafile=first.home / "cluster/ca.pem")
    statuses = [http("POST", f"https://{address(1)}:{port}/clock/advance", {"ms": 86_400_000}, key, tls=tls).status for port in (API, ADMIN)]
    ahead = http("GET", f"https://{address(1)}:{API}/v1/time", tls=tls).body["now_ms"] / 1000 - time.time()
    checks.that(statuses == [404, 404] and abs(ahead) < 60, f"the test clock of `dev` does not exist here: {statuses}")


def refusals_change_nothing(checks: Checks, first: Machine, second: Machine) -> None:
    def state() -> str:
        return first.types("find cluster /etc/holdfast -type f | sort | xargs sha256sum; ls") + second.types("ls -A /etc/holdfast")

    before = state()
    for command, why in (
        ("holdfast setup --join 10.0.0.2 10.0.0.7", "ssh root@10.0.0.7"),
        ("holdfast setup 10.0.0.2 10.0.0.1 --dir other", "another node"),
        ("holdfast setup 10.0.0.2", "--join"),
        ("holdfast setup --join --replace 7 10.0.0.2", "has no node 7"),
    ):
        said = refusal(first, command)
        checks.that(why in said and state() == before, f"`{command}` changes nothing: {said.splitlines()[-1]}")


def grow(checks: Checks, first: Machine, second: Machine) -> None:
    first.types(*blocks(PAGE, "Make keys"))
    first.types(f"cluster/holdfast sku create {SKU} --stock 10000000 --per-buyer-limit 1")
    key, tls = (first.home / "cluster/shop-web.key").read_text().strip(), ssl.create_default_context(cafile=first.home / "cluster/ca.pem")
    second.types(NEW_DISK.format("/var/lib/holdfast/node-2"))
    crowd = Crowd(1, key, tls)
    crowd.await_more()
    first.types(*blocks(PAGE, "Grow to three"))
    crowd.await_more()
    seen = crowd.end()
    checks.that(list(seen) == [201], f"no order fails while it grows, one node on a new disk: {dict(seen)}")
    said = first.types("cluster/holdfast doctor --orders 10000")
    checks.that("RISK" not in said and " voters," in said, "doctor passes, without a risk")
    first.types("systemctl stop holdfast@1")
    first.types(f"cluster/holdfast buy {SKU} --buyer last")
    held = json.loads(first.types(f"cluster/holdfast sku audit {SKU} --json"))["held"]
    checks.that(held == seen[201] + 1, f"without the first machine the others sell, and have all {held} orders")
    first.types("systemctl start holdfast@1")


def replace(checks: Checks, first: Machine, second: Machine) -> None:
    second.types("systemctl stop holdfast@2 && find /var/lib/holdfast/node-2 -mindepth 1 -delete")
    checks.that("its data is missing" in refusal(first, "holdfast setup --join 10.0.0.2"), "a node on a lost disk does not begin anew")
    (command,) = blocks(MACHINES_PAGE, "Replace a lost disk")
    checks.that("a disk of its own" in refusal(first, command.strip()), "its replacement does not land on the system's disk")
    second.types(f"umount /var/lib/holdfast/node-2 && {NEW_DISK.format('/var/lib/holdfast')}")
    second.types("useradd --password '*' admin && echo 'admin ALL=NOPASSWD: ALL' >/etc/sudoers.d/admin")
    for _ in range(2):
        first.types(f"{command.strip()} --user admin")
    voters = [seat["id"] for seat in json.loads(first.types("cluster/holdfast member list --json"))["members"] if seat["votes"]]
    checks.that(voters == [1, 3, 4], f"through sudo, and repeated, a replacement leaves the voters {voters}")


def senders(first: Machine) -> int:
    return len(re.findall(r"^webhook", first.types("cluster/holdfast monitor list"), re.MULTILINE))


def a_sender_starts(checks: Checks, first: Machine) -> None:
    (command,) = blocks(PAGE, "Send webhooks")
    said = first.types(command.replace("https://shop.example", "http://127.0.0.1"))
    first.types("cmp cluster/webhook.secret /etc/holdfast/webhook-shop.secret")
    checks.that(senders(first) == 1 and "cluster/webhook.secret" in said, "one command starts the webhook sender, and names its secret")


def two_senders_run(checks: Checks, first: Machine, second: Machine) -> None:
    checks.that(senders(first) == 2, "the grown cluster has a second sender, also after the replacement of its node")
    for machine in (first, second):
        checks.that(machine.types("pgrep -cf '^[^ ]*holdfast webhook .*--refunds'") == "1", "a webhook sender runs beside a node, with refunds")
        machine.types("systemctl disable --now holdfast-webhook@shop")


def the_monthly_job_renews(checks: Checks, first: Machine, second: Machine) -> None:
    certificate = "cat /etc/holdfast/cert.pem"
    before = second.types(certificate)
    # A certificate that is a minute old is renewed only for a longer life.
    first.types('cd / && sh -c "$(cut -d " " -f 7- /etc/cron.d/holdfast-setup) --days 730"')
    checks.that(second.types(certificate) != before, "the command of the cron job renews another machine's certificate")


def the_journal_has_priorities(checks: Checks, first: Machine) -> None:
    def logged(priority: str) -> str:
        return first.types(f"journalctl --unit=holdfast@1 --output=cat --priority={priority}..{priority}")

    first.types("echo 'typo = 1' >>/etc/holdfast/cluster.toml")
    refusal(first, "systemctl restart holdfast@1")
    first.types("sed -i /^typo/d /etc/holdfast/cluster.toml && systemctl restart holdfast@1")
    until("the error in the journal", lambda: "typo" in logged("err"))
    checks.that("serving" in logged("info") and "<6>" not in logged("info") and " WARN" not in logged("info"), "the journal has priorities")


def the_package_restarts_no_node(checks: Checks, network: Network, first: Machine, needrestart: Path) -> None:
    shutil.copytree(needrestart, first.home / "needrestart")
    first.types("dpkg --install needrestart/*.deb")
    process = process_of(first, 1)
    first.types(f"dpkg --install {Path(network.package).name} && {NEEDRESTART}")
    checks.that(process_of(first, 1) == process, "an upgrade with needrestart restarts no node")
    first.types(f"rm /etc/needrestart/conf.d/holdfast.conf && {NEEDRESTART}")
    checks.that(process_of(first, 1) != process, "without the package's exemption it would")
    first.types("dpkg --remove holdfast")
    checks.that(not first.types("pgrep -x holdfast || true"), "removing the package stops the node and the backup")


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("--needrestart", type=Path, required=True, help="a folder with that package, and those of its dependencies that are missing")
    args = parser.parse_args()
    assert sum((TOP / page).read_text().count("```console") for page in (PAGE, MACHINES_PAGE)) == 20, "a block of the page is not typed"
    isolate()
    with Site(args.holdfast, args.base_port) as site:
        network = Network(site)
        first, second, _ = (Machine(network, number) for number in (1, 2, 3))
        start(checks, network, first)
        no_call_moves_the_clock(checks, first)
        refusals_change_nothing(checks, first, second)
        a_sender_starts(checks, first)
        grow(checks, first, second)
        replace(checks, first, second)
        the_monthly_job_renews(checks, first, second)
        two_senders_run(checks, first, second)
        the_journal_has_priorities(checks, first)
        the_package_restarts_no_node(checks, network, first, args.needrestart)
    checks.end()


if __name__ == "__main__":
    main()
