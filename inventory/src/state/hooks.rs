//! All that the core asks of the features, and all that it tells them. In a cluster that uses no feature, each function does nothing, or
//! returns the default that its comment names.
//!
//! These are plain functions and no registry, because the order of the calls decides the bytes of history and must stay visible. A new
//! feature goes through this list, and adds its call to each function that concerns it.

use std::borrow::Cow;

use super::entry::EntryContext;
use super::holds::Deadline;
use super::ledger::sku::Use;
use super::selling::Reason;
use super::tables::records::{HeldOrder, Phase};
use super::{Inventory, Sku};
use crate::{Author, Command, NodeId, OrderLine, OrderOptions, OrderRef, Refusal, Seated, Seats, SkuId, Stamp};

/// An order's own lines, followed by those that they imply for sales.
type AllLines<'a> = Cow<'a, [OrderLine]>;

// What the core asks.

/// How many wait in a line, if it gives this reason not to sell. `line` is a SKU, with a presale unless its own line is meant. With `taken`,
/// only buyers who need those units count. Default: None.
pub(super) fn line_claims(
    state: &Inventory,
    line: (SkuId, Option<&str>),
    reason: Reason,
    clock: Stamp,
    taken: Option<&[OrderLine]>,
) -> Option<u32> {
    state.line_claims(line, reason, clock, taken)
}

/// Since when the goods have not been served because other goods are paused. Default: None.
pub(super) fn held_back_since(state: &Inventory, goods: SkuId) -> Option<Stamp> {
    state.held_back_since(goods)
}

/// Whether any order can have seats. Default: false.
#[inline]
pub(super) fn has_seats(state: &Inventory) -> bool {
    !state.maps.is_empty()
}

/// Adds seats to the validated lines of a new order, or refuses it. Changes no seat. Default: `by_lines`, without seats.
#[inline]
pub(super) fn pick_seats<'a>(
    state: &Inventory,
    cx: &mut EntryContext,
    lines: &[OrderLine],
    options: &OrderOptions,
    by_lines: Result<AllLines<'a>, Refusal>,
) -> Result<(AllLines<'a>, Option<Seats>), Refusal> {
    if !has_seats(state) && options.seat_preferences().is_empty() {
        return Ok((by_lines?, None));
    }
    state.validate_seats(&mut cx.scanned, (lines, options.seat_preferences()), by_lines)
}

/// Checks the seats that a request claims for an order with these lines: they must fit the lines, and be in the state `used`.
/// Default: there must be none.
pub(super) fn validate_seats(state: &Inventory, lines: &[OrderLine], seats: &[Seated], used: Use) -> Result<(), Refusal> {
    if state.could_have(lines, seats) { state.validate_use(seats, used) } else { Err(Refusal::OrderChanged) }
}

/// When a hold ends. Never before its own deadline, `held.until`, which is the default.
#[inline]
pub(super) fn deadline(state: &Inventory, held: &HeldOrder) -> Deadline {
    state.deadline(held)
}

/// Whether the state must remember how many units each buyer has of the SKU, however old they are. Default: false.
pub(super) fn keeps_counts(state: &Inventory, sku: SkuId) -> bool {
    state.remedies.is_unsold(sku)
}

/// Whether the features agree with the SKU's unit counts. Default: true.
pub(super) fn is_conserved(state: &Inventory, sku: &Sku) -> bool {
    state.maps.adds_up(sku)
}

/// The earliest cluster time at which a feature needs an entry. Default: None.
pub(super) fn next_work(state: &Inventory) -> Option<Stamp> {
    state.lines.next_due()
}

// What the core tells.

/// The clock has advanced from `before` for this command. No hold has expired yet.
#[inline]
pub(super) fn time_passed(state: &mut Inventory, cx: &EntryContext, before: Stamp, command: &Command<'_>) {
    state.note_gap(cx, before, command);
}

/// An order has taken these units, implied lines included. A `new` order has its buyer and options, and a late confirm has none.
#[inline]
pub(super) fn units_taken(state: &mut Inventory, lines: &[OrderLine], node: NodeId, new: Option<(&str, &OrderOptions)>) {
    state.watch_taken(lines, node, new);
    if let Some((_, options)) = new {
        state.note_selling(lines, options);
    }
}

/// Somebody has returned these units of an order. An expiry is no return. `is_cancelled` says that the order has ended by a cancel.
pub(super) fn units_returned(
    state: &mut Inventory,
    cx: &mut EntryContext,
    order: OrderRef,
    lines: &[OrderLine],
    by: &Author,
    is_cancelled: bool,
) {
    state.note_return_of_offer(order, lines, by);
    if is_cancelled {
        state.give_places_back(cx, order, lines);
    }
}

/// An order's validated seats follow its units.
#[inline]
pub(super) fn move_seats(state: &mut Inventory, seats: &[Seated], from: Use, to: Use) {
    state.flip_seats(seats, from, to);
}

/// An order has got a new status.
#[inline]
pub(super) fn phase_changed(state: &mut Inventory, order: OrderRef, lines: &[OrderLine], phase: Phase) {
    state.note_phase_of_offer(order, lines, phase);
}

/// A command has run. After a tick, the features forget what they no longer need. A waiting line then turns free units into ordinary orders.
pub(super) fn end_of_command(state: &mut Inventory, cx: &mut EntryContext, command: &Command<'_>) {
    if matches!(command, Command::Tick) {
        state.forget_pauses(cx);
        state.forget_imports();
    }
    state.serve_lines(cx);
    state.watch_touched_draws(cx);
}
