//! Checks that a log with packs reads like one without: while it packs, and after a crash following any batch.
//!
//! The tests start no writer thread, and call its steps themselves. Size limits are tiny, so that a short history makes many packs.

pub(super) mod story;

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use holdfast_inventory::{ErasedOrders, Level, LogIndex, NodeId, Stamp};
use tempfile::TempDir;

use self::story::{ENTRIES, Story};
use crate::disk::lock::DirLock;
use crate::limits::{ORDER_GATHER_MS, PACKING, Packing};
use crate::orders::engine::Batch;
use crate::orders::format::form::Form;
use crate::orders::format::keys::{ALL_ITEMS, ALL_PACKS};
use crate::orders::format::packs::unpack;
use crate::orders::format::pages::puts_of;
use crate::orders::read::status_reader::StatusReader;
use crate::orders::shared::core::OrderCore;
use crate::orders::shared::page_writer::{pack_slice, write_all};
use crate::{ClusterId, DataDir, Disk, OpenMode, OrderLog, Query, Roster};

const TINY: Packing =
    Packing { pack_bytes: 200, round_bytes: 1_000, round_ms: 60_000, set_keys: 30, set_page_bytes: 1 << 20, slice_keys: 20, ..PACKING };
/// The last entry that the tests append before they allow packs, as raising the cluster's level to 11 does.
const PLAIN_THROUGH: u64 = 8;
/// The same for level 16.
const ONCE_AFTER: u64 = 27;
/// The entries that a snapshot skips.
const GAP: std::ops::RangeInclusive<u64> = 13..=21;

struct Rig {
    core: Arc<OrderCore>,
    root: TempDir,
}

impl Rig {
    fn new() -> Self {
        let root = tempfile::tempdir().unwrap();
        let lock = Arc::new(DirLock::take(root.path()).unwrap());
        Self { core: Arc::new(OrderCore::open(&root.path().join("orders"), &Disk::default(), Form::of(TINY), lock).unwrap()), root }
    }

    /// A log with all entries of the generated history `story`, stored without packs. The tests compare other logs with it.
    fn plain(story: &Story) -> Self {
        let rig = Self::new();
        (1..=ENTRIES).for_each(|index| story.append(&rig.log(), index));
        rig.round();
        rig
    }

    fn log(&self) -> OrderLog {
        OrderLog::of(&self.core)
    }

    fn round(&self) {
        write_all(&self.core).unwrap();
    }

    fn slice(&self) -> bool {
        pack_slice(&self.core).unwrap()
    }

    fn restarted(self) -> Self {
        Self { core: Arc::new(Arc::into_inner(self.core).unwrap().restarted().unwrap()), root: self.root }
    }

    /// Writes the entries of the generated history `story` that the log lacks. The entries in `GAP` are skipped at first, and are fetched
    /// from `peer` in small blocks while the last entries are appended.
    fn tell(&self, story: &Story, peer: &Rig) {
        self.tell_and_rise(story, peer, ONCE_AFTER);
    }

    /// The same, with level 16 from the entry after `once_after` on.
    fn tell_and_rise(&self, story: &Story, peer: &Rig, once_after: u64) {
        let log = self.log();
        for step in (1..).filter(|index| !GAP.contains(index)) {
            if step > PLAIN_THROUGH {
                self.core.form.allow_packs();
            }
            if step > once_after {
                self.core.form.allow_writing_once();
            }
            if step <= ENTRIES {
                story.append(&log, step);
            }
            match log.missing().first() {
                Some(gap) if step > 26 => log.install(&peer.log().pages(gap.from, gap.through, 300).unwrap().unwrap()).unwrap(),
                None if step > ENTRIES => break,
                _ => {}
            }
            if step % 2 == 0 {
                self.round();
            }
            self.slice();
        }
        self.round();
    }

    /// The keys of all items in the open database, including the items inside packs.
    fn stored_keys(core: &OrderCore) -> Vec<Vec<u8>> {
        let mut keys = Vec::new();
        for (key, value) in core.layers().open.engine.range(ALL_ITEMS.0, ALL_ITEMS.1).map(Result::unwrap) {
            let mut add = |key: &[u8], _: &[u8]| {
                keys.push(key.to_vec());
                Ok(())
            };
            if key.starts_with(ALL_PACKS.0) { unpack(&key, &value, add) } else { add(&key, &value) }.unwrap();
        }
        keys
    }

    /// Asserts that every entry that the log claims to have is there with all its keys, and that no key lacks its page.
    fn assert_whole(&self, story: &Story) {
        let log = self.log();
        for index in 1..=log.appended_index().unwrap_or_default().0 {
            let Some(events) = log.events_of(LogIndex(index)).unwrap() else { continue };
            assert!(events == story.events(index), "entry {index} is lost");
            let puts = puts_of(LogIndex(index), Stamp(index), &events);
            for (key, _) in puts.items() {
                let mut copies = 0;
                let count = |_: &[u8], _: &[u8]| {
                    copies += 1;
                    Ok(())
                };
                self.core.layers().open.each_in(&key, &[&key[..], &[0]].concat(), count).unwrap();
                assert!(copies > 0, "a key of entry {index} is lost");
            }
            for (order, change) in puts.statuses {
                let found = StatusReader::default().status(&self.core, order).unwrap();
                assert!(found.is_some_and(|found| found.at >= change.at), "a status of entry {index} is lost");
            }
        }
        let newest = log.list(&Query { limit: 1, ..Query::default() }).unwrap().and_then(|page| page.orders.first().cloned());
        assert!(newest.is_none_or(|stored| Some(stored.order.at.index) <= log.reached_index().unwrap()), "an order lies beyond the end");
        log.check().unwrap();
    }
}

#[test]
fn reads_equal_those_of_plain_items_also_while_keys_are_packed() {
    let (story, plain, packed) = (Story::new(1), Rig::new(), Rig::new());
    for index in 1..=ENTRIES {
        story.append(&plain.log(), index);
        story.append(&packed.log(), index);
        if index > PLAIN_THROUGH {
            packed.core.form.allow_packs();
        }
        if index > ONCE_AFTER {
            packed.core.form.allow_writing_once();
        }
        if index % 2 == 0 {
            plain.round();
            packed.round();
        }
        if packed.slice() && index % 2 == 0 || index == ENTRIES {
            assert!(story.reads(&packed.log(), index) == story.reads(&plain.log(), index), "reads differ after entry {index}");
        }
    }
    let letters: BTreeSet<u8> = Rig::stored_keys(&packed.core).iter().map(|key| key[0]).collect();
    assert!(b"EFKLMNOPRSTU".iter().all(|letter| letters.contains(letter)) && packed.core.layers().open.runs.count() > 3, "{letters:?}");
}

#[test]
fn a_crash_behind_any_batch_leaves_a_whole_log_that_goes_on() {
    // Packs grow and are split far more often below level 16.
    crash_behind_each_batch(u64::MAX);
    crash_behind_each_batch(ONCE_AFTER);
}

fn crash_behind_each_batch(once_after: u64) {
    let story = Story::new(2);
    let (plain, first, mut left) = (Rig::plain(&story), Rig::new(), Rig::new());
    first.tell_and_rise(&story, &plain, once_after);
    let batches: Vec<Batch> = first.core.layers().open.engine.applied.lock().unwrap().clone();
    for batch in &batches {
        left.core.layers().open.engine.apply(batch.clone()).unwrap();
        left = left.restarted();
        left.assert_whole(&story);
    }
    let expected = story.reads(&plain.log(), ENTRIES);
    for survivors in (0..batches.len()).rev().step_by(13) {
        let left = Rig::new();
        batches[..survivors].iter().for_each(|batch| left.core.layers().open.engine.apply(batch.clone()).unwrap());
        let left = left.restarted();
        left.tell_and_rise(&story, &plain, once_after);
        left.assert_whole(&story);
        assert!(story.reads(&left.log(), ENTRIES) == expected, "reads differ after a crash behind batch {survivors}");
    }
}

#[test]
fn a_log_whose_pages_are_all_in_packs_still_needs_a_scrub() {
    let (story, rig) = (Story::new(3), Rig::new());
    rig.core.form.allow_packs();
    rig.tell(&story, &Rig::plain(&story));
    let erased: ErasedOrders = (0..4).flat_map(|buyer| story.orders_of(buyer)).collect();
    rig.log().erase_as_of(&erased, LogIndex(ENTRIES)).unwrap();
    assert_eq!(rig.log().scrubbed_index(), LogIndex(0), "the log counts as scrubbed");
}

#[test]
fn packs_are_written_only_once_the_identity_has_their_level() {
    let (story, root) = (Story::new(4), tempfile::tempdir().unwrap());
    let open = || DataDir::open(root.path(), OpenMode::Create).unwrap();
    let has_packed = |log: &OrderLog, index: u64| {
        let packs = || log.core().layers().open.engine.range(ALL_PACKS.0, ALL_PACKS.1).count();
        let before = packs();
        story.append(log, index);
        log.sync_through(LogIndex(index)).unwrap();
        packs() > before
    };
    let data = open();
    data.start(NodeId(1)).unwrap();
    let log = data.orders().unwrap();
    data.raise_level(Level::L10_SEATS).unwrap();
    assert!(!has_packed(&log, 1), "an older build would overlook a pack");
    data.clone().raise_level(Level::L11_CHANGES).unwrap();
    assert!(has_packed(&log, 2));
    drop((log, data));
    assert!(has_packed(&open().orders().unwrap(), 3));

    // A node that joins opens its order log before it learns the level.
    let joiner = DataDir::open(&root.path().join("joiner"), OpenMode::Create).unwrap();
    let (mut identity, log) = (joiner.start(NodeId(2)).unwrap(), joiner.orders().unwrap());
    identity.level = Level::L11_CHANGES;
    let roster = Roster { cluster: ClusterId(4), members: [(NodeId(2), identity.disk)].into() };
    joiner.set_roster(&mut identity, roster).unwrap();
    assert!(has_packed(&log, 1));
}

#[test]
fn a_round_of_packs_waits_for_enough_bytes_but_not_for_ever_and_not_with_a_sync_or_a_gap() {
    let (story, rig) = (Story::new(5), Rig::new());
    let is_due = |ms: u64| rig.core.memtable().is_due(Duration::from_millis(ms), &rig.core.form);
    let idle = |index: u64| rig.log().append(LogIndex(index), Stamp(index), &[]).unwrap();
    idle(1);
    assert_eq!([0, ORDER_GATHER_MS].map(is_due), [false, true]);
    rig.core.form.allow_packs();
    assert_eq!([ORDER_GATHER_MS, TINY.round_ms].map(is_due), [false, true]);
    (2..9).for_each(|index| story.append(&rig.log(), index));
    assert_eq!([0, ORDER_GATHER_MS].map(is_due), [false, true]);
    rig.round();
    assert!(!is_due(TINY.round_ms));
    idle(20);
    assert!(is_due(ORDER_GATHER_MS));
    rig.round();
    rig.core.memtable().sync_wanted = Some(LogIndex(20));
    assert!(is_due(0));
}

#[cfg(feature = "planted-bugs")]
#[test]
#[ignore = "plants bugs in the whole process, and runs alone"]
fn every_planted_bug_of_packing_is_caught() {
    use holdfast_inventory::planted::{Catch, not_caught};

    use crate::planted::{Planted, plant};

    let reads: fn() = reads_equal_those_of_plain_items_also_while_keys_are_packed;
    let crash: fn() = a_crash_behind_any_batch_leaves_a_whole_log_that_goes_on;
    let scrub: fn() = a_log_whose_pages_are_all_in_packs_still_needs_a_scrub;
    let promises: [Catch<Planted>; 11] = [
        (Planted::SetDroppedEarly, reads, "reads differ"),
        (
            Planted::StaleLeaf,
            crate::orders::format::packs::tests::a_reader_misses_nothing_while_the_packs_ahead_of_it_are_cut,
            "has missed items",
        ),
        (Planted::PackHidesOldStatus, reads, "reads differ"),
        (Planted::KeysBeforePages, crash, "names a"),
        (Planted::MarkBeforeKeys, crash, "is lost"),
        (Planted::MarkOfLaterRound, crash, "is lost"),
        (Planted::GapsNotDerived, crash, "is lost"),
        (Planted::CutInTwoBatches, crash, "is lost"),
        (Planted::SyncLeavesTail, crash, "is lost"),
        (Planted::PackBeforeIdentity, packs_are_written_only_once_the_identity_has_their_level, "would overlook"),
        (Planted::PacksLookEmpty, scrub, "counts as scrubbed"),
    ];
    assert_eq!(not_caught(plant, &promises), []);
}
