//! Tests which orders can be replaced, and what a replacement does to the old and the new order.

use holdfast_inventory::*;

use super::{adding, cart, paid};
use crate::seats::{HOLD, Venue, best};

const MALFORMED: Result<OrderRef, Refusal> = Err(Refusal::UnknownSku { sku: SkuId(u32::MAX) });

fn held(until: u64, extended: bool) -> Status {
    Status::Held { until: Stamp(until), extended }
}

fn pay(venue: &mut Venue, order: OrderRef, payment: &str) -> Result<OrderRef, Refusal> {
    venue.attempt(adding(venue.step(order, Request::Confirm), OrderOption::Payment(payment.into())))
}

#[test]
pub(super) fn a_hold_keeps_its_deadline_unless_added_goods_have_a_shorter_hold_time() {
    let ((mut venue, cap), begin) = (Venue::caps(9), 1_000);
    let [slow, quick] = [("slow", 5 * HOLD), ("quick", 200)].map(|(name, hold)| {
        let sku = venue.create(name, 9, &[]).unwrap();
        venue.set_hold(sku, hold);
        sku
    });
    let first = venue.buy(cart("ann", &[(cap, 1)])).unwrap();
    venue.pass(300);
    let second = venue.replace(first, cart("ann", &[(cap, 2), (slow, 1)])).unwrap();
    assert_eq!([first, second].map(|order| venue.status(order)), [Status::Released, held(begin + HOLD, false)], "its deadline stays");
    venue.set_hold(cap, 100);
    let third = venue.replace(second, cart("ann", &[(cap, 3)])).unwrap();
    assert_eq!(venue.status(third), held(begin + HOLD, false), "more of the same goods are not added goods");
    let fourth = venue.replace(third, cart("ann", &[(cap, 3), (quick, 1)])).unwrap();
    assert_eq!(venue.status(fourth), held(begin + 500, false));
    assert_eq!([cap, slow, quick].map(|sku| venue.numbers(sku)), [[9, 6, 3, 0], [9, 9, 0, 0], [9, 8, 1, 0]]);
    venue.pass(300);
    assert_eq!((venue.status(fourth), venue.numbers(cap)), (Status::Expired, [9, 9, 0, 0]));
}

#[test]
fn a_hold_time_of_its_own_only_shortens_a_cart() {
    let (mut venue, cap) = Venue::caps(9);
    let asking = |millis| cart("ann", &[(cap, 1)]).with(OrderOption::HoldTtl(Millis(millis)));
    let first = venue.buy(asking(500)).unwrap();
    assert_eq!(venue.replace(first, asking(HOLD + 1)), Err(Refusal::HoldTooLong { sku: cap, most: Millis(HOLD) }));
    assert_eq!(venue.replace(first, asking(0)), Err(Refusal::OrderState { status: held(1_500, false) }), "that would confirm it");
    let second = venue.replace(first, asking(HOLD)).unwrap();
    assert_eq!(venue.status(second), held(1_500, false));
    let third = venue.replace(second, asking(100)).unwrap();
    assert_eq!(venue.status(third), held(1_100, false));
}

#[test]
fn a_cart_is_extended_once_however_often_it_changes() {
    let (mut venue, cap) = Venue::caps(9);
    let mut order = venue.buy(cart("ann", &[(cap, 1)])).unwrap();
    for units in 2..5 {
        order = venue.replace(order, cart("ann", &[(cap, units)])).unwrap();
        venue.take_step(order, Request::Extend).unwrap();
        assert_eq!(venue.status(order), held(1_000 + 2 * HOLD, true));
    }
}

#[test]
fn a_paid_order_ends_in_the_entry_that_accepts_its_successor() {
    let (mut venue, [shoe, small, large]) = Venue::shoes(2);
    let old = venue.buy(paid("ann", &[(small, 1)]).with(OrderOption::Reference("web-1".into()))).unwrap();
    pay(&mut venue, old, "pay-1").unwrap();
    let new = venue.replace(old, paid("ann", &[(large, 1)])).unwrap();
    assert_eq!(venue.story(), "Changed Annotated Accepted Annotated", "released clients know all these events");
    let notes: Vec<_> = venue.events.iter().filter_map(|event| event.kind.options()).collect();
    assert_eq!(notes, [(old, OrderOption::ReplacedBy(new).into()), (new, OrderOption::Replaces(old).into())], "texts stay behind");
    let of = |order| (venue.status(order), venue.state().is_replaced(order), venue.state().has_payment(order));
    assert_eq!([old, new].map(of), [(Status::Cancelled, true, true), (Status::Confirmed, false, false)]);
    assert_eq!([shoe, small, large].map(|sku| venue.numbers(sku)), [[100, 99, 0, 1], [2, 2, 0, 0], [2, 1, 0, 1]]);
    assert_eq!(venue.world.contents[&new].previous, Some(old));
}

#[test]
fn the_log_of_acts_has_an_operators_replacement() {
    let (mut venue, cap) = Venue::caps(9);
    let old = venue.buy(paid("ann", &[(cap, 2)])).unwrap();
    venue.replace(old, paid("bob", &[(cap, 1)]).with(OrderOption::By(Author::Operator(Who::anyone())))).unwrap();
    assert_eq!(venue.story(), "Changed Annotated Acted Accepted Annotated");
    let EventKind::Acted(act) = &venue.events[2].kind else { panic!("no act") };
    assert_eq!(act.action.to_string(), format!("order replace {}: cap:2", seal(venue.state().secret(), venue.state().epoch(), old)));
}

#[test]
fn a_hold_and_a_paid_order_never_replace_each_other() {
    let (mut venue, cap) = Venue::caps(9);
    let old = venue.buy(cart("ann", &[(cap, 1)])).unwrap();
    assert_eq!(venue.replace(old, paid("ann", &[(cap, 2)])), Err(Refusal::OrderState { status: venue.status(old) }));
    let edit = venue.replacement(old, cart("ann", &[(cap, 2)]));
    pay(&mut venue, old, "pay-1").unwrap();
    assert_eq!(venue.attempt(edit), Err(Refusal::OrderState { status: Status::Confirmed }), "the edit has lost to the payment");
}

#[test]
fn an_order_that_has_ended_is_not_replaced() {
    let (mut venue, cap) = Venue::caps(9);
    let [released, cancelled, expired] = [(); 3].map(|()| venue.buy(cart("ann", &[(cap, 1)])).unwrap());
    venue.take_step(released, Request::Release).unwrap();
    venue.take_step(cancelled, Request::Confirm).unwrap();
    venue.take_step(cancelled, Request::Cancel).unwrap();
    // Move the clock past the hold's deadline without applying an entry, so the state has not yet marked the order as expired.
    venue.world.clock += HOLD;
    assert_eq!(venue.ask(venue.replacement(expired, cart("ann", &[(cap, 1)]))), Err(Refusal::HoldExpired { refund_required: false }));
    for draft in [cart("ann", &[(cap, 1)]), paid("ann", &[(cap, 1)])] {
        assert_eq!(venue.replace(released, draft.clone()), Err(Refusal::OrderState { status: Status::Released }));
        assert_eq!(venue.replace(cancelled, draft.clone()), Err(Refusal::OrderState { status: Status::Cancelled }));
        assert_eq!(venue.replace(expired, draft), Err(Refusal::HoldExpired { refund_required: false }));
    }
    assert_eq!(venue.numbers(cap), [9, 9, 0, 0]);
}

#[test]
fn an_order_has_at_most_one_successor() {
    for draft in [cart, paid] {
        let (mut venue, cap) = Venue::caps(9);
        let old = venue.buy(draft("ann", &[(cap, 1)])).unwrap();
        let [one, two, three] = ["ann", "bob", "cas"].map(|buyer| venue.replacement(old, draft(buyer, &[(cap, 2)])));
        assert!(matches!(venue.batch(vec![one, two])[..], [Outcome::Accepted { .. }, Outcome::Refused(Refusal::Replaced)]));
        venue.restart();
        assert_eq!((venue.attempt(three), venue.numbers(cap)[1]), (Err(Refusal::Replaced), 7));
    }
}

#[test]
pub(super) fn a_retry_gets_its_order_whatever_its_node_has_read() {
    let (mut venue, cap) = Venue::caps(9);
    let [old, other] = [(); 2].map(|()| venue.buy(paid("ann", &[(cap, 1)])).unwrap());
    let draft = paid("ann", &[(cap, 2)]).keyed("edit");
    let new = venue.replace(old, draft.clone()).unwrap();
    for former in [Some(venue.former(old, true)), Some(venue.former(old, false)), Some(venue.former(new, true)), None] {
        let retry = former.into_iter().fold(draft.clone().with(OrderOption::Replaces(old)), super::Draft::with);
        assert_eq!(venue.batch(vec![retry.request()]), [Outcome::Replayed { order: new }]);
    }
    assert_eq!(venue.replace(other, draft.clone()), Err(Refusal::KeyReused));
    assert_eq!(venue.replace(old, draft.clone().with(OrderOption::WriteOff)), Err(Refusal::KeyReused));
    assert_eq!((venue.buy(draft), venue.numbers(cap)), (Err(Refusal::KeyReused), [9, 6, 0, 3]));
}

#[test]
fn a_refused_replacement_keeps_no_key_and_a_late_one_has_no_effect() {
    let (mut venue, cap) = Venue::caps(2);
    let old = venue.buy(paid("ann", &[(cap, 1)])).unwrap();
    assert_eq!(venue.replace(old, paid("ann", &[(cap, 3)]).keyed("edit")), Err(Refusal::InsufficientStock { sku: cap, available: 1 }));
    let mut late = paid("ann", &[(cap, 2)]).keyed("edit");
    late.order.apply_before = venue.state().clock();
    assert_eq!(venue.replace(old, late), Err(Refusal::TooLate));
    venue.replace(old, paid("ann", &[(cap, 2)]).keyed("edit")).unwrap();
    assert_eq!(venue.numbers(cap), [2, 0, 0, 2]);
}

#[test]
pub(super) fn a_replaced_order_can_be_neither_paid_nor_cancelled() {
    let (mut venue, cap) = Venue::caps(9);
    let [held, sold] = [cart, paid].map(|draft| {
        let old = venue.buy(draft("ann", &[(cap, 2)])).unwrap();
        venue.replace(old, draft("ann", &[(cap, 3)])).unwrap();
        old
    });
    assert_eq!(pay(&mut venue, held, "pay-1"), Err(Refusal::OrderState { status: Status::Released }), "it buys no grown cart");
    assert_eq!(pay(&mut venue, sold, "pay-2"), Err(Refusal::OrderState { status: Status::Cancelled }));
    assert_eq!(venue.attempt(venue.step(sold, Request::Cancel)), Err(Refusal::Replaced));
    assert_eq!(venue.attempt(venue.part(sold, 1, best(cap))), Err(Refusal::Replaced));
    venue.take_step(held, Request::Release).unwrap();
    assert_eq!(venue.numbers(cap), [9, 3, 3, 3], "a release of the old cart leaves the new one");
}

#[test]
fn what_a_node_has_read_of_the_old_order_must_still_be_true() {
    for draft in [cart, paid] {
        let (mut venue, cap) = Venue::caps(9);
        let old = venue.buy(draft("ann", &[(cap, 3)])).unwrap();
        let stale = venue.replacement(old, draft("ann", &[(cap, 4)]));
        venue.give_back(old, 1, best(cap)).unwrap();
        assert_eq!(venue.attempt(stale), Err(Refusal::OrderChanged));
        let of_bob = Former::option(&Order { buyer: "bob".into(), ..venue.world.contents[&old].clone() }, &[], None);
        assert_eq!(venue.attempt(adding(venue.replacement(old, draft("bob", &[(cap, 2)])), of_bob)), Err(Refusal::OrderChanged));
        venue.replace(old, draft("ann", &[(cap, 4)])).unwrap();
        assert_eq!((venue.numbers(cap)[1], venue.bought("ann", cap)), (5, 4));
    }
}

#[test]
fn options_that_do_not_fit_are_refused() {
    let (mut venue, cap) = Venue::caps(9);
    let (held, sold) = (cart("ann", &[(cap, 1)]), paid("ann", &[(cap, 1)]));
    let (unpaid, old) = (venue.buy(held.clone()).unwrap(), venue.buy(sold.clone()).unwrap());
    for option in [venue.former(old, false), OrderOption::WriteOff, OrderOption::ReplacedBy(old)] {
        assert_eq!(venue.buy(sold.clone().with(option)), MALFORMED);
    }
    for option in [OrderOption::House, OrderOption::WriteOff] {
        assert_eq!(venue.replace(unpaid, held.clone().with(option.clone())), MALFORMED);
        assert_eq!(venue.attempt(adding(venue.step(unpaid, Request::Release), option)), Err(Refusal::UnknownOrder));
    }
    assert_eq!(venue.replace(old, paid("ann", &[])), MALFORMED);
    assert_eq!(venue.replace(old, paid("ann", &[(SkuId(9), 1)])), Err(Refusal::UnknownSku { sku: SkuId(9) }));
    assert_eq!(venue.buy(sold.clone().with(OrderOption::Replaces(old))), Err(Refusal::UnknownOrder));
    let unknown = OrderOption::Replaces(OrderRef { position: 9, ..old });
    assert_eq!(venue.buy(sold.with(unknown).with(venue.former(old, false))), Err(Refusal::UnknownOrder));
}
