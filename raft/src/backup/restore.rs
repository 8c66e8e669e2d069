//! Writes the data directories of a new cluster from a backup.
//!
//! Each directory looks like that of a member that has just installed a snapshot and purged its whole log. So a start needs no special
//! case. Each directory gets the whole order history: otherwise the history would exist on only one disk until the others had fetched it.

use std::collections::BTreeMap;
use std::io::{self, Read};
use std::sync::mpsc;

use holdfast_inventory::catch_up::{LaterErasure, Restoring};
use holdfast_inventory::{
    AuditAction, AuditEntry, AuditResult, ErasedOrders, Event, EventKind, FirstMember, Inventory, Level, LogIndex, Millis, NodeId,
    SnapshotReader, Stamp, Who, codec,
};
use holdfast_storage::{ClusterId, DataDir, KnownMembers, OrderLog, PageBlock, Roster, Succession};

use super::file::{Kind, PartReader};
use super::{Backup, BackupError, Manifest, leap};
use crate::PeerNode;
use crate::adapter::mirror::{LogIdV1, SnapshotMetaV1, VoteV1, to_disk};
use crate::adapter::types::{Membership, SnapshotMeta, StoredMembership, Vote};
use crate::limits::RESTORE_AHEAD_MS;
use crate::members::bootstrap::roster_of;

/// The term and the leader id that the restored snapshot is given. No member has the id `NO_MEMBER`, so all members start as followers.
const FIRST_TERM: u64 = 1;
const NO_MEMBER: u64 = 0;

/// The cluster that a restore founds.
pub struct NewCluster {
    /// The name of the cluster, on which its id depends.
    pub name: String,
    /// The initial members. All of them are voters.
    pub founders: Vec<Founder>,
    /// Replaces the access policy of the backup.
    pub policy: Option<Vec<u8>>,
    /// The wall-clock time of the restore.
    pub now: Stamp,
    /// Whether the backup's cluster time was wrong. If so, a cluster time that is ahead of `now` is set back to `now`.
    pub reset_time: bool,
    /// Whether the cluster sells nothing until an operator ends its catch-up.
    pub catches_up: bool,
    /// The last index of the backup's entries after the restored point, if some of them must be repeated.
    pub pending: Option<LogIndex>,
    /// The erasures among the entries after that point.
    pub erasures: Vec<LaterErasure>,
    /// The old cluster that the new one replaces. It must stop selling when one of its nodes has a handshake with the new cluster.
    pub supersedes: Option<ClusterId>,
}

/// A member of the new cluster.
pub struct Founder {
    /// The member's node id.
    pub node: NodeId,
    /// The member's addresses and weight.
    pub member: PeerNode,
    /// The empty data directory that the restore fills.
    pub data: DataDir,
}

/// The result of a restore.
#[derive(Clone, Copy, Debug)]
pub struct Restored {
    /// Id of the new cluster.
    pub cluster: ClusterId,
    /// The log index of the restored state. The new cluster's log continues after it.
    pub index: LogIndex,
}

impl Backup {
    /// Writes the data directories of the founders of `new`. `file` must read the same backup file (for a folder, its base) a second time,
    /// from the first byte. Everything is durable when this returns. After an error the directories must be discarded. Blocks.
    pub fn restore(mut self, file: impl Read, new: &NewCluster) -> Result<Restored, BackupError> {
        let taken = (!new.reset_time && !self.is_ahead_of(new.now)).then_some(self.manifest.clock);
        let index = leap::first_index(self.manifest.index, taken, new.now).ok_or(BackupError::IndexTooHigh)?;
        let roster = Self::found(new)?;
        let histories = new.founders.iter().map(|founder| founder.data.orders()).collect::<Result<Vec<_>, _>>()?;
        let erased = self.state.erased_with(&new.erasures);
        self.copy_history(file, &histories, &erased, LogIndex(index.0 - 1))?;

        let disk = |founder: &Founder| roster.members[&founder.node];
        let record =
            |founder: &Founder| FirstMember { node: founder.node, disk: disk(founder), weight: founder.member.weight, votes: true };
        let (act, mut state) = (self.act(), self.state);
        if new.reset_time && state.clock() > new.now {
            state.set_time_back(state.clock() - new.now);
        }
        let founders: Vec<FirstMember> = new.founders.iter().map(record).collect();
        let (cluster, policy, catches_up, pending) = (self.manifest.cluster.0, new.policy.as_deref(), new.catches_up, new.pending);
        let mut applied = state.restore(&Restoring { at: index, founders: &founders, policy, cluster, catches_up, pending });
        state.erase_again(&new.erasures, |order| {
            let stored = histories.first().map(|orders| orders.order(order)).transpose()?.flatten();
            io::Result::Ok(stored.map(|stored| (stored.order, stored.options.seats().to_vec())))
        })?;
        let position = u16::try_from(applied.events.len()).map_err(io::Error::other)?;
        applied.events.push(Event { position, kind: act });
        let members = new.founders.iter().map(|founder| (founder.node.0, founder.member.on_disk(disk(founder).0))).collect();
        for (founder, orders) in new.founders.iter().zip(histories) {
            orders.append(index, applied.stamp, &applied.events)?;
            orders.sync_through(index)?;
            founder.write(&state, &members)?;
        }
        Ok(Restored { cluster: roster.cluster, index })
    }

    /// Whether the backup's cluster time is ahead of `now` by more than normal clock skew explains.
    pub fn is_ahead_of(&self, now: Stamp) -> bool {
        self.manifest.clock - now > Millis(RESTORE_AHEAD_MS)
    }

    /// The entry of the audit log that says where the new cluster comes from.
    fn act(&self) -> EventKind {
        let Manifest { cluster, index, .. } = self.manifest;
        let action = AuditAction::new("restore", &cluster.to_string(), &format!("index={index}"));
        EventKind::Acted(Box::new(AuditEntry { who: Who::new("restore"), action, result: AuditResult::Done }))
    }

    /// Gives each directory its disk id, the level, and the id of the new cluster.
    fn found(new: &NewCluster) -> Result<Roster, BackupError> {
        let identities = new.founders.iter().map(|founder| founder.data.start(founder.node)).collect::<Result<Vec<_>, _>>()?;
        let roster = roster_of(&new.name, &identities.iter().map(|identity| (identity.node.0, identity.disk.0)).collect());
        for (founder, mut identity) in new.founders.iter().zip(identities) {
            identity.level = Level::NEWEST;
            founder.data.set_roster(&mut identity, roster.clone())?;
            if new.supersedes.is_some() {
                founder.data.set_succession(Succession { supersedes: new.supersedes, superseded_by: None })?;
            }
        }
        Ok(roster)
    }

    /// Copies the backup's history into each order log, and marks it as complete up to `through`. That includes the log indexes that the
    /// restore skips. They have no events, and if they counted as missing, nodes would try to fetch them from each other.
    fn copy_history(
        &mut self,
        file: impl Read,
        histories: &[OrderLog],
        erased: &ErasedOrders,
        through: LogIndex,
    ) -> Result<(), BackupError> {
        let install_all = |block: &PageBlock| histories.iter().try_for_each(|orders| install(orders, block));
        histories.iter().try_for_each(|orders| orders.erase_as_of(erased, self.manifest.index))?;
        histories.iter().try_for_each(|orders| orders.jump_to(self.base))?;
        let has_logs = !self.logs.is_empty();
        if has_logs {
            // Free the state first. The replay rebuilds it, and two states may not fit into memory.
            self.state = Inventory::new();
        }
        let (mut parts, mut base) = (PartReader::open(file)?, SnapshotReader::new());
        loop {
            match parts.part()? {
                (Kind::State, chunk) if has_logs => base.push(&chunk).map_err(|error| parts.damaged(error))?,
                (Kind::Pages, body) => install_all(&codec::decode(&body).map_err(|error| parts.damaged(error))?)?,
                (Kind::End, _) if parts.sum() == self.sum => break,
                (Kind::End, _) => return Err(parts.damaged("it changed while it was read")),
                _ => {}
            }
        }
        if has_logs {
            self.state = self.replay(base.finish().map_err(|error| parts.damaged(error))?, histories)?;
        }
        histories.iter().try_for_each(|orders| orders.jump_to(through))?;
        Ok(install_all(&PageBlock { from: (LogIndex(self.manifest.index.0 + 1), 0), next: None, through, pages: Vec::new() })?)
    }
}

/// Adds the next block of pages to the order log. A gap before the block stays marked as missing.
fn install(orders: &OrderLog, block: &PageBlock) -> io::Result<()> {
    if let Some(rest) = orders.missing().pop().filter(|rest| rest.from < block.from) {
        orders.divide(rest, block.from.0);
    }
    orders.wait_for_sealer();
    orders.install(block)
}

impl Founder {
    /// Writes the snapshot, the members, and a log that is purged up to the snapshot.
    fn write(&self, state: &Inventory, members: &BTreeMap<u64, PeerNode>) -> Result<(), BackupError> {
        let at = state.last_index();
        // The log counts from 0, Holdfast from 1.
        let last = LogIdV1 { term: FIRST_TERM, leader: NO_MEMBER, index: at.0 - 1 };
        let membership = Membership::new(vec![members.keys().copied().collect()], members.clone()).map_err(io::Error::other)?;
        let meta = SnapshotMeta { last_log_id: Some(last.into()), last_membership: StoredMembership::new(Some(last.into()), membership) };
        let mut snapshot = self.data.snapshots()?.writer(at.0, FIRST_TERM, to_disk(&SnapshotMetaV1::from(&meta)))?;
        state.snapshot().checked().try_for_each(|chunk| snapshot.chunk(&chunk.map_err(io::Error::other)?))?;
        snapshot.finish()?;

        if !state.member_records().is_empty() {
            let peers = members.iter().map(|(node, member)| (NodeId(*node), member.peer.clone())).collect();
            self.data.set_members(&KnownMembers {
                at,
                records: (**state.member_records()).clone(),
                peers,
                own: self.member.addresses(),
            })?;
        }

        let log = self.data.log()?;
        log.purge(last.index, to_disk(&last))?;
        // Saving the vote syncs the Raft log, which also makes the purge above durable.
        let (done, saved) = mpsc::sync_channel(1);
        log.save_vote(to_disk(&VoteV1::from(&Vote::new(FIRST_TERM, NO_MEMBER))), Box::new(move |result| drop(done.send(result))));
        Ok(saved.recv().map_err(io::Error::other)??)
    }
}
