//! The client against scripted nodes: what it sends, how often, where to, and how it reads the answers.
//!
//! `bench` tests the load generator, and `oracle` the oracle.

#![expect(clippy::unwrap_used, reason = "a test may end in a panic")]

mod access;
#[cfg(feature = "bench")]
mod bench;
mod feed;
mod joined;
mod joined_scenarios;
mod joining;
mod limited;
mod many;
mod operators;
#[cfg(feature = "oracle")]
mod oracle;
mod orders;
mod overload;
mod payments;
mod sales;
mod scenarios;
mod script;
mod seats;

use std::time::Duration;

use holdfast_client::{Client, ClientConfig, OrderDraft};

use crate::script::Node;

/// Longest attempt, in milliseconds. Long enough for a busy machine.
const ATTEMPT_MS: u64 = 600;

/// A client configuration for `nodes`. Its timeouts are long enough for a busy machine, and short enough for quick tests.
fn config(nodes: &[&Node]) -> ClientConfig {
    let urls: Vec<_> = nodes.iter().map(|node| node.url.clone()).collect();
    ClientConfig {
        attempt_timeout: Duration::from_millis(ATTEMPT_MS),
        retry_for: Duration::from_millis(1_500),
        pause_first: Duration::from_millis(5),
        pause_longest: Duration::from_millis(50),
        ..ClientConfig::with_api(urls.clone()).and_admin(urls)
    }
}

fn client(nodes: &[&Node]) -> Client {
    Client::new(config(nodes)).unwrap()
}

fn draft() -> OrderDraft {
    OrderDraft::new("b").line("tee-m", 1)
}
