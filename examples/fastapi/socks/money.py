from holdfast import AsyncHoldfast, AsyncPayments, Part, Review

from .stand_ins import database, provider


def payments(holdfast: AsyncHoldfast) -> AsyncPayments:
    return holdfast.payments(since="start", refund_part=refund_part, review=review)


async def take_notice(holdfast: AsyncHoldfast, payment: provider.Payment) -> None:
    """Call it for each notice of your provider. If it raises, respond with 500, so that the notice comes again."""
    if payment.is_disputed:
        await payments(holdfast).chargeback(payment.order, payment.id)
    else:
        await payments(holdfast).confirm(payment.order, payment=payment.id, paid={"amount": payment.cents, "lines": payment.lines})
    for key in payment.failed_refunds:
        await review(Review(id=key, text=f"The refund {key} of {payment.id} has failed."))


async def refund_part(part: Part) -> None:
    """A part may arrive several times, even at once."""
    if database.get("refunded", part.key):
        return
    if refusal := provider.refund(part.payment, part.amount, idempotency_key=part.key):
        await review(Review(id=part.key, text=f"The refund {part.key} of {part.payment} was refused: {refusal}.", record=part.record))
    database.insert("refunded", part.key, {"order": part.record.order})


async def review(case: Review) -> None:
    database.insert("for-staff", case.id, {"text": case.text, "record": case.record and case.record.raw})
