//! No payment buys other goods, and no refund is called for goods that were kept.

use anyhow::{Result, ensure};
use holdfast_client::api::OrderStatus::{Confirmed, Held};

use super::{Call, Life, Story};

/// A hold is confirmed only by a payment, and a payment is only on the order that its notice named.
pub(super) fn check_life(story: &Story<'_>, life: &Life<'_>) -> Result<()> {
    let (first, last) = (life.first(), life.last());
    let is_named = |payment: &String| story.calls(Some(&first.id)).any(|call| call.body["payment"] == *payment);
    let is_paid_for = last.payment.as_ref().map_or(first.status != Held || !life.had(Confirmed), is_named);
    ensure!(is_paid_for, "I38: an order is paid by no notice that named it");
    Ok(())
}

/// An order without a payment was confirmed at once. Any notice may be that of its payment, also after it was replaced,
/// until the last order of its chain is cancelled.
pub(super) fn check_notice(story: &Story<'_>, life: &Life<'_>, call: &Call) -> Result<()> {
    let (order, is_accepted) = (life.last(), call.problem().is_none());
    let is_own = |payment: &String| call.body["payment"] == *payment;
    let has_bought = life.had(Confirmed) && order.payment.as_ref().map_or(is_accepted || order.replaced_by.is_some(), is_own);
    if is_accepted {
        ensure!(has_bought, "I38: a payment is accepted, and has bought nothing");
    } else {
        let ended_at = story.chain_ended_at(&order.id).filter(|_| order.payment.is_none());
        let is_required = match ended_at {
            Some(end) if Some(end) <= call.answer["index"].as_u64() => true,
            // The node reads the chain after the refusal.
            Some(_) if call.answer["refund_required"] == true => true,
            _ => !has_bought,
        };
        ensure!(call.answer["refund_required"] == is_required, "I38: `refund_required` must be {is_required}");
    }
    Ok(())
}
