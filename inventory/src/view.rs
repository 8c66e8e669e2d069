//! Small copies of replicated state for the Desk, so that it decides without a lock on the state.

use serde::{Deserialize, Serialize};

use crate::{Fingerprint, LateConfirm, Millis, Mode, OrderRef, SkuId, Stamp, Version};

/// The numbers of one SKU at one applied index, as one session sees them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[allow(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub struct SkuView {
    /// The SKU that this view describes.
    pub sku: SkuId,
    /// Whether orders draw from slices or from the pool.
    pub mode: Mode,
    /// All units: in pool and slices, held and confirmed.
    pub stock: u64,
    /// Units in the pool: free units that are in no node's slice.
    pub pool: u64,
    /// Units in the slice of the session for which this view was made. Zero if the view was made without a session.
    pub slice: u64,
    /// Units in all slices together.
    pub slices: u64,
    /// Units of held orders.
    pub held: u64,
    /// Units of confirmed orders.
    pub confirmed: u64,
    /// First stamp at which the SKU sells.
    pub opens_at: Option<Stamp>,
    /// First stamp at which the SKU no longer sells.
    pub closes_at: Option<Stamp>,
    /// Whether an operator has stopped, paused or called off the sale of this SKU.
    pub stopped: bool,
    /// Whether it is paused or called off.
    pub is_halted: bool,
    /// Most units that one buyer may have, held and confirmed.
    pub per_buyer_limit: Option<u32>,
    /// How long an order is held. Zero: orders are confirmed at once.
    pub hold_ttl: Millis,
    /// What a confirm does after the hold has expired.
    pub late_confirm: LateConfirm,
    /// Version of the settings.
    pub version: Version,
    /// Number of places that wait in the SKU's waiting line.
    pub waiting: u32,
    /// Whether the SKU is a sale. If so, its held and confirmed units are the sums over the SKUs under it.
    pub is_sale: bool,
    /// The sale that the SKU belongs to.
    pub sale: Option<SkuId>,
    /// Whether the SKU has any presales, past or future.
    pub has_presales: bool,
    /// Whether the SKU has a seat plan of its own, rather than through a sale.
    pub has_plan: bool,
}

/// Whether a SKU is on sale at a given cluster time. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SaleState {
    /// The SKU is on sale.
    Open,
    /// The SKU is not on sale yet.
    NotOpen {
        /// First stamp at which the SKU sells.
        opens_at: Stamp,
    },
    /// The sale is over, or an operator has stopped it.
    Closed,
}

/// The state's record of an idempotency key. Only accepted orders have one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeyRecord {
    /// The order that was created with this key.
    pub order: OrderRef,
    /// Fingerprint of the original request, which tells a retry from a reuse of the key.
    pub fingerprint: Fingerprint,
}

impl SkuView {
    /// Units for sale: pool and all slices.
    pub fn available(&self) -> u64 {
        self.pool.saturating_add(self.slices)
    }

    /// Whether the SKU sells at `stamp`. If it is both not yet open and closed or stopped, the result is `NotOpen`, as in
    /// `Refusal::precedence`. A SKU that is paused or called off is closed in any case.
    pub fn sale_state(&self, stamp: Stamp) -> SaleState {
        match (self.opens_at, self.closes_at) {
            _ if self.is_halted => SaleState::Closed,
            (Some(opens_at), _) if stamp < opens_at => SaleState::NotOpen { opens_at },
            (_, Some(closes_at)) if stamp >= closes_at => SaleState::Closed,
            _ if self.stopped => SaleState::Closed,
            _ => SaleState::Open,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn view() -> SkuView {
        SkuView {
            sku: SkuId(0),
            mode: Mode::Sliced,
            stock: 10,
            pool: 3,
            slice: 2,
            slices: 5,
            held: 1,
            confirmed: 1,
            opens_at: Some(Stamp(100)),
            closes_at: Some(Stamp(200)),
            stopped: false,
            is_halted: false,
            per_buyer_limit: None,
            hold_ttl: Millis(0),
            late_confirm: LateConfirm::Refuse,
            version: Version(1),
            waiting: 0,
            is_sale: false,
            sale: None,
            has_presales: false,
            has_plan: false,
        }
    }

    #[test]
    fn a_sale_opens_at_its_first_stamp_and_is_closed_at_its_last() {
        let view = view();
        assert_eq!(view.sale_state(Stamp(99)), SaleState::NotOpen { opens_at: Stamp(100) });
        assert_eq!(view.sale_state(Stamp(100)), SaleState::Open);
        assert_eq!(view.sale_state(Stamp(199)), SaleState::Open);
        assert_eq!(view.sale_state(Stamp(200)), SaleState::Closed);
    }

    #[test]
    fn a_stopped_sale_is_closed_but_one_not_yet_open_says_so_first() {
        let view = SkuView { stopped: true, ..view() };
        assert_eq!(view.sale_state(Stamp(150)), SaleState::Closed);
        assert_eq!(view.sale_state(Stamp(50)), SaleState::NotOpen { opens_at: Stamp(100) });
    }
}
