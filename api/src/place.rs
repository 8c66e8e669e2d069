//! A buyer's place in a line.

use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::order::is_false;
use crate::{Order, whole};

/// Body of `POST /v1/skus/{sku}/line`. It needs no `Idempotency-Key`: a buyer who has a place gets that place again.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct JoinLine {
    /// The shop's identifier of the buyer: 1–64 visible ASCII characters.
    #[schema(example = "buyer-17", pattern = "^[!-~]{1,64}$")]
    pub buyer: String,
    /// Number of units, which are served together: at most the line's `max_quantity`. Default: 1.
    #[serde(default = "one", deserialize_with = "whole::number")]
    #[schema(minimum = 1, maximum = 16)]
    pub quantity: u32,
    /// Confirm the order when the turn comes, instead of holding the units. Not for a buyer's token.
    #[serde(default, skip_serializing_if = "is_false")]
    pub confirm: bool,
}

/// Query of `GET /v1/places/{place}`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct PlaceQuery {
    /// Delays the answer while the place is `waiting`, for up to this many milliseconds: at most 30,000. Default: 0.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::parameter")]
    #[param(maximum = 30000)]
    pub wait_ms: Option<u64>,
}

/// A place, as it was at log index `index`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Place {
    /// The place's id: an opaque token.
    pub id: String,
    /// The place's status.
    pub status: PlaceStatus,
    /// The SKU's name.
    pub sku: String,
    /// The shop's identifier of the buyer.
    pub buyer: String,
    /// Number of units.
    pub quantity: u32,
    /// Whether its order is confirmed at once.
    pub confirm: bool,
    /// How many joined before it.
    pub ticket: u32,
    /// What the public roll must have at this ticket, in hex.
    pub receipt: String,
    /// Its turn, from 0. Absent while that depends on a draw to come.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rank: Option<u32>,
    /// The order of a served place, for as long as the cluster remembers idempotency keys. Later the buyer's list of orders has it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<crate::OrderInfo>)]
    pub order: Option<Order>,
    /// Log index at which the answer was true.
    pub index: u64,
}

/// Status of a place: `waiting → served | left | over_limit`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum PlaceStatus {
    /// It has no order yet.
    Waiting,
    /// It got an order.
    Served,
    /// The buyer left. Joining again before the turn has passed gives the same ticket.
    Left,
    /// It was passed over: when its turn came, its order would have exceeded the limit per buyer.
    OverLimit,
}

impl JoinLine {
    /// One unit, to be held.
    pub fn new(buyer: impl Into<String>) -> Self {
        Self { buyer: buyer.into(), quantity: one(), confirm: false }
    }
}

fn one() -> u32 {
    1
}

impl fmt::Display for PlaceStatus {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Waiting => "waiting",
            Self::Served => "served",
            Self::Left => "left",
            Self::OverLimit => "over_limit",
        })
    }
}
