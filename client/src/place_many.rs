//! Places many independent orders in one request. Orders without a final answer are sent again, without the others.

use std::time::Duration;

use holdfast_api::limits::MAX_BATCH_ORDERS;
use holdfast_api::{BatchResults, NewOrders, OrderInfo, OrderResult, Problem, paths};

use crate::call::{Attempt, Call, check_subject, give_up, read_body, read_problem};
use crate::copies::Recheck;
use crate::endpoints::Listener;
use crate::fate::{Effect, Fate};
use crate::flow::Traffic;
use crate::open_steps::{OpenSteps, Recalled};
use crate::pace::Pace;
use crate::successes::Successes;
use crate::transport::{Fault, Reply};
use crate::verdict::{AnswerContext, Verdict};
use crate::{Client, ClientError, OrderDraft};

/// The progress of one order of a batch, across its attempts.
#[derive(Default)]
struct DraftState {
    /// Whether attempts before the current one may still take effect, and until when.
    before: Fate,
    /// The final answer, once there is one.
    result: Option<Result<OrderInfo, ClientError>>,
    /// The last failure: the node's problem, if there was one, and a description.
    last: (Option<Problem>, String),
    /// Set if another call has recently placed the same order: the log index of that success.
    succeeded_at: Option<u64>,
    recheck: Recheck,
}

/// A batch in progress. `drafts`, `states` and `recalled` are parallel lists, with one item for each order.
struct Batch<'a> {
    drafts: &'a mut [OrderDraft],
    states: Vec<DraftState>,
    recalled: Vec<Recalled>,
    open_steps: &'a OpenSteps,
    successes: &'a Successes,
    /// Longest pause that the last answer asked for.
    wait: Option<Duration>,
    /// The time that remains for starting another attempt.
    left: Duration,
}

impl Client {
    /// Places 1–8,192 drafts. Returns one result for each, in the same order: what [`Client::place_info`] would return, but without
    /// `replayed`.
    ///
    /// Fails as a whole only with [`ClientError::Usage`].
    pub async fn place_many_info(&self, drafts: &mut [OrderDraft]) -> Result<Vec<Result<OrderInfo, ClientError>>, ClientError> {
        if drafts.is_empty() || drafts.len() > MAX_BATCH_ORDERS {
            let detail = format!("a batch has 1 to {MAX_BATCH_ORDERS} orders, not {}", drafts.len());
            return Err(ClientError::Usage { detail });
        }
        drafts.iter().try_for_each(OrderDraft::check_key)?;
        let mut pace = Pace::start(&self.shared.config, self.shared.flow(Traffic::NewOrders));
        let mut batch = Batch::new(drafts, &self.shared.open_steps, &self.shared.successes);
        loop {
            let call = batch.call()?;
            let repeated = batch.repeated_deadline();
            let sending = |_: &mut _, until| {
                batch.note_sent(until);
                true
            };
            let attempt = self.attempt(&call, pace.turn_deadline(), repeated, sending).await?;
            pace.extend_in_burst();
            batch.take(&call, attempt, pace.left());
            if batch.is_done() || !pace.pause_before(batch.wait, batch.repeated_deadline().is_some()).await {
                return Ok(batch.finish(&call));
            }
        }
    }
}

impl<'a> Batch<'a> {
    fn new(drafts: &'a mut [OrderDraft], open_steps: &'a OpenSteps, successes: &'a Successes) -> Self {
        let recalled = drafts.iter_mut().map(|draft| open_steps.recall(draft.identity(successes), &mut draft.fate)).collect();
        let state = |draft: &OrderDraft| DraftState { before: draft.fate, ..DraftState::default() };
        let states = drafts.iter().map(state).collect();
        Self { drafts, states, recalled, open_steps, successes, wait: None, left: Duration::ZERO }
    }

    fn is_done(&self) -> bool {
        self.states.iter().all(|state| state.result.is_some())
    }

    /// The drafts without a final answer, with their states.
    fn open(&mut self) -> impl Iterator<Item = (&mut OrderDraft, &mut DraftState)> {
        self.drafts.iter_mut().zip(&mut self.states).filter(|(_, state)| state.result.is_none())
    }

    /// Builds the request for the drafts that have no final answer yet. It first saves each draft's `fate`, which says whether earlier
    /// attempts may still take effect. The saved value is restored if the new attempt proves to have had no effect.
    fn call(&mut self) -> Result<Call, ClientError> {
        self.open().for_each(|(draft, state)| state.before = draft.fate);
        let open = self.drafts.iter().zip(&self.states).filter(|(_, state)| state.result.is_none());
        let orders = open.map(|(draft, _)| draft.keyed_body()).collect();
        Call::write(Listener::Api, Effect::Bounded, paths::ORDERS_BATCH.to_owned())
            .of(Traffic::NewOrders)
            .with_body(&NewOrders::new(orders))
    }

    /// Returns the deadline to reuse in the next attempt, or `None` if that attempt needs a new deadline.
    ///
    /// An order that was refused through a proxy is sent again with its old deadline, to check that the refusal is final. All orders of a
    /// batch share one deadline, so the old one is reused only if every unfinished order is being checked in this way.
    fn repeated_deadline(&mut self) -> Option<u64> {
        self.open().try_fold(0, |latest, (draft, state)| Some(state.recheck.deadline(draft.fate)?.max(latest)))
    }

    fn note_sent(&mut self, until: Option<u64>) {
        for (draft, _) in self.open() {
            draft.fate.note_sent(Effect::Bounded, until);
        }
    }

    fn take(&mut self, call: &Call, attempt: Attempt, left: Duration) {
        (self.wait, self.left) = (None, left);
        let successes = self.successes;
        for (draft, state) in self.open() {
            state.succeeded_at = state.succeeded_at.max(successes.index_of(draft.identity(successes)));
        }
        match attempt.answer {
            Ok(reply) if reply.status.is_success() => self.take_results(call, &reply, attempt.apply_before),
            Ok(reply) => {
                let problem = read_problem(&reply);
                self.take_problems(&reply, attempt.apply_before, |_| Some(problem.clone()));
            }
            Err(Fault::NotSent(detail)) => {
                for (draft, state) in self.open() {
                    draft.fate = state.before;
                    state.last = (None, detail.clone());
                }
            }
            Err(Fault::NoAnswer(detail)) => self.open().for_each(|(_, state)| state.last = (None, detail.clone())),
        }
    }

    fn take_results(&mut self, call: &Call, reply: &Reply, apply_before: Option<u64>) {
        let asked = self.open().count();
        let mut results = match check_subject(call, &reply.body).and_then(|()| read_body::<BatchResults>(reply)) {
            Ok(answer) if answer.results.len() == asked => answer.results.into_iter(),
            Ok(answer) => {
                let detail = format!("{} results for {asked} orders", answer.results.len());
                return self.open().for_each(|(_, state)| state.result = Some(Err(ClientError::Protocol { detail: detail.clone() })));
            }
            Err(error) => {
                let detail = error.to_string();
                return self.open().for_each(|(_, state)| state.result = Some(Err(ClientError::Protocol { detail: detail.clone() })));
            }
        };
        self.take_problems(reply, apply_before, |state| match results.next() {
            Some(OrderResult::Order(order)) => {
                state.result = Some(Ok(order));
                None
            }
            Some(OrderResult::Problem(problem)) => Some(*problem),
            None => None,
        });
    }

    /// Decides for each unfinished draft whether to retry it. `next` returns the draft's problem, or `None` if it was accepted.
    fn take_problems(&mut self, reply: &Reply, apply_before: Option<u64>, mut next: impl FnMut(&mut DraftState) -> Option<Problem>) {
        let (stamp, retry_after) = (reply.stamp_ms(), reply.retry_after());
        let (mut longest, left, successes) = (None, self.left, self.successes);
        for (draft, state) in self.open() {
            let Some(mut problem) = next(state) else {
                draft.fate = Fate::Settled;
                if let Some(Ok(order)) = &state.result {
                    successes.note(draft.identity(successes), order.index);
                }
                continue;
            };
            let (stamp, succeeded_at) = (problem.stamp_ms.or(stamp), state.succeeded_at);
            let context = AnswerContext { before: state.before, effect: Effect::Bounded, apply_before, stamp, retry_after, succeeded_at };
            match state.recheck.judge(&mut problem, reply, context, &mut draft.fate) {
                Verdict::Refused => state.result = Some(Err(ClientError::Refused(Box::new(problem)))),
                Verdict::Invalid => state.result = Some(Err(ClientError::Protocol { detail: problem.to_string() })),
                // The pause before this order's retry would outlast the call. Fail this order now, so that the others can still be retried.
                Verdict::Retry { wait: Some(wait) } if wait >= left && draft.fate.is_settled() && succeeded_at.is_none() => {
                    state.result = Some(Err(ClientError::Unavailable { detail: problem.to_string(), problem: Some(Box::new(problem)) }));
                }
                Verdict::Retry { wait } => {
                    longest = longest.max(wait);
                    state.last = (Some(problem.clone()), problem.to_string());
                }
            }
        }
        self.wait = longest;
    }

    /// Returns one result for each draft. A draft without a final answer gets the error `Unavailable` or `Unknown`.
    fn finish(mut self, call: &Call) -> Vec<Result<OrderInfo, ClientError>> {
        let finished = self.drafts.iter().zip(self.states.drain(..)).map(|(draft, state)| {
            state.result.unwrap_or_else(|| {
                let (problem, detail) = state.last;
                let call = Call { key: Some(draft.key.as_str().to_owned()), ..call.clone() };
                Err(give_up(&call, draft.fate, state.succeeded_at, problem, detail))
            })
        });
        finished.collect()
    }
}

impl Drop for Batch<'_> {
    fn drop(&mut self) {
        for (draft, recalled) in self.drafts.iter().zip(&self.recalled) {
            self.open_steps.keep(*recalled, draft.fate);
        }
    }
}
