//! `Block`: takes seats off sale, or puts them back; all or none. Only seats that are free on all legs can be blocked.
//!
//! Blocking is an adjustment: it has an idempotency key and records an adjustment event. The stock of a hall (a SKU with seats but no
//! stops) changes by the number of seats. A train's stock does not change.

use crate::seat::repeated;
use crate::state::Inventory;
use crate::state::commands::adjust_stock::{Change, texts_in_bounds};
use crate::state::entry::EntryContext;
use crate::state::hashing::{Domain, Keyed};
use crate::state::ledger::sku::Use;
use crate::{Block, EventKind, Fingerprint, MAX_BLOCK_SEATS, MapRefusal, Seat, SkuDone, SkuRefusal, codec};

impl Inventory {
    pub(in crate::state) fn block(&mut self, cx: &mut EntryContext, block: &Block) -> Result<SkuDone, SkuRefusal> {
        let Block { sku, blocked, reason, reference, key, seats } = block;
        let is_in_bounds = (1..=MAX_BLOCK_SEATS).contains(&seats.len()) && texts_in_bounds(reason, reference.as_deref());
        let mut seats = seats[..seats.len().min(MAX_BLOCK_SEATS + 1)].to_vec();
        seats.sort_unstable();
        let said = codec::encode(&(sku, &seats, blocked, reason, reference));
        let fingerprint = Fingerprint(Keyed::new(self.secret(), Domain::Block).bytes(&said).narrow());
        let change = Change { sku: *sku, key, fingerprint, reason, reference: reference.as_deref() };
        let done = self.validate_change_of_stock(cx, &change, is_in_bounds)?;
        if done.replayed {
            return Ok(done);
        }
        let (from, to) = if *blocked { (Use::Free, Use::Blocked) } else { (Use::Blocked, Use::Free) };
        let delta = self.validate_block(block, &seats, from)?;
        // Validation is done: change the state.
        if let Some(map) = self.maps.get_mut(*sku) {
            map.flip(&seats, map.route(), from, to);
        }
        self.change_stock(cx, &change, delta, done);
        cx.record(EventKind::Blocked { sku: *sku, seats, blocked: *blocked });
        Ok(done)
    }

    /// Checks that all seats exist, are distinct and are in the state `from`. Returns the resulting change of the stock.
    fn validate_block(&self, block: &Block, sorted: &[Seat], from: Use) -> Result<i64, MapRefusal> {
        let map = self.maps.get(block.sku).ok_or(MapRefusal::NoPlan)?;
        let misused = if block.blocked { MapRefusal::NotFree } else { MapRefusal::NotBlocked };
        let refusal = map.unknown(sorted).map(MapRefusal::UnknownSeat).or_else(|| repeated(sorted).map(MapRefusal::SameSeat));
        refusal.or_else(|| map.other_than(from, sorted, map.route()).map(misused)).map_or(Ok(()), Err)?;
        let units = if map.is_train { 0 } else { (sorted.len() as u64).cast_signed() };
        Ok(if block.blocked { -units } else { units })
    }
}
