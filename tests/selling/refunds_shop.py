"""The part of refunds.py's shop that moves money. It is a process of its own, so that it can be killed.

It takes the provider's notices, and follows the feed. What happened from the time `switch` on follows the rule of refund records. What
happened before follows the guide of release 0.7.0.
"""

import json
import math
import os
import signal
import sys
import threading
import time
from collections.abc import Iterator
from contextlib import ExitStack
from email.message import Message
from pathlib import Path
from typing import Any

from caller import PAUSE_SECONDS, Caller, Event, seconds_of
from harness import HOST, http
from receiver import receive

BOOTS, GIG = "boots", "gig"
SIZES = {"s": 30, "m": 30, "l": 45}
NEVER = math.inf


def price_of(lines: list[Any]) -> int:
    return sum(SIZES[line["sku"].split("-")[1]] * int(line["quantity"]) for line in lines)


class Shop:
    def __init__(self, settings: Any) -> None:
        self.switch: float = settings["switch"]
        self.provider: str = settings["provider"]
        self.api = Caller(settings["api"], settings["key"])
        # The older guide needs the whole feed, which only the admin listener has.
        self.feed = Caller(settings["admin"], settings["key"]) if self.switch else self.api
        self.cursor, self.reading = Path("shop.cursor"), threading.Lock()

    # The rule of refund records.

    def confirm(self, notice: Any) -> Any:
        return self.api.ask(f"/v1/orders/{notice['order']}/confirm", {"payment": notice["payment"], "if_units": notice["units"]}).body

    def settle(self, answer: Any) -> bool:
        """False if the notice must come again."""
        if "refund" in answer:
            self.refund(answer["refund"])
        return answer["status"] == "confirmed" or "refund_required" in answer

    def follow(self, event: Event) -> None:
        if event.type == "refund-due":
            self.refund(event.data["refund"])

    def refund(self, record: Any) -> None:
        if "check" in record:
            self.send({"check": record})
        elif record["payments"]:
            self.pay_back(record["id"], record["payments"], None if record["whole_payment"] else price_of(record["lines"]))

    # The guide of release 0.7.0.

    def confirm_as_before(self, notice: Any) -> Any:
        return self.api.ask(f"/v1/orders/{notice['order']}/confirm", {"payment": notice["payment"]}).body

    def settle_as_before(self, answer: Any, payment: str) -> bool:
        if answer.get("refund_required"):
            self.pay_back(payment, [payment], None)
        return answer["status"] == "confirmed" or "refund_required" in answer

    def follow_as_before(self, event: Event) -> None:
        if (order := event.data.get("order")) is None:
            return
        # Has the log index at which the buyer's chain was cancelled.
        ended = Path(f"{order['buyer']}.cancelled")
        if event.type == "order-reduced" and order["status"] == "confirmed":
            self.pay_back(event.id, list(self.payments_up_to(order["id"], event.log_index)), price_of(event.data["returned"]))
        elif event.type == "order-cancelled" and "replaced_by" not in order:
            ended.write_text(str(event.log_index))
            for payment in self.payments_up_to(order["id"], event.log_index):
                self.send({"key": payment, "payments": [payment], "rest": True})
        elif event.type == "order-amended" and ended.exists() and int(ended.read_text() or event.log_index) < event.log_index:
            # The list of a call-off has taken this payment.
            self.send({"key": order["payment"], "payments": [order["payment"]], "rest": True})

    def payments_up_to(self, order_id: str, index: int) -> Iterator[str]:
        while order_id:
            if "payment" in (order := self.read(order_id, index)):
                yield order["payment"]
            order_id = order.get("replaces")

    def read(self, order_id: str, index: int) -> Any:
        while (order := self.api.call(f"/v1/orders/{order_id}"))["index"] < index:
            time.sleep(PAUSE_SECONDS)
        return order

    # What both have in common.

    def pay_back(self, key: str, payments: list[str], amount: int | None) -> None:
        self.send({"key": key, "payments": payments, "amount": amount})

    def send(self, request: object) -> None:
        assert (answer := http("POST", self.provider, request)).status == 204, answer

    def catch_up(self) -> None:
        query = "imported=false" if self.switch == NEVER else "imported=false&refunds=true"
        with self.reading:
            for event in self.feed.events(query, self.cursor.read_text() if self.cursor.exists() else ""):
                if event.data:
                    (self.follow if seconds_of(event.data["at"]) >= self.switch else self.follow_as_before)(event)
                if event.type in ("refund-due", "order-cancelled", "caught-up"):
                    Path("shop.next").write_text(event.id)
                    Path("shop.next").rename(self.cursor)

    def take(self, body: bytes, _headers: Message) -> int:
        """Takes a notice. Without one, it responds when it has caught up with the feed."""
        if not (notice := json.loads(body)):
            self.catch_up()
            return 204
        answer = self.confirm_as_before(notice) if self.switch == NEVER else self.confirm(notice)
        with open("responses.jsonl", "a") as file:
            file.write(json.dumps(answer["refund"]) + "\n" if "refund" in answer else "")
        is_new = seconds_of(answer["refund"]["at"]) >= self.switch if "refund" in answer else self.switch != NEVER
        if notice["is_fatal"]:
            # With records it has even acknowledged the notice, so only the feed can tell it of the refund.
            threading.Timer(0.05, os.kill, (os.getpid(), signal.SIGKILL)).start()
            return 204 if is_new else 500
        return 204 if (self.settle(answer) if is_new else self.settle_as_before(answer, notice["payment"])) else 500


def main() -> None:
    settings = json.loads(Path(sys.argv[1]).read_text())
    shop = Shop(settings)
    with ExitStack() as stack:
        receive(stack, shop.take, HOST, settings["port"])
        while True:
            shop.catch_up()
            time.sleep(PAUSE_SECONDS)


if __name__ == "__main__":
    main()
