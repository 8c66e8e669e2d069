//! What the browsers of one crowd share: their SKU, the addresses that serve it, the cluster's time, and the counts.

use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use holdfast_api::limits::MAX_ROW_SEATS;
use holdfast_api::{LineSettings, NewPlan, NewSku, PlanRow, Time, paths};
use tokio::time::Instant;

use super::connection::Front;
use super::page;
use super::plan::{Goods, Plan};
use super::token::Signer;
use crate::bench::limits::{AMPLE_STOCK, HALL_SEATS, LINE_STANDS_FOR, PURCHASE_BUYER_LIMIT};
use crate::bench::report::BrowserCounts;
use crate::bench::request::Names;
use crate::bench::session::Session;
use crate::bench::{BenchError, Histogram};
use crate::cluster_clock::millis;

/// The cluster's clock may fall behind by some milliseconds before the leader corrects it.
const CLOCK_LAG: Duration = Duration::from_millis(10);

pub(super) struct Site {
    pub(super) fronts: Vec<Front>,
    pub(super) sku: Arc<str>,
    pub(super) goods: Goods,
    /// The path of the seating plan.
    pub(super) hall: Option<String>,
    pub(super) names: Names,
    pub(super) signer: Option<Signer>,
    pub(super) patience: Duration,
    /// When the first browser presses the button.
    pub(super) opens: Instant,
    /// The cluster's time then. It errs low, so no browser is early.
    opens_ms: u64,
    /// Browsers that have pressed the button.
    pub(super) pressed: AtomicU64,
    /// Browsers that have a final answer, or have given up.
    pub(super) ended: AtomicU64,
    tally: Mutex<Tally>,
}

/// What has happened in the current phase.
#[derive(Default)]
pub(super) struct Tally {
    pub(super) counts: BrowserCounts,
    pub(super) waits: Histogram,
    pub(super) last_success: Option<Instant>,
}

impl Site {
    /// Creates a SKU that opens after `lead`. Fails if a front does not serve its page, or refuses the tokens.
    pub(super) async fn open(session: &mut Session<'_>, plan: &Plan, lead: Duration) -> Result<Arc<Self>, BenchError> {
        let nodes = &session.settings.nodes;
        let mut fronts = Vec::new();
        for url in if plan.front.is_empty() { &nodes.api } else { &plan.front } {
            fronts.push(Front::resolve(url, &nodes.trust).await?);
        }
        let signer = plan.key.as_ref().map(Signer::new).transpose()?;
        let mut wanted = NewSku::goods("");
        wanted.per_buyer_limit = Some(PURCHASE_BUYER_LIMIT);
        wanted.hold_ttl_ms = session.settings.hold_ttl_ms;
        if plan.goods == Goods::Seats {
            wanted.plan = Some(session.client.add_plan(&hall(plan.stock.unwrap_or(HALL_SEATS))).await?.id);
        } else {
            wanted.stock = Some(plan.stock.unwrap_or(AMPLE_STOCK));
        }
        let hall = wanted.plan.as_ref().map(|id| paths::fill(paths::PLAN, id));
        let opens_ms = session.client.time().await?.now_ms + millis(lead);
        let opens = Instant::now() + lead + CLOCK_LAG;
        wanted.opens_at = Some(Time(opens_ms + if plan.goods == Goods::Line { millis(LINE_STANDS_FOR) } else { 0 }));
        let sku = session.add(wanted).await?;
        if plan.goods == Goods::Line {
            let mut line = LineSettings::default();
            line.any_name = signer.is_none();
            session.client.put_line(&sku, &line).await?;
        }
        let site = Self {
            fronts,
            sku,
            goods: plan.goods,
            hall,
            names: session.names(),
            signer,
            patience: plan.patience,
            opens,
            opens_ms,
            pressed: AtomicU64::new(0),
            ended: AtomicU64::new(0),
            tally: Mutex::default(),
        };
        for front in &site.fronts {
            page::try_out(&site, front).await.map_err(|why| BenchError::NotReady(format!("{}: {why}", front.origin)))?;
        }
        *site.tally() = Tally::default();
        Ok(Arc::new(site))
    }

    /// The cluster's time at `at`, in milliseconds. A time before the opening counts as the opening.
    pub(super) fn cluster_ms(&self, at: Instant) -> u64 {
        self.opens_ms + millis(at.saturating_duration_since(self.opens))
    }

    pub(super) fn tally(&self) -> MutexGuard<'_, Tally> {
        self.tally.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn hall(seats: u64) -> NewPlan {
    let row = |first: u64| {
        let names = (first..seats).zip(1..=MAX_ROW_SEATS).map(|(_, seat)| seat.to_string());
        PlanRow::new(format!("R{}", first / MAX_ROW_SEATS as u64 + 1), names.collect())
    };
    NewPlan::new((0..seats).step_by(MAX_ROW_SEATS).map(row).collect())
}
