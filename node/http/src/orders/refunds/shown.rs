//! A record as responses, the feed and lists show it.

use std::io;
use std::sync::Arc;

use holdfast_api::limits::MAX_CHAIN_ORDERS;
use holdfast_api::{self as api, RefundPart, RefundRecord, SettledPart, Time};
use holdfast_inventory::{Doubt, Order, OrderOptions, OrderRef, RefundDue, RefundReason, Settled};
use holdfast_storage::{OrderLog, StoredRefund};

use crate::app::App;
use crate::orders::find::retired_skus;
use crate::orders::order_json::{lines_to_api, method_to_api};
use crate::port::Port;
use crate::reply::Reply;

/// Like [`to_api`], and reads what that needs. Blocks.
///
/// A record from below level 16 may wait for a payment that never comes. While none has come, it is shown to a person.
pub(crate) fn read<P: Port>(app: &App<P>, mut stored: StoredRefund) -> io::Result<Result<RefundRecord, Reply>> {
    if !app.port.inventory().keeps_books() {
        return Ok(to_api(app, &stored, None));
    }
    let (log, order) = (app.port.orders(), stored.refund.order);
    if stored.refund.awaits_payment() && !has_successor(log, &stored.refund)? {
        Arc::make_mut(&mut stored.refund).doubt = Some(Doubt::Unpaid);
    }
    // A damaged page of an old order must not keep its refund from the shop.
    let owner = log.order_at(order, (order.index, order.position)).ok().flatten();
    Ok(to_api(app, &stored, owner.as_ref().map(|owner| (&owner.order, &owner.options))))
}

/// Converts a record. `owner` is its order with its options, unless that is unreadable.
pub(crate) fn to_api<P: Port>(app: &App<P>, stored: &StoredRefund, owner: Option<(&Order, &OrderOptions)>) -> Result<RefundRecord, Reply> {
    let (due, mut shown) = (&*stored.refund, RefundRecord::default());
    (shown.id, shown.order) = (due.id.to_string(), app.id_codec()?.order_id(due.order));
    (shown.at, shown.index) = (Time(stored.stamp.0), stored.log_position.0.0);
    shown.reason = match due.reason {
        RefundReason::Late => api::RefundReason::LatePayment,
        RefundReason::Second => api::RefundReason::SecondPayment,
        RefundReason::Mismatch => api::RefundReason::MismatchedPayment,
        RefundReason::Cancel => api::RefundReason::Cancel,
        RefundReason::Return => api::RefundReason::PartialReturn,
        RefundReason::CallOff => api::RefundReason::CallOff,
        RefundReason::Exchange => api::RefundReason::Exchange,
    };
    shown.whole_payment = due.is_whole;
    shown.earlier = due.earlier.iter().map(ToString::to_string).collect();
    add_money(&mut shown, due);
    if let Some((order, options)) = owner.filter(|_| app.port.inventory().keeps_books()) {
        shown.buyer = (!order.is_erased()).then(|| order.buyer.to_string());
        shown.reference = options.reference().map(str::to_owned);
        shown.paid_with = options.paid_with().map(method_to_api);
    }
    if !due.is_whole {
        let retired = retired_skus(&app.port.inventory(), &due.lines);
        let names = app.names.covering(&due.lines, &due.seats, || app.port.inventory());
        shown.lines = lines_to_api(&due.lines, &due.seats, &names);
        shown.retired = retired.into_iter().map(|sku| names.name(sku).to_owned()).collect();
    }
    Ok(shown)
}

/// Fills in what is to pay, and what has left already. A shop that knows neither `parts` nor `settled` moves no money without `payments`.
pub(in crate::orders) fn add_money(shown: &mut RefundRecord, due: &RefundDue) {
    let payment_of = |order: OrderRef| due.payments.iter().find(|paid| paid.order == order).map(|paid| paid.payment.to_string());
    let (parts, settled) = due.sums.as_ref().map_or((None, None), |sums| (sums.parts.as_deref(), sums.settled));
    if let Some(parts) = parts {
        for (place, part) in parts.iter().enumerate() {
            // The oldest payment gets the record's own id, which is also the key of a shop that reads no parts.
            let key = match parts.len() - place {
                1 => due.id.to_string(),
                number => format!("{}-{number}", due.id),
            };
            if due.is_settled(part.order) {
                shown.settled_parts.push(SettledPart::new(payment_of(part.order), Some(part.amount)));
            } else {
                shown.parts.push(RefundPart::new(payment_of(part.order), part.amount, key));
            }
        }
        shown.amount = Some(shown.parts.iter().map(|part| part.amount).sum());
    } else {
        let gone = due.payments.iter().filter(|paid| due.is_settled(paid.order));
        shown.settled_parts = gone.map(|paid| SettledPart::new(Some(paid.payment.to_string()), None)).collect();
    }
    if settled == Some(Settled::All) || shown.amount == Some(0) {
        shown.settled = settled.is_some();
    } else {
        shown.payments = due.payments.iter().filter(|paid| !due.is_settled(paid.order)).map(|paid| paid.payment.to_string()).collect();
        shown.check = due.doubt.map(|doubt| advice(doubt).to_owned());
    }
}

/// Whether a later record of its chain names this one.
fn has_successor(log: &OrderLog, record: &RefundDue) -> io::Result<bool> {
    let (mut orders, mut place) = (vec![record.order], 0);
    while let Some(&order) = orders.get(place).filter(|_| place < MAX_CHAIN_ORDERS) {
        if log.last_refund_of(order, |later| later.earlier.contains(&record.id))?.is_some() {
            return Ok(true);
        }
        let links = log.order(order)?.map_or([None; 2], |stored| [stored.options.replaces(), stored.options.replaced_by()]);
        let new: Vec<OrderRef> = links.into_iter().flatten().filter(|link| !orders.contains(link)).collect();
        orders.extend(new);
        place += 1;
    }
    Ok(false)
}

fn advice(doubt: Doubt) -> &'static str {
    match doubt {
        Doubt::Erased => {
            "The buyer was erased, and her payment with her. Look the order up in your shop, and refund what is not refunded yet."
        }
        Doubt::Lost => {
            "A part of this order's history is lost or dropped. Look its payments up in your shop, and refund what is not refunded yet."
        }
        Doubt::FirstUnpaid => "The first order of this chain names no payment. If it was paid, refund from that what is not refunded yet.",
        Doubt::Unrecorded => "This payment may have been refused before Holdfast recorded refunds. Refund it unless your shop has done so.",
        Doubt::Unpaid => "Holdfast has no id of the payment, which may have been cash. If the buyer has paid, refund her in the same way.",
        Doubt::Split => "These units were paid by several payments, whose amounts Holdfast does not know. Work out what is due from each.",
        Doubt::Unvalued => "An exchange has left unknown what these goods were worth. Work out what is due, and what is refunded already.",
        Doubt::Exchanged => "The order was exchanged for fewer units. Refund the difference, unless your shop has done so.",
        Doubt::Earlier => "This payment may belong to the earlier records, which had none. Refund from it what is not refunded yet.",
        Doubt::Restored => {
            "The cluster was restored from a backup, and this payment may have bought its goods in the lost time. Look it up in your shop: \
             refund it only if the buyer has got nothing."
        }
    }
}
