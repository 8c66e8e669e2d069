//! Searches a buyer's orders for a payment. Staff name payments too, so one may belong to another order than its notice says.
//!
//! History has no index of payments, so only the newest orders of the same buyer are searched. Staff type the id, so its case is ignored.

use holdfast_inventory::history::Ending;
use holdfast_inventory::{BuyerRead, MAX_BUYER_READ, OrderOption, OrderOptions, OrderRef, Status};
use holdfast_storage::StoredOrderHistory;

use super::find::{self, Found};
use super::list;
use crate::gate::Caller;
use crate::limits::{NOTICE_SEARCHED_ORDERS, STAFF_SEARCHED_ORDERS};
use crate::port::Port;
use crate::reply::Reply;

/// What a search for staff has found.
pub(super) enum Usage {
    /// No order has the payment. By this option, apply checks that the search is not outdated.
    Free(Option<OrderOption>),
    /// The sentence that names the order which has it.
    Taken(String),
}

/// Looks for an order of `buyer` that the payment has bought, or for which it is refunded. The orders in `except` do not count.
pub(super) async fn usage<P: Port>(caller: &Caller<P>, buyer: &str, payment: &str, except: Vec<OrderRef>) -> Result<Usage, Reply> {
    let (read_at, latest, keeps_books) = {
        let inventory = caller.port.inventory();
        (inventory.last_index(), inventory.buyer_latest(buyer), inventory.keeps_books())
    };
    let orders: Vec<OrderRef> = list::newest_of(caller, buyer, STAFF_SEARCHED_ORDERS).await?.into_iter().map(|(order, _)| order).collect();
    let read = BuyerRead { read_at, latest, orders: orders.iter().copied().take(MAX_BUYER_READ).collect() };
    let (log, wanted) = (caller.port.orders().clone(), payment.to_owned());
    let search = move || {
        for order in orders.into_iter().filter(|order| !except.contains(order)) {
            if let Some(usage) = log.order_history(order)?.and_then(|history| use_of(&history, &wanted)) {
                return Ok(Some((order, usage)));
            }
        }
        Ok(None)
    };
    Ok(match find::blocking(search).await? {
        Some((other, usage)) => {
            Usage::Taken(format!("The buyer's order {} {usage}. Nothing was changed.", caller.id_codec()?.order_id(other)))
        }
        None => Usage::Free(keeps_books.then(|| OrderOption::BuyerRead(read.into()))),
    })
}

/// Whether staff have entered or honoured another order of the buyer of `found` for this payment.
pub(super) async fn is_entered<P: Port>(caller: &Caller<P>, found: &Found, payment: &str) -> Result<bool, Reply> {
    let order = &found.order;
    let is_her_only = order.previous.is_none() && caller.port.inventory().buyer_latest(&order.buyer) == Some(order.at);
    if is_her_only || order.is_erased() {
        return Ok(false);
    }
    let has_it = |options: &OrderOptions| {
        let is_of_staff = options.entered().is_some() || options.has(&OrderOption::Honoured);
        is_of_staff && options.payment().is_some_and(|id| id.eq_ignore_ascii_case(payment)) && !is_take_back(options)
    };
    let orders = list::newest_of(caller, &order.buyer, NOTICE_SEARCHED_ORDERS).await?;
    Ok(orders.iter().any(|(other, options)| *other != order.at && has_it(options)))
}

/// What the order has done with the payment, as the end of a sentence.
fn use_of(history: &StoredOrderHistory, payment: &str) -> Option<&'static str> {
    if history.refunds.iter().flat_map(|stored| &stored.refund.payments).any(|paid| paid.payment.eq_ignore_ascii_case(payment)) {
        return Some("has a refund of this payment, so she would get both goods and money");
    }
    let has_payment = history.events.iter().any(|event| event.options.payment().is_some_and(|id| id.eq_ignore_ascii_case(payment)));
    let is_taken_back = history.events.iter().any(|event| is_take_back(&event.options));
    (has_payment && !is_taken_back).then_some("already has this payment, so she would get two orders for it")
}

/// An import that was taken back has given its payment up.
pub(super) fn is_take_back(options: &OrderOptions) -> bool {
    match Ending::of(Status::Cancelled, options) {
        Some(Ending::TakenBack) => true,
        Some(Ending::Cancelled | Ending::Replaced(_) | Ending::Expired | Ending::Released | Ending::ReplacedUnpaid(_)) | None => false,
    }
}
