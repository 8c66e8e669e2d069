//! The released pages of orders and of acts.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::{Act, ActPage, Order, OrderPage};

/// A page of orders, without the gaps that [`OrderPage`] names.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct OrderList {
    /// The orders of this page. A page may be empty although a next one exists.
    pub orders: Vec<Order>,
    /// Cursor of the next page. Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<String>,
}

/// A page of acts, newest first, without the gaps that [`ActPage`] names.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ActList {
    /// The acts of this page.
    pub acts: Vec<Act>,
    /// `before` of the next page. Absent on the last page.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next: Option<u64>,
}

impl From<OrderPage> for OrderList {
    fn from(page: OrderPage) -> Self {
        Self { orders: page.orders.into_iter().map(Into::into).collect(), next: page.next }
    }
}

impl From<OrderList> for OrderPage {
    fn from(list: OrderList) -> Self {
        Self { orders: list.orders.into_iter().map(Into::into).collect(), next: list.next, ..Self::default() }
    }
}

impl From<ActPage> for ActList {
    fn from(page: ActPage) -> Self {
        Self { acts: page.acts, next: page.next }
    }
}

impl From<ActList> for ActPage {
    fn from(list: ActList) -> Self {
        Self { acts: list.acts, next: list.next, ..Self::default() }
    }
}
