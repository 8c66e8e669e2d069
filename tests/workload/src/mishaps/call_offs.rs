//! What a merchant says about the orders of a call-off, and reads about its progress.

use anyhow::{Context, Result, ensure};
use holdfast_client::api::{CallOff, CallOffInfo, CallOffState, RefundRecord, RefundRecords, SkuInfo, paths};
use serde_json::json;

use crate::{Actor, Answer, Cue, Request};

/// Is counted if no order was cancelled by hand.
pub(super) const FINISHED: &str = "a call-off that the cluster finished";

/// Calls a sale off with a decision. Only a cluster that is held at the previous level may refuse that.
pub(super) async fn decide(actor: &Actor, sale: &str, decision: &CallOff) -> Result<Answer> {
    actor.driver.cue(Cue::CallOff, actor);
    let answer = actor.insist_hastily(&Request::post(paths::fill(paths::CALL_OFF, sale), &json!(decision)).admin()).await?;
    if !(answer.is("sale-rule") && answer.body.contains("\"rule\":\"level\"")) {
        let shown: SkuInfo = answer.expect(200).with_context(|| format!("I53: {decision:?} of {sale}"))?;
        let state = shown.call_off.map(|progress| progress.state);
        ensure!(matches!(state, Some(CallOffState::Running | CallOffState::Done)), "I53: {decision:?} gets {answer:?}");
    }
    Ok(answer)
}

pub(super) async fn progress(actor: &Actor, sale: &str) -> Result<CallOffInfo> {
    actor.get(&Request::get(paths::fill(paths::CALL_OFF, sale)).admin()).await
}

/// Waits without another call, so the cluster must get through the faults by itself.
pub(crate) async fn await_done(actor: &Actor, sale: &str) -> Result<()> {
    let is_done = async || {
        let shown = progress(actor, sale).await?;
        ensure!(shown.state == CallOffState::Done, "I53: a call-off does not finish: {shown:?}");
        Ok(())
    };
    actor.eventually(is_done).await
}

/// The refund records of a sale at this node, up to the entry `end`.
pub(super) async fn records(actor: &Actor, node: u64, sale: &str, end: u64) -> Result<Vec<RefundRecord>> {
    let (mut records, mut next) = (Vec::new(), Some(String::new()));
    while let Some(query) = next {
        let page: RefundRecords = actor.get(&Request::get(format!("{}?sku={sale}{query}", paths::REFUND_RECORDS)).admin().at(node)).await?;
        records.extend(page.refunds.into_iter().filter(|record| record.index <= end));
        next = page.next.map(|cursor| format!("&cursor={cursor}"));
    }
    Ok(records)
}
