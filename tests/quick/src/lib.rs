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
    /// Quick.
    included: &'static [&'static str],
    /// Not quick after all, grouped by the reason.
    excepted: &'static [(&'static str, &'static [&'static str])],
    /// The packages that have quick tests.
    packages: &'static [&'static str],
}

impl Definition {
    /// The tier of a program's test.
    pub fn tier(&self, program: &str, test: &str) -> Tier {
        let name = format!("{program}::{test}");
        let is_included = self.included.iter().any(|start| name.starts_with(start));
        if is_included && !self.exceptions().any(|start| name.starts_with(start)) { Tier::Quick } else { Tier::Rest }
    }

    /// An entry for this program that matches none of its tests. A renamed test must not change its tier unnoticed.
    pub fn stale(&self, program: &str, tests: &[String]) -> Option<&'static str> {
        self.included.iter().copied().chain(self.exceptions()).find(|entry| {
            entry.split_once("::").is_some_and(|(of, start)| of == program && !tests.iter().any(|test| test.starts_with(start)))
        })
    }

    /// The options with which `cargo test` builds only the programs that have quick tests.
    pub fn cargo_targets(&self) -> Vec<&'static str> {
        let programs: BTreeSet<&str> =
            self.included.iter().filter_map(|start| start.split("::").next()).filter(|program| !program.starts_with(UNIT_TESTS)).collect();
        let packages = self.packages.iter().flat_map(|package| ["-p", package]);
        packages.chain(["--lib"]).chain(programs.into_iter().flat_map(|program| ["--test", program])).collect()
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
        group("all other tests, except these, which ran", self.included);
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
        included: &["holdfast_a::", "model::", "system::kill::", "system::join::one"],
        excepted: &[("are slow", &["holdfast_a::long", "model::deep::"])],
        packages: &["holdfast-a"],
    };

    #[test]
    fn a_test_is_quick_if_it_is_included_and_not_excepted() {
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
        assert_eq!(SOME.cargo_targets().join(" "), "-p holdfast-a --lib --test model --test system");
    }
}
