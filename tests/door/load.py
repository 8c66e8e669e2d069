"""Load from wrk, and comparisons of two kinds of it."""

import argparse
import json
import secrets
import subprocess
from collections.abc import Callable, Iterable
from pathlib import Path
from statistics import median
from typing import NamedTuple

from cluster import HOST, PATIENCE_SECONDS, TOP, Checks, arguments, order_of

BUYERS = [f"buyer-{number}" for number in range(20_000)]


class Round(NamedTuple):
    per_second: float  # only answers with 2xx
    p99_ms: float
    failed: int  # other answers, and requests without one
    seconds: float


def load_arguments(purpose: str | None, rounds: int) -> argparse.ArgumentParser:
    parser = arguments(purpose)
    parser.add_argument("--rounds", type=int, default=rounds)
    parser.add_argument("--seconds", type=int, default=2, help="length of each measurement")
    return parser


def order(buyer: str, credential: str = "") -> str:
    """A request for load.lua."""
    body = json.dumps(order_of(buyer), separators=(",", ":"))
    authorization = credential and f"Authorization: Bearer {credential}\r\n"
    head = f"POST /v1/orders HTTP/1.1\r\nHost: {HOST}\r\n{authorization}Content-Type: application/json\r\nContent-Length: {len(body)}\r\n"
    return f"{head}Idempotency-Key: \f\r\n\r\n{body}\f"


def prepare(file: Path, requests: Iterable[str]) -> Path:
    file.write_bytes("".join(requests).encode())
    return file


def wrk(port: int, requests: Path, seconds: int, connections: int = 100) -> Round:
    command = ["wrk", "-t1", f"-c{connections}", f"-d{seconds}s", "-s", f"{TOP}/tests/door/load.lua", f"http://{HOST}:{port}"]
    output = subprocess.check_output([*command, "--", secrets.token_hex(4), requests], text=True, timeout=seconds + PATIENCE_SECONDS)
    words = output.splitlines()[-1].split()
    told = dict(zip(words[::2], map(float, words[1::2])))
    if not told["expected"]:
        raise RuntimeError(f"no request succeeded:\n{output}")
    return Round(told["expected"] / told["seconds"], told["p99_ms"], int(told["non_2xx"] + told["lost"]), told["seconds"])


def compare(checks: Checks, what: str, least: float, rounds: int, measured: Callable[[], Round], base: Callable[[], Round]) -> None:
    """Runs both in turn. Each goes first in every other round, because a cluster slows down as its state grows."""
    pairs = [(measured(), base()) if number % 2 else (base(), measured())[::-1] for number in range(rounds)]
    ratios = [one.per_second / other.per_second for one, other in pairs]
    rates = " and ".join(f"{median(one.per_second for one in side):,.0f}" for side in zip(*pairs))
    failed = [sum(one.failed for one in side) for side in zip(*pairs)]
    spread = f"rounds {min(ratios):.2f} to {max(ratios):.2f}"
    checks.that(median(ratios) >= least, f"{what}: {median(ratios):.3f}, at least {least} ({spread}; {rates} orders/s)")
    checks.that(not any(failed), f"{what}: {failed[0]} and {failed[1]} requests without 2xx")
