//! Many independent orders, or confirms, in one request.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::order::is_false;
use crate::{NewKeyedOrder, OrderInfo, Paid, Problem};

/// Body of `POST /v1/orders/batch`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(as = CreateOrders)]
#[non_exhaustive]
pub struct NewOrders<'a> {
    /// For clients that join single calls. Each result then says what the single answer would: a replayed `order` has `"replayed":true`
    /// beside it, and a problem has the single call's pointer and puzzle.
    // Private, because `OrderResult` cannot read `replayed`.
    #[serde(default, skip_serializing_if = "is_false")]
    pub(crate) joined: bool,
    /// 1–8,192 orders. Each is accepted or refused by itself.
    #[serde(borrow)]
    #[schema(min_items = 1, max_items = 8192)]
    pub orders: Vec<NewKeyedOrder<'a>>,
}

impl<'a> NewOrders<'a> {
    /// A batch of these orders.
    pub fn new(orders: Vec<NewKeyedOrder<'a>>) -> Self {
        Self { joined: false, orders }
    }
}

/// Body of `POST /v1/orders/confirms`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Confirms<'a> {
    /// 1–256 confirms. Each gets the answer of a single confirm.
    #[serde(borrow)]
    #[schema(min_items = 1, max_items = 256)]
    pub confirms: Vec<KeyedConfirm<'a>>,
}

impl<'a> Confirms<'a> {
    /// A batch of these confirms.
    pub fn new(confirms: Vec<KeyedConfirm<'a>>) -> Self {
        Self { confirms }
    }
}

/// One confirm of a batch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct KeyedConfirm<'a> {
    /// The id of the order.
    #[serde(borrow)]
    #[schema(value_type = String)]
    pub id: Cow<'a, str>,
    /// The id of the payment: 1–255 visible ASCII characters. The order keeps the first one, and refuses any other with `refund_required`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, example = "pay-7731", pattern = "^[!-~]{1,255}$")]
    pub payment: Option<Cow<'a, str>>,
    /// The number of units that were paid for, as in a single confirm.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "crate::whole::optional")]
    pub if_units: Option<u32>,
    /// What was paid, as in a single confirm.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub paid: Option<Paid>,
    /// Accept other seats after an expiry, as in a single confirm.
    #[serde(default, skip_serializing_if = "is_false")]
    pub reseat: bool,
}

impl<'a> KeyedConfirm<'a> {
    /// A confirm of this order.
    pub fn new(id: &'a str, payment: Option<&'a str>) -> Self {
        Self { id: id.into(), payment: payment.map(Cow::Borrowed), if_units: None, paid: None, reseat: false }
    }
}

/// Answer to a batch. The status is 200 even if every order was refused.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
#[schema(as = BatchAnswer)]
#[non_exhaustive]
pub struct BatchResults {
    /// One result for each order, in the order of the request.
    pub results: Vec<OrderResult>,
}

/// Result of one order of a batch.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
#[schema(as = BatchResult)]
#[allow(clippy::large_enum_variant, reason = "most results are orders")]
pub enum OrderResult {
    /// The order was accepted, by this request or by an earlier one with the same key.
    Order(OrderInfo),
    /// The order was refused, or its outcome is unknown.
    Problem(Box<Problem>),
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{NewLine, NewOrder, ProblemType, limits};

    #[test]
    fn each_result_says_which_it_is() {
        let answer = BatchResults { results: vec![OrderResult::Problem(Box::new(Problem::new(ProblemType::SoldOut, "gone")))] };
        let text = serde_json::to_string(&answer).unwrap();
        assert!(text.starts_with(r#"{"results":[{"problem":{"type":"urn:holdfast:problem:sold-out""#), "{text}");
        assert_eq!(serde_json::from_str::<BatchResults>(&text).unwrap(), answer);
    }

    #[test]
    fn an_order_with_names_and_a_key_of_64_bytes_is_not_longer_than_its_bound() {
        let name = |of: &str| Cow::<'static, str>::Owned(of.repeat(limits::MAX_NAME_BYTES));
        let line = NewLine::new(name("x"), limits::MAX_QUANTITY);
        let lines = vec![line; limits::MAX_LINES];
        let order = NewOrder { confirm: true, ..NewOrder::new(name("\""), lines) }.keyed(name("\\"));
        let bytes = serde_json::to_string(&order).unwrap().len() + ",".len();
        assert!(bytes <= limits::MAX_BATCH_ORDER_BYTES && bytes * 10 > limits::MAX_BATCH_ORDER_BYTES * 9, "{bytes}");
    }

    #[test]
    fn an_order_of_a_batch_carries_its_own_key() {
        let body = r#"{"orders":[{"idempotency_key":"k","buyer":"b","lines":[{"sku":"s","quantity":1}],"confirm":true}]}"#;
        let batch: NewOrders<'_> = serde_json::from_str(body).unwrap();
        assert_eq!(serde_json::to_string(&batch).unwrap(), body);
        assert!(serde_json::from_str::<NewOrders<'_>>(r#"{"orders":[{"buyer":"b","lines":[]}]}"#).is_err());
    }
}
