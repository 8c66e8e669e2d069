//! The released answer to a batch, whose orders have no seats.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::order_line::each;
use crate::{BatchResults, Order, OrderResult, Problem};

/// Answer to a batch, without the seats of [`BatchResults`]. The status is 200 even if every order was refused.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
pub struct BatchAnswer {
    /// One result for each order, in the order of the request.
    pub results: Vec<BatchResult>,
}

/// Result of one order of a batch.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum BatchResult {
    /// The order was accepted, by this request or by an earlier one with the same key.
    #[schema(value_type = crate::OrderInfo)]
    Order(Order),
    /// The order was refused, or its outcome is unknown.
    Problem(Box<Problem>),
}

impl From<BatchResults> for BatchAnswer {
    fn from(answer: BatchResults) -> Self {
        Self { results: each(answer.results) }
    }
}

impl From<OrderResult> for BatchResult {
    fn from(result: OrderResult) -> Self {
        match result {
            OrderResult::Order(order) => Self::Order(order.into()),
            OrderResult::Problem(problem) => Self::Problem(problem),
        }
    }
}
