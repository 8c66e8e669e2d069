//! What changes of members cost while the cluster sells, and whether its promises hold meanwhile.
//!
//! Buyers come at a fixed rate, each order is sent until its outcome is known, and latency counts from when it was due. Each part has a
//! cluster of its own. At its end every accepted order must be in the ledger, the last units must be sold exactly, and the oracle judges
//! one order in twenty by every call.
//!
//! | module | holds |
//! |---|---|
//! | `moves` | nodes join, leave and are replaced under half the plateau |
//! | `kills`, `steps` | the leader killed at each step of each change; where its log says that it is |
//! | `restarts` | rolling restarts |
//! | `site`, `members` | a cluster with its buyers; the calls of operators |
//! | `load`, `pool` | the buyers; their connections |
//! | `wares`, `book`, `closing` | what is sold; every order; the checks at the end |
//! | `row`, `usage`, `limits` | the report; processor time; bounds and deadlines |

mod book;
mod closing;
mod kills;
mod limits;
mod load;
mod members;
mod moves;
mod pool;
mod restarts;
mod row;
mod site;
mod steps;
mod usage;
mod wares;

use std::time::Duration;

use anyhow::Result;
use clap::ValueEnum;
use holdfast_harness::turn::Turn;

use crate::start::Verdict;

/// A part that can run by itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Part {
    /// Nodes join, are drained, removed and replaced.
    Changes,
    /// The leader dies at each step of each change.
    Kills,
    /// Rolling restarts.
    Restarts,
}

impl Part {
    /// Every part.
    pub const ALL: [Part; 3] = [Part::Changes, Part::Kills, Part::Restarts];
}

/// How much is measured.
#[derive(Clone, Debug)]
pub struct ChangesPlan {
    /// The program under test.
    pub program: String,
    /// Orders per second during changes, as a part of the plateau.
    pub part_of_plateau: f64,
    /// How long the load is measured before the first change.
    pub before: Duration,
    /// Orders per second while the leader is killed.
    pub during_kills: f64,
    /// Orders per second during restarts.
    pub during_restarts: f64,
    /// Whether the leader is also killed while it is being asked, and not only from then on.
    pub all_moments: bool,
    /// Rolling restarts.
    pub restarts: u32,
}

impl ChangesPlan {
    /// Some eight minutes.
    pub fn whole(program: String) -> ChangesPlan {
        let (part_of_plateau, during_kills, during_restarts) = (0.45, 500.0, 2_000.0);
        ChangesPlan {
            program,
            part_of_plateau,
            before: Duration::from_secs(10),
            during_kills,
            during_restarts,
            all_moments: true,
            restarts: 20,
        }
    }

    /// Some three minutes.
    pub fn quick(program: String) -> ChangesPlan {
        ChangesPlan { before: Duration::from_secs(4), all_moments: false, restarts: 2, ..ChangesPlan::whole(program) }
    }

    /// Runs these parts, and prints a table of each. Returns the worst verdict.
    pub async fn run(&self, parts: &[Part]) -> Result<Verdict> {
        let (turn, mut verdict) = (Turn::take().await?, Verdict::Held);
        for part in parts {
            let table = match part {
                Part::Changes => moves::run(&turn, self).await?,
                Part::Kills => kills::run(&turn, self).await?,
                Part::Restarts => restarts::run(&turn, self).await?,
            };
            verdict = verdict.max(table.verdict());
        }
        Ok(verdict)
    }
}
