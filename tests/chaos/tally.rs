//! The results of a run and their table.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use anyhow::Result;
use holdfast_client::api::ProblemType;
use holdfast_client::oracle::Counts;

use super::fault::{FaultKind, Made};

/// The results of a run.
#[derive(Debug, Default)]
pub struct Tally {
    /// The kinds that must fire: those that were asked for and that this machine allows.
    pub wanted: Vec<FaultKind>,
    /// Time in which orders were placed.
    pub lasted: Duration,
    /// Calls, over all rounds.
    pub calls: usize,
    /// Acknowledged order calls.
    pub acknowledged: usize,
    /// Orders in the ledgers.
    pub orders: usize,
    /// Calls with an unknown outcome.
    pub unknown: usize,
    /// Keys of these calls with an order in the ledger, and without.
    pub settled: (usize, usize),
    /// Problems received.
    pub refused: BTreeMap<ProblemType, usize>,
    /// Faults that happened, by variant.
    pub fired: BTreeMap<FaultKind, BTreeMap<&'static str, usize>>,
    /// Faults that did not happen, and the last reason.
    pub not_run: BTreeMap<FaultKind, (usize, String)>,
    /// Time from the end of each fault to the next accepted order.
    pub live_again: Vec<Duration>,
    /// Longest time without an accepted order after each kill of a leader.
    pub after_leader: Vec<Duration>,
    /// Longest time without an accepted order in any fault, and that fault.
    pub longest_silence: (Duration, String),
    /// Encrypted and plain connections through the proxies.
    pub connections: [u64; 2],
    /// Rounds whose nodes took only encrypted connections in the end, and other rounds.
    pub rounds: [usize; 2],
    /// All violations, as text.
    pub violations: Vec<String>,
}

impl Tally {
    /// Counts a fault.
    pub fn made(&mut self, kind: FaultKind, made: &Made) {
        match made {
            Made::Fired { variant, .. } => *self.fired.entry(kind).or_default().entry(variant).or_default() += 1,
            Made::NotRun(reason) => {
                let (count, last) = self.not_run.entry(kind).or_default();
                *count += 1;
                last.clone_from(reason);
            }
        }
    }

    /// Prints and counts a fault. An error is a violation, because a node did not behave as it must: then it returns false.
    pub fn note(&mut self, kind: FaultKind, made: Result<Made>) -> bool {
        match &made {
            Ok(Made::Fired { proof, .. }) => println!("{kind}: {proof}"),
            Ok(Made::NotRun(reason)) => println!("{kind}: not run: {reason}"),
            Err(error) => println!("{kind}: {error:#}"),
        }
        made.map(|made| self.made(kind, &made)).map_err(|error| self.violations.push(format!("{kind}: {error:#}"))).is_ok()
    }

    /// The same for all acts of a routine.
    pub fn note_all(&mut self, kind: FaultKind, made: Result<Vec<Made>>) {
        for made in made.map_or_else(|error| vec![Err(error)], |made| made.into_iter().map(Ok).collect()) {
            self.note(kind, made);
        }
    }

    /// Adds what the oracle counted in a round.
    pub fn add(&mut self, counts: &Counts) {
        self.calls += counts.calls;
        self.acknowledged += counts.acknowledged;
        self.orders += counts.orders;
        self.unknown += counts.unknown;
        self.settled.0 += counts.settled_present;
        self.settled.1 += counts.settled_absent;
        for (problem, count) in &counts.refused {
            *self.refused.entry(*problem).or_default() += count;
        }
    }

    /// Notes how long no order was accepted during a fault.
    pub fn silent(&mut self, lasted: Duration, fault: &str) {
        if lasted > self.longest_silence.0 {
            self.longest_silence = (lasted, fault.to_owned());
        }
    }

    /// Requested faults that never happened.
    pub fn missing(&self) -> Vec<FaultKind> {
        self.wanted.iter().copied().filter(|kind| !self.fired.contains_key(kind)).collect()
    }

    /// Those of them that were drawn and touched nothing. None after a violation, which no further round can make good.
    pub fn drawn_in_vain(&self) -> Vec<FaultKind> {
        self.missing().into_iter().filter(|kind| self.not_run.contains_key(kind) && self.violations.is_empty()).collect()
    }

    /// Whether there are no violations and every requested fault happened.
    pub fn is_good(&self) -> bool {
        self.violations.is_empty() && self.missing().is_empty()
    }
}

fn median(durations: &[Duration]) -> Duration {
    let mut sorted = durations.to_vec();
    sorted.sort_unstable();
    sorted.get(sorted.len() / 2).copied().unwrap_or_default()
}

fn middle_and_most(durations: &[Duration]) -> String {
    let most = durations.iter().max().copied().unwrap_or_default();
    format!("median {:.2?}, max {most:.2?} of {}", median(durations), durations.len())
}

impl fmt::Display for Tally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let rate = self.acknowledged as f64 / self.lasted.as_secs_f64().max(1.0);
        writeln!(f, "{:<34}{}", "operations", self.calls)?;
        writeln!(f, "{:<34}{} ({rate:.0}/s over {:.0?})", "acknowledged", self.acknowledged, self.lasted)?;
        writeln!(f, "{:<34}{}", "orders in the ledger", self.orders)?;
        writeln!(f, "{:<34}{} ({} present, {} absent)", "unknown", self.unknown, self.settled.0, self.settled.1)?;
        let ([encrypted, plain], [closed, open]) = (self.connections, self.rounds);
        writeln!(f, "{:<34}{encrypted} encrypted, {plain} plain", "connections through the proxies")?;
        writeln!(f, "{:<34}{closed} of {}", "rounds with only encrypted peers", closed + open)?;
        for (problem, count) in &self.refused {
            writeln!(f, "{:<34}{count}", format!("refused: {}", problem.name()))?;
        }
        for kind in FaultKind::ALL {
            let Some(variants) = self.fired.get(kind) else { continue };
            writeln!(f, "{:<34}{} × {}", format!("fired: {kind}"), variants.values().sum::<usize>(), kind.told())?;
            for (variant, count) in variants.iter().filter(|(variant, _)| !variant.is_empty()) {
                writeln!(f, "{:<34}    {count} × {variant}", "")?;
            }
        }
        for (kind, (count, reason)) in &self.not_run {
            writeln!(f, "{:<34}{reason} ({count} times)", format!("not run: {kind}"))?;
        }
        if !self.missing().is_empty() {
            writeln!(f, "{:<34}{:?}", "asked for and not made", self.missing())?;
        }
        let (longest, fault) = &self.longest_silence;
        writeln!(f, "{:<34}{longest:.2?} (in {fault})", "longest without acknowledgement")?;
        writeln!(f, "{:<34}{}", "… after a kill of the leader", middle_and_most(&self.after_leader))?;
        writeln!(f, "{:<34}{}", "sells again after a fault", middle_and_most(&self.live_again))?;
        write!(f, "{:<34}{}", "violations", self.violations.len())?;
        self.violations.iter().try_for_each(|violation| write!(f, "\n  {violation}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_is_good_only_if_every_asked_for_fault_happened() {
        let mut tally = Tally { wanted: vec![FaultKind::F1, FaultKind::F5], ..Tally::default() };
        tally.made(FaultKind::F1, &Made::fired("", "gone"));
        assert_eq!(tally.drawn_in_vain(), []);
        tally.made(FaultKind::F5, &Made::not_run("no time"));
        assert_eq!(tally.drawn_in_vain(), [FaultKind::F5]);
        assert!(!tally.is_good() && tally.missing() == [FaultKind::F5]);
        assert!(tally.to_string().contains("not run: F5") && tally.to_string().contains(" [F5]\n"), "{tally}");
        tally.made(FaultKind::F5, &Made::fired("", "paused"));
        assert!(tally.is_good() && tally.drawn_in_vain().is_empty());
        tally.violations.push("oversold".into());
        assert!(!tally.is_good());
    }

    #[test]
    fn variants_of_a_fault_are_told_each_with_its_count() {
        let mut tally = Tally::default();
        for variant in ["one", "the leader", "one"] {
            tally.made(FaultKind::F1, &Made::fired(variant, "gone"));
        }
        let told = tally.to_string();
        assert!(told.contains(" 3 × SIGKILL") && told.contains(" 2 × one\n") && told.contains(" 1 × the leader\n"), "{told}");
    }
}
