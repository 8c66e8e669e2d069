//! The payment that a confirm names, and which refusals of a confirm call for a refund.
//!
//! A shop refunds on `refund_required` and on nothing else. So every refusal that proves that the payment bought nothing has it. An error of
//! the request or of its key proves nothing: the order may be confirmed.

use axum::body::Body;
use holdfast_api::limits::MAX_PAYMENT_BYTES;
use holdfast_api::{ConfirmOrder, OrderStatus, ProblemType};
use holdfast_inventory::{OrderOption, OrderOptions, OrderRef};
use http::HeaderMap;

use super::find::find_whole;
use crate::app::App;
use crate::gate::Caller;
use crate::port::Port;
use crate::reply::Reply;
use crate::request::{asked, body, json};

/// Reads the body of a confirm.
pub(super) async fn read<P: Port>(app: &App<P>, headers: &HeaderMap, content: Body) -> Result<OrderOptions, Reply> {
    let bytes = body::read(content, app.limits.max_body_bytes).await?;
    if !asked::says_nothing(&bytes) {
        body::require_json(headers)?;
    }
    parse(&bytes)
}

pub(super) fn parse(bytes: &[u8]) -> Result<OrderOptions, Reply> {
    if asked::says_nothing(bytes) {
        return Ok(OrderOptions::NONE);
    }
    let Some(id) = json::parse::<ConfirmOrder>(bytes)?.payment else { return Ok(OrderOptions::NONE) };
    if !(1..=MAX_PAYMENT_BYTES).contains(&id.len()) || !id.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Err(Reply::malformed_at("/payment", format!("The payment must have 1 to {MAX_PAYMENT_BYTES} visible ASCII characters.")));
    }
    Ok(OrderOption::Payment(id.into()).into())
}

/// The refusal of a confirm, which says whether the payment must go back.
pub(super) async fn with_refund<P: Port>(caller: &Caller<P>, order: OrderRef, payment: Option<&str>, refusal: Reply) -> Reply {
    let (is_required, detail) = match (refusal.kind.released(), refusal.problem.order_status) {
        (Some(ProblemType::UnknownOrder), _) => (true, "This order does not exist. Refund the buyer if you took a payment."),
        (Some(ProblemType::OrderState), Some(OrderStatus::Released)) if caller.port.inventory().is_replaced(order) => {
            (true, "The order was replaced before it was paid. Refund the buyer if you took a payment, and let her pay for the new order.")
        }
        (Some(ProblemType::OrderState), Some(OrderStatus::Released)) => {
            (true, "The order was released. Refund the buyer if you took a payment.")
        }
        (Some(ProblemType::OrderState), Some(OrderStatus::Cancelled)) => match paid(caller, order, payment).await {
            Ok(paid) => of_cancelled(paid, payment.is_some()),
            Err(error) => return error,
        },
        _ => return refusal,
    };
    refusal.with(|problem| (problem.refund_required, problem.detail) = (Some(is_required), detail.into()))
}

/// What is known of the payment of a cancelled order.
#[derive(Clone, Copy)]
struct Paid {
    /// Whether the notice names the order's payment. None if the order has none.
    has_same_id: Option<bool>,
    /// Whether its payment was erased, if it had one.
    is_erased: bool,
    is_replaced: bool,
}

fn of_cancelled(paid: Paid, names_payment: bool) -> (bool, &'static str) {
    match paid {
        Paid { is_replaced: true, has_same_id: Some(false), .. } if names_payment => {
            (true, "Another payment confirmed the order, which was replaced since. Refund this one.")
        }
        // The buyer has the goods of the new order.
        Paid { is_replaced: true, is_erased: false, .. } => {
            (false, "The order was confirmed, and replaced since. Its payment counts for the new order.")
        }
        // A late notice of the payment must not refund it a second time.
        Paid { has_same_id: Some(true), .. } => {
            (false, "This payment confirmed the order, which was cancelled since. Its refund belongs to that cancel.")
        }
        Paid { is_erased: true, is_replaced, .. } if names_payment || is_replaced => {
            (false, "The order was cancelled, and its payment was erased with its buyer. Check whether this one was refunded.")
        }
        _ => (true, "The order was cancelled. Refund the buyer if you took a payment and have not refunded it."),
    }
}

async fn paid<P: Port>(caller: &Caller<P>, order: OrderRef, payment: Option<&str>) -> Result<Paid, Reply> {
    // The state has it also if its page is lost.
    let remembered = {
        let inventory = caller.port.inventory();
        let has_same_id = inventory.is_paid_by(order, payment.unwrap_or_default());
        inventory.order(order).map(|_| Paid { has_same_id, is_erased: false, is_replaced: inventory.is_replaced(order) })
    };
    if let Some(paid) = remembered {
        return Ok(paid);
    }
    let found = find_whole(caller, order).await?;
    let has_same_id = found.options().payment().map(|kept| payment == Some(kept));
    Ok(Paid { has_same_id, is_erased: found.order.is_erased(), is_replaced: found.options().replaced_by().is_some() })
}
