"""A Vendure with the packed plugin, installed outside the checkout by the manual's commands, on PostgreSQL; and its two APIs."""

import json
import os
import secrets
import shlex
import shutil
import signal
import subprocess
import tempfile
import threading
from collections.abc import Iterator
from contextlib import ExitStack, closing, contextmanager
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from typing import Any, ClassVar

from harness import HOST, PATIENCE_SECONDS, TOP, Cluster, blocks, run, until

ORDER = "... on Order { id code state holdfastExpiresAt }"
# As a proxy would allow.
IN_FLIGHT = threading.Semaphore(32)
RELEASE_0_4 = "c2ccf60"
PACKAGES = ("@vendure/core", "@vendure-community/stripe-plugin", "@vendure-community/mollie-plugin", "stripe", "@mollie/api-client", "nock")


class Failed(OSError):
    """No answer, or one with errors."""


def pinned(clone: Path, *packages: str) -> list[str]:
    """With the versions that the plugin is developed with."""
    versions = json.loads((clone / "sdk/vendure/package.json").read_text())["devDependencies"]
    return [f"{name}@{versions[name]}" for name in packages]


def install(folder: Path) -> Path:
    """Leaves a shop in `folder`, with the plugin of 0.4.0 until `swap_plugin`. Returns the clone that its packages came from."""
    clone, shop = folder / "clone", folder / "shop"
    run("git", "clone", "--quiet", TOP, clone)
    shop.mkdir()
    (shop / "package.json").write_text("{}")
    env = os.environ | {"npm_config_audit": "false"}
    run("npm", "install", "--ignore-scripts", *pinned(clone, *PACKAGES), "pg@8", cwd=shop, env=env)
    run("bash", "-ec", blocks("docs/vendure.md", "Set it up")[0].replace("CLONE", shlex.quote(str(clone))), cwd=shop, env=env)
    for name in ("example/store.ts", "test/faulty.ts", "test/providers.ts"):
        (shop / name).parent.mkdir(exist_ok=True)
        shutil.copy(clone / "sdk/vendure" / name, shop / name)
    options = ["--strict", "--skipLibCheck", "--experimentalDecorators", "--target", "es2022", "--module", "nodenext", "--types", "node"]
    run("tsc", *options, "test/faulty.ts", cwd=shop)
    released = clone / "sdk/vendure/released"
    released.mkdir()
    run("bash", "-ec", f"git archive {RELEASE_0_4}:sdk/vendure src tsconfig.json | tar -xC sdk/vendure/released", cwd=clone)
    run("tsc", "--outDir", shop / "other-plugin", cwd=released)
    swap_plugin(shop)
    return clone


def swap_plugin(shop: Path) -> None:
    installed, other = shop / "node_modules/holdfast-vendure/dist", shop / "other-plugin"
    aside = installed.rename(shop / "aside")
    other.rename(installed)
    aside.rename(other)


def postgresql(cluster: Cluster) -> Path:
    """Starts a server that listens only in the returned folder."""
    programs = max(Path("/usr/lib/postgresql").glob("*/bin"), key=lambda path: float(path.parent.name))
    folder = Path(cluster.enter_context(tempfile.TemporaryDirectory(prefix="holdfast-")))
    owner = []
    if os.geteuid() == 0:
        shutil.chown(folder, "postgres")
        owner = ["runuser", "-u", "postgres", "--"]
    control = [*owner, programs / "pg_ctl", "--pgdata", folder / "data"]
    run(*owner, programs / "initdb", "--no-sync", "--auth=trust", "--username=vendure", "--encoding=UTF8", folder / "data", cwd=folder)
    run(*control, "start", "--log", folder / "log", "--options", f"-k {folder} -c listen_addresses=", cwd=folder)
    cluster.callback(run, *control, "stop", "--mode=immediate", cwd=folder)
    return folder


class Server:
    """One process of Vendure. It is started again when it has killed itself."""

    started: ClassVar[list["Server"]] = []

    def __init__(self, cluster: Cluster, settings: dict[str, Any], how: str) -> None:
        self.port: int = settings["port"]
        self.shop, self.log = cluster.dir / "shop", cluster.dir / f"vendure-{self.port}.log"
        self.env = os.environ | {"TRIAL": json.dumps(settings)}
        self.kills = 0
        self.lock = threading.Lock()
        self.start(how)
        cluster.callback(self.stop)
        self.started.append(self)

    @classmethod
    @contextmanager
    def all_frozen(cls) -> Iterator[None]:
        with ExitStack() as thaw:
            for server in cls.started:
                server.process.send_signal(signal.SIGSTOP)
                thaw.callback(server.process.send_signal, signal.SIGCONT)
            yield

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()

    def start(self, how: str) -> None:
        with self.log.open("a") as log:
            # Its outbox may reach a planted kill before it is ready.
            before = self.starts()
            self.process = subprocess.Popen(["node", "test/faulty.js", how], cwd=self.shop, env=self.env, stdout=log, stderr=log)
        until("Vendure", lambda: self.starts() > before or self.process.poll() is not None)

    def starts(self) -> int:
        return self.log.read_text().splitlines().count("ready")

    def revive(self) -> None:
        """Returns when it serves."""
        with self.lock:
            while self.process.poll() is not None:
                assert self.process.returncode == -signal.SIGKILL, f"Vendure has ended with {self.process.returncode}"
                self.kills += 1
                self.start("again")


class Session:
    def __init__(self, server: Server, api: str = "shop-api") -> None:
        self.server, self.api, self.token = server, api, ""

    def ask(self, query: str, **variables: object) -> Any:
        """The value of the request's only field."""
        headers = {"Content-Type": "application/json"} | ({"Authorization": f"Bearer {self.token}"} if self.token else {})
        with IN_FLIGHT, closing(HTTPConnection(HOST, self.server.port, timeout=PATIENCE_SECONDS)) as connection:
            self.server.revive()
            try:
                connection.request("POST", f"/{self.api}", json.dumps({"query": query, "variables": variables}), headers)
                answer = connection.getresponse()
                body = json.load(answer)
            except (ConnectionError, HTTPException) as error:
                raise Failed("no answer") from error
        self.token = answer.headers.get("vendure-auth-token", self.token)
        if "errors" in body:
            raise Failed(body["errors"][0]["message"])
        return next(iter(body["data"].values()))

    def do(self, call: str, fields: str = "") -> Any:
        """A mutation that must succeed."""
        result = self.ask(f"mutation {{ {call} {{ {fields} ... on ErrorResult {{ message }} }} }}")
        assert "message" not in result, f"{call}: {result}"
        return result

    def refusal(self, query: str) -> str:
        """The request's error. Empty if it has none."""
        try:
            self.ask(query)
        except Failed as failure:
            return str(failure)
        return ""

    def sign_up(self, name: str) -> "Session":
        password = secrets.token_hex(8)
        self.do(f'registerCustomerAccount(input: {{ emailAddress: "{name}@example.org", password: "{password}" }})')
        self.do(f'login(username: "{name}@example.org", password: "{password}")')
        return self

    def add(self, variant: int, quantity: int = 1) -> str | None:
        """The reason if it is refused."""
        call = f"addItemToOrder(productVariantId: {variant}, quantity: {quantity})"
        reason: str | None = self.ask(f"mutation {{ {call} {{ ... on OrderInterceptorError {{ why: interceptorError }} }} }}").get("why")
        return reason

    def fill(self, units: dict[int, int], guest: str = "") -> "Session":
        for variant, quantity in units.items():
            assert self.add(variant, quantity) is None
        if guest:
            self.name(guest)
        self.do("setOrderShippingMethod(shippingMethodId: 1)")
        return self

    def name(self, guest: str) -> None:
        self.do(f'setCustomerForOrder(input: {{ emailAddress: "{guest}@example.org", firstName: "{guest}", lastName: "Guest" }})')

    def remove(self, sku: str) -> "Session":
        lines = self.ask("{ activeOrder { lines { id productVariant { sku } } } }")["lines"]
        self.do(f"removeOrderLine(orderLineId: {next(line['id'] for line in lines if line['productVariant']['sku'] == sku)})")
        return self

    def go_back(self) -> "Session":
        """Back from the payment to the cart."""
        self.do('transitionOrderToState(state: "AddingItems")')
        return self

    def check_out(self) -> Any:
        refusal = "... on OrderStateTransitionError { reason: transitionError }"
        return self.ask(f'mutation {{ transitionOrderToState(state: "ArrangingPayment") {{ {ORDER} {refusal} }} }}')

    def pay(self, method: str = "card") -> Any:
        refusal = "... on IneligiblePaymentMethodError { reason: eligibilityCheckerMessage }"
        return self.ask(f'mutation {{ addPaymentToOrder(input: {{ method: "{method}", metadata: {{}} }}) {{ {ORDER} {refusal} }} }}')
