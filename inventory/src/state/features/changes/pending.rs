//! A *pending exchange*, from level 16 on: a hold that replaces a paid order once its surcharge is paid.
//!
//! The hold is validated like an exchange, but takes only the units and seats that the buyer lacks, so her limits count the larger of the
//! two orders. The paid order stays hers, and has at most one such hold. The confirm ends it in the same step. An expiry or a release
//! changes nothing else, and no late confirm follows.
//!
//! Nothing that happens to the paid order touches the hold, because a cancel has no room for further events. The confirm compares the
//! order with what it was. If it has changed, or its call-off has begun, the hold is released, and the surcharge is a refused payment.

use std::borrow::Cow;

use super::exchange::line_of;
use super::replace::Old;
use crate::order::units_of;
use crate::planted::planted;
use crate::state::Inventory;
use crate::state::batch_hashes::RequestHashes;
use crate::state::entry::EntryContext;
use crate::state::ledger::requests::basket::{Basket, validate_units};
use crate::state::ledger::requests::batch::Proposer;
use crate::state::ledger::requests::order::OrderDecision;
use crate::state::ledger::requests::pending::seats_without;
use crate::state::ledger::requests::transition::transitioned;
use crate::state::ledger::sku::Use;
use crate::state::tables::records::{HeldOrder, Pending, Phase};
use crate::{OrderLine, OrderOption, OrderOptions, OrderRef, OrderRequest, Outcome, Refusal, Status, Transition};

impl Inventory {
    /// Validates and accepts the hold. The request has passed the checks that precede those of stock.
    pub(super) fn hold_exchange(
        &mut self,
        cx: &mut EntryContext,
        proposer: Proposer,
        (request, options): (&OrderRequest<'_>, &OrderOptions),
        old: OrderRef,
        RequestHashes { key, buyer: hash, fingerprint }: RequestHashes,
    ) -> Result<Outcome, Refusal> {
        let Old { found, former } = self.validate_old(cx, old, request, options)?;
        if *former.buyer != *request.buyer && !options.repeats_event() || self.pending_exchange_of(old).is_some() {
            return Err(self.wrong_state(&found));
        }
        let credit = self.credit(&request.lines, &former.lines, &[], true, options);
        let buyer = self.ledger.buyers().get(hash);
        let (previous, basket) = (buyer.map(|buyer| buyer.latest.order()), Basket { session: Some(proposer.session), buyer });
        let by_lines = self
            .validate_each_line(&request.lines, |sku, units| self.validate_changed_line(basket, &credit, options.presale(), sku, units));
        let freed = [(&former.seats[..], Use::Confirmed), (&[][..], Use::Blocked)];
        let (all, mut seats) = self.validate_seats_with(cx, freed, request, options, by_lines.clone())?;
        let mut taken = seats_without(seats.as_deref().unwrap_or_default(), &former.seats);
        if self.validate_use(&taken, Use::Free).is_err() {
            // It is her own seat in a train, for an overlapping journey. No hold can have that beside the paid order.
            (_, seats) = self.validate_seats(&mut cx.scanned, (&request.lines, options.seat_preferences()), by_lines)?;
            taken = seats.as_deref().unwrap_or_default().to_vec();
        }
        let (had, in_maps) = (self.with_implied(&former.lines), taken.iter().map(line_of).collect::<Vec<_>>());
        let lacking = |least: &[OrderLine]| -> Vec<OrderLine> {
            let units = |line: &OrderLine| line.units.saturating_sub(units_of(&had, line.sku)).max(units_of(least, line.sku));
            all.iter().map(|line| OrderLine { units: units(line), ..*line }).filter(|line| line.units > 0).collect()
        };
        // The SKU that has a map counts each seat that is taken in it.
        let (units, counted) = (lacking(&in_maps), lacking(&[]));
        for (sku, units) in units.iter().filter_map(|line| Some((self.skus.get(line.sku)?, line.units))) {
            validate_units(sku, Some(proposer.session), units.into())?;
        }
        let asked = match options.hold_ttl() {
            Some(ttl) if !options.is_brought_back() => self.validate_hold(&request.lines, ttl)?,
            ttl => ttl,
        };
        let hold = asked.or_else(|| self.shortest_hold(&request.lines)).unwrap_or(self.params().default_hold_ttl);

        // Validation is done: change the state. History links the two orders only with the confirm.
        let mut noted = options.only(|option| !matches!(option, OrderOption::Replaces(_)));
        noted.set(OrderOption::Reserved(units.as_slice().into()));
        let all = Cow::Owned(units.clone());
        let decision =
            OrderDecision { all, key, fingerprint, buyer: hash, previous, hold: Some(hold), extended: false, seats, options: &noted };
        let pending = Pending { old, former: found.record.content, units, counted, seats: taken };
        let (order, status) = self.accept_pending(cx, proposer, request, &decision, pending);
        Ok(Outcome::Accepted { order, status })
    }

    /// Confirms the hold, and ends the paid order.
    pub(in crate::state) fn confirm_exchange(
        &mut self,
        cx: &mut EntryContext,
        step: &Transition<'_>,
        options: &OrderOptions,
    ) -> Result<Outcome, Refusal> {
        if let Some((order, former)) = options.pending().zip(options.former()) {
            self.note_texts_of_erased(cx, &Transition { order, content: Some(former.as_step().0), apply_before: step.apply_before });
        }
        let found = self.find_for_step(cx, step, options.seats())?;
        let pending = self.ledger.pending().get(found.at).filter(|pending| Some(pending.old) == options.pending()).cloned();
        // If the hold has ended since the read, an ordinary confirm gets the right answer.
        let (pending, held) = pending.zip(found.held.as_ref()).ok_or(Refusal::OrderChanged)?;
        if options.payment().is_some() {
            self.validate_refunds_were_read(&found, options)?;
        }
        let old = self.unchanged_old(cx, step, &pending, options)?;
        let Some(old) = old.filter(|old| self.may_complete(cx, held, &pending, &old.former.lines)) else {
            self.end_hold(cx, found.at, Phase::Released);
            return Err(Refusal::OrderState { status: Status::Released });
        };
        self.validate_payments(cx, pending.old, options)?;
        let (former, lines) = (old.former, &held.order.lines);
        let write_off =
            self.validate_given_up((&former.lines, &former.seats), (lines, found.seats.as_deref().unwrap_or_default()), options)?;

        // Validation is done: change the state.
        let link = self.end_replaced(cx, &old, options);
        link.name(cx, step.order);
        self.confirm_pending(cx, &found, pending.old, options);
        self.follow_exchange((pending.old, &former.lines), (step.order, lines), options);
        self.write_off(cx, pending.old, write_off, options);
        self.record_exchange(cx, old.found.at, options);
        Ok(transitioned(step.order, Status::Confirmed, true))
    }

    /// The paid order, if it is as it was when the hold began. A node that cannot read it any more sends no content.
    fn unchanged_old<'a>(
        &mut self,
        cx: &mut EntryContext,
        step: &Transition<'_>,
        pending: &Pending,
        options: &'a OrderOptions,
    ) -> Result<Option<Old<'a>>, Refusal> {
        let Some(former) = options.former().filter(|_| !self.erased.contains(pending.old) || options.repeats_event()) else {
            return Ok(None);
        };
        let (content, of_step) = former.as_step();
        let of_old = Transition { order: pending.old, content: Some(content), apply_before: step.apply_before };
        let found = match self.find_for_return(cx, &of_old, &of_step) {
            Ok(found) => found,
            Err(Refusal::OrderChanged) => return Err(Refusal::OrderChanged),
            Err(_) => return Ok(None),
        };
        // A restore may have erased the order since, which changes its fingerprint.
        let is_unchanged = found.record.content == pending.former || options.repeats_event() && self.erased.contains(pending.old);
        planted!(ExchangeUndoesReturn => let is_unchanged = true);
        let is_hers = found.record.phase == Phase::Confirmed && self.validate_cancel(&former.lines, &former.seats).is_ok();
        Ok((is_unchanged && is_hers).then_some(Old { found, former }))
    }

    /// Whether the hold and the `old` lines together still have all units of the new order, and no call-off stops the exchange.
    fn may_complete(&self, cx: &EntryContext, held: &HeldOrder, pending: &Pending, old: &[OrderLine]) -> bool {
        let had = self.with_implied(old);
        let has_units = |line: &OrderLine| {
            let own = units_of(&had, line.sku).saturating_add(units_of(&pending.units, line.sku));
            planted!(ExchangeUndoesReturn => return self.skus.get(line.sku).is_some_and(|sku| sku.pool > 0));
            self.skus.get(line.sku).is_some() && own >= line.units
        };
        let is_refunded = |line: &OrderLine| self.decided(line.sku).is_some_and(|decided| decided.ruling.refunds());
        self.may_confirm(cx, held) && self.with_implied(&held.order.lines).iter().all(has_units) && !old.iter().any(is_refunded)
    }
}
