//! A `Cancel` that takes an imported order back. In one step it ends the order, removes the stock that the order has brought, and frees its
//! id for another import. So those units are never on sale, and the free id shows that a repeated request has nothing left to do.
//!
//! An order that was cancelled before can be taken back too, while its units and seats are free. That cancel stays an ordinary one, so its
//! refund stays due.

use crate::order::units_of;
use crate::planted::planted;
use crate::state::entry::EntryContext;
use crate::state::ledger::requests::transition::{Ended, transitioned};
use crate::state::ledger::sku::Use;
use crate::state::tables::records::Phase;
use crate::state::{Inventory, Sku};
use crate::{
    EventKind, IMPORTED_UNITS, Journey, OrderLine, OrderOption, OrderOptions, Outcome, Refusal, SeatList, SeatRefusal, Seated, Status,
    TakeBack, Transition, Who,
};

impl Inventory {
    pub(in crate::state) fn take_back(
        &mut self,
        cx: &mut EntryContext,
        step: &Transition<'_>,
        options: &OrderOptions,
        back: &TakeBack,
    ) -> Result<Outcome, Refusal> {
        let (found, seats) = (self.find_for_return(cx, step, options)?, options.seats());
        let is_confirmed = match (found.record.phase, self.imported(back.import) == Some(step.order)) {
            _ if found.record.replaced => return Err(Refusal::Replaced),
            (Phase::Cancelled, false) => return Ok(transitioned(step.order, Status::Cancelled, false)),
            (phase @ (Phase::Confirmed | Phase::Cancelled), true) => phase == Phase::Confirmed,
            _ => return Err(self.wrong_state(&found)),
        };
        // A cancel since the node's read may have written units off.
        if options.forgotten().map(|(_, status)| status) != found.record.status() {
            return Err(Refusal::OrderChanged);
        }
        let order = self.checked_content(&found.record, step, seats).map(Ended::from).ok_or(Refusal::UnknownOrder)?;
        if is_confirmed {
            self.validate_cancel(order.lines, seats)?;
        }
        let (units, blocked) = self.stock_to_take_back(back, is_confirmed.then_some((order.lines, seats)))?;

        // Validation is done: change the state.
        let noted: OrderOptions = [OrderOption::TakenBack].into_iter().chain(options.repeats().map(OrderOption::Repeats)).collect();
        if is_confirmed {
            self.return_confirmed(cx, found.at, order, seats);
            cx.annotate(step.order, &noted);
            self.note_return_of_offer(step.order, order.lines, options.author());
        } else {
            self.note_cancel(cx, found.at);
            cx.record(EventKind::Amended { order: step.order, status: Status::Cancelled, options: noted });
        }
        self.unsettle_places(cx, step.order, order.lines);
        let who = options.audited().cloned().unwrap_or_else(Who::anyone);
        self.write_audit_entry(cx, &who, "order take-back", step.order, (order.lines, ""));
        for OrderLine { sku, units } in units {
            planted!(TakeBackKeepsUnits => continue);
            if self.skus.get(sku).is_some_and(|sku| sku.pool < u64::from(units)) {
                self.pool_slices(cx, sku);
            }
            self.move_stock(cx, sku, -i64::from(units), IMPORTED_UNITS, None);
        }
        self.set_blocked(cx, &blocked, true, IMPORTED_UNITS, None);
        self.forget_import(back.import);
        Ok(transitioned(step.order, Status::Cancelled, true))
    }

    /// The units that a take-back removes, and the seats that it blocks. `own` has the order's lines and seats if it is still confirmed.
    /// Leaves out SKUs that were retired or have lost their limit since, and seats that are blocked already.
    pub fn stock_to_take_back(
        &self,
        back: &TakeBack,
        own: Option<(&[OrderLine], &[Seated])>,
    ) -> Result<(Vec<OrderLine>, Vec<Seated>), Refusal> {
        let (lines, seats) = own.unwrap_or_default();
        let (lines, mut units, mut blocked) = (self.with_implied(lines), Vec::new(), Vec::new());
        let is_counted = |sku: &&Sku| !sku.has_plan() && sku.stock < self.params().max_stock;
        for (line, sku) in back.units.iter().filter_map(|line| Some((line, self.skus.get(line.sku).filter(is_counted)?))) {
            let left = u32::try_from(sku.available()).unwrap_or(u32::MAX).saturating_add(units_of(&lines, line.sku));
            if left < line.units {
                return Err(Refusal::MoreThanLeft { sku: line.sku, left });
            }
            units.push(*line);
        }
        for Seated { map: sku, seats: wanted, .. } in back.seats.iter().filter(|seated| self.skus.get(seated.map).is_some()) {
            let Some(map) = self.maps.get(*sku).filter(|map| !map.is_train && map.unknown(wanted).is_none()) else { continue };
            let is = |used, seat| map.other_than(used, &[seat], Journey::HALL).is_none();
            let is_own = |seat| seats.iter().any(|own| own.map == *sku && own.seats.contains(&seat));
            let open: SeatList = wanted.iter().copied().filter(|seat| !is(Use::Blocked, *seat)).collect();
            if let Some(seat) = open.iter().copied().find(|seat| !is_own(*seat) && !is(Use::Free, *seat)) {
                return Err(Refusal::Seats { sku: *sku, why: SeatRefusal::NotOwn(seat) });
            }
            blocked.extend((!open.is_empty()).then_some(Seated { sku: *sku, map: *sku, journey: Journey::HALL, seats: open }));
        }
        Ok((units, blocked))
    }
}
