//! Write-offs keep returned units off sale, by removing them from the stock or by blocking their seats. Both are ordinary adjustments and
//! record the usual events. A request writes off all that it returns, or else only the house seats among that.
//!
//! Blocking seats changes the stock of the SKU that owns the seating plan, even if that SKU is a sale, because that SKU's pool must equal
//! its free seats. Retired SKUs are skipped, because they sell nothing any more.

use super::exchange::line_of;
use crate::order::units_of;
use crate::planted::planted;
use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::state::ledger::requests::transition::transitioned;
use crate::{OrderLine, OrderOptions, OrderRef, Outcome, Refusal, Seat, SeatList, Seated, Status, Transition, WRITTEN_OFF};

/// The units and the seats to keep off sale. Each unit is in exactly one of the two lists.
#[derive(Default)]
pub(super) struct WriteOff {
    units: Vec<OrderLine>,
    seats: Vec<Seated>,
}

impl Inventory {
    /// A `Cancel` that keeps units off sale.
    pub(in crate::state) fn cancel_and_write_off(
        &mut self,
        cx: &mut EntryContext,
        step: &Transition<'_>,
        options: &OrderOptions,
    ) -> Outcome {
        let decision = self.decide_cancel(cx, step, options);
        planted!(WriteOffTwice if matches!(decision, Err(Outcome::Transitioned(_))) => return self.write_off_again(cx, step, options));
        let (at, order) = match decision {
            Ok(decision) => decision,
            Err(outcome) => return outcome,
        };
        let off = match self.validate_returned(order.lines, options.seats(), options) {
            Ok(off) => off,
            Err(refusal) => return Outcome::Refused(refusal),
        };

        // Validation is done: change the state.
        let outcome = self.carry_out_cancel(cx, at, order, options);
        self.write_off(cx, step.order, off, options);
        outcome
    }

    /// A planted bug, which the tests must detect: a repeated cancel writes off the units again.
    fn write_off_again(&mut self, cx: &mut EntryContext, step: &Transition<'_>, options: &OrderOptions) -> Outcome {
        let is_free =
            |line: &&OrderLine| options.seats().is_empty() && self.skus.get(line.sku).is_some_and(|sku| sku.pool >= line.units.into());
        let free: Vec<OrderLine> = step.content.iter().flat_map(|content| &content.lines).filter(is_free).copied().collect();
        self.write_off(cx, step.order, self.validate_write_off(&free, &[]).unwrap_or_default(), options);
        transitioned(step.order, Status::Cancelled, false)
    }

    /// Validates what a request with these `options` writes off of the `lines` and `seats` that it returns.
    pub(super) fn validate_returned(&self, lines: &[OrderLine], seats: &[Seated], options: &OrderOptions) -> Result<WriteOff, Refusal> {
        if options.writes_off() {
            return self.validate_write_off(lines, seats);
        }
        let house_of = |seated: &Seated| {
            self.maps.get(seated.map).filter(|map| !map.is_train)?;
            let is_house = |seat: &Seat| options.house_seats().iter().any(|house| house.map == seated.map && house.seats.contains(seat));
            let seats: SeatList = seated.seats.iter().copied().filter(is_house).collect();
            (!seats.is_empty()).then_some(Seated { seats, ..*seated })
        };
        Ok(WriteOff { units: Vec::new(), seats: seats.iter().filter_map(house_of).collect() })
    }

    /// Validates the write-off of returned `lines` with their `seats`, and splits it into units to remove and seats to block.
    fn validate_write_off(&self, lines: &[OrderLine], seats: &[Seated]) -> Result<WriteOff, Refusal> {
        let mut off = WriteOff::default();
        for &line in lines {
            let refusal = Err(Refusal::NoWriteOff { sku: line.sku });
            match (seats.iter().find(|seated| seated.sku == line.sku), self.skus.get(line.sku)) {
                (Some(seated), _) => match self.maps.get(seated.map) {
                    Some(map) if map.is_train => return refusal,
                    Some(_) => {
                        planted!(BlockOnGoods if seated.map != line.sku => { off.units.push(line); continue });
                        off.seats.push(seated.clone());
                    }
                    None => {}
                },
                (None, Some(sku)) if sku.sale().is_some() && sku.stock == self.params().max_stock => return refusal,
                (None, Some(_)) => off.units.push(line),
                (None, None) => {}
            }
        }
        Ok(off)
    }

    /// Validates the write-off for a replacement: the units and seats that the `old` order has and the `new` one does not.
    pub(super) fn validate_given_up(
        &self,
        old: (&[OrderLine], &[Seated]),
        new: (&[OrderLine], &[Seated]),
        options: &OrderOptions,
    ) -> Result<WriteOff, Refusal> {
        let given_up = |seated: &Seated| {
            let same = || new.1.iter().filter(|kept| (kept.map, kept.journey) == (seated.map, seated.journey));
            Seated { seats: seated.seats.iter().copied().filter(|seat| same().all(|kept| !kept.seats.contains(seat))).collect(), ..*seated }
        };
        let seats: Vec<Seated> = old.1.iter().map(given_up).collect();
        let units = |line: &OrderLine| match seats.iter().find(|seated| seated.sku == line.sku) {
            Some(seated) => u32::try_from(seated.seats.len()).unwrap_or(u32::MAX),
            None => line.units.saturating_sub(units_of(new.0, line.sku)),
        };
        let lines: Vec<OrderLine> =
            old.0.iter().map(|line| OrderLine { units: units(line), ..*line }).filter(|line| line.units > 0).collect();
        if lines.is_empty() && options.writes_off() {
            Err(Refusal::NothingGivenUp)
        } else {
            self.validate_returned(&lines, &seats, options)
        }
    }

    /// Applies a write-off, after `order` has returned the units. The adjustments carry the order's id as their reference.
    pub(super) fn write_off(
        &mut self,
        cx: &mut EntryContext,
        order: OrderRef,
        WriteOff { units, seats }: WriteOff,
        options: &OrderOptions,
    ) {
        if units.is_empty() && seats.is_empty() {
            return;
        }
        let id = self.order_id(order);
        for &OrderLine { sku, units } in &units {
            self.move_stock(cx, sku, -i64::from(units), WRITTEN_OFF, Some(&id));
        }
        self.set_blocked(cx, &seats, true, WRITTEN_OFF, Some(&id));
        self.audit(cx, options, "order write-off", order, units.into_iter().chain(seats.iter().map(line_of)));
    }
}
