"""Only the signature of its round decides a draw by drand. The nodes' clocks are set back to before a published round.

The relay is the script's own. Every `line draw` must name its source, because the default is a public relay.
"""

import json
import subprocess
import threading
import time
from datetime import UTC, datetime
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path

from harness import HOST, NODES, Checks, Cluster, arguments, call, http, until

ROUND, OTHER_ROUND = 32_285_085, 657_413
SIGNATURE = "81dbce51d584d90d618547f4b50391d53ace6f6b9aeb8fb67e1879427af9d0310ac0ec6f519271d9a313ee84b378d416"
OTHER_SIGNATURE = "b713718a38ae728dfd477991af2822e08d2f305e47718cef9f7848ce4050e7be41076862b98fad56e91a6b85b89cd97b"
WRONG = SIGNATURE[:-1] + "7"
PATH = f"/52db9ba70e0cc0f6eaf7803dd07447a1f5477735fd3f661792ba94600c84e971/public/{ROUND}"
DUE = 1_692_803_367 + 3 * (ROUND - 1)
FREEZE = DUE - 600
SET_UP_SECONDS = 25
RESPONSES = {
    "true": json.dumps({"round": ROUND, "signature": SIGNATURE}),
    "wrong": json.dumps({"round": ROUND, "signature": WRONG}),
    "other": json.dumps({"round": OTHER_ROUND, "signature": OTHER_SIGNATURE}),
    "portal": "<html>Sign in</html>",
}


class Relay(BaseHTTPRequestHandler):
    """The first segment of the path chooses the response."""

    def do_GET(self) -> None:
        body = RESPONSES.get(self.path.removesuffix(PATH)[1:], "").encode()
        self.send_response_only(200 if body else 404)
        self.end_headers()
        self.wfile.write(body)


def moment(second: int) -> str:
    return datetime.fromtimestamp(second, UTC).isoformat()


def start(cluster: Cluster) -> None:
    cluster.node_options = [f"--clock-offset-ms={(FREEZE - SET_UP_SECONDS - int(time.time())) * 1000}"]
    cluster.configure("")
    cluster.serve(*NODES)


def set_up(cluster: Cluster, sku: str, *beacon: str, at: int = FREEZE) -> None:
    cluster.run("sku", "create", sku, "--stock", 2)
    cluster.run("line", "set", sku, "--any-name", "--draw-at", moment(at), "--beacon", *beacon)


def freeze(cluster: Cluster, *skus: str) -> None:
    for sku in skus:
        for buyer in range(5):
            call(f"{cluster.url(1)}/v1/skus/{sku}/line", {"buyer": f"fan-{buyer}"})
    for sku in skus:
        save(cluster, sku)


def save(cluster: Cluster, sku: str) -> None:
    url = f"{cluster.url(1)}/v1/skus/{sku}/line"
    until("the freeze", lambda: call(url)["draw"]["roll"])
    (cluster.dir / f"{sku}.json").write_text(json.dumps(call(url)))


def expect(cluster: Cluster, checks: Checks, command: str, text: str, succeeds: bool = False) -> None:
    words = [str(cluster.program), "line", *command.split()]
    done = subprocess.run(words, cwd=cluster.dir, env=cluster.environment(), capture_output=True, text=True, check=False)
    holds = (done.returncode == 0) == succeeds and text in done.stdout + done.stderr
    checks.that(holds, f"line {command}: {text if holds else done}")


def true_round_only(cluster: Cluster, checks: Checks, relay: str) -> None:
    set_up(cluster, "cap", "drand", at=FREEZE + 3_600)
    expect(cluster, checks, f"set cap --draw-at {moment(FREEZE)}", f"drand:quicknet:{ROUND}", succeeds=True)
    for early in (OTHER_ROUND, ROUND - 200):
        expect(cluster, checks, f"set cap --beacon drand:quicknet:{early}", "before joining ends")
    set_up(cluster, "mug", "lottery")
    expect(cluster, checks, f"draw mug --relay {relay}/true", "give its number with --beacon")
    named = f"drand:quicknet:{ROUND}"
    for beacon, spelling in (("drand", None), (named, None), (named, "hex:96")):
        terms = {"order": "draw", "draw_at": moment(FREEZE), "beacon": beacon, "beacon_format": spelling, "any_name": True}
        board = call(f"{cluster.url(1, 'admin')}/v1/skus/mug/line", terms, "PUT")
        checks.that((board["draw"]["beacon"], board.get("beacon_format")) == (beacon, spelling), f"a node keeps {beacon}, {spelling}")
    refused = http("PUT", f"{cluster.url(1, 'admin')}/v1/skus/mug/line", terms | {"draw_at": moment(DUE), "beacon_format": None})
    checks.that("before joining ends" in refused.text, "a round is checked also if the request leaves its format as it is")
    cluster.run("sku", "create", "brief", "--stock", 1, "--closes-at", moment(DUE))
    refused = http("PUT", f"{cluster.url(1, 'admin')}/v1/skus/brief/line", terms)
    checks.that("when the sale has closed" in refused.text, "a round after the closing time is refused")
    freeze(cluster, "cap", "mug")
    checks.that("overdue" not in json.dumps(cluster.ask("status")["alarms"]), "no draw is overdue before its round is published")

    for name, text in RESPONSES.items():
        (cluster.dir / name).write_text(text)
    for number in (WRONG, OTHER_SIGNATURE, SIGNATURE.upper()):
        expect(cluster, checks, f"draw cap --beacon {number}", "This is not the signature")
    for name in ("wrong", "other", "portal"):
        expect(cluster, checks, f"draw cap --relay {relay}/{name}", "does not have the signature")
        expect(cluster, checks, f"draw cap --round-file {name}", "does not have the signature")
    expect(cluster, checks, f"draw cap --relay {relay}/none", "drand publishes this round at")
    for sku, source in (("cap", f"--relay {relay}/true/"), ("mug", "--round-file true")) * 2:
        expect(cluster, checks, f"draw {sku} {source}", SIGNATURE, succeeds=True)
    expect(cluster, checks, "verify cap --frozen cap.json", "the number is the signature", succeeds=True)
    report = cluster.ask("line", "verify", "mug", "--frozen=mug.json")
    checks.that((report["draw"]["drawn"], len(report["winners"]), report["warnings"]) == (5, 2, []), "2 of 5 win, without a warning")
    (cluster.dir / "late.json").write_text(json.dumps(json.loads((cluster.dir / "cap.json").read_text()) | {"as_of_ms": DUE * 1000}))
    expect(cluster, checks, "verify cap --frozen late.json", "already public", succeeds=True)


def main() -> None:
    parser, checks = arguments(__doc__), Checks()
    parser.add_argument("released", type=lambda path: Path(path).resolve(), help="the program of the previous release")
    args = parser.parse_args()
    relay = HTTPServer((HOST, args.base_port), Relay)
    threading.Thread(target=relay.serve_forever, daemon=True).start()
    with Cluster(args.holdfast, args.base_port) as cluster:
        start(cluster)
        true_round_only(cluster, checks, f"http://{HOST}:{args.base_port}")
        cluster.program = args.released
        expect(cluster, checks, "verify cap --frozen cap.json", "verified", succeeds=True)
    checks.end()


if __name__ == "__main__":
    main()
