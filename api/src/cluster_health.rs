//! What each member says about itself.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{CapacityUse, HistoryBegin, HistoryGap, LastErasure, Monitor, NodeFacts, Overview, Time};

/// Answer to `GET /v1/cluster/health`. The answering node asks every member, and needs no leader.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct ClusterHealth {
    /// The node that answers.
    pub node: u64,
    /// Every member that gets the log, ordered by id.
    pub members: Vec<MemberHealth>,
    /// The history that is lost, oldest first: the accepted gaps, and those that no member can fill, if all have answered.
    pub lost: Vec<HistoryGap>,
    /// Where history begins, if an operator has dropped its oldest part.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub history_begin: Option<HistoryBegin>,
    /// What an operator should look at in the sales, as sentences: raffles that are overdue or can serve nobody, and capacities that refuse buyers.
    #[serde(default)]
    pub alarms: Vec<String>,
    /// What may lose orders or stop sales, as sentences: an overdue backup, lasting overload. Absent if there is none.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// The latest erasure of a buyer, if there was one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_erasure: Option<LastErasure>,
    /// How full each capacity is.
    #[serde(default)]
    pub capacities: Vec<CapacityUse>,
    /// What backups and webhook senders have reported, by kind and name.
    #[serde(default)]
    pub monitors: Vec<Monitor>,
    /// Cluster time at the answer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub now: Option<Time>,
    /// The latest outage, if it ended within the last day.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_outage: Option<crate::Outage>,
    /// The first 16 call-offs that are undecided, stuck or running. The first two kinds are also in `alarms`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub call_offs: Vec<crate::CallOffInfo>,
}

/// What a member says about itself.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct MemberHealth {
    /// The member's id.
    pub id: u64,
    /// Whether it answered in time.
    pub answered: bool,
    /// As its `/readyz` says; `null` if it did not answer.
    pub ready: Option<bool>,
    /// Why it is not ready.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reason: Option<String>,
    /// The history that it lacks, oldest first.
    #[serde(default)]
    pub gaps: Vec<HistoryGap>,
    /// What else an operator should look at on this member, as sentences.
    #[serde(default)]
    pub alarms: Vec<String>,
    /// Its set-up and its machine. Absent if it did not answer.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub facts: Option<NodeFacts>,
}

/// Answer to `GET /v1/overview`: the fields of an [`Overview`], and the health of the members.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct OverviewWithHealth {
    /// The cluster, its sales and its alarms.
    #[serde(flatten)]
    pub overview: Overview,
    /// As in `GET /v1/cluster/health`.
    #[serde(default)]
    pub health: ClusterHealth,
}

impl ClusterHealth {
    /// What the member with this id says.
    pub fn member(&self, id: u64) -> Option<&MemberHealth> {
        self.members.iter().find(|member| member.id == id)
    }
}

impl OverviewWithHealth {
    /// Both in one answer.
    pub fn new(overview: Overview, health: ClusterHealth) -> Self {
        Self { overview, health }
    }
}
