//! Sales: tracks which SKUs belong to each sale. A SKU's *path* is the SKU itself and the sales above it.
//!
//! Promises:
//!
//! * A sale's held and confirmed units are the sums over the SKUs directly under it, including retired ones. That is asserted after each
//!   entry that *touches* the sale (marks it as changed).
//! * An entry that touches a SKU also touches the sales above it. So the digest, waiting lines and readers need to watch only the top sale.

pub(super) mod presales;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::entry::EntryContext;
use super::{Inventory, Sku};
use crate::planted::planted;
use crate::{MAX_PATH, Mode, OrderLine, Path, SkuId};

/// An index of the SKUs under each sale. It is derived from the SKUs, so snapshots do not store it.
#[derive(Clone, Default)]
pub(super) struct Sales {
    /// For each non-empty sale, the SKUs under it at any depth, ascending. Retired SKUs are left out, because their number is unbounded.
    under: Arc<BTreeMap<SkuId, Arc<Vec<SkuId>>>>,
    /// For each sale with retired SKUs directly under it, the total confirmed units of those SKUs.
    retired: Arc<BTreeMap<SkuId, u64>>,
    /// All pairs of a sale and a retired SKU under it, at any depth.
    retired_under: Arc<BTreeSet<(SkuId, SkuId)>>,
}

impl Inventory {
    /// The SKU followed by the sales above it, from the nearest to the top sale. Empty if there is no such SKU.
    pub fn path(&self, sku: SkuId) -> Path {
        self.upwards(sku).map(|sku| sku.id).collect()
    }

    /// The goods and sales under a sale, at any depth, ascending.
    pub fn skus_under(&self, sale: SkuId) -> Vec<SkuId> {
        self.under(sale).map(|sku| sku.id).collect()
    }

    /// The retired goods and sales under a sale, at any depth, ascending.
    pub fn retired_under(&self, sale: SkuId) -> Vec<SkuId> {
        self.sales.retired_under.range((sale, SkuId(0))..=(sale, SkuId(u32::MAX))).map(|(_, sku)| *sku).collect()
    }

    /// Returns an order's own lines, followed by one *implied* line for each sale above their SKUs. A retired SKU still belongs to its
    /// sale.
    #[inline]
    pub fn with_implied<'a>(&self, lines: &'a [OrderLine]) -> Cow<'a, [OrderLine]> {
        if self.sales.under.is_empty() && self.sales.retired.is_empty() {
            return Cow::Borrowed(lines);
        }
        crate::sale::with_implied(lines, |sku| self.skus.kept(sku)?.sale())
    }

    /// Like [`path`](Self::path), but yields the SKU records.
    pub(super) fn upwards(&self, sku: SkuId) -> impl Iterator<Item = &Sku> + Clone {
        std::iter::successors(self.skus.get(sku), |sku| self.skus.get(sku.sale()?))
    }

    /// The top sale above a SKU, or the SKU itself if it is in no sale. Only that SKU may have a waiting line or presales.
    pub(super) fn top(&self, sku: SkuId) -> SkuId {
        self.upwards(sku).last().map_or(sku, |top| top.id)
    }

    /// Like [`skus_under`](Self::skus_under), but yields the SKU records.
    pub(super) fn under(&self, sale: SkuId) -> impl Iterator<Item = &Sku> {
        self.sales.under.get(&sale).into_iter().flat_map(|under| under.iter()).filter_map(|sku| self.skus.get(*sku))
    }

    /// What can be ordered of a SKU: the goods under a sale, or else the SKU itself.
    pub(super) fn goods_of<'a>(&'a self, sku: &'a Sku) -> impl Iterator<Item = &'a Sku> {
        [sku].into_iter().chain(self.under(sku.id)).filter(|sku| !sku.is_sale())
    }

    /// Adds a SKU to the index of `sale` and of all sales above it, or removes it if `is_in` is false.
    pub(super) fn note_in_sale(&mut self, sku: SkuId, sale: Option<SkuId>, is_in: bool) {
        for sale in sale.map_or_default(|sale| self.path(sale)) {
            let sales = Arc::make_mut(&mut self.sales.under);
            let under = Arc::make_mut(sales.entry(sale).or_default());
            match under.binary_search(&sku) {
                Err(at) if is_in => under.insert(at, sku),
                Ok(at) if !is_in => _ = under.remove(at),
                _ => {}
            }
            if under.is_empty() {
                sales.remove(&sale);
            }
        }
    }

    /// Adds a retired SKU and its confirmed units to the index of the sales above it.
    pub(super) fn note_retired(&mut self, id: SkuId) {
        let Some((sale, confirmed)) = self.skus.record(id).and_then(|sku| Some((sku.sale()?, sku.confirmed))) else { return };
        let units = Arc::make_mut(&mut self.sales.retired).entry(sale).or_default();
        *units = units.saturating_add(confirmed);
        let above = std::iter::successors(Some(sale), |sale| self.skus.record(*sale)?.sale());
        Arc::make_mut(&mut self.sales.retired_under).extend(above.map(|sale| (sale, id)));
    }

    /// Lowers the confirmed units of the retired SKUs in `sale`, after a cancel has returned some.
    pub(super) fn note_return_of_retired(&mut self, sale: SkuId, returned: u64) {
        Arc::make_mut(&mut self.sales.retired).entry(sale).and_modify(|units| *units = units.saturating_sub(returned));
    }

    /// Marks the sales above each SKU that this entry has changed as changed (*touched*) too.
    pub(super) fn touch_sales(&mut self, cx: &mut EntryContext) {
        planted!(RestockWakesNobody => return);
        // Loop by index, because touching a sale appends to `cx.touched`.
        let mut at = 0;
        while let Some(touched) = cx.touched.get(at).filter(|_| self.level >= crate::Level::SALES) {
            if let Some(sale) = self.skus.record(touched.sku).and_then(Sku::sale) {
                self.touch(cx, sale, |_| ());
            }
            at += 1;
        }
    }

    /// Whether a sale's held and confirmed units equal the sums over the SKUs directly under it, apart from pending exchanges. Always
    /// true for a SKU that is not a sale.
    pub(super) fn adds_up(&self, sale: &Sku) -> bool {
        let sum =
            |first: u64, units: &dyn Fn(&Sku) -> u64| self.directly_under(sale.id).try_fold(first, |sum, sku| sum.checked_add(units(sku)));
        let held = |sku: &Sku| sku.held.saturating_sub(self.ledger.pending_units(sku.id));
        let retired = || self.sales.retired.get(&sale.id).copied().unwrap_or(0);
        !sale.is_sale() || (sum(0, &held), sum(retired(), &|sku: &Sku| sku.confirmed)) == (Some(held(sale)), Some(sale.confirmed))
    }

    /// Rebuilds the index of sales after a snapshot was loaded. Returns false if the SKUs violate an invariant that `apply` relies on.
    pub(super) fn note_sales(&mut self) -> bool {
        let skus = self.skus.clone();
        let is_sound = |sku: &Sku| {
            // Bound the number of sales above the SKU: if sales contained each other in a cycle, walking upwards would never end.
            let is_short = self.upwards(sku.id).nth(MAX_PATH).is_none();
            let has_sale = sku.sale().is_none_or(|sale| skus.get(sale).is_some_and(Sku::is_sale));
            is_short && has_sale && sku.settings.options.level() <= self.level && (sku.mode == Mode::Pooled || !sku.stays_pooled())
        };
        let is_sound_retired = |sku: &Sku| {
            let is_short = std::iter::successors(Some(sku), |sku| skus.record(sku.sale()?)).nth(MAX_PATH).is_none();
            is_short && sku.sale().is_none_or(|sale| skus.record(sale).is_some_and(Sku::is_sale))
        };
        if !skus.iter().all(is_sound) || !self.retired_skus().all(is_sound_retired) {
            return false;
        }
        skus.records().filter(|sku| sku.retired).for_each(|sku| self.note_retired(sku.id));
        skus.iter().for_each(|sku| self.note_in_sale(sku.id, sku.sale(), true));
        skus.records().all(|sku| self.adds_up(sku))
    }

    pub(super) fn directly_under(&self, sale: SkuId) -> impl Iterator<Item = &Sku> {
        self.under(sale).filter(move |sku| sku.sale() == Some(sale))
    }
}
