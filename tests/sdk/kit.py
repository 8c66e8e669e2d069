#!/usr/bin/env python3
"""The tests of docs/test-your-shop.md pass outside the checkout in pytest, Vitest and Jest, all at once, and again under fake clocks.

Both SDKs are installed from a git URL. Then each sends every typed field to a node, and the example shop runs its own tests.
"""

import os
import re
import shutil
import ssl
import time
from concurrent.futures import ThreadPoolExecutor

from every_field import send_every_field
from harness import TOP, Checks, Site, arguments, http, until
from install import Installed

RUNNERS = "jest@30.5.2 vitest@5.1.2"
MOST_LINES_OF_SET_UP = 10
CLOCK_IN_SCRIPT = """
test("tomorrow's opening, with a draw", async () => {
  const tomorrow = new Date(Date.now() + 86_400_000);
  await cluster.client.skus.create({ sku: "cap", stock: 1, opens_at: tomorrow });
  await expect(buy("ann", "cap")).rejects.toMatchObject({ code: "not-open" });
  await cluster.client.lines.set("cap", { order: "draw", draw_at: tomorrow });
  const { id } = await cluster.shopClient.lines.join("cap", { buyer: "ann" });
  await cluster.advance(tomorrow);
  expect((await cluster.shopClient.places.get(id)).order.status).toBe("held");
});
test("a pause keeps a hold, and its payment sends a webhook", async () => {
  const hold = await buy("ann");
  await cluster.client.skus.pause("demo");
  await cluster.advance(3_600_000);
  await cluster.shopClient.orders.confirm(hold.id, { payment: "pay-1" });
  const { body, headers } = await cluster.nextWebhook("order-confirmed");
  expect((await verifyWebhook(body, headers, cluster.env.WEBHOOK_SECRET)).event.order.id).toBe(hold.id);
});
"""
CLOCK_IN_PYTHON = """
from datetime import UTC, datetime

pytest_plugins = ["holdfast.pytest_plugin"]

def test_tomorrows_opening_with_a_draw(dev_cluster):
    client, tomorrow = dev_cluster.client, datetime.now(UTC) + timedelta(days=1)
    assert client.skus.create(sku="cap", stock=1, opens_at=tomorrow).state == "not_open"
    client.lines.set("cap", order="draw", draw_at=tomorrow, any_name=True)
    place = dev_cluster.shop_client.lines.join("cap", buyer="ann")
    dev_cluster.advance(tomorrow)
    assert dev_cluster.shop_client.places.get(place.id).order.status == "held"

def test_a_pause_keeps_a_hold_and_its_payment_sends_a_webhook(dev_cluster):
    hold = buy(dev_cluster, "ann")
    dev_cluster.client.skus.pause("demo")
    dev_cluster.advance(timedelta(hours=1))
    dev_cluster.shop_client.orders.confirm(hold.id, payment="pay-1")
    request = dev_cluster.next_webhook("order-confirmed")
    assert verify_webhook(request.body, request.headers, dev_cluster.env["WEBHOOK_SECRET"]).event.order.id == hold.id
"""
RIGHTS_IN_SCRIPT = """
import { Holdfast } from "holdfast-sdk";
test("a shop has the rights of production, also where the cluster began without keys", async () => {
  const late = await DevCluster.start();
  try {
    const keyless = new Holdfast({ admin: late.env.HOLDFAST_ADMIN });
    expect((await keyless.skus.get("demo")).sku).toBe("demo");
    for (const { client, shopClient } of [cluster, late]) {
      await shopClient.orders.create({ buyer: "ann", lines: [{ sku: "demo", quantity: 1 }], confirm: true }, { idempotencyKey: "cart" });
      await expect(shopClient.skus.get("demo")).rejects.toMatchObject({ code: "forbidden" });
      expect((await client.skus.get("demo")).sku).toBe("demo");
    }
    await expect(keyless.skus.get("demo")).rejects.toMatchObject({ code: "unauthorized" });
  } finally {
    await late.stop();
  }
}, 60_000);
"""
RIGHTS_IN_PYTHON = """
import asyncio, os, holdfast

def test_a_shop_has_the_rights_of_production(dev_cluster):
    keyless = holdfast.Holdfast(admin=os.environ["HOLDFAST_ADMIN"])
    assert keyless.skus.get("demo").sku == "demo"
    hold = buy(dev_cluster, "ann")
    for call in (lambda client: client.skus.get("demo"), lambda client: client.orders.history(hold.id)):
        assert call(dev_cluster.client)
        assert pytest.raises(RefusedError, call, dev_cluster.shop_client).value.code == "forbidden"
        assert pytest.raises(RefusedError, call, keyless).value.code == "unauthorized"

def test_a_shop_for_asyncio_has_them_in_each_loop(dev_cluster):
    client = dev_cluster.async_shop_client
    hold = asyncio.run(client.orders.create(buyer="ann", lines=[{"sku": "demo", "quantity": 1}]))
    assert asyncio.run(client.orders.confirm(hold.id, payment="pay-1")).status == "confirmed"
    assert pytest.raises(RefusedError, asyncio.run, client.skus.get("demo")).value.code == "forbidden"

def test_a_shop_that_reads_the_environment_has_them(dev_cluster_with_keys):
    client = holdfast.Holdfast(os.environ["HOLDFAST_API"], admin=os.environ["HOLDFAST_ADMIN"], key=os.environ["HOLDFAST_KEY"])
    assert client.orders.get(buy(dev_cluster_with_keys, "ann").id).status == "held"
    assert pytest.raises(RefusedError, client.skus.get, "demo").value.code == "forbidden"
"""
FAKE_TIMERS = """
import { Holdfast } from "holdfast-sdk";
beforeEach(() => void (globalThis.vi ?? jest).useFakeTimers());
test("a write to a stopped cluster has done nothing", async () => {
  await cluster.stop();
  const { skus } = new Holdfast({ admin: cluster.env.HOLDFAST_ADMIN.replace("127.0.0.1", "localhost"), retryForMs: 300 });
  await expect(skus.pause("demo")).rejects.toMatchObject({ name: "UnavailableError" });
});
test("mistakes are named", async () => {
  await expect(cluster.advance(new Date(0))).rejects.toThrow("only forward");
  await expect(DevCluster.start({ program: "./missing" })).rejects.toThrow("HOLDFAST_PROGRAM");
  await expect(DevCluster.start({ nodes: 0 })).rejects.toThrow("--nodes");
});
"""
FROZEN = """
import asyncio, freezegun, holdfast

@pytest.fixture(autouse=True)
def frozen():
    with freezegun.freeze_time():
        yield

def test_asyncio_retries_and_gives_up(dev_cluster):
    dev_cluster.stop()
    with pytest.raises(holdfast.UnavailableError):
        asyncio.run(holdfast.AsyncHoldfast(dev_cluster.env["HOLDFAST_API"], retry_for=0.3).time())

def test_a_batch_follows_the_clock(dev_cluster):
    buy(dev_cluster, "ann")
    now = dev_cluster.advance(86_400)
    [order] = dev_cluster.client.orders.create_many([{"buyer": "bob", "lines": [{"sku": "demo", "quantity": 1}]}])
    assert order.created_at >= now
"""


def run_suites(installed: Installed, checks: Checks, name: str, script: str, python: str, jest_options: str = "") -> None:
    (installed.dir / f"test_{name}.py").write_text(python)
    (installed.dir / f"{name}.test.mjs").write_text(script)
    (installed.dir / f"{name}.test.cjs").write_text(re.sub(r'import (.*) from (".*");', r"const \1 = require(\2);", script))

    def passes(command: str, tests: int) -> None:
        began, report = time.monotonic(), installed.shell(f"NO_COLOR=1 timeout 200 {command} 2>&1")
        checks.that(f"{tests} passed" in report, f"{command}: {tests} tests in {time.monotonic() - began:.1f} s")

    commands = [f"pytest test_{name}.py", f"npx vitest run --globals {name}.test.mjs", f"npx jest {name}.test.cjs {jest_options}"]
    with ThreadPoolExecutor() as threads:
        list(threads.map(passes, commands, [python.count("\ndef test_"), *[script.count("\ntest(")] * 2]))


def the_page(installed: Installed, checks: Checks) -> None:
    script, python = re.findall(r"```(?:js|python)\n(.*?)```", (TOP / "docs/test-your-shop.md").read_text(), re.DOTALL)
    for code in (script, python):
        lines = sum(map(bool, re.split(r"\n(?:def )?test", code)[0].splitlines()))
        checks.that(lines <= MOST_LINES_OF_SET_UP and not re.search("sleep|setTimeout", code), f"{lines} lines of set-up, and no sleep")
    script, python = script + CLOCK_IN_SCRIPT, python + CLOCK_IN_PYTHON
    run_suites(installed, checks, "page", script + RIGHTS_IN_SCRIPT, python + RIGHTS_IN_PYTHON)
    # Jest fakes its timers before the SDK is imported, and Vitest afterwards.
    run_suites(installed, checks, "faked", script + FAKE_TIMERS, python + FROZEN, """--config '{"fakeTimers":{"enableGlobally":true}}'""")


def the_example(site: Site, installed: Installed, checks: Checks) -> None:
    for folder in ("examples/shop", "sdk/typescript"):
        shutil.copytree(TOP / folder, site.dir / folder, ignore=shutil.ignore_patterns("node_modules", "dist"))
    report = installed.shell(f"cd '{site.dir}/examples/shop' && npm install && timeout 200 npm test")
    checks.that(bool(re.search(r"pass [1-9]", report)), f"the example shop: {re.findall(r'(?:pass|fail) [0-9]+', report)}")


def no_other_cluster(site: Site, checks: Checks) -> None:
    site.run("init", "--name=dev", site.address(1))
    folder = site.data / "node-1"
    site.tls = ssl.create_default_context(cafile=site.data / "ca.pem")
    site.start("node", site.program, "serve", "--bootstrap", "--node=1", "--config", folder / "cluster.toml")
    until("the node", lambda: http("GET", f"{site.url(1)}/readyz", tls=site.tls).status == 200)
    key = site.run("key", "root", "--secret-file", folder / "access.secret")
    got = [http("POST", f"{site.url(1, at)}/clock/advance", {"ms": 86_400_000}, key, tls=site.tls).status for at in ("api", "admin")]
    ahead = http("GET", f"{site.url(1, 'admin')}/v1/overview", credential=key, tls=site.tls).body["now_ms"] / 1000 - time.time()
    checks.that(got == [404, 404] and ahead < 60, f"an operator cannot advance the clock of a cluster of init: {got}")


def main() -> None:
    args, checks = arguments(__doc__).parse_args(), Checks()
    os.environ["HOLDFAST_PROGRAM"] = str(args.holdfast)
    with Site(args.holdfast, args.base_port) as site:
        no_other_cluster(site, checks)
        installed = Installed(site.dir / "installed", by_url=True, programs=("tour.ts",))
        installed.shell(f"npm install {RUNNERS} && pip install pytest freezegun==1.5.5")
        the_page(installed, checks)
        send_every_field(installed, checks)
        the_example(site, installed, checks)
    checks.end()


if __name__ == "__main__":
    main()
