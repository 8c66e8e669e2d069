//! The released lines of orders and returns, which know no seats.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::order::present;
use crate::{LineInfo, NewLine, ReturnLine, whole};

/// One line of a new order, without the seats of [`NewLine`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CreateLine<'a> {
    /// The SKU's name.
    #[serde(borrow)]
    #[schema(value_type = String, example = "tee-m", max_length = 128, pattern = r"^[^\x00-\x20\x7f-\xa0]([^\x00-\x1f\x7f-\xa0]*[^\x00-\x20\x7f-\xa0])?$")]
    pub sku: Cow<'a, str>,
    /// Number of units: 1–1,000.
    #[serde(deserialize_with = "whole::number")]
    #[schema(minimum = 1, maximum = 1000)]
    pub quantity: u32,
}

/// One line of an order, without the seats of [`LineInfo`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Line {
    /// The SKU's name.
    pub sku: String,
    /// Number of units.
    pub quantity: u32,
}

/// Body of `POST /v1/orders/{id}/release`, without the seats of [`ReleaseOrder`](crate::ReleaseOrder).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct ReturnUnits<'a> {
    /// The units to return; the order goes on with the rest. Default: all of them.
    #[serde(borrow, default, skip_serializing_if = "Option::is_none", deserialize_with = "present")]
    #[schema(value_type = Vec<CreateLine<'a>>, min_items = 1, max_items = 16)]
    pub lines: Option<Vec<CreateLine<'a>>>,
}

impl<'a> From<CreateLine<'a>> for NewLine<'a> {
    fn from(line: CreateLine<'a>) -> Self {
        Self::new(line.sku, line.quantity)
    }
}

impl<'a> From<CreateLine<'a>> for ReturnLine<'a> {
    fn from(line: CreateLine<'a>) -> Self {
        Self::new(line.sku, line.quantity)
    }
}

impl From<Line> for LineInfo {
    fn from(line: Line) -> Self {
        Self::new(line.sku, line.quantity)
    }
}

impl From<LineInfo> for Line {
    fn from(LineInfo { sku, quantity, .. }: LineInfo) -> Self {
        Self { sku, quantity }
    }
}

impl PartialEq<Line> for LineInfo {
    /// Compares SKU and units.
    fn eq(&self, other: &Line) -> bool {
        (&self.sku, self.quantity) == (&other.sku, other.quantity)
    }
}

/// Converts each of a list.
pub(super) fn each<T: Into<U>, U>(list: Vec<T>) -> Vec<U> {
    list.into_iter().map(Into::into).collect()
}
