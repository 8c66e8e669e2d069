//! Forgets per-buyer unit counts that no limit needs any more, and then buyers with an empty record. Each tick sweeps one shard of buyers.
//! An event records a forgotten buyer's latest order, so that the buyer's orders can still be listed.
//!
//! A buyer's count for a SKU is forgotten `buyer_retention` after the SKU or a sale above it closed. From [`Level::L1_SHOPS`] on, the count
//! for a SKU without a per-buyer limit is forgotten even while the SKU is on sale. That happens when the buyer has no remembered
//! idempotency key, and the last order is older than `buyer_retention` plus `idempotency_ttl`. So the state does not grow for ever in a
//! shop that never closes a SKU.
//!
//! From level 14 on, a SKU keeps all counts from an import until its next ordinary order, and while a pause outlasts its closing. From
//! level 16 on, a SKU with a limit keeps them for at least [`LIMIT_RETENTION`] after the close, so that a second phase does not double it.
//!
//! If the SKU sells again later, or gets a limit, a buyer's count starts at zero. Cancelling an older order then subtracts at most what was
//! counted since.

use crate::state::entry::EntryContext;
use crate::state::limits::LIMIT_RETENTION;
use crate::state::tables::records::{Bought, Buyer};
use crate::state::{Inventory, hooks};
use crate::{BuyerHash, EventKind, Level, Millis, SkuId};

impl Inventory {
    pub(in crate::state) fn forget_buyers(&mut self, cx: &mut EntryContext) {
        let changed = self.changed_buyers(cx);
        for (hash, buyer) in changed {
            if buyer.is_forgettable() {
                self.ledger.buyers.remove(hash);
                cx.record(EventKind::BuyerForgotten { buyer: hash, latest: buyer.latest.order() });
            } else {
                self.ledger.buyers.insert(hash, buyer);
            }
        }
        self.ledger.buyer_cursor = (self.ledger.buyer_cursor + 1) % self.ledger.buyers.shards();
        self.forget_erased_buyers();
    }

    /// Whether any units count towards the buyer's limits.
    pub(in crate::state) fn has_counts(&self, buyer: BuyerHash) -> bool {
        self.ledger.buyers.get(buyer).is_some_and(|buyer| buyer.bought().next().is_some())
    }

    /// An erased order keeps the hash of its buyer's name only so that a cancel can lower the units counted towards the buyer's limits.
    /// This removes the hash once no units are counted. Each call handles one page of `erased_buyers`. The digest serves as a random number
    /// to select the page, so that no cursor needs to be stored.
    fn forget_erased_buyers(&mut self) {
        let table = &self.ledger.erased_buyers;
        let pick = self.digest.checked_rem(table.page_keys().count() as u128).and_then(|pick| usize::try_from(pick).ok());
        let page = pick.and_then(|pick| table.page(table.page_keys().nth(pick)?)).unwrap_or_default();
        let needless: Vec<_> = page.iter().filter(|(_, buyer)| !self.has_counts(*buyer)).map(|(at, _)| *at).collect();
        for at in needless {
            self.ledger.erased_buyers.remove(at);
        }
    }

    /// Records the current time and log index in the timeline, from which [`forget_buyers`](Self::forget_buyers) tells an order's age.
    pub(in crate::state) fn note_time(&mut self, cx: &EntryContext) {
        if self.level >= Level::FORGETS_QUIET_BUYERS {
            let span = self.quiet_for();
            self.timeline.note(cx.clock, cx.index, span);
        }
    }

    /// How long after a buyer's last order the state forgets how many units the buyer has of SKUs without a per-buyer limit.
    fn quiet_for(&self) -> Millis {
        Millis(self.params().buyer_retention.0.saturating_add(self.params().idempotency_ttl.0))
    }

    /// Finds the buyers in the next shard of `buyers` that have unit counts to forget, or can be forgotten entirely. Returns their updated
    /// records, sorted by hash.
    fn changed_buyers(&self, cx: &EntryContext) -> Vec<(BuyerHash, Buyer)> {
        let quiet_since = self.timeline.last_older_than(cx.clock, self.quiet_for());
        let is_kept = |buyer: &Buyer, bought: &Bought| {
            let is_quiet = buyer.keys == 0 && buyer.latest.order().index <= quiet_since;
            hooks::keeps_counts(self, bought.sku) || !(self.is_long_closed(bought.sku) || is_quiet && self.is_unlimited(bought.sku))
        };
        let shard = self.ledger.buyers.sorted_shard(self.ledger.buyer_cursor);
        let loses = |buyer: &Buyer| buyer.is_forgettable() || !buyer.bought().all(|bought| is_kept(buyer, bought));
        let losing = shard.into_iter().filter(|(_, buyer)| loses(buyer));
        losing
            .map(|(hash, buyer)| {
                let mut changed = buyer.clone();
                changed.keep(|bought| is_kept(buyer, bought));
                (hash, changed)
            })
            .collect()
    }

    /// Whether the SKU has sold under a per-buyer limit, and has been closed for so long that the state forgets what its buyers have.
    pub fn forgets_counts(&self, sku: SkuId) -> bool {
        let has_sold = self.skus.get(sku).is_some_and(|sku| sku.confirmed > 0);
        has_sold && !self.is_unlimited(sku) && self.is_long_closed(sku) && !hooks::keeps_counts(self, sku)
    }

    /// Whether the SKU, or a sale above it, has been closed for as long as the state remembers what the SKU's buyers have.
    pub(in crate::state) fn is_long_closed(&self, sku: SkuId) -> bool {
        let closed = self.upwards(sku).filter_map(|sku| sku.closed_since(self.clock)).min();
        closed.is_some_and(|closed| {
            let is_limit_kept = self.level >= Level::LIMITS_OUTLAST_CLOSES && !self.is_unlimited(sku);
            let least = if is_limit_kept { LIMIT_RETENTION } else { Millis(0) };
            closed + self.params().buyer_retention.max(least) <= self.clock && self.paused_since(sku).is_none_or(|since| closed <= since)
        })
    }

    pub(in crate::state) fn is_unlimited(&self, sku: SkuId) -> bool {
        self.skus.get(sku).map(|sku| &sku.settings).is_none_or(|settings| {
            settings.per_buyer_limit.is_none() && settings.options.presales().iter().all(|presale| presale.per_buyer_limit.is_none())
        })
    }
}
