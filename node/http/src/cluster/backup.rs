//! `POST /v1/backup` and `POST /v1/backup/base`: stream a backup file while the node sells.
//!
//! A chunk is made only when the connection can send it, so a slow client does not make the node buffer history. A node sends one backup at
//! a time, because each holds a copy of the state.
//!
//! The cluster records each complete backup, so that `doctor` can tell at any node that backups are missing. A backup counts as complete
//! even if it has gaps that an operator has accepted. Only the caller knows whether the file was stored, so a backup from `/base` is
//! recorded when the caller confirms storing it. A backup from `/backup` is recorded after its last byte.

use std::io;
use std::sync::Arc;

use axum::body::Body;
use axum::response::{IntoResponse, Response};
use futures_util::{FutureExt, Stream, TryStreamExt, stream};
use holdfast_api::{BackupQuery, ProblemType, headers};
use holdfast_inventory::{Command, LogIndex, OperatorCommand};
use holdfast_raft::backup::BackupChunks;
use holdfast_storage::ClusterId;
use http::HeaderMap;
use http::header::{AUTHORIZATION, CACHE_CONTROL, CONTENT_TYPE};
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::timeout;

use super::CREATE_BACKUP;
use crate::gate::Caller;
use crate::limits::BACKUP_NOTED_WITHIN;
use crate::port::{Port, Unavailable};
use crate::reply::problem::of_unavailable;
use crate::reply::{NO_STORE, Reply};
use crate::request::params::QueryOf;

const BUSY: &str = "This node is giving a backup already. Ask another node, or repeat later.";
const HAS_GAPS: &str = "This node lacks a part of the history of orders. Ask another node, or repeat when it has fetched that part. If no node \
                        has it, run `holdfast history fill BACKUP` or `holdfast history accept`, or allow a backup that may lack orders.";

/// Streams a full backup. After the last byte, records in the cluster that a backup was taken.
pub(crate) async fn create<P: Port>(caller: Caller<P>, query: QueryOf<BackupQuery>, head: HeaderMap) -> Response {
    let begun = begin(&caller, query).await;
    caller.respond(begun.map(|(chunks, turn, whole)| send(&caller, &head, chunks, turn, note(caller.clone(), whole))))
}

/// Streams a full backup. The cluster records it as taken only when the client later reports that it has stored the file.
pub(crate) async fn base<P: Port>(caller: Caller<P>, query: QueryOf<BackupQuery>, head: HeaderMap) -> Response {
    let begun = begin(&caller, query).await;
    caller.respond(begun.map(|(chunks, turn, _)| send(&caller, &head, chunks, turn, async {})))
}

/// Streams a backup file. Aborts if the node stops, or if the caller's key expires or is revoked.
pub(super) fn send<P: Port>(
    caller: &Caller<P>,
    head: &HeaderMap,
    chunks: impl Iterator<Item = io::Result<Vec<u8>>> + Send + 'static,
    turn: OwnedSemaphorePermit,
    sent: impl Future<Output = ()> + Send + 'static,
) -> Response {
    let refused = caller.clone().until_refused(&CREATE_BACKUP, head.get(AUTHORIZATION).cloned());
    let stopping = caller.port.stopping();
    let broken_off = async move {
        stopping.run_until_cancelled(refused).await.map_or("the node is stopping", |()| "the caller's key is no longer accepted")
    };
    ([(CONTENT_TYPE, headers::BACKUP), (CACHE_CONTROL, NO_STORE)], Body::from_stream(bytes(chunks, turn, broken_off, sent))).into_response()
}

/// Records in the cluster that a backup was taken at the log index `whole`. Does nothing if `whole` is `None` (an incomplete backup). A
/// failure is only logged.
async fn note<P: Port>(caller: Caller<P>, whole: Option<LogIndex>) {
    let Some(index) = whole else { return };
    let command = Command::Operate(Box::new(OperatorCommand::NoteBackup { index })).by(caller.author());
    if !matches!(timeout(BACKUP_NOTED_WITHIN, caller.port.operate(command)).await, Ok(Ok(_))) {
        tracing::warn!(index = index.0, "a backup was sent, but the cluster may not have recorded it");
    }
}

/// Starts a backup. Returns its chunks, the permit that limits concurrent backups, and the log index at which it was taken. The index is
/// `None` if the backup may lack orders.
async fn begin<P: Port>(
    caller: &Caller<P>,
    query: QueryOf<BackupQuery>,
) -> Result<(BackupChunks, OwnedSemaphorePermit, Option<LogIndex>), Reply> {
    let (query, port) = (query.get()?, &caller.port);
    if port.stopping().is_cancelled() {
        return Err(of_unavailable(Unavailable::Draining));
    }
    let turn = Arc::clone(&caller.backups).try_acquire_owned().map_err(|_| Reply::new(ProblemType::Overloaded, BUSY))?;
    port.linearize().await.map_err(of_unavailable)?;
    caller.require_bootstrapped()?;
    let cluster = ClusterId(port.cluster().await.cluster_id);
    let state = port.inventory().clone();
    let index = state.last_index();
    // Wait for the order log, which gets each entry a moment after the state.
    if !port.await_applied(index).await {
        return Err(of_unavailable(Unavailable::Stale));
    }
    let accepted = state.accepted_gaps().clone();
    let chunks = BackupChunks::new(cluster, port.node(), state, port.orders().clone());
    let is_whole = chunks.manifest().gaps.iter().all(|gap| accepted.since(gap.entries()).is_some());
    if !is_whole && !query.may_lack_orders {
        return Err(Reply::new(ProblemType::Stale, HAS_GAPS));
    }
    let by = caller.author();
    tracing::info!(index = index.0, by = by.as_ref().map(holdfast_inventory::Who::as_str), "giving a backup");
    Ok((chunks, turn, is_whole.then_some(index)))
}

/// Turns the chunks into a response body, and runs `sent` after the last one. If `broken_off` completes first, the body ends with an error,
/// which breaks the connection. After a normal end, `curl` would accept the truncated file as complete.
fn bytes(
    chunks: impl Iterator<Item = io::Result<Vec<u8>>> + Send + 'static,
    turn: OwnedSemaphorePermit,
    broken_off: impl Future<Output = &'static str> + Send + 'static,
    sent: impl Future<Output = ()> + Send + 'static,
) -> impl Stream<Item = io::Result<Vec<u8>>> {
    let bytes =
        stream::try_unfold((chunks, turn, broken_off.boxed(), sent.boxed()), |(mut chunks, turn, mut broken_off, sent)| async move {
            let (chunk, chunks) = tokio::select! {
                biased;
                why = &mut broken_off => return Err(io::Error::other(why)),
                made = holdfast_raft::blocking(move || (chunks.next(), chunks)) => made?,
            };
            let Some(chunk) = chunk.transpose()? else {
                drop(turn);
                sent.await;
                return Ok(None);
            };
            Ok(Some((chunk, (chunks, turn, broken_off, sent))))
        });
    bytes.inspect_err(|error| tracing::warn!(%error, "a backup was broken off"))
}
