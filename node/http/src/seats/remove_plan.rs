//! `DELETE /v1/plans/{id}`: removes a plan that no live SKU has.

use axum::response::{IntoResponse, Response};
use holdfast_api::RemovePlanQuery;
use holdfast_inventory::OperatorCommand;
use http::StatusCode;
use http::header::CACHE_CONTROL;

use crate::gate::Caller;
use crate::port::Port;
use crate::reply::{NO_STORE, Reply};
use crate::request::params::{PathParam, QueryOf};
use crate::skus::seating::known_plan;

/// Removes a plan.
pub(crate) async fn remove<P: Port>(caller: Caller<P>, id: PathParam, query: QueryOf<RemovePlanQuery>) -> Response {
    let outcome = async { run(&caller, id.text()?, &query.get()?).await }.await;
    caller.respond(outcome)
}

async fn run<P: Port>(caller: &Caller<P>, id: &str, query: &RemovePlanQuery) -> Result<Response, Reply> {
    let plan = known_plan(caller, id, "path").await?.id();
    caller.upkeep(OperatorCommand::RemovePlan { plan, forget_names: query.forget_names }).await?;
    Ok((StatusCode::NO_CONTENT, [(CACHE_CONTROL, NO_STORE)]).into_response())
}
