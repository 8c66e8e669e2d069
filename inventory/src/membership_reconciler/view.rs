//! What the leader knows of the members.

use std::collections::BTreeMap;

use crate::{MemberRecords, Millis, NodeId, SessionId};

/// Times and bounds of the membership reconciler. These settings are local to a node and never affect `apply`.
#[derive(Clone, Copy, Debug)]
pub struct MembershipReconcilerConfig {
    /// The leader's lease: a member that has not answered for longer counts as silent.
    pub lease: Millis,
    /// A member that lags by more entries than this does not count towards a majority.
    pub near: u64,
    /// A voter that lags by more entries than this cannot take over the leadership. During a transfer, the leader accepts no orders
    /// until that voter has caught up.
    pub level: u64,
    /// How long a member may finish its orders before its session is closed.
    pub drain: Millis,
    /// How long a member that has already returned its units may finish its requests before its session is closed. It applies instead of
    /// `drain`, because only requests that need no units can still be waiting there.
    pub rest: Millis,
}

/// What the leader knows of one member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Peer {
    /// Number of entries by which the member lags the leader's log.
    pub behind: u64,
    /// How long ago the member last responded; `None` if it has not responded to this leader yet.
    pub silent: Option<Millis>,
    /// The percentage of the history of orders that the member has; `None` if unknown.
    pub history: Option<u8>,
    /// The member's open session, if any.
    pub session: Option<SessionId>,
    /// Whether that session has units.
    pub has_units: bool,
}

impl Peer {
    /// The values that are assumed for a member that has never responded to the leader.
    pub const UNKNOWN: Self = Self { behind: u64::MAX, silent: None, history: None, session: None, has_units: false };
}

/// The members as the leader sees them.
#[derive(Clone, Copy, Debug)]
pub struct View<'a> {
    /// The id of the leader, which builds this view.
    pub leader: NodeId,
    /// The member records, which hold the desired state and the current Raft membership.
    pub records: &'a MemberRecords,
    /// What the leader knows of each member, including itself.
    pub peers: &'a BTreeMap<NodeId, Peer>,
}

impl View<'_> {
    pub(super) fn peer(&self, node: NodeId) -> Peer {
        self.peers.get(&node).copied().unwrap_or(Peer::UNKNOWN)
    }
}
