//! The arithmetic of the cluster clock. It is pure, so that tests can set every wall clock.
//!
//! The cluster clock is the leader's, and the wall clocks of a majority steer it. So one wrong clock can neither expire all holds nor keep
//! them forever.
//!
//! A leader's clock advances with monotonic time and never goes back or stops. If a majority of the voters is ahead of it, it runs at
//! double speed; if a majority is behind it, at half speed. A correction ends at the median and never overshoots. The price is that cluster
//! time runs at the wrong speed during a correction.
//!
//! **The clock steps (jumps forward) only to a time that a majority of the wall clocks has reached**, so a wrong minority cannot put it
//! ahead. The leader's own wall clock counts like any other. There are two kinds of steps:
//!
//! * A process starts without cluster time: it knows the last stamp of its log, or none in a new cluster. If it leads before a leader has
//!   told it the time, it *settles*: it stamps nothing until it has measured a majority and stepped. A hold with an earlier stamp would
//!   expire at the step.
//! * A leader that has the time never waits. It steps once, at the start of its term, if it is more than [`STEP_ABOVE`] behind.
//!
//! A majority means one of all *voters*, not of the measured clocks: with two of five voters down, two wrong clocks would be the median
//! of three.

use holdfast_inventory::{Millis, MonotonicTime, Stamp};

/// Cluster time is not corrected while it differs from the voters' wall clocks by no more than this.
const TOLERANCE: Millis = Millis(5);
/// A new leader whose cluster time is further behind the wall clocks than this jumps forward, instead of running at double speed.
const STEP_ABOVE: Millis = Millis(5_000);
/// A leader without cluster time that has measured a majority of the wall clocks waits at most this long for the other clocks, if those
/// could change the time that it sets.
const SETTLE_AT_MOST: Millis = Millis(1_000);

/// The cluster clock of one node.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Steering {
    anchor: Stamp,
    anchored: MonotonicTime,
    pace: Pace,
    /// How long `pace` applies, counted from the moment `anchored`. Then the clock runs at normal speed again, so that a correction never
    /// overshoots.
    paced_for: Millis,
    /// Whether the clock may still jump forward in this leader's term.
    may_step: bool,
    /// Whether the clock shows cluster time: this node has set it from the wall clocks as leader, or has received the time from a leader.
    has_time: bool,
    /// When this leader, still without cluster time, had first measured a majority of the wall clocks.
    measured_since: Option<MonotonicTime>,
}

/// Speed of the cluster clock relative to monotonic time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Pace {
    Half,
    Even,
    Double,
}

/// What one call of `Steering::steer` did to the cluster clock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Steered {
    /// The clock did not jump, and runs at this speed from now on.
    Paced(Pace),
    /// The clock was set for the first time, and shows cluster time from now on.
    Settled,
    /// The clock was set for the first time, to the earliest time of a majority whose clocks disagree. A later step may correct it.
    SettledInDoubt,
    /// The clock was set forward by this much. Raises an alarm.
    Stepped(Millis),
    /// The clock is not corrected, because too few wall clocks are known.
    Unmeasured,
}

/// Bounds on the time that a majority of the voters' wall clocks shows. With an odd number of voters that are all measured, all three
/// fields equal the median.
struct Majority {
    /// A majority of the voters' wall clocks shows this time or a later one.
    reached: Stamp,
    /// A majority of the voters' wall clocks shows this time or an earlier one.
    not_passed: Stamp,
    /// The most that `reached` can be once all clocks are measured.
    may_have_reached: Stamp,
}

impl Majority {
    /// None if no majority is measured.
    fn of(walls: &[Stamp], voters: usize) -> Option<Self> {
        let mut walls = walls.to_vec();
        walls.sort_unstable();
        let not_passed = *walls.get(voters / 2)?;
        Some(Self { reached: walls[walls.len() - 1 - voters / 2], not_passed, may_have_reached: walls[voters.checked_sub(1)? / 2] })
    }

    /// Whether a cluster clock that shows `shown` may still have to jump forward. That is so if the unmeasured wall clocks could form a
    /// majority that is far ahead. It is also so if wall clocks are far behind, like those of machines that have booted and not yet asked
    /// their time service.
    fn may_need_step(&self, shown: Stamp) -> bool {
        self.not_passed - shown > STEP_ABOVE || shown - self.reached > STEP_ABOVE
    }
}

impl Steering {
    /// A clock without cluster time that shows `anchor` at `now`.
    pub(crate) fn new(anchor: Stamp, now: MonotonicTime) -> Self {
        Self { anchor, anchored: now, pace: Pace::Even, paced_for: Millis(0), may_step: false, has_time: false, measured_since: None }
    }

    /// Whether the clock shows cluster time. Otherwise its value is only a lower bound of cluster time.
    pub(crate) fn has_time(&self) -> bool {
        self.has_time
    }

    /// The clock's time at `now`.
    pub(crate) fn at(&self, now: MonotonicTime) -> Stamp {
        let passed = now.since(self.anchored).0;
        let paced = passed.min(self.paced_for.0);
        let shown = match self.pace {
            Pace::Half => passed - paced / 2,
            Pace::Even => passed,
            Pace::Double => passed.saturating_add(paced),
        };
        self.anchor + Millis(shown)
    }

    /// Advances the clock to the stamp of a log entry, if it is behind that stamp.
    pub(crate) fn saw(&mut self, stamp: Stamp, now: MonotonicTime) {
        if stamp > self.at(now) {
            self.re_anchor(stamp, now);
        }
    }

    /// Records the cluster time that a leader reported at most `age` ago.
    ///
    /// This also sets the clock back, to the latest time that the leader's clock can show by now. Otherwise a follower whose hardware clock
    /// runs fast would gain on the leader for months, and put cluster time ahead when it is elected.
    pub(crate) fn told(&mut self, stamp: Stamp, age: Millis, now: MonotonicTime) {
        let latest = stamp + Millis(age.0.saturating_mul(2)) + TOLERANCE;
        self.re_anchor(self.at(now).clamp(stamp, latest), now);
        self.has_time = true;
    }

    /// Starts a term with this node as the leader.
    pub(crate) fn lead(&mut self, now: MonotonicTime) {
        self.re_anchor(self.at(now), now);
        self.pace = Pace::Even;
        self.may_step = true;
        self.measured_since = None;
    }

    /// Ends this node's leadership. The clock runs at normal speed and follows the stamps of the next leader.
    pub(crate) fn follow(&mut self, now: MonotonicTime) {
        self.re_anchor(self.at(now), now);
        self.pace = Pace::Even;
        self.may_step = false;
    }

    /// Steers the clock towards `walls`, the voters' wall clocks that were measured lately. `voters` counts all voters, measured or not.
    pub(crate) fn steer(&mut self, now: MonotonicTime, walls: &[Stamp], voters: usize) -> Steered {
        let shown = self.at(now);
        self.re_anchor(shown, now);
        self.pace = Pace::Even;
        let Some(majority) = Majority::of(walls, voters) else { return Steered::Unmeasured };
        if !self.has_time {
            return self.settle(now, &majority);
        }
        let (behind, ahead) = (majority.reached - shown, shown - majority.not_passed);
        let steered = if self.may_step && behind > STEP_ABOVE {
            self.re_anchor(majority.reached, now);
            Steered::Stepped(behind)
        } else {
            if behind > TOLERANCE {
                (self.pace, self.paced_for) = (Pace::Double, behind);
            } else if ahead > TOLERANCE {
                (self.pace, self.paced_for) = (Pace::Half, Millis(ahead.0.saturating_mul(2)));
            }
            Steered::Paced(self.pace)
        };
        self.may_step &= majority.may_need_step(self.anchor);
        steered
    }

    /// Sets the clock for the first time. It jumps to the majority's time however small the gap is, because this leader has issued no stamp
    /// yet.
    fn settle(&mut self, now: MonotonicTime, majority: &Majority) -> Steered {
        let first = self.anchor.max(majority.reached);
        let is_open = majority.may_have_reached - first > STEP_ABOVE;
        if is_open && now.since(*self.measured_since.get_or_insert(now)) < SETTLE_AT_MOST {
            return Steered::Unmeasured;
        }
        self.re_anchor(first, now);
        self.has_time = true;
        self.may_step = majority.may_need_step(first);
        if is_open { Steered::SettledInDoubt } else { Steered::Settled }
    }

    fn re_anchor(&mut self, anchor: Stamp, now: MonotonicTime) {
        self.anchor = anchor;
        self.anchored = now;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LOG: Stamp = Stamp(10_000);
    const HOUR: Millis = Millis(3_600_000);
    /// The right time after the cluster has stood still for an hour.
    const RIGHT: Stamp = Stamp(LOG.0 + HOUR.0);
    const AHEAD: Stamp = Stamp(RIGHT.0 + HOUR.0);

    fn at(ms: u64) -> MonotonicTime {
        MonotonicTime(ms * 1000)
    }

    /// A leader that has just started, with this last stamp in its log.
    fn cold(log: Stamp) -> Steering {
        let mut clock = Steering::new(Stamp(0), at(0));
        clock.saw(log, at(0));
        clock.lead(at(0));
        clock
    }

    /// A leader that knows the time from the one before it.
    fn warm() -> Steering {
        let mut clock = Steering::new(Stamp(0), at(0));
        clock.told(LOG, Millis(0), at(0));
        clock.lead(at(0));
        clock
    }

    #[test]
    fn a_clock_ahead_of_the_median_runs_at_half_speed_and_never_stops() {
        let mut clock = warm();
        assert_eq!(clock.steer(at(0), &[Stamp(9_000); 2], 3), Steered::Paced(Pace::Half));
        assert_eq!(clock.at(at(100)), Stamp(10_050));
    }

    #[test]
    fn a_clock_behind_the_median_runs_at_double_speed_at_most() {
        let mut clock = warm();
        assert_eq!(clock.steer(at(0), &[Stamp(14_000); 2], 3), Steered::Paced(Pace::Double));
        assert_eq!(clock.at(at(100)), Stamp(10_200));
    }

    #[test]
    fn a_follower_with_a_fast_hardware_clock_does_not_put_time_ahead_when_it_leads() {
        let mut clock = Steering::new(Stamp(0), at(0));
        // The follower's clock runs 10 % fast, and would gain 100 s during this loop.
        for second in 0..=1_000 {
            clock.told(LOG + Millis(second * 1_000), Millis(10), at(second * 1_100));
        }
        clock.lead(at(1_100_000));
        assert_eq!(clock.at(at(1_100_000)), LOG + Millis(1_000_000 + 2 * 10) + TOLERANCE);
    }

    #[test]
    fn a_correction_ends_at_the_median() {
        let mut clock = warm();
        clock.steer(at(0), &[Stamp(10_020); 2], 3);
        assert_eq!(clock.at(at(500)), Stamp(10_520));
        clock.steer(at(500), &[Stamp(10_500); 2], 3);
        assert_eq!(clock.at(at(1_000)), Stamp(11_000));
    }

    #[test]
    fn a_running_cluster_catches_up_in_one_step_at_the_start_of_a_term_only() {
        let mut clock = warm();
        assert_eq!(clock.steer(at(0), &[RIGHT; 2], 3), Steered::Stepped(HOUR));
        assert_eq!(clock.at(at(1)), RIGHT + Millis(1));
        assert_eq!(clock.steer(at(1), &[AHEAD; 3], 3), Steered::Paced(Pace::Double));
    }

    #[test]
    fn one_bad_clock_of_three_moves_nothing_and_does_not_stop_the_steering() {
        for bad in [AHEAD, Stamp(0)] {
            let mut clock = warm();
            assert_eq!(clock.steer(at(0), &[bad, LOG], 3), Steered::Paced(Pace::Even));
            assert_eq!(clock.steer(at(0), &[bad, LOG, Stamp(10_001)], 3), Steered::Paced(Pace::Even));
            assert_eq!(clock.steer(at(0), &[bad, Stamp(11_000), Stamp(11_000)], 3), Steered::Paced(Pace::Double));
        }
    }

    #[test]
    fn two_bad_clocks_of_five_move_nothing_if_only_one_other_is_measured() {
        let mut clock = warm();
        assert_eq!(clock.steer(at(0), &[AHEAD, LOG, AHEAD], 5), Steered::Paced(Pace::Even));
        assert_eq!(clock.at(at(100)), Stamp(10_100));
        let mut clock = warm();
        assert_eq!(clock.steer(at(0), &[RIGHT, Stamp(9_000), RIGHT], 5), Steered::Paced(Pace::Even));
        assert_eq!(clock.steer(at(0), &[RIGHT, Stamp(9_000), RIGHT, RIGHT, RIGHT], 5), Steered::Stepped(HOUR), "still undecided");
        assert_eq!(clock.steer(at(0), &[AHEAD; 5], 5), Steered::Paced(Pace::Double), "once a term");
    }

    #[test]
    fn without_a_majority_of_clocks_the_clock_is_neither_corrected_nor_set() {
        for (walls, voters) in [(&[RIGHT][..], 3), (&[RIGHT], 2), (&[RIGHT; 2], 5), (&[], 1), (&[], 0)] {
            for mut clock in [warm(), cold(LOG)] {
                let had_time = clock.has_time();
                assert_eq!(clock.steer(at(60_000), walls, voters), Steered::Unmeasured);
                assert_eq!((clock.at(at(60_100)), clock.has_time()), (Stamp(70_100), had_time));
            }
        }
    }

    #[test]
    fn a_cold_leader_settles_at_once_if_no_further_clock_could_change_the_step() {
        let cases = [(&[RIGHT][..], 1), (&[RIGHT; 2], 3), (&[AHEAD, RIGHT, RIGHT], 3), (&[LOG, RIGHT, RIGHT], 3), (&[AHEAD, RIGHT], 2)];
        for (walls, voters) in cases {
            for log in [Stamp(0), LOG, Stamp(RIGHT.0 - 300)] {
                let mut clock = cold(log);
                assert_eq!(clock.steer(at(0), walls, voters), Steered::Settled, "{walls:?}");
                assert_eq!((clock.at(at(0)), clock.has_time()), (RIGHT, true), "{walls:?}");
            }
        }
    }

    #[test]
    fn clocks_that_disagree_are_awaited_for_a_time_then_the_earlier_counts_until_a_majority_knows_better() {
        let (mut clock, behind) = (cold(LOG), Stamp(60_000));
        assert_eq!(clock.steer(at(5_000), &[behind], 3), Steered::Unmeasured);
        assert_eq!(clock.steer(at(9_000), &[behind, RIGHT], 3), Steered::Unmeasured, "the wait begins with the majority");
        assert_eq!(clock.steer(at(9_999), &[behind, RIGHT], 3), Steered::Unmeasured);
        assert_eq!(clock.steer(at(10_000), &[behind, RIGHT], 3), Steered::SettledInDoubt);
        assert_eq!(clock.steer(at(10_000), &[behind, RIGHT], 3), Steered::Paced(Pace::Even));
        assert_eq!(clock.steer(at(10_000), &[behind, RIGHT, RIGHT], 3), Steered::Stepped(RIGHT - behind));
    }

    #[test]
    fn machines_that_start_without_their_time_service_get_their_step_later() {
        let mut clock = cold(LOG);
        assert_eq!(clock.steer(at(0), &[Stamp(0); 3], 3), Steered::Settled);
        assert_eq!(clock.steer(at(0), &[Stamp(0); 3], 3), Steered::Paced(Pace::Half));
        assert_eq!(clock.steer(at(0), &[Stamp(0), RIGHT, RIGHT], 3), Steered::Stepped(HOUR));
    }

    /// Tries every combination in which the wall clocks of up to five voters are right, behind, ahead or not measured.
    #[test]
    fn a_wrong_minority_never_puts_time_ahead_and_a_right_majority_gives_the_right_time() {
        const KINDS: [Option<Stamp>; 4] = [Some(RIGHT), Some(LOG), Some(AHEAD), None];
        for voters in 1..=5 {
            for way in 0..1_usize << (2 * voters) {
                let walls: Vec<Stamp> = (0..voters).filter_map(|voter| KINDS[way >> (2 * voter) & 3]).collect();
                let is_majority = |kind| walls.iter().filter(|wall| **wall == kind).count() > voters / 2;
                for mut clock in [cold(Stamp(0)), cold(LOG), warm()] {
                    for ms in [0, SETTLE_AT_MOST.0] {
                        let walls: Vec<Stamp> = walls.iter().map(|wall| *wall + Millis(ms)).collect();
                        clock.steer(at(ms), &walls, voters);
                    }
                    let (shown, right) = (clock.at(at(SETTLE_AT_MOST.0)), RIGHT + SETTLE_AT_MOST);
                    assert!(shown <= right || is_majority(AHEAD), "{walls:?} of {voters}");
                    assert!(shown == right || !is_majority(RIGHT), "{walls:?} of {voters}");
                    assert!(clock.has_time() || walls.len() <= voters / 2, "{walls:?} of {voters}");
                }
            }
        }
    }

    #[test]
    fn a_seen_stamp_pulls_the_clock_forward_never_back_and_is_not_the_time() {
        let mut clock = Steering::new(LOG, at(0));
        clock.saw(Stamp(9_000), at(10));
        assert_eq!(clock.at(at(10)), Stamp(10_010));
        clock.saw(Stamp(12_000), at(10));
        assert_eq!((clock.at(at(20)), clock.has_time()), (Stamp(12_010), false));
    }
}
