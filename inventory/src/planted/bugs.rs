//! The list of the bugs that can be planted in this crate.

/// The deliberate bugs that a test can switch on in this crate. Each variant's comment describes the wrong behaviour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Planted {
    /// A Desk acknowledges an order when it proposes it.
    AcknowledgeBeforeCommit,
    /// Batches of closed sessions are applied.
    SkipSessionCheck,
    /// Holds end by the node's wall clock.
    ExpireByWallClock,
    /// A snapshot omits the idempotency keys.
    ForgetKeysInSnapshot,
    /// A returned unit also increases the stock.
    ReturnStockTwice,
    /// The SKUs that an entry touched are listed in an order that differs between replicas, like the order of a hash map.
    HashOrder,
    /// A buyer gets one unit more than the limit.
    LimitOffByOne,
    /// An order that would reach the buyer's limit is refused.
    LimitTooStrict,
    /// A Desk treats its state as fresh without a read index.
    SoldOutWhileCutOff,
    /// Two batches are in flight, and the second is applied before the first.
    AcceptGap,
    /// An idempotency key is forgotten at its original deadline, although a later status change of its order has extended that deadline.
    EvictKeysEarly,
    /// A repeated batch is applied again if it accepted no order.
    JudgeRepeatedAgain,
    /// A read index's lifetime counts from the response instead of from the request.
    ReadIndexDatedByAnswer,
    /// Units stay provisional when apply refuses their request.
    KeepProvisional,
    /// When a node's new session closes its old one, the old session's slices do not return to the pool.
    StrandSlices,
    /// A hold that is past its deadline can still be confirmed, until an entry marks it as expired.
    ConfirmPastDeadline,
    /// A late confirm does not count towards its buyer's limit.
    LateConfirmUncounted,
    /// An order is accepted although there are too few units, and takes what is left.
    SellWhatIsNotThere,
    /// A Desk admits one unit more than it has.
    AdmitBeyondSlice,
    /// An order is still processed after its deadline `apply_before`, instead of being refused as too late.
    ApplyTooLate,
    /// An order's id has the index of the entry before its own.
    IdOfTheEntryBefore,
    /// A cancelled order can be cancelled again, and returns its units again.
    CancelTwice,
    /// A Desk's response names the log index that opened its session, instead of the index of the entry that decided the request.
    AnswerIndexOfSession,
    /// The snapshot reader schedules the expiry of idempotency keys one time bucket too late.
    ReadDeadlinesLate,
    /// A Desk lets any number of requests wait.
    QueueWithoutBound,
    /// A Desk loses the requests that are queued for its next batch when its session closes, so they get no response.
    ForgetWaitersOfSession,
    /// A return adds one unit too many to the pool.
    ReturnUnitTooMany,
    /// A status change uses the order's lines as its node read them, although a part was returned since.
    TrustOldLines,
    /// The session of a removed member stays open, with its slices.
    KeepSessionOfRemoved,
    /// A second member's vote changes before the first change is complete.
    ChangeTwoVotes,
    /// The membership reconciler never ends joint consensus.
    StayJoint,
    /// A direct order is accepted while buyers wait in line.
    SellPastTheLine,
    /// After a draw, a waiting line is still served in the order of joining.
    ServeByTicket,
    /// A unit that returns to a sold-out SKU is not offered to its line.
    KeepReturnedUnit,
    /// A place that was served stays in the waiting line, so it can be served again.
    ServeTwice,
    /// A place is served although its buyer left.
    ServeLeftPlace,
    /// The draw includes those who joined after it had closed.
    CountLateJoiners,
    /// A snapshot omits which places were set aside, that is, still wait for units although their turn has come.
    ForgetAside,
    /// An ordinary order, outside the waiting line, takes units that are meant for a draw that nobody has joined yet.
    SellBeforeTheDraw,
    /// The hold time of offers can be shortened after the draw has closed.
    ShortenOffers,
    /// The public record blames the buyer for giving up a place or an offer, even if a shop or an operator did it.
    BlameTheBuyer,
    /// A place that was set aside and lowers its quantity stays in the queue of its old quantity.
    LowerInPlace,
    /// A buyer gets any number of tickets in one waiting line, instead of a limited share.
    TicketsWithoutShare,
    /// The audit log omits every third command of an operator.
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
    /// Order lines in the same sale are checked one by one instead of being added up.
    JudgeLinesApart,
    /// A partial return may name the implied line of a sale, instead of only the order's own lines.
    ReturnImpliedLine,
    /// A late confirm before the SKU's opening is accepted even if it exceeds the limits of the presales.
    LateConfirmPastPresale,
    /// A presale sells while the sale is stopped.
    PresaleIgnoresStop,
    /// A Desk checks only the SKUs that an order names, and ignores the sales above them.
    DeskForgetsSale,
    /// A place that was set aside is served once for each of its choices.
    ServeEachChoice,
    /// A place gets the last of its choices that has enough units, instead of the first.
    ServeLastChoice,
    /// When goods change, for example by a restock, the waiting line of their sale does not check whether it can now serve somebody.
    RestockWakesNobody,
    /// A place is called final although a held unit could serve it.
    FinalDespiteHolds,
    /// A forgotten order is cancelled on the basis of a stale read, although it may have been cancelled since.
    IgnoreSlot,
    /// The cancel of a remembered order does not write its cancel slot, so a stale cancel at any age can return the units again.
    SlotOnlyIfForgotten,
    /// The cancel of a forgotten order leaves no event.
    CancelWithoutEvent,
    /// The parameter `max_hold_ttl` can be lowered, although it must only rise.
    LowerLongestHold,
    /// Returned units do not reach the record of a retired SKU.
    ReturnSkipsRetired,
    /// Erasing an order removes personal data only from its `Accepted` event, and not from its later events.
    MaskOnlyAccepted,
    /// An erasure begins with the newest orders instead of the oldest, so a retry misses what an interrupted erasure has left.
    EraseNewestFirst,
    /// Erasing a place's buyer changes the place's receipt, which must stay as published.
    LoseReceipt,
    /// A seat map ignores the last leg of a journey.
    SkipLastLeg,
    /// A late confirm takes its seats although another order has them.
    LateConfirmTakesSold,
    /// The snapshot reader frees the blocked seats.
    SnapshotForgetsBlocks,
    /// A partial return frees the first seats of an order line, instead of the seats that it gives back.
    ReturnOtherSeat,
    /// A partial return frees no seats.
    ReturnUnitsOnly,
    /// A party may name a seat twice.
    SameSeatTwice,
    /// A late confirm takes its units, but not its seats.
    LateConfirmWithoutSeats,
    /// The last seat of a row counts as adjacent to the first seat of the next row.
    JoinOverAisle,
    /// The search for the best seats does not avoid leaving single free seats.
    StrandSingle,
    /// A Desk keeps using the cached result of a failed seat search after the seat map has changed.
    KeepFailedSearch,
    /// A Desk admits orders for seats without checking the seat map.
    DeskSkipsMap,
    /// A late confirm may use the presale of other buyers.
    LateConfirmInAnyPresale,
    /// An erasure drops the payment of a remembered order.
    EraseForgetsPayment,
    /// The cancel of an erased order does not lower the count of units that its buyer has bought.
    ErasedStaysCounted,
    /// `SetStock` is carried out although the current stock differs from `if_stock`, the stock that the caller has seen.
    IgnoreIfStock,
    /// A SKU goes on selling although its held and confirmed units exceed the stock that the warehouse has reported.
    ShortfallStaysOpen,
    /// A refused replacement leaves the seats of the old order free.
    SeatsStayFree,
    /// The fingerprint of a replacement includes what the node has read of the old order, which may differ in a retry.
    HashReadAt,
    /// A replacement of a held order restarts the hold time.
    RenewHold,
    /// An exchange takes units that the line could have given to a waiting buyer.
    SwapPastLine,
    /// A replaced order counts as cancelled, so its cancel succeeds and the shop refunds it.
    RefundReplaced,
    /// An entry processes any number of replacements, house seat orders and write-offs.
    EventsUnbounded,
    /// Writing off a seat lowers the stock of the order line's goods, instead of blocking the seat in the sale that has the seat plan.
    BlockOnGoods,
    /// A repeated cancel writes its units off again.
    WriteOffTwice,
    /// A party that accepts seats apart gets the first free seats, instead of those closest together.
    ApartFirstFree,
    /// The state does not remember the id of a removed seat plan that a SKU has used.
    ForgetPlanId,
    /// The cancel of a forgotten order is applied although the history that contains the order was dropped.
    RecallDropped,
    /// The end of a call-off unmarks its refunds.
    ForgetCallOff,
    /// Goods that move take their refunds out of the list of a call-off.
    ForgetMove,
    /// Goods that are called off are retired with their paid orders.
    RetireUnrefunded,
    /// Opening ends a halt although the SKU was closed during it.
    OpenEndsAnyHalt,
    /// A line treats paused goods as sold out.
    PausedIsSoldOut,
    /// A buyer who waits for called-off goods blocks orders of other goods.
    CalledOffBlocks,
    /// Putting a sale off also moves the times that have passed.
    PostponePast,
    /// A closed sale forgets the counts of imported buyers before it has sold.
    ForgetImportedCounts,
    /// The buyer of an entered order goes on waiting in the line.
    EnteredKeepsPlace,
    /// The units that an imported order has brought stay on sale when it is taken back.
    TakeBackKeepsUnits,
    /// Holds run on during an outage.
    OutageTakesHolds,
    /// A hold gains the length of every outage twice, without a bound.
    BonusUnbounded,
    /// The first entry after a restore counts as the end of an outage.
    RestoreIsOutage,
    /// Offers run on while their sale is postponed.
    PostponingTakesOffers,
    /// An extension until a time has no bound.
    UntilUnbounded,
    /// A late confirm takes capacity that a buyer of other goods waits for.
    LateTakesSharedCapacity,
    /// A late confirm gets other seats although its buyer had named hers.
    ReseatNamed,
    /// Staff can honour a payment that was refused.
    HonourRefused,
    /// A partial return makes no refund record.
    ReturnWithoutRefund,
    /// A cancel is applied although its order has got a payment since the node read it.
    RefundMissesPayment,
    /// A choice that can still be served is dropped from a place.
    DropLiveChoice,
    /// A set-aside place that gains a choice is not queued for it.
    NewChoiceNotQueued,
    /// A call-off also refunds the goods that it should spare.
    RefundSpared,
    /// A cancel of a call-off is applied although its decision was replaced, or the call-off has ended.
    CancelAfterCallOff,
    /// The decision of a call-off stays when the call-off ends.
    DecisionOutlastsCallOff,
    /// Goods that leave a called-off sale take its decision along.
    DecisionMovesAlong,
    /// A confirm looks for its payment only in its own order, and not in the rest of the chain.
    NoticeIgnoresChain,
    /// The shop is not told to refund a payment that arrives after its order was replaced and the last replacement was cancelled.
    KeepAfterCancel,
    /// The balance of a chain leaves out what its earlier records have refunded.
    BalanceForgetsRecords,
    /// A record takes more from a payment than is left of it.
    PartExceedsPayment,
    /// The fee is not refunded when the chain ends.
    FeeIsKept,
    /// An exchange for less makes no record.
    ExchangeKeepsDifference,
    /// A pending exchange is confirmed although its paid order has returned units since.
    ExchangeUndoesReturn,
    /// A direct order in a presale passes that presale's line.
    SellPastPresaleLine,
    /// The line of a presale makes offers beyond the presale's ceiling.
    LinePastCeiling,
    /// A presale of some goods sells the others too.
    PresaleSellsAll,
    /// A place that waits for the best that is left gets the worst.
    BestIsWorst,
    /// A waiting list keeps the places that did not ask to stay.
    AbsentStay,
    /// A repeated join gives a buyer who has paid a new place.
    RepeatedJoinBuysAgain,
    /// The clocks of holds run while a restored cluster catches up.
    CatchUpTakesHolds,
    /// A catch-up that is run again repeats an operator's change a second time.
    CatchUpRepeatsTwice,
    /// A catch-up brings an offer back, and leaves its buyer waiting in the line.
    CatchUpKeepsPlace,
    /// A catch-up leaves out the records of refused payments.
    CatchUpDropsRefusals,
    /// The refund of an order that came back gets another id than it had.
    CatchUpRenamesRefund,
    /// A payment that a lost time may have accepted is refunded without a person.
    RestoreRefundsBlindly,
}

#[cfg(feature = "planted-bugs")]
impl Planted {
    /// The bugs that the protocol simulation must detect: all of this crate, except for `RecallDropped` and those after it.
    pub const ALL: [Planted; 93] = [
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
        Planted::ReadIndexDatedByAnswer,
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
        Planted::SkipLastLeg,
        Planted::LateConfirmTakesSold,
        Planted::SnapshotForgetsBlocks,
        Planted::ReturnOtherSeat,
        Planted::ReturnUnitsOnly,
        Planted::SameSeatTwice,
        Planted::LateConfirmWithoutSeats,
        Planted::JoinOverAisle,
        Planted::StrandSingle,
        Planted::KeepFailedSearch,
        Planted::DeskSkipsMap,
        Planted::LateConfirmInAnyPresale,
        Planted::EraseForgetsPayment,
        Planted::ErasedStaysCounted,
        Planted::IgnoreIfStock,
        Planted::ShortfallStaysOpen,
        Planted::SeatsStayFree,
        Planted::HashReadAt,
        Planted::RenewHold,
        Planted::SwapPastLine,
        Planted::RefundReplaced,
        Planted::EventsUnbounded,
        Planted::BlockOnGoods,
        Planted::WriteOffTwice,
        Planted::ApartFirstFree,
        Planted::ForgetPlanId,
        Planted::ReturnWithoutRefund,
    ];
}
