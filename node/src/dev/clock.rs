//! `holdfast dev --test-clock`: an endpoint at the base port that advances cluster time.
//!
//! This process serves it, and reaches its nodes through sockets that only they have inherited. So no other cluster has such an endpoint.

use std::io;
use std::sync::Arc;

use axum::extract::State;
use axum::http::StatusCode;
use axum::routing::post;
use axum::{Json, Router};
use holdfast_api::Time;
use holdfast_client::Client;
use holdfast_node_cli::failure::Failure;
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, UnixStream};
use tokio::sync::Mutex;
use tokio::time::timeout;

use super::own_pages;
use crate::limits::{DEV_ADVANCE_TIMEOUT, DEV_MAX_ADVANCE_DAYS};

/// The endpoint.
pub(super) const PATH: &str = "/clock/advance";

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Advance {
    ms: Option<u64>,
    to: Option<Time>,
}

struct TestClock {
    nodes: Vec<UnixStream>,
    client: Client,
    /// Cluster time at the start.
    began: Time,
}

/// Serves the endpoint for as long as it is polled.
pub(super) async fn serve(listener: TcpListener, nodes: Vec<UnixStream>, client: Client) -> Result<(), Failure> {
    let began = Time(client.time().await?.now_ms);
    let clock = Arc::new(Mutex::new(TestClock { nodes, client, began }));
    Ok(axum::serve(listener, own_pages::only(Router::new().route(PATH, post(advance)).with_state(clock))).await?)
}

async fn advance(State(clock): State<Arc<Mutex<TestClock>>>, Json(asked): Json<Advance>) -> Result<Json<Value>, (StatusCode, String)> {
    // Calls take turns, so that their times add up.
    let mut clock = clock.lock().await;
    let now = Time(clock.client.time().await.map_err(|error| (StatusCode::SERVICE_UNAVAILABLE, error.to_string()))?.now_ms);
    let target = match (asked.ms, asked.to) {
        (Some(ms), None) => Time(now.0.saturating_add(ms)),
        (None, Some(to)) => to,
        _ => return Err((StatusCode::BAD_REQUEST, "Send either ms or to.".to_owned())),
    };
    let limit = Time(clock.began.0 + DEV_MAX_ADVANCE_DAYS * 86_400_000);
    if !(clock.began.min(now)..=limit).contains(&target) {
        return Err((StatusCode::BAD_REQUEST, format!("The clock shows {now}. It moves only forward, and at most to {limit}.")));
    }
    // The clock runs on, so a time may have just passed.
    let target = target.max(now);
    if timeout(DEV_ADVANCE_TIMEOUT, advance_nodes(&mut clock.nodes, target)).await != Ok(true) {
        return Err((StatusCode::SERVICE_UNAVAILABLE, format!("The nodes have not reached {target}. Check that a majority is running.")));
    }
    Ok(Json(json!({ "now": target, "now_ms": target.0 })))
}

/// Waits for every node that has not ended. Returns whether there is one.
async fn advance_nodes(nodes: &mut [UnixStream], target: Time) -> bool {
    for node in &mut *nodes {
        drop(node.write_u64(target.0).await);
    }
    let mut has_advanced = false;
    for node in nodes {
        has_advanced |= reached(node, target).await.is_ok();
    }
    has_advanced
}

/// Skips the responses to calls that were given up.
async fn reached(node: &mut UnixStream, target: Time) -> io::Result<()> {
    while node.read_u64().await? != target.0 {}
    Ok(())
}
