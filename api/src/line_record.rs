//! The public record of a line: what became of each ticket, and who caused that.

use std::fmt;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::Roll;

/// Answer to `GET /v1/skus/{sku}/line/roll`: the fields of a [`Roll`], and what became of its tickets.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct RollPage {
    /// The receipts.
    #[serde(flatten)]
    pub roll: Roll,
    /// The tickets of this page in ascending order, without those that wait for their turn unchanged.
    #[serde(default)]
    pub record: Vec<TicketRecord>,
}

/// What became of one ticket. It names no buyer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct TicketRecord {
    /// The ticket.
    pub ticket: u32,
    /// What became of it.
    pub fate: TicketFate,
    /// Who caused the fate `returned`, `left` or `removed`. Absent if that was before level 6.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by: Option<Party>,
    /// The shop or operator that changed what the place asks for, returned a part of its order, or made an exchange whose freed unit served a
    /// later rank.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub changed_by: Option<Party>,
    /// The shop or operator that exchanged its order, as for another size. The fate is that of the new order. Absent if that was before level 12.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub exchanged_by: Option<Party>,
}

/// What became of a ticket. Later releases may add values.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum TicketFate {
    /// Its turn has not come.
    Waiting,
    /// Its turn has come, and it waits for several units together.
    Aside,
    /// Its order is confirmed.
    Paid,
    /// Its offer is held.
    Held,
    /// Its offer expired.
    Expired,
    /// Its order was released or cancelled.
    Returned,
    /// It got an order before level 6, so nothing more is recorded.
    Served,
    /// It left before it got an order.
    Left,
    /// It was removed before it got an order.
    Removed,
    /// It was passed over, because an operator had refused its buyer.
    Refused,
    /// It was passed over, because its order would have exceeded a limit of its buyer.
    OverLimit,
    /// The waiting list began, and its buyer had not asked to stay. She gets her rank back by joining again.
    Lapsed,
    /// A value of a later release. No node sends it.
    #[serde(other)]
    Unknown,
}

/// Who made a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Party {
    /// The buyer, with a token.
    Buyer,
    /// A shop with its key, or any caller without a key.
    Shop,
    /// An operator with a key.
    Operator,
    /// A value of a later release. No node sends it.
    #[serde(other)]
    Unknown,
}

impl RollPage {
    /// Both in one answer.
    pub fn new(roll: Roll, record: Vec<TicketRecord>) -> Self {
        Self { roll, record }
    }
}

impl TicketRecord {
    /// A record that names nobody.
    pub fn new(ticket: u32, fate: TicketFate) -> Self {
        Self { ticket, fate, by: None, changed_by: None, exchanged_by: None }
    }

    /// Whether a shop or an operator has ended or changed the place or its offer. That helps the ranks behind it.
    pub fn is_intervention(&self) -> bool {
        self.fate == TicketFate::Refused || self.changed_by.is_some() || self.by.is_some_and(|by| by != Party::Buyer)
    }
}

impl TicketFate {
    /// Whether the ticket got an order.
    pub fn has_order(self) -> bool {
        matches!(self, Self::Paid | Self::Held | Self::Expired | Self::Returned | Self::Served)
    }
}

impl fmt::Display for TicketFate {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}

impl fmt::Display for Party {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.serialize(f)
    }
}
