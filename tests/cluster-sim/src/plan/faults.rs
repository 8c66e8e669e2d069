//! The faults of a plan, and how a seed draws them.

use std::time::Duration;

use rand::RngExt;
use rand::rngs::SmallRng;

/// The target of a fault.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Target {
    /// The leader at that time; any node if there is none.
    Leader,
    /// This node.
    Node(u64),
    /// All nodes.
    All,
}

/// A fault.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Fault {
    /// Kills the process and starts it again.
    Kill,
    /// The same, between a write and its sync.
    KillAtSync,
    /// Cuts the power and restores it.
    PowerCut,
    /// The same, between a write and its sync.
    PowerCutAtSync,
    /// Makes a node lose a vote. Cuts its power twice: the second time for `away`, between its next vote and the sync of that vote, while
    /// another node is down. If a leader was elected with the lost vote, it is killed for `gone`.
    VoteAtRisk { away: Duration, gone: Duration },
    /// Makes a sync fail. The node must exit and is started again.
    FailedSync,
    /// Makes syncs take this many milliseconds.
    SlowDisk(u64),
    /// Shuts the process down cleanly and starts it again.
    Stop,
    /// Cuts it off from the other nodes in both directions.
    CutOff,
    /// It receives nothing from the other nodes.
    Deaf,
    /// The other nodes receive nothing from it.
    Mute,
    /// Buyers cannot reach it.
    CutFromBuyers,
    /// Sets its wall clock wrong by this many milliseconds.
    WallClock(i64),
    /// Delays messages by up to this many milliseconds.
    Delay(u64),
}

impl Fault {
    /// Whether it ends the process. Such a fault is skipped if the process is down or already ending.
    pub(crate) fn ends_process(self) -> bool {
        use Fault::{FailedSync, Kill, KillAtSync, PowerCut, PowerCutAtSync, Stop, VoteAtRisk};
        matches!(self, Kill | KillAtSync | PowerCut | PowerCutAtSync | FailedSync | Stop | VoteAtRisk { .. })
    }
}

/// A fault, its time and its target.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Planned {
    pub(crate) at: Duration,
    pub(crate) lasts: Duration,
    pub(crate) fault: Fault,
    pub(crate) target: Target,
}

/// Replaces all other faults.
pub(super) fn votes_at_risk(random: &mut SmallRng, load: Duration) -> Vec<Planned> {
    let mut at = Duration::from_millis(random.random_range(0..500));
    let mut faults = Vec::new();
    while at < load.mul_f64(0.6) {
        let lasts = Duration::from_millis(random.random_range(50..500));
        let away = Duration::from_millis(random.random_range(20..80));
        let gone = Duration::from_millis(random.random_range(1_500..2_500));
        faults.push(Planned { at, lasts, fault: Fault::VoteAtRisk { away, gone }, target: Target::Leader });
        at += lasts + away + gone + Duration::from_millis(random.random_range(1_500..2_500));
    }
    faults
}

pub(super) fn planned(random: &mut SmallRng, targets: u64, load: Duration) -> Planned {
    let at = load.mul_f64(random.random_range(0.0..0.9));
    let lasts = Duration::from_millis(random.random_range(20..2_500));
    let target = match random.random_range(0..10) {
        0..4 => Target::Leader,
        _ => Target::Node(random.random_range(1..=targets)),
    };
    let all = |target, random: &mut SmallRng| if random.random_range(0..4) == 0 { Target::All } else { target };
    let (fault, target) = match random.random_range(0..100) {
        0..12 => (Fault::Kill, all(target, random)),
        12..20 => (Fault::KillAtSync, all(target, random)),
        20..32 => (Fault::PowerCut, all(target, random)),
        32..42 => (Fault::PowerCutAtSync, all(target, random)),
        42..47 => (Fault::FailedSync, target),
        47..53 => (Fault::SlowDisk(random.random_range(30..400)), all(target, random)),
        53..58 => (Fault::Stop, target),
        58..68 => (Fault::CutOff, target),
        68..76 => (Fault::Deaf, target),
        76..84 => (Fault::Mute, target),
        84..88 => (Fault::CutFromBuyers, target),
        88..94 => (Fault::WallClock(random.random_range(-3_600_000..3_600_000)), target),
        _ => (Fault::Delay(random.random_range(20..200)), Target::All),
    };
    Planned { at, lasts, fault, target }
}
