//! What a run measures: the values of `--only`.

use clap::ValueEnum;

/// One measurement.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Part {
    /// Single purchases for --seconds on new systems ÷ the build of --against, and ÷ SKIP LOCKED.
    Purchases,
    /// Single purchases ÷ those of axum with Redis.
    Redis,
    /// Joined purchases of each of --sides ÷ the build of --against, and ÷ the databases.
    Joined,
    /// Purchases of one process of each --shop.
    Sdks,
    /// Purchases for --rounds × --seconds without a pause: the last round ÷ the first, memory, and the nodes' warnings.
    Sustained,
    /// A node's processor time for a sold-out refusal, and for a read of availability.
    Refusals,
    /// Single orders ÷ those of the build of --against.
    Builds,
    /// Orders with a key and with tokens ÷ the same of the build of --against.
    BuildsKeys,
    /// Orders beside 500 readers of each public read at its largest ÷ beside 500 of one SKU.
    Crowds,
    /// What --floor measures.
    #[value(skip)]
    Floor,
}
