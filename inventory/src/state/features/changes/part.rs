//! `ReleasePart` and `CancelPart`: return some units of a held or a confirmed order. The order keeps the rest. If nothing is left, the
//! order ends as if it had been returned whole.
//!
//! After a partial return, the order's record has the fingerprint of the remaining lines. A command with outdated lines is refused as
//! [`Refusal::OrderChanged`], so no unit is returned twice. For a forgotten order, its cancel slot (`requests/forgotten.rs`) gives the same
//! protection.
//!
//! A return may name the seats to give back. Otherwise the last seats of each line are returned.
//!
//! The idempotency key of a partial return is remembered for `idempotency_ttl`, in a table separate from the keys of orders. A repeated
//! return has no further effect. When the table is full, new returns are refused instead of old keys evicted, so no return is ever applied
//! twice.
//!
//! A buyer who uses a token has a share in that table. Each of the buyer's returns also occupies one of [`MAX_PARTS_OF_BUYER`] *share keys*
//! that are derived from the buyer's name. The share key is forgotten together with the return's idempotency key. Buyers are refused while
//! the table is at least half full, which reserves the rest for shops.

use super::write_off::WriteOff;
use crate::planted::planted;
use crate::state::entry::EntryContext;
use crate::state::features::seats::steps::{Divided, divide};
use crate::state::ledger::amend::Reduction;
use crate::state::ledger::requests::refund::Cancelled;
use crate::state::ledger::requests::transition::{Ended, Found, transitioned};
use crate::state::ledger::sku::Use;
use crate::state::limits::{MAX_PARTS, MAX_PARTS_BY_TOKENS, MAX_PARTS_OF_BUYER};
use crate::state::tables::records::{PartEntry, Phase};
use crate::state::{Hashes, Inventory};
use crate::{
    Author, Content, EventKind, Fingerprint, KeyHash, OrderLine, OrderLines, OrderOption, OrderOptions, Outcome, Part, Refusal, Seated,
    Status,
};

/// A validated partial return: the changes to make.
struct ReturnDecision<'a> {
    key: KeyHash,
    /// If a buyer made this return with a token: the table key that it occupies in the buyer's share of partial returns.
    share: Option<KeyHash>,
    fingerprint: Fingerprint,
    found: Found,
    /// The order's buyer, lines, creation time and node, as they were before the return.
    content: &'a Content<'a>,
    left: OrderLines,
    seats: Divided,
    off: WriteOff,
}

impl Inventory {
    /// Applies a partial return: gives back some units of an order. `phase` says whether the order must be held or confirmed.
    pub(in crate::state) fn return_part(
        &mut self,
        cx: &mut EntryContext,
        part: &Part<'_>,
        phase: Phase,
        options: &OrderOptions,
    ) -> Outcome {
        let mut decision = match self.validate_part(cx, part, phase, options) {
            Ok(decision) => decision,
            Err(outcome) => return outcome,
        };
        // Validation is done: change the state.
        for key in [decision.key].into_iter().chain(decision.share) {
            self.remember_return(cx, key, PartEntry { order: decision.found.at, fingerprint: decision.fingerprint });
        }
        let off = std::mem::take(&mut decision.off);
        let (at, key, left, back) = (decision.found.at, decision.key, decision.left.clone(), decision.seats.back.clone());
        let status = match phase {
            _ if !decision.left.is_empty() => self.reduce(cx, part, decision, options.seats()),
            Phase::Held => {
                self.end_hold(cx, decision.found.at, Phase::Released);
                Status::Released
            }
            _ => {
                self.return_confirmed(cx, decision.found.at, Ended::from(decision.content), options.seats());
                Status::Cancelled
            }
        };
        cx.annotate_repeated(part.step.order, options);
        self.record_return(cx, options.author(), status, part.step.order, &part.lines);
        self.record_cancelled(cx, at, Cancelled { lines: &part.lines, seats: &back, left: &left, key: Some(key) }, options);
        self.write_off(cx, part.step.order, off, options);
        transitioned(part.step.order, status, true)
    }

    fn validate_part<'a>(
        &mut self,
        cx: &mut EntryContext,
        part: &'a Part<'_>,
        phase: Phase,
        options: &OrderOptions,
    ) -> Result<ReturnDecision<'a>, Outcome> {
        let Some(content) = &part.step.content else { return Err(Outcome::Refused(Refusal::UnknownOrder)) };
        self.note_texts_of_erased(cx, &part.step);
        let hashes = Hashes::new(*self.secret());
        let key = hashes.part_key(&part.caller, &content.buyer, &part.key);
        let fingerprint = hashes.part_fingerprint_with(part.step.order, phase == Phase::Confirmed, &part.lines, options);
        if let Some(known) = self.ledger.parts().get(key) {
            let same = known.fingerprint == fingerprint;
            return Err(if same { Outcome::Replayed { order: known.order.order() } } else { Outcome::Refused(Refusal::KeyReused) });
        }
        let (found, left) = self.validate_rest(cx, part, content, phase, options).map_err(Outcome::Refused)?;
        let seats = self.validate_seats_back(part, &content.lines, phase, options).map_err(Outcome::Refused)?;
        let off = self.validate_returned(&part.lines, &seats.back, options).map_err(Outcome::Refused)?;
        let share =
            (*options.author() == Author::Buyer).then(|| self.free_share(&hashes, &content.buyer)).transpose().map_err(Outcome::Refused)?;
        Ok(ReturnDecision { key, share, fingerprint, found, content, left, seats, off })
    }

    /// Finds an unused key in the buyer's share of partial returns.
    fn free_share(&self, hashes: &Hashes, buyer: &str) -> Result<KeyHash, Refusal> {
        if self.ledger.parts().len() >= MAX_PARTS_BY_TOKENS {
            return Err(Refusal::Capacity { of_buyer: false });
        }
        let mut keys = (0..MAX_PARTS_OF_BUYER).map(|number| hashes.part_share(buyer, number));
        keys.find(|key| self.ledger.parts().get(*key).is_none()).ok_or(Refusal::Capacity { of_buyer: true })
    }

    /// Validates a partial return against its order. Returns the order and the lines that remain.
    fn validate_rest(
        &mut self,
        cx: &mut EntryContext,
        part: &Part<'_>,
        content: &Content<'_>,
        phase: Phase,
        options: &OrderOptions,
    ) -> Result<(Found, OrderLines), Refusal> {
        if cx.clock >= part.step.apply_before {
            return Err(Refusal::TooLate);
        }
        if self.ledger.parts().len() >= MAX_PARTS {
            return Err(Refusal::Capacity { of_buyer: false });
        }
        self.validate_shape(&part.lines)?;
        let found = self.find_for_return(cx, &part.step, options)?;
        if found.record.phase != phase || self.ledger.pending().get(found.at).is_some() {
            return Err(if found.record.replaced { Refusal::Replaced } else { self.wrong_state(&found) });
        }
        if phase == Phase::Confirmed && self.is_too_old(cx, &found, options) {
            return Err(Refusal::UnknownOrder);
        }
        if self.erased.contains(part.step.order) && !options.repeats_event() {
            return Err(Refusal::Erased);
        }
        // Only the order's own lines can be returned. Returning the implied line of a sale would lower the buyer's count but leave the
        // buyer with the goods.
        let lines = &content.lines[..];
        planted!(ReturnImpliedLine => let lines = &self.with_implied(lines)[..]);
        let left = rest(lines, &part.lines)?;
        if phase == Phase::Confirmed {
            self.validate_confirmed(&part.lines)?;
            self.validate_payments(cx, part.step.order, options)?;
        }
        Ok((found, left))
    }

    /// Splits the order's seats into those that are returned and those that it keeps. `lines` are the order's lines before the return.
    fn validate_seats_back(&self, part: &Part<'_>, lines: &[OrderLine], phase: Phase, options: &OrderOptions) -> Result<Divided, Refusal> {
        if !self.could_have(lines, options.seats()) {
            return Err(Refusal::OrderChanged);
        }
        let seats = divide(options.seats(), &part.lines, options.seat_preferences())?;
        self.validate_use(&seats.back, if phase == Phase::Held { Use::Held } else { Use::Confirmed })?;
        Ok(seats)
    }

    /// Returns the units of a partial return that leaves some units in the order. The order's status does not change.
    fn reduce(&mut self, cx: &mut EntryContext, part: &Part<'_>, decision: ReturnDecision<'_>, had: &[Seated]) -> Status {
        let ReturnDecision { found, content, left, seats: Divided { kept, back }, .. } = decision;
        let (status, from) = found.held.as_ref().map_or((Status::Confirmed, Use::Confirmed), |held| (self.status_of_hold(held), Use::Held));
        let freed = &back[..];
        planted!(ReturnOtherSeat => let freed = &first_seats(had, &back)[..]);
        planted!(ReturnUnitsOnly => let freed = &back[..0]);
        self.flip_seats(freed, from, Use::Free);
        // The hold ends when it would have before.
        let until = found.held.as_ref().map(|held| self.own_deadline_with(held, &left));
        let order = self.reduce_order(cx, &found, content, &Reduction { returned: &part.lines, left: &left, seats: &kept, until });
        cx.record(EventKind::Reduced { order: part.step.order, returned: part.lines.clone(), left, status, content: order });
        if !had.is_empty() {
            let back = (!back.is_empty()).then(|| OrderOption::SeatsBack(back.into()));
            let options = [OrderOption::Seats(kept.into())].into_iter().chain(back).collect();
            cx.record(EventKind::Annotated { order: part.step.order, options });
        }
        status
    }
}

/// A planted bug, which the tests must detect: picks the first seats of each order line, instead of the equally many seats in `back` that
/// are really returned.
fn first_seats(had: &[Seated], back: &[Seated]) -> Vec<Seated> {
    let first =
        |line: &Seated| Some(Seated { seats: line.seats[..back.iter().find(|back| back.sku == line.sku)?.seats.len()].into(), ..*line });
    had.iter().filter_map(first).collect()
}

/// The lines of an order without the returned units.
fn rest(lines: &[OrderLine], returned: &[OrderLine]) -> Result<OrderLines, Refusal> {
    let units = |lines: &[OrderLine], sku| lines.iter().find(|line| line.sku == sku).map_or(0, |line| line.units);
    for &OrderLine { sku, units: wanted } in returned {
        let left = units(lines, sku);
        if left < wanted {
            return Err(Refusal::MoreThanLeft { sku, left });
        }
    }
    let kept = lines.iter().map(|line| OrderLine { units: line.units - units(returned, line.sku), ..*line });
    Ok(kept.filter(|line| line.units > 0).collect())
}
