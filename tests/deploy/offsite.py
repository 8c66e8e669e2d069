#!/usr/bin/env python3
"""Types the manual's continuous backup and its copy by restic. Destroys all disks and the backup folder in a sale, and restores from that copy.

Every order that was acknowledged 90 seconds before must be there, and with `--until` exactly those up to that time. Needs what `going_live.py`
needs for its machines, and restic.
"""

import itertools
import json
import shutil
import ssl
import threading
import time
from contextlib import suppress
from http.client import HTTPException
from typing import NamedTuple

from disaster import AROUND, ELSEWHERE, steps
from going_live import API, FOUNDERS, MACHINES_PAGE, SURROUND, Operator, start_without_ssh
from harness import SKU, TOP, Checks, Site, arguments, blocks, http, isolate, order_of, until
from machines import Machine, Network, address

PAGE = "docs/operating/backup.md"
LOST_SECONDS = 90
# The storage of the page, and the folder of the backup machine that stands for it. Only that folder outlasts the disaster.
STORAGE, REPOSITORY = "s3:https://s3.example/holdfast-9", "/srv/offsite"


class Order(NamedTuple):
    id: str
    created_at: str
    acknowledged: float


class Buyers(threading.Thread):
    """Places one order after the other, and repeats each until a node acknowledges it."""

    def __init__(self, operator: Operator) -> None:
        super().__init__(daemon=True)
        self.key = (operator.dir / "cluster/shop-web.key").read_text().strip()
        self.tls = ssl.create_default_context(cafile=operator.dir / "cluster/ca.pem")
        self.orders: list[Order] = []
        self.done = threading.Event()
        self.start()

    def run(self) -> None:
        for node in itertools.cycle(FOUNDERS):
            if self.done.wait(0.05):
                return
            buyer = f"buyer-{len(self.orders)}"
            with suppress(OSError, HTTPException):
                answer = http("POST", f"https://{address(node)}:{API}/v1/orders", order_of(buyer), self.key, buyer, self.tls)
                if answer.status == 201:
                    self.orders.append(Order(answer.body["id"], answer.body["created_at"], time.monotonic()))


def back_up(checks: Checks, operator: Operator, around: Machine) -> None:
    write, _, install = blocks(MACHINES_PAGE, SURROUND)
    operator.types("\n".join(line for line in write.splitlines() if address(AROUND - 1) not in line))
    around.types(install.replace("install.sh", "install.sh backup"))
    until("the first base", lambda: list((around.root / "var/lib/holdfast-backups").glob("base-*")))
    for block in blocks(PAGE, "Copy it to another site"):
        around.types(block.replace(STORAGE, REPOSITORY))
    until("the first snapshot", lambda: list((around.root / REPOSITORY[1:] / "snapshots").iterdir()))
    around.types(around.types("cut -d ' ' -f 7- /etc/cron.d/holdfast-restic"))
    checks.that(around.types("systemctl is-enabled holdfast-backup holdfast-restic").split() == ["enabled"] * 2, "both services are enabled")
    safe = around.types("cat /etc/holdfast/restic.env").replace(REPOSITORY, f"{around.root}{REPOSITORY}")
    (operator.dir / "restic.env").write_text(f"{safe}\nRESTIC_CACHE_DIR={operator.dir}/cache\n")


def destroy(machines: dict[int, Machine]) -> None:
    for number in (*FOUNDERS, AROUND):
        machines[number].lose()
    for number in FOUNDERS:
        shutil.rmtree(machines[number].root / "var/lib/holdfast")
    shutil.rmtree(machines[AROUND].root / "var/lib/holdfast-backups")


def restored_ids(operator: Operator, machines: dict[int, Machine]) -> set[str]:
    """Reads the restored cluster, and removes it again."""
    rows = operator.types(f"cluster/holdfast order export --sku {SKU} --json").splitlines()
    for node, machine in enumerate(ELSEWHERE, 1):
        machines[machine].types(f"systemctl stop holdfast@{node} && rm -r /var/lib/holdfast")
    return {json.loads(row)["id"] for row in rows}


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("--seconds", type=int, default=2 * LOST_SECONDS, help="length of the sale")
    args = parser.parse_args()
    # The manual's own test types the rest of the page.
    assert (TOP / PAGE).read_text().partition("\n## Take a backup")[0].count("```console") == 3, "a block of the page is not typed"
    isolate()
    with Site(args.holdfast, args.base_port) as site:
        network = Network(site)
        machines = {number: Machine(network, number) for number in (*FOUNDERS, AROUND, *ELSEWHERE)}
        operator = Operator(site, network)
        start_without_ssh(operator, machines)
        operator.types(f"holdfast sku create {SKU} --stock 1000000 --hold-ttl-ms 0")
        back_up(checks, operator, machines[AROUND])

        buyers = Buyers(operator)
        time.sleep(args.seconds / 4)
        # The backup reads from this node.
        machines[1].types("systemctl stop holdfast@1")
        time.sleep(args.seconds * 3 / 4)
        destroyed = time.monotonic()
        destroy(machines)
        buyers.done.set()
        orders = list(buyers.orders)
        stored = (file.read_bytes() for file in (machines[AROUND].root / REPOSITORY[1:]).rglob("*") if file.is_file())
        checks.that(not any(b"buyer-1" in content or b"HFBA" in content for content in stored), "restic's copy is encrypted")

        (fetch,), restore = blocks(PAGE, "Fetch the copy"), steps("Restore the cluster")[0].splitlines()[1]
        operator.forgets()
        operator.types(fetch)
        operator.types(restore)
        found = restored_ids(operator, machines)
        due = [order for order in orders if order.acknowledged <= destroyed - LOST_SECONDS]
        lost = destroyed - min((order.acknowledged for order in orders if order.id not in found), default=destroyed)
        told = f"{len(found)} of {len(orders)} orders are restored; the oldest lost one was acknowledged {lost:.0f} s before the disaster"
        checks.that(len(due) > 100 and all(order.id in found for order in due), told)

        # Times have one format, so they compare as texts.
        wanted = due[len(due) // 2].created_at
        operator.types(f"{restore} --until {wanted}")
        found = restored_ids(operator, machines)
        checks.that(found == {order.id for order in orders if order.created_at <= wanted}, f"--until gives exactly the {len(found)} orders up to it")
    checks.end()


if __name__ == "__main__":
    main()
