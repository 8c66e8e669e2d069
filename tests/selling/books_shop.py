"""The part of books.py's shop that moves money. It is a process of its own, so that it can be killed.

It takes notices, and follows the feed. With amounts, its code for money is the manual's file, examples/fastapi/socks/money.py.
"""

import asyncio
import itertools
import json
import os
import signal
import sys
from contextlib import suppress
from functools import partial
from pathlib import Path
from types import SimpleNamespace
from typing import Any

from aiohttp import web
from books_ledger import Ledger, Payment
from holdfast import AsyncHoldfast, AsyncPayments, HoldfastError, OutcomeUnknownError, Review, UnavailableError
from holdfast.models import RefundRecord
from socks import money

# The process dies when the provider has made so many refunds for it, before it can note the last one.
FATAL_REFUND = 700


class WithoutAmounts:
    """The code for money in the guide of release 0.8.0."""

    def __init__(self, provider: Any, database: Ledger) -> None:
        self.provider, self.database = provider, database

    def payments(self, holdfast: AsyncHoldfast) -> AsyncPayments:
        return holdfast.payments(since="start", refund=self.refund, review=money.review)

    async def take_notice(self, holdfast: AsyncHoldfast, payment: Payment) -> None:
        await self.payments(holdfast).confirm(payment.order, payment=payment.id, if_units=units_of(payment))

    async def refund(self, record: RefundRecord) -> None:
        if self.database.get("refunded", record.id):
            return
        payment = self.provider.payment(record.payments[0])
        if payment.order != record.order:
            return await money.review(Review(id=record.id, text="Staff sold or changed it. Refund it by hand.", record=record))
        units = units_of(payment) if record.whole_payment else sum(line.quantity for line in record.lines)
        self.provider.refund(payment.id, payment.cents * units // units_of(payment), idempotency_key=record.id)
        self.database.insert("refunded", record.id, {"order": record.order})


def units_of(payment: Payment) -> int:
    return sum(line["quantity"] for line in payment.lines)


async def serve(settings: Any) -> None:
    ledger, numbers = Ledger(Path(settings["ledger"])), itertools.count(1)

    def refund(payment: str, cents: int, *, idempotency_key: str) -> str | None:
        refusal = ledger.refund(payment, cents, idempotency_key=idempotency_key)
        if next(numbers) == FATAL_REFUND:
            os.kill(os.getpid(), signal.SIGKILL)
        return refusal

    provider = SimpleNamespace(payment=ledger.payment, refund=refund)
    vars(money).update(provider=provider, database=ledger)
    code: Any = money if settings["has_amounts"] else WithoutAmounts(provider, ledger)

    async def follow(goes_on: bool) -> None:
        save = partial(ledger.put, "feed", "position")
        await code.payments(holdfast).follow(position=ledger.get("feed", "position"), save=save, follow=goes_on)

    async def take(request: web.Request) -> web.Response:
        """Takes a notice. Without one, it responds when it has caught up with the feed."""
        payment = (await request.json()).get("payment")
        try:
            await (code.take_notice(holdfast, ledger.payment(payment)) if payment else follow(False))
        except HoldfastError as error:
            print(payment, repr(error), flush=True)
            return web.Response(status=503)
        return web.Response(status=204)

    async with AsyncHoldfast(settings["api"], key=settings["key"]) as holdfast:
        app = web.Application()
        app.router.add_post("/", take)
        await (runner := web.AppRunner(app, access_log=None)).setup()
        await web.TCPSite(runner, settings["host"], settings["port"]).start()
        while True:
            with suppress(UnavailableError, OutcomeUnknownError):
                await follow(True)
            await asyncio.sleep(0.2)


if __name__ == "__main__":
    asyncio.run(serve(json.loads(Path(sys.argv[1]).read_text())))
