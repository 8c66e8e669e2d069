//! Bugs that tests switch on, one at a time, to show that the other tests catch them.
//!
//! As in [`holdfast_inventory::planted`], a bug is active on the current thread, where a test and its handlers run. Without the feature
//! `planted-bugs` the checks compile to nothing.

/// A bug, named for what it does.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Planted {
    /// The node answers "not found" without a read index that shows that its state is current.
    NotFoundWithoutReadIndex,
    /// The node answers a read of an order before it has applied the order's entry.
    ReadBeforeApply,
    /// The node reports an order's status although a gap in history may hide a change of that status.
    ToldOverMissingPages,
    /// The metrics count a refused order as accepted.
    RefusalCountedAsAccepted,
    /// A buyer with a token gets into a presale by naming it in the body.
    PresaleFromBody,
    /// A cancel with `any_age` notes the applied log index after reading the order, instead of before. It can then miss a concurrent
    /// cancel, and return the units twice.
    IndexAfterRead,
    /// The response to a new order shows the requested seats instead of the assigned ones.
    AnswerFromRequest,
    /// A replacement ignores `if_units`.
    IgnoreIfUnits,
    /// The refund of a cancel names no payment of the orders that its order has replaced.
    RefundIgnoresChain,
    /// The refund of a refused payment is not written to history.
    RefusalOnlyInResponse,
    /// Staff can honour a payment whose refund is in history.
    HonourIgnoresHistory,
    /// A payment id that arrives after its order was replaced is never recorded.
    ReplacedDropsPayment,
    /// An order in dropped history gets `unknown-order`, as if it had never existed.
    DroppedIsUnknown,
}

holdfast_inventory::planted_switch!(pub(crate), thread, all(test, feature = "planted-bugs"));
