//! How much log is kept, when a snapshot is worth its cost, and whose turn it is to make one.

use holdfast_inventory::Stamp;
use holdfast_storage::{LogStore, Snapshots};

use crate::interface::config::SnapshotPolicy;
use crate::limits;

/// How many bytes may be logged after the newest snapshot, whose size is `newest`, before another snapshot is due.
pub(crate) fn tail_bytes(newest: u64, policy: SnapshotPolicy) -> u64 {
    policy.tail_bytes.max(part_of(newest)).min(policy.keep_bytes / limits::SNAPSHOTS_IN_LOG)
}

/// The number of entries, counted from the first that the log ever had, that neither a restart nor another node needs.
///
/// * A restart may need the entries after the older snapshot. `older` and `newest` are the numbers of entries that the two snapshots cover;
///   `older` is 0 if there is no older snapshot.
/// * A node that lags a little needs the last [`SnapshotPolicy::keep_entries`] before the newest snapshot.
/// * A member that is catching up from a snapshot already has `least` entries, and needs all later ones.
pub(crate) fn unneeded((older, newest): (u64, u64), least: Option<u64>, policy: SnapshotPolicy) -> u64 {
    older.min(newest.saturating_sub(policy.keep_entries)).min(least.unwrap_or(u64::MAX))
}

/// Most bytes of log to keep, if the newest snapshot has `newest` bytes. A node further behind than half the snapshot's size recovers
/// faster from the snapshot. A node that is catching up by a snapshot needs everything logged meanwhile, so the configured size is kept for
/// it.
pub(crate) fn keep_bytes(newest: u64, is_catching_up: bool, policy: SnapshotPolicy) -> u64 {
    let enough = if is_catching_up { u64::MAX } else { limits::LOG_KEEP_SMALL_BYTES.max(newest / 2) };
    enough.min(policy.keep_bytes)
}

/// Whether it is too early for a snapshot: whether writing one would cost more than replaying the log since the last one, however many
/// entries that has. Each snapshot is written in full. With millions of orders, the entry count alone would trigger one every minute, and
/// each cuts the rate of orders to a third for seconds.
pub(crate) fn is_early(log: &LogStore, snapshots: &Snapshots, policy: SnapshotPolicy) -> bool {
    let Some(newest) = snapshots.newest().filter(|newest| newest.file_bytes >= limits::SNAPSHOT_SMALL_BYTES) else { return false };
    let needed = part_of(newest.file_bytes).min(policy.keep_bytes / limits::SNAPSHOTS_IN_LOG);
    log.purge_keeping(needed).is_none_or(|upto| upto <= newest.index)
}

/// Whether the member at `rank` among `members` may begin a snapshot of so many `records` at the cluster time `now`.
///
/// All members have the same log, so their snapshots fall due together, and no majority would be free to commit. So they take turns. That
/// needs no message, because all arguments are replicated.
pub(crate) fn is_turn(rank: u64, members: u64, records: u64, now: Stamp) -> bool {
    let turn_ms = limits::SNAPSHOT_TURN_MS * records.div_ceil(limits::SNAPSHOT_TURN_RECORDS);
    members < 2 || records < limits::SNAPSHOT_TURN_LEAST_RECORDS || now.0 / (turn_ms / 2) % (2 * members) == 2 * rank
}

/// Whether the log has grown so far that a snapshot cannot wait for its member's turn.
pub(crate) fn is_overdue(log: &LogStore, snapshots: &Snapshots, policy: SnapshotPolicy) -> bool {
    let (newest, bytes) = snapshots.newest().map_or((0, 0), |newest| (newest.index, newest.file_bytes));
    log.purge_keeping(longest_tail_bytes(bytes, policy)).is_some_and(|last| last >= newest)
}

fn longest_tail_bytes(newest: u64, policy: SnapshotPolicy) -> u64 {
    let due = tail_bytes(newest, policy);
    (due + due / 2).min(policy.keep_bytes / limits::SNAPSHOTS_IN_LOG)
}

/// How many bytes may be logged after a snapshot of `snapshot_bytes` before another snapshot is worth its cost.
fn part_of(snapshot_bytes: u64) -> u64 {
    snapshot_bytes / limits::SNAPSHOT_TAIL_PART
}

#[cfg(test)]
mod tests {
    use holdfast_inventory::NodeId;
    use holdfast_storage::{DataDir, LogRecord, OpenMode};

    use super::*;

    const PIECE: usize = 64 << 10;
    const RECORD: usize = 1 << 20;

    /// Appends records of one mebibyte.
    fn append(log: &LogStore, mebibytes: std::ops::RangeInclusive<u64>) {
        let record = |index| LogRecord { index, head: Vec::new().into(), payload: vec![0; RECORD].into() };
        let (done, appended) = std::sync::mpsc::channel();
        log.append(mebibytes.map(record).collect(), Box::new(move |result| done.send(result).unwrap()));
        appended.recv().unwrap().unwrap();
    }

    fn snapshot(snapshots: &Snapshots, index: u64, bytes: u64) {
        let mut writer = snapshots.writer(index, 1, b"").unwrap();
        let piece = vec![0; PIECE];
        (0..bytes / PIECE as u64).for_each(|_| writer.chunk(&piece).unwrap());
        writer.finish().unwrap();
    }

    #[test]
    fn the_log_is_kept_up_to_half_the_size_of_the_newest_snapshot() {
        let kept = |newest| keep_bytes(newest, false, SnapshotPolicy::default());
        assert_eq!([kept(0), kept(1 << 30), kept(3 << 30)], [512 << 20, 512 << 20, 3 << 29]);
        assert_eq!(kept(1 << 40), limits::LOG_KEEP_BYTES);
        assert_eq!(keep_bytes(3 << 30, false, SnapshotPolicy { keep_bytes: 1 << 20, ..SnapshotPolicy::default() }), 1 << 20);
        assert_eq!(
            keep_bytes(0, true, SnapshotPolicy::default()),
            limits::LOG_KEEP_BYTES,
            "the receiver of a snapshot needs the log behind it"
        );
    }

    /// The log must hold everything after the older snapshot, so that a restart can use that snapshot if the newest is damaged.
    #[test]
    fn the_log_has_room_for_all_entries_after_the_older_snapshot() {
        for snapshot in [0, 1 << 30, 3 << 30, 1 << 40] {
            for keep_bytes in [1 << 20, 100 << 20, limits::LOG_KEEP_BYTES] {
                let policy = SnapshotPolicy { keep_bytes, ..SnapshotPolicy::default() };
                let (tail, kept) = (longest_tail_bytes(snapshot, policy), super::keep_bytes(snapshot, false, policy));
                assert!(2 * tail < kept, "{tail} bytes between two snapshots of {snapshot} bytes, in a log of {kept}");
            }
        }
    }

    #[test]
    fn each_member_gets_a_turn_of_its_own() {
        for (members, records, turn_ms) in [(2, 100_000, 3_000), (3, 1_200_000, 3_000), (5, 10_000_000, 15_000)] {
            let whose = |now| (0..members).filter(move |rank| is_turn(*rank, members, records, Stamp(now))).map(move |rank| (now, rank));
            for first in [0, 499, 1_798_000_000_999] {
                let checks = (0..members * turn_ms / limits::TRIM_EVERY_MS).map(|check| first + check * limits::TRIM_EVERY_MS);
                let turns: Vec<_> = checks.flat_map(whose).collect();
                assert!((0..members).all(|rank| turns.iter().any(|turn| turn.1 == rank)), "{turns:?}");
                assert!(turns.windows(2).all(|pair| pair[0].1 == pair[1].1 || pair[1].0 - pair[0].0 > turn_ms / 2), "{turns:?}");
            }
        }
        assert!(is_turn(0, 1, 1_000_000, Stamp(2_000)), "a single member waits for nobody");
        assert!(is_turn(2, 3, 0, Stamp(0)), "a small snapshot delays nobody");
    }

    #[test]
    fn entries_are_purged_once_nobody_needs_them() {
        let policy = |keep_entries| SnapshotPolicy { keep_entries, ..SnapshotPolicy::default() };
        assert_eq!(unneeded((0, 100), None, policy(1)), 0, "there is one snapshot, which may be damaged");
        assert_eq!(unneeded((100, 200), None, policy(1)), 100);
        assert_eq!(unneeded((100, 200), None, policy(150)), 50, "for nodes that lag a little");
        assert_eq!(unneeded((100, 200), Some(40), policy(150)), 40, "for a node that catches up by a snapshot");
        assert_eq!(unneeded((100, 200), Some(300), policy(500)), 0);
    }

    #[test]
    fn after_a_large_snapshot_the_next_one_waits_for_enough_log() {
        let root = tempfile::tempdir().unwrap();
        let data = DataDir::open(root.path(), OpenMode::Create).unwrap();
        data.start(NodeId(1)).unwrap();
        let (log, snapshots) = (data.log().unwrap(), data.snapshots().unwrap());
        let is_early = |policy| is_early(&log, &snapshots, policy);
        let part = limits::SNAPSHOT_SMALL_BYTES / limits::SNAPSHOT_TAIL_PART / RECORD as u64;
        append(&log, 1..=part + 9);
        assert!(!is_early(SnapshotPolicy::default()), "there is no snapshot yet");
        snapshot(&snapshots, 3, limits::SNAPSHOT_SMALL_BYTES / 2);
        assert!(!is_early(SnapshotPolicy::default()), "a small one is cheap");

        snapshot(&snapshots, 12, limits::SNAPSHOT_SMALL_BYTES);
        assert!(is_early(SnapshotPolicy::default()));
        assert!(!is_early(SnapshotPolicy { keep_bytes: 2 << 20, ..SnapshotPolicy::default() }), "the log would exceed its size");
        append(&log, part + 10..=part + 15);
        assert!(!is_early(SnapshotPolicy::default()));

        let is_overdue =
            |tail_bytes, keep_bytes| is_overdue(&log, &snapshots, SnapshotPolicy { tail_bytes, keep_bytes, ..SnapshotPolicy::default() });
        assert!(!is_overdue(10 << 20, 1 << 30), "it is due, and may wait for its turn");
        assert!(is_overdue(10 << 20, 24 << 20), "the log would exceed its size");
        append(&log, part + 16..=part + 23);
        assert!(is_overdue(10 << 20, 1 << 30));
    }
}
