//! Decides whether a valid new order goes to the Desk. The fast path, the ordinary handler and batches all ask here.
//!
//! The checks run in this order: standing, an earlier attempt in flight, rate limits, another order of the buyer in flight. None
//! refuses an idempotency key that already has an order, so a retry can always recover a lost response. These refusals carry no cluster
//! time (stamp): a stamp would mark them as final, but an earlier attempt may still succeed.
//!
//! To learn the outcome of an earlier attempt, which a proxy may have duplicated, a client repeats the request with the same, now expired
//! deadline. Such a request can have no effect, so it does not count towards rate limits. Once the state's clock has passed the deadline
//! too, no attempt can succeed any more, so the response is final and has a stamp.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use holdfast_api::{Limits, ProblemType, headers};
use holdfast_inventory::{self as core, Answer, BuyerHash, BuyerRequest, KeyHash, LineId, OrderLine, SkuId};
use holdfast_node_access::Identity;
use holdfast_node_listen::{Throttled, peer};
use http::{HeaderMap, HeaderValue};

use super::Caller;
use super::caller::Who;
use super::refusal::Refusal;
use crate::port::Port;
use crate::reply::Reply;
use crate::reply::problem::of_answer;
use crate::request::deadline::Deadline;
use crate::throttle::{Allowance, Bucket, Counted, Network, Pass, Puzzles, Stop, caller_address, is_trusted};

/// The limits that apply to one request, with the client address and the puzzle solution from its headers.
pub(crate) struct Limited {
    limits: Arc<Limits>,
    address: Option<IpAddr>,
    puzzle_bits: Option<u32>,
    solution: Option<u64>,
}

/// What happens next to an order that the gate does not refuse.
pub(crate) enum Admitted<'a> {
    /// The order goes to the Desk. Call [`Pass::settle`] with the Desk's answer.
    ToDesk(Option<Box<Pass<'a>>>),
    /// The order skips the Desk, and so takes no units and no space in the log, because its answer is already known. Either its deadline
    /// has passed, or a limit would refuse it but an earlier attempt with its idempotency key has already made an order.
    Answered(Box<Answer>),
}

/// A refusal, with the name of the rule that caused it.
pub(super) type RuleRefusal = (Option<&'static str>, Reply);

impl Limited {
    /// Disables puzzles for a batch, because a solution is valid for only one order.
    pub(crate) fn without_puzzle(self) -> Self {
        Self { puzzle_bits: None, ..self }
    }
}

impl<P: Port> Caller<P> {
    /// The limits on this request. `None` if all are off, which costs only two atomic reads. `lines` returns the values of a header.
    pub(crate) fn limited<'a, L: DoubleEndedIterator<Item = &'a [u8]>>(&self, lines: impl Fn(&'static str) -> L) -> Option<Box<Limited>> {
        let limits = self.gate.policy.limits(&self.port)?;
        let trusted = self.proxies();
        let unreadable = || self.metrics.unreadable_forwarded.increment(1);
        let address =
            limits.address.and_then(|_| peer()).map(|peer| caller_address(trusted, peer, lines(headers::FORWARDED_FOR), unreadable));
        let puzzle_bits = limits.puzzle_bits;
        let solution = puzzle_bits.and_then(|_| std::str::from_utf8(lines(headers::HOLDFAST_SOLUTION).next()?).ok()?.parse().ok());
        Some(Box::new(Limited { limits, address, puzzle_bits, solution }))
    }

    /// Like [`limited`](Self::limited), but reads the headers from a `HeaderMap`.
    pub(crate) fn limited_by(&self, headers: &HeaderMap) -> Option<Box<Limited>> {
        self.limited(|name| headers.get_all(name).into_iter().map(HeaderValue::as_bytes))
    }

    /// Admits an order or refuses it.
    pub(crate) fn admit_order(
        &self,
        limited: Option<&Limited>,
        deadline: Deadline,
        submitted: &BuyerRequest,
        lines: &[OrderLine],
    ) -> Result<Admitted<'_>, Reply> {
        if let Some(too_late) = self.too_late(deadline) {
            return Ok(Admitted::Answered(Box::new(self.recorded(submitted).unwrap_or(too_late))));
        }
        let judged = match limited {
            None => return Ok(Admitted::ToDesk(None)),
            Some(limited) => self
                .check_standing(&limited.limits, lines.iter().map(|line| line.sku))
                .and_then(|()| self.charge(limited, deadline, submitted.buyer.zip(submitted.key))),
        };
        match judged {
            // Box the pass, because an order's future stores it while waiting for the log, and many orders wait at once.
            Ok(pass) => Ok(Admitted::ToDesk(pass.map(Box::new))),
            Err(refusal) => {
                self.recorded(submitted).map(|answer| Admitted::Answered(Box::new(answer))).ok_or_else(|| self.counted(refusal))
            }
        }
    }

    /// Checks a request to join a waiting line against the same limits as an order. A refusal is not [counted](Self::counted) here, because
    /// the handler discards it if the buyer already has the requested place.
    pub(crate) fn admit_join(
        &self,
        limited: Option<&Limited>,
        deadline: Deadline,
        buyer: &str,
        line: LineId,
        choices: &[SkuId],
    ) -> Result<Option<Pass<'_>>, RuleRefusal> {
        let Some(limited) = limited else { return Ok(None) };
        self.check_standing_of_choices(limited, line, choices)?;
        let order = self
            .id_codec()
            .ok()
            .map(|id_codec| (id_codec.hashes.buyer(buyer), id_codec.hashes.key("join", buyer, &line.sku.0.to_string())));
        self.charge(limited, deadline, order)
    }

    /// Checks the new choices of a place against the standing that their goods ask for, as a join would.
    pub(crate) fn admit_choices(&self, limited: Option<&Limited>, line: LineId, choices: &[SkuId]) -> Result<(), Reply> {
        let Some(limited) = limited else { return Ok(()) };
        self.check_standing_of_choices(limited, line, choices).map_err(|refusal| self.counted(refusal))
    }

    /// A choice of a sale needs the standing of all goods that it could get.
    fn check_standing_of_choices(&self, limited: &Limited, line: LineId, choices: &[SkuId]) -> Result<(), RuleRefusal> {
        let goods = if limited.limits.standing.is_empty() { Vec::new() } else { self.port.inventory().goods_of_choices(line, choices) };
        self.check_standing(&limited.limits, [line.sku].into_iter().chain(goods))
    }

    /// Returns a refusal if the state's clock has passed the deadline. Call this before looking up earlier attempts of the request. In the
    /// reverse sequence, an attempt could succeed between the two calls, and the client would wrongly be told that it was too late.
    pub(crate) fn too_late(&self, deadline: Deadline) -> Option<Answer> {
        let state = deadline.was_missed().then(|| self.port.inventory())?;
        let (index, stamp) = (state.last_index(), state.clock());
        (stamp >= deadline.apply_before).then_some(Answer::Refused { refusal: core::Refusal::TooLate, index, stamp })
    }

    /// Looks up the request's idempotency key. Returns the existing order if this is a retry, `KeyReused` if a different request has used
    /// the idempotency key, and `None` if it has no order.
    pub(crate) fn recorded(&self, submitted: &BuyerRequest) -> Option<Answer> {
        let state = self.port.inventory();
        let record = state.find_key(submitted.key?)?;
        if Some(record.fingerprint) == submitted.fingerprint {
            return Some(Answer::Replayed { order: record.order });
        }
        Some(Answer::Refused { refusal: core::Refusal::KeyReused, index: state.last_index(), stamp: state.clock() })
    }

    /// Counts a refusal in the metrics, and sets the problem's `rule`.
    pub(crate) fn counted(&self, refusal: RuleRefusal) -> Reply {
        self.counted_times(refusal, 1)
    }

    /// Like [`counted`](Self::counted), for one refusal of several `orders`.
    pub(crate) fn counted_times(&self, (rule, reply): RuleRefusal, orders: u64) -> Reply {
        let Some(rule) = rule else { return reply };
        self.metrics.limit_refusals.add(rule, orders);
        reply.with(|problem| problem.rule = Some(rule.to_owned()))
    }

    /// If `reply` is a rate limit or overload refusal, returns what the listener needs to slow the connection down.
    pub(crate) fn throttled(&self, reply: &Reply) -> Option<Throttled> {
        let is_throttled = matches!(reply.kind.released(), Some(ProblemType::RateLimited | ProblemType::Overloaded));
        let retry_after = Duration::from_millis(reply.problem.retry_after_ms.filter(|_| is_throttled)?);
        // `is_of_peer` says that the machine at the other end of the connection has itself exceeded the limit. That is known only for a
        // limit by address, which requires operators to list their proxies. Otherwise the peer may be an unlisted proxy with many buyers.
        let is_by_address = reply.allowance.is_some_and(|empty| empty.counted == Counted::Address);
        Some(Throttled { retry_after, is_of_peer: is_by_address && peer().is_some_and(|peer| !is_trusted(self.proxies(), peer)) })
    }

    fn proxies(&self) -> &[Network] {
        self.gate.proxies.get().map_or(&[], Vec::as_slice)
    }

    pub(super) fn identity(&self) -> Option<&Identity> {
        match &self.who {
            Who::Known(known) => Some(&known.identity),
            Who::Open | Who::Anyone => None,
        }
    }

    /// Checks the token's standing against the minimum of each SKU and of the sales above it. API keys are exempt, because the shop has
    /// vetted the buyer itself.
    fn check_standing(&self, limits: &Limits, skus: impl Iterator<Item = SkuId>) -> Result<(), RuleRefusal> {
        let Some(Identity::Buyer { standing, .. }) = self.identity().filter(|_| !limits.standing.is_empty()) else { return Ok(()) };
        let too_high = {
            let inventory = self.port.inventory();
            let paths = skus.flat_map(|sku| inventory.path(sku)).filter_map(|sku| inventory.sku(sku));
            paths.filter_map(|sku| limits.standing.get_key_value(sku.name.as_str())).find(|(_, least)| standing.unwrap_or(0) < **least)
        };
        let Some((sku, least)) = too_high else { return Ok(()) };
        self.breach(Refusal::Standing).map_err(|reply| {
            (Some("standing"), reply.with(|problem| (problem.sku, problem.limit) = (Some(sku.clone()), Some((*least).into()))))
        })
    }

    fn charge(&self, limited: &Limited, deadline: Deadline, order: Option<(BuyerHash, KeyHash)>) -> Result<Option<Pass<'_>>, RuleRefusal> {
        if deadline.was_missed() {
            return Ok(None);
        }
        let (Ok(id_codec), Some((buyer, key))) = (self.id_codec(), order) else { return Err((None, Reply::internal())) };
        let (limits, salt, now) = (&limited.limits, id_codec.salt, self.port.time().now.0);
        let puzzles = limited.puzzle_bits.map(|bits| Puzzles { meter: self.port.meter(), salt, key, bits, now_ms: now });
        let solved = puzzles.zip(limited.solution).and_then(|(puzzles, solution)| puzzles.solved_by(solution));
        let bucket = |counted, rate: Option<_>, whose: &[u8]| {
            rate.filter(|_| counted == Counted::Key || solved.is_none()).map(|rate| Bucket::new(salt, counted, rate, whose))
        };
        let sender = match (self.identity(), limited.address) {
            // A shop orders for many buyers from one address, so limit it by API key. Ignore the number after the dot in the key's name, so
            // that the old and the new key of a rotation share one limit.
            (Some(Identity::Key { name, .. }), _) => {
                bucket(Counted::Key, limits.key, name.split('.').next().unwrap_or_default().as_bytes())
            }
            (_, Some(IpAddr::V4(address))) => bucket(Counted::Address, limits.address, &address.octets()),
            (_, Some(IpAddr::V6(address))) => bucket(Counted::Address, limits.address, &address.octets()),
            (_, None) => None,
        };
        let buckets = [solved.or_else(|| bucket(Counted::Buyer, limits.buyer, &buyer.0.to_le_bytes())), sender];
        self.port.meter().admit(now, (buyer, key), limits.one_at_a_time, buckets).map(Some).map_err(|stop| match stop {
            Stop::SameOrder => (None, of_answer(&Answer::KeyInProgress).unwrap_or_else(Reply::internal)),
            Stop::OtherOrder => {
                let detail = "Another order of this buyer has no answer yet. Repeat this one afterwards with the same key.";
                (Some("one-at-a-time"), Reply::new(ProblemType::OneAtATime, detail))
            }
            Stop::Empty(empty) => (Some(empty.counted.rule()), rate_limited(limited, empty, puzzles)),
        })
    }
}

fn rate_limited(limited: &Limited, empty: Allowance, puzzles: Option<Puzzles<'_>>) -> Reply {
    // Name the address, so that an operator notices if it belongs to a proxy that is not configured as trusted.
    let who = match limited.address {
        Some(address) if empty.counted == Counted::Address => format!("The address {address}"),
        _ => format!("This {}", empty.counted.rule()),
    };
    let unsolved =
        if limited.solution.is_some() && empty.counted != Counted::Key { " The solution is wrong, used or too old." } else { "" };
    let detail =
        format!("{who} has reached its limit on orders, {}.{unsolved} Wait, and repeat with the same Idempotency-Key.", empty.rate);
    Reply { allowance: Some(empty), ..Reply::new(ProblemType::RateLimited, detail) }.with(|problem| {
        problem.retry_after_ms = Some(empty.more_in_ms.into());
        problem.puzzle = puzzles.filter(|_| empty.counted != Counted::Key).and_then(Puzzles::pose);
    })
}
