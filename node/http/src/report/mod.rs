//! `GET /v1/skus/{sku}/report`: computes the report of a sale from history.
//!
//! There is no background task. Each request reads more history for a moment and returns the progress, so the work stops when nobody asks.
//! One request reads at a time, on a blocking thread and without locking the state. It pauses while orders come in.
//!
//! History has no index of a SKU's adjustments or of its orders' later events. So the first report of a sale reads the whole history.

mod count;
mod show;

use std::sync::Arc;

use axum::response::Response;
use holdfast_api::{ProblemType as P, ReportProgress};
use holdfast_inventory::{Inventory, LogIndex, SkuId, Stamp};
use holdfast_node_export::report::Tally;
use holdfast_storage::Missing;
use http::StatusCode;
use tokio::sync::OwnedMutexGuard;
use tokio::time::{Instant, sleep, timeout};

use crate::app::MissingHistory;
use crate::app::reports::{Job, Recent, Subject};
use crate::gate::{Caller, endpoints};
use crate::limits::{MAX_REPORTS, REPORT_ABANDONED, REPORT_PAUSE_FACTOR, REPORT_WAIT, REPORT_WORK};
use crate::orders::{behind, blocking};
use crate::port::Port;
use crate::reply::{Reply, json_answer};
use crate::request::params::PathParam;
use crate::request::text::normalized;
use crate::skus::{known_sku, upwards};
use crate::spec::{Permission, json};

endpoints! {
    /// Computes the report of a sale, or of single goods. Repeat the call at the same node until its answer has the report.
    READ_REPORT = "readReport" GET REPORT => read {
        may: Permission::ReadSales, answer: json::<ReportProgress>(), problems: &[P::UnknownSku, P::Stale, P::Overloaded, P::Draining],
    }
}

async fn read<T: Port>(caller: Caller<T>, name: PathParam) -> Response {
    let progress = async { advance(&caller, name.text()?, "path").await }.await;
    caller.respond(progress.map(|progress| json_answer(StatusCode::OK, &progress)))
}

/// Works on the report of the SKU called `name` for a moment. `pointer` locates the name in the request.
pub(crate) async fn advance<T: Port>(caller: &Caller<T>, name: &str, pointer: &str) -> Result<ReportProgress, Reply> {
    caller.admit_list()?;
    caller.wait_for_read_index().await?;
    let sku = match known_sku(caller, name, pointer).await {
        Err(reply) if reply.kind == P::UnknownSku => caller.port.inventory().retired_sku_id(&normalized(name)).ok_or(reply)?,
        known => known?,
    };
    let busy = |_| Reply::new(P::Overloaded, "This node is busy with other reports. Repeat the request.");
    let mut jobs = timeout(REPORT_WAIT, Arc::clone(&caller.reports).lock_owned()).await.map_err(busy)?;
    let (lacks, begin) = (MissingHistory::of(caller), caller.port.orders().begin());
    let (subject, now) = {
        let inventory = caller.port.inventory();
        (subject(&inventory, sku, lacks.lost(), begin), (inventory.last_index(), inventory.clock()))
    };
    if !lacks.awaited().is_empty() || !caller.port.await_applied(now.0).await {
        return Err(behind());
    }
    take_up(&mut jobs, subject, now);
    let jobs = work(caller, jobs).await?;
    if caller.is_dropped(begin) {
        return Err(behind());
    }
    let (job, mut progress) = (jobs.last().ok_or_else(Reply::internal)?, ReportProgress::default());
    progress.report = job.is_done().then(|| show::report(caller, job, &lacks));
    progress.percent = u32::try_from(job.next.0.0.saturating_mul(100) / (job.goal.0.0 + 1)).unwrap_or(100).min(100);
    Ok(progress)
}

fn subject(inventory: &Inventory, sku: SkuId, lost: Vec<Missing>, begin: LogIndex) -> Subject {
    let mut skus = [inventory.skus_under(sku), inventory.retired_under(sku), vec![sku]].concat();
    skus.sort_unstable();
    let goods = skus.iter().filter(|sku| inventory.sku_or_removed(**sku).is_some_and(|sku| !sku.is_sale()));
    let paths: Vec<Vec<SkuId>> = goods.map(|goods| upwards(inventory, *goods).map(|sku| sku.id).collect()).collect();
    let is_unstocked = paths.iter().map(|path| inventory.sku_or_removed(path[0]).is_some_and(|sku| sku.stock == 0)).collect();
    Subject { sku, skus, paths, is_unstocked, lost, begin }
}

/// Finds or creates the job that computes the report of `subject`. Moves it to the end of `jobs`, because `work` continues the last job.
fn take_up(jobs: &mut Vec<Job>, subject: Subject, now: (LogIndex, Stamp)) {
    let earlier = jobs.iter().position(|job| job.subject.sku == subject.sku).map(|at| jobs.remove(at));
    let mut job = earlier.filter(|job| job.subject == subject).unwrap_or_else(|| {
        let (tally, asked) = (Tally::new(subject.is_unstocked.clone()), Instant::now());
        Job { tally, subject, out: Vec::new(), recent: Recent::default(), next: (LogIndex(0), 0), goal: now, asked }
    });
    if job.is_done() || job.asked.elapsed() > REPORT_ABANDONED {
        job.goal = now;
    }
    job.asked = Instant::now();
    if jobs.len() == MAX_REPORTS {
        jobs.remove(0);
    }
    jobs.push(job);
}

/// Continues computing the last report in `jobs`, for a limited time. Each read on a blocking thread owns the lock on `jobs`, so the job
/// stays locked until that read ends, even if the HTTP request is cancelled.
async fn work<T: Port>(caller: &Caller<T>, mut jobs: OwnedMutexGuard<Vec<Job>>) -> Result<OwnedMutexGuard<Vec<Job>>, Reply> {
    let (began, mut seen) = (Instant::now(), jobs.last().map_or(LogIndex(0), |job| job.goal.0));
    loop {
        let (app, read_began) = (Arc::clone(caller), Instant::now());
        let has_news;
        (jobs, has_news, seen) = blocking(move || {
            jobs.last_mut().map_or(Ok(()), |job| count::read_on(&app, job))?;
            let newest = app.port.orders().appended_index().unwrap_or(seen);
            Ok((jobs, !app.port.orders().events((LogIndex(seen.0 + 1), 0), 1)?.is_empty(), newest))
        })
        .await?;
        if jobs.last().is_none_or(Job::is_done) {
            return Ok(jobs);
        }
        if has_news {
            sleep((read_began.elapsed() * REPORT_PAUSE_FACTOR).min(REPORT_WORK)).await;
        }
        if began.elapsed() >= REPORT_WORK {
            return Ok(jobs);
        }
    }
}

impl Job {
    fn is_done(&self) -> bool {
        self.next.0 > self.goal.0
    }
}
