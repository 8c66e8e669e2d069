//! Sends requests at fixed rates, however fast the answers come: measures latency below and above the cluster's maximum throughput.

use std::time::Duration;

use super::error::BenchError;
use super::ladder;
use super::limits::{AMPLE_STOCK, WARM_UP};
use super::load::Load;
use super::report::Point;
use super::session::Session;
use super::thread::Pace;

/// Measures once for each value in `percents`, at that percentage of `plateau`, the cluster's maximum throughput.
pub(super) async fn points(
    session: &mut Session<'_>,
    plateau: f64,
    percents: &[u32],
    connections: usize,
    measured: Duration,
) -> Result<Vec<Point>, BenchError> {
    let sku = session.create(AMPLE_STOCK).await?;
    let mut points = Vec::new();
    for percent in percents {
        if session.is_stopped() {
            break;
        }
        let per_second = (plateau * f64::from(*percent) / 100.0).max(1.0);
        let pace = Pace::Open { per_second, count: u64::MAX };
        let load = Load { what: format!("{percent} %"), connections, pace, warm_up: WARM_UP, measured };
        points.push(ladder::orders(session, &load, &sku).await?);
    }
    Ok(points)
}
