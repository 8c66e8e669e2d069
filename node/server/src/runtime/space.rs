//! Stops new orders before the disks or the memory of a majority are full.
//!
//! Replicas grow alike, so their disks fill together, and a full disk stops its node. A node also stores the orders that others accept, so
//! it gains nothing by refusing its own. Therefore one node that is short of space only raises an alarm. New orders stop on all nodes when
//! the voters that have space are no longer a majority. All other requests are still served, so that holds can be paid.
//!
//! Each node tells the leader whether it is short of space, and copies what the leader knows. So the next leader begins with the same
//! knowledge. None of this is in the Raft log, so it needs no cluster level, and orders resume by themselves when there is space again.
//!
//! Memory works the same way.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use holdfast_inventory::{Millis, MonotonicTime, NodeId};
use holdfast_node_http::port::Resource;
use holdfast_node_process::locks::locked;
use serde::{Deserialize, Serialize};
use tokio::time::sleep;

use super::message::{Message, Reply};
use super::{Runtime, limits};
use crate::disk_space::Headroom;

/// What this node knows about its own disk, and about the disks and memory of all members.
#[derive(Debug, Default)]
pub(super) struct Space {
    is_short: bool,
    reserve_bytes: u64,
    disks: Rooms,
    memories: Rooms,
    stopped_for: Option<Resource>,
    /// The same at the check before, for the refusals that are still on their way when orders resume.
    was_stopped_for: Option<Resource>,
    stopped_at: Option<MonotonicTime>,
}

/// What the leader knows about one resource of the members. Nodes exchange this type, so its layout is frozen: never add a field.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Rooms {
    /// Members whose last report said that they are short of it.
    short: BTreeSet<NodeId>,
    /// Members that do not report, each with the number of checks since its last report.
    silent: BTreeMap<NodeId, u32>,
}

impl Space {
    fn of(&mut self, resource: Resource) -> &mut Rooms {
        match resource {
            Resource::Disk => &mut self.disks,
            Resource::Memory => &mut self.memories,
        }
    }

    /// Why new orders must stop. A voter has room only if it has both resources.
    fn shortage(&self, voters: &[NodeId]) -> Option<Resource> {
        if self.disks.stop_orders(voters) {
            return Some(Resource::Disk);
        }
        let mut both = self.disks.clone();
        both.short.extend(&self.memories.short);
        both.stop_orders(voters).then_some(Resource::Memory)
    }
}

impl Rooms {
    fn note(&mut self, node: NodeId, is_short: bool) {
        self.short.remove(&node);
        self.short.extend(is_short.then_some(node));
    }

    /// Counts one more silent check for each member that does not report. Forgets nodes that are down or no longer members.
    fn look(&mut self, members: &[NodeId], reports: impl Fn(NodeId) -> bool) {
        let silent = members.iter().filter(|node| !reports(**node));
        self.silent = silent.map(|node| (*node, self.silent.get(node).map_or(1, |looks| looks.saturating_add(1)))).collect();
        self.short = self.short.iter().copied().filter(|node| members.contains(node) && !self.is_down(*node)).collect();
    }

    fn is_down(&self, node: NodeId) -> bool {
        self.silent.get(&node).is_some_and(|looks| *looks >= limits::SPACE_SILENT_LOOKS)
    }

    /// Whether new orders must stop: a voter is short of space, and the running voters with room are no majority.
    fn stop_orders(&self, voters: &[NodeId]) -> bool {
        let with_room = voters.iter().filter(|node| !self.short.contains(node) && !self.is_down(**node)).count();
        voters.iter().any(|node| self.short.contains(node)) && with_room * 2 <= voters.len()
    }
}

impl Runtime {
    /// Measures this node's disk. A task of its own, because a disk may hang.
    pub(crate) async fn run_own_space(self: Arc<Self>) {
        loop {
            let data = self.config.data.clone();
            let remembered = self.state().map(|state| state.gauges()).map_or(0, |records| records.keys + records.keyless_orders);
            if let Ok(Some(room)) = holdfast_raft::blocking(move || Headroom::of(&data, remembered)).await {
                self.measured(room);
            }
            sleep(limits::SPACE_LOOK).await;
        }
    }

    fn measured(&self, room: Headroom) {
        let Headroom { free_bytes, reserve_bytes } = room;
        let mut space = locked(&self.space);
        let is_short = room.is_short(space.is_short);
        match (space.is_short, is_short) {
            (false, true) => {
                tracing::warn!(free_bytes, reserve_bytes, "alarm: the disk of this node is nearly full: make room or enlarge it");
            }
            (true, false) => tracing::info!(free_bytes, "the disk of this node has room again"),
            _ => {}
        }
        (space.is_short, space.reserve_bytes) = (is_short, reserve_bytes);
        // A node that is short already has no sale left to protect, and sealing may be what frees its disk.
        if let Some(raft) = self.consensus() {
            raft.orders().keep_free(if is_short { 0 } else { reserve_bytes });
        }
    }

    /// Tells the leader what this node is short of, copies what the leader knows of all members, and stops or resumes new orders.
    pub(crate) async fn run_space(self: Arc<Self>) {
        loop {
            sleep(limits::SPACE_LOOK).await;
            let disk = Message::Space { is_short: locked(&self.space).is_short };
            let memory = Message::Memory { is_short: self.config.reserve_memory && locked(&self.memory).is_short };
            let replies = tokio::join!(self.ask_leader(&disk, limits::REPORT_TIMEOUT), self.ask_leader(&memory, limits::REPORT_TIMEOUT));
            let Some((members, voters)) = self.state().map(|state| (state.members().to_vec(), state.voters().to_vec())) else { continue };
            for (resource, reply) in [(Resource::Disk, replies.0), (Resource::Memory, replies.1)] {
                match reply {
                    _ if self.leads.load(Ordering::Acquire) => {
                        let now = self.clock.moment();
                        locked(&self.space).of(resource).look(&members, |node| locked(&self.reports).recent(node, now).is_some());
                    }
                    Ok(Reply::Space(rooms)) => *locked(&self.space).of(resource) = rooms,
                    _ => {}
                }
            }
            self.decide_on_orders(&voters);
        }
    }

    fn decide_on_orders(&self, voters: &[NodeId]) {
        let (before, shortage) = {
            let space = &mut *locked(&self.space);
            (space.was_stopped_for, space.stopped_for) = (space.stopped_for, space.shortage(voters));
            if space.was_stopped_for.is_none() {
                space.stopped_at = Some(self.clock.moment());
            }
            (space.was_stopped_for, space.stopped_for)
        };
        if shortage == before {
            return;
        }
        self.with_desk(|desk, _, _| desk.set_out_of_space(shortage.is_some()));
        match shortage {
            Some(Resource::Disk) => tracing::warn!("alarm: new orders are refused for lack of disk space"),
            Some(Resource::Memory) => tracing::warn!("alarm: new orders are refused for lack of memory"),
            None => tracing::info!("there is room: new orders are accepted again"),
        }
    }

    /// The resource for whose lack new orders are refused.
    pub(super) fn shortage(&self) -> Option<Resource> {
        let space = locked(&self.space);
        space.stopped_for.or(space.was_stopped_for)
    }

    /// How long new orders have been refused, while they are.
    pub(super) fn shortage_age(&self) -> Millis {
        locked(&self.space).stopped_at.map_or(Millis(0), |at| self.clock.moment().since(at))
    }

    /// Answers [`Message::Space`] and [`Message::Memory`].
    pub(super) fn take_space(&self, from: NodeId, resource: Resource, is_short: bool) -> Reply {
        if !self.leads.load(Ordering::Acquire) {
            return Reply::NotLeader(None);
        }
        let mut space = locked(&self.space);
        space.of(resource).note(from, is_short);
        Reply::Space(space.of(resource).clone())
    }

    /// The disk space status for operators. It includes this node's own disk even without a leader.
    pub(super) fn space_view(&self) -> holdfast_api::Space {
        let space = locked(&self.space);
        let mut disks = space.disks.clone();
        disks.note(self.config.node, space.is_short);
        let short = disks.short.iter().map(|node| node.0).collect();
        holdfast_api::Space { short, orders_stopped: space.stopped_for == Some(Resource::Disk), reserve_bytes: space.reserve_bytes }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const THREE: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];

    fn short(nodes: &[u64]) -> Rooms {
        Rooms { short: nodes.iter().copied().map(NodeId).collect(), ..Rooms::default() }
    }

    #[test]
    fn orders_stop_when_the_voters_with_room_are_no_majority() {
        assert!(!short(&[1]).stop_orders(&THREE) && short(&[1, 3]).stop_orders(&THREE));
        assert!(!short(&[1, 4, 5]).stop_orders(&THREE), "learners do not count");
        assert!(short(&[1]).stop_orders(&THREE[..1]) && short(&[1]).stop_orders(&THREE[..2]));
        assert!(!short(&[]).stop_orders(&[]));
    }

    #[test]
    fn a_voter_needs_both_disk_and_memory() {
        let with =
            |disks: &[u64], memories: &[u64]| Space { disks: short(disks), memories: short(memories), ..Space::default() }.shortage(&THREE);
        assert_eq!([with(&[], &[1]), with(&[1], &[1]), with(&[], &[1, 4])], [None; 3]);
        assert_eq!([with(&[], &[1, 2]), with(&[1], &[2])], [Some(Resource::Memory); 2]);
        assert_eq!(with(&[1, 2], &[3]), Some(Resource::Disk));
    }

    #[test]
    fn a_voter_that_stays_down_has_no_room_to_offer() {
        let mut disks = short(&[1]);
        for _ in 0..limits::SPACE_SILENT_LOOKS {
            assert!(!disks.stop_orders(&THREE), "a restart or an election stops no sale");
            disks.look(&THREE, |node| node != NodeId(3));
        }
        assert!(disks.stop_orders(&THREE));
        disks.look(&THREE, |_| true);
        assert!(!disks.stop_orders(&THREE));
        disks.look(&THREE[1..], |_| true);
        assert!(disks.short.is_empty(), "a removed member raises no alarm");
    }
}
