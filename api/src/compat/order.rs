//! The released form of an order.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use super::order_line::each;
use crate::order::metadata;
use crate::{Line, Metadata, OrderInfo, OrderStatus, Time};

/// An order, as it was at log index `index`, without the payment and the seats that [`OrderInfo`] has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Order {
    /// The order's id: an opaque token.
    pub id: String,
    /// The order's status.
    pub status: OrderStatus,
    /// The shop's identifier of the buyer.
    pub buyer: String,
    /// The lines in the order of the request, with every SKU once, and without units that were returned since.
    pub lines: Vec<Line>,
    /// Cluster time at which the order was accepted.
    pub created_at: Time,
    /// Cluster time at which the hold expires. Present only while the order is held.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expires_at: Option<Time>,
    /// Id of the node that accepted the order; 0 if a line served it.
    pub node: u64,
    /// Log index at which the answer was true. In the answer to `POST /v1/orders`, also a replayed one, the index at which the order was
    /// accepted.
    pub index: u64,
    /// The shop's own number of the order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reference: Option<String>,
    /// What the shop noted on the order.
    #[serde(default, skip_serializing_if = "Option::is_none", deserialize_with = "metadata::optional")]
    #[schema(value_type = Option<Object>)]
    pub metadata: Option<Metadata>,
}

impl From<OrderInfo> for Order {
    fn from(OrderInfo { id, status, buyer, lines, created_at, expires_at, node, index, reference, metadata, .. }: OrderInfo) -> Self {
        Self { id, status, buyer, lines: each(lines), created_at, expires_at, node, index, reference, metadata }
    }
}

impl From<Order> for OrderInfo {
    fn from(Order { id, status, buyer, lines, created_at, expires_at, node, index, reference, metadata }: Order) -> Self {
        Self { expires_at, reference, metadata, ..Self::new(id, status, buyer, each(lines), created_at, node, index) }
    }
}
