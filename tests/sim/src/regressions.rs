//! Seeds that once found a bug. They run before all others.
//!
//! A seed only repeats its run in the same simulator. After a change of the random choices, look for new seeds.

/// A seed, and what it found.
pub const SEEDS: &[(u64, &str)] = &[
    (1_079, "a limit per buyer was told with the index of an entry that had changed it"),
    (2_608, "a key was called used at an index before that of its order"),
    (6_687, "of ten nodes that asked for one unit the lowest ids got it over and over, and the highest gave no definite answer"),
    (6_820, "a refill was promised at an index where there was none to come"),
    (7_616, "the same, when a Desk was told several entries at once"),
    (8_560, "of ten nodes that passed one unit around the last heard too late that the state is full"),
    (86, "a dead voter could not be removed while another removal waited for it, and so both waited for ever"),
    (582, "units for a changed weight were asked for once, and not again when a node returned fewer"),
    (5_951, "the local bound was demanded of a late confirm that names a payment"),
    (62_918, "a leader without a vote gave itself one along with that of another member"),
    (2_013_647, "what was collected for a buyer who wanted all that was left went back to nodes that had nothing"),
    (2_067_528, "of ten nodes that passed one unit around the last heard too late that the sale was stopped"),
    (1_000_029_302, "the last wanted voter died, and the simulated operator did not take back the demotion that blocked its replacement"),
];
