//! Makes a backup, a chunk at a time.

use std::io;

use holdfast_inventory::{ErasedOrders, Inventory, LogIndex, NodeId, SnapshotChunks, codec};
use holdfast_storage::{ClusterId, DataDir, LogPosition, Missing, OpenError, OrderLog};

use super::file::{Kind, PartWriter};
use super::{LogEnd, Manifest};
use crate::ReplayError;
use crate::adapter::types::log_index;
use crate::limits::BACKUP_PAGES_BYTES;
use crate::replay::{EarlyEnd, Salvaged, salvage};

/// An iterator over the bytes of a backup file, in chunks. Each step may block on the disk. The iterator ends after an error.
pub struct BackupChunks {
    manifest: Manifest,
    orders: OrderLog,
    /// The erased orders of the backed-up state. Their texts are masked in the backup.
    erased: ErasedOrders,
    parts: PartWriter,
    next: Next,
}

/// The part to write next. The state precedes the order pages so that its copy is freed early: while the copy lives, every record that a
/// later entry changes is in memory twice.
enum Next {
    Manifest(Box<Inventory>),
    State(Box<SnapshotChunks>),
    Pages(LogPosition),
    End,
    Nothing,
}

impl BackupChunks {
    /// Starts a backup of `state`. `orders` must include the state's last entry, and may include later ones.
    pub fn new(cluster: ClusterId, node: NodeId, state: Inventory, orders: OrderLog) -> Self {
        let index = state.last_index();
        let (missing, begin) = (orders.missing(), orders.begin());
        // The order log may already have dropped old history that `state` still regards as kept. The manifest then lists that range as a
        // gap.
        let kept = state.erased().dropped_before();
        let dropped = (kept < begin).then(|| Missing { from: (kept, 0), through: LogIndex(begin.0 - 1) });
        let later = missing.into_iter().filter(|gap| gap.through >= begin).map(|gap| Missing { from: gap.from.max((begin, 0)), ..gap });
        let gaps = dropped.into_iter().chain(later).filter(|gap| gap.from.0 <= index).collect();
        let manifest =
            Manifest { cluster, node, index, clock: state.clock(), level: state.level(), digest: state.digest(), gaps, log_end: None };
        Self { manifest, orders, erased: state.erased().clone(), parts: PartWriter::default(), next: Next::Manifest(Box::new(state)) }
    }

    /// A backup of everything that can be replayed from the log of a stopped node, committed or not, up to the entry `before`. If that is
    /// not the whole log, also returns what `read_rest` makes of the node's history and of the backup's state. Writes to the directory, so
    /// pass a copy. Blocks.
    pub fn of_stopped<T>(
        data: &DataDir,
        before: Option<LogIndex>,
        read_rest: impl FnOnce(EarlyEnd, &OrderLog, &Inventory) -> io::Result<T>,
    ) -> Result<(Self, Option<T>), ReplayError> {
        let no_data = || OpenError::NoData(data.path().to_owned());
        let identity = data.peek()?.ok_or_else(no_data)?;
        let cluster = identity.cluster.ok_or_else(no_data)?.cluster;
        let Salvaged { state, orders, last, early_end } = salvage(data, before)?;
        let Some(last) = last.filter(|_| state.is_bootstrapped()) else {
            return Err(if early_end.is_some() { ReplayError::NoState } else { no_data().into() });
        };
        let rest = early_end.map(|end| read_rest(end, &orders, &state)).transpose()?;
        // An identity that was made anew has only the disk.
        let node = state.member_records().iter().find(|record| record.disk == identity.disk).map_or(identity.node, |record| record.node);
        let leader = last.committed_leader_id();
        let mut chunks = Self::new(cluster, node, state, orders);
        chunks.manifest.log_end = Some(LogEnd { term: leader.term, leader: leader.node_id, index: log_index(&last).0 });
        Ok((chunks, rest))
    }

    /// The manifest of the backup that is being produced.
    pub fn manifest(&self) -> &Manifest {
        &self.manifest
    }

    fn step(&mut self) -> io::Result<Option<Vec<u8>>> {
        loop {
            let (part, next) = match std::mem::replace(&mut self.next, Next::Nothing) {
                Next::Manifest(state) => {
                    (Some((Kind::Manifest, codec::encode(&self.manifest))), Next::State(Box::new(state.into_snapshot())))
                }
                Next::State(mut chunks) => match chunks.next() {
                    Some(chunk) => (Some((Kind::State, chunk)), Next::State(chunks)),
                    None => (None, Next::Pages((self.erased.dropped_before(), 0))),
                },
                Next::Pages(from) => match self.orders.pages_masked_by(&self.erased, from, self.manifest.index, BACKUP_PAGES_BYTES)? {
                    Some(block) => (Some((Kind::Pages, codec::encode(&block))), block.next.map_or(Next::End, Next::Pages)),
                    None => (None, self.after_gap(from)?),
                },
                Next::End => (Some((Kind::End, Vec::new())), Next::Nothing),
                Next::Nothing => return Ok(None),
            };
            let bytes = part.map(|(kind, body)| self.parts.part(kind, &body)).transpose()?;
            self.next = next;
            if bytes.is_some() {
                return Ok(bytes);
            }
        }
    }

    /// Skips the gap in the order log at `from`. Fails unless the manifest lists that gap.
    fn after_gap(&self, from: LogPosition) -> io::Result<Next> {
        let gap = self.manifest.gaps.iter().find(|gap| gap.from <= from && from.0 <= gap.through);
        let gap = gap.ok_or_else(|| io::Error::other(format!("the order log lacks the history from index {} on", from.0)))?;
        Ok(if gap.through < self.manifest.index { Next::Pages((LogIndex(gap.through.0 + 1), 0)) } else { Next::End })
    }
}

impl Iterator for BackupChunks {
    type Item = io::Result<Vec<u8>>;

    fn next(&mut self) -> Option<Self::Item> {
        self.step().transpose()
    }
}
