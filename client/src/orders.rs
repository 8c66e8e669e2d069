//! Orders after they were placed: read, list, confirm, release, cancel, extend, honour; and their refunds.

use std::sync::Arc;

use holdfast_api::{
    CancelOrder, ConfirmOrder, ExtendOrder, HonourOrder, OrderInfo, OrderPage, OrderSearch, RefundRecords, RefundSearch, ReleaseOrder,
    ReturnLine, TakeBack, TakenBack, Time, headers, paths,
};

use crate::call::{Call, RefundSlot};
use crate::endpoints::Listener;
use crate::fate::{Effect, Fate};
use crate::flow::Traffic;
use crate::join::{self, Kind};
use crate::{Client, ClientError, ConfirmError, IdempotencyKey};

impl Client {
    /// An order's current state.
    pub async fn order_info(&self, id: &str) -> Result<OrderInfo, ClientError> {
        self.answer(&Call::read(Listener::Api, paths::fill(paths::ORDER, id))).await
    }

    /// Confirms a held order. If the order is confirmed already, returns it unchanged. Release, cancel and extend are safe to repeat in the
    /// same way.
    ///
    /// After [`ClientError::Unknown`], call again with the same client, which remembers that the unanswered attempt may take effect until
    /// the error's `until_ms`. Before that time, a different client could report a refusal for a confirm that later succeeds.
    pub async fn confirm_info(&self, id: &str) -> Result<OrderInfo, ClientError> {
        self.confirm_order(id, &ConfirmOrder::default()).await
    }

    /// Like [`confirm_info`](Self::confirm_info), and names the payment. The order keeps its first payment and refuses any other. A
    /// refused payment makes a [refund record](crate::Refunds).
    pub async fn confirm_payment(&self, id: &str, payment: &str) -> Result<OrderInfo, ClientError> {
        self.confirm_order(id, &ConfirmOrder::paid_by(payment)).await
    }

    pub(crate) async fn confirm_order(&self, id: &str, body: &ConfirmOrder) -> Result<OrderInfo, ClientError> {
        self.confirm_call(id, body, None).await
    }

    pub(crate) async fn settle(&self, id: &str, body: &ConfirmOrder) -> Result<OrderInfo, ConfirmError> {
        let refund = Arc::default();
        self.confirm_call(id, body, Some(&refund)).await.map_err(|error| with_refund(error, &refund))
    }

    async fn confirm_call(&self, id: &str, body: &ConfirmOrder, refund: Option<&RefundSlot>) -> Result<OrderInfo, ClientError> {
        // Without the other options: an unanswered attempt with different ones may still spend this payment, so a refusal waits.
        let identity = self.shared.successes.identify((Kind::Confirm, id, &body.payment));
        let single = || {
            let call = Call { refund: refund.cloned(), ..step(paths::CONFIRM, id) };
            // A confirm without a body is the cheapest for a node to parse.
            if *body == ConfirmOrder::default() { Ok(call) } else { call.with_body(body) }
        };
        let is_own = |order: &OrderInfo| order.id == id && order.payment == body.payment;
        Ok(self
            .order_call(Kind::Confirm, identity, || join::item(Kind::Confirm, id, body), single, is_own, &mut Fate::Settled)
            .await?
            .order)
    }

    /// Gives up a held order: its units go back on sale. See [`Client::confirm_info`].
    pub async fn release_info(&self, id: &str) -> Result<OrderInfo, ClientError> {
        self.answer(&step(paths::RELEASE, id)).await
    }

    /// Cancels a confirmed order: its units go back on sale. See [`Client::confirm_info`]. An order that is older than the cluster's cancel
    /// window is refused as [too old](ClientError::is_too_old), and needs [`cancel_any_age`](Self::cancel_any_age).
    pub async fn cancel_info(&self, id: &str) -> Result<OrderInfo, ClientError> {
        self.answer(&step(paths::CANCEL, id)).await
    }

    /// Like [`cancel_info`](Self::cancel_info), however long ago the order was confirmed.
    pub async fn cancel_any_age(&self, id: &str) -> Result<OrderInfo, ClientError> {
        self.answer(&step(paths::CANCEL, id).with_body(&CancelOrder::any_age(None))?).await
    }

    /// Releases some units of a held order, at most once per `key`. They go back on sale, and the order keeps the rest. Each of `lines` may
    /// name the seats to release. Otherwise the last seats of that order line are released.
    pub async fn release_lines(&self, id: &str, key: &IdempotencyKey, lines: Vec<ReturnLine<'_>>) -> Result<OrderInfo, ClientError> {
        self.answer(&keyed_step(paths::RELEASE, id, key).with_body(&ReleaseOrder::new(Some(lines)))?).await
    }

    /// Like [`release_lines`](Self::release_lines), for a confirmed order. With `any_age` it may be older than the cancel window. An order
    /// whose buyer was erased can only be cancelled whole.
    pub async fn cancel_lines(
        &self,
        id: &str,
        key: &IdempotencyKey,
        lines: Vec<ReturnLine<'_>>,
        any_age: bool,
    ) -> Result<OrderInfo, ClientError> {
        let mut body = CancelOrder::any_age(Some(lines));
        body.any_age = any_age;
        self.cancel_order(id, Some(key), &body).await
    }

    /// Cancels an order, or only the units in `body.lines`. Such a partial cancel needs an idempotency `key`.
    pub(crate) async fn cancel_order(
        &self,
        id: &str,
        key: Option<&IdempotencyKey>,
        body: &CancelOrder<'_>,
    ) -> Result<OrderInfo, ClientError> {
        let call = key.map_or_else(|| step(paths::CANCEL, id), |key| keyed_step(paths::CANCEL, id, key));
        self.answer(&call.with_body(body)?).await
    }

    /// Undoes the import of an order: ends it without a refund, removes the stock that it has brought, and lets its id be imported again.
    /// It is safe to repeat.
    pub async fn take_back(&self, id: &str, body: &TakeBack) -> Result<TakenBack, ClientError> {
        let effect = if body.dry_run { Effect::None } else { Effect::Bounded };
        self.answer(&Call::write(Listener::Admin, effect, paths::fill(paths::TAKE_BACK, id)).with_body(body)?).await
    }

    /// Extends a hold. Each hold can be extended only once. See [`Client::confirm_info`] for how to retry.
    pub async fn extend_info(&self, id: &str) -> Result<OrderInfo, ClientError> {
        self.answer(&step(paths::EXTEND, id)).await
    }

    pub(crate) async fn extend_until(&self, id: &str, until: Time) -> Result<OrderInfo, ClientError> {
        self.answer(&step(paths::EXTEND, id).with_body(&ExtendOrder::until(until))?).await
    }

    pub(crate) async fn honour(&self, id: &str, body: &HonourOrder) -> Result<OrderInfo, ConfirmError> {
        let refund = RefundSlot::default();
        let call = Call { listener: self.shared.admin_or_api(), refund: Some(Arc::clone(&refund)), ..step(paths::HONOUR, id) };
        async { self.answer(&call.with_body(body)?).await }.await.map_err(|error| with_refund(error, &refund))
    }

    pub(crate) async fn refund_records(&self, query: &RefundSearch) -> Result<RefundRecords, ClientError> {
        let values = [
            ("since", query.since.map(|since| since.to_string())),
            ("until", query.until.map(|until| until.to_string())),
            ("from", query.from.map(|from| from.to_string())),
            ("order", query.order.clone()),
            ("sku", query.sku.clone()),
            ("cursor", query.cursor.clone()),
        ];
        self.answer(&Call::read(self.shared.admin_or_api(), with_query(paths::REFUND_RECORDS, &values))).await
    }

    /// Lists one page of orders. Pass the answer's `next` as the cursor of the next page. A query without a buyer needs the admin listener.
    ///
    /// If history is lost and an operator has accepted the loss, the page names those gaps, and the orders whose status is unknown because
    /// of them.
    pub async fn search_orders(&self, query: &OrderSearch) -> Result<OrderPage, ClientError> {
        let listener = if query.buyer.is_some() { Listener::Api } else { Listener::Admin };
        let target = with_query(
            paths::ORDERS,
            &[
                ("sku", query.sku.clone()),
                ("buyer", query.buyer.clone()),
                ("reference", query.reference.clone()),
                ("key", query.key.clone()),
                ("status", query.status.map(|status| status.to_string())),
                ("cursor", query.cursor.clone()),
                ("limit", query.limit.map(|limit| limit.to_string())),
                ("q", query.q.clone()),
                ("facts", query.facts.then(|| "true".to_owned())),
            ],
        );
        self.answer(&Call::read(listener, target)).await
    }
}

fn with_refund(error: ClientError, refund: &RefundSlot) -> ConfirmError {
    ConfirmError { error, refund: refund.get().cloned().map(Box::new) }
}

fn step(pattern: &str, id: &str) -> Call {
    Call::write(Listener::Api, Effect::Bounded, paths::fill(pattern, id)).of(Traffic::Steps)
}

fn keyed_step(pattern: &str, id: &str, key: &IdempotencyKey) -> Call {
    Call { key: Some(key.as_str().to_owned()), ..step(pattern, id) }.with_header(headers::IDEMPOTENCY_KEY, key.header())
}

/// Appends `values` to `path` as query parameters, and skips those that are `None`.
pub(crate) fn with_query(path: &str, values: &[(&str, Option<String>)]) -> String {
    let mut target = path.to_owned();
    for (name, value) in values {
        if let Some(value) = value {
            target.push(if target.contains('?') { '&' } else { '?' });
            target.push_str(name);
            target.push('=');
            target.push_str(&paths::encode(value));
        }
    }
    target
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_query_holds_what_is_there_encoded() {
        let values = [("a", None), ("b", Some("x&y=z".to_owned())), ("c", Some("1".to_owned()))];
        assert_eq!(with_query("/p", &values), "/p?b=x%26y%3Dz&c=1");
        assert_eq!(with_query("/p", &[]), "/p");
    }
}
