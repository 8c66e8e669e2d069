//! What the leader knows of the members.

use std::collections::BTreeMap;

use crate::{MemberRecords, Millis, NodeId, SessionId};

/// Times and bounds of the steward. These settings are local to a node and never affect `apply`.
#[derive(Clone, Copy, Debug)]
pub struct StewardConfig {
    /// The leader's lease: a member that has not answered for longer counts as silent.
    pub lease: Millis,
    /// A member that is behind by more entries does not count towards a majority.
    pub near: u64,
    /// A voter that is behind by more entries cannot take the leadership over. The leader takes no orders until that voter has them.
    pub level: u64,
    /// How long a member may finish its orders before its session is closed.
    pub drain: Millis,
    /// The same for a member that has returned its units: only requests without units can still wait there.
    pub rest: Millis,
}

/// What the leader knows of one member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Peer {
    /// Entries that it is behind the leader's log.
    pub behind: u64,
    /// How long ago it last answered; none if it has not answered this leader yet.
    pub silent: Option<Millis>,
    /// Per cent of the history of orders that it has; none if unknown.
    pub history: Option<u8>,
    /// Its open session.
    pub session: Option<SessionId>,
    /// Whether that session has units.
    pub has_units: bool,
}

impl Peer {
    /// A member that has never answered.
    pub const UNKNOWN: Self = Self { behind: u64::MAX, silent: None, history: None, session: None, has_units: false };
}

/// The members as the leader sees them.
#[derive(Clone, Copy, Debug)]
pub struct View<'a> {
    /// The leader.
    pub leader: NodeId,
    /// What is wanted, and the membership.
    pub records: &'a MemberRecords,
    /// The members, with the leader itself.
    pub peers: &'a BTreeMap<NodeId, Peer>,
}

impl View<'_> {
    pub(super) fn peer(&self, node: NodeId) -> Peer {
        self.peers.get(&node).copied().unwrap_or(Peer::UNKNOWN)
    }
}
