//! `POST /v1/cluster/gaps`: accepts the loss of those ranges of history that no member has.
//!
//! Every member must answer, because a member that is down may still have the history. The answers need not be simultaneous: history can be
//! fetched only from members, so a range that each of them reports as missing is lost for good.

use axum::response::Response;
use holdfast_api::alarms::limits::HEALTH_TIMEOUT;
use holdfast_api::{GapList, ProblemType};
use holdfast_inventory::{Command, Gap, MAX_GAPS, NodeId, OperatorCommand, Who};
use holdfast_storage::Missing;
use http::StatusCode;

use crate::app::gap_to_api;
use crate::gate::Caller;
use crate::port::{HealthReply, Port};
use crate::reply::problem::of_unavailable;
use crate::reply::{Reply, json_answer};

/// Accepts the gaps that no member can fill, and returns all accepted gaps.
pub(crate) async fn accept<P: Port>(caller: Caller<P>) -> Response {
    let accepted = run(&caller).await;
    caller.respond(accepted.map(|list| json_answer(StatusCode::OK, &list)))
}

async fn run<P: Port>(caller: &Caller<P>) -> Result<GapList, Reply> {
    // Catch up first: an outdated member list could omit a member that has the missing history.
    caller.port.linearize().await.map_err(of_unavailable)?;
    let mut lost = lost_by_all(&caller.port.health(HEALTH_TIMEOUT).await).map_err(may_have_it)?;
    lost.truncate(MAX_GAPS);
    let before = caller.port.inventory().accepted_gaps().clone();
    if lost.iter().any(|gap| before.since(*gap).is_none()) {
        // Keep the gaps accepted earlier. A member that has just joined reports no gaps yet, so they may be missing from `lost`.
        let gaps = Gap::merged(lost.into_iter().chain(before.iter().map(|(gap, _)| gap)));
        // Set an author in every access mode, so that the audit log always records the loss of history.
        let who = caller.author().unwrap_or_else(Who::anyone);
        let command = Command::By { who, command: Box::new(OperatorCommand::AcceptGaps(gaps)) };
        caller.port.operate(command).await.map_err(of_unavailable)?;
    }
    let accepted = caller.port.inventory().accepted_gaps().clone();
    Ok(GapList::new(accepted.iter().map(|(gap, _)| gap_to_api(gap, &accepted)).collect()))
}

fn may_have_it(node: NodeId) -> Reply {
    let detail = format!(
        "Node {node} is down, and may still have the missing history. Start it. If it is lost for good, \
         remove or replace it. Then repeat the request."
    );
    Reply::new(ProblemType::OlderMember, detail)
}

/// The ranges of history that every member lacks. Fails with the id of a member that has not reported its gaps.
pub(crate) fn lost_by_all(replies: &[(NodeId, HealthReply)]) -> Result<Vec<Gap>, NodeId> {
    let mut lost: Option<Vec<Gap>> = None;
    for (node, reply) in replies {
        let HealthReply::Received(condition) = reply else { return Err(*node) };
        let own = condition.missing.iter().map(Missing::entries);
        lost = Some(match lost {
            None => Gap::merged(own),
            Some(lost) => Gap::merged(own.flat_map(|own| lost.iter().filter_map(move |lost| lost.common(own)))),
        });
    }
    Ok(lost.unwrap_or_default())
}
