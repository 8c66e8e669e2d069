import os

from fastapi import APIRouter, HTTPException, Request
from holdfast import WebhookError, verify_webhook
from holdfast.models import EventOrderReduced, Line

from .client import Client
from .money import payments
from .stand_ins import database

router = APIRouter()


@router.post("/hooks", status_code=204)
async def take_webhook(holdfast: Client, request: Request) -> None:
    try:
        webhook = verify_webhook(await request.body(), request.headers, os.environ["WEBHOOK_SECRET"])
    except WebhookError:
        raise HTTPException(401) from None
    event = webhook.event
    await payments(holdfast).handle(event)
    if event.type == "order-confirmed" and event.order:
        database.insert("shipments", event.order.id, {"buyer": event.order.buyer, "payment": event.order.payment})
    # Refunded units must not ship. An exchange cancels the old order too.
    if event.type == "order-cancelled" and event.order:
        stop(webhook.id, event.order.id, event.order.lines)
    if isinstance(event, EventOrderReduced) and event.order.status == "confirmed":
        stop(webhook.id, event.order.id, event.returned)


def stop(event_id: str, order: str, lines: list[Line]) -> None:
    database.insert("stops", event_id, {"order": order, "lines": {line.sku: line.quantity for line in lines}})
