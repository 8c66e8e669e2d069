//! Runs and measures the two sales: one with direct orders, and one through a waiting line with a draw.

use std::sync::Arc;
use std::time::Duration;

use holdfast_api::{Board, LineOrder, LineSettings, SkuPatch, Time, paths};
use tokio::time::{Instant, sleep, sleep_until};

use super::crowd::{Crowd, Traffic};
use super::errands::{Fetch, Join, Press};
use super::{Plan, Sale};
use crate::bench::BenchError;
use crate::bench::limits::{BUYER_PATIENCE, CONNECT_PAUSE, LINE_PAUSE};
use crate::bench::session::Session;
use crate::cluster_clock::millis;
use crate::draw::Shuffle;

pub(super) async fn by_button(session: &mut Session<'_>, plan: Plan) -> Result<Sale, BenchError> {
    let sku = session.create(plan.units.into()).await?;
    let press = Press { names: session.names(), sku: Arc::clone(&sku) };
    let meter = Meter::start(session, plan).await;
    let answers = at_once(plan, plan.buyers).run(session, "the button", &meter.traffic, press).await?;
    let winners: Vec<_> = answers.into_iter().filter_map(|(buyer, has_won)| has_won.then_some(buyer)).collect();
    meter.finish(session, &sku, meter.traffic.began, &winners).await
}

pub(super) async fn by_line(session: &mut Session<'_>, plan: Plan) -> Result<Sale, BenchError> {
    let sku = session.create(plan.units.into()).await?;
    let opening = announce(session, &sku, plan).await?;
    let join = Join { names: session.names(), path: paths::fill(paths::LINE, &sku) };
    let meter = Meter::start(session, plan).await;
    let crowd = Crowd { within: plan.joining, ..at_once(plan, plan.buyers) };
    let mut places = crowd.run(session, "joining the queue", &meter.traffic, join).await?;
    places.sort_unstable_by_key(|(_, place)| place.ticket);
    if !places.iter().map(|(_, place)| place.ticket).eq(0..plan.buyers) {
        return Err(BenchError::Generator("the buyers did not get one ticket each".into()));
    }

    let (shuffle, drawn) = watch(session, &sku, |board| board.draw.and_then(|draw| Shuffle::of(&draw).zip(draw.drawn))).await?;
    if drawn < plan.buyers {
        session.notes.push(format!("{} buyers joined too late for the raffle: give them more --seconds", plan.buyers - drawn));
    }
    let first = (0..plan.units).filter_map(|rank| places.get(shuffle.ticket(rank) as usize));
    let (winners, ids): (Vec<_>, _) = first.map(|(buyer, place)| (*buyer, place.id.clone())).unzip();

    sleep_until(opening).await;
    at_once(plan, plan.units).run(session, "the opening", &meter.traffic, Fetch(ids)).await?;
    watch(session, &sku, |board| (board.available == 0).then_some(())).await?;
    session.notes.push("in the queue, buyers without a unit read that from the cached board: up to 1 s later, and not counted".into());
    meter.finish(session, &sku, opening, &winners).await
}

fn at_once(plan: Plan, buyers: u32) -> Crowd {
    Crowd { buyers, within: Duration::ZERO, connections: plan.connections }
}

/// Schedules the draw and the opening, and returns the time of the opening.
async fn announce(session: &Session<'_>, sku: &str, plan: Plan) -> Result<Instant, BenchError> {
    let (client, until_draw) = (&session.client, plan.joining + LINE_PAUSE);
    let (asked, now_ms) = (Instant::now(), client.time().await?.now_ms);
    let after = |time| Some(Time(now_ms + millis(time)));
    let mut patch = SkuPatch::default();
    patch.opens_at = Some(after(until_draw + LINE_PAUSE));
    client.change_sku(sku, client.sku_info(sku).await?.version, &patch).await?;
    let mut line = LineSettings::default();
    (line.order, line.draw_at, line.max_places, line.any_name) = (LineOrder::Draw, after(until_draw), Some(plan.buyers), true);
    client.put_line(sku, &line).await?;
    Ok(asked + until_draw + LINE_PAUSE)
}

/// Polls the line's board until `shows` returns a value for it.
async fn watch<T>(session: &Session<'_>, sku: &str, shows: impl Fn(Board) -> Option<T>) -> Result<T, BenchError> {
    let until = Instant::now() + BUYER_PATIENCE;
    while Instant::now() < until {
        if let Some(found) = shows(session.client.line_board(sku).await?.board) {
            return Ok(found);
        }
        sleep(CONNECT_PAUSE).await;
    }
    Err(BenchError::Generator(format!("the queue of {sku} does not move")))
}

struct Meter {
    plan: Plan,
    cpu: Option<Duration>,
    traffic: Arc<Traffic>,
}

impl Meter {
    async fn start(session: &Session<'_>, plan: Plan) -> Self {
        Self { plan, cpu: session.servers.cpu().await, traffic: Traffic::new() }
    }

    async fn finish(&self, session: &Session<'_>, sku: &str, opening: Instant, winners: &[u32]) -> Result<Sale, BenchError> {
        let answered_after_s = opening.elapsed().as_secs_f64();
        let cpu = session.servers.cpu().await.zip(self.cpu).and_then(|(after, before)| after.checked_sub(before));
        let (requests, peak_per_second) = self.traffic.total_and_peak();
        let Plan { buyers, units, .. } = self.plan;
        let quick = winners.iter().filter(|buyer| **buyer < buyers / 10).count();
        let audit = session.client.audit_info(sku).await?;
        let (won, sold) = (winners.len() as u64, audit.held + audit.confirmed);
        let is_sound = audit.conserved && [won, sold] == [u64::from(units); 2];
        Ok(Sale {
            sku: sku.to_owned(),
            requests,
            peak_per_second,
            answered_after_s,
            quickest_tenth_percent: 100.0 * quick as f64 / won.max(1) as f64,
            cpu_us_per_buyer: cpu.map(|cpu| cpu.as_secs_f64() * 1e6 / f64::from(buyers)),
            violation: (!is_sound).then(|| format!("{sku}: {won} buyers won, and orders have {sold} of {units} units")),
        })
    }
}
