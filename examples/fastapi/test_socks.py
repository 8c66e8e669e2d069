"""The shop's routes at a real cluster, with a shop's rights. Each test has its own cluster, and advances its clock instead of waiting."""

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from fastapi.testclient import TestClient
from holdfast import params
from holdfast.testing import DevCluster
from socks.app import app
from socks.stand_ins import database, provider


@dataclass
class Shop:
    cluster: DevCluster
    web: TestClient

    def buy(self, buyer: str, socks: int, slippers: int = 0) -> str:
        """Returns where the shop sends her."""
        form = {"cart": "cart-1", "socks": str(socks), "slippers": str(slippers)}
        bought = self.web.post("/buy", data=form, headers={"cookie": f"buyer={buyer}"})
        return str(bought.headers["location"])

    def cancel(self, buyer: str, payment: provider.Payment) -> None:
        self.web.post("/cancel", data={"order": payment.order}, headers={"cookie": f"buyer={buyer}"})

    def notify(self, payment: provider.Payment) -> None:
        assert self.web.post("/notice", data={"payment": payment.id}).status_code == 204

    def pay(self, checkout: str) -> provider.Payment:
        """Pays, and sends the notice twice."""
        payment = payment_at(checkout)
        provider.pay(payment)
        for _ in range(2):
            self.notify(payment)
        return payment

    def deliver(self, event_type: str) -> None:
        """Delivers the next webhook of this type twice."""
        webhook = self.cluster.next_webhook(event_type)
        for _ in range(2):
            assert self.web.post("/hooks", content=webhook.body, headers=webhook.headers).status_code == 204

    def status_of(self, payment: provider.Payment) -> str:
        return self.cluster.client.orders.get(payment.order).status


@pytest.fixture
def shop(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Iterator[Shop]:
    with DevCluster(keys=True) as cluster:
        for sku in ("socks", "slippers"):
            cluster.client.skus.create(sku=sku, stock=3)
        for name, value in (cluster.env | {"SHOP_DATA": str(tmp_path)}).items():
            monkeypatch.setenv(name, value)
        with TestClient(app, follow_redirects=False) as web:
            yield Shop(cluster, web)


def payment_at(checkout: str) -> provider.Payment:
    payment = provider.payment(checkout.removeprefix("/provider/"))
    assert payment, f"{checkout} is no checkout"
    return payment


def refunds() -> list[tuple[str, int]]:
    return [(row["payment"], row["cents"]) for row in database.rows("provider-refunds") if not row["refusal"]]


def cases() -> list[database.Row]:
    return database.rows("for-staff")


def test_a_payment_in_the_checkouts_last_minute_is_shipped_once(shop: Shop) -> None:
    checkout = shop.buy("ann", 3)
    shop.cluster.advance(timedelta(minutes=29))
    assert shop.buy("bob", 1) == "/?note=sold-out"
    payment = shop.pay(checkout)
    shop.deliver("order-confirmed")
    assert (database.rows("shipments"), refunds()) == ([{"buyer": "ann", "payment": payment.id}], [])
    assert "3 × socks: confirmed" in shop.web.get("/", headers={"cookie": "buyer=ann"}).text


def test_a_late_payment_is_refunded_once_although_its_notice_and_its_record_arrive_twice(shop: Shop) -> None:
    checkout = shop.buy("ann", 2)
    shop.cluster.advance(timedelta(minutes=36))
    payment = shop.pay(checkout)
    shop.deliver("refund-due")
    assert (shop.status_of(payment), refunds()) == ("expired", [(payment.id, 2850)])


def test_the_same_form_with_another_number_of_pairs_makes_another_order(shop: Shop) -> None:
    first, second = payment_at(shop.buy("ann", 1)), payment_at(shop.buy("ann", 2))
    assert (first.order == second.order, second.cents) == (False, 2850)


def test_a_second_payment_is_refunded(shop: Shop) -> None:
    checkouts = shop.buy("ann", 1), shop.buy("ann", 1)
    shop.pay(checkouts[0])
    second = shop.pay(checkouts[1])
    shop.deliver("refund-due")
    assert (shop.status_of(second), refunds()) == ("confirmed", [(second.id, 1650)])


def test_a_payment_for_other_units_than_the_order_has_is_refunded(shop: Shop) -> None:
    checkout = shop.buy("ann", 2)
    shop.cluster.shop_client.orders.release_units(payment_at(checkout).order, [{"sku": "socks", "quantity": 1}], idempotency_key="staff-1")
    payment = shop.pay(checkout)
    shop.deliver("refund-due")
    assert (shop.status_of(payment), refunds()) == ("held", [(payment.id, 2850)])


def test_a_return_and_a_cancel_each_refund_their_own_prices_and_the_last_one_the_shipping(shop: Shop) -> None:
    payment = shop.pay(shop.buy("ann", 3, 1))
    shop.cluster.client.orders.cancel_units(payment.order, [{"sku": "slippers", "quantity": 1}], idempotency_key="staff-2")
    shop.deliver("refund-due")
    assert refunds() == [(payment.id, 2900)]
    shop.cancel("ann", payment)
    shop.deliver("refund-due")
    shop.notify(payment)
    assert (shop.status_of(payment), provider.refunded_cents(payment.id)) == ("cancelled", 6950)


def test_units_that_staff_take_back_or_exchange_are_stopped_and_those_of_a_hold_are_not(shop: Shop) -> None:
    orders = shop.cluster.client.orders
    held = orders.create(buyer="bob", lines=[{"sku": "socks", "quantity": 2}])
    orders.release_units(held.id, [{"sku": "socks", "quantity": 1}], idempotency_key="staff-3")
    shop.deliver("order-reduced")
    order = shop.pay(shop.buy("ann", 2)).order
    orders.cancel_units(order, [{"sku": "socks", "quantity": 1}], idempotency_key="staff-4")
    shop.deliver("order-reduced")
    orders.create(buyer="cy", lines=[{"sku": "socks", "quantity": 1}], replaces=order, if_units=1, confirm=True, idempotency_key="staff-5")
    shop.deliver("order-cancelled")
    assert database.rows("stops") == [{"order": order, "lines": {"socks": 1}}] * 2


def test_an_unpaid_notice_a_forged_webhook_and_another_buyer_change_nothing(shop: Shop) -> None:
    checkout = shop.buy("ann", 1)
    shop.notify(payment_at(checkout))
    assert shop.status_of(payment_at(checkout)) == "held"
    payment = shop.pay(checkout)
    webhook = shop.cluster.next_webhook("order-confirmed")
    forged = shop.web.post("/hooks", content=webhook.body.replace(b"ann", b"bob"), headers=webhook.headers)
    shop.cancel("bob", payment)
    assert (forged.status_code, database.rows("shipments"), shop.status_of(payment)) == (401, [], "confirmed")


def test_a_record_that_holdfast_cannot_decide_goes_to_staff(shop: Shop) -> None:
    payment = shop.pay(shop.buy("ann", 1))
    shop.cluster.advance(timedelta(days=2))
    shop.cluster.client.erase_buyer(buyer="ann")
    shop.cluster.client.orders.cancel(payment.order, any_age=True)
    shop.deliver("refund-due")
    assert ([case["record"]["order"] for case in cases()], refunds()) == ([payment.order], [])


@pytest.mark.parametrize("entered", [{"paid_with": "cash"}, {"payment": "terminal-1"}])
def test_the_refund_of_a_sale_for_cash_or_of_one_without_amounts_goes_to_staff(shop: Shop, entered: params.Entered) -> None:
    orders = shop.cluster.client.orders
    order = orders.create(buyer="bob", lines=[{"sku": "socks", "quantity": 1}], confirm=True, entered=entered, idempotency_key="staff-6")
    orders.cancel(order.id)
    shop.deliver("refund-due")
    assert ([case["record"]["buyer"] for case in cases()], refunds()) == (["bob"], [])


def test_the_cancel_of_an_exchange_refunds_its_surcharge_and_the_first_payment(shop: Shop) -> None:
    first, orders = shop.pay(shop.buy("ann", 1)), shop.cluster.shop_client.orders
    value = [params.PaidLine(sku="slippers", quantity=1, amount=2900)]
    hold = orders.create(buyer="ann", lines=[{"sku": "slippers", "quantity": 1}], replaces=first.order, value=value)
    surcharge = shop.pay(provider.open_checkout(order=hold.id, lines=[], cents=1700, ends_at=datetime.now(UTC) + timedelta(minutes=31)))
    shop.cancel("ann", surcharge)
    shop.deliver("refund-due")
    assert (provider.refunded_cents(first.id), provider.refunded_cents(surcharge.id), cases()) == (1650, 1700, [])


def test_a_chargeback_cancels_the_order_and_refunds_nothing(shop: Shop) -> None:
    payment = shop.pay(shop.buy("ann", 1))
    provider.dispute(payment)
    for _ in range(2):
        shop.notify(payment)
    shop.deliver("refund-due")
    assert (shop.status_of(payment), refunds(), cases()) == ("cancelled", [], [])


def test_a_refund_that_the_provider_refuses_goes_to_staff(shop: Shop) -> None:
    payment = shop.pay(shop.buy("ann", 1))
    shop.cancel("ann", payment)
    provider.dispute(payment)
    shop.deliver("refund-due")
    assert (["disputed" in case["text"] for case in cases()], refunds()) == ([True], [])


def test_a_refund_that_fails_later_goes_to_staff(shop: Shop) -> None:
    payment = shop.pay(shop.buy("ann", 1))
    shop.cancel("ann", payment)
    shop.deliver("refund-due")
    provider.fail_refunds(payment)
    for _ in range(2):
        shop.notify(payment)
    assert (["failed" in case["text"] for case in cases()], provider.refunded_cents(payment.id)) == ([True], 0)
