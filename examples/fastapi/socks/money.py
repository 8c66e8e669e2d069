from holdfast import AsyncHoldfast, AsyncPayments, Review
from holdfast.models import RefundRecord

from .stand_ins import database, provider


def payments(holdfast: AsyncHoldfast) -> AsyncPayments:
    return holdfast.payments(since="start", refund=refund, review=review)


async def confirm(holdfast: AsyncHoldfast, payment: provider.Payment) -> None:
    """Call it for each payment notice. If it raises, respond with 500, so that the notice comes again."""
    await payments(holdfast).confirm(payment.order, payment=payment.id, if_units=payment.units)


async def refund(record: RefundRecord) -> None:
    """A record may arrive several times, even at once."""
    if database.get("refunded", record.id):
        return
    payment = provider.payment(record.payments[0])
    if not payment or payment.order != record.order:
        return await review(Review(id=record.id, text="Staff sold or changed it. Refund it by hand.", record=record))
    units = payment.units if record.whole_payment else sum(line.quantity for line in record.lines)
    provider.refund(payment.id, payment.cents * units // payment.units, idempotency_key=record.id)
    database.insert("refunded", record.id, {"order": record.order})


async def review(case: Review) -> None:
    database.insert("for-staff", case.id, {"text": case.text, "order": case.record and case.record.order})
