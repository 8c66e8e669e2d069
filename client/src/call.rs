//! One call: asks one node after another until an answer is final or time runs out.

use std::borrow::Cow;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use bytes::Bytes;
use holdfast_api::{Problem, ProblemType, RefundRecord, ServerTime, headers, paths};
use http::{Method, StatusCode};
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::Instant;

use crate::cluster_clock::millis;
use crate::copies::{Recheck, refuses_every_copy};
use crate::endpoints::{Authority, Listener};
use crate::fate::{Effect, Fate};
use crate::flow::Traffic;
use crate::join::{Kind, Slot};
use crate::pace::{Pace, SharedRetries};
use crate::reasons::Reasons;
use crate::subject::foreign_field;
use crate::successes::Identity;
use crate::transport::{Fault, NodeRequest, Reply};
use crate::verdict::{AnswerContext, Verdict};
use crate::{Client, ClientError, puzzle};

/// One API call: its HTTP request, and what is needed to retry it safely.
#[derive(Clone, Debug)]
pub(crate) struct Call {
    pub(crate) listener: Listener,
    pub(crate) traffic: Traffic,
    pub(crate) effect: Effect,
    pub(crate) key: Option<String>,
    pub(crate) request: NodeRequest,
    /// For a long poll, how long the node may delay its response. Zero for other calls.
    pub(crate) wait: Duration,
    /// A value that this call shares with its repetitions, so that the client can track their attempts together. With `None`, only an
    /// identical request counts as a repetition.
    pub(crate) identity: Option<Identity>,
    /// Gets the refund that a final refusal names. [`Problem`] has no field for it.
    pub(crate) refund: Option<RefundSlot>,
}

/// Where a call puts the refund of its refusal.
pub(crate) type RefundSlot = Arc<OnceLock<RefundRecord>>;

/// Reads only the log index from a response. If a call has an `Apply-Before` deadline, its successful response always has an index.
#[derive(serde::Deserialize)]
struct Indexed {
    index: u64,
}

/// One attempt and its result.
#[derive(Clone, Debug)]
pub(crate) struct Attempt {
    /// The index of its node among the endpoints.
    pub(crate) node_index: usize,
    pub(crate) apply_before: Option<u64>,
    pub(crate) answer: Result<Reply, Fault>,
}

/// The next attempt of a call.
pub(crate) enum Next {
    /// Not sent yet. The `Slot`, if any, is a permit that is held until the attempt ends. While all slots are taken, new calls wait and are
    /// joined.
    Unsent(Option<Slot>),
    /// Already sent in a joined request. The `Fate` says whether attempts from before that request may still take effect.
    Made(Fate, Box<Attempt>, Option<SharedRetries>),
}

impl Call {
    /// A call that only reads.
    pub(crate) fn read(listener: Listener, target: String) -> Self {
        let request = NodeRequest { method: Method::GET, target, headers: Vec::new(), authorization: None, body: None };
        Self {
            listener,
            traffic: Traffic::Other,
            effect: Effect::None,
            key: None,
            request,
            wait: Duration::ZERO,
            identity: None,
            refund: None,
        }
    }

    /// A call that changes something.
    pub(crate) fn write(listener: Listener, effect: Effect, target: String) -> Self {
        let request = NodeRequest { method: Method::POST, target, headers: Vec::new(), authorization: None, body: None };
        Self { listener, traffic: Traffic::Other, effect, key: None, request, wait: Duration::ZERO, identity: None, refund: None }
    }

    /// The same call in another class.
    pub(crate) fn of(self, traffic: Traffic) -> Self {
        Self { traffic, ..self }
    }

    /// The same call with a JSON body.
    pub(crate) fn with_body<T: Serialize>(mut self, body: &T) -> Result<Self, ClientError> {
        let text = serde_json::to_vec(body)
            .map_err(|error| ClientError::Usage { detail: format!("the body cannot be written as JSON: {error}") })?;
        self.request.body = Some(Bytes::from(text));
        Ok(self)
    }

    /// The error of a final refusal.
    fn refused(&self, problem: Problem, reply: &Reply) -> ClientError {
        if let Some(kept) = &self.refund
            && let Some(refund) = RefundRecord::in_response(&reply.body)
        {
            kept.get_or_init(|| refund);
        }
        ClientError::Refused(Box::new(problem))
    }

    /// The same call with a header.
    pub(crate) fn with_header(mut self, name: &'static str, value: String) -> Self {
        self.request.headers.push((name, value));
        self
    }
}

impl Client {
    /// Makes `call` and parses its answer.
    pub(crate) async fn answer<T: DeserializeOwned>(&self, call: &Call) -> Result<T, ClientError> {
        let mut fate = Fate::Settled;
        let Some(identity) = self.identity(call) else { return read_body(&self.reply(call, &mut fate).await?) };
        // An earlier call may have sent the same request and got no response. Add its attempts to `fate`, since they may still take effect.
        let tracked = self.shared.open_steps.track(identity, &mut fate);
        read_body(&self.reply(call, tracked.fate).await?)
    }

    /// Returns the identity that `call` shares with its repetitions; `None` for a call without an `Apply-Before` deadline.
    fn identity(&self, call: &Call) -> Option<Identity> {
        call.identity.or_else(|| (call.effect == Effect::Bounded).then(|| self.same_request(call)))
    }

    fn same_request(&self, call: &Call) -> Identity {
        self.shared.successes.identify((&call.request.method, &call.request.target, &call.key, &call.request.body))
    }

    /// Retries `call` until a response is final. On entry, `fate` has the unanswered attempts of earlier calls with the same idempotency
    /// key. On return, or if the future is dropped, it also has this call's unanswered attempts.
    pub(crate) async fn reply(&self, call: &Call, fate: &mut Fate) -> Result<Reply, ClientError> {
        let pace = Pace::start(&self.shared.config, self.shared.flow(call.traffic)).longer(call.wait);
        self.reply_from(Next::Unsent(None), call, None, pace, fate).await
    }

    /// Like [`reply`](Self::reply), but starts with `next`, a first attempt that may have been sent already in a joined request. With
    /// `item`, which is the call as a part of such a request, retries are joined too.
    pub(crate) async fn reply_from(
        &self,
        mut next: Next,
        call: &Call,
        mut item: Option<(Kind, Vec<u8>)>,
        mut pace: Pace<'_>,
        fate: &mut Fate,
    ) -> Result<Reply, ClientError> {
        let (successes, identity, mut call) = (&self.shared.successes, self.identity(call), Cow::Borrowed(call));
        let (mut succeeded_at, mut reasons, mut recheck) = (None, Reasons::default(), Recheck::default());
        // Whether all unanswered attempts are known to have this call's body. Attempts of an earlier call or another process may have the
        // same idempotency key with another body.
        let mut are_alike = if let Next::Made(before, ..) = &next { before.is_settled() } else { fate.is_settled() };
        loop {
            let (before, attempt, shared) = match next {
                Next::Made(before, attempt, shared) => (before, *attempt, shared),
                Next::Unsent(_slot) => {
                    let has_succeeded = succeeded_at.or_else(|| successes.index_of(identity?)).is_some();
                    (*fate, self.attempt_alone(&call, &pace, recheck.deadline(*fate), has_succeeded, fate).await?, None)
                }
            };
            pace.regroup(shared, attempt.answer.as_ref().is_ok_and(|reply| !reply.status.is_server_error()));
            succeeded_at = succeeded_at.max(identity.and_then(|identity| successes.index_of(identity)));
            let (mut wait, problem, detail) = match attempt.answer {
                Ok(reply) if reply.status.is_success() => {
                    check_subject(&call, &reply.body)?;
                    *fate = Fate::Settled;
                    if let Some(identity) = identity
                        && let Ok(Indexed { index }) = serde_json::from_slice(&reply.body)
                    {
                        successes.note(identity, index);
                    }
                    return Ok(reply);
                }
                Ok(reply) => {
                    let mut problem = read_problem(&reply);
                    are_alike &= problem.kind() != Some(ProblemType::KeyInProgress);
                    // If the request is malformed, earlier attempts with the same body had no effect either. A refusal with a stamp is
                    // excluded: it depends on the cluster's state, which may have been different for those attempts.
                    let is_wrong = are_alike && before != Fate::Open && reply.stamp_ms().is_none() && refuses_every_copy(&problem);
                    let context = AnswerContext {
                        before: if is_wrong { Fate::Settled } else { before },
                        effect: call.effect,
                        apply_before: attempt.apply_before,
                        stamp: reply.stamp_ms(),
                        retry_after: reply.retry_after(),
                        succeeded_at,
                    };
                    match recheck.judge(&mut problem, &reply, context, fate) {
                        Verdict::Refused => return Err(call.refused(problem, &reply)),
                        Verdict::Invalid => return Err(ClientError::Protocol { detail: problem.to_string() }),
                        Verdict::Retry { wait } => (wait, Some(problem.clone()), problem.to_string()),
                    }
                }
                Err(Fault::NotSent(detail)) => {
                    *fate = before;
                    (None, None, detail)
                }
                Err(Fault::NoAnswer(detail)) => (None, None, detail),
            };
            tracing::debug!(target = call.request.target, detail, "retrying");
            if problem.is_some() {
                reasons.answered(attempt.node_index, detail);
            } else {
                reasons.failed(attempt.node_index, detail);
            }
            let offered = problem.as_ref().and_then(|problem| problem.puzzle.as_ref());
            if let Some(puzzle) = offered.filter(|puzzle| (1..=self.max_puzzle_bits).contains(&puzzle.bits))
                && let Some(solution) = puzzle::solve(puzzle, || !pace.left().is_zero()).await
            {
                let headers = &mut call.to_mut().request.headers;
                headers.retain(|(name, _)| *name != headers::HOLDFAST_SOLUTION);
                headers.push((headers::HOLDFAST_SOLUTION, solution));
                // A joined request cannot carry this header.
                (wait, recheck, item) = (None, Recheck::default(), None);
            }
            if !pace.pause_before(wait, recheck.deadline(*fate).is_some()).await {
                return Err(give_up(&call, *fate, succeeded_at, problem, reasons.into_detail()));
            }
            // A recheck goes alone, because it repeats its own deadline.
            next = match item.as_ref().filter(|_| recheck.deadline(*fate).is_none()) {
                Some((kind, item)) => self.rejoin(*kind, item, &pace, fate).await,
                None => Next::Unsent(None),
            };
        }
    }

    /// Sends `call` in a request of its own. Fails as unavailable if it is a new order that has waited too long in a rush. An order that
    /// may have had an effect goes on, to find that out.
    async fn attempt_alone(
        &self,
        call: &Call,
        pace: &Pace<'_>,
        repeated_deadline: Option<u64>,
        has_succeeded: bool,
        fate: &mut Fate,
    ) -> Result<Attempt, ClientError> {
        let rush_deadline = (fate.is_settled() && !has_succeeded).then(|| pace.rush_deadline());
        let displaced = || {
            let refusal = self.shared.flow(call.traffic).rush_after(rush_deadline?)?;
            Some(ClientError::Unavailable { detail: refusal.to_string(), problem: Some(Box::new(refusal)) })
        };
        if let Some(error) = displaced() {
            return Err(error);
        }
        // Check again after the wait for a permit.
        let mut error = None;
        let sending = |_: &mut _, until| {
            error = displaced();
            if error.is_none() {
                fate.note_sent(call.effect, until);
            }
            error.is_none()
        };
        let attempt = self.attempt(call, pace.turn_deadline(), repeated_deadline, sending).await;
        error.map_or(attempt, Err)
    }

    /// Sends `call` once, to the current node. If that node does not serve, the next attempt goes to another one. Before anything is sent,
    /// calls `sending` with the request and the time until which it may be applied. `repeated_deadline`, if given, is used as that time.
    /// Nothing is sent if `sending` returns false.
    pub(crate) async fn attempt(
        &self,
        call: &Call,
        turn_deadline: Instant,
        repeated_deadline: Option<u64>,
        mut sending: impl FnMut(&mut NodeRequest, Option<u64>) -> bool,
    ) -> Result<Attempt, ClientError> {
        // Wait for one of the `max_in_flight` permits before choosing the node and starting the timeout. Long polls take no permit, so that
        // they cannot block orders.
        let turn = if call.wait.is_zero() { self.shared.transport.turn(call.traffic, turn_deadline).await.map(Some) } else { Ok(None) };
        let deadline = Instant::now() + self.shared.config.attempt_timeout + call.wait;
        let endpoints = self.shared.endpoints(call.listener);
        let Some((node_index, node)) = endpoints.current() else {
            return Err(ClientError::Usage { detail: format!("no address of an {} listener is configured", call.listener.name()) });
        };
        let _turn = match turn {
            Ok(turn) => turn,
            Err(fault) => return Ok(Attempt { node_index, apply_before: None, answer: Err(fault) }),
        };
        let mut request = NodeRequest { authorization: self.authorization.clone(), ..call.request.clone() };
        let apply_before = match self.apply_before(call.effect, node, deadline).await {
            Ok(apply_before) => repeated_deadline.or(apply_before),
            Err(fault) => {
                endpoints.leave(node_index, Instant::now() >= deadline);
                return Ok(Attempt { node_index, apply_before: None, answer: Err(fault) });
            }
        };
        if let Some(ms) = apply_before {
            request.headers.push((headers::APPLY_BEFORE, ms.to_string()));
        }
        if !sending(&mut request, apply_before) {
            return Ok(Attempt { node_index, apply_before: None, answer: Err(Fault::NotSent("it was not sent".into())) });
        }
        let answer = self.shared.transport.send(node, &request, deadline).await;
        // A joined request, whose `call` has no body, counts as served by its results.
        if call.request.body.is_some() && answer.as_ref().is_ok_and(|reply| !reply.status.is_server_error()) {
            self.shared.flow(call.traffic).note_served();
        }
        match &answer {
            Ok(reply) => self.learn_from(call.listener, call.traffic, node_index, reply),
            Err(_) => endpoints.leave(node_index, Instant::now() >= deadline),
        }
        Ok(Attempt { node_index, apply_before, answer })
    }

    /// Returns the `Apply-Before` deadline for an attempt that starts now; `None` unless `effect` is `Bounded`. If cluster time is unknown,
    /// asks `node` for it. If that fails, the attempt is not sent, because without a deadline it could take effect at any later time.
    async fn apply_before(&self, effect: Effect, node: &Authority, deadline: Instant) -> Result<Option<u64>, Fault> {
        if effect != Effect::Bounded {
            return Ok(None);
        }
        if self.shared.clock.now_ms().is_none() {
            let request = Call::read(Listener::Api, paths::TIME.to_owned()).request;
            let unknown = |detail: String| Fault::NotSent(format!("{detail} (while asking for the time)"));
            let reply = match self.shared.transport.send(node, &request, deadline).await {
                Ok(reply) => reply,
                Err(Fault::NotSent(detail) | Fault::NoAnswer(detail)) => return Err(unknown(detail)),
            };
            if !reply.status.is_success() {
                return Err(unknown(read_problem(&reply).to_string()));
            }
            let time: ServerTime = read_body(&reply).map_err(|error| unknown(error.to_string()))?;
            self.shared.clock.learn_time(time.now_ms);
        }
        Ok(self.shared.clock.now_ms().map(|now| now.saturating_add(millis(self.shared.config.attempt_timeout))))
    }

    /// Updates cluster time and the flow from an answer of the node at `node_index`, and switches to another node after a server error.
    pub(crate) fn learn_from(&self, listener: Listener, traffic: Traffic, node_index: usize, reply: &Reply) {
        let problem = (reply.status == 503).then(|| read_problem(reply));
        let refusal = problem.as_ref().and_then(Problem::kind);
        if reply.status.is_server_error() {
            // Avoid a drained node for a while. Slow nodes are avoided too, so a drained node, which refuses quickly, could otherwise get
            // every retry.
            self.shared.endpoints(listener).leave(node_index, refusal == Some(ProblemType::Draining));
        }
        if let Some(ms) = reply.stamp_ms() {
            self.shared.clock.learn_stamp(ms);
        }
        match problem.filter(|_| refusal == Some(ProblemType::Overloaded)) {
            // The node may have taken the request for too old.
            Some(problem) if problem.rule.as_deref() != Some("delay") => self.shared.clock.doubt(),
            Some(problem) if traffic == Traffic::NewOrders => self.shared.flow(traffic).note_shed(problem),
            _ => {}
        }
    }
}

/// Builds the error of a call that ran out of time or retries. It is `Unavailable`, which promises no effect, only if no attempt can still
/// take effect and the same request has not succeeded before. Otherwise it is `Unknown`.
pub(crate) fn give_up(call: &Call, fate: Fate, succeeded_at: Option<u64>, problem: Option<Problem>, detail: String) -> ClientError {
    if fate.is_settled() && succeeded_at.is_none() {
        ClientError::Unavailable { problem: problem.map(Box::new), detail }
    } else {
        ClientError::Unknown { key: call.key.clone(), until_ms: fate.until_ms(), detail }
    }
}

/// Fails if `body`, a successful response, belongs to another request than `call`.
pub(crate) fn check_subject(call: &Call, body: &[u8]) -> Result<(), ClientError> {
    let foreign = foreign_field(&call.request, body);
    foreign.map_or(Ok(()), |field| Err(ClientError::Protocol { detail: format!("it has another {field} than the request") }))
}

/// Parses the body of a successful answer.
pub(crate) fn read_body<T: DeserializeOwned>(reply: &Reply) -> Result<T, ClientError> {
    read_json(reply.status, &reply.body)
}

pub(crate) fn read_json<T: DeserializeOwned>(status: StatusCode, body: &[u8]) -> Result<T, ClientError> {
    crate::json::parse(body).map_err(|error| ClientError::Protocol { detail: format!("{status} with {error}") })
}

/// Parses the problem in an unsuccessful response. A body that is not a problem, such as a proxy's page, gets the type `about:blank`.
pub(crate) fn read_problem(reply: &Reply) -> Problem {
    let mut problem: Problem = serde_json::from_slice(&reply.body).unwrap_or_else(|_| {
        let mut blank = Problem::default();
        (blank.urn, blank.title) = ("about:blank".into(), reply.status.to_string().into());
        blank
    });
    problem.status = reply.status.as_u16();
    problem
}
