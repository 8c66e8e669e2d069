//! The two HTTP listeners: connections, timeouts and shutdown.
//!
//! Promises:
//!
//! * A slow, silent or greedy client costs bounded time and memory, and one of a bounded number of connections.
//! * No client can lock others out by holding connections: a full listener closes those that are idle or serve a read.
//! * Begun work goes before new connections, and a crowd of those delays no other kind of client.
//! * A shutdown finishes the requests in progress within a deadline.
//! * Every response has a request id, except those with which hyper refuses a head that it cannot parse.
//!
//! This crate knows no endpoints. The only problems that it sends are in `refusal`.
//!
//! | module | holds |
//! |---|---|
//! | `bind`, `accept`, `config` | opening a listener and accepting connections |
//! | `newcomers`, `backlog` | new connections wait while begun work does |
//! | `software`, `clients` | tells a shop, a proxy and a health check from a crowd |
//! | `room`, `activity` | which connection a full listener closes for a new one |
//! | `give_way` | in overload, heartbeats go first, and then urgent connections |
//! | `socket`, `tls` | plain and encrypted connections; the certificate |
//! | `memory` | the bound on the memory of all requests |
//! | `connection`, `serving`, `peer` | the loop that serves a connection, and the address at its other end |
//! | `current` | the id and the trace of the request in progress |
//! | `requests`, `waits`, `pauses`, `fast_path`, `plain`, `answer` | what the loop reads, waits for and writes |
//! | `via_hyper`, `stream`, `body`, `phase` | what hyper serves, with its timeouts and bounds |
//! | `refusal`, `linger`, `signal` | connections that are not served, closing, shutdown |
//! | `dismissal` | sends clients back to their balancer |
//! | `platform` | socket options that only Linux has |

mod accept;
mod activity;
mod answer;
mod backlog;
mod bind;
mod body;
mod clients;
mod config;
mod connection;
mod current;
mod dismissal;
mod fast_path;
mod give_way;
mod kinds;
pub mod limits;
mod linger;
mod memory;
mod newcomers;
mod pauses;
mod peer;
mod phase;
mod plain;
mod platform;
mod refusal;
mod requests;
mod room;
mod serving;
mod signal;
mod socket;
mod software;
mod stream;
#[cfg(test)]
mod tests;
mod tls;
mod via_hyper;
mod waits;

pub use accept::serve;
pub use activity::{join_backlog, note_shop, set_urgent};
pub use answer::{Length, put_date, put_head, put_status};
pub use backlog::Queued;
pub use bind::{BindError, bind};
pub use body::BodyTimedOut;
pub use config::ListenConfig;
pub use connection::in_memory;
pub use current::{begin_request, is_delivered_once, put_request_id, request_id, traceparent};
pub use dismissal::Dismissal;
pub use fast_path::{FastPath, NoFastPath, Parsed};
pub use kinds::Ordinary;
pub use memory::{MemoryFull, RequestMemory};
pub use newcomers::NewcomerCounts;
pub use pauses::Throttled;
pub use peer::{peer, with_peer};
pub use refusal::refused_connections;
pub use tls::validity::of as validity;
pub use tls::{Tls, TlsError, TlsSection, TlsStatus};
