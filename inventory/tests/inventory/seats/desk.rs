//! What a Desk does with orders for seats.

use holdfast_inventory::*;

use super::{best, chosen, preferring, riding, rows, stops};
use crate::bench::Bench;
use crate::world::order;

pub(crate) const SEATED: SkuId = SkuId(1);

pub(crate) fn with(lengths: &[usize], more: &[SkuOption]) -> Bench {
    let (mut bench, plan) = (Bench::ready(100, 0), Plan::new(rows(lengths)).unwrap());
    let records = [1, 2].map(|node| FirstMember { node: NodeId(node), disk: DiskId(node.into()), weight: 1, votes: true }).into();
    bench.commit(&Command::RaiseWithMembers { to: Level::L10_SEATS, records });
    bench.commit(&plan.command());
    let create = CreateSku { name: SkuName::new("seated").unwrap(), stock: 0, settings: SettingsPatch::default() };
    bench.commit(&Command::create_sku(create, more.iter().cloned().chain([SkuOption::Plan(plan.id())]).collect::<SkuOptions>()));
    bench
}

fn buy(bench: &mut Bench, key: &'static str, units: u32, preference: SeatPreference) {
    let request = preferring(Request::Order(order(key, key, &[(SEATED, units)])), &[preference]);
    bench.admit(key, BuyerRequest::new(request, &Hashes::new(*bench.inventory.secret())));
}

/// Commits what the Desk proposes, and gives its answers.
pub(crate) fn answers(bench: &mut Bench) -> Vec<String> {
    bench.pass(5);
    while bench.desk.in_flight() > 0 {
        bench.commit_proposal(bench.proposed.len() - 1);
        bench.pass(5);
    }
    let transcript = bench.transcript();
    let answers = transcript.lines().filter(|line| line.contains(": ") && !line.starts_with("propose"));
    answers.map(|line| line.split(" at ").next().unwrap().to_owned()).collect()
}

#[test]
pub(super) fn a_full_journey_writes_no_entry_until_a_seat_comes_back() {
    let mut bench = with(&[1], &[stops(2)]);
    buy(&mut bench, "ann", 1, riding(SEATED, 0, 1));
    assert_eq!(answers(&mut bench), ["ann: accepted"]);
    buy(&mut bench, "bob", 1, best(SEATED));
    buy(&mut bench, "cas", 2, riding(SEATED, 1, 2));
    buy(&mut bench, "dee", 1, riding(SEATED, 2, 1));
    assert_eq!(bench.proposed.len(), 1, "a refusal writes no entry");
    assert_eq!(answers(&mut bench), ["bob: refused SoldOut", "cas: refused InsufficientStock", "dee: refused Seats"]);
    let release = Transition { order: bench.inventory.orders().next().unwrap(), content: None, apply_before: Stamp(u64::MAX) };
    bench.admit("release", BuyerRequest::new(Request::Release(release), &Hashes::new(*bench.inventory.secret())));
    answers(&mut bench);
    buy(&mut bench, "bob", 1, best(SEATED));
    assert_eq!(answers(&mut bench), ["bob: accepted"]);
}

#[test]
fn apply_decides_between_buyers_of_one_seat_and_a_retry_finds_its_order() {
    let mut bench = with(&[3], &[]);
    buy(&mut bench, "ann", 1, chosen(SEATED, &[1]));
    buy(&mut bench, "bob", 1, chosen(SEATED, &[1]));
    assert_eq!(answers(&mut bench), ["ann: accepted", "bob: refused Seats"]);
    buy(&mut bench, "ann", 1, chosen(SEATED, &[1]));
    buy(&mut bench, "cas", 1, chosen(SEATED, &[1]));
    buy(&mut bench, "dee", 2, best(SEATED));
    assert_eq!(answers(&mut bench), ["ann: Replayed", "cas: refused Seats", "dee: refused Seats"]);
    assert_eq!((bench.proposed.len(), bench.desk.provisional(SEATED)), (2, 0));
}

#[test]
fn a_map_refuses_only_with_a_fresh_proof() {
    let mut bench = with(&[1, 1], &[]);
    bench.pass(2_000);
    bench.transcript();
    buy(&mut bench, "ann", 2, best(SEATED));
    assert_eq!(bench.transcript(), "probe");
    bench.prove();
    assert_eq!(bench.transcript(), format!("ann: refused Seats at {}", bench.inventory.last_index()));
}

#[test]
fn a_batch_is_cut_where_apply_would_stop_scanning() {
    let mut bench = with(&[64; 64], &[stops(64)]);
    (0..200).for_each(|key| buy(&mut bench, key.to_string().leak(), 1, best(SEATED)));
    assert_eq!(answers(&mut bench).iter().filter(|answer| answer.ends_with("accepted")).count(), 200);
    let size = |bytes: &bytes::Bytes| if let Ok(Command::Batch(batch)) = codec::read_command(bytes) { batch.requests.len() } else { 0 };
    assert_eq!(bench.proposed.iter().map(size).collect::<Vec<_>>(), [1, 128, 71]);
}
