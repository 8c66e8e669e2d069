//! Sets up the sales for a random test of the state against the model.

use holdfast_inventory::*;

use super::Run;
use super::model::ops::Op;

const TOUR: SkuId = SkuId(5);
const FLOOR: SkuId = SkuId(6);

fn club() -> Presale {
    Presale { name: "club".into(), opens_at: Stamp(1_200), closes_at: Some(Stamp(100_000)), up_to: Some(5), per_buyer_limit: None }
}

impl Run {
    /// If `has_sales` is set, puts SKUs 1 and 2 into the sale `floor`. Then puts `floor` and SKU 3 into the sale `tour`, which has
    /// presales.
    pub(super) fn with_sales(mut self, has_sales: bool) -> Self {
        if !has_sales {
            return self;
        }
        self.run(Op::MemberRecords);
        for (name, stock, limit, opens_at, sale) in [("tour", 18, 8, Some(Stamp(600_000)), None), ("floor", 11, 5, None, Some(TOUR))] {
            let settings = SettingsPatch { per_buyer_limit: Some(Some(limit)), opens_at: Some(opens_at), ..SettingsPatch::default() };
            let create = CreateSku { name: SkuName::new(name).expect("a name"), stock, settings };
            let id = SkuId(self.state.sku_numbers());
            self.apply(Command::create_sku(create, [SkuOption::IsSale, SkuOption::InSale(sale)].into_iter().collect::<SkuOptions>()));
            self.model_sku(id);
        }
        for (goods, sale) in [(1, FLOOR), (2, FLOOR), (3, TOUR)] {
            self.arrange(SkuId(goods), SkuOption::InSale(Some(sale)));
        }
        self.set_presale(TOUR, 1, None, Some(12), Some(4));
        self
    }

    pub(super) fn arrange(&mut self, sku: SkuId, option: SkuOption) {
        let patch = PatchSku { sku, if_version: self.model.skus[sku.0 as usize].version, settings: SettingsPatch::default() };
        self.apply(Command::patch_sku(patch, option));
    }

    pub(super) fn set_presale(&mut self, sku: SkuId, after_s: u16, lasts_s: Option<u16>, up_to: Option<u8>, limit: Option<u8>) {
        let opens_at = Stamp(u64::from(after_s) * 1_000);
        let closes_at = lasts_s.map(|lasts| opens_at + Millis(u64::from(lasts) * 1_000));
        let fans = Presale { name: "fans".into(), opens_at, closes_at, up_to: up_to.map(u64::from), per_buyer_limit: limit.map(u32::from) };
        self.arrange(sku, SkuOption::Presales(vec![club(), fans]));
    }
}
