//! What a member tells in the response to a ping.

use bytes::Bytes;
use holdfast_storage::Succession;
use serde::{Deserialize, Serialize};

use crate::LinkFault;
use crate::mirror::VoteV1;

/// The response to a ping.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Pong {
    /// That of the ping.
    pub(crate) padding: Bytes,
    /// What the responding node has on its disk.
    pub(crate) own: Confirmed,
    /// What it knows the caller to have had.
    pub(crate) yours: Confirmed,
    /// The lasting fault that its own pings to the caller show.
    pub(crate) fault: Option<LinkFault>,
    /// The leader that it wants replaced.
    pub(crate) objection: Option<VoteV1>,
    /// Whether it has working links to a majority.
    pub(crate) reaches_majority: bool,
    /// The typical time of its syncs.
    pub(crate) sync_ms: u64,
    /// What it knows of the clusters before and after this one.
    pub(crate) succession: Succession,
}

/// A term and a committed entry that a disk has held. Entries count from 1.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Confirmed {
    pub(crate) term: u64,
    pub(crate) index: u64,
}
