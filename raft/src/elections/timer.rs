//! Decides when a node starts an election. It reads no clock.

use std::time::Duration;

use tokio::time::Instant;

use crate::health::sync_times::Election;
use crate::planted::{self, Planted};
use crate::{Timing, limits};

/// The largest number of consecutive disk syncs between a vote and the winner's first heartbeat: the voter's sync, the winner's sync, and a
/// sync that was already in progress.
const SYNCS_IN_AN_ELECTION: u32 = 3;

const LONGEST_WAIT: Duration = Duration::from_millis(limits::ELECTION_WAIT_MS);

/// The state of consensus at one moment.
#[derive(Clone, Copy, Debug)]
pub(super) struct Seen {
    pub(super) term: u64,
    /// Whether this node knows the winner of the term.
    pub(super) has_leader: bool,
    /// The time of the leader's last message, of the last change of this node's vote, or of this node's start. On the leader, the current
    /// time.
    pub(super) contact: Instant,
    /// Whether the cluster has one voter, and this node does not lead.
    pub(super) is_sole_candidate: bool,
}

/// The election timer of one node.
#[derive(Debug)]
pub(super) struct Timer {
    timing: Timing,
    term: Option<u64>,
    /// The number of terms that have begun since a leader last stayed in contact for `limits::STEADY_MS` after its election.
    unsteady_terms: u32,
    /// The state at the previous check, and the time of that check.
    looked: Option<(Seen, Instant)>,
    /// By how much this node's timer checks were late, in total, since the last contact with a leader. This time does not count as silence
    /// of the leader.
    paused: Duration,
    /// The time of the first check since the last contact that found the leader's lease expired.
    overdue_at: Option<Instant>,
    /// The term of a leader whose heartbeats paused and then resumed, and the time at which they last resumed.
    faltered: Option<(u64, Instant)>,
}

/// How long this node waits for an election to finish, counted from its own last step in that election, such as saving its vote. The wait
/// grows with the disk's sync time.
pub(super) fn patience(timing: Timing, election: Election) -> Duration {
    (timing.lease() + election.sync * SYNCS_IN_AN_ELECTION).min(LONGEST_WAIT.max(timing.lease()))
}

impl Timer {
    pub(super) fn new(timing: Timing) -> Self {
        Self { timing, term: None, unsteady_terms: 0, looked: None, paused: Duration::ZERO, overdue_at: None, faltered: None }
    }

    /// Records a check that was scheduled for `planned` and ran at `now`. The delay does not count as silence of the leader, because a
    /// paused or starved node was not listening. Otherwise, after a pause of all nodes, each would consider a healthy leader dead.
    pub(super) fn note_look(&mut self, seen: Seen, planned: Instant, now: Instant) {
        if let Some((before, at)) = self.looked.replace((seen, now)).filter(|(_, at)| *at < seen.contact) {
            (self.paused, self.overdue_at) = (Duration::ZERO, None);
            if before.has_leader && at >= before.contact + self.timing.lease() * 2 / 5 {
                self.faltered = Some((before.term, now));
            }
        }
        self.paused += now.saturating_duration_since(planned.max(seen.contact));
        if now >= seen.contact + self.timing.lease() {
            self.overdue_at.get_or_insert(now);
        }
    }

    /// The time at which a silent leader is considered dead. A leader that recently missed heartbeats is overloaded or far away, and gets
    /// twice as long, because a successor would do no better.
    ///
    /// Delays of this node's own checks extend the wait. A node that is short of processor time is late at every check, so the extension
    /// ends six lease periods after the node noticed the silence.
    fn leader_is_dead_at(&self, seen: Seen) -> Instant {
        let memory = Duration::from_millis(limits::FALTER_MEMORY_MS);
        let has_faltered = self.faltered.is_some_and(|(term, at)| term == seen.term && seen.contact < at + memory);
        let dead_at = seen.contact + self.paused + self.timing.lease() * if has_faltered { 2 } else { 1 };
        let bound = self.overdue_at.filter(|_| !planted::is(Planted::WaitWithoutBound)).map(|at| at + self.timing.lasting());
        bound.map_or(dead_at, |bound| bound.min(dead_at))
    }

    /// When to start an election if nothing else happens. `jitter` keeps nodes from starting together.
    pub(super) fn due(&mut self, seen: Seen, election: Option<Election>, jitter: Duration) -> Instant {
        if self.term.replace(seen.term).is_some_and(|before| before != seen.term) {
            self.unsteady_terms += 1;
        }
        let silent = if seen.is_sole_candidate { seen.contact } else { self.leader_is_dead_at(seen) + jitter };
        let Some(election) = election else { return silent };
        if seen.has_leader && seen.contact >= election.at + Duration::from_millis(limits::STEADY_MS) {
            self.unsteady_terms = 0;
        }
        // Another node's disk or link may be slower than this one's. The only sign of that is a term that ends without a steady leader, so
        // each such term doubles the wait.
        let is_decided = seen.has_leader && seen.contact > election.at;
        let failed_terms = if is_decided { 0 } else { self.unsteady_terms.saturating_sub(1) };
        let least = patience(self.timing, election);
        let wait = least.saturating_mul(2_u32.saturating_pow(failed_terms)).min(LONGEST_WAIT.max(least));
        silent.max(election.at + wait + jitter)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const JITTER: u64 = 7;

    /// A timer under test, with the default leader lease of 250 ms, and its start time. The methods take and return milliseconds since that
    /// start.
    struct Rig(Timer, Instant);

    impl Rig {
        fn new() -> Self {
            let mut rig = Self(Timer::new(Timing::default()), Instant::now());
            assert_eq!(rig.due(1, true, 0, None), 250 + JITTER);
            rig
        }

        /// Returns when the next election is due. `contact` is the time of the last message from a leader. `election` is the time at which
        /// this node saved a vote, and how long that sync took.
        fn due(&mut self, term: u64, has_leader: bool, contact: u64, election: Option<(u64, u64)>) -> u64 {
            let ms = Duration::from_millis;
            let seen = Seen { term, has_leader, contact: self.1 + ms(contact), is_sole_candidate: false };
            let election = election.map(|(at, sync)| Election { at: self.1 + ms(at), sync: ms(sync) });
            (self.0.due(seen, election, ms(JITTER)) - self.1).as_millis().try_into().unwrap()
        }

        /// Records a check, and returns when the next election is due, without jitter.
        fn due_after_look(&mut self, term: u64, contact: u64, planned: u64, now: u64) -> u64 {
            let [heard, planned, now] = [contact, planned, now].map(|ms| self.1 + Duration::from_millis(ms));
            self.0.note_look(Seen { term, has_leader: true, contact: heard, is_sole_candidate: false }, planned, now);
            self.due(term, true, contact, None) - JITTER
        }
    }

    #[test]
    fn a_slow_disk_gives_an_election_time_and_does_not_delay_the_next_failover() {
        let mut rig = Rig::new();
        assert_eq!(rig.due(2, false, 1_000, Some((1_350, 350))), 1_350 + 250 + 3 * 350 + JITTER);
        assert_eq!(rig.due(2, true, 9_000, Some((2_000, 350))), 9_000 + 250 + JITTER);
    }

    #[test]
    fn the_wait_doubles_with_each_failed_term_until_a_leader_is_steady() {
        let mut rig = Rig::new();
        let waits: Vec<u64> = (2..9).map(|term| rig.due(term, false, 0, Some((0, 0))) - JITTER).collect();
        assert_eq!(waits, [250, 500, 1_000, 2_000, 4_000, 4_000, 4_000]);
        assert_eq!(rig.due(8, true, 999, Some((0, 0))), 999 + 250 + JITTER, "a leader that falls silent is replaced at once");
        assert_eq!(rig.due(9, false, 2_000, Some((2_000, 0))), 2_000 + 4_000 + JITTER, "it was not steady");
        rig.due(9, true, 3_000, Some((2_000, 0)));
        assert_eq!(rig.due(10, false, 5_000, Some((5_000, 0))), 5_000 + 250 + JITTER);
    }

    #[test]
    fn a_pause_of_this_node_is_not_the_silence_of_the_leader() {
        let mut rig = Rig::new();
        assert_eq!(rig.due_after_look(1, 10, 50, 50), 10 + 250);
        assert_eq!(rig.due_after_look(1, 10, 100, 5_100), 10 + 5_000 + 250);
        assert_eq!(rig.due_after_look(1, 10, 5_150, 5_180), 10 + 5_030 + 250, "delays add up");
        assert_eq!(rig.due_after_look(2, 5_200, 5_230, 5_230), 5_200 + 250, "a contact ends them");
        assert_eq!(rig.due_after_look(2, 5_400, 5_280, 5_420), 5_400 + 20 + 250, "only the delay after a contact counts");
    }

    #[test]
    fn a_node_that_is_late_at_every_look_waits_for_a_bounded_time() {
        let mut rig = Rig::new();
        let mut looks = (400..60_000).step_by(400);
        let elects_at = looks.find(|now| rig.due_after_look(1, 0, now - 399, *now) <= *now);
        assert_eq!(elects_at, Some(2_000), "the first look after 400 + 1,500 ms");
    }

    #[test]
    fn a_leader_that_faltered_gets_twice_as_long_for_a_while_and_its_successor_does_not() {
        let mut rig = Rig::new();
        let mut silence = |term, contact, now| rig.due_after_look(term, contact, now, now) - contact;
        assert_eq!([silence(1, 10, 109), silence(1, 110, 210)], [250, 250]);
        assert_eq!(silence(1, 220, 250), 500, "it came back after 100 ms");
        assert_eq!([silence(1, 30_249, 30_249), silence(1, 30_250, 30_350)], [500, 250]);
        assert_eq!([silence(1, 30_400, 30_900), silence(2, 31_000, 31_000)], [500, 250]);
    }

    #[test]
    fn one_stalled_sync_delays_an_election_for_a_bounded_time() {
        assert_eq!(Rig::new().due(2, false, 0, Some((60_000, 60_000))), 60_000 + limits::ELECTION_WAIT_MS + JITTER);
    }

    #[test]
    fn a_sole_voter_waits_for_nobody_but_its_own_vote() {
        let (mut timer, now) = (Timer::new(Timing::default()), Instant::now());
        let seen = Seen { term: 1, has_leader: false, contact: now, is_sole_candidate: true };
        assert_eq!(timer.due(seen, None, Duration::from_millis(JITTER)), now);
        assert!(timer.due(seen, Some(Election { at: now, sync: Duration::ZERO }), Duration::ZERO) > now);
    }
}
