//! The operator's commands of a run. Many are refused, which is an outcome too.

use holdfast_inventory::*;

use super::{ALONE, Run, SALE};

impl Run {
    pub(super) fn set_up(&mut self) {
        let row = Row { name: "a".into(), seats: (0..12).map(|seat| seat.to_string().into()).collect(), at: Vec::new() };
        let plan = Plan::new(vec![row]).unwrap();
        self.apply(plan.command());
        let has_hall = self.world.state.plan(plan.id()).is_some() && self.one_in(3);
        let stock = if has_hall { 0 } else { 6 + self.below(20) };
        self.create("sale", stock, [SkuOption::IsSale].into_iter().chain(has_hall.then_some(SkuOption::Plan(plan.id()))).collect());
        for name in ["a", "b", "c"] {
            let stock = 2 + self.below(10);
            self.create(name, stock, SkuOption::InSale(Some(SALE)).into());
        }
        self.create("alone", 7, SkuOptions::NONE);
        for sku in [SALE, ALONE] {
            if !self.one_in(3) {
                let command = self.line(sku);
                self.apply(command);
            }
        }
    }

    pub(super) fn merchant(&mut self) -> Command<'static> {
        let sku = SkuId(self.pick(&[0, 0, 1, 2, 3, 4]));
        let top = self.pick(&[SALE, ALONE]);
        let halted = self.world.state.skus().filter(|sku| sku.is_stopped()).map(|sku| sku.id).chain([sku]).collect::<Vec<_>>();
        let operate = |command| Command::Operate(Box::new(command));
        match self.below(24) {
            0 => Command::SetSale { sku, open: false },
            1..=6 => Command::SetSale { sku: self.pick(&halted), open: true },
            7..=9 => operate(OperatorCommand::Halt { sku, change: HaltChange::Pause }),
            10 => operate(OperatorCommand::Halt { sku, change: self.pick(&[HaltChange::Resume, HaltChange::CallOff]) }),
            11 => operate(OperatorCommand::Postpone { sku, opens_at: self.soon(), if_version: None }),
            12 | 13 => {
                let settings = SettingsPatch { closes_at: Some(Some(self.soon())), ..SettingsPatch::default() };
                self.patch(sku, settings, SkuOptions::NONE)
            }
            14..=16 => self.patch(sku, SettingsPatch { closes_at: Some(None), ..SettingsPatch::default() }, SkuOptions::NONE),
            17 | 18 => self.presale(top),
            19 | 20 => {
                let (stock, key) = (self.below(16), self.key().into());
                let set = SetStock { sku, stock, if_stock: None, close_if_short: true, reason: "count".into(), reference: None, key };
                operate(OperatorCommand::SetStock(set))
            }
            21 => self.line(top),
            22 if self.one_in(8) => operate(OperatorCommand::RetireSku { sku, if_version: None }),
            22 if self.one_in(8) => Command::Line(LineCommand::End { sku: top }),
            _ => Command::Tick,
        }
    }

    fn create(&mut self, name: &str, stock: u64, options: SkuOptions) {
        let of_goods =
            SettingsPatch { hold_ttl: Some(Millis(400)), late_confirm: Some(LateConfirm::Reacquire), ..SettingsPatch::default() };
        let mut settings = if options.is_sale() { SettingsPatch::default() } else { of_goods };
        settings.per_buyer_limit = self.one_in(4).then_some(Some(3));
        self.apply(Command::create_sku(CreateSku { name: SkuName::new(name).unwrap(), stock, settings }, options));
    }

    fn patch(&self, sku: SkuId, settings: SettingsPatch, options: SkuOptions) -> Command<'static> {
        let if_version = self.world.state.sku_or_removed(sku).unwrap().version;
        Command::patch_sku(PatchSku { sku, if_version, settings }, options)
    }

    fn presale(&mut self, sku: SkuId) -> Command<'static> {
        let presale = Presale {
            name: "fans".into(),
            opens_at: Stamp(self.world.clock),
            closes_at: self.one_in(2).then(|| self.soon()),
            up_to: self.one_in(3).then_some(5),
            per_buyer_limit: self.one_in(3).then_some(1),
        };
        let settings = SettingsPatch { opens_at: Some(Some(self.soon())), ..SettingsPatch::default() };
        let presales = if self.one_in(4) { Vec::new() } else { vec![presale] };
        self.patch(sku, settings, SkuOption::Presales(presales).into())
    }

    fn line(&mut self, sku: SkuId) -> Command<'static> {
        let order = if self.one_in(3) { LineOrder::Draw { at: self.soon(), beacon: None } } else { LineOrder::Arrival };
        let terms = LineTerms { order, offer_ttl: None, per_second: self.one_in(3).then_some(4), max_quantity: 3, max_places: 1_000 };
        Command::Line(LineCommand::Set { sku, terms, secret: DrawSecret([8; 32]) })
    }
}
