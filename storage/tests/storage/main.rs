//! The stores, tested through the public interface.
//!
//! Tests that plant a bug in their process, measure the process's memory or start it again as a child are separate executables, in
//! `storage/tests`.

#![allow(clippy::unwrap_used, clippy::cast_possible_truncation, reason = "a test may panic, and its numbers are small")]

#[path = "../common/mod.rs"]
mod common;

mod acts;
mod erasing;
mod log_model;
mod log_store;
mod order_log;
mod order_terms;
mod seats;
mod snapshots;
mod stalled_disk;
