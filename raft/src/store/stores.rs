//! Opens the stores of a data directory, and refuses those that do not belong together.
//!
//! A start and `verify --data` both call [`Stores::begin`] and [`Stores::refuse`], so `verify` reports whatever a start would refuse.

use holdfast_inventory::{Inventory, LogIndex, NodeId};
use holdfast_storage::{DATABASE_HANGS, DataDir, DiskId, Identity, Loaded, LogStore, OpenError, OrderLog, Snapshots};

use crate::adapter::mirror::{SnapshotMetaV1, VoteV1, from_disk};
use crate::adapter::types::Vote;
use crate::health::alarm::Alarm;
use crate::store::log::purge_if_shorter;
use crate::store::snapshot::{newest, read_state};
use crate::system::blocking::blocking;
use crate::system::threads;
use crate::wire::Confirmed;
use crate::{Fatal, StartError};

pub(crate) struct Stores {
    pub(crate) log: LogStore,
    pub(crate) orders: OrderLog,
    pub(crate) snapshots: Snapshots,
    /// The state in the newest snapshot, kept until openraft installs that snapshot.
    pub(crate) loaded: Option<Box<Loaded<Inventory>>>,
}

impl Stores {
    /// Durably increments this node's incarnation, and opens its stores. Sets damaged history aside.
    pub(crate) async fn open(data: &DataDir, node: NodeId) -> Result<(Identity, Self), StartError> {
        let data = data.clone();
        let opening = blocking(move || -> Result<_, StartError> {
            let identity = Self::begin(&data, node)?;
            let (damage, stores) = Self::read_after(&data, || data.suspect_orders())?;
            stores.refuse(&identity, &data)?;
            let stores = stores.mend(&data, damage)?;
            stores.finish_install().map_err(|error| StartError::Raft(format!("cannot purge the log up to the snapshot: {error}")))?;
            Ok((identity, stores))
        });
        opening.await.map_err(|error| StartError::Raft(error.to_string()))?
    }

    /// Does the purge that follows the install of a snapshot, if a crash has prevented it.
    fn finish_install(&self) -> std::io::Result<()> {
        let last = newest(&self.snapshots)?.and_then(|snapshot| snapshot.meta.last_log_id);
        last.map_or(Ok(()), |last| purge_if_shorter(&self.log, &last))
    }

    /// Increments the incarnation, and validates the small metadata files of the directory by reading them.
    pub(crate) fn begin(data: &DataDir, node: NodeId) -> Result<Identity, OpenError> {
        data.members()?;
        let identity = data.start(node)?;
        data.peers(&identity)?;
        Ok(identity)
    }

    /// Opens the stores, and reads the newest good snapshot.
    pub(crate) fn read(data: &DataDir) -> Result<Self, OpenError> {
        Self::read_after(data, || Ok(())).map(|((), stores)| stores)
    }

    /// Calls `first`, then opens the Raft log and the order log. Another thread reads the snapshot meanwhile, because with millions of
    /// orders each of the two jobs takes seconds.
    fn read_after<T: Send>(data: &DataDir, first: impl FnOnce() -> Result<T, OpenError> + Send) -> Result<(T, Self), OpenError> {
        let open_logs = || -> Result<_, OpenError> { Ok((first()?, data.log()?, data.orders()?)) };
        let (logs, snapshots) = threads::both(open_logs, || data.snapshots_read(read_state));
        let ((found, log, orders), (snapshots, loaded)) = (logs?, snapshots?);
        Ok((found, Self { log, orders, snapshots, loaded: loaded.map(Box::new) }))
    }

    /// Fails if the newest snapshot belongs to another cluster, or if entries are missing between that snapshot and the Raft log.
    pub(crate) fn refuse(&self, identity: &Identity, data: &DataDir) -> Result<(), StartError> {
        self.refuse_foreign(identity)?;
        refuse_gap(&self.log, &self.snapshots, data)
    }

    /// The index of the newest good snapshot.
    pub(crate) fn snapshot(&self) -> Option<LogIndex> {
        self.loaded.as_ref().map(|loaded| loaded.value.last_index())
    }

    /// The term of the stored vote, and the last entry in the log or the snapshot.
    pub(crate) fn content(&self) -> Result<Confirmed, StartError> {
        let last = self.log.bounds().last.map_or_else(|| last_purged(&self.log), |(last, _)| LogIndex(last + 1));
        Ok(Confirmed { term: stored_term(&self.log)?, index: last.max(self.snapshot().unwrap_or_default()).0 })
    }

    /// Fails if the newest snapshot was copied from another cluster. Installing it would replace this cluster's state and log.
    fn refuse_foreign(&self, identity: &Identity) -> Result<(), StartError> {
        let Some(Loaded { info, value }) = self.loaded.as_deref() else { return Ok(()) };
        let meta: SnapshotMetaV1 = from_disk(&info.meta).map_err(|error| StartError::Raft(format!("{}: {error}", info.path.display())))?;
        let Some(roster) = &identity.cluster else { return Err(StartError::ForeignSnapshot(info.path.display().to_string())) };
        // The snapshot is this cluster's if it names one founder's disk. One is enough, because members come and go. The founders' member
        // records stay in the state for ever.
        let is_founder = |(node, disk): (NodeId, DiskId)| roster.members.get(&node) == Some(&disk);
        let members = meta.disks().into_iter().map(|(node, disk)| (NodeId(node), DiskId(disk)));
        let mut disks = members.chain(value.member_records().iter().map(|record| (record.node, record.disk)));
        if disks.any(is_founder) { Ok(()) } else { Err(StartError::ForeignSnapshot(info.path.display().to_string())) }
    }

    /// Registers callbacks that stop the node when the Raft log or the order log fails.
    pub(crate) fn alarm_on_fault(&self, alarm: &Alarm) {
        let (log, orders) = (alarm.clone(), alarm.clone());
        self.log.on_poison(Box::new(move |reason| log.fault(format!("the Raft log failed: {reason}"))));
        self.orders.on_poison(Box::new(move |reason| {
            let fatal = if reason.starts_with(DATABASE_HANGS) { Fatal::Stuck } else { Fatal::Fault };
            orders.raise(fatal(format!("the order log failed: {reason}")));
        }));
    }
}

/// Fails if entries are missing between the newest snapshot and the start of the log, because the state is rebuilt from those two. The node
/// must not drop its log to close the gap: a quorum may depend on its copy of an entry.
pub(crate) fn refuse_gap(log: &LogStore, snapshots: &Snapshots, data: &DataDir) -> Result<(), StartError> {
    let purged = last_purged(log);
    let reached = LogIndex(snapshots.newest().map_or(0, |snapshot| snapshot.index));
    if reached >= purged {
        return Ok(());
    }
    Err(StartError::SnapshotLost { purged, dir: data.path().join("snapshots").display().to_string() })
}

/// The last entry that was removed from the log; 0 if the log is complete.
pub(crate) fn last_purged(log: &LogStore) -> LogIndex {
    // The log counts from 0, Holdfast from 1.
    LogIndex(log.bounds().purged.map_or(0, |(purged, _)| purged + 1))
}

/// The term of the stored vote; 0 if there is none.
pub(crate) fn stored_term(log: &LogStore) -> Result<u64, StartError> {
    let vote = log.vote().map(|bytes| from_disk::<VoteV1>(&bytes)).transpose();
    let vote = vote.map_err(|error| StartError::Raft(format!("cannot read the stored vote: {error}")))?;
    Ok(vote.map_or(0, |vote| Vote::from(vote).leader_id.term))
}
