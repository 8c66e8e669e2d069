//! What buyers and operators do with sales and presales, rightly and wrongly. The checks are beside it:
//!
//! | file | holds |
//! |---|---|
//! | `plan` | the SKUs of a run |
//! | `shape` | which SKU lies in which sale, and the commands that change it |
//! | `sums` | a sale's numbers are those of its goods; what buyers read of them |
//! | `hours` | who gets units before an opening |
//! | `refusals` | refusals by a sale or a presale; orders that must not reach the log |

mod hours;
mod plan;
mod refusals;
pub(super) mod shape;
pub(super) mod sums;

use holdfast_inventory::{
    Choices, Command, CreateSku, MAX_CHOICES, Millis, OrderOption, OrderOptions, PatchSku, SettingsPatch, SkuId, SkuOption, SkuOptions,
};

use self::plan::{PRESALES, presales};
use super::World;
use super::offers::Shop;
use super::plan::name;
use super::tally::Operation;

impl World {
    /// The SKUs as they are committed.
    pub(super) fn shop(&self) -> Shop<'_> {
        self.ledger.offers.at(self.head.last_index())
    }

    fn any_sale(&mut self) -> SkuId {
        self.any_of(0..self.plan.sales)
    }

    /// What a buyer orders: now and then a sale itself.
    pub(super) fn any_goods(&mut self) -> SkuId {
        if self.plan.sales > 0 && self.random.chance(15) { self.any_sale() } else { self.any_of(self.plan.sales..self.plan.all_skus()) }
    }

    /// Where a line is wanted: mostly on the first sale, which lies in no other.
    pub(super) fn any_line(&mut self) -> SkuId {
        if self.plan.sales > 0 && self.random.chance(900) { SkuId(0) } else { self.any_sku() }
    }

    /// Some goods of a sale in any order; now and then none, or another SKU with them.
    pub(super) fn choices_in(&mut self, sku: SkuId) -> Choices {
        let mut choices = Choices::new();
        if self.plan.sales == 0 {
            return choices;
        }
        let mut goods: Vec<SkuId> = self.shop().goods_of(sku).filter(|goods| *goods != sku).collect();
        let count = if self.random.chance(20) { 0 } else { self.random.one([1, 1, 2, 2, 3, MAX_CHOICES]) };
        while choices.len() < count && !goods.is_empty() {
            choices.push(goods.swap_remove(self.random.place(goods.len())));
        }
        let other = self.any_sku();
        // The model in `inventory` has the buyers who wait for the best of a sale.
        let is_best = self.shop().is_sale(other) && self.shop().top(other) == sku;
        if self.random.chance(60) && !choices.contains(&other) && !is_best {
            choices.truncate(MAX_CHOICES - 1);
            choices.push(other);
        }
        choices
    }

    /// What the token of one attempt at an order says. A retry may come with another token.
    pub(super) fn entitlement(&mut self) -> OrderOptions {
        let [first, second] = PRESALES.map(Some);
        let presale = self.random.one([first, first, first, first, second, second, Some("nobody"), None]);
        presale.map(|name| OrderOption::Presale(name.into())).into_iter().collect()
    }

    /// Goods enter a sale, leave it, or go to another. Mostly those that may.
    pub(super) fn move_goods(&mut self) {
        let (one, other, sale) = (self.any_goods(), self.any_goods(), self.any_sale());
        let sku = if self.head.sku(one).is_some_and(|sku| sku.held + sku.confirmed == 0) { one } else { other };
        let leaves = self.shop().top(sku) != sku && self.random.chance(600);
        self.set(Operation::MoveGoods, sku, SettingsPatch::default(), SkuOption::InSale((!leaves).then_some(sale)));
    }

    /// Replaces or removes the presales of a SKU, and may move its opening.
    pub(super) fn set_presales(&mut self) {
        let (sku, now) = (self.any_line(), self.head.clock());
        let opens_at = self.random.chance(500).then(|| Some(now + Millis(self.random.between(40, 400))));
        let presales = if self.random.chance(150) { Vec::new() } else { presales(&mut self.random, now) };
        self.set(Operation::SetPresales, sku, SettingsPatch { opens_at, ..SettingsPatch::default() }, SkuOption::Presales(presales));
    }

    /// Creates the goods that the run began without. Buyers order them before their node knows them.
    pub(super) fn create_in_sale(&mut self) {
        if let Some((create, options)) = self.plan.late_goods.clone().filter(|(create, _)| self.head.sku_id(create.name.as_str()).is_none())
        {
            self.command(Operation::CreateInSale, &Command::create_sku(create, options));
        }
    }

    /// A command that would break the shape of the sales, whenever it arrives.
    pub(super) fn wrong_command(&mut self) {
        let (sale, other) = (self.any_sale(), self.any_sale());
        let goods = self.any_of(self.plan.sales..self.plan.skus.len());
        let inner = (0..).map(SkuId).zip(&self.plan.skus[..self.plan.sales]).find(|(_, (_, options))| options.sale().is_some());
        let under = inner.map_or(goods, |(inner, _)| inner);
        let (sku, option) = match self.random.below(5) {
            0 => (sale, SkuOption::InSale(Some(sale))),
            1 => (sale, SkuOption::InSale(Some(other))),
            2 => (self.any_goods(), SkuOption::InSale(Some(goods))),
            3 => (goods, SkuOption::IsSale),
            _ => {
                let create = CreateSku { name: name(u64::MAX), stock: 1, settings: SettingsPatch::default() };
                let options: SkuOptions = [SkuOption::IsSale, SkuOption::InSale(Some(under))].into_iter().collect();
                return self.command(Operation::WrongCommand, &Command::create_sku(create, options));
            }
        };
        self.set(Operation::WrongCommand, sku, SettingsPatch::default(), option);
    }

    pub(super) fn set(&mut self, operation: Operation, sku: SkuId, settings: SettingsPatch, option: SkuOption) {
        let Some(if_version) = self.head.sku(sku).map(|sku| sku.version) else { return };
        self.command(operation, &Command::patch_sku(PatchSku { sku, if_version, settings }, option));
    }
}
