//! `holdfast doctor`: reports what would go wrong in a sale, and how to fix it. It only reads. The checks are in `checks`.

use std::cmp::Reverse;

use clap::{Args, ValueEnum as _};
use holdfast_node_process::terminal;
use serde::Serialize;

use crate::checks::{self, Case, Check, ClusterState, Finding, Verdict};
use crate::endpoints::Endpoints;
use crate::failure::Failure;
use crate::output::{self, counted};
use crate::sku;

/// Check that the cluster is ready for a sale, and show how to fix each problem.
///
/// It changes nothing, and a viewer's key is enough. The exit code is 1 if a check finds a fault or cannot be made.
#[derive(Debug, Args)]
pub(crate) struct DoctorArgs {
    /// The number of orders that you expect, including holds that are never paid. Default: one for each unit that is still for sale.
    #[arg(long, value_name = "N")]
    orders: Option<u64>,
    /// Checks to leave out, separated by commas.
    #[arg(long, value_name = "CHECK", value_delimiter = ',')]
    skip: Vec<Check>,
    #[command(flatten)]
    endpoints: Endpoints,
}

impl DoctorArgs {
    pub(crate) fn json(&self) -> bool {
        self.endpoints.json
    }
}

/// The output of `doctor --json`.
#[derive(Debug, Serialize)]
struct Report {
    /// The number of orders that the capacity checks assumed; `null` if it could not be estimated.
    expected_orders: Option<u64>,
    checks: Vec<Outcome>,
    /// The checks that were left out because they watch an optional program, such as a webhook sender, that this cluster has never heard
    /// from.
    not_set_up: Vec<Check>,
}

#[derive(Debug, Serialize)]
struct Outcome {
    check: Check,
    /// The worst of its findings.
    verdict: Verdict,
    findings: Vec<Finding>,
}

pub(crate) async fn run(args: DoctorArgs) -> Result<(), Failure> {
    let client = args.endpoints.health_client()?;
    let (state, skus) = tokio::join!(ClusterState::read(&args.endpoints, &client, &client), sku::all(&client));
    let case = Case { state: state?, skus: skus.map_err(|failure| failure.detail()), orders: args.orders, now: checks::now() };
    let report = Report::of(&case, &args.skip);
    if args.json() { output::json(&report) } else { output::lines(&report.lines()) }?;
    report.failure().map_or(Ok(()), |text| Err(Failure::Unsound(text)))
}

impl Report {
    fn of(case: &Case, skip: &[Check]) -> Self {
        let outcome = |&check: &Check| {
            if skip.contains(&check) {
                return Outcome { check, verdict: Verdict::Skipped, findings: Vec::new() };
            }
            let findings = check.run(case);
            Outcome { check, verdict: findings.iter().map(|finding| finding.verdict).max().unwrap_or(Verdict::Ok), findings }
        };
        let (set_up, not_set_up): (Vec<Check>, _) = Check::value_variants().iter().partition(|check| check.is_set_up(&case.state));
        Self { expected_orders: case.expected_orders(), checks: set_up.iter().map(outcome).collect(), not_set_up }
    }

    fn with(&self, verdict: Verdict) -> Vec<String> {
        self.checks.iter().filter(|outcome| outcome.verdict == verdict).map(|outcome| outcome.check.to_string()).collect()
    }

    /// The distinct findings, faults first, each with the checks that reported it. One unreachable node causes the same finding in many
    /// checks.
    fn findings(&self) -> Vec<(&Finding, Vec<String>)> {
        let mut all: Vec<(&Finding, Vec<String>)> = Vec::new();
        for Outcome { check, findings, .. } in &self.checks {
            for finding in findings {
                match all.iter_mut().find(|(known, _)| *known == finding) {
                    Some((_, checks)) => checks.push(check.to_string()),
                    None => all.push((finding, vec![check.to_string()])),
                }
            }
        }
        all.sort_by_key(|(finding, _)| Reverse(finding.verdict));
        all
    }

    fn lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for (Finding { verdict, problem, fix }, checks) in self.findings() {
            let word = match verdict {
                Verdict::Fault => "FAULT",
                Verdict::Unchecked => "NOT CHECKED",
                Verdict::Ok | Verdict::Skipped => "RISK",
            };
            let [problem, fix] = [problem, fix].map(|text| terminal::one_line(text));
            lines.extend([format!("{word} {}: {problem}", checks.join(", ")), format!("  fix: {fix}"), String::new()]);
        }
        let mut fields = Vec::from_iter(self.expected_orders.map(|orders| ("expected orders", orders.to_string())));
        let not_set_up = self.not_set_up.iter().map(ToString::to_string).collect();
        for (name, checks) in [("not set up", not_set_up), ("skipped", self.with(Verdict::Skipped)), ("ok", self.with(Verdict::Ok))] {
            fields.extend((!checks.is_empty()).then(|| (name, checks.join(", "))));
        }
        lines.extend(output::field_lines(&fields));
        lines
    }

    fn failure(&self) -> Option<String> {
        let parts = [(Verdict::Fault, "found a fault"), (Verdict::Unchecked, "could not be made")].map(|(verdict, what)| {
            let checks = self.with(verdict);
            (!checks.is_empty()).then(|| format!("{} {what} ({})", counted(checks.len() as u64, "check"), checks.join(", ")))
        });
        parts.into_iter().flatten().reduce(|first, second| format!("{first}, and {second}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn faults_come_first_and_a_check_without_data_fails_the_run_too() {
        let outcome = |check, verdict, problem: Option<&str>| {
            let findings = problem.map(|problem| Finding { verdict, problem: problem.into(), fix: "do".into() }).into_iter().collect();
            Outcome { check, verdict, findings }
        };
        let checks = vec![
            outcome(Check::Nodes, Verdict::Ok, None),
            outcome(Check::Voters, Verdict::Skipped, None),
            outcome(Check::Sync, Verdict::Unchecked, Some("silent")),
            outcome(Check::RoundTrips, Verdict::Unchecked, Some("silent")),
            outcome(Check::Tokens, Verdict::Fault, Some("a\nok: b")),
        ];
        let mut report = Report { expected_orders: None, checks, not_set_up: Vec::new() };
        let shown =
            "FAULT tokens: a\\u000aok: b|  fix: do||NOT CHECKED sync, round-trips: silent|  fix: do||skipped: voters|ok:      nodes";
        assert_eq!(report.lines().join("|"), shown);
        report.checks.truncate(3);
        assert_eq!(report.failure().unwrap(), "1 check could not be made (sync)");
        report.checks.truncate(2);
        assert_eq!(report.failure(), None);
    }
}
