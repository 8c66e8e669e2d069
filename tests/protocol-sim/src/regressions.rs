//! Seeds that once found a bug. They run before all others.
//!
//! A seed only repeats its run in the same simulator. After a change of the random choices, look for new seeds.

/// A seed, and what it found. Add new ones at the end.
pub const SEEDS: &[(u64, &str)] = &[
    (1_079, "a limit per buyer was told with the index of an entry that had changed it"),
    (2_608, "a key was called used at an index before that of its order"),
    (6_687, "of ten nodes that asked for one unit the lowest ids got it over and over, and the highest gave no definite answer"),
    (6_820, "a refill was promised at an index where there was none to come"),
    (7_616, "the same, when a Desk was told several entries at once"),
    (8_560, "of ten nodes that passed one unit around the last heard too late that the state is full"),
    (86, "a dead voter could not be removed while another removal waited for it, and so both waited for ever"),
    (582, "units for a changed weight were asked for once, and not again when a node returned fewer"),
    (2_013_647, "what was collected for a buyer who wanted all that was left went back to nodes that had nothing"),
    (2_067_528, "of ten nodes that passed one unit around the last heard too late that the sale was stopped"),
    (1_000_029_302, "the last wanted voter died, and the simulated operator did not take back the demotion that blocked its replacement"),
    (5_951, "the local bound was demanded of a late confirm that names a payment"),
    (62_918, "a leader without a vote gave itself one along with that of another member"),
    (2_000_000_584, "a Desk promised units of a sale that it did not have, to an order beyond the bound on remembered ones"),
    (2_000_001_195, "a buyer read that one unit was left of goods that had entered a sold-out sale while the order waited"),
    (2_000_001_802, "an order was refused for a sale that its goods had left while it waited"),
    (2_000_001_981, "without a read index, an order of a sale itself claimed that sale's units, twice if it named goods of it too"),
    (46_342, "a leader without a vote dropped itself, instead of handing over"),
    (13_004, "the ledger did not know that a later opening stops the clock of an offer"),
    (1_963, "an order with a known key got an entry, although one of its order lines was sold out"),
    (2_569, "the ledger did not know that a replacement outdates a read of the order's history"),
];

/// So many of the first seeds are older than the simulator's payments, safeguards and sales.
const OLDER: usize = 11;

/// Whether a seed must draw none of these, to stay the run that it was.
pub(super) fn is_older(seed: u64) -> bool {
    SEEDS[..OLDER].iter().any(|(known, _)| *known == seed)
}

/// So many of the first seeds are older than cancels at any age.
const BEFORE_YEARS: usize = 17;

/// Whether a seed must draw none of those, to stay the run that it was.
pub(super) fn is_before_years(seed: u64) -> bool {
    SEEDS[..BEFORE_YEARS].iter().any(|(known, _)| *known == seed)
}

/// So many of the first seeds are older than seats and the erasure of paid orders.
const BEFORE_SEATS: usize = 17;

/// Whether a seed must draw neither, to stay the run that it was.
pub(super) fn is_before_seats(seed: u64) -> bool {
    SEEDS[..BEFORE_SEATS].iter().any(|(known, _)| *known == seed)
}

/// So many of the first seeds are older than replacements.
const BEFORE_CHANGES: usize = 17;

/// Whether a seed must draw none, to stay the run that it was.
pub(super) fn is_before_changes(seed: u64) -> bool {
    SEEDS[..BEFORE_CHANGES].iter().any(|(known, _)| *known == seed)
}
