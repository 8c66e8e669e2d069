//! The line of a SKU: its settings, its public board, and the roll that proves its draw.

use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::order::is_false;
use crate::{SaleState, Time, whole};

/// How a line decides whose turn it is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum LineOrder {
    /// First come, first served.
    #[default]
    Arrival,
    /// Everyone who joins before `draw_at` has the same chance. Later buyers follow in the order of their arrival.
    Draw,
}

/// Body of `PUT /v1/skus/{sku}/line`. It replaces all settings. `order`, `draw_at` and `beacon` are fixed once somebody has joined.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SetLine {
    /// How the line decides whose turn it is.
    pub order: LineOrder,
    /// Buyers who join before this time are in the draw. A draw requires it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub draw_at: Option<Time>,
    /// Names a public number that is due at least ten minutes after `draw_at`, and shows how it is spelled. The draw waits for that number.
    /// Default: the line draws itself.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(min_length = 1, max_length = 500, pattern = r"^[^\x00-\x1f\x7f-\x9f]*$")]
    pub beacon: Option<String>,
    /// How long units are held for a buyer whose turn has come, in milliseconds. Default: the SKU's `hold_ttl_ms`.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::optional")]
    #[schema(minimum = 1)]
    pub offer_ttl_ms: Option<u64>,
    /// Most places that are served in a second. Default: no limit.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::optional")]
    #[schema(minimum = 1, maximum = 1_000_000)]
    pub per_second: Option<u32>,
    /// Most units that one place may ask for: 1–16. Default: 1.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::optional")]
    #[schema(minimum = 1, maximum = 16)]
    pub max_quantity: Option<u32>,
    /// Most tickets that the line ever gives out: up to 50,000,000. Default: 1,000,000.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::optional")]
    #[schema(minimum = 1, maximum = 50_000_000)]
    pub max_places: Option<u32>,
    /// Allows a new draw outside mode `keys`, where one person can join under many names.
    #[serde(default, skip_serializing_if = "is_false")]
    pub any_name: bool,
}

/// Body of `POST /v1/skus/{sku}/line/draw`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DrawLine {
    /// The public number that the line's `beacon` names, spelled as that says.
    #[schema(min_length = 1, max_length = 500, pattern = "^[!-~]+( [!-~]+)*$")]
    pub beacon: String,
}

/// A line as everybody sees it, at log index `index`. Hashes and the secret are lower-case hex.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Board {
    /// The SKU's name.
    pub sku: String,
    /// How the line decides whose turn it is.
    pub order: LineOrder,
    /// Whether the SKU is on sale. Only then are places served.
    pub state: SaleState,
    /// When the sale starts or started.
    pub opens_at: Option<Time>,
    /// Tickets given out.
    pub joined: u32,
    /// Places that wait.
    pub waiting: u32,
    /// Places that got an order.
    pub served: u32,
    /// The first rank whose turn has not come.
    pub front: u32,
    /// Places before the front that wait for several units together.
    pub aside: u32,
    /// Units that no order has.
    pub available: u64,
    /// Units in held orders. Those that come back go to the next in line.
    pub held: u64,
    /// Whether nothing is held, and too little is available for any waiting place: only cancellations or new stock can help.
    #[serde(rename = "final")]
    pub is_final: bool,
    /// Whether an operator has ended the line: its places and its roll are gone.
    pub ended: bool,
    /// How long an offer is held, in milliseconds; `null` if the SKU's `hold_ttl_ms` applies.
    pub offer_ttl_ms: Option<u64>,
    /// Most places that are served in a second.
    pub per_second: Option<u32>,
    /// Most units that one place may ask for.
    pub max_quantity: u32,
    /// Most tickets that the line gives out.
    pub max_places: u32,
    /// The draw; `null` if the order is `arrival`.
    pub draw: Option<Draw>,
    /// Log index at which the board was read.
    pub index: u64,
    /// The board includes every change acknowledged up to this cluster time, in milliseconds.
    pub as_of_ms: u64,
}

/// What is public of a draw. A field that is not `null` never changes once somebody has joined.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Draw {
    /// Buyers who join before this time are in the draw.
    pub draw_at: Time,
    /// Names the public number.
    pub beacon: Option<String>,
    /// SHA-256 of `secret`.
    pub commitment: String,
    /// From `draw_at` on: how many tickets are in the draw.
    pub drawn: Option<u32>,
    /// From `draw_at` on: the hash chain over their receipts.
    pub roll: Option<String>,
    /// After the draw: the public number, if the line has a `beacon`.
    pub number: Option<String>,
    /// After the draw: the random bytes that the line got when it was set.
    pub secret: Option<String>,
    /// After the draw: the seed of the shuffle.
    pub seed: Option<String>,
    /// Without a `beacon`: what this draw does not prove, for people.
    pub caveat: Option<String>,
}

/// Query of `GET /v1/skus/{sku}/line/roll`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct RollQuery {
    /// The first ticket of the page. Default: 0.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::parameter")]
    pub from: Option<u32>,
}

/// Up to 1,000 tickets of a line. It names no buyer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Roll {
    /// The first ticket of the page.
    pub from: u32,
    /// The receipts of the tickets from `from` on, in hex.
    pub receipts: Vec<String>,
    /// The tickets of this page that got an order.
    pub served: Vec<u32>,
    /// The board's `front` when the page was read.
    pub front: u32,
    /// `from` of the next page. Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<u32>,
}

impl Board {
    /// The settings of the line, to change some and send them back.
    pub fn settings(&self) -> SetLine {
        SetLine {
            order: self.order,
            draw_at: self.draw.as_ref().map(|draw| draw.draw_at),
            beacon: self.draw.as_ref().and_then(|draw| draw.beacon.clone()),
            offer_ttl_ms: self.offer_ttl_ms,
            per_second: self.per_second,
            max_quantity: Some(self.max_quantity),
            max_places: Some(self.max_places),
            any_name: false,
        }
    }
}

impl fmt::Display for LineOrder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Arrival => "arrival",
            Self::Draw => "draw",
        })
    }
}
