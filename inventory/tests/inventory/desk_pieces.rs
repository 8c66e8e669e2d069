//! Tests that a Desk responds to the requests of an applied batch in chunks, over several calls.

use holdfast_inventory::{Command, DeskConfig, Incarnation, NodeId};

use crate::bench::Bench;

/// Creates a Desk in the middle of responding to a batch: it has answered the orders `b` and `c`, but not yet `d`, `e` and `f`.
fn half_answered() -> Bench {
    let mut bench = Bench::with(100, DeskConfig { settle_at_once: 2, ..DeskConfig::new(NodeId(1), Incarnation(1)) });
    bench.become_ready(50);
    bench.ask_each(["a", "b", "c", "d", "e", "f"]);
    bench.commit_proposal(0);
    bench.transcript();
    bench.commit_proposal(1);
    assert_eq!(bench.transcript(), "b: accepted at 7\nc: accepted at 7");
    bench
}

#[test]
fn requests_are_admitted_between_the_pieces_of_a_batch_and_leave_after_the_last() {
    let mut bench = half_answered();
    bench.ask_each(["g", "h", "i", "j"]);
    bench.settle_more();
    assert_eq!(bench.transcript(), "d: accepted at 7\ne: accepted at 7");
    bench.settle_more();
    assert_eq!(bench.transcript(), "f: accepted at 7\npropose session 4 seq 3: g h i j");
}

#[test]
fn a_half_answered_batch_is_answered_whatever_comes_next() {
    let close = |bench: &mut Bench| bench.commit(&Command::CloseSession { session: bench.session() });
    let drain = |bench: &mut Bench| {
        bench.drain();
        bench.pass(10);
    };
    for next in [close, drain, Bench::snapshot_installed] {
        let mut bench = half_answered();
        next(&mut bench);
        let transcript = bench.transcript();
        assert!(transcript.starts_with("d: accepted at 7\ne: accepted at 7\nf: accepted at 7"), "{transcript}");
        assert_eq!(bench.desk.keys_in_progress(), 0);
    }
}

#[test]
fn a_drain_returns_the_slice_after_the_last_piece() {
    let mut bench = half_answered();
    bench.drain();
    bench.settle_more();
    assert_eq!((bench.proposed.len(), bench.desk.is_drained()), (2, false));
    bench.settle_more();
    // The batch that returns the slice waits up to 2 ms for more requests, like any other batch.
    bench.pass(2);
    bench.commit_proposal(2);
    assert!(bench.desk.is_drained());
}
