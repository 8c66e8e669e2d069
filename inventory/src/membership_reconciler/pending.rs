//! What a membership change waits for, and the messages that tell the operator.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::WayOut;
use crate::{Millis, NodeId};

/// A change that is not complete. The serialized layout is frozen: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pending {
    /// The member that changes.
    pub node: NodeId,
    /// The kind of change.
    pub change: Change,
    /// What the change waits for.
    pub wait: Wait,
}

/// A change of one member. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Change {
    /// The node becomes a member, or catches up with the log.
    Join,
    /// The member becomes a voter.
    Promote,
    /// The member loses its vote, but stays as a learner.
    Demote,
    /// The member stops selling.
    Drain,
    /// The member is removed.
    Leave,
}

/// What a change waits for. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Wait {
    /// The change waits only for its next step, which is in progress.
    Turn,
    /// The change waits for the member to respond.
    Silent {
        /// How long the member has been silent; `None` if it has never responded.
        silent: Option<Millis>,
    },
    /// The change waits until the member has caught up with the log.
    Behind {
        /// Number of entries that the member lacks.
        entries: u64,
    },
    /// The change waits for another member, without which there is no majority.
    Majority {
        /// The member that the majority needs.
        node: NodeId,
        /// How long that member has been silent; `None` if it only lacks entries, or has never responded.
        silent: Option<Millis>,
    },
    /// The change waits until a majority of the voters has the whole history of orders.
    History {
        /// A member that lacks part of the history, or whose history is unknown.
        node: NodeId,
        /// The percentage of the history that this member has; `None` if unknown, for example while the member lags far.
        percent: Option<u8>,
    },
    /// The change waits until the member has finished its orders.
    Orders,
    /// The change waits for a voter that can take over the leadership.
    NextLeader,
}

impl Wait {
    /// Whether this wait may last until an operator intervenes. The leader then refuses a change rather than beginning it.
    pub fn is_blocked(&self) -> bool {
        matches!(self, Self::Majority { .. } | Self::History { .. })
    }
}

impl fmt::Display for Pending {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", State(self))?;
        match (self.wait, self.way_out()) {
            (_, WayOut::Wait) => Ok(()),
            (Wait::Majority { node, .. }, WayOut::Remove(_)) => write!(f, ". Start node {node} or remove it first"),
            (Wait::Majority { node, .. }, way) => write!(f, ". Start node {node}, or {way} and remove node {node} first"),
            (Wait::NextLeader, way) => write!(f, ". If there is none, {way}"),
            (Wait::Silent { silent: None }, way) => write!(f, ": is it started? If it is lost, {way}"),
            (_, way) => write!(f, ". If it is lost, {way}"),
        }
    }
}

/// Formats the progress of a change, without advice for the operator.
pub(super) struct State<'a>(pub(super) &'a Pending);

impl fmt::Display for State<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Pending { node, change, wait } = self.0;
        match (wait, change) {
            (Wait::Majority { node: other, silent }, Change::Demote | Change::Leave | Change::Drain) => {
                write!(f, "node {node} stays: without it a majority needs node {other}, {}", Absent(*silent))
            }
            (Wait::Majority { node: other, silent }, Change::Join | Change::Promote) => {
                write!(f, "node {node} gets no vote yet: a majority needs node {other}, {}", Absent(*silent))
            }
            (Wait::History { node: other, percent }, _) => {
                let what = if matches!(change, Change::Join | Change::Promote) { "gets no vote" } else { "stays" };
                write!(f, "node {node} {what} until a majority of the remaining voters has all history; node {other} ")?;
                match percent {
                    Some(percent) => write!(f, "has {percent} %"),
                    None => f.write_str("is silent or far behind"),
                }
            }
            (Wait::Behind { .. }, Change::Join) => write!(f, "node {node} is catching up{}", Reason(wait)),
            (wait, change) => write!(f, "node {node} {}{}", change.is_under_way(), Reason(wait)),
        }
    }
}

impl Change {
    fn is_under_way(self) -> &'static str {
        match self {
            Self::Join => "is joining",
            Self::Promote => "is being given its vote",
            Self::Demote => "is giving up its vote",
            Self::Drain => "is being drained",
            Self::Leave => "is being removed",
        }
    }
}

/// Formats why another member does not count towards a majority.
struct Absent(Option<Millis>);

impl fmt::Display for Absent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Some(silent) => write!(f, "silent for {} s", silent.0.div_ceil(1_000)),
            None => f.write_str("which is down or far behind"),
        }
    }
}

struct Reason<'a>(&'a Wait);

impl fmt::Display for Reason<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.0 {
            Wait::Turn | Wait::Majority { .. } | Wait::History { .. } => Ok(()),
            Wait::Silent { silent: None } => f.write_str(", and has not answered yet"),
            Wait::Silent { silent: Some(silent) } => write!(f, ", silent for {} s", silent.0.div_ceil(1_000)),
            Wait::Behind { entries: u64::MAX } => f.write_str(", and has no log yet"),
            Wait::Behind { entries } => write!(f, ", {} entries behind", Grouped(*entries)),
            Wait::Orders => f.write_str(", and finishes its orders"),
            Wait::NextLeader => f.write_str(", and leads until another voter has the whole log"),
        }
    }
}

/// A number with a comma before each group of three digits.
struct Grouped(u64);

impl fmt::Display for Grouped {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0 < 1_000 { write!(f, "{}", self.0) } else { write!(f, "{},{:03}", Grouped(self.0 / 1_000), self.0 % 1_000) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_wait_says_what_the_operator_can_do() {
        let says = |change, wait| Pending { node: NodeId(4), change, wait }.to_string();
        let (node, silent) = (NodeId(2), Some(Millis(39_500)));
        assert_eq!(says(Change::Promote, Wait::Behind { entries: 3_100 }), "node 4 is being given its vote, 3,100 entries behind");
        assert_eq!(
            says(Change::Leave, Wait::Majority { node, silent }),
            "node 4 stays: without it a majority needs node 2, silent for 40 s. Start node 2 or remove it first"
        );
        assert_eq!(
            says(Change::Leave, Wait::History { node, percent: Some(61) }),
            "node 4 stays until a majority of the remaining voters has all history; node 2 has 61 %"
        );
        assert_eq!(
            says(Change::Demote, Wait::Majority { node, silent }),
            "node 4 stays: without it a majority needs node 2, silent for 40 s. Start node 2, or promote node 4 and remove node 2 first"
        );
        assert_eq!(
            says(Change::Join, Wait::Silent { silent: None }),
            "node 4 is joining, and has not answered yet: is it started? If it is lost, remove node 4"
        );
        assert_eq!(Grouped(1_002_003).to_string(), "1,002,003");
    }
}
