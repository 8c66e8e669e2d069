//! The gate of both listeners: who may make which call.
//!
//! Promises:
//!
//! * Handlers reach the node only through a [`Caller`], and only the [`Gate`] creates one. The routers' state is the gate, whose reference
//!   to the node is private. So a handler that skips authorization does not compile.
//! * In mode `open` requests are served without authentication. Checking the mode costs two atomic reads.
//! * Every node refuses a revoked key after [`POLICY_HOLDS_AFTER`](crate::limits::POLICY_HOLDS_AFTER), even a partitioned one. Without a
//!   recent read index, a node serves only public endpoints and its own status.
//! * No key and no token gets into a log, a metric or a refusal.
//!
//! | module | holds |
//! |---|---|
//! | `endpoints` | the macro that declares endpoints and their routes |
//! | `admission`, `known_policy` | lets requests in or refuses them, by the policy that this node has applied |
//! | `caller`, `buyers`, `merchants`, `door` | the caller's identity; what buyers, merchants and door staff may do with orders |
//! | `hosts` | the names under which a node answers without keys |
//! | `introduction` | tells callers who they are |
//! | `signed` | verifies signed requests |
//! | `ordering`, `shedding` | rate limits and overload: whether a new order goes to the Desk |
//! | `dismissing` | sends callers elsewhere while the node cannot sell |
//! | `lasting` | ends event streams whose caller may not read them any more |
//! | `shares` | concurrency limits for each buyer |
//! | `refusal` | why a request is refused |
//! | `policy_change` | changes the policy |
//! | `standings` | the minimum standing of a SKU that is moved, removed or retired |

mod admission;
mod buyers;
mod caller;
mod dismissing;
mod door;
mod endpoints;
mod hosts;
mod introduction;
mod known_policy;
mod lasting;
mod merchants;
mod ordering;
mod policy_change;
mod refusal;
mod shares;
mod shedding;
mod signed;
mod standings;
mod upkeep;

pub use admission::Gate;
pub(crate) use caller::Caller;
pub(crate) use endpoints::{endpoints, route};
pub(crate) use ordering::{Admitted, Limited};
pub(crate) use policy_change::Changed;
pub(crate) use shares::Share;
pub(crate) use shedding::Arrival;
pub(crate) use upkeep::key_gone_by;
