//! An order that staff enter settles its buyer's waiting place, from level 14 on. The line would otherwise serve her a second time, as
//! after a restore whose lost orders are imported.
//!
//! The order must have goods that the place has chosen, so a parking voucher costs nobody her turn. It is linked to the place like an
//! exchange. The board counts it among the units that have passed the line, and not among the places that the line has served.
//!
//! A smaller order of the box office only lowers the place. A smaller import settles it: its winner may have lowered it after the backup.

use super::line::WaitingLine;
use super::places::Claim;
use crate::planted::{self, Planted};
use crate::state::entry::EntryContext;
use crate::state::{Hashes, Inventory};
use crate::{Level, Mark, OrderLine, OrderRef, PlaceStatus, Ticket};

impl Inventory {
    pub(in crate::state::features) fn settle_places(
        &mut self,
        cx: &mut EntryContext,
        order: OrderRef,
        buyer: &str,
        lines: &[OrderLine],
        is_import: bool,
    ) {
        if self.level < Level::ENTERED_SETTLES_PLACE || planted::is(Planted::EnteredKeepsPlace) {
            return;
        }
        for &OrderLine { sku: goods, units } in lines {
            let Some(place) = self.place_of(self.top(goods), buyer) else { continue };
            let Some((_, claim)) = self.claim(place).filter(|(_, claim)| claim.status.is_waiting()) else { continue };
            self.change_line(cx, place.sku, |line| {
                let chosen = claim.picks.numbers().find(|number| line.choice(*number).is_none_or(|choice| choice.sku == goods));
                let Some(number) = chosen else { return };
                if let Ok(quantity @ 1..) = u8::try_from(u32::from(claim.quantity).saturating_sub(units))
                    && !is_import
                {
                    return line.let_wait(place.ticket, Claim { quantity, ..claim });
                }
                line.places.set(place.ticket, Claim { status: PlaceStatus::Served, picks: claim.picks.served(number), ..claim });
                line.record.offer(order, place.ticket, None);
                line.exchanges.link(place.ticket, order, goods);
            });
        }
    }

    /// Lets the places that an imported order has settled wait again with their ranks, when that order is taken back.
    pub(in crate::state::features) fn unsettle_places(&mut self, cx: &mut EntryContext, order: OrderRef, lines: &[OrderLine]) {
        for goods in lines.chunks(1) {
            let Some(place) = self.place_of_offer(order, goods) else { continue };
            // A buyer who has joined again keeps only her new place.
            let Some((_, claim)) = self.claim(place).filter(|(buyer, _)| self.place_of(place.sku, buyer) == Some(place)) else { continue };
            // An import may also have replaced an offer of the line, whose idempotency key cannot be used twice.
            let had_offer = self.order_of_key(Hashes::new(*self.secret()).place_key(place)).is_some();
            if had_offer
                || claim.is_barred_winner
                || self.erased.contains(order)
                || self.lines.change(place.sku, |line| line.exchanges.unlink(place.ticket, order)) != Some(true)
            {
                continue;
            }
            self.change_mark(place, |mark| Mark { fate: None, by: None, ..mark });
            self.change_line(cx, place.sku, |line| line.let_wait(place.ticket, Claim { picks: claim.picks.unserved(), ..claim }));
        }
    }
}

impl WaitingLine {
    /// Lets a place wait with its rank, also if the front has passed that.
    fn let_wait(&mut self, ticket: Ticket, claim: Claim) {
        let passed = self.turns.as_ref().map(|turns| turns.rank(ticket)).filter(|rank| *rank < self.head.front);
        let status = if passed.is_some() { PlaceStatus::Aside } else { PlaceStatus::Waiting };
        self.places.set(ticket, Claim { status, ..claim });
        if let Some(rank) = passed {
            claim.picks.numbers().for_each(|choice| self.aside.insert((choice, claim.quantity), rank));
        }
    }
}
