#!/usr/bin/env python3
"""Types the manual from `setup` to a restore on other machines, with HAProxy, Prometheus, the continuous backup and a webhook sender.

A disk is replaced, the operator's folder is lost, and then every node. Needs what `going_live.py` needs, haproxy, prometheus, openssl and curl.
"""

import json
import re
import secrets
import shlex
import shutil
from typing import Any
from urllib.parse import urlencode

from going_live import FOUNDERS, MACHINES_PAGE, NEWCOMER, SURROUND, Operator, a_node_joins, sender_by_hand, start_selling
from harness import TOP, Checks, Site, arguments, blocks, call, isolate, until
from machines import Machine, Network, address
from receiver import receive

PAGE = "docs/operating/disaster.md"
# The machines of the pages.
AROUND, ELSEWHERE, OWN = 9, (11, 12, 13), 100


def steps(heading: str, page: str = PAGE) -> list[str]:
    """The blocks of a section, without the indentation of its list."""
    return [re.sub(r"^ +([#$] )?", "", block, flags=re.MULTILINE) for block in blocks(page, heading)]


def catch_up(operator: Operator) -> str:
    """The manual's commands for a shop that has had no payment since the backup."""
    (operator.dir / "shop.csv").write_text("type,order,payment\n")
    return steps("Restore", "docs/operating/restore.md")[-1]


def prometheus(path: str, **query: str) -> Any:
    return call(f"http://{address(AROUND)}:9090/api/v1/{path}?{urlencode(query)}")["data"]


def scraped() -> dict[str, str]:
    """Each target that Prometheus has now, with its label `node` if it answers."""
    targets = prometheus("targets")["activeTargets"]
    return {one["labels"]["instance"].split(":")[0]: one["labels"]["node"] if one["health"] == "up" else one["lastError"] for one in targets}


class Shop:
    """Calls HAProxy with the key that it got on the first day."""

    def __init__(self, operator: Operator) -> None:
        self.operator, self.key = operator, (operator.dir / "cluster/shop-web.key").read_text().strip()

    def calls(self, path: str, *options: str) -> Any:
        curl = ["curl", "--fail-with-body", "-sS", "--resolve", f"stock.internal:8443:{address(AROUND)}", "--oauth2-bearer", self.key]
        curl += ["--cacert", "cluster/ca.pem"]
        return json.loads(self.operator.awaits(shlex.join([*curl, *options, f"https://stock.internal:8443{path}"])))

    def sells(self) -> Any:
        order = {"buyer": secrets.token_hex(8), "lines": [{"sku": "tee-m", "quantity": 1}], "confirm": True}
        return self.calls("/v1/orders", "-H", f"Idempotency-Key: {order['buyer']}", "--json", json.dumps(order))


def surround(checks: Checks, operator: Operator, around: Machine, nodes: dict[int, int], when: str) -> None:
    """`nodes` has the id of the node on each machine."""
    write, _, install = blocks(MACHINES_PAGE, SURROUND)
    # `going_live.py` has the second machine, and prepares both.
    operator.types("\n".join(line for line in write.splitlines() if address(AROUND - 1) not in line))
    around.types(install)
    until(f"Prometheus to scrape {nodes}", lambda: scraped() == {address(machine): str(node) for machine, node in nodes.items()})
    alerts = {rule["name"] for group in prometheus("rules")["groups"] for rule in group["rules"]}
    until("the time of the backup", lambda: prometheus("query", query="time() - max(holdfast_last_backup_timestamp_seconds) < 600")["result"])
    follows = around.types("systemctl is-active holdfast-backup") == "active"
    checks.that("HoldfastBackupBehind" in alerts and follows, f"{when}: Prometheus scrapes {sorted(nodes.values())}, and sees the backup")
    state = around.types("systemctl show --value --property=ActiveState,NRestarts haproxy-buyers").split()
    checks.that(sorted(state) == ["0", "active"], f"{when}: the process for buyers runs, and has never crashed: {state}")


def await_backup(operator: Operator, around: Machine, order: Any) -> None:
    check = f"holdfast restore --check --json {around.root}/var/lib/holdfast-backups"
    until("the order in the backup", lambda: json.loads(operator.awaits(check))["as_of"] >= order["created_at"])


def replace_a_disk(operator: Operator, machine: Machine) -> None:
    machine.types("systemctl stop holdfast@2 && rm -r /var/lib/holdfast/node-2")
    operator.types(*blocks(MACHINES_PAGE, "Replace a lost disk"))
    operator.types("holdfast member list | grep '^2 .* gone'")


def lose_the_folder(checks: Checks, operator: Operator, machines: dict[int, Machine], nodes: dict[int, int]) -> None:
    shutil.rmtree(operator.dir / "cluster")
    operator.forgets()
    make, copy = steps("The operator's folder is lost")
    operator.types(make)
    surround(checks, operator, machines[AROUND], nodes, "with a new folder")
    for machine, node in nodes.items():
        operator.types(copy.replace("node-1", f"node-{node}").replace(address(1), address(machine)))
    machines[1].types("systemctl restart holdfast-backup")
    operator.types("holdfast setup")
    operator.types("openssl x509 -in cluster/ca.pem -out new-ca.pem")
    for machine in nodes:
        operator.awaits(f"curl -sS --cacert new-ca.pem https://{address(machine)}:7110/v1/time")
    checks.that("no alarms" in operator.awaits("holdfast status"), "all nodes have certificates of the new authority")


def restore(checks: Checks, operator: Operator, machines: dict[int, Machine], shop_key: str) -> None:
    write, move_folder = steps("Restore the cluster")
    operator.forgets()
    name = shop_key.rpartition(".")[0]
    checks.that(f"{name} (shop)" in operator.types(write).split("valid keys:")[1].splitlines()[0], "the restore keeps the shop's key")
    operator.types(". cluster/operator.sh")
    refused = operator.types("! holdfast buy tee-m --buyer early 2>&1")
    checks.that("catching up" in refused, "the restored cluster sells nothing until it has caught up")
    operator.types(catch_up(operator))
    machines[AROUND].types(move_folder)
    checks.that(machines[ELSEWHERE[0]].types("systemctl is-active holdfast-backup") == "active", "setup gives the restored cluster a backup")


def main() -> None:
    args, checks = arguments(__doc__).parse_args(), Checks()
    # The manual's own test types the standby.
    assert (TOP / PAGE).read_text().partition("\n## A standby")[0].count("```console") == 4, "a block of the page is not typed"
    isolate()
    with Site(args.holdfast, args.base_port) as site:
        network = Network(site)
        machines = {number: Machine(network, number) for number in (*FOUNDERS, NEWCOMER, AROUND, *ELSEWHERE)}
        operator, around = Operator(site, network), machines[AROUND]
        buyers: set[str] = set()
        url = receive(site, lambda body, _: buyers.add(json.loads(body)["data"].get("order", {}).get("buyer", "")), address(OWN))
        start_selling(checks, operator)
        shop, nodes = Shop(operator), {node: node for node in FOUNDERS}
        surround(checks, operator, around, nodes, "at first")
        around.types(sender_by_hand(url))
        until("a webhook", lambda: shop.sells() and buyers)

        a_node_joins(checks, operator)
        operator.types(f"holdfast member drain {NEWCOMER}")
        replace_a_disk(operator, machines[2])
        nodes |= {NEWCOMER: NEWCOMER, 2: 5}
        surround(checks, operator, around, nodes, "after a replacement")
        checks.that("learner, drained" in operator.awaits("holdfast status --check"), "a standby is no alarm")

        lose_the_folder(checks, operator, machines, nodes)
        order = shop.sells()
        until("a webhook with the new authority", lambda: order["buyer"] in buyers)
        await_backup(operator, around, order)
        shutil.copy(site.dir / "cluster/ca.pem", site.dir / "callers.pem")
        for machine in nodes:
            machines[machine].lose()
        until("the alert", lambda: prometheus("query", query='ALERTS{alertname="HoldfastMajorityLost",alertstate="firing"}')["result"])

        restore(checks, operator, machines, shop.key)
        surround(checks, operator, around, {machine: node for node, machine in enumerate(ELSEWHERE, 1)}, "after the restore")
        checks.that(shop.calls(f"/v1/orders/{order['id']}")["status"] == "confirmed", "the last order before the backup is there")
        order = shop.sells()
        checks.that(order["status"] == "confirmed", "the restored cluster sells through HAProxy, with the old key")
        await_backup(operator, around, order)
        direct = operator.types(f"HOLDFAST_CA=callers.pem HOLDFAST_KEY={shop.key} holdfast buy tee-m --buyer direct")
        checks.that("held" in direct, "and directly, with the callers' ca.pem")
        until("the alert to end", lambda: not prometheus("query", query='ALERTS{severity="page"}')["result"])
        backup = b"".join(file.read_bytes() for file in (site.dir / "holdfast-backups").rglob("*") if file.is_file())
        hidden = [(site.dir / "cluster" / name).read_text().strip() for name in ("cluster.secret", "access.secret")]
        forms = [*map(bytes.fromhex, hidden), *map(str.encode, hidden), shop.key.encode(), b"PRIVATE KEY"]
        checks.that(not any(form in backup for form in forms), "the backup has no secret of the folder")
    checks.end()


if __name__ == "__main__":
    main()
