//! What a Desk reads of the replicated state.

use std::sync::Arc;

use crate::{
    Attempt, BatchOutcomes, BuyerHash, Incarnation, Inventory, KeyHash, KeyRecord, LogIndex, NodeId, Refusal, Seq, SessionId, SkuId,
    SkuView, Stamp, Stay,
};

/// Read access to the applied state of this node.
///
/// The state may be ahead of the last entry passed to the Desk, but never lags it, because entries are applied first. The state must
/// not change during one call of the Desk, so that all values read in that call are consistent.
pub trait Records {
    /// Looks up the order that was created, or partly returned, with this idempotency key.
    fn find(&self, key: KeyHash) -> Option<KeyRecord>;
    /// Returns the stock numbers of a SKU. The view's `slice` is the slice of this node's open session, or zero if there is none.
    fn view(&self, sku: SkuId) -> Option<SkuView>;
    /// Units held and confirmed by a buyer.
    fn buyer_units(&self, buyer: BuyerHash, sku: SkuId) -> u32;
    /// Checks that the state has capacity for one more order of a buyer. Fails with [`Refusal::Capacity`].
    fn has_room(&self, buyer: Option<BuyerHash>) -> Result<(), Refusal>;
    /// The index of the last applied entry, and the cluster time at that entry.
    fn applied(&self) -> (LogIndex, Stamp);
    /// The number of SKU ids that were ever assigned. The ids are `0..sku_count`, and some of them may belong to removed SKUs.
    fn sku_count(&self) -> u32;
    /// The latest session of this node, open or closed.
    fn session(&self) -> Option<SessionNow>;
    /// Whether the operators want this node to sell nothing: it is drained or being removed.
    fn is_retired(&self) -> bool;
    /// The whole state, for orders that cannot be decided from the view of a single SKU.
    fn state(&self) -> &Inventory;
}

/// A node's latest session in the state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SessionNow {
    /// The session's id: the index of the entry that opened it.
    pub session: SessionId,
    /// The incarnation (the start count of the node's disk) of the process that requested the session.
    pub incarnation: Incarnation,
    /// Number of the session within that process.
    pub attempt: Attempt,
    /// Whether the session is still open.
    pub open: bool,
    /// Sequence number of the session's last batch; zero before the first.
    pub last_seq: Seq,
    /// Outcomes of the session's last batch.
    pub last: Option<Arc<BatchOutcomes>>,
}

/// The state as one node's Desk reads it.
#[derive(Clone, Copy)]
pub struct NodeRecords<'a> {
    inventory: &'a Inventory,
    node: NodeId,
}

impl<'a> NodeRecords<'a> {
    /// Wraps `inventory` for the Desk of `node`.
    pub fn new(inventory: &'a Inventory, node: NodeId) -> Self {
        Self { inventory, node }
    }
}

impl Records for NodeRecords<'_> {
    fn find(&self, key: KeyHash) -> Option<KeyRecord> {
        self.inventory.find_key(key).or_else(|| self.inventory.find_part_key(key))
    }

    fn view(&self, sku: SkuId) -> Option<SkuView> {
        let session = self.inventory.session_of(self.node).filter(|session| session.open);
        self.inventory.view(sku, session.map(|session| session.id))
    }

    fn buyer_units(&self, buyer: BuyerHash, sku: SkuId) -> u32 {
        self.inventory.buyer_units(buyer, sku)
    }

    fn has_room(&self, buyer: Option<BuyerHash>) -> Result<(), Refusal> {
        self.inventory.has_room(buyer)
    }

    fn applied(&self) -> (LogIndex, Stamp) {
        (self.inventory.last_index(), self.inventory.clock())
    }

    fn sku_count(&self) -> u32 {
        self.inventory.sku_numbers()
    }

    fn session(&self) -> Option<SessionNow> {
        self.inventory.session_of(self.node).map(|session| SessionNow {
            session: session.id,
            incarnation: session.incarnation,
            attempt: session.attempt,
            open: session.open,
            last_seq: session.last_seq,
            last: session.last_batch.clone(),
        })
    }

    fn is_retired(&self) -> bool {
        self.inventory.member_records().get(self.node).is_some_and(|record| record.drained || record.stay != Stay::Here)
    }

    fn state(&self) -> &Inventory {
        self.inventory
    }
}
