//! `POST /v1/plans`: adds a seating plan. Its id is a hash of its content, so a retry needs no idempotency key and writes nothing.

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::{LabelKind, NewPlan, PlanLabel, PlanRow, PlanSummary, ProblemType};
use holdfast_inventory::{Label, OperatorCommand, Plan, PlanError, PlanFault, Row, codec};
use http::StatusCode;

use crate::gate::Caller;
use crate::limits::MAX_PLAN_ENTRIES;
use crate::port::Port;
use crate::reply::problem::of_unavailable;
use crate::reply::{Reply, json_answer};
use crate::request::text::normalized;
use crate::request::{body, json};

/// Adds a plan.
pub(crate) async fn add<P: Port>(caller: Caller<P>, request: Request) -> Response {
    let outcome = run(&caller, request).await;
    caller.respond(outcome.map(|summary| json_answer(StatusCode::OK, &summary)))
}

async fn run<P: Port>(caller: &Caller<P>, request: Request) -> Result<PlanSummary, Reply> {
    let (_, bytes) = body::receive(request, caller.limits.max_plan_bytes()).await?;
    // Parse on a blocking thread: it takes milliseconds, which would delay other requests.
    let plan = holdfast_raft::blocking_for_request(move || parse(&bytes)).await.map_err(|_| Reply::internal())??;
    let is_known = || caller.port.inventory().plan(plan.id()).is_some();
    if is_known() {
        // Catch up, because the plan may just have been removed through another node.
        caller.port.linearize().await.map_err(of_unavailable)?;
    }
    if !is_known() {
        let add = plan.addition();
        check_fits_entry(caller, &add)?;
        caller.upkeep(add).await?;
    }
    let mut summary = PlanSummary::default();
    (summary.id, summary.seats) = (plan.id().to_string(), plan.seat_count());
    summary.rows = u32::try_from(plan.rows().len()).unwrap_or(u32::MAX);
    Ok(summary)
}

/// Parses and checks a body. Has no side effects.
pub(crate) fn parse(body: &[u8]) -> Result<Plan, Reply> {
    let NewPlan { rows, labels, .. } = json::parse_long(body, MAX_PLAN_ENTRIES)?;
    let row = |PlanRow { name, seats, at, .. }| {
        let seats = seats.iter().map(|seat: &String| normalized(seat).into()).collect();
        Row { name: normalized(&name).into(), seats, at }
    };
    let label = |(place, label)| {
        let detail = "A stage or a section takes `at`, and a label of a row or its seats takes `row`. Only a stage may lack `text`.";
        read_label(label).ok_or_else(|| Reply::malformed_at(format!("/labels/{place}"), detail))
    };
    let labels = labels.into_iter().enumerate().map(label).collect::<Result<_, _>>()?;
    Plan::labelled(rows.into_iter().map(row).collect(), labels).map_err(|error| wrong(&error))
}

fn read_label(PlanLabel { kind, text, at, row, .. }: PlanLabel) -> Option<Label> {
    let [text, row] = [text, row].map(|name| name.map(|name| normalized(&name).into()));
    Some(match (kind, at, row) {
        (LabelKind::Stage, Some(at), None) => Label::Stage { text, at },
        (LabelKind::Section, Some(at), None) => Label::Section { text: text?, at },
        (LabelKind::Row, None, Some(row)) => Label::Row { text: text?, row },
        (LabelKind::Seats, None, Some(row)) => Label::Seats { text: text?, row },
        _ => return None,
    })
}

fn wrong(error: &PlanError) -> Reply {
    let pointer = match (error.row, error.seat, &error.fault) {
        (None, ..) => error.label.map_or_else(|| "/rows".to_owned(), |label| format!("/labels/{label}")),
        (Some(row), Some(seat), _) => format!("/rows/{row}/seats/{seat}"),
        (Some(row), None, PlanFault::Name(_)) => format!("/rows/{row}/name"),
        (Some(row), None, PlanFault::Positions) => format!("/rows/{row}/at"),
        (Some(row), None, PlanFault::RowLength) => format!("/rows/{row}/seats"),
        (Some(row), None, _) => format!("/rows/{row}"),
    };
    Reply::malformed_at(pointer, format!("The plan is not valid: {error}."))
}

/// Checks that the plan fits into one log entry. The cluster's `max_entry_bytes` may be smaller than the largest valid plan.
fn check_fits_entry<P: Port>(caller: &Caller<P>, add: &OperatorCommand) -> Result<(), Reply> {
    caller.require_bootstrapped()?;
    let most = caller.port.inventory().params().max_entry_bytes;
    let bytes = codec::encode(&caller.audited(add.clone())).len();
    if bytes <= most as usize {
        return Ok(());
    }
    let detail = format!("The plan takes {bytes} bytes in the log, and an entry of this cluster may have {most}. Split the plan.");
    Err(Reply::new(ProblemType::TooLarge, detail).with(|problem| problem.limit = Some(most.into())))
}
