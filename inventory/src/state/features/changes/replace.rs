//! An `Order` that replaces another, takes house seats, is entered by staff, or comes back after a restore. The buyer always has exactly
//! one of the old and the new order, because all checks run before the state changes:
//!
//! 1. The id of an import, and the idempotency key. A retry gets the order that it created, although the old order has ended by then.
//! 2. The old order, checked as for a release or a cancel. A hold replaces a confirmed order only if it says so (`pending.rs`), and a
//!    confirmed order replaces no hold.
//! 3. The lines (`exchange.rs`) and their seats, with the old order's units and the house seats counted as free.
//! 4. If the old order is the offer of a waiting line, the claims of earlier ranks (`lines/offers.rs`).
//!
//! The new order has a new id. Otherwise a checkout that is already open could confirm a cart that has grown since.

use std::borrow::Cow;

use super::write_off::WriteOff;
use crate::order::units_of;
use crate::planted::planted;
use crate::state::Inventory;
use crate::state::batch_hashes::RequestHashes;
use crate::state::entry::EntryContext;
use crate::state::ledger::requests::action::NewOrder;
use crate::state::ledger::requests::basket::Basket;
use crate::state::ledger::requests::batch::Proposer;
use crate::state::ledger::requests::order::OrderDecision;
use crate::state::ledger::requests::transition::{Ended, Found};
use crate::state::ledger::sku::Use;
use crate::state::tables::records::Phase;
use crate::{
    Author, BY_THE_LINE, EventKind, Former, Millis, OrderLine, OrderOption, OrderOptions, OrderRef, OrderRequest, Outcome, Refusal, Seated,
    Seats, Stamp, Transition,
};

/// The order to be replaced, after validation.
pub(super) struct Old<'a> {
    pub(super) found: Found,
    pub(super) former: &'a Former,
}

/// The position of the `Annotated` event that links an ended order to its replacement.
pub(super) struct LinkEvent(usize);

impl LinkEvent {
    /// Fills in the new order's id.
    pub(super) fn name(self, cx: &mut EntryContext, order: OrderRef) {
        if let Some(EventKind::Annotated { options, .. }) = cx.events.get_mut(self.0).map(|event| &mut event.kind) {
            options.set(OrderOption::ReplacedBy(order));
        }
    }
}

impl<'a> Old<'a> {
    /// The order and its content, if it is the offer of a waiting line.
    fn offer(&self) -> Option<(OrderRef, &'a Former)> {
        self.found.held.as_ref().filter(|held| held.order.node == BY_THE_LINE).map(|_| (self.found.at.order(), self.former))
    }
}

/// A validated replacement: the changes to make.
struct Change<'a> {
    old: Option<Old<'a>>,
    house: Vec<Seated>,
    brought: Vec<OrderLine>,
    new: OrderDecision<'a>,
    write_off: WriteOff,
}

impl Inventory {
    /// Validates and applies a replacement or an order for house seats.
    pub(in crate::state) fn replace(
        &mut self,
        cx: &mut EntryContext,
        proposer: Proposer,
        NewOrder { request, options, are_options_valid }: NewOrder<'_>,
        hashes: RequestHashes,
    ) -> Outcome {
        if let Some((order, former)) = options.replaces().zip(options.former()) {
            self.note_texts_of_erased(cx, &Transition { order, content: Some(former.as_step().0), apply_before: request.apply_before });
        }
        let are_options_valid = are_options_valid && (options.replaces().is_some() || options.former().is_none() && !options.writes_off());
        let is_hold_for = |old| options.replaces() == Some(old) && options.hold_ttl() != Some(Millis(0));
        let are_options_valid = are_options_valid && options.pending().is_none_or(is_hold_for);
        // A changed offer stays in the presale of its line, whatever the request names.
        let in_presale = self.presale_of_offer(options).map(|name| options.iter().cloned().chain([OrderOption::Presale(name.into())]));
        let in_presale: Option<OrderOptions> = in_presale.map(Iterator::collect);
        let options = in_presale.as_ref().unwrap_or(options);
        let import = options.entered().and_then(|entered| entered.import);
        if let Some(order) = import.and_then(|id| self.imported(id)) {
            return Outcome::Replayed { order };
        }
        match options.was() {
            Some(was) if self.restores.has(was) => return Outcome::Replayed { order: self.restores.current(was) },
            Some(was) if !self.restores.is_lost(was) => return Outcome::Refused(Refusal::UnknownOrder),
            Some(_) if self.restores.is_full() => return Outcome::Refused(Refusal::Capacity { of_buyer: false }),
            Some(_) | None => {}
        }
        // Both together would exceed the events that a change may write.
        let is_too_much = options.replaces().is_some() && options.entered().is_some_and(|entered| entered.adds_units);
        if let Err(outcome) = self.validate_request(cx.clock, request, (are_options_valid && !is_too_much, options.passes()), hashes) {
            return outcome;
        }
        if import.is_some() && self.fill_of_imports().is_full() {
            return Outcome::Refused(Refusal::Capacity { of_buyer: false });
        }
        if let Some(old) = options.pending() {
            return self.hold_exchange(cx, proposer, (request, options), old, hashes).unwrap_or_else(Outcome::Refused);
        }
        let Change { old, house, brought, new, write_off } = match self.validate_replacement(cx, proposer, request, options, hashes) {
            Ok(change) => change,
            Err(refusal) => return Outcome::Refused(refusal),
        };

        // Validation is done: change the state.
        let offer = old.as_ref().and_then(Old::offer).map(|(order, former)| (order, &former.lines[..]));
        if let Some(offer) = offer {
            self.pass_on_to_offer(offer, &request.lines);
        }
        let proposer = if offer.is_some() { Proposer { node: BY_THE_LINE, ..proposer } } else { proposer };
        let link = old.as_ref().map(|old| self.end_replaced(cx, old, options));
        self.unblock_house(cx, &house, import.is_some());
        self.add_brought_units(cx, &brought);
        let (order, status) = self.accept(cx, proposer, request, &new);
        if let Some(link) = link {
            link.name(cx, order);
        }
        self.note_buyer_read(cx, options);
        let what = match (&house[..], &old) {
            ([_, ..], _) => "order house sale",
            ([], None) if options.entered().is_some() => "order box-office sale",
            ([], _) => "order replacement",
        };
        if options.entered().is_some() {
            self.note_entered(cx, order, (&request.lines, old.as_ref().map_or(&[], |old| &old.former.lines)), options, what);
        } else if !house.is_empty() || matches!(options.author(), Author::Operator(_)) {
            self.audit(cx, options, what, order, request.lines.iter().copied());
        }
        if let Some(offer) = offer {
            self.follow_offer(offer, (order, &request.lines), options.author().into());
        } else if let Some(Old { found, former }) = old {
            if *former.buyer == *request.buyer {
                self.follow_exchange((found.at.order(), &former.lines), (order, &request.lines), options);
            }
            self.write_off(cx, found.at.order(), write_off, options);
            self.record_exchange(cx, found.at, options);
        } else if options.entered().is_some() || options.has(&OrderOption::SettlesPlace) {
            self.settle_places(cx, order, &request.buyer, &request.lines, options);
        }
        // Unlike an entered order, one that comes back may be unpaid when it is linked to a place.
        if new.hold.is_some() && options.is_brought_back() {
            self.note_phase_of_offer(order, &request.lines, Phase::Held);
        }
        Outcome::Accepted { order, status }
    }

    fn validate_replacement<'a>(
        &mut self,
        cx: &mut EntryContext,
        proposer: Proposer,
        request: &'a OrderRequest<'_>,
        options: &'a OrderOptions,
        RequestHashes { key, buyer: hash, fingerprint }: RequestHashes,
    ) -> Result<Change<'a>, Refusal> {
        let old = options.replaces().map(|order| self.validate_old(cx, order, request, options)).transpose()?;
        if let Some(order) = options.replaces().filter(|_| options.exchange().is_some() || options.books_read().is_some()) {
            self.validate_payments(cx, order, options)?;
        }
        self.validate_buyer_read(&request.buyer, options)?;
        let (old_lines, old_seats) = old.as_ref().map_or((&[][..], &[][..]), |old| (&old.former.lines, &old.former.seats));
        let house = if options.is_house() { self.validate_house(&request.lines, options, old_seats)? } else { Vec::new() };
        let is_same_buyer = old.as_ref().is_some_and(|old| *old.former.buyer == *request.buyer);
        let credit = self.credit(&request.lines, old_lines, &house, is_same_buyer, options);
        let offer = old.as_ref().and_then(Old::offer);
        let credit = if offer.is_some() { credit.in_turn(self.presale_of_offer(options).is_some()) } else { credit };
        let buyer = self.ledger.buyers().get(hash);
        let previous = buyer.map(|buyer| buyer.latest.order());
        let basket = Basket { session: Some(proposer.session), buyer };
        let by_lines = self
            .validate_each_line(&request.lines, |sku, units| self.validate_changed_line(basket, &credit, options.presale(), sku, units));
        let running = old.as_ref().and_then(|old| old.found.held.as_ref());
        let freed = [(old_seats, if running.is_some() { Use::Held } else { Use::Confirmed }), (&house[..], Use::Blocked)];
        let (all, seats) = self.validate_seats_with(cx, freed, request, options, by_lines)?;
        let until = running.map(|held| self.deadline(held).until);
        let hold = if options.is_brought_back() {
            options.hold_ttl().filter(|ttl| *ttl > Millis(0))
        } else if let Some(offer) = offer {
            self.validate_turn(offer, &all, seats.as_deref().unwrap_or_default())?;
            until.map(|until| until - cx.clock)
        } else {
            until.map(|until| self.validate_rest_of_hold(&request.lines, old_lines, options, cx.clock, until)).transpose()?
        };
        let extended = running.is_some_and(|held| held.extended);
        planted!(RenewHold => let extended = false);
        let write_off = self.validate_given_up((old_lines, old_seats), (&request.lines, seats.as_deref().unwrap_or_default()), options)?;
        Ok(Change {
            old,
            house,
            brought: credit.brought,
            new: OrderDecision { all, key, fingerprint, buyer: hash, previous, hold, extended, seats, options },
            write_off,
        })
    }

    pub(super) fn validate_old<'a>(
        &mut self,
        cx: &mut EntryContext,
        order: OrderRef,
        request: &OrderRequest<'_>,
        options: &'a OrderOptions,
    ) -> Result<Old<'a>, Refusal> {
        let former = options.former().ok_or(Refusal::UnknownOrder)?;
        let (content, of_step) = former.as_step();
        let found =
            self.find_for_return(cx, &Transition { order, content: Some(content), apply_before: request.apply_before }, &of_step)?;
        let needs_paid = request.confirm || options.hold_ttl() == Some(Millis(0)) || options.pending().is_some();
        match (found.record.phase, &found.held) {
            _ if found.record.replaced => return Err(Refusal::Replaced),
            (Phase::Expired, _) => return Err(Refusal::HoldExpired { refund_required: false }),
            (Phase::Held, _) if options.pending().is_some() || self.ledger.pending().get(found.at).is_some() => {
                return Err(self.wrong_state(&found));
            }
            (Phase::Held, Some(held)) if held.order.node == BY_THE_LINE && !options.is_brought_back() => {
                self.validate_within_offer(&held.order, request, options)?;
            }
            (Phase::Held, Some(held)) if !needs_paid && *held.order.buyer != *former.buyer => return Err(Refusal::OrderChanged),
            (Phase::Held, Some(_)) if !needs_paid => {}
            (Phase::Confirmed, _) if needs_paid && self.erased.contains(order) && !options.repeats_event() => return Err(Refusal::Erased),
            (Phase::Confirmed, _) if needs_paid && self.is_too_old(cx, &found, &of_step) => return Err(Refusal::UnknownOrder),
            (Phase::Confirmed, _) if needs_paid => self.validate_cancel(&former.lines, &former.seats)?,
            _ => return Err(self.wrong_state(&found)),
        }
        Ok(Old { found, former })
    }

    /// Validates an order's seats as if the `freed` seats were free. Marks those seats free temporarily, and restores them before
    /// returning.
    pub(super) fn validate_seats_with<'a>(
        &mut self,
        cx: &mut EntryContext,
        freed: [(&[Seated], Use); 2],
        request: &OrderRequest<'_>,
        options: &OrderOptions,
        by_lines: Result<Cow<'a, [OrderLine]>, Refusal>,
    ) -> Result<(Cow<'a, [OrderLine]>, Option<Seats>), Refusal> {
        for (seats, used) in freed {
            self.flip_seats(seats, used, Use::Free);
        }
        let judged = self.validate_seats(&mut cx.scanned, (&request.lines, options.seat_preferences()), by_lines);
        planted!(SeatsStayFree if judged.is_err() => return judged);
        for (seats, used) in freed {
            self.flip_seats(seats, Use::Free, used);
        }
        judged
    }

    /// Computes how long the hold of a replacement lasts. A *cart* is a chain of held orders that replace each other. Editing a cart must
    /// not renew its hold, so by default the hold ends no later than `until`, the old deadline. A request that names a hold time gets it,
    /// provided that the cart stays within the longest allowed hold, counted from the cart's first order.
    fn validate_rest_of_hold(
        &self,
        new: &[OrderLine],
        old: &[OrderLine],
        options: &OrderOptions,
        now: Stamp,
        until: Stamp,
    ) -> Result<Millis, Refusal> {
        let left = until - now;
        if let (Some(ttl), Some(began), Some((longest, sku))) =
            (options.hold_ttl(), options.cart_began(), self.longest_hold(new, Millis(0)))
        {
            let used = now.0.saturating_sub(began.0);
            planted!(RenewHold => let used = 0);
            let most = Millis(longest.0.saturating_sub(used)).max(left.min(longest));
            return if ttl <= most { Ok(ttl) } else { Err(Refusal::HoldTooLong { sku, most }) };
        }
        let added: Vec<OrderLine> = new.iter().copied().filter(|line| units_of(old, line.sku) == 0).collect();
        planted!(RenewHold => let added = new.to_vec());
        let own = options.hold_ttl().map_or_else(|| Ok(self.shortest_hold(&added)), |ttl| self.validate_hold(new, ttl))?;
        planted!(RenewHold => return Ok(own.unwrap_or(left)));
        Ok(own.map_or(left, |own| own.min(left)))
    }

    /// Releases or cancels the old order.
    pub(super) fn end_replaced(&mut self, cx: &mut EntryContext, Old { found, former }: &Old<'_>, options: &OrderOptions) -> LinkEvent {
        let order = found.at.order();
        if found.held.is_some() {
            self.end_hold(cx, found.at, Phase::Released);
        } else {
            self.return_confirmed(
                cx,
                found.at,
                Ended { buyer: &former.buyer, lines: &former.lines, created: former.created },
                &former.seats,
            );
        }
        self.mark_replaced(found.at);
        cx.annotate(order, &OrderOption::ReplacedBy(order).into());
        let link = LinkEvent(cx.events.len().saturating_sub(1));
        self.record_replacement(cx, options.author(), order, &former.lines);
        link
    }
}
