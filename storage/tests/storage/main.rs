//! The stores, tested through the public interface.
//!
//! A test that plants a bug in its process, measures its memory or starts it again has an executable of its own, beside this folder.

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
