//! What a Desk does with partial returns and with a SKU that is removed under waiting buyers.

// A test fails by panicking; helpers outside of test functions are no exception.

use holdfast_inventory::*;

use crate::bench::Bench;

const SKU: SkuId = SkuId(0);

fn raised(slice: u64) -> Bench {
    let mut bench = Bench::ready(100, slice);
    bench.commit(&Command::RaiseLevel { to: Level::L1_SHOPS });
    bench
}

/// Builds a request that cancels `returned` units of `order`, which still has `had` units.
fn cancel(bench: &Bench, order: OrderRef, had: u32, returned: u32) -> BuyerRequest {
    let lines = |units| [OrderLine { sku: SKU, units }].into_iter().collect::<OrderLines>();
    let content = Content { buyer: "ann".into(), lines: lines(had), created: bench.stamp(), node: NodeId(1) };
    let step = Transition { order, content: Some(content), apply_before: Stamp(u64::MAX) };
    let part = Part { step, caller: "".into(), key: "return".into(), lines: lines(returned) };
    BuyerRequest::new(Request::CancelPart(Box::new(part)), &Hashes::new(*bench.inventory.secret()))
}

#[test]
fn the_key_of_a_partial_return_is_worked_on_once_at_a_time_and_then_replayed() {
    let mut bench = raised(50);
    bench.ask("a", 5);
    bench.commit_proposal(0);
    let order = OrderRef { index: bench.inventory.last_index(), position: 0 };
    bench.transcript();
    let once = cancel(&bench, order, 5, 2);
    bench.admit("first", once.clone());
    bench.admit("meanwhile", once.clone());
    bench.commit_proposal(1);
    bench.admit("later", once);
    bench.commit_proposal(2);
    let other = cancel(&bench, order, 3, 1);
    bench.admit("other lines", other);
    bench.commit_proposal(3);
    let expected = "propose session 4 seq 2: step\nmeanwhile: KeyInProgress\nfirst: Transitioned\n\
                    propose session 4 seq 3: step\nlater: Replayed\n\
                    propose session 4 seq 4: step\nother lines: refused KeyReused at 10";
    assert_eq!(bench.transcript(), expected);
    assert_eq!((bench.desk.provisional(SKU), bench.desk.keys_in_progress()), (0, 0));
}

#[test]
fn buyers_who_wait_for_a_sku_hear_at_once_that_it_was_removed() {
    let mut bench = raised(0);
    bench.grant_elsewhere(100);
    bench.ask_each(["a", "b"]);
    bench.transcript();
    bench.commit(&Command::RemoveSku { sku: SKU, if_version: None });
    let at = bench.inventory.last_index();
    let expected = format!("a: refused UnknownSku at {at}\nb: refused UnknownSku at {at}");
    assert!(bench.transcript().starts_with(&expected));
    bench.ask("c", 1);
    assert_eq!(bench.transcript(), format!("c: refused UnknownSku at {at}"));
    bench.drain();
    assert!(bench.desk.is_drained());
}

#[test]
fn an_order_in_flight_for_a_removed_sku_is_refused_by_apply_and_leaves_nothing_provisional() {
    let mut bench = raised(50);
    bench.ask("a", 5);
    bench.commit(&Command::RemoveSku { sku: SKU, if_version: None });
    bench.commit_proposal(0);
    let at = bench.inventory.last_index();
    assert_eq!(bench.transcript(), format!("propose session 4 seq 1: a\na: refused UnknownSku at {at}"));
    assert_eq!(bench.desk.provisional(SKU), 0);
}

#[test]
fn an_order_with_an_unknown_sku_claims_no_more_units_of_another_than_there_are() {
    let mut bench = raised(50);
    bench.pass(5_000);
    let lines = [OrderLine { sku: SKU, units: 200 }, OrderLine { sku: SkuId(7), units: 1 }].into_iter().collect();
    let apply_before = bench.stamp() + Millis(2_000);
    let order = OrderRequest { caller: "".into(), key: "a".into(), buyer: "ann".into(), lines, confirm: false, apply_before };
    let ask = BuyerRequest::new(Request::Order(order), &Hashes::new(*bench.inventory.secret()));
    bench.admit("a", ask);
    assert_eq!((bench.desk.provisional(SKU), bench.desk.queued()), (0, 1), "it waits for a proof");
    bench.prove();
    let refused = format!("a: refused UnknownSku at {}", bench.inventory.last_index());
    assert!(bench.transcript().contains(&refused));
}
