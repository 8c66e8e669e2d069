"""What the Python scripts share: real nodes on loopback, processes that end with the script, requests, waiting, findings.

`.ci/python` and the other scripts of `.ci` put this folder on the search path.
"""

import argparse
import itertools
import json
import math
import os
import re
import secrets
import shutil
import signal
import ssl
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Collection, Iterator
from contextlib import ExitStack, closing, contextmanager, suppress
from http.client import HTTPConnection, HTTPSConnection
from pathlib import Path
from typing import Any, NamedTuple, NoReturn
from urllib.parse import urlsplit

TOP = Path(__file__).resolve().parents[2]
HOST = "127.0.0.1"
NODES = (1, 2, 3)
LISTENERS = ("api", "admin", "peer")
SKU = "tee"
# For one request or process. A command or a condition gets twice as long.
PATIENCE_SECONDS = 60


class Answer(NamedTuple):
    status: int
    text: str

    @property
    def body(self) -> Any:
        return json.loads(self.text)


class Refused(OSError):
    """An answer other than 2xx, or one that lacks what was asked for."""


class Checks:
    """Prints each finding, and ends with exit code 1 if one failed."""

    def __init__(self) -> None:
        self.failed = 0

    def that(self, holds: bool, what: str) -> None:
        # One write, because threads may share the checks.
        print(f"{'ok' if holds else 'FAILED':6} {what}\n", end="", flush=True)
        self.failed += not holds

    def none(self, found: Collection[object], what: str) -> None:
        """Counts what must not exist, and shows the first few."""
        self.that(not found, f"{what}: {len(found)}" + "".join(f"\n       {one}" for one in itertools.islice(found, 3)))

    def median_at_most(self, most: float, what: str, measure: Callable[[], list[float]]) -> None:
        """A bound of speed, judged as `compare` does: by the 95 % interval of the median. If that has the bound in it, measures again."""
        values: list[float] = []
        for _ in range(2):
            values = sorted(values + measure())
            count = len(values)
            rank = sum(40 * sum(math.comb(count, below) for below in range(at + 1)) <= 2**count for at in range(count))
            low, high = (values[rank - 1], values[-rank]) if rank else (-math.inf, math.inf)
            told = f"{what}: interval {low:.3f} to {high:.3f}, at most {most:g}"
            if not low <= most < high:
                return self.that(high <= most, told)
        print("UNDECIDED" if high - low <= most / 10 else "TOO NOISY", told, flush=True)

    def aim(self, is_met: bool, what: str) -> None:
        """A speed that we would like to reach. A miss is reported, and is no failure."""
        print(f"{'ok' if is_met else 'MISSED':6} {what}", flush=True)
        if not is_met and (misses := os.environ.get("HOLDFAST_MISSES")):
            with open(misses, "a") as file:
                print(f"{Path(sys.argv[0]).name}: {what}", file=file)

    def end(self) -> NoReturn:
        sys.exit(1 if self.failed else 0)


def arguments(purpose: str | None, with_image: bool = False) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(description=purpose)
    parser.add_argument("holdfast", type=lambda path: Path(path).resolve(), help="path of the program")
    parser.add_argument("--base-port", type=int, default=os.environ.get("HOLDFAST_TEST_PORT", "21000"), help="the first of 100 free ports")
    if with_image:
        parser.add_argument("--image", default="docker.io/library/debian:trixie-slim", help="a Debian image for buildah")
    return parser


def run(*command: object, seconds: float | None = None, cwd: Path | None = None, env: dict[str, str] | None = None) -> str:
    """The output of a command, which must succeed."""
    words = [str(word) for word in command]
    done = subprocess.run(words, cwd=cwd, env=env, capture_output=True, text=True, timeout=seconds, check=False)
    if done.returncode != 0:
        raise RuntimeError(f"{' '.join(words)} exited with {done.returncode}:\n{done.stdout}{done.stderr}")
    return done.stdout.strip()


def http(
    method: str, url: str, body: object = None, credential: str = "", key: str = "", tls: ssl.SSLContext | None = None, version: str = ""
) -> Answer:
    """One request, past any proxy. One with a body gets a new idempotency key unless it has `key`."""
    headers = {
        "Content-Type": "application/json",
        "Idempotency-Key": key or ("" if body is None else secrets.token_hex(8)),
        "If-Match": version,
        "Authorization": credential and f"Bearer {credential}",
    }
    scheme, address, *_ = urlsplit(url)
    with closing(HTTPSConnection(address, context=tls) if scheme == "https" else HTTPConnection(address)) as connection:
        connection.timeout = PATIENCE_SECONDS
        sent = {name: value for name, value in headers.items() if value}
        connection.request(method, url.removeprefix(f"{scheme}://{address}"), None if body is None else json.dumps(body), sent)
        answer = connection.getresponse()
        return Answer(answer.status, answer.read().decode())


def call(url: str, body: object = None, method: str = "", credential: str = "") -> Any:
    """The JSON of a request that must succeed: GET, or POST if there is a body."""
    answer = http(method or ("GET" if body is None else "POST"), url, body, credential)
    if answer.status // 100 != 2:
        raise Refused(f"{url}: {answer}")
    return answer.body


def until(what: str, holds: Callable[[], object], pause: Callable[[float], None] = time.sleep) -> None:
    """Waits for a condition. A failed request counts as not yet."""
    deadline = time.monotonic() + 2 * PATIENCE_SECONDS
    while time.monotonic() < deadline:
        with suppress(OSError):
            if holds():
                return
        pause(0.05)
    raise TimeoutError(f"waited in vain for {what}")


def order_of(buyer: str) -> dict[str, Any]:
    return {"buyer": buyer, "lines": [{"sku": SKU, "quantity": 1}]}


def blocks(page: str, heading: str) -> list[str]:
    """The commands in one section of the manual, block by block, without prompts."""
    section = re.split(r"\n##+ ", re.split(rf"\n##+ {re.escape(heading)}\n", (TOP / page).read_text())[1])[0]
    found = re.findall(r"```(?:sh|console)\n(.*?)```", section, re.DOTALL)
    assert found, f"{page} has no commands under {heading}"
    return [re.sub(r"^[#$] ", "", block, flags=re.MULTILINE) for block in found]


def isolate() -> None:
    """Starts the script again with its own network, which has only loopback, and its own mounts and /run. Needs root."""
    if not os.environ.get("HOLDFAST_TEST_ISOLATED"):
        direct = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
        again = ["unshare", "--net", "--mount", sys.executable, *sys.orig_argv[1:]]
        os.execvpe("unshare", again, direct | {"HOLDFAST_TEST_ISOLATED": "yes"})
    run("ip", "link", "set", "lo", "up")
    run("mount", "-t", "tmpfs", "-o", "mode=755", "none", "/run")


class Site(ExitStack):
    """A folder outside the checkout, and the processes that run in it. A failure prints the ends of their logs.

    Node N listens at the base port + 10 N (api), + 1 (admin) and + 2 (peer), as in `holdfast dev`.
    """

    def __init__(self, program: Path, base_port: int) -> None:
        super().__init__()
        self.program, self.base_port = program.resolve(), base_port
        self.dir = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="holdfast-")))
        # Holds the configuration, the secrets and the directories of the nodes.
        self.data = self.dir / "cluster"
        self.members: tuple[int, ...] = NODES
        self.operator_key = ""
        self.tls: ssl.SSLContext | None = None
        self.push(lambda failure, *_: self.print_logs() if failure else None)

    def print_logs(self) -> None:
        for log in sorted(self.dir.glob("*.log")):
            print(f"--- {log.name}", *log.read_text().splitlines()[-10:], sep="\n", file=sys.stderr)

    def log(self, name: str) -> str:
        return (self.dir / f"{name}.log").read_text()

    def port(self, node: int, listener: str = "api") -> int:
        return self.base_port + 10 * node + LISTENERS.index(listener)

    def address(self, node: int, listener: str = "api") -> str:
        return f"{HOST}:{self.port(node, listener)}"

    def url(self, node: int, listener: str = "api") -> str:
        return f"{'https' if self.tls else 'http'}://{self.address(node, listener)}"

    def urls(self, listener: str) -> str:
        return ",".join(self.url(node, listener) for node in self.members)

    def endpoints(self) -> list[str]:
        return [f"--api={self.urls('api')}", f"--admin={self.urls('admin')}"]

    def environment(self) -> dict[str, str]:
        """All that a command of the program inherits: the caller's shell may name a real cluster."""
        return {"HOLDFAST_API": self.urls("api"), "HOLDFAST_ADMIN": self.urls("admin"), "HOLDFAST_KEY": self.operator_key}

    def run(self, *words: object, seconds: float = 2 * PATIENCE_SECONDS) -> str:
        """The output of a command of the program, which must succeed."""
        return run(self.program, *words, seconds=seconds, cwd=self.dir, env=self.environment())

    def ask(self, *words: object) -> Any:
        return json.loads(self.run(*words, "--json"))

    def start(self, name: str, *command: object) -> subprocess.Popen[bytes]:
        with open(self.dir / f"{name}.log", "wb") as log:
            process = subprocess.Popen([str(word) for word in command], cwd=self.dir, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        self.callback(process.wait, 2 * PATIENCE_SECONDS)
        self.callback(process.terminate)
        return process

    def dev(self, *program: object) -> subprocess.Popen[bytes]:
        """Starts `holdfast dev` and waits until it sells."""
        dev = self.start("dev", *(program or [self.program]), "dev", "--data", self.data.name, "--base-port", self.base_port)
        until("the cluster", lambda: "\nready" in self.log("dev"))
        return dev

    def kill(self, node: int) -> None:
        os.kill(int((self.data / f"node-{node}.pid").read_text()), signal.SIGKILL)

    def become_operator(self) -> None:
        self.operator_key = self.run("key", "root", "--secret-file", self.data / "access.secret")

    def container(self, image: str) -> str:
        name = run("buildah", "from", "--quiet", image)
        self.callback(run, "buildah", "rm", name)
        return name


class Cluster(Site):
    """Three nodes, or other `members`, with a configuration of the script's choice. It can stop and start each of them."""

    def __init__(self, program: Path, base_port: int) -> None:
        super().__init__(program, base_port)
        self.data = self.dir
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        self.secret = secrets.token_hex(16)
        self.node_environment: dict[str, str] = {}
        self.node_options: list[str] = []
        self.callback(self.kill_all)

    def configure(self, settings: str, peer_host: str = HOST) -> None:
        """`settings` begin in the section `cluster`. `{node}` in `peer_host` stands for the id."""
        members = "".join(self.entry(node, peer_host) for node in self.members)
        (self.dir / "cluster.toml").write_text(f'[cluster]\nsecret = "{self.secret}"\n{settings}\n{members}')

    def new_access_secret(self) -> str:
        """Returns the settings that name it."""
        self.run("access", "init")
        return '\n[access]\nsecret_file = "access.secret"'

    def entry(self, node: int, peer_host: str) -> str:
        text = f'[[members]]\nid = {node}\napi = "{self.address(node)}"\nadmin = "{self.address(node, "admin")}"\n'
        return f'{text}peer = "{peer_host.format(node=node)}:{self.port(node, "peer")}"\n'

    def launch(self, node: int, how: str) -> None:
        threads = {"TOKIO_WORKER_THREADS": str(max(1, len(os.sched_getaffinity(0)) // len(NODES)))}
        env = threads | os.environ | self.node_environment
        command = [str(self.program), "serve", how, "--stop-on-stdin-close", f"--node={node}"]
        command += [f"--config={self.dir}/cluster.toml", f"--data={self.dir}/node-{node}", *self.node_options]
        with (self.dir / f"node-{node}.log").open("a") as log:
            self.processes[node] = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=log, stderr=log, env=env)

    def serve(self, *nodes: int) -> None:
        """Starts or restarts these nodes, and waits until they are ready."""
        for node in nodes:
            if node in self.processes and self.processes[node].returncode is None:
                self.processes[node].communicate(timeout=PATIENCE_SECONDS)
            self.launch(node, "--bootstrap")
        until(f"nodes {nodes}", lambda: all(map(self.is_ready, nodes)))

    def join(self, node: int, peer_host: str = HOST) -> None:
        """Starts a new node, and does not wait for it."""
        with (self.dir / "cluster.toml").open("a") as file:
            file.write(self.entry(node, peer_host))
        self.launch(node, "--join")

    def open(self) -> None:
        """Starts all nodes, and creates one SKU with ample stock."""
        self.serve(*self.members)
        self.run("sku", "create", SKU, "--stock", "1000000000")

    def kill(self, node: int) -> None:
        self.processes[node].kill()
        self.processes[node].wait()

    def kill_all(self) -> None:
        for node in self.processes:
            self.kill(node)

    def upgrade(self, program: Path) -> None:
        """Restarts one node after the other with this program."""
        self.program = program.resolve()
        for node in self.members:
            self.serve(node)

    def restore(self, backup: Path, *options: object) -> Any:
        """Puts a restored cluster in place of this one. It is catching up, unless it is `--open`. Returns the report of the restore."""
        self.kill_all()
        out = Path(tempfile.mkdtemp(dir=self.dir)) / "restored"
        report = json.loads(self.run("restore", backup, *options, "--out", out, "--json", seconds=10 * PATIENCE_SECONDS))
        for node in self.members:
            shutil.rmtree(self.dir / f"node-{node}")
            (out / f"node-{node}").rename(self.dir / f"node-{node}")
        self.serve(*self.members)
        return report

    def is_ready(self, node: int) -> bool:
        if self.processes[node].poll() is not None:
            raise RuntimeError(f"node {node} has ended")
        # A node writes this file when it has its ports. Until then, another program might answer there.
        return (self.dir / f"node-{node}.pid").exists() and http("GET", f"{self.url(node)}/readyz", tls=self.tls).status == 200

    def buy(self, node: int, credential: str = "", key: str = "") -> Answer:
        """Orders one unit for ann, and repeats the request for as long as the node asks for that."""
        key, deadline = key or secrets.token_hex(8), time.monotonic() + PATIENCE_SECONDS
        while True:
            answer = http("POST", f"{self.url(node)}/v1/orders", order_of("ann"), credential, key, self.tls)
            if "retry_after_ms" not in answer.text or time.monotonic() > deadline:
                return answer
            time.sleep(answer.body["retry_after_ms"] / 1000)

    def sku(self) -> Any:
        return self.ask("sku", "show", SKU)

    def up(self) -> list[int]:
        """The nodes that were not killed."""
        return [node for node in self.members if self.processes[node].returncode is None]

    def leader(self) -> int:
        leaders: list[int] = []

        def has_one() -> bool:
            leaders[:] = [node for node in self.up() if self.metric(node, "holdfast_raft_is_leader")]
            return len(leaders) == 1

        until("one leader", has_one)
        return leaders[0]

    def metric(self, node: int, name: str) -> float:
        page = http("GET", f"{self.url(node, 'admin')}/metrics", credential=self.operator_key, tls=self.tls).text
        for line in page.splitlines():
            if line.startswith(f"{name} "):
                return float(line.split()[1])
        raise Refused(f"node {node} has no metric {name}")

    def processor_seconds(self) -> float:
        """User and system time of all nodes."""
        stats = (Path(f"/proc/{node.pid}/stat").read_text().rsplit(")", 1)[1].split() for node in self.processes.values())
        return sum(int(stat[11]) + int(stat[12]) for stat in stats) / os.sysconf("SC_CLK_TCK")

    def peers_encrypted(self) -> list[bool]:
        """For each member, whether it neither has nor takes a plain connection to a peer."""
        health = call(f"{self.url(self.leader(), 'admin')}/v1/cluster/health", credential=self.operator_key)
        return [bool((member.get("facts") or {}).get("peers_encrypted")) for member in health["members"]]

    def ask_for_keys(self) -> str:
        """Changes to mode `keys`, and returns the key of a shop."""
        self.become_operator()
        shop_key = self.run("key", "create", "shop-web", "--role", "shop")
        self.run("access", "keys")
        return shop_key


@contextmanager
def running(
    program: Path, base_port: int, settings: str = "", access_secret: bool = False, members: tuple[int, ...] = NODES
) -> Iterator[Cluster]:
    """A new cluster with ample stock of one SKU."""
    with Cluster(program, base_port) as cluster:
        cluster.members = members
        cluster.configure(settings + (cluster.new_access_secret() if access_secret else ""))
        cluster.open()
        yield cluster
