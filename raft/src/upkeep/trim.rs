//! Purges the Raft log and triggers snapshots, to bound the log's size and the time that a restart takes.
//!
//! openraft would decide by the number of entries, whose sizes differ a thousandfold, and would purge log that is still needed. So openraft
//! is configured to purge only when it installs a snapshot, and this task does three things:
//!
//! * A start applies all entries after the newest snapshot. If they exceed a size, the task triggers a snapshot. It repeats that
//!   while the snapshot waits for this member's turn.
//! * Entries that neither a start nor another node needs are purged: `retention` says which. A start needs those after the older of the two
//!   snapshots, because it uses that one if the newest is damaged.
//! * If the whole log exceeds a size, older entries are purged even if they are needed, as far as the newest snapshot holds them.
//!
//! It also makes the snapshots and the purge that `clean` needs after an erasure.
//!
//! A new member may receive the log from its first entry on, without a snapshot. The entries that it still lacks are kept too, as long as
//! it makes progress. The entries that a continuous backup lacks are also kept, for a bounded time (`backup::source`).
//!
//! A snapshot counts only once the order log is durable up to it, so the order log never lacks the events of a purged entry.

use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver;
use tokio::time::{Instant, timeout};

use crate::adapter::types::LogId;
use crate::backup::LogSource;
use crate::limits;
use crate::network::Transfers;
use crate::planted::{self, Planted};
use crate::store::machine::Consensus;
use crate::store::replica::Replica;
use crate::store::retention::{keep_bytes, tail_bytes, unneeded};
use crate::upkeep::clean::{Cleaner, Need};

/// The task that purges the Raft log and triggers snapshots.
pub(crate) struct Trimmer {
    pub(crate) consensus: Consensus,
    pub(crate) replica: Replica,
    pub(crate) transfers: Transfers,
    pub(crate) log_source: LogSource,
}

/// Positions in the log, each as a number of entries counted from the start of the log.
struct Progress {
    applied: u64,
    /// The lowest position among the members that are catching up and the continuous backups. `None` if the log is kept for none of them.
    least: Option<u64>,
    /// The entries that the newest snapshot covers. `newest_bytes` is that snapshot's size.
    newest: u64,
    newest_bytes: u64,
}

/// For each learner: how many entries it has, and when that number last grew.
#[derive(Default)]
struct Learners(BTreeMap<u64, (u64, Instant)>);

impl Learners {
    /// The lowest number of entries among the learners that are catching up from the log. `None` if there is no such learner. A learner
    /// that lacks purged entries does not count, because it gets a snapshot.
    fn least(&mut self, learners: &BTreeMap<u64, u64>, purged: u64, newest: u64) -> Option<u64> {
        self.0.retain(|learner, _| learners.contains_key(learner));
        for (learner, has) in learners {
            let known = self.0.entry(*learner).or_insert_with(|| (*has, Instant::now()));
            if known.0 < *has {
                *known = (*has, Instant::now());
            }
        }
        let goes_on = |since: &Instant| since.elapsed() < Duration::from_millis(limits::RECEIVER_STALL_MS);
        let catching_up = self.0.values().filter(|(has, since)| (purged..newest).contains(has) && goes_on(since));
        catching_up.map(|(has, _)| *has).min().filter(|_| !planted::is(Planted::PurgeUnderLearner))
    }
}

impl Trimmer {
    /// Checks the log after each snapshot, and once in [`limits::TRIM_EVERY_MS`], until consensus ends.
    pub(crate) async fn run(self, mut cleaner: Cleaner) {
        // The index of the newest snapshot when the next one was triggered. It prevents triggering the same snapshot twice.
        let mut triggered_after = None;
        let mut learners = Learners::default();
        loop {
            drop(timeout(Duration::from_millis(limits::TRIM_EVERY_MS), self.replica.snapshot_made.notified()).await);
            let need = cleaner.advance().await;
            let now = self.progress(&mut learners);
            let purged = match self.purgeable(&now, need) {
                Some(upto) => self.consensus.trigger().purge_log(upto).await,
                None => Ok(()),
            };
            let (log, kept) = (self.replica.log.store(), tail_bytes(now.newest_bytes, self.replica.policy));
            let behind = log.purge_keeping(kept).filter(|last| *last >= now.newest);
            // openraft may refuse a snapshot because the log has just been purged. It is triggered again when the log has grown.
            triggered_after = triggered_after.filter(|_| behind.is_some());
            // A snapshot covers only applied entries, so it helps only once the excess entries are applied.
            let is_due = behind.is_some_and(|last| last < now.applied) && triggered_after != Some(now.newest);
            let made = if is_due {
                triggered_after = Some(now.newest);
                tracing::info!(log_bytes = log.log_bytes(), limit_bytes = kept, "too much of the log is in no snapshot: making one");
                self.consensus.trigger().snapshot().await
            } else if need == Some(Need::Snapshot) || self.replica.awaits_turn.load(Ordering::Relaxed) {
                self.consensus.trigger().snapshot().await
            } else {
                Ok(())
            };
            if purged.and(made).is_err() {
                return;
            }
        }
    }

    fn progress(&self, learners: &mut Learners) -> Progress {
        let newest = self.replica.snapshots.newest();
        let (newest, newest_bytes) = newest.map_or((0, 0), |newest| (newest.index, newest.file_bytes));
        let metrics = self.consensus.metrics();
        let metrics = metrics.borrow_watched();
        let entries = |last: &Option<LogId>| last.as_ref().map_or(0, |last| last.index() + 1);
        let acknowledged = |member| metrics.replication.as_ref()?.get(&member).map(entries);
        let membership = metrics.membership_config.membership();
        let has_log = membership.non_write_voter_ids().filter_map(|learner| Some((learner, acknowledged(learner)?))).collect();
        let purged = self.replica.log.store().bounds().purged.map_or(0, |(purged, _)| purged + 1);
        let applied = entries(&metrics.last_applied);
        let backed_up = self.log_source.least().map(|least| least.0).filter(|least| *least < newest);
        let least =
            [self.transfers.least(acknowledged, newest), learners.least(&has_log, purged, newest), backed_up].into_iter().flatten().min();
        Progress { applied, least, newest, newest_bytes }
    }

    /// The zero-based index of the last entry to purge. `None` if there is nothing to purge.
    fn purgeable(&self, now: &Progress, need: Option<Need>) -> Option<u64> {
        let (log, policy) = (self.replica.log.store(), self.replica.policy);
        let fallback = self.replica.snapshots.fallback().map_or(0, |older| older.index);
        // After a restart, a continuous backup recognizes its history by the last entry that it has.
        let unneeded = unneeded((fallback, now.newest), now.least.map(|least| least.saturating_sub(1)), policy);
        let too_large = log.purge_keeping(keep_bytes(now.newest_bytes, now.least.is_some(), policy)).map_or(0, |last| last + 1);
        let erased = match need {
            Some(Need::Purge(entries)) if now.least.is_none_or(|least| least >= entries) => entries,
            _ => 0,
        };
        let upto = unneeded.max(too_large).max(erased).min(now.newest).checked_sub(1)?;
        log.bounds().purged.is_none_or(|(purged, _)| purged < upto).then_some(upto)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_log_is_kept_for_a_learner_that_goes_on() {
        let mut learners = Learners::default();
        let mut least = |has, purged| learners.least(&BTreeMap::from([(4, has)]), purged, 100);
        assert_eq!(least(0, 0), Some(0), "it gets the log from the first entry on");
        assert_eq!(least(40, 0), Some(40));
        assert_eq!(least(40, 50), None, "it needs a snapshot");
        assert_eq!(least(100, 0), None, "it has all that the newest snapshot holds");

        let stalled = Instant::now() - Duration::from_millis(limits::RECEIVER_STALL_MS);
        learners.0.insert(5, (10, stalled));
        assert_eq!(learners.least(&BTreeMap::from([(5, 10)]), 0, 100), None);
        assert_eq!(learners.least(&BTreeMap::from([(5, 11)]), 0, 100), Some(11));
    }

    #[cfg(feature = "planted-bugs")]
    #[test]
    #[ignore = "plants a bug in the whole process, and runs alone"]
    fn a_planted_bug_of_the_log_is_caught() {
        use holdfast_inventory::planted::not_caught;
        let test = the_log_is_kept_for_a_learner_that_goes_on as fn();
        assert_eq!(not_caught(planted::plant, &[(Planted::PurgeUnderLearner, test, "it gets the log from the first entry on")]), []);
    }
}
