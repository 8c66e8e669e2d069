//! The seeds draw every fault and every case that a judge needs.

use holdfast_simulation::{CHANGES_FROM, MISHAPS_FROM, OUTAGES_FROM, PHASES_FROM, SCENARIOS_FROM, SEARCHED_SEEDS as SEEDS, run};

/// What scenarios count when they have seen its effect.
const FAULTS_OF_SCENARIOS: [&str; 18] = [
    "test-copy-of-one",
    "test-copies-of-all",
    "test-cluster-dials-original",
    "clone-of-one",
    "clones-of-all",
    "restart-beside-copy",
    "image-of-one",
    "images-of-a-majority",
    "copied-before-join",
    "copied-after-join",
    "copied-before-restart",
    "other-cluster-met",
    "superseded-cluster-met",
    "starved-followers",
    "all-starved",
    "all-paused",
    "node-down-and-bad-links",
    "bad-links-of-two-nodes",
];

#[test]
fn every_fault_of_the_scenarios_fires() {
    let (mut missing, mut seeds) = (Vec::from(FAULTS_OF_SCENARIOS), SCENARIOS_FROM..SCENARIOS_FROM + SEEDS);
    while let Some(seed) = seeds.next().filter(|_| !missing.is_empty()) {
        let outcome = run(seed, false);
        assert_eq!(outcome.violations, Vec::<String>::new(), "seed {seed}");
        missing.retain(|kind| !outcome.counts.faults.contains_key(kind));
    }
    assert_eq!(missing, Vec::<&str>::new(), "not fired within {SEEDS} seeds");
}

/// The cases that give the rules of mishaps and of entered orders something to judge.
const MISHAPS_AND_ENTRIES: [&str; 23] = [
    "Mishaps: a basket refused in a pause",
    "Mishaps: a hold that a pause has lengthened",
    "Mishaps: an offer that a pause has lengthened",
    "Mishaps: a sale put off",
    "Mishaps: a removed buyer kept out",
    "Mishaps: a removal taken back",
    "Mishaps: a payment refunded by a call-off",
    "Mishaps: a payment refused and refunded after a call-off",
    "Mishaps: a call-off that the cluster finished",
    "Mishaps: a part of an order refunded by the cluster",
    "Mishaps: a call-off that keeps its orders",
    "Mishaps: an undecided call-off in the alarms",
    "Mishaps: a call-off decided after the upgrade",
    "Mishaps: a plain opening in a pause",
    "Mishaps: a plain opening in a call-off",
    "Mishaps: a purchase after the end of a call-off",
    "Entered: entered past a presale and a line",
    "Entered: refused by a rule that it did not name",
    "Entered: refused by the stock",
    "Entered: an import that brings its units",
    "Entered: an import repeated",
    "Entered: an import taken back",
    "Entered: an old import repeated after an erasure",
];

#[test]
fn every_mishap_and_every_kind_of_entered_order_is_drawn() {
    assert_drawn(&MISHAPS_AND_ENTRIES, MISHAPS_FROM);
}

/// The same for the rules of checkouts.
const CHECKOUTS: [&str; 8] = [
    "Checkouts: a hold extended until a time",
    "Checkouts: an earlier time that shortens no hold",
    "Checkouts: an extension beyond the bound refused",
    "Checkouts: a late payment reseated",
    "Checkouts: a payment for other units refunded",
    "Checkouts: a hold paid in time after a payment for other units",
    "Checkouts: an expired order honoured, and its notice accepted",
    "Checkouts: a refused payment not honoured",
];

#[test]
fn every_case_of_checkouts_is_drawn() {
    assert_drawn(&CHECKOUTS, OUTAGES_FROM);
}

/// The same for the books of an order.
const BOOKS: [&str; 14] = [
    "Books: a return with amounts",
    "Books: a cancel with amounts",
    "Books: a call-off with amounts",
    "Books: an exchange for less",
    "Books: a record with several parts",
    "Books: a record before the notice of its payment",
    "Books: money that had left",
    "Books: one of several payments that had left",
    "Books: a payment that had left before its notice",
    "Books: a payment for other lines",
    "Books: a payment without amounts for a reduced hold",
    "Books: a surcharge after the expiry of its exchange",
    "Books: a surcharge after the release of its exchange",
    "Changes: a pending exchange of seats",
];

#[test]
fn every_case_of_the_books_is_drawn() {
    assert_drawn(&BOOKS, CHANGES_FROM);
}

/// The same for the phases of a sale.
const PHASES: [&str; 10] = [
    "Phases: a presale's line refused before the upgrade",
    "Phases: an offer in a presale",
    "Phases: an order past a line refused",
    "Phases: a place over the limit",
    "Phases: a repeated join after paying",
    "Phases: a new place after paying",
    "Phases: a lapsed place taken up again",
    "Phases: an offer of the waiting list",
    "Phases: an offer of a line that was set again",
    "Phases: a draw verified after its presale",
];

#[test]
fn every_case_of_phases_is_drawn() {
    assert_drawn(&PHASES, PHASES_FROM);
}

#[test]
fn an_upgrade_finishes_and_a_node_is_killed_between_a_snapshot_and_its_purge() {
    assert_drawn(&["restart-for-upgrade", "upgrade-finished", "kill-before-purge"], 0);
}

fn assert_drawn(cases: &[&str], first: u64) {
    let (mut missing, mut seeds) = (cases.to_vec(), first..first + SEEDS);
    while let Some(seed) = seeds.next().filter(|_| !missing.is_empty()) {
        let outcome = run(seed, false);
        assert_eq!(outcome.violations, Vec::<String>::new(), "seed {seed}");
        missing.retain(|case| !outcome.counts.acts.contains_key(*case) && !outcome.counts.faults.contains_key(*case));
    }
    assert_eq!(missing, Vec::<&str>::new(), "not drawn within {SEEDS} seeds");
}
