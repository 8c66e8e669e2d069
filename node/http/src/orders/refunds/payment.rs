//! Writes and shows the record that the verdict on a payment has made due. Apply writes it unless the books are outdated.

use std::sync::Arc;

use holdfast_api::RefundRecord;
use holdfast_inventory::{Answer, BuyerRequest, Doubt, OrderOption, OrderOptions, RefundDue, Refusal, Request, mask_refund};
use holdfast_storage::StoredRefund;

use super::{Reading, to_api};
use crate::gate::Caller;
use crate::orders::refusal;
use crate::planted::{self, Planted};
use crate::port::Port;
use crate::reply::Reply;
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
        if refund.is_whole && planted::is(Planted::RefusalOnlyInResponse) {
            return only_here(caller, refund).map(Some);
        }
        let own = &self.chain.own;
        mask_refund(&mut refund, caller.port.inventory().erased());
        let mut options: OrderOptions = [self.as_option(), OrderOption::Refund(Arc::clone(&refund))].into_iter().collect();
        options.set_seats(&own.seats);
        let request = Request::Confirm(own.transition(deadline)).with(options);
        match caller.port.submit(BuyerRequest::new(request, &caller.id_codec()?.hashes)).await.answer {
            Answer::Transitioned { index, stamp, .. } => {
                shown(caller, &StoredRefund { log_position: (index, 0), stamp, refund }, payment).map(Some)
            }
            Answer::Refused { refusal: Refusal::OrderChanged, .. } => Ok(None),
            // Apply does not know a forgotten order whose SKUs do not exist any more. No such order can be honoured either.
            Answer::Refused { refusal: Refusal::UnknownOrder, .. } => only_here(caller, refund).map(Some),
            answer => Err(deadline.explain(refusal::refused(caller, &answer))),
        }
    }

    /// The record that has this place in the books.
    pub(in crate::orders) fn show<P: Port>(&self, caller: &Caller<P>, place: usize, payment: Option<&str>) -> Result<RefundRecord, Reply> {
        shown(caller, &self.records[place], payment)
    }
}

/// History keeps no payment of an erased order. But the caller has just named it, so its response can.
fn shown<P: Port>(caller: &Caller<P>, stored: &StoredRefund, payment: Option<&str>) -> Result<RefundRecord, Reply> {
    let mut shown = to_api(caller, stored)?;
    let is_masked = stored.refund.doubt == Some(Doubt::Erased) && stored.refund.payments.is_empty();
    shown.payments.extend(payment.filter(|_| is_masked).map(str::to_owned));
    Ok(shown)
}

/// Shows a record that history cannot keep.
pub(in crate::orders) fn only_here<P: Port>(caller: &Caller<P>, refund: Arc<RefundDue>) -> Result<RefundRecord, Reply> {
    let (index, stamp) = {
        let inventory = caller.port.inventory();
        (inventory.last_index(), inventory.clock())
    };
    let mut shown = to_api(caller, &StoredRefund { log_position: (index, 0), stamp, refund })?;
    shown.only_here = true;
    Ok(shown)
}
