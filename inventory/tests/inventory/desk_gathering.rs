//! Tests how a Desk forms batches when each buyer sends a new request as soon as it gets a response.

use crate::bench::Bench;

#[test]
fn two_buyers_who_take_turns_come_to_share_a_batch_until_one_leaves() {
    let mut bench = Bench::ready(100, 50);
    bench.ask("a", 1);
    for (at, key) in ["b", "c", "d"].into_iter().enumerate() {
        bench.transcript();
        bench.ask(key, 1);
        bench.pass(8);
        bench.commit_proposal(at);
    }
    assert_eq!(bench.transcript(), "c: accepted at 8", "d waits for the buyer of c");
    bench.pass(5);
    bench.ask("e", 1);
    assert_eq!(bench.transcript(), "propose session 4 seq 4: d e");
    bench.pass(8);
    bench.commit_proposal(3);
    bench.transcript();
    bench.ask("f", 1);
    bench.pass(11);
    assert_eq!(bench.transcript(), "", "it waits for a commit and twice the usual time");
    bench.pass(1);
    assert_eq!(bench.transcript(), "propose session 4 seq 5: f");
    bench.commit_proposal(4);
    bench.ask("g", 1);
    assert_eq!(bench.transcript(), "f: accepted at 10\npropose session 4 seq 6: g");
}
