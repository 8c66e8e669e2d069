//! What a restore says before it writes anything, and what it asks a person at a terminal.
//!
//! A backup lacks the last orders of its cluster, and their units look free. Buyers who are still trying would buy them again as soon as a
//! node starts. A script gets the same warnings, and no question.

use std::io::{IsTerminal as _, stderr, stdin};

use holdfast_api::Time;
use holdfast_node_cli::failure::Failure;
use holdfast_node_cli::output;
use holdfast_raft::backup::Manifest;

use crate::init::install::backup::{FOLDER, Kept};

/// Somebody who reads warnings, and may answer questions.
pub(super) trait Operator {
    fn warn(&mut self, text: &str);

    /// None if nobody is there to ask.
    fn agrees(&mut self, question: &str) -> Option<bool>;
}

/// Standard input and standard error.
pub(super) struct Terminal {
    /// If a command with `--json` fails, its standard error is one JSON value. So a script gets the warnings in its report.
    is_quiet: bool,
    pub(super) warnings: Vec<String>,
}

impl Terminal {
    pub(super) fn new(json: bool) -> Self {
        Self { is_quiet: json && !Self::has_person(), warnings: Vec::new() }
    }

    fn has_person() -> bool {
        stdin().is_terminal() && stderr().is_terminal()
    }
}

impl Operator for Terminal {
    fn warn(&mut self, text: &str) {
        if !self.is_quiet {
            output::warning(&format!("warning: {text}"));
        }
        self.warnings.push(text.to_owned());
    }

    fn agrees(&mut self, question: &str) -> Option<bool> {
        Self::has_person().then(|| {
            output::warning(&format!("{question} [y/N]"));
            let mut answer = String::new();
            stdin().read_line(&mut answer).is_ok() && ["y", "yes"].contains(&answer.trim().to_lowercase().as_str())
        })
    }
}

/// Names each machine whose own backup is newer than the one that is restored. Fails unless a person wants the older one.
pub(super) fn refuse_older(operator: &mut impl Operator, restored: &Manifest, kept: &[(String, Kept)]) -> Result<(), Failure> {
    let is_newer = |kept: &Kept| {
        if kept.cluster == restored.cluster.to_string() { kept.index > restored.index.0 } else { kept.as_of.0 > restored.clock.0 }
    };
    let newer: Vec<_> = kept.iter().filter(|(_, kept)| is_newer(kept)).collect();
    for (machine, Kept { cluster, as_of, .. }) in &newer {
        let older = Time(restored.clock.0);
        operator.warn(&format!(
            "{machine} has A NEWER BACKUP in {FOLDER}: of cluster {cluster} as of {as_of}, while this one is as of {older}"
        ));
    }
    if !newer.is_empty() && operator.agrees("Restore the older backup all the same?") == Some(false) {
        return Err(Failure::Failed(format!("nothing was written: restore from that machine's {FOLDER} instead")));
    }
    Ok(())
}

/// Whether everything stays closed, if the command line has not said so. `is_wanted_open` skips the question.
pub(super) fn keeps_closed(operator: &mut impl Operator, restored: &Manifest, is_wanted_open: bool) -> bool {
    operator.warn(&format!(
        "the backup lacks every order after {}. Those units look free, and WOULD BE SOLD A SECOND TIME as soon as the nodes start. With \
         --closed nothing sells until you have entered the missing orders, and opened it",
        Time(restored.clock.0)
    ));
    !is_wanted_open && operator.agrees("Sell at once? Enter keeps everything closed.") == Some(false)
}

#[cfg(test)]
mod tests {
    use holdfast_inventory::{Level, LogIndex, NodeId, Stamp};
    use holdfast_storage::ClusterId;

    use super::*;

    /// Gives one answer to every question, and remembers the warnings.
    struct Answering(Option<bool>, String);

    impl Operator for Answering {
        fn warn(&mut self, text: &str) {
            self.1.push_str(text);
        }

        fn agrees(&mut self, _: &str) -> Option<bool> {
            assert!(!self.1.is_empty(), "the warning comes first");
            self.0
        }
    }

    fn manifest() -> Manifest {
        let (cluster, index, clock) = (ClusterId(1), LogIndex(50), Stamp(5_000));
        Manifest { cluster, node: NodeId(1), index, clock, level: Level::NEWEST, digest: 0, gaps: Vec::new(), log_end: None }
    }

    #[test]
    fn only_a_yes_a_script_or_the_option_sells_at_once_and_each_is_warned() {
        for (answer, is_wanted_open, is_closed) in
            [(Some(false), false, true), (Some(true), false, false), (None, false, false), (Some(false), true, false)]
        {
            let mut operator = Answering(answer, String::new());
            assert_eq!(keeps_closed(&mut operator, &manifest(), is_wanted_open), is_closed);
            assert!(operator.1.contains("lacks every order after 1970-01-01T00:00:05"), "{}", operator.1);
        }
    }

    #[test]
    fn a_newer_backup_of_the_cluster_or_of_another_is_named_and_stops_only_a_person() {
        let judged = |answer, cluster, index, as_of| {
            let (mut operator, kept) =
                (Answering(answer, String::new()), Kept { cluster: ClusterId(cluster).to_string(), index, as_of: Time(as_of) });
            (refuse_older(&mut operator, &manifest(), &[("a".into(), kept)]).is_ok(), operator.1.contains("a has A NEWER BACKUP"))
        };
        assert_eq!([Some(false), Some(true), None].map(|answer| judged(answer, 1, 51, 5_000)), [(false, true), (true, true), (true, true)]);
        assert_eq!([judged(Some(false), 1, 50, 5_000), judged(Some(false), 2, 99, 4_000)], [(true, false); 2]);
        assert_eq!(judged(Some(false), 2, 1, 6_000), (false, true));
    }
}
