//! Checks that the refund records of a buyer's chain say what her shop has worked out from the answers that it got.

use std::collections::BTreeSet;

use anyhow::{Result, ensure};
use holdfast_client::api::{RefundReason, RefundRecord, RefundRecords, paths};

use super::account::{Payment, Standing};
use super::shop::Customer;
use crate::{Actor, Request};

pub(super) async fn check(actor: &Actor, node: u64, customer: &Customer) -> Result<()> {
    let list = Request::get(format!("{}?order={}", paths::REFUND_RECORDS, customer.first_order())).admin().at(node);
    let RefundRecords { refunds: records, .. } = actor.get(&list).await?;
    let is_right = records.iter().map(|record| &record.id).collect::<BTreeSet<_>>().len() == records.len();
    ensure!(is_right, "I42: two records have one id: {records:?}");
    let naming = |payment: &Payment, is_wanted: fn(&RefundRecord) -> bool| {
        records.iter().filter(|record| is_wanted(record) && record.payments.contains(&payment.id)).count()
    };
    // Holdfast cannot know all payments of a forgotten or erased order. A person then settles the record.
    let knows_all = !actor.scale.forgets;
    for payment in customer.payments() {
        let [whole, cancel] = [
            naming(&payment, |record| record.whole_payment && record.check.is_none()),
            // From level 16 on, a person gets the cancel of several payments.
            naming(&payment, |record| record.reason == RefundReason::Cancel && !record.whole_payment),
        ];
        let due = payment.standing == Standing::Refunded || customer.is_cancelled();
        let is_right = whole + cancel == usize::from(due) || !knows_all && whole + cancel == 0;
        ensure!(is_right, "I42: {payment:?} is refunded {whole} times whole and {cancel} times by a cancel: {records:?} of {customer:?}");
        if whole + cancel > 0 {
            actor.count("a payment with one refund record");
        }
    }
    Ok(())
}
