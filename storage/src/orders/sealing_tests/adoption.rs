//! Tests of volumes that are made of a journal's file.

use std::fs;
use std::sync::Arc;

use holdfast_inventory::ErasedOrders;

use super::damage::{assert_right_or_refused, copy_of, flip};
use super::journals::assert_reads_all;
use super::rig::{Cuts, OWNER, Rig};
use crate::orders::format::journal_file::FIRST_RECORD;
use crate::orders::format::names::{journal_path, volume_path};
use crate::orders::packing_tests::story::{self, ENTRIES, Story};
use crate::set_aside_in;

/// Writes these entries, and closes their database.
fn close(rig: &Rig, story: &Story, entries: std::ops::RangeInclusive<u64>) {
    for index in entries {
        story.append(&rig.log(), index);
        rig.round();
    }
    rig.rotate();
}

fn adopted(rig: &Rig) -> usize {
    rig.core.layers().volumes.iter().filter(|volume| volume.was_journal).count()
}

#[test]
fn a_journal_becomes_a_volume_with_the_keys_of_its_pages_and_a_power_cut_at_any_sync_loses_nothing() {
    let (story, cuts) = (Story::new(41), Arc::new(Cuts::default()));
    let (plain, first) = (Rig::plain(&story), Rig::writing_once(&cuts));
    for entries in [1..=18, 19..=ENTRIES] {
        close(&first, &story, entries);
        first.seal_all();
    }
    assert_eq!(adopted(&first), 2);
    assert_reads_all(&first, &story, &plain);
    first.log().check().unwrap();
    for (number, root) in cuts.take().into_iter().enumerate() {
        let rig = Rig::journaled(root, OWNER);
        rig.seal_all();
        rig.assert_whole(&story);
        assert!(rig.log().missing().is_empty() && set_aside_in(rig.root.path()).is_empty(), "cut {number}");
    }
    assert_reads_all(&Rig::journaled(cuts.cut(), OWNER), &story, &plain);
}

#[test]
fn a_journal_with_an_index_is_still_read_if_the_catalog_does_not_name_the_volume() {
    let (story, rig) = (Story::new(42), Rig::writing_once(&Arc::default()));
    close(&rig, &story, 1..=ENTRIES);
    let (before, database) = (copy_of(rig.root.path()), rig.core.layers().closed[0].number);
    rig.seal_all();
    assert_eq!(adopted(&rig), 1);
    let (orders, volume) = (before.path().join("orders"), rig.core.layers().volumes[0].number);
    fs::copy(volume_path(&rig.core.dir, volume), journal_path(&orders, database)).unwrap();
    fs::hard_link(journal_path(&orders, database), volume_path(&orders, volume)).unwrap();
    let (plain, rig) = (Rig::plain(&story), Rig::journaled(before, OWNER));
    assert_reads_all(&rig, &story, &plain);
    rig.seal_all();
    assert_reads_all(&rig, &story, &plain);
    assert!(rig.core.layers().closed.is_empty() && set_aside_in(rig.root.path()).is_empty());
}

#[test]
fn pages_from_before_an_erasure_are_copied_without_its_texts() {
    let (story, rig) = (Story::new(43), Rig::writing_once(&Arc::default()));
    close(&rig, &story, 1..=12);
    rig.log().erase(&story.orders_of(2).into_iter().collect::<ErasedOrders>());
    for (entries, count) in [(13..=13, 0), (14..=ENTRIES, 1)] {
        rig.seal_all();
        close(&rig, &story, entries);
        rig.seal_all();
        assert_eq!(adopted(&rig), count);
        assert!(rig.files_with(story::name(2).as_bytes()).is_empty());
    }
    rig.log().check().unwrap();
}

#[test]
fn a_flipped_bit_in_such_a_volume_is_found_and_one_outside_its_pages_loses_nothing() {
    let (story, rig) = (Story::new(44), Rig::writing_once(&Arc::default()));
    close(&rig, &story, 1..=ENTRIES);
    rig.seal_all();
    assert_eq!(adopted(&rig), 1);
    let (plain, volume) = (Rig::plain(&story), rig.core.layers().volumes[0].clone());
    let sound = rig.closed();
    let flipped = |at: u64| {
        let root = copy_of(sound.path());
        flip(&volume_path(&root.path().join("orders"), volume.number), at);
        Rig::journaled(root, OWNER)
    };
    // A slot, the head of a record, and a page.
    for (at, is_in_page) in [(9, false), (FIRST_RECORD + 20, false), (FIRST_RECORD + 60, true)] {
        let rig = flipped(at);
        assert!(rig.log().check().is_err(), "the check passes a flipped bit at {at}");
        assert_right_or_refused(&rig, &plain, &story);
        rig.run_a_minute();
        assert_eq!(!rig.log().missing().is_empty(), is_in_page, "a flipped bit at {at}");
        while rig.fetch(&plain) {}
        rig.run_a_minute();
        assert_reads_all(&rig, &story, &plain);
    }
    let rig = flipped(volume.bytes - 25);
    assert!(!rig.log().missing().is_empty());
    rig.run_a_minute();
    assert_reads_all(&rig, &story, &plain);
}
