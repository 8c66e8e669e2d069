//! Removes personal data from the history of an erased order. The record of the sale stays.
//!
//! No match here has a catch-all, and no pattern skips a field. So a new event or field does not compile until this file says whether it
//! is personal. For an option, the table in `options/order.rs` says so. Events keep their kinds and positions, so ids and cursors stay valid.

use std::sync::Arc;

use crate::planted::planted;
use crate::{BuyerHash, BuyerName, Doubt, ErasedOrders, EventKind, KeyHash, Order, OrderOption, RefundDue};

/// Removes the personal data of erased orders from an event. Returns true if the event changed.
pub fn mask(kind: &mut EventKind, erased: &ErasedOrders) -> bool {
    if erased.is_empty() {
        return false;
    }
    planted!(MaskOnlyAccepted if !matches!(kind, EventKind::Accepted { .. }) => return false);
    match kind {
        EventKind::Accepted { order, status: _ } => mask_order(order, erased),
        EventKind::Changed { content, order: _, status: _ } => content.as_mut().is_some_and(|order| mask_order(order, erased)),
        EventKind::Reduced { content, order: _, returned: _, left: _, status: _ } => {
            content.as_mut().is_some_and(|order| needs_mask(order, erased) && mask_order(Arc::make_mut(order), erased))
        }
        EventKind::BuyerForgotten { buyer, latest } => erased.contains(*latest) && std::mem::replace(buyer, BuyerHash(0)) != BuyerHash(0),
        EventKind::Noted { order, reference, metadata } => erased.contains(*order) && (reference.take(), metadata.take()) != (None, None),
        EventKind::Served { order, buyer, place: _ } => erased.contains(*order) && !std::mem::take(buyer).is_empty(),
        EventKind::Annotated { order, options } | EventKind::Amended { order, options, status: _ } => {
            let changes = erased.contains(*order) && options.iter().any(OrderOption::is_personal);
            if changes {
                *options = options.only(|option| !option.is_personal());
            }
            changes
        }
        EventKind::RefundDue(refund) | EventKind::RefundWithSums(refund) => mask_refund(refund, erased),
        EventKind::Adjusted { sku: _, delta: _, stock: _, reason: _, reference: _ }
        | EventKind::SoldOut { sku: _ }
        | EventKind::BackInStock { sku: _ }
        | EventKind::Acted(_)
        | EventKind::Blocked { sku: _, seats: _, blocked: _ }
        | EventKind::Drawn { sku: _, count: _, seed: _ }
        | EventKind::PresaleDrawn { sku: _, presale: _, count: _, seed: _ }
        | EventKind::Restocked { sku: _, state: _ } => false,
    }
}

/// Removes the buyer and the idempotency key from an erased order. Also clears `previous` in any order, erased or not, if it points to an
/// erased order. Returns true if the order changed.
pub fn mask_order(order: &mut Order, erased: &ErasedOrders) -> bool {
    if !needs_mask(order, erased) {
        return false;
    }
    let Order { at, buyer, key, previous, lines: _, created: _, node: _ } = order;
    if erased.contains(*at) {
        (*buyer, *key) = (BuyerName::default(), KeyHash(0));
    }
    previous.take_if(|previous| erased.contains(*previous));
    true
}

/// Removes the payments of erased orders from a refund, which then needs a person. Its id stays. Returns true if the refund changed.
pub fn mask_refund(refund: &mut Arc<RefundDue>, erased: &ErasedOrders) -> bool {
    let RefundDue { order, payments, key, id: _, reason: _, is_whole: _, lines: _, seats: _, earlier: _, doubt: _, sums: _ } = &**refund;
    let (has_payment, has_key) = (payments.iter().any(|paid| erased.hides_payment(paid.order)), key.is_some() && erased.contains(*order));
    if has_payment {
        let refund = Arc::make_mut(refund);
        refund.payments.retain(|paid| !erased.hides_payment(paid.order));
        refund.doubt = Some(Doubt::Erased);
    }
    if has_key {
        Arc::make_mut(refund).key = None;
    }
    has_payment || has_key
}

fn needs_mask(order: &Order, erased: &ErasedOrders) -> bool {
    (erased.contains(order.at) && (!order.is_erased() || order.key != KeyHash(0)))
        || order.previous.is_some_and(|previous| erased.contains(previous))
}
