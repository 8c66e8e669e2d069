//! `Leave`, `ChangePlace`: a buyer leaves a waiting line, a place is removed, or its quantity is lowered. Each request is idempotent.

use super::places::Claim;
use crate::planted::planted;
use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{
    AuditAction, AuditEntry, AuditResult, Author, ChangePlace, EventKind, Fate, OrderOptions, Outcome, PlaceChange, PlaceRef, PlaceStatus,
    Refusal, Stamp,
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
        if request.change == PlaceChange::Choose {
            return self.choose(cx, request, options.choices(), by).unwrap_or_else(Outcome::Refused);
        }
        let fate = (request.change == PlaceChange::Remove).then_some(Fate::Removed);
        self.carry_out_change(cx, request.place, self.validate_change(cx.clock, request), fate, by)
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
            PlaceChange::Choose => claim,
            PlaceChange::Remove => Claim { status: PlaceStatus::Gone, ..claim },
            PlaceChange::Lower(_) if !claim.status.is_waiting() => return Err(Refusal::PlaceOver { place: request.place }),
            PlaceChange::Lower(quantity) => {
                let lower = u8::try_from(quantity).ok().filter(|quantity| (1..=claim.quantity).contains(quantity));
                Claim { quantity: lower.ok_or(Refusal::TooManyUnits { sku: request.place.sku, most: claim.quantity.into() })?, ..claim }
            }
        };
        Ok(Some(next).filter(|next| *next != claim))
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
        self.change_line(cx, place.sku, |line| {
            line.places.set(place.ticket, claim);
            planted!(LowerInPlace => return);
            if let Some(turns) = line.turns.as_ref().filter(|_| claim.status == PlaceStatus::Aside) {
                let rank = turns.rank(place.ticket);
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
            let action =
                AuditAction::new(what, &self.name_of(place.sku), &format!("ticket={}, quantity={}", place.ticket.0, claim.quantity));
            cx.record(EventKind::Acted(Box::new(AuditEntry { who: who.clone(), action, result: AuditResult::Done })));
        }
    }
}
