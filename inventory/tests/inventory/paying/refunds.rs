//! Tests the records of refunds.

use std::sync::Arc;

use holdfast_inventory::*;

use super::{MINUTE, SOON, caps, shoes};
use crate::changes::{adding, cart, paid};
use crate::mishaps::imported;
use crate::seats::{Venue, best};

fn records(venue: &Venue) -> Vec<Arc<RefundDue>> {
    venue
        .events
        .iter()
        .filter_map(|event| if let EventKind::RefundDue(refund) = &event.kind { Some(refund.clone()) } else { None })
        .collect()
}

fn paid_by(order: OrderRef, payment: &str) -> OrderOption {
    OrderOption::Payments(ChainPayments { paid: vec![Paid { order, payment: payment.into() }], ..ChainPayments::default() }.into())
}

fn bought(units: u32) -> (Venue, SkuId, OrderRef) {
    let (mut venue, cap) = caps(9);
    let order = venue.buy(cart("ann", &[(cap, units)])).unwrap();
    venue.pay(order, "p", &[]).unwrap();
    (venue, cap, order)
}

/// Returns two single units, and then cancels the rest.
fn return_all(venue: &mut Venue, cap: SkuId, order: OrderRef) -> Vec<Arc<RefundDue>> {
    let mut all = Vec::new();
    for step in 0..3 {
        let request = if step < 2 { venue.part(order, 1, best(cap)) } else { venue.step(order, Request::Cancel) };
        let request = adding(request, paid_by(order, "p"));
        venue.ask(request.clone()).unwrap();
        assert_eq!(records(venue).len(), 1, "one record");
        all.extend(records(venue));
        venue.ask(request).unwrap();
        assert_eq!(records(venue), [], "a repeat");
    }
    all
}

#[test]
pub(super) fn each_cancel_and_return_makes_one_record() {
    let (mut venue, cap, order) = bought(4);
    let all = return_all(&mut venue, cap, order);
    let told: Vec<_> = all.iter().map(|refund| (refund.reason, refund.lines[0].units, &*refund.payments[0].payment)).collect();
    assert_eq!(told, [(RefundReason::Return, 1, "p"), (RefundReason::Return, 1, "p"), (RefundReason::Cancel, 2, "p")]);
    assert!(all[0].id != all[1].id && all[1].id != all[2].id && all.iter().all(|refund| !refund.awaits_payment()));
}

#[test]
fn cancels_that_are_repeated_later_in_another_log_keep_their_ids() {
    let ids = [0, 50].map(|entries| {
        let (mut venue, cap, order) = bought(4);
        (0..entries).for_each(|_| venue.pass(1_000));
        return_all(&mut venue, cap, order).iter().map(|refund| refund.id).collect::<Vec<_>>()
    });
    assert_eq!(ids[0], ids[1]);
}

#[test]
fn a_replacement_a_release_and_a_take_back_make_none_and_a_call_off_says_so() {
    let (mut venue, cap, order) = bought(1);
    let new = venue.replace(order, paid("ann", &[(cap, 2)])).unwrap();
    assert_eq!(records(&venue), []);
    let held = venue.buy(cart("bob", &[(cap, 1)])).unwrap();
    venue.take_step(held, Request::Release).unwrap();
    assert_eq!(records(&venue), []);
    let import = venue.buy(paid("cas", &[(cap, 1)]).with(imported(1, false))).unwrap();
    venue.ask(venue.taking_back(import, 1, &[], &[])).unwrap();
    assert_eq!(records(&venue), []);
    venue.halt(cap, HaltChange::CallOff).unwrap();
    venue.ask(adding(venue.step(new, Request::Cancel), paid_by(order, "p"))).unwrap();
    let refund = &records(&venue)[0];
    assert_eq!((refund.order, refund.reason, refund.payments[0].order), (new, RefundReason::CallOff, order));
}

#[test]
fn the_refund_of_retired_goods_belongs_to_the_call_off_of_their_sale() {
    let (mut venue, [shoe, small, _]) = shoes(2);
    let [before, during] = ["ann", "bob"].map(|buyer| venue.buy(paid(buyer, &[(small, 1)])).unwrap());
    venue.retire(small);
    venue.take_step(before, Request::Cancel).unwrap();
    assert_eq!(records(&venue)[0].reason, RefundReason::Cancel);
    venue.halt(shoe, HaltChange::CallOff).unwrap();
    venue.take_step(during, Request::Cancel).unwrap();
    assert_eq!(records(&venue)[0].reason, RefundReason::CallOff);
}

#[test]
pub(super) fn a_cancel_that_lacks_a_payment_is_outdated() {
    let (mut venue, cap) = caps(1);
    let order = venue.buy(paid("ann", &[(cap, 1)])).unwrap();
    let unpaid = OrderOption::Payments(ChainPayments { unpaid: vec![order], ..ChainPayments::default() }.into());
    let cancel = adding(venue.step(order, Request::Cancel), unpaid);
    venue.pay(order, "p", &[]).unwrap();
    assert_eq!(venue.attempt(cancel), Err(Refusal::OrderChanged));
    assert_eq!(venue.attempt(Request::Cancel(venue.world.step(order, true))), Err(Refusal::OrderChanged), "read below the level");
}

#[test]
fn after_a_record_without_a_payment_the_first_payment_needs_a_read_of_history() {
    let (mut venue, cap) = caps(2);
    let order = venue.buy(paid("ann", &[(cap, 2)])).unwrap();
    let early = venue.history_read(order);
    venue.give_back(order, 1, best(cap)).unwrap();
    assert!(records(&venue)[0].awaits_payment());
    venue.restart();
    assert_eq!([vec![], vec![early]].map(|read| venue.pay(order, "p", &read)), [Err(Refusal::OrderChanged); 2]);
    assert_eq!(venue.pay(order, "p", &[venue.history_read(order)]), Ok(order));
}

#[test]
fn a_refused_payment_is_recorded_unless_the_order_has_changed_and_an_erasure_masks_it() {
    let (mut venue, cap) = caps(1);
    let order = venue.buy(cart("ann", &[(cap, 1)])).unwrap();
    venue.wait(MINUTE + SOON);
    let refund = Arc::new(RefundDue {
        id: RefundId(8),
        order,
        reason: RefundReason::Late,
        payments: vec![Paid { order, payment: "p".into() }],
        is_whole: true,
        lines: venue.world.contents[&order].lines.clone(),
        seats: Seats::default(),
        earlier: Vec::new(),
        doubt: None,
        key: None,
        sums: None,
    });
    let request = adding(adding(venue.step(order, Request::Confirm), venue.history_read(order)), OrderOption::Refund(refund.clone()));
    venue.ask(request.clone()).unwrap();
    assert_eq!((records(&venue), venue.status(order)), (vec![refund], Status::Expired));
    let mut event = venue.events[0].kind.clone();
    assert_eq!(venue.attempt(request), Err(Refusal::OrderChanged));
    venue.forget_all();
    venue.keep_up(OperatorCommand::Erase(Erasure { orders: vec![order], places: Vec::new() })).unwrap();
    assert!(mask(&mut event, venue.state().erased()));
    let EventKind::RefundDue(masked) = event else { panic!("no refund") };
    assert_eq!((masked.id, masked.payments.len(), masked.doubt), (RefundId(8), 0, Some(Doubt::Erased)));
}

#[test]
fn ending_a_close_ends_no_call_off_and_no_pause() {
    for change in [None, Some(HaltChange::Pause), Some(HaltChange::CallOff)] {
        for closes_first in [true, false] {
            let (mut venue, cap) = caps(1);
            for closes in [closes_first, !closes_first] {
                if closes {
                    venue.set_sale(cap, false);
                } else if let Some(change) = change {
                    venue.halt(cap, change).unwrap();
                }
            }
            for _ in 0..2 {
                venue.operate(Command::Operate(Box::new(OperatorCommand::EndClose { sku: cap }))).unwrap();
            }
            assert_eq!(venue.buy(paid("ann", &[(cap, 1)])).is_ok(), change.is_none(), "{change:?}");
            if change == Some(HaltChange::Pause) {
                venue.halt(cap, HaltChange::Resume).unwrap();
                venue.buy(paid("ann", &[(cap, 1)])).unwrap();
            }
        }
    }
}
