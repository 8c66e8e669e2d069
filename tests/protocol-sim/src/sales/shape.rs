//! Checks each command on a SKU: it does what it says or nothing, the sales keep their shape, and a refusal for their sake is true.

use holdfast_inventory::{
    Command, Inventory, LineCommand, MAX_PATH, OperatorCommand, Presale, SaleRefusal, SettingsPatch, SkuDone, SkuId, SkuOption, SkuOptions,
    SkuRefusal, Stamp,
};

use crate::ledger::Ledger;
use crate::offers::{Offer, Shop};
use crate::tally::{Seen, Tally};
use crate::turns::Turns;
use crate::violation::{Checked, hold};

/// A command, as far as sales care, and what it found.
struct Change<'a> {
    /// None for a SKU to create.
    sku: Option<SkuId>,
    settings: Option<&'a SettingsPatch>,
    options: &'a SkuOptions,
    sets_line: bool,
    before: Shop<'a>,
    /// The lines before the command.
    turns: &'a Turns,
    head: &'a Inventory,
}

/// Judges the last entry of `head`. The ledger has its settings, and nothing else of it yet.
pub(crate) fn judge(
    command: &Command<'_>,
    result: Result<SkuDone, SkuRefusal>,
    ledger: &Ledger,
    head: &Inventory,
    tally: &mut Tally,
) -> Checked {
    static NO_OPTIONS: SkuOptions = SkuOptions::NONE;
    let (sku, settings, options) = match command {
        Command::Operate(command) => match &**command {
            OperatorCommand::CreateSkuWith { create, options } => (None, Some(&create.settings), options),
            OperatorCommand::PatchSkuWith { patch, options } => (Some(patch.sku), Some(&patch.settings), options),
            _ => (None, None, &NO_OPTIONS),
        },
        Command::PatchSku(patch) | Command::PatchSkuWith { patch, .. } => (Some(patch.sku), Some(&patch.settings), &NO_OPTIONS),
        Command::RemoveSku { sku, .. } => (Some(*sku), None, &NO_OPTIONS),
        Command::Line(line) => (Some(line.sku()), None, &NO_OPTIONS),
        _ => (None, None, &NO_OPTIONS),
    };
    let (before, after) = (ledger.offers.before(head.last_index()), ledger.offers.at(head.last_index()));
    let sets_line = matches!(command, Command::Line(LineCommand::Set { .. }));
    let change = Change { sku, settings, options, sets_line, before, turns: &ledger.turns, head };
    let changed = after.ids().find(|id| !result.is_ok_and(|done| done.sku == *id) && before.get(*id) != after.get(*id));
    hold!(SaleShape, changed.is_none(), "{command:?} comes to {result:?}, and changes {changed:?}");
    match result {
        Ok(done) => {
            change.is_done(done.sku, after)?;
            change.may_be_done(done, after, tally)?;
            after.all().try_for_each(|(id, offer)| is_in_shape(id, offer, after))
        }
        Err(SkuRefusal::Sale(refusal)) => {
            hold!(SaleShape, change.is_true(refusal), "{command:?} is refused as {refusal:?}, and finds {:?}", change.offer());
            tally.saw(Seen::ShapeRefused);
            Ok(())
        }
        Err(SkuRefusal::InUse { .. }) => {
            hold!(SaleShape, sku.is_some_and(|sku| change.is_in_use(sku)), "{command:?} is refused, and no order has its units");
            if change.target().is_some() {
                tally.saw(Seen::MoveInUse);
            }
            Ok(())
        }
        Err(_) => Ok(()),
    }
}

fn is_in_shape(id: SkuId, offer: &Offer, shop: Shop<'_>) -> Checked {
    hold!(SaleShape, offer.sale().is_none_or(|sale| shop.is_sale(sale)), "{id} lies in what is no sale: {offer:?}");
    hold!(SaleShape, shop.path(id).count() <= MAX_PATH, "{id} lies too deep: {offer:?}");
    let may_have = |presale: &Presale| offer.sale().is_none() && offer.opens_after(presale.opens_at).is_some();
    hold!(SaleShape, offer.presales().iter().all(may_have), "{id} may not have its presales: {offer:?}");
    Ok(())
}

/// When the last presale of a SKU ends.
fn presales_end(offer: &Offer) -> Option<Stamp> {
    offer.presales().iter().filter_map(|presale| presale.closes_at.into_iter().chain(offer.settings.opens_at).min()).max()
}

impl Change<'_> {
    fn offer(&self) -> Option<&Offer> {
        self.before.get(self.sku?)
    }

    /// The sale that the SKU shall lie in, if the command says anything of that.
    #[allow(clippy::option_option, reason = "as in the settings of a patch")]
    fn target(&self) -> Option<Option<SkuId>> {
        self.options.iter().find_map(|option| if let SkuOption::InSale(sale) = option { Some(*sale) } else { None })
    }

    fn presales(&self) -> Option<&[Presale]> {
        self.options.iter().find_map(|option| if let SkuOption::Presales(presales) = option { Some(&presales[..]) } else { None })
    }

    fn is_in_use(&self, sku: SkuId) -> bool {
        self.head.sku(sku).is_some_and(|sku| sku.held + sku.confirmed > 0)
    }

    fn line_runs(&self, sku: SkuId) -> bool {
        self.turns.runs(sku) == Some(true)
    }

    /// What the command says is done, and what it does not mention stays.
    fn is_done(&self, sku: SkuId, after: Shop<'_>) -> Checked {
        let (was, Some(now)) = (self.before.get(sku), after.get(sku)) else { return Ok(()) };
        let is_sale = was.map_or(self.options.is_sale(), Offer::is_sale);
        let sale = self.target().unwrap_or(was.and_then(Offer::sale));
        let presales = self.presales().or(was.map(Offer::presales)).unwrap_or_default();
        let is_done = (now.is_sale(), now.sale(), now.presales()) == (is_sale, sale, presales) && (is_sale || !self.options.is_sale());
        hold!(SaleShape, is_done, "{:?} turn {was:?} into {now:?}", self.options);
        let named = self.options.iter().find_map(|option| if let SkuOption::Picture(id) = option { Some(*id) } else { None });
        let picture = named.unwrap_or(was.and_then(|was| was.settings.options.picture()));
        let is_kept = now.settings.options.picture() == picture && picture.is_none_or(|id| self.head.plan(id).is_some());
        hold!(PlansKept, is_kept, "{:?} turn the picture of {was:?} into that of {now:?}", self.options);
        Ok(())
    }

    fn may_be_done(&self, done: SkuDone, after: Shop<'_>, tally: &mut Tally) -> Checked {
        let (sku, now) = (done.sku, after.get(done.sku));
        let Some(was) = self.before.get(sku) else {
            hold!(SettingsHold, after.all().count() <= self.head.params().max_skus as usize, "{sku} is one SKU too many");
            tally.saw(Seen::GoodsCreated);
            return Ok(());
        };
        if was.sale() != now.and_then(Offer::sale) {
            hold!(SaleAddsUp, !self.is_in_use(sku), "{sku} moves, and orders have its units");
            hold!(SaleShape, now.is_none() || !was.is_sale() && !self.line_runs(sku), "{sku} moves: {was:?}");
            let top = self.before.top(sku);
            hold!(SaleShape, !self.line_runs(top) || top == after.top(sku), "{sku} leaves {top}, whose line runs");
            tally.saw(if was.sale().is_some() { Seen::GoodsLeft } else { Seen::GoodsEntered });
        }
        if self.sets_line && !done.replayed {
            hold!(SaleShape, was.sale().is_none(), "{sku} gets a line, and lies in a sale");
        }
        let ends_later = now.is_some_and(|now| presales_end(now) > presales_end(was).max(Some(self.head.clock())));
        hold!(SaleShape, !(ends_later && self.fixes_presales(sku)), "{sku} gets longer presales while its line runs: {now:?}");
        Ok(())
    }

    fn fixes_presales(&self, sku: SkuId) -> bool {
        self.line_runs(sku) && self.head.board(sku).is_some_and(|board| board.joined > 0)
    }

    fn is_true(&self, refusal: SaleRefusal) -> bool {
        let (offer, shop, target) = (self.offer(), self.before, self.target().flatten());
        let is_sale = offer.map_or(self.options.is_sale(), Offer::is_sale);
        let sale = self.target().unwrap_or(offer.and_then(Offer::sale));
        let moves = sale != offer.and_then(Offer::sale);
        let presales = self.presales().or(offer.map(Offer::presales)).unwrap_or_default();
        let opens_at = self.settings.and_then(|settings| settings.opens_at).unwrap_or(offer.and_then(|offer| offer.settings.opens_at));
        let sets_holds = self.settings.is_some_and(|settings| settings.hold_ttl.is_some() || settings.late_confirm.is_some());
        let is_removal = self.sku.is_some() && self.settings.is_none() && !self.sets_line;
        let own = |is: &dyn Fn(SkuId) -> bool| self.sku.is_some_and(is);
        match refusal {
            SaleRefusal::NotASale { sku } => target == Some(sku) && !shop.is_sale(sku),
            SaleRefusal::Circle => own(&|sku| target.is_some_and(|target| shop.path(target).any(|above| above == sku))),
            SaleRefusal::SaleMoves => is_sale && offer.is_some() && moves,
            SaleRefusal::TooDeep => target.is_some_and(|target| shop.path(target).count() + 1 + usize::from(is_sale) > MAX_PATH),
            // No run has so many SKUs or lines of presales, and only replay refuses a line before a presale. `remedies` judges the others.
            SaleRefusal::TooManySkus { .. }
            | SaleRefusal::PresaleBeforeLine { .. }
            | SaleRefusal::CalledOff
            | SaleRefusal::NotCalledOff
            | SaleRefusal::UnknownPresale
            | SaleRefusal::PresaleHasLine
            | SaleRefusal::NotUnder { .. }
            | SaleRefusal::TooManyLines
            | SaleRefusal::TooManyPauses
            | SaleRefusal::NotLater { .. } => false,
            // The longest hold is written in a form of its own, as the only change of its command.
            SaleRefusal::HoldOfSale => {
                is_sale && (sets_holds || self.settings == Some(&SettingsPatch::default()) && self.options.is_empty())
            }
            SaleRefusal::KindFixed => offer.is_some() && self.options.is_sale(),
            SaleRefusal::NotEmpty { .. } => is_removal && own(&|sku| shop.all().any(|(_, offer)| offer.sale() == Some(sku))),
            SaleRefusal::HasLine => moves && own(&|sku| self.turns.runs(sku).is_some()),
            SaleRefusal::LineRuns => (moves || is_removal) && own(&|sku| shop.top(sku) != sku && self.line_runs(shop.top(sku))),
            SaleRefusal::LineInSale => self.sets_line && sale.is_some(),
            SaleRefusal::PresaleInSale => sale.is_some() && !presales.is_empty(),
            SaleRefusal::PresaleWithoutOpening => presales.iter().any(|presale| opens_at.is_none_or(|at| at <= presale.opens_at)),
            SaleRefusal::PresaleWithLine => !presales.is_empty() && own(&|sku| self.fixes_presales(sku)),
        }
    }
}
