//! Which SKUs lie in which sale, and who may order before an opening. The oracle computes a sale's numbers from these settings and the
//! lines of orders, without the server's code.

use std::borrow::Cow;
use std::collections::HashMap;
use std::iter::successors;

use super::body::Line;
use super::names::Name;
use super::presales::{Opening, PresaleTerms};

/// The sales and presales of a history. They do not change during it. A sale has [`Terms`](super::Terms) like any SKU.
#[derive(Clone, Debug, Default)]
pub struct Sales {
    /// The sale directly above each SKU that lies in one.
    above: HashMap<Name, Name>,
    /// The SKUs directly under each sale.
    under: HashMap<Name, Vec<Name>>,
    openings: HashMap<Name, Opening>,
    /// For each buyer, the presale that the buyer orders in.
    entitled: HashMap<Name, Name>,
    /// The SKUs with a seating plan. The value is true for a train, which has stops.
    plans: HashMap<Name, bool>,
}

impl Sales {
    /// States that `sku`, goods or a sale, lies directly in `sale`.
    ///
    /// # Panics
    /// If `sku` lies in a sale already, or is on the path of `sale`.
    pub fn put(&mut self, sku: Name, sale: Name) {
        assert!(!self.above.contains_key(&sku) && self.path(sale).all(|above| above != sku), "sales form trees");
        self.above.insert(sku, sale);
        self.under.entry(sale).or_default().push(sku);
    }

    /// States that `sku` opens at this cluster time, in milliseconds, and has these presales before.
    pub fn open_at(&mut self, sku: Name, opens_at_ms: u64, presales: &[PresaleTerms]) {
        self.openings.insert(sku, Opening { at_ms: opens_at_ms, presales: presales.to_vec() });
    }

    /// States that every order of `buyer` names this presale.
    pub fn entitle(&mut self, buyer: Name, presale: Name) {
        self.entitled.insert(buyer, presale);
    }

    /// States that `sku` has a plan. Its stock is its unblocked seats. A [`SeatBook`](super::SeatBook) judges the seats themselves.
    pub fn put_hall(&mut self, sku: Name) {
        self.plans.insert(sku, false);
    }

    /// States that `sku` is a train: it has a seating plan and a route. A train sells a seat once for each leg, so its stock has no limit,
    /// and only a [`SeatBook`](super::SeatBook) knows whether a journey was sold out. The history must have no reads of its availability.
    pub fn put_train(&mut self, sku: Name) {
        self.plans.insert(sku, true);
    }

    pub(super) fn has_plan(&self, sku: Name) -> bool {
        self.plans.contains_key(&sku)
    }

    pub(super) fn is_train(&self, sku: Name) -> bool {
        self.plans.get(&sku) == Some(&true)
    }

    /// The SKU itself, then the sales above it.
    pub fn path(&self, sku: Name) -> impl Iterator<Item = Name> {
        successors(Some(sku), |sku| self.above.get(sku).copied())
    }

    /// The SKUs directly in a sale; none for goods.
    pub(super) fn under(&self, sale: Name) -> &[Name] {
        self.under.get(&sale).map_or(&[], Vec::as_slice)
    }

    /// Whether the SKU is a sale or lies in one.
    pub(super) fn has(&self, sku: Name) -> bool {
        self.above.contains_key(&sku) || self.under.contains_key(&sku)
    }

    /// Returns `lines` plus their implied lines: one for each sale above them, with the sum of the units under that sale.
    pub(super) fn with_implied<'a>(&self, lines: &'a [Line]) -> Cow<'a, [Line]> {
        let mut all = Cow::Borrowed(lines);
        for line in lines {
            for sale in self.path(line.sku).skip(1) {
                let all = all.to_mut();
                match all.iter_mut().find(|known| known.sku == sale) {
                    Some(known) => known.units = known.units.saturating_add(line.units),
                    None => all.push(Line { sku: sale, units: line.units }),
                }
            }
        }
        all
    }

    pub(super) fn opening(&self, sku: Name) -> Option<&Opening> {
        self.openings.get(&sku)
    }

    /// The presale of `sku` to which `buyer` is entitled.
    pub(super) fn presale(&self, sku: Name, buyer: Name) -> Option<&PresaleTerms> {
        let name = self.entitled.get(&buyer)?;
        self.opening(sku)?.presales.iter().find(|presale| presale.name == *name)
    }
}
