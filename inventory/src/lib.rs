//! Stock that cannot be oversold: the replicated state and the node-local protocol, as pure functions.
//!
//! Promises:
//!
//! * [`Inventory::apply`] is total and deterministic: any decodable command in any reachable state gives an outcome, the same on every
//!   node.
//! * Refusals are values, never panics.
//! * Conservation (`stock = pool + Σ slice + held + confirmed` for each SKU) is asserted after every command, also in release builds.
//!
//! *Architecture invariant:* nothing here does IO, reads a clock, draws a random number or spawns a task. The state gets the time as a
//! [`Stamp`] on each log entry, and the Desk gets it as a [`MonotonicTime`] argument. No iteration order of a hash map reaches state,
//! snapshots or digest.
//!
//! | module | holds |
//! |---|---|
//! | `ids`, `name`, `inline_text`, `time` | ids, names and times, each a type of its own |
//! | `level` | the cluster's version: which formats it may write, and which rules `apply` follows |
//! | `params` | the replicated parameters, which `apply` reads |
//! | `command`, `request` | what the log holds |
//! | `options`, `with` | the optional fields of requests, events and SKUs; the wrapper that adds them to a request |
//! | `outcome`, `refusal`, `event` | the results of applying a log entry |
//! | `history` | what events mean: why an order began, why it ended, why stock moved |
//! | `amounts`, `refund`, `books` | what was paid; the record of a refund; the decisions about an order's payments and refunds |
//! | `order`, `token` | an order's content and status; its public id |
//! | `members` | the members: what the cluster knows of them, and what its operators want |
//! | `gaps` | lost history that an operator has accepted |
//! | `access` | the access policy; operators' commands and their entries in the audit log |
//! | `sale` | sales (SKUs with other SKUs under them): implied order lines, presales, limits |
//! | `halt`, `call_off` | pauses and call-offs; what a call-off does with its orders |
//! | `seat` | seating plans, train journeys and the seats of orders |
//! | `line` | the waiting line of a SKU: its settings, places and public board; the draw |
//! | `upkeep` | maintenance: changes of parameters and their bounds; erasing buyers, and how history shows their orders |
//! | `catch_up` | what a restored cluster brings back before it sells |
//! | `state` | the replicated state, with one file for each command |
//! | `view` | small copies of the state for the Desk |
//! | `desk` | the node-local protocol: admits orders, sends them in batches, asks for refills |
//! | `reconcile` | the leader's decisions on stock: grants, returns, reclaims, switching SKUs between sliced and pooled |
//! | `membership_reconciler` | the leader's membership reconciler: makes the membership follow the member records |
//! | `codec` | encoding of everything that is written or sent |
//! | `fast_codec` | hand-written codecs for the most frequent commands, events and records |
//! | `planted` | deliberate bugs that tests must catch; empty without its Cargo feature |
//! | `fuzz` | properties that must hold for any input bytes, checked by the fuzzer and by tests |

mod access;
mod amounts;
pub mod books;
mod call_off;
pub mod catch_up;
pub mod codec;
mod command;
pub mod desk;
mod event;
mod fast_codec;
#[cfg(any(test, feature = "fuzzing"))]
pub mod fuzz;
mod gaps;
mod halt;
pub mod history;
mod ids;
mod inline_text;
mod level;
mod line;
mod members;
pub mod membership_reconciler;
mod name;
mod options;
mod order;
mod outage;
mod outcome;
mod params;
pub mod planted;
pub mod reconcile;
mod refund;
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
pub use amounts::*;
pub use call_off::*;
pub use command::*;
pub use desk::{Answer, BuyerRequest, ClusterTime, Desk, DeskConfig, Effect, NodeRecords, Records, SessionNow, SkuDemand};
pub use event::*;
pub use gaps::*;
pub use halt::*;
pub(crate) use history::stock::{HOUSE_SEATS_SOLD, IMPORTED_UNITS, SKU_REMOVED, WRITTEN_OFF};
pub use ids::*;
pub use inline_text::{BuyerName, InlineText};
pub use level::*;
pub use line::*;
pub use members::*;
pub use name::*;
pub use options::*;
pub use order::*;
pub use outage::*;
pub use outcome::*;
pub use params::*;
pub use reconcile::{Action, ReconcileConfig, Reconciler, Report, SkuStock, Stock};
pub use refund::*;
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
