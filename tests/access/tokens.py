"""Tokens made by PyJWT buy at every node. Altered, expired and revoked ones do not."""

import time
from typing import Any

import jwt
from harness import NODES, Checks, arguments, running


def sign(shop_key: str, claims: dict[str, Any], algorithm: str = "HS256") -> str:
    name, secret = shop_key.rsplit(".", 1)
    return jwt.encode(claims, "" if algorithm == "none" else secret, algorithm=algorithm, headers={"kid": name})


def main() -> None:
    args, checks = arguments(__doc__).parse_args(), Checks()
    with running(args.holdfast, args.base_port, access_secret=True) as cluster:

        def expect(status: int, what: str, *tokens: str) -> None:
            statuses = {cluster.buy(node, token).status for node in NODES for token in tokens}
            checks.that(statuses == {status}, f"{what}: {sorted(statuses)}")

        key, now = cluster.ask_for_keys(), int(time.time())
        claims = {"sub": "ann", "exp": now + 900}
        good = sign(key, claims)
        expect(201, f"a token of PyJWT {jwt.__version__}", good)
        altered = [good[:at] + ("B" if letter == "A" else "A") + good[at + 1 :] for at, letter in enumerate(good)]
        expect(401, f"altered at each of its {len(good)} characters", *altered)
        expect(401, "expired", sign(key, claims | {"exp": now - 600}))
        expect(401, "without exp", sign(key, {"sub": "ann"}))
        expect(401, "without a signature", sign(key, claims, "none"))
        expect(403, "of another buyer", sign(key, claims | {"sub": "bob"}))
        cluster.run("key", "revoke", "shop-web")
        expect(401, "a revoked key and its token", key, good)
        held = cluster.sku()["held"]
        checks.that(held == len(NODES), f"only the good token has bought: {held} units")
    checks.end()


if __name__ == "__main__":
    main()
