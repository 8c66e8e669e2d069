//! Refill requests: who gets units, and from whom they are collected.

use holdfast_inventory::*;

use super::bench::{Bench, SHOE, collects};

#[test]
fn a_refill_is_granted_from_the_pool_and_shrinks_with_it() {
    let mut bench = Bench::new(1_000, ReconcileConfig::default());
    bench.report_all();
    bench.wake();
    bench.policy.refill(bench.now, NodeId(2), SHOE, 90, 1);
    bench.wake();
    assert_eq!(bench.slices(), (67, [300, 333, 300]));
    bench.policy.refill(bench.now, NodeId(2), SHOE, 90, 60);
    bench.wake();
    assert_eq!(bench.slices(), (7, [300, 393, 300]), "waiting buyers get all that they need");
}

#[test]
fn a_refill_beyond_the_pool_collects_units_from_other_nodes() {
    let mut bench = Bench::new(1_000, ReconcileConfig::default());
    bench.report_all();
    bench.wake();
    bench.policy.refill(bench.now, NodeId(2), SHOE, 500, 500);
    let actions = bench.wake();
    let collect = |node, units| Action::CollectReturn { node: NodeId(node), sku: SHOE, units };
    assert!(actions.contains(&collect(1, 300)) && actions.contains(&collect(3, 100)), "{actions:?}");
    assert_eq!(bench.slices().0, 0);
    assert!(!bench.wake().iter().any(|action| matches!(action, Action::CollectReturn { .. })), "a node is not asked twice");
}

/// The units for the waiting buyer arrive in several returns. If the leader spread the first ones to the nodes that are now empty, it would
/// have to collect them again, for ever.
#[test]
fn units_collected_for_a_buyer_who_needs_all_are_not_spread_meanwhile() {
    let mut bench = Bench::new(1_000, ReconcileConfig::default());
    bench.report_all();
    bench.wake();
    bench.policy.refill(bench.now, NodeId(2), SHOE, 700, 700);
    bench.wake();
    bench.give_back(1, 300);
    assert_eq!(collects(&bench.wake()), [], "nothing is collected for node 1, which has no units");
    assert_eq!(bench.slices(), (0, [0, 700, 300]));
    bench.give_back(3, 300);
    assert_eq!(collects(&bench.wake()), [], "nothing is collected after the last return either");
    assert_eq!(bench.slices(), (0, [0, 1_000, 0]));
}

/// Two nodes each need more than half of the remaining units. If the leader took units from each for the other, neither would ever have
/// enough.
#[test]
fn of_two_nodes_that_need_units_the_second_takes_none_from_the_first() {
    let mut bench = Bench::new(1_000, ReconcileConfig::default());
    bench.report_all();
    bench.wake();
    bench.policy.refill(bench.now, NodeId(2), SHOE, 700, 700);
    bench.now = bench.now.after(Millis(1));
    bench.policy.refill(bench.now, NodeId(1), SHOE, 600, 600);
    assert_eq!(collects(&bench.wake()), [(1, 300), (3, 300)], "both others give for node 2, and nobody is left to give for node 1");
    bench.give_back(1, 300);
    bench.give_back(3, 300);
    assert_eq!((collects(&bench.wake()), bench.slices()), (vec![], (0, [0, 1_000, 0])), "node 2 keeps its units when the last ones arrive");
    bench.now = bench.now.after(Millis(101));
    bench.report_all();
    bench.policy.refill(bench.now, NodeId(1), SHOE, 600, 600);
    assert_eq!(collects(&bench.wake()), [(2, 600)], "node 2 has what it needed, so it is asked like any node");
}

#[test]
fn a_node_that_needs_more_than_can_be_had_keeps_no_units_from_others() {
    let mut bench = Bench::new(1_000, ReconcileConfig::default());
    bench.report_all();
    bench.wake();
    bench.now = bench.now.after(Millis(300));
    bench.report(1);
    bench.report(2);
    bench.policy.refill(bench.now, NodeId(2), SHOE, 700, 700);
    bench.now = bench.now.after(Millis(1));
    bench.policy.refill(bench.now, NodeId(1), SHOE, 350, 350);
    let asked = collects(&bench.wake());
    assert!(asked.contains(&(2, 300)), "node 3 is silent, so node 2 can't get 700 and keeps nothing: {asked:?}");
}

#[test]
fn what_was_granted_is_needed_no_more() {
    let mut bench = Bench::new(900, ReconcileConfig { buffer_per_mille: 0, ..ReconcileConfig::default() });
    bench.report_all();
    bench.wake();
    bench.policy.refill(bench.now, NodeId(2), SHOE, 400, 400);
    assert_eq!(collects(&bench.wake()), [(1, 300), (3, 100)]);
    bench.give_back(1, 300);
    bench.wake();
    bench.give_back(3, 100);
    bench.wake();
    bench.now = bench.now.after(Millis(101));
    assert_eq!(bench.slices(), (0, [0, 700, 200]));
    assert_eq!(collects(&bench.wake()), [(2, 300)], "nothing from node 3: node 2 has what it needs, and node 1 has no units");
}

#[test]
fn what_is_good_for_a_node_is_not_taken_from_one_where_buyers_wait() {
    let mut bench = Bench::new(900, ReconcileConfig { buffer_per_mille: 0, ..ReconcileConfig::default() });
    bench.report_all();
    bench.wake();
    bench.give_back(1, 200);
    let session = bench.session(2);
    bench.apply(&Command::Grant(vec![Grant { sku: SHOE, session, units: 200 }]));
    assert_eq!(bench.slices(), (0, [100, 500, 300]));
    // Node 1 withdraws its need.
    bench.policy.refill(bench.now, NodeId(1), SHOE, 700, 700);
    bench.policy.refill(bench.now, NodeId(1), SHOE, 200, 0);
    bench.now = bench.now.after(Millis(1));
    bench.policy.refill(bench.now, NodeId(2), SHOE, 300, 300);
    assert_eq!(collects(&bench.wake()), [(3, 300)], "collected for node 2, and nothing from node 2 for node 1");
}

#[test]
fn a_node_that_came_late_while_buyers_waited_gets_its_part_once_they_do_not() {
    let mut bench = Bench::new(900, ReconcileConfig { buffer_per_mille: 0, ..ReconcileConfig::default() });
    bench.report(1);
    bench.report(2);
    bench.wake();
    bench.policy.refill(bench.now, NodeId(1), SHOE, 2_000, 2_000);
    bench.wake();
    bench.now = bench.now.after(Millis(20));
    bench.report_all();
    bench.wake();
    bench.pass(150, &[1, 2, 3]);
    let asked = collects(&bench.pass(150, &[1, 2, 3]));
    assert!(asked.contains(&(1, 150)), "as soon as the request has expired: {asked:?}");
}

#[test]
fn the_node_that_asked_first_gets_the_last_units() {
    let mut bench = Bench::new(1_000, ReconcileConfig::default());
    bench.report_all();
    bench.wake();
    // The pool's 100 go to node 1. Then nodes 3 and 2 ask in vain, and node 1 asks again.
    bench.policy.refill(bench.now, NodeId(1), SHOE, 100, 100);
    bench.wake();
    for node in [3, 2, 1, 3] {
        bench.policy.refill(bench.now, NodeId(node), SHOE, 60, 60);
        bench.now = bench.now.after(Millis(1));
    }
    bench.give_back(1, 60);
    bench.wake();
    assert_eq!(bench.slices(), (0, [340, 300, 360]), "node 3 asked first");
    bench.give_back(1, 60);
    bench.wake();
    assert_eq!(bench.slices(), (0, [280, 360, 360]), "then node 2, although node 1 has a lower id");
}
