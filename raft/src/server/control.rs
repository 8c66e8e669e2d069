//! Responds to heartbeats, votes, leader transfers and pings, one request at a time.

use std::time::Duration;

use bytes::Bytes;
use futures_util::StreamExt;
use openraft::raft::{AppendEntriesRequest, TransferLeaderError, TransferLeaderRequest};
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use super::Running;
use crate::adapter::mirror::LogIdV1;
use crate::adapter::types::TypeConfig;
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

/// Responds to the one ping that may follow an inquiry, a handshake that only finds out which process answers at an address. The caller is
/// not admitted as a member, so its ping is not recorded as a sign of a working link.
pub(crate) async fn serve_inquiry(mut connection: Connection, peer: u64, running: &Running) -> Result<(), WireError> {
    match wire::within(Duration::from_millis(limits::CONTROL_RESPONSE_MS), wire::receive(&mut connection)).await? {
        ControlRequest::Ping(_) => wire::send(&mut connection, &ControlResponse::Pong(running.pings.pong(peer, Bytes::new()))).await,
        _ => Err(WireError::Malformed("only a ping may follow an inquiry".into())),
    }
}

/// Handles one control request. Returns `None` if consensus has stopped.
async fn respond(request: ControlRequest, peer: u64, running: &Running) -> Option<ControlResponse> {
    let Running { consensus, syncs, timing, pings } = running;
    match request {
        ControlRequest::Append(append) => heartbeat(append.into(), running).await.map(ControlResponse::Appended),
        ControlRequest::Vote(candidacy) => {
            // In the election of a leadership transfer, this node may vote although its leader's lease has not expired. The request does
            // not name that leader, so use whichever leader this node follows.
            let from = if candidacy.transfer { Some(elections::read_core(consensus, |state| *state.vote_ref()).await?) } else { None };
            let response = consensus.vote(candidacy.into_request(from)).await.ok()?;
            Some(ControlResponse::Ballot((&response).into()))
        }
        ControlRequest::PreVote(candidacy) => {
            let mut response = consensus.pre_vote(candidacy.into_request(None)).await.ok()?;
            response.vote_granted &= !elections::refuses_pre_votes(consensus, syncs, *timing);
            Some(ControlResponse::Ballot((&response).into()))
        }
        ControlRequest::Transfer(request) => transfer(request.into(), running).await,
        ControlRequest::Ping(padding) => Some(ControlResponse::Pong(pings.answer(peer, padding))),
    }
}

/// Passes a heartbeat to openraft. While this node's disk is stalled, the response is withheld, because the leader must not count on this
/// node.
async fn heartbeat(request: AppendEntriesRequest<TypeConfig>, Running { consensus, syncs, timing, .. }: &Running) -> Option<Appended> {
    let response = consensus.append_entries(request).await.ok()?;
    while syncs.stall().is_some() {
        sleep(Duration::from_millis(timing.heartbeat_ms)).await;
    }
    Some(Appended::from(&response))
}

/// Handles a leadership transfer. The chosen node takes over once its log is synced to disk. openraft waits at most one lease period for
/// that sync, so this function retries.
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
