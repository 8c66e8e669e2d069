//! A waiting buyer changes her choices and keeps her rank, from level 15 on.
//!
//! She can append goods, and drop only those that are finally sold out. The choices that she keeps stay in front. So whoever sends the
//! change cannot point her away from goods that she could get, and a shop may send it for her. The line counts such changes, and its public
//! record marks only those of an operator.

use super::places::Claim;
use crate::planted::planted;
use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{Author, ChangePlace, Outcome, Party, PlaceRef, Refusal, SkuId};

impl Inventory {
    pub(super) fn choose(
        &mut self,
        cx: &mut EntryContext,
        request: &ChangePlace,
        goods: &[SkuId],
        by: &Author,
    ) -> Result<Outcome, Refusal> {
        let place = request.place;
        let had = self.lines.get(place.line()).zip(self.claim(place)).map_or_default(|(line, (_, claim))| line.goods(claim.picks));
        // A retry may find the place served with its new choice.
        if *had == *goods && !goods.is_empty() {
            return Ok(Outcome::Placed { place, changed: false });
        }
        let claim = self.unserved(cx.clock, place, request.apply_before)?;
        self.validate_new_choices(place, claim, &had, goods)?;

        // Validation is done: change the state.
        self.freeze_if_due(cx, place.line());
        let is_of_operator = matches!(by, Author::Operator(_));
        self.change_line(cx, place.line(), |line| {
            let claim = Claim { picks: line.pick(goods), ..claim };
            planted!(NewChoiceNotQueued => return line.places.set(place.in_line(), claim));
            line.let_wait(place.in_line(), claim);
            line.record.choices_changed = line.record.choices_changed.saturating_add((!is_of_operator).into());
        });
        self.change_mark(place, |mark| mark.changed(is_of_operator.then_some(Party::Operator)));
        self.audit_place(cx, by, "line choose", place, claim);
        Ok(Outcome::Placed { place, changed: true })
    }

    fn validate_new_choices(&self, place: PlaceRef, claim: Claim, had: &[SkuId], goods: &[SkuId]) -> Result<(), Refusal> {
        let waits_in = self.skus.get(place.sku).zip(self.lines.get(place.line())).filter(|_| claim.status.is_waiting());
        let (sale, line) = waits_in.ok_or(Refusal::PlaceOver { place })?;
        if goods.is_empty() {
            return Err(Refusal::NoChoice { sku: sale.id });
        }
        self.validate_choices(line, sale, goods)?;
        let may_drop = |sku: &SkuId| {
            planted!(DropLiveChoice => return !goods.contains(sku));
            !goods.contains(sku) && self.prospect(line, *sku) == 0
        };
        let kept: Vec<SkuId> = had.iter().copied().filter(|sku| !may_drop(sku)).collect();
        if let Some((_, &sku)) = kept.iter().enumerate().find(|(at, sku)| goods.get(*at) != Some(sku)) {
            return Err(Refusal::ChoiceStays { place, sku });
        }
        let buyer = self.claim(place).map_or("", |(buyer, _)| buyer);
        self.validate_wishes(line, buyer, &goods[kept.len()..], claim.quantity.into())
    }
}
