#!/usr/bin/env python3
"""What befalls a cluster of `holdfast setup` later, under systemd: lost and replaced machines, old folders, new addresses, and certificates that end.

Needs what `going_live.py` needs for its machines.
"""

import argparse
import itertools
import json
import re
import shutil
import ssl
import sys
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from disaster import OWN, await_backup, steps
from going_live import API, MACHINES_PAGE, PAGE, Operator, process_of
from harness import SKU, Checks, Site, arguments, blocks, http, isolate, order_of, run, until
from machines import LOG, Machine, Network, address
from receiver import receive
from sdk_shop import Shop, run_again_with_workers

# The life of a shortened certificate.
SECONDS = 40
THREE = "10.0.0.1 10.0.0.2 10.0.0.3"
END_CATCH_UP = "cluster/holdfast catch-up end"


class Year:
    """An operator, and the machines by the last part of their address."""

    def __init__(self, site: Site, checks: Checks, released: Path, workers: dict[str, list[str]]) -> None:
        self.network, self.that, self.dir, self.released = Network(site), checks.that, site.dir, released
        self.operator, self.numbers = Operator(site, self.network), itertools.count(101)
        self.types, self.workers = self.operator.types, workers
        self.machines: dict[int, Machine] = {}

    def boot(self, *places: int) -> None:
        for place in places:
            self.place(Machine(self.network, next(self.numbers)), place)

    def place(self, machine: Machine, place: int) -> None:
        machine.types(f"ip address flush dev eth0 && ip address add {address(place)}/24 dev eth0")
        self.machines[place] = machine
        run("ip", "neigh", "flush", "all")
        for other in self.machines.values():
            other.types("ip neigh flush all")

    def lose(self, *places: int) -> None:
        for machine in map(self.machines.pop, places):
            machine.types("ip address flush dev eth0")
            machine.lose()

    def begin(self, *places: int) -> None:
        self.lose(*self.machines)
        self.types("rm -rf cluster old holdfast-backups")
        self.boot(*places)

    def asks(self, command: str) -> Any:
        return json.loads(self.types(f"cluster/holdfast {command} --json"))

    def sells_out(self) -> Any:
        self.types("cluster/holdfast sku create last --stock 1 --per-buyer-limit 1")
        return self.asks("buy last --confirm --buyer ann")

    def copy_backup(self, place: int, order: Any) -> None:
        await_backup(self.operator, self.machines[place], order)
        shutil.copytree(self.machines[place].root / "var/lib/holdfast-backups", self.dir / "holdfast-backups")

    def refuses(self, command: str, why: str) -> None:
        def state() -> list[str]:
            return [machine.types("find /etc/holdfast -type f -exec sha256sum {} +") for machine in self.machines.values()]

        before, said = state(), self.types(f"if {command} 2>&1; then exit 1; fi")
        self.that(why in said and state() == before, f"`{command}` changes no machine: {said.splitlines()[-1][:130]}")

    def mends(self, what: str, *commands: str) -> None:
        began = time.monotonic()
        for command in commands:
            self.types(command)
        took, said = time.monotonic() - began, self.operator.awaits("cluster/holdfast doctor --orders 1000")
        names = set(re.findall(r"^backup-\w+ +(\S+)", self.types("cluster/holdfast monitor list"), re.MULTILINE))
        keepers = [one for one in self.machines.values() if one.types("systemctl is-active holdfast-backup || true") == "active"]
        is_sound = " backup," in said and len(names) == len(keepers) == 1 and self.asks("sku audit last")["confirmed"] == 1
        self.that(
            is_sound, f"{what}: {len(commands)} command(s), {took:.0f} s; doctor passes, the unit stays sold, and the backups are {names}"
        )


def restore_onto(hosts: str) -> str:
    return re.sub(r"10\.0\.0\.11.*", hosts, steps("Restore the cluster")[0].splitlines()[1])


def one_machine(year: Year) -> None:
    year.begin(1, 2)
    year.types("holdfast setup 10.0.0.1")
    year.copy_backup(1, year.sells_out())
    year.refuses(restore_onto("10.0.0.2"), "still runs")
    year.lose(1, 2)
    year.boot(1)
    year.refuses("holdfast setup 10.0.0.1", "--restore")
    year.mends("the only machine is lost", restore_onto("10.0.0.1"), END_CATCH_UP)
    year.refuses(restore_onto("10.0.0.1"), "still runs")
    year.refuses("holdfast setup --new-cluster 10.0.0.1", "still exists")
    machine = year.machines[1]
    machine.types("systemctl stop holdfast@1")
    year.refuses(restore_onto("10.0.0.1"), "has data")
    machine.types("rm -r /var/lib/holdfast/node-1 && ! systemctl start holdfast@1 2>/dev/null")
    year.refuses(restore_onto("10.0.0.1"), "--before")
    year.mends("only its data is lost", f"holdfast setup --restore {machine.root}/var/lib/holdfast-backups 10.0.0.1", END_CATCH_UP)
    move, name = blocks(MACHINES_PAGE, "Change an address or add a name")
    machine.types("ip address add 10.0.0.21/24 dev eth0 && hostname renamed")
    year.refuses(move.strip(), "also answers")
    year.place(year.machines.pop(1), 21)
    year.mends("its address and its host name change", move)
    year.mends("it gets a further name", name)
    page = year.types("curl -fsSL --cacert cluster/ca.pem --resolve shop.example:7111:10.0.0.21 https://shop.example:7111/console")
    year.that("<html" in page, "the console opens by that name")
    year.lose(21)
    year.boot(21)
    year.types("holdfast setup --new-cluster 10.0.0.21")
    year.that(year.sells_out()["status"] == "confirmed", "--new-cluster founds an empty cluster")


def replace_during_an_election(year: Year) -> None:
    """Node 2 is lost. Node 3 stays down until `setup` has found no leader."""
    said, tls = year.dir / "said", ssl.create_default_context(cafile=year.dir / "cluster/ca.pem")
    said.touch()
    year.machines[3].types("systemctl stop holdfast@3")
    until("the loss of the majority", lambda: http("GET", f"https://{address(4)}:{API + 1}/readyz", tls=tls).status == 503)
    with ThreadPoolExecutor() as pool:
        command = "holdfast setup --join --replace 2 10.0.0.5 2> >(tee said >&2)"
        mended = pool.submit(year.mends, "the machine with the backup is lost, and no leader is elected yet", command)
        until("the wait for a leader", lambda: mended.done() or "for a leader" in said.read_text())
        year.machines[3].types("systemctl start holdfast@3")
        mended.result()


def three_machines(year: Year) -> None:
    year.begin(1, 2, 3)
    year.types("holdfast setup 10.0.0.1 && cp -a cluster old")
    order, cluster = year.sells_out(), year.asks("status")["cluster"]["cluster_id"]
    year.types(*blocks(PAGE, "Grow to three"))
    year.that("renewal.key" not in year.machines[1].types("ls /etc/holdfast"), "no machine of three has the authority's key")
    year.lose(1)
    year.boot(1, 4)
    # Without its record the copy is like one of release 0.6.0.
    year.types("rm -r cluster && cp -a old cluster && rm cluster/founded")
    year.refuses("holdfast setup 10.0.0.1", "--replace 1")
    year.lose(1)
    year.types("rm -r cluster && cp -a old cluster")
    year.mends("the first of three is lost, and the folder is old", "holdfast setup 10.0.0.2", "holdfast setup --join --replace 1 10.0.0.4")
    year.copy_backup(2, order)
    year.boot(5)
    year.refuses(restore_onto("10.0.0.5 --dir old"), "still runs")
    year.lose(2)
    replace_during_an_election(year)
    year.place(year.machines.pop(3), 23)
    year.mends("one address of three changes", "holdfast setup 10.0.0.23")
    for old, new in ((23, 33), (4, 34), (5, 35)):
        year.place(year.machines.pop(old), new)
    year.mends("all addresses change, with a further name", "holdfast setup 10.0.0.33 10.0.0.34 10.0.0.35 --also shop.example")
    year.that(year.asks("status")["cluster"]["cluster_id"] == cluster, "it is still the first cluster")
    year.lose(*year.machines)
    year.boot(1, 2, 3)
    year.machines[3].types("mkdir /var/lib/holdfast && mount -t tmpfs -o ro none /var/lib/holdfast")
    year.that("10.0.0.3" in year.types(f"! {restore_onto(THREE)} 2>&1"), "a restore breaks off at a disk that cannot be written")
    year.machines[3].types("umount /var/lib/holdfast")
    year.mends("all three are lost, and that restore is repeated", restore_onto(THREE), END_CATCH_UP)
    year.that(not list(year.dir.glob("cluster/restor*")), "no copy of the data stays in the folder")


def all_replaced(year: Year) -> None:
    def running(unit: str) -> list[int]:
        return [place for place, machine in year.machines.items() if machine.types(f"systemctl is-active {unit} || true") == "active"]

    year.begin(1, 2, 3, 4, 5, 6)
    told: set[str] = set()
    url = receive(year.network.site, lambda body, _: told.add(json.loads(body)["data"].get("order", {}).get("buyer", "")), address(OWN))
    year.types(f"holdfast setup {THREE} --webhook {url}\ncluster/holdfast sku create {SKU} --stock 100000 --per-buyer-limit 1")
    year.sells_out()
    shop = Shop(year.workers, year.types("cluster/holdfast key create web --role shop"), year.dir / "cluster/ca.pem", 1)
    join, remove = blocks(MACHINES_PAGE, "Replace a machine")[0].splitlines()
    year.refuses(remove, "2 voters would be left")
    year.types(join)
    year.refuses(remove, "key web calls node 1 and no other")
    year.refuses("holdfast setup --join --replace 1 10.0.0.5", "key web calls node 1 and no other")
    shop.calls(4)
    year.refuses(f"{remove} --user nobody", "node 1 runs, so nothing was changed")
    year.mends("the machine with the backup is removed, twice", remove, *blocks(MACHINES_PAGE, "Remove a machine"))
    year.mends("the second is replaced in one command", "holdfast setup --join --replace 2 10.0.0.5")
    year.lose(3)
    year.mends("the third is lost, and removed", "holdfast setup --join --vote 10.0.0.6", "holdfast setup --remove 10.0.0.3")
    senders, (keeper,) = running("holdfast-webhook@shop"), running("holdfast-backup")
    is_idle = not any(year.machines[place].types("pgrep -x holdfast || true") for place in (1, 2))
    year.that(is_idle and len(senders) == 2, f"nothing runs on the removed machines, and the senders are on {senders}")
    for place in senders:
        year.machines[place].types("systemctl restart holdfast-webhook@shop")
    year.machines[keeper].types("systemctl restart holdfast-backup")
    shop.calls(5 if keeper == 4 else 4)
    shop.stop()
    counts = Counter(f"{buyer.partition('-')[0]} {outcome}" for buyer, outcome in shop.outcomes.items())
    year.that(set(shop.outcomes.values()) == {"ok"}, f"no purchase has failed: {dict(counts)}")
    year.machines[keeper].types("systemctl stop 'holdfast@*'")
    order = json.loads(year.operator.awaits(f"cluster/holdfast buy {SKU} --buyer last --json"))
    until("a webhook for every order", lambda: {"last", *shop.outcomes} <= told)
    await_backup(year.operator, year.machines[keeper], order)
    said = year.machines[keeper].types("holdfast restore --check /var/lib/holdfast-backups")
    year.that(said.count("can restore:") == 1, "the backup has no gap, and goes on while its own node is stopped")


def host_names(year: Year) -> None:
    names = "127.0.0.1 localhost\n" + "".join(f"{address(place)} n{place}.test\n" for place in (1, 2, 3))
    (year.dir / "hosts").write_text(names)
    # Only in this script's own mounts.
    run("mount", "--bind", year.dir / "hosts", "/etc/hosts")
    year.begin(1, 2, 3)
    for machine in year.machines.values():
        (machine.root / "etc/hosts").write_text(names)
    year.types("holdfast setup n1.test && cp -a cluster old && rm old/founded")
    year.sells_out()
    year.types("holdfast setup --join --vote n2.test n3.test && rm -r cluster && mv old cluster")
    year.lose(1)
    year.boot(1)
    (year.machines[1].root / "etc/hosts").write_text(names)
    year.refuses("holdfast setup n1.test", "still runs")
    year.mends("the first of three named hosts is lost", "holdfast setup n2.test", "holdfast setup --join --replace 1 n1.test")


def certificates(year: Year) -> None:
    year.begin(1)
    year.types(f"holdfast setup 10.0.0.1 --certificate-seconds {SECONDS}\ncluster/holdfast sku create {SKU} --stock 100000")
    key, tls = year.types("cluster/holdfast key create web --role shop"), ssl.create_default_context(cafile=year.dir / "cluster/ca.pem")
    seen: Counter[int] = Counter()
    process, end = process_of(year.machines[1], 1), time.monotonic() + 2 * SECONDS
    while time.monotonic() < end:
        # Each has a handshake of its own, and none is repeated.
        seen[http("POST", f"https://{address(1)}:{API}/v1/orders", order_of(f"buyer-{seen.total()}"), key, tls=tls).status] += 1
        time.sleep(0.1)
    renewals = (year.machines[1].root / LOG).read_text().count("a new certificate is in use")
    is_unbroken = list(seen) == [201] and process_of(year.machines[1], 1) == process
    year.that(is_unbroken, f"one machine, left alone for two lives of a certificate: {renewals} renewals, statuses {dict(seen)}")
    overview = http(
        "GET", f"https://{address(1)}:{API + 1}/v1/overview", credential=year.types(". cluster/operator.sh\necho $HOLDFAST_KEY"), tls=tls
    )
    year.operator.forgets()
    said = (str(overview.body["alarms"]), year.types("! cluster/holdfast status --check"))
    year.that(all("certificate chain of node 1 ends" in text for text in said), "the console and status announce a near end")

    year.begin(1, 2, 3)
    year.types(f"holdfast setup {THREE} --certificate-seconds {SECONDS}")
    year.sells_out()
    until("the end in each log", lambda: all("this node ended at" in (one.root / LOG).read_text() for one in year.machines.values()))
    year.mends("the certificates of three have ended", *blocks(MACHINES_PAGE, "Renew a certificate"))


def released_folder(year: Year) -> None:
    year.begin(1)
    year.types(f"{year.released} setup 10.0.0.1\ncluster/holdfast key create web --role shop >cluster/web.key\ncp -a cluster old")
    # Without its record the copy is like one of release 0.6.0.
    year.types("rm old/founded")
    order = year.sells_out()
    until("its monitor", lambda: "machine-" in year.types("cluster/holdfast monitor list"))
    year.mends("a cluster that the previous release has set up", "holdfast setup")
    year.that(year.machines[1].types("systemctl is-active holdfast-renew") == "active", "it renews its certificate")
    year.copy_backup(1, order)
    year.machines[1].types("systemctl disable --now holdfast@1 holdfast-backup")
    year.refuses("holdfast setup 10.0.0.1 --dir old", "is disabled")
    year.boot(2)
    year.mends("it moves to another machine", restore_onto("10.0.0.2"), END_CATCH_UP)
    year.machines[1].types("systemctl enable holdfast@1")
    year.lose(2)
    year.refuses("holdfast setup 10.0.0.1", "a restore has replaced")
    year.that(year.machines[1].types("systemctl is-active holdfast@1 || true") == "inactive", "the replaced node was not started")
    year.lose(1)
    year.boot(1)
    year.refuses("holdfast setup 10.0.0.1 --dir old", "it has web.key")
    year.types("rm old/web.key")
    year.refuses("holdfast setup 10.0.0.1 --dir old", "kept no record")


def main() -> None:
    cases = {case.__name__: case for case in (one_machine, three_machines, all_replaced, host_names, certificates, released_folder)}
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("--released", type=Path, default=Path("holdfast-previous"), help="the program of the previous release, for released_folder")
    parser.add_argument("--only", choices=cases, nargs="+", default=cases)
    parser.add_argument("--workers", type=json.loads, default={}, help=argparse.SUPPRESS)
    args = parser.parse_args()
    if "all_replaced" in args.only and not args.workers:
        sys.exit(run_again_with_workers())
    isolate()
    with Site(args.holdfast, args.base_port) as site:
        year = Year(site, checks, args.released.resolve(), args.workers)
        for name in args.only:
            cases[name](year)
    checks.end()


if __name__ == "__main__":
    main()
