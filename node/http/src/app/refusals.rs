//! Counts the orders that this node has refused, by item and reason, for the report of a sale.
//!
//! Once a sale is sold out, nearly every response is a refusal, so counting takes only two atomic operations and no lock. The table uses
//! linear probing by SKU id, and never frees a slot. If a SKU finds no slot, its refusals are not counted, and its report says so.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

use holdfast_api::{ProblemKind, ProblemType};
use holdfast_inventory::{Answer, OrderLine, Refusal, SeatRefusal, SkuId};
use tokio::time::Instant;

use crate::limits::{REFUSAL_PROBES, REFUSAL_SLOTS};

/// The refusals that are counted, because they indicate unmet demand.
const REASONS: [ProblemKind; 9] = [
    ProblemKind::Released(ProblemType::SoldOut),
    ProblemKind::Released(ProblemType::InsufficientStock),
    ProblemKind::Released(ProblemType::BuyerLimit),
    ProblemKind::Released(ProblemType::NotOpen),
    ProblemKind::Released(ProblemType::Closed),
    ProblemKind::Released(ProblemType::InLine),
    ProblemKind::PresaleFull,
    ProblemKind::SeatTaken,
    ProblemKind::NotTogether,
];

pub(crate) struct Refusals {
    pub(crate) since: Instant,
    /// The hash table of counters, with one slot for each SKU. It is allocated at the first refusal.
    slots: OnceLock<Box<[Slot]>>,
}

#[derive(Default)]
struct Slot {
    /// The SKU's id plus one; zero while the slot is free.
    owner: AtomicU64,
    counts: [AtomicU64; REASONS.len()],
}

impl Refusals {
    pub(super) fn new() -> Self {
        Self { since: Instant::now(), slots: OnceLock::new() }
    }

    /// Counts the answer to an order with these lines, if it is one of the [`REASONS`].
    #[inline]
    pub(crate) fn count(&self, lines: &[OrderLine], answer: &Answer) {
        if let Answer::Refused { refusal, .. } = answer
            && let Some((reason, refused)) = reason(*refusal)
        {
            // `refused` may be a sale above the ordered SKU. If the order has only one line, count the refusal for that line's SKU.
            self.add(if let [only] = lines { only.sku } else { refused }, reason);
        }
    }

    fn add(&self, sku: SkuId, reason: ProblemKind) {
        let slots = self.slots.get_or_init(|| std::iter::repeat_with(Slot::default).take(REFUSAL_SLOTS).collect());
        let take = |slot: &&Slot| match slot.owner.load(Relaxed) {
            0 => slot.owner.compare_exchange(0, owner(sku), Relaxed, Relaxed).err().is_none_or(|other| other == owner(sku)),
            other => other == owner(sku),
        };
        if let Some((slot, reason)) = near(slots, sku).find(take).zip(REASONS.iter().position(|known| *known == reason)) {
            slot.counts[reason].fetch_add(1, Relaxed);
        }
    }

    /// Counts of the refused orders of `sku`, by reason. `None` if the table has no free slot for this SKU.
    pub(crate) fn of(&self, sku: SkuId) -> Option<Vec<(ProblemKind, u64)>> {
        let Some(slots) = self.slots.get() else { return Some(Vec::new()) };
        let (slot, is_own) = near(slots, sku).find_map(|slot| match slot.owner.load(Relaxed) {
            0 => Some((slot, false)),
            other => (other == owner(sku)).then_some((slot, true)),
        })?;
        let counts = REASONS.into_iter().zip(slot.counts.iter().map(|count| count.load(Relaxed)));
        Some(counts.filter(|(_, count)| is_own && *count > 0).collect())
    }
}

fn owner(sku: SkuId) -> u64 {
    u64::from(sku.0) + 1
}

fn near(slots: &[Slot], sku: SkuId) -> impl Iterator<Item = &Slot> {
    (0..REFUSAL_PROBES).map(move |step| &slots[(sku.0 as usize + step) % REFUSAL_SLOTS])
}

fn reason(refusal: Refusal) -> Option<(ProblemKind, SkuId)> {
    Some(match refusal {
        Refusal::SoldOut { sku, .. } => (ProblemType::SoldOut.into(), sku),
        Refusal::InsufficientStock { sku, .. } => (ProblemType::InsufficientStock.into(), sku),
        Refusal::BuyerLimit { sku, .. } => (ProblemType::BuyerLimit.into(), sku),
        Refusal::NotOpen { sku, .. } => (ProblemType::NotOpen.into(), sku),
        Refusal::Closed { sku } => (ProblemType::Closed.into(), sku),
        Refusal::InLine { sku, .. } => (ProblemType::InLine.into(), sku),
        Refusal::PresaleFull { sku, .. } => (ProblemKind::PresaleFull, sku),
        Refusal::Seats { sku, why: SeatRefusal::Taken(_) } => (ProblemKind::SeatTaken, sku),
        Refusal::Seats { sku, why: SeatRefusal::NotTogether { .. } } => (ProblemKind::NotTogether, sku),
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn skus_that_meet_in_the_table_keep_their_own_counts_until_it_has_no_room() {
        let (refusals, closed) = (Refusals::new(), ProblemKind::from(ProblemType::Closed));
        let meeting = |number: usize| SkuId(u32::try_from(7 + number * REFUSAL_SLOTS).unwrap());
        for number in 0..=REFUSAL_PROBES {
            assert_eq!(refusals.of(meeting(number)).is_some(), number < REFUSAL_PROBES);
            (0..=number).for_each(|_| refusals.add(meeting(number), closed));
        }
        for number in 0..REFUSAL_PROBES {
            assert_eq!(refusals.of(meeting(number)), Some(vec![(closed, number as u64 + 1)]));
        }
        assert_eq!((refusals.of(meeting(REFUSAL_PROBES)), refusals.of(SkuId(0))), (None, Some(Vec::new())));
    }
}
