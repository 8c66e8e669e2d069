//! Which clocks are wrong. The leader's log, `holdfast status`, the console and the metrics all judge here.
//!
//! The measure is the time on which a majority of the voters agrees. It is neither cluster time, which may be wrong itself, nor the clock of
//! the leader or of the node that is asked. Without such a majority no single clock is blamed.

use std::fmt;

use super::limits::ALARM_CLOCK_OFFSET_MS;

/// The clock of one member.
#[derive(Clone, Copy, Debug)]
pub struct WallClock {
    pub node: u64,
    pub votes: bool,
    /// The clock minus cluster time, if it is measured.
    pub offset_ms: Option<i64>,
}

/// The clocks of all members.
#[derive(Debug)]
pub struct WallClocks(Vec<WallClock>);

/// Something that is wrong with the clocks. It prints as a sentence for the operator.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Finding {
    /// A member's clock is this far ahead of the majority.
    Member { node: u64, ahead_ms: i64 },
    /// Cluster time is this far ahead of the majority.
    ClusterTime { ahead_ms: i64 },
    /// No majority agrees. These are the measured voters, with their clocks minus cluster time.
    Disagreement(Vec<(u64, i64)>),
}

impl WallClocks {
    pub fn new(clocks: impl IntoIterator<Item = WallClock>) -> Self {
        Self(clocks.into_iter().collect())
    }

    /// Cluster time minus the time of the majority, if there is one.
    pub fn cluster_time_ahead_ms(&self) -> Option<i64> {
        let mut offsets: Vec<i64> = self.measured_voters().map(|(_, offset)| offset).collect();
        offsets.sort_unstable();
        // Any majority that agrees has the median among it.
        let median = *offsets.get(offsets.len().checked_sub(1)? / 2)?;
        let agreeing = offsets.iter().filter(|offset| offset.abs_diff(median) <= ALARM_CLOCK_OFFSET_MS).count();
        self.is_majority(agreeing).then_some(median.saturating_neg())
    }

    /// Each measured member's clock minus the time of the majority; none without one.
    pub fn members_ahead_ms(&self) -> Vec<(u64, i64)> {
        let Some(cluster) = self.cluster_time_ahead_ms() else { return Vec::new() };
        self.0.iter().filter_map(|clock| Some((clock.node, clock.offset_ms?.saturating_add(cluster)))).collect()
    }

    /// Whether a majority of the voters is measured, and no majority agrees.
    pub fn disagree(&self) -> bool {
        self.is_majority(self.measured_voters().count()) && self.cluster_time_ahead_ms().is_none()
    }

    pub fn findings(&self) -> Vec<Finding> {
        let is_wrong = |ahead_ms: &i64| ahead_ms.unsigned_abs() > ALARM_CLOCK_OFFSET_MS;
        let members = self.members_ahead_ms().into_iter().filter(|(_, ahead_ms)| is_wrong(ahead_ms));
        let mut findings: Vec<Finding> = members.map(|(node, ahead_ms)| Finding::Member { node, ahead_ms }).collect();
        findings.extend(self.cluster_time_ahead_ms().filter(is_wrong).map(|ahead_ms| Finding::ClusterTime { ahead_ms }));
        findings.extend(self.disagree().then(|| Finding::Disagreement(self.measured_voters().collect())));
        findings
    }

    fn measured_voters(&self) -> impl Iterator<Item = (u64, i64)> {
        self.0.iter().filter(|clock| clock.votes).filter_map(|clock| Some((clock.node, clock.offset_ms?)))
    }

    fn is_majority(&self, voters: usize) -> bool {
        2 * voters > self.0.iter().filter(|clock| clock.votes).count()
    }
}

impl Finding {
    /// Whether both are about the same clock, whatever they have measured.
    pub fn is_like(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Member { node, .. }, Self::Member { node: other, .. }) => node == other,
            _ => std::mem::discriminant(self) == std::mem::discriminant(other),
        }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Member { node, ahead_ms } => write!(f, "the clock of node {node} is {ahead_ms} ms off: check its time service"),
            Self::ClusterTime { ahead_ms } if *ahead_ms > 0 => write!(
                f,
                "cluster time is {ahead_ms} ms ahead of a majority of the clocks, and runs at half speed: if they are right and that takes too \
                 long, back up and restore with --reset-time"
            ),
            Self::ClusterTime { ahead_ms } => write!(
                f,
                "cluster time is {} ms behind a majority of the clocks, and runs at double speed: if they are right and that takes too long, \
                 let another node lead, or restart a single one",
                ahead_ms.unsigned_abs()
            ),
            Self::Disagreement(voters) => {
                let voters: Vec<String> = voters.iter().map(|(node, offset)| format!("node {node} {offset:+} ms")).collect();
                write!(f, "no majority of the clocks agrees ({}): compare each with a reliable clock", voters.join(", "))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOUR: i64 = 3_600_000;

    fn voters(offsets: &[Option<i64>]) -> impl Iterator<Item = WallClock> {
        (1..).zip(offsets).map(|(node, offset_ms)| WallClock { node, votes: true, offset_ms: *offset_ms })
    }

    fn found(offsets: &[Option<i64>]) -> Vec<Finding> {
        WallClocks::new(voters(offsets)).findings()
    }

    #[test]
    fn one_wrong_clock_is_blamed_and_no_other_wherever_cluster_time_is() {
        for (wrong, ahead_ms, cluster) in (0..3).flat_map(|at| [(at, HOUR, 0), (at, -HOUR, 0), (at, HOUR, HOUR), (at, 900, -450)]) {
            let mut offsets = [Some(-cluster); 3];
            offsets[wrong] = Some(ahead_ms - cluster);
            let mut wanted = vec![Finding::Member { node: wrong as u64 + 1, ahead_ms }];
            wanted.extend((cluster == HOUR).then_some(Finding::ClusterTime { ahead_ms: HOUR }));
            assert_eq!(found(&offsets), wanted);
        }
    }

    #[test]
    fn if_the_clocks_agree_only_cluster_time_is_blamed() {
        for offsets in [&[Some(-HOUR); 3][..], &[Some(-HOUR), None, Some(3 - HOUR)], &[Some(-HOUR)]] {
            assert_eq!(found(offsets), [Finding::ClusterTime { ahead_ms: HOUR }]);
        }
        assert!(found(&[Some(HOUR)])[0].to_string().starts_with("cluster time is 3600000 ms behind"));
    }

    #[test]
    fn without_a_majority_that_agrees_no_single_clock_is_blamed() {
        assert_eq!(found(&[Some(0), None, Some(HOUR)]), [Finding::Disagreement(vec![(1, 0), (3, HOUR)])]);
        assert!(matches!(found(&[Some(HOUR), Some(HOUR), Some(0), None, None])[..], [Finding::Disagreement(_)]));
        assert!(matches!(found(&[Some(i64::MIN), Some(0), Some(i64::MAX)])[..], [Finding::Disagreement(_)]));
        assert_eq!(found(&[Some(HOUR), None, None]), [], "too few are measured");
        assert_eq!(found(&[]), []);
    }

    #[test]
    fn a_slow_network_raises_no_alarm_and_learners_are_judged_but_do_not_count() {
        assert_eq!(found(&[Some(75), Some(0), Some(-90)]), []);
        let learners = [2, 3].map(|node| WallClock { node, votes: false, offset_ms: Some(HOUR) });
        let findings = WallClocks::new(voters(&[Some(0)]).chain(learners)).findings();
        assert_eq!(findings, [2, 3].map(|node| Finding::Member { node, ahead_ms: HOUR }));
    }
}
