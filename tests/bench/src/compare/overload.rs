//! Ten times more orders than the servers can take, which are held to a part of one core so that they can be offered.

use anyhow::{Result, ensure};
use holdfast_harness::turn::Turn;

use super::cell::{Load, System};
use super::extra::Extra;
use super::held_back::HeldBack;
use super::holdfast::Holdfast;
use super::limits::{FLOOD_CONNECTIONS, HELD_LADDER, HELD_PER_CENT, LADDER_SECONDS, OVERLOAD};
use super::peer::best;
use super::row::Target;
use crate::generator;
use crate::start::Verdict;

/// Orders acknowledged under the flood ÷ at the plateau, and how much of the flood was answered, once for each round.
pub async fn measure(turn: &Turn, program: &str, rounds: u32, seconds: u32) -> Result<Vec<Extra>> {
    let holdfast = Holdfast::start(turn, program).await?;
    let leader = holdfast.subject(System::Leader)?;
    let nodes: Vec<u32> = leader.watched.iter().map(|(_, id)| *id).collect();
    let held = HeldBack::hold(&nodes, HELD_PER_CENT)?;
    let connections = best(System::Leader, &HELD_LADDER, async |c| leader.measure(Load::Plateau, c, LADDER_SECONDS).await).await?;
    let (mut taken, mut answered) = (Vec::new(), Vec::new());
    for _ in 0..rounds {
        let plateau = leader.measure(Load::Plateau, connections, seconds).await?.per_second;
        ensure!(plateau > 0.0, "no order was taken over {connections} connections in {seconds} s: ten times that is nothing");
        let line = format!("rate --plateau {plateau} --at {} --connections {FLOOD_CONNECTIONS}", OVERLOAD * 100);
        let report = generator::run(program, &holdfast.nodes(System::Leader), &line, seconds).await?;
        eprintln!("  plateau {plateau:.0}/s with {connections} connections; under the flood {}", report["points"][0]["counts"]);
        taken.push(generator::figure(&report, "/points/0/acknowledged_per_second")? / plateau);
        answered.push(generator::figure(&report, "/points/0/answered_per_second")? / plateau);
    }
    drop(held);
    let moved = u8::from(holdfast.moved().await?.is_some());
    holdfast.end().await?;
    Ok(vec![
        Extra::new(format!("goodput ÷ plateau, nodes held to {HELD_PER_CENT} % of a core"), taken, Some(Target::AtLeast(0.85))),
        Extra::new(format!("answered ÷ plateau, where {OVERLOAD} were offered"), answered, None),
        Extra::new("… the lead has moved", vec![moved.into()], Some(Target::AtMost(0.0))).or(Verdict::Violated),
    ])
}
