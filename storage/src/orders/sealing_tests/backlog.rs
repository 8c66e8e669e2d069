//! A writer that has fallen behind.

use std::sync::Arc;

use holdfast_inventory::LogIndex;

use super::journals::assert_reads_all;
use super::rig::{Cuts, OWNER, Rig};
use crate::orders::packing_tests::story::{ENTRIES, Story};
use crate::orders::shared::page_writer::write_round;

#[test]
fn a_backlog_is_readable_and_becomes_durable_and_free_in_small_steps() {
    let (story, cuts) = (Story::new(31), Arc::new(Cuts::default()));
    let (plain, rig) = (Rig::plain(&story), Rig::on(&cuts).with_journals(OWNER));
    let mut ends = Vec::new();
    for index in 1..=ENTRIES {
        story.append(&rig.log(), index);
        if index % 10 == 0 && rig.core.memtable().end_round_above(0) {
            ends.push(LogIndex(index));
        }
    }
    assert!(ends.len() >= 3);
    for end in ends {
        assert_reads_all(&rig, &story, &plain);
        let before = rig.log().unwritten_bytes();
        rig.core.memtable().sync_wanted = Some(end);
        write_round(&rig.core).unwrap();
        assert!(rig.log().unwritten_bytes() < before);
        let after_a_cut = Rig::journaled(cuts.cut(), OWNER);
        assert_eq!([rig.log().durable_index(), after_a_cut.log().durable_index()], [Some(end); 2]);
        after_a_cut.assert_whole(&story);
    }
}
