//! Tests that staff honour an expired order.

use holdfast_inventory::*;

use super::{MINUTE, REFUND, SOON, caps};
use crate::changes::{cart, paid};
use crate::seats::{HOUR, Venue};

fn expired() -> (Venue, SkuId, OrderRef) {
    let (mut venue, cap) = caps(1);
    venue.set(cap, SettingsPatch { late_confirm: Some(LateConfirm::Refuse), ..SettingsPatch::default() });
    let order = venue.buy(cart("ann", &[(cap, 1)])).unwrap();
    venue.wait(MINUTE + SOON);
    (venue, cap, order)
}

fn honour(venue: &mut Venue, order: OrderRef, payment: &str, passes: Passes) -> Result<OrderRef, Refusal> {
    venue.attempt(venue.paying(order, payment, &[venue.history_read(order), OrderOption::Honour(passes)]))
}

#[test]
fn an_order_of_any_age_gets_its_payment_and_a_repeated_notice_asks_for_no_refund() {
    for hours in [0, 9] {
        let (mut venue, cap, order) = expired();
        (0..hours).for_each(|_| venue.wait(HOUR));
        assert_eq!(venue.state().order(order).is_none(), hours > 0);
        assert_eq!(honour(&mut venue, order, "p", Passes::default()), Ok(order));
        assert!(
            venue
                .events
                .iter()
                .any(|event| matches!(&event.kind, EventKind::Acted(act) if act.action.to_string().starts_with("order honour")))
        );
        venue.restart();
        assert_eq!(["p", "other"].map(|payment| venue.pay(order, payment, &[])), [Ok(order), Err(Refusal::OtherPayment)]);
        assert_eq!(venue.numbers(cap), [1, 0, 0, 1]);
        (0..9).for_each(|_| venue.wait(HOUR));
        assert_eq!(venue.state().gauges().orders, 0);
    }
}

#[test]
pub(super) fn a_refused_payment_cannot_be_honoured() {
    let (mut venue, _, order) = expired();
    assert_eq!(venue.pay(order, "p", &[]), REFUND);
    assert_eq!(honour(&mut venue, order, "p", Passes::ALL), REFUND, "a refused payment");
    assert_eq!(honour(&mut venue, order, "cash", Passes::ALL), Ok(order));
    assert_eq!(venue.pay(order, "p", &[]), Err(Refusal::OtherPayment));
}

#[test]
fn rules_are_passed_only_by_name_and_stock_never() {
    let (mut venue, cap, order) = expired();
    let other = venue.buy(paid("bob", &[(cap, 1)])).unwrap();
    assert_eq!(honour(&mut venue, order, "p", Passes::ALL), Err(Refusal::SoldOut { sku: cap, is_final: true }));
    venue.take_step(other, Request::Cancel).unwrap();
    venue.set_stock(venue.count(cap, 2)).unwrap();
    venue.set_limit(cap, 1);
    venue.buy(paid("ann", &[(cap, 1)])).unwrap();
    assert_eq!(honour(&mut venue, order, "p", Passes::LINE), Err(Refusal::BuyerLimit { sku: cap, bought: 1, limit: 1 }));
    assert_eq!(honour(&mut venue, order, "p", Passes::LIMIT), Ok(order));
}

#[test]
fn of_two_nodes_that_read_a_forgotten_order_only_one_honours_it() {
    let (mut venue, cap, order) = expired();
    venue.set_stock(venue.count(cap, 2)).unwrap();
    (0..9).for_each(|_| venue.wait(HOUR));
    let request = venue.paying(order, "p", &[venue.history_read(order), OrderOption::Honour(Passes::default())]);
    venue.ask(request.clone()).unwrap();
    (0..9).for_each(|_| venue.wait(HOUR));
    assert!(venue.attempt(request).is_err());
    assert_eq!(venue.numbers(cap), [2, 1, 0, 1]);
}
