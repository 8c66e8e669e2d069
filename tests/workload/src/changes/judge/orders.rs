//! Orders, returns and reads against the feed. A refusal changed nothing, and had its reason.

use anyhow::{Result, bail, ensure};
use holdfast_client::api::{LineInfo, OrderInfo, OrderStatus};
use serde_json::{from_value, json};

use super::{Call, Life, Story, has_ended};

/// Every event of an order was asked for, by a call that was not refused.
pub(super) fn check_life(story: &Story<'_>, life: &Life<'_>) -> Result<()> {
    let order = life.first();
    let is_it = |call: &Call| {
        call.body["buyer"] == order.buyer
            && call.replaces() == order.replaces.as_deref()
            && call.body["confirm"] == (order.status == OrderStatus::Confirmed)
            && units(&lines(call)) == units(&order.lines)
    };
    ensure!(story.calls(order.reference.as_deref()).any(is_it), "I7: an order was refused, or never asked for");
    let is_other = |call: &Call| call.answer["id"].as_str().is_some_and(|id| id != order.id);
    ensure!(!story.calls(order.reference.as_deref()).any(is_other), "I8: the key of an order has another one");
    let is_late_refusal = |call: &Call| call.problem().is_some() && call.answer["index"].as_u64() > Some(life.accepted_at());
    ensure!(!story.calls(order.reference.as_deref()).any(is_late_refusal), "I8: the key of an order is refused");
    let returns = story.calls(Some(&order.id)).filter(|call| call.is_return()).count();
    // Its confirm releases a pending exchange whose paid order has changed.
    let is_outdated = story.awaited_by(life).is_some_and(|old| old.has_changed_in(&(life.accepted_at()..=life.decided_at())));
    let returns = returns + usize::from(is_outdated && !life.had(OrderStatus::Confirmed));
    ensure!(life.returns.len() <= returns, "I37: an order loses units by a refusal, or without a call");
    Ok(())
}

/// The answer to an order, a return or a read.
pub(super) fn check_call(story: &Story<'_>, call: &Call) -> Result<()> {
    let Some(problem) = call.problem() else { return check_shown(story, call, &from_value(call.answer.clone())?) };
    let is_lacking = matches!(problem, "sold-out" | "insufficient-stock" | "seat-taken" | "not-together");
    let Some(id) = call.step().map(|(id, _)| id).or(call.replaces()) else {
        ensure!(is_lacking, "I17: a new order is refused without a reason");
        return Ok(());
    };
    let (life, asked) = (story.life(id)?, lines(call));
    let (had, is_whole, is_replaced) = (&life.first().lines, life.returns.is_empty(), life.last().replaced_by.is_some());
    let is_of_paid = call.body["confirm"] == true || call.waits() || matches!(call.step(), Some((_, "cancel")));
    let is_justified = match problem {
        _ if is_lacking => call.replaces().is_some() && (asked != *had || !is_whole || call.body["house"] == true),
        "order-replaced" => is_replaced,
        "hold-expired" => life.had(OrderStatus::Expired),
        "unknown-order" => call.body["any_age"] == false && is_of_paid,
        "more-than-left" | "order-stale" => !is_whole,
        // A pending exchange counts until it ends, also after its paid order.
        "buyer-limit" => story.pending().any(|pending| call.body["buyer"] == pending.first().buyer),
        "no-write-off" => {
            let is_kept = |old: &LineInfo| asked.iter().any(|new| new.sku == old.sku && new.quantity >= old.quantity);
            call.writes_off() && (!is_whole || had.iter().all(|old| !old.seats.is_empty() || is_kept(old)))
        }
        "order-state" => {
            let status: OrderStatus = from_value(call.answer["order_status"].clone())?;
            let hides_successor = has_ended(status) && is_replaced && (is_of_paid || call.replaces().is_some());
            let needed = if is_of_paid { OrderStatus::Confirmed } else { OrderStatus::Held };
            // No exchange can wait below level 16, or beside another.
            life.had(status) && (status != needed || call.waits()) && !hides_successor
        }
        _ => false,
    };
    ensure!(is_justified, "I37: a refusal has no reason");
    Ok(())
}

fn check_shown(story: &Story<'_>, call: &Call, shown: &OrderInfo) -> Result<()> {
    let (life, step) = (story.life(&shown.id)?, call.step().map(|(_, step)| step));
    ensure!(life.had(shown.status), "I6: an order never had this status");
    match step {
        None => ensure!(call.body["reference"] == json!(life.first().reference), "I8: a key gets the order of another"),
        Some("") => ensure!(has_ended(shown.status) || life.ended_at().is_none_or(|end| end > shown.index), "I37: an ended order is live"),
        // Its repetition shows the order as it is now.
        _ if !call.body["lines"].is_null() => {
            ensure!(!life.returns.is_empty(), "I5: the feed lacks a partial return");
            return Ok(());
        }
        Some("cancel") if life.last().replaced_by.is_some() => bail!("I38: the cancel of a replaced order succeeds"),
        _ => {}
    }
    ensure!(call.is_return() || shown.replaces == life.first().replaces, "I37: an answer has another `replaces` than the feed");
    let successor = life.last().replaced_by.as_ref().filter(|_| has_ended(shown.status));
    ensure!(shown.replaced_by.as_ref() == successor, "I37: an answer has another `replaced_by` than the feed");
    Ok(())
}

fn lines(call: &Call) -> Vec<LineInfo> {
    from_value(call.body["lines"].clone()).unwrap_or_default()
}

fn units(lines: &[LineInfo]) -> Vec<(&str, u32)> {
    lines.iter().map(|line| (&*line.sku, line.quantity)).collect()
}
