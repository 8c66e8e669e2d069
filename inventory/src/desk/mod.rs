//! The node-local protocol: admits orders from the slice in memory, sends them in batches, resends what is lost, and continues after
//! its session was closed. Sans-IO.
//!
//! Guarantees:
//!
//! * Every waiting caller gets exactly one response, at the latest [`outcome_grace`](DeskConfig::outcome_grace) after its deadline.
//! * An order that is reported as accepted was applied on this node.
//! * A request is reported as "without effect" only if none of its proposals can take effect any more.
//! * "Sold out" needs a recent read index, or a refusal of this very request by `apply`.
//!
//! *Architecture invariant:* the Desk never decides about stock. Its numbers are an estimate that keeps requests out of the log which
//! would be refused; `apply` checks each request again. Only entries applied on this node end a batch or a session, never a message.
//!
//! The Desk reads no clock: the caller passes the time. Messages and responses are queued in the Desk until the caller takes them with
//! [`Desk::take_effects`].
//!
//! | file | holds |
//! |---|---|
//! | `messages`, `records`, `config` | requests, responses and effects; what a Desk reads of the state; its configuration |
//! | `admit` | a new request: early refusals, bounds |
//! | `route` | where a request goes: the next batch, the queue of a SKU, the wait for a session, or a refusal |
//! | `sales` | orders in a sale or a presale |
//! | `seats` | orders for seats |
//! | `changes` | replacements, house seats, and cancels that keep units off sale |
//! | `batch`, `gather` | when a batch is sent, and when it is proposed again; what it waits for |
//! | `priority` | steps of existing orders go first |
//! | `outcomes`, `settle` | what an applied entry does to the requests in flight; their responses, in chunks |
//! | `session` | opening and losing the session; snapshots |
//! | `refill` | asking the leader for units, giving them back, drain |
//! | `wake` | the timers |
//! | `sku_cache`, `rate`, `read_indexes`, `keys`, `pending`, `flight` | the Desk's data structures |

mod admit;
mod batch;
mod changes;
mod config;
mod demand;
mod flight;
mod gather;
mod keys;
pub mod limits;
mod messages;
mod outcomes;
mod pending;
mod priority;
mod rate;
mod read_indexes;
mod records;
mod refill;
mod route;
mod sales;
mod seats;
mod session;
mod settle;
mod sku_cache;
mod wake;

pub use config::*;
pub use demand::*;
pub use messages::*;
pub use records::*;

use std::collections::{BTreeSet, VecDeque};

use crate::planted::planted;
use crate::{Attempt, LogIndex, MonotonicTime, NodeId, SessionId, SkuId, Stamp};
use flight::Flight;
use gather::LaunchRule;
use keys::KeysInProgress;
use pending::Pending;
use read_indexes::ReadIndexes;
use refill::Drain;
use seats::KnownRooms;
use session::SessionState;
use settle::Settling;
use sku_cache::SkuCache;

/// One node's Desk: it admits requests and sends them in batches. `W` identifies a caller that waits for a response.
///
/// Call [`wake`](Self::wake) after construction, and whenever the time of [`wake_at`](Self::wake_at) is reached. Call
/// [`applied`](Self::applied) for every applied entry, in order, and then [`settle_more`](Self::settle_more) as long as
/// [`is_settling`](Self::is_settling) is true. After each call, carry out the effects that [`take_effects`](Self::take_effects)
/// returns, in order.
pub struct Desk<W> {
    config: DeskConfig,
    /// The leader, if this node knows one. Without a leader the Desk proposes nothing.
    leader: Option<NodeId>,
    /// The last entry passed to [`applied`](Self::applied), and its stamp.
    applied: (LogIndex, Stamp),
    session_state: SessionState,
    keys: KeysInProgress,
    sku_cache: SkuCache<W>,
    rooms: KnownRooms,
    /// Incremented at each change of session and each installed snapshot, which invalidates all cached SKU views.
    generation: u64,
    /// SKUs with waiting requests.
    hungry: BTreeSet<SkuId>,
    /// SKUs that `demand` includes in the next report to the leader: those with activity since a report last found them idle.
    active: BTreeSet<SkuId>,
    /// Requests that wait for a session.
    lobby: VecDeque<Pending<W>>,
    /// Requests that will be sent in the next batch.
    forming: VecDeque<Pending<W>>,
    flight: Option<Flight<W>>,
    settling: Option<Settling<W>>,
    launch_rule: LaunchRule,
    /// When a batch of this node was last applied.
    settled_at: Option<MonotonicTime>,
    read_indexes: ReadIndexes,
    /// Number of requests that wait for units, a read index or a session.
    waiting: usize,
    /// No request expires before this time.
    next_expiry: MonotonicTime,
    /// When waiting requests are next re-evaluated, even if no entry is applied.
    next_pump: MonotonicTime,
    drain: Drain,
    /// Whether the node shuts down.
    is_stopping: bool,
    /// See [`set_out_of_space`](Self::set_out_of_space).
    is_out_of_space: bool,
    /// See [`take_effects`](Self::take_effects).
    effects: Vec<Effect<W>>,
}

impl<W> Desk<W> {
    /// Creates a Desk that has no session yet.
    pub fn new(config: DeskConfig) -> Self {
        Self {
            config,
            leader: None,
            applied: (LogIndex(0), Stamp(0)),
            session_state: SessionState::new(),
            keys: KeysInProgress::default(),
            sku_cache: SkuCache::new(),
            rooms: KnownRooms::default(),
            generation: 0,
            hungry: BTreeSet::new(),
            active: BTreeSet::new(),
            lobby: VecDeque::new(),
            forming: VecDeque::new(),
            flight: None,
            settling: None,
            launch_rule: LaunchRule::default(),
            settled_at: None,
            read_indexes: ReadIndexes::default(),
            waiting: 0,
            next_expiry: MonotonicTime(u64::MAX),
            next_pump: MonotonicTime(0),
            drain: Drain::No,
            is_stopping: false,
            is_out_of_space: false,
            effects: Vec::new(),
        }
    }

    /// Returns the effects that earlier calls have queued, in order. Call it after each call, or after several calls under one lock.
    pub fn take_effects(&mut self) -> Vec<Effect<W>> {
        std::mem::take(&mut self.effects)
    }

    /// Initializes the applied index from the state on first use, because entries applied earlier are never passed to this Desk.
    fn begin(&mut self, records: &impl Records) {
        if self.applied.0 == LogIndex(0) {
            self.applied = records.applied();
        }
    }

    /// The open session of this Desk.
    pub fn session(&self) -> Option<SessionId> {
        self.session_state.session()
    }

    /// The number of the open session among the sessions of this process. If no session is open, the number that the next one will have.
    pub fn attempt(&self) -> Attempt {
        self.session_state.attempt()
    }

    /// Number of requests that wait or are queued for the next batch. Requests in flight are not counted.
    pub fn queued(&self) -> usize {
        self.waiting + self.forming.len()
    }

    /// Number of requests that were sent in a batch and whose outcomes the Desk has not processed yet.
    pub fn in_flight(&self) -> usize {
        self.flight.as_ref().map_or(0, |flight| flight.items.len()) + self.settling.as_ref().map_or(0, |batch| batch.items.len())
    }

    /// Units of a SKU that this node has admitted in orders, or is returning to the pool, in requests that have no outcome yet.
    pub fn provisional(&self, sku: SkuId) -> u64 {
        self.sku_cache.get(sku).map_or(0, |cached| cached.provisional)
    }

    /// Number of idempotency keys whose requests have no response yet.
    pub fn keys_in_progress(&self) -> usize {
        self.keys.len()
    }

    /// Whether a read index shows that the local state is at most [`fresh_for`](DeskConfig::fresh_for) old.
    pub fn is_fresh(&self, now: MonotonicTime) -> bool {
        planted!(SoldOutWhileCutOff => return true);
        self.read_indexes.is_fresh(now, self.config.fresh_for)
    }

    /// Sales per SKU, for the report to the leader. Leaves out SKUs that were idle at the last call.
    pub fn demand(&mut self, now: MonotonicTime) -> Vec<SkuDemand> {
        let mut demands = Vec::new();
        let mut idle = Vec::new();
        for &sku in &self.active {
            let Some(cached) = self.sku_cache.get_mut(sku) else { continue };
            let per_second = cached.rate.per_second(now);
            let wanted = cached.waiting_units(sku);
            if per_second == 0 && wanted == 0 && cached.provisional == 0 {
                cached.active = false;
                idle.push(sku);
            }
            demands.push(SkuDemand { sku, per_second, provisional: cached.provisional, wanted });
        }
        for sku in idle {
            self.active.remove(&sku);
        }
        demands
    }
}
