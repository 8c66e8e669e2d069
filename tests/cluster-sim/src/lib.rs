//! Simulates whole nodes in one thread: the product's consensus, storage, runtime and handlers on a simulated network, simulated disks and
//! simulated clocks.
//!
//! The seed alone determines a run: [`run`] gives the same trace, byte for byte, each time. Buyers place, repeat and change orders while
//! faults hit the nodes. With some seeds an operator also changes the members, or the keys. Then all faults are healed, the changes must complete, and
//! the oracle checks the buyers' answers against the nodes' ledgers.
//!
//! Left out: crashes during recovery, flipped bits, full disks and hanging syncs, which `storage/tests` and chaos have;
//! sled, which a log of its batches replaces; bytes lost or changed within a connection; the time that work takes; HTTP framing.
//!
//! | module | holds |
//! |---|---|
//! | `plan` | what a seed decides: cluster, load and faults |
//! | `climate`, `failover` | with some seeds lasting slowness, half-broken links or wrong clocks; what the cluster must do without a healing |
//! | `scenario` | with some seeds copies of disks, another cluster, starved nodes or two faults at once, and their rules |
//! | `world` | one run: steps, faults, checks after each step |
//! | `cluster` | the nodes and their twins, their disks and wall clocks |
//! | `process` | a node that can be starved or paused |
//! | `network`, `call` | connections, cuts; calls of buyers |
//! | `shopkeeper`, `directory` | which workloads of `holdfast-workload` a seed runs, and the final check; their driver |
//! | `scrubs` | with some seeds the search for erased texts in all files |
//! | `secrets` | the cluster secret and the steps of its rotation; the access secret |
//! | `upgrade` | with some seeds a node that holds the upgrade at first |
//! | `operator`, `acts`, `wishes`, `settle` | changes of members: who asks for them, what a seed draws, what must become of them |
//! | `progress` | what the parts of a run tell each other |
//! | `trace`, `outcome`, `limits` | events; results; all bounds |
//! | `turn` | one simulation at a time |

mod acts;
mod call;
mod climate;
mod cluster;
mod directory;
mod failover;
mod limits;
mod network;
mod operator;
mod outcome;
mod plan;
mod process;
mod progress;
mod scenario;
mod scrubs;
mod secrets;
mod settle;
mod shopkeeper;
pub mod trace;
mod turn;
mod upgrade;
mod wishes;
mod world;

pub use holdfast_storage::simulated::{Planted, plant};
pub use outcome::{Counts, Outcome};
pub use plan::{
    BURSTS_FROM, CHANGES_FROM, HALF_BROKEN_FROM, LINES_FROM, MISHAPS_FROM, OFFERS_FROM, OUTAGES_FROM, PHASES_FROM, SALES_FROM,
    SCENARIOS_FROM, SEARCHED_SEEDS, SEATS_FROM, YEARS_FROM,
};
pub use world::run;
