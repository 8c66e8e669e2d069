//! The HTTP handlers of both listeners.
//!
//! Promises:
//!
//! * Every error response is a problem, except the redirect for nginx in `reply/reroute.rs`.
//! * The checks of a request have one fixed order.
//! * A malformed request is refused before it reaches the Desk or the log.
//! * No part of a request is silently ignored: it is either carried out or refused.
//! * Unauthenticated reads cannot starve orders, however many there are.
//!
//! *Architecture invariant:* no handler decides about stock, holds a lock across an await, or spawns a task that outlives its request. One
//! exception: all buyers' event streams share a task. Handlers reach the node only through [`Port`](port::Port), and that only through a
//! `Caller`, which identifies the client.
//!
//! In this table, a module may use only modules of its own row and of the rows below. No two modules use each other.
//!
//! | module | holds |
//! |---|---|
//! | `cors`, `starting`, `front`, `router`, `fast` | the entry points: the router, and a fast path for single orders |
//! | `sheets` | the files of the console: uploads, and lists as CSV |
//! | `report` | how a sale went |
//! | `orders`, `skus`, `availability`, `seats`, `line`, `holdings`, `feed`, `access`, `cluster` | the endpoints and their handlers |
//! | `readers` | gives orders priority over reads |
//! | `pages` | the console and the shop page |
//! | `gate` | who may make which call |
//! | `app` | what the handlers share |
//! | `request`, `spec`, `reply` | parsing requests; endpoint definitions and generated documents; responses |
//! | `capacities` | what fills up over time |
//! | `port`, `throttle`, `metrics` | the interface to the node; rate limits; what operators observe |
//! | `overload` | admission control |
//! | `digits` | numbers as text |

mod access;
mod app;
mod availability;
mod capacities;
mod cluster;
mod cors;
mod digits;
mod fast;
mod feed;
mod front;
#[cfg(any(test, feature = "fuzzing"))]
pub mod fuzz;
mod gate;
mod holdings;
pub mod limits;
mod line;
pub mod metrics;
mod orders;
pub mod overload;
mod pages;
mod planted;
pub mod port;
mod readers;
mod reply;
mod report;
mod request;
mod router;
mod seats;
mod sheets;
mod skus;
mod spec;
mod starting;
#[cfg(test)]
mod tests;
pub mod throttle;

pub use app::HttpLimits;
pub use capacities::capacity_reference;
pub use cluster::{Acknowledged, params_by_name, run_alarm_log, why_shops_need};
pub use cors::Cors;
pub use fast::FastOrders;
pub use front::Front;
pub use gate::Gate;
pub use orders::call_off::run_call_offs;
pub use request::listed_origin::Origin;
pub use request::origin::AdminNames;
pub use router::{endpoint_table, openapi_document};
pub use starting::Entrance;
