"""One shop process that makes purchases, each a hold and its confirm. Prints its figures as a line of JSON. speed.ts does the same.

HOLDFAST_KEY has a shop's key. `p50_ms` and `p99_ms` are of single calls, failed ones included.
"""

import argparse
import asyncio
import importlib
import itertools
import json
import os
import sys
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any
from uuid import uuid4

WARM_UP_SECONDS = 1.0


class Shop:
    def __init__(self, args: argparse.Namespace) -> None:
        sys.path[:0] = [str(args.sdk_dir / "src"), str(args.sdk_dir)]
        self.sdk = importlib.import_module("holdfast")
        assert Path(self.sdk.__file__ or "").is_relative_to(args.sdk_dir), f"{args.sdk_dir} has no SDK"
        self.client = (self.sdk.Holdfast if args.threads else self.sdk.AsyncHoldfast)(
            args.nodes, key=os.environ.get("HOLDFAST_KEY") or None
        )
        self.args, self.numbers = args, itertools.count()
        self.began = time.monotonic()
        self.warm_at = self.began + WARM_UP_SECONDS
        self.end_at = self.warm_at + args.seconds
        # Lists, because threads may append at the same time.
        self.calls: list[float] = []
        self.paid_at: list[float] = []
        self.errors: list[str] = []

    def pauses(self) -> Iterator[float]:
        """The seconds before each purchase of one buyer."""
        while (now := time.monotonic()) < self.end_at:
            due = self.began + next(self.numbers) / self.args.rate if self.args.rate else now
            if due >= self.end_at:
                return
            yield due - now

    def cart(self) -> dict[str, Any]:
        key, lines, metadata = str(uuid4()), [{"sku": self.args.sku, "quantity": 1}], {"channel": "web", "price": 12900}
        return {"idempotency_key": key, "buyer": str(uuid4()), "lines": lines, "reference": f"WEB-{key[:13]}", "metadata": metadata}

    def note_call(self, began: float) -> float:
        now = time.monotonic()
        if began >= self.warm_at:
            self.calls.append(now - began)
        return now

    def note_paid(self, order: Any, began: float) -> None:
        assert order.status == "confirmed", order
        self.paid_at.append(self.note_call(began))

    def note_error(self, error: Exception, began: float) -> None:
        self.note_call(began)
        self.errors.append(repr(error))

    async def buy_in_a_task(self) -> None:
        for pause in self.pauses():
            if pause > 0:
                await asyncio.sleep(pause)
            cart, payment, began = self.cart(), f"pi_{uuid4()}", time.monotonic()
            try:
                held = await self.client.orders.create(**cart)
                began = self.note_call(began)
                self.note_paid(await self.client.orders.confirm(held.id, payment=payment), began)
            except self.sdk.HoldfastError as error:
                self.note_error(error, began)

    def buy_in_a_thread(self, together: threading.Barrier) -> None:
        # Starting a thread takes long while others are busy.
        together.wait()
        for pause in self.pauses():
            if pause > 0:
                time.sleep(pause)
            cart, payment, began = self.cart(), f"pi_{uuid4()}", time.monotonic()
            try:
                held = self.client.orders.create(**cart)
                began = self.note_call(began)
                self.note_paid(self.client.orders.confirm(held.id, payment=payment), began)
            except self.sdk.HoldfastError as error:
                self.note_error(error, began)

    async def run(self) -> dict[str, object]:
        count = self.args.buyers
        threads, together = ThreadPoolExecutor(count), threading.Barrier(count)
        buyers = [
            asyncio.wrap_future(threads.submit(self.buy_in_a_thread, together)) if self.args.threads else self.buy_in_a_task()
            for _ in range(count)
        ]
        buying = asyncio.gather(*buyers)
        await asyncio.sleep(self.warm_at - time.monotonic())
        began, cpu_before = time.monotonic(), time.process_time()
        await buying
        times = {"seconds": time.monotonic() - began, "cpu_seconds": time.process_time() - cpu_before}
        calls = sorted(self.calls)
        quantiles = {f"p{part}_ms": 1000 * calls[len(calls) * part // 100] if calls else None for part in (50, 99)}
        return {"purchases": sum(at >= began for at in self.paid_at), **times, **quantiles, "errors": len(self.errors)}


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--threads", action="store_true", help="the blocking client with a thread for each buyer, in place of asyncio")
    parser.add_argument("sdk_dir", type=lambda path: Path(path).resolve(), help="sdk/python of any release, or where pip has put it")
    parser.add_argument("nodes", help="with commas")
    parser.add_argument("sku")
    parser.add_argument("buyers", type=int)
    parser.add_argument("seconds", type=float)
    parser.add_argument("rate", type=float, nargs="?", help="purchases a second. Default: each buyer begins one when her last has ended")
    shop = Shop(parser.parse_args())
    print(json.dumps(asyncio.run(shop.run())))
    if shop.errors:
        print(shop.errors[0], file=sys.stderr)


if __name__ == "__main__":
    main()
