//! Outages, from level 15 on. While the cluster is away, buyers still pay, but no shop can confirm. So an outage stops the clock of every
//! hold, and `deadline` adds a bonus for the payment provider's backoff.
//!
//! Nobody can log anything during an outage, so it is recognized afterwards by the gap between two stamps. It is no halt and no event,
//! and it moves no time of a sale. A restore and a test clock make gaps too, and excuse them in advance.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::Pause;
use crate::planted::planted;
use crate::state::entry::EntryContext;
use crate::state::limits::{IDLE_GAP, MAX_MISSED_TIMES, MAX_OUTAGES, OUTAGES_APART};
use crate::state::{Inventory, Sku};
use crate::{Command, EntryAt, Level, LogIndex, Millis, MissedKind, MissedTime, OUTAGE_GAP, OutageReport, Stamp};

/// The serialized layout is frozen and hashed: never add a field.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(in crate::state) struct Outages {
    /// Those that a hold may still need, oldest first.
    kept: Vec<Outage>,
    /// A gap that begins by this time is no outage.
    excused_until: Stamp,
    report: Option<OutageReport>,
}

/// The serialized layout is frozen and hashed: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Outage {
    /// It begins with the last stamp before the gap, and the index of the entry after it.
    pub(super) stop: Pause,
    /// The length of earlier outages that were merged into this one, because the table was full.
    pub(super) earlier: Millis,
}

impl Outages {
    /// The outages since an order was accepted.
    #[inline]
    pub(super) fn after(&self, accepted: LogIndex) -> &[Outage] {
        &self.kept[self.kept.partition_point(|outage| outage.stop.began.index <= accepted)..]
    }

    pub(super) fn is_valid(&self) -> bool {
        self.kept.len() <= MAX_OUTAGES && self.kept.is_sorted_by_key(|outage| outage.stop.began.index)
    }

    pub(super) fn set_back(&mut self, by: Millis) {
        self.kept.iter_mut().for_each(|outage| outage.stop.set_back(by));
        self.excused_until = self.excused_until.before(by);
    }

    /// In a full table, the shortest outage joins the next one. The holds between the two then gain its time too, so none loses any.
    fn keep(&mut self, stop: Pause) {
        self.kept.push(Outage { stop, earlier: Millis(0) });
        let length = |at: &usize| self.kept[*at].earlier.0.saturating_add((self.kept[*at].stop.ended - self.kept[*at].stop.began.stamp).0);
        if let Some(shortest) = (0..self.kept.len() - 1).min_by_key(length).filter(|_| self.kept.len() > MAX_OUTAGES) {
            let length = length(&shortest);
            self.kept.remove(shortest);
            self.kept[shortest].earlier = Millis(self.kept[shortest].earlier.0.saturating_add(length));
        }
    }

    fn add_to_report(&mut self, Pause { began, ended }: Pause, holds: u64, missed: Vec<MissedTime>) {
        let recent = self.report.take().filter(|report| began.stamp - report.ended <= OUTAGES_APART);
        let first = OutageReport { count: 0, began: began.stamp, ended, away: Millis(0), holds, missed: Vec::new(), missed_count: 0 };
        let report = self.report.insert(recent.unwrap_or(first));
        report.count = report.count.saturating_add(1);
        report.ended = ended;
        report.away = Millis(report.away.0.saturating_add((ended - began.stamp).0));
        report.holds = report.holds.max(holds);
        report.missed_count = report.missed_count.saturating_add(missed.len() as u64);
        report.missed.extend(missed.into_iter().take(MAX_MISSED_TIMES.saturating_sub(report.missed.len())));
    }
}

impl Inventory {
    /// The cluster's latest outage, if it has had one since level 15.
    pub fn last_outage(&self) -> Option<&OutageReport> {
        self.pauses.outages.report.as_ref()
    }

    /// Called for each command, when the clock has advanced from `before`.
    #[inline]
    pub(in crate::state) fn note_gap(&mut self, cx: &EntryContext, before: Stamp, command: &Command<'_>) {
        let is_excused = || before <= self.pauses.outages.excused_until || self.restores.is_catching_up();
        if cx.clock - before > OUTAGE_GAP && self.level >= Level::OUTAGES && !is_excused() {
            self.note_outage(Pause { began: EntryAt { index: cx.index, stamp: before }, ended: cx.clock });
        }
        if let Command::SkipTime { until } = command {
            self.excuse_gaps_until(*until);
        }
    }

    pub(in crate::state) fn excuse_gaps_until(&mut self, until: Stamp) {
        if self.level >= Level::OUTAGES {
            let outages = Arc::make_mut(&mut self.pauses.outages);
            outages.excused_until = outages.excused_until.max(until);
        }
    }

    /// Drops the report, which tells of another cluster after a restore. Holds keep the time that they have gained.
    pub(in crate::state) fn forget_outage_report(&mut self) {
        Arc::make_mut(&mut self.pauses.outages).report = None;
    }

    pub(super) fn forget_outages(&mut self) {
        let unneeded = self.pauses.outages.kept.partition_point(|outage| !self.has_hold_from_before(outage.stop.began));
        if unneeded > 0 {
            Arc::make_mut(&mut self.pauses.outages).kept.drain(..unneeded);
        }
    }

    #[cold]
    fn note_outage(&mut self, stop: Pause) {
        // An idle leader logs seldom, so an ordinary failover can make such a gap.
        if self.next_deadline().is_none() && stop.ended <= stop.began.stamp + OUTAGE_GAP + IDLE_GAP {
            return;
        }
        self.forget_outages();
        let (holds, missed) = (self.ledger.held().len() as u64, self.times_between(stop.began.stamp, stop.ended));
        let outages = Arc::make_mut(&mut self.pauses.outages);
        let is_needed = holds > 0;
        planted!(OutageTakesHolds => let is_needed = false);
        if is_needed {
            outages.keep(stop);
        }
        outages.add_to_report(stop, holds, missed);
    }

    /// The openings, closings and draws after `began` and up to `ended`, earliest first.
    fn times_between(&self, began: Stamp, ended: Stamp) -> Vec<MissedTime> {
        let draws = self.pending_draws().map(|(line, at)| MissedTime { at, sku: line.sku, kind: MissedKind::Draw });
        let mut times: Vec<_> = self.skus().flat_map(hours_of).chain(draws).filter(|time| began < time.at && time.at <= ended).collect();
        times.sort_unstable();
        times.dedup();
        times
    }
}

fn hours_of(sku: &Sku) -> impl Iterator<Item = MissedTime> {
    let presales = sku.settings.options.presales().iter().map(|presale| (Some(presale.opens_at), presale.closes_at));
    let hours = presales.chain([(sku.settings.opens_at, sku.settings.closes_at)]);
    let times = hours.flat_map(|(opens_at, closes_at)| [(opens_at, MissedKind::Opening), (closes_at, MissedKind::Closing)]);
    times.filter_map(|(at, kind)| Some(MissedTime { at: at?, sku: sku.id, kind }))
}
