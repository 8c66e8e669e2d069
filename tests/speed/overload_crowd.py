"""New clusters for overload.py, and runs of `holdfast bench overload` against them."""

import json
import re
import ssl
import subprocess
from pathlib import Path
from typing import Any, NamedTuple

import nginx
from harness import HOST, NODES, PATIENCE_SECONDS, TOP, Cluster, run, until

# nginx.py allows 4,000 connections, and a request takes two.
PROXIED_CONNECTIONS = 768
# Each has one order in flight. Fewer could not exceed what one node admits.
SINGLE_CONNECTIONS = 6000


class Setup(NamedTuple):
    nodes: int = 3
    joined: bool = True
    sync_ms: int = 0
    proxied: bool = False

    def __str__(self) -> str:
        words = ["1 node" if self.nodes == 1 else f"{self.nodes} nodes", "joined" if self.joined else "single"]
        return ", ".join(words + [f"syncs of {self.sync_ms} ms"] * bool(self.sync_ms) + ["TLS behind nginx"] * self.proxied)


class Result(NamedTuple):
    # The report's entries in `points` and `curve`, merged.
    point: dict[str, Any]
    elections: int
    # Of the node that took most.
    peak_mib: int
    # Of any node's Raft log.
    longest_sync_ms: int

    @property
    def rate(self) -> float:
        return float(self.point["acknowledged_per_second"])

    @property
    def lost_holds(self) -> dict[str, int]:
        counts = self.point["counts"]
        lost = counts["refused"] | counts["unknown"] | {name: counts[name] for name in ("unsent", "errors")}
        return {name: count for name, count in lost.items() if count}

    @property
    def failed_confirms(self) -> int:
        return sum(self.point["failed_confirms"].values())

    def problems(self, *names: str) -> int:
        """Holds and first attempts of confirms that ended in one of these ways."""
        return sum(counts.get(name, 0) for counts in (self.lost_holds, self.point["first_confirm_problems"]) for name in names)

    def ms(self, calls: str, quantile: str) -> float:
        return float((self.point["latency"][calls] or {}).get(f"{quantile}_ms", "inf"))

    def seconds(self, name: str) -> float:
        return float(self.point[name] or "inf")

    def __str__(self) -> str:
        point = self.point
        return (
            f"{self.rate:.0f} purchases/s, lost holds {self.lost_holds}; confirms p50 {self.ms('steps', 'p50'):.1f} ms, "
            f"p99 {self.ms('steps', 'p99'):.1f} ms, first attempts {point['first_confirm_problems']}, failed {point['failed_confirms']}; "
            f"longest call {max(self.ms(calls, 'max') for calls in ('acknowledged', 'steps')):.0f} ms, sync {self.longest_sync_ms} ms; "
            f"{self.peak_mib} MiB, generator {point['generator']['busy_share']:.0%} busy"
            + (f"; purchases afterwards {point['purchases_after']}" if point["purchases_after"] else "")
        )


class Shop(Cluster):
    """A cluster of one node or three that asks for keys."""

    def __init__(self, program: Path, base_port: int, generator: Path, setup: Setup) -> None:
        super().__init__(program, base_port)
        self.generator, self.setup, self.members = generator, setup, NODES[: setup.nodes]
        self.variables: dict[str, str] = {}
        self.first_term = 0

    def environment(self) -> dict[str, str]:
        return super().environment() | self.variables

    def open(self) -> None:
        self.run("access", "init")
        settings = '[access]\nsecret_file = "access.secret"\n'
        library = self.dir / "surroundings.so"
        run("cc", "-shared", "-fPIC", "-o", library, TOP / "tests/support/surroundings.c", "-ldl")
        self.node_environment = {"LD_PRELOAD": str(library), "LONGEST_SYNCS_FILE": str(self.dir / "syncs")}
        if self.setup.sync_ms:
            (self.dir / "sync-ms").write_text("0")
            self.node_environment["SLOW_SYNC_FILE"] = str(self.dir / "sync-ms")
        authority = self.dir / "cluster/ca.pem"
        if self.setup.proxied:
            self.run("init", HOST, "--also", "stock.internal")
            settings += '[tls]\ncertificate = "cluster/node-1/cert.pem"\nkey = "cluster/node-1/key.pem"\nonly = true\n'
            self.tls, self.variables["HOLDFAST_CA"] = ssl.create_default_context(cafile=authority), str(authority)
        self.configure(settings)
        self.serve(*self.members)
        self.variables["HOLDFAST_SHOP_KEY"] = self.ask_for_keys()
        if self.setup.proxied:
            verify = f"proxy_ssl_verify on; proxy_ssl_trusted_certificate {authority}; proxy_ssl_name stock.internal;\n"
            # The generator asks /readyz before it starts, and the shipped file passes only /v1/ on.
            ready = "location = /readyz { proxy_pass https://holdfast_reads; }\n"
            port = self.enter_context(nginx.in_front_of(self, self.run("deploy", "nginx"), verify + ready))
            self.variables["HOLDFAST_API"] = f"http://{HOST}:{port}"
        if self.setup.sync_ms:
            (self.dir / "sync-ms").write_text(str(self.setup.sync_ms))
        self.first_term = self.term()
        (self.dir / "syncs").touch()

    def term(self) -> int:
        terms: list[float] = []

        def is_read() -> bool:
            terms[:] = [self.metric(node, "holdfast_raft_term") for node in self.up()]
            return True

        until("the metrics", is_read)
        return int(max(terms))

    def peak_mib(self) -> int:
        statuses = (Path(f"/proc/{self.processes[node].pid}/status").read_text() for node in self.up())
        return max(int(re.findall(r"VmHWM:\s*(\d+)", status)[0]) for status in statuses) >> 10

    def longest_sync_ms(self) -> int:
        return max(map(int, re.findall(r"^log-writer (\d+)$", (self.dir / "syncs").read_text(), re.MULTILINE)))

    def closed_loop(self, seconds: int, *more: str) -> "Bench":
        return Bench(self, "capacity", seconds, ["--only-capacity", *more, *["--joined"] * self.setup.joined])

    def yardstick(self, seconds: int) -> "Bench":
        """The closed loop that a crowd is compared with. Single calls get the crowd's connections, whose number alone slows them down."""
        return self.closed_loop(seconds, *[f"--buyers={SINGLE_CONNECTIONS}"] * (not self.setup.joined))

    def crowd(self, seconds: int, capacity: float, percent: int, *more: str) -> "Bench":
        options = [f"--capacity={capacity:.0f}", f"--at={percent}", *more, *["--joined"] * self.setup.joined]
        if self.setup.proxied or not self.setup.joined and percent > 100:
            options.append(f"--connections={PROXIED_CONNECTIONS if self.setup.proxied else SINGLE_CONNECTIONS}")
        return Bench(self, f"{percent} % of {capacity:.0f}", seconds, options)


class Bench:
    """One measurement. The constructor returns when its load has begun."""

    def __init__(self, shop: Shop, name: str, seconds: int, options: list[str], key: str = "") -> None:
        self.shop, self.name, self.seconds = shop, name, seconds
        pids = ",".join(str(shop.processes[node].pid) for node in shop.up())
        command = [str(shop.generator), "bench", "overload", "--json", f"--seconds={seconds}", f"--pids={pids}", *options]
        environment = shop.environment() | ({"HOLDFAST_SHOP_KEY": key} if key else {})
        with (shop.dir / f"{name}.log").open("w") as log:
            self.process = shop.enter_context(subprocess.Popen(command, stdout=subprocess.PIPE, stderr=log, env=environment))
        shop.callback(self.process.kill)
        until("the load", lambda: "measuring" in shop.log(name) or self.process.poll() is not None)

    def result(self) -> Result:
        """Waits for the end, and prints the figures. The generator fails if the units sold do not match its answers."""
        shop, (output, _) = self.shop, self.process.communicate(timeout=self.seconds + 2 * PATIENCE_SECONDS)
        if self.process.returncode:
            raise RuntimeError(f"the generator failed: {shop.log(self.name)}")
        report = json.loads(output)
        if len(shop.up()) == len(shop.members) and any("unreachable" in note for note in report["notes"]):
            raise RuntimeError(f"a running node refused a connection: {report['notes']}")
        result = Result(report["points"][0] | report["curve"][0], shop.term() - shop.first_term, shop.peak_mib(), shop.longest_sync_ms())
        print(f"       {shop.program}, {shop.setup}, {self.name}: {result}", flush=True)
        if result.ms("steps", "p50") < shop.setup.sync_ms:
            raise RuntimeError("the syncs are not slow")
        return result
