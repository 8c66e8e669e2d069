//! The state, the Desk and the leader's policies, tested through the public interface. A bug is planted only on its test's thread.

#![allow(clippy::unwrap_used, reason = "a test may panic")]

mod against_the_model;
mod bench;
mod books;
mod catch_up;
mod changes;
mod desk_gathering;
mod desk_lines;
mod desk_members;
mod desk_pieces;
mod desk_priority;
mod desk_refills;
mod desk_sales;
mod desk_shops;
mod desk_transcripts;
mod level;
mod lines;
mod members;
mod membership_reconciler;
mod mishaps;
mod operators;
mod pains;
mod parts;
mod paying;
mod payments;
mod phases;
mod precedence;
mod reconcile_policy;
mod released_rules;
mod sales;
mod scenarios;
mod seats;
mod shops;
mod total;
mod world;
mod written;
mod years;
