//! What a restore gives up, and which other times its folder could restore.

use holdfast_api::Time;
use holdfast_inventory::{AuditEntry, EntryAt};
use holdfast_node_cli::output::counted;
use holdfast_raft::backup::Period;
use serde::Serialize;

use super::left_out::LeftOut;
use crate::limits::RESTORE_OLD;

/// What a folder has after the point that is restored.
#[derive(Serialize)]
pub(super) struct Later {
    /// Confirmed after that point, and still confirmed at `counted_to`.
    paid_orders: u64,
    erasures: u64,
    counted_to: Option<Time>,
    /// Whether the folder goes on behind a gap.
    partial: bool,
    /// The first entry of the audit log.
    first_act: Option<String>,
}

/// The times from `from` to just before `before` can be restored with `--until`.
#[derive(Serialize)]
pub(super) struct TimeSpan {
    from: Time,
    before: Time,
    first_index: u64,
    last_index: u64,
}

impl Later {
    /// None if the folder has nothing later.
    pub(super) fn of(left: &LeftOut) -> Option<Self> {
        (left.through.is_some() || left.is_partial).then(|| Self {
            paid_orders: left.paid_orders(),
            erasures: left.erasures,
            counted_to: left.through.map(|last| Time(last.stamp.0)),
            partial: left.is_partial,
            first_act: left.first_act.as_ref().map(act),
        })
    }

    pub(super) fn fields(&self) -> Vec<(&'static str, String)> {
        let (paid, erasures) = (counted(self.paid_orders, "paid order"), counted(self.erasures, "erasure"));
        let mut fields = Vec::from_iter(self.counted_to.map(|to| ("later", format!("{paid} and {erasures} of buyers, up to {to}"))));
        fields
            .extend(self.partial.then(|| ("leaves out", "ORDERS AND ERASURES THAT CANNOT BE COUNTED, behind a gap in the folder".into())));
        fields.extend(self.first_act.clone().map(|act| ("stops before", act)));
        fields
    }
}

impl TimeSpan {
    pub(super) fn of(Period { first, last }: &Period) -> Self {
        Self { from: Time(first.clock.0), before: Time(last.clock.0), first_index: first.through.0, last_index: last.through.0 }
    }

    /// Whether a row of log files breaks off. Bases alone, as below level 12, are no such row.
    pub(super) fn have_gap(spans: &[Self]) -> bool {
        spans.iter().rev().skip(1).any(|span| span.first_index < span.last_index)
    }

    pub(super) fn field(&self) -> (&'static str, String) {
        ("can restore", format!("{} to {} (index {} to {})", self.from, self.before, self.first_index, self.last_index))
    }
}

/// An entry of the audit log in one line.
pub(super) fn act((at, entry): &(EntryAt, AuditEntry)) -> String {
    format!("`{}` by {} at {}, index {}", entry.action, entry.who, Time(at.stamp.0), at.index)
}

/// The age of the restored state.
pub(super) fn age(ms: u64) -> String {
    let seconds = ms / 1_000;
    let age = match seconds {
        ..120 => counted(seconds, "second"),
        120..7_200 => counted(seconds / 60, "minute"),
        7_200..172_800 => counted(seconds / 3_600, "hour"),
        _ => counted(seconds / 86_400, "day"),
    };
    if seconds <= RESTORE_OLD.as_secs() { age } else { format!("{age}: A RESTORE LOSES ALL ORDERS AND ERASURES SINCE THEN") }
}
