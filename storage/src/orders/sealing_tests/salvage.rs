//! Tests of filling gaps without a peer. A file that is zeroed and written back stands for a read error that passes.

use std::fs;

use holdfast_inventory::{BuyerHash, DiskId, LogIndex, Stamp};

use super::damage::{copy_of, flip};
use super::journals::assert_reads_all;
use super::labels::{missing_entries, sealed_through, volume_in};
use super::rig::{OWNER, Rig};
use crate::orders::format::form::Owner;
use crate::orders::format::log_position::FIRST;
use crate::orders::packing_tests::story::{ENTRIES, Story};
use crate::{BuyerChain, Query};

#[test]
fn a_file_that_can_be_read_again_gives_its_history_back() {
    let story = Story::new(31);
    let (plain, killed) = (Rig::plain(&story), Rig::journaled(sealed_through(&story, 5, Some(OWNER)), OWNER).closed());
    for (name, is_at_start) in [("3.volume", false), ("3.volume", true), ("2.journal", false), ("2.journal", true)] {
        let root = copy_of(killed.path());
        let file = root.path().join("orders").join(name);
        let sound = fs::read(&file).unwrap();
        let spoil = |now: bool| now.then(|| fs::write(&file, vec![0; sound.len()]).unwrap());
        spoil(is_at_start);
        let rig = Rig::journaled(root, OWNER);
        spoil(!is_at_start);
        rig.log().append(LogIndex(ENTRIES + 1), Stamp(0), &[]).unwrap();
        rig.run_a_minute();
        assert_ne!(missing_entries(&rig), [], "{name}");
        fs::write(rig.root.path().join("orders.damaged-1").join(name), &sound).unwrap();
        rig.run_a_minute();
        assert_reads_all(&Rig::journaled(rig.closed(), OWNER), &story, &plain);
    }
}

#[test]
fn a_flipped_bit_in_the_end_of_a_volume_loses_nothing() {
    let story = Story::new(32);
    let (plain, sound) = (Rig::plain(&story), sealed_through(&story, 5, Some(OWNER)));
    for from_end in [1, 6, 15, 25, 120] {
        let root = copy_of(sound.path());
        flip(&volume_in(root.path()), volume_in(root.path()).metadata().unwrap().len() - from_end);
        let rig = Rig::journaled(root, OWNER);
        assert_eq!(missing_entries(&rig), [(0, 5)]);
        rig.run_a_minute();
        assert_reads_all(&rig, &story, &plain);
    }
}

#[test]
fn a_volume_of_a_peer_gives_its_missing_part_and_one_of_another_cluster_nothing() {
    let story = Story::new(21);
    for (cluster, missing) in [(OWNER.cluster, vec![]), (Some(6), vec![(0, 5)])] {
        let (own, theirs) = (sealed_through(&story, 5, Some(OWNER)), sealed_through(&story, 7, Some(Owner { cluster, disk: DiskId(2) })));
        fs::copy(volume_in(theirs.path()), volume_in(own.path())).unwrap();
        let rig = Rig::journaled(own, OWNER);
        rig.run_a_minute();
        assert_eq!(missing_entries(&rig), missing);
    }
}

#[test]
fn a_lasting_gap_blocks_no_new_buyer_and_blocks_that_overlap_it_fill_it() {
    let story = Story::new(27);
    let (plain, root) = (Rig::plain(&story), sealed_through(&story, 5, Some(OWNER)));
    flip(&volume_in(root.path()), 600);
    let rig = Rig::journaled(root, OWNER);
    rig.run_a_minute();
    let of_new = Query { buyer: Some(BuyerChain { hash: BuyerHash(777), name: "new".into(), head: None }), ..Query::default() };
    assert!(!rig.log().missing().is_empty() && rig.log().list(&of_new).unwrap().is_some_and(|page| page.orders.is_empty()));

    let (gaps, mut bad) = (rig.log().missing(), plain.log().pages(FIRST, LogIndex(ENTRIES), usize::MAX).unwrap().unwrap());
    bad.pages.last_mut().unwrap().1.truncate(9);
    assert!(rig.log().fill(&bad).is_err() && rig.log().missing() == gaps);
    let mut next = Some(FIRST);
    while let Some(block) = next.and_then(|from| plain.log().pages(from, LogIndex(ENTRIES), 900).unwrap()) {
        rig.log().fill(&block).unwrap();
        assert!(!rig.log().fill(&block).unwrap());
        next = block.next;
    }
    assert_reads_all(&Rig::journaled(rig.stopped(), OWNER), &story, &plain);
}
