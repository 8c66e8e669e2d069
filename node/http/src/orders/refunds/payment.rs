//! Writes and shows the record that the verdict on a payment has made due. Apply writes it unless the books are outdated.

use std::sync::Arc;

use holdfast_api::RefundRecord;
use holdfast_inventory::books::Due;
use holdfast_inventory::{Answer, BuyerRequest, Doubt, OrderOption, OrderOptions, OrderRef, RefundDue, Refusal, Request, mask_refund};
use holdfast_storage::StoredRefund;

use super::{Reading, to_api};
use crate::app::App;
use crate::gate::Caller;
use crate::limits::MAX_ANY_AGE_TRIES;
use crate::orders::find::{self, Found};
use crate::orders::refusal;
use crate::planted::{self, Planted};
use crate::port::Port;
use crate::reply::{Reply, problem};
use crate::request::deadline::Deadline;

impl Reading {
    /// Writes a record that was decided from these books. `None` if they are outdated. `payment` is the one that the caller has named.
    pub(in crate::orders) async fn write<P: Port>(
        &self,
        caller: &Caller<P>,
        deadline: Deadline,
        mut refund: Arc<RefundDue>,
        payment: Option<&str>,
    ) -> Result<Option<RefundRecord>, Reply> {
        let own = self.order_of(&refund);
        if refund.is_whole && planted::is(Planted::RefusalOnlyInResponse) {
            return only_here(caller, refund, Some(own)).map(Some);
        }
        mask_refund(&mut refund, caller.port.inventory().erased());
        let mut options = OrderOptions::from(OrderOption::HistoryRead { read_at: self.read_at, status: own.status });
        options.set_refund(&refund);
        options.set_seats(&own.seats);
        let request = Request::Confirm(own.transition(deadline)).with(options);
        match caller.port.submit(BuyerRequest::new(request, &caller.id_codec()?.hashes)).await.answer {
            Answer::Transitioned { index, stamp, .. } => {
                shown(caller, &StoredRefund { log_position: (index, 0), stamp, refund }, own, payment).map(Some)
            }
            Answer::Refused { refusal: Refusal::OrderChanged, .. } => Ok(None),
            // Apply does not know a forgotten order whose SKUs do not exist any more. No such order can be honoured either.
            Answer::Refused { refusal: Refusal::UnknownOrder, .. } => only_here(caller, refund, Some(own)).map(Some),
            answer => Err(deadline.explain(refusal::refused(caller, &answer))),
        }
    }

    /// The record that has this place in the books.
    pub(in crate::orders) fn show<P: Port>(&self, caller: &Caller<P>, place: usize, payment: Option<&str>) -> Result<RefundRecord, Reply> {
        let stored = &self.records[place];
        shown(caller, stored, self.order_of(&stored.refund), payment)
    }

    fn order_of(&self, refund: &RefundDue) -> &Found {
        self.chain.orders().find(|found| found.order.at == refund.order).unwrap_or(&self.chain.own)
    }
}

/// Records that the money of a payment has left which has not bought the order. Returns the order with that record, or `None` if the payment
/// has bought it.
pub(in crate::orders) async fn settle<P: Port>(
    caller: &Caller<P>,
    order: OrderRef,
    deadline: Deadline,
    payment: &str,
) -> Result<Option<(Found, RefundRecord)>, Reply> {
    caller.port.linearize().await.map_err(problem::of_unavailable)?;
    for _ in 0..MAX_ANY_AGE_TRIES {
        let reading = Reading::of(caller, order).await?;
        let record = match reading.books.settle(payment) {
            None => return Ok(None),
            Some(Due::Known(place)) => Some(reading.show(caller, place, Some(payment))?),
            Some(Due::Write(record)) => reading.write(caller, deadline, record, Some(payment)).await?,
            Some(Due::OnlyHere(record)) => Some(only_here(caller, record, Some(&reading.chain.own))?),
            Some(Due::Nothing | Due::KeepPayment | Due::Outdated) => None,
        };
        if let Some(record) = record {
            return Ok(Some((reading.chain.own, record)));
        }
    }
    Err(find::behind())
}

/// History keeps no payment of an erased order. But the caller has just named it, so its response can.
fn shown<P: Port>(app: &App<P>, stored: &StoredRefund, owner: &Found, payment: Option<&str>) -> Result<RefundRecord, Reply> {
    let mut shown = to_api(app, stored, Some((&*owner.order, owner.options())))?;
    let is_masked = stored.refund.doubt == Some(Doubt::Erased) && stored.refund.payments.is_empty() && shown.check.is_some();
    shown.payments.extend(payment.filter(|_| is_masked).map(str::to_owned));
    Ok(shown)
}

/// Shows a record that history cannot keep.
pub(in crate::orders) fn only_here<P: Port>(
    caller: &Caller<P>,
    refund: Arc<RefundDue>,
    owner: Option<&Found>,
) -> Result<RefundRecord, Reply> {
    let (index, stamp) = {
        let inventory = caller.port.inventory();
        (inventory.last_index(), inventory.clock())
    };
    let owner = owner.map(|found| (&*found.order, found.options()));
    let mut shown = to_api(caller, &StoredRefund { log_position: (index, 0), stamp, refund }, owner)?;
    shown.only_here = true;
    Ok(shown)
}
