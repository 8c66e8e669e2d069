//! Places one order.

use holdfast_api::{LineInfo, OrderInfo, headers, paths};

use crate::call::Call;
use crate::endpoints::Listener;
use crate::fate::Effect;
use crate::flow::Traffic;
use crate::join::{self, Kind};
use crate::{Client, ClientError, OrderDraft};

/// An accepted order: it is durable on a majority of nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct PlacedInfo {
    /// The order.
    pub order: OrderInfo,
    /// Whether an earlier attempt or call with the same idempotency key had already placed the order.
    pub replayed: bool,
}

impl Client {
    /// Places `draft`, at most once, however often this is called.
    ///
    /// Returns [`ClientError::Refused`] only if no attempt of this draft, in this call or an earlier one, can still take effect. After
    /// [`ClientError::Unknown`], or if the call was dropped, place the same draft again.
    pub async fn place_info(&self, draft: &mut OrderDraft) -> Result<PlacedInfo, ClientError> {
        draft.check_key()?;
        let (identity, fits_batch) = (draft.identity(&self.shared.successes), draft.fits_batch());
        let item = || fits_batch.then(|| join::item(Kind::Order, draft.key.as_str(), &draft.order))?;
        let single = || {
            // Send an entered order (box office or import) to the admin listener if its address is known. The api listener would accept
            // such an order only with an API key.
            let is_for_admin = draft.order.entered.is_some() && self.shared.endpoints(Listener::Admin).current().is_some();
            let mut call =
                Call::write(if is_for_admin { Listener::Admin } else { Listener::Api }, Effect::Bounded, paths::ORDERS.to_owned());
            call.key = Some(draft.key.as_str().to_owned());
            call.of(Traffic::NewOrders).with_header(headers::IDEMPOTENCY_KEY, draft.key.header()).with_body(&draft.order)
        };
        let (buyer, reference, lines) = (&*draft.order.buyer, draft.order.reference.as_deref(), &draft.order.lines);
        let is_own = |order: &OrderInfo| {
            let is_asked = |line: &LineInfo| lines.iter().any(|asked| asked.sku == line.sku);
            order.buyer == buyer && order.reference.as_deref() == reference && order.lines.iter().all(is_asked)
        };
        self.order_call(Kind::Order, identity, item, single, is_own, &mut draft.fate).await
    }
}
