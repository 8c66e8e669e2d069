//! Questions to a person at a terminal. A script is never asked.

use std::io::{IsTerminal as _, stderr, stdin};

use crate::output;

/// Whether a person can read a question and answer it.
pub(crate) fn is_possible() -> bool {
    stdin().is_terminal() && stderr().is_terminal()
}

/// Asks, and takes anything but a yes for a no.
pub(crate) fn agrees(question: &str) -> bool {
    output::warning(&format!("{question} [y/N]"));
    let mut answer = String::new();
    stdin().read_line(&mut answer).is_ok() && ["y", "yes"].contains(&answer.trim().to_lowercase().as_str())
}
