//! Loads the records that the next requests of a batch need into the processor's cache. It changes no record, and decides nothing.

use smallvec::SmallVec;

use crate::state::Inventory;
use crate::state::batch_hashes::RequestHashes;
use crate::state::limits::{READ_AHEAD, STEPS_AHEAD};
use crate::state::prefetch::prefetch_all;
use crate::state::tables::pages::Packed;
use crate::{Level, Request};

impl Inventory {
    /// Call it before applying `requests[number]`.
    #[inline]
    pub(super) fn prefetch_before(&mut self, number: usize, requests: &[Request<'_>], hashes: &[RequestHashes]) {
        if number == 0 {
            requests.iter().zip(hashes).take(READ_AHEAD).for_each(|(request, hashes)| self.read_ahead(request, hashes));
        }
        if number.is_multiple_of(STEPS_AHEAD) {
            self.fetch_for_confirms(&requests[number..requests.len().min(number + STEPS_AHEAD)]);
        }
        if let Some((request, hashes)) = requests.get(number + READ_AHEAD).zip(hashes.get(number + READ_AHEAD)) {
            self.read_ahead(request, hashes);
        }
    }

    /// Prefetches the records of an order's idempotency key and of its buyer into the processor's cache. They load while the preceding
    /// requests are evaluated.
    #[inline]
    fn read_ahead(&self, request: &Request<'_>, hashes: &RequestHashes) {
        if matches!(request.bare(), Request::Order(_)) {
            self.ledger.keys.prefetch(hashes.key);
            self.ledger.buyers.prefetch(hashes.buyer);
        }
    }

    /// Prefetches the records that the confirms in `requests` need. A buyer pays minutes after ordering, so those records are no longer in
    /// the processor's cache.
    fn fetch_for_confirms(&mut self, requests: &[Request<'_>]) {
        let of_confirm =
            |request: &Request<'_>| if let Request::Confirm(step) = request.bare() { Packed::try_new(step.order) } else { None };
        let orders: SmallVec<Packed, STEPS_AHEAD> = requests.iter().filter_map(of_confirm).collect();
        if orders.len() < 2 {
            return;
        }
        // A confirm removes a hold and below level 13 inserts a payment. Both shift the records that follow in the same page of their
        // table, so prefetch those records too.
        for rest in self.ledger.held.fetch_with_hints(&orders) {
            prefetch_all(rest);
            if let Some((_, hold)) = rest.first() {
                hold.prefetch();
            }
        }
        if self.level < Level::PAYMENT_IN_RECORD {
            self.ledger.payments.fetch(&orders).for_each(prefetch_all);
        }
        // A record may reach into the cache line in which the next one begins.
        self.ledger.orders.fetch_with_hints(&orders).for_each(|rest| prefetch_all(&rest[..rest.len().min(2)]));
    }
}
