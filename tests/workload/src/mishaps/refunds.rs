//! Judges what a call-off has done to the orders of its sale, by the feed, the audit log and the refund records. Pure.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use holdfast_client::api::{
    Act, CallOff, CallOffOrders, ChangeEvent, FeedChange, LineInfo, OrderInfo, OrderStatus, RefundReason, RefundRecord,
};

/// The events of the orders that had goods of the sale at first. Its name begins the names of its goods.
fn of_sale<'a>(sale: &str, feed: &'a [ChangeEvent]) -> Vec<(&'a ChangeEvent, &'a OrderInfo)> {
    let all = || feed.iter().filter_map(|event| Some((event, event.change.order()?)));
    let has_goods = |order: &OrderInfo| order.lines.iter().any(|line| line.sku.starts_with(sale));
    let ids: BTreeSet<&String> = all().filter(|(_, order)| has_goods(order)).map(|(_, order)| &order.id).collect();
    all().filter(|(_, order)| ids.contains(&order.id)).collect()
}

/// The paid units that an event takes back.
fn returned(event: &ChangeEvent) -> Option<&[LineInfo]> {
    match &event.change {
        FeedChange::OrderCancelled { order, .. } => Some(&order.lines),
        FeedChange::OrderReduced { returned, .. } => Some(returned),
        _ => None,
    }
}

fn units<'a>(lines: impl IntoIterator<Item = &'a LineInfo>) -> BTreeSet<(&'a str, u32)> {
    lines.into_iter().map(|line| (line.sku.as_str(), line.quantity)).collect()
}

/// An order whose units were taken back has exactly one record, with those units and its payment. No other order has one, unless that
/// refunds a payment which has bought nothing.
pub(super) fn check_records(sale: &str, feed: &[ChangeEvent], records: &[RefundRecord]) -> Result<()> {
    let (events, mut refunded) = (of_sale(sale, feed), BTreeSet::new());
    ensure!(records.iter().map(|record| &record.id).collect::<BTreeSet<_>>().len() == records.len(), "I50: an id is twice in {records:?}");
    for (event, order) in &events {
        let Some(lines) = returned(event) else { continue };
        ensure!(refunded.insert(&order.id), "I53: units of {order:?} are taken back twice");
        let payment = events.iter().filter(|(_, other)| other.id == order.id).find_map(|(_, other)| other.payment.as_ref());
        let is_its = |record: &&RefundRecord| record.order == order.id && (!record.whole_payment || record.payments.first() == payment);
        let own: Vec<&RefundRecord> = records.iter().filter(is_its).collect();
        let is_right = |record: &RefundRecord| {
            let is_due = record.index == event.index && record.reason == RefundReason::CallOff;
            is_due && units(&record.lines) == units(lines) && record.payments.iter().eq(payment)
        };
        ensure!(matches!(own[..], [record] if is_right(record)), "I53: {event:?} has the records {own:?}");
    }
    let surplus = records.iter().find(|record| !record.whole_payment && !refunded.contains(&record.order));
    ensure!(surplus.is_none(), "I53: an order that stays sold has the record {surplus:?}");
    Ok(())
}

/// Only the cluster has ended orders of this sale, and only while its `decision` was in force. It has taken back what that says. Returns the
/// rare cases that it has seen.
pub(super) fn check_work(sale: &str, decision: &CallOff, acts: &[Act], feed: &[ChangeEvent]) -> Result<Vec<&'static str>> {
    // The act of an opening that leaves the call-off goes on with "still called off".
    let (decided, ended) = (format!("call-off decide {sale}:"), format!("sku open {sale}"));
    let turns: Vec<&Act> = acts.iter().filter(|act| act.refused.is_none() && (act.act.starts_with(&decided) || act.act == ended)).collect();
    let is_refunded = |line: &&LineInfo| line.sku.starts_with(sale) && !decision.spare.contains(&line.sku);
    let (events, mut seen) = (of_sale(sale, feed), Vec::new());
    let orders: BTreeSet<&String> = events.iter().map(|(_, order)| &order.id).collect();
    let outsider = feed.iter().filter(|event| returned(event).is_some()).filter_map(|event| event.change.order());
    let outsider: Vec<&OrderInfo> = outsider.filter(|order| !orders.contains(&order.id)).collect();
    ensure!(outsider.is_empty(), "I53: a call-off cancels orders of other goods: {outsider:?}");
    for (event, order) in events.iter().filter(|(event, order)| returned(event).is_some() || order.status == OrderStatus::Released) {
        let is_in_force = turns.iter().rfind(|act| act.index < event.index).is_some_and(|act| act.act != ended);
        ensure!(is_in_force && decision.orders == Some(CallOffOrders::Refund), "I53: nobody has asked for {event:?}: {turns:?}");
        let Some(lines) = returned(event) else {
            seen.push("a hold released by the cluster");
            continue;
        };
        let bought = &events.iter().find(|(_, first)| first.id == order.id).map_or(*order, |(_, first)| *first).lines;
        let due = units(bought.iter().filter(|line| decision.whole_orders || is_refunded(line)));
        ensure!(bought.iter().any(|line| is_refunded(&line)) && units(lines) == due, "I53: {decision:?} leads to {event:?}");
        seen.push(if due.len() < bought.len() { "a part of an order refunded by the cluster" } else { "an order refunded by the cluster" });
    }
    Ok(seen)
}

#[cfg(test)]
mod tests {
    use holdfast_client::api::Time;
    use serde_json::{Value, from_value, json};

    use super::*;

    /// Times are also indexes. The decision is in force from 20 to 40.
    const ACTS: [(u64, &str); 4] =
        [(10, "sku call-off fest"), (20, "call-off decide fest: refund"), (25, "sku open fest: still called off"), (40, "sku open fest")];

    fn lines(goods: &[&str]) -> Value {
        goods.iter().map(|sku| json!({ "sku": sku, "quantity": 1 })).collect()
    }

    /// An order of `kept` and `lost`, which loses the latter at `at`.
    fn life(kept: &[&str], lost: &[&str], at: u64) -> Vec<ChangeEvent> {
        let event = |at: u64, kind: &str, status: &str, goods: &[&str]| {
            let order = json!({ "id": "o", "status": status, "buyer": "b", "created_at": Time(1), "node": 1, "index": at,
                "lines": lines(goods), "payment": "p" });
            from_value(json!({ "index": at, "position": 0, "at": Time(at), "type": kind, "order": order, "returned": lines(lost) }))
                .unwrap()
        };
        let end =
            if kept.is_empty() { event(at, "order-cancelled", "cancelled", lost) } else { event(at, "order-reduced", "confirmed", kept) };
        vec![event(1, "order-confirmed", "confirmed", &[kept, lost].concat()), end]
    }

    fn told<T: std::fmt::Debug>(judged: Result<T>) -> String {
        judged.map_or_else(|wrong| wrong.to_string(), |seen| format!("sound: {seen:?}"))
    }

    #[test]
    fn the_cluster_takes_back_only_what_a_decision_in_force_says() {
        let acts = ACTS.map(|(at, act)| Act { index: at, at: Time(at), who: String::new(), act: act.into(), refused: None });
        let work = |decision: &CallOff, kept: &[&str], lost: &[&str], at| told(check_work("fest", decision, &acts, &life(kept, lost, at)));
        let mut spare = CallOff::refund();
        spare.spare.push("fest-friday".into());
        let mut whole = spare.clone();
        whole.whole_orders = true;
        assert!(work(&spare, &["fest-friday", "shirt"], &["fest-sunday"], 30).contains("a part of an order refunded"));
        assert!(work(&whole, &[], &["fest-sunday", "shirt"], 30).contains("an order refunded"));
        assert!(work(&spare, &[], &["fest-sunday", "shirt"], 30).contains("leads to"));
        assert!(work(&whole, &["shirt"], &["fest-sunday"], 30).contains("leads to"));
        assert!(work(&whole, &[], &["fest-friday"], 30).contains("leads to"));
        assert!(work(&whole, &[], &["shirt"], 30).contains("other goods"));
        for (decision, at) in [(&spare, 15), (&spare, 45), (&CallOff::keep(), 30)] {
            assert!(work(decision, &[], &["fest-sunday"], at).contains("nobody has asked"), "{at}");
        }
    }

    #[test]
    fn an_order_has_one_record_exactly_if_it_has_lost_units() {
        let record = |id: &str, payment: &str| -> RefundRecord {
            let record = json!({ "id": id, "order": "o", "reason": "call_off", "payments": [payment], "whole_payment": false,
                "lines": lines(&["fest-sunday"]), "at": Time(30), "index": 30 });
            from_value(record).unwrap()
        };
        let feed = life(&["shirt"], &["fest-sunday"], 30);
        assert_eq!(told(check_records("fest", &feed, &[record("a", "p")])), "sound: ()");
        for records in [vec![], vec![record("a", "q")], vec![record("a", "p"), record("b", "p")]] {
            assert!(told(check_records("fest", &feed, &records)).contains("has the records"), "{records:?}");
        }
        assert!(told(check_records("fest", &feed[..1], &[record("a", "p")])).contains("stays sold"));
    }
}
