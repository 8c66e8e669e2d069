//! Raises the [`Level`] of the cluster: on the leader, once every member runs a build that knows the new one.

use holdfast_inventory::{Level, NodeId, Who, codec};
use holdfast_node_http::port::{RaiseError, Unavailable};
use holdfast_node_process::locks::{locked, read};
use holdfast_raft::RaftNode;
use tokio::time::{Instant, sleep};

use super::links::NoReply;
use super::message::{Message, Reply};
use super::{Runtime, answers, limits};

impl Runtime {
    /// Raises the cluster to level `to`, and returns the level that this node has applied.
    pub(crate) async fn raise_level(&self, to: Level, by: Option<Who>) -> Result<Level, RaiseError> {
        let until = Instant::now() + limits::COMMAND_TIMEOUT;
        let message = by.map_or(Message::RaiseLevel(to), |by| Message::RaiseLevelBy(to, by));
        loop {
            let left = until.saturating_duration_since(Instant::now());
            match self.ask_leader(&message, left).await {
                Ok(Reply::Applied { index, .. }) => {
                    let raft = self.raft()?;
                    let is_applied = raft.await_applied(index, limits::AWAIT_APPLIED).await;
                    return if is_applied { Ok(read(raft.inventory()).level()) } else { Err(Unavailable::Unknown.into()) };
                }
                Ok(Reply::OlderMembers(members)) => return Err(RaiseError::OlderMembers(members)),
                // A leader that cannot decode the message runs a build that is itself too old.
                Ok(Reply::Refused(_)) => return Err(RaiseError::OlderMembers(self.raft()?.leader().borrow().leader.into_iter().collect())),
                Ok(Reply::NotLeader(_)) | Err(NoReply::NotSent) if !left.is_zero() => sleep(limits::LEADER_PAUSE).await,
                Ok(Reply::NotLeader(_)) | Err(NoReply::NotSent) => return Err(Unavailable::NoLeader.into()),
                Ok(_) | Err(NoReply::Unknown) => return Err(Unavailable::Unknown.into()),
            }
        }
    }

    /// Logs the new level, or names the members that could not follow: they are down or run an older build.
    pub(crate) async fn log_level(&self, raft: &RaftNode, to: Level, by: Option<Who>) -> Reply {
        let view = *raft.leader().borrow();
        if !view.is_self {
            return Reply::NotLeader(view.leader);
        }
        // A node that is behind may ask for a level that the cluster has already reached. No member can be too old for that level.
        let is_reached = read(raft.inventory()).level() >= to;
        let behind = if is_reached { Vec::new() } else { self.members_below(raft, to) };
        if !behind.is_empty() {
            return Reply::OlderMembers(behind);
        }
        match raft.propose(codec::encode(&raft.raising(to).by(by)).into()).await {
            Ok((index, stamp, outcome)) => Reply::Applied { index, stamp, outcome: outcome.into() },
            Err(error) => answers::refused(error),
        }
    }

    fn members_below(&self, raft: &RaftNode, level: Level) -> Vec<NodeId> {
        let members = read(raft.inventory()).members().to_vec();
        let (now, reports) = (self.clock.moment(), locked(&self.reports));
        let is_up = |node| node == self.config.node || reports.recent(node, now).is_some();
        members.into_iter().filter(|&node| !is_up(node) || raft.known_level(node).is_none_or(|known| known < level)).collect()
    }
}
