//! Judges a problem that came through a proxy. The proxy may have sent a copy of the attempt to another node, where it may still succeed.
//!
//! A new attempt could be copied too. So a refusal is *rechecked*: the request is repeated with its original `Apply-Before` deadline, until
//! a node's cluster time has passed that deadline. That node replays the copy's success, or proves that no copy succeeded.

use std::time::Duration;

use holdfast_api::{OrderStatus, Problem, ProblemType, headers};

use crate::fate::{Effect, Fate};
use crate::limits::{FOREIGN_REQUEST_MS, RECHECK_PAUSE};
use crate::transport::Reply;
use crate::verdict::{AnswerContext, Verdict, judge};

/// Problem types that a proxy's copy of the request would get too, because orders and places never return to an earlier state.
const LASTING: [&str; 7] =
    ["hold-expired", "order-state", "order-replaced", "more-than-left", "order-erased", "place-state", "older-member"];

/// A refusal that came through a proxy. The proxy may also have sent a copy of the request to another node, so the refusal is kept here
/// until the call has checked that no copy succeeded.
#[derive(Debug, Default)]
pub(crate) struct Recheck(Option<Box<Problem>>);

impl Recheck {
    /// The `Apply-Before` deadline that the next attempt must reuse; `None` if no refusal is being rechecked.
    pub(crate) fn deadline(&self, fate: Fate) -> Option<u64> {
        self.0.as_ref().and(fate.until_ms())
    }

    /// Like [`judge`], but considers that a proxy may have sent copies of the request to other nodes. A refusal is then stored, and the
    /// call retries. Once a response proves that no copy succeeded, `problem` is replaced with the stored refusal.
    pub(crate) fn judge(&mut self, problem: &mut Problem, reply: &Reply, context: AnswerContext, fate: &mut Fate) -> Verdict {
        let is_too_late = problem.pointer.as_deref() == Some("header/apply-before") && problem.index.is_some();
        if let Some(refusal) = self.0.take_if(|_| is_too_late && fate.is_settled_at(context.stamp)) {
            *problem = *refusal;
            return judge(problem, AnswerContext { before: Fate::Settled, ..context }, fate);
        }
        let stays_open = !was_delivered_once(reply) && copy_may_succeed(problem, context.effect);
        let verdict = judge(problem, if stays_open { AnswerContext { before: *fate, ..context } } else { context }, fate);
        let is_long_limit = problem.kind() == Some(ProblemType::RateLimited) && problem.retry_after_ms > Some(FOREIGN_REQUEST_MS);
        let is_in_doubt = stays_open && (is_long_limit || !problem.retry_may_help());
        let wait = match (&verdict, *fate) {
            (Verdict::Retry { .. }, Fate::OpenUntil(_)) if self.0.is_some() => RECHECK_PAUSE,
            (Verdict::Retry { .. }, Fate::OpenUntil(until)) if is_in_doubt => {
                self.0 = Some(Box::new(problem.clone()));
                // Wait until the request's deadline, after which no copy can succeed. Cap the wait: it is computed from the response's
                // stamp, which can be seconds old on an idle cluster.
                Duration::from_millis(until.saturating_sub(context.stamp.unwrap_or(0)).min(FOREIGN_REQUEST_MS))
            }
            // The request has no deadline, so no later response can prove that a proxy's copy failed. A wait longer than `retry_for` makes
            // the call give up with an unknown outcome.
            (Verdict::Retry { .. }, Fate::Open) if is_in_doubt => Duration::MAX,
            _ => return verdict,
        };
        Verdict::Retry { wait: Some(wait) }
    }
}

/// Whether the response came straight from a node, or from a proxy that says it made no copy.
pub(crate) fn was_delivered_once(reply: &Reply) -> bool {
    let has = |name| reply.headers.contains_key(name);
    match reply.header(headers::HOLDFAST_DELIVERY) {
        Some("once") => true,
        _ if has("server") || has("via") => false,
        Some(_) => reply.header(headers::KEEP_ALIVE) == Some("direct") && has("connection"),
        None => true,
    }
}

/// Whether the request is malformed, so that its unanswered attempts had no effect either. A malformed header does not count, because
/// headers differ between attempts.
pub(crate) fn refuses_every_copy(problem: &Problem) -> bool {
    problem.kind() == Some(ProblemType::Malformed) && !problem.pointer.as_ref().is_some_and(|pointer| pointer.starts_with("header/"))
}

/// Whether a proxy's copy of the request may succeed despite `problem`, because the problem depends on the node or the moment.
fn copy_may_succeed(problem: &Problem, effect: Effect) -> bool {
    match (effect, problem.status) {
        (Effect::None, _) => false,
        (_, 429 | 500..) | (Effect::Unbounded, 404 | 409 | 412) => true,
        (Effect::Bounded, 409) => !is_lasting(problem),
        _ => false,
    }
}

/// Whether a proxy's copy of the request would get the same `problem` if it arrived later. That is not certain while the order can still be
/// paid: a cancel or a replacement that is refused now could succeed after the payment.
fn is_lasting(problem: &Problem) -> bool {
    let name = problem.urn.rsplit(':').next().unwrap_or_default();
    let may_be_paid = problem.order_status == Some(OrderStatus::Held) || name == "hold-expired" && problem.refund_required != Some(true);
    LASTING.contains(&name) && !may_be_paid
}
