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
        (Some(ProblemType::OrderState), Some(OrderStatus::Released)) => {
            (true, "The order was released. Refund the buyer if you took a payment.")
        }
        (Some(ProblemType::OrderState), Some(OrderStatus::Cancelled)) => match has_confirmed(caller, order, payment).await {
            // A late notice of the payment must not refund it a second time.
            Ok(Some(true)) => (false, "This payment confirmed the order, which was cancelled since. Its refund belongs to that cancel."),
            Ok(None) => (false, "The order was cancelled, and its payment was erased with its buyer. Check whether this one was refunded."),
            Ok(Some(false)) => (true, "The order was cancelled. Refund the buyer if you took a payment and have not refunded it."),
            Err(error) => return error,
        },
        _ => return refusal,
    };
    refusal.with(|problem| (problem.refund_required, problem.detail) = (Some(is_required), detail.into()))
}

/// Whether the payment confirmed the order. None if that was erased.
async fn has_confirmed<P: Port>(caller: &Caller<P>, order: OrderRef, payment: Option<&str>) -> Result<Option<bool>, Reply> {
    let Some(payment) = payment else { return Ok(Some(false)) };
    // The state has it also if its page is lost.
    let remembered = {
        let inventory = caller.port.inventory();
        inventory.order(order).map(|_| inventory.is_paid_by(order, payment) == Some(true))
    };
    if remembered.is_some() {
        return Ok(remembered);
    }
    let found = find_whole(caller, order).await?;
    Ok((!found.order.is_erased()).then(|| found.options().payment() == Some(payment)))
}
