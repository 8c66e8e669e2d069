#!/usr/bin/env python3
"""Records calls at three nodes under kills, pauses and cuts, and lets an outside checker judge them by a model of the guarantees.

Each history is short, and has a SKU of its own. Then the checker must catch stale reads, and a node that loses acknowledged orders. The
program must be able to plant bugs, as `holdfast-under-test` is.
"""

import itertools
import json
import random
import signal
import subprocess
import threading
import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from typing import Any

from cuts import Cuts
from distance import RELAY_HOST
from harness import HOST, NODES, Checks, Cluster, arguments, http, until

# The model has the same numbers.
SKU = {"stock": 40, "per_buyer_limit": 6}
CALLERS, CALLS, BUYERS, AT_ONCE = 5, 15, 12, 6
TIMEOUT_SECONDS = 1.5
STEPS = {"confirm": "confirmed", "release": "released", "cancel": "cancelled"}
# They had no effect, and say nothing about the state.
VOID = {"no-leader", "overloaded", "draining", "refilling", "stale", "key-in-progress"}
UNKNOWN = {"outcome-unknown", "internal"}
PLANTED_ROUNDS = 12

Json = dict[str, Any]
numbers = itertools.count()


class History:
    def __init__(self, cluster: Cluster, consistency: str) -> None:
        self.cluster, self.consistency, self.sku = cluster, consistency, f"sku-{next(numbers)}"
        self.calls: list[Json] = []
        self.ids: dict[int, str] = {}
        self.keys = itertools.count()

    def send(self, node: int, listener: str, path: str, body: Json | None = None, key: object = None) -> tuple[str, Json, Json]:
        """The answer as the model names it, its body, and the times of the call."""
        headers = {"Content-Type": "application/json"} | ({} if key is None else {"Idempotency-Key": f"{self.sku}-{key}"})
        began, answer, found = time.monotonic_ns(), "unknown", {}
        with closing(HTTPConnection(self.cluster.address(node, listener), timeout=TIMEOUT_SECONDS)) as connection:
            try:
                connection.request("GET" if body is None else "POST", path, None if body is None else json.dumps(body), headers)
                response = connection.getresponse()
                found = json.loads(response.read())
                done = "replayed" if response.headers["Idempotency-Replayed"] else "done"
                answer = done if response.status < 300 else found["type"].rpartition(":")[2]
            except ConnectionRefusedError:
                answer = "void"
            except (OSError, HTTPException):
                pass
        answer = "void" if answer in VOID else "unknown" if answer in UNKNOWN else answer
        return answer, found, {"began_us": began // 1000, "ended_us": time.monotonic_ns() // 1000}

    def note(self, request: Json, answer: str, times: Json) -> bool:
        """Returns whether the node has decided the call."""
        if answer != "void":
            self.calls.append({"request": request, "answer": answer, **times})
        return answer not in ("void", "unknown")

    def order(self, node: int) -> bool:
        """Repeats an unanswered order at another node, and some answered ones too."""
        key, buyer, units, confirm = next(self.keys), random.randrange(BUYERS), random.randint(1, 3), random.random() < 0.3
        body = {"buyer": f"buyer-{buyer}", "lines": [{"sku": self.sku, "quantity": units}], "confirm": confirm}
        request = {"order": {"key": key, "order": {"buyer": buyer, "units": units, "status": "confirmed" if confirm else "held"}}}
        decided = []
        for at in (node, node % len(NODES) + 1):
            answer, found, times = self.send(at, "api", "/v1/orders", body, key)
            decided.append(self.note(request, answer, times))
            if answer in ("done", "replayed") and self.ids.setdefault(key, found["id"]) != found["id"]:
                # The model refuses a second new order with one key.
                self.note(request, "done", times)
            if decided[-1] and random.random() < 0.85:
                break
        return decided[0]

    def step(self, node: int) -> bool:
        if not self.ids:
            return self.order(node)
        key, step = random.choice(list(self.ids)), random.choice(list(STEPS))
        answer, _, times = self.send(node, "api", f"/v1/orders/{self.ids[key]}/{step}", {})
        return self.note({"step": {"key": key, "to": STEPS[step]}}, answer, times)

    def adjust(self, node: int) -> bool:
        body = {"delta": (delta := random.choice([-12, -3, 2, 5])), "reason": "count"}
        answer, _, times = self.send(node, "admin", f"/v1/skus/{self.sku}/adjustments", body, next(self.keys))
        return self.note({"adjust": delta}, "done" if answer == "replayed" else answer, times)

    def read(self, node: int, listener: str, kind: str, query: str, *fields: str) -> bool:
        answer, found, times = self.send(node, listener, f"/v1/skus/{self.sku}/{kind}{query}")
        assert answer in ("done", "void", "unknown"), found
        return answer == "done" and self.note({kind: {field: found[field] for field in fields}}, answer, times)

    def availability(self, node: int) -> bool:
        return self.read(node, "api", "availability", self.consistency, "available", "held")

    def audit(self, node: int) -> bool:
        return self.read(node, "admin", "audit", "", "stock", "held", "confirmed")

    def caller(self, _: int) -> None:
        """Mostly avoids a node that has failed it: each unanswered call doubles the checker's search."""
        failed = 0
        for _ in range(CALLS):
            node = random.choice([node for node in NODES if node != failed or random.random() < 0.1])
            (act,) = random.choices([self.order, self.step, self.adjust, self.availability, self.audit], [8, 5, 1, 4, 1])
            failed = failed if act(node) else node
            time.sleep(random.uniform(0, 0.06))

    def record(self) -> list[Json]:
        def is_created() -> bool:
            return self.send(random.choice(NODES), "admin", "/v1/skus", {"sku": self.sku, **SKU})[0] in ("done", "sku-exists")

        until("a SKU", is_created)
        with ThreadPoolExecutor(CALLERS) as callers:
            list(callers.map(self.caller, range(CALLERS)))
        until("the last audit", lambda: self.audit(random.choice(NODES)))
        return self.calls


def disturb(cluster: Cluster, cuts: Cuts, done: threading.Event, faults: Counter[str]) -> None:
    """One fault at a time, and half of them at the leader."""
    for fault in itertools.cycle(["cut", "kill", "pause", "cut", "kill all"]):
        node = cluster.leader() if random.random() < 0.5 else random.choice(NODES)
        if done.wait(random.uniform(0.3, 1)):
            return
        faults[fault] += 1
        lasts = random.uniform(1, 3.5)
        if fault == "cut":
            cuts.cut(node)
            done.wait(lasts)
            cuts.heal(node)
        elif fault == "pause":
            cluster.processes[node].send_signal(signal.SIGSTOP)
            done.wait(lasts)
            cluster.processes[node].send_signal(signal.SIGCONT)
        else:
            killed = NODES if fault == "kill all" else (node,)
            for one in killed:
                cluster.kill(one)
            done.wait(lasts / len(killed))
            cluster.serve(*killed)
        until("all nodes", lambda: all(http("GET", f"{cluster.url(node)}/readyz").status == 200 for node in NODES))


@contextmanager
def disturbed(program: Path, base_port: int, faults: Counter[str], bug: str = "") -> Iterator[Cluster]:
    with Cluster(program, base_port) as cluster, ThreadPoolExecutor(1) as nemesis:
        cluster.configure(f'bind_host = "{HOST}"', RELAY_HOST)
        cluster.node_environment = {"HOLDFAST_PLANT": bug} if bug else {}
        cuts, done = Cuts(cluster), threading.Event()
        cluster.serve(*NODES)
        disturbing = nemesis.submit(disturb, cluster, cuts, done, faults)
        try:
            yield cluster
        finally:
            done.set()
        disturbing.result()


def record(cluster: Cluster, count: int, consistency: str = "?consistency=linearizable") -> list[list[Json]]:
    with ThreadPoolExecutor(AT_ONCE) as pool:
        return list(pool.map(lambda _: History(cluster, consistency).record(), range(count)))


def judge(checker: Path, histories: list[list[Json]]) -> list[str]:
    lines = "".join(f"{json.dumps(history)}\n" for history in histories)
    return subprocess.run([checker], input=lines, stdout=subprocess.PIPE, text=True, check=True).stdout.split()


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("checker", type=Path, help="the program of this folder")
    parser.add_argument("--histories", type=int, default=500)
    parser.add_argument("--planted", action="store_true", help="show that the checker catches bugs, instead")
    args, faults = parser.parse_args(), Counter[str]()
    if args.planted:
        plants = [("stale reads", "", ""), ("a lost order", "?consistency=linearizable", "AcknowledgeBeforeCommit")]
        for what, consistency, bug in plants:
            with disturbed(args.holdfast, args.base_port, faults, bug) as cluster:
                rounds = (judge(args.checker, record(cluster, 2 * AT_ONCE, consistency)) for _ in range(PLANTED_ROUNDS))
                caught = next((number for number, verdicts in enumerate(rounds, 1) if "illegal" in verdicts), 0)
            checks.that(caught > 0, f"the checker catches {what} within {(caught or PLANTED_ROUNDS) * 2 * AT_ONCE} histories")
        checks.end()
    with disturbed(args.holdfast, args.base_port, faults) as cluster:
        histories = record(cluster, args.histories)
    verdicts, answers = judge(args.checker, histories), Counter(one["answer"] for history in histories for one in history)
    for history, verdict in zip(histories, verdicts, strict=True):
        if verdict != "linearizable":
            print(verdict, json.dumps(history))
    checks.that(len(faults) == 4 and answers["unknown"] > 0, f"under {dict(faults)}, {answers.total()} calls got {dict(answers)}")
    checks.that(set(verdicts) == {"linearizable"}, f"{len(histories)} histories are {dict(Counter(verdicts))}")
    checks.end()


if __name__ == "__main__":
    main()
