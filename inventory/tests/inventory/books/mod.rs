//! Tests the books of an order: their invariant in random chains, the verdict on a payment, and exchanges that wait for their surcharge.

mod balance;
mod pending;
mod verdicts;

use holdfast_inventory::books::Link;
use holdfast_inventory::*;

fn hashes() -> Hashes {
    Hashes::new(Secret([5; 16]))
}

/// The order with this number in a chain, which the state has forgotten.
fn link(number: usize, status: Status, lines: OrderLines, options: OrderOptions) -> Link {
    let (at, accepted) = (OrderRef { index: LogIndex(10 + number as u64), position: 0 }, lines.clone());
    Link { at, public: at, status, lines, accepted, options, is_erased: false, is_lost: false, is_exchange: number > 0, remembered: None }
}

#[cfg(feature = "planted-bugs")]
#[test]
#[ignore = "plants bugs"]
fn each_planted_bug_is_caught() {
    use holdfast_inventory::planted::{Catch, Planted, not_caught, plant};
    let books = balance::payments_less_records_equal_the_goods_and_the_fees;
    let tests: [Catch<Planted>; 6] = [
        (Planted::BalanceForgetsRecords, books, "the books do not balance"),
        (Planted::FeeIsKept, books, "the books do not balance"),
        (Planted::ExchangeKeepsDifference, books, "the books do not balance"),
        (Planted::PartExceedsPayment, books, "newest payment first"),
        (Planted::ExchangeUndoesReturn, pending::a_surcharge_is_refused_if_the_paid_order_has_changed, "after a return"),
        (Planted::RestoreRefundsBlindly, verdicts::after_a_restore_only_a_refusal_that_history_has_needs_no_person, "a person"),
    ];
    assert_eq!(not_caught(plant, &tests), []);
}
