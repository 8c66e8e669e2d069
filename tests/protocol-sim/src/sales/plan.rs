//! Draws the SKUs of a run with sales, and what is done with them.

use holdfast_inventory::{CreateSku, LateConfirm, Millis, Presale, SettingsPatch, SkuId, SkuOption, SkuOptions, Stamp};

use crate::plan::{BEGIN, RunPlan, half_of, name};
use crate::random::Random;
use crate::tally::Operation;

/// The names that presales may have.
pub(super) const PRESALES: [&str; 2] = ["fans", "club"];

impl RunPlan {
    /// Replaces the SKUs: first come the sales, then the goods. A third of these runs has presales, and a third a line over a sale.
    pub(crate) fn draw_sales(&mut self, random: &mut Random) {
        let (has_presales, has_line) = random.one([(false, false), (true, false), (false, true)]);
        let above: &[Option<u32>] =
            random.one([&[None][..], &[None], &[None, Some(0)], &[None, Some(0)], &[None, None], &[None, Some(0), None]]);
        self.sales = above.len();
        self.skus = (0..).zip(above).map(|(at, above)| self.sale(random, at, above.map(SkuId))).collect();
        for _ in 0..random.one([2, 2, 3, 4]) {
            let goods = self.goods(random);
            self.skus.push(goods);
        }
        if random.chance(250) {
            self.late_goods = Some(self.goods(random));
            self.operations.push(Operation::CreateInSale);
        }
        self.most_units = random.one([1, 2, 2, 3]);
        self.operate_every = self.operate_every.min(Millis(10));
        self.operations.extend(half_of(random, &[Operation::MoveGoods, Operation::MoveGoods, Operation::WrongCommand]));
        self.operations.extend(half_of(random, &[Operation::Confirm, Operation::Release, Operation::Cancel, Operation::ReturnPart]));
        if has_presales {
            self.draw_presales(random);
        }
        if (has_line || has_presales && random.chance(150)) && !self.uses_lines() {
            self.draw_lines(random, true);
            self.operations.extend(half_of(random, &[Operation::Adjust, Operation::Cancel]));
        }
    }

    /// Mostly the first sale has them; else any SKU that lies in no sale.
    fn draw_presales(&mut self, random: &mut Random) {
        let tops: Vec<usize> = (0..self.skus.len()).filter(|at| self.skus[*at].1.sale().is_none()).collect();
        let at = random.pick(&tops).filter(|_| random.chance(300)).unwrap_or(0);
        let opens_at = BEGIN + Millis(random.between(self.lasts.0 / 2, self.lasts.0 * 2));
        let (create, options) = &mut self.skus[at];
        (create.settings.opens_at, create.settings.closes_at) = (Some(Some(opens_at)), None);
        options.set(SkuOption::Presales(presales(random, BEGIN)));
        self.entitles = true;
        self.operations.push(Operation::Confirm);
        self.operations.extend(half_of(random, &[Operation::SetPresales, Operation::StopSale]));
    }

    /// Only the bounds of presales are tight, and holds expire soon and may be confirmed late.
    pub(crate) fn leave_all_to_presales(&mut self) {
        for (create, options) in &mut self.skus {
            (create.stock, create.settings.per_buyer_limit) = (create.stock.max(20), None);
            if !options.is_sale() {
                (create.settings.hold_ttl, create.settings.late_confirm) = (Some(Millis(10)), Some(LateConfirm::Reacquire));
            }
        }
        self.operations.push(Operation::Confirm);
    }

    fn sale(&self, random: &mut Random, at: u64, above: Option<SkuId>) -> (CreateSku, SkuOptions) {
        let stock = random.one([1, 2, 3, 4, 6, 10, 30, self.params.max_stock]);
        let options = above.map(|sale| SkuOption::InSale(Some(sale))).into_iter().chain([SkuOption::IsSale]).collect();
        (CreateSku { name: name(at), stock, settings: hours_and_limit(random, 400) }, options)
    }

    /// The next goods. Those that begin outside of sales may be sliced.
    fn goods(&self, random: &mut Random) -> (CreateSku, SkuOptions) {
        let sale = SkuId(u32::try_from(random.place(self.sales)).unwrap_or_default());
        let sale = random.chance(800).then_some(SkuOption::InSale(Some(sale)));
        let stock = random.one([0, 1, 2, 2, 3, 5, 20, if sale.is_some() { self.params.max_stock } else { 100 }]);
        let settings = SettingsPatch {
            hold_ttl: Some(Millis(random.one([0, 1, 10, 10, 40, 5_000]))),
            late_confirm: Some(random.one([LateConfirm::Refuse, LateConfirm::Reacquire, LateConfirm::Reacquire])),
            ..hours_and_limit(random, 150)
        };
        (CreateSku { name: name(self.skus.len() as u64), stock, settings }, sale.into_iter().collect())
    }
}

fn hours_and_limit(random: &mut Random, chance_of_limit: u64) -> SettingsPatch {
    SettingsPatch {
        opens_at: random.chance(120).then(|| Some(BEGIN + Millis(random.between(1, 200)))),
        closes_at: random.chance(80).then(|| Some(BEGIN + Millis(random.between(201, 600)))),
        per_buyer_limit: random.chance(chance_of_limit).then(|| Some(random.one([1, 2, 3, 4]))),
        ..SettingsPatch::default()
    }
}

/// One or two presales that open soon after `from`.
pub(super) fn presales(random: &mut Random, from: Stamp) -> Vec<Presale> {
    let count = random.one([1, 1, 2]);
    let presale = |name: &&str| {
        let opens_at = from + Millis(random.between(0, 60));
        let closes_at = random.chance(400).then(|| opens_at + Millis(random.between(1, 200)));
        let (up_to, per_buyer_limit) = (random.one([None, Some(1), Some(2), Some(3), Some(5)]), random.one([None, None, Some(1), Some(2)]));
        Presale { name: (*name).into(), opens_at, closes_at, up_to, per_buyer_limit }
    };
    PRESALES.iter().take(count).map(presale).collect()
}
