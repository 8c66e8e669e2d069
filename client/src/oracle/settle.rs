//! Matches calls with orders: no acknowledged order is lost (I5, I6), none is invented (I7), one order for an idempotency key (I8).
//!
//! The feed does not contain idempotency keys. An acknowledged order belongs to the key that got its id. Every other order must belong to a
//! key with an unknown outcome and the same buyer and lines, held or sold at once as requested. Where several keys match, they are only
//! counted.

use std::cmp::Reverse;
use std::ops::Range;

use holdfast_api::OrderStatus;

use super::body::{Body, BodyId, Line};
use super::call::{Asked, Call, Heard};
use super::case::Case;
use super::history::History;
use super::judgement::{Invariant, Judgement};
use super::names::Name;

/// An attempt to place an order.
#[derive(Clone, Copy, Debug)]
pub(super) struct Attempt {
    key: Name,
    pub(super) body: BodyId,
    pub(super) apply_before: Option<u64>,
    /// Its position in the history.
    call: usize,
}

impl Attempt {
    pub(super) fn call<'a>(&self, history: &'a History) -> &'a Call {
        &history.calls()[self.call]
    }
}

/// An idempotency key with its attempts and its order.
#[derive(Clone, Debug)]
pub(super) struct Key {
    attempts: Range<usize>,
    /// The number of its order, if the ledger has one.
    pub(super) order: Option<u32>,
}

/// Which idempotency key owns which order.
#[derive(Debug, Default)]
pub(super) struct Settled {
    /// All attempts to place an order, sorted by idempotency key and then by start time.
    attempts: Vec<Attempt>,
    pub(super) keys: Vec<Key>,
    /// For each order, when the first attempt started that may have placed it; `None`: no client asked for it.
    pub(super) first_us: Vec<Option<u64>>,
}

/// An idempotency key whose order may be in the ledger, although no client received it in a response.
struct Open<'a> {
    request: Request<'a>,
    first_us: u64,
    /// Cluster time in milliseconds from which none of its attempts can be applied.
    dead_at: u64,
    key: usize,
}

/// The fields that must be equal in an attempt and an order if that attempt placed the order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Request<'a> {
    buyer: Name,
    lines: &'a [Line],
    /// Whether the order is sold without a hold, because the request says so or its SKUs' hold time is 0.
    at_once: bool,
}

impl<'a> Request<'a> {
    fn of(case: &Case<'_>, body: &'a Body) -> Self {
        let ttl = case.hold_terms.ttl_ms(&body.lines);
        Self { buyer: body.buyer, lines: &body.lines, at_once: ttl.is_some_and(|ttl| body.confirm || ttl == 0) }
    }

    /// Reconstructs the request that must have placed order `number` of the ledger.
    fn behind(case: &'a Case<'_>, number: u32) -> Self {
        let order = case.order(number);
        let first = case.replay.phases(number).first().map(|phase| phase.status);
        let at_once = case.hold_terms.ttl_ms(&order.lines).is_some() && first == Some(OrderStatus::Confirmed);
        Self { buyer: order.buyer, lines: &order.lines, at_once }
    }
}

impl Settled {
    pub(super) fn of(case: &Case<'_>, judgement: &mut Judgement) -> Self {
        let mut settled =
            Settled { attempts: attempts(case.history), first_us: vec![None; case.ledger.orders().len()], ..Settled::default() };
        settled.keys = group(&settled.attempts);
        for key in 0..settled.keys.len() {
            settled.claim_acknowledged(case, key, judgement);
        }
        settled.claim_answered_keys(case, judgement);
        settled.claim_open(case, judgement);
        settled
    }

    /// The attempts of an idempotency key, by start time.
    pub(super) fn attempts(&self, key: &Key) -> &[Attempt] {
        &self.attempts[key.attempts.clone()]
    }

    /// When the first attempt started that may have placed the key's order. Skips attempts that certainly had no effect.
    fn first_us(&self, key: usize, history: &History) -> Option<u64> {
        let mut calls = self.attempts(&self.keys[key]).iter().map(|attempt| attempt.call(history));
        calls.find(|call| call.heard.may_have_had_effect()).map(|call| call.began_us)
    }

    fn claim_acknowledged(&mut self, case: &Case<'_>, key: usize, judgement: &mut Judgement) {
        for at in self.keys[key].attempts.clone() {
            let attempt = self.attempts[at];
            let call = attempt.call(case.history);
            let Heard::Order { id, .. } = call.heard else { continue };
            match case.ledger.number(id) {
                Some(number) => self.claim(case, key, number, Some(call), judgement),
                None => {
                    judgement.violation(Invariant::I5, || format!("acknowledged but missing from the ledger: {}", case.history.tell(call)));
                }
            }
        }
    }

    /// Assigns order `number` to the idempotency key at position `key`. Reports a violation if either is already assigned otherwise.
    fn claim(&mut self, case: &Case<'_>, key: usize, number: u32, call: Option<&Call>, judgement: &mut Judgement) {
        if self.keys[key].order == Some(number) {
            return;
        }
        let by = || call.map_or_else(|| "by the ledger".into(), |call| case.history.tell(call));
        if let Some(other) = self.keys[key].order {
            judgement.violation(Invariant::I8, || {
                format!("one key, two orders: {} and {}, {}", case.describe(other), case.describe(number), by())
            });
            let first_us = self.first_us(key, case.history);
            let known = &mut self.first_us[number as usize];
            *known = known.or(first_us);
            return;
        }
        if self.first_us[number as usize].is_some() {
            judgement.violation(Invariant::I8, || format!("two keys were given one order: {}, {}", case.describe(number), by()));
            return;
        }
        self.keys[key].order = Some(number);
        self.first_us[number as usize] = self.first_us(key, case.history);
        if self.first_us[number as usize].is_none() {
            judgement.violation(Invariant::I7, || format!("every attempt certainly had no effect, but there is {}", case.describe(number)));
        }
    }

    /// Assigns each order whose idempotency key is recorded in the ledger to that key.
    fn claim_answered_keys(&mut self, case: &Case<'_>, judgement: &mut Judgement) {
        for (number, order) in (0u32..).zip(case.ledger.orders()) {
            let Some(name) = order.key else { continue };
            let known = self.keys.binary_search_by_key(&name, |key| self.attempts[key.attempts.start].key);
            match known {
                Ok(key) => self.claim(case, key, number, None, judgement),
                Err(_) => judgement.violation(Invariant::I7, || format!("no client used the key of {}", case.describe(number))),
            }
        }
    }

    /// Assigns every remaining order to an idempotency key with an unknown outcome.
    fn claim_open(&mut self, case: &Case<'_>, judgement: &mut Judgement) {
        let open = self.open(case);
        let unowned = (0u32..).zip(&self.first_us).filter(|(_, owner)| owner.is_none()).map(|(number, _)| number);
        let mut unclaimed: Vec<(Request<'_>, u32)> = unowned.map(|number| (Request::behind(case, number), number)).collect();
        unclaimed.sort_unstable();
        let mut rest = &open[..];
        for same in unclaimed.chunk_by(|(one, _), (two, _)| one == two) {
            let Some((wanted, _)) = same.first() else { continue };
            rest = &rest[rest.partition_point(|open| open.request < *wanted)..];
            let candidates = &rest[..rest.partition_point(|open| open.request <= *wanted)];
            for (_, number) in same.iter().skip(candidates.len()) {
                judgement.violation(Invariant::I7, || format!("no attempt is left that could have made {}", case.describe(*number)));
            }
            match (candidates, same) {
                ([only], [(_, number)]) => self.claim(case, only.key, *number, None, judgement),
                _ => self.claim_any(case, candidates, same, judgement),
            }
            judgement.counts.settled_present += same.len().min(candidates.len());
        }
        judgement.counts.settled_absent = open.len().saturating_sub(judgement.counts.settled_present);
    }

    /// Handles identical orders that cannot be assigned to particular idempotency keys. Checks only that each was applied before the latest
    /// deadline of all `candidates`.
    fn claim_any(&mut self, case: &Case<'_>, candidates: &[Open<'_>], orders: &[(Request<'_>, u32)], judgement: &mut Judgement) {
        let first = candidates.iter().map(|open| open.first_us).min();
        let dead_at = candidates.iter().map(|open| open.dead_at).max().unwrap_or(u64::MAX);
        for (_, number) in orders.iter().take(candidates.len()) {
            self.first_us[*number as usize] = first;
            let at = case.order(*number).at_ms;
            if at >= dead_at {
                judgement.violation(Invariant::I7, || {
                    format!("applied at {at}, after the last Apply-Before, {dead_at}: {}", case.describe(*number))
                });
            }
        }
    }

    /// Lists the idempotency keys that have no order yet, but an attempt with an unknown outcome. A key appears once for each distinct
    /// request.
    fn open<'a>(&self, case: &Case<'a>) -> Vec<Open<'a>> {
        let history: &'a History = case.history;
        let mut open: Vec<Open<'a>> = Vec::new();
        for (number, key) in self.keys.iter().enumerate().filter(|(_, key)| key.order.is_none()) {
            let known = open.len();
            for attempt in self.attempts(key).iter().filter(|attempt| attempt.call(history).heard.is_unknown()) {
                let request = Request::of(case, history.body_of(attempt.body));
                let dead_at = attempt.apply_before.unwrap_or(u64::MAX);
                match open[known..].iter_mut().find(|open| open.request == request) {
                    Some(open) => open.dead_at = open.dead_at.max(dead_at),
                    None => open.push(Open { request, first_us: attempt.call(history).began_us, dead_at, key: number }),
                }
            }
        }
        open.sort_by_key(|open| (open.request, open.first_us));
        open
    }
}

/// Collects all attempts to place an order, sorted by idempotency key and then by start time.
fn attempts(history: &History) -> Vec<Attempt> {
    let of_call = |(number, call): (usize, &Call)| match call.asked {
        Asked::Order { key, body, apply_before } => Some(Attempt { key, body, apply_before, call: number }),
        _ => None,
    };
    let mut attempts: Vec<Attempt> = history.calls().iter().enumerate().filter_map(of_call).collect();
    attempts.sort_unstable_by_key(|attempt| (attempt.key, attempt.call(history).began_us, Reverse(attempt.call)));
    attempts
}

fn group(attempts: &[Attempt]) -> Vec<Key> {
    let mut start = 0;
    let groups = attempts.chunk_by(|one, two| one.key == two.key);
    groups
        .map(|attempts| {
            let range = start..start + attempts.len();
            start = range.end;
            Key { attempts: range, order: None }
        })
        .collect()
}
