//! The level during a rolling upgrade from 0.8.0, whose nodes raise it only on request. A leader of this build raises it by itself, in
//! `holdfast_raft`.

use std::sync::Arc;

use holdfast_inventory::{Level, NodeId};
use holdfast_node_process::locks::{locked, read};
use holdfast_raft::RaftNode;
use tokio::time::sleep;

use super::message::{Message, Reply, WireOutcome};
use super::{Runtime, limits};

impl Runtime {
    /// Asks the leader for the lowest level at which this node serves, until the cluster has it.
    pub(super) async fn run_level(self: Arc<Self>) {
        while self.consensus().is_some_and(|raft| !raft.may_serve()) {
            // A leader of 0.8.0 founds a cluster by itself.
            if self.state().is_some_and(|state| state.is_bootstrapped()) {
                let reply = self.ask_current_leader(&Message::RaiseLevel(Level::PREVIOUS), limits::COMMAND_TIMEOUT).await;
                *locked(&self.level_awaits) = if let Ok(Reply::OlderMembers(members)) = reply { members } else { Vec::new() };
            }
            sleep(limits::LEVEL_ASKED_EVERY).await;
        }
    }

    /// Why this node does not serve a state of an older release yet.
    pub(super) fn why_too_old(&self) -> String {
        let awaited: Vec<String> = locked(&self.level_awaits).iter().map(|NodeId(node)| format!("node {node}")).collect();
        let cause = if awaited.is_empty() {
            "the leader is about to raise it, and waits some seconds for a member that is down".to_owned()
        } else {
            format!("the leader runs 0.8.0, and needs {} to raise it: start that node, or upgrade the leader", awaited.join(" and "))
        };
        format!("the cluster's data has the level of an older release: {cause}")
    }
}

/// Answers [`Message::RaiseLevel`], which raises nothing here. The sender asks again until the level has risen.
pub(super) fn answer_raise(raft: &RaftNode, to: Level) -> Reply {
    let state = read(raft.inventory());
    if state.level() < to {
        return Reply::NotLeader(None);
    }
    Reply::Applied { index: state.last_index(), stamp: state.clock(), outcome: WireOutcome::Done }
}
