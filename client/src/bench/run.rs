//! A whole run, from checking the cluster to closing the last SKU.

use std::time::Duration;

use tokio::sync::watch;

use super::error::BenchError;
use super::flash::SalePlan;
use super::limits::{ACHIEVED_LEAST, ANSWER_WITHIN, LADDER_TOP};
use super::mix::Mix;
use super::report::{Plateau, Point, Report};
use super::schedule::whole;
use super::session::Session;
use super::settings::{Settings, Watcher};
use super::{batch, check, flash, ladder, mix, rate};

/// What to measure.
#[derive(Clone, Debug)]
pub enum Mode {
    /// Finds the maximum throughput: measures with 1, 2, 4 … connections, until two doublings each gain less than 3 %.
    Ladder {
        /// Most connections.
        most: usize,
    },
    /// Sends orders at fixed rates, which are percentages of the cluster's maximum throughput.
    Rate {
        /// The cluster's maximum throughput in requests a second. With `None` it is measured first.
        plateau: Option<f64>,
        /// The rates to measure, in percent of `plateau`.
        percents: Vec<u32>,
        /// Connections. A request that is due while none is free waits for one, and its latency includes the wait.
        connections: usize,
    },
    /// Flash sales: bursts of orders, with stock for only some of them.
    Flash {
        /// The cluster's maximum throughput in requests a second. With `None` it is measured first.
        plateau: Option<f64>,
        /// Requests of each sale. `None` means `plateau` times the seconds of `Settings::measured`.
        requests: Option<u64>,
        /// Stock of each sale, in percent of its requests.
        percents: Vec<f64>,
        /// Connections.
        connections: usize,
    },
    /// The requests of a typical shop.
    Mix(Mix),
    /// Batches of these sizes.
    Batch {
        /// Orders in a batch.
        sizes: Vec<u64>,
        /// Connections, each with one batch in flight.
        connections: usize,
    },
}

impl Mode {
    fn name(&self) -> &'static str {
        match self {
            Self::Ladder { .. } => "ladder",
            Self::Rate { .. } => "rate",
            Self::Flash { .. } => "flash",
            Self::Mix(_) => "mix",
            Self::Batch { .. } => "batch",
        }
    }
}

/// Loads the cluster as `mode` says and returns the results. When `stop` becomes true it ends soon, with the results so far.
///
/// Fails before it sends anything if the cluster is not ready, and later if the generator fails. Closes every SKU that it created, whatever
/// happens. Not cancel safe: dropping the future leaves them on sale.
pub async fn run(settings: &Settings, mode: &Mode, watcher: &dyn Watcher, stop: watch::Receiver<bool>) -> Result<Report, BenchError> {
    let mut session = Session::open(settings, watcher, stop).await?;
    let measured = measure(&mut session, mode).await;
    conclude(session, measured).await
}

/// Lets the oracle check a run, if that was asked for, and closes its SKUs.
pub(super) async fn conclude(mut session: Session<'_>, measured: Result<Report, BenchError>) -> Result<Report, BenchError> {
    let found = async { checked(&session, measured?).await }.await;
    session.close().await;
    let mut report = found?;
    report.notes.append(&mut session.notes);
    report.interrupted = session.is_stopped();
    Ok(report)
}

async fn checked(session: &Session<'_>, mut report: Report) -> Result<Report, BenchError> {
    if let Some(recorder) = session.recorder.clone()
        && let Some(found) = check::check(session, &recorder).await?
    {
        report.check = Some(found.checked);
        report.violations.extend(found.violations);
        report.notes.extend(found.notes);
        if recorder.is_full() {
            report.notes.push("the run ended early: the oracle keeps no more calls".to_owned());
        }
    }
    Ok(report)
}

async fn measure(session: &mut Session<'_>, mode: &Mode) -> Result<Report, BenchError> {
    let mut violations = Vec::new();
    let measured = session.settings.measured;
    let (plateau, points) = match mode {
        Mode::Ladder { most } => {
            let points = ladder::climb(session, *most, measured).await?;
            (ladder::plateau_of(&points), points)
        }
        Mode::Rate { plateau, percents, connections } => {
            let plateau = find_plateau(session, *plateau).await?;
            (Some(plateau), rate::points(session, plateau.per_second, percents, *connections, measured).await?)
        }
        Mode::Flash { plateau, requests, percents, connections } => {
            let plateau = find_plateau(session, *plateau).await?;
            let requests = requests.unwrap_or(whole(plateau.per_second * measured.as_secs_f64())).max(1);
            let plan =
                SalePlan { requests, plateau: plateau.per_second, connections: *connections, patience: measured * 10 + ANSWER_WITHIN };
            let points = flash::sales(session, &plan, percents, &mut violations).await?;
            session.notes.extend(points.iter().filter_map(reached));
            (Some(plateau), points)
        }
        Mode::Mix(mix) => (None, vec![mix::point(session, mix).await?]),
        Mode::Batch { sizes, connections } => (None, batch::points(session, sizes, *connections, measured).await?),
    };
    Ok(Report { violations, ..report(session, mode.name(), plateau, points) })
}

/// A note if a sale's requests could not be sent as fast as planned.
fn reached(point: &Point) -> Option<String> {
    let flash = point.flash.filter(|flash| flash.reached_per_second < flash.wanted_per_second * ACHIEVED_LEAST)?;
    let (reached, wanted) = (flash.reached_per_second, flash.wanted_per_second);
    Some(format!(
        "{}: sent {reached:.0} requests/s instead of {wanted:.0}, the most that {} connections allowed",
        point.what, point.connections
    ))
}

/// Returns the cluster's maximum throughput: `given`, or else the result of a short `ladder` benchmark.
async fn find_plateau(session: &mut Session<'_>, given: Option<f64>) -> Result<Plateau, BenchError> {
    if let Some(per_second) = given {
        return Ok(Plateau { per_second, connections: None });
    }
    let points = ladder::climb(session, LADDER_TOP, session.settings.measured.min(Duration::from_secs(1))).await?;
    let plateau =
        ladder::plateau_of(&points).ok_or_else(|| BenchError::Generator("the run was stopped before the plateau was found".into()))?;
    session.notes.push(format!("the plateau was measured just before, by a ladder of {} steps of at most a second", points.len()));
    let rung = points.iter().find(|point| Some(point.connections) == plateau.connections);
    let refused: u64 = rung.iter().flat_map(|point| point.counts.refused.values()).sum();
    if refused > 0 {
        session.notes.push(format!("at the plateau {refused} orders were refused"));
    }
    session.notes.extend(limits_of(rung).into_iter().map(|why| format!("the plateau, {why}")));
    Ok(plateau)
}

/// Notes on what makes the figures unreliable.
fn limits_of<'a>(points: impl IntoIterator<Item = &'a Point>) -> Vec<String> {
    let generator_limit =
        |point: &Point| point.generator.limit.as_ref().map(|why| format!("{}: the generator may be the bottleneck: {why}", point.what));
    let little_mismatch = |point: &Point| {
        let little = point.little.filter(|little| !little.holds)?;
        let (found, expected) = (point.connections, little.expected_connections);
        Some(format!(
            "{}: by Little's law {expected:.1} requests were in flight on average, not {found}: connections spent time on something else",
            point.what
        ))
    };
    let unanswered = |point: &Point| {
        let unknown = point.latency.unknown?;
        Some(format!(
            "{}: {} requests have an unknown outcome, after up to {:.0} ms; no other latency includes them",
            point.what, unknown.count, unknown.max_ms
        ))
    };
    points.into_iter().flat_map(|point| [generator_limit(point), little_mismatch(point), unanswered(point)]).flatten().collect()
}

pub(super) fn report(session: &mut Session<'_>, mode: &'static str, plateau: Option<Plateau>, points: Vec<Point>) -> Report {
    session.notes.extend(limits_of(&points));
    Report {
        mode,
        version: env!("CARGO_PKG_VERSION"),
        cluster: session.cluster.clone(),
        began: httpdate::fmt_http_date(session.date),
        threads: session.settings.threads,
        cores: std::thread::available_parallelism().map_or(1, usize::from),
        plateau,
        points,
        notes: Vec::new(),
        skus: session.own_skus.iter().map(|own| own.name.to_string()).collect(),
        check: None,
        interrupted: false,
        violations: Vec::new(),
    }
}
