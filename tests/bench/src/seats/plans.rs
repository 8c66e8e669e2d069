//! The seating plans of the benchmarks.

use std::net::SocketAddr;

use anyhow::{Context, Result};
use holdfast_client::api::{NewPlan, PlanRow, paths};
use holdfast_harness::http::{self, Call};
use holdfast_harness::limits::LEADER_WITHIN;
use serde_json::json;

/// Rows of equal length.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Shape {
    rows: u32,
    length: u32,
}

/// 60,000 seats.
pub(crate) const STADIUM: Shape = Shape { rows: 2_000, length: 30 };

/// 1,200 seats. The largest party fills a row.
pub(crate) const TRAIN: Shape = Shape { rows: 200, length: 6 };

impl Shape {
    pub(crate) fn seats(self) -> u32 {
        self.rows * self.length
    }

    pub(crate) fn plan(self) -> Vec<PlanRow> {
        (1..=self.rows).map(|row| PlanRow::new(row.to_string(), (1..=self.length).map(|seat| seat.to_string()).collect())).collect()
    }

    /// Adds its plan to a cluster, and returns the id.
    pub(crate) async fn add(self, admin: SocketAddr) -> Result<String> {
        let added =
            http::definite(admin, &Call::post(paths::PLANS, &json!(NewPlan::new(self.plan()))), LEADER_WITHIN).await?.expect(200)?;
        Ok(added["id"].as_str().context("a plan without an id")?.to_owned())
    }
}
