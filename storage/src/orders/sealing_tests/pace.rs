//! Tests of when the sealer may rest.

use std::time::{Duration, Instant};

use holdfast_inventory::{LogIndex, Stamp};

use super::rig::{OWNER, Rig};
use crate::disk::frame::damaged;
use crate::limits::{SEAL_BUSY_MS, SEAL_PACED_JOURNAL_PART};
use crate::orders::upkeep::pace::Pace;

fn append(rig: &Rig, index: u64) {
    rig.log().append(LogIndex(index), Stamp(index), &[]).unwrap();
    rig.round();
}

fn with_closed_database() -> Rig {
    let rig = Rig::new().with_journals(OWNER);
    append(&rig, 1);
    rig.rotate();
    rig.seal_all();
    append(&rig, 2);
    rig.rotate();
    rig
}

#[test]
fn the_sealer_rests_only_while_entries_come_in() {
    let rig = with_closed_database();
    let (mut pace, now) = (Pace::new(&rig.core), Instant::now());
    assert!(!pace.may_rest(now));
    append(&rig, 3);
    assert_eq!([0, SEAL_BUSY_MS - 1, SEAL_BUSY_MS].map(|ms| pace.may_rest(now + Duration::from_millis(ms))), [true, true, false]);
}

#[test]
fn the_sealer_does_not_rest_while_anything_waits_for_it() {
    let urgent: [fn(&Rig); 8] = [
        |rig| rig.core.memtable().is_closed = true,
        |rig| rig.core.memtable().scrub_wanted = LogIndex(3),
        |rig| rig.core.memtable().begin = LogIndex(2),
        |rig| rig.core.layers().open.health.mark(&damaged("a test")),
        |rig| rig.core.layers().closed[0].health.mark(&damaged("a test")),
        |rig| rig.core.layers().volumes[0].health.mark(&damaged("a test")),
        Rig::rotate,
        |rig| rig.core.layers().journal.as_ref().unwrap().file.set_len(rig.core.form.sizes.volume_bytes / SEAL_PACED_JOURNAL_PART).unwrap(),
    ];
    for (number, make_urgent) in urgent.iter().enumerate() {
        let rig = with_closed_database();
        let (mut pace, now) = (Pace::new(&rig.core), Instant::now());
        append(&rig, 3);
        assert!(pace.may_rest(now));
        make_urgent(&rig);
        assert!(!pace.may_rest(now), "case {number}");
    }
}
