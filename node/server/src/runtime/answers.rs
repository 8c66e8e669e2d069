//! Answers the messages of other nodes, most of them as the leader.
//!
//! The leader logs only what it can decode. An entry that does not decode stops every node that reaches it, because skipping it could make
//! the replicas differ. So the leader decodes another node's batch before it logs the bytes unchanged, which costs a tenth of a microsecond
//! per order. Its own batches it has encoded itself.
//!
//! A batch that the leader refuses stays with its node. The node raises an alarm and proposes the batch again at a low rate, until a newer
//! build leads. Entries of a newer leader can still stop older followers, so the changelog marks every change of a format with
//! `DataChange`.

use std::sync::Weak;

use bytes::Bytes;
use futures_util::FutureExt;
use futures_util::future::BoxFuture;
use holdfast_api::alarms::limits::HEALTH_TIMEOUT;
use holdfast_inventory::reconcile::AdjustmentWait;
use holdfast_inventory::{Command, NodeId, SkuId, codec};
use holdfast_node_http::port::Resource;
use holdfast_node_http::why_shops_need;
use holdfast_node_process::locks::{locked, read};
use holdfast_raft::{ProposeError, RaftNode, Service};
use tokio::time::{Instant, sleep};

use super::message::{self, Message, Reply};
use super::{Runtime, level, limits};

/// Lets the runtime handle the calls of other nodes, as the Raft layer's [`Service`].
///
/// The reference is weak, because the runtime owns consensus. The stores close cleanly only when both are dropped.
pub struct Answers(pub Weak<Runtime>);

impl Service for Answers {
    fn handle(&self, from: NodeId, body: Bytes) -> BoxFuture<'static, Bytes> {
        let Some(runtime) = self.0.upgrade() else { return std::future::ready(message::encode(&Reply::NotLeader(None))).boxed() };
        async move { message::encode(&runtime.answer(from, body).await) }.boxed()
    }

    fn why_needed(&self, member: NodeId) -> BoxFuture<'static, Option<String>> {
        let runtime = self.0.upgrade();
        async move {
            let runtime = runtime?;
            let raft = runtime.consensus()?;
            let facts = runtime.facts(raft, HEALTH_TIMEOUT).await;
            let state = read(raft.inventory());
            let why = why_shops_need(member, state.member_records(), &facts)?;
            let grow = " It is the only node, so join with --vote in place of --replace, and remove it when the shop has moved.";
            Some(if state.members().len() == 1 { why + grow } else { why })
        }
        .boxed()
    }
}

impl Runtime {
    /// Answers a message of node `from`, which may be this node.
    pub(crate) async fn answer(&self, from: NodeId, body: Bytes) -> Reply {
        let Some(raft) = self.consensus() else { return Reply::NotLeader(None) };
        match message::decode::<Message>(&body) {
            Ok(Message::Propose(command)) => {
                raft.peer_awaits_batch(from);
                self.log_unwatched(raft, from, command).await
            }
            Ok(Message::Command(command)) => self.log_watched(raft, command).await,
            Ok(Message::ReadIndex) => {
                raft.peer_awaits_read(from);
                raft.read_index().await.map_or_else(refused, Reply::ReadIndex)
            }
            Ok(Message::Report(report)) if report.report.node == from => self.take_report(raft, report),
            Ok(Message::Report(_)) => Reply::Refused("a node may only report for itself".into()),
            Ok(Message::Counters) => self.own_counters(raft),
            Ok(Message::Health) => Reply::Health(self.condition(raft).await),
            Ok(Message::Facts) => self.sent_facts(raft).await,
            Ok(Message::Digest { index, digest }) => self.opinion(raft, from, index, digest).await,
            Ok(Message::Charges(charges)) => self.add_charges(&charges),
            Ok(Message::Status) => self.statuses(raft),
            Ok(Message::RaiseLevel(to) | Message::RaiseLevelBy(to, _)) => level::answer_raise(raft, to),
            Ok(Message::Space { is_short }) => self.take_space(from, Resource::Disk, is_short),
            Ok(Message::Memory { is_short }) => self.take_space(from, Resource::Memory, is_short),
            Err(error) => Reply::Refused(error.to_string()),
        }
    }

    async fn log_unwatched(&self, raft: &RaftNode, from: NodeId, command: Bytes) -> Reply {
        match self.too_long(&command).or_else(|| refuse_unless_batch(&command)) {
            Some(reply) => reply,
            None => self.log_batch(raft, from, command).await.map_or_else(refused, |()| Reply::Queued),
        }
    }

    async fn log_watched(&self, raft: &RaftNode, command: Bytes) -> Reply {
        if let Some(reply) = self.too_long(&command) {
            return reply;
        }
        let waits = match codec::read_command(&command) {
            Ok(command) => command.adjustment().filter(|adjust| adjust.delta < 0).map(|adjust| (adjust.sku, adjust.delta.unsigned_abs())),
            Err(error) => return Reply::Refused(error.to_string()),
        };
        if let Some((sku, units)) = waits {
            self.collect_for(raft, sku, units).await;
        }
        match raft.propose(command).await {
            Ok((index, stamp, outcome)) => Reply::Applied { index, stamp, outcome: outcome.into() },
            Err(error) => refused(error),
        }
    }

    /// Refuses a command that is longer than the nodes can decode: as an entry it would stop the cluster for good.
    fn too_long(&self, command: &Bytes) -> Option<Reply> {
        let most = self.state().map_or(0, |state| state.params().max_entry_bytes as usize);
        let refuse = || Reply::Refused(format!("the command has {} bytes, and an entry may have at most {most}", command.len()));
        (command.len() > most).then(refuse)
    }

    /// Makes nodes return units from their slices until the pool has `units` or all free units, for a bounded time. An adjustment that
    /// lowers the stock needs this, because it removes units only from the pool, and its refusal reports what the pool has.
    async fn collect_for(&self, raft: &RaftNode, sku: SkuId, units: u64) {
        if !raft.leader().borrow().is_self {
            return;
        }
        let _waiting = Waiting::begin(self, sku, units);
        let until = Instant::now() + limits::ADJUSTMENT_WAIT;
        while Instant::now() < until {
            let view = read(raft.inventory()).view(sku, None);
            let waits = view.is_some_and(|view| view.pool < units.min(view.available()));
            if !waits {
                break;
            }
            sleep(limits::ADJUSTMENT_LOOK).await;
        }
    }
}

/// Refuses another node's proposal unless it decodes as a batch.
fn refuse_unless_batch(command: &[u8]) -> Option<Reply> {
    match codec::read_command(command) {
        Ok(Command::Batch(_)) => None,
        Ok(_) => Some(Reply::Refused("only a batch can be proposed without waiting for its outcome".into())),
        Err(error) => Some(Reply::Refused(error.to_string())),
    }
}

/// A guard that tells the stock policy that an adjustment waits for returned units. Dropping it ends the wait, also if the caller
/// disconnects: otherwise the SKU would get no more grants.
struct Waiting<'a> {
    runtime: &'a Runtime,
    sku: SkuId,
    wait: AdjustmentWait,
}

impl<'a> Waiting<'a> {
    fn begin(runtime: &'a Runtime, sku: SkuId, units: u64) -> Self {
        let wait = locked(&runtime.policy).adjustment_waits(sku, units);
        runtime.policy_wanted.notify_one();
        Self { runtime, sku, wait }
    }
}

impl Drop for Waiting<'_> {
    fn drop(&mut self) {
        locked(&self.runtime.policy).adjustment_done(self.sku, self.wait);
    }
}

// Takes the error by value, because callers pass this function to `map_or_else`.
#[allow(clippy::needless_pass_by_value)]
pub(super) fn refused(error: ProposeError) -> Reply {
    match error {
        ProposeError::NotLeader { leader } => Reply::NotLeader(leader),
        ProposeError::TooLong(_) => Reply::Refused(error.to_string()),
        ProposeError::Unknown | ProposeError::Stopped => Reply::Unknown,
    }
}

#[cfg(test)]
mod tests {
    use holdfast_inventory::{Batch, Request, Seq, SessionId};

    use super::*;

    #[test]
    fn only_a_batch_that_this_build_can_decode_is_logged_for_another_node() {
        let requests = vec![Request::Return { sku: SkuId(1), units: 2 }];
        let batch = codec::encode(&Command::Batch(Batch { session: SessionId(4), seq: Seq(1), requests }));
        assert!(refuse_unless_batch(&batch).is_none());
        // An unknown kind of request, as a newer build might send.
        let mut newer = batch.clone();
        newer[4] = 6;
        let longer = [&batch[..], &[0]].concat();
        for bad in [&newer[..], &longer, &batch[..batch.len() - 1], b"", b"rubbish", &codec::encode(&Command::Tick)] {
            assert!(matches!(refuse_unless_batch(bad), Some(Reply::Refused(_))), "{bad:?}");
        }
    }
}
