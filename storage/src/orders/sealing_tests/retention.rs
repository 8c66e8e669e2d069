//! Tests of dropping the oldest history: what reads return, which files are removed, what a power cut leaves, and what peers exchange.

use std::cell::Cell;
use std::sync::Arc;

use holdfast_inventory::{ErasedOrders, EventKind, LogIndex, OrderRef, Stamp, Status};

use super::rig::{Cuts, Rig};
use crate::orders::format::keys::page_key;
use crate::orders::format::log_position::END;
use crate::orders::packing_tests::story::{ENTRIES, Story};
use crate::orders::read::order_reader::OrderReader;
use crate::{Missing, Query};

fn before(index: u64) -> ErasedOrders {
    let mut dropped = ErasedOrders::default();
    dropped.drop_before(LogIndex(index));
    dropped
}

/// The expected results after a drop: what all reads return from a log that has never stored the events before `begin`.
fn reads_without(story: &Story, begin: u64) -> Vec<String> {
    let rig = Rig::new();
    rig.log().erase(&before(begin));
    (1..=ENTRIES).for_each(|index| story.append(&rig.log(), index));
    assert_eq!(rig.log().events((LogIndex(0), 0), 1).unwrap()[0].0, LogIndex(begin));
    let listed = rig.log().list(&Query { limit: 1_000, ..Query::default() }).unwrap().unwrap().orders;
    assert_eq!(listed.len(), (0..5).flat_map(|buyer| story.orders_of(buyer)).filter(|order| order.index.0 >= begin).count());
    story.reads(&rig.log(), ENTRIES)
}

#[test]
fn reads_lose_only_the_dropped_history_at_once_and_the_files_follow() {
    let (story, mut rig) = (Story::new(6), Rig::new());
    rig.tell(&story, &Rig::plain(&story));
    // Drop history up to an entry inside a volume, then at the boundary of two volumes, then inside the open database.
    for begin in [7, 25, 35] {
        let (expected, promised) = (reads_without(&story, begin), rig.log().bytes_before(LogIndex(begin)));
        let sealed = |rig: &Rig| rig.core.layers().volumes.iter().map(|volume| volume.bytes).sum::<u64>();
        let bytes = sealed(&rig);
        rig.log().erase(&before(begin));
        assert!(story.reads(&rig.log(), ENTRIES) == expected, "reads differ at once");
        assert!(rig.seal() && sealed(&rig) == bytes - promised && (promised > 0 || begin == 7));
        while rig.seal() {
            assert!(story.reads(&rig.log(), ENTRIES) == expected, "reads differ after a step");
        }
        rig = rig.restarted();
        assert_eq!((rig.log().begin(), rig.log().missing()), (LogIndex(begin), Vec::new()));
        rig.log().erase(&before(begin));
        assert!(story.reads(&rig.log(), ENTRIES) == expected, "reads differ after a restart");
        rig.log().check().unwrap();
        assert_eq!(rig.core.last_in(b"E", &page_key((LogIndex(begin), 0))).unwrap(), None, "a dropped page is left");
        assert_eq!(rig.names().len(), rig.core.layers().volumes.len() + 2, "beside catalog and open database: {:?}", rig.names());
    }
}

#[test]
fn after_a_power_cut_at_any_sync_history_is_either_dropped_or_whole() {
    let (story, cuts) = (Story::new(7), Arc::new(Cuts::default()));
    let (plain, first) = (Rig::plain(&story), Rig::on(&cuts));
    first.tell(&story, &plain);
    cuts.take();
    for begin in [3, 9, 17, 27, 35] {
        first.log().erase(&before(begin));
        first.seal_all();
        first.round();
    }
    let (expected, left) = (reads_without(&story, 35), cuts.take());
    assert!(left.len() > 3, "{}", left.len());
    for root in left {
        let rig = Rig::in_dir(root);
        assert!(rig.core.losses.is_empty() && rig.log().missing().is_empty());
        rig.assert_whole(&story);
        rig.log().erase(&before(35));
        rig.tell(&story, &plain);
        assert!(story.reads(&rig.log(), ENTRIES) == expected, "reads differ");
    }
}

#[test]
pub(super) fn dropped_history_is_neither_fetched_nor_sent() {
    let story = Story::new(8);
    let (peer, rig) = (Rig::plain(&story), Rig::new());
    rig.log().append(LogIndex(ENTRIES + 1), Stamp(0), &[]).unwrap();
    let block = |from, through| peer.log().pages((LogIndex(from), 0), LogIndex(through), usize::MAX).unwrap();
    let (old, both) = (block(0, 10).unwrap(), block(0, 30).unwrap());
    rig.log().erase(&before(20));
    assert!(rig.log().missing() == [Missing { from: (LogIndex(20), 0), through: LogIndex(ENTRIES) }], "dropped history is awaited");
    // These blocks were already in flight when the history was dropped.
    for block in [old, both] {
        rig.log().install(&block).unwrap();
    }
    while rig.fetch(&peer) {}
    assert_eq!(story.reads(&rig.log(), ENTRIES), reads_without(&story, 20));
    assert_eq!(rig.core.first_in(b"E", b"F").unwrap().unwrap().0, page_key((LogIndex(20), 0)));
    // A peer must refuse a request for history that it has dropped. If it sent an empty block, a node that has not applied the drop would
    // conclude that those entries have no orders.
    peer.log().erase(&before(20));
    assert!(block(19, 30).is_none() && block(20, 30).is_some());
}

#[test]
pub(super) fn a_read_that_a_drop_overtakes_does_not_show_an_order_without_its_cancel() {
    let (story, rig) = (Story::new(9), Rig::new());
    rig.tell(&story, &Rig::plain(&story));
    let cancelled = |event: &holdfast_inventory::Event| match event.kind {
        EventKind::Changed { order, status: Status::Cancelled, .. } => Some(order),
        _ => None,
    };
    let order: OrderRef = (1..30).flat_map(|index| story.events(index)).find_map(cancelled).unwrap();
    let is_first = Cell::new(true);
    let read = rig.log().read(|core| {
        if !is_first.replace(false) {
            return core.order(order, END);
        }
        let page = core.page_of((order.index, order.position))?.unwrap();
        rig.log().erase(&before(ENTRIES));
        rig.seal_all();
        let event = page.number_of((order.index, order.position)).unwrap();
        OrderReader::default().read(core, &page, event, END)
    });
    assert!(read.unwrap().is_none(), "the cancel was overlooked");
}

#[test]
fn a_time_leads_to_the_last_older_entry_with_events() {
    let (story, rig) = (Story::new(10), Rig::new());
    rig.tell(&story, &Rig::plain(&story));
    let last = |time, end| rig.log().last_entry_before(Stamp(time), LogIndex(end)).unwrap().map(|last| (last.index.0, last.stamp.0));
    for time in 2..=ENTRIES + 1 {
        assert_eq!(last(time, 1 << 47), Some((time - 1, time - 1)));
    }
    assert_eq!([last(1, 99), last(99, 12), last(99, 0)], [None, Some((11, 11)), None]);
    rig.log().erase(&before(12));
    assert_eq!([last(12, 99), last(13, 99)], [None, Some((12, 12))]);
}
