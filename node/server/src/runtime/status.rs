//! The status of the cluster, for operators.

use std::sync::Arc;

use holdfast_inventory::{Addresses, MemberRecord, MemberRecords, NodeId, Standing};
use holdfast_node_http::port::{ClusterView, MemberView};
use holdfast_node_process::locks::{locked, read};
use holdfast_raft::{MemberStatus, RaftNode, StampSource};

use super::clock::keeper::offset_ms;
use super::message::{Message, Reply, ReportedStatus};
use super::{Runtime, limits};
use crate::disk_space::{directory_bytes, free_bytes};
use crate::free_memory;
use crate::memory_room::MemoryRoom;

pub(super) fn cluster_id(raft: &RaftNode) -> u128 {
    raft.identity().cluster.as_ref().map_or(0, |roster| roster.cluster.0)
}

impl Runtime {
    /// The cluster as this node sees it. Fields that only the leader knows are `None` if the leader does not answer. This node always
    /// reports itself as alive.
    pub(crate) async fn cluster(&self, raft: &RaftNode) -> ClusterView {
        let statuses = match self.ask_leader(&Message::Status, limits::STATUS_TIMEOUT).await {
            Ok(Reply::Status(statuses)) => Some(statuses),
            _ => None,
        };
        let status = raft.status();
        let data = self.config.data.clone();
        let measure = move || (directory_bytes(&data), free_bytes(&data), free_memory::bytes());
        let (used_bytes, free_bytes, memory_free_bytes) = holdfast_raft::blocking(measure).await.unwrap_or_default();
        let memory_percent = locked(&self.memory).room.map(MemoryRoom::percent);
        let links = raft.links();
        let records = Arc::clone(read(raft.inventory()).member_records());
        let members = status.members.iter().map(|(&node, member)| self.member_view(raft, &records, node, member, statuses.as_deref()));
        let joining = records.iter().filter(|record| records.standing(record.node) == Some(Standing::Joining));
        let joining = joining.filter(|record| !status.members.contains_key(&record.node)).map(joining_view);
        let mut members: Vec<MemberView> = members.chain(joining).collect();
        members.sort_unstable_by_key(|member| member.node);
        ClusterView {
            cluster_id: cluster_id(raft),
            // An isolated leader still answers its own request. Only a recent read index shows that a majority follows it.
            leader: status.leader.filter(|_| statuses.is_some() && self.has_recent_read_index()),
            term: status.term,
            committed: status.committed,
            applied: status.applied,
            members,
            used_bytes,
            free_bytes,
            set_aside: self.set_aside().await.len(),
            missing_files: raft.missing_files(),
            alarms: self.other_alarms(raft).await.len(),
            comparisons: Self::comparisons(raft),
            space: self.space_view(),
            cleanliness: raft.cleanliness(),
            memory_free_bytes,
            memory_percent,
            sync: links.sync,
            round_trips: links.round_trips.into_iter().collect(),
        }
    }

    fn member_view(
        &self,
        raft: &RaftNode,
        records: &MemberRecords,
        node: NodeId,
        member: &MemberStatus,
        statuses: Option<&[ReportedStatus]>,
    ) -> MemberView {
        let is_self = node == self.config.node;
        let session = read(raft.inventory()).session_of(node).filter(|session| session.open).map(|session| session.id);
        let known = statuses.and_then(|statuses| statuses.iter().find(|known| known.node == node));
        let record = records.get(node);
        // A member that has moved has its current addresses in its member record.
        let moved = record.and_then(|record| record.addresses.as_ref());
        let address = |of_member: fn(&Addresses) -> &str, founded: &str| moved.map_or(founded, of_member).to_owned();
        MemberView {
            node,
            is_voter: member.voter,
            api: address(|moved| &moved.api, &member.node.api),
            admin: address(|moved| &moved.admin, &member.node.admin),
            peer: address(|moved| &moved.peer, &member.node.peer),
            disk: (member.node.disk != 0).then_some(member.node.disk),
            is_alive: if is_self { Some(true) } else { known.map(|known| known.is_alive) },
            lag: known.and_then(|known| known.lag),
            lag_ms: member.lag_ms,
            session,
            clock_offset_ms: known.and_then(|known| known.clock_offset_ms),
            version: if is_self { Some(env!("CARGO_PKG_VERSION").into()) } else { known.and_then(|known| known.version.clone()) },
            standing: records.standing(node).unwrap_or(Standing::Member),
            is_drained: record.is_some_and(|record| record.drained),
        }
    }

    /// The status of all members. Only the leader has it.
    pub(crate) fn statuses(&self, raft: &RaftNode) -> Reply {
        let view = *raft.leader().borrow();
        if !view.is_self {
            return Reply::NotLeader(view.leader);
        }
        let now = self.clock.moment();
        let committed = raft.status().committed;
        let cluster = self.clock.stamp();
        let members = read(raft.inventory()).members().to_vec();
        let reports = locked(&self.reports);
        let status_of = |node: NodeId| {
            let report = reports.recent(node, now);
            ReportedStatus {
                node,
                is_alive: report.is_some() || node == self.config.node,
                lag: report.map(|report| committed.0.saturating_sub(report.applied.0)),
                clock_offset_ms: report.and_then(|report| Some(offset_ms(report.wall_at(now)?, cluster?))),
                version: report.map(|report| report.version.clone()),
            }
        };
        Reply::Status(members.into_iter().map(status_of).collect())
    }
}

/// The status of a joining member that has a member record but is not in Raft's membership yet.
fn joining_view(record: &MemberRecord) -> MemberView {
    let [api, admin, peer] = record.addresses.clone().map_or_default(|to| [to.api, to.admin, to.peer].map(String::from));
    MemberView {
        node: record.node,
        is_voter: false,
        api,
        admin,
        peer,
        disk: Some(record.disk.0),
        is_alive: None,
        lag: None,
        lag_ms: None,
        session: None,
        clock_offset_ms: None,
        version: None,
        standing: Standing::Joining,
        is_drained: record.drained,
    }
}
