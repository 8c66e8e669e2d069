//! Bugs planted in the core, one at a time: the simulator finds each, by what the bug breaks. Needs the feature of that name.

use holdfast_client::oracle::Invariant as Judged;
use holdfast_inventory::planted::Planted;
use holdfast_sim::{self as sim, Invariant};

/// A bug is found within so many seeds, or as many that all have lines, sales, cancels at any age, seats, or changes.
const SEEDS: u64 = 200;

/// What a bug is named for: any of these tells of it.
#[allow(clippy::too_many_lines, reason = "it names every bug")]
fn named_for(bug: Planted) -> &'static [Invariant] {
    match bug {
        Planted::AcknowledgeBeforeCommit => &[Invariant::Acknowledged],
        Planted::SkipSessionCheck | Planted::AcceptGap | Planted::JudgeRepeatedAgain => &[Invariant::Fencing],
        Planted::ExpireByWallClock => &[Invariant::LogTime, Invariant::ReplicasAgree],
        Planted::ForgetKeysInSnapshot => &[Invariant::OneOrderPerKey, Invariant::ReplicasAgree],
        Planted::ReturnStockTwice => &[Invariant::Conservation],
        Planted::HashOrder => &[Invariant::ReplicasAgree],
        Planted::LimitOffByOne | Planted::LateConfirmUncounted | Planted::JudgeLinesApart | Planted::ErasedStaysCounted => {
            &[Invariant::BuyerLimit]
        }
        Planted::LimitTooStrict | Planted::SoldOutWhileCutOff | Planted::ReadIndexDatedByAnswer | Planted::KeepFailedSearch => {
            &[Invariant::HonestRefusal]
        }
        Planted::EvictKeysEarly => &[Invariant::KeysKept],
        Planted::KeepProvisional | Planted::StrandSlices => &[Invariant::NothingStranded],
        Planted::ConfirmPastDeadline | Planted::OutageTakesHolds => &[Invariant::LogTime],
        Planted::SellWhatIsNotThere => &[Invariant::NoOversell],
        Planted::AdmitBeyondSlice => &[Invariant::LocalBound],
        Planted::ApplyTooLate => &[Invariant::NoPhantom],
        Planted::IdOfTheEntryBefore => &[Invariant::IdsGrow],
        Planted::CancelTwice
        | Planted::TrustOldLines
        | Planted::ReturnImpliedLine
        | Planted::IgnoreSlot
        | Planted::SlotOnlyIfForgotten
        | Planted::CancelWithoutEvent
        | Planted::ReturnSkipsRetired => &[Invariant::OneLife],
        Planted::AnswerIndexOfSession => &[Invariant::RealTime],
        Planted::ReadDeadlinesLate | Planted::ForgetAside | Planted::ForgetPlanId => &[Invariant::SnapshotIsReplay],
        Planted::QueueWithoutBound | Planted::TicketsWithoutShare | Planted::EventsUnbounded => &[Invariant::Bounded],
        Planted::ForgetWaitersOfSession => &[Invariant::Live],
        Planted::ReturnUnitTooMany
        | Planted::LateConfirmSkipsSale
        | Planted::LateConfirmTakesSold
        | Planted::SameSeatTwice
        | Planted::LateConfirmWithoutSeats => &[Invariant::NoPanic],
        Planted::KeepSessionOfRemoved => &[Invariant::RemovedHasNothing],
        Planted::ChangeTwoVotes => &[Invariant::OneVoteAtATime],
        Planted::StayJoint => &[Invariant::ChangesEnd],
        Planted::SellPastTheLine | Planted::ServeByTicket | Planted::SellBeforeTheDraw | Planted::SwapPastLine => &[Invariant::InTurn],
        Planted::ShortenOffers => &[Invariant::LineGuarded],
        Planted::BlameTheBuyer => &[Invariant::TrueRecord],
        Planted::LowerInPlace => &[Invariant::NoIdleUnit, Invariant::InTurn],
        Planted::KeepReturnedUnit | Planted::RestockWakesNobody => &[Invariant::NoIdleUnit],
        Planted::ServeTwice | Planted::ServeLeftPlace | Planted::ServeEachChoice => &[Invariant::OnePlace],
        Planted::CountLateJoiners | Planted::LoseReceipt => &[Invariant::FairDraw],
        // Not in `Planted::ALL`: the tests of remedies in `inventory` catch these, and this simulator three of them.
        Planted::ForgetCallOff
        | Planted::ForgetMove
        | Planted::RetireUnrefunded
        | Planted::OpenEndsAnyHalt
        | Planted::PausedIsSoldOut
        | Planted::CalledOffBlocks
        | Planted::PostponePast
        | Planted::ForgetImportedCounts
        | Planted::EnteredKeepsPlace => &[Invariant::RemedyIsExact, Invariant::InTurn, Invariant::BestChoice],
        Planted::ForgetActs => &[Invariant::ActsRecorded],
        Planted::OverwritePolicy => &[Invariant::RevokedStays],
        Planted::KeepBothPayments | Planted::EraseForgetsPayment => &[Invariant::OnePayment],
        Planted::ReturnSkipsSale | Planted::MoveSoldGoods => &[Invariant::SaleAddsUp],
        Planted::LateConfirmPastPresale | Planted::LateConfirmInAnyPresale | Planted::PresaleIgnoresStop => &[Invariant::OnSale],
        Planted::DeskForgetsSale | Planted::DeskSkipsMap => &[Invariant::QuietWhenSoldOut],
        Planted::ServeLastChoice => &[Invariant::BestChoice],
        Planted::FinalDespiteHolds => &[Invariant::LosersKnow],
        Planted::LowerLongestHold => &[Invariant::SettingsHold],
        Planted::MaskOnlyAccepted => &[Invariant::ErasedIsGone],
        Planted::EraseNewestFirst => &[Invariant::ErasureFinishes],
        Planted::SkipLastLeg
        | Planted::SnapshotForgetsBlocks
        | Planted::ReturnOtherSeat
        | Planted::ReturnUnitsOnly
        | Planted::SeatsStayFree => &[Invariant::TrueMap],
        Planted::JoinOverAisle | Planted::StrandSingle | Planted::ApartFirstFree => &[Invariant::BestSeats],
        Planted::IgnoreIfStock | Planted::ShortfallStaysOpen | Planted::BlockOnGoods | Planted::WriteOffTwice => &[Invariant::ExactStock],
        Planted::HashReadAt => &[Invariant::OneOrderPerKey],
        Planted::RenewHold => &[Invariant::NoRenewal],
        Planted::RefundReplaced => &[Invariant::OneSuccessor],
        // Not in `Planted::ALL`: this simulator has no files to delete, no staff and no new choices. Tests of `inventory` catch them.
        Planted::RecallDropped
        | Planted::TakeBackKeepsUnits
        | Planted::BonusUnbounded
        | Planted::RestoreIsOutage
        | Planted::PostponingTakesOffers
        | Planted::UntilUnbounded
        | Planted::LateTakesSharedCapacity
        | Planted::ReseatNamed
        | Planted::HonourRefused
        | Planted::RefundSpared
        | Planted::CancelAfterCallOff
        | Planted::DecisionOutlastsCallOff
        | Planted::DecisionMovesAlong
        | Planted::NoticeIgnoresChain
        | Planted::KeepAfterCancel
        | Planted::BalanceForgetsRecords
        | Planted::PartExceedsPayment
        | Planted::FeeIsKept
        | Planted::ExchangeKeepsDifference
        | Planted::ExchangeUndoesReturn
        | Planted::SellPastPresaleLine
        | Planted::LinePastCeiling
        | Planted::PresaleSellsAll
        | Planted::BestIsWorst
        | Planted::AbsentStay
        | Planted::RepeatedJoinBuysAgain
        | Planted::CatchUpTakesHolds
        | Planted::CatchUpRepeatsTwice
        | Planted::CatchUpKeepsPlace
        | Planted::CatchUpDropsRefusals
        | Planted::CatchUpRenamesRefund
        | Planted::RestoreRefundsBlindly
        | Planted::DropLiveChoice
        | Planted::NewChoiceNotQueued => &[],
        Planted::ReturnWithoutRefund | Planted::RefundMissesPayment => &[Invariant::OneRefund],
    }
}

#[test]
#[ignore = "plants bugs"]
fn every_planted_bug_is_caught_by_what_it_breaks() {
    let missed: Vec<Planted> = std::thread::scope(|scope| {
        let searches: Vec<_> = Planted::ALL.into_iter().map(|bug| (bug, scope.spawn(move || search(bug)))).collect();
        searches.into_iter().filter_map(|(bug, found)| (!found.join().unwrap()).then_some(bug)).collect()
    });
    assert_eq!(missed, Vec::<Planted>::new(), "not caught within {SEEDS} seeds");
}

#[test]
#[ignore = "plants bugs"]
fn harmful_remedies_are_caught() {
    for bug in [Planted::OpenEndsAnyHalt, Planted::PausedIsSoldOut, Planted::PostponePast] {
        sim::plant(Some(bug));
        let mut found = (0..SEEDS).filter_map(|seed| sim::run(sim::REMEDIES_FROM + seed, false).violation);
        assert!(found.any(|violation| named_for(bug).contains(&violation.invariant)), "{bug:?}");
    }
}

/// Looks for the bug seed by seed, on this thread, where it is planted. Prints what caught it.
fn search(bug: Planted) -> bool {
    sim::plant(Some(bug));
    let mut ranges = [0, sim::LINES_FROM, sim::SALES_FROM, sim::YEARS_FROM, sim::SEATS_FROM, sim::CHANGES_FROM];
    // The bugs of changes are found soonest where every seed has changes.
    ranges.rotate_right(usize::from((Planted::IgnoreIfStock as usize..=Planted::ForgetPlanId as usize).contains(&(bug as usize))));
    for seed in ranges.into_iter().flat_map(|first| first..first + SEEDS) {
        if let Some(violation) = sim::run(seed, false).violation.filter(|violation| named_for(bug).contains(&violation.invariant)) {
            println!("{bug:?} → seed {seed} → {violation}");
            return true;
        }
    }
    false
}

/// The bugs that show in what buyers heard and in what the log tells, and as what. The others are seen by who looks inside: at slices,
/// keys, queues, replicas, or at the clock of a single refusal.
const FOR_THE_ORACLE: [(Planted, &[Judged]); 16] = [
    (Planted::AcknowledgeBeforeCommit, &[Judged::I5]),
    (Planted::SkipSessionCheck, &[Judged::I6, Judged::I16]),
    (Planted::ExpireByWallClock, &[Judged::I5, Judged::I13]),
    (Planted::ForgetKeysInSnapshot, &[Judged::I8]),
    (Planted::ReturnStockTwice, &[Judged::I2]),
    (Planted::LimitOffByOne, &[Judged::I11]),
    (Planted::LimitTooStrict, &[Judged::I11]),
    (Planted::AcceptGap, &[Judged::I6]),
    (Planted::JudgeRepeatedAgain, &[Judged::I6, Judged::I16]),
    (Planted::ConfirmPastDeadline, &[Judged::I13]),
    (Planted::LateConfirmUncounted, &[Judged::I11]),
    (Planted::SellWhatIsNotThere, &[Judged::I2]),
    (Planted::ApplyTooLate, &[Judged::I7]),
    (Planted::IdOfTheEntryBefore, &[Judged::I10]),
    (Planted::CancelTwice, &[Judged::I12]),
    (Planted::AnswerIndexOfSession, &[Judged::I10]),
];

#[test]
#[ignore = "plants bugs"]
fn the_oracle_alone_finds_the_planted_bugs_that_buyers_and_the_log_can_show() {
    let missed: Vec<Planted> = std::thread::scope(|scope| {
        let searches: Vec<_> =
            FOR_THE_ORACLE.into_iter().map(|(bug, named)| (bug, scope.spawn(move || search_by_oracle(bug, named)))).collect();
        searches.into_iter().filter_map(|(bug, found)| (!found.join().unwrap()).then_some(bug)).collect()
    });
    assert_eq!(missed, Vec::<Planted>::new(), "not found by the oracle within {SEEDS} seeds");
}

/// Where the oracle's search begins. That a late confirm is not counted shows in what a buyer has only if he buys again later and is
/// within his limit by the wrong count alone: in one run of some 4,000 to 9,000.
fn first_for_the_oracle(bug: Planted) -> u64 {
    if bug == Planted::LateConfirmUncounted { 10_700 } else { 0 }
}

/// Looks for the bug as [`search`] does, with the oracle as the only judge.
fn search_by_oracle(bug: Planted, named: &[Judged]) -> bool {
    sim::plant(Some(bug));
    for seed in first_for_the_oracle(bug)..first_for_the_oracle(bug) + SEEDS {
        let judgement = sim::judged_by_oracle_alone(seed);
        let told = judgement.map_or_default(|judgement| judgement.violations);
        if let Some(violation) = told.into_iter().find(|violation| named.contains(&violation.invariant)) {
            println!("{bug:?} → seed {seed} → the oracle: {:?}: {}", violation.invariant, violation.told);
            return true;
        }
    }
    false
}

#[test]
#[ignore = "plants bugs"]
fn without_a_planted_bug_nothing_is_found() {
    sim::plant(None);
    for seed in 0..SEEDS / 4 {
        assert_eq!(sim::run(seed, false).violation, None, "seed {seed}");
    }
}
