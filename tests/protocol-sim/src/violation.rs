//! The invariants, and the report of a violation.

use std::fmt;

/// What a run checks. The words are what a report says and a planted bug is named for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Invariant {
    /// `stock = pool + Σ slice + held + confirmed` for every SKU, and `stock` is what was put in.
    Conservation,
    /// Held and confirmed units are those of the orders that history tells, and never more than there were.
    NoOversell,
    /// A Desk never admits more than slice and pool held when it looked.
    LocalBound,
    /// Nothing of a session applies after it was closed; within it each batch applies once and in turn.
    Fencing,
    /// What was acknowledged is in the log, as it was asked, at the index that was told.
    Acknowledged,
    /// What is in the log was asked for once, in time, and by nobody who was told "without effect".
    NoPhantom,
    /// One key, one order; a key that owns an order hears of it and of nothing else.
    OneOrderPerKey,
    /// A key is remembered for as long as was promised.
    KeysKept,
    /// Order ids only grow.
    IdsGrow,
    /// No buyer has more units than the limit.
    BuyerLimit,
    /// An order lives along the arrows of its life, and its units come back once.
    OneLife,
    /// Log time never goes back, and holds end by it alone.
    LogTime,
    /// All replicas agree at every index.
    ReplicasAgree,
    /// A snapshot with the rest of the log is the whole log.
    SnapshotIsReplay,
    /// What happened after an answer stands later in the log.
    RealTime,
    /// A refusal is true at its index; one for want of units is fresh.
    HonestRefusal,
    /// Every unit can be bought once the faults are over; closed sessions hold nothing.
    NothingStranded,
    /// Queues and maps keep their bounds.
    Bounded,
    /// Everyone is answered, once and in time; timers do not spin; after the faults the cluster sells.
    Live,
    /// The oracle, which sees what buyers heard and what the log tells, finds nothing wrong.
    Oracle,
    /// A removed member has no session, and its units are back in the pool.
    RemovedHasNothing,
    /// A drained member opens no session and is granted no units.
    DrainedGetsNothing,
    /// At most one vote changes at a time.
    OneVoteAtATime,
    /// Every change of members completes or is taken back, and old and new voters decide together only until then.
    ChangesEnd,
    /// A node's part of the stock follows its weight.
    SlicesFollowWeights,
    /// An id and a disk belong together for ever.
    IdsUsedOnce,
    /// Nobody overtakes an earlier rank that could be served, from within the line or from outside.
    InTurn,
    /// No free unit idles while a waiting place could take it, apart from hours, pace and bounds.
    NoIdleUnit,
    /// A buyer waits with one place, and only a waiting place gets an order, once.
    OnePlace,
    /// A line is drawn once, among those who joined in time, with the seed that its public data give.
    FairDraw,
    /// The public record says truly what became of each ticket, and who caused that.
    TrueRecord,
    /// No setting closes a sale before its draw, shortens offers after the freeze, or drops waiting buyers with their SKU.
    LineGuarded,
    /// History has one true act for every command with an author, in its entry, and no other.
    ActsRecorded,
    /// A policy replaces only the one that its author saw, so no revoked key comes back.
    RevokedStays,
    /// Of all payments of an order only the first is accepted, and history has it once.
    OnePayment,
    /// Each cancel of paid units has one refund record with an id of its own, which names the order's payment.
    OneRefund,
    /// A sale's held and confirmed units are the sums under it, all of it is pooled, and buyers read the least on a path.
    SaleAddsUp,
    /// Sales form trees that keep their rules, no goods move while orders have them, and a command is refused for a true reason.
    SaleShape,
    /// Units are taken only while their whole path sells; before an opening only by entitled buyers, within the presale's bounds.
    OnSale,
    /// An order for what its Desk knows to be sold out, or to have no seats for it, writes no entry.
    QuietWhenSoldOut,
    /// A place gets its first choice that has room.
    BestChoice,
    /// A place is called final if and only if no returned hold could serve it, and the board tells the truth of each choice.
    LosersKnow,
    /// The settings are those that operators set, and a change is refused if and only if its result is not allowed.
    SettingsHold,
    /// Only a finished SKU is retired. Its name is free, and it is never back in stock.
    RetiredStays,
    /// Neither the state nor masked history has a text of an erased order or place, and nothing else is lost.
    ErasedIsGone,
    /// After any part of an erasure, a repetition finds the rest of the buyer's orders.
    ErasureFinishes,
    /// On each leg a seat has one live order at most, and none if it is blocked.
    OneOwner,
    /// A live order has one seat for each unit of a line with a map, and returns exactly its own.
    OwnSeats,
    /// A party gets its chosen seats, or the best ones by a search seat by seat. A wrong wish gets none.
    BestSeats,
    /// The state and its snapshots show each seat on each leg as history has it.
    TrueMap,
    /// An order has one successor at most, and its cancel then fails.
    OneSuccessor,
    /// An order is released or cancelled only by a request that succeeds. A replacement ends a live order and links both, in one entry.
    OldOrNew,
    /// A hold that replaces another ends no later, and is extended if that was.
    NoRenewal,
    /// A stock is set, written off and raised by house seats exactly as was asked, once, and only if that is allowed.
    ExactStock,
    /// A plan is removed if and only if no SKU needs it. Its SKUs keep their stops, and get their seat names back with the plan.
    PlansKept,
    /// A pause, a call-off, a postponement and an opening change only what was meant.
    RemedyIsExact,
    /// The core did not stop itself by an assertion.
    NoPanic,
}

/// One breach.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// Of what.
    pub invariant: Invariant,
    /// How.
    pub what: String,
}

impl Violation {
    pub(super) fn new(invariant: Invariant, what: impl Into<String>) -> Self {
        Self { invariant, what: what.into() }
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:?}: {}", self.invariant, self.what)
    }
}

/// What a check says.
pub(super) type Checked = Result<(), Violation>;

/// Checks a condition; the words are made only for a breach.
macro_rules! hold {
    ($invariant:ident, $condition:expr, $($words:tt)+) => {
        if !$condition {
            return Err($crate::violation::Violation::new($crate::violation::Invariant::$invariant, format!($($words)+)));
        }
    };
}
pub(super) use hold;
