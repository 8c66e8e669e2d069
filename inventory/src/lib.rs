//! Stock that cannot be oversold: the replicated state and the node-local protocol, as pure functions.
//!
//! Promises:
//!
//! * [`Inventory::apply`] is total and deterministic: any decodable command in any reachable state gives an outcome, the same on every
//!   node.
//! * Refusals are values, never panics.
//! * Conservation (`stock = pool + Σ slice + held + confirmed` for each SKU) is asserted after every command, also in release builds.
//!
//! *Architecture invariant:* nothing here does IO, reads a clock, draws a random number or spawns a task. Time comes in as a [`Stamp`] on
//! the log entry (state) or as a [`MonotonicTime`] argument (Desk). No iteration order of a hash map reaches state, snapshots or digest.
//!
//! | module | holds |
//! |---|---|
//! | `ids`, `name`, `buyer_name`, `time` | ids, names and times, each a type of its own |
//! | `level` | what a cluster may write, and by which rules it judges |
//! | `params` | the replicated parameters, which `apply` reads |
//! | `command`, `request` | what the log holds |
//! | `options`, `with` | the optional fields of requests, events and SKUs; a request that has some |
//! | `outcome`, `refusal`, `event` | the results of applying it |
//! | `order`, `token` | an order's content and status; its public id |
//! | `members` | the members: what the cluster knows of them, and what its operators want |
//! | `gaps` | lost history that an operator has accepted |
//! | `access` | the policy of who may ask what; the acts of operators |
//! | `sale` | SKUs above others: implied lines, presales, bounds |
//! | `seat` | plans, journeys and the seats of orders |
//! | `line` | the line of a SKU: its terms, places and board; the draw |
//! | `upkeep` | changes of parameters and their bounds; erasures and what history shows after them |
//! | `state` | the replicated state, with one file for each command |
//! | `view` | small copies of the state for the Desk |
//! | `desk` | the node-local protocol: admits orders, sends them in batches, asks for refills |
//! | `reconcile` | the leader's policy: grants, returns, reclaim, modes |
//! | `membership_reconciler` | the leader's membership reconciler: makes the membership follow the member records |
//! | `codec` | encoding of everything that is written or sent |
//! | `plain`, `plain_batch`, `plain_event` | hand-written codecs for the most frequent commands, events and records |
//! | `cautious` | reads lists without trusting their announced length |
//! | `planted` | bugs that tests plant; empty without its feature |
//! | `fuzz` | promises about any bytes, for the fuzzer and for tests |

mod access;
mod buyer_name;
mod cautious;
pub mod codec;
mod command;
pub mod desk;
mod event;
#[cfg(any(test, feature = "fuzzing"))]
pub mod fuzz;
mod gaps;
mod ids;
mod level;
mod line;
mod members;
pub mod membership_reconciler;
mod name;
mod options;
mod order;
mod outcome;
mod params;
mod plain;
mod plain_batch;
mod plain_event;
pub mod planted;
pub mod reconcile;
mod refusal;
mod request;
mod sale;
mod seat;
mod state;
mod time;
mod token;
mod upkeep;
mod view;
mod with;

pub use access::*;
pub use buyer_name::BuyerName;
pub use command::*;
pub use desk::{Answer, BuyerRequest, ClusterTime, Desk, DeskConfig, Effect, NodeRecords, Records, SessionNow, SkuDemand};
pub use event::*;
pub use gaps::*;
pub use ids::*;
pub use level::*;
pub use line::*;
pub use members::*;
pub use name::*;
pub use options::*;
pub use order::*;
pub use outcome::*;
pub use params::*;
pub use reconcile::{Action, ReconcileConfig, Reconciler, Report, SkuStock, Stock};
pub use refusal::*;
pub use request::*;
pub use sale::*;
pub use seat::*;
pub use state::*;
pub use time::*;
pub use token::*;
pub use upkeep::*;
pub use view::*;
pub use with::With;
