from datetime import UTC, datetime, timedelta

from holdfast import AsyncHoldfast

from .stand_ins import provider

SKU, CENTS_A_PAIR = "socks", 1200
CHECKOUT, NOTICE = timedelta(minutes=31), timedelta(minutes=4)


async def check_out(holdfast: AsyncHoldfast, buyer: str, cart: str, pairs: int) -> str | None:
    """Holds the pairs, and returns the address of their checkout. Returns None if this cart's order is paid or has ended."""
    # The browser's Back button restores the form with its old cart. With another number of pairs, that is a new order.
    key = f"{cart}/{pairs}"
    order = await holdfast.orders.create(buyer=buyer, lines=[{"sku": SKU, "quantity": pairs}], reference=cart, idempotency_key=key)
    if order.status != "held":
        return None
    ends_at = datetime.now(UTC) + CHECKOUT
    await holdfast.orders.extend(order.id, until=ends_at + NOTICE)
    return provider.open_checkout(order=order.id, units=pairs, cents=pairs * CENTS_A_PAIR, ends_at=ends_at)
