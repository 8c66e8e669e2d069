//! What a reader asks of the change feed.

use serde::{Deserialize, Serialize};
use utoipa::IntoParams;

use crate::whole;

/// Where a feed begins, and whose events it has: the first fields of [`FeedQuery`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct EventQuery {
    /// Log index of the first event. Default: only new events. A `Last-Event-ID` header takes precedence.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::parameter")]
    pub from: Option<u64>,
    /// Only events of this buyer's orders.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub buyer: Option<String>,
}

/// Query of `GET /v1/events`. The api listener requires `buyer` or `refunds`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[non_exhaustive]
pub struct FeedQuery {
    /// Log index of the first event. Default: only new events. A `Last-Event-ID` header takes precedence.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::parameter")]
    pub from: Option<u64>,
    /// Only events of this buyer's orders.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub buyer: Option<String>,
    /// `false` leaves out the events that are marked `imported`, so that you do not ship old orders again. Default: `true`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub imported: Option<bool>,
    /// `true` adds the events whose type begins with `sale-`: pauses, postponements and call-offs. Not with `buyer`. Default: `false`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sales: Option<bool>,
    /// `false` ends the feed after everything that happened before the request. Its last message is then `caught-up`, with an id and
    /// without data. Default: `true`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub follow: Option<bool>,
    /// `true` adds the events `refund-due`. Not with `buyer`. The api listener then needs a key, and sends only these events and gaps.
    /// Default: `false`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refunds: Option<bool>,
}

impl FeedQuery {
    /// The `event:` that ends a feed with `follow=false`. A feed that ends without it was broken off.
    pub const CAUGHT_UP: &str = "caught-up";
}

impl From<EventQuery> for FeedQuery {
    fn from(EventQuery { from, buyer }: EventQuery) -> Self {
        Self { from, buyer, ..Self::default() }
    }
}
