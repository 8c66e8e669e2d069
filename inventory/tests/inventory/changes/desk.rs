//! Tests how a Desk handles changes of orders, such as replacements.

use holdfast_inventory::*;

use super::{Draft, cart, house, paid};
use crate::bench::Bench;
use crate::seats::desk::{SEATED, answers, with};
use crate::seats::{best, stops};

const SHOE: SkuId = SkuId(0);

fn raised(mut bench: Bench) -> Bench {
    let records = [1, 2].map(|node| FirstMember { node: NodeId(node), disk: DiskId(node.into()), weight: 1, votes: true }).into();
    bench.commit(&Command::RaiseWithMembers { to: Level::L11_CHANGES, records });
    assert_eq!(bench.inventory.level(), Level::L11_CHANGES);
    bench
}

fn send(bench: &mut Bench, key: &'static str, draft: Draft) {
    bench.admit(key, BuyerRequest::new(draft.keyed(key).request(), &Hashes::new(*bench.inventory.secret())));
}

/// Commits what the Desk proposes, and returns its responses to buyers, without its refill requests.
fn heard(bench: &mut Bench) -> Vec<String> {
    answers(bench).into_iter().filter(|line| !line.starts_with("ask refill")).collect()
}

/// Turns `draft` into a replacement of `old`, a confirmed order in which Ann has `units` shoes.
fn instead_of(bench: &Bench, old: OrderRef, units: u32, draft: Draft) -> Draft {
    let (lines, created) = ([OrderLine { sku: SHOE, units }][..].into(), bench.inventory.order(old).unwrap().status.since);
    let former = Former { buyer: "ann".into(), lines, seats: Vec::new().into(), created, node: NodeId(1), forgotten: None };
    draft.with(OrderOption::Replaces(old)).with(OrderOption::Former(former.into()))
}

/// Sells `units` shoes to Ann, and returns the order.
fn sell(bench: &mut Bench, units: u32) -> OrderRef {
    bench.ask("first", units);
    assert_eq!(heard(bench), ["first: accepted"]);
    bench.inventory.orders().last().unwrap()
}

fn largest_batch(batches: &[bytes::Bytes]) -> usize {
    let size = |bytes: &bytes::Bytes| if let Ok(Command::Batch(batch)) = codec::read_command(bytes) { batch.requests.len() } else { 0 };
    batches.iter().map(size).max().unwrap()
}

fn accepted(bench: &mut Bench) -> usize {
    heard(bench).iter().filter(|answer| answer.ends_with("accepted")).count()
}

#[test]
fn a_replacement_is_never_refused_early() {
    let mut bench = raised(Bench::ready(2, 0));
    let old = sell(&mut bench, 2);
    bench.limit(2);
    bench.closes_in(Millis(0));
    bench.pass(100);
    bench.ask("plain", 1);
    assert_eq!((heard(&mut bench), bench.proposed.len()), (vec!["plain: refused Closed".into()], 1));
    let tries = [("more", 3, "more: refused Closed"), ("same", 2, "same: accepted"), ("same", 2, "same: Replayed")];
    let tries = tries.map(|(key, units, answer)| (key, instead_of(&bench, old, 2, paid("ann", &[(SHOE, units)])), answer));
    for (entries, (key, draft, answer)) in (2..).zip(tries) {
        send(&mut bench, key, draft);
        assert_eq!(bench.desk.provisional(SHOE), 0);
        assert_eq!((heard(&mut bench), bench.proposed.len()), (vec![answer.into()], entries));
    }
}

#[test]
fn a_full_map_does_not_refuse_house_seats() {
    let mut bench = raised(with(&[1], &[]));
    let block = Block { sku: SEATED, seats: vec![Seat(0)], blocked: true, reason: "critic".into(), reference: None, key: "k".into() };
    bench.commit(&Command::Operate(Box::new(OperatorCommand::Block(block))));
    send(&mut bench, "bob", paid("bob", &[(SEATED, 1)]));
    send(&mut bench, "ann", house("ann", SEATED, &[0]));
    assert_eq!(heard(&mut bench), ["bob: refused SoldOut", "ann: accepted"]);
}

#[test]
fn a_refill_is_asked_only_for_the_added_units() {
    let mut bench = raised(Bench::ready(100, 5));
    bench.grant_elsewhere(95);
    let old = sell(&mut bench, 5);
    let grown = instead_of(&bench, old, 5, paid("ann", &[(SHOE, 8)]));
    send(&mut bench, "grown", grown);
    let asked = answers(&mut bench);
    assert!(asked.iter().all(|line| line.starts_with("ask refill of 0: ")), "{asked:?}");
    assert!(asked.last().is_some_and(|line| line.ends_with("needed 3")), "{asked:?}");
    bench.take_elsewhere(3);
    bench.grant(3);
    assert_eq!(bench.desk.provisional(SHOE), 3);
    assert_eq!(heard(&mut bench), ["grown: accepted"]);
    assert_eq!((bench.inventory.sku(SHOE).unwrap().confirmed, bench.desk.provisional(SHOE)), (8, 0));
}

#[test]
fn without_a_refill_the_old_order_stays() {
    let mut bench = raised(Bench::ready(100, 5));
    bench.grant_elsewhere(95);
    let old = sell(&mut bench, 5);
    let grown = instead_of(&bench, old, 5, paid("ann", &[(SHOE, 8)]));
    send(&mut bench, "grown", grown);
    assert_eq!(heard(&mut bench), [""; 0]);
    bench.pass(500);
    assert_eq!(heard(&mut bench), ["grown: refused Refilling"]);
    assert_eq!((bench.inventory.order(old).unwrap().status.status, bench.desk.provisional(SHOE)), (Status::Confirmed, 0));
}

#[test]
fn a_batch_is_cut_at_the_bound_on_changes() {
    let mut bench = raised(Bench::ready(1_000, 900));
    (0..300).for_each(|key| bench.ask(key.to_string().leak(), 1));
    assert_eq!(accepted(&mut bench), 300);
    let before = bench.proposed.len();
    for (key, old) in bench.inventory.orders().collect::<Vec<_>>().into_iter().enumerate() {
        let transfer = instead_of(&bench, old, 1, paid("bob", &[(SHOE, 1)]));
        send(&mut bench, key.to_string().leak(), transfer);
    }
    assert_eq!((accepted(&mut bench), largest_batch(&bench.proposed[before..])), (300, MAX_CHANGES));
}

#[test]
fn a_batch_is_cut_where_the_searches_of_orders_or_changes_would_stop() {
    let (mut bench, most) = (raised(with(&[64; 64], &[stops(64)])), MAX_SCAN_WORDS / (MAX_MAP_WORDS + APART_SEATS));
    let party = |buyer| cart(buyer, &[(SEATED, 1)]).preferring(SeatPreference { apart: true, ..best(SEATED) });
    (0..200).for_each(|key| send(&mut bench, key.to_string().leak(), party("ann")));
    assert_eq!((accepted(&mut bench), largest_batch(&bench.proposed)), (200, most));
    let before = bench.proposed.len();
    for (key, old) in bench.inventory.orders().collect::<Vec<_>>().into_iter().enumerate() {
        let former = bench.inventory.order(old).map(|now| Former::option(now.content.unwrap(), now.seats, None)).unwrap();
        send(&mut bench, key.to_string().leak(), party("bob").with(OrderOption::Replaces(old)).with(former));
    }
    assert_eq!((accepted(&mut bench), largest_batch(&bench.proposed[before..])), (200, most));
}
