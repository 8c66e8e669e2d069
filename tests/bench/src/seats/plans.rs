//! The seating plans of the benchmarks.

use std::net::SocketAddr;
use std::ops::Range;

use anyhow::{Context, Result};
use holdfast_client::api::{NewPlan, PlanRow, paths};
use holdfast_harness::http::{self, Call};
use holdfast_harness::limits::LEADER_WITHIN;
use serde_json::json;

/// Rows of equal length.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Shape {
    first_row: u32,
    rows: u32,
    length: u32,
}

/// 60,000 seats.
pub(crate) const STADIUM: Shape = Shape::block(1..2_001, 30);

/// 1,200 seats. The largest party fills a row.
pub(crate) const TRAIN: Shape = Shape::block(1..201, 6);

impl Shape {
    /// The rows with these numbers.
    pub(crate) const fn block(rows: Range<u32>, length: u32) -> Self {
        Self { first_row: rows.start, rows: rows.end - rows.start, length }
    }

    pub(crate) fn seats(self) -> u32 {
        self.rows * self.length
    }

    pub(crate) fn plan(self) -> Vec<PlanRow> {
        let rows = self.first_row..self.first_row + self.rows;
        rows.map(|row| PlanRow::new(row.to_string(), (1..=self.length).map(|seat| seat.to_string()).collect())).collect()
    }

    /// Adds its plan to a cluster, and returns the id.
    pub(crate) async fn add(self, admin: SocketAddr) -> Result<String> {
        let added =
            http::definite(admin, &Call::post(paths::PLANS, &json!(NewPlan::new(self.plan()))), LEADER_WITHIN).await?.expect(200)?;
        Ok(added["id"].as_str().context("a plan without an id")?.to_owned())
    }
}
