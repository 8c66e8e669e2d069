//! Seats in the order log: every read of an order returns the seats that match the order's lines at that point.

use holdfast_inventory::{Event, EventKind, Journey, LogIndex, OrderOption, OrderOptions, OrderRef, Seat, Seated, Seats, SkuId, Status};
use holdfast_storage::{OrderChange, OrderLog, Query};

use crate::common::history::{accepted, acted, append, at, changed, open, order, reduced};
use crate::common::started;

const ANN: OrderRef = OrderRef { index: LogIndex(1), position: 0 };

fn seats(numbers: &[u32]) -> Seats {
    let seats = numbers.iter().copied().map(Seat).collect();
    let line = Seated { sku: SkuId(1), map: SkuId(1), journey: Journey { from: 1, to: 3 }, seats };
    Vec::from_iter((!numbers.is_empty()).then_some(line)).into()
}

fn numbers(seats: &[Seated]) -> Vec<u32> {
    seats.iter().flat_map(|line| &line.seats).map(|seat| seat.0).collect()
}

fn annotated(position: u16, now: &[u32], more: Option<OrderOption>) -> Event {
    let options: OrderOptions = more.into_iter().chain([OrderOption::Seats(seats(now))]).collect();
    Event { position, kind: EventKind::annotated(ANN, options) }
}

fn back(numbers: &[u32]) -> OrderOption {
    OrderOption::SeatsBack(seats(numbers))
}

/// Writes the history of one order for three seats and another SKU. One seat is returned, the hold expires, the order is confirmed late,
/// and an operator cancels it.
fn write_history(log: &OrderLog) {
    let (reference, payment) = (OrderOption::Reference("A-1".into()), OrderOption::Payment("pay-1".into()));
    append(log, 1, &[accepted(order(ANN, "ann", &[1, 2], None)), annotated(1, &[7, 8, 9], Some(reference))]);
    append(log, 2, &[reduced(0, ANN, &[(1, 2), (2, 1)]), annotated(1, &[7, 9], Some(back(&[8])))]);
    append(log, 3, &[changed(0, ANN, Status::Expired), annotated(1, &[7, 9], None)]);
    append(log, 4, &[changed(0, ANN, Status::Confirmed), annotated(1, &[7, 9], Some(payment))]);
    append(log, 5, &[changed(0, ANN, Status::Cancelled), annotated(1, &[7, 9], None), acted(2, "anna.1")]);
}

fn assert_has_the_seats(log: &OrderLog) {
    let stored = log.order(ANN).unwrap().unwrap();
    assert_eq!((&stored.accepted_seats, stored.options.seats()), (&seats(&[7, 8, 9]), &*seats(&[7, 9])));
    assert!(stored.options.seats_back().is_empty() && stored.status.status == Status::Cancelled);
    let after = |index| numbers(log.order_at(ANN, (LogIndex(index), 0)).unwrap().unwrap().options.seats());
    assert_eq!([after(1), after(2)], [vec![7, 8, 9], vec![7, 9]]);
    for skus in [vec![], vec![SkuId(1)]] {
        assert_eq!(log.list(&Query { skus, limit: 9, ..Query::default() }).unwrap().unwrap().orders, std::slice::from_ref(&stored));
    }
    let events = log.order_history(ANN).unwrap().unwrap().events;
    let of = |change| events.iter().find(|event| event.change == change).unwrap();
    let (returned, cancelled) = (of(OrderChange::Reduced), of(OrderChange::Status(Status::Cancelled)));
    assert_eq!([&events[0].seats, &returned.seats, &cancelled.seats].map(|seats| numbers(seats)), [vec![7, 8, 9], vec![8], vec![7, 9]]);
    assert!(cancelled.audit_entry.is_some() && returned.audit_entry.is_none());
    log.sync_through(LogIndex(5)).unwrap();
    log.check().unwrap();
}

#[test]
fn seats_stay_through_a_restart_an_erasure_and_a_scrub() {
    let root = tempfile::tempdir().unwrap();
    let data = started(root.path());
    let log = data.orders().unwrap();
    write_history(&log);
    assert_has_the_seats(&log);
    drop(log);
    let log = data.orders().unwrap();
    assert_has_the_seats(&log);
    assert_eq!(log.order(ANN).unwrap().unwrap().options.payment(), Some("pay-1"));
    log.erase(&[ANN].into_iter().collect());
    assert_has_the_seats(&log);
    drop(log);
    data.raise_level(holdfast_inventory::Level::NEWEST).unwrap();
    crate::common::history::scrub(&data.orders().unwrap(), &[ANN].into_iter().collect(), LogIndex(5));
    let log = data.orders().unwrap();
    assert_has_the_seats(&log);
    let options = log.order(ANN).unwrap().unwrap().options;
    assert_eq!((options.reference(), options.payment()), (None, None));
}

#[test]
fn pages_of_a_peer_bring_seats_whether_they_are_masked_or_not() {
    for erased in [vec![], vec![ANN]] {
        let (root, of_peer) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let (log, peer) = (open(root.path()), open(of_peer.path()));
        write_history(&peer);
        peer.erase(&erased.into_iter().collect());
        log.jump_to(LogIndex(5)).unwrap();
        while let Some(gap) = log.missing().first().copied() {
            log.install(&peer.pages(gap.from, gap.through, 1).unwrap().unwrap()).unwrap();
        }
        assert_has_the_seats(&log);
    }
}

#[test]
fn lines_and_seats_agree_while_the_page_with_the_seats_of_a_return_is_missing() {
    let (root, of_peer) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (log, peer) = (open(root.path()), open(of_peer.path()));
    append(&peer, 1, &[accepted(order(ANN, "ann", &[1, 2], None)), annotated(1, &[7], None)]);
    // Another order's long buyer name fills the first page. So the return and the event with its seats end up on different pages.
    let filler = accepted(order(at(2, 0), &"x".repeat(3_500), &[3], None));
    let metadata = OrderOption::Metadata("y".repeat(1_000).into());
    append(&peer, 2, &[filler, reduced(1, ANN, &[(2, 1)]), annotated(2, &[], Some(metadata))]);
    log.jump_to(LogIndex(2)).unwrap();
    let mut seen = Vec::new();
    while let Some(gap) = log.missing().first().copied() {
        log.install(&peer.pages(gap.from, gap.through, 1).unwrap().unwrap()).unwrap();
        let stored = log.order(ANN).unwrap().unwrap();
        seen.push((stored.order.lines.len(), stored.options.iter().any(|option| matches!(option, OrderOption::Seats(_)))));
    }
    assert_eq!(seen, [(2, true), (2, true), (1, false)]);
}
