//! Judges one answer: is the call over, and if not, how long to wait? Pure.

use std::time::Duration;

use holdfast_api::{Problem, ProblemType};

use crate::fate::{Effect, Fate};
use crate::limits::{FOREIGN_REQUEST_MS, OPEN_ATTEMPT_WAIT_MS};

/// What a problem means for the call.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// A definite refusal that holds for every attempt.
    Refused,
    /// The call must be repeated.
    Retry {
        /// At least this long from now, if the node or an open attempt requires it.
        wait: Option<Duration>,
    },
    /// Neither a refusal nor worth a retry.
    Invalid,
}

/// The circumstances of an answer.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AnswerContext {
    /// The open attempts before this one.
    pub(crate) before: Fate,
    /// How long an unanswered request may take effect.
    pub(crate) effect: Effect,
    /// Cluster time until which this attempt may be applied.
    pub(crate) apply_before: Option<u64>,
    /// Cluster time of the answer, if it is definite.
    pub(crate) stamp: Option<u64>,
    /// The `Retry-After` header.
    pub(crate) retry_after: Option<Duration>,
    /// The log index at which the same request has just succeeded.
    pub(crate) succeeded_at: Option<u64>,
}

/// Judges `problem`. On entry `fate` includes this attempt; removes it if it certainly had no effect.
pub(crate) fn judge(problem: &Problem, context: AnswerContext, fate: &mut Fate) -> Verdict {
    if problem.certainly_no_effect() {
        *fate = context.before;
    } else if problem.kind() == Some(ProblemType::KeyInProgress) {
        // The running request may belong to another process, whose `Apply-Before` is unknown here.
        fate.note_sent(context.effect, context.apply_before.map(|ms| ms.saturating_add(FOREIGN_REQUEST_MS)));
    }
    if problem.retry_may_help() {
        let asked = problem.retry_after_ms.map(Duration::from_millis).or(context.retry_after);
        if problem.kind() == Some(ProblemType::RateLimited) && !fate.is_settled() {
            // The open attempt may have used up the rate limit itself. Once its order exists, no limit refuses the key.
            return Verdict::Retry { wait: asked.map(|wait| wait.min(Duration::from_millis(OPEN_ATTEMPT_WAIT_MS))) };
        }
        return Verdict::Retry { wait: asked };
    }
    if !problem.certainly_no_effect() && context.effect != Effect::None {
        return Verdict::Invalid;
    }
    if problem.index.zip(context.succeeded_at).is_some_and(|(refused_at, succeeded_at)| refused_at < succeeded_at) {
        // This node has not applied the success yet.
        return Verdict::Retry { wait: None };
    }
    if fate.is_settled_at(context.stamp) {
        *fate = Fate::Settled;
        return Verdict::Refused;
    }
    // Once the last open attempt is over, the answer to a retry is final.
    let wait = fate.until_ms().zip(context.stamp).map(|(until, stamp)| Duration::from_millis(until.saturating_sub(stamp)));
    Verdict::Retry { wait }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn context(before: Fate, stamp: Option<u64>) -> AnswerContext {
        AnswerContext { before, effect: Effect::Bounded, apply_before: Some(100), stamp, retry_after: None, succeeded_at: None }
    }

    fn sold_out() -> Problem {
        Problem::new(ProblemType::SoldOut, "")
    }

    #[test]
    fn a_refusal_of_the_only_attempt_is_final() {
        let mut fate = Fate::OpenUntil(100);
        assert_eq!(judge(&sold_out(), context(Fate::Settled, None), &mut fate), Verdict::Refused);
        assert_eq!(fate, Fate::Settled);
    }

    #[test]
    fn a_refusal_before_an_earlier_attempt_died_is_asked_again_when_it_is_dead() {
        let mut fate = Fate::OpenUntil(150);
        let again = Verdict::Retry { wait: Some(Duration::from_millis(60)) };
        assert_eq!(judge(&sold_out(), context(Fate::OpenUntil(100), Some(40)), &mut fate), again);
        assert_eq!(fate, Fate::OpenUntil(100), "the refused attempt itself is settled");
        assert_eq!(judge(&sold_out(), context(fate, Some(100)), &mut fate.clone()), Verdict::Refused);
    }

    #[test]
    fn a_refusal_without_stamp_settles_nothing_earlier() {
        let mut fate = Fate::OpenUntil(150);
        let again = Verdict::Retry { wait: None };
        assert_eq!(judge(&sold_out(), context(Fate::OpenUntil(100), None), &mut fate), again);
    }

    #[test]
    fn busy_nodes_are_left_after_the_pause_they_ask_for() {
        let problem = Problem { retry_after_ms: Some(30), ..Problem::new(ProblemType::Overloaded, "") };
        let asked = AnswerContext { retry_after: Some(Duration::from_secs(1)), ..context(Fate::Settled, None) };
        let mut fate = Fate::OpenUntil(100);
        let again = Verdict::Retry { wait: Some(Duration::from_millis(30)) };
        assert_eq!(judge(&problem, asked, &mut fate), again, "the finer of the two pauses");
        assert_eq!(fate, Fate::Settled);
    }

    #[test]
    fn an_unknown_outcome_stays_open() {
        let mut fate = Fate::OpenUntil(100);
        let problem = Problem::new(ProblemType::OutcomeUnknown, "");
        assert_eq!(judge(&problem, context(Fate::Settled, None), &mut fate), Verdict::Retry { wait: None });
        assert_eq!(fate, Fate::OpenUntil(100));
    }

    #[test]
    fn a_key_in_progress_may_be_someone_elses_and_live_longer() {
        let mut fate = Fate::OpenUntil(100);
        let problem = Problem::new(ProblemType::KeyInProgress, "");
        assert_eq!(judge(&problem, context(Fate::Settled, None), &mut fate), Verdict::Retry { wait: None });
        assert_eq!(fate, Fate::OpenUntil(100 + FOREIGN_REQUEST_MS));
    }

    #[test]
    fn a_redirect_is_no_answer() {
        let problem = Problem { status: 302, ..Problem::default() };
        assert_eq!(judge(&problem, context(Fate::Settled, None), &mut Fate::OpenUntil(1)), Verdict::Invalid);
    }
}
