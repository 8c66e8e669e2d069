//! Gets the newest state that a stopped node's directory can still give, for a backup. It may be the last disk of its cluster.
//!
//! The replay takes the newest good snapshot and all entries after it, as this node would after it had won an election. A follower learns
//! of a commit later than the leader, so acknowledged orders may lie after its stored commit index. Damage before the snapshot does not
//! matter. The replay ends before the first later entry that cannot be used, because each entry depends on all before it.

use std::panic::{AssertUnwindSafe, catch_unwind};

use holdfast_inventory::{Inventory, LogIndex};
use holdfast_storage::{DataDir, LogRemains, OrderDamage, OrderLog, PageBlock};
use thiserror::Error;

use super::{ReplayError, history};
use crate::adapter::types::{LogEntry, LogId, apply_to, log_index, to_state_entry};
use crate::store::log::to_entry;
use crate::store::snapshot::{newest, read_state};
use crate::store::stores::Stores;

/// Where and why a replay has ended before the node's log did.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EarlyEnd {
    /// The first entry that is left out.
    pub before: LogIndex,
    /// The last entry that the node is known to have had.
    pub through: LogIndex,
    /// What is wrong with the entry `before`.
    pub cause: EndCause,
}

/// Why an entry was not replayed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum EndCause {
    /// The caller has named it.
    #[error("--before names it")]
    Asked,
    /// The log lacks it.
    #[error("it is damaged or missing on this disk")]
    Lost,
    /// The log is sound, but ends before the order log, as it may after a crash.
    #[error("the node stopped before its log had it")]
    Unwritten,
    /// It cannot be decoded, or an assertion of the state fails on it.
    #[error("it cannot be applied")]
    Poisoned,
    /// The order log has other events for it.
    #[error("this node had applied it with another result")]
    Differs,
}

pub(crate) struct Salvaged {
    pub(crate) state: Inventory,
    pub(crate) orders: OrderLog,
    /// The id of the state's last entry.
    pub(crate) last: Option<LogId>,
    pub(crate) early_end: Option<EarlyEnd>,
}

/// Replays the directory, at most up to the entry `before`. Writes to it, so pass a copy. Blocks.
pub(crate) fn salvage(data: &DataDir, before: Option<LogIndex>) -> Result<Salvaged, ReplayError> {
    // Only a sound Raft log can show that a database with holes has lost nothing.
    if let damage @ Some(_) = data.suspect_orders()?
        && Stores::read(data).and_then(|stores| stores.mend(data, damage)).is_err()
        && damage == Some(OrderDamage::Holes)
    {
        data.discard_orders()?;
    }
    let (log, orders, (snapshots, loaded)) = (LogRemains::read(data.path())?, data.orders()?, data.snapshots_read(read_state)?);
    let (stored, last) = (loaded.map(|loaded| loaded.value), newest(&snapshots)?.and_then(|newest| newest.meta.last_log_id));
    history::jump(&orders, stored.as_ref())?;
    orders.repair_copy()?;
    let (stored, through) = (stored.unwrap_or_default(), LogIndex(log.end).max(orders.appended_index().unwrap_or_default()));
    if before.is_some_and(|before| before <= stored.last_index()) {
        return Err(ReplayError::BeforeSnapshot(stored.last_index()));
    }
    let mut found = Salvaged { state: stored.clone(), orders, last, early_end: None };
    if let Some(cause) = found.follow(&log, through, before)? {
        let before = found.next();
        if matches!(cause, EndCause::Poisoned | EndCause::Differs) {
            // That entry has changed the state, perhaps halfway.
            (found.state, found.last) = (stored, last);
            found.follow(&log, through, Some(before))?;
        }
        found.early_end = Some(EarlyEnd { before, through: through.max(before), cause });
    }
    Ok(found)
}

impl Salvaged {
    fn next(&self) -> LogIndex {
        LogIndex(self.last.as_ref().map_or(0, |last| log_index(last).0) + 1)
    }

    /// Applies the entries up to `through`. Returns why it has stopped earlier.
    fn follow(&mut self, log: &LogRemains, through: LogIndex, before: Option<LogIndex>) -> Result<Option<EndCause>, ReplayError> {
        let first = self.next().0;
        for index in first..=through.0 {
            if before == Some(LogIndex(index)) {
                return Ok(Some(EndCause::Asked));
            }
            if index > log.end && !log.is_cut {
                return Ok(Some(EndCause::Unwritten));
            }
            // The log counts from 0. A lost group may have held a truncation, so the entries around it may be of two histories.
            let Some(record) = log.entry(index - 1)? else { return Ok(Some(EndCause::Lost)) };
            let Ok(entry) = to_entry(record) else { return Ok(Some(EndCause::Poisoned)) };
            let has_new_leader = self.last.is_some_and(|last| last.committed_leader_id() != entry.log_id.committed_leader_id());
            if self.last > Some(entry.log_id) || (has_new_leader && index > first && log.follows_damage(index - 1)) {
                return Ok(Some(EndCause::Lost));
            }
            if let cause @ Some(_) = self.apply(&entry)? {
                return Ok(cause);
            }
        }
        Ok(log.is_cut.then_some(EndCause::Lost))
    }

    fn apply(&mut self, entry: &LogEntry) -> Result<Option<EndCause>, ReplayError> {
        let apply = || to_state_entry(entry).map(|change| apply_to(&mut self.state, entry, &change));
        let Ok(Ok(applied)) = catch_unwind(AssertUnwindSafe(apply)) else { return Ok(Some(EndCause::Poisoned)) };
        let (orders, index) = (&self.orders, applied.index);
        orders.erase(self.state.erased());
        match orders.events_of(index).map_err(history::damaged)? {
            Some(kept) if !history::has_events(&kept, &applied.events) => return Ok(Some(EndCause::Differs)),
            None if orders.appended_index() >= Some(index) => {
                let mut block = PageBlock::before(index);
                block.push(index, applied.stamp, &applied.events).and_then(|()| orders.fill(&block))?;
            }
            _ => orders.wait_for_room().and_then(|()| orders.append(index, applied.stamp, &applied.events))?,
        }
        self.last = Some(entry.log_id);
        Ok(None)
    }
}
