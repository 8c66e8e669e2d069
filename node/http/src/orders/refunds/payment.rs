//! The record that the payment of a confirm makes due. There are two kinds:
//!
//! * The payment has bought nothing, and is due whole.
//! * It is the first payment of an order that was confirmed without one, and has returned units since. It pays for the records of those.
//!
//! The node decides from the order's books, and proposes the finished record. Apply writes it unless the books are outdated.

use std::sync::Arc;

use holdfast_api::{OrderStatus, ProblemKind, ProblemType, RefundRecord};
use holdfast_inventory::history::Ending;
use holdfast_inventory::{
    Answer, BuyerRequest, Doubt, OrderLines, OrderOption, OrderOptions, OrderRef, Paid, RefundDue, RefundId, RefundReason, Refusal,
    Request, Seated, Status, Transition, mask_refund,
};
use holdfast_storage::StoredRefund;

use super::{Books, to_api};
use crate::gate::Caller;
use crate::orders::transition::{Stepped, content};
use crate::orders::{create, find, payment};
use crate::planted::{self, Planted};
use crate::port::Port;
use crate::reply::{Reply, status_word};
use crate::request::deadline::Deadline;

/// What a confirm's payment has made due.
pub(in crate::orders) enum Settled {
    Nothing,
    Due(Box<RefundRecord>),
    /// The order has changed since the confirm was decided. Decide it again.
    Outdated,
}

/// A confirm that has not changed the status of its order.
#[derive(Clone, Copy)]
struct Notice<'a> {
    order: OrderRef,
    payment: Option<&'a str>,
    /// The id that the refund of the whole payment has.
    id: RefundId,
    refusal: Option<&'a Reply>,
}

/// Finds or writes the record for a confirm that has not changed the status of its order.
pub(in crate::orders) async fn of_payment<P: Port>(
    caller: &Caller<P>,
    order: OrderRef,
    deadline: Deadline,
    payment: Option<&str>,
    outcome: Result<&Stepped, &Reply>,
) -> Result<Settled, Reply> {
    let Some(status) = status_to_check(caller, order, payment, outcome) else { return Ok(Settled::Nothing) };
    let hashes = &caller.id_codec()?.hashes;
    let notice =
        Notice { order, payment, id: hashes.refund_of_payment(order, payment.map(|id| hashes.payment(id))), refusal: outcome.err() };
    let books = match Books::read(caller, order).await {
        Ok(books) => books,
        Err(error) if error.kind == ProblemType::UnknownOrder || find::is_lost(caller, order) => {
            let due = notice.is_refund_required().then(|| notice.whole(RefundReason::Late, OrderLines::new()));
            return due.map_or(Ok(Settled::Nothing), |due| only_here(caller, due));
        }
        Err(error) => return Err(error),
    };
    if status.is_some_and(|status| status != status_word(books.chain.own.status)) {
        return Ok(Settled::Outdated);
    }
    match (known(&books, notice), due(caller, &books, notice)) {
        (Some(stored), _) => shown(caller, stored, notice),
        (None, Some(due)) if due.is_whole && (books.is_full() || planted::is(Planted::RefusalOnlyInResponse)) => only_here(caller, due),
        (None, Some(due)) => write(caller, &books, deadline, due, notice).await,
        (None, None) => Ok(Settled::Nothing),
    }
}

/// None if the confirm certainly makes nothing due. Otherwise the status that its outcome is based on, if the order exists.
#[allow(clippy::option_option, reason = "both kinds of absence are named above")]
fn status_to_check<P: Port>(
    caller: &Caller<P>,
    order: OrderRef,
    payment: Option<&str>,
    outcome: Result<&Stepped, &Reply>,
) -> Option<Option<OrderStatus>> {
    let inventory = caller.port.inventory();
    match outcome {
        Ok(stepped) => {
            let may_have_records =
                inventory.had_refund_unpaid(order) || stepped.options.replaces().is_some() || inventory.order(order).is_none();
            (payment.is_some() && may_have_records).then(|| Some(status_word(stepped.status)))
        }
        Err(refusal) if refusal.problem.refund_required.is_none() => None,
        Err(refusal) if refusal.kind == ProblemType::HoldExpired => Some(Some(OrderStatus::Expired)),
        Err(refusal) => Some(refusal.problem.order_status),
    }
}

/// The record that an earlier notice of this payment has made.
fn known<'a>(books: &'a Books, notice: Notice<'_>) -> Option<&'a StoredRefund> {
    let pays_earlier = |stored: &&StoredRefund| {
        !stored.refund.earlier.is_empty() && stored.refund.payments.iter().any(|paid| Some(&*paid.payment) == notice.payment)
    };
    // The record of a cancel has this id too, if the payment had bought the order. That record is the cancel's to show.
    let whole = books.find(notice.id).filter(|stored| stored.refund.is_whole);
    whole.or_else(|| books.records.iter().rev().find(pays_earlier).filter(|_| books.unpaid().next().is_none()))
}

/// The record that is still to be written.
fn due<P: Port>(caller: &Caller<P>, books: &Books, notice: Notice<'_>) -> Option<RefundDue> {
    let (own, unpaid) = (&books.chain.own, books.unpaid().map(|stored| &*stored.refund).collect::<Vec<_>>());
    let was_paid = matches!(own.status, Status::Confirmed | Status::Cancelled);
    let is_mismatch = notice.refusal.is_some_and(|refusal| refusal.kind == ProblemKind::OrderStale);
    let Some(payment) = notice.payment else {
        // Without an id, a payment for a cancelled order cannot be told from the one that has bought it.
        let is_new = notice.is_refund_required() && (!was_paid || is_mismatch);
        return is_new.then(|| notice.whole(reason(caller, books, is_mismatch), own.order.lines.clone()));
    };
    if books.find(notice.id).is_some() {
        return None;
    }
    let has_bought = notice.refusal.is_none() || books.chain.has(caller, payment);
    let returns: Vec<&RefundDue> = unpaid.iter().copied().filter(|refund| !refund.is_whole).collect();
    let is_first = has_bought || !books.chain.has_any_payment(caller);
    let pays_a_part = |stored: &StoredRefund| stored.refund.payments.iter().any(|paid| *paid.payment == *payment);
    match (returns.last(), notice.refusal) {
        (Some(last), _) if is_first && has_ended(books) && !books.records.iter().any(pays_a_part) => {
            Some(RefundDue { earlier: ids(&unpaid), ..notice.whole(last.reason, last.lines.clone()) })
        }
        (Some(_), _) if has_bought || books.records.iter().any(pays_a_part) && !notice.is_refund_required() => {
            // A payment for a later order of the chain covers only a difference.
            let doubt = (notice.order > returns[0].order).then_some(Doubt::FirstUnpaid);
            for_returns(notice, &returns).map(|due| RefundDue { doubt, ..due })
        }
        (_, Some(refusal)) if notice.is_refund_required() || payment::is_undecided(refusal) => {
            let earlier = unpaid.iter().filter(|refund| refund.is_whole && refund.order == notice.order).map(|refund| refund.id).collect();
            let whole = notice.whole(reason(caller, books, is_mismatch), own.order.lines.clone());
            Some(RefundDue { earlier, doubt: doubt(caller, books, refusal), ..whole })
        }
        _ => None,
    }
}

/// One record for all returns that have waited for a payment. It has the id that the first of them would have had with the payment.
fn for_returns(notice: Notice<'_>, returns: &[&RefundDue]) -> Option<RefundDue> {
    let (mut lines, mut seats) = (OrderLines::new(), Vec::<Seated>::new());
    for line in returns.iter().flat_map(|refund| &refund.lines) {
        match lines.iter_mut().find(|known| known.sku == line.sku) {
            Some(known) => known.units = known.units.saturating_add(line.units),
            None => lines.push(*line),
        }
    }
    for seated in returns.iter().flat_map(|refund| refund.seats.iter()) {
        match seats.iter_mut().find(|known| known.sku == seated.sku) {
            Some(known) => known.seats.extend(&seated.seats),
            None => seats.push(seated.clone()),
        }
    }
    let (id, reason) = (returns.first()?.id.payable(), returns.last()?.reason);
    Some(RefundDue { id, is_whole: false, seats: seats.into(), earlier: ids(returns), ..notice.whole(reason, lines) })
}

fn ids(records: &[&RefundDue]) -> Vec<RefundId> {
    records.iter().map(|refund| refund.id).collect()
}

/// Whether the chain's last order was cancelled, so that its buyer has no goods.
fn has_ended(books: &Books) -> bool {
    match books.chain.newest().and_then(|newest| Ending::of(newest.status, newest.options())) {
        // Only an order that was cancelled before its take-back has a record.
        Some(Ending::Cancelled | Ending::TakenBack) => true,
        Some(Ending::Replaced(_) | Ending::Expired | Ending::Released | Ending::ReplacedUnpaid(_)) | None => false,
    }
}

fn reason<P: Port>(caller: &Caller<P>, books: &Books, is_mismatch: bool) -> RefundReason {
    let own = &books.chain.own;
    match own.status {
        _ if is_mismatch => RefundReason::Mismatch,
        Status::Confirmed | Status::Cancelled if books.chain.has_any_payment(caller) => RefundReason::Second,
        _ if own.order.lines.iter().any(|line| caller.port.inventory().is_under_call_off(line.sku)) => RefundReason::CallOff,
        _ => RefundReason::Late,
    }
}

fn doubt<P: Port>(caller: &Caller<P>, books: &Books, refusal: &Reply) -> Option<Doubt> {
    if payment::is_undecided(refusal) {
        return Some(if books.chain.orders().any(|found| found.order.is_erased()) { Doubt::Erased } else { Doubt::Lost });
    }
    books.predates_records(caller).then_some(Doubt::Unrecorded)
}

async fn write<P: Port>(
    caller: &Caller<P>,
    books: &Books,
    deadline: Deadline,
    due: RefundDue,
    notice: Notice<'_>,
) -> Result<Settled, Reply> {
    let (own, mut refund) = (&books.chain.own, Arc::new(due));
    mask_refund(&mut refund, caller.port.inventory().erased());
    let mut options: OrderOptions = [books.as_option(), OrderOption::Refund(Arc::clone(&refund))].into_iter().collect();
    options.set_seats(&own.seats);
    let step = Transition { order: notice.order, content: Some(content(&own.order)), apply_before: deadline.apply_before };
    match caller.port.submit(BuyerRequest::new(Request::Confirm(step).with(options), &caller.id_codec()?.hashes)).await.answer {
        Answer::Transitioned { index, stamp, .. } => shown(caller, &StoredRefund { log_position: (index, 0), stamp, refund }, notice),
        Answer::Refused { refusal: Refusal::OrderChanged, .. } => Ok(Settled::Outdated),
        // Apply does not know a forgotten order whose SKUs do not exist any more. No such order can be honoured either.
        Answer::Refused { refusal: Refusal::UnknownOrder, .. } => only_here(caller, Arc::unwrap_or_clone(refund)),
        answer => Err(deadline.explain(create::refused(caller, &answer))),
    }
}

/// History keeps no payment of an erased order. But the caller has just named it, so its response can.
fn shown<P: Port>(caller: &Caller<P>, stored: &StoredRefund, notice: Notice<'_>) -> Result<Settled, Reply> {
    let mut shown = to_api(caller, stored)?;
    let is_masked = stored.refund.doubt == Some(Doubt::Erased) && stored.refund.payments.is_empty();
    shown.payments.extend(notice.payment.filter(|_| is_masked).map(str::to_owned));
    Ok(Settled::Due(Box::new(shown)))
}

fn only_here<P: Port>(caller: &Caller<P>, due: RefundDue) -> Result<Settled, Reply> {
    let (index, stamp) = {
        let inventory = caller.port.inventory();
        (inventory.last_index(), inventory.clock())
    };
    let mut shown = to_api(caller, &StoredRefund { log_position: (index, 0), stamp, refund: Arc::new(due) })?;
    shown.only_here = true;
    Ok(Settled::Due(Box::new(shown)))
}

impl Notice<'_> {
    fn is_refund_required(self) -> bool {
        self.refusal.is_some_and(|refusal| refusal.problem.refund_required == Some(true))
    }

    /// The record of the whole payment, which was made for these lines.
    fn whole(self, reason: RefundReason, lines: OrderLines) -> RefundDue {
        let Self { order, payment, id, .. } = self;
        let payments = payment.map(|payment| Paid { order, payment: payment.into() }).into_iter().collect();
        RefundDue { id, order, reason, payments, is_whole: true, lines, seats: [].into(), earlier: Vec::new(), doubt: None, key: None }
    }
}
