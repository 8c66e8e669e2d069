//! Handles membership requests from operators and joining nodes. Any node accepts them and forwards them to the leader.

use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use holdfast_inventory::{
    Addresses, Admission, DiskId, MemberCommand, MemberDone, MemberRecords, MemberRefusal, NodeId, RecordChange, Standing, Who, codec,
};
use holdfast_storage::KnownMembers;
use tokio::time::{Instant, sleep, timeout_at};

use crate::members::bootstrap;
use crate::node::weak_node::WeakNode;
use crate::server::Members;
use crate::wire::{Admitted, CallBody, JoinRequest, MemberAnswer, MemberReply, MemberRequest};
use crate::{CallError, MemberError, RaftNode, RecordList, RecordStatus, limits};

impl RaftNode {
    /// Lists the members and their pending changes. If the leader does not respond, returns the records that this node has applied.
    pub async fn member_records(&self) -> RecordList {
        match self.ask_leader(&MemberRequest::List, limits::RECORDS_CALL_MS).await {
            Ok(MemberReply::Listed(list)) => list,
            _ => self.applied_records(),
        }
    }

    /// Drains or resumes a member, gives or takes its vote, or changes its weight or its addresses. A change that takes the cluster below
    /// three voters is refused unless `no_spare` is set. The audit log records `by` as the operator, unless the leader refuses the change
    /// before it is logged.
    pub async fn set_member(&self, node: NodeId, change: RecordChange, no_spare: bool, by: Option<Who>) -> Result<MemberDone, MemberError> {
        self.change(MemberCommand::Set { node, change }, no_spare, by).await
    }

    /// Removes a member for ever. The member may be down. If it is up, it finishes its orders first. A removal that takes the cluster below
    /// three voters is refused unless `no_spare` is set. `by` is the operator for the audit log, as in [`set_member`](Self::set_member).
    pub async fn remove_member(&self, node: NodeId, no_spare: bool, by: Option<Who>) -> Result<MemberDone, MemberError> {
        self.change(MemberCommand::Remove { node }, no_spare, by).await
    }

    /// Hands the leadership to the voter `to`, or to the voter that can lead best if `to` is `None`. Returns the node that leads
    /// afterwards.
    pub async fn transfer_leader(&self, to: Option<NodeId>) -> Result<NodeId, MemberError> {
        match self.ask_leader(&MemberRequest::Transfer { to }, limits::MEMBER_CALL_MS).await? {
            MemberReply::Leads(leader) => Ok(leader),
            _ => Err(MemberError::Unknown),
        }
    }

    async fn change(&self, command: MemberCommand, no_spare: bool, by: Option<Who>) -> Result<MemberDone, MemberError> {
        let request = match by {
            Some(who) => MemberRequest::ChangeBy { who, command, no_spare },
            None => MemberRequest::Change { command, no_spare },
        };
        match self.ask_leader(&request, limits::MEMBER_CALL_MS).await? {
            MemberReply::Done(done) => Ok(done),
            _ => Err(MemberError::Unknown),
        }
    }

    /// Gives a new node its member record, or records the new addresses of a member that moved. Returns when this node has applied it.
    async fn admit(&self, node: NodeId, disk: DiskId, request: JoinRequest) -> Result<Admitted, MemberError> {
        let command = match request {
            JoinRequest::Join { addresses, weight, vote, replaces } => {
                // A node that repeats its request may have been admitted already.
                let leaving = replaces.filter(|_| self.current_records().get(node).is_none());
                if let Some(old) = leaving
                    && let Some(why) = self.0.service.why_needed(old).await
                {
                    return Err(MemberError::Needed(why));
                }
                MemberCommand::Admit(Admission { node, disk, addresses, weight, vote, replaces })
            }
            JoinRequest::Move(addresses) => {
                let records = self.current_records();
                let record = records.get(node).ok_or(MemberError::NoLeader)?;
                if record.disk != disk {
                    return Err(MemberError::Refused(MemberRefusal::Taken { node, free: records.next_free() }));
                }
                MemberCommand::Set { node, change: RecordChange::Addresses(addresses) }
            }
        };
        let done = self.change(command, false, None).await?;
        let limit = Duration::from_millis(limits::MEMBER_CALL_MS);
        let founders = self.identity().cluster.as_ref().ok_or(MemberError::NoLeader)?;
        if !self.await_applied(done.index, limit).await {
            return Err(MemberError::Unknown);
        }
        let (at, level) = self.read(|state| (state.last_index(), state.level()));
        let known = self.0.roll.now();
        let members = KnownMembers {
            at,
            records: MemberRecords::clone(&self.current_records()),
            peers: (*known.peers).clone(),
            own: Addresses::default(),
        };
        Ok(Admitted { level, roster: bootstrap::to_wire(founders), members })
    }

    /// Sends a request to the leader. Retries while there is no leader, for at most `limit_ms`.
    pub(super) async fn ask_leader(&self, request: &MemberRequest, limit_ms: u64) -> MemberAnswer {
        let until = Instant::now() + Duration::from_millis(limit_ms);
        loop {
            match self.ask_once(request.clone(), until).await {
                Err(MemberError::NoLeader) if Instant::now() < until => sleep(Duration::from_millis(limits::MEMBER_RETRY_MS)).await,
                answer => return answer,
            }
        }
    }

    async fn ask_once(&self, request: MemberRequest, until: Instant) -> MemberAnswer {
        let view = *self.0.leader.borrow();
        let Some(leader) = view.leader else { return Err(MemberError::NoLeader) };
        if view.is_self {
            return timeout_at(until, self.lead(request)).await.unwrap_or(Err(MemberError::Unknown));
        }
        let left = until.saturating_duration_since(Instant::now());
        match self.0.calls.call(leader.0, CallBody::Members(request), left).await {
            Ok(Some(answer)) => codec::decode(&answer).unwrap_or(Err(MemberError::Unknown)),
            Ok(None) | Err(CallError::Unreachable | CallError::Overloaded | CallError::TooLong(_)) => Err(MemberError::NoLeader),
            Err(CallError::Timeout | CallError::Broken) => Err(MemberError::Unknown),
        }
    }

    /// The applied member records. A state that has none yet gets those that the leader is about to log.
    pub(super) fn current_records(&self) -> Arc<MemberRecords> {
        let (records, members) = self.read(|state| (Arc::clone(state.member_records()), state.members().to_vec()));
        if records.is_empty() { Arc::new(MemberRecords::first(&members, &self.first_members())) } else { records }
    }

    /// The member records as this node has applied them.
    pub(super) fn applied_records(&self) -> RecordList {
        let records = self.current_records();
        let status = self.status();
        let one = |record: &holdfast_inventory::MemberRecord| RecordStatus {
            standing: records.standing(record.node).unwrap_or(Standing::Gone),
            votes: records.membership().votes(record.node),
            addresses: record
                .addresses
                .clone()
                .or_else(|| status.members.get(&record.node).map(|member| member.node.addresses()))
                .unwrap_or_default(),
            sells: self.read(|state| state.session_of(record.node).is_some_and(|session| session.open)),
            behind: None,
            silent: None,
            record: record.clone(),
        };
        RecordList { leader: None, records: records.iter().map(one).collect(), pending: Vec::new() }
    }
}

/// Answers the other nodes' requests about the members.
pub(crate) struct NodeMembers(pub(crate) WeakNode);

impl Members for NodeMembers {
    fn lead(&self, request: MemberRequest) -> BoxFuture<'static, MemberAnswer> {
        let node = self.0.upgrade();
        Box::pin(async move { node.ok_or(MemberError::NoLeader)?.lead(request).await })
    }

    fn admit(&self, node: NodeId, disk: DiskId, request: JoinRequest) -> BoxFuture<'static, Result<Admitted, MemberError>> {
        let own = self.0.upgrade();
        Box::pin(async move { own.ok_or(MemberError::NoLeader)?.admit(node, disk, request).await })
    }
}
