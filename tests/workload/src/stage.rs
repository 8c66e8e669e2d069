//! What a driver provides, and what all actors of a run share.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use std::ops::Range;
use std::sync::atomic::{AtomicU32, AtomicU64};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use futures_util::future::BoxFuture;
use holdfast_client::oracle::Sales;
use tokio::time::Instant;

use crate::joined::Waiting;
use crate::{Actor, Answer, Feature, Missed, Recorder, Request, Ware};

/// The way to a cluster, and the state of its faults.
pub trait Driver: Debug + Send + Sync {
    /// Sends one attempt.
    fn send<'a>(&'a self, node: u64, request: &'a Request, within: Duration) -> BoxFuture<'a, Result<Answer, Missed>>;
    /// The nodes that may answer now. Never empty.
    fn nodes(&self) -> Vec<u64>;
    /// The node that a load balancer would choose.
    fn pick(&self, actor: &Actor) -> u64;
    /// Whether acts shall begin now.
    fn phase(&self) -> Phase;
    /// Whether faults no longer excuse that something which began at this time is unfinished.
    fn is_overdue(&self, began: Instant) -> bool;
    /// Announces a moment at which a fault would hurt.
    fn cue(&self, _: Cue, _: &Actor) {}
    /// Takes a request whose buyer has stopped asking.
    fn give_up(&self, _: &Request, _began: Instant) {}
    /// Takes a line for the trace.
    fn trace(&self, _: &dyn Fn() -> String) {}
}

/// How far a run is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Phase {
    /// Acts wait for the next fault.
    Calm,
    /// Acts begin.
    #[default]
    Running,
    /// No more acts begin.
    Over,
}

/// A moment at which a fault would hurt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cue {
    /// A key is about to end.
    KeyEnds,
    /// A forgotten order is about to be cancelled.
    OldCancel,
    /// Buyers are about to be erased.
    Erasing,
    /// They are erased.
    Erased,
    /// The cluster is about to get the decision of a call-off.
    CallOff,
}

/// What differs between a run of seconds and one of minutes.
#[derive(Clone, Debug)]
#[allow(clippy::struct_excessive_bools, reason = "they are independent")]
pub struct Scale {
    /// The length of one sale. Workloads give their times in hundredths of it.
    pub span: Duration,
    /// Timeout of an attempt. Longer than a node takes to report an unknown outcome.
    pub attempt_within: Duration,
    /// The same for a hasty buyer, in milliseconds.
    pub hasty_ms: Range<u64>,
    /// The stocks of the shop's `hot` and `brief`.
    pub stocks: [u64; 2],
    /// Length of a brief hold in the shop.
    pub brief_hold_ms: u64,
    /// Length of the hold of a ticket or a seat. So short that buyers pay late within one sale.
    pub ticket_hold_ms: u64,
    /// Returning buyers of the SKU with a limit.
    pub regulars: u32,
    /// Whether some ordinary orders have notes.
    pub has_notes: bool,
    /// Buyers of the past, in each of its workloads.
    pub veterans: usize,
    /// Whether the cluster may forget an idempotency key that is still in use.
    pub forgets: bool,
    /// Whether the cancel window outlasts the past, so that only its idempotency keys are forgotten.
    pub keeps_orders: bool,
    /// How long it remembers an order, if the run lasts long enough to wait for that.
    pub remembers_ms: Option<u64>,
    /// When tokens end, since 1970.
    pub tokens_end: Duration,
    /// The name of the key that the driver sends to the listener for operators.
    pub operator: &'static str,
    /// Whether the nodes have `access.required`. They then check keys from their start, and no act changes the mode.
    pub requires_keys: bool,
}

/// What all actors of a run share.
#[derive(Debug)]
pub struct Stage {
    /// Its sizes.
    pub scale: Scale,
    /// Records the calls.
    pub recorder: Recorder,
    /// In mode `keys`: the key of the buyers' shop, which signs their tokens.
    pub shop_key: OnceLock<String>,
    /// Buyers give up one in so many attempts early; 0 for none.
    pub haste: AtomicU32,
    /// What the workloads have done.
    pub notes: Mutex<Notes>,
    pub(crate) driver: Arc<dyn Driver>,
    pub(crate) wishes: AtomicU64,
    pub(crate) waiting: Waiting,
}

/// What the workloads of a run have done.
#[derive(Debug, Default)]
pub struct Notes {
    /// The sales and presales, for the oracle.
    pub sales: Sales,
    /// The acknowledged acts of operators, as the audit log must call them.
    pub acts: Vec<String>,
    /// How often each thing has happened.
    pub counts: BTreeMap<(Option<Feature>, &'static str), u64>,
    /// The features whose main case has happened.
    pub proved: BTreeSet<Feature>,
    /// The SKUs that the oracle judges.
    pub(crate) wares: Vec<Ware>,
    pub(crate) retired: BTreeSet<String>,
    /// The cluster's last outage, as it was reported at the end.
    pub(crate) outage: Option<holdfast_client::api::Outage>,
}

impl Stage {
    /// Begins a run, and returns its first actor.
    pub fn begin(driver: Arc<dyn Driver>, recorder: Recorder, scale: Scale, seed: u64) -> Actor {
        let (shop_key, haste, notes, wishes, waiting) = Default::default();
        Actor::new(Arc::new(Self { scale, recorder, shop_key, haste, notes, driver, wishes, waiting }), None, seed)
    }
}

/// Locks, also after another task has panicked.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
