import os

from fastapi import APIRouter, HTTPException, Request
from holdfast import WebhookError, verify_webhook

from .client import Client
from .money import payments
from .stand_ins import database

router = APIRouter()


@router.post("/hooks", status_code=204)
async def take_webhook(holdfast: Client, request: Request) -> None:
    try:
        event = verify_webhook(await request.body(), request.headers, os.environ["WEBHOOK_SECRET"]).event
    except WebhookError:
        raise HTTPException(401) from None
    await payments(holdfast).handle(event)
    if event.type == "order-confirmed" and event.order:
        database.insert("shipments", event.order.id, {"buyer": event.order.buyer, "payment": event.order.payment})
