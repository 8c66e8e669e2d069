//! The endpoints of the rush.

use std::sync::Arc;

use axum::extract::State;
use axum::http::StatusCode;
use axum::routing::{get, post};
use axum::{Json, Router};
use serde_json::{Value, json};

use super::Rush;
use super::nodes::spare_leader;
use super::progress::Phase;

type Shared = State<Arc<Rush>>;

pub(in crate::dev::showcase) fn router(rush: Arc<Rush>) -> Router {
    Router::new()
        .route("/demo/hall", get(async |State(rush): Shared| Json(rush.hall.plan.clone())))
        .route("/demo/rush", get(progress).post(async |State(rush): Shared| rush.start()))
        .route("/demo/nodes", get(nodes))
        .route("/demo/kill", post(kill))
        .route("/demo/revive", post(revive))
        .with_state(rush)
}

async fn progress(State(rush): Shared) -> Json<Value> {
    Json(rush.progress().to_json())
}

async fn nodes(State(rush): Shared) -> Json<Value> {
    let roles = rush.nodes.roles().await;
    Json(json!({ "roles": roles, "can_kill": spare_leader(&roles).is_ok() }))
}

async fn kill(State(rush): Shared) -> Result<(), (StatusCode, &'static str)> {
    rush.nodes.kill_leader().await.map_err(|why| (StatusCode::CONFLICT, why))?;
    let mut progress = rush.progress();
    if matches!(progress.phase, Phase::Selling) {
        progress.kills += 1;
    }
    Ok(())
}

async fn revive(State(rush): Shared) {
    for node in &rush.nodes.all {
        node.revive().await;
    }
}
