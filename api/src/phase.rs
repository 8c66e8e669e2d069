//! The phases of a sale that have a line: each presale, the public sale, and the waiting list after it.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::{Time, whole};

/// Query of the calls on one queue of a SKU.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[non_exhaustive]
pub struct LineQuery {
    /// The presale whose queue is meant. Default: the SKU's own queue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(pattern = "^[a-zA-Z0-9._-]{1,64}$")]
    pub presale: Option<String>,
}

/// The last stage of a SKU's own queue. Once it has begun, only the buyers who have asked to stay wait on, in their old order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = SetWaitingList)]
#[non_exhaustive]
pub struct WaitingListSettings {
    /// From this time on, every join asks to stay, and the list begins as soon as no free unit fits a waiting place. Default: it begins
    /// when the sale has sold out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub opens_at: Option<Time>,
    /// How long its offers are held, in milliseconds, if that is longer than the queue's time.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::optional")]
    #[schema(minimum = 1)]
    pub offer_ttl_ms: Option<u64>,
}

/// The waiting list of a queue, as everybody sees it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct WaitingList {
    /// From when it can be joined. Absent if it waits for the sell-out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub opens_at: Option<Time>,
    /// How long its offers are held, in milliseconds, if that is longer than the queue's time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub offer_ttl_ms: Option<u64>,
    /// When it began. Then the places without `stays` lapsed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub began_at: Option<Time>,
}

impl From<WaitingList> for WaitingListSettings {
    fn from(WaitingList { opens_at, offer_ttl_ms, .. }: WaitingList) -> Self {
        Self { opens_at, offer_ttl_ms }
    }
}
