//! Checks a recorded run: reads the change feed, audits the SKUs, and runs the oracle.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use holdfast_api::{ChangeEvent, EventQuery, FeedChange, FeedEvent, NewAdjustment};
use tokio::time::timeout;

use super::error::BenchError;
use super::limits::{FEED_WITHIN, QUIET_WITHIN, TOLD_EVERY};
use super::recorder::{Recorder, Recording};
use super::report::Checked;
use super::session::{OwnSku, Session};
use crate::oracle::{self, Asked, Call, Closing, Heard, Ledger, Terms};
use crate::{Client, ClientError, IdempotencyKey};

/// The result of the check.
pub(super) struct CheckResult {
    pub(super) checked: Checked,
    pub(super) violations: Vec<String>,
    pub(super) notes: Vec<String>,
}

/// Checks every call of the run against the change feed from its start.
pub(super) async fn check(session: &Session<'_>, recorder: &Recorder) -> Result<Option<CheckResult>, BenchError> {
    let Some(first) = session.own_skus.first() else { return Ok(None) };
    session.watcher.did("checking all calls against the change feed");
    let mut notes = Vec::new();
    let quiet = wait_for_quiet(session).await?;
    if !quiet {
        notes.push("some holds were still open at the end, so the audits of the SKUs were not checked".to_owned());
    }
    let reference = mark_the_end(session, recorder, first).await?;
    let ledger = read_ledger(session, recorder, &reference).await?;
    let closing = if quiet { Some(closing(session, recorder).await?) } else { None };
    let mut recording = recorder.lock();
    let terms = terms(session, &mut recording);
    let judgement = oracle::judge(&recording.history, &ledger, &terms, closing.as_ref());
    let mut violations: Vec<String> = judgement.violations.iter().map(|found| format!("{:?}: {}", found.invariant, found.told)).collect();
    violations.extend(recording.oddities.iter().map(|oddity| format!("invalid answer: {oddity}")));
    let counts = &judgement.counts;
    let checked = Checked {
        calls: counts.calls,
        orders: counts.orders,
        settled_present: counts.settled_present,
        settled_absent: counts.settled_absent,
        oddities: recording.oddity_count,
    };
    Ok(Some(CheckResult { checked, violations, notes }))
}

/// Waits for the end of all holds that could otherwise expire during the check. Returns false if some remain after `QUIET_WITHIN`.
async fn wait_for_quiet(session: &Session<'_>) -> Result<bool, BenchError> {
    let (deadline, mut lasting) = (Instant::now() + QUIET_WITHIN, true);
    for own in session.own_skus.iter().filter(|own| own.hold_ttl_ms > 0) {
        let ttl = Duration::from_millis(own.hold_ttl_ms);
        // This SKU's holds will not expire during the check, so there is no need to wait for them.
        if session.began.elapsed() + FEED_WITHIN < ttl {
            continue;
        }
        while session.client.audit_info(&own.name).await?.held > 0 {
            if Instant::now() > deadline {
                lasting = false;
                break;
            }
            tokio::time::sleep(TOLD_EVERY).await;
        }
    }
    Ok(lasting)
}

/// Adds one unit of stock, so that its event marks the end of the run in the change feed. Records the call for the oracle, and returns the
/// adjustment's reference.
async fn mark_the_end(session: &Session<'_>, recorder: &Recorder, own: &OwnSku) -> Result<String, BenchError> {
    let reference = format!("{}-end", own.name);
    let mut adjustment = NewAdjustment::by(1, "holdfast bench ends");
    adjustment.reference = Some(reference.clone());
    let began_us = recorder.micros(Instant::now());
    let made = session.client.adjust(&own.name, &IdempotencyKey::random(), &adjustment).await?;
    let ended_us = recorder.micros(Instant::now());
    let mut recording = recorder.lock();
    let names = &mut recording.history.names;
    let asked = Asked::Adjust { sku: names.number(&own.name), delta: 1, reference: names.number(&reference) };
    recording.history.record(Call { began_us, ended_us, node: 0, asked, heard: Heard::Adjusted { index: made.index } });
    Ok(reference)
}

async fn read_ledger(session: &Session<'_>, recorder: &Recorder, last: &str) -> Result<Ledger, BenchError> {
    let mut feed = session.client.events(&EventQuery { from: Some(session.log_index), buyer: None }).with_imported();
    let mut ledger = Ledger::default();
    let reading = async {
        loop {
            let event = match feed.next_or_gap().await? {
                // Amendments move no units.
                FeedEvent::Change(event) if matches!(event.change, FeedChange::OrderAmended { .. }) => continue,
                FeedEvent::Change(event) => event,
                // The ledger reports a gap as an event that it does not know.
                gap => ChangeEvent::new(gap.id(), gap.at(), FeedChange::Unknown),
            };
            if is_of(session, &event) {
                ledger.push(&event, &mut recorder.lock().history.names);
            }
            if matches!(&event.change, FeedChange::StockAdjusted { reference: Some(reference), .. } if reference == last) {
                return Ok::<_, ClientError>(());
            }
        }
    };
    timeout(FEED_WITHIN, reading)
        .await
        .map_err(|_| BenchError::Generator(format!("the change feed could not be read within {FEED_WITHIN:?}")))??;
    Ok(ledger)
}

/// Whether an event is about a SKU of this run.
fn is_of(session: &Session<'_>, event: &ChangeEvent) -> bool {
    let sku = match &event.change {
        FeedChange::OrderHeld { order, .. }
        | FeedChange::OrderConfirmed { order, .. }
        | FeedChange::OrderReleased { order, .. }
        | FeedChange::OrderExpired { order, .. }
        | FeedChange::OrderCancelled { order, .. }
        | FeedChange::OrderReduced { order, .. } => order.lines.first().map(|line| &line.sku),
        FeedChange::StockAdjusted { sku, .. }
        | FeedChange::SoldOut { sku, .. }
        | FeedChange::BackInStock { sku, .. }
        | FeedChange::PlaceServed { sku, .. }
        | FeedChange::LineDrawn { sku, .. } => Some(sku),
        _ => return true,
    };
    sku.is_some_and(|sku| session.is_own(sku))
}

async fn closing(session: &Session<'_>, recorder: &Recorder) -> Result<Closing, BenchError> {
    let sessions = sessions(&session.client).await?;
    let mut closing = Closing { sessions, ..Closing::default() };
    for own in &session.own_skus {
        let audit = session.client.audit_info(&own.name).await?;
        closing.audits.push((recorder.lock().history.names.number(&own.name), audit));
    }
    Ok(closing)
}

/// The open session of every node, as the leader knows them.
async fn sessions(client: &Client) -> Result<BTreeMap<u64, u64>, ClientError> {
    let status = client.cluster().await?;
    Ok(status.members.iter().filter_map(|member| Some((member.id, member.session?))).collect())
}

fn terms(session: &Session<'_>, recording: &mut Recording) -> Vec<Terms> {
    let names = &mut recording.history.names;
    let terms = |own: &OwnSku| Terms {
        sku: names.number(&own.name),
        stock: own.stock,
        per_buyer_limit: own.per_buyer_limit,
        hold_ttl_ms: own.hold_ttl_ms,
        is_always_open: true,
    };
    session.own_skus.iter().map(terms).collect()
}
