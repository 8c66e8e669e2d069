//! Chaos until it has had a kill, a pause, a partition and a power cut, judged by the oracle. `.ci/long` runs every kind of fault.

use std::time::Duration;

use anyhow::{Result, ensure};
use holdfast_tests::chaos::Chaos;
use holdfast_tests::chaos::fault::FaultKind;
use holdfast_tests::chaos::limits::ORDERS_PER_SECOND;
use holdfast_tests::program;

/// The longest time with faults.
const LASTING: Duration = Duration::from_secs(90);

/// Fixes which faults are drawn. Their timing still differs in each run.
const SEED: u64 = 20_261_121;

#[tokio::test(flavor = "multi_thread")]
async fn what_buyers_heard_holds_through_kills_pauses_partitions_and_power_cuts() -> Result<()> {
    let (program, kinds) = (program!().into(), vec![FaultKind::F1, FaultKind::F5, FaultKind::F6, FaultKind::F13]);
    let chaos = Chaos {
        program,
        lasting: LASTING,
        until_fired: true,
        kinds,
        seed: SEED,
        first_round: 0,
        first_kinds: Vec::new(),
        rate: ORDERS_PER_SECOND,
    };
    let tally = chaos.run().await?;
    println!("{tally}");
    ensure!(tally.is_good(), "violations, or missing faults:\n{tally}");
    ensure!(tally.acknowledged > 1_000, "only {} orders were accepted, too few for a judgement", tally.acknowledged);
    Ok(())
}
