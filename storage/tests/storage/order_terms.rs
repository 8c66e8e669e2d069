//! Notes (a reference and metadata) and partial returns in the order log. A read of an order returns its note, and the lines that are left
//! after its returns.

use holdfast_inventory::{Event, LogIndex, OrderRef, SkuId, Status};
use holdfast_storage::{OrderLog, Query, StoredOrder};

use crate::common::history::{accepted, append, at, changed, noted, open, order, reduced, stamp};

fn read(log: &OrderLog, order: OrderRef) -> StoredOrder {
    log.order(order).unwrap().expect("it is there")
}

fn left(stored: &StoredOrder) -> Vec<(u32, u32)> {
    stored.order.lines.iter().map(|line| (line.sku.0, line.units)).collect()
}

fn of_reference(log: &OrderLog, reference: &str, limit: usize) -> Option<Vec<OrderRef>> {
    let (mut all, mut query) = (Vec::new(), Query { reference: Some(reference.to_owned()), limit, ..Query::default() });
    loop {
        let page = log.list(&query).unwrap()?;
        all.extend(page.orders.iter().map(|stored| stored.order.at));
        let Some(next) = page.next else { return Some(all) };
        query.before = Some(next);
    }
}

/// The events of an entry with 100 orders. Each order is at an even position, followed by a note with one of ten references. There are so
/// many events that some pages begin with a note, whose order is on the previous page.
fn noted_orders(index: u64) -> Vec<Event> {
    let pair = |n: u16| [accepted(order(at(index, 2 * n), "ann", &[1, 2], None)), noted(at(index, 2 * n), &format!("A-{}", n % 10))];
    (0..100).flat_map(pair).collect()
}

#[test]
fn every_order_is_read_with_its_note_and_found_by_its_reference() {
    let root = tempfile::tempdir().unwrap();
    let mut log = open(root.path());
    append(&log, 1, &noted_orders(1));
    append(&log, 2, &[accepted(order(at(2, 0), "ann", &[1], None)), accepted(order(at(2, 1), "ann", &[1], None))]);
    append(&log, 3, &noted_orders(3));
    for _ in 0..2 {
        for n in 0..100 {
            assert_eq!(read(&log, at(3, 2 * n)).options.reference(), Some(&*format!("A-{}", n % 10)), "order {n}");
        }
        assert!(read(&log, at(2, 0)).options.is_empty() && read(&log, at(2, 1)).options.is_empty());
        let expected: Vec<_> = [3, 1].into_iter().flat_map(|index| (0..10).rev().map(move |n| at(index, 2 * (10 * n + 7)))).collect();
        for limit in [1, 3, 100] {
            assert_eq!(of_reference(&log, "A-7", limit).as_ref(), Some(&expected));
        }
        assert_eq!(of_reference(&log, "A-", 9), Some(vec![]));
        drop(log);
        log = open(root.path());
        log.check().unwrap();
    }
}

#[test]
fn what_is_left_of_an_order_is_what_the_latest_return_left() {
    let root = tempfile::tempdir().unwrap();
    let mut log = open(root.path());
    let (first, second) = (at(1, 0), at(1, 1));
    append(&log, 1, &[accepted(order(first, "ann", &[1, 2], None)), accepted(order(second, "bob", &[1], None))]);
    append(&log, 2, &[changed(0, first, Status::Confirmed), reduced(1, first, &[(1, 1), (2, 1)])]);
    append(&log, 3, &[reduced(0, first, &[(2, 1)])]);
    for _ in 0..2 {
        let stored = read(&log, first);
        assert_eq!((left(&stored), stored.accepted_lines.len()), (vec![(2, 1)], 2));
        assert_eq!((stored.status.status, stored.status.since), (Status::Confirmed, stamp(2)), "a return changes no status");
        assert_eq!(left(&read(&log, second)), [(1, 1)]);
        let before = log.order_at(first, (LogIndex(2), 1)).unwrap().unwrap();
        assert_eq!(left(&before), [(1, 1), (2, 1)]);
        let of_sku = log.list(&Query { skus: vec![SkuId(1)], limit: 9, ..Query::default() }).unwrap().unwrap().orders;
        assert_eq!(of_sku.iter().map(left).collect::<Vec<_>>(), [vec![(1, 1)], vec![(2, 1)]], "history finds the order by what it had");
        drop(log);
        log = open(root.path());
        log.check().unwrap();
    }
}

#[test]
fn pages_of_a_peer_bring_notes_and_older_returns_do_not_replace_newer_ones() {
    let (full_root, late_root) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (full, mut late) = (open(full_root.path()), open(late_root.path()));
    let first = at(1, 0);
    let entry = |index: u64| match index {
        1 => vec![accepted(order(first, "ann", &[1, 2, 3], None))],
        2 => noted_orders(2),
        3 => vec![reduced(0, first, &[(1, 1), (2, 1)])],
        _ => vec![reduced(0, first, &[(1, 1)])],
    };
    (1..=4).for_each(|index| append(&full, index, &entry(index)));
    append(&late, 1, &entry(1));
    late.jump_to(LogIndex(3)).unwrap();
    append(&late, 4, &entry(4));
    assert_eq!(left(&read(&late, first)), [(1, 1)]);
    assert_eq!(of_reference(&late, "A-7", 9), None, "a page with such an order may be missing");
    while let Some(gap) = late.missing().first().copied() {
        late.install(&full.pages(gap.from, gap.through, 1).unwrap().unwrap()).unwrap();
        for n in 0..100 {
            let stored = late.order(at(2, 2 * n)).unwrap();
            assert!(stored.is_none_or(|stored| !stored.options.is_empty()), "an order without its note is not given");
        }
    }
    assert_eq!(left(&read(&late, first)), [(1, 1)]);
    assert_eq!(of_reference(&late, "A-7", 9), of_reference(&full, "A-7", 9));
    drop(late);
    late = open(late_root.path());
    late.check().unwrap();
    assert_eq!(left(&read(&late, first)), [(1, 1)]);
}
