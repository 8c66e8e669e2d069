//! The report of the `overload` benchmark.

use std::collections::BTreeMap;

use serde::Serialize;

use super::{Report, Table, page, table};

/// Purchases made against purchases offered.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Curve {
    /// The measurements. Their offered and acknowledged rates count whole purchases. `steps` are the confirms that succeeded, with their
    /// latency over all attempts. The refused, unknown and unsent calls are holds.
    #[serde(flatten)]
    pub report: Report,
    /// Purchases a second of the closed loop, as measured or as given by the caller.
    pub capacity_per_second: f64,
    /// Further figures for each of the report's points, in the same order.
    pub curve: Vec<CurvePoint>,
}

/// The figures of one measurement that only the `overload` benchmark has.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct CurvePoint {
    /// Purchases a second, divided by the capacity.
    pub share_of_capacity: f64,
    /// Confirms whose first attempt failed, by problem type, `no-answer` or `invalid-answer`.
    pub first_confirm_problems: BTreeMap<&'static str, u64>,
    /// Confirms that were refused for good or given up, by their last problem. Those that never found a connection count as `unsent`.
    pub failed_confirms: BTreeMap<&'static str, u64>,
    /// Time from the start to the last accepted hold, if holds for all units were acknowledged.
    pub sold_out_after_s: Option<f64>,
    /// Time from the start to the last response to a hold.
    pub answered_after_s: Option<f64>,
    /// Purchases of the closed loop in each second after the crowd.
    pub purchases_after: Vec<u64>,
    /// The end of the first of those seconds with 85 % of the capacity.
    pub recovered_within_s: Option<usize>,
}

impl Curve {
    /// The figures as tables, each with a title.
    pub fn tables(&self) -> Vec<(&'static str, Table)> {
        table::of_curve(self)
    }

    /// A single HTML page with plots. It loads nothing else.
    pub fn page(&self) -> String {
        page::of(&self.report, &self.tables())
    }
}
