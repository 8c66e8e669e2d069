//! Asks every member about itself, for `status` and the console.
//!
//! A member answers with the result of the same function that serves its `/readyz`. So every reason that makes it unready reaches the
//! operator, whichever node is asked, and a new reason needs no code here.

use std::time::Duration;

use futures_util::future::join_all;
use holdfast_api::alarms::limits::HEALTH_TIMEOUT;
use holdfast_inventory::NodeId;
use holdfast_node_http::port::{Condition, HealthReply};
use holdfast_node_process::locks::{locked, read};
use holdfast_raft::{BadLink, LinkFault, RaftNode};
use holdfast_storage::{set_aside_in, why_set_aside};
use tokio::time::timeout;

use super::Runtime;
use super::message::{Message, Reply};
use super::superseded::meeting_alarm;
use crate::disk_space::{inode_alarm, snapshot_alarm};

impl Runtime {
    /// What each member says about itself, ordered by id. Waits at most `within` for each.
    pub(crate) async fn health(&self, raft: &RaftNode, within: Duration) -> Vec<(NodeId, HealthReply)> {
        let mut members = read(raft.inventory()).members().to_vec();
        members.push(self.config.node);
        members.sort_unstable();
        members.dedup();
        let ask = async |node| (node, timeout(within, self.health_of(raft, node)).await.unwrap_or(HealthReply::Missing));
        join_all(members.into_iter().map(ask)).await
    }

    async fn health_of(&self, raft: &RaftNode, node: NodeId) -> HealthReply {
        if node == self.config.node {
            return HealthReply::Received(self.condition(raft).await);
        }
        match self.ask_node(raft, node, &Message::Health, HEALTH_TIMEOUT).await {
            Ok(Reply::Health(condition)) => HealthReply::Received(condition),
            Ok(_) | Err(_) => HealthReply::Missing,
        }
    }

    /// The answer to [`Message::Health`].
    pub(super) async fn condition(&self, raft: &RaftNode) -> Condition {
        let alarms = self.own_alarms(raft).await;
        let unready = self.readiness.get().map_or_else(|| Some("the node is starting".to_owned()), |readiness| readiness().err());
        Condition { unready, missing: raft.orders().missing(), alarms }
    }

    /// The alarms that only this node can detect, as texts for operators.
    async fn own_alarms(&self, raft: &RaftNode) -> Vec<String> {
        let mut alarms = self.other_alarms(raft).await;
        alarms.extend(self.metrics.failure_alarms().into_iter().chain(self.replaced_keys(true)));
        alarms.extend(locked(&self.memory).alarm());
        alarms.extend(meeting_alarm(raft).into_iter().chain(self.link_alarms(raft)));
        alarms.extend(Self::comparisons(raft).into_iter().filter_map(|compared| self.alarm_of(compared)));
        let set_aside = self.set_aside().await;
        if let Some(first) = set_aside.first() {
            let more = if set_aside.len() > 1 { format!(" and {} more", set_aside.len() - 1) } else { String::new() };
            let (data, name) = (self.config.data.clone(), first.clone());
            let why = holdfast_raft::blocking(move || why_set_aside(&data, &name)).await.ok().flatten();
            let why = why.map_or_default(|why| format!(" ({why})"));
            let (missing, accepted) = (raft.orders().missing(), read(raft.inventory()).accepted_gaps().clone());
            let advice = if missing.is_empty() {
                "No history is missing, so you can delete that from the data directory"
            } else if missing.iter().all(|range| accepted.since(range.entries()).is_some()) {
                "That may have the only copy of the accepted gap: move it out of the data directory, and keep it"
            } else {
                "Keep that: it may have the only copy of the missing history, and the node keeps trying to read it"
            };
            alarms.push(format!("this node found damage and set {first}{more} aside{why}: check the disk. {advice}"));
        }
        alarms
    }

    /// The alarms that have no metric of their own.
    pub(super) async fn other_alarms(&self, raft: &RaftNode) -> Vec<String> {
        let mut alarms = raft.alarms();
        alarms.extend(raft.files_alarm().into_iter().chain(self.clock.alarm()));
        // Simulated disks are not in the file system.
        if !cfg!(feature = "simulation") {
            let data = self.config.data.clone();
            alarms.extend(
                holdfast_raft::blocking(move || [inode_alarm(&data), snapshot_alarm(&data)])
                    .await
                    .unwrap_or_default()
                    .into_iter()
                    .flatten(),
            );
        }
        alarms
    }

    /// The alarms about bad links. A learner ignores links that are only slow, because it may be far away on purpose.
    pub(super) fn link_alarms(&self, raft: &RaftNode) -> Vec<String> {
        let votes = || read(raft.inventory()).voters().contains(&self.config.node);
        let is_alarm = |link: &BadLink| !matches!(link.fault, LinkFault::Slow(_) | LinkFault::Thin(_)) || votes();
        raft.bad_links().into_iter().filter(is_alarm).map(|link| link.to_string()).collect()
    }

    /// The names of the damaged files that were set aside in the data directory.
    pub(super) async fn set_aside(&self) -> Vec<String> {
        let data = self.config.data.clone();
        holdfast_raft::blocking(move || set_aside_in(&data)).await.unwrap_or_default()
    }
}
