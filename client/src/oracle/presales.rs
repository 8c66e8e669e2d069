//! Checks presales: before a SKU opens, only entitled buyers get units (I7), within the presale's total (I2) and per-buyer (I11) limits.

use super::judgement::Invariant;
use super::names::Name;

/// The settings of a presale. Times are in milliseconds of cluster time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PresaleTerms {
    /// Its name.
    pub name: Name,
    /// Its start.
    pub opens_at_ms: u64,
    /// Its end, if that is before the opening of its SKU.
    pub closes_at_ms: Option<u64>,
    /// The presale's ceiling: it sells only while the SKU's held and confirmed units, from all presales, stay within this number.
    pub up_to: Option<u64>,
    /// Most units for one buyer.
    pub per_buyer_limit: Option<u32>,
}

/// The opening of a SKU, and its presales.
#[derive(Clone, Debug)]
pub(super) struct Opening {
    pub(super) at_ms: u64,
    pub(super) presales: Vec<PresaleTerms>,
}

/// A SKU's held and confirmed units just after an order, in total and for the order's buyer.
#[derive(Clone, Copy, Debug)]
pub(super) struct Taken {
    pub(super) at_ms: u64,
    pub(super) by_all: u64,
    pub(super) by_buyer: u64,
}

/// A violated invariant, and what was wrong with the order.
type Breach = (Invariant, &'static str);

impl PresaleTerms {
    /// Creates a presale that has no limits on units, and lasts until its SKU opens for everybody.
    pub fn new(name: Name, opens_at_ms: u64) -> Self {
        Self { name, opens_at_ms, closes_at_ms: None, up_to: None, per_buyer_limit: None }
    }

    fn breach(&self, taken: Taken) -> Option<Breach> {
        if self.up_to.is_some_and(|most| taken.by_all > most) {
            return Some((Invariant::I2, "exceeds the ceiling of the presale"));
        }
        let is_over = self.per_buyer_limit.is_some_and(|most| taken.by_buyer > most.into());
        is_over.then_some((Invariant::I11, "exceeds the limit of the presale"))
    }
}

impl Opening {
    /// When a presale ends.
    pub(super) fn end_of(&self, presale: &PresaleTerms) -> u64 {
        presale.closes_at_ms.map_or(self.at_ms, |at| at.min(self.at_ms))
    }

    /// Judges a new order, whose buyer is entitled to `presale`.
    pub(super) fn judge_order(&self, presale: Option<&PresaleTerms>, taken: Taken) -> Option<Breach> {
        match presale.filter(|presale| (presale.opens_at_ms..self.end_of(presale)).contains(&taken.at_ms)) {
            Some(running) => running.breach(taken),
            None => (taken.at_ms < self.at_ms).then_some((Invariant::I7, "came before the opening without a running presale")),
        }
    }

    /// Judges a late confirm whose buyer is entitled to `presale`. The confirm is allowed even if that presale has ended.
    pub(super) fn judge_late_confirm(&self, presale: Option<&PresaleTerms>, taken: Taken) -> Option<Breach> {
        let fits = taken.at_ms >= self.at_ms || presale.is_some_and(|own| own.opens_at_ms <= taken.at_ms && own.breach(taken).is_none());
        (!fits).then_some((Invariant::I2, "was confirmed late, and fits no presale of its buyer"))
    }
}
