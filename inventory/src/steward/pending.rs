//! What a change waits for, as the operator reads it.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::WayOut;
use crate::{Millis, NodeId};

/// A change that is not complete. The serialized layout is frozen: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pending {
    /// The member that changes.
    pub node: NodeId,
    /// The change.
    pub change: Change,
    /// What it waits for.
    pub wait: Wait,
}

/// A change of one member. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Change {
    /// It becomes a member, or catches up.
    Join,
    /// It gets its vote.
    Promote,
    /// It loses its vote, and stays.
    Demote,
    /// It stops selling.
    Drain,
    /// It is removed.
    Leave,
}

/// What a change waits for. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Wait {
    /// For its next step, which is under way.
    Turn,
    /// For an answer of the member.
    Silent {
        /// How long it has been silent; none if it has not answered yet.
        silent: Option<Millis>,
    },
    /// Until the member has the log.
    Behind {
        /// Entries that it lacks.
        entries: u64,
    },
    /// For another member, without which there is no majority.
    Majority {
        /// That member.
        node: NodeId,
        /// How long it has been silent; none if it lacks entries, or has not answered yet.
        silent: Option<Millis>,
    },
    /// Until a majority of the voters has the whole history of orders.
    History {
        /// A voter that lacks a part.
        node: NodeId,
        /// Per cent that it has; none if unknown, as while it is far behind the log.
        percent: Option<u8>,
    },
    /// Until the member has finished its orders.
    Orders,
    /// For a voter that can take the leadership over.
    NextLeader,
}

impl Wait {
    /// Whether only an operator can end the wait for sure, so that a change is better refused than begun.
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

/// How far a change is, without advice.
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

/// Why another member does not count.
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
