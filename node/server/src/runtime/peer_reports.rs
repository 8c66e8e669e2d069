//! The members' reports, as the leader keeps them.

use std::collections::BTreeMap;

use holdfast_inventory::{LogIndex, Millis, MonotonicTime, NodeId, SkuId, Stamp};

use super::limits;

/// The wall clock in the report of a member that does not vouch for it.
pub(super) const NO_WALL: Stamp = Stamp(0);

/// The last reports of the members.
#[derive(Debug, Default)]
pub(crate) struct PeerReports {
    last: BTreeMap<NodeId, PeerReport>,
    /// Units that each node must return from its slices. The leader sends them in its answer to that node's next report.
    pub(super) returns: BTreeMap<NodeId, BTreeMap<SkuId, u64>>,
    /// When a node last had requests of buyers.
    pub(super) asked: Option<MonotonicTime>,
}

/// The last report of one member.
#[derive(Clone, Debug)]
pub(crate) struct PeerReport {
    pub at: MonotonicTime,
    pub applied: LogIndex,
    /// The member's wall clock at the report.
    wall: Stamp,
    /// The member's wall clock at the time of this report, extrapolated from the previous report.
    wall_before: Stamp,
    pub version: String,
}

impl PeerReport {
    /// The member's wall clock at `now`: the reported time plus the monotonic time since. This node's own wall clock is not used, because
    /// it may have been set in between, and all other clocks would then seem to have moved with it.
    ///
    /// A report that was delayed shows a clock that is behind, so the later of the last two readings counts.
    pub(crate) fn wall_at(&self, now: MonotonicTime) -> Option<Stamp> {
        (self.wall != NO_WALL).then(|| self.wall.max(self.wall_before) + now.since(self.at))
    }
}

impl PeerReports {
    /// Records a report that has arrived `at`.
    pub(super) fn record(&mut self, node: NodeId, at: MonotonicTime, applied: LogIndex, wall: Stamp, version: String) {
        let wall_before = self.last.get(&node).map_or(wall, |before| before.wall + at.since(before.at));
        self.last.insert(node, PeerReport { at, applied, wall, wall_before, version });
    }

    /// The last report of `node`, unless it is older than [`ALIVE_FOR`](limits::ALIVE_FOR).
    pub(crate) fn recent(&self, node: NodeId, now: MonotonicTime) -> Option<&PeerReport> {
        self.last.get(&node).filter(|report| now.since(report.at) <= alive_for())
    }
}

fn alive_for() -> Millis {
    Millis(u64::try_from(limits::ALIVE_FOR.as_millis()).unwrap_or(u64::MAX))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Records a report at `ms`, and returns the clock that the leader then assumes.
    fn after(reports: &mut PeerReports, ms: u64, wall: u64) -> u64 {
        reports.record(NodeId(2), MonotonicTime(ms * 1_000), LogIndex(1), Stamp(wall), String::new());
        reports.last[&NodeId(2)].wall_at(MonotonicTime(ms * 1_000)).unwrap().0
    }

    #[test]
    fn another_nodes_clock_does_not_follow_this_nodes_wall_clock() {
        let mut reports = PeerReports::default();
        assert_eq!(after(&mut reports, 2_000, 1_000_000), 1_000_000);
        assert_eq!(reports.last[&NodeId(2)].wall_at(MonotonicTime(5_500_000)), Some(Stamp(1_003_500)));
        reports.record(NodeId(2), MonotonicTime(6_000_000), LogIndex(1), NO_WALL, String::new());
        assert_eq!(reports.last[&NodeId(2)].wall_at(MonotonicTime(6_000_000)), None);
    }

    #[test]
    fn one_late_report_is_no_wrong_clock_and_a_clock_that_was_set_back_is_seen() {
        let mut reports = PeerReports::default();
        let seen =
            [(0, 50_000), (900, 50_100), (1_000, 51_000), (1_100, 100), (1_200, 200)].map(|(ms, wall)| after(&mut reports, ms, wall));
        assert_eq!(seen, [50_000, 50_900, 51_000, 51_100, 200]);
    }
}
