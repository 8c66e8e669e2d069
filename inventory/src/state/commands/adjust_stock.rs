//! `AdjustStock`: adds or removes stock, all or nothing. Units are removed from the pool.
//!
//! An adjustment's idempotency key is remembered for `idempotency_ttl`, and a repeated adjustment has no further effect. When the table of
//! keys is full, new adjustments are refused instead of old keys evicted, so no adjustment is ever applied twice.

use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::state::hashing::{Domain, Keyed};
use crate::state::limits::MAX_TEXT_CHARS;
use crate::state::tables::records::Adjustment;
use crate::{AdjustStock, Fingerprint, KeyHash, MapRefusal, SkuDone, SkuId, SkuRefusal, Stamp};

/// The fields common to all changes of stock, such as adjusting it or blocking seats.
pub(in crate::state) struct Change<'a> {
    pub(in crate::state) sku: SkuId,
    pub(in crate::state) key: &'a str,
    pub(in crate::state) fingerprint: Fingerprint,
    pub(in crate::state) reason: &'a str,
    pub(in crate::state) reference: Option<&'a str>,
}

impl Inventory {
    /// Whether an adjustment with this key was made, and is still remembered at `now`.
    pub fn has_adjustment(&self, key: &str, now: Stamp) -> bool {
        self.adjustments.get(self.adjustment_key(key)).is_some_and(|made| now < made.kept_until(self.params().idempotency_ttl))
    }

    pub(in crate::state) fn adjust_stock(&mut self, cx: &mut EntryContext, adjust: &AdjustStock) -> Result<SkuDone, SkuRefusal> {
        let sku = self.skus.get(adjust.sku).ok_or(SkuRefusal::Unknown)?;
        if sku.has_plan() {
            return Err(MapRefusal::StockWithPlan.into());
        }
        let (fingerprint, reference) = (self.adjustment_fingerprint(adjust), adjust.reference.as_deref());
        let change = Change { sku: sku.id, key: &adjust.key, fingerprint, reason: &adjust.reason, reference };
        let too_much = adjust.delta > 0 && sku.stock.checked_add_signed(adjust.delta).is_none_or(|stock| stock > self.params().max_stock);
        let done =
            self.validate_change_of_stock(cx, &change, adjust.delta != 0 && !too_much && texts_in_bounds(change.reason, reference))?;
        if done.replayed {
            return Ok(done);
        }
        if sku.pool.checked_add_signed(adjust.delta).is_none() {
            return Err(SkuRefusal::AdjustmentRefused { takeable: sku.pool });
        }
        // Validation is done: change the state.
        self.change_stock(cx, &change, adjust.delta, done);
        Ok(done)
    }

    /// Checks a change of stock: its idempotency key, whether its values are in bounds, and whether the table of remembered adjustments has
    /// room for it. A repeated change gets its original outcome.
    pub(in crate::state) fn validate_change_of_stock(
        &self,
        cx: &EntryContext,
        change: &Change<'_>,
        is_in_bounds: bool,
    ) -> Result<SkuDone, SkuRefusal> {
        let sku = self.skus.get(change.sku).ok_or(SkuRefusal::Unknown)?;
        match self.adjustments.get(self.adjustment_key(change.key)) {
            Some(same) if same.fingerprint == change.fingerprint => Ok(SkuDone { replayed: true, ..same.done }),
            _ if !is_in_bounds => Err(SkuRefusal::OutOfBounds),
            _ if self.fill_of_adjustments().is_full() => Err(SkuRefusal::Capacity),
            Some(_) => Err(SkuRefusal::KeyReused),
            None => Ok(SkuDone { sku: sku.id, version: sku.version, replayed: false, index: cx.index }),
        }
    }

    /// Changes pool and stock by a validated `delta`, remembers the idempotency key, and records the event.
    pub(in crate::state) fn change_stock(&mut self, cx: &mut EntryContext, change: &Change<'_>, delta: i64, done: SkuDone) {
        let (key, record) = (self.adjustment_key(change.key), Adjustment { fingerprint: change.fingerprint, done, made: cx.clock });
        self.adjustments.insert(key, record);
        self.adjustment_deadlines.push(record.kept_until(self.params().idempotency_ttl), key);
        self.move_stock(cx, change.sku, delta, change.reason, change.reference);
    }

    fn adjustment_key(&self, key: &str) -> KeyHash {
        KeyHash(Keyed::new(self.secret(), Domain::AdjustmentKey).bytes(key.as_bytes()).wide())
    }

    fn adjustment_fingerprint(&self, adjust: &AdjustStock) -> Fingerprint {
        let mut hash = Keyed::new(self.secret(), Domain::Adjustment);
        hash.u64(u64::from(adjust.sku.0)).u64(adjust.delta.cast_unsigned()).bytes(adjust.reason.as_bytes());
        hash.u64(u64::from(adjust.reference.is_some())).bytes(adjust.reference.as_deref().unwrap_or_default().as_bytes());
        Fingerprint(hash.narrow())
    }
}

pub(in crate::state) fn texts_in_bounds(reason: &str, reference: Option<&str>) -> bool {
    reference.is_none_or(|reference| reference.chars().count() <= MAX_TEXT_CHARS) && (1..=MAX_TEXT_CHARS).contains(&reason.chars().count())
}
