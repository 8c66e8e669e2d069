//! The `mix` benchmark: sends orders, confirms, releases and reads, as a typical shop does.

use std::sync::Arc;

use super::error::BenchError;
use super::limits::{MIX_HOLD_MS, WARM_UP};
use super::load::Load;
use super::mixed::{Mixed, Shares};
use super::report::Point;
use super::session::Session;
use super::thread::Pace;

/// The settings of the `mix` benchmark, which imitates a typical shop's requests.
#[derive(Clone, Copy, Debug)]
pub struct Mix {
    /// Number of SKUs. With 1 all orders are for one hot SKU.
    pub skus: usize,
    /// Exponent of Zipf's law over the SKUs; 0 makes all equally likely.
    pub exponent: f64,
    /// Units of each SKU.
    pub stock: u64,
    /// Shares of the request types.
    pub shares: Shares,
    /// Connections.
    pub connections: usize,
    /// A fixed rate of requests a second. With `None`, each connection sends its next request as soon as it has a response.
    pub rate: Option<f64>,
}

/// Creates the SKUs of `mix`, and measures its load once.
pub(super) async fn point(session: &mut Session<'_>, mix: &Mix) -> Result<Point, BenchError> {
    let hold_ttl_ms = session.settings.hold_ttl_ms.unwrap_or(MIX_HOLD_MS);
    let skus: Arc<[Arc<str>]> = session.create_many(mix.skus, mix.stock, hold_ttl_ms).await?.into();
    let pace = mix.rate.map_or(Pace::Closed, |per_second| Pace::Open { per_second, count: u64::MAX });
    let (connections, measured) = (mix.connections, session.settings.measured);
    let load = Load { what: format!("{} SKUs", mix.skus), connections, pace, warm_up: WARM_UP, measured };
    let recorder = session.recorder.clone();
    let measured = session.measure(&load, |names| Box::new(Mixed::new(names, &skus, mix.exponent, mix.shares, recorder.clone()))).await?;
    Ok(Point::of(&load, &measured))
}
