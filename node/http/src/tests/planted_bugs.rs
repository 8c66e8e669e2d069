//! Plants bugs in the handlers, one at a time, and checks that a test fails for each. Needs the feature `planted-bugs`.

use holdfast_inventory::planted::{Catch, not_caught};

use super::{any_age, buying, erasing, listing, money, paying, presales, refund_records, seats, watching};
use crate::planted::{Planted, plant};

#[test]
#[ignore = "plants bugs"]
fn every_planted_bug_is_caught_by_the_test_of_what_it_breaks() {
    let tests: [Catch<Planted>; 13] = [
        (Planted::RefundIgnoresChain, refund_records::responses_the_list_and_the_feed_have_the_same_records, "payments of the chain"),
        (Planted::RefusalOnlyInResponse, refund_records::responses_the_list_and_the_feed_have_the_same_records, "history"),
        (Planted::HonourIgnoresHistory, paying::a_refused_payment_is_never_honoured, "goods and money"),
        (Planted::DroppedIsUnknown, super::retention::a_dropped_order_is_gone_and_calls_for_no_refund, "calls for a refund"),
        (Planted::NotFoundWithoutReadIndex, listing::an_unknown_sku_needs_a_read_index, "failed: is_stale"),
        (Planted::ReadBeforeApply, buying::an_order_is_read_where_its_entry_is_applied_and_nowhere_else, "not applied"),
        (Planted::ToldOverMissingPages, listing::a_status_on_a_missing_page_is_not_answered, "failed: is_stale"),
        (Planted::RefusalCountedAsAccepted, watching::metrics_count_what_was_answered, r#""accepted"} 1 not in"#),
        (Planted::PresaleFromBody, presales::only_the_claim_of_a_token_entitles_its_buyer, "named in the body"),
        (Planted::IndexAfterRead, any_age::a_cancel_that_the_order_log_lacks_yet_is_neither_repeated_nor_hidden, "returned twice"),
        (Planted::AnswerFromRequest, seats::ordering::every_answer_to_a_key_has_the_seats_that_the_order_got, "not the order's seats"),
        (Planted::IgnoreIfUnits, money::every_buyer_has_paid_for_exactly_what_she_gets, "keeps refunded units"),
        (Planted::ReplacedDropsPayment, money::every_buyer_has_paid_for_exactly_what_she_gets, "no order lists"),
    ];
    assert_eq!(not_caught(plant, &tests), []);
}

#[test]
#[ignore = "plants bugs"]
fn erasing_the_newest_orders_first_is_caught() {
    use holdfast_inventory::planted::{Planted, plant};
    let test: Catch<Planted> =
        (Planted::EraseNewestFirst, erasing::an_erasure_that_was_broken_off_finishes_when_it_is_repeated, "not find the rest");
    assert_eq!(not_caught(plant, &[test]), []);
}

#[test]
#[ignore = "plants bugs"]
fn harmful_remedies_are_caught_by_random_sequences() {
    use holdfast_inventory::planted::{Planted, plant};
    let (test, lost) = (super::remedies::random_remedies_give_each_payment_goods_or_one_refund, "goods or one refund");
    let tests: [Catch<Planted>; 4] = [
        (Planted::ForgetCallOff, test, lost),
        (Planted::ForgetMove, test, lost),
        (Planted::RetireUnrefunded, test, lost),
        (Planted::PostponePast, test, "sells again"),
    ];
    assert_eq!(not_caught(plant, &tests), []);
}

#[test]
#[ignore = "plants bugs"]
fn wrong_verdicts_are_caught_by_the_balance_of_a_buyer() {
    use holdfast_inventory::planted::{Planted, plant};
    let test = money::every_buyer_has_paid_for_exactly_what_she_gets;
    let tests: [Catch<Planted>; 2] =
        [(Planted::NoticeIgnoresChain, test, "a known payment"), (Planted::KeepAfterCancel, test, "her balance")];
    assert_eq!(not_caught(plant, &tests), []);
}
