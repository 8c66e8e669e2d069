//! Keeps returned units off sale: it removes them from the stock, or blocks their seats. Both are ordinary adjustments, with their events.
//!
//! Seats change the stock of the SKU that has the plan, also if that is a sale: a hall's pool must equal its free seats. Retired SKUs sell
//! nothing any more, and are skipped.

use super::exchange::{line_of, units_of};
use crate::planted::{self, Planted};
use crate::state::Inventory;
use crate::state::entry::EntryContext;
use crate::{Line, OrderOptions, OrderRef, Refusal, Seated, seal};

/// The reason of its adjustments. All replicas must write the same words: changing one needs a new level.
const REASON: &str = "returned and not restocked";

/// What stays off sale. Each unit is in one of the two lists.
#[derive(Default)]
pub(super) struct WriteOff {
    units: Vec<Line>,
    seats: Vec<Seated>,
}

impl Inventory {
    /// Judges returned lines, which have these seats.
    pub(super) fn judge_write_off(&self, lines: &[Line], seats: &[Seated]) -> Result<WriteOff, Refusal> {
        let mut off = WriteOff::default();
        for &line in lines {
            let refusal = Err(Refusal::NoWriteOff { sku: line.sku });
            match (seats.iter().find(|seated| seated.sku == line.sku), self.skus.get(line.sku)) {
                (Some(seated), _) => match self.maps.get(seated.map) {
                    Some(map) if map.is_train => return refusal,
                    Some(_) if planted::is(Planted::BlockOnGoods) && seated.map != line.sku => off.units.push(line),
                    Some(_) => off.seats.push(seated.clone()),
                    None => {}
                },
                (None, Some(sku)) if sku.sale().is_some() && sku.stock == self.params().max_stock => return refusal,
                (None, Some(_)) => off.units.push(line),
                (None, None) => {}
            }
        }
        Ok(off)
    }

    /// Judges what the lines and seats of an old order have, and those of its replacement lack.
    pub(super) fn judge_given_up(&self, old: (&[Line], &[Seated]), new: (&[Line], &[Seated])) -> Result<WriteOff, Refusal> {
        let given_up = |seated: &Seated| {
            let same = || new.1.iter().filter(|kept| (kept.map, kept.journey) == (seated.map, seated.journey));
            Seated { seats: seated.seats.iter().copied().filter(|seat| same().all(|kept| !kept.seats.contains(seat))).collect(), ..*seated }
        };
        let seats: Vec<Seated> = old.1.iter().map(given_up).collect();
        let units = |line: &Line| match seats.iter().find(|seated| seated.sku == line.sku) {
            Some(seated) => u32::try_from(seated.seats.len()).unwrap_or(u32::MAX),
            None => line.units.saturating_sub(units_of(new.0, line.sku)),
        };
        let lines: Vec<Line> = old.0.iter().map(|line| Line { units: units(line), ..*line }).filter(|line| line.units > 0).collect();
        if lines.is_empty() { Err(Refusal::NothingGivenUp) } else { self.judge_write_off(&lines, &seats) }
    }

    /// Carries it out, after `order` has returned the units. The adjustments have its id as their reference.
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
        let id = seal(self.secret(), self.epoch, order);
        for &Line { sku, units } in &units {
            self.move_stock(cx, sku, -i64::from(units), REASON, Some(&id));
        }
        self.set_blocked(cx, &seats, true, REASON, Some(&id));
        self.audit(cx, options, "order write-off", order, units.into_iter().chain(seats.iter().map(line_of)));
    }
}
