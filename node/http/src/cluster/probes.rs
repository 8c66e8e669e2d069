//! `/livez`, `/readyz` and `/v1/time`. The node answers them by itself.

use axum::response::Response;
use holdfast_api::{Health, ServerTime};
use holdfast_inventory::{MemberRecords, NodeId};
use http::StatusCode;
use serde::Deserialize;
use utoipa::IntoParams;

use crate::gate::Caller;
use crate::port::Port;
use crate::reply::json_answer;
use crate::request::params::QueryOf;

/// Answers 200 while the process runs.
pub(crate) async fn livez<P: Port>(caller: Caller<P>) -> Response {
    json_answer(StatusCode::OK, &health(&caller))
}

/// Query of `GET /readyz`.
#[derive(Debug, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct ReadyQuery {
    /// Also answer 503 while the node is meant to be a voter but is not one yet. Use it to decide whether another node may stop.
    #[serde(default)]
    #[param(required = false)]
    voting: bool,
}

/// Answers 200 if the node can accept orders now, otherwise 503 with the reason.
pub(crate) async fn readyz<P: Port>(caller: Caller<P>, query: QueryOf<ReadyQuery>) -> Response {
    let query = match query.get() {
        Ok(query) => query,
        Err(reply) => return caller.respond(Err(reply)),
    };
    let mut health = health(&caller);
    if health.ready && query.voting && awaits_vote(caller.port.inventory().member_records(), caller.port.node()) {
        health = Health { ready: false, reason: Some("the node sells, but does not vote yet".into()) };
    }
    json_answer(if health.ready { StatusCode::OK } else { StatusCode::SERVICE_UNAVAILABLE }, &health)
}

/// Whether the node should be a voter but is not yet. During joint consensus it must be in both sets of voters, because each needs its own
/// majority.
fn awaits_vote(records: &MemberRecords, node: NodeId) -> bool {
    records.wants_vote(node) && !records.membership().voters.iter().all(|voters| voters.contains(&node))
}

/// Cluster time as this node estimates it.
pub(crate) async fn time<P: Port>(caller: Caller<P>) -> Response {
    let time = caller.port.time();
    json_answer(StatusCode::OK, &ServerTime { now_ms: time.now.0, error_bound_ms: time.error.0 })
}

fn health<P: Port>(caller: &Caller<P>) -> Health {
    match caller.readiness() {
        Ok(()) => Health { ready: true, reason: None },
        Err(reason) => Health { ready: false, reason: Some(reason) },
    }
}

#[cfg(test)]
mod tests {
    use holdfast_inventory::{Addresses, Admission, DiskId, FirstMember, MemberCommand};

    use super::*;

    #[test]
    fn a_replacement_awaits_its_vote_and_a_learner_does_not() {
        let old = [1, 2, 3].map(NodeId);
        let founders =
            MemberRecords::first(&old, &old.map(|node| FirstMember { node, disk: DiskId(node.0.into()), weight: 1, votes: true }));
        let admitted = |replaces| {
            let addresses = Addresses { peer: "a:1".into(), api: "a:2".into(), admin: "a:3".into() };
            let admission = Admission { node: NodeId(4), disk: DiskId(4), addresses, weight: 1, vote: false, replaces };
            founders.after(&MemberCommand::Admit(admission)).unwrap()
        };
        assert!(!awaits_vote(&admitted(None), NodeId(4)), "a learner");
        let records = admitted(Some(NodeId(2)));
        assert!(awaits_vote(&records, NodeId(4)) && !awaits_vote(&records, NodeId(1)));
    }
}
