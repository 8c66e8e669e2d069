//! Judges one answer: is the call over, and if not, how long to wait? Pure.

use std::time::Duration;

use holdfast_api::{Problem, ProblemType};

use crate::fate::{Effect, Fate};
use crate::limits::{FOREIGN_REQUEST_MS, OPEN_ATTEMPT_WAIT_MS};

/// What a problem means for the call.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// The refusal is final: no attempt of the call can still take effect.
    Refused,
    /// The call must be repeated.
    Retry {
        /// The minimum pause before the retry: what the node has asked for, or the time until an unanswered attempt expires.
        wait: Option<Duration>,
    },
    /// The problem does not prove that the request had no effect, and a retry would not help. The call ends with an error.
    Invalid,
}

/// What `judge` needs to know about an attempt, besides the problem that it got.
#[derive(Clone, Copy, Debug)]
pub(crate) struct AnswerContext {
    /// Whether attempts before this one may still take effect, and until when.
    pub(crate) before: Fate,
    /// Whether this kind of request changes anything, and whether a deadline limits how late the cluster can apply it.
    pub(crate) effect: Effect,
    /// Cluster time until which this attempt may be applied.
    pub(crate) apply_before: Option<u64>,
    /// The cluster time at which the node decided the request, if the response states it.
    pub(crate) stamp: Option<u64>,
    /// The `Retry-After` header.
    pub(crate) retry_after: Option<Duration>,
    /// Set if an identical request of this client has recently succeeded: the log index of that success.
    pub(crate) succeeded_at: Option<u64>,
}

/// Decides whether `problem` ends the call, and updates `fate`, which tracks whether any attempt may still take effect. The caller has
/// already added this attempt to `fate`. It is taken out again if `problem` proves that it had no effect.
pub(crate) fn judge(problem: &Problem, context: AnswerContext, fate: &mut Fate) -> Verdict {
    if problem.certainly_no_effect() {
        *fate = context.before;
    } else if problem.kind() == Some(ProblemType::KeyInProgress) {
        // The node is still processing a request with the same idempotency key, perhaps from another process. That request's deadline is
        // unknown, so assume that it can take effect up to `FOREIGN_REQUEST_MS` after our own deadline.
        fate.note_sent(context.effect, context.apply_before.map(|ms| ms.saturating_add(FOREIGN_REQUEST_MS)));
    }
    if problem.retry_may_help() {
        let asked = problem.retry_after_ms.map(Duration::from_millis).or(context.retry_after);
        if problem.kind() == Some(ProblemType::RateLimited) && !fate.is_settled() {
            // Retry soon: our own unanswered attempt may have used up the rate limit. If that attempt has placed the order, a retry with
            // the same idempotency key is not rate-limited.
            return Verdict::Retry { wait: asked.map(|wait| wait.min(Duration::from_millis(OPEN_ATTEMPT_WAIT_MS))) };
        }
        return Verdict::Retry { wait: asked };
    }
    if !problem.certainly_no_effect() && context.effect != Effect::None {
        return Verdict::Invalid;
    }
    if problem.index.zip(context.succeeded_at).is_some_and(|(refused_at, succeeded_at)| refused_at < succeeded_at) {
        // The request has already succeeded, and the refusing node has not applied that entry yet.
        return Verdict::Retry { wait: None };
    }
    if fate.is_settled_at(context.stamp) {
        *fate = Fate::Settled;
        return Verdict::Refused;
    }
    // This attempt was refused, but an earlier, unanswered one may still take effect. Retry after its deadline, to get a final answer.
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
        let mut problem = Problem::new(ProblemType::Overloaded, "");
        problem.retry_after_ms = Some(30);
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
        let problem: Problem = serde_json::from_str(r#"{"status":302}"#).unwrap();
        assert_eq!(judge(&problem, context(Fate::Settled, None), &mut Fate::OpenUntil(1)), Verdict::Invalid);
    }
}
