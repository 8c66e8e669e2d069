//! The acts of operators in the order log: all are found, newest first, also among many orders and from the pages of a peer.

use holdfast_inventory::{Event, LogIndex};
use holdfast_storage::OrderLog;

use crate::common::history::{acted, open, sold, stamp};

/// The events of entry `index`. Every tenth entry has an operator's audit entry (an act), at a position that varies between entries.
fn entry(index: u64) -> Vec<Event> {
    let mut events = sold(index);
    if index.is_multiple_of(10) {
        events.truncate(usize::try_from(index / 10 % 3).unwrap());
        events.push(acted(u16::try_from(events.len()).unwrap(), &format!("anna.{index}")));
    }
    events
}

fn append(log: &OrderLog, entries: std::ops::RangeInclusive<u64>) {
    entries.for_each(|index| log.append(LogIndex(index), stamp(index), &entry(index)).unwrap());
}

/// Lists all audit entries, `limit` at a time and newest first, and returns their log indexes. The last item is none if the listing stopped
/// at a gap in the history.
fn all(log: &OrderLog, limit: usize) -> Vec<Option<u64>> {
    let (mut all, mut before) = (Vec::new(), None);
    loop {
        let Some(audit_entries) = log.audit_entries(before, limit, &[]).unwrap() else {
            all.push(None);
            return all;
        };
        assert!(audit_entries.len() <= limit);
        let Some(last) = audit_entries.last() else { return all };
        before = Some(last.index);
        for stored in audit_entries {
            assert_eq!((stored.audit_entry.who.as_str(), stored.stamp), (&*format!("anna.{}", stored.index), stamp(stored.index.0)));
            all.push(Some(stored.index.0));
        }
    }
}

#[test]
fn acts_are_listed_newest_first_before_and_after_a_restart() {
    let root = tempfile::tempdir().unwrap();
    let mut log = open(root.path());
    assert_eq!(log.audit_entries(None, 9, &[]).unwrap(), Some(vec![]));
    append(&log, 1..=95);
    for _ in 0..2 {
        for limit in [1, 4, 9, 100] {
            assert_eq!(all(&log, limit), (1..=9).rev().map(|n| Some(10 * n)).collect::<Vec<_>>());
        }
        assert_eq!(log.audit_entries(Some(LogIndex(50)), 1, &[]).unwrap().unwrap()[0].index, LogIndex(40));
        drop(log);
        log = open(root.path());
        log.check().unwrap();
    }
}

#[test]
fn a_missing_range_ends_the_list_until_a_peer_has_sent_its_pages() {
    let (full_root, late_root) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (full, mut late) = (open(full_root.path()), open(late_root.path()));
    append(&full, 1..=70);
    append(&late, 1..=25);
    late.jump_to(LogIndex(45)).unwrap();
    append(&late, 46..=70);
    assert_eq!(all(&late, 9), [Some(70), Some(60), Some(50), None]);
    assert_eq!(late.audit_entries(Some(LogIndex(30)), 9, &[]).unwrap(), None, "it begins within the range");
    assert_eq!(late.audit_entries(Some(LogIndex(26)), 9, &[]).unwrap().unwrap().len(), 2, "it begins before the range");
    while let Some(gap) = late.missing().first().copied() {
        late.install(&full.pages(gap.from, gap.through, 1).unwrap().unwrap()).unwrap();
        assert!(all(&late, 9).starts_with(&[Some(70), Some(60), Some(50)]));
    }
    assert_eq!(all(&late, 9), all(&full, 9));
    drop(late);
    late = open(late_root.path());
    late.check().unwrap();
    assert_eq!(all(&late, 9), all(&full, 9));
}

#[test]
fn a_page_ends_with_all_acts_of_its_last_entry() {
    let root = tempfile::tempdir().unwrap();
    let log = open(root.path());
    for index in 1..=2 {
        log.append(LogIndex(index), stamp(index), &[0, 1, 2].map(|position| acted(position, "anna.1"))).unwrap();
    }
    let indexes =
        |before| log.audit_entries(before, 2, &[]).unwrap().unwrap().iter().map(|audit_entry| audit_entry.index.0).collect::<Vec<_>>();
    assert_eq!([indexes(None), indexes(Some(LogIndex(2)))], [[2; 3], [1; 3]]);
}
