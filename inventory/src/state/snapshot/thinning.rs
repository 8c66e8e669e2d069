//! Removes most records from the parts of a snapshot before the reader stores them, and takes their hashes off the sums that it expects.
//!
//! The reader still gets every record that one of its rules needs: the bounds of each page, malformed ones, pending exchanges, and
//! holds with seats. A kind of part that is not named here passes whole, so it is checked too, at the cost of its memory.

use std::collections::BTreeMap;
use std::iter::successors;
use std::mem::{Discriminant, discriminant};

use super::part::Part;
use crate::state::hashing::StateHash;
use crate::state::limits::SEEN_KEY_LISTS;
use crate::state::tables::gradual_map::{HashedKey, hash_record};
use crate::state::tables::pages::{Packed, Pages};
use crate::state::tables::records::{Buyer, Hold};
use crate::state::{Inventory, Sku};
use crate::{MAX_PATH, OrderLine, Secret, SkuId};

/// The sums of what was removed.
#[derive(Default)]
pub(super) struct Thinning {
    keys: u128,
    buyers: u128,
    adjustments: u128,
    orders: u128,
    held: u128,
    imports: u128,
    deadlines: u64,
    pub(super) return_keys: u128,
    /// The units of the removed holds, without those that they imply for sales.
    pub(super) held_units: BTreeMap<SkuId, u64>,
    pub(super) has_duplicate: bool,
    /// The keys of the table that is being read. Some bits of a key select a list, which stores 64 others. Two of ten million keys look
    /// alike in one of 300 million tables. Without lists, duplicates are not searched for.
    seen: Vec<Vec<u64>>,
    table: Option<Discriminant<Part>>,
}

impl Thinning {
    pub(super) fn finding_duplicates() -> Self {
        Self { seen: vec![Vec::new(); SEEN_KEY_LISTS], ..Self::default() }
    }

    /// `state` has the earlier parts.
    pub(super) fn thin(&mut self, part: &mut Part, state: &mut Inventory) {
        let table = discriminant(&*part);
        if self.table.replace(table) != Some(table) {
            self.end_table();
        }
        let (secret, seen) = (*state.secret(), &mut self.seen);
        match part {
            Part::Keys(records) => thin_map(records, &secret, &mut self.keys, seen, |_| true),
            Part::Buyers(records) => thin_map(records, &secret, &mut self.buyers, seen, Buyer::is_normal),
            Part::Adjustments(records) => thin_map(records, &secret, &mut self.adjustments, seen, |_| true),
            Part::ReturnKeys(records) => thin_map(records, &secret, &mut self.return_keys, seen, |_| true),
            Part::Imports(records) => thin_map(records, &secret, &mut self.imports, seen, |_| true),
            Part::Orders(_, records) => thin_page(records, state.ledger.orders(), &mut self.orders, |_| true),
            Part::Payments(_, records) => thin_page(records, state.ledger.payments(), &mut self.orders, |_| true),
            Part::Erased(_, records) => thin_page(records, state.erased.pages(), &mut self.orders, |()| true),
            Part::ErasedBuyers(_, records) => thin_page(records, state.ledger.erased_buyers(), &mut self.orders, |_| true),
            Part::Marks(_, records) => thin_page(records, state.ledger.marks(), &mut self.orders, |_| true),
            Part::Presales(_, records) => thin_page(records, state.ledger.presales(), &mut self.orders, |_| true),
            Part::Held(_, records) => {
                thin_page(records, state.ledger.held(), &mut self.held, |hold| count_if_unseated(hold, state, &mut self.held_units));
            }
            Part::HoldsDue(_, entries) | Part::OrdersDue(_, entries) => self.deadlines += thin_chunk(entries),
            Part::KeysDue(_, entries) | Part::AdjustmentsDue(_, entries) | Part::ReturnKeysDue(_, entries) => {
                self.deadlines += thin_chunk(entries);
            }
            Part::Line(part) => state.lines.only_count_places(part),
            Part::ImportsEnd(end) => end.sum = end.sum.wrapping_sub(self.imports),
            Part::End(sums) => {
                sums.keys = sums.keys.wrapping_sub(self.keys);
                sums.buyers = sums.buyers.wrapping_sub(self.buyers);
                sums.adjustments = sums.adjustments.wrapping_sub(self.adjustments);
                sums.orders = sums.orders.wrapping_sub(self.orders);
                sums.held = sums.held.wrapping_sub(self.held);
                sums.deadlines = sums.deadlines.wrapping_sub(self.deadlines);
            }
            _ => {}
        }
    }

    fn end_table(&mut self) {
        for keys in self.seen.iter_mut().filter(|keys| !keys.is_empty()) {
            keys.sort_unstable();
            self.has_duplicate |= keys.windows(2).any(|pair| pair[0] == pair[1]);
            keys.clear();
        }
    }
}

#[allow(clippy::cast_possible_truncation, reason = "a part of a key's bits is enough")]
fn thin_map<K: HashedKey, V: StateHash>(
    records: &mut Vec<(K, V)>,
    secret: &Secret,
    sum: &mut u128,
    seen: &mut [Vec<u64>],
    is_well_formed: impl Fn(&V) -> bool,
) {
    if !seen.is_empty() {
        for (key, _) in &*records {
            seen[key.tag() as usize % SEEN_KEY_LISTS].push(key.bits() as u64);
        }
    }
    if records.iter().all(|(_, value)| is_well_formed(value)) {
        *sum = records.iter().skip(1).map(|(key, value)| hash_record(secret, *key, value)).fold(*sum, u128::wrapping_add);
        records.truncate(1);
    }
}

/// Each record for which `remove` returns true is removed.
fn thin_page<V: Clone + StateHash>(records: &mut Vec<(Packed, V)>, table: &Pages<V>, sum: &mut u128, mut remove: impl FnMut(&V) -> bool) {
    let [first, inner @ .., last] = records.as_slice() else { return };
    if !records.is_sorted_by(|one, next| one.0 < next.0) {
        return;
    }
    let mut kept = vec![first.clone()];
    for (at, value) in inner {
        if remove(value) {
            *sum = sum.wrapping_add(table.hash(*at, value));
        } else {
            kept.push((*at, value.clone()));
        }
    }
    kept.push(last.clone());
    *records = kept;
}

/// Returns how many entries were removed.
fn thin_chunk<T: Copy>(entries: &mut Vec<T>) -> u64 {
    let removed = entries.len().saturating_sub(1);
    *entries = entries[removed..].to_vec();
    removed as u64
}

fn count_if_unseated(hold: &Hold, state: &Inventory, units: &mut BTreeMap<SkuId, u64>) -> bool {
    // The sales are not validated yet, and may form a cycle.
    let path = |line: &OrderLine| successors(state.skus.record(line.sku), |sku| state.skus.record(sku.sale()?)).take(MAX_PATH + 1);
    let is_pending = Packed::try_new(hold.order.at).is_some_and(|at| state.ledger.pending().get(at).is_some());
    if is_pending || hold.order.lines.iter().flat_map(path).any(Sku::has_plan) {
        return false;
    }
    for line in &hold.order.lines {
        let units = units.entry(line.sku).or_default();
        *units = units.saturating_add(line.units.into());
    }
    true
}
