//! Tests the rules that [`Level::L12_CHAINS`] adds, and compares each with the behaviour at the level before.

use holdfast_inventory::*;

use super::{adding, cart, house, paid, writing_off};
use crate::seats::Venue;

/// Creates the shoe sale of `Venue::shoes` twice: below `L12_CHAINS`, and at that level. The flag is true for the newer level.
fn both_levels(pairs: u64) -> [(Venue, [SkuId; 3], bool); 2] {
    [false, true].map(|is_new| {
        let (venue, skus) = Venue::shoes(pairs);
        (if is_new { venue.with_chains() } else { venue }, skus, is_new)
    })
}

fn shoes(pairs: u64) -> (Venue, [SkuId; 3]) {
    let (venue, skus) = Venue::shoes(pairs);
    (venue.with_chains(), skus)
}

fn notice(venue: &Venue, order: OrderRef, payment: &str, newest: OrderRef) -> Request<'static> {
    adding(adding(venue.step(order, Request::Confirm), OrderOption::Payment(payment.into())), OrderOption::NewestOrder(newest))
}

#[test]
fn a_replaced_order_keeps_its_first_payment_while_the_last_order_of_its_chain_is_confirmed() {
    let (mut venue, [_, small, _]) = shoes(3);
    let mut chain = vec![venue.buy(paid("ann", &[(small, 1)])).unwrap()];
    for _ in 0..2 {
        chain.push(venue.replace(chain[chain.len() - 1], paid("ann", &[(small, 1)])).unwrap());
    }
    let cancelled = Err(Refusal::OrderState { status: Status::Cancelled });
    assert_eq!(venue.attempt(notice(&venue, chain[0], "late", chain[1])), Err(Refusal::OrderChanged), "the node's read is stale");
    assert_eq!((venue.ask(notice(&venue, chain[0], "late", chain[2])), venue.story()), (cancelled, "Amended".into()));
    assert_eq!(venue.attempt(notice(&venue, chain[0], "second", chain[2])), cancelled);
    assert_eq!(venue.state().is_paid_by(chain[0], "late"), Some(true));

    venue.take_step(chain[2], Request::Cancel).unwrap();
    assert_eq!(venue.attempt(notice(&venue, chain[1], "after the cancel", chain[2])), cancelled);
    assert!(!venue.state().has_payment(chain[1]));
}

#[test]
fn a_replacement_gets_the_hold_that_it_asks_for_within_the_longest_from_its_first_order() {
    let (mut venue, [_, small, _]) = shoes(1);
    venue.set_hold(small, 1_000);
    venue.change(small, SkuOption::MaxHoldTtl(Some(Millis(9_000)))).unwrap();
    let old = venue.buy(cart("ann", &[(small, 1)])).unwrap();
    let began = venue.state().clock();
    let asking = |ttl| cart("ann", &[(small, 1)]).with(OrderOption::HoldTtl(Millis(ttl))).with(OrderOption::CartBegan(began));
    let new = venue.replace(old, asking(8_000)).unwrap();
    assert_eq!(venue.status(new), Status::Held { until: venue.state().clock() + Millis(8_000), extended: false });
    venue.pass(5_000);
    let refused = venue.replace(new, asking(8_000));
    assert_eq!(refused, Err(Refusal::HoldTooLong { sku: small, most: began + Millis(9_000) - venue.state().clock() }));
}

#[test]
fn an_exchange_enters_goods_that_are_over_only_after_the_end_of_the_sale() {
    for (mut venue, [shoe, small, large], is_new) in both_levels(3) {
        let [stays, moves] = [small, large].map(|size| venue.buy(paid("ann", &[(size, 1)])).unwrap());
        venue.close(small);
        venue.replace(stays, paid("bob", &[(small, 1)])).unwrap();
        let result = venue.replace(moves, paid("ann", &[(small, 1)]));
        assert_eq!(result.err(), is_new.then_some(Refusal::Closed { sku: small }));
        venue.close(shoe);
        venue.replace(result.unwrap_or(moves), paid("ann", &[(small, 1)])).unwrap();
    }
}

#[test]
fn buyers_who_wait_only_for_goods_that_are_over_stop_no_direct_order() {
    for (mut venue, [shoe, small, large], is_new) in both_levels(1) {
        venue.buy(paid("ann", &[(small, 1)])).unwrap();
        venue.open_line(shoe, LineOrder::Arrival, None);
        venue.join(shoe, "bob", (small, 1), true);
        let in_line = Refusal::InLine { sku: shoe, waiting: 1 };
        assert_eq!(venue.buy(paid("cas", &[(large, 1)])), Err(in_line));
        venue.close(small);
        assert_eq!(venue.buy(paid("cas", &[(large, 1)])).err(), (!is_new).then_some(in_line));
    }
}

#[test]
fn the_refusal_of_a_replacement_tells_how_many_units_it_can_have() {
    for (mut venue, [_, small, _], is_new) in both_levels(3) {
        let old = venue.buy(cart("ann", &[(small, 2)])).unwrap();
        let too_few = |available| Refusal::InsufficientStock { sku: small, available };
        assert_eq!(venue.replace(old, cart("ann", &[(small, 4)])), Err(too_few(if is_new { 3 } else { 1 })));
        venue.buy(cart("bob", &[(small, 1)])).unwrap();
        let expected = if is_new { too_few(2) } else { Refusal::SoldOut { sku: small, is_final: false } };
        assert_eq!(venue.replace(old, cart("ann", &[(small, 4)])), Err(expected));
    }
}

#[test]
fn only_a_shortfall_stops_late_confirms_and_only_until_the_stock_is_right() {
    for (mut venue, [_, small, _], is_new) in both_levels(4) {
        venue.set(small, SettingsPatch { late_confirm: Some(LateConfirm::Reacquire), ..SettingsPatch::default() });
        let holds = [(); 4].map(|()| venue.buy(cart("ann", &[(small, 1)])).unwrap());
        venue.expire_all();
        venue.set_sale(small, false);
        venue.take_step(holds[0], Request::Confirm).unwrap();
        venue.set_stock(SetStock { close_if_short: true, ..venue.count(small, 0) }).unwrap();
        venue.take_step(holds[0], Request::Cancel).unwrap();
        venue.restart();
        let late = venue.take_step(holds[1], Request::Confirm);
        assert_eq!(late.err(), is_new.then_some(Refusal::HoldExpired { refund_required: true }));
        venue.set_stock(venue.count(small, 2)).unwrap();
        venue.take_step(holds[2], Request::Confirm).unwrap();
    }
}

#[test]
fn the_audit_log_names_who_sold_directly_or_wrote_a_unit_off() {
    let (venue, hall) = Venue::hall(&[4], &[]);
    let (mut venue, by) = (venue.with_chains(), OrderOption::Audited(Who::new("web.1")));
    let acts = |venue: &Venue| -> Vec<String> {
        let act =
            |event: &Event| if let EventKind::Acted(act) = &event.kind { Some(format!("{} {}", act.who, act.action.what)) } else { None };
        venue.events.iter().filter_map(act).collect()
    };
    venue.block(hall, &[0], true).unwrap();
    for expected in [&["web.1 order box-office sale"][..], &[]] {
        assert_eq!(venue.buy(paid("bob", &[(hall, 3)]).with(by.clone())).is_ok(), !expected.is_empty());
        assert_eq!(acts(&venue), expected);
    }
    let order = venue.buy(house("ann", hall, &[0]).with(by.clone())).unwrap();
    assert_eq!(acts(&venue), ["web.1 order house sale"]);
    let cancel = adding(writing_off(venue.step(order, Request::Cancel)), by);
    for expected in [&["web.1 order write-off"][..], &[]] {
        venue.ask(cancel.clone()).unwrap();
        assert_eq!(acts(&venue), expected);
    }
}

/// Creates a shoe sale with a waiting line, which has served Ann a pair of the small size. Also returns her place and her order.
fn winner(pairs: u64) -> (Venue, [SkuId; 3], PlaceRef, OrderRef) {
    let (mut venue, skus @ [shoe, small, _]) = shoes(pairs);
    venue.open_line(shoe, LineOrder::Arrival, None);
    let place = venue.join(shoe, "ann", (small, 1), true);
    let order = venue.offer(place).unwrap();
    (venue, skus, place, order)
}

#[test]
fn a_winner_who_changes_her_size_has_still_won() {
    let (mut venue, [shoe, small, large], at, old) = winner(2);
    let new = venue.replace(old, paid("ann", &[(large, 1)])).unwrap();
    venue.restart();
    // Bob gets a small pair that was free anyway. So Ann's exchange has favoured nobody, and `changed_by` stays empty.
    venue.join(shoe, "bob", (small, 1), true);
    let place = venue.state().place(at).unwrap();
    assert_eq!((place.order, place.goods, place.exchanged_by), (Some(new), Some(large), Some(Party::Shop)));
    assert_eq!(place.mark, Mark { fate: Some(Fate::Paid), by: None, changed_by: None });
    assert_eq!(venue.join(shoe, "ann", (small, 1), true), at, "her place is still live");

    venue.restart();
    venue.join(shoe, "cas", (small, 1), true);
    assert_eq!(venue.state().place(at).unwrap().mark.changed_by, Some(Party::Shop), "her old pair has served a later rank");
    venue.take_step(new, Request::Cancel).unwrap();
    assert_eq!(venue.state().place(at).unwrap().mark.fate, Some(Fate::Returned));
}

#[test]
fn an_exchange_helps_nobody_if_its_unit_is_written_off_or_taken_by_another_exchange() {
    for writes_off in [true, false] {
        let (mut venue, [shoe, small, large], at, old) = winner(2);
        let [_, other] = [("bob", small), ("cas", large)].map(|(buyer, size)| venue.join(shoe, buyer, (size, 1), true));
        let exchange = paid("ann", &[(large, 1)]);
        venue.replace(old, if writes_off { exchange.with(OrderOption::WriteOff) } else { exchange }).unwrap();
        if !writes_off {
            venue.replace(venue.offer(other).unwrap(), paid("cas", &[(small, 1)])).unwrap();
        }
        venue.set_stock(venue.count(small, if writes_off { 2 } else { 3 })).unwrap();
        let later = venue.join(shoe, "dee", (small, 1), true);
        assert_eq!((venue.offer(later).is_some(), venue.state().place(at).unwrap().mark.changed_by), (true, None));
    }
}

#[test]
fn a_transfer_and_goods_outside_the_sale_are_returns() {
    for is_transfer in [true, false] {
        let (mut venue, [_, small, _], at, old) = winner(1);
        let cap = venue.create("cap", 1, &[]).unwrap();
        venue.replace(old, if is_transfer { paid("bob", &[(small, 1)]) } else { paid("ann", &[(cap, 1)]) }).unwrap();
        let place = venue.state().place(at).unwrap();
        assert_eq!((place.order, place.mark.fate, place.exchanged_by), (Some(old), Some(Fate::Returned), None));
    }
}

#[test]
fn a_sale_knows_what_its_stopped_goods_keep_off_sale() {
    let (mut venue, [shoe, small, large]) = shoes(1);
    let paused = |venue: &Venue| venue.state().stopped_goods(venue.state().sku(shoe).unwrap());
    venue.buy(paid("ann", &[(small, 1)])).unwrap();
    venue.set_sale(small, false);
    assert_eq!(paused(&venue), StoppedGoods { has_units: false, is_whole: false });
    venue.set_sale(large, false);
    assert_eq!(paused(&venue), StoppedGoods { has_units: true, is_whole: true });
    venue.close(large);
    assert_eq!(paused(&venue), StoppedGoods { has_units: false, is_whole: true });
}
