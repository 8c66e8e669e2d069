//! Heartbeats, votes, leader transfer and single pings, on connections of their own. Each request has one response.

use std::time::Duration;

use tokio::time::Instant;

use super::spares::Spares;
use crate::limits;
use crate::members::{HandshakeError, Purpose};
use crate::planted::{self, Planted};
use crate::wire::{self, ControlRequest, ControlResponse, WireError};

/// Sends a request and waits for the response. After a timeout, or if the future is dropped, the connection is closed. Otherwise a late
/// response could be mistaken for the response to the next request, and confirm a leader that has been replaced.
pub(crate) async fn request(spares: &Spares, to: u64, address: &str, request: &ControlRequest) -> Result<ControlResponse, HandshakeError> {
    let mut connection = spares.take(to, address, Purpose::Control).await?;
    let sent = Instant::now();
    let exchange = async {
        wire::send(&mut connection, request).await?;
        wire::receive(&mut connection).await
    };
    match wire::within::<_, WireError>(Duration::from_millis(limits::CONTROL_RESPONSE_MS), exchange).await {
        Ok(response) => {
            spares.dialer.contacts().answered(to, sent.elapsed(), refusal(request, &response));
            spares.put(to, Purpose::Control, connection);
            Ok(response)
        }
        Err(error) => {
            spares.discard(to);
            if planted::is(Planted::CountLateResponse) {
                spares.put(to, Purpose::Control, connection);
            }
            let error = error.into();
            spares.dialer.report_failure(to, &error);
            Err(error)
        }
    }
}

/// Why the peer refused its vote, if it did.
fn refusal(request: &ControlRequest, response: &ControlResponse) -> Option<&'static str> {
    match (request, response) {
        (ControlRequest::Vote(asked) | ControlRequest::PreVote(asked), ControlResponse::Ballot(ballot)) if !ballot.granted => {
            let has_more = ballot.last.map(crate::adapter::types::LogId::from) > asked.last.map(Into::into);
            Some(if has_more { "has a longer log" } else { "follows another leader or candidate" })
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use openraft::raft::AppendEntriesRequest;
    use tokio::time::{advance, pause, resume};

    use super::*;
    use crate::adapter::types::{TypeConfig, Vote};
    use crate::members::pair::Pair;
    use crate::wire::{Appended, Connection};

    async fn heartbeat(spares: &Spares) -> Result<ControlResponse, HandshakeError> {
        let vote = Vote::new_committed(1, 1);
        let empty = AppendEntriesRequest::<TypeConfig> { vote, prev_log_id: None, entries: Vec::new(), leader_commit: None };
        Box::pin(request(spares, 2, "", &ControlRequest::Append((&empty).into()))).await
    }

    async fn is_asked(connection: &mut Connection) -> bool {
        wire::receive::<ControlRequest>(connection).await.is_ok()
    }

    #[tokio::test]
    async fn a_late_response_confirms_no_later_heartbeat() {
        let pair = Pair::new();
        let (dialer, listener) = pair.dialer().await;
        let spares = Spares::new(dialer);
        let silent = async {
            let mut connection = pair.answer(&listener).await.unwrap();
            assert!(is_asked(&mut connection).await);
            pause();
            advance(Duration::from_millis(limits::CONTROL_RESPONSE_MS + 10)).await;
            resume();
            connection
        };
        let (first, mut old) = tokio::join!(heartbeat(&spares), Box::pin(silent));
        assert!(first.is_err());

        // The follower acknowledged the first heartbeat too late, and has stopped since. If the second heartbeat reused the old connection,
        // it would get that late acknowledgement instead of `Stopped`.
        let follower = async {
            if is_asked(&mut old).await {
                return wire::send(&mut old, &ControlResponse::Appended(Appended::Matched(None))).await.unwrap();
            }
            let mut new = pair.answer(&listener).await.unwrap();
            assert!(is_asked(&mut new).await);
            wire::send(&mut new, &ControlResponse::Stopped).await.unwrap();
        };
        let (second, ()) = tokio::join!(heartbeat(&spares), Box::pin(follower));
        assert!(matches!(second, Ok(ControlResponse::Stopped)), "the late response counted: {second:?}");
    }

    #[cfg(feature = "planted-bugs")]
    #[test]
    #[ignore = "plants a bug in the whole process, and runs alone"]
    fn a_planted_bug_of_heartbeats_is_caught() {
        let test = a_late_response_confirms_no_later_heartbeat as fn();
        let bugs = [(Planted::CountLateResponse, test, "the late response counted")];
        assert_eq!(holdfast_inventory::planted::not_caught(planted::plant, &bugs), []);
    }
}
