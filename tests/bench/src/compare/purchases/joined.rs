//! Joined purchases on three nodes and on one, at full speed and at a fixed rate, beside the other build and the databases.

use anyhow::Result;
use holdfast_harness::turn::Turn;

use super::long_run::{MEMORY, PEAK_MEMORY, SEALINGS, SNAPSHOTS, WRITTEN};
use super::side::{Side, rounds};
use super::{CLIENT, Figure, NODES, P99, RATE, Table};
use crate::compare::extra::Extra;
use crate::compare::row::Target;
use crate::compare::run::Compare;
use crate::generator::{LONGEST_CALL, LONGEST_WARM_CALL, P99_9};

const FIGURES: [(&str, Figure); 14] = [
    ("purchases a second", RATE),
    ("µs each, all servers", NODES),
    ("µs each, the client", CLIENT),
    ("µs each, serial time of apply", |one| one.serial_us.get("apply").copied()),
    ("p50, ms", |one| one.p50_ms),
    ("p99, ms", P99),
    (P99_9, |one| one.more.get(P99_9).copied()),
    (LONGEST_CALL, |one| one.more.get(LONGEST_CALL).copied()),
    (LONGEST_WARM_CALL, |one| one.more.get(LONGEST_WARM_CALL).copied()),
    (MEMORY, |one| one.more.get(MEMORY).copied()),
    (PEAK_MEMORY, |one| one.more.get(PEAK_MEMORY).copied()),
    (WRITTEN, |one| one.more.get(WRITTEN).copied()),
    (SNAPSHOTS, |one| one.more.get(SNAPSHOTS).copied()),
    (SEALINGS, |one| one.more.get(SEALINGS).copied()),
];

/// Measures the sides of `--sides`.
pub(in crate::compare) async fn measure(asked: &Compare, turn: &Turn) -> Result<Vec<Extra>> {
    let (table, mut rows) = (Table(rounds(asked, turn, &asked.sides).await?), Vec::new());
    let builds: [(&str, [Side; 2]); 4] = [
        ("three nodes", [Side::Three, Side::OtherThree]),
        ("one node", [Side::One, Side::OtherOne]),
        (&format!("at {} a second", asked.joined_rate), [Side::Rate, Side::OtherRate]),
        ("Rust client", [Side::Client, Side::OtherClient]),
    ];
    for (form, sides) in builds {
        rows.extend(FIGURES.into_iter().flat_map(|(name, figure)| table.of_builds(&format!("{form}: {name}"), sides, figure)));
    }
    let peers = [
        ("three nodes", "PostgreSQL, joined, three copies", [Side::Three, Side::ReplicatedPostgreSql], Some(2.5)),
        ("three nodes", "Redis, three copies, as usually run", [Side::Three, Side::UsualRedis], None),
        ("three nodes", "Redis, three copies, synced on two", [Side::Three, Side::DurableRedis], Some(3.0)),
        ("one node", "PostgreSQL, joined, one copy", [Side::One, Side::JoinedPostgreSql], Some(2.5)),
        ("one node", "Redis, pipelined, no HTTP", [Side::One, Side::JoinedRedis], None),
        ("Rust client", "PostgreSQL, a purchase at a time", [Side::Client, Side::PostgreSql], Some(5.0)),
        ("Rust client", "axum + Redis, single requests", [Side::Client, Side::Redis], None),
    ];
    for (form, peer, sides, aim) in peers {
        rows.extend(FIGURES.map(|(name, figure)| table.of(&format!("{peer}: {name}"), sides[1], figure)));
        rows.push(table.over(&format!("purchases a second, {form} ÷ {peer}"), sides, RATE, aim.map(Target::AtLeast)));
    }
    Ok(table.finish(rows))
}
