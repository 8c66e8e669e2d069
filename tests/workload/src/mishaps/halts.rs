//! When each SKU was paused, postponed or called off, by the audit log. The name of a sale begins the names of its goods. Pure.

use std::collections::BTreeMap;

use holdfast_client::api::{Act, Halt, HaltKind, LineInfo, OrderInfo, Time};

/// From when a hold's clock stood still, and until when.
type Stop = (u64, Option<u64>);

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
    pub(super) fn deadline(&self, order: &OrderInfo, index: u64, mut until_ms: u64) -> Option<u64> {
        let mut stops: Vec<_> = self.pauses(&order.lines, index).chain(self.postponements(order, index)).collect();
        stops.sort_unstable();
        let mut counted_to = 0;
        for (from, to) in stops {
            if until_ms <= from {
                break;
            }
            until_ms += to?.saturating_sub(from.max(counted_to));
            counted_to = counted_to.max(to?);
        }
        Some(until_ms)
    }

    fn pauses(&self, lines: &[LineInfo], index: u64) -> impl Iterator<Item = Stop> {
        let begun = self.changes.iter().filter(move |change| change.index > index && change.kind == Some(HaltKind::Paused));
        begun.filter(|pause| is_under(lines, pause.sku)).map(|pause| {
            let end = self.changes.iter().find(|end| end.index > pause.index && end.sku == pause.sku);
            (pause.at.0, end.map(|end| end.at.0))
        })
    }

    /// They stop only the clocks of offers.
    pub(super) fn postponements(&self, order: &OrderInfo, index: u64) -> impl Iterator<Item = Stop> {
        self.acts.iter().filter(move |act| order.node == 0 && act.index > index && act.refused.is_none()).filter_map(|act| {
            let (sku, opening) = act.act.strip_prefix("sku postpone ")?.split_once(": opens_at=")?;
            let opening: Time = opening.parse().ok()?;
            is_under(&order.lines, sku).then_some((act.at.0, Some(opening.0)))
        })
    }
}

fn is_under(lines: &[LineInfo], sku: &str) -> bool {
    lines.iter().any(|line| line.sku.starts_with(sku))
}
