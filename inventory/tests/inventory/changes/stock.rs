//! Setting a stock to a number.

use holdfast_inventory::*;

use super::{cart, paid};
use crate::seats::{HOUR, Venue};

fn result(venue: &Venue) -> AuditResult {
    let Some(EventKind::Acted(act)) = venue.events.last().map(|event| &event.kind) else { panic!("no act") };
    act.result
}

#[test]
fn it_is_an_ordinary_adjustment_and_selling_does_not_make_it_stale() {
    let (mut venue, cap) = Venue::caps(35);
    let set = SetStock { if_stock: Some(35), reference: Some("sync-7".into()), ..venue.count(cap, 33) };
    venue.buy(paid("ann", &[(cap, 13)])).unwrap();
    venue.buy(cart("bob", &[(cap, 5)])).unwrap();
    venue.set_stock(set).unwrap();
    let adjusted = EventKind::Adjusted { sku: cap, delta: -2, stock: 33, reason: "count".into(), reference: Some("sync-7".into()) };
    assert_eq!((&venue.events[0].kind, venue.numbers(cap)), (&adjusted, [33, 15, 5, 13]));
    assert_eq!((venue.action(), result(&venue)), ("sku set cap: stock=33, count".into(), AuditResult::Done));
}

#[test]
pub(super) fn of_two_jobs_that_saw_one_stock_only_the_first_sets_it() {
    let (mut venue, cap) = Venue::caps(50);
    venue.set_stock(SetStock { if_stock: Some(50), ..venue.count(cap, 70) }).unwrap();
    for stock in [60, 70] {
        assert_eq!(venue.set_stock(SetStock { if_stock: Some(50), ..venue.count(cap, stock) }), Err(SkuRefusal::StockStale { stock: 70 }));
    }
}

#[test]
fn the_key_is_judged_first() {
    let (mut venue, cap) = Venue::caps(50);
    let set = SetStock { if_stock: Some(50), ..venue.count(cap, 70) };
    let done = venue.set_stock(set.clone()).unwrap();
    venue.set_stock(venue.count(cap, 10)).unwrap();
    venue.restart();
    assert_eq!((venue.set_stock(set.clone()), venue.numbers(cap)[0]), (Ok(SkuDone { replayed: true, ..done }), 10));
    let others = [
        SetStock { stock: 71, ..set.clone() },
        SetStock { if_stock: None, ..set.clone() },
        SetStock { close_if_short: true, ..set.clone() },
        SetStock { reason: "other".into(), ..set.clone() },
        SetStock { reference: Some("r".into()), ..set.clone() },
    ];
    for other in others {
        assert_eq!(venue.set_stock(other), Err(SkuRefusal::KeyReused));
    }
    let adjust = AdjustStock { sku: cap, delta: 20, reason: set.reason, reference: None, key: set.key };
    assert_eq!(venue.operate(Command::AdjustStock(adjust)), Err(SkuRefusal::KeyReused));
}

#[test]
fn a_call_that_changes_nothing_keeps_no_key() {
    let (mut venue, cap) = Venue::caps(50);
    let (same, now) = (venue.count(cap, 50), venue.state().clock());
    venue.set_stock(same.clone()).unwrap();
    assert_eq!(
        (venue.story(), result(&venue), venue.state().has_adjustment(&same.key, now)),
        ("Acted".into(), AuditResult::Unchanged, false)
    );
    venue.set_stock(SetStock { stock: 51, ..same.clone() }).unwrap();
    assert_eq!([now, now + Millis(2 * HOUR)].map(|at| venue.state().has_adjustment(&same.key, at)), [true, false]);
}

#[test]
fn it_pools_the_slices_only_if_it_needs_them() {
    let (mut venue, cap) = Venue::caps(1_000);
    let grants = venue.state().sessions().map(|session| Grant { sku: cap, session: session.id, units: 300 }).collect();
    venue.apply(Command::Grant(grants));
    assert_eq!(venue.set_stock(SetStock { if_stock: Some(7), ..venue.count(cap, 0) }), Err(SkuRefusal::StockStale { stock: 1_000 }));
    for (stock, pool, sliced) in [(600, 0, 600), (599, 599, 0)] {
        venue.set_stock(venue.count(cap, stock)).unwrap();
        venue.restart();
        assert_eq!(venue.state().sku(cap).map(|sku| (sku.pool, sku.sliced(), sku.mode)), Some((pool, sliced, Mode::Sliced)));
    }
}

#[test]
pub(super) fn a_shortfall_is_refused_or_closes_the_sku() {
    let (mut venue, cap) = Venue::caps(9);
    let sold = venue.buy(paid("ann", &[(cap, 2)])).unwrap();
    let [paying, _] = [(); 2].map(|()| venue.buy(cart("bob", &[(cap, 2)])).unwrap());
    assert_eq!(venue.set_stock(venue.count(cap, 5)), Err(SkuRefusal::AdjustmentRefused { takeable: 3 }));
    venue.set_stock(SetStock { close_if_short: true, ..venue.count(cap, 3) }).unwrap();
    assert_eq!(venue.numbers(cap), [6, 0, 4, 2]);
    venue.take_step(paying, Request::Confirm).unwrap();
    venue.expire_all();
    assert_eq!(venue.buy(paid("cas", &[(cap, 1)])), Err(Refusal::Closed { sku: cap }), "an expired hold stays off sale");
    venue.take_step(sold, Request::Cancel).unwrap();
    venue.set_stock(venue.count(cap, 3)).unwrap();
    assert_eq!(venue.buy(paid("cas", &[(cap, 1)])), Err(Refusal::Closed { sku: cap }), "only an operator opens it");
    venue.set_sale(cap, true);
    venue.buy(paid("cas", &[(cap, 1)])).unwrap();
    assert_eq!(venue.numbers(cap), [3, 0, 0, 3]);
}

#[test]
fn a_sold_out_sku_closes_too_but_not_at_exactly_what_orders_have() {
    let (mut venue, cap) = Venue::caps(9);
    venue.buy(cart("ann", &[(cap, 4)])).unwrap();
    for (stock, is_stopped, expected) in [(4, false, AuditResult::Done), (3, true, AuditResult::Done), (3, true, AuditResult::Unchanged)] {
        venue.set_stock(SetStock { close_if_short: true, ..venue.count(cap, stock) }).unwrap();
        assert_eq!((venue.numbers(cap), venue.state().sku(cap).unwrap().stopped.is_some()), ([4, 0, 4, 0], is_stopped));
        assert_eq!(
            venue.events.iter().find_map(|event| if let EventKind::Acted(act) = &event.kind { Some(act.result) } else { None }),
            Some(expected)
        );
    }
}

#[test]
fn a_line_gets_new_stock_but_no_hold_that_expires_after_a_shortfall() {
    let (mut venue, [shoe, small, _]) = Venue::shoes(0);
    venue.open_line(shoe, LineOrder::Arrival, None);
    let [first, second] = ["ann", "bob"].map(|buyer| venue.join(shoe, buyer, (small, 1), false));
    venue.set_stock(venue.count(small, 1)).unwrap();
    assert!(venue.offer(first).is_some());
    venue.set_stock(SetStock { close_if_short: true, ..venue.count(small, 0) }).unwrap();
    venue.expire_all();
    assert_eq!((venue.offer(second), venue.numbers(small)), (None, [1, 1, 0, 0]));
}

#[test]
fn a_sku_with_a_plan_a_retired_one_and_values_out_of_bounds_are_refused() {
    let (mut venue, hall) = Venue::hall(&[3], &[]);
    let (cap, most) = (venue.create("cap", 9, &[]).unwrap(), venue.state().params().max_stock);
    assert_eq!(venue.set_stock(venue.count(hall, 3)), Err(MapRefusal::StockWithPlan.into()));
    let (fine, long) = (venue.count(cap, most), "x".repeat(201));
    let wrong = [
        SetStock { stock: most + 1, ..fine.clone() },
        SetStock { stock: u64::MAX, ..fine.clone() },
        SetStock { reason: "".into(), ..fine.clone() },
        SetStock { reference: Some(long.into()), ..fine.clone() },
    ];
    for set in wrong {
        assert_eq!(venue.set_stock(set), Err(SkuRefusal::OutOfBounds));
    }
    venue.set_stock(fine).unwrap();
    venue.retire(cap);
    assert_eq!(venue.set_stock(venue.count(cap, 1)), Err(SkuRefusal::Unknown));
}
