//! Gaps in the history of orders, and how lists and the change feed name them.

use std::fmt;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::order::{is_false, metadata};
use crate::{ChangeEvent, EventId, FeedChange, LineInfo, Metadata, OrderInfo, OrderStatus, Time};

/// Log entries whose events are missing: orders, changes of their status, and acts of operators.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct HistoryGap {
    /// Log index of the first entry.
    pub from: u64,
    /// Log index of the last entry.
    pub through: u64,
    /// When an operator accepted the loss. Absent until then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub accepted_at: Option<Time>,
    /// Only in the feed: these entries are not lost, but an operator has dropped all history before this time.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub dropped_before: Option<Time>,
}

/// Answer to `POST /v1/cluster/gaps`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct GapList {
    /// All accepted gaps, oldest first.
    pub gaps: Vec<HistoryGap>,
}

/// Body of `POST /v1/cluster/history/fill`. `holdfast history fill` makes it from a backup.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct FillHistory {
    /// The cluster that was backed up.
    pub cluster_id: String,
    /// A block of history in the format of a backup file, in Base64.
    pub block: String,
}

impl FillHistory {
    /// A request with the bytes of one block.
    pub fn new(cluster_id: String, block: &[u8]) -> Self {
        Self { cluster_id, block: STANDARD.encode(block) }
    }

    /// The bytes of the block; none if it is not Base64.
    pub fn block_bytes(&self) -> Option<Vec<u8>> {
        STANDARD.decode(&self.block).ok()
    }
}

/// Answer to `POST /v1/cluster/history/fill`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct HistoryFilled {
    /// The history that the answering node still lacks, oldest first.
    pub lacks: Vec<HistoryGap>,
}

/// An order that may have changed within an accepted gap. It may be confirmed, or ended, or have fewer units by now.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct UnknownOrder {
    /// The order's id.
    pub id: String,
    /// The shop's identifier of the buyer.
    pub buyer: String,
    /// The last lines that are known.
    pub lines: Vec<LineInfo>,
    /// Cluster time at which the order was accepted.
    pub created_at: Time,
    /// The shop's own number of the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// What the shop noted on the order.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "metadata::optional")]
    #[schema(value_type = Option<Object>)]
    pub metadata: Option<Metadata>,
    /// The id of the payment that confirmed the order, if that is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub payment: Option<String>,
    /// The id of the order that this one has replaced.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaces: Option<String>,
    /// The id of the order that has replaced this one, if that is known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaced_by: Option<String>,
    /// Whether the buyer was erased. Then `buyer` is empty.
    #[serde(default, skip_serializing_if = "is_false")]
    pub erased: bool,
}

/// The event `history-gap` of the change feed. It takes the place of the events that an accepted gap has lost or an operator has dropped, or of
/// one later event whose order was among them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct GapEvent {
    /// Log index: the gap's last, or that of the later event.
    pub index: u64,
    /// Position within the log entry.
    pub position: u16,
    /// Cluster time at which the gap was accepted, or that of the later event.
    pub at: Time,
    /// Always `history-gap`.
    #[serde(rename = "type")]
    kind: GapType,
    /// The gap.
    pub gap: HistoryGap,
    /// The order of the later event.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub order_id: Option<String>,
    /// That order's status after the event.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub status: Option<OrderStatus>,
}

/// The type of a [`GapEvent`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "kebab-case")]
enum GapType {
    HistoryGap,
}

/// Anything that the change feed sends.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, ToSchema)]
#[serde(untagged)]
#[non_exhaustive]
#[allow(clippy::large_enum_variant, reason = "nearly every event is a change")]
pub enum FeedEvent {
    /// Something happened.
    Change(ChangeEvent),
    /// What happened is lost.
    Gap(GapEvent),
}

impl HistoryGap {
    /// The entries `from..=through`.
    pub fn new(from: u64, through: u64, accepted_at: Option<Time>) -> Self {
        Self { from, through, accepted_at, dropped_before: None }
    }
}

impl fmt::Display for HistoryGap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "index {} to {}", self.from, self.through)
    }
}

impl GapList {
    /// A list of these gaps.
    pub fn new(gaps: Vec<HistoryGap>) -> Self {
        Self { gaps }
    }
}

impl From<OrderInfo> for UnknownOrder {
    fn from(
        OrderInfo { id, buyer, lines, created_at, reference, metadata, payment, replaces, replaced_by, erased, .. }: OrderInfo,
    ) -> Self {
        Self { id, buyer, lines, created_at, reference, metadata, payment, replaces, replaced_by, erased }
    }
}

impl GapEvent {
    /// The `event:` of the feed.
    pub const NAME: &str = "history-gap";

    /// An event about no single order.
    pub fn new(EventId { index, position }: EventId, at: Time, gap: HistoryGap) -> Self {
        Self { index, position, at, kind: GapType::HistoryGap, gap, order_id: None, status: None }
    }
}

impl FeedEvent {
    /// The refund, if the event is `refund-due`.
    pub fn refund(&self) -> Option<&crate::RefundRecord> {
        if let Self::Change(event) = self { event.change.refund() } else { None }
    }

    /// Reads the `data:` of an event.
    pub fn from_json(data: &[u8]) -> Result<Self, serde_json::Error> {
        let event: ChangeEvent = serde_json::from_slice(data)?;
        let gap = (event.change == FeedChange::Unknown).then(|| serde_json::from_slice(data).ok()).flatten();
        Ok(gap.map_or_else(|| Self::Change(event), Self::Gap))
    }

    /// Its position in history.
    pub fn id(&self) -> EventId {
        match self {
            Self::Change(event) => event.id(),
            Self::Gap(event) => EventId { index: event.index, position: event.position },
        }
    }

    /// Its cluster time.
    pub fn at(&self) -> Time {
        match self {
            Self::Change(event) => event.at,
            Self::Gap(event) => event.at,
        }
    }

    /// The `event:` of the feed.
    pub fn name(&self) -> &'static str {
        match self {
            Self::Change(event) => event.change.name(),
            Self::Gap(_) => GapEvent::NAME,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_gap_is_read_back_and_no_other_event_is_a_gap() {
        let gap = FeedEvent::Gap(GapEvent::new(EventId { index: 9, position: u16::MAX }, Time(0), HistoryGap::new(4, 9, Some(Time(0)))));
        let text = serde_json::to_string(&gap).unwrap();
        assert!(text.contains(r#""type":"history-gap","gap":{"from":4,"through":9,"#), "{text}");
        assert_eq!(FeedEvent::from_json(text.as_bytes()).unwrap(), gap);
        let newer = FeedEvent::from_json(text.replace("history-gap", "history-found").as_bytes()).unwrap();
        assert!(matches!(newer, FeedEvent::Change(event) if event.change == FeedChange::Unknown));
    }
}
