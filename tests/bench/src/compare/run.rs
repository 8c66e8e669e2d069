//! A comparison: its options, and its parts one after the other.

use anyhow::{Context, Result};
use holdfast_harness::skip;
use holdfast_harness::turn::Turn;

use super::extra::Extra;
use super::part::Part;
use super::purchases::Side;
use super::results::Results;
use super::{builds, crowds, floor, purchases, refusals, sides, wrk};
use crate::start::Verdict;

/// A comparison, as it was asked for.
#[derive(Clone, Debug)]
pub struct Compare {
    /// This program: it runs the bare handler and the service before Redis.
    pub program: String,
    /// The program under test.
    pub holdfast: String,
    /// The build that it is divided by.
    pub against: Option<String>,
    /// Numbers of connections at which two builds are compared.
    pub connections: Vec<u32>,
    /// Milliseconds that are added to each sync, one after the other.
    pub syncs: Vec<u32>,
    /// Whether builds are compared at a follower.
    pub follower: bool,
    /// Whether long runs of purchases ask only the leader.
    pub leader: bool,
    /// The lowest ratio of their rates.
    pub at_least: Option<f64>,
    /// The part of the time, in per cent, for which `builds` stops the nodes of side 0.
    pub slower: Option<u32>,
    /// Holds that stay open while purchases are paid later.
    pub open_holds: u32,
    /// What the part `joined` measures.
    pub sides: Vec<Side>,
    /// Whether its confirms say what was paid, except on the sides of the other build.
    pub amounts: bool,
    /// Purchases in each of its runs that pay later.
    pub purchases: u32,
    /// Purchases a second of its sides with a fixed rate.
    pub joined_rate: u32,
    /// Clients of a database in long runs of purchases; `None`: a ladder finds the best number.
    pub clients: Option<u32>,
    /// The commands of the shops with an SDK.
    pub shops: Vec<String>,
    /// Only the crowds that have this text in their name are measured.
    pub crowd: String,
    /// How often everything is measured.
    pub rounds: u32,
    /// How long each round is.
    pub seconds: u32,
    /// What is measured.
    pub parts: Vec<Part>,
}

impl Compare {
    /// The programs of side 0 and side 1.
    pub fn builds(&self) -> Result<[&str; 2]> {
        Ok([&self.holdfast, self.against.as_deref().context("name the other build with --against")?])
    }

    /// All parts. Ends every process that it starts, also if it is dropped.
    pub async fn run(&self) -> Result<Results> {
        let mut results = Results::default();
        if let Some(reason) = wrk::why_not().await {
            return skip::not_run(&reason).map(|()| results);
        }
        let turn = Turn::take().await?;
        for &part in &self.parts {
            match self.decide(part, &turn).await {
                Ok(rows) => results.rows.extend(rows),
                // What was measured before is told all the same.
                Err(error) => return Ok(Results { broken: Some(format!("{part:?}: {error:#}")), ..results }),
            }
        }
        Ok(results)
    }

    /// Measures a part, and once more if a bound is undecided.
    async fn decide(&self, part: Part, turn: &Turn) -> Result<Vec<Extra>> {
        let mut rows = self.measure(part, turn).await?;
        if rows.iter().map(Extra::verdict).max() == Some(Verdict::Undecided) {
            eprintln!("not decided yet: doubling the rounds");
            rows.iter_mut().zip(self.measure(part, turn).await?).for_each(|(row, more)| row.values.extend(more.values));
        }
        Ok(rows)
    }

    async fn measure(&self, part: Part, turn: &Turn) -> Result<Vec<Extra>> {
        match part {
            Part::Purchases => purchases::single(self, turn, &[Side::Purchases, Side::OtherBuild, Side::PostgreSql]).await,
            Part::Redis => purchases::single(self, turn, &[Side::Purchases, Side::Redis]).await,
            Part::Joined => purchases::joined::measure(self, turn).await,
            Part::Sdks => purchases::shops(self, turn).await,
            Part::Sustained => purchases::sustained::measure(self, turn).await,
            Part::Refusals => refusals::measure(self, turn).await,
            Part::Builds => builds::orders(self, turn).await,
            Part::BuildsKeys => sides::keys(self, turn).await,
            Part::Crowds => crowds::measure(self, turn).await,
            Part::Floor => floor::measure(self, turn).await,
        }
    }
}

/// All of them, in each round beginning with another: none is always the first.
pub(super) fn in_turn<T: Copy>(all: &[T], round: usize) -> Vec<T> {
    let mut all = all.to_vec();
    let first = round % all.len();
    all.rotate_left(first);
    all
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_round_begins_with_another() {
        assert_eq!(in_turn(&[1, 2, 3], 0), [1, 2, 3]);
        assert_eq!(in_turn(&[1, 2, 3], 4), [2, 3, 1]);
    }
}
