//! `Bar`: removes buyers from a waiting line for good, or takes that back. A repeated command has no effect.
//!
//! The bar is the status of the buyer's latest place, so it costs no memory and no second list of names. An erasure therefore ends it. The
//! public record shows an ordinary removal, which released verifiers know.
//!
//! From level 14 on, a served buyer can be barred too. Her order and her public record stay, because her turn did happen.
//!
//! A place comes back only while nobody can know its chance or has been served in its stead: before its draw closes, or before its turn.

use super::erase::kept_receipt;
use super::line::WaitingLine;
use super::places::Claim;
use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{
    Barring, DrawChange, Fate, Level, LineId, MAX_BARRED_AT_ONCE, Party, PlaceRef, PlaceStatus, Refusal, SkuDone, SkuId, SkuRefusal, Ticket,
};

impl Inventory {
    /// What barring the buyer of this place would do now, or with `undo` taking that back. It must be the buyer's latest place.
    pub fn barring(&self, place: PlaceRef, undo: bool) -> Barring {
        self.decide_barring(place, undo).map_or_else(|barring| barring, |(barring, _)| barring)
    }

    pub(in crate::state) fn bar(
        &mut self,
        cx: &mut EntryContext,
        sku: SkuId,
        tickets: &[Ticket],
        undo: bool,
    ) -> Result<SkuDone, SkuRefusal> {
        let version = self.skus.get(sku).ok_or(SkuRefusal::Unknown)?.version;
        if tickets.len() > MAX_BARRED_AT_ONCE {
            return Err(SkuRefusal::OutOfBounds);
        }
        if !self.has_running_line(sku) {
            return Err(SkuRefusal::NoLine);
        }
        // Validation is done: change the state.
        let mut replayed = true;
        for id in self.lines.ids(sku) {
            replayed &= !self.bar_in(cx, id, tickets, undo);
        }
        Ok(SkuDone { sku, version, replayed, index: cx.index })
    }

    /// Deals with those `tickets` that are of this line. Returns whether that changed anything.
    fn bar_in(&mut self, cx: &mut EntryContext, id: LineId, tickets: &[Ticket], undo: bool) -> bool {
        let (removed, mut has_changed) = (self.lines.get(id).map(|line| line.record.removed), false);
        for named in tickets.iter().map(|&ticket| PlaceRef { sku: id.sku, ticket }).filter(|place| place.line() == id) {
            // The buyer may have got another ticket since the node looked the name up.
            let Some(place) = self.claim(named).and_then(|(buyer, _)| self.place_of(id, buyer)) else { continue };
            let Ok((barring, claim)) = self.decide_barring(place, undo) else { continue };
            self.change_line(cx, id, |line| line.places.set(place.in_line(), claim));
            self.change_mark(place, |mark| match barring {
                Barring::Barred if mark.fate.is_none() => mark.with(Some(Fate::Removed), Some(Party::Operator)),
                Barring::Restored => mark.with(None, None),
                _ => mark,
            });
            has_changed = true;
        }
        // The record does not show the bar of a buyer who has left or was served.
        if has_changed && self.lines.get(id).map(|line| line.record.removed) == removed {
            self.count_if_awaited(id, DrawChange::Removals, 1);
        }
        has_changed
    }

    /// What happens to the place, and what it is afterwards. An error if it stays as it is.
    fn decide_barring(&self, place: PlaceRef, undo: bool) -> Result<(Barring, Claim), Barring> {
        let named = self.claim(place).filter(|(buyer, _)| kept_receipt(buyer).is_none());
        let (line, (_, claim)) = self.lines.get(place.line()).zip(named).ok_or(Barring::Unchanged)?;
        let (fate, may_return) = (line.record.mark(place.in_line()).fate, self.may_return(line, place.in_line()));
        if claim.status == PlaceStatus::Served && self.level >= Level::WINNERS_CAN_BE_BARRED {
            let has_ended = matches!(fate, Some(Fate::Expired | Fate::Returned));
            let barring = match (undo, claim.is_barred_winner, has_ended) {
                (false, false, true) => Barring::Barred,
                (false, false, false) => Barring::BarredWithOrder,
                (true, true, _) => Barring::Lifted,
                (false, true, false) => return Err(Barring::Served),
                (false, true, true) | (true, false, _) => return Err(Barring::Unchanged),
            };
            return Ok((barring, Claim { is_barred_winner: !undo, ..claim }));
        }
        let (barring, status) = match (undo, claim.status) {
            (false, PlaceStatus::Served) => return Err(Barring::Served),
            (false, PlaceStatus::Barred) => return Err(Barring::Unchanged),
            (false, _) => (Barring::Barred, PlaceStatus::Barred),
            (true, PlaceStatus::Barred | PlaceStatus::Gone) if may_return && fate == Some(Fate::Removed) => {
                (Barring::Restored, PlaceStatus::Waiting)
            }
            (true, PlaceStatus::Barred) if may_return && fate == Some(Fate::Left) => (Barring::Lifted, PlaceStatus::Left),
            (true, PlaceStatus::Barred) => (Barring::Lifted, PlaceStatus::Gone),
            (true, _) => return Err(Barring::Unchanged),
        };
        Ok((barring, Claim { status, ..claim }))
    }

    /// Whether the ticket is in no closed draw, and its turn has not come. Outside a draw its rank is its number.
    fn may_return(&self, line: &WaitingLine, ticket: Ticket) -> bool {
        let is_due = line.head.freezes_at().is_some_and(|at| at <= self.clock);
        !is_due && ticket.0 >= line.head.frozen.unwrap_or(0).max(line.head.front.0)
    }

    /// Refuses the join of a buyer whose latest place is barred, or was removed from the draw that a new ticket would enter.
    pub(super) fn validate_not_removed(&self, line: &WaitingLine, place: PlaceRef, claim: Claim) -> Result<(), Refusal> {
        let for_good = claim.bars_buyer();
        let is_in_draw = self.level >= Level::BARS && line.head.freezes_at().is_some_and(|at| self.clock < at);
        if for_good || is_in_draw && line.record.mark(place.in_line()).fate == Some(Fate::Removed) {
            return Err(Refusal::Removed { place, for_good });
        }
        Ok(())
    }
}
