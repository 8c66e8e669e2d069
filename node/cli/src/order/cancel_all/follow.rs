//! Waits while the cluster cancels the orders of a call-off, and judges the result. The cluster needs no command to go on.

use std::collections::HashMap;

use holdfast_client::api::{CallOffInfo, CallOffState, RefundQuery};
use holdfast_client::{Client, ClientError};
use holdfast_node_process::stop;
use tokio::time::{Instant, sleep};

use super::items::Items;
use super::links;
use super::report::{Action, Entry, Report};
use crate::failure::Failure;
use crate::limits::{CALL_OFF_PATIENCE, CALL_OFF_PAUSE};
use crate::output::word;
use crate::progress::Progress;

/// The note of an order that a stuck call-off has left.
pub(super) const STUCK: &str = "the call-off is stuck at it";

/// Shows the progress of a call-off until it no longer runs. The wait outlasts a failover and a restart.
pub(super) async fn to_its_end(client: &Client, mut info: CallOffInfo) -> Result<CallOffInfo, Failure> {
    let (stop, goes_on) = (stop::on_signal()?, goes_on(&info.sku));
    let progress = Progress::of_items("returning units", Some(info.units_total));
    let mut answered = Instant::now();
    while info.state == CallOffState::Running {
        progress.set(info.units_total.saturating_sub(info.units_left));
        sleep(CALL_OFF_PAUSE).await;
        let read = stop.run_until_cancelled(client.call_off_info(&info.sku)).await;
        match read {
            None => return Err(Failure::Interrupted(format!("interrupted. {goes_on}"))),
            Some(Ok(next)) => (info, answered) = (next, Instant::now()),
            Some(Err(ClientError::Unavailable { .. })) if answered.elapsed() < CALL_OFF_PATIENCE => {}
            Some(Err(error)) => return Err(lost_sight(&info.sku, error)),
        }
    }
    Ok(info)
}

/// Succeeds only if the buyers of all items that were to be refunded are refunded. Somebody else may have decided otherwise meanwhile.
pub(super) fn verdict(end: &CallOffInfo, items: &Items) -> Result<(), Failure> {
    if end.state != CallOffState::Done {
        return Err(Failure::Failed(format!("the call-off is not finished: {}", end.detail)));
    }
    let Some(kept) = end.items.iter().find(|item| item.paid > 0 && !items.leaves(&item.sku, item.retired)) else { return Ok(()) };
    Err(Failure::Failed(format!("somebody has decided meanwhile that the orders of {} stay: see `holdfast audit log`", word(&kept.sku))))
}

/// Notes in `report` what the cluster has done with each order after the log index `since`. `end` is `None` if the call-off may still run.
pub(super) async fn note_outcomes(client: &Client, report: &mut Report, since: u64, end: Option<&CallOffInfo>) -> Result<(), Failure> {
    note_cancels(client, report, since).await.map_err(|error| lost_sight(&report.sku, error))?;
    let Some(end) = end.filter(|end| matches!(end.state, CallOffState::Done | CallOffState::Stuck)) else { return Ok(()) };
    report.has_more = false;
    for entry in &mut report.orders {
        (entry.action, entry.note) = match entry.action {
            Action::Release if end.items.iter().all(|item| item.held == 0) => (Action::Released, String::new()),
            Action::Cancel if end.state == CallOffState::Stuck => (Action::Refused, STUCK.into()),
            Action::Cancel => (Action::Gone, "it was replaced or spared meanwhile: do not refund it".into()),
            _ => continue,
        };
    }
    Ok(())
}

/// Takes the cancels from the list of refunds. That also has the orders which have replaced listed ones meanwhile.
async fn note_cancels(client: &Client, report: &mut Report, since: u64) -> Result<(), ClientError> {
    let mut rows: HashMap<String, usize> = report.orders.iter().enumerate().map(|(row, entry)| (entry.order.clone(), row)).collect();
    let mut query = RefundQuery::default();
    loop {
        let page = client.refund_page(&report.sku, &query).await?;
        for refund in page.refunds {
            let Some(index) = refund.index.filter(|index| *index > since) else { continue };
            let row = *rows.entry(refund.order.clone()).or_insert_with(|| {
                report.orders.push(Entry::new(refund.order.clone(), refund.buyer.clone(), refund.reference.clone()));
                report.orders.len() - 1
            });
            let (entry, payment) = (&mut report.orders[row], refund.payments.first().cloned());
            entry.note_cancel(refund);
            links::complete_payments(client, entry, payment, index).await?;
        }
        query.cursor = page.next;
        if query.cursor.is_none() {
            return Ok(());
        }
    }
}

fn goes_on(sku: &str) -> String {
    format!("The cluster finishes the call-off by itself. `holdfast sku call-off {}` shows how far it is, and lists all refunds", word(sku))
}

fn lost_sight(sku: &str, error: ClientError) -> Failure {
    Failure::Failed(format!("{}. {}", Failure::from(error).detail().trim_end_matches('.'), goes_on(sku)))
}
