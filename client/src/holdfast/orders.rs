//! The calls of orders.

use holdfast_api::{CancelOrder, ConfirmOrder, HonourOrder, OrderHistory, OrderInfo, OrderPage, OrderQuery, ReturnLine, Time};

use super::List;
use super::list::complete;
use crate::{Client, ClientError, ConfirmError, IdempotencyKey, OrderDraft, PlacedInfo};

/// The calls of orders. After [`ClientError::Unknown`] make the same call again: none of them happens twice.
#[derive(Clone, Copy, Debug)]
pub struct Orders<'a>(pub(super) &'a Client);

/// How to cancel.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
#[allow(clippy::struct_excessive_bools, reason = "the options are independent")]
pub struct CancelOptions {
    /// Also cancel an order that is older than the cluster's cancel window, which is refused as [too old](ClientError::is_too_old) otherwise.
    pub any_age: bool,
    /// `false` keeps the units off sale: it takes them out of the stock, or blocks their seats. Default: `true`, which
    /// blocks only house seats again.
    pub restock: bool,
    /// With `restock`: put house seats on public sale too.
    pub restock_house_seats: bool,
    /// The money has left already, by a chargeback or by a refund at the provider. The record then has nothing to pay.
    pub settled: bool,
    /// With `settled`: only this payment's money has left. It also ends a hold, and the payment's late notice then buys nothing.
    pub payment: Option<String>,
}

impl<'a> Orders<'a> {
    /// Holds units, or buys them: all lines or none, and at most once for a draft. The answer has the seats.
    ///
    /// The call reports a refusal only if no attempt with the draft's idempotency key can still take effect. If you drop the future, retry
    /// with the same draft.
    pub async fn create(self, draft: &mut OrderDraft) -> Result<PlacedInfo, ClientError> {
        self.0.place_info(draft).await
    }

    /// Places up to 8,192 independent orders. Returns one result for each draft: its order, or the error that [`create`](Self::create)
    /// would return.
    pub async fn create_many(self, drafts: &mut [OrderDraft]) -> Result<Vec<Result<OrderInfo, ClientError>>, ClientError> {
        if drafts.is_empty() { Ok(Vec::new()) } else { self.0.place_many_info(drafts).await }
    }

    /// An order as it is now.
    pub async fn get(self, id: &str) -> Result<OrderInfo, ClientError> {
        self.0.order_info(id).await
    }

    /// What happened to an order, oldest first. It needs the admin listener.
    pub async fn history(self, id: &str) -> Result<OrderHistory, ClientError> {
        self.0.order_history(id).await
    }

    /// One page of orders, newest first. Without a buyer it needs the admin listener.
    pub async fn page(self, query: &OrderQuery) -> Result<OrderPage, ClientError> {
        self.0.search_orders(&query.clone().into()).await
    }

    /// Iterates over all orders that match `query`. Fails if history is lost: [`page`](Self::page) reads the list as it is.
    pub fn list(self, query: OrderQuery) -> List<'a, OrderInfo> {
        List::new(query.cursor.clone(), move |cursor| {
            let query = OrderQuery { cursor, ..query.clone() };
            async move { self.page(&query).await.and_then(|page| complete(page.orders, page.next, &page.gaps)) }
        })
    }

    /// Sells a held order, usually [`paid_by`](ConfirmOrder::paid_by) a payment. The order keeps its first payment and refuses any other.
    /// A refused payment makes a [refund record](super::Refunds). With [`paid`](ConfirmOrder::paid), the order's records have amounts.
    pub async fn confirm(self, id: &str, confirm: &ConfirmOrder) -> Result<OrderInfo, ClientError> {
        self.0.confirm_order(id, confirm).await
    }

    /// Like [`confirm`](Self::confirm), but its error also has the record of the refund that a refused payment makes due.
    ///
    /// A shop that reads the [list of refunds](super::Refunds) needs it only for a record that is
    /// [`only_here`](holdfast_api::RefundRecord::only_here).
    pub async fn settle(self, id: &str, confirm: &ConfirmOrder) -> Result<OrderInfo, ConfirmError> {
        self.0.settle(id, confirm).await
    }

    /// For staff: confirms an expired order of any age for a payment. The shop's notice of that payment then asks for no refund.
    ///
    /// If the order has a refund due, the error shows it. Check that it is for another payment, and repeat with `not_refunded`.
    pub async fn honour(self, id: &str, honour: &HonourOrder) -> Result<OrderInfo, ConfirmError> {
        self.0.honour(id, honour).await
    }

    /// Extends a hold, once.
    pub async fn extend(self, id: &str) -> Result<OrderInfo, ClientError> {
        self.0.extend_info(id).await
    }

    /// Makes a hold or an offer last at least until this time, such as the end of your checkout. A buyer's token cannot do that.
    pub async fn extend_until(self, id: &str, until: Time) -> Result<OrderInfo, ClientError> {
        self.0.extend_until(id, until).await
    }

    /// Gives up a held order. Its units go back on sale.
    pub async fn release(self, id: &str) -> Result<OrderInfo, ClientError> {
        self.0.release_info(id).await
    }

    /// Cancels a confirmed order. If the call is refused with `order-replaced`, do not refund: the buyer has exchanged the order for
    /// another.
    pub async fn cancel(self, id: &str, options: CancelOptions) -> Result<OrderInfo, ClientError> {
        if options == CancelOptions::default() {
            self.0.cancel_info(id).await
        } else {
            self.0.cancel_order(id, None, &options.body(None)).await
        }
    }

    /// Gives back some units or named seats of a held order, at most once for each idempotency key. The rest stays held.
    pub async fn release_units(self, id: &str, key: &IdempotencyKey, lines: Vec<ReturnLine<'_>>) -> Result<OrderInfo, ClientError> {
        self.0.release_lines(id, key, lines).await
    }

    /// Gives back some units or named seats of a confirmed order, at most once for each idempotency key. The rest stays confirmed.
    pub async fn cancel_units(
        self,
        id: &str,
        key: &IdempotencyKey,
        lines: Vec<ReturnLine<'_>>,
        options: CancelOptions,
    ) -> Result<OrderInfo, ClientError> {
        self.0.cancel_order(id, Some(key), &options.body(Some(lines))).await
    }
}

impl CancelOptions {
    fn body<'a>(&self, lines: Option<Vec<ReturnLine<'a>>>) -> CancelOrder<'a> {
        let mut body = CancelOrder::any_age(lines);
        (body.any_age, body.restock) = (self.any_age, (!self.restock || self.restock_house_seats).then_some(self.restock));
        (body.settled, body.payment) = (self.settled, self.payment.clone());
        body
    }
}

impl Default for CancelOptions {
    fn default() -> Self {
        Self { any_age: false, restock: true, restock_house_seats: false, settled: false, payment: None }
    }
}
