//! The audit log: what operators did.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::{HistoryBegin, HistoryGap, Time, whole};

/// Query of `GET /v1/access/log`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct ActQuery {
    /// Only acts before this log index: `next` of the previous page.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::parameter")]
    pub before: Option<u64>,
    /// Number of acts after which the page ends: 1–1,000. Default: 100. Acts with the same index are on one page.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::parameter")]
    #[param(minimum = 1, maximum = 1000)]
    pub limit: Option<u32>,
}

/// A page of acts, newest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[schema(as = ActList)]
#[non_exhaustive]
pub struct ActPage {
    /// The acts of this page. A page may be empty although a next one exists.
    pub acts: Vec<Act>,
    /// `before` of the next page. Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<u64>,
    /// The accepted gaps in history that may have taken acts of this page.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gaps: Vec<HistoryGap>,
    /// On the last page: where history begins, if an operator has dropped its oldest part.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub history_begin: Option<HistoryBegin>,
}

/// A change that an operator asked for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[cfg_attr(not(feature = "exhaustive"), non_exhaustive)]
pub struct Act {
    /// Log index.
    pub index: u64,
    /// Cluster time of the act.
    pub at: Time,
    /// The operator's key, without its secret; `root` for the key of `holdfast key root`.
    pub who: String,
    /// What was asked for, such as `close sku tee-m`.
    pub act: String,
    /// Why the cluster refused it. Absent if it was done.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused: Option<String>,
}
