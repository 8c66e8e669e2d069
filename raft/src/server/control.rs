//! Responds to heartbeats, votes, leader transfers and pings, one request at a time.

use std::time::Duration;

use futures_util::StreamExt;
use openraft::raft::{AppendEntriesRequest, AppendEntriesResponse, TransferLeaderError, TransferLeaderRequest};
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::Running;
use crate::mirror::LogIdV1;
use crate::types::TypeConfig;
use crate::wire::{self, Appended, Connection, ControlRequest, ControlResponse, WireError};
use crate::{elections, limits};

/// Serves until the peer closes the connection or the node stops.
pub(crate) async fn serve(mut connection: Connection, peer: u64, running: &Running, stopping: &CancellationToken) -> Result<(), WireError> {
    loop {
        let request = match stopping.run_until_cancelled(connection.next()).await {
            Some(Some(frame)) => wire::unpack(&frame?)?,
            Some(None) | None => return Ok(()),
        };
        let response = respond(request, peer, running).await.unwrap_or(ControlResponse::Stopped);
        wire::send(&mut connection, &response).await?;
    }
}

/// None if consensus has stopped.
async fn respond(request: ControlRequest, peer: u64, running: &Running) -> Option<ControlResponse> {
    let Running { consensus, syncs, timing, pings } = running;
    match request {
        ControlRequest::Append(append) => heartbeat(append.into(), running).await.map(ControlResponse::Appended),
        ControlRequest::Vote(candidacy) => {
            let response = consensus.vote(candidacy.into()).await.ok()?;
            Some(ControlResponse::Ballot((&response).into()))
        }
        ControlRequest::PreVote(candidacy) => {
            let mut response = consensus.pre_vote(candidacy.into()).await.ok()?;
            response.vote_granted &= !elections::refuses_pre_votes(consensus, syncs, *timing);
            Some(ControlResponse::Ballot((&response).into()))
        }
        ControlRequest::Transfer(request) => transfer(request.into(), running).await,
        ControlRequest::Ping(padding) => Some(ControlResponse::Pong(pings.answer(peer, padding))),
    }
}

/// openraft answers a heartbeat only when all earlier entries are synced. On a slow disk the leader's lease would end meanwhile, and this
/// node would get no next heartbeat. So the answer leaves as soon as all that it claims is true:
///
/// * The vote and the log up to the heartbeat's entry are durable.
/// * The core, asked after the heartbeat arrived, has voted for no later leader. Linearizable reads rest on this. Its metrics could be stale.
///
/// A node with a stalled disk answers late all the same: a leader must not count on it.
async fn heartbeat(request: AppendEntriesRequest<TypeConfig>, Running { consensus, syncs, .. }: &Running) -> Option<Appended> {
    let (vote, last) = (request.vote, request.prev_log_id);
    let is_durable = consensus.watch_log_progress().get().is_some_and(|synced| synced.vote == vote && synced.last_log_id >= last);
    let may_hurry = request.entries.is_empty() && is_durable && syncs.stall().is_none();
    if !may_hurry {
        let mut responses = std::pin::pin!(consensus.stream_append(futures_util::stream::iter([request])));
        return Some(Appended::from(&responses.next().await?.ok()?));
    }
    // The core still gets the heartbeat, first in its queue: it renews the lease and learns what is committed.
    let delivered = consensus.append_entries(request);
    tokio::select! {
        biased;
        response = delivered => match response.ok()? {
            AppendEntriesResponse::Success => Some(Appended::Matched(last.as_ref().map(LogIdV1::from))),
            AppendEntriesResponse::PartialSuccess(matched) => Some(Appended::Matched(matched.as_ref().map(LogIdV1::from))),
            AppendEntriesResponse::Conflict => last.as_ref().map(|missing| Appended::Conflict(missing.into())),
            AppendEntriesResponse::HigherVote(higher) => Some(Appended::HigherVote((&higher).into())),
        },
        Some(true) = elections::read_core(consensus, move |state| *state.vote_ref() == vote) => {
            Some(Appended::Matched(last.as_ref().map(LogIdV1::from)))
        }
    }
}

/// The chosen node takes over when its log is synced. openraft waits for that no longer than a lease, so it is asked again.
async fn transfer(request: TransferLeaderRequest<TypeConfig>, Running { consensus, syncs, .. }: &Running) -> Option<ControlResponse> {
    let until = Instant::now() + Duration::from_millis(limits::CONTROL_RESPONSE_MS);
    loop {
        syncs.election_goes_on();
        return Some(match consensus.handle_transfer_leader(request.clone()).await.ok()? {
            Ok(()) => ControlResponse::Transferred,
            Err(TransferLeaderError::VoteChanged { expected, actual }) => {
                ControlResponse::VoteChanged { expected: (&expected).into(), actual: (&actual).into() }
            }
            Err(TransferLeaderError::LogNotFlushed { .. }) if Instant::now() < until && syncs.stall().is_none() => continue,
            Err(TransferLeaderError::LogNotFlushed { expected, actual }) => ControlResponse::LogNotFlushed {
                expected: expected.as_ref().map(LogIdV1::from),
                actual: actual.as_ref().map(LogIdV1::from),
            },
        });
    }
}
