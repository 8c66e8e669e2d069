//! The part of the applied state that the reconciler reads.

use crate::{Inventory, Mode, NodeId, SessionId, SkuId, Stamp};

/// The applied state of the leader.
pub trait Stock {
    /// The members that may sell.
    fn sellers(&self) -> Vec<NodeId>;
    /// A member's share of the stock, relative to the others. `None` if there is no member record.
    fn weight(&self, node: NodeId) -> Option<u32>;
    /// The open sessions, at most one per node.
    fn open_sessions(&self) -> Vec<(NodeId, SessionId)>;
    /// The number of SKU ids that were ever assigned. The ids are `0..sku_count`, and some of them may belong to removed SKUs.
    fn sku_count(&self) -> u32;
    /// The pool and slices of one SKU; `None` if there is no such SKU.
    fn sku_stock(&self, sku: SkuId) -> Option<SkuStock>;
    /// The earliest stamp at which an entry would expire a hold, or draw or serve a waiting line.
    fn next_deadline(&self) -> Option<Stamp>;
    /// The earliest stamp at which an entry would remove an idempotency key, an order or an adjustment from the state.
    fn next_forgetting(&self) -> Option<Stamp>;
    /// A SKU becomes pooled when it has fewer than this many available units for each member that may sell.
    fn pooled_below_per_node(&self) -> u64;
    /// A SKU becomes sliced when it has at least this many available units for each member that may sell.
    fn sliced_above_per_node(&self) -> u64;
}

/// The units of one SKU that are for sale, in pool and slices.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SkuStock {
    /// The SKU that these numbers describe.
    pub sku: SkuId,
    /// Whether the SKU is sliced or pooled.
    pub mode: Mode,
    /// See [`Sku::stays_pooled`](crate::Sku::stays_pooled).
    pub stays_pooled: bool,
    /// Units that no node has.
    pub pool: u64,
    /// Units of each open session. Sessions without units may be missing.
    pub slices: Vec<(SessionId, u64)>,
}

impl SkuStock {
    /// Pool and slices together.
    pub fn available(&self) -> u64 {
        self.slices.iter().fold(self.pool, |sum, (_, units)| sum.saturating_add(*units))
    }

    /// Units of one session.
    pub fn slice(&self, session: SessionId) -> u64 {
        self.slices.iter().find(|(id, _)| *id == session).map_or(0, |(_, units)| *units)
    }
}

impl Stock for Inventory {
    fn sellers(&self) -> Vec<NodeId> {
        Inventory::sellers(self)
    }

    fn weight(&self, node: NodeId) -> Option<u32> {
        self.member_records().get(node).map(|record| record.weight)
    }

    fn open_sessions(&self) -> Vec<(NodeId, SessionId)> {
        self.sessions().filter(|session| session.open).map(|session| (session.node, session.id)).collect()
    }

    fn sku_count(&self) -> u32 {
        self.sku_numbers()
    }

    fn sku_stock(&self, sku: SkuId) -> Option<SkuStock> {
        let sku = self.sku(sku)?;
        let slices = sku.slices.iter().map(|slice| (slice.session, slice.units)).collect();
        Some(SkuStock { sku: sku.id, mode: sku.mode, stays_pooled: sku.stays_pooled(), pool: sku.pool, slices })
    }

    fn next_deadline(&self) -> Option<Stamp> {
        Inventory::next_deadline(self)
    }

    fn next_forgetting(&self) -> Option<Stamp> {
        Inventory::next_forgetting(self)
    }

    fn pooled_below_per_node(&self) -> u64 {
        self.params().pooled_below_per_node
    }

    fn sliced_above_per_node(&self) -> u64 {
        self.params().sliced_above_per_node
    }
}
