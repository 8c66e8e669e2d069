//! How much longer a hold may last because of outages. The change feed does not show them, but each lies in a gap between its entries.

use std::ops::RangeInclusive;

use holdfast_api::Time;

use super::history::History;
use super::ledger::Ledger;
use super::limits::OUTAGE_GAP_MS;

/// The gaps in a feed that are long enough for an outage.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Gaps(Vec<(u64, u64)>);

impl Gaps {
    /// There are none unless the history has [noted](History::note_outage) an outage.
    pub fn of(history: &History, ledger: &Ledger) -> Self {
        Self::between(ledger.entries().iter().filter(|_| history.has_outage).map(|entry| entry.at_ms))
    }

    fn between(times: impl Iterator<Item = u64> + Clone) -> Self {
        Self(times.clone().zip(times.skip(1)).filter(|(from, to)| to.saturating_sub(*from) > OUTAGE_GAP_MS).collect())
    }

    /// The latest end of a hold that was accepted at `at_ms` to end at `until_ms`. An outage adds at most twice its length.
    pub fn latest(&self, at_ms: u64, until_ms: u64) -> u64 {
        let later = self.0.iter().filter(|(_, to)| *to > at_ms);
        later.fold(until_ms, |until, (from, to)| if *from < until { until.saturating_add((to - from).saturating_mul(2)) } else { until })
    }
}

/// The deadlines that a hold may have if it has taken over the deadline `until` of one that was accepted `age_ms` before it.
pub fn inherited_deadlines(until: Option<Time>, age_ms: u64) -> RangeInclusive<Option<Time>> {
    let gained = if age_ms > OUTAGE_GAP_MS { age_ms.saturating_mul(2) } else { 0 };
    until..=until.map(|until| Time(until.0.saturating_add(gained)))
}

#[cfg(test)]
mod tests {
    use super::Gaps;

    #[test]
    fn only_long_gaps_in_the_life_of_a_hold_count() {
        let gaps = Gaps::between([0, 20_000, 32_000, 45_000, 46_000, 90_000].into_iter());
        assert_eq!([32_000, 32_001, 20_001].map(|until| gaps.latest(20_000, until)), [32_000, 146_001, 20_001]);
    }
}
