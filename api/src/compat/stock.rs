//! The released adjustment, availability and audit of a SKU, which know no sales and no seats.

use serde::{Deserialize, Serialize};
use utoipa::{IntoParams, ToSchema};

use crate::adjustment::delta;
use crate::{AuditInfo, AvailabilityInfo, Consistency, NewAdjustment, SaleState, SkuKind, SliceUnits, Time, whole};

/// Body of `POST /v1/skus/{sku}/adjustments`, without the seats of [`NewAdjustment`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AdjustStock {
    /// Units to add; negative to remove units. Never 0. Either all of them are applied or none.
    #[serde(deserialize_with = "whole::number")]
    #[schema(schema_with = delta)]
    pub delta: i64,
    /// Why the stock changes: 1–200 characters, and not only blanks.
    #[schema(max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]*[^\x00-\x20\x7f-\xa0][^\x00-\x1f\x7f-\x9f]*$")]
    pub reason: String,
    /// The operator's own reference, such as a delivery note: at most 200 characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(max_length = 200, pattern = r"^[^\x00-\x1f\x7f-\x9f]*$")]
    pub reference: Option<String>,
}

/// Query of `GET /v1/skus/{sku}/availability`, without the journey of [`JourneyQuery`](crate::JourneyQuery).
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub struct AvailabilityQuery {
    /// How fresh the answer must be. Default: `local`.
    #[serde(default)]
    pub consistency: Consistency,
}

/// Answer to `GET /v1/skus/{sku}/availability`, without the sales of [`AvailabilityInfo`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Availability {
    /// The SKU's name.
    pub sku: String,
    /// Units that can be sold now, on all nodes together.
    pub available: u64,
    /// Units in held orders. They become available again if the hold expires or is released.
    pub held: u64,
    /// Whether no node has a unit to sell.
    pub sold_out: bool,
    /// Whether the SKU is sold out and no order holds units that could come back.
    #[serde(rename = "final")]
    pub is_final: bool,
    /// Whether the SKU is on sale.
    pub state: SaleState,
    /// When the sale starts or started.
    #[serde(default)]
    pub opens_at: Option<Time>,
    /// Log index at which these numbers were read.
    pub index: u64,
    /// The answer includes every change acknowledged up to this cluster time, in milliseconds.
    pub as_of_ms: u64,
    /// The SKU's title, if it has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// Most units that one buyer may have, if there is a limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub per_buyer_limit: Option<u32>,
    /// How long an order is held, in milliseconds. With 0 it is confirmed immediately. Older builds do not say.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hold_ttl_ms: Option<u64>,
    /// Places that wait in the line; absent if the SKU has none. While any wait, units go to them and orders are refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiting: Option<u32>,
}

/// Answer to `GET /v1/skus/{sku}/audit`, without the sales of [`AuditInfo`]. It is linearizable.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Audit {
    /// The SKU's name.
    pub sku: String,
    /// All units ever added, minus those removed.
    pub stock: u64,
    /// Units in the shared pool, assigned to no node.
    pub pool: u64,
    /// Units assigned to nodes, by session. Empty slices are omitted.
    pub slices: Vec<SliceUnits>,
    /// Units in held orders.
    pub held: u64,
    /// Units in confirmed orders.
    pub confirmed: u64,
    /// Whether `stock = pool + Σ slice + held + confirmed`.
    pub conserved: bool,
    /// Log index at which these numbers were read.
    pub index: u64,
    /// Digest of the replicated state at that index: 32 hexadecimal digits, equal on every node.
    pub digest: String,
}

impl Audit {
    /// Whether the numbers of this answer add up. Does not trust `conserved`.
    pub fn adds_up(&self) -> bool {
        AuditInfo::from(self.clone()).adds_up()
    }
}

impl From<AdjustStock> for NewAdjustment {
    fn from(released: AdjustStock) -> Self {
        Self { delta: Some(released.delta), reason: released.reason, reference: released.reference, ..Self::default() }
    }
}

impl From<Availability> for AvailabilityInfo {
    fn from(released: Availability) -> Self {
        let Availability {
            sku,
            available,
            held,
            sold_out,
            is_final,
            state,
            opens_at,
            index,
            as_of_ms,
            title,
            per_buyer_limit,
            hold_ttl_ms,
            waiting,
        } = released;
        Self {
            sku,
            available,
            held,
            sold_out,
            is_final,
            state,
            opens_at,
            index,
            as_of_ms,
            title,
            per_buyer_limit,
            hold_ttl_ms,
            waiting,
            kind: SkuKind::Goods,
            sale: None,
            top_sale: None,
            unlimited: false,
            closes_at: None,
            stopped: false,
            halt: None,
            call_off_index: None,
            presales: Vec::new(),
            seating: None,
            picture: None,
            from: None,
            to: None,
            skus: Vec::new(),
        }
    }
}

impl From<AvailabilityInfo> for Availability {
    fn from(successor: AvailabilityInfo) -> Self {
        let AvailabilityInfo {
            sku,
            available,
            held,
            sold_out,
            is_final,
            state,
            opens_at,
            index,
            as_of_ms,
            title,
            per_buyer_limit,
            hold_ttl_ms,
            waiting,
            ..
        } = successor;
        Self { sku, available, held, sold_out, is_final, state, opens_at, index, as_of_ms, title, per_buyer_limit, hold_ttl_ms, waiting }
    }
}

impl From<Audit> for AuditInfo {
    fn from(released: Audit) -> Self {
        let Audit { sku, stock, pool, slices, held, confirmed, conserved, index, digest } = released;
        Self {
            sku,
            stock,
            pool,
            slices,
            held,
            confirmed,
            conserved,
            index,
            digest,
            kind: SkuKind::Goods,
            sale: None,
            unlimited: false,
            seating: None,
            skus: Vec::new(),
        }
    }
}

impl From<AuditInfo> for Audit {
    fn from(successor: AuditInfo) -> Self {
        let AuditInfo { sku, stock, pool, slices, held, confirmed, conserved, index, digest, .. } = successor;
        Self { sku, stock, pool, slices, held, confirmed, conserved, index, digest }
    }
}
