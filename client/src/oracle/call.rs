//! One call as its client saw it.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::num::NonZeroU64;

use holdfast_api::{OrderInfo, OrderStatus, ProblemKind, ProblemType};

use super::body::BodyId;
use super::names::Name;

/// One attempt at one node. Times are in microseconds, from one monotonic clock for the whole history.
#[derive(Clone, Copy, Debug)]
pub struct Call {
    /// The time just before the request was sent.
    pub began_us: u64,
    /// The time when the whole response had been read, or the client gave up.
    pub ended_us: u64,
    /// The id of the node.
    pub node: u64,
    /// The request.
    pub asked: Asked,
    /// The answer.
    pub heard: Heard,
}

/// What a call requested.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Asked {
    /// A new order.
    Order {
        /// Its idempotency key. Different buyers must use different keys.
        key: Name,
        /// Buyer and lines.
        body: BodyId,
        /// The `Apply-Before` header, in milliseconds of cluster time.
        apply_before: Option<u64>,
    },
    /// A change to an existing order.
    Step {
        /// The order.
        order: Name,
        /// The change.
        step: Step,
    },
    /// A read of an order's current state.
    Read {
        /// The order.
        order: Name,
    },
    /// A linearizable read of how many units of a SKU can be bought.
    Look {
        /// The SKU.
        sku: Name,
    },
    /// An adjustment of stock.
    Adjust {
        /// The SKU.
        sku: Name,
        /// Units to add; negative to remove.
        delta: i64,
        /// The operator's reference, different for every adjustment.
        reference: Name,
    },
}

/// A change to an existing order that a client can request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Step {
    /// `held → confirmed`, or `expired → confirmed` by a late confirm.
    Confirm,
    /// `held → released`.
    Release,
    /// `confirmed → cancelled`.
    Cancel,
    /// Extends the hold.
    Extend,
}

/// A hash of an order's buyer, lines, creation time and node. These stay the same when its status changes. Only a partial return changes
/// the lines, and only an erasure changes the buyer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Content {
    /// The hash of the buyer's name; `None` if the buyer was erased.
    buyer: Option<NonZeroU64>,
    rest: u64,
}

impl Content {
    /// The hash of an order in an answer.
    pub fn of(order: &OrderInfo) -> Self {
        let mut hasher = DefaultHasher::new();
        order.buyer.hash(&mut hasher);
        let buyer = NonZeroU64::new(hasher.finish() | 1).filter(|_| !order.buyer.is_empty());
        let mut hasher = DefaultHasher::new();
        for line in &order.lines {
            (&line.sku, line.quantity).hash(&mut hasher);
        }
        (order.created_at.0, order.node).hash(&mut hasher);
        Self { buyer, rest: hasher.finish() }
    }

    /// Whether the two contents are equal. The buyer is ignored if it was erased in either.
    pub fn matches(self, other: Self) -> bool {
        self.rest == other.rest && (self.buyer == other.buyer || self.is_erased() || other.is_erased())
    }

    pub(super) fn is_erased(self) -> bool {
        self.buyer.is_none()
    }
}

/// The answer to a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Heard {
    /// An order: the answer to [`Asked::Order`], [`Asked::Step`] and [`Asked::Read`].
    Order {
        /// The order's id.
        id: Name,
        /// The log index of the answer.
        index: u64,
        /// The order's status.
        status: OrderStatus,
        /// Whether an earlier attempt with the same idempotency key had placed the order.
        replayed: bool,
        /// The order's content; `None` if the caller does not know it.
        content: Option<Content>,
    },
    /// The answer to [`Asked::Look`].
    Available {
        /// The log index of the answer.
        index: u64,
        /// Units that can be bought.
        available: u64,
        /// Units held.
        held: u64,
    },
    /// The answer to [`Asked::Adjust`].
    Adjusted {
        /// The log index of the answer.
        index: u64,
    },
    /// A problem.
    Refused {
        /// The problem's type. A newer type that `ProblemType` lacks is stored as an older one. [`Heard::problem`] returns the real type.
        problem: ProblemType,
        /// The SKU it is about.
        sku: Option<Name>,
        /// The log index of the state on which the refusal is based.
        index: Option<u64>,
        /// For `insufficient-stock`: units left.
        available: Option<u64>,
        /// For `sold-out`: whether no held units can come back either.
        is_final: bool,
    },
    /// No answer, or one that cannot be parsed.
    Nothing,
}

/// Pairs of a newer problem type, which `ProblemType` lacks, and the older type that `Heard::Refused` stores in its place. Such a refusal
/// is marked with `available: Some(0)`, which real problems of these older types never have.
const STAND_INS: [(ProblemKind, ProblemType); 5] = [
    (ProblemKind::PresaleFull, ProblemType::NotOpen),
    (ProblemKind::NotGoods, ProblemType::UnknownSku),
    (ProblemKind::SeatTaken, ProblemType::BuyerLimit),
    (ProblemKind::NotTogether, ProblemType::Closed),
    (ProblemKind::CatchingUp, ProblemType::NoLeader),
];

impl Heard {
    /// Creates a `Heard::Refused`. Returns `None` if that variant cannot represent `kind`. A correct node never answers a recorded call
    /// with such a problem.
    pub fn refusal(kind: ProblemKind, sku: Option<Name>, index: Option<u64>, available: Option<u64>, is_final: bool) -> Option<Self> {
        let (problem, available) = match kind {
            ProblemKind::Released(problem) => (problem, available),
            _ => (STAND_INS.iter().find(|(newer, _)| *newer == kind)?.1, Some(0)),
        };
        Some(Self::Refused { problem, sku, index, available, is_final })
    }

    /// Returns the real problem type of a refusal; `None` for other answers. `ProblemType` lacks five types, so [`Heard::Refused`] stores
    /// `presale-full` as `not-open`, `not-goods` as `unknown-sku`, `seat-taken` as `buyer-limit`, `not-together` as `closed` and
    /// `catching-up` as `no-leader`, each marked with `available` 0.
    pub fn problem(self) -> Option<ProblemKind> {
        let Self::Refused { problem, available, .. } = self else { return None };
        let newer = STAND_INS.iter().find(|(_, stand_in)| *stand_in == problem && available == Some(0));
        Some(newer.map_or(ProblemKind::Released(problem), |(newer, _)| *newer))
    }

    /// The log index in the answer.
    pub fn index(self) -> Option<u64> {
        match self {
            Self::Order { index, .. } | Self::Available { index, .. } | Self::Adjusted { index } => Some(index),
            Self::Refused { index, .. } => index,
            Self::Nothing => None,
        }
    }

    /// Whether the call may have had an effect that the answer does not show.
    ///
    /// `key-in-progress` does not count: it refers to another attempt, which is recorded separately.
    pub fn is_unknown(self) -> bool {
        match self {
            Self::Refused { problem, .. } => problem != ProblemType::KeyInProgress && !problem.certainly_no_effect(),
            Self::Nothing => true,
            _ => false,
        }
    }

    /// Whether the call may have had the effect it requested: the answer says so, or the outcome is unknown.
    pub fn may_have_had_effect(self) -> bool {
        matches!(self, Self::Order { .. } | Self::Adjusted { .. }) || self.is_unknown()
    }

    /// Whether this call was definitely refused, and a retry cannot help.
    pub fn is_final_no(self) -> bool {
        matches!(self, Self::Refused { problem, .. } if problem.certainly_no_effect() && !problem.retry_may_help())
    }
}
