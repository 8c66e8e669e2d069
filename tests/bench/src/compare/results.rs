//! What a run has measured, and the table of it.

use std::fmt::Write as _;

use serde_json::{Value, json};

use super::extra::Extra;
use super::row::Target;
use super::spread::Spread;
use crate::start::Verdict;

/// Of a whole comparison.
#[derive(Clone, Debug, Default)]
pub struct Results {
    /// The figures, in the order of their parts.
    pub rows: Vec<Extra>,
    /// Why it ended before its end; none if it did not.
    pub broken: Option<String>,
}

impl Results {
    /// The worst verdict of its bounds.
    pub fn verdict(&self) -> Verdict {
        self.rows.iter().map(Extra::verdict).chain(self.broken.is_some().then_some(Verdict::Violated)).max().unwrap_or_default()
    }

    /// One line for each figure.
    pub fn table(&self) -> String {
        let width = self.rows.iter().map(|row| row.name.chars().count()).max().unwrap_or_default();
        let mut table = format!("{:<width$}   median  least–most      target\n", "ratio");
        for row in &self.rows {
            let figures = figures(row).unwrap_or_else(|| "NOT RUN: nothing was measured".into());
            // Writing to a string cannot fail.
            _ = writeln!(table, "{:<width$}  {figures}", row.name);
        }
        if let Some(reason) = &self.broken {
            _ = writeln!(table, "BROKEN OFF: {reason}");
        }
        table
    }

    /// The value of each round, for a program.
    pub fn json(&self) -> Value {
        let row = |row: &Extra| json!({ "name": row.name, "ratios": row.values, "target": row.target.map(|target| target.to_string()) });
        json!({ "ratios": self.rows.iter().map(row).collect::<Vec<_>>(), "broken": self.broken })
    }
}

/// Median, spread, target, and the judgement of a bound or whether an aim is met; none of no values.
fn figures(row: &Extra) -> Option<String> {
    let spread = Spread::of(&row.values)?;
    let aim = |target: Target| if target.is_met(spread.median) { "met" } else { "MISSED" };
    let met = |target| format!("{target}  {}", row.judgement().as_deref().unwrap_or(aim(target)));
    // A bound such as 0.97 needs a third digit.
    let digits = if matches!(row.target, Some(Target::AtLeast(0.95..1.0))) { 3 } else { 2 };
    Some(format!("{:<24}{}", format!("{spread:.digits$}"), row.target.map_or_default(met)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_tells_median_spread_target_and_whether_it_is_met() {
        let row = |name, values: &[f64]| Extra::new(name, values.to_vec(), Some(Target::AtLeast(0.6)));
        let table = Results { rows: vec![row("a", &[0.7, 0.62, 0.5]), row("b", &[0.4, 0.5, 0.3]), row("c", &[])], broken: None }.table();
        let lines: Vec<_> = table.lines().skip(1).map(|line| line.split_whitespace().collect::<Vec<_>>().join(" ")).collect();
        assert_eq!(lines, ["a 0.62 0.50–0.70 ≥ 0.6 met", "b 0.40 0.30–0.50 ≥ 0.6 MISSED", "c NOT RUN: nothing was measured"]);
    }

    #[test]
    fn a_run_that_broke_off_says_so_and_fails() {
        let results = Results { rows: Vec::new(), broken: Some("no leader".into()) };
        assert!(results.table().ends_with("BROKEN OFF: no leader\n"));
        assert_eq!(results.json()["broken"], "no leader");
        assert_eq!(results.verdict(), Verdict::Violated);
    }
}
