//! Chaos: causes random faults in a real cluster while many buyers order, and lets the oracle check all answers.
//!
//! A run has several rounds. Each starts a new cluster of three processes, with a proxy on every link or a cable to every node, and each
//! data directory on a file system whose power can be cut. Buyers place and change orders while the nemesis causes faults. Some faults
//! replace members, so ids grow during a round. At the end all faults are repaired, short holds expire, and the oracle compares the history
//! with the change feed.
//!
//! A fault counts only with evidence that it happened. Faults that a machine does not allow are reported as *not run*. One that
//! touched nothing is drawn again, after the time of the run if need be.
//!
//! Seed and round number decide which faults are chosen and what buyers try. Kinds that no earlier round had come first. The timing of
//! processes, network and disks still differs, so two runs with one seed are similar but not equal.
//!
//! | module | holds |
//! |---|---|
//! | `fault`, `faults` | the kinds of faults; how each is caused and proved |
//! | `routines` | the workloads of the features, certificates and backups, beside the faults |
//! | `machine`, `plan` | which faults this machine allows; which of them a round has |
//! | `site`, `links`, `proxy`, `slowness` | nodes, disks and network |
//! | `protection`, `authority` | keys and TLS of a cluster |
//! | `shop`, `stops`, `crowd` | the SKUs, the operator and the buyers |
//! | `wires` | the driver of `holdfast-workload` |
//! | `traces` | searches for the names of erased buyers |
//! | `nemesis`, `probe` | causes the faults; measures the time until the cluster sells again |
//! | `round` | one round |
//! | `buyout`, `revisit`, `closing` | the end of a round: the last units, a second check of accepted orders, the reports of all nodes |
//! | `command`, `tally` | the command line; the final table |

pub mod authority;
mod buyout;
mod closing;
pub mod command;
pub mod crowd;
pub mod fault;
pub mod faults;
pub mod limits;
pub mod links;
pub mod machine;
pub mod nemesis;
pub mod plan;
pub mod probe;
pub mod protection;
pub mod proxy;
mod revisit;
pub mod round;
pub mod routines;
pub mod shop;
pub mod site;
pub mod slowness;
pub mod stops;
pub mod tally;
pub mod traces;
pub mod wires;

use std::path::Path;
use std::time::Duration;

use anyhow::Result;
use tokio::time::Instant;

use self::fault::{FaultKind, Made};
use self::machine::Machine;
use self::nemesis::Nemesis;
use self::plan::RoundPlan;
use self::round::Round;
use self::tally::Tally;
use crate::skip;
use crate::turn::Turn;

/// The parameters of a run.
#[derive(Clone, Debug)]
pub struct Chaos {
    /// The program under test.
    pub program: String,
    /// Total time with faults, over all rounds.
    pub lasting: Duration,
    /// Whether it has only kinds that have not fired yet, and ends as soon as each has.
    pub until_fired: bool,
    /// Kinds of faults.
    pub kinds: Vec<FaultKind>,
    /// Decides all random choices, together with the round number.
    pub seed: u64,
    /// The number of the first round.
    pub first_round: u64,
    /// The kinds that it begins with.
    pub first_kinds: Vec<FaultKind>,
    /// Orders that the buyers start in a second, outside bursts.
    pub rate: u32,
}

impl Chaos {
    /// Runs all rounds. Kinds that this machine or build cannot cause are skipped.
    pub async fn run(&self) -> Result<Tally> {
        let turn = Turn::take().await?;
        let machine = Machine::look().await;
        let (can, cannot) = plan::possible(&self.kinds, &machine);
        let mut tally = Tally { wanted: can.clone(), ..Tally::default() };
        for (kind, reason) in cannot {
            skip::not_run(&format!("chaos {kind}: {reason}"))?;
            tally.made(kind, &Made::not_run(reason));
        }
        let (mut left, mut spare_rounds) = (self.lasting, limits::SPARE_ROUNDS);
        for number in self.first_round.. {
            let is_spare = left.is_zero();
            let due = match (is_spare, self.until_fired) {
                (true, _) => tally.drawn_in_vain(),
                (_, true) => tally.missing(),
                _ => can.clone(),
            };
            if due.is_empty() || is_spare && spare_rounds == 0 {
                break;
            }
            let (apart, usual) = (RoundPlan::apart(&due, number), RoundPlan::with(&due, &can, number));
            // Both times are fixed first: a slow cluster may overrun, and must not take the round's place.
            let lasting = if is_spare { self.lasting } else { left }.min(limits::ROUND);
            spare_rounds -= u32::from(is_spare && (!apart.is_empty() || usual.is_some()));
            let first = if number == self.first_round { self.first_kinds.clone() } else { tally.missing() };
            let share = if usual.is_some() { lasting / limits::APART_SHARE } else { lasting };
            for (plan, lasting) in apart.into_iter().map(|plan| (plan, share)).chain(usual.map(|plan| (plan, lasting))) {
                let slow = if plan.has(FaultKind::F32) { ", slow" } else { "" };
                println!("round {number}{slow}, {} nodes, seed {}", plan.founders(), self.seed);
                let seed = self.seed.wrapping_add(number);
                let round = Round { turn: &turn, program: &self.program, machine: &machine, plan: &plan, lasting, seed, rate: self.rate };
                let known = tally.violations.len();
                let mut nemesis = Nemesis::new(plan.faults(), self.seed, number);
                nemesis.prefer(&first);
                // Routines are counted after their round, so they need all of it.
                nemesis.ends_early = (self.until_fired || is_spare) && !due.iter().any(|kind| faults::is_routine(*kind) && plan.has(*kind));
                let began = Instant::now();
                round.play(&mut nemesis, &mut tally).await?;
                // The start of a round and its checks take no time from the faults of later ones.
                left = left.saturating_sub(began.elapsed().min(lasting));
                if tally.violations.len() > known {
                    tally.violations[known..].iter().for_each(|violation| println!("violation: {violation}"));
                    println!("repeat with: {}", self.command(&plan, lasting, &first));
                }
            }
        }
        Ok(tally)
    }

    /// The command that repeats a round with the same choices.
    fn command(&self, plan: &RoundPlan, lasting: Duration, first: &[FaultKind]) -> String {
        let list = |kinds: &[FaultKind]| kinds.iter().map(ToString::to_string).collect::<Vec<_>>().join(",");
        let (round, kinds) = (plan.number, list(&plan.kinds));
        let first = if first.is_empty() { String::new() } else { format!(" --first {}", list(first)) };
        let features = if cfg!(feature = "abort-points") { " --features abort-points" } else { "" };
        let minutes = lasting.as_secs_f64() / 60.0;
        let choices = format!("--only {kinds}{first} --seed {} --round {round} --rate {}", self.seed, self.rate);
        let program = if is_test_build(Path::new(&self.program)) { String::new() } else { format!(" --program {}", self.program) };
        format!("cargo run --release -p holdfast-tests{features} -- chaos --minutes {minutes:.2} {choices}{program}")
    }
}

/// Only this crate's program obeys an abort file.
fn is_test_build(program: &Path) -> bool {
    program.ends_with("holdfast-under-test")
}

/// Writes a file that a node may read at any moment: it sees the old text or the new one.
fn replace_file(file: &Path, text: &str) -> Result<()> {
    let next = file.with_extension("next");
    std::fs::write(&next, text)?;
    Ok(std::fs::rename(next, file)?)
}
