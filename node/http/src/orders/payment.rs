//! The payment that a confirm names, and which refusals of a confirm call for a refund.
//!
//! A shop that reads no [records](super::refunds) refunds only if the problem has `refund_required`. So every refusal that proves that the payment bought nothing must set it. A
//! refusal for an invalid request or API key must not set it, because an earlier request may have confirmed the order.
//!
//! A payment stays with its order when that is replaced. A repeated confirm with that payment may name any order of the chain, and changes
//! nothing.

use axum::body::Body;
use holdfast_api::limits::MAX_PAYMENT_BYTES;
use holdfast_api::{ConfirmOrder, OrderStatus, ProblemType};
use holdfast_inventory::history::{Ending, Origin};
use holdfast_inventory::{OrderOption, OrderOptions, OrderRef, Status};
use http::HeaderMap;

use super::chain::{Chain, HasPayment};
use super::find::{self, Found};
use super::transition::StepBody;
use super::{any_age, plain_order};
use crate::app::App;
use crate::gate::Caller;
use crate::planted::{self, Planted};
use crate::port::Port;
use crate::reply::{Reply, problem};
use crate::request::{asked, body, json};

/// Reads the body of a confirm.
pub(super) async fn read<P: Port>(app: &App<P>, headers: &HeaderMap, content: Body) -> Result<StepBody, Reply> {
    let bytes = body::read(content, app.limits.max_body_bytes).await?;
    if !asked::says_nothing(&bytes) {
        body::require_json(headers)?;
    }
    parse(&bytes)
}

pub(super) fn parse(bytes: &[u8]) -> Result<StepBody, Reply> {
    if asked::says_nothing(bytes) {
        return Ok(StepBody::default());
    }
    if let Some(plain) = plain_order::read_confirm(bytes) {
        return step_body(plain.payment.as_deref(), plain.if_units, plain.reseat);
    }
    let ConfirmOrder { payment, if_units, reseat, .. } = json::parse(bytes)?;
    step_body(payment.as_deref(), if_units, reseat)
}

pub(super) fn step_body(payment: Option<&str>, if_units: Option<u32>, reseat: bool) -> Result<StepBody, Reply> {
    let mut options = options(payment)?;
    options.extend(reseat.then_some(OrderOption::Reseat));
    Ok(StepBody { options, if_units, ..StepBody::default() })
}

/// Validates the payment id of a confirm, if it has one, and converts it to order options.
pub(super) fn options(payment: Option<&str>) -> Result<OrderOptions, Reply> {
    let Some(id) = payment else { return Ok(OrderOptions::NONE) };
    if !(1..=MAX_PAYMENT_BYTES).contains(&id.len()) || !id.bytes().all(|byte| byte.is_ascii_graphic()) {
        return Err(Reply::malformed_at("/payment", format!("The payment must have 1 to {MAX_PAYMENT_BYTES} visible ASCII characters.")));
    }
    Ok(OrderOption::Payment(id.into()).into())
}

/// How an order's chain of replacements affects the payment in a confirm.
pub(super) enum Notice {
    /// The chain does not matter: confirm the order as usual.
    Own,
    /// Another order of the chain already has this payment id, so the order being confirmed must not record it.
    Repeated,
    /// The payment arrives after its order was replaced. The value is the newest order of the chain, which must be confirmed for the
    /// payment to be recorded.
    Late(OrderRef),
}

/// Whether to search the order's chain of replacements for `payment`, so that it is not recorded twice. That concerns a confirmed
/// replacement, and a replaced order that can still take a payment. A held order can only have replaced unpaid orders.
pub(super) fn needs_chain<P: Port>(app: &App<P>, found: &Found, payment: &str) -> bool {
    let at = found.order.at;
    match found.status {
        Status::Confirmed => found.replaces().is_some() && app.port.inventory().is_paid_by(at, payment) != Some(true),
        Status::Cancelled => takes_late_payment(app, at),
        _ => false,
    }
}

/// Whether a confirm can still record a payment id for `order` although it was replaced. It records only the first.
pub(super) fn takes_late_payment<P: Port>(app: &App<P>, order: OrderRef) -> bool {
    let inventory = app.port.inventory();
    inventory.is_replaced(order) && !inventory.has_payment(order) && !planted::is(Planted::ReplacedDropsPayment)
}

/// Looks for the payment in the order's chain. This node first catches up, because another node may just have acknowledged the payment.
pub(super) async fn in_chain<P: Port>(caller: &Caller<P>, order: OrderRef, payment: &str) -> Result<Notice, Reply> {
    caller.port.linearize().await.map_err(problem::of_unavailable)?;
    let chain = Chain::read(caller, order).await?;
    Ok(match chain.newest().map(|newest| newest.order.at) {
        _ if chain.others_have(caller, payment) == HasPayment::Yes => Notice::Repeated,
        Some(newest) if newest != order && takes_late_payment(caller, order) => Notice::Late(newest),
        _ => Notice::Own,
    })
}

/// Whether to refund a payment, and the explanation.
type Verdict = (bool, &'static str);

const CHAIN_UNKNOWN: &str = "An order of this chain is erased or unreadable, and may have the payment. Check your own records.";
const PAYMENT_ERASED: &str = "The order was cancelled, and its payment was erased with its buyer. Check whether this one was refunded.";

/// Whether a refusal asks for no refund only because Holdfast cannot know whose payment it is.
pub(super) fn is_undecided(refusal: &Reply) -> bool {
    [CHAIN_UNKNOWN, PAYMENT_ERASED].contains(&&*refusal.problem.detail)
}

/// Sets `refund_required` in the refusal of a confirm.
pub(super) async fn with_refund<P: Port>(caller: &Caller<P>, order: OrderRef, payment: Option<&str>, refusal: Reply) -> Reply {
    let verdict = match (refusal.kind.released(), refusal.problem.order_status) {
        (Some(ProblemType::UnknownOrder), _) => Ok(Some((true, "This order does not exist. Refund the buyer if you took a payment."))),
        (Some(ProblemType::OrderState), Some(status)) => payment_verdict(caller, order, status, payment).await,
        _ => Ok(None),
    };
    match verdict {
        Ok(Some((is_required, detail))) => {
            refusal.with(|problem| (problem.refund_required, problem.detail) = (Some(is_required), detail.into()))
        }
        Ok(None) => refusal,
        Err(error) => error,
    }
}

/// Decides whether to refund the payment of a refused confirm. `None` leaves the refusal unchanged. This node need not catch up before it
/// reads the order's chain, because it has already applied the log entry that refused the confirm.
async fn payment_verdict<P: Port>(
    caller: &Caller<P>,
    order: OrderRef,
    status: OrderStatus,
    payment: Option<&str>,
) -> Result<Option<Verdict>, Reply> {
    let found = find::find(caller, order).await?;
    let is_other = payment.zip(found.options().payment()).is_some_and(|(named, kept)| named != kept);
    let ending = match status {
        OrderStatus::Released => Ending::of(Status::Released, found.options()),
        OrderStatus::Cancelled if is_other => Ending::of(Status::Cancelled, found.options()),
        OrderStatus::Cancelled => ending_of_cancelled(caller, &found).await?,
        OrderStatus::Held | OrderStatus::Confirmed | OrderStatus::Expired => None,
    };
    // The state knows of a replacement even if the link to it was not read.
    let is_replaced = caller.port.inventory().is_replaced(order) || found.options().replaced_by().is_some();
    let own = match ending {
        Some(Ending::TakenBack) if !is_other => {
            return Ok(Some((false, "The import of this order was taken back. Its payment belongs to the order of the corrected import.")));
        }
        Some(Ending::Released) if !is_replaced => Some((true, "The order was released. Refund the buyer if you took a payment.")),
        Some(Ending::Released | Ending::ReplacedUnpaid(_)) => Some((
            true,
            "The order was replaced before it was paid. Refund the buyer if you took a payment, and let her pay for the new order.",
        )),
        Some(Ending::Cancelled | Ending::Replaced(_) | Ending::TakenBack) => {
            Some(of_cancelled(paid(caller, order, payment).await?, payment.is_some()))
        }
        Some(Ending::Expired) | None => None,
    };
    let Some(payment) = payment.filter(|_| is_replaced || found.replaces().is_some()) else { return Ok(own) };
    if caller.port.inventory().is_paid_by(order, payment) == Some(true) || found.options().payment() == Some(payment) {
        return Ok(own);
    }
    Ok(of_chain(caller, &Chain::read(caller, order).await?, payment).or(own))
}

/// Why a cancelled order has ended. For an imported order this waits for the order log, which alone has the mark of a take-back.
async fn ending_of_cancelled<P: Port>(caller: &Caller<P>, found: &Found) -> Result<Option<Ending>, Reply> {
    let whole = match Origin::of(found.order.node, found.options()) {
        Origin::Import(_) => &Box::pin(any_age::read(caller, found.order.at)).await?.0,
        Origin::Shop | Origin::WaitingLine | Origin::BoxOffice => found,
    };
    Ok(Ending::of(Status::Cancelled, whole.options()))
}

/// Decides whether to refund `payment`, which a refused confirm named for the order `chain.own`, but which that order has not recorded.
/// Looks at the other orders in the chain of replacements, and returns `None` if they do not affect the decision.
fn of_chain<P: Port>(app: &App<P>, chain: &Chain, payment: &str) -> Option<Verdict> {
    let own = &chain.own;
    let has_none = own.options().payment().is_none() && !own.order.is_erased() || takes_late_payment(app, own.order.at);
    let is_too_late = is_replaced_paid(own) && chain.newest().is_some_and(has_ended);
    match chain.others_have(app, payment) {
        HasPayment::Yes => Some((false, "Another order of this chain of replacements has the payment. Do not refund it for this notice.")),
        HasPayment::Perhaps => Some((false, CHAIN_UNKNOWN)),
        HasPayment::No => (has_none && is_too_late).then_some((
            true,
            "The order was replaced, and the last order of its chain was cancelled before this payment came. Refund it.",
        )),
    }
}

/// Whether the order was confirmed, and has passed its payment on to a replacement.
fn is_replaced_paid(found: &Found) -> bool {
    match Ending::of(found.status, found.options()) {
        Some(Ending::Replaced(_)) => true,
        Some(Ending::Cancelled | Ending::TakenBack | Ending::Expired | Ending::Released | Ending::ReplacedUnpaid(_)) | None => false,
    }
}

/// Whether a paid chain has ended with this order, so that its buyer has no goods.
fn has_ended(newest: &Found) -> bool {
    match Ending::of(newest.status, newest.options()) {
        Some(Ending::Cancelled | Ending::TakenBack) => !planted::is(Planted::KeepAfterCancel),
        Some(Ending::Replaced(_) | Ending::Expired | Ending::Released | Ending::ReplacedUnpaid(_)) | None => false,
    }
}

/// What is known of the payment of a cancelled order.
#[derive(Clone, Copy)]
struct Paid {
    /// Whether the confirm names the payment that the order has. `None` if the order has no payment.
    has_same_id: Option<bool>,
    /// Whether the order's buyer was erased, which also removed any payment id.
    is_erased: bool,
    is_replaced: bool,
}

fn of_cancelled(paid: Paid, names_payment: bool) -> Verdict {
    match paid {
        Paid { is_replaced: true, has_same_id: Some(false), .. } if names_payment => {
            (true, "Another payment confirmed the order, which was replaced since. Refund this one.")
        }
        // No refund: the payment counts for the replacement.
        Paid { is_replaced: true, is_erased: false, .. } => {
            (false, "The order was confirmed, and replaced since. Its payment counts for the new order.")
        }
        // The shop already refunds this payment because of the cancel. A repeated confirm must not make it refund twice.
        Paid { has_same_id: Some(true), .. } => {
            (false, "This payment confirmed the order, which was cancelled since. Its refund belongs to that cancel.")
        }
        Paid { is_erased: true, is_replaced, .. } if names_payment || is_replaced => (false, PAYMENT_ERASED),
        _ => (true, "The order was cancelled. Refund the buyer if you took a payment and have not refunded it."),
    }
}

async fn paid<P: Port>(caller: &Caller<P>, order: OrderRef, payment: Option<&str>) -> Result<Paid, Reply> {
    // Ask the state first: it knows the payment even if the order's history is lost.
    let remembered = {
        let inventory = caller.port.inventory();
        let has_same_id = inventory.is_paid_by(order, payment.unwrap_or_default());
        inventory.order(order).map(|_| Paid { has_same_id, is_erased: false, is_replaced: inventory.is_replaced(order) })
    };
    if let Some(paid) = remembered {
        return Ok(paid);
    }
    let found = find::find_whole(caller, order).await?;
    let has_same_id = found.options().payment().map(|kept| payment == Some(kept));
    Ok(Paid { has_same_id, is_erased: found.order.is_erased(), is_replaced: found.options().replaced_by().is_some() })
}
