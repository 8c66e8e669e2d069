//! Tests that the member records decide which nodes get slices, and how large those are.

use holdfast_inventory::*;

use super::bench::{Bench, SHOE, collects};

fn set(bench: &mut Bench, node: u64, change: RecordChange) {
    bench.apply(&Command::Member(MemberCommand::Set { node: NodeId(node), change }));
}

/// Creates a cluster whose member records have equal weights, so 900 of 1,000 units are spread evenly.
fn with_members() -> Bench {
    let mut bench = Bench::weighted(1_000, [1, 1, 1]);
    bench.report_all();
    bench.wake();
    assert_eq!(bench.slices(), (100, [300, 300, 300]));
    bench
}

#[test]
fn slices_follow_a_changed_weight() {
    let mut bench = with_members();
    set(&mut bench, 1, RecordChange::Weight(8));
    assert_eq!(collects(&bench.wake()), [(2, 210), (3, 210)], "its share is 720");
    bench.give_back(2, 210);
    bench.give_back(3, 210);
    bench.wake();
    assert_eq!(bench.slices(), (100, [720, 90, 90]));
    set(&mut bench, 1, RecordChange::Weight(7));
    assert_eq!(collects(&bench.wake()), [], "a small difference is not worth a collection");
}

#[test]
fn units_for_a_changed_weight_are_asked_for_again_until_they_come() {
    let mut bench = with_members();
    set(&mut bench, 1, RecordChange::Weight(8));
    let asked = [(2, 210), (3, 210)];
    assert_eq!(collects(&bench.wake()), asked);
    assert_eq!(collects(&bench.pass(150, &[1, 2, 3])), asked, "nobody returned any");
    bench.give_back(2, 210);
    bench.give_back(3, 210);
    assert_eq!(collects(&bench.pass(500, &[1, 2, 3])), []);
    assert_eq!(bench.slices(), (100, [720, 90, 90]));
}

#[test]
fn slices_that_differ_after_sales_stay_until_a_weight_changes() {
    let mut bench = with_members();
    bench.give_back(1, 200);
    let adjust = AdjustStock { sku: SHOE, delta: -300, reason: "count".into(), reference: None, key: "k".into() };
    bench.apply(&Command::AdjustStock(adjust));
    assert_eq!(bench.slices(), (0, [100, 300, 300]));
    assert_eq!(collects(&bench.wake()), []);
    set(&mut bench, 1, RecordChange::Weight(2));
    assert_eq!(collects(&bench.wake()), [(2, 143), (3, 72)]);
}

#[test]
fn a_drained_node_is_granted_nothing_and_does_not_count_as_a_seller() {
    let mut bench = with_members();
    set(&mut bench, 3, RecordChange::Drained(true));
    bench.give_back(3, 300);
    bench.wake();
    assert_eq!(bench.slices(), (100, [450, 450, 0]));
    let adjust = AdjustStock { sku: SHOE, delta: -75, reason: "count".into(), reference: None, key: "k".into() };
    bench.apply(&Command::AdjustStock(adjust));
    bench.give_back(1, 450);
    bench.give_back(2, 450);
    let rest = AdjustStock { sku: SHOE, delta: -900, reason: "count".into(), reference: None, key: "l".into() };
    bench.apply(&Command::AdjustStock(rest));
    assert!(bench.wake().iter().all(|action| !matches!(action, Action::Propose(Command::SetMode { .. }))), "25 units are enough for two");
}
