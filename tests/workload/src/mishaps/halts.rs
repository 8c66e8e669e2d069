//! When each SKU was paused or called off, by the audit log. The name of a sale begins the names of its goods. Pure.

use std::collections::{BTreeMap, BTreeSet};

use holdfast_client::api::{Act, Halt, HaltKind, LineInfo, Time};

/// An act that has changed the halt of a SKU.
#[derive(Debug)]
struct Change<'a> {
    index: u64,
    at: Time,
    sku: &'a str,
    kind: Option<HaltKind>,
}

#[derive(Debug)]
pub(super) struct Halts<'a> {
    pub(super) acts: &'a [Act],
    changes: Vec<Change<'a>>,
}

impl<'a> Halts<'a> {
    /// `acts` are oldest first.
    pub(super) fn of(acts: &'a [Act]) -> Self {
        let (mut changes, mut now) = (Vec::new(), BTreeMap::new());
        for act in acts.iter().filter(|act| act.refused.is_none()) {
            let (sku, kind) = match act.act.rsplit_once(' ') {
                Some(("sku pause", sku)) => (sku, Some(HaltKind::Paused)),
                Some(("sku resume", sku)) => (sku, None),
                Some(("sku call-off", sku)) => (sku, Some(HaltKind::CalledOff)),
                _ => continue,
            };
            let before = now.entry(sku).or_default();
            if *before != kind && *before != Some(HaltKind::CalledOff) {
                *before = kind;
                changes.push(Change { index: act.index, at: act.at, sku, kind });
            }
        }
        Self { acts, changes }
    }

    /// What halts a SKU after this entry. A call-off comes first, and then the sale above.
    pub(super) fn of_sku(&self, sku: &str, index: u64) -> Option<Halt> {
        let above = self.changes.iter().filter(|change| change.index <= index && sku.starts_with(change.sku));
        let latest: BTreeMap<&str, &Change<'_>> = above.map(|change| (change.sku, change)).collect();
        let halts = latest.values().filter_map(|change| Some(Halt::new(change.kind?, change.sku.into(), change.at, change.index)));
        halts.min_by_key(|halt| halt.kind != HaltKind::CalledOff)
    }

    /// The same for a basket.
    pub(super) fn of_lines(&self, lines: &[LineInfo], index: u64) -> Option<Halt> {
        lines.iter().filter_map(|line| self.of_sku(&line.sku, index)).min_by_key(|halt| halt.kind != HaltKind::CalledOff)
    }

    /// When a hold ends that was accepted at `index` to end at `until_ms`. `None` if a pause keeps it for ever.
    pub(super) fn deadline(&self, lines: &[LineInfo], index: u64, mut until_ms: u64) -> Option<u64> {
        let (mut paused, mut since_ms) = (BTreeSet::new(), 0);
        for change in self.changes.iter().filter(|change| change.index > index && lines.iter().any(|line| line.sku.starts_with(change.sku)))
        {
            if !paused.is_empty() {
                until_ms += change.at.0 - since_ms;
            } else if until_ms <= change.at.0 {
                break;
            }
            since_ms = change.at.0;
            if change.kind == Some(HaltKind::Paused) {
                paused.insert(change.sku);
            } else {
                paused.remove(change.sku);
            }
        }
        paused.is_empty().then_some(until_ms)
    }
}
