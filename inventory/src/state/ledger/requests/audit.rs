//! The entries that requests write into the audit log. All replicas must write the same texts, so changing one requires a new level.

use crate::state::entry::EntryContext;
use crate::state::{Inventory, hooks};
use crate::{AuditAction, AuditEntry, AuditResult, Author, EventKind, OrderLine, OrderOptions, OrderRef, Status, Who};

impl Inventory {
    /// Records who returned these units of an order, which then has `status`. A return by an operator gets an audit entry.
    pub(in crate::state) fn record_return(
        &mut self,
        cx: &mut EntryContext,
        by: &Author,
        status: Status,
        order: OrderRef,
        lines: &[OrderLine],
    ) {
        hooks::units_returned(self, cx, order, lines, by, status == Status::Cancelled);
        if let Author::Operator(who) = by {
            let what = if matches!(status, Status::Held { .. } | Status::Released) { "order release" } else { "order cancel" };
            self.write_audit_entry(cx, who, what, order, (lines, ""));
        }
    }

    /// Like [`record_return`](Self::record_return), for an order that another one replaces.
    pub(in crate::state) fn record_replacement(&mut self, cx: &mut EntryContext, by: &Author, order: OrderRef, lines: &[OrderLine]) {
        hooks::units_returned(self, cx, order, lines, by, false);
        if let Author::Operator(who) = by {
            self.write_audit_entry(cx, who, "order replace", order, (lines, ""));
        }
    }

    /// Writes an audit entry for a request that changed the stock by these units, if its `options` name a caller for the audit log
    /// (`OrderOption::Audited`).
    pub(in crate::state) fn audit(
        &self,
        cx: &mut EntryContext,
        options: &OrderOptions,
        what: &str,
        order: OrderRef,
        units: impl Iterator<Item = OrderLine>,
    ) {
        let units: Vec<OrderLine> = units.collect();
        if let Some(who) = options.audited().filter(|_| !units.is_empty()) {
            self.write_audit_entry(cx, who, what, order, (&units, ""));
        }
    }

    /// `note` comes before the units, so that a long list of them cannot cut it off.
    pub(in crate::state) fn write_audit_entry(
        &self,
        cx: &mut EntryContext,
        who: &Who,
        what: &str,
        order: OrderRef,
        (lines, note): (&[OrderLine], &str),
    ) {
        let units: Vec<String> = lines.iter().map(|line| format!("{}:{}", self.name_of(line.sku), line.units)).collect();
        let action = AuditAction::new(what, &self.order_id(order), &[note, &units.join(", ")].concat());
        cx.record(EventKind::Acted(Box::new(AuditEntry { who: who.clone(), action, result: AuditResult::Done })));
    }
}
