//! Judges the money of one buyer by the feed and the refund records. Pure.
//!
//! Each payment stays with its order, or has one record of the whole. What stays, less the other records, equals the worth of her goods plus
//! her fees. Only the surcharge of an exchange that the shop has never learnt of may be missing.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Result, bail, ensure};
use holdfast_client::api::{OrderInfo, OrderStatus, RefundReason, RefundRecord};

use super::account::{Account, Payment, Returns, SETTLED, worth};

/// The last state of each order in the feed.
type Orders<'a> = BTreeMap<&'a str, &'a OrderInfo>;

/// Returns the cases that it has seen.
pub(super) fn judge(account: &Account, orders: &Orders<'_>, records: &[RefundRecord]) -> Result<Vec<&'static str>> {
    let first = account.first.as_deref().and_then(|id| orders.get(id));
    ensure!(first.is_some(), "I5: the feed lacks her order");
    let chain = std::iter::successors(first, |order| orders.get(order.replaced_by.as_deref()?)).copied();
    let chain: Vec<&OrderInfo> = chain.filter(|order| matches!(order.status, OrderStatus::Confirmed | OrderStatus::Cancelled)).collect();
    check_ids(account, records)?;
    let (whole, of_goods): (Vec<&RefundRecord>, Vec<&RefundRecord>) = records.iter().partition(|record| record.whole_payment);

    let (mut kept, mut seen) = (BTreeMap::<&str, u64>::new(), Vec::new());
    for payment in &account.payments {
        let keeper = chain.iter().find(|order| order.payment.as_ref() == Some(&payment.id));
        let own: Vec<&RefundRecord> = whole.iter().copied().filter(|record| names(record, &payment.id)).collect();
        match (keeper, &own[..]) {
            (Some(order), []) => {
                let is_its = order.id == payment.order && order.paid.as_ref().is_some_and(|paid| paid.amount == payment.amount);
                ensure!(is_its, "I38: {payment:?} has bought {order:?}");
                kept.insert(&payment.id, payment.amount);
            }
            (None, [record]) if record.check.is_none() && !payment.is_accepted => {
                seen.push(check_refused(account, orders, payment, record)?);
            }
            // A forgotten order cannot keep a payment, so her books prove nothing.
            (None, [] | [_]) if account.may_be_forgotten => return Ok(Vec::new()),
            _ => bail!("I56: {payment:?} is kept by {keeper:?}, and refunded whole by {own:?}"),
        }
    }
    ensure!(whole.len() + kept.len() == account.payments.len(), "I56: a record refunds a payment that nobody has made");

    let (mut received, mut fees, mut debt) = (kept.values().sum::<u64>(), 0, 0);
    for order in &chain {
        let quote = account.quote(order)?;
        match (account.is_charged(order), quote.is_announced) {
            (true, _) => fees += quote.fee,
            (false, true) => (received, fees) = (received + quote.due, fees + quote.fee),
            (false, false) => debt += quote.due - quote.fee,
        }
    }
    let mut refunded = 0;
    for record in of_goods {
        refunded += take_parts(account, record, &mut kept)?;
        seen.extend(cases(record));
    }
    let due = match chain.last().filter(|last| last.status == OrderStatus::Confirmed) {
        Some(last) => worth(&last.lines, &account.quote(last)?.basis) + fees,
        None => 0,
    };
    let balances = (refunded + due.saturating_sub(debt)..=refunded + due).contains(&received);
    ensure!(balances, "I56: she has paid {received} and got {refunded} back, but her goods and fees come to {due}: {chain:?}");
    Ok(seen)
}

/// No id or key comes twice, and history has every record that a response has shown.
fn check_ids(account: &Account, records: &[RefundRecord]) -> Result<()> {
    let keys: Vec<&String> = records.iter().flat_map(|record| &record.parts).map(|part| &part.key).collect();
    let ids: BTreeSet<&String> = records.iter().map(|record| &record.id).collect();
    ensure!(ids.len() == records.len() && keys.iter().collect::<BTreeSet<_>>().len() == keys.len(), "I56: an id or a key comes twice");
    for shown in &account.shown {
        let is_it = |it: &RefundRecord| (&it.id, &it.parts, &it.settled_parts) == (&shown.id, &shown.parts, &shown.settled_parts);
        ensure!(records.iter().any(is_it), "I56: only a response has {shown:?}");
    }
    Ok(())
}

fn names(record: &RefundRecord, payment: &String) -> bool {
    record.payments.contains(payment) || record.settled_parts.iter().any(|part| part.payment.as_ref() == Some(payment))
}

/// Checks the record of a payment that has bought nothing, and returns its case.
fn check_refused(account: &Account, orders: &Orders<'_>, payment: &Payment, record: &RefundRecord) -> Result<&'static str> {
    if record.settled && record.parts.is_empty() && account.disputed() == Some(&payment.id) {
        return Ok("a payment that had left before its notice");
    }
    let parts = record.parts.iter().map(|part| (part.payment.as_ref(), part.amount));
    let is_whole = !record.settled && parts.eq(payment.paid.as_ref().map(|paid| (Some(&payment.id), paid.amount)));
    ensure!(is_whole, "I56: {payment:?} is not due whole by {record:?}");
    Ok(match orders.get(payment.order.as_str()).filter(|order| order.pending_exchange).map(|order| order.status) {
        Some(OrderStatus::Expired) => "a surcharge after the expiry of its exchange",
        Some(_) => "a surcharge after the release of its exchange",
        None if payment.paid.is_none() => "a payment without amounts for a reduced hold",
        None if record.reason == RefundReason::MismatchedPayment => "a payment for other lines",
        None => "a second or a late payment",
    })
}

/// Takes the record's money from what is `left` of each payment, and returns its sum.
fn take_parts(account: &Account, record: &RefundRecord, left: &mut BTreeMap<&str, u64>) -> Result<u64> {
    let RefundRecord { parts, settled_parts, .. } = record;
    let is_payable = parts.iter().all(|part| part.payment.is_some());
    ensure!(record.amount == Some(parts.iter().map(|part| part.amount).sum::<u64>()), "I56: the amount is wrong in {record:?}");
    ensure!(record.check.is_none() == is_payable, "I56: exactly a part without a payment needs a person: {record:?}");
    let says = |returns: Returns| match returns {
        Returns::Due => settled_parts.is_empty(),
        Returns::Settled => parts.is_empty(),
        Returns::Disputed => {
            parts.iter().all(|part| part.payment.as_ref() != account.disputed())
                && settled_parts.iter().all(|part| part.payment.is_none() || part.payment.as_ref() == account.disputed())
        }
    };
    let has_left = record.lines.iter().any(|line| line.sku.ends_with(SETTLED));
    let is_as_said = match record.reason {
        RefundReason::Exchange => says(Returns::Due),
        RefundReason::CallOff => says(account.returns) || says(if has_left { Returns::Settled } else { Returns::Due }),
        _ => says(account.returns),
    };
    ensure!(is_as_said, "I56: other money is settled than the shop has said: {record:?}");
    let settled = settled_parts.iter().map(|part| (&part.payment, part.amount.unwrap_or(0)));
    let mut sum = 0;
    for (payment, amount) in parts.iter().map(|part| (&part.payment, part.amount)).chain(settled) {
        sum += amount;
        let Some(payment) = payment else { continue };
        let Some(rest) = left.get_mut(payment.as_str()).filter(|rest| **rest >= amount) else {
            bail!("I56: {payment} has less left than its part of {record:?}");
        };
        *rest -= amount;
    }
    Ok(sum)
}

fn cases(record: &RefundRecord) -> impl Iterator<Item = &'static str> + use<> {
    let all = [
        (record.reason == RefundReason::PartialReturn, "a return with amounts"),
        (record.reason == RefundReason::Cancel, "a cancel with amounts"),
        (record.reason == RefundReason::CallOff, "a call-off with amounts"),
        (record.reason == RefundReason::Exchange, "an exchange for less"),
        (record.parts.len() > 1, "a record with several parts"),
        (record.settled, "money that had left"),
        (!record.parts.is_empty() && !record.settled_parts.is_empty(), "one of several payments that had left"),
        (record.check.is_some(), "a record before the notice of its payment"),
    ];
    all.into_iter().filter_map(|(is_so, case)| is_so.then_some(case))
}

#[cfg(test)]
mod tests {
    use holdfast_client::api::{LineInfo, Time};
    use serde_json::{Value, from_value, json};

    use super::super::account::{GOODS, Quote};
    use super::*;

    /// Ann pays 7,598 for three children with a fee of 100, and pays again in a second tab. She returns one for 2,499, and exchanges the
    /// others for a box and a surcharge of 4,001.
    fn story() -> Value {
        let order = |id: &str, status: &str, (goods, units): (usize, u32), payment: &str, amount: u64| {
            json!({ "id": id, "reference": id, "status": status, "buyer": "ann", "lines": [LineInfo::new(GOODS[goods].0, units)], "node": 1,
                "index": 1, "created_at": Time(1), "payment": payment, "paid": { "amount": amount }, "replaced_by": (id == "a").then_some("b") })
        };
        json!({
            "orders": [order("a", "cancelled", (0, 2), "card", 7_598), order("b", "confirmed", (2, 1), "more", 4_001)],
            "records": [record("second_payment", &[("wallet", 7_598)]), record("partial_return", &[("card", 2_499)]), null],
        })
    }

    fn record(reason: &str, parts: &[(&str, u64)]) -> Value {
        let (payments, amount) = (parts.iter().map(|part| part.0).collect::<Vec<_>>(), parts.iter().map(|part| part.1).sum::<u64>());
        let parts: Value =
            parts.iter().map(|(id, amount)| json!({ "payment": id, "amount": amount, "key": format!("{reason}-{id}") })).collect();
        json!({ "id": reason, "order": "a", "reason": reason, "payments": payments, "whole_payment": reason.ends_with("payment"), "lines": [],
            "amount": amount, "parts": parts, "settled_parts": [], "check": null, "at": Time(1), "index": 1 })
    }

    /// Judges the story with these values replaced.
    fn told(returns: Returns, changes: &[(&str, Value)]) -> String {
        let mut story = story();
        for (pointer, value) in changes {
            *story.pointer_mut(pointer).unwrap() = value.clone();
        }
        let first = Quote::of(&[LineInfo::new(GOODS[0].0, 3)], 100, false);
        let upgrade = Quote { basis: vec![LineInfo::new(GOODS[2].0, 1)], due: 4_001, ..Quote::default() };
        let payments = [("wallet", "a", &first), ("card", "a", &first), ("more", "b", &upgrade)].map(|(id, order, quote)| Payment {
            id: id.into(),
            order: order.into(),
            amount: quote.due,
            paid: Some(quote.paid(order == "b")),
            ..Payment::default()
        });
        let quotes = BTreeMap::from([("a".to_owned(), first), ("b".to_owned(), upgrade)]);
        let account = Account { returns, first: Some("a".into()), quotes, payments: payments.into(), ..Account::default() };
        let orders: Vec<OrderInfo> = from_value(story["orders"].take()).unwrap();
        let records: Vec<Option<RefundRecord>> = from_value(story["records"].take()).unwrap();
        let records: Vec<RefundRecord> = records.into_iter().flatten().collect();
        let judged = judge(&account, &orders.iter().map(|order| (order.id.as_str(), order)).collect(), &records);
        judged.map_or_else(|wrong| wrong.to_string(), |_| "sound".into())
    }

    #[test]
    fn the_books_balance_to_the_cent() {
        let cancelled = |parts: &[(&str, u64)]| vec![("/orders/1/status", json!("cancelled")), ("/records/2", record("cancel", parts))];
        for (changes, words) in [
            (vec![], "sound"),
            (cancelled(&[("more", 4_001), ("card", 5_099)]), "sound"),
            (cancelled(&[("more", 4_001), ("card", 4_999)]), "her goods and fees come to 0"),
            (cancelled(&[("more", 9_100)]), "less left than its part"),
            (vec![("/records/1", record("partial_return", &[("card", 2_500)]))], "her goods and fees come to 9100"),
            (vec![("/records/1", Value::Null)], "her goods and fees come to 9100"),
            (vec![("/records/1/amount", json!(1))], "the amount is wrong"),
            (vec![("/records/1/check", json!("Look it up."))], "needs a person"),
            (vec![("/records/2", record("partial_return", &[]))], "comes twice"),
        ] {
            assert!(told(Returns::Due, &changes).contains(words), "{changes:?}: {}", told(Returns::Due, &changes));
        }
    }

    #[test]
    fn a_payment_is_kept_or_refunded_whole_once() {
        for (change, words) in [
            (("/records/0", Value::Null), "refunded whole by []"),
            (("/records/2", record("late_payment", &[("wallet", 7_598)])), "refunded whole by"),
            (("/records/2", record("late_payment", &[("more", 4_001)])), "is kept by Some"),
            (("/records/2", record("late_payment", &[("other", 1)])), "nobody has made"),
            (("/records/0", record("second_payment", &[("wallet", 7_498)])), "not due whole"),
        ] {
            let said = told(Returns::Due, &[change]);
            assert!(said.contains(words), "{words}: {said}");
        }
    }

    #[test]
    fn money_that_has_left_is_not_due() {
        let mut settled = record("partial_return", &[]);
        settled["settled_parts"] = json!([{ "payment": "card", "amount": 2_499 }]);
        let changes = [("/records/1", settled)];
        assert!(told(Returns::Due, &changes).contains("other money is settled"));
        for returns in [Returns::Settled, Returns::Disputed] {
            assert_eq!(told(returns, &changes), "sound");
            assert!(told(returns, &[]).contains("other money is settled"));
        }
    }
}
