"""Requests signed by PyPI's http-message-signatures pass. With any signed byte flipped they are 401."""

import http.client
import time
from collections import Counter
from collections.abc import Iterator
from datetime import datetime, timedelta
from typing import Any

import jwt
import requests
from harness import HOST, NODES, Checks, arguments, order_of, running
from http_message_signatures import HTTPMessageSigner, HTTPSignatureKeyResolver, algorithms

# Method, target and body, and the headers by their names.
Parts = dict[str, bytes]
HEADERS = ("Content-Digest", "Idempotency-Key", "Signature-Input", "Signature")


class Secret(HTTPSignatureKeyResolver):
    def __init__(self, secret: str) -> None:
        self.secret = secret

    def resolve_private_key(self, key_id: str) -> bytes:
        return self.secret.encode()


def sign(credential: str, method: str, target: str, body: Any = None, **parameters: Any) -> Parts:
    name, secret = credential.rsplit(".", 1)
    request = requests.Request(method, f"http://{HOST}{target}", json=body).prepare()
    content = request.body if isinstance(request.body, bytes) else b""
    covered = ["@method", "@path", "@query"]
    if content:
        request.headers["Idempotency-Key"] = "cart-1"
        covered += ["content-digest", "idempotency-key"]
    signer = HTTPMessageSigner(signature_algorithm=algorithms.HMAC_SHA256, key_resolver=Secret(secret))
    signer.sign(request, key_id=name, covered_component_ids=covered, body=content or None, **parameters)
    headers = {name: request.headers[name].encode() for name in HEADERS if name in request.headers}
    return {"method": method.encode(), "target": target.encode(), "body": content} | headers


def flipped(parts: Parts) -> Iterator[Parts]:
    """The request with one bit changed in each byte in turn. The target keeps its first slash, or it would be no HTTP."""
    for name, part in parts.items():
        for at in range(name == "target", len(part)):
            bit = 4 if part[at] in b"?=" else 1  # A target with ">" or "<" would be no HTTP either.
            yield parts | {name: part[:at] + bytes([part[at] ^ bit]) + part[at + 1 :]}


def send(port: int, parts: Parts) -> int:
    """The status of the answer. Repeats a 503 for some seconds."""
    headers = {name: parts[name] for name in HEADERS if name in parts} | {"Content-Type": b"application/json"}
    for _ in range(50):
        connection = http.client.HTTPConnection(HOST, port, timeout=10)
        connection.request(parts["method"].decode(), parts["target"].decode(), parts["body"], headers)
        status = connection.getresponse().status
        connection.close()
        if status != 503:
            break
        time.sleep(0.1)
    return status


def main() -> None:
    args, checks = arguments(__doc__).parse_args(), Checks()
    with running(args.holdfast, args.base_port, access_secret=True) as cluster:

        def expect(status: int, what: str, *asked: Parts) -> None:
            statuses = Counter(send(cluster.port(NODES[n % len(NODES)]), parts) for n, parts in enumerate(asked))
            checks.that(set(statuses) == {status}, f"{what}: {dict(statuses)}")

        key = cluster.ask_for_keys()
        name, secret = key.rsplit(".", 1)
        token = jwt.encode({"sub": "bob", "exp": int(time.time()) + 900}, secret, headers={"kid": name})
        for signer, credential, buyer in (("a shop's key", key, "ann"), ("a buyer's token", token, "bob")):
            order = sign(credential, "POST", "/v1/orders?_=1", order_of(buyer), nonce='a;"b')
            expect(401, f"an order signed with {signer}, each byte flipped", *flipped(order))
            expect(201, "the same as it was signed, at each node", order, order, order)
            expect(200, "a signed list", sign(credential, "GET", f"/v1/orders?buyer={buyer}"))
        many = [order_of(f"buyer-{n}") | {"idempotency_key": "k"} for n in range(1_000)]
        expect(200, "a signed batch of 1,000", sign(key, "POST", "/v1/orders/batch", {"orders": many}))
        earlier = datetime.now() - timedelta(seconds=10)
        expect(401, "signed a minute ago", sign(key, "POST", "/v1/orders", order_of("eve"), created=earlier - timedelta(seconds=50)))
        expect(401, "expired", sign(key, "POST", "/v1/orders", order_of("eve"), created=earlier - timedelta(seconds=5), expires=earlier))
        expect(401, "signed by an operator", sign(cluster.operator_key, "POST", "/v1/orders", order_of("eve")))
        held = cluster.sku()["held"]
        checks.that(held == 2 + len(many), f"only the good signatures have bought: {held} units")
    checks.end()


if __name__ == "__main__":
    main()
