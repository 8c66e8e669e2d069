"""The places that show refund records, for refunds.py. All must show the same ones."""

import csv
import json
import secrets
from base64 import b64encode
from email.message import Message
from typing import Any

from caller import Caller
from harness import Checks, Cluster, until
from receiver import receive
from refunds_shop import GIG

Records = dict[str, Any]
# So many orders are also looked up one by one.
SAMPLE = 50


def follow_webhooks(cluster: Cluster) -> list[Any] | None:
    """Starts a sender from the beginning. Returns the list that its records go to, or None if the program has no such webhooks."""
    if "--refunds" not in cluster.run("webhook", "--help"):
        return None
    records, name = list[Any](), f"webhook-{secrets.token_hex(4)}"

    def take(body: bytes, _headers: Message) -> None:
        records.append(json.loads(body)["data"]["refund"])

    (cluster.dir / "webhook.secret").touch(0o600)
    (cluster.dir / "webhook.secret").write_text(f"whsec_{b64encode(secrets.token_bytes(32)).decode()}")
    options = [f"--url={receive(cluster, take)}", "--secret-file=webhook.secret", f"--cursor={name}.cursor"]
    options += ["--from=0", "--only=refund-due"]
    cluster.start(name, "env", "-i", *map("=".join, cluster.environment().items()), cluster.program, "webhook", *options)
    return records


def listed(cluster: Cluster) -> Records:
    return {record["id"]: record for record in Caller.operator(cluster).listed("/v1/refunds", "refunds")}


def differences(expected: Records, shown: list[Any], erased: set[str], lacking: set[str]) -> list[str]:
    """A record may have been shown before an erasure took the payments of the orders in `erased`. Those in `lacking` may be absent."""

    def lasting(record: Any) -> Any:
        return record | dict.fromkeys(("payments", "check", "buyer")) if record and record["order"] in erased else record

    pairs = ((record, expected.get(record["id"])) for record in shown)
    wrong = [f"{record} is listed as {known}" for record, known in pairs if lasting(record) != lasting(known)]
    return wrong + [f"lacks {expected[name]}" for name in expected.keys() - lacking - {record["id"] for record in shown}]


def compare_nodes(checks: Checks, when: str, cluster: Cluster, key: str, expected: Records) -> None:
    for node in cluster.members:
        shop, operator, wrong = Caller.shop(cluster, key, node), Caller.operator(cluster, node), list[str]()
        for name, caller in (("api", shop), ("admin", operator)):
            feed = [event.data["refund"] for event in caller.events("refunds=true") if event.type == "refund-due"]
            for view, shown in (("list", caller.listed("/v1/refunds", "refunds")), ("feed", feed)):
                wrong += [f"{name} {view}: {difference}" for difference in differences(expected, shown, set(), set())]
                wrong += [f"{name} {view} repeats records"] * (len(shown) != len({record["id"] for record in shown}))
        for record in list(expected.values())[:: len(expected) // SAMPLE + 1]:
            wrong += [f"its order lacks {record}"] * (record not in shop.listed(f"/v1/refunds?order={record['order']}", "refunds"))
        text = "".join(page["csv"] for page in operator.pages("/v1/exports/refund-records")).removeprefix("\ufeff")
        rows = sorted((row["id"], row["order"], row["reason"], row["payments"]) for row in csv.DictReader(text.splitlines()))
        wanted = sorted((name, record["order"], record["reason"], " ".join(record["payments"])) for name, record in expected.items())
        wrong += [f"export: {set(rows) ^ set(wanted)}"] * (rows != wanted)
        in_call_off = {row.get("id") for row in operator.listed(f"/v1/skus/{GIG}/refunds", "refunds")}
        wrong += [f"the call-off's list has {name}" for name in in_call_off - expected.keys() - {None}]
        paying = (record for record in expected.values() if record["reason"] == "call_off" and not record["whole_payment"])
        wrong += [f"the call-off's list lacks {record}" for record in paying if record["payments"] and record["id"] not in in_call_off]
        checks.none(wrong, f"{when}, node {node}: differences between lists, feeds, export and call-off in {len(expected):,} records")


def compare_webhooks(checks: Checks, when: str, webhooks: list[Any] | None, expected: Records, erased: set[str]) -> None:
    if webhooks is None:
        return checks.that(False, f"{when}: the program sends no webhooks of refunds")
    until("the webhooks", lambda: len({record["id"] for record in list(webhooks)}) >= len(expected))
    checks.none(differences(expected, webhooks, erased, set()), f"{when}: differences in {len(webhooks):,} webhooks")
