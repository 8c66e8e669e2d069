//! Divides the tests into the quick tier and the rest. One function decides, so each test is in exactly one of them.
//!
//! A test's full name is that of its program, `::`, and its own. The program of a crate's unit tests is named after the crate.

mod tier;

use std::collections::BTreeSet;
use std::fmt::Write;

pub use tier::QUICK;

/// The beginning of the name of each program of unit tests.
const UNIT_TESTS: &str = "holdfast_";

/// Where a test runs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Tier {
    /// In `cargo quick`.
    Quick,
    /// In `cargo quick --rest`.
    Rest,
}

/// Which tests are quick, by the beginnings of their full names.
#[derive(Debug)]
pub struct Definition {
    /// Quick, besides the unit tests.
    included: &'static [&'static str],
    /// Not quick after all, grouped by the reason.
    excepted: &'static [(&'static str, &'static [&'static str])],
    /// Packages of which nothing is built.
    unbuilt: &'static [&'static str],
}

impl Definition {
    /// The tier of a program's test.
    pub fn tier(&self, program: &str, test: &str) -> Tier {
        let name = format!("{program}::{test}");
        let is_built = !self.unbuilt.iter().any(|package| package.replace('-', "_") == program);
        let is_included = (program.starts_with(UNIT_TESTS) && is_built) || self.included.iter().any(|start| name.starts_with(start));
        if is_included && !self.exceptions().any(|start| name.starts_with(start)) { Tier::Quick } else { Tier::Rest }
    }

    /// An entry for this program that matches none of its tests. A renamed test must not change its tier unnoticed.
    pub fn stale(&self, program: &str, tests: &[String]) -> Option<&'static str> {
        self.included.iter().copied().chain(self.exceptions()).find(|entry| {
            entry.split_once("::").is_some_and(|(of, start)| of == program && !tests.iter().any(|test| test.starts_with(start)))
        })
    }

    /// The options with which `cargo test --workspace` builds only the programs that have quick tests.
    pub fn cargo_targets(&self) -> Vec<&'static str> {
        let programs: BTreeSet<&str> = self.included.iter().filter_map(|start| start.split("::").next()).collect();
        let unbuilt = self.unbuilt.iter().flat_map(|package| ["--exclude", package]);
        unbuilt.chain(["--lib"]).chain(programs.into_iter().flat_map(|program| ["--test", program])).collect()
    }

    /// Tells a user what the quick tier does not run.
    pub fn left_out(&self) -> String {
        let mut text = String::from("Left out, and run by `cargo test --workspace`:\n");
        let mut group = |what: &str, names: &[&str]| {
            writeln!(text, "* {what}").unwrap_or_default();
            for name in names {
                writeln!(text, "    {name}").unwrap_or_default();
            }
        };
        for (reason, names) in self.excepted {
            group(&format!("tests that {reason}:"), names);
        }
        group("the tests in documentation, and these crates", self.unbuilt);
        group("all integration and system tests, except these, which ran", self.included);
        text
    }

    fn exceptions(&self) -> impl Iterator<Item = &'static str> {
        self.excepted.iter().flat_map(|(_, names)| *names).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SOME: Definition = Definition {
        included: &["model::", "system::kill::", "system::join::one"],
        excepted: &[("are slow", &["holdfast_a::long", "model::deep::"])],
        unbuilt: &["holdfast-b"],
    };

    #[test]
    fn unit_tests_are_quick_unless_excepted_and_others_only_if_included() {
        for (program, test) in [("holdfast_a", "new"), ("model", "new"), ("system", "kill::new"), ("system", "join::one")] {
            assert_eq!(SOME.tier(program, test), Tier::Quick, "{program}::{test}");
        }
        let rest = [("holdfast_a", "long"), ("holdfast_b", "new"), ("model", "deep::new"), ("system", "join::new"), ("new", "kill::new")];
        for (program, test) in rest {
            assert_eq!(SOME.tier(program, test), Tier::Rest, "{program}::{test}");
        }
    }

    #[test]
    fn an_entry_without_a_test_is_found() {
        assert_eq!(SOME.stale("system", &["kill::all".into(), "join::one".into()]), None);
        assert_eq!(SOME.stale("system", &["kill::all".into(), "join::renamed".into()]), Some("system::join::one"));
        assert_eq!(SOME.stale("holdfast_a", &["short".into()]), Some("holdfast_a::long"));
    }

    #[test]
    fn each_program_with_a_quick_test_is_built() {
        assert_eq!(SOME.cargo_targets().join(" "), "--exclude holdfast-b --lib --test model --test system");
    }
}
