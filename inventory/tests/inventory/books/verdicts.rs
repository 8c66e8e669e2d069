//! The verdict on a payment, from books that a test has made up.

use holdfast_inventory::books::{Admission, Books, Due, Finding, Heard, MAX_REFUSED_PAYMENTS, Notice};
use holdfast_inventory::*;

use super::{hashes, link};

/// The books of an expired hold of two units.
fn expired() -> Books {
    Books {
        orders: vec![link(0, Status::Expired, [OrderLine { sku: SkuId(0), units: 2 }].into_iter().collect(), OrderOptions::NONE)],
        own: 0,
        has_first: true,
        has_last: true,
        records: Vec::new(),
        sold: None,
        has_history: true,
        ends_in_call_off: false,
        is_called_off: false,
        predates_records: false,
        may_have_lost: false,
        is_entered_elsewhere: false,
        level: Level::NEWEST,
        hashes: hashes(),
    }
}

#[test]
fn a_refused_payment_buys_nothing_later_even_if_history_has_no_room_for_its_record() {
    let mut books = expired();
    for number in 0..=MAX_REFUSED_PAYMENTS {
        let payment = number.to_string();
        let notice = |units| Notice { payment: Some(&payment), units: Some(units), paid: None };
        assert_eq!(books.admit(notice(2)) == Admission::Own, number < MAX_REFUSED_PAYMENTS);
        assert_eq!(books.admit(notice(3)), Admission::Barred(Finding::Mismatch));
        match books.verdict(notice(3), Heard::Barred(Finding::Mismatch)).due {
            Due::Write(record) => books.records.push(record),
            due => assert!(matches!(due, Due::OnlyHere(_)), "{due:?}"),
        }
        assert_eq!(books.admit(notice(2)), Admission::Barred(Finding::Mismatch));
    }
    assert_eq!(books.records.len(), MAX_REFUSED_PAYMENTS);
}

#[test]
fn a_payment_whose_money_has_left_buys_nothing_and_gets_no_second_record() {
    let (mut books, notice) = (expired(), Notice { payment: Some("p"), ..Notice::default() });
    let Some(Due::Write(record)) = books.settle("p") else { panic!("no record") };
    books.records.push(record);
    assert_eq!(books.admit(notice), Admission::Barred(Finding::Settled));
    assert!(matches!(books.verdict(notice, Heard::Barred(Finding::Settled)).due, Due::Known(0)));
    assert_eq!(books.admit(Notice { payment: Some("other"), ..notice }), Admission::Own);
}

#[test]
pub(super) fn after_a_restore_only_a_refusal_that_history_has_needs_no_person() {
    let (notice, refused) = (Notice { payment: Some("p"), ..Notice::default() }, Heard::Refused(Status::Expired));
    for (was_lost, finding) in [(true, Finding::Restored), (false, Finding::RefusedBefore)] {
        let mut books = Books { may_have_lost: was_lost, ..expired() };
        let Due::Write(record) = books.verdict(notice, refused).due else { panic!("no record") };
        assert_eq!(record.doubt, was_lost.then_some(Doubt::Restored), "a person");
        (books.records, books.may_have_lost) = (vec![record], true);
        assert_eq!(books.admit(notice), Admission::Barred(Finding::RefusedBefore));
        let again = books.verdict(notice, Heard::Barred(Finding::RefusedBefore));
        assert_eq!((again.finding, again.due), (Some(finding), Due::Known(0)));
    }
}
