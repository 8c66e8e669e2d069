//! What is special about an order that staff enter. `changes/replace.rs` carries it out, and `changes/exchange.rs` validates its lines.
//!
//! It passes only the rules that it names, and never stock, capacity, a taken seat, a pause or a call-off. While a line has a claim, an order
//! that passes the hours must pass the line too, and the line's public record counts its units. Staff could otherwise close a sale for a
//! moment, and serve a friend unseen.

use crate::order::units_of;
use crate::state::entry::EntryContext;
use crate::state::ledger::requests::order::packed;
use crate::state::{Hashes, Inventory, Sku};
use crate::{IMPORTED_UNITS, OrderLine, OrderOptions, OrderRef, Passes, Who};

impl Inventory {
    /// The units that an imported order adds before it takes them: those of its own and implied lines, except where seats or nothing
    /// limit the stock.
    pub(in crate::state::features) fn brought_units(&self, lines: &[OrderLine], options: &OrderOptions) -> Vec<OrderLine> {
        let grows = |line: &OrderLine| {
            let has_room = |sku: &Sku| sku.stock.saturating_add(line.units.into()) <= self.params().max_stock;
            self.skus.get(line.sku).is_some_and(|sku| !sku.has_plan() && has_room(sku))
        };
        if options.entered().is_none_or(|entered| !entered.adds_units) {
            return Vec::new();
        }
        self.with_implied(lines).iter().copied().filter(grows).collect()
    }

    pub(in crate::state::features) fn add_brought_units(&mut self, cx: &mut EntryContext, brought: &[OrderLine]) {
        for line in brought {
            self.move_stock(cx, line.sku, line.units.into(), IMPORTED_UNITS, None);
        }
    }

    /// Records what an accepted order has besides an ordinary one, and writes its audit entry. `old` are the lines that it has replaced.
    pub(in crate::state::features) fn note_entered(
        &mut self,
        cx: &mut EntryContext,
        order: OrderRef,
        (lines, old): (&[OrderLine], &[OrderLine]),
        options: &OrderOptions,
        what: &str,
    ) {
        let Some(entered) = options.entered() else { return };
        if let Some(id) = options.payment() {
            self.keep_payment(packed(order), Hashes::new(*self.secret()).payment(id));
        }
        if let Some(id) = entered.import {
            self.note_import(id, packed(order), lines);
        }
        self.note_override(
            cx,
            order,
            (lines, old),
            (entered.passes, options),
            if entered.import.is_some() { "order import" } else { what },
        );
    }

    /// Counts the units with which staff have passed a line, and writes their audit entry.
    pub(super) fn note_override(
        &mut self,
        cx: &mut EntryContext,
        order: OrderRef,
        (lines, old): (&[OrderLine], &[OrderLine]),
        (passes, options): (Passes, &OrderOptions),
        what: &str,
    ) {
        for line in lines.iter().filter(|_| passes.has(Passes::LINE)) {
            let (top, units) = (self.top(line.sku), line.units.saturating_sub(units_of(old, line.sku)));
            self.note_passed(cx, top, units);
        }
        let note = if passes == Passes::default() { String::new() } else { format!("pass={passes}, ") };
        let who = options.audited().cloned().unwrap_or_else(Who::anyone);
        self.write_audit_entry(cx, &who, what, order, (lines, &note));
    }
}
