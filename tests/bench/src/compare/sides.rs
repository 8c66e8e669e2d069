//! Two sides in turn: two builds with keys, and what all such comparisons share.

use anyhow::Result;
use holdfast_harness::keys::token;
use holdfast_harness::turn::Turn;

use super::builds::both;
use super::cell::{GENERATOR, Measured};
use super::disk::Disk;
use super::extra::{Extra, Pairs};
use super::holdfast::Holdfast;
use super::limits::ROUNDS_A_CLUSTER;
use super::prepared::{interleave, order, prepare};
use super::row::Target;
use super::run::Compare;
use crate::start::Verdict;

/// Connections of the rows for keys.
const CONNECTIONS: u32 = 100;

/// Orders with a shop's key and with tokens ÷ the same of another build.
pub async fn keys(asked: &Compare, turn: &Turn) -> Result<Vec<Extra>> {
    let mut rows = Vec::new();
    for (what, has_tokens) in [("shop key", false), ("tokens", true)] {
        let series = async |rounds: u32| {
            let (sides, mut loads) = (both(asked, turn, &Disk::default()).await?, Vec::new());
            for (side, program) in sides.iter().zip(asked.builds()?) {
                let (admissions, key) = side.require_keys(program).await?;
                let bearer = |buyer| if has_tokens { token(&key, &format!("buyer-{buyer}")) } else { Some(key.clone()) };
                loads.push((prepare(|buyer| Some(order(buyer, &bearer(buyer)?)))?, admissions));
            }
            let subject = async |side: usize| sides[side].subject_now(false).await;
            let pairs = interleave(rounds, asked.seconds, CONNECTIONS, [&loads[0].0, &loads[1].0], subject).await?;
            end(sides).await.map(|()| pairs)
        };
        let pairs = Pairs::in_series(asked.rounds, ROUNDS_A_CLUSTER, series).await?;
        rows.extend(judged(&format!("orders, {what} ÷ the other build"), &pairs, asked.at_least));
    }
    Ok(rows)
}

pub(super) async fn end([one, other]: [Holdfast; 2]) -> Result<()> {
    one.end().await?;
    other.end().await
}

/// Measures in turn, after one round that only warms up.
pub(super) async fn warm(rounds: u32, side: impl AsyncFn(usize) -> Result<Measured>) -> Result<Pairs> {
    Ok(Pairs(Pairs::measure(rounds + 1, side).await?.0.split_off(1)))
}

/// The ratio of the rates, and the requests of both sides that failed.
pub(super) fn judged(name: &str, pairs: &Pairs, least: Option<f64>) -> [Extra; 2] {
    [Extra::new(name, pairs.ratios(), least.map(Target::AtLeast)).or(Verdict::Missed), failed(pairs)]
}

pub(super) fn failed(pairs: &Pairs) -> Extra {
    let failed = pairs.0.iter().flatten().map(|measured| measured.unexpected as f64).sum();
    Extra::new("… requests without 2xx", vec![failed], Some(Target::AtMost(0.0))).or(Verdict::Violated)
}

/// Processor time of all nodes for an answer.
pub(super) fn nodes_us(measured: &Measured) -> f64 {
    measured.processor_us.iter().filter(|(name, _)| *name != GENERATOR).map(|(_, us)| us).sum()
}

pub(super) fn processor_time(what: &str, pairs: &Pairs) -> Extra {
    Extra::new(
        format!("processor time of an order, {what}"),
        pairs.0.iter().map(|[one, other]| nodes_us(one) / nodes_us(other)).collect(),
        None,
    )
}
