//! The curve of overload: purchases made against purchases offered.
//!
//! The capacity is the rate of a closed loop, in which each buyer makes one purchase after the other. Then a crowd arrives at multiples of
//! that rate, whatever the answers are. A hold is sent once. Its buyer pays at once, so the confirm must not get lost: it has connections of
//! its own, and is repeated as the SDKs repeat it.
//!
//! | module | holds |
//! |---|---|
//! | `crowd` | one thread, and the state that its holds and confirms share |
//! | `holds`, `confirms` | the two kinds of requests |

pub(super) mod confirms;
mod crowd;
mod holds;

use std::sync::Arc;
use std::time::{Duration, Instant};

use holdfast_api::Credential;
use tokio::sync::watch;

use self::crowd::{Crowd, Totals, lock};
use super::error::BenchError;
use super::limits::{
    AMPLE_STOCK, CROWD_CONNECTIONS, CROWD_JOINED_BUYERS, CROWD_PATIENCE, MAX_CONNECTIONS, MAX_SECONDS, PURCHASE_BUYER_LIMIT,
    PURCHASE_CONNECTIONS, RECOVERED_SHARE, WARM_UP,
};
use super::load::{Load, Measured};
use super::purchase::check_plan;
use super::report::{Curve, CurvePoint, Point, Report};
use super::run::{conclude, report};
use super::session::Session;
use super::settings::{Settings, Watcher};
use super::target::Target;
use super::thread::Pace;
use crate::ClientError;
use crate::limits::MAX_JOINED_CALLS;

/// The crowds of a run.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Plan {
    /// The cluster's capacity in purchases a second. With `None` it is measured first.
    pub capacity: Option<f64>,
    /// The rate of each crowd, in percent of the capacity.
    pub percents: Vec<u32>,
    /// Holds in each joined request, at most 256. `None` sends single requests.
    pub per_request: Option<usize>,
    /// Buyers of the closed loop. `None` means 4,096 with joined requests, and 512 with single ones.
    pub buyers: Option<usize>,
    /// Connections for a crowd's holds. Its confirms get as many.
    pub connections: usize,
    /// A hold that finds no free connection for this long counts as unsent.
    pub patience: Duration,
    /// The closed loop follows each crowd for this long, to show when the cluster has recovered.
    pub after: Duration,
    /// Units on sale for each crowd, which then has no warm-up. With `None` nothing sells out.
    pub stock: Option<u64>,
    /// The API key of the buyers' calls. `None` uses the credential in `Settings`, which also creates the SKUs.
    pub key: Option<Credential>,
}

impl Default for Plan {
    fn default() -> Self {
        Self {
            capacity: None,
            percents: vec![50, 100, 200, 500],
            per_request: None,
            buyers: None,
            connections: CROWD_CONNECTIONS,
            patience: CROWD_PATIENCE,
            after: Duration::ZERO,
            stock: None,
            key: None,
        }
    }
}

impl Plan {
    /// Holds in a request.
    fn size(&self) -> usize {
        self.per_request.unwrap_or(1)
    }

    fn buyers(&self) -> usize {
        self.buyers.unwrap_or(if self.per_request.is_some() { CROWD_JOINED_BUYERS } else { PURCHASE_CONNECTIONS })
    }

    fn check(&self, settings: &Settings) -> Result<(), ClientError> {
        let most = MAX_CONNECTIONS / 2;
        let detail = if settings.check {
            "the calls of an overload cannot be recorded for a check".to_owned()
        } else if !(1..=MAX_JOINED_CALLS.min(self.buyers())).contains(&self.size()) {
            format!("use 1 to {MAX_JOINED_CALLS} calls in a request, and at least as many buyers")
        } else if !(1..=most).contains(&self.connections) || self.buyers().div_ceil(self.size()) > most {
            format!("use 1 to {most} connections, and no more buyers than those can carry")
        } else if self.patience.is_zero() || self.patience.max(self.after) > Duration::from_secs(MAX_SECONDS) {
            format!("the patience must be above 0, and neither it nor the time after a crowd may exceed {MAX_SECONDS} s")
        } else {
            return check_plan(settings, 0, self.capacity);
        };
        Err(ClientError::Usage { detail })
    }
}

/// Measures the curve. It stops, fails and closes its SKUs as [`run`](super::run()) does, but refuses [`Settings::check`]. It is a violation
/// if the cluster has confirmed more or fewer orders than its answers allow.
pub async fn run(settings: &Settings, plan: &Plan, watcher: &dyn Watcher, stop: watch::Receiver<bool>) -> Result<Curve, BenchError> {
    plan.check(settings)?;
    let mut session = Session::open(settings, watcher, stop).await?;
    session.targets =
        session.targets.drain(..).map(|target| Target { warms_up: true, ..target.with_credential(plan.key.as_ref()) }).collect();
    let mut run = Run { plan, capacity: plan.capacity, curve: Vec::new(), violations: Vec::new() };
    let measured = run.all(&mut session).await;
    Ok(Curve { report: conclude(session, measured).await?, capacity_per_second: run.capacity.unwrap_or(0.0), curve: run.curve })
}

struct Run<'a> {
    plan: &'a Plan,
    capacity: Option<f64>,
    curve: Vec<CurvePoint>,
    violations: Vec<String>,
}

impl Run<'_> {
    async fn all(&mut self, session: &mut Session<'_>) -> Result<Report, BenchError> {
        let (plan, mut points) = (self.plan, Vec::new());
        if self.capacity.is_none() {
            let connections = plan.buyers().div_ceil(plan.size()).max(session.targets.len());
            let closed = Plan { connections, after: Duration::ZERO, stock: None, ..plan.clone() };
            points.push(self.point(session, &closed, "capacity".to_owned(), None).await?);
        }
        for percent in &plan.percents {
            if session.is_stopped() {
                break;
            }
            let Some(capacity) = self.capacity.filter(|capacity| *capacity > 0.0) else {
                session.notes.push("no crowd was sent, because the closed loop made no purchase".to_owned());
                break;
            };
            let rate = (capacity * f64::from(*percent) / 100.0).max(1.0);
            points.push(self.point(session, plan, format!("{percent} %"), Some(rate)).await?);
        }
        Ok(Report { violations: std::mem::take(&mut self.violations), ..report(session, "overload", None, points) })
    }

    /// Measures a crowd of `rate` buyers a second, or the closed loop, with a SKU of its own.
    async fn point(&mut self, session: &mut Session<'_>, plan: &Plan, what: String, rate: Option<f64>) -> Result<Point, BenchError> {
        let sku = session.create_with_limit(plan.stock.unwrap_or(AMPLE_STOCK), Some(PURCHASE_BUYER_LIMIT)).await?;
        let pace = rate.map_or(Pace::Closed, |rate| Pace::Open { per_second: rate / plan.size() as f64, count: u64::MAX });
        let warm_up = if plan.stock.is_some() { Duration::ZERO } else { WARM_UP };
        let load = Load { what, connections: plan.connections, pace, warm_up, measured: session.settings.measured };
        let totals = Arc::default();
        let thread_main = |_| {
            let crowd = Crowd::new(plan, &sku, &totals);
            move |setup| crowd.run(setup)
        };
        let measured = session.measure_threads(&load, thread_main).await?;
        let totals: Totals = std::mem::take(&mut lock(&totals));
        if measured.tally.counts.refused.contains_key("unauthorized") {
            return Err(ClientError::Usage { detail: "the nodes refuse the buyers' key: check HOLDFAST_SHOP_KEY".to_owned() }.into());
        }
        let (paid, failed) = (measured.tally.counts.steps, totals.failed.values().sum::<u64>());
        let sold = session.client.audit_info(&sku).await?.confirmed;
        if !(paid..=paid + failed).contains(&sold) {
            self.violations.push(format!("{sku}: {paid} confirms succeeded and {failed} failed, but {sold} units are sold"));
        }
        let point = Point { offered_per_second: rate, saturated: None, little: None, ..Point::of_purchases(&load, &measured) };
        let capacity = *self.capacity.get_or_insert(point.acknowledged_per_second);
        self.curve.push(curve_point(plan, capacity, &point, &measured, totals));
        Ok(point)
    }
}

fn curve_point(plan: &Plan, capacity: f64, point: &Point, measured: &Measured, totals: Totals) -> CurvePoint {
    let since = |at: Instant| at.saturating_duration_since(measured.began).as_secs_f64();
    let is_sold_out = plan.stock.is_some_and(|stock| point.counts.acknowledged >= stock);
    let recovered = totals.after.iter().position(|purchases| *purchases as f64 >= capacity * RECOVERED_SHARE);
    CurvePoint {
        share_of_capacity: if capacity > 0.0 { point.acknowledged_per_second / capacity } else { 0.0 },
        first_confirm_problems: totals.first_problems,
        failed_confirms: totals.failed,
        sold_out_after_s: measured.tally.last_acknowledged.filter(|_| is_sold_out).map(since),
        answered_after_s: totals.last_hold_answered.map(since),
        purchases_after: totals.after,
        recovered_within_s: recovered.map(|second| second + 1),
    }
}
