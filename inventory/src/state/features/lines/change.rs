//! `Leave`, `ChangePlace`: a buyer leaves a waiting line, a place is removed, or its quantity is lowered. Each request is idempotent.

use super::places::Claim;
use crate::access::in_presale;
use crate::planted::planted;
use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{
    AuditAction, AuditEntry, AuditResult, Author, ChangePlace, EventKind, Fate, OrderOptions, Outcome, PlaceChange, PlaceFlags, PlaceRef,
    PlaceStatus, Refusal, Stamp,
};

impl Inventory {
    pub(in crate::state) fn leave(&mut self, cx: &mut EntryContext, place: PlaceRef, apply_before: Stamp, by: &Author) -> Outcome {
        let judged = self.unserved(cx.clock, place, apply_before).map(|claim| match claim.status {
            PlaceStatus::Waiting => Some(Claim { status: PlaceStatus::Left, ..claim }),
            PlaceStatus::Aside => Some(Claim { status: PlaceStatus::Gone, ..claim }),
            _ => None,
        });
        self.carry_out_change(cx, place, judged, Some(Fate::Left), by)
    }

    pub(in crate::state) fn change_place(&mut self, cx: &mut EntryContext, request: &ChangePlace, options: &OrderOptions) -> Outcome {
        let by = options.author();
        match request.change {
            PlaceChange::Choose => return self.choose(cx, request, options.choices(), by).unwrap_or_else(Outcome::Refused),
            PlaceChange::Finish => return self.finish_place(cx, request).unwrap_or_else(Outcome::Refused),
            PlaceChange::Remove | PlaceChange::Lower(_) => {}
        }
        let fate = (request.change == PlaceChange::Remove).then_some(Fate::Removed);
        self.carry_out_change(cx, request.place, self.validate_change(cx.clock, request), fate, by)
    }

    /// The buyer leaves a paid place. That changes no turn, so the public record does not show it.
    fn finish_place(&mut self, cx: &mut EntryContext, request: &ChangePlace) -> Result<Outcome, Refusal> {
        let (place, ticket) = (request.place, request.place.in_line());
        if cx.clock >= request.apply_before {
            return Err(Refusal::TooLate);
        }
        let line = self.lines.get(place.line()).filter(|line| line.places.get(ticket).is_some()).ok_or(Refusal::UnknownPlace)?;
        let flags = line.record.flags(ticket);
        if !flags.is_finished {
            if line.record.mark(ticket).fate != Some(Fate::Paid) {
                return Err(Refusal::PlaceServed { place });
            }
            self.change_line(cx, place.line(), |line| line.record.set_flags(ticket, PlaceFlags { is_finished: true, ..flags }));
        }
        Ok(Outcome::Placed { place, changed: !flags.is_finished })
    }

    pub(super) fn unserved(&self, clock: Stamp, place: PlaceRef, apply_before: Stamp) -> Result<Claim, Refusal> {
        if clock >= apply_before {
            return Err(Refusal::TooLate);
        }
        let (_, claim) = self.claim(place).ok_or(Refusal::UnknownPlace)?;
        if claim.status == PlaceStatus::Served { Err(Refusal::PlaceServed { place }) } else { Ok(claim) }
    }

    /// Validates a change, and returns the updated place. None if the place would not change.
    fn validate_change(&self, clock: Stamp, request: &ChangePlace) -> Result<Option<Claim>, Refusal> {
        let claim = self.unserved(clock, request.place, request.apply_before)?;
        let next = match request.change {
            PlaceChange::Remove if matches!(claim.status, PlaceStatus::OverLimit | PlaceStatus::Barred) => claim,
            PlaceChange::Choose | PlaceChange::Finish => claim,
            PlaceChange::Remove => Claim { status: PlaceStatus::Gone, ..claim },
            PlaceChange::Lower(_) if !claim.status.is_waiting() => return Err(Refusal::PlaceOver { place: request.place }),
            PlaceChange::Lower(quantity) => {
                let lower = u8::try_from(quantity).ok().filter(|quantity| (1..=claim.quantity).contains(quantity));
                Claim { quantity: lower.ok_or(Refusal::TooManyUnits { sku: request.place.sku, most: claim.quantity.into() })?, ..claim }
            }
        };
        // A lapsed place is gone already, but only its removal keeps its buyer from returning to it.
        let has_lapsed = || self.lines.get(request.place.line()).is_some_and(|line| line.has_lapsed(request.place.in_line()));
        Ok((next != claim || request.change == PlaceChange::Remove && has_lapsed()).then_some(next))
    }

    /// Applies a validated change to a place. `fate` is None if the place keeps waiting. A change by an operator gets an audit entry. All
    /// replicas must write the same text into that entry, so changing the text requires a new level.
    fn carry_out_change(
        &mut self,
        cx: &mut EntryContext,
        place: PlaceRef,
        judged: Result<Option<Claim>, Refusal>,
        fate: Option<Fate>,
        by: &Author,
    ) -> Outcome {
        let claim = match judged {
            Ok(Some(claim)) => claim,
            Ok(None) => return Outcome::Placed { place, changed: false },
            Err(refusal) => return Outcome::Refused(refusal),
        };
        self.change_line(cx, place.line(), |line| {
            line.places.set(place.in_line(), claim);
            planted!(LowerInPlace => return);
            if let Some(turns) = line.turns.as_ref().filter(|_| claim.status == PlaceStatus::Aside) {
                let rank = turns.rank(place.in_line());
                claim.picks.numbers().for_each(|choice| line.aside.insert((choice, claim.quantity), rank));
            }
        });
        self.change_mark(place, |mark| if fate.is_some() { mark.with(fate, Some(by.into())) } else { mark.changed(Some(by.into())) });
        let what = match fate {
            Some(Fate::Left) => "line leave",
            Some(_) => "line remove",
            None => "line lower",
        };
        self.audit_place(cx, by, what, place, claim);
        Outcome::Placed { place, changed: true }
    }

    pub(super) fn audit_place(&self, cx: &mut EntryContext, by: &Author, what: &str, place: PlaceRef, claim: Claim) {
        if let Author::Operator(who) = by {
            let detail = format!("ticket={}, quantity={}", place.in_line(), claim.quantity);
            let action = AuditAction::new(what, &self.name_of(place.sku), &in_presale(self.presale_of_line(place.line()), &detail));
            cx.record(EventKind::Acted(Box::new(AuditEntry { who: who.clone(), action, result: AuditResult::Done })));
        }
    }
}
