//! What is measured: one system under one load.

use std::collections::BTreeMap;
use std::fmt;

/// Who is measured.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum System {
    /// Three nodes of the product, the leader asked.
    Leader,
    /// The same, all three asked at once.
    Spread,
    /// The same with a shop's key, and with encryption between the nodes confirmed.
    Recommended,
    /// An axum service before Redis.
    Redis,
    /// Redis without that service, with pipelined calls.
    JoinedRedis,
    /// One `PostgreSQL`, without HTTP before it, with a row for each unit.
    SkipLocked,
    /// The same with one row for the stock, and many purchases in a statement.
    JoinedPostgreSql,
}

impl fmt::Display for System {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            System::Leader => f.write_str("Holdfast, leader"),
            System::Spread => f.write_str("Holdfast, all three"),
            System::Recommended => f.write_str("Holdfast, all three, keys, encrypted peers"),
            System::Redis => f.write_str("axum + Redis"),
            System::SkipLocked => f.write_str("PostgreSQL, SKIP LOCKED"),
            System::JoinedRedis => f.write_str("Redis, pipelined"),
            System::JoinedPostgreSql => f.write_str("PostgreSQL, many in a statement"),
        }
    }
}

/// What `wrk` asks it for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Load {
    /// Single orders of one unit over so many connections.
    Orders(u32),
    /// Purchases over so many connections: a hold with UUIDs, a reference and metadata, then a confirm with a payment id.
    Purchases(u32),
    /// Orders of a SKU that is sold out.
    SoldOut,
    /// What is left of a SKU.
    Availability,
}

/// What came of it.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Measured {
    /// Answers as expected, per second.
    pub per_second: f64,
    /// Half of the answers came within so many milliseconds; none if it was not looked at.
    pub p50_ms: Option<f64>,
    /// 99 of 100 did.
    pub p99_ms: Option<f64>,
    /// Other answers than expected, and none.
    pub unexpected: u64,
    /// Processor time in microseconds for each answer as expected, by process.
    pub processor_us: BTreeMap<String, f64>,
    /// The same by serial part, at the node where each is longest. Only for long runs of purchases.
    pub serial_us: BTreeMap<String, f64>,
    /// Figures that only some loads have, by their names in the table.
    pub more: BTreeMap<&'static str, f64>,
}

/// Under which name the generator's processor time stands.
pub const GENERATOR: &str = "generator";
