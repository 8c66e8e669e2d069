//! Pings, and the status that a member reports in its response.

use std::time::Duration;

use bytes::Bytes;
use holdfast_storage::{MEMBER_LOST, Succession};
use serde::{Deserialize, Serialize};

use super::{Connection, ControlRequest, ControlResponse, WireError, receive, send, within};
use crate::adapter::mirror::VoteV1;
use crate::{LinkFault, limits};

/// The response to a ping.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Pong {
    /// The ping's padding, echoed back.
    pub(crate) padding: Bytes,
    /// The term and the last committed entry that the responding node has on its disk.
    pub(crate) own: Confirmed,
    /// The highest term and committed entry that the responding node remembers of the caller's disk. A caller that has less was rolled
    /// back.
    pub(crate) yours: Confirmed,
    /// The fault of the link to the caller, if the responding node's own pings have shown one for some time.
    pub(crate) fault: Option<LinkFault>,
    /// The leader that the responding node wants replaced.
    pub(crate) objection: Option<VoteV1>,
    /// Whether the responding node has working links to a majority.
    pub(crate) reaches_majority: bool,
    /// The typical duration of the responding node's syncs, or the duration of the current one if its disk is stalled.
    pub(crate) sync_ms: u64,
    /// Which cluster this one supersedes and is superseded by, as far as the responding node knows.
    pub(crate) succession: Succession,
}

/// A term and a committed entry that a disk has held. Entries count from 1.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Confirmed {
    pub(crate) term: u64,
    pub(crate) index: u64,
}

impl Confirmed {
    /// Compares this term and index, which a node's disk has, with those that a peer has `remembered` of that disk. If either is lower, the
    /// disk is an older copy, and the result is the reason to stop the node.
    pub(crate) fn lack(self, remembered: Self) -> Option<String> {
        (self.term < remembered.term || self.index < remembered.index).then(|| {
            format!(
                "this is an older copy of the data directory, as from an image of the machine: it has term {} and log entry {}, but this node \
                 had confirmed term {} and entry {}. Put the current directory back, or {MEMBER_LOST}",
                self.term, self.index, remembered.term, remembered.index
            )
        })
    }
}

/// Sends a ping with `bytes` bytes of padding, and waits for its response.
pub(crate) async fn ping(connection: &mut Connection, bytes: usize) -> Result<Pong, WireError> {
    within(Duration::from_millis(limits::CONTROL_RESPONSE_MS), async {
        send(connection, &ControlRequest::Ping(vec![0; bytes].into())).await?;
        match receive(connection).await? {
            ControlResponse::Pong(pong) => Ok(pong),
            _ => Err(WireError::Closed),
        }
    })
    .await
}
