//! Clusters in one process, on real disks and sockets.
//!
//! `durable_first.rs` plants bugs in its whole process, so it is an executable of its own.

#![allow(clippy::unwrap_used, reason = "a test may panic")]

#[path = "../harness/mod.rs"]
mod harness;

mod copies;
mod erasing;
mod identity;
mod levels;
mod links;
mod lost_members;
mod member_storm;
mod members;
mod plans;
mod replication;
mod restarts;
mod snapshots;
mod stalled_disk;
