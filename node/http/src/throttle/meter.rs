//! Checks orders against their token buckets, and tracks the orders in flight.
//!
//! An order takes a token from each of its buckets (a *charge*) as soon as it is admitted, so that concurrent orders cannot take the same
//! token. The other nodes learn of the charge only when the order has its answer, because some answers refund the charge.

use std::collections::{BTreeSet, HashMap};
use std::sync::Mutex;

use holdfast_inventory::{Answer, BuyerHash, KeyHash, Refusal};
use holdfast_node_process::locks::locked;
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;

use super::debts::Debts;
use super::limits::MAX_UNSHARED;
use super::{Allowance, Bucket, Counted};

/// The token buckets that an order is charged to. The first belongs to the buyer, or to the puzzle if the order has solved one. The second
/// belongs to the IP address or the API key. `None` means that no such limit applies.
type Buckets = [Option<Bucket>; 2];

/// The buckets and the orders in flight of one node.
#[derive(Default)]
pub struct Meter {
    state: Mutex<State>,
    has_unshared: Notify,
}

#[derive(Default)]
struct State {
    debts: Debts,
    /// The orders that are admitted and not yet finished, each as the hashes of its buyer and its idempotency key.
    in_flight: BTreeSet<(u128, u128)>,
    unshared: HashMap<u64, u64>,
}

/// How much of one token bucket a node's orders have used up. Never add a field: nodes of different versions exchange this struct.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Charge {
    id: u64,
    ticks: u64,
}

/// Why an order is not admitted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stop {
    /// An earlier attempt of the order is in flight.
    SameOrder,
    /// Another order of the buyer is in flight.
    OtherOrder,
    /// One of the order's token buckets is empty. The `Allowance` describes that bucket.
    Empty(Allowance),
}

/// An admitted order. The order counts as in flight until its `Pass` is dropped.
pub(crate) struct Pass<'a> {
    meter: &'a Meter,
    order: (u128, u128),
    buckets: Buckets,
    is_refunded: bool,
    /// What remains of the strictest rate limit after this order.
    pub(super) allowance: Option<Allowance>,
}

impl Meter {
    /// Admits an order and charges it to `buckets`. If `alone` is set, refuses the order while its buyer has another order in flight.
    pub(crate) fn admit(&self, now_ms: u64, (buyer, key): (BuyerHash, KeyHash), alone: bool, buckets: Buckets) -> Result<Pass<'_>, Stop> {
        let order = (buyer.0, key.0);
        let mut state = locked(&self.state);
        let State { debts, in_flight, .. } = &mut *state;
        if in_flight.contains(&order) {
            return Err(Stop::SameOrder);
        }
        debts.advance(now_ms);
        let tightest = |debts: &Debts| Allowance::tightest(buckets.iter().flatten().map(|bucket| bucket.allowance(debts.of(bucket.id))));
        if let Some(empty) = tightest(debts).filter(|allowance| allowance.left == 0) {
            return Err(Stop::Empty(empty));
        }
        if alone && in_flight.range((buyer.0, 0)..=(buyer.0, u128::MAX)).next().is_some() {
            return Err(Stop::OtherOrder);
        }
        in_flight.insert(order);
        buckets.iter().flatten().for_each(|bucket| debts.charge(bucket.id, bucket.cost()));
        let allowance = tightest(debts).filter(|allowance| allowance.counted != Counted::Solution);
        Ok(Pass { meter: self, order, buckets, is_refunded: false, allowance })
    }

    /// Whether `bucket` would admit an order.
    pub(super) fn has_room(&self, now_ms: u64, bucket: Bucket) -> bool {
        let debts = &mut locked(&self.state).debts;
        debts.advance(now_ms);
        bucket.allowance(debts.of(bucket.id)).left > 0
    }

    /// Waits until this node has charged orders to token buckets, and so has charges to send to the other nodes.
    pub async fn charged(&self) {
        self.has_unshared.notified().await;
    }

    /// Removes and returns what this node has charged to token buckets since the last call, for sending to the other nodes.
    pub fn take_charges(&self) -> Vec<Charge> {
        let unshared = std::mem::take(&mut locked(&self.state).unshared);
        unshared.into_iter().map(|(id, ticks)| Charge { id, ticks }).collect()
    }

    /// Applies another node's charges to this node's token buckets, so that a rate limit counts the orders of the whole cluster.
    pub fn add_charges(&self, now_ms: u64, charges: &[Charge]) {
        let debts = &mut locked(&self.state).debts;
        debts.advance(now_ms);
        for charge in charges {
            debts.charge(charge.id, charge.ticks);
        }
    }
}

impl Pass<'_> {
    /// Finishes the order, and decides from `answer` whether it counts against the rate limits. A replay of an earlier order does not
    /// count, nor does an attempt that the node asks the caller to repeat. A repeated join of a waiting line counts, because it takes space
    /// in the log. Returns the remaining allowance, or `None` if no limit applies or the order does not count.
    pub(crate) fn settle(mut self, answer: &Answer) -> Option<Allowance> {
        self.is_refunded = match answer {
            Answer::Accepted { .. } | Answer::Transitioned { .. } | Answer::Placed { .. } | Answer::OutcomeUnknown => false,
            Answer::Refused { refusal, .. } => matches!(refusal, Refusal::TooLate | Refusal::Refilling { .. }),
            Answer::Replayed { .. } | Answer::KeyInProgress | Answer::Overloaded | Answer::Draining | Answer::Stale | Answer::NoLeader => {
                true
            }
        };
        self.allowance.filter(|_| !self.is_refunded)
    }
}

impl Drop for Pass<'_> {
    fn drop(&mut self) {
        let mut state = locked(&self.meter.state);
        state.in_flight.remove(&self.order);
        for bucket in self.buckets.iter().flatten() {
            if self.is_refunded {
                state.debts.refund(bucket.id, bucket.cost());
            } else if let Some(ticks) = state.unshared.get_mut(&bucket.id) {
                *ticks = ticks.saturating_add(bucket.cost());
            } else if state.unshared.len() < MAX_UNSHARED {
                state.unshared.insert(bucket.id, bucket.cost());
                if state.unshared.len() == 1 {
                    self.meter.has_unshared.notify_one();
                }
            }
        }
    }
}
