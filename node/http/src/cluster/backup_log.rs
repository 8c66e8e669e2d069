//! The endpoints through which a continuous backup reports its log position, downloads the later entries, and confirms what it has stored.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::Request;
use axum::response::Response;
use holdfast_api::{BackupLogQuery, BackupReader, BackupReceipt, BackupRecorded, BackupSource, HistoryGap, ProblemType};
use holdfast_inventory::{Command, Gap, LogIndex, OperatorCommand, Who};
use holdfast_storage::ClusterId;
use http::{HeaderMap, StatusCode};

use super::backup::send;
use crate::gate::Caller;
use crate::port::{Port, Unavailable};
use crate::reply::problem::of_unavailable;
use crate::reply::{Reply, json_answer};
use crate::request::params::QueryOf;
use crate::request::{body, json};

const BUSY: &str = "This node is giving as many log files as it may. Ask another node, or repeat later.";
const PURGED: &str = "This node no longer has these entries. Ask another node, or take a new base.";
const FUTURE: &str = "The cluster has not reached this index.";

/// Retains the Raft log entries that a continuous backup has not downloaded yet.
pub(crate) async fn reader<P: Port>(caller: Caller<P>, request: Request) -> Response {
    let outcome = hold(&caller, request).await;
    caller.respond(outcome.map(|source| json_answer(StatusCode::OK, &source)))
}

async fn hold<P: Port>(caller: &Caller<P>, request: Request) -> Result<BackupSource, Reply> {
    let (_, bytes) = body::receive(request, caller.limits.max_body_bytes).await?;
    let (reader, port): (BackupReader, _) = (json::parse(&bytes)?, &caller.port);
    caller.require_bootstrapped()?;
    let (level, applied) = {
        let state = port.inventory();
        (state.level(), state.last_index())
    };
    let after = reader.after.map_or(applied, LogIndex);
    let log = port.log_source();
    log.hold(reader.id, after, Duration::from_millis(reader.keep_for_ms));
    let mut source = BackupSource::new(ClusterId(port.cluster_id()).to_string(), level.0, applied.0, log.has_after(after));
    source.disk = port.share_disk(reader.growth_bytes);
    source.digest = log.digest_at(after).map(|digest| format!("{digest:032x}"));
    source.is_idle = port.has_recent_read_index() && log.is_idle_after(after);
    Ok(source)
}

/// Streams an incremental backup.
pub(crate) async fn log<P: Port>(caller: Caller<P>, query: QueryOf<BackupLogQuery>, head: HeaderMap) -> Response {
    let outcome = begin(&caller, query, &head).await;
    caller.respond(outcome)
}

async fn begin<P: Port>(caller: &Caller<P>, query: QueryOf<BackupLogQuery>, head: &HeaderMap) -> Result<Response, Reply> {
    let (after, port) = (LogIndex(query.get()?.after.unwrap_or(0)), &caller.port);
    if port.stopping().is_cancelled() {
        return Err(of_unavailable(Unavailable::Draining));
    }
    let turn = Arc::clone(&caller.backup_logs).try_acquire_owned().map_err(|_| Reply::new(ProblemType::Overloaded, BUSY))?;
    // Catch up first. Otherwise a partitioned node would send an outdated file, which would be recorded as a fresh backup.
    port.linearize().await.map_err(of_unavailable)?;
    caller.require_bootstrapped()?;
    let chunks = port.log_source().file(ClusterId(port.cluster_id()), port.node(), &port.inventory(), after);
    if after > chunks.head().through {
        return Err(Reply::malformed_at("query/after", FUTURE));
    } else if !port.log_source().has_after(after) {
        return Err(Reply::new(ProblemType::Stale, PURGED));
    }
    let by = caller.author();
    tracing::info!(after = after.0, through = chunks.head().through.0, by = by.as_ref().map(Who::as_str), "giving a log file");
    Ok(send(caller, head, chunks, turn, async {}))
}

/// Records in the cluster that the client has stored and checked a backup.
pub(crate) async fn receipt<P: Port>(caller: Caller<P>, request: Request) -> Response {
    let outcome = record(&caller, request).await;
    caller.respond(outcome.map(|recorded| json_answer(StatusCode::OK, &BackupRecorded::new(recorded))))
}

async fn record<P: Port>(caller: &Caller<P>, request: Request) -> Result<bool, Reply> {
    let (_, bytes) = body::receive(request, caller.limits.max_body_bytes).await?;
    let (receipt, port): (BackupReceipt, _) = (json::parse(&bytes)?, &caller.port);
    if receipt.cluster_id.parse::<ClusterId>() != Ok(ClusterId(port.cluster_id())) {
        return Err(Reply::malformed_at("/cluster_id", "The backup is of another cluster."));
    }
    port.linearize().await.map_err(of_unavailable)?;
    let index = LogIndex(receipt.index);
    {
        let state = port.inventory();
        let is_accepted =
            |gap: &HistoryGap| state.accepted_gaps().since(Gap { from: LogIndex(gap.from), through: LogIndex(gap.through) }).is_some();
        if index > state.last_index() {
            return Err(Reply::malformed_at("/index", FUTURE));
        } else if !receipt.gaps.iter().all(is_accepted) {
            return Ok(false);
        }
    }
    // Only commands with an author appear in the audit log. Omit the author for incremental backups: two a minute would flood that log.
    let author = caller.author().filter(|_| !receipt.of_log);
    port.operate(Command::Operate(Box::new(OperatorCommand::NoteBackup { index })).by(author)).await.map_err(of_unavailable)?;
    Ok(true)
}
