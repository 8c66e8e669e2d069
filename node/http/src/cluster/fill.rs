//! `POST /v1/cluster/history/fill`: takes pages of history from a backup. The node keeps only those that it lacks, so the call can change
//! no history that is there. The other members fetch the pages from this one.

use std::io::{self, ErrorKind};

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::{FillHistory, HistoryFilled, ProblemType};
use holdfast_inventory::{Who, codec};
use holdfast_storage::{ClusterId, PageBlock};
use http::StatusCode;

use crate::app::gap_to_api;
use crate::gate::Caller;
use crate::limits::MAX_FILL_BODY_BYTES;
use crate::port::Port;
use crate::reply::{Reply, json_answer};
use crate::request::{body, json};

pub(crate) async fn fill<P: Port>(caller: Caller<P>, request: Request) -> Response {
    let filled = run(&caller, request).await;
    caller.respond(filled.map(|filled| json_answer(StatusCode::OK, &filled)))
}

async fn run<P: Port>(caller: &Caller<P>, request: Request) -> Result<HistoryFilled, Reply> {
    let (_, bytes) = body::receive(request, MAX_FILL_BODY_BYTES.min(caller.limits.max_batch_body_bytes)).await?;
    // `json::parse` refuses a text as long as a block, so it only explains a bad body.
    let asked = serde_json::from_slice(&bytes).ok().filter(|_| bytes.trim_ascii_start().starts_with(b"{"));
    let (asked, orders): (FillHistory, _) = (asked.map_or_else(|| json::parse(&bytes), Ok)?, caller.port.orders().clone());
    if asked.cluster_id.parse::<ClusterId>() != Ok(ClusterId(caller.port.cluster_id())) {
        return Err(Reply::malformed_at("/cluster_id", "The backup is of another cluster."));
    }
    let store = move || -> io::Result<_> {
        let block = asked.block_bytes().and_then(|bytes| codec::decode::<PageBlock>(&bytes).ok()).ok_or(ErrorKind::InvalidData)?;
        Ok(orders.fill(&block)?.then_some(block.from.0))
    };
    if let Some(from) = holdfast_raft::blocking_for_request(store).await.flatten().map_err(|error| refusal(&error))? {
        let by = caller.author();
        tracing::info!(from = from.0, by = by.as_ref().map(Who::as_str), "history was filled from a backup");
    }
    let (accepted, mut filled) = (caller.port.inventory().accepted_gaps().clone(), HistoryFilled::default());
    filled.lacks = caller.port.orders().missing().iter().map(|range| gap_to_api(range.entries(), &accepted)).collect();
    Ok(filled)
}

fn refusal(error: &io::Error) -> Reply {
    match error.kind() {
        ErrorKind::InvalidData | ErrorKind::InvalidInput => Reply::malformed_at("/block", "This is not a sound block of a backup."),
        ErrorKind::StorageFull => Reply::new(ProblemType::Capacity, "This node's disk is nearly full. Make room, and repeat the request."),
        _ => Reply::new(ProblemType::Internal, "This node cannot write its history. Its log says why."),
    }
}
