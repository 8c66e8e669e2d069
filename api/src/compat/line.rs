//! The settings of a line without the format of its beacon.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::order::is_false;
use crate::{Board, LineOrder, LineSettings, Time, whole};

/// The settings of a line, without the `beacon_format` of [`LineSettings`].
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

impl From<SetLine> for LineSettings {
    fn from(SetLine { order, draw_at, beacon, offer_ttl_ms, per_second, max_quantity, max_places, any_name }: SetLine) -> Self {
        Self { order, draw_at, beacon, beacon_format: None, offer_ttl_ms, per_second, max_quantity, max_places, any_name }
    }
}
