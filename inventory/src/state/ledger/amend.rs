//! The changes that features and commands make to an order besides its steps. The caller has validated each, and records its event.

use std::sync::Arc;

use super::requests::transition::Found;
use super::sku::Taken;
use crate::planted::planted;
use crate::state::entry::EntryContext;
use crate::state::tables::pages::Packed;
use crate::state::tables::records::{HeldOrder, Hold, Marks, OrderRecord, PartEntry};
use crate::state::{Inventory, hashing, hooks};
use crate::{BuyerHash, BuyerName, Content, Fingerprint, KeyHash, Level, Order, OrderLine, OrderLines, OrderOptions, Seated, SkuId, Stamp};

/// A return of some units of an order, which keeps others.
pub(in crate::state) struct Reduction<'a> {
    pub(in crate::state) returned: &'a [OrderLine],
    /// The lines that the order keeps.
    pub(in crate::state) left: &'a OrderLines,
    /// The seats that the order keeps.
    pub(in crate::state) seats: &'a [Seated],
    /// The hold's own deadline from now on. None if the order is confirmed.
    pub(in crate::state) until: Option<Stamp>,
}

impl Inventory {
    /// Returns some units of an order that had this `content`. Its status stays. If it is held, the result is the order with its new lines.
    pub(in crate::state) fn reduce_order(
        &mut self,
        cx: &mut EntryContext,
        found: &Found,
        content: &Content<'_>,
        reduction: &Reduction<'_>,
    ) -> Option<Arc<Order>> {
        let (at, &Reduction { returned, left, seats, until }) = (found.at, reduction);
        // Only a catch-up reduces an erased order, whose other units still count for its buyer.
        let erased_buyer = self.ledger.erased_buyers.get(at).copied();
        self.put_back(cx, at, &content.buyer, returned, if found.held.is_some() { Taken::Held } else { Taken::Confirmed });
        if let Some(buyer) = erased_buyer {
            self.ledger.erased_buyers.insert(at, buyer);
        }
        let fingerprint = hashing::content_fingerprint(self.secret(), &Content { lines: left.clone(), ..content.clone() }, seats);
        self.ledger.orders.update(at, |record| record.content = fingerprint);

        let (held, until) = found.held.as_deref().zip(until)?;
        self.set_mark(at, Marks::REDUCED, self.level >= Level::BOOKS);
        // A hold that has returned a paused SKU may be parked under it.
        if until != held.until || hooks::deadline(self, held).paused_by.is_some() {
            self.ledger.hold_deadlines.push(until, at);
        }
        let reduced = HeldOrder { order: Order { lines: left.clone(), ..held.order.clone() }, until, ..held.clone() };
        let order = Arc::new(reduced.order.clone());
        self.ledger.held.update(at, |hold| *hold = Hold::new(reduced));
        if seats.is_empty() {
            self.ledger.held_seats.remove(at);
        } else {
            self.ledger.held_seats.update(at, |kept| *kept = seats.into());
        }
        Some(order)
    }

    /// Remembers a key of a partial return for `idempotency_ttl`.
    pub(in crate::state) fn remember_return(&mut self, cx: &EntryContext, key: KeyHash, entry: PartEntry) {
        self.ledger.parts.add(key, entry);
        self.ledger.part_deadlines.push(cx.clock + self.params().idempotency_ttl, key);
    }

    /// Notes that an order has ended because another one replaces it.
    pub(in crate::state) fn mark_replaced(&mut self, at: Packed) {
        planted!(RefundReplaced => return);
        self.ledger.orders.update(at, |record| record.replaced = true);
    }

    /// Remembers a forgotten order for one cancel window, like any paid order whose idempotency key is forgotten.
    pub(in crate::state) fn remember_again(&mut self, cx: &EntryContext, found: &Found) {
        self.ledger.orders.insert(found.at, OrderRecord { keyed: false, ..found.record });
        self.ledger.keyless += 1;
        self.ledger.order_deadlines.push(cx.clock + self.params().cancel_window, found.at);
    }

    /// Gives an erased order the fingerprint of its content without the buyer's name.
    pub(in crate::state) fn mask_order(&mut self, at: Packed, masked: Fingerprint) {
        self.ledger.orders.update(at, |record| record.content = masked.0);
        planted!(EraseForgetsPayment => { self.ledger.payments.remove(at); self.ledger.orders.update(at, |record| record.payment = None) });
    }

    /// Removes the buyer's name and the notes from a hold. Returns its order as it was, and its seats.
    pub(in crate::state) fn unname_hold(&mut self, at: Packed) -> Option<(Order, Vec<Seated>)> {
        let held = self.ledger.held.get(at)?.clone();
        let unnamed = Order { buyer: BuyerName::default(), ..held.order.clone() };
        self.ledger.held.update(at, |hold| *hold = Hold::new(HeldOrder::new(&unnamed, held.until, held.extended, &OrderOptions::NONE)));
        Some((held.order.clone(), self.ledger.held_seats.get(at).map_or_default(|seats| seats.to_vec())))
    }

    /// Keeps the hash of an erased order's buyer, if a cancel of the order may have to lower that buyer's counts.
    pub(in crate::state) fn keep_erased_buyer(&mut self, at: Packed, buyer: BuyerHash) {
        planted!(ErasedStaysCounted => return);
        if self.has_counts(buyer) {
            self.ledger.erased_buyers.insert(at, buyer);
        }
    }

    /// Makes the holds that the sweep has parked under a paused SKU due at `clock`. The sweep then computes their deadlines again.
    pub(in crate::state) fn unpark_holds(&mut self, sku: SkuId, clock: Stamp) {
        self.ledger.hold_deadlines.unpark(sku.0, clock);
    }

    /// Files the chosen holds under their own deadlines again. Call it when a deadline that a feature has moved becomes earlier.
    pub(in crate::state) fn refile_holds(&mut self, is_chosen: impl Fn(&Order) -> bool) {
        for (at, held) in self.ledger.held.records_from(Packed(0)).filter(|(_, held)| is_chosen(&held.order)) {
            self.ledger.hold_deadlines.push(held.until, *at);
        }
    }
}
