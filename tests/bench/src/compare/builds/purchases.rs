//! Purchases in the recommended set-up ÷ those of the other build, while both clusters run.

use anyhow::Result;
use holdfast_harness::turn::Turn;

use crate::compare::cell::{Load, Measured, System};
use crate::compare::disk::Disk;
use crate::compare::extra::{Extra, Pairs};
use crate::compare::peer::{Peer, Site};
use crate::compare::recommended::Recommended;
use crate::compare::run::Compare;
use crate::compare::sides::{end, failed, nodes_us, warm};
use crate::compare::space;
use crate::generator;

/// One buyer on a quiet cluster, in turn.
pub async fn lone(asked: &Compare, turn: &Turn) -> Result<Vec<Extra>> {
    let sides = both(asked, turn).await?;
    let side =
        async |side: usize| sides[side].holdfast.subject_now(asked.follower).await?.measure(Load::Purchases(1), 0, asked.seconds).await;
    let pairs = warm(asked.rounds, side).await?;
    let rows = [
        pairs.rows("mean time of a lone purchase", "ms", |measured| Some(1e3 / measured.per_second)),
        pairs.rows("p50 of its requests", "ms", |measured| measured.p50_ms),
        pairs.rows("its processor time, all nodes", "µs", |measured| Some(nodes_us(measured))),
    ];
    end(sides.map(|side| side.holdfast)).await?;
    Ok(rows.into_iter().flatten().chain([failed(&pairs)]).collect())
}

/// Both at once and at one rate, so that they store equally many orders while the machine has one speed.
pub async fn sustained(asked: &Compare, turn: &Turn) -> Result<Vec<Extra>> {
    let (sides, seconds) = (both(asked, turn).await?, asked.rounds.saturating_mul(asked.seconds));
    let side = async |side: usize| {
        let holdfast = &sides[side].holdfast;
        let (empty, nodes) = (space::memory(holdfast)?, holdfast.nodes(System::Spread));
        let measured = generator::purchases(&asked.holdfast, &nodes, &format!("--rate {}", asked.rate), seconds).await;
        let measured = holdfast.with_testimony(measured).await?;
        let bytes = (space::memory(holdfast)? - empty) / (measured.per_second * f64::from(seconds));
        anyhow::Ok((measured, bytes))
    };
    let ((one, one_bytes), (other, other_bytes)) = tokio::try_join!(side(0), side(1))?;
    let pairs: Pairs<Measured> = Pairs(vec![[one, other]]);
    let rows = [
        pairs.rows("purchases at a fixed rate", "a second", |measured| Some(measured.per_second)),
        Pairs(vec![[one_bytes, other_bytes]]).rows("a node's memory for each", "bytes", |bytes| Some(*bytes)),
        pairs.rows("p50 of their requests", "ms", |measured| measured.p50_ms),
        pairs.rows("p99 of their requests", "ms", |measured| measured.p99_ms),
        pairs.rows("processor time for each, all nodes", "µs", |measured| Some(nodes_us(measured))),
    ];
    end(sides.map(|side| side.holdfast)).await?;
    Ok(rows.into_iter().flatten().chain([failed(&pairs)]).collect())
}

async fn both(asked: &Compare, turn: &Turn) -> Result<[Recommended; 2]> {
    let (builds, disk) = (asked.builds()?, Disk::default());
    let [one, other] = builds.map(|holdfast| Site { turn, program: &asked.program, holdfast, disk: &disk });
    Ok([Recommended::start(&one).await?, Recommended::start(&other).await?])
}
