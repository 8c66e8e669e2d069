//! The places of a line, for shops: pages of them, and the removal of one.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::{LinePlace, PlaceStatus, whole};

/// Query of `GET /v1/skus/{sku}/line/places`. The api listener requires `buyer`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[non_exhaustive]
pub struct PlacesQuery {
    /// The presale whose queue is meant. Default: the SKU's own queue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(pattern = "^[a-zA-Z0-9._-]{1,64}$")]
    pub presale: Option<String>,
    /// Only this buyer's latest place.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(pattern = "^[!-~]{1,255}$")]
    pub buyer: Option<String>,
    /// Only places that now have this status.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<PlaceStatus>,
    /// Only places with this tag. Not for a buyer's token.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(pattern = "^[!-~]{1,64}$")]
    pub tag: Option<String>,
    /// The first ticket to look at: `next` of the previous page. Default: 0.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::parameter")]
    pub from: Option<u32>,
    /// Maximum number of places on the page: 1–1,000. Default: 100.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "whole::parameter")]
    #[param(minimum = 1, maximum = 1000)]
    pub limit: Option<u32>,
}

/// A page of places, by ticket.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct PlacePage {
    /// The places, with `order_id`. Only a winner of seats has `order`. A page may be empty although a next one exists.
    pub places: Vec<LinePlace>,
    /// `from` of the next page. Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<u32>,
}

/// Query of `DELETE /v1/skus/{sku}/line/places`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[non_exhaustive]
pub struct RemovePlaceQuery {
    /// The presale whose queue is meant. Default: the SKU's own queue.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(pattern = "^[a-zA-Z0-9._-]{1,64}$")]
    pub presale: Option<String>,
    /// The buyer whose latest place is removed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[param(required = true, value_type = String, pattern = "^[!-~]{1,255}$")]
    pub buyer: Option<String>,
}
