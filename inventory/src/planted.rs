//! Bugs that tests plant, one at a time, to show that the tests catch them.
//!
//! Without the feature `planted-bugs`, `is` is constantly false, and the compiler removes every planted bug. The core runs on its caller's
//! thread, so its bugs are planted per thread. Other crates get their switch from `planted_switch!`.

/// The bugs of this crate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Planted {
    /// A Desk acknowledges an order when it proposes it.
    AcknowledgeBeforeCommit,
    /// Batches of closed sessions are judged.
    SkipSessionCheck,
    /// Holds end by the node's wall clock.
    ExpireByWallClock,
    /// A snapshot leaves the keys out.
    ForgetKeysInSnapshot,
    /// A returned unit also increases the stock.
    ReturnStockTwice,
    /// The SKUs that an entry touched are listed in an order that differs between replicas, like that of a hash map.
    HashOrder,
    /// A buyer gets one unit more than the limit.
    LimitOffByOne,
    /// An order that would reach the buyer's limit is refused.
    LimitTooStrict,
    /// A Desk takes its state for fresh without a proof.
    SoldOutWhileCutOff,
    /// Two batches are in flight, and the second is judged before the first.
    AcceptGap,
    /// A key is forgotten at its first deadline, although a later step extended it.
    EvictKeysEarly,
    /// A repeated batch is judged again if it accepted no order.
    JudgeRepeatedAgain,
    /// A proof of freshness counts from its answer, not from its question.
    ProofFromItsAnswer,
    /// Units stay provisional when apply refuses their request.
    KeepProvisional,
    /// A session that is closed by its node's next one keeps its slices.
    StrandSlices,
    /// An expired hold can be confirmed until it is swept.
    ConfirmPastDeadline,
    /// A late confirm does not count towards its buyer's limit.
    LateConfirmUncounted,
    /// An order is accepted although there are too few units, and takes what is left.
    SellWhatIsNotThere,
    /// A Desk admits one unit more than it has.
    AdmitBeyondSlice,
    /// An order is judged after its `apply_before`.
    ApplyTooLate,
    /// An order's id has the index of the entry before its own.
    IdOfTheEntryBefore,
    /// A cancelled order can be cancelled again, and returns its units again.
    CancelTwice,
    /// A Desk answers with the index of its session instead of the judging entry's.
    AnswerIndexOfSession,
    /// The snapshot reader puts the deadlines of keys one bucket too late.
    ReadDeadlinesLate,
    /// A Desk lets any number of requests wait.
    QueueWithoutBound,
    /// Requests in the forming batch are forgotten when the session closes.
    ForgetWaitersOfSession,
    /// A return adds one unit too many to the pool.
    ReturnUnitTooMany,
    /// A step is judged by the order's lines as its node knew them, although a part was returned since.
    TrustOldLines,
    /// The session of a removed member stays open, with its slices.
    KeepSessionOfRemoved,
    /// A second vote changes before the first has changed.
    ChangeTwoVotes,
    /// Old and new voters go on to decide together.
    StayJoint,
    /// A direct order is accepted while buyers wait in line.
    SellPastTheLine,
    /// A drawn line is served in the order of joining.
    ServeByTicket,
    /// A unit that returns to a sold-out SKU is not offered to its line.
    KeepReturnedUnit,
    /// A served place goes on waiting.
    ServeTwice,
    /// A place is served although its buyer left.
    ServeLeftPlace,
    /// The draw includes those who joined after it had closed.
    CountLateJoiners,
    /// A snapshot leaves out the ranks that were set aside.
    ForgetAside,
    /// A direct order takes units of a draw that nobody has joined yet.
    SellBeforeTheDraw,
    /// The time of offers falls after the draw has closed.
    ShortenOffers,
    /// The public record says that its buyer gave up a place or an offer, whoever did.
    BlameTheBuyer,
    /// A place that was set aside and lowers its quantity stays in the queue of its old quantity.
    LowerInPlace,
    /// A buyer gets any number of tickets.
    TicketsWithoutShare,
    /// History leaves out every third act of an operator.
    ForgetActs,
    /// A policy replaces one that its author has not seen.
    OverwritePolicy,
    /// A second payment for a confirmed order is accepted too.
    KeepBothPayments,
    /// Returned units go back to their goods, but not to the sales above.
    ReturnSkipsSale,
    /// A late confirm takes no units of the sales above its goods.
    LateConfirmSkipsSale,
    /// Goods enter or leave a sale while orders have units of them.
    MoveSoldGoods,
    /// The lines of an order that share a sale are not added up.
    JudgeLinesApart,
    /// A partial return may name the sale.
    ReturnImpliedLine,
    /// A late confirm before the opening need not fit a presale.
    LateConfirmPastPresale,
    /// A presale sells while the sale is stopped.
    PresaleIgnoresStop,
    /// A Desk judges an order by its written lines only.
    DeskForgetsSale,
    /// A place that was set aside is served once for each of its choices.
    ServeEachChoice,
    /// A place gets the last of its choices that has room.
    ServeLastChoice,
    /// A change of goods does not wake the line of their sale.
    RestockWakesNobody,
    /// A place is called final although a held unit could serve it.
    FinalDespiteHolds,
    /// A forgotten order is cancelled as it was read, although it may have been cancelled since.
    IgnoreSlot,
    /// The cancel of a remembered order does not write its slot.
    SlotOnlyIfForgotten,
    /// The cancel of a forgotten order leaves no event.
    CancelWithoutEvent,
    /// `max_hold_ttl` can fall.
    LowerLongestHold,
    /// Returned units do not reach the record of a retired SKU.
    ReturnSkipsRetired,
    /// Only the acceptance of an erased order is masked.
    MaskOnlyAccepted,
    /// An erasure begins with the newest orders.
    EraseNewestFirst,
    /// An erased place gets another receipt.
    LoseReceipt,
}

/// Defines `plant` and `is` for the enum `Planted` of the calling module.
///
/// The arguments are the visibility of `plant`, whether a bug is planted in the `process` or on the `thread`, and the `cfg` under which
/// bugs can be planted. Without that `cfg`, `is` is constantly false.
#[doc(hidden)]
#[macro_export]
macro_rules! planted_switch {
    (@process) => {
        static PLANTED: $crate::planted::Plot<Planted> = $crate::planted::Plot::empty();
    };
    (@thread) => {
        thread_local!(static PLANTED: std::cell::Cell<Option<Planted>> = const { std::cell::Cell::new(None) });
    };
    ($vis:vis, $reach:ident, $on:meta) => {
        #[cfg($on)]
        $crate::planted_switch!(@$reach);

        /// Plants a bug, or removes the planted one.
        #[cfg($on)]
        $vis fn plant(bug: Option<Planted>) {
            PLANTED.set(bug);
        }

        #[cfg($on)]
        pub(crate) fn is(bug: Planted) -> bool {
            PLANTED.get() == Some(bug)
        }

        #[cfg(not($on))]
        pub(crate) const fn is(_: Planted) -> bool {
            false
        }
    };
}

/// The bug that is planted in the whole process. `T` lists the bugs of a crate.
#[cfg(feature = "planted-bugs")]
#[derive(Debug)]
pub struct Plot<T>(std::sync::Mutex<Option<T>>);

#[cfg(feature = "planted-bugs")]
impl<T: Copy> Plot<T> {
    /// No bug is planted.
    #[must_use]
    pub const fn empty() -> Self {
        Self(std::sync::Mutex::new(None))
    }

    /// Plants a bug, or none.
    pub fn set(&self, bug: Option<T>) {
        *self.0.lock().unwrap_or_else(std::sync::PoisonError::into_inner) = bug;
    }

    /// The planted bug.
    pub fn get(&self) -> Option<T> {
        *self.0.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
    }
}

/// A bug, a test that must panic while the bug is planted, and a part of that panic's message.
#[cfg(feature = "planted-bugs")]
pub type Catch<B> = (B, fn(), &'static str);

/// Returns the bugs that their tests do not catch. A panic with another message, such as that of a timeout, catches nothing.
///
/// # Panics
/// If a test panics without its bug.
#[cfg(feature = "planted-bugs")]
pub fn not_caught<B: Copy>(plant: impl Fn(Option<B>), tests: &[Catch<B>]) -> Vec<B> {
    let is_caught = |(bug, test, expected): &Catch<B>| {
        plant(None);
        test();
        plant(Some(*bug));
        let panic = std::panic::catch_unwind(test).err();
        plant(None);
        let message = panic.as_ref().and_then(|panic| panic.downcast_ref().map(String::as_str).or_else(|| panic.downcast_ref().copied()));
        message.is_some_and(|message| message.contains(expected))
    };
    tests.iter().filter(|test| !is_caught(test)).map(|(bug, ..)| *bug).collect()
}

#[cfg(feature = "planted-bugs")]
mod switch {
    use std::cell::Cell;
    use std::sync::OnceLock;

    use super::Planted;
    use crate::Stamp;

    thread_local! {
        static PLANTED: Cell<Option<Planted>> = const { Cell::new(None) };
        static WALL: Cell<Stamp> = const { Cell::new(Stamp(0)) };
        static ORDER: Cell<usize> = const { Cell::new(0) };
    }

    /// Planted in all threads.
    static EVERYWHERE: OnceLock<Planted> = OnceLock::new();

    impl Planted {
        /// All of them. The simulated protocol finds each.
        pub const ALL: [Planted; 66] = [
            Planted::AcknowledgeBeforeCommit,
            Planted::SkipSessionCheck,
            Planted::ExpireByWallClock,
            Planted::ForgetKeysInSnapshot,
            Planted::ReturnStockTwice,
            Planted::HashOrder,
            Planted::LimitOffByOne,
            Planted::LimitTooStrict,
            Planted::SoldOutWhileCutOff,
            Planted::AcceptGap,
            Planted::EvictKeysEarly,
            Planted::JudgeRepeatedAgain,
            Planted::ProofFromItsAnswer,
            Planted::KeepProvisional,
            Planted::StrandSlices,
            Planted::ConfirmPastDeadline,
            Planted::LateConfirmUncounted,
            Planted::SellWhatIsNotThere,
            Planted::AdmitBeyondSlice,
            Planted::ApplyTooLate,
            Planted::IdOfTheEntryBefore,
            Planted::CancelTwice,
            Planted::AnswerIndexOfSession,
            Planted::ReadDeadlinesLate,
            Planted::QueueWithoutBound,
            Planted::ForgetWaitersOfSession,
            Planted::ReturnUnitTooMany,
            Planted::TrustOldLines,
            Planted::KeepSessionOfRemoved,
            Planted::ChangeTwoVotes,
            Planted::StayJoint,
            Planted::SellPastTheLine,
            Planted::ServeByTicket,
            Planted::KeepReturnedUnit,
            Planted::ServeTwice,
            Planted::ServeLeftPlace,
            Planted::CountLateJoiners,
            Planted::ForgetAside,
            Planted::SellBeforeTheDraw,
            Planted::ShortenOffers,
            Planted::BlameTheBuyer,
            Planted::LowerInPlace,
            Planted::TicketsWithoutShare,
            Planted::ForgetActs,
            Planted::OverwritePolicy,
            Planted::KeepBothPayments,
            Planted::ReturnSkipsSale,
            Planted::LateConfirmSkipsSale,
            Planted::MoveSoldGoods,
            Planted::JudgeLinesApart,
            Planted::ReturnImpliedLine,
            Planted::LateConfirmPastPresale,
            Planted::PresaleIgnoresStop,
            Planted::DeskForgetsSale,
            Planted::ServeEachChoice,
            Planted::ServeLastChoice,
            Planted::RestockWakesNobody,
            Planted::FinalDespiteHolds,
            Planted::IgnoreSlot,
            Planted::SlotOnlyIfForgotten,
            Planted::CancelWithoutEvent,
            Planted::LowerLongestHold,
            Planted::ReturnSkipsRetired,
            Planted::MaskOnlyAccepted,
            Planted::EraseNewestFirst,
            Planted::LoseReceipt,
        ];
    }

    /// Plants a bug on this thread; `None` removes it.
    pub fn plant(bug: Option<Planted>) {
        PLANTED.set(bug);
        ORDER.set(0);
    }

    /// Plants the bug of this name in all threads, until the process ends. False if the name is unknown or a bug is planted already.
    pub fn plant_everywhere(name: &str) -> bool {
        let bug = Planted::ALL.into_iter().find(|bug| format!("{bug:?}") == name);
        bug.is_some_and(|bug| EVERYWHERE.set(bug).is_ok())
    }

    /// Sets the wall clock of the node whose state this thread works on next.
    pub fn set_wall(wall: Stamp) {
        WALL.set(wall);
    }

    pub(crate) fn is(bug: Planted) -> bool {
        PLANTED.get() == Some(bug) || EVERYWHERE.get() == Some(&bug)
    }

    pub(crate) fn wall() -> Stamp {
        WALL.get()
    }

    pub(crate) fn order() -> usize {
        ORDER.replace(ORDER.get() + 1)
    }
}

#[cfg(not(feature = "planted-bugs"))]
mod switch {
    use super::Planted;
    use crate::Stamp;

    pub(crate) const fn is(_: Planted) -> bool {
        false
    }

    pub(crate) const fn wall() -> Stamp {
        Stamp(0)
    }

    pub(crate) const fn order() -> usize {
        0
    }
}

pub(crate) use switch::{is, order, wall};
#[cfg(feature = "planted-bugs")]
pub use switch::{plant, plant_everywhere, set_wall};

#[cfg(all(test, feature = "planted-bugs"))]
mod tests {
    use super::*;

    #[test]
    fn only_the_expected_panic_catches_a_bug() {
        let test: fn() = || assert!(!is(Planted::HashOrder) && !is(Planted::AcceptGap), "the replicas differ");
        let tests = [(Planted::HashOrder, test, "differ"), (Planted::AcceptGap, test, "a gap"), (Planted::ServeTwice, test, "differ")];
        assert_eq!(not_caught(plant, &tests), [Planted::AcceptGap, Planted::ServeTwice]);
    }
}
