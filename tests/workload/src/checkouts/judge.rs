//! Replays the hall's feed, and compares it and the refund records with the answers of each checkout. Pure.

use std::collections::BTreeMap;

use anyhow::{Result, ensure};
use holdfast_client::api::{ChangeEvent, LineInfo, OrderInfo, OrderStatus, RefundRecord};

use super::{Checkout, HALL};

/// Returns the cases that it has seen.
pub(super) fn judge(checkouts: &BTreeMap<String, Checkout>, feed: &[ChangeEvent], records: &[RefundRecord]) -> Result<Vec<&'static str>> {
    let (mut owners, mut lives, mut seen) = (BTreeMap::<&str, &str>::new(), BTreeMap::<&str, Vec<&OrderInfo>>::new(), Vec::new());
    for (at, order) in feed.iter().filter_map(|event| Some((event.at.0, event.change.order()?))) {
        let Some(LineInfo { seats, .. }) = order.lines.first().filter(|line| line.sku == HALL.sku) else { continue };
        let (checkout, life) = (checkouts.get(&order.id), lives.entry(&order.id).or_default());
        if let Some(before) = life.last().filter(|before| before.lines != order.lines) {
            let is_late = (before.status, order.status) == (OrderStatus::Expired, OrderStatus::Confirmed);
            let were_taken = before.lines[0].seats.iter().any(|seat| owners.contains_key(&**seat));
            let may_move = is_late && were_taken && checkout.is_some_and(|checkout| checkout.may_move);
            ensure!(may_move, "I12: {before:?} gets other seats: {order:?} of {checkout:?}");
            ensure!(seats.len() == before.lines[0].seats.len() && are_together(seats), "I7: {before:?} becomes {order:?}");
            seen.push("a late payment reseated");
        }
        let is_early = order.status == OrderStatus::Expired && checkout.is_some_and(|checkout| at < checkout.held_until);
        ensure!(!is_early && order.status != OrderStatus::Released, "I13: the hold of {checkout:?} ends at {at}: {order:?}");
        owners.retain(|_, owner| *owner != order.id);
        for seat in seats.iter().filter(|_| matches!(order.status, OrderStatus::Held | OrderStatus::Confirmed)) {
            let other = owners.insert(seat, &order.id);
            ensure!(other.is_none(), "I2: {other:?} has a seat of {order:?}");
        }
        life.push(order);
    }
    for (id, checkout) in checkouts {
        let life = lives.get(&**id).map_or(&[][..], Vec::as_slice);
        let sale = life.iter().find(|order| order.status == OrderStatus::Confirmed);
        let is_shown = |shown: &OrderInfo| sale.is_some_and(|sale| (&sale.payment, &sale.lines) == (&shown.payment, &shown.lines));
        let is_right = !life.is_empty() && sale.is_none() == checkout.sold.is_empty() && checkout.sold.iter().all(is_shown);
        ensure!(is_right, "I5: the feed has {life:?} for {checkout:?}");
        let kept = sale.and_then(|sale| sale.payment.as_ref());
        ensure!(kept.is_none_or(|kept| !checkout.refused.contains(kept)), "I42: a payment is both kept and refunded: {checkout:?}");
        let whole = records.iter().filter(|record| record.order == *id && record.whole_payment);
        let mut refunded: Vec<&String> = whole.flat_map(|record| &record.payments).collect();
        refunded.sort_unstable();
        ensure!(refunded.iter().copied().eq(&checkout.refused), "I42: the records refund {refunded:?} of {checkout:?}");
        if kept.is_some() && !checkout.refused.is_empty() && life.iter().all(|order| order.status != OrderStatus::Expired) {
            seen.push("a hold paid in time after a payment for other units");
        }
    }
    Ok(seen)
}

fn are_together(seats: &[String]) -> bool {
    HALL.seats().windows(seats.len()).any(|run| run == seats) && seats.iter().all(|seat| seat[..1] == seats[0][..1])
}
