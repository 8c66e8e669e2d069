//! Crowds of browsers on the shop page, through a front or straight at the nodes.
//!
//! The other benchmarks send orders on open connections. A browser mostly costs connections: its own, and those that a proxy opens to the
//! nodes for it. So each browser here has its own connection and token, and makes the requests and retries of the page. A shop confirms
//! other holds meanwhile, because a buyer who has paid must get past the crowd.
//!
//! | module | holds |
//! |---|---|
//! | `plan` | what a run does |
//! | `site`, `token` | what the browsers of one crowd share: the SKU, the cluster's time, the counts |
//! | `crowd` | the threads, and when browsers arrive |
//! | `page` | what the shop page requests, and when |
//! | `connection`, `tls` | one browser's connection |
//! | `shop` | the confirms beside a crowd |

mod connection;
mod crowd;
mod page;
mod plan;
mod shop;
mod site;
mod tls;
mod token;

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{Instant, sleep_until};

use self::crowd::{Arrivals, Crowd};
pub use self::plan::{Goods, Opening, Plan, Scene, Visits};
use self::shop::Shop;
use self::site::Site;
use super::limits::{BUSY_SHARE, TOLD_EVERY};
use super::machine::process_cpu;
use super::report::{Phase, Quantiles, Rehearsal};
use super::session::Session;
use super::{BenchError, Progress, Settings, Watcher};
use crate::ClientError;

/// Sends the crowds of `plan`, and closes their SKUs. When `stop` becomes true, it returns the figures so far.
pub async fn run(settings: &Settings, plan: &Plan, watcher: &dyn Watcher, stop: watch::Receiver<bool>) -> Result<Rehearsal, BenchError> {
    plan.check(settings)?;
    let mut run = Run { session: Session::open(settings, watcher, stop).await?, plan, report: Rehearsal::default() };
    let ended = match &plan.scene {
        Scene::Opening(opening) => Box::pin(run.opening(opening)).await,
        Scene::Visits(visits) => Box::pin(run.visits(visits)).await,
    };
    run.session.close().await;
    ended?;
    Ok(Rehearsal { interrupted: run.session.is_stopped(), notes: run.session.notes, ..run.report })
}

fn key_is_refused() -> ClientError {
    ClientError::Usage { detail: "the nodes ask for a shop's key: check HOLDFAST_SHOP_KEY".to_owned() }
}

struct Run<'a> {
    session: Session<'a>,
    plan: &'a Plan,
    report: Rehearsal,
}

impl Run<'_> {
    async fn opening(&mut self, opening: &Opening) -> Result<(), BenchError> {
        let waiting = self.session.settings.measured;
        let longest = opening.within + self.plan.patience;
        let shop = Shop::open(&mut self.session, self.plan, opening.loading(), waiting + longest).await?;
        let site = Site::open(&mut self.session, self.plan, opening.loading() + waiting).await?;
        let crowd = Crowd::start(&self.session, &site, Arrivals::Opening(opening.clone()))?;
        let loading = self.phase("loading", &site, site.opens - waiting, u64::MAX).await;
        let sale = async {
            // It ends early, so that the first orders count for the opening even if this task wakes late.
            let waiting = self.phase("waiting", &site, site.opens - TOLD_EVERY, u64::MAX).await;
            [waiting, self.phase("the opening", &site, site.opens + longest, opening.pages as u64).await]
        };
        let ([waiting, sale], confirms) = shop.confirm_during(sale).await;
        crowd.end().await?;
        let sale = Phase { confirms: Some(confirms), ..sale };
        self.keep(&site, [loading, waiting, sale]).await
    }

    async fn visits(&mut self, visits: &Visits) -> Result<(), BenchError> {
        let capacity = match visits.capacity {
            Some(capacity) => capacity,
            None => self.stream("capacity", Arrivals::Closed { buyers: visits.buyers }).await?,
        };
        self.report.capacity_per_second = Some(capacity);
        if capacity <= 0.0 {
            self.session.notes.push("no crowd was sent, because no browser of the closed loop bought".to_owned());
            return Ok(());
        }
        for percent in &visits.percents {
            if self.session.is_stopped() {
                break;
            }
            self.stream(&format!("{percent} %"), Arrivals::Open { per_second: (capacity * f64::from(*percent) / 100.0).max(1.0) }).await?;
        }
        Ok(())
    }

    /// Measures browsers that buy as soon as their page has loaded, and returns their successes a second.
    async fn stream(&mut self, what: &str, arrivals: Arrivals) -> Result<f64, BenchError> {
        let measured = self.session.settings.measured;
        // An overload begins with empty queues, which would flatter it.
        let warm_up = measured / 2;
        let shop = Shop::open(&mut self.session, self.plan, warm_up, measured).await?;
        let site = Site::open(&mut self.session, self.plan, Duration::ZERO).await?;
        let crowd = Crowd::start(&self.session, &site, arrivals)?;
        self.phase("the warm-up", &site, Instant::now() + warm_up, u64::MAX).await;
        let (phase, confirms) = shop.confirm_during(self.phase(what, &site, Instant::now() + measured, u64::MAX)).await;
        crowd.end().await?;
        let per_second = phase.succeeded_per_second;
        self.keep(&site, [Phase { confirms: Some(confirms), ..phase }]).await?;
        Ok(per_second)
    }

    /// Waits for `until`, or until `enough` browsers have ended. Returns what was counted since the last phase.
    async fn phase(&self, what: &str, site: &Arc<Site>, until: Instant, enough: u64) -> Phase {
        let session = &self.session;
        let began = Instant::now();
        let own_cpu = || process_cpu(std::process::id());
        let own_before = own_cpu();
        let nodes_before = session.servers.cpu().await;
        while Instant::now() < until && site.ended.load(Ordering::Relaxed) < enough && !session.is_stopped() {
            let done = began.elapsed().div_duration_f64(until - began).min(1.0);
            session.watcher.measures(&Progress { what, done, answered: site.ended.load(Ordering::Relaxed) });
            sleep_until(until.min(Instant::now() + TOLD_EVERY)).await;
        }
        let tally = std::mem::take(&mut *site.tally());
        let seconds = began.elapsed().as_secs_f64().max(1e-9);
        // The kernel counts processor time in ticks, which say nothing about a short phase.
        let cores = |before: Option<Duration>, after: Option<Duration>| {
            (seconds >= 0.5).then_some(after?.checked_sub(before?)?.as_secs_f64() / seconds)
        };
        Phase {
            what: what.to_owned(),
            seconds,
            succeeded_per_second: tally.counts.succeeded as f64 / seconds,
            wait: Quantiles::of(&tally.waits),
            last_success_after_s: tally.last_success.map(|last| last.saturating_duration_since(began.max(site.opens)).as_secs_f64()),
            counts: tally.counts,
            generator_cores: cores(own_before, own_cpu()),
            nodes_cores: cores(nodes_before, session.servers.cpu().await),
            confirms: None,
        }
    }

    /// Adds the phases of one crowd to the report, and checks that no retry has bought a second unit.
    async fn keep(&mut self, site: &Site, phases: impl IntoIterator<Item = Phase>) -> Result<(), BenchError> {
        for phase in phases {
            if phase.counts.refused.contains_key("unauthorized") {
                return Err(key_is_refused().into());
            }
            let what = &phase.what;
            if phase.generator_cores >= Some(BUSY_SHARE * self.session.settings.threads as f64) {
                self.session.notes.push(format!("{what}: the generator may be the bottleneck: use more --threads or another machine"));
            }
            self.report.phases.push(phase);
        }
        let audit = self.session.client.audit_info(&site.sku).await?;
        let units = audit.held + audit.confirmed;
        let buyers = site.pressed.load(Ordering::Relaxed);
        if !audit.conserved || units > buyers {
            self.report.violations.push(format!("{}: {buyers} buyers ordered one unit each, and orders have {units}", site.sku));
        }
        Ok(())
    }
}
