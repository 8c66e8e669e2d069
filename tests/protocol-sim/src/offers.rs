//! The settings of all SKUs at every entry, and what follows from them: paths, implied lines and hours. It calls none of the product's
//! functions for these.

use std::collections::BTreeMap;
use std::sync::Arc;

use holdfast_inventory::{Halt, Inventory, LogIndex, MAX_PATH, OrderLine, Presale, SaleState, Settings, SkuId, Stamp};

/// What operators have set for one SKU.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Offer {
    pub(super) settings: Arc<Settings>,
    pub(super) stopped: bool,
    pub(super) is_short: bool,
    pub(super) halt: Option<Halt>,
    pub(super) is_closed_since_halt: bool,
}

impl Offer {
    pub(super) fn is_sale(&self) -> bool {
        self.settings.options.is_sale()
    }

    /// The sale that it lies in.
    pub(super) fn sale(&self) -> Option<SkuId> {
        self.settings.options.sale()
    }

    pub(super) fn presales(&self) -> &[Presale] {
        self.settings.options.presales()
    }

    pub(super) fn opens_after(&self, at: Stamp) -> Option<Stamp> {
        self.settings.opens_at.filter(|opens_at| at < *opens_at)
    }

    pub(super) fn is_paused(&self) -> bool {
        matches!(self.halt, Some(Halt::Paused(_)))
    }

    pub(super) fn is_called_off(&self) -> bool {
        matches!(self.halt, Some(Halt::CalledOff(_)))
    }

    /// Whether it is stopped or halted, or its hours are over.
    pub(super) fn is_closed(&self, at: Stamp) -> bool {
        self.stopped || self.halt.is_some() || self.is_over(at)
    }

    pub(super) fn is_over(&self, at: Stamp) -> bool {
        self.settings.closes_at.is_some_and(|closes_at| closes_at <= at)
    }

    /// The presale of this name, if it runs.
    pub(super) fn running(&self, name: Option<&str>, at: Stamp) -> Option<&Presale> {
        let named = self.presales().iter().find(|presale| Some(&*presale.name) == name)?;
        let runs = named.opens_at <= at && named.closes_at.is_none_or(|closes_at| at < closes_at) && self.opens_after(at).is_some();
        runs.then_some(named)
    }

    /// Whether it sells to a buyer who is entitled to this presale.
    pub(super) fn state(&self, presale: Option<&str>, at: Stamp) -> SaleState {
        match self.opens_after(at) {
            _ if self.halt.is_some() => SaleState::Closed,
            Some(opens_at) if self.running(presale, at).is_none() => SaleState::NotOpen { opens_at },
            _ if self.is_closed(at) => SaleState::Closed,
            _ => SaleState::Open,
        }
    }
}

/// The offers of each SKU, from the entry on that changed them. None once it is removed or retired.
#[derive(Debug, Default)]
pub(super) struct Offers {
    all: Vec<Vec<(LogIndex, Option<Offer>)>>,
    /// The sale in which each SKU lay when it was retired, and the entry that retired it.
    retired: BTreeMap<SkuId, (LogIndex, Option<SkuId>)>,
}

impl Offers {
    /// Takes the settings after the last entry of `head`.
    pub(super) fn note(&mut self, head: &Inventory) {
        self.all.resize_with(head.sku_numbers() as usize, Vec::new);
        for (id, offers) in (0..).map(SkuId).zip(&mut self.all) {
            let now = head.sku(id).map(|sku| Offer {
                settings: Arc::clone(&sku.settings),
                stopped: sku.stopped.is_some(),
                is_short: sku.is_short,
                halt: sku.halt,
                is_closed_since_halt: head.is_closed_since_halt(id),
            });
            if offers.last().is_none_or(|(_, last)| *last != now) {
                if head.sku_or_removed(id).is_some_and(|sku| sku.retired) {
                    self.retired.insert(id, (head.last_index(), offers.last().and_then(|(_, last)| last.as_ref()?.sale())));
                }
                offers.push((head.last_index(), now));
            }
        }
    }

    /// The SKUs and their settings after an entry.
    pub(super) fn at(&self, index: LogIndex) -> Shop<'_> {
        Shop { offers: self, index }
    }

    /// The same before it.
    pub(super) fn before(&self, index: LogIndex) -> Shop<'_> {
        self.at(LogIndex(index.0.saturating_sub(1)))
    }
}

/// The SKUs and their settings at one index.
#[derive(Clone, Copy)]
pub(super) struct Shop<'a> {
    offers: &'a Offers,
    index: LogIndex,
}

impl<'a> Shop<'a> {
    pub(super) fn get(self, sku: SkuId) -> Option<&'a Offer> {
        self.offers.all.get(sku.0 as usize)?.iter().rev().find(|(at, _)| *at <= self.index)?.1.as_ref()
    }

    /// Whether a SKU on the path of these goods is past its closing time.
    pub(super) fn is_over(self, goods: SkuId, at: Stamp) -> bool {
        self.path(goods).any(|on| self.get(on).is_some_and(|offer| offer.is_over(at)))
    }

    pub(super) fn is_called_off(self, goods: SkuId) -> bool {
        self.path(goods).any(|on| self.get(on).is_some_and(Offer::is_called_off))
    }

    /// Whether this SKU, or one under it, is paused.
    pub(super) fn has_pause(self, top: SkuId) -> bool {
        self.all().any(|(id, offer)| offer.is_paused() && self.top(id) == top)
    }

    /// Whether a presale of the SKU is still to end, so that orders pass its line.
    pub(super) fn is_in_presales(self, sku: SkuId, at: Stamp) -> bool {
        let lasts = |presale: &Presale| presale.closes_at.is_none_or(|end| at < end);
        self.get(sku).is_some_and(|offer| offer.opens_after(at).is_some() && offer.presales().iter().any(lasts))
    }

    /// All numbers that were ever given.
    pub(super) fn ids(self) -> impl Iterator<Item = SkuId> {
        (0..).map(SkuId).take(self.offers.all.len())
    }

    pub(super) fn all(self) -> impl Iterator<Item = (SkuId, &'a Offer)> {
        self.ids().filter_map(move |id| Some((id, self.get(id)?)))
    }

    pub(super) fn is_sale(self, sku: SkuId) -> bool {
        self.get(sku).is_some_and(Offer::is_sale)
    }

    /// The sale that a SKU lies in. A retired one stays there.
    fn above(self, sku: SkuId) -> Option<SkuId> {
        let retired = || self.offers.retired.get(&sku).filter(|(at, _)| *at <= self.index)?.1;
        self.get(sku).map_or_else(retired, Offer::sale)
    }

    /// The retired goods and sales that lie directly in a sale, or in a sale under it that is not retired.
    pub(super) fn retired_in(self, sale: SkuId) -> impl Iterator<Item = SkuId> {
        let is_in = move |sku: &SkuId| self.get(*sku).is_none() && self.above(*sku).is_some_and(|above| self.get(above).is_some());
        self.offers.retired.keys().copied().filter(is_in).filter(move |sku| self.path(*sku).any(|above| above == sale))
    }

    /// A SKU and the sales above it. A circle ends one step beyond the longest path that is allowed.
    pub(super) fn path(self, sku: SkuId) -> impl Iterator<Item = SkuId> {
        std::iter::successors(Some(sku), move |sku| self.above(*sku)).take(MAX_PATH + 1)
    }

    /// The last SKU of a path.
    pub(super) fn top(self, sku: SkuId) -> SkuId {
        self.path(sku).last().unwrap_or(sku)
    }

    /// The goods whose path has this SKU: itself, if it is no sale.
    pub(super) fn goods_of(self, sku: SkuId) -> impl Iterator<Item = SkuId> {
        self.all().filter(move |(id, offer)| !offer.is_sale() && self.path(*id).any(|above| above == sku)).map(|(id, _)| id)
    }

    /// The lines, and one for each sale above them.
    pub(super) fn implied(self, lines: &[OrderLine]) -> Vec<OrderLine> {
        let mut all: Vec<OrderLine> = Vec::new();
        for line in lines {
            for sku in self.path(line.sku) {
                match all.iter_mut().find(|known| known.sku == sku) {
                    Some(known) => known.units += line.units,
                    None => all.push(OrderLine { sku, units: line.units }),
                }
            }
        }
        all
    }

    /// Whether a SKU had the same sale from this index up to `later`, and existed.
    pub(super) fn stays(self, sku: SkuId, later: LogIndex) -> bool {
        let Some(sale) = self.get(sku).map(Offer::sale) else { return false };
        let mut changes = self.offers.all[sku.0 as usize].iter().filter(|(at, _)| self.index < *at && *at <= later);
        changes.all(|(_, offer)| offer.as_ref().is_some_and(|offer| offer.sale() == sale))
    }
}
