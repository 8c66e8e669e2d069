//! The payment that a request names.

use holdfast_api::limits::MAX_PAYMENT_BYTES;
use holdfast_inventory::{OrderOption, OrderOptions};

use crate::reply::Reply;

/// Validates the payment id of a confirm, if it has one, and converts it to order options.
pub(super) fn options(payment: Option<&str>) -> Result<OrderOptions, Reply> {
    let Some(id) = payment else { return Ok(OrderOptions::NONE) };
    if !(1..=MAX_PAYMENT_BYTES).contains(&id.len()) || !id.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Err(Reply::malformed_at("/payment", format!("The payment must have 1 to {MAX_PAYMENT_BYTES} visible ASCII characters.")));
    }
    Ok(OrderOption::Payment(id.into()).into())
}
