#!/usr/bin/env python3
"""Check a finished draw, and print its tickets in drawn order, one a line.

Follows "Recompute a draw" in docs/reference/draw-proof.md.
Exits with 1 on a mismatch, and with 2 if there is no finished draw to read.
"""

import argparse
import hashlib
import json
import sys
from typing import Any
from urllib.parse import quote
from urllib.request import urlopen


def sha256(*parts: bytes) -> bytes:
    return hashlib.sha256(b"".join(parts)).digest()


def fetch(url: str) -> Any:
    with urlopen(url, timeout=30) as answer:
        return json.load(answer)


def read_receipts(line_url: str) -> list[bytes]:
    receipts: list[bytes] = []
    start = 0
    while start is not None:
        page = fetch(f"{line_url}/roll?from={start}")
        receipts += map(bytes.fromhex, page["receipts"])
        start = page.get("next")
    return receipts


def checked_seed(draw: dict[str, Any], receipts: list[bytes]) -> bytes:
    """Return the seed, or exit if commitment, roll or seed is wrong."""
    secret = bytes.fromhex(draw["secret"])
    if sha256(secret).hex() != draw["commitment"]:
        sys.exit("mismatch: the secret does not give the commitment")
    roll = bytes(32)
    for receipt in receipts[: draw["drawn"]]:
        roll = sha256(roll, receipt)
    if len(receipts) < draw["drawn"] or roll.hex() != draw["roll"]:
        sys.exit("mismatch: the receipts do not give the roll")
    seed = sha256(b"holdfast line 1", secret, roll, (draw["number"] or "").encode())
    if seed.hex() != draw["seed"]:
        sys.exit("mismatch: secret, roll and number do not give the seed")
    return seed


def ticket_of(rank: int, drawn: int, seed: bytes) -> int:
    """Follow one rank through the 90 rounds of swap-or-not."""
    position = rank
    for round_number in range(90):
        prefix = seed + bytes([round_number])
        pivot = int.from_bytes(sha256(prefix)[:8], "little") % drawn
        other = (pivot + drawn - position) % drawn
        higher = max(position, other)
        coins = sha256(prefix, (higher // 256).to_bytes(4, "little"))
        if (coins[higher % 256 // 8] >> (higher % 8)) & 1:
            position = other
    return position


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("api", help="URL of a node's API")
    parser.add_argument("sku", help="name of the SKU")
    parser.add_argument("--first", type=int, metavar="N", help="print only N tickets")
    args = parser.parse_args()
    if args.first is not None and args.first < 0:
        parser.error("--first must not be negative")
    line_url = f"{args.api.rstrip('/')}/v1/skus/{quote(args.sku, safe='')}/line"
    try:
        draw = fetch(line_url).get("draw")
        if not draw or not draw["seed"]:
            parser.exit(2, f"{args.sku} has no finished draw\n")
        receipts = read_receipts(line_url)
    except (OSError, ValueError) as error:
        parser.exit(2, f"cannot read {line_url}: {error}\n")
    seed = checked_seed(draw, receipts)
    for rank in range(draw["drawn"])[: args.first]:
        print(ticket_of(rank, draw["drawn"], seed))


if __name__ == "__main__":
    main()
