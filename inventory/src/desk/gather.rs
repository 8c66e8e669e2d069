//! Decides how many requests the next batch waits for, and how long.
//!
//! In this file, *buyers* means the requests that a node has when a batch completes: those just answered, plus those queued for the
//! next batch.
//!
//! **By default**, a batch waits for nine tenths of that number, for at most 2 ms. Sending at the first arrival would fall into
//! lock-step: one buyer triggers a batch of one, and all others wait a whole cycle. A lone buyer never waits.
//!
//! **In a closed loop**, such as a busy connection pool, each buyer sends a new request as soon as it has its response. There the
//! default always leaves some buyers out, and most of them if they need more than 2 ms. Each order of those buyers then takes two
//! commits. So the batch waits for all buyers, and the slower commits are, the longer it may wait.
//!
//! That wait would only slow independent buyers down. Their number varies from batch to batch, whereas that of a closed loop is
//! constant. So a batch waits for all buyers only after a streak of equal numbers. A failed wait doubles the required streak, and a
//! successful one halves it.

use crate::desk::DeskConfig;
use crate::desk::limits::{GATHER_ALL_AT_MOST, GATHER_ALL_STREAK};
use crate::{Millis, MonotonicTime};

/// How many requests a batch waits for, and how long.
#[derive(Clone, Copy, Debug)]
pub(super) struct LaunchRule {
    expected: usize,
    pub(super) gather_until: MonotonicTime,
    /// When the last batch was sent, and whether it had the expected number of requests.
    launched: (MonotonicTime, bool),
    /// Number of requests that the last batch answered, plus the requests that were queued when it completed.
    buyers: usize,
    /// For how many consecutive batches `buyers` has stayed the same.
    streak: u32,
    streak_needed: u32,
    waits_for_all: bool,
}

impl Default for LaunchRule {
    fn default() -> Self {
        Self {
            expected: 1,
            gather_until: MonotonicTime(0),
            launched: (MonotonicTime(0), false),
            buyers: 0,
            streak: 0,
            streak_needed: 2,
            waits_for_all: false,
        }
    }
}

impl LaunchRule {
    pub(super) fn allows(&self, now: MonotonicTime, forming: usize) -> bool {
        forming >= self.expected || now >= self.gather_until
    }

    /// Records that a batch of `requests` requests was sent.
    pub(super) fn batch_left(&mut self, now: MonotonicTime, requests: usize) {
        self.launched = (now, requests >= self.expected);
    }

    /// Computes how many requests the next batch waits for, and until when. `buyers` is the number of requests that the completed batch
    /// answered, plus the requests that are queued now.
    pub(super) fn batch_completed(&mut self, now: MonotonicTime, buyers: usize, config: &DeskConfig) {
        let (launched_at, had_all) = self.launched;
        let repeats = buyers == self.buyers;
        self.buyers = buyers;
        self.streak = if repeats { self.streak.saturating_add(1) } else { 0 };
        if self.waits_for_all && had_all && repeats {
            self.streak_needed = (self.streak_needed / 2).max(1);
        } else if self.waits_for_all {
            self.streak_needed = (self.streak_needed * 2).min(GATHER_ALL_STREAK);
            self.streak = 0;
        }
        self.waits_for_all = self.streak >= self.streak_needed && (2..=config.gather_all_up_to).contains(&buyers);
        let (expected, wait) = if self.waits_for_all {
            // Wait at most for the duration of the last commit plus two default waits. That is the extra delay of a buyer who misses this
            // batch, so a longer wait would gain nothing.
            (buyers, Millis(now.since(launched_at).0 + 2 * config.gather.0).min(GATHER_ALL_AT_MOST))
        } else {
            (buyers * config.gather_per_cent / 100, config.gather)
        };
        self.expected = expected;
        self.gather_until = now.after(wait);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Incarnation, NodeId};

    /// A test fixture that simulates batches whose commits take `commit`.
    struct Rig {
        rule: LaunchRule,
        now: MonotonicTime,
        commit: Millis,
    }

    impl Rig {
        fn new(commit: u64) -> Self {
            Self { rule: LaunchRule::default(), now: MonotonicTime(0), commit: Millis(commit) }
        }

        /// Commits a batch of `sent` requests while `late` more arrive. Returns how many requests the next batch waits for, and its longest
        /// wait in milliseconds.
        fn cycle(&mut self, sent: usize, late: usize) -> (usize, u64) {
            self.rule.batch_left(self.now, sent);
            self.now = self.now.after(self.commit);
            self.rule.batch_completed(self.now, sent + late, &DeskConfig::new(NodeId(1), Incarnation(1)));
            (self.rule.expected, self.rule.gather_until.since(self.now).0)
        }
    }

    #[test]
    fn a_part_of_those_answered_and_waiting_is_waited_for() {
        let mut rig = Rig::new(8);
        rig.cycle(60, 40);
        assert!(!rig.rule.allows(MonotonicTime(9_999), 89));
        assert!(rig.rule.allows(MonotonicTime(8_000), 90));
        assert!(rig.rule.allows(MonotonicTime(10_000), 1), "it gathers no longer than allowed");
    }

    #[test]
    fn a_lone_buyer_waits_for_nobody() {
        let mut rig = Rig::new(8);
        for _ in 0..10 {
            rig.cycle(1, 0);
            assert!(rig.rule.allows(rig.now, 1));
        }
    }

    #[test]
    fn a_closed_loop_is_waited_for_whole_and_longer_with_slow_commits() {
        for (commit, wait) in [(1, 5), (9, 13), (700, GATHER_ALL_AT_MOST.0)] {
            let mut rig = Rig::new(commit);
            let waits = [(89, 11), (11, 89), (89, 11), (100, 0), (100, 0)].map(|(sent, late)| rig.cycle(sent, late));
            assert_eq!(waits, [(90, 2), (90, 2), (100, wait), (100, wait), (100, wait)]);
            assert_eq!(
                [rig.cycle(40, 60), rig.cycle(60, 40), rig.cycle(40, 60)],
                [(90, 2), (90, 2), (100, wait)],
                "one pause costs little"
            );
        }
    }

    #[test]
    fn varying_numbers_and_large_ones_get_the_usual_wait() {
        let mut rig = Rig::new(8);
        for (sent, late) in [(20, 17), (23, 14), (19, 21), (25, 15), (18, 18)].into_iter().chain([(2_000, 0); 5]) {
            assert_eq!(rig.cycle(sent, late).1, 2);
        }
    }

    #[test]
    fn evenly_paced_buyers_are_seldom_waited_for_and_a_closed_loop_after_them_is_found() {
        let mut rig = Rig::new(8);
        let long_waits = (0..1_000).filter(|_| rig.cycle(20, 16).1 > 2).count();
        assert!((25..40).contains(&long_waits), "{long_waits}");
        let short_waits = (0..1_000).filter(|_| rig.cycle(100, 0).1 == 2).count();
        assert_eq!(short_waits, GATHER_ALL_STREAK as usize);
    }
}
