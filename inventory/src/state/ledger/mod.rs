//! The unit counts of the SKUs and the tables of orders, with all code that can change them.
//!
//! *Architecture invariant:* the rest of the state can only read both. The fields of [`Ledger`] are private to this folder, and so is every
//! function that writes a count of a [`Sku`](sku::Sku). A feature or a command decides, and then calls one of these:
//!
//! | to | call | in |
//! |---|---|---|
//! | begin an order | `accept` | `requests/order.rs` |
//! | end a hold | `end_hold` | `requests/transition.rs` |
//! | begin and confirm a pending exchange | `accept_pending`; `confirm_pending` | `requests/pending.rs`, `requests/confirm.rs` |
//! | confirm an expired order | `carry_out_late` | `requests/late_confirm.rs` |
//! | cancel an order | `carry_out_cancel`, `return_confirmed` | `requests/cancel.rs` |
//! | record the refund of a cancel or an exchange | `record_cancelled`, `record_exchange` | `requests/refund.rs` |
//! | return some units of an order | `reduce_order`, `remember_return` | `amend.rs` |
//! | change an order's record | `mark_replaced`, `remember_again`, `mask_order`, `keep_erased_buyer` | `amend.rs` |
//! | keep a payment; forget an order | `keep_payment`; `forget_keyless` | `payments.rs`, `sweep/forget_orders.rs` |
//! | make the sweep look at holds again | `unpark_holds`, `refile_holds` | `amend.rs` |
//! | change the stock | `move_stock`, `clear_stock` | `stock.rs` |
//! | move units between pool and slices | `grant_slice`, `pool_slices`, `pool_slices_of` | `stock.rs` |
//!
//! `apply` runs the `requests` of a batch and the `sweep`. Snapshots and a restore use `stored`. `read_ahead` only prefetches.

pub(super) mod amend;
mod marks;
mod payments;
mod read_ahead;
pub(super) mod requests;
pub(super) mod sku;
mod stock;
mod stored;
mod sweep;

use std::sync::Arc;

use self::requests::pending::PendingIndex;
use super::limits::{HOLD_GRANULE, KEEP_GRANULE};
use super::tables::deadlines::Deadlines;
use super::tables::gradual_map::GradualMap;
use super::tables::pages::{Packed, Pages};
use super::tables::records::{Buyer, Hold, KeyEntry, Marks, OrderRecord, PartEntry, Pending, SpareHolds};
use crate::{BuyerHash, Fingerprint, KeyHash, Seats, Secret};

/// The tables of orders. Never make a field visible outside this folder, or lend one mutably.
#[derive(Clone)]
pub(super) struct Ledger {
    keys: GradualMap<KeyHash, KeyEntry>,
    orders: Pages<OrderRecord>,
    held: Pages<Hold>,
    spare_holds: SpareHolds,
    /// The seats of each held order that has any. For all other orders the state keeps only a fingerprint of the seats.
    held_seats: Pages<Seats>,
    /// The payments from before `Level::PAYMENT_IN_RECORD`. Empty below `Level::PAYMENT_IDS`.
    payments: Pages<Fingerprint>,
    buyers: GradualMap<BuyerHash, Buyer>,
    /// Idempotency keys of partial returns. Empty below `Level::PARTIAL_RETURNS`.
    parts: GradualMap<KeyHash, PartEntry>,
    /// For each erased order, the hash of its buyer's name, so that a cancel can still lower the units counted towards that buyer's limits.
    /// Empty below `Level::ERASED_ORDERS_STAY`.
    erased_buyers: Pages<BuyerHash>,
    /// For each held or expired order that named a presale, the hash of the presale's name. See `Level::HOLDS_KEEP_PRESALE`.
    presales: Pages<Fingerprint>,
    /// Empty below `Level::RESEATING`.
    marks: Pages<Marks>,
    /// By their holds. Empty below `Level::PENDING_EXCHANGES`.
    pending: Pages<Arc<Pending>>,
    pending_index: PendingIndex,
    hold_deadlines: Deadlines<Packed>,
    key_deadlines: Deadlines<KeyHash>,
    order_deadlines: Deadlines<Packed>,
    part_deadlines: Deadlines<KeyHash>,
    /// Number of remembered orders whose idempotency key is forgotten. They count towards the limit on remembered orders.
    keyless: u64,
    /// The shard of the hash map `buyers` in which the next tick looks for buyers to forget.
    buyer_cursor: usize,
}

impl Ledger {
    pub(super) fn new(secret: Secret) -> Self {
        Self {
            keys: GradualMap::new(secret),
            orders: Pages::new(secret),
            held: Pages::new(secret),
            spare_holds: SpareHolds::default(),
            held_seats: Pages::new(secret),
            payments: Pages::new(secret),
            buyers: GradualMap::new(secret),
            parts: GradualMap::new(secret),
            erased_buyers: Pages::new(secret),
            presales: Pages::new(secret),
            marks: Pages::new(secret),
            pending: Pages::new(secret),
            pending_index: PendingIndex::default(),
            hold_deadlines: Deadlines::new(HOLD_GRANULE),
            key_deadlines: Deadlines::new(KEEP_GRANULE),
            order_deadlines: Deadlines::new(KEEP_GRANULE),
            part_deadlines: Deadlines::new(KEEP_GRANULE),
            keyless: 0,
            buyer_cursor: 0,
        }
    }

    pub(super) fn keys(&self) -> &GradualMap<KeyHash, KeyEntry> {
        &self.keys
    }

    pub(super) fn orders(&self) -> &Pages<OrderRecord> {
        &self.orders
    }

    pub(super) fn held(&self) -> &Pages<Hold> {
        &self.held
    }

    pub(super) fn held_seats(&self) -> &Pages<Seats> {
        &self.held_seats
    }

    pub(super) fn payments(&self) -> &Pages<Fingerprint> {
        &self.payments
    }

    pub(super) fn buyers(&self) -> &GradualMap<BuyerHash, Buyer> {
        &self.buyers
    }

    pub(super) fn parts(&self) -> &GradualMap<KeyHash, PartEntry> {
        &self.parts
    }

    pub(super) fn erased_buyers(&self) -> &Pages<BuyerHash> {
        &self.erased_buyers
    }

    pub(super) fn presales(&self) -> &Pages<Fingerprint> {
        &self.presales
    }

    pub(super) fn marks(&self) -> &Pages<Marks> {
        &self.marks
    }

    pub(super) fn pending(&self) -> &Pages<Arc<Pending>> {
        &self.pending
    }

    pub(super) fn hold_deadlines(&self) -> &Deadlines<Packed> {
        &self.hold_deadlines
    }

    pub(super) fn key_deadlines(&self) -> &Deadlines<KeyHash> {
        &self.key_deadlines
    }

    pub(super) fn order_deadlines(&self) -> &Deadlines<Packed> {
        &self.order_deadlines
    }

    pub(super) fn part_deadlines(&self) -> &Deadlines<KeyHash> {
        &self.part_deadlines
    }

    pub(super) fn keyless(&self) -> u64 {
        self.keyless
    }

    pub(super) fn buyer_cursor(&self) -> usize {
        self.buyer_cursor
    }
}
