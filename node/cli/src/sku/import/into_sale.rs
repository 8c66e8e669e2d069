//! The additional checks and notes for `sku import --sale`.

use std::collections::HashMap;

use holdfast_api::limits::{MAX_PATH, MAX_SALE_SKUS};
use holdfast_api::{SaleState, SkuInfo, SkuKind};
use thiserror::Error;

use super::plan::{Action, Entry, ImportPlan};
use crate::output::{counted, word};

/// Why the name in `--sale` is not a sale.
#[derive(Debug, Error)]
pub(crate) enum TargetError {
    #[error("{name} is not a sale, but a SKU: `holdfast sale list` shows the sales")]
    NotASale { name: String },
    #[error("there is no sale {name}: first run `holdfast sale create {}`", word(.name))]
    Missing { name: String },
}

/// The sale that gets the new SKUs.
pub(crate) struct Target<'a> {
    pub(crate) sale: &'a SkuInfo,
    /// All SKUs of the cluster.
    existing: &'a [SkuInfo],
    /// The sales in `existing`, by name.
    sales: HashMap<&'a str, &'a SkuInfo>,
}

impl<'a> Target<'a> {
    pub(crate) fn find(name: &str, existing: &'a [SkuInfo]) -> Result<Self, TargetError> {
        let sales = existing.iter().filter(|sku| sku.kind == SkuKind::Sale).map(|sale| (sale.sku.as_str(), sale)).collect();
        match existing.iter().find(|sku| sku.sku == name) {
            Some(sale) if sale.kind == SkuKind::Sale => Ok(Self { sale, existing, sales }),
            Some(_) => Err(TargetError::NotASale { name: name.to_owned() }),
            None => Err(TargetError::Missing { name: name.to_owned() }),
        }
    }

    /// Adds a note to each row whose SKU already exists outside the sale. An import does not move it.
    pub(super) fn note(&self, plan: &mut ImportPlan) {
        let inside = self.under(self.sale);
        for entry in plan.entries.iter_mut().filter(|entry| is_outside(entry, &inside)) {
            entry.add_note(&format!("not in {}", self.sale.sku));
        }
    }

    /// Notes on whether the new SKUs sell at once, and on SKUs that stay outside the sale.
    pub(super) fn remarks(&self, plan: &ImportPlan) -> Vec<String> {
        let (name, inside) = (&self.sale.sku, self.under(self.sale));
        let outside = plan.entries.iter().filter(|entry| is_outside(entry, &inside)).count() as u64;
        let remarks = [
            (plan.count(Action::New) > 0).then(|| self.hours()),
            (outside > 0).then(|| {
                format!("Not moved into {name}: {}. Use `holdfast sale add {} SKU`.", counted(outside, "existing SKU"), word(name))
            }),
        ];
        remarks.into_iter().flatten().collect()
    }

    /// Returns a sentence for the user that says whether the sale is open, and so whether new SKUs go on sale at once.
    pub(crate) fn hours(&self) -> String {
        let when = match self.sale.state {
            SaleState::Open => "is open",
            SaleState::NotOpen => "has not opened yet",
            SaleState::Closed => "is closed",
        };
        format!("New SKUs go into the sale {}, which {when}.", self.sale.sku)
    }

    /// Whether the nesting limit allows another sale with goods inside this one.
    pub(crate) fn may_have_sales(&self) -> bool {
        self.path(self.sale).count() + 2 <= MAX_PATH
    }

    /// Finds a sale with a seating plan: this sale, or a sale above it. `None` if neither has a plan.
    pub(crate) fn seated(&self) -> Option<&'a SkuInfo> {
        self.path(self.sale).find(|sale| sale.seating.is_some())
    }

    pub(super) fn fault(&self, plan: &ImportPlan) -> Option<String> {
        self.lack_of_room(plan.count(Action::New)).map(|reason| reason + "; nothing was changed")
    }

    /// Why `new` more SKUs do not fit into the sale, as a phrase that follows the file's name. `None` if they fit.
    pub(crate) fn lack_of_room(&self, new: u64) -> Option<String> {
        let top = self.path(self.sale).last()?;
        let room = MAX_SALE_SKUS.saturating_sub(self.under(top).len()) as u64;
        (new > room).then(|| format!("has {}, but the sale {} has room for {room}", counted(new, "new SKU"), top.sku))
    }

    fn under(&self, sale: &SkuInfo) -> Vec<&'a SkuInfo> {
        self.existing.iter().filter(|sku| self.path(sku).skip(1).any(|above| above.sku == sale.sku)).collect()
    }

    fn path(&self, sku: &'a SkuInfo) -> impl Iterator<Item = &'a SkuInfo> {
        let above = |sku: &&SkuInfo| sku.sale.as_deref().and_then(|sale| self.sales.get(sale).copied());
        std::iter::successors(Some(sku), above).take(MAX_PATH)
    }
}

fn is_outside(entry: &Entry, inside: &[&SkuInfo]) -> bool {
    entry.stock_before.is_some() && inside.iter().all(|sku| sku.sku != entry.sku)
}
