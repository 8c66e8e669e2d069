//! Damages every kind of layer, and checks that no read returns wrong data, that the store keeps working, and that lost history is fetched
//! from a peer.

use std::fs;
use std::os::unix::fs::FileExt;
use std::path::Path;

use holdfast_inventory::{Event, EventKind, LogIndex, OrderRef, SkuId, Stamp};

use super::rig::{Rig, copy};
use crate::limits::LIST_MAX;
use crate::orders::format::log_position::FIRST;
use crate::orders::format::names::{database_path, volume_path};
use crate::orders::packing_tests::story::{self, ENTRIES, Story};
use crate::{Query, is_damage, set_aside_in, why_set_aside};

pub(super) fn flip(file: &Path, at: u64) {
    let (file, mut byte) = (fs::File::options().read(true).write(true).open(file).unwrap(), [0]);
    file.read_exact_at(&mut byte, at).and_then(|()| file.write_all_at(&[byte[0] ^ 4], at)).unwrap();
}

/// Reads every order, like a caller that has just checked that no range is missing. Each read must be correct or report damage.
pub(super) fn assert_right_or_refused(rig: &Rig, plain: &Rig, story: &Story) {
    for order in (0..5).flat_map(|buyer| story.orders_of(buyer)) {
        let right = plain.log().order(order).unwrap();
        assert!(rig.log().order(order).map_or_else(|error| is_damage(&error), |read| read == right), "a read is wrong: {order}");
    }
    assert_eq!(rig.log().poisoned(), None);
}

fn assert_refilled(rig: Rig, plain: &Rig, story: &Story) -> Rig {
    (1..=ENTRIES).for_each(|index| story.append(&rig.log(), index));
    while rig.fetch(plain) {}
    rig.round();
    rig.seal_all();
    assert_eq!(rig.log().alarms(), [""; 0]);
    let rig = rig.restarted();
    assert!(story.reads(&rig.log(), ENTRIES) == story.reads(&plain.log(), ENTRIES), "reads differ after the repair");
    rig.log().check().unwrap();
    rig
}

pub(super) fn copy_of(root: &Path) -> tempfile::TempDir {
    let other = tempfile::tempdir().unwrap();
    copy(&root.join("orders"), &other.path().join("orders"));
    other
}

#[test]
pub(super) fn a_flipped_bit_anywhere_in_a_volume_fails_reads_until_it_is_repaired() {
    let (story, rig) = (Story::new(6), Rig::new());
    let plain = Rig::plain(&story);
    rig.tell(&story, &plain);
    let volume = rig.core.layers().volumes[0].clone();
    let (sound, mut lost_entries) = (rig.closed(), Vec::new());
    for at in (10..volume.bytes).step_by(290).chain([volume.bytes - 20]) {
        let root = copy_of(sound.path());
        flip(&volume_path(&root.path().join("orders"), volume.number), at);
        let rig = Rig::in_dir(root);
        if rig.core.losses.is_empty() {
            assert!(rig.log().check().is_err(), "the check passes a flipped bit at {at}");
            story.reads(&rig.log(), ENTRIES);
            rig.log().list(&Query { skus: (0..200).map(SkuId).collect(), limit: LIST_MAX, ..Query::default() }).ok();
            assert_right_or_refused(&rig, &plain, &story);
            assert!(rig.log().alarms()[0].starts_with(&format!("orders/{}.volume is damaged", volume.number)));
            rig.log().erase_as_of(&[OrderRef { index: LogIndex(99), position: 0 }].into_iter().collect(), LogIndex(99)).unwrap();
            rig.seal_all();
            assert_right_or_refused(&rig, &plain, &story);
            let ends_early = |events: Vec<(LogIndex, Stamp, Event)>| events.last().is_none_or(|last| last.0 < LogIndex(ENTRIES));
            assert!(!rig.log().events(FIRST, usize::MAX).is_ok_and(ends_early), "a read is wrong: history seems to end");
        }
        let (missing, why) = (rig.log().missing(), why_set_aside(rig.root.path(), "orders.damaged-1").unwrap());
        lost_entries.push(missing.iter().map(|range| range.through.0 + 1 - range.from.0.0).sum::<u64>());
        assert!(missing.iter().all(|range| why.contains(&format!("from index {} to {}", range.from.0, range.through))), "{why}");
        // Restart in some cases, to test the repair also when the damaged file is no longer among the log's layers.
        let rig = if at % 20 == 0 { rig.restarted() } else { rig };
        assert_eq!(set_aside_in(assert_refilled(rig, &plain, &story).root.path()), ["orders.damaged-1"]);
    }
    // How much is lost depends on where the bit flipped. In a pack of index keys, nothing is lost. In a pack of pages, that pack's entries
    // and the entry before them are lost. In the volume's table of packs, the whole volume is lost.
    let whole = lost_entries[lost_entries.len() - 1];
    assert!(lost_entries.contains(&0) && lost_entries.iter().any(|lost| (1..whole).contains(lost)), "{lost_entries:?}");
}

/// Makes a log with a flipped bit in the page of entry 20, which opening the log has not noticed. None if opening did notice it, because
/// sled had moved that page to the end of its file.
fn with_unnoticed_damage(story: &Story, plain: &Rig) -> Option<Rig> {
    let rig = Rig::new();
    (1..=ENTRIES).for_each(|index| story.append(&rig.log(), index));
    rig.round();
    // Append filler and restart, so that the next opening does not read entry 20. sled's recovery reads the newest segments of the file,
    // and all that was written since the last start.
    let filler = EventKind::Noted { order: story.orders_of(0)[0], reference: None, metadata: Some("x".repeat(1_000).into()) };
    let events: Vec<Event> = (0..1_500).map(|position| Event { position, kind: filler.clone() }).collect();
    rig.log().append(LogIndex(ENTRIES + 1), Stamp(0), &events).unwrap();
    rig.round();
    let root = rig.restarted().closed();
    let (file, page) = (root.path().join("orders/db"), plain.log().pages((LogIndex(20), 0), LogIndex(20), 1).unwrap().unwrap());
    let (bytes, page) = (fs::read(&file).unwrap(), &page.pages[0].1);
    for (at, _) in (0..).zip(bytes.windows(page.len())).filter(|(_, stored)| **stored == page[..]) {
        flip(&file, at + 30);
    }
    Some(Rig::in_dir(root)).filter(|rig| rig.log().appended_index() == Some(LogIndex(ENTRIES + 1)))
}

#[test]
fn damage_in_the_open_database_is_an_alarm_and_from_level_12_on_it_is_sealed_around() {
    let story = Story::new(7);
    let plain = Rig::plain(&story);
    let rig = (0..20).find_map(|_| with_unnoticed_damage(&story, &plain)).unwrap();
    let (file, read) = (rig.root.path().join("orders/db"), rig.log().pages(FIRST, LogIndex(ENTRIES), usize::MAX));
    assert!(read.as_ref().is_err_and(is_damage), "{:?}", read.map(|block| block.map(|block| block.pages.len())));
    assert!(rig.log().alarms()[0].starts_with("orders/db is damaged"));
    rig.seal_all();
    assert_right_or_refused(&rig, &plain, &story);
    // A read in sled may split a node, and a split also moves some other page. If that is the damaged one, the read of a sound page fails
    // once. Its entry is then missing too, until the node has read it again.
    rig.run_a_minute();
    let missing = rig.log().missing();
    assert!(matches!(missing[..], [lost] if lost.from > (LogIndex(1), 0) && lost.through < LogIndex(ENTRIES)), "{missing:?}");
    let rig = assert_refilled(rig, &plain, &story);
    assert!(rig.root.path().join("orders.damaged-1/db").exists() && !file.exists());
}

#[test]
fn whatever_file_is_gone_at_a_start_its_history_is_missing_and_nothing_else_is_removed() {
    let (story, rig) = (Story::new(8), Rig::new());
    let plain = Rig::plain(&story);
    rig.tell(&story, &plain);
    rig.rotate();
    let layers = rig.core.layers();
    let (volume, closed, open) = (layers.volumes[1].number, layers.closed[0].number, layers.open.number);
    drop(layers);
    let (sound, orders) = (rig.closed(), Path::new("orders"));
    let texts = |rig: &Rig| rig.files_with(story::name(1).as_bytes()).len();
    let all = texts(&Rig::in_dir(copy_of(sound.path())));
    for gone in [volume_path(orders, volume), database_path(orders, closed), database_path(orders, open), orders.join("catalog")] {
        let root = copy_of(sound.path());
        let path = root.path().join(&gone);
        if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) }.unwrap();
        let rig = Rig::in_dir(root).restarted();
        assert!(texts(&rig) + 1 >= all, "without {}, other files are gone too", gone.display());
        rig.assert_whole(&story);
        assert_refilled(rig, &plain, &story);
    }
}

#[test]
fn a_loss_outlives_a_restart_before_its_file_is_set_aside_and_a_cut_of_the_open_database() {
    let (story, rig) = (Story::new(9), Rig::new());
    let plain = Rig::plain(&story);
    rig.tell(&story, &plain);
    let (volume, open) = (rig.core.layers().volumes[1].number, rig.core.layers().open.number);
    let root = rig.closed();
    flip(&volume_path(&root.path().join("orders"), volume), 10);
    let (before, rig) = (copy_of(root.path()), Rig::in_dir(root));
    story.reads(&rig.log(), ENTRIES);
    rig.seal_all();
    let (missing, root) = (rig.log().missing(), rig.closed());
    let [old, new] = [&before, &root].map(|root| root.path().join("orders"));
    fs::remove_dir_all(root.path().join("orders.damaged-1")).and_then(|()| fs::remove_dir_all(database_path(&new, open))).unwrap();
    fs::rename(database_path(&old, open), database_path(&new, open)).unwrap();
    fs::rename(volume_path(&old, volume), volume_path(&new, volume)).unwrap();
    let rig = Rig::in_dir(root);
    assert!(!missing.is_empty() && rig.log().missing() == missing);
    assert!(volume_path(&rig.root.path().join("orders.damaged-1"), volume).exists());
    assert_eq!(assert_refilled(rig, &plain, &story).log().missing(), []);
}
