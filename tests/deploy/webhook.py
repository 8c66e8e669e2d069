#!/usr/bin/env python3
"""A receiver that fails half of the time gets every event. Needs openssl, and standardwebhooks from PyPI."""

import base64
import random
import re
import secrets
import shutil
import signal
import ssl
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

from harness import PATIENCE_SECONDS, Site, arguments, call, run, until
from standardwebhooks import Webhook, WebhookVerificationError

SECRET = "whsec_" + base64.b64encode(secrets.token_bytes(32)).decode()
PATH = "/hooks/" + secrets.token_hex(8)
HANG_UP = 0
LIFE = ["order-held", "order-confirmed", "order-cancelled", "refund-due"]


class Receiver(ThreadingHTTPServer):
    """Answers each event with a random one of `statuses`."""

    request_queue_size = 128

    def __init__(self, site: Site, statuses: list[int], tls: ssl.SSLContext | None = None) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server_port}{PATH}"
        self.statuses = statuses
        self.attempts: list[str] = []
        self.accepted: dict[str, Any] = {}
        self.faults: list[str] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()
        site.callback(self.shutdown)

    def handle_error(self, request: object, client_address: object) -> None:
        """A sender that is killed resets its connections."""

    def lives(self) -> dict[str, list[str]]:
        """The types of each order's events, in the sequence in which they were first accepted."""
        assert not self.faults, self.faults
        lives: dict[str, list[str]] = {}
        for event in list(self.accepted.values()):
            data = event["data"]
            lives.setdefault(data["refund"]["order"] if "refund" in data else data["order"]["id"], []).append(event["type"])
        return lives


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    server: Receiver

    def do_POST(self) -> None:
        try:
            event = Webhook(SECRET).verify(self.rfile.read(int(self.headers["content-length"])), dict(self.headers))
            assert self.path == PATH, "a redirect was followed"
            assert self.headers["webhook-id"] == "{index}-{position}".format(**event["data"]), "the id is not the event's"
        except (WebhookVerificationError, AssertionError) as fault:
            self.server.faults.append(repr(fault))
            raise
        status = random.choice(self.server.statuses)
        self.server.attempts.append(self.headers["webhook-id"])
        if status == HANG_UP:
            self.close_connection = True
            return
        if status < 300:
            self.server.accepted.setdefault(self.headers["webhook-id"], event)
        self.send_response_only(status)
        self.send_header("Location", "/elsewhere")
        self.send_header("Content-Length", "0")
        self.end_headers()


def start(site: Site, name: str, receiver: Receiver, *options: str) -> subprocess.Popen[bytes]:
    files = ["--secret-file", "secret", "--cursor", f"{name}.cursor"]
    return site.start(name, site.program, "webhook", "--url", receiver.url, *files, *options, *site.endpoints())


def sender(site: Site, name: str, receiver: Receiver, *options: str) -> subprocess.Popen[bytes]:
    process = start(site, name, receiver, *options)
    until("the sender", lambda: "following the feed" in site.log(name))
    return process


def from_now(site: Site) -> str:
    """The option that a sender advises when it refuses to skip orders."""
    assert start(site, "lost", Receiver(site, [204])).wait(PATIENCE_SECONDS) == 2
    return "--from=" + str(re.findall(r"--from (\d+) to send only new events", site.log("lost"))[-1])


def sell(site: Site, count: int) -> list[str]:
    orders = [site.ask("buy", "demo", "--buyer", secrets.token_hex(4))["id"] for _ in range(count)]
    for order in orders:
        site.ask("order", "confirm", order)
        site.ask("order", "cancel", order)
    return orders


def every_event_arrives_through_failures_and_kills(site: Site) -> list[str]:
    receiver = Receiver(site, [200, 200, 202, 204, 307, 400, 500, HANG_UP])
    # With the usual pauses events are still waiting when it is killed.
    process = sender(site, "flaky", receiver)
    orders = sell(site, 10)
    process.kill()
    process.wait()
    orders += sell(site, 10)
    process = sender(site, "flaky", receiver, "--retry-after", "0s")
    until("the events so far", lambda: receiver.lives() == dict.fromkeys(orders, LIFE))
    site.kill(1)
    orders += sell(site, 10)
    until("every event, in sequence", lambda: receiver.lives() == dict.fromkeys(orders, LIFE))
    process.terminate()
    assert process.wait(PATIENCE_SECONDS) == 0
    assert PATH not in site.log("flaky") and SECRET[6:] not in site.log("flaky")
    print(f"ok: {len(receiver.accepted)} events in {len(receiver.attempts)} attempts, with a killed sender and a killed node")
    return orders


def a_clean_stop_repeats_nothing(site: Site) -> list[str]:
    receiver = Receiver(site, [204])
    sender(site, "flaky", receiver)
    orders = sell(site, 1)
    until("only the new events", lambda: receiver.lives() == dict.fromkeys(orders, LIFE))
    print("ok: nothing is repeated after a clean stop")
    return orders


def https_needs_a_trusted_certificate(site: Site, orders: list[str]) -> None:
    key, certificate = site.dir / "key.pem", site.dir / "certificate.pem"
    names = ["-subj", "/CN=receiver", "-addext", "subjectAltName=IP:127.0.0.1", "-addext", "basicConstraints=CA:FALSE"]
    run("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-keyout", key, "-out", certificate, *names)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(certificate, key)
    receiver = Receiver(site, [200, 503], tls)
    options = ["--from", "0", "--only", "order-confirmed"]
    process = sender(site, "untrusted", receiver, *options)
    until("the certificate to be refused", lambda: "invalid peer certificate" in site.log("untrusted"))
    process.terminate()
    assert not receiver.attempts
    sender(site, "trusted", receiver, *options, "--receiver-ca", str(certificate), "--retry-after", "0s")
    until("history by https", lambda: receiver.lives() == dict.fromkeys(orders, ["order-confirmed"]))
    print("ok: https, --from and --only")


def a_hangup_ends_the_pause_and_gone_ends_the_sender(site: Site) -> None:
    receiver = Receiver(site, [500])
    process = sender(site, "gone", receiver, "--retry-after", "1h", from_now(site))
    sell(site, 1)
    until("a failure", lambda: "not delivered" in site.log("gone"))
    receiver.statuses = [410]
    process.send_signal(signal.SIGHUP)
    assert process.wait(PATIENCE_SECONDS) == 2
    assert receiver.attempts == receiver.attempts[:1] * 2, receiver.attempts
    print("ok: SIGHUP and 410")


def halts_are_sent_on_request(site: Site) -> None:
    wanted = {
        "--sales": ["sale-paused", "sale-resumed", "stock-adjusted"],
        "--only=sale-resumed": ["sale-resumed"],
        "--imported": ["stock-adjusted"],
    }
    receivers = {option: Receiver(site, [204]) for option in wanted}
    for number, (option, receiver) in enumerate(receivers.items()):
        sender(site, f"halts-{number}", receiver, option, from_now(site))
    site.run("sku", "pause", "demo")
    site.run("sku", "resume", "demo")
    call(f"{site.url(2, 'admin')}/v1/skus/demo/adjustments", {"delta": 1, "reason": "found"})
    until("the halts", lambda: all([each["type"] for each in list(it.accepted.values())] == wanted[key] for key, it in receivers.items()))
    print("ok: --sales")


def a_cursor_that_is_ahead_ends_the_sender_for_good(site: Site) -> None:
    process = sender(site, "ahead", Receiver(site, [204]), "--from", "1000000")
    assert process.wait(PATIENCE_SECONDS) == 2 and "has not reached this position" in site.log("ahead")
    print("ok: a cursor that is ahead is refused")


def another_cluster_at_the_same_addresses_ends_the_sender(site: Site, dev: subprocess.Popen[bytes]) -> None:
    process = sender(site, "replaced", Receiver(site, [204]), from_now(site))
    dev.terminate()
    dev.wait(PATIENCE_SECONDS)
    shutil.rmtree(site.dir / "cluster")
    site.dev()
    assert process.wait(PATIENCE_SECONDS) == 1 and "start with --from" in site.log("replaced")
    print("ok: another cluster is noticed")


def main() -> None:
    args = arguments(__doc__).parse_args()
    with Site(args.holdfast, args.base_port) as site:
        (site.dir / "secret").write_text(SECRET)
        dev = site.dev()
        orders = every_event_arrives_through_failures_and_kills(site) + a_clean_stop_repeats_nothing(site)
        https_needs_a_trusted_certificate(site, orders)
        a_hangup_ends_the_pause_and_gone_ends_the_sender(site)
        halts_are_sent_on_request(site)
        a_cursor_that_is_ahead_ends_the_sender_for_good(site)
        another_cluster_at_the_same_addresses_ends_the_sender(site, dev)


if __name__ == "__main__":
    main()
