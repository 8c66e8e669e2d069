//! Shows the progress of a run on standard error: a bar on a terminal, and otherwise one line for each measurement.

use std::io::{self, IsTerminal as _, Write as _};
use std::sync::{Mutex, PoisonError};

use holdfast_client::bench::{self, Watcher};

/// Width of the progress bar, in characters.
const WIDTH: usize = 30;

/// Shows the progress of a run.
#[derive(Debug)]
pub(super) struct Progress {
    is_terminal: bool,
    /// The name of the measurement that was printed last. Without a terminal, each name is printed only once.
    printed: Mutex<String>,
}

impl Progress {
    pub(super) fn new() -> Self {
        Self { is_terminal: io::stderr().is_terminal(), printed: Mutex::default() }
    }

    /// Removes the bar.
    pub(super) fn clear(&self) {
        if self.is_terminal {
            write("\r\x1b[K");
        }
    }
}

impl Watcher for Progress {
    fn measures(&self, progress: &bench::Progress<'_>) {
        if self.is_terminal {
            write(&format!("\r\x1b[K{}", bar(progress)));
            return;
        }
        let mut printed = self.printed.lock().unwrap_or_else(PoisonError::into_inner);
        if *printed != progress.what {
            progress.what.clone_into(&mut printed);
            write(&format!("measuring {}\n", progress.what));
        }
    }

    fn did(&self, what: &str) {
        self.clear();
        write(&format!("{what}\n"));
    }
}

/// Writes to standard error. Ignores errors, because a run must not fail if its progress cannot be shown.
fn write(text: &str) {
    io::stderr().write_all(text.as_bytes()).ok();
}

fn bar(progress: &bench::Progress<'_>) -> String {
    let full = (1..=WIDTH).filter(|filled| *filled as f64 <= progress.done * WIDTH as f64).count();
    format!("{:<20} [{}{}] {} answers", progress.what, "#".repeat(full), "-".repeat(WIDTH - full), progress.answered)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bar_is_as_full_as_its_time_is_over() {
        let bar = |done| bar(&bench::Progress { what: "x", done, answered: 7 });
        assert!(bar(0.5).contains(&format!("[{}{}] 7 answers", "#".repeat(15), "-".repeat(15))));
        assert!(bar(1.0).contains(&"#".repeat(30)) && bar(0.0).contains(&"-".repeat(30)));
    }
}
