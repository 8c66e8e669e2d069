//! Checks that a log with volumes reads like one without packs or volumes: while it seals, after a power cut at any sync, with damage, and
//! after a scrub.
//!
//! The tests start no threads, and call the steps of the writer and the sealer themselves. Volumes are tiny.

mod adoption;
mod backlog;
mod damage;
mod journals;
mod labels;
mod pace;
mod retention;
mod rig;
mod room;
mod salvage;

use std::sync::Arc;

use holdfast_inventory::{ErasedOrders, Level, LogIndex, NodeId};

use self::rig::{Cuts, Rig};
use super::packing_tests::story::{self, ENTRIES, Story};
use crate::limits::MISSING_RANGES;
use crate::orders::format::keys::of_reference;
use crate::orders::format::log_position::{END, FIRST, Missing, add_missing, without};
use crate::orders::layers::volume::Volume;
use crate::orders::read::hashed::Hashed;
use crate::{DataDir, OpenMode};

#[test]
fn reads_equal_those_of_plain_items_after_every_step_of_the_sealer() {
    let (story, plain, rig) = (Story::new(1), Rig::new(), Rig::new());
    for index in 1..=ENTRIES {
        story.append(&plain.log(), index);
        story.append(&rig.log(), index);
        if index == 8 {
            rig.raise();
        }
        rig.round();
        if [14, 15, 16, 31].contains(&index) {
            rig.rotate();
        }
        if index % 2 == 0 && rig.seal() || index == ENTRIES {
            assert!(story.reads(&rig.log(), index) == story.reads(&plain.log(), index), "reads differ after entry {index}");
        }
    }
    rig.seal_all();
    let rig = rig.restarted();
    assert!(story.reads(&rig.log(), ENTRIES) == story.reads(&plain.log(), ENTRIES), "reads differ after a restart");
    rig.log().check().unwrap();
    let volumes = rig.core.layers().volumes.clone();
    assert!(volumes.len() > 3 && volumes.iter().any(|volume| volume.span.end.0 > LogIndex(30)));
    assert!(volumes.windows(2).all(|pair| pair[0].bytes + pair[1].bytes > rig.core.form.sizes.merged_bytes), "small volumes stay");
    assert_eq!(rig.names().len(), volumes.len() + 2, "beside catalog and open database: {:?}", rig.names());
}

#[test]
fn a_power_cut_at_any_sync_leaves_a_whole_log_that_goes_on() {
    let (story, cuts) = (Story::new(2), Arc::new(Cuts::default()));
    let (plain, first) = (Rig::plain(&story), Rig::on(&cuts));
    first.tell(&story, &plain);
    let (expected, left) = (story.reads(&plain.log(), ENTRIES), cuts.take());
    assert!(story.reads(&first.log(), ENTRIES) == expected, "reads differ without a power cut");
    let count = left.len();
    for (number, root) in left.into_iter().enumerate() {
        let rig = Rig::in_dir(root);
        assert!(rig.core.losses.is_empty() && !rig.log().was_reset(), "a layer is lost: {:?}", rig.core.losses);
        rig.assert_whole(&story);
        if number % 3 == 0 {
            rig.tell(&story, &plain);
            assert!(story.reads(&rig.log(), ENTRIES) == expected, "reads differ after cut {number}");
        }
    }
    assert!(count > 15, "{count}");
}

#[test]
fn a_walk_through_references_finds_what_has_moved_to_new_layers_meanwhile() {
    let (story, rig) = (Story::new(3), Rig::new());
    rig.raise();
    (1..=ENTRIES).for_each(|index| story.append(&rig.log(), index));
    let (mut walk, mut found) = (Hashed::new(&rig.core, of_reference(&story::name(1))), vec![END]);
    while let Some(log_position) = walk.before(found[found.len() - 1]).unwrap() {
        found.push(log_position);
        match found.len() {
            2 | 4 => rig.rotate(),
            3 => rig.round(),
            _ => drop(rig.seal()),
        }
    }
    let orders: Vec<_> = story.orders_of(1).into_iter().rev().map(|order| (order.index, order.position)).collect();
    assert!(found[1..] == orders && orders.len() > 6, "the walk has missed orders");
}

#[test]
fn a_scrub_of_a_running_log_leaves_no_erased_text_or_hash_in_any_file() {
    let (story, rig) = (Story::new(4), Rig::new());
    rig.tell(&story, &Rig::plain(&story));
    let erased: ErasedOrders = story.orders_of(2).into_iter().collect();
    let key = of_reference(&story::name(2));
    let traces = |rig: &Rig| {
        let has_hash = |volume: &Volume| volume.may_have(&key, &key);
        (rig.files_with(story::name(2).as_bytes()).len(), rig.core.layers().all_volumes().filter(|volume| has_hash(volume)).count())
    };
    assert!(traces(&rig) > (3, 3));
    rig.log().request_scrub(&erased, LogIndex(ENTRIES + 1));
    let before = story.reads(&rig.log(), ENTRIES);
    assert!(!rig.seal(), "it has not waited for the entry of the erasure");
    rig.log().append(LogIndex(ENTRIES + 1), holdfast_inventory::Stamp(0), &[]).unwrap();
    while rig.log().scrubbed_index() == LogIndex(0) {
        assert!(rig.seal());
    }
    assert_eq!(traces(&rig), (0, 0), "texts are left");
    let for_backup = |erased: &ErasedOrders| rig.log().pages_masked_by(erased, (LogIndex(1), 0), LogIndex(ENTRIES), usize::MAX);
    assert!(for_backup(&ErasedOrders::default()).is_err() && for_backup(&erased).is_ok(), "an older backup gets the erasure");
    assert!(!rig.files_with(story::name(1).as_bytes()).is_empty());
    rig.round();
    let rig = rig.restarted();
    assert!(story.reads(&rig.log(), ENTRIES) == before, "reads differ after the scrub");
    assert_eq!(rig.log().scrubbed_index(), LogIndex(ENTRIES + 1));
    rig.log().check().unwrap();
}

#[test]
fn history_moves_only_once_the_identity_has_level_12_and_never_in_a_copy() {
    let (story, root) = (Story::new(5), tempfile::tempdir().unwrap());
    let data = DataDir::open(&root.path().join("data"), OpenMode::Create).unwrap();
    data.start(NodeId(1)).unwrap();
    data.raise_level(Level::L11_CHANGES).unwrap();
    let log = data.orders().unwrap();
    (1..=ENTRIES).for_each(|index| story.append(&log, index));
    assert!(!log.core().form.may_seal(), "an older build would overlook a volume");
    drop(log);
    assert!(!data.path().join("orders/catalog").exists());
    data.raise_level(Level::L12_CHAINS).unwrap();
    let log = data.orders().unwrap();
    log.request_scrub(&story.orders_of(0).into_iter().collect(), LogIndex(ENTRIES));
    while log.scrubbed_index() < LogIndex(ENTRIES) {
        assert!(log.core().seal().unwrap() || log.scrubbed_index() == LogIndex(ENTRIES));
    }
    drop(log);
    assert!(data.path().join("orders/catalog").exists() && !data.path().join("orders/db").exists());
    drop(data);
    let copy = DataDir::copy(&root.path().join("data"), &root.path().join("copy")).unwrap().orders().unwrap();
    assert!(!copy.core().form.may_seal());
    copy.check().unwrap();
}

#[test]
fn lost_ranges_are_merged_where_they_overlap_and_stay_few() {
    let range = |from: u64, through: u64| Missing { from: (LogIndex(from), 0), through: LogIndex(through) };
    let mut missing = vec![range(3, 5), Missing { from: (LogIndex(8), 7), ..range(8, 9) }, range(20, 21)];
    add_missing(&mut missing, range(6, 8));
    assert_eq!(missing, [range(3, 5), range(6, 9), range(20, 21)]);
    let spans = without(FIRST..(LogIndex(21), 0), missing.iter().map(|range| range.from..range.end()));
    assert_eq!(spans.iter().map(Missing::around).collect::<Vec<_>>(), [range(0, 2), range(10, 19)]);
    (1..=MISSING_RANGES as u64).for_each(|number| add_missing(&mut missing, range(100 * number, 100 * number)));
    assert_eq!((missing.len(), missing[0], missing[1]), (MISSING_RANGES, range(3, 100), range(200, 200)));
}

#[cfg(feature = "planted-bugs")]
#[test]
#[ignore = "plants bugs in the whole process, and runs alone"]
fn every_planted_bug_of_sealing_is_caught() {
    use holdfast_inventory::planted::{Catch, not_caught};

    use crate::planted::{Planted, plant};

    let cut: fn() = a_power_cut_at_any_sync_leaves_a_whole_log_that_goes_on;
    let scrub: fn() = a_scrub_of_a_running_log_leaves_no_erased_text_or_hash_in_any_file;
    let flip: fn() = damage::a_flipped_bit_anywhere_in_a_volume_fails_reads_until_it_is_repaired;
    let promises: [Catch<Planted>; 13] = [
        (Planted::JournalNotSynced, journals::what_was_synced_outlives_a_power_cut_that_destroys_sled, "synced history is lost"),
        (Planted::SledTrustedAfterCrash, journals::what_was_synced_outlives_a_power_cut_that_destroys_sled, "synced history is lost"),
        (Planted::VolumeRangeNotChecked, labels::a_volume_of_a_peer_is_used_only_for_what_it_holds, "is lost"),
        (Planted::VolumeNotSynced, cut, "a layer is lost"),
        (Planted::SealCrossesGap, cut, "reads differ"),
        (Planted::FilterOmitsOlder, reads_equal_those_of_plain_items_after_every_step_of_the_sealer, "reads differ"),
        (Planted::ReaderKeepsLayers, a_walk_through_references_finds_what_has_moved_to_new_layers_meanwhile, "has missed orders"),
        (Planted::ReadersSkipDamage, flip, "a read is wrong"),
        (Planted::DamageTakenForEmpty, flip, "a read is wrong"),
        (Planted::ScrubbedBeforeRemoval, scrub, "texts are left"),
        (Planted::ScrubSkipsLaterVolumes, scrub, "texts are left"),
        (Planted::BeginReadTooEarly, retention::a_read_that_a_drop_overtakes_does_not_show_an_order_without_its_cancel, "was overlooked"),
        (Planted::DroppedStaysMissing, retention::dropped_history_is_neither_fetched_nor_sent, "is awaited"),
    ];
    assert_eq!(not_caught(plant, &promises), []);
}
