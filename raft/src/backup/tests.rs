//! Backups that are written, corrupted and restored, without a running node.

use holdfast_inventory::*;
use holdfast_storage::{ClusterId, DataDir, Missing, OpenMode, Roster};
use tempfile::{TempDir, tempdir};

use super::*;
use crate::limits::{RESTORE_ORIGIN_MS, RESTORE_TIER_ENTRIES};
use crate::store::log::to_record;
use crate::testing::{HALL, Seller, TRAIN, history};
use crate::{EarlyEnd, EndCause, History, PeerNode, replay};

const NOW: Stamp = Stamp(1_000);

pub(super) fn directory(root: &TempDir, name: &str) -> DataDir {
    DataDir::open(&root.path().join(name), OpenMode::Create).unwrap()
}

fn apply(state: &mut Inventory, command: Command<'_>) -> Applied {
    state.apply(LogIndex(state.last_index().0 + 1), &Entry::Command(NOW, command))
}

/// The backup of a node whose order log has these entries.
fn file_of(state: &Inventory, events: &[Applied]) -> Vec<u8> {
    let root = tempdir().unwrap();
    let orders = directory(&root, "old").orders().unwrap();
    for applied in events {
        orders.append(applied.index, applied.stamp, &applied.events).unwrap();
    }
    orders.jump_to(state.last_index()).unwrap();
    BackupChunks::new(ClusterId(7), NodeId(1), state.clone(), orders).flat_map(Result::unwrap).collect()
}

fn small_file() -> Vec<u8> {
    let (state, _, events) = history();
    file_of(&state, &events)
}

pub(super) fn new_cluster(root: &TempDir, nodes: &[u64], now: Stamp) -> NewCluster {
    let founder = |node: &u64| Founder { node: NodeId(*node), member: PeerNode::default(), data: directory(root, &node.to_string()) };
    NewCluster {
        name: "new".into(),
        founders: nodes.iter().map(founder).collect(),
        policy: Some(b"new".to_vec()),
        now,
        reset_time: false,
        catches_up: true,
        pending: None,
        erasures: Vec::new(),
        supersedes: None,
    }
}

fn restore(file: &[u8], new: &NewCluster) -> Result<Restored, BackupError> {
    Backup::read(file)?.restore(file, new)
}

#[test]
fn at_every_level_the_new_members_get_the_same_state_and_the_whole_history() {
    for level in (0..=Level::NEWEST.0).map(Level) {
        let (mut old, _, mut events) = history();
        let records = vec![FirstMember { node: NodeId(1), disk: DiskId(1), weight: 1, votes: true }];
        let open = |incarnation| Command::OpenSession(OpenSession { node: NodeId(1), incarnation, attempt: Attempt(1) });
        events.push(apply(&mut old, open(Incarnation(9))));
        events.push(apply(&mut old, Command::RaiseWithMembers { to: level, records }));
        events.push(apply(&mut old, Command::Member(MemberCommand::Set { node: NodeId(1), change: RecordChange::Drained(true) })));
        let root = tempdir().unwrap();
        let new = new_cluster(&root, &[1, 5], NOW);
        let restored = restore(&file_of(&old, &events), &new).unwrap();
        assert_eq!(restored.index.0, RESTORE_TIER_ENTRIES);

        let mut digests = Vec::new();
        for founder in &new.founders {
            let (identity, replayed) = (founder.data.peek().unwrap().unwrap(), replay(&founder.data).unwrap());
            assert_eq!(replayed.history.ledger().unwrap().orders.values().sum::<u64>(), 2);
            let mut state = replayed.inventory;
            assert_eq!(
                (state.level(), identity.level, state.epoch(), state.secret().0),
                (Level::NEWEST, Level::NEWEST, old.epoch(), old.secret().0)
            );
            assert_eq!((state.last_index(), state.voters()), (restored.index, &[NodeId(1), NodeId(5)][..]));
            assert_eq!(state.member_records().get(founder.node).map(|record| record.disk), Some(identity.disk));
            assert_eq!((&*state.policy().bytes, state.restores().is_catching_up()), (&b"new"[..], true));
            let opened = apply(&mut state, open(Incarnation(2))).outcome;
            assert!(matches!(opened, CommandOutcome::SessionOpened(SessionOpened::Opened { fresh: true, .. })), "{opened:?}");
            digests.push(state.digest());
        }
        assert_eq!(digests[0], digests[1]);
    }
}

#[test]
fn a_restore_keeps_seats_and_blocks_and_closes_no_sku() {
    let mut old = Seller::open();
    let sold = old.order(TRAIN, (1, 3), &[0, 1]);
    old.step(Request::Confirm, &sold);
    old.order(HALL, (0, 1), &[2]);
    old.block(HALL, &[5], true);
    let root = tempdir().unwrap();
    let new = new_cluster(&root, &[1], NOW);
    restore(&file_of(&old.state, &old.events), &new).unwrap();
    let replayed = replay(&new.founders[0].data).unwrap();
    assert_eq!(replayed.history.ledger().unwrap().tickets, 3);
    assert_eq!([SkuId(0), HALL, TRAIN].map(|sku| replayed.inventory.sku(sku).unwrap().stopped), [None; 3]);
    assert!(replayed.inventory.restores().is_catching_up());
    let hall = replayed.inventory.seat_map(HALL, Journey::HALL).unwrap();
    assert!(hall.is_held(Seat(2)) && hall.is_blocked(Seat(5)) && hall.count == 4);
}

#[test]
fn every_cut_and_every_changed_byte_is_refused() {
    let file = small_file();
    let is_refused = |file: &[u8]| Backup::read(file).is_err() && Manifest::of_whole(file).is_err();
    assert_eq!(Backup::read(&file[..]).unwrap().manifest, Manifest::of_whole(&file[..]).unwrap());
    for at in 0..file.len() {
        assert!(matches!(Backup::read(&file[..at]), Err(BackupError::Cut(bytes)) if bytes == at as u64), "cut at {at}");
        let mut changed = file.clone();
        changed[at] ^= 1 << (at % 8);
        assert!(is_refused(&changed) && is_refused(&file[..at]), "byte {at}");
    }
    assert!(is_refused(&[&file[..], b"\n"].concat()));
    assert!(matches!(Backup::read(&b"{}"[..]), Err(BackupError::NotABackup)));
    assert!(matches!(Backup::read(&b"HFBACKUP\x02"[..]), Err(BackupError::Version(2))));
}

#[test]
fn a_state_that_cannot_be_loaded_is_refused_although_the_checksums_are_right() {
    let sound = small_file();
    let (mut parts, mut writer, mut changed) = (file::PartReader::open(&sound[..]).unwrap(), file::PartWriter::default(), Vec::new());
    while changed.len() < sound.len() {
        let (kind, mut body) = parts.part().unwrap();
        if kind == file::Kind::State {
            *body.last_mut().unwrap() ^= 1;
        }
        changed.extend(writer.part(kind, &body).unwrap());
    }
    let error = Manifest::of_whole(&changed[..]).unwrap_err();
    assert!(error.is_damage() && error.to_string().contains("records are missing or changed"), "{error}");
}

#[test]
fn a_file_that_is_exchanged_during_the_restore_is_refused() {
    let (root, (state, _, events)) = (tempdir().unwrap(), history());
    let backup = Backup::read(&small_file()[..]).unwrap();
    let error = backup.restore(&file_of(&state, &events[..4])[..], &new_cluster(&root, &[1], NOW)).unwrap_err();
    assert!(error.to_string().contains("changed while it was read"), "{error}");
}

#[test]
fn a_later_restore_of_the_same_file_passes_the_ids_of_an_earlier_one() {
    let file = small_file();
    let index_at = |now| restore(&file, &new_cluster(&tempdir().unwrap(), &[1], now)).map(|restored| restored.index.0);
    assert_eq!(index_at(Stamp(RESTORE_ORIGIN_MS + 60_000)).unwrap() - index_at(Stamp(0)).unwrap(), 60 * 100_000);
    assert!(matches!(index_at(Stamp(u64::MAX)), Err(BackupError::IndexTooHigh)));
}

#[test]
fn a_newer_backup_that_is_restored_later_passes_the_ids_of_an_older_one() {
    let (file, hour) = (small_file(), |hours: u64| Stamp(RESTORE_ORIGIN_MS + hours * 3_600_000));
    let index = |taken, restored| {
        let (root, mut backup) = (tempdir().unwrap(), Backup::read(&file[..]).unwrap());
        backup.manifest.clock = hour(taken);
        backup.restore(&file[..], &new_cluster(&root, &[1], hour(restored))).unwrap().index.0
    };
    assert_eq!(index(123, 125), index(100, 124) + 3_600 * 100_000);
}

#[test]
fn the_log_of_a_backup_from_the_future_leaps_past_all_that_its_cluster_can_have_logged_since() {
    let (file, hour) = (small_file(), |hours: u64| Stamp(RESTORE_ORIGIN_MS + hours * 3_600_000));
    // The backed-up cluster was itself restored on a machine whose clock was a year ahead, so its time and its index are those of hour
    // 9,000. It was backed up at the real hour 100, and lost a day later. The new cluster must begin above every index that it can have
    // logged in that day.
    let (at_backup, logged_since) = (9_000 * 3_600 * 100_000, 24 * 3_600 * 100_000);
    for reset_time in [false, true] {
        let (root, mut backup) = (tempdir().unwrap(), Backup::read(&file[..]).unwrap());
        (backup.manifest.clock, backup.manifest.index) = (hour(9_000), LogIndex(at_backup));
        let restored = backup.restore(&file[..], &NewCluster { reset_time, ..new_cluster(&root, &[1], hour(124)) }).unwrap();
        assert!(restored.index.0 > at_backup + logged_since, "{restored:?}");
    }
}

#[test]
fn time_goes_back_only_on_request_and_never_forward() {
    let (mut state, _, events) = history();
    state.apply(LogIndex(state.last_index().0 + 1), &Entry::Command(Stamp(5_000), Command::Tick));
    let file = file_of(&state, &events);
    for (reset_time, now, wanted) in [(false, 2_000, 5_000), (true, 2_000, 2_000), (true, 9_000, 5_000)] {
        let root = tempdir().unwrap();
        let new = NewCluster { reset_time, ..new_cluster(&root, &[1], Stamp(now)) };
        restore(&file, &new).unwrap();
        assert_eq!(replay(&new.founders[0].data).unwrap().inventory.clock(), Stamp(wanted));
    }
}

#[test]
fn gaps_in_the_history_stay_gaps_and_what_lies_between_them_is_kept() {
    let (root, (state, _, events)) = (tempdir().unwrap(), history());
    let file = file_of(&state, &events[4..6]);
    let gaps = [(0, 4), (7, 8)].map(|(from, through)| Missing { from: (LogIndex(from), 0), through: LogIndex(through) });
    assert_eq!(Manifest::of_whole(&file[..]).unwrap().gaps, gaps);
    let new = new_cluster(&root, &[1], NOW);
    restore(&file, &new).unwrap();
    assert!(matches!(replay(&new.founders[0].data).unwrap().history, History::Missing { .. }));
    let orders = new.founders[0].data.orders().unwrap();
    assert_eq!(orders.missing(), gaps);
    assert_eq!(orders.events_of(LogIndex(5)).unwrap().unwrap(), events[4].events);
}

#[test]
fn a_backup_has_no_dropped_history_and_names_what_was_dropped_after_its_state() {
    let (root, (mut state, _, mut events)) = (tempdir().unwrap(), history());
    let records = vec![FirstMember { node: NodeId(1), disk: DiskId(1), weight: 1, votes: true }];
    events.push(apply(&mut state, Command::RaiseWithMembers { to: Level::L12_CHAINS, records }));
    let (whole, begin) = (state.clone(), state.droppable_before());
    events.push(apply(&mut state, Command::Operate(Box::new(OperatorCommand::DropHistory { index: begin, at: NOW }))));
    let new = new_cluster(&root, &[1], NOW);
    restore(&file_of(&state, &events), &new).unwrap();
    assert!(matches!(replay(&new.founders[0].data).unwrap().history, History::Dropped(index) if index == begin));
    let orders = new.founders[0].data.orders().unwrap();
    assert_eq!((orders.missing(), orders.events_of(LogIndex(begin.0 - 1)).unwrap()), (Vec::new(), None));
    assert_eq!(orders.events_of(begin).unwrap().unwrap(), events.iter().find(|applied| applied.index == begin).unwrap().events);
    let late: Vec<u8> = BackupChunks::new(ClusterId(7), NodeId(1), whole, orders).flat_map(Result::unwrap).collect();
    assert_eq!(Manifest::of_whole(&late[..]).unwrap().gaps, [Missing { from: (LogIndex(0), 0), through: LogIndex(begin.0 - 1) }]);
}

#[test]
fn a_stopped_node_gives_also_the_entries_that_it_did_not_know_to_be_committed() {
    let (root, (state, entries, _)) = (tempdir().unwrap(), history());
    let data = directory(&root, "survivor");
    let mut identity = data.start(NodeId(1)).unwrap();
    assert!(BackupChunks::of_stopped(&data, None, |_, _, _| Ok(())).is_err(), "it belongs to no cluster yet");
    let roster = Roster { cluster: ClusterId(7), members: [(NodeId(1), identity.disk)].into() };
    data.set_roster(&mut identity, roster).unwrap();
    data.log().unwrap().append(entries.iter().map(to_record).collect(), Box::new(Result::unwrap));
    assert_eq!(replay(&data).unwrap().entries, 0);

    let file: Vec<u8> = BackupChunks::of_stopped(&data, None, |_, _, _| Ok(())).unwrap().0.flat_map(Result::unwrap).collect();
    let Backup { manifest, .. } = Backup::read(&file[..]).unwrap();
    assert_eq!((manifest.digest, manifest.gaps), (state.digest(), Vec::new()));
    assert_eq!(manifest.log_end, Some(LogEnd { term: 1, leader: 1, index: 8 }));
}

#[test]
fn a_stopped_node_gives_all_before_an_entry_that_is_unusable_or_named_and_counts_the_rest() {
    for cause in [EndCause::Asked, EndCause::Lost, EndCause::Unwritten, EndCause::Poisoned] {
        let (root, (_, entries, events)) = (tempdir().unwrap(), history());
        let data = directory(&root, "survivor");
        let mut identity = data.start(NodeId(1)).unwrap();
        data.set_roster(&mut identity, Roster { cluster: ClusterId(7), members: [].into() }).unwrap();
        let orders = data.orders().unwrap();
        for (mut record, applied) in entries.iter().map(to_record).zip(&events) {
            if applied.index == LogIndex(6) && cause != EndCause::Asked {
                record.payload = "rubbish".into();
            }
            if applied.index < LogIndex(6) || cause != EndCause::Unwritten {
                data.log().unwrap().append(vec![record], Box::new(Result::unwrap));
            }
            orders.append(applied.index, applied.stamp, &applied.events).unwrap();
        }
        drop(orders);
        if cause == EndCause::Lost {
            let file = data.path().join("log/0000000001.segment");
            let mut bytes = std::fs::read(&file).unwrap();
            let at = bytes.windows(7).position(|text| text == b"rubbish").unwrap();
            bytes[at] ^= 1;
            std::fs::write(file, bytes).unwrap();
        }
        let read_rest =
            |end, orders: &holdfast_storage::OrderLog, state: &Inventory| Ok((end, state.last_index(), orders.events_of(LogIndex(8))?));
        let (chunks, rest) = BackupChunks::of_stopped(&data, (cause == EndCause::Asked).then_some(LogIndex(6)), read_rest).unwrap();
        let (file, (end, index, last_events)) = (chunks.flat_map(Result::unwrap).collect::<Vec<u8>>(), rest.unwrap());
        assert_eq!(Backup::read(&file[..]).unwrap().manifest.index, LogIndex(5));
        assert_eq!(end, EarlyEnd { before: LogIndex(6), through: LogIndex(8), cause });
        assert!(index == LogIndex(5) && last_events.is_some_and(|events| !events.is_empty()));
    }
}

/// New builds must restore the backups of old ones. Never regenerate the fixture `backup-v1.bin`: add another for each new format version.
#[test]
fn a_file_of_version_1_is_restored() {
    let (root, file) = (tempdir().unwrap(), include_bytes!("../../tests/fixtures/backup-v1.bin"));
    let manifest = Manifest::of_whole(&file[..]).unwrap();
    assert_eq!((manifest.node, manifest.log_end), (NodeId(2), Some(LogEnd { term: 2, leader: 3, index: 375 })));
    let new = new_cluster(&root, &[1], NOW);
    restore(file, &new).unwrap();
    assert_eq!(replay(&new.founders[0].data).unwrap().history.ledger().unwrap().orders.values().sum::<u64>(), 293);
}
