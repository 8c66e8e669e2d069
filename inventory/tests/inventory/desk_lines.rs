//! Tests how a Desk handles requests to join a waiting line, and ordinary orders while buyers wait in that line.

use holdfast_inventory::*;

use crate::bench::Bench;

const SKU: SkuId = SkuId(0);

/// Creates a ready Desk whose SKU has a waiting line with a draw in the far future, so that no place is served.
fn lined() -> Bench {
    let mut bench = Bench::ready(100, 50);
    let records = [1, 2].map(|node| FirstMember { node: NodeId(node), disk: DiskId(node.into()), weight: 1, votes: true }).into();
    bench.commit(&Command::RaiseWithMembers { to: Level::L4_LINES, records });
    let order = LineOrder::Draw { at: Stamp(u64::MAX), beacon: None };
    let terms = LineTerms { order, offer_ttl: None, per_second: None, max_quantity: 1, max_places: 9 };
    bench.commit(&Command::Line(LineCommand::Set { sku: SKU, terms, secret: DrawSecret([1; 32]) }));
    bench
}

fn join(bench: &mut Bench, buyer: &'static str) {
    let join = Join { sku: SKU, buyer: buyer.into(), quantity: 1, confirm: false, apply_before: Stamp(u64::MAX) };
    bench.admit(buyer, BuyerRequest::new(Request::Join(join), &Hashes::new(*bench.inventory.secret())));
}

fn answers(bench: &mut Bench) -> Vec<String> {
    bench.transcript().lines().filter(|line| line.contains(": ") && !line.starts_with("propose")).map(str::to_owned).collect()
}

#[test]
fn a_join_that_loses_its_session_is_answered_once_under_the_next() {
    let mut bench = lined();
    join(&mut bench, "bob");
    bench.commit(&Command::CloseSession { session: bench.session() });
    bench.commit_proposal(0);
    bench.pass(1);
    bench.prove();
    bench.open(2);
    bench.commit_proposal(1);
    bench.commit_proposal(1);
    assert_eq!(answers(&mut bench), ["bob: Placed"]);
    assert_eq!(bench.inventory.gauges().places, 1);
}

#[test]
fn an_order_past_the_line_is_refused_without_the_log_but_only_with_a_proof() {
    let mut bench = lined();
    join(&mut bench, "bob");
    bench.commit_proposal(0);
    bench.ask("fresh", 1);
    bench.pass(1_500);
    bench.ask("stale", 1);
    assert_eq!(answers(&mut bench), ["bob: Placed", "fresh: refused InLine at 8"]);
    bench.prove();
    assert_eq!(answers(&mut bench), ["stale: refused InLine at 8"]);
    assert_eq!(bench.proposed.len(), 1);
}
