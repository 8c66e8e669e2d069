//! The words for what the books have found about the payment of a refused confirm.

use holdfast_api::{ProblemKind, ProblemType};
use holdfast_inventory::books::Finding;

use super::find::Found;
use super::step::StepBody;
use crate::reply::{Reply, status_word};

/// The refusal of a confirm that the books have not admitted.
pub(super) fn barred(found: &Found, finding: Finding, body: &StepBody) -> Reply {
    let refusal = if finding == Finding::Mismatch { mismatch(found, body) } else { Reply::new(ProblemType::OrderState, "") };
    refusal.at(found.index, found.stamp).with(|problem| problem.order_status = Some(status_word(found.status)))
}

fn mismatch(found: &Found, body: &StepBody) -> Reply {
    let (units, names_lines) = (found.units(), body.paid.as_ref().is_some_and(|paid| !paid.lines.is_empty()));
    let cause = if names_lines && found.pending().is_some() {
        "The order is an exchange, and the payment was made for other lines, or for their whole price.".to_owned()
    } else if found.marks.is_reduced && !names_lines && body.if_units.is_none() {
        format!("The hold was reduced to {units} units, and the confirm says neither in paid nor in if_units what was paid for.")
    } else {
        format!("The payment was made for other units than the order had. It has {units} now.")
    };
    let pointer = if names_lines { "/paid/lines" } else { "/if_units" };
    Reply::new(ProblemKind::OrderStale, format!("{cause} Refund it, and let the buyer pay again."))
        .with(|problem| problem.pointer = Some(pointer.to_owned()))
}

/// Says in the refusal of a confirm whether to refund, and why.
pub(super) fn added_to(refusal: Reply, finding: Finding) -> Reply {
    refusal.with(|problem| {
        problem.refund_required = (finding != Finding::Restored).then(|| finding.requires_refund());
        if let Some(sentence) = sentence(finding) {
            problem.detail = sentence.into();
        }
    })
}

/// `None` if the refusal has its own.
fn sentence(finding: Finding) -> Option<&'static str> {
    Some(match finding {
        Finding::Expired | Finding::Mismatch | Finding::Second => return None,
        Finding::RefusedBefore => "This payment was refused before. Refund it, unless you have done so.",
        Finding::Restored => "The payment has bought nothing here, but may have before the cluster was restored. Let a person look at it.",
        Finding::UnknownOrder => "This order does not exist. Refund the buyer if you took a payment.",
        Finding::SecondOfReplaced => "Another payment confirmed the order, which was replaced since. Refund this one.",
        Finding::Released => "The order was released. Refund the buyer if you took a payment.",
        Finding::ReplacedUnpaid => {
            "The order was replaced before it was paid. Refund the buyer if you took a payment, and let her pay for the new order."
        }
        Finding::Cancelled => "The order was cancelled. Refund the buyer if you took a payment and have not refunded it.",
        Finding::ChainEnded => "The order was replaced, and the last order of its chain was cancelled before this payment came. Refund it.",
        Finding::TakenBack => "The import of this order was taken back. Its payment belongs to the order of the corrected import.",
        Finding::PassedOn => "The order was confirmed, and replaced since. Its payment counts for the new order.",
        Finding::OfCancel => "This payment confirmed the order, which was cancelled since. Its refund belongs to that cancel.",
        Finding::InChain => "Another order of this chain of replacements has the payment. Do not refund it for this notice.",
        Finding::InCallOffList => {
            "The list of a call-off has the refund of this order. If your records show a second payment, refund that too."
        }
        Finding::PaymentErased => {
            "The order was cancelled, and its payment was erased with its buyer. Check whether this one was refunded."
        }
        Finding::Settled => "The money of this payment has left already, so it buys nothing. Do not refund it.",
        Finding::Entered => "Staff have given the buyer another order for this payment. Do not refund it.",
        Finding::ChainUnknown => "An order of this chain is erased or unreadable, and may have the payment. Check your own records.",
    })
}
