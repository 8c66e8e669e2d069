//! One node: its configuration, its start and stop, and the runtime that connects requests, the Desk and Raft.
//!
//! Promises:
//!
//! * A node acknowledges an order only after it has applied the order's entry itself.
//! * A stop finishes what was accepted. After a fault of disk, log or state nothing more is answered.
//! * No lock is held across an await, and only `runtime::clock` reads a clock for the protocol.
//!
//! The HTTP handlers are generic over the node's type, so their machine code is generated in this crate.
//!
//! | module | holds |
//! |---|---|
//! | `serve`, `options`, `error` | starts and stops one node |
//! | `config`, `wiring` | reads `cluster.toml`; passes its values to the components |
//! | `runtime` | connects requests, the Desk and Raft |
//! | `descriptors`, `disk_space`, `last_resort`, `pid_file` | keep a node able to write, and able to end |
//! | `free_memory`, `memory_room`, `neighbours` | measures memory; how much of it a node must keep free; how much that leaves to a tool |
//! | `simulated` | a node for `tests/cluster-sim/` |

pub mod config;
mod descriptors;
pub mod disk_space;
mod error;
pub mod free_memory;
mod last_resort;
pub mod limits;
mod memory_room;
pub mod neighbours;
mod options;
pub mod pid_file;
pub mod runtime;
mod serve;
#[cfg(feature = "simulation")]
pub mod simulated;
mod wiring;

pub use error::ServeError;
pub use memory_room::avoid_huge_pages;
pub use options::ServeOptions;
pub use serve::{check_files, serve};
pub use wiring::peer_node;
