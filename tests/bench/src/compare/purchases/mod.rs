//! Whole purchases in the recommended set-up, beside other builds and other systems.
//!
//! The cost of a purchase grows with what a system has stored, and some of it comes seconds late. So each figure has a new system to itself,
//! and the sides do not alternate in slices. Such rounds are too few for an interval: the ratios have aims, and only the counts are bounds.
//!
//! | module | holds |
//! |---|---|
//! | `side` | how each side of a round is measured |
//! | `joined`, `long_run` | the table of joined purchases; one run through snapshots and a sealing |
//! | `shop` | one process with an SDK |
//! | `sustained` | one long run: its end ÷ its start |

pub(super) mod joined;
mod long_run;
mod shop;
mod side;
pub(super) mod sustained;

use anyhow::{Result, ensure};
use holdfast_harness::turn::Turn;

pub use self::side::Side;
use self::side::{Round, WRITER, rounds};
use super::cell::{GENERATOR, Measured};
use super::extra::Extra;
use super::holdfast::FOLLOWERS;
use super::row::Target;
use super::run::Compare;
use super::sides::nodes_us;
use crate::start::Verdict;

type Figure = fn(&Measured) -> Option<f64>;

const RATE: Figure = |one| Some(one.per_second);
const P99: Figure = |one| one.p99_ms;
const NODES: Figure = |one| Some(nodes_us(one));
const CLIENT: Figure = |one| one.processor_us.get(GENERATOR).copied();

/// Single requests beside the other `sides`.
pub(super) async fn single(asked: &Compare, turn: &Turn, sides: &[Side]) -> Result<Vec<Extra>> {
    Ok(rows(&Table(rounds(asked, turn, sides).await?), asked.at_least, asked.leader))
}

/// `at_least` is the aim for the ratio to the other build. A follower has a time of its own only if nobody asks it.
fn rows(table: &Table, at_least: Option<f64>, asks_leader: bool) -> Vec<Extra> {
    let writer: Figure = |one| one.serial_us.get(WRITER).copied();
    let follower: Figure = |one| FOLLOWERS.iter().map(|name| Some(one.processor_us.get(*name)? / 2.0)).sum();
    let over = |name: &str, side, figure, aim| table.over(name, [Side::Purchases, side], figure, aim);
    let mut rows = vec![
        table.of("purchases a second", Side::Purchases, RATE),
        table.of("… p99 of their requests, ms", Side::Purchases, P99),
        table.of("… µs each, all nodes", Side::Purchases, NODES),
        table.of("… µs each, writer of the order log", Side::Purchases, writer),
        over("purchases ÷ the other build", Side::OtherBuild, RATE, at_least.map(Target::AtLeast)),
        table.of("… a second, the other build", Side::OtherBuild, RATE),
        over("writer's time a purchase ÷ the other build", Side::OtherBuild, writer, None),
        table.of("… µs, the other build", Side::OtherBuild, writer),
        over("purchases ÷ PostgreSQL, SKIP LOCKED", Side::PostgreSql, RATE, Some(Target::AtLeast(2.7))),
        table.of("… a second, PostgreSQL", Side::PostgreSql, RATE),
        over("purchases ÷ axum + Redis", Side::Redis, RATE, Some(Target::AtLeast(2.0))),
        table.of("… a second, axum + Redis", Side::Redis, RATE),
    ];
    if asks_leader {
        rows.extend(table.of_builds("a follower's µs a purchase", [Side::Purchases, Side::OtherBuild], follower));
    }
    table.finish(rows)
}

/// One process of each shop.
pub(super) async fn shops(asked: &Compare, turn: &Turn) -> Result<Vec<Extra>> {
    ensure!(!asked.shops.is_empty(), "name the command of each shop with --shop");
    let sides: Vec<Side> = (0..asked.shops.len()).map(Side::Shop).collect();
    let (table, mut rows) = (Table(rounds(asked, turn, &sides).await?), Vec::new());
    for (side, command) in sides.into_iter().zip(&asked.shops) {
        rows.push(table.of(&format!("purchases a second of one process, {}", shop::name(command)), side, RATE));
        rows.extend([table.of("… p99 of its calls, ms", side, P99), table.of("… µs each, that process", side, CLIENT)]);
    }
    Ok(table.finish(rows))
}

/// Makes rows of all rounds.
struct Table(Vec<Round>);

impl Table {
    fn of(&self, name: &str, side: Side, figure: Figure) -> Extra {
        Extra::new(name, self.0.iter().filter_map(|round| figure(round.get(&side)?)).collect(), None)
    }

    fn over(&self, name: &str, [over, under]: [Side; 2], figure: Figure, aim: Option<Target>) -> Extra {
        let ratio = |round: &Round| Some(figure(round.get(&over)?)? / figure(round.get(&under)?).filter(|under| *under != 0.0)?);
        Extra::new(name, self.0.iter().filter_map(ratio).collect(), aim)
    }

    fn of_builds(&self, name: &str, sides: [Side; 2], figure: Figure) -> [Extra; 3] {
        let ratio = self.over("… ÷ the other build", sides, figure, None);
        [self.of(name, sides[0], figure), self.of("… the other build", sides[1], figure), ratio]
    }

    /// Leaves out the rows of a side that was not measured, and adds the failed requests.
    fn finish(&self, mut rows: Vec<Extra>) -> Vec<Extra> {
        // An older build may shed requests: that lowers its rate, and is no fault of this one.
        let failed = self.0.iter().flatten().filter(|(side, _)| !side.is_other_build()).map(|(_, measured)| measured.unexpected).sum();
        rows.retain(|row| !row.values.is_empty());
        rows.push(none_of("failed requests", failed));
        rows
    }
}

fn none_of(name: &str, count: u64) -> Extra {
    Extra::new(name, vec![count as f64], Some(Target::AtMost(0.0))).or(Verdict::Violated)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use super::*;

    #[test]
    fn each_ratio_has_its_own_side_and_only_failures_of_the_other_build_do_not_count() {
        let measured = |per_second, writer_us, unexpected| {
            let serial_us = BTreeMap::from([(WRITER.to_owned(), writer_us)]);
            Measured { per_second, unexpected, serial_us, ..Measured::default() }
        };
        let sides = [
            (Side::Purchases, measured(90.0, 6.0, 1)),
            (Side::OtherBuild, measured(45.0, 24.0, 8)),
            (Side::Redis, measured(120.0, 2.0, 2)),
        ];
        let rows = rows(&Table(vec![sides.into()]), Some(0.97), false);
        let judged: Vec<_> = rows
            .iter()
            .filter(|row| row.target.is_some() || row.name.contains('÷'))
            .map(|row| (row.name.as_str(), row.values[0]))
            .collect();
        let expected = [
            ("purchases ÷ the other build", 2.0),
            ("writer's time a purchase ÷ the other build", 0.25),
            ("purchases ÷ axum + Redis", 0.75),
            ("failed requests", 3.0),
        ];
        assert_eq!(judged, expected);
        assert!(rows.iter().any(|row| row.name == expected[0].0 && row.target == Some(Target::AtLeast(0.97))));
    }

    #[test]
    fn a_followers_time_is_the_mean_of_both_without_the_leader_and_the_generator() {
        let measured = |us: [f64; 4]| {
            let names = [FOLLOWERS[0], FOLLOWERS[1], "leader", GENERATOR].map(str::to_owned);
            Measured { per_second: 1.0, processor_us: names.into_iter().zip(us).collect(), ..Measured::default() }
        };
        let sides = [(Side::Purchases, measured([10.0, 14.0, 70.0, 50.0])), (Side::OtherBuild, measured([30.0, 18.0, 90.0, 50.0]))];
        let rows = rows(&Table(vec![sides.into()]), None, true);
        let of_follower = rows.iter().skip_while(|row| !row.name.contains("follower")).take(3);
        assert_eq!(of_follower.map(|row| row.values[0]).collect::<Vec<_>>(), [12.0, 24.0, 0.5]);
    }
}
