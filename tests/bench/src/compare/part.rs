//! What a run can be held to, with `--only`.

use clap::ValueEnum;

/// A group of cells that stand beside each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Part {
    /// Orders at 100, 256 and 1,024 connections, on the leader, on a follower, on all three.
    Orders,
    /// Refusals of a SKU that is sold out.
    SoldOut,
    /// What is left of a SKU.
    Availability,
    /// Orders that are confirmed at once.
    Pairs,
    /// One connection, beside the disk.
    Single,
    /// Batches of 8,192.
    Batches,
    /// Purchases ÷ etcd's.
    Etcd,
    /// Purchases ÷ those of axum with Redis.
    Redis,
    /// Purchases ÷ those of a database with one hot row.
    Postgresql,
    /// The same with a row for each unit.
    SkipLocked,
    /// Purchases for --seconds on new systems ÷ bare ones, ÷ SKIP LOCKED and ÷ the build of --against. Not in a usual run.
    Purchases,
    /// Purchases that are paid in random order among --open-holds, with their serial time, ÷ the build of --against. Not in a usual run.
    PaidLater,
    /// Joined purchases of each of --sides ÷ the build of --against, and ÷ the databases. Not in a usual run.
    Joined,
    /// Purchases of one process of each --shop. Not in a usual run.
    Sdks,
    /// Purchases for --rounds × --seconds without a pause: the last round ÷ the first, memory, and the nodes' warnings. Not in a usual run.
    Sustained,
    /// Millions of orders, many SKUs, a restart. Not in a usual run.
    Growth,
    /// Single orders ÷ those of the build of --against. Not in a usual run.
    Builds,
    /// The same for the time of a lone purchase. Not in a usual run.
    BuildsLone,
    /// The same for memory and latency, with both at once at --rate for --rounds × --seconds. Not in a usual run.
    BuildsSustained,
    /// Orders with a key and with tokens ÷ the same of the build of --against. Not in a usual run.
    BuildsKeys,
    /// Orders of twelve sizes in a sale ÷ orders of a plain SKU. Not in a usual run.
    Sales,
    /// Orders of the best seat in a stadium ÷ orders of a plain SKU. Not in a usual run.
    Seats,
    /// Orders behind nginx with 1 % reads ÷ without. Not in a usual run.
    Reads,
    /// Orders beside 500 readers of each public read at its largest ÷ beside 500 of one SKU. Not in a usual run.
    Crowds,
    /// What --floor measures.
    #[value(skip)]
    Floor,
}

impl Part {
    /// Every part of a usual run: the others take minutes.
    pub const USUAL: [Part; 10] = [
        Part::Orders,
        Part::SoldOut,
        Part::Availability,
        Part::Pairs,
        Part::Single,
        Part::Batches,
        Part::Etcd,
        Part::Redis,
        Part::Postgresql,
        Part::SkipLocked,
    ];

    /// Whether it needs Holdfast's purchases at their plateau beside it.
    pub fn is_peer(self) -> bool {
        matches!(self, Part::Etcd | Part::Redis | Part::Postgresql | Part::SkipLocked)
    }

    /// Whether it runs once for each of `--syncs`.
    pub fn slows_syncs(self) -> bool {
        self.is_peer() || self == Part::Builds
    }
}
