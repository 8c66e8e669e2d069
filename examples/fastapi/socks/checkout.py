from datetime import UTC, datetime, timedelta

from holdfast import AsyncHoldfast, params

from .stand_ins import provider

# In cents.
PRICES, SHIPPING = {"socks": 1200, "slippers": 2900}, 450
CHECKOUT, NOTICE = timedelta(minutes=31), timedelta(minutes=4)


async def check_out(holdfast: AsyncHoldfast, buyer: str, cart: str, lines: list[params.CreateLine]) -> str | None:
    """Holds the lines, and returns the address of their checkout. Returns None if this cart's order is paid or has ended."""
    # The browser's Back button restores the form with its old cart. With other lines, that is a new order.
    key = "/".join([cart, *(f"{line['sku']}:{line['quantity']}" for line in lines)])
    order = await holdfast.orders.create(buyer=buyer, lines=lines, reference=cart, idempotency_key=key)
    if order.status != "held":
        return None
    ends_at = datetime.now(UTC) + CHECKOUT
    await holdfast.orders.extend(order.id, until=ends_at + NOTICE)
    priced = [params.PaidLine(sku=line.sku, quantity=line.quantity, amount=line.quantity * PRICES[line.sku]) for line in order.lines]
    cents = sum(line["amount"] for line in priced) + SHIPPING
    return provider.open_checkout(order=order.id, lines=priced, cents=cents, ends_at=ends_at)
