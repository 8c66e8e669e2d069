//! A *late confirm*: the `Confirm` of an order whose hold has expired.
//!
//! It is refused unless the SKU of every line allows it. It is then validated like a new order against the limits, its presale and the
//! available units, but it ignores `max_orders`, and fewer reasons stop it (`selling/table.rs`).
//!
//! It must get the same seats as before, also if its SKUs have moved to or from a seat map since: the shop may have printed them. Only a
//! confirm that [asks for it](crate::OrderOption::Reseat) gets the best seats that are left instead, and only if the buyer had named none.

use std::borrow::Cow;

use super::basket::{Basket, Hours, Late};
use super::transition::{Ended, Found, shared};
use crate::planted::planted;
use crate::state::entry::EntryContext;
use crate::state::ledger::requests::batch::Proposer;
use crate::state::ledger::sku::{Taken, Use};
use crate::state::tables::records::{Marks, Phase};
use crate::state::{Inventory, Sku, hashing, hooks};
use crate::{Content, LateConfirm, OrderLine, OrderOption, OrderOptions, Refusal, SeatPreference, Seated, Seats, Transition};

/// The refusal of a payment that has come too late.
pub(super) const EXPIRED: Refusal = Refusal::HoldExpired { refund_required: true };

/// A validated late confirm.
pub(in crate::state) struct LateDecision<'a> {
    order: Ended<'a>,
    /// The order's own lines, and those that they imply.
    all: Cow<'a, [OrderLine]>,
    seats: Option<Seats>,
    /// The order's content, if it gets other seats.
    reseated: Option<&'a Content<'a>>,
}

impl Inventory {
    /// If the units are in other nodes' slices, the caller may retry. Every other refusal requires a refund.
    pub(super) fn confirm_late(
        &mut self,
        cx: &mut EntryContext,
        proposer: Proposer,
        step: &Transition<'_>,
        found: &Found,
        options: &OrderOptions,
    ) -> Result<(), Refusal> {
        let decision = self.decide_late(cx, proposer, step, found, options);
        let decision = decision.map_err(|refusal| if matches!(refusal, Refusal::Refilling { .. }) { refusal } else { EXPIRED })?;
        self.carry_out_late(cx, proposer, found, decision);
        Ok(())
    }

    pub(in crate::state) fn decide_late<'a>(
        &self,
        cx: &mut EntryContext,
        proposer: Proposer,
        step: &'a Transition<'_>,
        found: &'a Found,
        options: &OrderOptions,
    ) -> Result<LateDecision<'a>, Refusal> {
        // If this entry has just expired the order, `found` still has its buyer and lines. Otherwise the command must carry them.
        let own = found.held.as_ref().map(|held| (Ended::from(&held.order), found.seats.as_deref().unwrap_or_default()));
        let content = self.checked_content(&found.record, step, options.seats());
        let (order, seats) = own.or_else(|| Some((Ended::from(content?), options.seats()))).ok_or(EXPIRED)?;
        let allowed = |sku: &Sku| sku.settings.late_confirm == LateConfirm::Reacquire;
        if options.honour().is_none() && !order.lines.iter().all(|line| self.skus.get(line.sku).is_some_and(allowed)) {
            return Err(EXPIRED);
        }
        // It would sell the whole order for a surcharge, and leave the paid one.
        if self.has_mark(found.at, Marks::PENDING) {
            return Err(EXPIRED);
        }
        let checked = hooks::validate_seats(self, order.lines, seats, Use::Free);
        planted!(LateConfirmTakesSold if matches!(checked, Err(Refusal::Seats { .. })) => let checked = Ok(()));
        // A catch-up names the seats that the late confirm had got.
        let names_seats = !options.seat_preferences().is_empty();
        let reseated = match checked {
            _ if names_seats && content.is_some() => content,
            Err(Refusal::Seats { .. }) if content.is_some() && self.may_reseat(found, options) => content,
            checked => checked.map(|()| None)?,
        };
        let (buyer, all) = (self.ledger.buyers.get(self.buyer_hash(order.buyer)), self.with_implied(order.lines));
        let late = Late { presale: self.ledger.presales.get(found.at).copied(), all: &all, passes: options.honour().unwrap_or_default() };
        let all = self.validate_basket(Basket { session: Some(proposer.session), buyer }, Hours::Late(&late), order.lines)?;
        let (all, seats) = match reseated {
            Some(_) if names_seats => hooks::pick_seats(self, cx, order.lines, options, Ok(all))?,
            Some(_) => hooks::pick_seats(self, cx, order.lines, &self.like(order.lines, seats), Ok(all))?,
            None => (all, shared(seats)),
        };
        Ok(LateDecision { order, all, seats, reseated })
    }

    pub(in crate::state) fn carry_out_late(
        &mut self,
        cx: &mut EntryContext,
        proposer: Proposer,
        found: &Found,
        decision: LateDecision<'_>,
    ) {
        let LateDecision { order, all, seats, reseated } = decision;
        let (taken, moved, counted) = (&*all, seats.as_deref().unwrap_or_default(), &*all);
        planted!(LateConfirmSkipsSale => let taken = order.lines);
        planted!(LateConfirmWithoutSeats => let moved = &moved[..0]);
        planted!(LateConfirmUncounted => let counted = &counted[..0]);
        self.take_units(cx, proposer, taken, Taken::Confirmed, None);
        hooks::move_seats(self, moved, Use::Free, Use::Confirmed);
        self.count(order.buyer, found.at, counted);
        if let Some(content) = reseated {
            let fingerprint = hashing::content_fingerprint(self.secret(), content, seats.as_deref().unwrap_or_default());
            self.ledger.orders.update(found.at, |record| record.content = fingerprint);
        }
        self.set_phase(cx, found.at, Phase::Confirmed, order.lines, order.created, None);
        self.record_change(cx, found.at, found.held.as_ref().map(|held| held.order.clone()), seats);
        if reseated.is_some() {
            cx.annotate(found.at.order(), &OrderOption::Reseated.into());
        }
    }

    /// The state does not know whether an order from before level 15 has named its seats. Staff may move any buyer.
    fn may_reseat(&self, found: &Found, options: &OrderOptions) -> bool {
        let is_known = self.refunds_begin.is_some_and(|begin| begin < found.at.order().index);
        let named_none = is_known && !self.has_mark(found.at, Marks::NAMED_SEATS);
        planted!(ReseatNamed => let named_none = is_known);
        options.has(&OrderOption::Reseat) && (named_none || options.honour().is_some())
    }

    /// The options of an order for seats like these: for the same journeys, and side by side. Where all its seats of one map are still
    /// free, it asks for those.
    fn like(&self, lines: &[OrderLine], seats: &[Seated]) -> OrderOptions {
        let is_free = |seated: &Seated| {
            let line: Vec<OrderLine> = lines.iter().copied().filter(|line| line.sku == seated.sku).collect();
            hooks::validate_seats(self, &line, std::slice::from_ref(seated), Use::Free).is_ok()
        };
        let mut options = OrderOptions::NONE;
        options.set_seat_preferences(seats.iter().map(|seated| {
            let stays = seats.iter().filter(|other| other.map == seated.map).all(is_free);
            let seats = seated.seats.iter().copied().filter(|_| stays).collect();
            SeatPreference { sku: seated.sku, journey: Some(seated.journey), seats, apart: false }
        }));
        options
    }
}
