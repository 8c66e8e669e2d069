//! An order that staff enter takes its units from its buyer's waiting place, from level 14 on. The line would otherwise serve her a second
//! time, as after a restore whose lost orders are imported.
//!
//! The order must have goods that the place has chosen, so a parking voucher costs nobody her turn. A smaller order lowers the place. Any
//! other order *settles* it, and is linked to it like an exchange. The board counts it among the units that have passed the line, and not
//! among the places that the line has served.
//!
//! An order can [ask](OrderOption::SettlesPlace) to settle the place whole, whatever its goods and units: after a backup, a winner may have
//! lowered her place or changed her offer. Below level 15, every import of chosen goods does that.
//!
//! The place gets the units back when an import is taken back, or from level 15 on when an order of the box office is cancelled.

use super::exchanges::Taken;
use super::line::WaitingLine;
use super::places::Claim;
use crate::planted::planted;
use crate::state::entry::EntryContext;
use crate::state::{Hashes, Inventory};
use crate::{
    DrawChange, Level, LineId, Mark, OrderLine, OrderOption, OrderOptions, OrderRef, PlaceFlags, PlaceRef, PlaceStatus, SkuId, Ticket,
};

impl Inventory {
    pub(in crate::state::features) fn settle_places(
        &mut self,
        cx: &mut EntryContext,
        order: OrderRef,
        buyer: &str,
        lines: &[OrderLine],
        options: &OrderOptions,
    ) {
        planted!(EnteredKeepsPlace => return);
        if self.level < Level::ENTERED_SETTLES_PLACE {
            return;
        }
        let (is_import, is_noted, any_goods) = (
            options.is_import() || options.is_brought_back(),
            self.level >= Level::ENTERED_LOWERS_PLACE,
            options.has(&OrderOption::SettlesPlace),
        );
        let is_whole = any_goods || is_import && !is_noted;
        for &OrderLine { sku: goods, units } in lines {
            let Some((line, ticket, claim)) = self.first_waiting_place(self.top(goods), buyer) else { continue };
            let has_goods = |number: &u16| *number == 0 || self.goods_for(line, line.chosen(*number)).any(|other| other == goods);
            let (place, chosen) = (line.id.place(ticket), claim.picks.numbers().find(has_goods));
            self.change_line(cx, place.line(), |line| {
                let Some(number) = chosen.or_else(|| claim.picks.numbers().next().filter(|_| any_goods)) else { return };
                let left = u8::try_from(u32::from(claim.quantity).saturating_sub(units)).ok().filter(|left| *left > 0 && !is_whole);
                if is_noted {
                    let units = left.map_or(0, |left| claim.quantity - left);
                    line.exchanges.note_taken(order, Taken { ticket: place.in_line(), units, is_import });
                }
                if let Some(quantity) = left {
                    return line.let_wait(place.in_line(), Claim { quantity, ..claim });
                }
                line.places.set(place.in_line(), Claim { status: PlaceStatus::Served, picks: claim.picks.served(number), ..claim });
                line.record.offer(order, place.in_line(), None);
                line.exchanges.link(place.in_line(), order, goods);
            });
        }
    }

    /// The buyer's waiting place in the earliest phase that is not past.
    fn first_waiting_place(&self, sku: SkuId, buyer: &str) -> Option<(&WaitingLine, Ticket, Claim)> {
        let places = self.live_lines(sku).filter_map(|line| {
            let ticket = line.places.find(buyer)?;
            Some((line, ticket, line.places.get(ticket)?.1))
        });
        places.filter(|(_, _, claim)| claim.status.is_waiting()).min_by_key(|(line, ..)| self.reach(line, sku).opens_at)
    }

    /// What an entered order has taken from a place in a line of the sale above `goods`.
    fn taken_by(&self, order: OrderRef, goods: SkuId) -> Option<(LineId, Taken)> {
        self.lines.of(self.top(goods)).find_map(|line| Some((line.id, line.exchanges.taken_by(order)?)))
    }

    /// Gives the places what an order of the box office has taken from them, when it is cancelled. A cancelled import gives nothing back:
    /// it stands for a purchase that its buyer has made elsewhere, maybe in this very line before a restore.
    pub(in crate::state) fn give_places_back(&mut self, cx: &mut EntryContext, order: OrderRef, lines: &[OrderLine]) {
        if self.lines.by_id.is_empty() {
            return;
        }
        for goods in lines.chunks(1) {
            if self.taken_by(order, goods[0].sku).is_some_and(|(_, taken)| !taken.is_import) {
                self.unsettle_places(cx, order, goods);
            }
        }
    }

    /// Lets the places that an imported order has settled wait again with their ranks, when that order is taken back. Raises those
    /// that it has lowered.
    pub(in crate::state::features) fn unsettle_places(&mut self, cx: &mut EntryContext, order: OrderRef, lines: &[OrderLine]) {
        for goods in lines.chunks(1) {
            if let Some((id, taken)) = self.taken_by(order, goods[0].sku) {
                self.change_line(cx, id, |line| line.exchanges.forget_taken(order));
                self.unsettle_place(cx, order, goods);
                self.raise_place(cx, id.place(taken.ticket), taken.units);
                self.count_if_awaited(id, DrawChange::Removals, 1);
            } else {
                self.unsettle_place(cx, order, goods);
            }
        }
    }

    fn raise_place(&mut self, cx: &mut EntryContext, place: PlaceRef, units: u8) {
        let Some((_, claim)) = self.claim(place).filter(|(_, claim)| units > 0 && claim.status.is_waiting()) else { return };
        self.change_line(cx, place.line(), |line| {
            let most = u8::try_from(line.head.terms.max_quantity).unwrap_or(claim.quantity).max(claim.quantity);
            line.let_wait(place.in_line(), Claim { quantity: claim.quantity.saturating_add(units).min(most), ..claim });
        });
    }

    fn unsettle_place(&mut self, cx: &mut EntryContext, order: OrderRef, goods: &[OrderLine]) {
        let Some(place) = self.place_of_offer(order, goods) else { return };
        // A buyer who has joined again keeps only her new place.
        let Some((_, claim)) = self.claim(place).filter(|(buyer, _)| self.place_of(place.line(), buyer) == Some(place)) else { return };
        // An import may also have replaced an offer of the line, whose idempotency key cannot be used twice.
        let had_offer = self.order_of_key(Hashes::new(*self.secret()).place_key(place)).is_some();
        if had_offer
            || claim.is_barred_winner
            || self.erased.contains(order)
            || self.lines.change(place.line(), |line| line.exchanges.unlink(place.in_line(), order)) != Some(true)
        {
            return;
        }
        self.change_mark(place, |mark| Mark { fate: None, by: None, ..mark });
        self.change_line(cx, place.line(), |line| {
            line.let_wait(place.in_line(), Claim { picks: claim.picks.unserved(), ..claim });
            line.record.set_flags(place.in_line(), PlaceFlags { is_finished: false, ..line.record.flags(place.in_line()) });
        });
    }
}

impl WaitingLine {
    /// Lets a place wait with its rank, also if the front has passed that.
    pub(super) fn let_wait(&mut self, ticket: Ticket, claim: Claim) {
        let passed = self.turns.as_ref().map(|turns| turns.rank(ticket)).filter(|rank| *rank < self.head.front);
        let status = if passed.is_some() { PlaceStatus::Aside } else { PlaceStatus::Waiting };
        self.places.set(ticket, Claim { status, ..claim });
        if let Some(rank) = passed {
            claim.picks.numbers().for_each(|choice| self.aside.insert((choice, claim.quantity), rank));
        }
    }
}
