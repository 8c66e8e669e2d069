//! Older calls for orders.

use holdfast_api::{Order, OrderInfo, OrderList, OrderPage, OrderQuery, ReturnLine};

use crate::{Client, ClientError, IdempotencyKey, OrderDraft};

/// Older form of [`PlacedInfo`](crate::PlacedInfo), without the order's seats and journeys.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Placed {
    /// The order.
    pub order: Order,
    /// Whether an earlier attempt or call with the same key had already placed it.
    pub replayed: bool,
}

/// Kept for programs written against earlier releases.
impl Client {
    /// Older form of [`place_info`](Self::place_info), without seats.
    pub async fn place(&self, draft: &mut OrderDraft) -> Result<Placed, ClientError> {
        self.place_info(draft).await.map(|placed| Placed { order: placed.order.into(), replayed: placed.replayed })
    }

    /// Older form of [`place_many_info`](Self::place_many_info), without seats.
    pub async fn place_many(&self, drafts: &mut [OrderDraft]) -> Result<Vec<Result<Order, ClientError>>, ClientError> {
        Ok(self.place_many_info(drafts).await?.into_iter().map(|result| result.map(Order::from)).collect())
    }

    /// Older form of [`order_info`](Self::order_info), without the payment and seats.
    pub async fn order(&self, id: &str) -> Result<Order, ClientError> {
        self.order_info(id).await.map(Order::from)
    }

    /// Older form of [`confirm_info`](Self::confirm_info), without seats.
    pub async fn confirm(&self, id: &str) -> Result<Order, ClientError> {
        self.confirm_info(id).await.map(Order::from)
    }

    /// Older form of [`release_info`](Self::release_info), without seats.
    pub async fn release(&self, id: &str) -> Result<Order, ClientError> {
        self.release_info(id).await.map(Order::from)
    }

    /// Older form of [`cancel_info`](Self::cancel_info), without seats.
    pub async fn cancel(&self, id: &str) -> Result<Order, ClientError> {
        self.cancel_info(id).await.map(Order::from)
    }

    /// Older form of [`extend_info`](Self::extend_info), without seats.
    pub async fn extend(&self, id: &str) -> Result<Order, ClientError> {
        self.extend_info(id).await.map(Order::from)
    }

    /// Older form of [`release_lines`](Self::release_lines), without seats. Here `lines` are SKUs and units.
    pub async fn release_units(&self, id: &str, key: &IdempotencyKey, lines: &[(&str, u32)]) -> Result<Order, ClientError> {
        self.release_lines(id, key, return_lines(lines)).await.map(Order::from)
    }

    /// Older form of [`cancel_lines`](Self::cancel_lines), without seats. Here `lines` are SKUs and units.
    pub async fn cancel_units(&self, id: &str, key: &IdempotencyKey, lines: &[(&str, u32)]) -> Result<Order, ClientError> {
        self.cancel_lines(id, key, return_lines(lines), false).await.map(Order::from)
    }

    /// Older form of [`cancel_lines`](Self::cancel_lines), for an order of any age. Its `lines` are SKUs and units, without seats.
    pub async fn cancel_units_any_age(&self, id: &str, key: &IdempotencyKey, lines: &[(&str, u32)]) -> Result<OrderInfo, ClientError> {
        self.cancel_lines(id, key, return_lines(lines), true).await
    }

    /// Older form of [`search_orders`](Self::search_orders), with fewer parameters.
    ///
    /// After an operator has accepted a gap in history, the page may be incomplete and does not say so: it lacks the orders of the gap, and
    /// those whose status is unknown.
    pub async fn orders(&self, query: &OrderQuery) -> Result<OrderList, ClientError> {
        self.order_page(query).await.map(OrderList::from)
    }

    /// Older form of [`search_orders`](Self::search_orders), with fewer parameters.
    pub async fn order_page(&self, query: &OrderQuery) -> Result<OrderPage, ClientError> {
        self.search_orders(&query.clone().into()).await
    }
}

fn return_lines<'a>(lines: &[(&'a str, u32)]) -> Vec<ReturnLine<'a>> {
    lines.iter().map(|(sku, quantity)| ReturnLine::new(*sku, *quantity)).collect()
}
