//! Tests that a Desk stops selling when an operator drains its node, and sells again when the node is resumed.

// A test fails by panicking; helpers outside of test functions are no exception.

use holdfast_inventory::*;

use crate::bench::Bench;

#[test]
fn a_drained_node_finishes_and_sells_again_when_it_is_resumed() {
    let mut bench = Bench::ready(100, 20);
    let first = |node| FirstMember { node: NodeId(node), disk: DiskId(node.into()), weight: 1, votes: true };
    bench.commit(&Command::RaiseWithMembers { to: Level::L2_MEMBERS, records: vec![first(1), first(2)] });
    let drain = |drained| Command::Member(MemberCommand::Set { node: NodeId(1), change: RecordChange::Drained(drained) });
    bench.ask("a", 2);
    bench.transcript();
    bench.commit(&drain(true));
    bench.ask("b", 1);
    assert_eq!(bench.transcript(), "b: Draining");
    bench.commit_proposal(0);
    bench.commit_proposal(1);
    assert!(bench.desk.is_drained());
    assert_eq!(bench.inventory.sku(SkuId(0)).expect("it exists").sliced(), 0, "the slice went back");

    bench.transcript();
    bench.commit(&drain(false));
    bench.grant(20);
    bench.ask("c", 1);
    assert!(bench.transcript().starts_with("propose"), "it has its session still");
}
