//! An order with `replaces` or `house`.
//!
//! Apply reads no disk, so the request carries the old order as this node has read it. The node never judges its status: a retry finds it
//! replaced, and must get the new order all the same.

use holdfast_api::{ProblemKind, ProblemType};
use holdfast_inventory::{Answer, Ask, Former, OrderOption, OrderOptions, OrderRef, Refusal, Status, mask_order};

use super::find::{self, Found};
use super::received::ReceivedOrder;
use super::{any_age, create};
use crate::app::App;
use crate::gate::Caller;
use crate::limits::{MAX_ANY_AGE_TRIES, MAX_STEP_TRIES};
use crate::port::{Answered, Port};
use crate::reply::Reply;

/// Checks the fields of a change, and adds them to the order's options.
pub(super) fn read<P: Port>(app: &App<P>, order: &ReceivedOrder<'_>, options: &mut OrderOptions) -> Result<(), Reply> {
    if let Some(id) = &order.replaces {
        options.set(OrderOption::Replaces(app.seal()?.open(id).map_err(pointed)?));
    } else if order.any_age {
        return Err(Reply::malformed_at("/any_age", "any_age is about the order in replaces. Name that order, or leave any_age out."));
    }
    if order.restock == Some(false) {
        if order.replaces.is_none() || !order.confirm {
            return Err(Reply::malformed_at(
                "/restock",
                "Only the replacement of a confirmed order can keep units off sale. Send replaces and confirm.",
            ));
        }
        options.set(OrderOption::WriteOff);
    }
    if order.house {
        if !order.confirm {
            return Err(Reply::malformed_at(
                "/house",
                "House seats are not held: they would go on sale if the hold expired. Send confirm.",
            ));
        }
        options.set(OrderOption::House);
    }
    Ok(())
}

/// Submits a change, again if the old order was changed after this node had read it.
pub(super) async fn submit<P: Port>(caller: &Caller<P>, ask: Ask, at_any_age: bool) -> Result<Answered, Reply> {
    let Some(old) = ask.request.options().replaces() else { return Ok(caller.port.submit(ask).await) };
    let signed = caller.signed(ask.request.clone());
    for _ in 0..if at_any_age { MAX_ANY_AGE_TRIES } else { MAX_STEP_TRIES } {
        let mut options = signed.options().clone();
        // A retry needs no old order, whose page may be lost by now.
        if ask.key.is_none_or(|key| caller.port.inventory().find_key(key).is_none()) {
            options.set(former(caller, old, at_any_age).await.map_err(pointed)?);
        }
        let answered = caller.port.submit(Ask { request: signed.clone().with(options), ..ask }).await;
        match answered.answer {
            Answer::Refused { refusal: Refusal::OrderChanged, .. } => {}
            Answer::Refused { refusal: Refusal::UnknownOrder | Refusal::Replaced | Refusal::OrderState { .. }, .. } => {
                return Err(explain(caller, old, at_any_age, answered.answer).await);
            }
            _ => return Ok(answered),
        }
    }
    Err(find::behind())
}

async fn former<P: Port>(caller: &Caller<P>, order: OrderRef, at_any_age: bool) -> Result<OrderOption, Reply> {
    let (found, forgotten) = if at_any_age {
        any_age::read(caller, order).await.map(|(found, option)| (found, OrderOptions::from(option).forgotten()))?
    } else {
        (find::find(caller, order).await?, None)
    };
    // The buyer may have been erased since the read, and no log must get the name again.
    let mut content = (*found.order).clone();
    mask_order(&mut content, caller.port.inventory().erased());
    Ok(Former::option(&content, &found.seats, forgotten))
}

/// The problem for a refusal by the status of the old order. The state may have forgotten that order, and never knows its successor.
async fn explain<P: Port>(caller: &Caller<P>, old: OrderRef, at_any_age: bool, answer: Answer) -> Reply {
    let refusal = create::refused(caller, &answer);
    let (Ok(found), Answer::Refused { refusal: why, index, stamp }) = (find::find_whole(caller, old).await, answer) else { return refusal };
    let instead = |refusal| create::refused(caller, &Answer::Refused { refusal, index, stamp });
    let advised =
        |detail: &'static str| instead(why).with(|problem| (problem.detail, problem.pointer) = (detail.into(), Some("/confirm".into())));
    if let Some(replaced) = of_replaced(caller, &found) {
        return replaced;
    }
    match (why, found.status) {
        (Refusal::OrderState { status: Status::Confirmed }, _) => {
            advised("The order to replace is confirmed. If the buyer has paid for the change too, send \"confirm\":true.")
        }
        (Refusal::OrderState { status: Status::Held { .. } }, _) => advised(
            "The order to replace is held, so the new one must be held too. Leave out confirm, and confirm the new order afterwards.",
        ),
        (Refusal::UnknownOrder, Status::Confirmed) if found.order.is_erased() => instead(Refusal::Erased),
        (Refusal::UnknownOrder, Status::Confirmed) if !at_any_age => {
            any_age::needed(refusal, caller.port.inventory().params().cancel_window)
        }
        (Refusal::UnknownOrder, Status::Expired) => instead(Refusal::HoldExpired { refund_required: false }),
        (Refusal::UnknownOrder, status @ (Status::Released | Status::Cancelled)) => instead(Refusal::OrderState { status }),
        _ => refusal,
    }
}

/// The problem for a cancel or a replacement of this order, if it was replaced. It must have been found whole.
pub(super) fn of_replaced<P: Port>(app: &App<P>, found: &Found) -> Option<Reply> {
    let id = app.seal().ok()?.token(found.options().replaced_by()?);
    let detail = format!("The order {id} has replaced this one. Go on with that order, and do not refund this one.");
    Some(Reply::new(ProblemKind::OrderReplaced, detail).at(found.index, found.stamp))
}

/// Lets a problem with the old order's id point at its field.
fn pointed(reply: Reply) -> Reply {
    if reply.kind != ProblemType::Malformed && reply.kind != ProblemType::UnknownOrder {
        return reply;
    }
    reply.with(|problem| problem.pointer = Some("/replaces".to_owned()))
}
