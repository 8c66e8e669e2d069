//! Sends messages to the leader, which may be this node.

use std::time::Duration;

use bytes::Bytes;
use holdfast_inventory::{Command, CommandOutcome, LogIndex, NodeId, Stamp, codec};
use holdfast_node_http::port::Unavailable;
use holdfast_raft::{CallError, RaftNode};
use tokio::time::{Instant, sleep, timeout};

use super::message::{self, Message, Reply};
use super::{Runtime, limits};

/// Why a message to the leader got no answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NoReply {
    /// There is no leader, or the message was not sent. It had no effect.
    NotSent,
    /// The message was sent, and its effect is unknown.
    Unknown,
}

impl Runtime {
    pub(crate) fn raft(&self) -> Result<&RaftNode, Unavailable> {
        self.consensus().ok_or(Unavailable::NoLeader)
    }

    /// Sends a message to the leader once.
    pub(crate) async fn ask_leader(&self, message: &Message, limit: Duration) -> Result<Reply, NoReply> {
        let raft = self.consensus().ok_or(NoReply::NotSent)?;
        let view = *raft.leader().borrow();
        let leader = view.leader.ok_or(NoReply::NotSent)?;
        if leader == self.config.node {
            let reply = timeout(limit, self.answer(leader, message::encode(message))).await;
            return reply.map_err(|_| NoReply::Unknown);
        }
        self.ask_node(raft, leader, message, limit).await
    }

    /// Like `ask_leader`, for a message that is safe to repeat. Stops waiting when the leader changes, because the old one may never
    /// respond.
    pub(super) async fn ask_current_leader(&self, message: &Message, limit: Duration) -> Result<Reply, NoReply> {
        let mut leader = self.consensus().ok_or(NoReply::NotSent)?.leader();
        leader.mark_unchanged();
        tokio::select! {
            biased;
            reply = self.ask_leader(message, limit) => reply,
            _ = leader.changed() => Err(NoReply::Unknown),
        }
    }

    pub(super) async fn ask_node(&self, raft: &RaftNode, node: NodeId, message: &Message, limit: Duration) -> Result<Reply, NoReply> {
        let body = raft.call(node, message::encode(message), limit).await.map_err(|error| match error {
            CallError::Unreachable | CallError::Overloaded | CallError::TooLong(_) => NoReply::NotSent,
            CallError::Timeout | CallError::Broken => NoReply::Unknown,
        })?;
        message::decode(&body).map_err(|_| NoReply::Unknown)
    }

    /// Sends a command to the leader and waits until this node has applied it. Repeats the message for a bounded time, and only if it
    /// certainly had no effect.
    pub(crate) async fn command(&self, command: &Command<'_>) -> Result<(LogIndex, Stamp, CommandOutcome), Unavailable> {
        let bytes: Bytes = codec::encode(command).into();
        let until = Instant::now() + limits::COMMAND_TIMEOUT;
        loop {
            let left = until.saturating_duration_since(Instant::now());
            // A leader of 0.8.0 would take the command at any level.
            let may_serve = self.raft()?.may_serve();
            let reply = if may_serve { self.ask_leader(&Message::Command(bytes.clone()), left).await } else { Err(NoReply::NotSent) };
            match reply {
                Ok(Reply::Applied { index, stamp, outcome }) => {
                    let here = self.raft()?.await_applied(index, limits::AWAIT_APPLIED).await;
                    return if here { Ok((index, stamp, outcome.into())) } else { Err(Unavailable::Unknown) };
                }
                Ok(Reply::NotLeader(_)) | Err(NoReply::NotSent) if !left.is_zero() => sleep(limits::LEADER_PAUSE).await,
                Ok(Reply::NotLeader(_)) | Err(NoReply::NotSent) => return Err(Unavailable::NoLeader),
                Ok(Reply::Refused(_)) => return Err(Unavailable::Overloaded),
                Ok(_) | Err(NoReply::Unknown) => return Err(Unavailable::Unknown),
            }
        }
    }

    /// A log index that covers everything acknowledged before the call. Retries for a bounded time, which can span an election.
    pub(crate) async fn read_index(&self) -> Result<LogIndex, Unavailable> {
        let until = Instant::now() + limits::READ_TIMEOUT;
        loop {
            if let Ok(Reply::ReadIndex(index)) = self.ask_current_leader(&Message::ReadIndex, limits::READ_TRY_TIMEOUT).await {
                return Ok(index);
            }
            if Instant::now() >= until {
                return Err(Unavailable::NoLeader);
            }
            sleep(limits::LEADER_PAUSE).await;
        }
    }
}
