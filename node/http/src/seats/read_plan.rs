//! `GET /v1/plans/{id}`: reads a seating plan. It never changes, so caches may keep it for ever.

use axum::response::Response;
use bytes::Bytes;
use holdfast_api::{LabelKind, PlanLabel, PlanRow};
use holdfast_inventory::{Label, Plan, Row};
use http::header::CACHE_CONTROL;
use http::{HeaderMap, HeaderValue, StatusCode};

use crate::app::App;
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::{Reply, json_bytes};
use crate::request::params::PathParam;
use crate::skus::seating::known_plan;

const FOR_EVER: HeaderValue = HeaderValue::from_static("public, max-age=31536000, immutable");

/// Reads a plan.
pub(crate) async fn read<P: Port>(caller: Caller<P>, id: PathParam, headers: HeaderMap) -> Response {
    let outcome = run(&caller, &id, &headers).await;
    caller.respond(outcome)
}

async fn run<P: Port>(app: &App<P>, id: &PathParam, headers: &HeaderMap) -> Result<Response, Reply> {
    let plan = known_plan(app, id.text()?, "path").await?;
    let body = app.plan_bodies.of(plan.id(), move || write(&plan)).await?;
    let mut response = body.response(headers, |body| json_bytes(StatusCode::OK, body));
    response.headers_mut().insert(CACHE_CONTROL, FOR_EVER);
    Ok(response)
}

fn write(plan: &Plan) -> Bytes {
    let row = |row: &Row| {
        let mut shown = PlanRow::new(&*row.name, row.seats.iter().map(ToString::to_string).collect());
        shown.at.clone_from(&row.at);
        shown
    };
    let mut shown = holdfast_api::Plan::default();
    (shown.id, shown.rows) = (plan.id().to_string(), plan.rows().iter().map(row).collect());
    shown.labels = plan.labels().iter().map(label).collect();
    // Serializing the API's structs into memory does not fail.
    serde_json::to_vec(&shown).unwrap_or_default().into()
}

fn label(label: &Label) -> PlanLabel {
    let (kind, text, at, row) = match label {
        Label::Stage { text, at } => (LabelKind::Stage, text.as_ref(), Some(*at), None),
        Label::Section { text, at } => (LabelKind::Section, Some(text), Some(*at), None),
        Label::Row { text, row } => (LabelKind::Row, Some(text), None, Some(row)),
        Label::Seats { text, row } => (LabelKind::Seats, Some(text), None, Some(row)),
    };
    let mut shown = PlanLabel::default();
    (shown.kind, shown.text, shown.at, shown.row) = (kind, text.map(ToString::to_string), at, row.map(ToString::to_string));
    shown
}
