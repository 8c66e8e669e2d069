//! Simulates the protocol: many Desks, a state for each node, a simulated log, a faulty network, crashing and paused processes, wrong
//! clocks, and buyers who retry, change their orders and give up. It uses one thread and no clock: a seed always gives the same run.
//!
//! A run has two parts. During the faults, every step is compared with an independent record (`ledger`), every answer with what is known
//! at that time (`verdict`), and every node with its limits (`invariants`). Then all faults end, and all remaining units must be sold at
//! random nodes (`settle`).
//!
//! Left out, and tested elsewhere: Raft itself (openraft's own suite, `raft/tests`), disks (`storage/tests`), the steering of the cluster
//! clock (`node/server/src/runtime/steering.rs`), HTTP and tasks, reads and lists, and the history that a new voter needs.
//!
//! *Architecture invariant:* of the product it links the core, `holdfast-inventory`, and the oracle of `holdfast-client`, which links
//! nothing of the server.
//!
//! Map:
//!
//! | file | holds |
//! |---|---|
//! | `seeds`, `plan`, `random`, `founding` | the settings of a seed; its first state |
//! | `world` | the event queue; the effects of each Desk |
//! | `log`, `consensus` | the relevant part of Raft: terms, elections, commits, dropped entries |
//! | `bus`, `clock`, `faults` | network, clocks and faults |
//! | `node`, `leader` | a process; the leader's policy |
//! | `members`, `membership_reconciler` | nodes that join, change and leave; the leader's membership reconciler, and Raft's part in its steps |
//! | `losses` | nodes that are lost for good, and the operator who follows the cluster's advice |
//! | `authors` | commands with an author, keys, and their checks |
//! | `buyers`, `shops`, `lines`, `history` | requests and answers |
//! | `ledger`, `offers`, `sold`, `units`, `parts`, `audit`, `life`, `verdict`, `invariants`, `settle` | checks |
//! | `sales` | sales and presales, and their checks |
//! | `years` | cancels at any age, settings, retiring and erasing, and their checks |
//! | `seats` | halls and trains, and their checks |
//! | `changes` | replacements, house seats, write-offs, setting a stock, removing a plan, and their checks |
//! | `remedies` | pauses, call-offs and postponements, and their checks |
//! | `outages`, `postponements` | what they do to the deadlines in the ledger |
//! | `turns` | checks of the lines |
//! | `roster`, `completion` | checks of the members |
//! | `oracle` | the oracle of chaos and bench, for suitable runs |
//! | `runner`, `regressions` | runs many seeds; seeds that once found a bug |
//! | `tally`, `refusals`, `trace`, `violation` | reports |

mod audit;
mod authors;
mod bus;
mod buyers;
mod changes;
mod clock;
mod completion;
mod consensus;
mod faults;
mod founding;
mod history;
mod invariants;
mod leader;
mod ledger;
mod life;
mod lines;
mod log;
mod losses;
mod members;
mod membership_reconciler;
mod node;
mod offers;
mod oracle;
mod outages;
mod parts;
mod payments;
mod plan;
mod planting;
mod postponements;
mod random;
mod refunds;
mod refusals;
pub mod regressions;
mod remedies;
mod roster;
pub mod runner;
mod sales;
mod seats;
mod seeds;
mod settle;
mod shops;
mod sold;
mod tally;
mod trace;
mod turns;
mod units;
mod verdict;
mod violation;
mod world;
mod years;

use std::panic::{AssertUnwindSafe, catch_unwind};

use holdfast_client::oracle::Judgement;
use holdfast_inventory::{Answer, MonotonicTime, SkuId};

use plan::RunPlan;
#[cfg(feature = "planted-bugs")]
pub use planting::plant;
use random::Random;
pub use seeds::{CHANGES_FROM, LINES_FROM, REMEDIES_FROM, SALES_FROM, SEATS_FROM, YEARS_FROM};
pub use tally::{Fault, MemberAction, Operation, Seen, Tally};
pub use trace::Trace;
pub use violation::{Invariant, Violation};
use world::World;

/// What came of one seed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Run {
    /// The seed.
    pub seed: u64,
    /// What was wrong, if anything was.
    pub violation: Option<Violation>,
    /// What happened.
    pub tally: Tally,
    /// As lines, if they were asked for; empty otherwise.
    pub trace: Trace,
    /// The world at the end, as lines, if a trace was asked for.
    pub state: Vec<String>,
}

/// Runs one seed. A panic of the core is a violation like any other.
pub fn run(seed: u64, traced: bool) -> Run {
    let mut random = Random::new(seed);
    let plan = RunPlan::of_seed(seed, &mut random);
    let mut world = World::new(plan, random, Trace::new(traced));
    let lasts = MonotonicTime(world.plan.lasts.0 * 1000);
    guarded(&mut world, |world| {
        world.run_until(lasts);
        if world.violation.is_none() {
            world.settle();
        }
    });
    let state = if traced { world.state() } else { Vec::new() };
    Run { seed, violation: world.violation, tally: world.tally, trace: world.trace, state }
}

/// Runs one seed, made steady so that the oracle can judge it, up to its first rest after the faults. Nobody judges but the oracle; none
/// if the run does not get so far.
pub fn judged_by_oracle_alone(seed: u64) -> Option<Judgement> {
    let mut random = Random::new(seed);
    let plan = RunPlan::of(&mut random).steady();
    let mut world = World::new(plan, random, Trace::default());
    world.record.judges_alone = true;
    let lasts = MonotonicTime(world.plan.lasts.0 * 1000);
    guarded(&mut world, |world| {
        world.run_until(lasts);
        world.come_to_first_rest();
    });
    (world.violation.is_none() && world.suits_the_oracle()).then(|| world.judged_by_oracle())
}

fn guarded(world: &mut World, act: impl FnOnce(&mut World)) {
    if let Err(panic) = catch_unwind(AssertUnwindSafe(|| act(world))) {
        let text = panic.downcast_ref::<String>().cloned().or_else(|| panic.downcast_ref::<&str>().map(|text| (*text).to_owned()));
        world.fail(Invariant::NoPanic, text.unwrap_or_else(|| "a panic without words".into()));
    }
}

/// A sale without faults: `orders` buyers ask for one unit each, at one node after another, `at_once` or as time passes.
/// Gives how many were accepted and how many heard that the SKU is sold out for good.
pub fn calm_sale(nodes: usize, stock: u64, orders: usize, at_once: bool) -> Result<(usize, usize), Violation> {
    let mut world = World::new(RunPlan::calm(nodes, stock), Random::new(77), Trace::default());
    world.run_until(MonotonicTime(300_000));
    let mut attempts = Vec::new();
    for order in 0..orders {
        attempts.extend(world.ask_one(order % nodes, SkuId(0), &format!("order-{order}")));
        if !at_once {
            world.run_until(MonotonicTime(world.now.0 + 500));
        }
    }
    world.settle();
    if let Some(violation) = world.violation {
        return Err(violation);
    }
    let count = |is: fn(&Answer) -> bool| {
        attempts.iter().filter(|&&attempt| world.history.attempts[attempt].answer.as_ref().is_some_and(|(_, answer)| is(answer))).count()
    };
    let sold_out =
        |answer: &Answer| matches!(answer, Answer::Refused { refusal: holdfast_inventory::Refusal::SoldOut { is_final: true, .. }, .. });
    Ok((count(|answer| matches!(answer, Answer::Accepted { .. })), count(sold_out)))
}
