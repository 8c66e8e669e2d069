//! An overloaded Desk puts the steps of existing orders first.

use holdfast_inventory::{BuyerRequest, DeskConfig, Incarnation, LogIndex, Millis, NodeId, OrderRef, Request, Transition};

use crate::bench::Bench;

/// A Desk with one order in flight.
fn busy(max_batch_requests: usize, max_waiting: usize) -> Bench {
    let mut bench = Bench::with(1_000, DeskConfig { max_batch_requests, max_waiting, ..DeskConfig::new(NodeId(1), Incarnation(1)) });
    bench.become_ready(500);
    bench.ask("first", 1);
    bench.transcript();
    bench
}

fn confirm(bench: &mut Bench, waiter: &'static str) {
    let step =
        Transition { order: OrderRef { index: LogIndex(6), position: 0 }, content: None, apply_before: bench.stamp() + Millis(2_000) };
    bench.admit(waiter, BuyerRequest { request: Request::Confirm(step), key: None, fingerprint: None, buyer: None });
}

#[test]
fn steps_overtake_new_orders_in_their_own_sequence_and_leave_them_a_share() {
    let mut bench = busy(4, 100);
    bench.ask_each(["a", "b", "c", "d"]);
    for waiter in ["1", "2", "3", "4"] {
        confirm(&mut bench, waiter);
    }
    (0..3).for_each(|proposal| bench.commit_proposal(proposal));
    let transcript = bench.transcript();
    let answered: Vec<_> = transcript.lines().filter_map(|line| line.split(':').next()).filter(|waiter| waiter.len() == 1).collect();
    assert_eq!(answered.concat(), "123a4bcd", "{transcript}");
}

#[test]
fn new_orders_leave_room_for_steps() {
    let mut bench = busy(4, 4);
    bench.ask_each(["a", "b", "c", "d"]);
    confirm(&mut bench, "1");
    confirm(&mut bench, "2");
    assert_eq!(bench.transcript(), "d: Overloaded\n2: Overloaded");
}

#[test]
fn a_leader_that_commits_is_not_called_absent_for_an_old_read_index() {
    let mut bench = busy(1, 100);
    bench.pass(500);
    bench.ask_each(["a", "b"]);
    bench.pass(1_000);
    bench.commit_proposal(0);
    bench.pass(1_100);
    assert!(bench.transcript().contains("b: Overloaded"));
}
