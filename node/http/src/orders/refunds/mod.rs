//! The records of refunds. A shop refunds each record once, by its id.
//!
//! Promises:
//!
//! * History has a record before any response shows it, unless the response says `only_here`.
//! * A cause has one record, however often it is repeated, and every repeat shows that record again.
//! * Only an erasure changes a record: it takes the payments away, and asks for a person.
//!
//! | file | holds |
//! |---|---|
//! | `cancel` | the payments that a cancel brings for its record, and the record in its response |
//! | `payment` | the record that the payment of a confirm makes due |
//! | `books` | reads a chain of orders with all its records |
//! | `list` | `GET /v1/refunds` |

mod books;
mod cancel;
pub(crate) mod list;
mod payment;

pub(super) use books::Reading;
pub(super) use cancel::{of_cancel, payments_for_cancel};
pub(super) use payment::only_here;

use holdfast_api::{self as api, RefundRecord, Time};
use holdfast_inventory::{Doubt, RefundReason};
use holdfast_storage::StoredRefund;

use super::find::retired_skus;
use super::order_json::lines_to_api;
use crate::app::App;
use crate::port::Port;
use crate::reply::Reply;

/// The record as responses, the feed and lists show it.
pub(crate) fn to_api<P: Port>(app: &App<P>, stored: &StoredRefund) -> Result<RefundRecord, Reply> {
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
    };
    shown.payments = due.payments.iter().map(|paid| paid.payment.to_string()).collect();
    shown.whole_payment = due.is_whole;
    shown.earlier = due.earlier.iter().map(ToString::to_string).collect();
    shown.check = due.doubt.map(|doubt| advice(doubt).to_owned());
    if !due.is_whole {
        let retired = retired_skus(&app.port.inventory(), &due.lines);
        let names = app.names.covering(&due.lines, &due.seats, || app.port.inventory());
        shown.lines = lines_to_api(&due.lines, &due.seats, &names);
        shown.retired = retired.into_iter().map(|sku| names.name(sku).to_owned()).collect();
    }
    Ok(shown)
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
    }
}
