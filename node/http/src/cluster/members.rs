//! `/v1/cluster/members` and `/v1/cluster/leader`: requests membership changes, and shows their progress.
//!
//! A call returns when the requested change is in the log. The leader then carries it out, even if the caller has disconnected.

use std::collections::BTreeMap;
use std::sync::Arc;

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::alarms::limits::HEALTH_TIMEOUT;
use holdfast_api::alarms::of_removal;
use holdfast_api::{
    ChangeKind, Leader, MemberChange, MemberChanged, MemberList, MemberSeat, NodeFacts, PatchMember, ProblemType, RemovalQuery, Standing,
    TransferLeader, whole_digits,
};
use holdfast_inventory::membership_reconciler::{Change, Pending};
use holdfast_inventory::{self as core, MAX_MEMBER_WEIGHT, MemberDone, MemberRecords, MemberRefusal, NodeId, RecordChange};
use holdfast_raft::{MemberError, RecordStatus};
use http::StatusCode;

use crate::app::App;
use crate::gate::Caller;
use crate::limits::MEMBERS_HEALTH_WITHIN;
use crate::port::{HealthReply, Port};
use crate::reply::{Reply, json_answer};
use crate::request::params::{PathParam, QueryOf};
use crate::request::{asked, body, json};

/// Lists the members. Works without a leader.
pub(crate) async fn list<P: Port>(caller: Caller<P>) -> Response {
    let (mut records, health) = tokio::join!(caller.port.member_records(), caller.port.health(MEMBERS_HEALTH_WITHIN));
    let is_unready = |node| {
        health.iter().any(|(id, reply)| *id == node && matches!(reply, HealthReply::Received(condition) if condition.unready.is_some()))
    };
    // Show a member that is not ready as not selling, unless it is drained. A drained member reports "not ready" at once, but still
    // finishes orders until its session ends.
    for status in records.records.iter_mut().filter(|status| !status.record.drained) {
        status.sells &= !is_unready(status.record.node);
    }
    // A leader without a majority still answers, and the sessions of dead members stay open until a majority closes them.
    if !caller.port.has_recent_read_index() {
        (records.leader, records.pending) = (None, Vec::new());
        let is_ready = |node| {
            health.iter().any(|(id, reply)| *id == node && matches!(reply, HealthReply::Received(condition) if condition.unready.is_none()))
        };
        for status in &mut records.records {
            status.sells &= is_ready(status.record.node);
        }
    }
    let list = MemberList {
        leader: records.leader.map(|leader| leader.0),
        members: records.records.into_iter().map(record).collect(),
        changes: records.pending.iter().map(change).collect(),
    };
    json_answer(StatusCode::OK, &list)
}

/// Changes the desired state of a member.
pub(crate) async fn patch<P: Port>(caller: Caller<P>, node: PathParam, request: Request) -> Response {
    let changed = async {
        let (_, bytes) = body::receive(request, caller.limits.max_body_bytes).await?;
        let node = member(&node)?;
        let patch: PatchMember = json::parse(&bytes)?;
        done(&caller, caller.port.set_member(node, wanted(&patch)?, patch.no_spare, caller.author()).await).await
    };
    let changed = changed.await;
    caller.respond(changed)
}

/// Removes a member for ever.
pub(crate) async fn remove<P: Port>(caller: Caller<P>, node: PathParam, query: QueryOf<RemovalQuery>) -> Response {
    let removed = async {
        let (node, query) = (member(&node)?, query.get()?);
        spare_shops(&caller, node).await?;
        done(&caller, caller.port.remove_member(node, query.no_spare, caller.author()).await).await
    };
    let removed = removed.await;
    caller.respond(removed)
}

/// Refuses to begin the removal of a member that a shop depends on.
async fn spare_shops<P: Port>(app: &App<P>, node: NodeId) -> Result<(), Reply> {
    let records = Arc::clone(app.port.inventory().member_records());
    let facts = app.port.facts(HEALTH_TIMEOUT).await;
    // The last member is refused for a better reason.
    let has_others = facts.iter().any(|(other, _)| *other != node && stays(&records, *other));
    let why = why_shops_need(node, &records, &facts).filter(|_| has_others);
    why.map_or(Ok(()), |why| Err(Reply::new(ProblemType::MemberState, why)))
}

/// Why a shop depends on `node`, if it does and the node is not leaving already. `facts` are those of the members that answer.
pub fn why_shops_need(node: NodeId, records: &MemberRecords, facts: &[(NodeId, NodeFacts)]) -> Option<String> {
    let facts: BTreeMap<_, _> = facts.iter().filter(|(node, _)| stays(records, *node)).map(|(node, facts)| (node.0, facts)).collect();
    of_removal(node.0, records.get(node).is_some_and(|record| record.drained), &facts)
}

fn stays(records: &MemberRecords, node: NodeId) -> bool {
    !matches!(records.standing(node), Some(core::Standing::Leaving | core::Standing::Gone))
}

/// Hands the leadership over.
pub(crate) async fn transfer<P: Port>(caller: Caller<P>, request: Request) -> Response {
    let transferred = async {
        let (head, content) = request.into_parts();
        let bytes = body::read(content, caller.limits.max_body_bytes).await?;
        let TransferLeader { to } = if asked::is_absent(&bytes) {
            TransferLeader::default()
        } else {
            body::require_json(&head.headers)?;
            json::parse(&bytes)?
        };
        let leader = caller.port.transfer_leader(to.map(NodeId)).await.map_err(|error| refused(&error))?;
        Ok(json_answer(StatusCode::OK, &Leader { leader: leader.0 }))
    };
    let transferred = transferred.await;
    caller.respond(transferred)
}

fn member(node: &PathParam) -> Result<NodeId, Reply> {
    let id = whole_digits(node.text()?).and_then(|digits| digits.parse().ok());
    id.map(NodeId).ok_or_else(|| Reply::malformed_at("path", "A member's id is a whole number, as in cluster.toml."))
}

/// Extracts the single change that `patch` requests. Several are refused: each would need its own log entry, so a request could succeed
/// only in part.
fn wanted(patch: &PatchMember) -> Result<RecordChange, Reply> {
    match (patch.drained, patch.vote, patch.weight) {
        (Some(drained), None, None) => Ok(RecordChange::Drained(drained)),
        (None, Some(vote), None) => Ok(RecordChange::Vote(vote)),
        (None, None, Some(weight)) if (1..=MAX_MEMBER_WEIGHT).contains(&weight) => Ok(RecordChange::Weight(weight)),
        (None, None, Some(_)) => Err(Reply::malformed_at("/weight", format!("/weight must be from 1 to {MAX_MEMBER_WEIGHT}."))),
        _ => Err(Reply::malformed_at("", "The body must have exactly one of drained, vote and weight. Send a request for each change.")),
    }
}

/// Responds once this node has applied the change, so that its list of members already shows it.
async fn done<P: Port>(app: &App<P>, outcome: Result<MemberDone, MemberError>) -> Result<Response, Reply> {
    let MemberDone { node, changed, index } = outcome.map_err(|error| refused(&error))?;
    app.port.await_applied(index).await;
    Ok(json_answer(StatusCode::OK, &MemberChanged { id: node.0, changed, index: index.0 }))
}

fn refused(error: &MemberError) -> Reply {
    let kind = match error {
        MemberError::Refused(MemberRefusal::Unknown { .. }) => ProblemType::UnknownMember,
        MemberError::Refused(MemberRefusal::OutOfBounds) => ProblemType::Malformed,
        MemberError::Refused(MemberRefusal::VoteChange { .. }) | MemberError::Busy(_) => ProblemType::VotesChanging,
        MemberError::Refused(_)
        | MemberError::NotVoter { .. }
        | MemberError::LastSeller { .. }
        | MemberError::LastHolder { .. }
        | MemberError::Needed(_) => ProblemType::MemberState,
        MemberError::Blocked(_) => ProblemType::QuorumAtRisk,
        MemberError::NoSpare { .. } => ProblemType::NoSpareVoter,
        MemberError::OlderMembers(_) | MemberError::SilentMembers(_) => ProblemType::OlderMember,
        MemberError::NoNextLeader { .. } => ProblemType::NoNextLeader,
        MemberError::NoLeader => ProblemType::NoLeader,
        MemberError::Unknown => ProblemType::OutcomeUnknown,
    };
    Reply::new(kind, sentence(&error.to_string()))
}

/// Capitalizes `text`, and adds a full stop.
fn sentence(text: &str) -> String {
    let mut letters = text.chars();
    let first: String = letters.next().into_iter().flat_map(char::to_uppercase).collect();
    [first.as_str(), letters.as_str(), "."].concat()
}

fn record(status: RecordStatus) -> MemberSeat {
    let RecordStatus { record, standing, votes, addresses, sells, behind, silent } = status;
    let [api, admin, peer] = [addresses.api, addresses.admin, addresses.peer].map(String::from);
    MemberSeat {
        id: record.node.0,
        standing: self::standing(standing),
        votes,
        shall_vote: record.vote,
        drained: record.drained,
        sells,
        weight: record.weight,
        replaces: record.replaces.map(|node| node.0),
        api,
        admin,
        peer,
        // `u64::MAX` means that the member has no log yet.
        behind: behind.filter(|behind| *behind < u64::MAX),
        silent_ms: silent.map(|silent| silent.0),
    }
}

/// Converts a member's standing to its API type.
pub(crate) fn standing(standing: core::Standing) -> Standing {
    match standing {
        core::Standing::Joining => Standing::Joining,
        core::Standing::Member => Standing::Member,
        core::Standing::Leaving => Standing::Leaving,
        core::Standing::Gone => Standing::Gone,
    }
}

/// Converts a pending membership change to its API type.
pub(crate) fn change(pending: &Pending) -> MemberChange {
    let change = match pending.change {
        Change::Join => ChangeKind::Join,
        Change::Promote => ChangeKind::Promote,
        Change::Demote => ChangeKind::Demote,
        Change::Drain => ChangeKind::Drain,
        Change::Leave => ChangeKind::Remove,
    };
    MemberChange { member: pending.node.0, change, detail: sentence(&pending.to_string()), blocked: pending.wait.is_blocked() }
}

#[cfg(test)]
mod tests {
    use holdfast_inventory::Millis;
    use holdfast_inventory::membership_reconciler::Wait;

    use super::*;

    #[test]
    fn every_refusal_has_a_type_and_a_sentence() {
        let node = NodeId(2);
        let pending = |wait| Pending { node, change: Change::Leave, wait };
        for (error, kind) in [
            (MemberError::Refused(MemberRefusal::Unknown { node }), ProblemType::UnknownMember),
            (MemberError::Refused(MemberRefusal::LastVoter { node }), ProblemType::MemberState),
            (MemberError::Refused(MemberRefusal::VoteChange { node }), ProblemType::VotesChanging),
            (MemberError::Busy(pending(Wait::Behind { entries: 3_100 })), ProblemType::VotesChanging),
            (MemberError::Blocked(pending(Wait::Majority { node, silent: Some(Millis(40_000)) })), ProblemType::QuorumAtRisk),
            (MemberError::NoSpare { node }, ProblemType::NoSpareVoter),
            (MemberError::OlderMembers(vec![node]), ProblemType::OlderMember),
            (MemberError::NotVoter { node }, ProblemType::MemberState),
            (MemberError::LastSeller { node }, ProblemType::MemberState),
            (MemberError::LastHolder { node }, ProblemType::MemberState),
            (MemberError::NoNextLeader { node: None }, ProblemType::NoNextLeader),
            (MemberError::NoLeader, ProblemType::NoLeader),
            (MemberError::Unknown, ProblemType::OutcomeUnknown),
        ] {
            let reply = refused(&error);
            assert_eq!(reply.kind, kind, "{error:?}");
            let detail = &reply.problem.detail;
            assert!(detail.starts_with(char::is_uppercase) && detail.ends_with('.'), "{detail}");
        }
    }

    #[test]
    fn a_wait_is_a_sentence_with_its_way_out() {
        let joining = Pending { node: NodeId(4), change: Change::Join, wait: Wait::Silent { silent: None } };
        assert_eq!(change(&joining).detail, "Node 4 is joining, and has not answered yet: is it started? If it is lost, remove node 4.");
    }
}
