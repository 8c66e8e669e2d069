"""The rush of `holdfast dev --demo`, on a phone and a desk at once: a crowd, a killed leader, and the verdict. It must show a planted bug.

With `--shots`, `rush-night-1.png` is the picture for `docs/demo.png`, which has the font Inter and is reduced to 256 colours.
"""

import re
import subprocess
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from harness import HOST, NODES, arguments, call, http, until
from playwright.sync_api import Locator, Page, expect
from stage import Stage, press, show_as, staged

SEATS, BUYERS = 10_000, 6_000
CONTROLS = ("rush", "kill", "revive")
VERDICT_MS = 160_000
FORM = """url => document.body.appendChild(Object.assign(document.createElement("form"), { method: "post", action: url })).submit()"""
FRAME = """src => new Promise(onload => document.body.append(Object.assign(document.createElement("iframe"), { src, onload })))"""
# The share of the painted pixels that are brighter than a free seat.
LIT = """canvas => {
    const { data } = canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height);
    let painted = 0, lit = 0;
    for (let at = 0; at < data.length; at += 4) if (data[at + 3] === 255) { painted++; lit += data[at + 1] > 120; }
    return lit / painted;
}"""


class OtherSite(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        self.send_response_only(200)
        self.send_header("Content-Type", "text/html")
        self.end_headers()
        self.wfile.write(b"<!doctype html><body>")


def start(stage: Stage, *program: object) -> subprocess.Popen[bytes]:
    dev = stage.start("dev", *program, "dev", "--demo", "--base-port", stage.base_port)
    until("the demo", lambda: f"Open the demo at {stage.front}" in stage.log("dev"))
    return dev


def visit(stage: Stage, width: int) -> Page:
    page = stage.page()
    show_as(page, width, is_dark=False)
    page.goto(stage.front)
    expect(page.locator("#nodes li")).to_have_count(len(NODES))
    return page


def button(page: Page, name: str) -> Locator:
    return page.get_by_role("button", name=name)


def figure(target: Locator) -> int:
    return int(target.inner_text().replace(",", ""))


def shoot(stage: Stage, page: Page, name: str) -> None:
    if stage.options.shots:
        page.locator("#rush").screenshot(path=stage.options.shots / f"{name}.png")


def wait_for_seats(page: Page, sold: int) -> None:
    until(f"{sold} sold seats", lambda: figure(page.locator("#sold")) >= sold, lambda _: time.sleep(0.3))


def verdict(page: Page, expected: str) -> list[int]:
    expect(page.locator("#rush")).to_have_attribute("data-verdict", re.compile("."), timeout=VERDICT_MS)
    assert page.locator("#rush").get_attribute("data-verdict") == expected
    return [figure(page.locator(f"#{name}")) for name in ("sold", "twice", "lost")]


def no_other_site_can_press_the_controls(stage: Stage) -> None:
    server = stage.enter_context(ThreadingHTTPServer((HOST, stage.base_port + 1), OtherSite))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    stage.callback(server.shutdown)
    page = stage.browser.new_page()
    for control in CONTROLS:
        url = f"{stage.front}/demo/{control}"
        # Another site, another port, and a name that leads to the demo as after DNS rebinding.
        renamed = f"http://other.localhost:{stage.base_port}"
        others = [(f"http://{host}:{server.server_port}", url) for host in ("localhost", HOST)]
        for origin, target in [*others, (f"{renamed}/demo/pay", f"{renamed}/demo/{control}")]:
            page.goto(origin)
            page.evaluate("url => fetch(url, { method: 'POST', mode: 'no-cors' }).then(() => {})", target)
            with page.expect_navigation() as form:
                page.evaluate(FORM, target)
            assert form.value.status == 403, (origin, control, form.value.status)
        assert http("GET", url).status == (200 if control == "rush" else 405)
        for listener in ("api", "admin"):
            assert http("POST", f"{stage.url(1, listener)}/demo/{control}").status == 404, "a node has the controls"
    page.goto(f"http://{HOST}:{server.server_port}")
    page.evaluate(FRAME, stage.front)
    assert page.frames[1].locator("#kill").count() == 0, "another site can frame the controls"
    assert call(f"{stage.front}/demo/rush")["phase"]["name"] == "idle" and " ended (" not in stage.log("dev")


def rush(stage: Stage, night: int, page: Page, other: Page) -> None:
    """`page` presses the buttons, and `other` watches. On every third night, the check itself must bring the node back."""
    began = time.monotonic()
    press(button(page, "crowd"))
    expect(page.locator("#story")).to_contain_text("Now kill the leader")
    wait_for_seats(page, SEATS // 10)
    assert http("POST", f"{stage.front}/demo/rush").status == 200, "a second press changes nothing"
    leader = stage.call("GET", "/v1/cluster")["leader"]
    button(page, "Kill the leader").click()
    for shown in (page, other):
        expect(shown.locator("#story")).to_have_text(re.compile(f"Node {leader} is dead.*the sale goes on"))
    assert stage.log("dev").count("ended (signal 9)") == night
    assert http("POST", f"{stage.front}/demo/kill").status == 409, "the majority stays"
    wait_for_seats(page, figure(page.locator("#sold")) + SEATS // 10)
    rate = page.locator("#nodes li", has_text=f"Node {leader}").locator(".rate")
    expect(rate).to_have_text("0 orders/s")
    if night % 3:
        button(page, "Bring it back").click()
        expect(rate).to_have_text(re.compile(r"[1-9]\d* orders/s"))
    else:
        other.reload()
        wait_for_seats(other, SEATS * 3 // 5)
        shoot(stage, page, "rush-dead-desk")
        shoot(stage, other, "rush-dead-phone")
    for shown in (page, other):
        assert verdict(shown, "sound") == [SEATS, 0, 0]
        expect(shown.locator("#story")).to_have_text("Every receipt is on all 3 nodes, although you killed the leader.")
        assert shown.locator("#seats").evaluate(LIT) > 0.99
    print(f"night {night}, {time.monotonic() - began:.0f} s:", *page.locator(".result").inner_text().split(), flush=True)
    shoot(stage, page, f"rush-night-{night}")
    progress = call(f"{stage.front}/demo/rush")
    assert progress["paid"] + progress["refused"] == BUYERS
    for node in NODES:
        assert stage.call("GET", f"/v1/skus/arena-{night}", node=node)["confirmed"] == SEATS


def the_hall_sells_out_although_the_leader_dies(stage: Stage) -> None:
    pages = [visit(stage, 1280), visit(stage, 390)]
    assert pages[0].locator("#seats").evaluate(LIT) == 0
    stage.look(pages[0], "rush-empty")
    for night in range(1, stage.options.rounds + 1):
        rush(stage, night, *(pages if night % 2 else pages[::-1]))
    stage.look(pages[0], "rush-done")


def a_planted_bug_is_shown(stage: Stage) -> None:
    start(stage, "env", "HOLDFAST_PLANT=AcknowledgeBeforeCommit", stage.options.under_test.resolve())
    page = visit(stage, 1280)
    button(page, "Send the crowd").click()
    _, twice, lost = verdict(page, "faulty")
    print("planted:", *page.locator(".result").inner_text().split(), flush=True)
    assert twice > 0 and lost > 0
    expect(page.locator("#story")).to_have_text("The check has failed. Red seats are affected.")
    stage.look(page, "rush-faulty")


def main() -> None:
    parser = arguments(__doc__)
    parser.add_argument("under_test", type=Path, help="path of a holdfast-under-test that can plant bugs")
    parser.add_argument("--rounds", type=int, default=3, help="crowds in a row")
    with staged(parser, has_dev=False) as stage:
        dev = start(stage, stage.program)
        stage.play(no_other_site_can_press_the_controls, the_hall_sells_out_although_the_leader_dies)
        dev.terminate()
        assert dev.wait() == 0
        stage.play(a_planted_bug_is_shown)


if __name__ == "__main__":
    main()
