//! The catch-up of a restored cluster, from [`Level::CATCH_UPS`](crate::Level::CATCH_UPS) on.
//!
//! A backup lacks the last minute of its cluster, and a restore to a point in time gives up more. So a restored cluster begins by *catching
//! up*: no hold expires and no line serves, and the nodes refuse buyers and shops. An operator brings back what happened since, and ends
//! it.
//!
//! The later entries cannot simply be applied again: without the mistake they would have other outcomes, which nobody was told. So
//! [`Later`] turns their *events* into [`Step`]s, which a node carries out with the ordinary requests. Each step changes nothing the second
//! time.
//!
//! | file | holds |
//! |---|---|
//! | `step` | what a node repeats |
//! | `later` | derives the steps from the entries after the point |
//! | `state/tables/restores.rs` | what the state remembers, and the old ids of orders |
//! | `state/commands/catch_up.rs` | applies the commands |

mod later;
mod step;

use serde::{Deserialize, Serialize};

pub use later::{Later, LaterAct, LaterErasure};
pub use step::*;

use crate::{AuditAction, FirstMember, LogIndex, Millis, OrderRef};

/// What a restore needs besides the state of the backup.
#[derive(Clone, Copy, Debug)]
pub struct Restoring<'a> {
    /// The first log index of the new cluster. At least one index must lie between the backup's last one and this.
    pub at: LogIndex,
    /// The only members of the new cluster.
    pub founders: &'a [FirstMember],
    /// Replaces the access policy.
    pub policy: Option<&'a [u8]>,
    /// The id of the cluster that was backed up.
    pub cluster: u128,
    /// If not, the cluster sells at once.
    pub catches_up: bool,
    /// See [`Restore::through`].
    pub pending: Option<LogIndex>,
}

impl<'a> Restoring<'a> {
    /// A restore that keeps the policy, catches up, and has no later entries.
    pub fn new(at: LogIndex, founders: &'a [FirstMember]) -> Self {
        Self { at, founders, policy: None, cluster: 0, catches_up: true, pending: None }
    }
}

/// A restore that a cluster descends from. The serialized layout is frozen and hashed: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Restore {
    /// The id of the cluster that was backed up.
    pub cluster: u128,
    /// Its last entry that was restored.
    pub index: LogIndex,
    /// Its digest after that entry.
    pub digest: u128,
    /// The first log index of the new cluster.
    pub first: LogIndex,
    /// The backup's last entry, if there are steps to repeat after `index`.
    pub through: Option<LogIndex>,
    /// Whether an operator has repeated them.
    pub is_repeated: bool,
}

/// A command of a catch-up. Each is refused unless the cluster is catching up. The serialized layout is frozen: append variants, but never
/// add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CatchUpCommand {
    /// Repeat an operator's change, unless it was repeated before.
    Repeat {
        /// The position that identifies it.
        event: OrderRef,
        /// The change.
        change: Operated,
    },
    /// Let a hold expire now. Any other order stays as it is.
    Expire {
        /// The hold.
        order: OrderRef,
        /// The event that this repeats, if one is known.
        event: Option<OrderRef>,
    },
    /// Let a hold last at least this long after the catch-up.
    Extend {
        /// The hold.
        order: OrderRef,
        /// The event that this repeats.
        event: OrderRef,
        /// The time.
        left: Millis,
    },
    /// Note that the later entries of a backup were repeated.
    Finish {
        /// See [`Restore::digest`].
        digest: u128,
    },
    /// End the catch-up.
    End {
        /// Whether to end it although later entries of a backup are not repeated.
        discard_later: bool,
    },
    /// Note in the audit log that an operator enters payments of the shop.
    NotePayments {
        /// How many.
        count: u64,
    },
}

impl CatchUpCommand {
    /// Changing a word requires a new level.
    pub(crate) fn action(&self) -> AuditAction {
        match self {
            Self::Repeat { .. } | Self::Expire { .. } | Self::Extend { .. } => AuditAction::new("catch-up step", "", ""),
            Self::Finish { .. } => AuditAction::new("catch-up run", "", ""),
            Self::NotePayments { count } => AuditAction::new("catch-up run", "", &format!("payments={count}")),
            Self::End { discard_later } => AuditAction::new("catch-up end", "", if *discard_later { "discard_later=true" } else { "" }),
        }
    }
}
