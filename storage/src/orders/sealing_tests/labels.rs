//! Tests of files that are swapped, missing or put back, of a lost catalog, and of reading history back in the background.

use std::fs;
use std::path::{Path, PathBuf};

use holdfast_inventory::{DiskId, ErasedOrders, LogIndex};
use tempfile::TempDir;

use super::damage::{copy_of, flip};
use super::journals::assert_reads_all;
use super::rig::{OWNER, Rig};
use crate::orders::format::form::Owner;
use crate::orders::format::names::{journal_path, volume_path};
use crate::orders::packing_tests::story::{self, ENTRIES, Story};
use crate::set_aside_in;

const PEER: Owner = Owner { disk: DiskId(2), ..OWNER };

/// A stopped log whose entries up to `last` are in volume 3, and whose other entries are in the open database.
pub(super) fn sealed_through(story: &Story, last: u64, owner: Option<Owner>) -> TempDir {
    let rig = Rig::new();
    rig.raise();
    if let Some(owner) = owner {
        rig.core.form.allow_journals(owner);
    }
    rig.rotate();
    for index in 1..=ENTRIES {
        story.append(&rig.log(), index);
        if index == last {
            rig.round();
            rig.rotate();
            rig.seal_all();
        }
    }
    assert_eq!(rig.core.layers().volumes.iter().map(|volume| volume.number).collect::<Vec<_>>(), [3]);
    rig.stopped()
}

pub(super) fn volume_in(root: &Path) -> PathBuf {
    volume_path(&root.join("orders"), 3)
}

fn is_set_aside(rig: &Rig, file: &str) -> bool {
    set_aside_in(rig.root.path()).iter().any(|folder| rig.root.path().join(folder).join(file).exists())
}

pub(super) fn missing_entries(rig: &Rig) -> Vec<(u64, u64)> {
    rig.log().missing().iter().map(|range| (range.from.0.0, range.through.0)).collect()
}

#[test]
pub(super) fn a_volume_of_a_peer_is_used_only_for_what_it_holds() {
    let story = Story::new(21);
    let other_cluster = Owner { cluster: Some(6), ..OWNER };
    for (last, owner, missing) in [(3, PEER, vec![(4, 5)]), (5, PEER, vec![]), (7, PEER, vec![(0, 5)]), (5, other_cluster, vec![(0, 5)])] {
        let (own, theirs) = (sealed_through(&story, 5, Some(OWNER)), sealed_through(&story, last, Some(owner)));
        fs::copy(volume_in(theirs.path()), volume_in(own.path())).unwrap();
        let rig = Rig::journaled(Rig::journaled(own, OWNER).stopped(), OWNER);
        rig.assert_whole(&story);
        assert_eq!(missing_entries(&rig), missing);
        assert_eq!(rig.root.path().join("orders.damaged-1/3.volume").exists(), missing == [(0, 5)]);
    }
}

#[test]
fn the_whole_folder_of_another_cluster_is_set_aside() {
    let theirs = sealed_through(&Story::new(29), 5, Some(Owner { cluster: Some(6), ..PEER }));
    for has_journal in [true, false] {
        let root = copy_of(theirs.path());
        if !has_journal {
            fs::remove_file(journal_path(&root.path().join("orders"), 2)).unwrap();
        }
        let rig = Rig::journaled(root, OWNER);
        assert_eq!((rig.log().appended_index(), rig.core.layers().spans().count()), (None, 0));
        assert!(["3.volume", "2/db"].iter().all(|file| is_set_aside(&rig, file)));
    }
}

#[test]
fn a_volume_that_is_put_back_under_another_number_is_set_aside_and_an_unfinished_one_is_not() {
    let root = sealed_through(&Story::new(30), 5, Some(OWNER));
    let orders = root.path().join("orders");
    fs::write(volume_path(&orders, 8), &fs::read(volume_in(root.path())).unwrap()[..600]).unwrap();
    fs::rename(volume_in(root.path()), volume_path(&orders, 9)).unwrap();
    let rig = Rig::journaled(root, OWNER);
    assert_eq!(["8.volume", "9.volume"].map(|file| is_set_aside(&rig, file)), [false, true]);
}

#[test]
fn a_volume_without_a_label_is_checked_by_its_pages_and_from_level_13_on_by_its_checksum() {
    let story = Story::new(22);
    let own = sealed_through(&story, 5, None);
    let replaced = |root: &Path, last| {
        let (root, theirs) = (copy_of(root), sealed_through(&story, last, None));
        fs::copy(volume_in(theirs.path()), volume_in(root.path())).unwrap();
        root
    };
    assert_eq!(missing_entries(&Rig::in_dir(replaced(own.path(), 7))), [(0, 5)]);
    let rig = Rig::journaled(own, OWNER);
    rig.rotate();
    let raised = rig.stopped();
    assert_eq!(missing_entries(&Rig::journaled(replaced(raised.path(), 3), OWNER)), [(0, 5)]);
    let rig = Rig::journaled(raised, OWNER);
    rig.core.patrol();
    assert!(rig.core.layers().volumes.iter().all(|volume| volume.owner == Some(OWNER)), "it has not got a label");
    assert_reads_all(&rig, &story, &Rig::plain(&story));
}

#[test]
fn a_volume_that_is_put_back_is_used_again_and_scrubbed() {
    let story = Story::new(23);
    let erased: ErasedOrders = story.orders_of(2).into_iter().collect();
    let scrub = |rig: &Rig| {
        rig.log().request_scrub(&erased, LogIndex(ENTRIES));
        rig.seal_all();
        assert_eq!(rig.log().scrubbed_index(), LogIndex(ENTRIES));
    };
    for wrote in [Some(OWNER), None] {
        let rig = Rig::journaled(sealed_through(&story, 5, wrote), OWNER);
        rig.rotate();
        let (root, away) = (rig.stopped(), tempfile::NamedTempFile::new().unwrap());
        fs::rename(volume_in(root.path()), away.path()).unwrap();
        let rig = Rig::journaled(root, OWNER);
        scrub(&rig);
        // The running node leaves the file alone.
        fs::copy(away.path(), volume_in(rig.root.path())).unwrap();
        rig.rotate();
        rig.seal_all();
        assert_eq!(missing_entries(&rig), [(0, 5)]);
        let rig = Rig::journaled(rig.stopped(), OWNER);
        assert_eq!((missing_entries(&rig), rig.log().scrubbed_index()), (Vec::new(), LogIndex(0)));
        scrub(&rig);
        let plain = Rig::plain(&story);
        plain.log().erase(&erased);
        assert_reads_all(&rig, &story, &plain);
        assert_eq!(rig.files_with(story::name(2).as_bytes()), Vec::<PathBuf>::new());
    }
}

#[test]
fn below_level_13_a_volume_that_is_put_back_is_set_aside() {
    let (root, away) = (sealed_through(&Story::new(24), 5, None), tempfile::NamedTempFile::new().unwrap());
    fs::rename(volume_in(root.path()), away.path()).unwrap();
    let root = Rig::in_dir(root).closed();
    fs::copy(away.path(), volume_in(root.path())).unwrap();
    assert!(Rig::in_dir(root).root.path().join("orders.damaged-2/3.volume").exists());
}

#[test]
fn a_volume_is_not_taken_for_the_database_of_its_number() {
    let story = Story::new(28);
    let (root, away) = (sealed_through(&story, 5, Some(OWNER)), tempfile::NamedTempFile::new().unwrap());
    fs::rename(volume_in(root.path()), away.path()).and_then(|()| fs::remove_file(root.path().join("orders/catalog"))).unwrap();
    let rig = Rig::journaled(root, OWNER);
    assert_eq!((rig.core.layers().open.number, missing_entries(&rig)), (3, vec![(0, 5)]));
    fs::copy(away.path(), volume_in(rig.root.path())).unwrap();
    let rig = Rig::journaled(rig.closed(), OWNER);
    rig.seal_all();
    assert_reads_all(&Rig::journaled(rig.stopped(), OWNER), &story, &Rig::plain(&story));
}

#[test]
fn a_journal_that_is_put_back_is_used_again() {
    let story = Story::new(25);
    let root = Rig::journaled(sealed_through(&story, 5, Some(OWNER)), OWNER).closed();
    let (journal, away) = (journal_path(&root.path().join("orders"), 2), tempfile::NamedTempFile::new().unwrap());
    fs::rename(&journal, away.path()).unwrap();
    let rig = Rig::journaled(root, OWNER);
    assert!(rig.log().was_reset() && rig.root.path().join("orders.damaged-1/2/db").exists());
    rig.log().append(LogIndex(ENTRIES + 1), holdfast_inventory::Stamp(0), &[]).unwrap();
    assert_eq!(missing_entries(&rig), [(6, ENTRIES)]);
    let root = rig.stopped();
    fs::copy(away.path(), journal).unwrap();
    let rig = Rig::journaled(Rig::journaled(root, OWNER).closed(), OWNER);
    assert_reads_all(&rig, &story, &Rig::plain(&story));
}

#[test]
fn a_lost_catalog_is_made_anew_from_the_files() {
    let story = Story::new(26);
    let (plain, rig) = (Rig::plain(&story), Rig::new().with_journals(OWNER));
    rig.tell(&story, &plain);
    let mut dropped = ErasedOrders::default();
    dropped.drop_before(LogIndex(3));
    rig.log().erase(&dropped);
    plain.log().erase(&dropped);
    rig.seal_all();
    let sound = rig.stopped();
    let damages: [fn(&Path); 2] = [|catalog| flip(catalog, 20), |catalog| fs::remove_file(catalog).unwrap()];
    for damage in damages {
        let root = copy_of(sound.path());
        damage(&root.path().join("orders/catalog"));
        let rig = Rig::journaled(root, OWNER);
        assert!(rig.log().check().is_err() && !rig.log().was_reset() && rig.log().begin() == LogIndex(3));
        let rig = Rig::journaled(rig.closed(), OWNER);
        rig.log().erase(&dropped);
        assert_reads_all(&rig, &story, &plain);
        rig.seal_all();
        assert_reads_all(&rig, &story, &plain);
        rig.log().check().unwrap();
        assert_eq!(set_aside_in(rig.root.path()), ["orders.damaged-1"]);
    }
}

#[test]
fn the_patrol_finds_damage_that_no_read_has_met() {
    let story = Story::new(27);
    let (plain, sound) = (Rig::plain(&story), sealed_through(&story, 5, Some(OWNER)));
    let damages: [fn(&Path); 4] = [
        |_| (),
        |volume| flip(volume, 600),
        |volume| flip(volume, volume.metadata().unwrap().len() - 70),
        |volume| fs::remove_file(volume).unwrap(),
    ];
    for (number, damage) in damages.into_iter().enumerate() {
        let rig = Rig::journaled(copy_of(sound.path()), OWNER);
        damage(&volume_in(rig.root.path()));
        (0..30).for_each(|_| rig.core.patrol());
        assert_eq!(rig.log().alarms().len(), usize::from(number > 0), "damage {number}");
        rig.seal_all();
        assert_eq!(rig.fetch(&plain), number == 1, "only damage to pages loses history");
        while rig.fetch(&plain) {}
        assert_reads_all(&Rig::journaled(rig.stopped(), OWNER), &story, &plain);
    }
}
