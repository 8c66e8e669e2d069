//! How full the capacities of a cluster are.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

/// One capacity that fills up over time, such as the remembered orders.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct CapacityUse {
    /// Its name, such as `orders`. Metrics have it as the label `capacity`, and refusals as `rule`.
    pub name: String,
    /// What counts towards the limit now. It exceeds the limit if that was lowered.
    pub used: u64,
    /// The limit.
    pub limit: u64,
    /// From 80 % on: how full it is and what is refused at the limit, as a sentence.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
    /// Whether it is full, and buyers are refused for that.
    pub alarm: bool,
    /// How an operator makes room.
    pub way_out: String,
}

impl CapacityUse {
    /// The warning with the way out, if there is a warning.
    pub fn sentence(&self) -> Option<String> {
        self.warning.as_ref().map(|warning| format!("{warning}. To make room, {}", self.way_out))
    }
}
