//! The members of the cluster, and how operators change them.

use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::whole;

/// Answer to `GET /v1/cluster/members`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct MemberList {
    /// The leader that gave the list; `null` if none answers. Then the list is what the asked node has applied, and `changes` is empty.
    #[serde(default)]
    pub leader: Option<u64>,
    /// Every member that the cluster ever had, ordered by id.
    pub members: Vec<MemberSeat>,
    /// The changes that are not complete.
    pub changes: Vec<MemberChange>,
}

/// What is wanted of a member, and how it is doing.
#[allow(clippy::struct_excessive_bools, reason = "each is a field of the answer")]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct MemberSeat {
    /// The member's id. It is never given to another disk.
    pub id: u64,
    /// Where the member stands.
    pub standing: Standing,
    /// Whether the member votes now.
    pub votes: bool,
    /// Whether the member shall vote.
    pub shall_vote: bool,
    /// Whether the member shall sell nothing.
    pub drained: bool,
    /// Whether the member can sell now.
    pub sells: bool,
    /// The member's share of the stock, relative to the other members.
    pub weight: u32,
    /// The member whose place this one takes.
    #[serde(default)]
    pub replaces: Option<u64>,
    /// Address for buyers and shops; empty if the member was removed.
    pub api: String,
    /// Address for operators; empty if the member was removed.
    pub admin: String,
    /// Address for the other members; empty if the member was removed.
    pub peer: String,
    /// Log entries that the member lacks, if known.
    #[serde(default)]
    pub behind: Option<u64>,
    /// Time since the member last answered the leader, in milliseconds, if known.
    #[serde(default)]
    pub silent_ms: Option<u64>,
}

/// Where a member stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum Standing {
    /// The cluster has given it a place, and does not send it the log yet.
    Joining,
    /// It receives the log.
    Member,
    /// It is being removed.
    Leaving,
    /// It was removed.
    Gone,
}

/// A change of a member that is not complete.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct MemberChange {
    /// The member that changes.
    pub member: u64,
    /// The change.
    pub change: ChangeKind,
    /// What the change waits for, as a sentence.
    pub detail: String,
    /// Whether only an operator can end the wait for sure.
    pub blocked: bool,
}

/// A change of one member.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum ChangeKind {
    /// It becomes a member, or catches up with the log.
    Join,
    /// It gets its vote.
    Promote,
    /// It loses its vote, and stays.
    Demote,
    /// It stops selling.
    Drain,
    /// It is removed.
    Remove,
}

/// Body of `PATCH /v1/cluster/members/{node}`: exactly one of `drained`, `vote` and `weight`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct PatchMember {
    /// `true`: sell nothing more and return all units. `false`: sell again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub drained: Option<bool>,
    /// `true`: vote once the member has the log. `false`: only receive the log.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub vote: Option<bool>,
    /// Share of the stock, relative to the other members: 1–1,000.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::optional")]
    #[schema(minimum = 1, maximum = 1000)]
    pub weight: Option<u32>,
    /// Allow that fewer than three voters are left. The cluster then stops when one of them is down.
    #[serde(default)]
    pub no_spare: bool,
}

/// Query of `DELETE /v1/cluster/members/{node}`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct RemovalQuery {
    /// Allow that fewer than three voters are left. The cluster then stops when one of them is down.
    #[serde(default)]
    #[param(required = false)]
    pub no_spare: bool,
}

/// Answer to a change of a member. The cluster goes on with the change by itself: `GET /v1/cluster/members` shows how far it is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct MemberChanged {
    /// The member.
    pub id: u64,
    /// `false` if the member was already as wanted.
    pub changed: bool,
    /// Log index of the change.
    pub index: u64,
}

/// Body of `POST /v1/cluster/leader`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct TransferLeader {
    /// The next leader, which must vote. Absent: the voter that has the most of the log.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::optional")]
    #[schema(minimum = 1)]
    pub to: Option<u64>,
}

/// Answer to `POST /v1/cluster/leader`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct Leader {
    /// The node that leads now.
    pub leader: u64,
}

impl fmt::Display for Standing {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Joining => "joining",
            Self::Member => "member",
            Self::Leaving => "leaving",
            Self::Gone => "gone",
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_are_the_json_words() {
        for standing in [Standing::Joining, Standing::Member, Standing::Leaving, Standing::Gone] {
            assert_eq!(serde_json::to_value(standing).unwrap(), standing.to_string());
        }
    }

    #[test]
    fn a_change_says_only_what_it_changes() {
        let drain = PatchMember { drained: Some(true), ..PatchMember::default() };
        assert_eq!(serde_json::to_string(&drain).unwrap(), r#"{"drained":true,"no_spare":false}"#);
        assert_eq!(serde_json::from_str::<PatchMember>(r#"{"weight":3.0}"#).unwrap().weight, Some(3));
        assert!(serde_json::from_str::<PatchMember>(r#"{"drain":true}"#).is_err());
        assert_eq!(serde_json::to_string(&TransferLeader::default()).unwrap(), "{}");
    }
}
