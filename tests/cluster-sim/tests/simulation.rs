//! Tests of the simulation itself: it is repeatable, finds nothing in the correct product, and finds planted bugs.

#![allow(clippy::unwrap_used, reason = "a test that cannot go on fails")]

mod drawn;

use std::process::Command;

use holdfast_inventory::planted::{self, Planted as Core};
use holdfast_raft::planted::{self as in_raft, Planted as Raft};
use holdfast_simulation::{
    BURSTS_FROM, CHANGES_FROM, HALF_BROKEN_FROM, LINES_FROM, MISHAPS_FROM, OFFERS_FROM, OUTAGES_FROM, Outcome, PHASES_FROM, Planted,
    SALES_FROM, SCENARIOS_FROM, SEARCHED_SEEDS as SEEDS, SEATS_FROM, YEARS_FROM, plant, run, trace,
};
use holdfast_storage::planted::{self as in_storage, Planted as Storage};

/// Seeds that once found a bug.
const REGRESSIONS: [(u64, &str); 12] = [
    (102, "one failed sync of a small received snapshot kept its node from selling for five seconds"),
    (189, "the oracle took the index of an erasure's search for that of its entry"),
    (247, "a node whose hello a leader had not answered before it lost power waited five seconds for that answer"),
    (248, "a node that was removed soon after a restart kept the units of its earlier process for ten seconds"),
    (282, "a leader waited for a peer without power to install its snapshot, and sent nothing after it came back"),
    (649, "units that were granted to a node while it was drained stayed there for ten seconds"),
    (852, "the simulator took two stops of a joining node for refusals, and never started it again"),
    (1038, "a leader without a quorum said that it had queued what consensus dropped: its node sold nothing for five seconds"),
    (1111, "the oracle did not know that a hold is over by the stamp before it is swept"),
    (2403, "a session that was opened while audits were asked for was judged by those before"),
    (2642, "a node that had asked a leader without power for its session asked nobody else for five seconds"),
    (10_347, "two wrong wall clocks of five were the median of the three that were measured, and the cluster clock was stepped"),
];

/// Runs on a new thread, as each test does, because a simulation keeps its state in thread-local variables.
fn kept(seed: u64) -> Outcome {
    std::thread::spawn(move || run(seed, true)).join().unwrap()
}

#[test]
fn a_seed_repeats_byte_for_byte() {
    for seed in (0..12).chain(SCENARIOS_FROM + 1..SCENARIOS_FROM + 9).chain(MISHAPS_FROM..MISHAPS_FROM + 2).chain([
        BURSTS_FROM,
        OFFERS_FROM,
        OUTAGES_FROM,
        PHASES_FROM,
    ]) {
        let (one, two) = (kept(seed), kept(seed));
        assert!(one.lines > 1_000, "seed {seed} told {} lines", one.lines);
        assert_eq!(trace::difference(&one.text, &two.text), None, "seed {seed}");
        assert_eq!(one.hash, two.hash);
    }
}

#[test]
fn seeds_differ() {
    assert_ne!(kept(1).hash, kept(2).hash);
}

#[test]
fn seeds_that_found_something_are_clean() {
    for (seed, found) in REGRESSIONS {
        assert_eq!(run(seed, false).violations, Vec::<String>::new(), "seed {seed}: {found}");
    }
}

#[test]
fn without_a_planted_bug_nothing_is_found() {
    for seed in 0..SEEDS / 4 {
        assert_eq!(run(seed, false).violations, Vec::<String>::new(), "seed {seed}");
    }
}

#[test]
fn every_planted_bug_of_disks_is_found() {
    let missed: Vec<Planted> = Planted::ALL.into_iter().filter(|bug| !is_found(bug)).collect();
    assert_eq!(missed, [], "not found within {SEEDS} seeds");
}

/// Bugs that show in a whole node. The simulation of the protocol finds the first two as well. No run here lasts until a session is
/// reclaimed while its node is alive, so bugs that need this are left to the other simulation. Other bugs of changing members stay hidden
/// behind a second guard here: see the tests of members and membership reconciler.
const IN_THE_CORE: [Core; 5] =
    [Core::AcknowledgeBeforeCommit, Core::ForgetKeysInSnapshot, Core::StayJoint, Core::ForgetActs, Core::OverwritePolicy];

#[test]
fn planted_bugs_of_the_core_are_found() {
    let missed: Vec<Core> = IN_THE_CORE.into_iter().filter(|bug| !is_found(bug)).collect();
    assert_eq!(missed, [], "not found within {SEEDS} seeds");
}

/// Searched for among the seeds that all have a line.
const IN_THE_LINE: [Core; 7] = [
    Core::SellPastTheLine,
    Core::ServeByTicket,
    Core::KeepReturnedUnit,
    Core::ServeTwice,
    Core::ServeLeftPlace,
    Core::CountLateJoiners,
    Core::ForgetAside,
];

#[test]
fn planted_bugs_of_the_line_are_found() {
    let missed: Vec<Core> = IN_THE_LINE.into_iter().filter(|bug| !is_found(bug)).collect();
    assert_eq!(missed, [], "not found within {SEEDS} seeds");
}

/// Searched for among the seeds that all have sales. No sale here is stopped, and no goods move.
const IN_SALES: [Core; 9] = [
    Core::ReturnSkipsSale,
    Core::LateConfirmSkipsSale,
    Core::JudgeLinesApart,
    Core::LateConfirmPastPresale,
    Core::LateConfirmInAnyPresale,
    Core::ServeEachChoice,
    Core::ServeLastChoice,
    Core::RestockWakesNobody,
    Core::FinalDespiteHolds,
];

#[test]
fn planted_bugs_of_sales_are_found() {
    let missed: Vec<Core> = IN_SALES.into_iter().filter(|bug| !is_found(bug)).collect();
    assert_eq!(missed, [], "not found within {SEEDS} seeds");
}

/// Searched for among the seeds that all have a past season. One command erases a whole guest here, and no draw with one is verified.
const IN_THE_PAST: [Core; 5] =
    [Core::IgnoreSlot, Core::CancelWithoutEvent, Core::ReturnSkipsRetired, Core::MaskOnlyAccepted, Core::EraseForgetsPayment];
/// The same for bugs outside the core, which the simulation of the protocol cannot reach.
const IN_RAFT: [Raft; 2] = [Raft::ForgetMaskAtInstall, Raft::SequenceByOwnSecret];
/// No run fills a segment of the log, so none has a spare one: see the tests of storage for `KeepSpareSegment`.
const IN_STORAGE: [Storage; 2] = [Storage::JournalNotSynced, Storage::SledTrustedAfterCrash];

#[test]
fn planted_bugs_of_the_years_are_found() {
    let core: Vec<Core> = IN_THE_PAST.into_iter().filter(|bug| !is_found(bug)).collect();
    let raft: Vec<Raft> = IN_RAFT.into_iter().filter(|bug| !is_found(bug)).collect();
    let storage: Vec<Storage> = IN_STORAGE.into_iter().filter(|bug| !is_found(bug)).collect();
    assert_eq!((core, raft, storage), Default::default(), "not found within {SEEDS} seeds");
}

/// Searched for among the seeds that have seats. No wrong wish passes the HTTP interface, and the oracle does not know the best seats.
const IN_SEATS: [Core; 8] = [
    Core::SkipLastLeg,
    Core::LateConfirmTakesSold,
    Core::SnapshotForgetsBlocks,
    Core::ReturnOtherSeat,
    Core::ReturnUnitsOnly,
    Core::LateConfirmWithoutSeats,
    Core::JoinOverAisle,
    Core::KeepFailedSearch,
];

#[test]
fn planted_bugs_of_seats_are_found() {
    let missed: Vec<Core> = IN_SEATS.into_iter().filter(|bug| !is_found(bug)).collect();
    assert_eq!(missed, [], "not found within {SEEDS} seeds");
}

/// Searched for among the seeds that change orders. They have no line, close no SKU for a shortfall, and do not judge the best seats.
const IN_CHANGES: [Core; 13] = [
    Core::IgnoreIfStock,
    Core::SeatsStayFree,
    Core::HashReadAt,
    Core::RenewHold,
    Core::RefundReplaced,
    Core::BlockOnGoods,
    Core::WriteOffTwice,
    Core::ForgetPlanId,
    Core::BalanceForgetsRecords,
    Core::PartExceedsPayment,
    Core::FeeIsKept,
    Core::ExchangeKeepsDifference,
    Core::ExchangeUndoesReturn,
];

#[test]
fn planted_bugs_of_changes_are_found() {
    let missed: Vec<Core> = IN_CHANGES.into_iter().filter(|bug| !is_found(bug)).collect();
    assert_eq!(missed, [], "not found within {SEEDS} seeds");
}

/// Searched for among the seeds that all have a half-broken node.
const IN_LINKS: [Raft; 2] = [Raft::KeepBadLeader, Raft::HideBadLinks];

#[test]
fn planted_bugs_of_links_are_found() {
    let missed: Vec<Raft> = IN_LINKS.into_iter().filter(|bug| !is_found(bug)).collect();
    assert_eq!(missed, [], "not found within {SEEDS} seeds");
}

/// Searched for among the seeds that have checkouts. A node's look at history hides `HonourRefused` from nearly all requests.
const IN_CHECKOUTS: [Core; 2] = [Core::UntilUnbounded, Core::ReseatNamed];

#[test]
fn planted_bugs_of_checkouts_are_found() {
    let missed: Vec<Core> = IN_CHECKOUTS.into_iter().filter(|bug| !is_found(bug)).collect();
    assert_eq!(missed, [], "not found within {SEEDS} seeds");
}

/// Searched for among the seeds that have phases.
const IN_PHASES: [Core; 6] = [
    Core::SellPastPresaleLine,
    Core::LinePastCeiling,
    Core::PresaleSellsAll,
    Core::BestIsWorst,
    Core::AbsentStay,
    Core::RepeatedJoinBuysAgain,
];

#[test]
fn planted_bugs_of_phases_are_found() {
    let missed: Vec<Core> = IN_PHASES.into_iter().filter(|bug| !is_found(bug)).collect();
    assert_eq!(missed, [], "not found within {SEEDS} seeds");
}

/// Searched for among the seeds that have mishaps. No goods move here, and few steps are under way when a call-off ends.
const IN_CALL_OFFS: [Core; 2] = [Core::RefundSpared, Core::DecisionOutlastsCallOff];

#[test]
fn planted_bugs_of_call_offs_are_found() {
    let missed: Vec<Core> = IN_CALL_OFFS.into_iter().filter(|bug| !is_found(bug)).collect();
    assert_eq!(missed, [], "not found within {SEEDS} seeds");
}

/// Searched for among the seeds that all have a scenario.
const IN_SCENARIOS: [Raft; 5] =
    [Raft::AdmitAnyCaller, Raft::ObeyAnyCaller, Raft::RecordBeforeAsking, Raft::WaitWithoutBound, Raft::KeepStuckLeader];

#[test]
fn planted_bugs_of_the_safeguards_are_found() {
    let missed: Vec<Raft> = IN_SCENARIOS.into_iter().filter(|bug| !is_found(bug)).collect();
    assert_eq!(missed, [], "not found within {SEEDS} seeds");
}

/// For each bug, a seed that has caught it. The search tries that one first, so a stale line only costs time.
const FOUND_AT: &str = include_str!("found_at.txt");

/// The environment variable that passes the bug to the child process.
const PLANTED: &str = "HOLDFAST_PLANT";

/// Searches in a child process with the planted bug, because a panicking node may end the simulation; that counts as found. Prints what
/// caught the bug.
fn is_found(bug: &dyn std::fmt::Debug) -> bool {
    let mut search = Command::new(std::env::current_exe().unwrap());
    search.args(["search_for_what_is_planted", "--exact", "--ignored", "--nocapture"]).env(PLANTED, format!("{bug:?}"));
    let output = search.output().unwrap();
    let said = String::from_utf8_lossy(&output.stdout);
    let told = said.lines().find(|line| line.contains(" → seed "));
    // A failed assertion in apply ends the process with the exit code of a node's fault.
    let is_dead = output.status.code().is_none_or(|code| code == holdfast_node_process::exit::Exit::Disk as i32);
    let died = is_dead.then(|| format!("{bug:?} → the process died: {}", output.status));
    println!("{}", told.map(str::to_owned).or(died.clone()).unwrap_or_default());
    told.is_some() || died.is_some()
}

#[test]
#[ignore = "is run by the tests of planted bugs, each in a process of its own"]
fn search_for_what_is_planted() {
    let Ok(name) = std::env::var(PLANTED) else { return };
    let name = name.as_str();
    plant(named(name, Planted::ALL));
    let core = [&IN_THE_CORE[..], &IN_THE_LINE, &IN_SALES, &IN_THE_PAST, &IN_SEATS, &IN_CHANGES, &IN_CHECKOUTS, &IN_CALL_OFFS, &IN_PHASES];
    planted::plant(named(name, core.concat()));
    in_raft::plant(named(name, IN_RAFT.into_iter().chain(IN_LINKS).chain(IN_SCENARIOS)));
    in_storage::plant(named(name, IN_STORAGE));
    let first = if named(name, Planted::ALL).is_some() || named(name, IN_THE_CORE).is_some() {
        0
    } else if named(name, IN_THE_LINE).is_some() {
        LINES_FROM
    } else if named(name, IN_SALES).is_some() {
        SALES_FROM
    } else if named(name, IN_SEATS).is_some() {
        SEATS_FROM
    } else if named(name, IN_CHANGES).is_some() {
        CHANGES_FROM
    } else if named(name, IN_CHECKOUTS).is_some() {
        OUTAGES_FROM
    } else if named(name, IN_CALL_OFFS).is_some() {
        MISHAPS_FROM
    } else if named(name, IN_PHASES).is_some() {
        PHASES_FROM
    } else if named(name, IN_LINKS).is_some() {
        HALF_BROKEN_FROM
    } else if named(name, IN_SCENARIOS).is_some() {
        SCENARIOS_FROM
    } else {
        YEARS_FROM
    };
    let hint = FOUND_AT.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' ')?.parse().ok());
    let found =
        hint.into_iter().chain(first..first + SEEDS).find_map(|seed| run(seed, false).violations.first().map(|told| (seed, told.clone())));
    if let Some((seed, told)) = found {
        println!("{name} → seed {seed} → {told}");
    }
}

fn named<B: std::fmt::Debug>(name: &str, bugs: impl IntoIterator<Item = B>) -> Option<B> {
    bugs.into_iter().find(|bug| format!("{bug:?}") == name)
}
