//! Orders that replace another order (`replaces`) or sell house seats (`house`).
//!
//! Apply reads no disk, so the request carries the old order as this node has read it. The node does not check the old order's status,
//! because a retry finds that order already replaced, and must still get the new order.
//!
//! The node checks what apply cannot: `if_units`, the names of retired SKUs, and the length of the chain. Apply refuses the request if the
//! old order has changed since the read, so the node's checks cannot be outdated when the replacement takes effect.

use holdfast_api::limits::MAX_CHAIN_ORDERS;
use holdfast_api::{ProblemKind, ProblemType};
use holdfast_inventory::{
    Answer, BY_THE_LINE, BuyerRequest, Former, OrderLine, OrderOption, OrderOptions, OrderRef, Refusal, Request, Status, mask_order,
};

use super::chain::Side;
use super::find::{self, Found};
use super::received::ReceivedOrder;
use super::terms::Terms;
use super::{any_age, honour, house, refusal};
use crate::app::App;
use crate::gate::Caller;
use crate::limits::{MAX_ANY_AGE_TRIES, MAX_STEP_TRIES};
use crate::planted::{self, Planted};
use crate::port::{Answered, Port};
use crate::reply::{Reply, problem};

/// The Desk's answer to a change.
pub(super) struct Changed {
    pub(super) answered: Answered,
    /// Whether the old order is the offer of a line.
    pub(super) is_offer: bool,
}

/// Validates `replaces`, `house` and their related fields, and adds them to the order's options.
pub(super) fn read<P: Port>(app: &App<P>, order: &ReceivedOrder<'_>, options: &mut OrderOptions) -> Result<(), Reply> {
    if let Some(id) = &order.replaces {
        options.set(OrderOption::Replaces(app.id_codec()?.parse_order_id(id).map_err(pointed)?));
    } else if let Some(field) = order.any_age.then_some("any_age").or(order.if_units.map(|_| "if_units")) {
        let detail = format!("{field} is about the order in replaces. Name that order, or leave {field} out.");
        return Err(Reply::malformed_at(format!("/{field}"), detail));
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

/// Submits a replacement or a sale of house seats. Retries if the old order changes after this node has read it.
pub(super) async fn submit<P: Port>(caller: &Caller<P>, submitted: BuyerRequest, terms: &Terms) -> Result<Changed, Reply> {
    let (mut asked, at_any_age) = (submitted.request.options().clone(), terms.any_age);
    asked.extend(caller.audit_option(&asked));
    let (old, request) = (asked.replaces(), submitted.request.clone().with(asked));
    let Some(old) = old else {
        return Ok(Changed { answered: caller.port.submit(BuyerRequest { request, ..submitted }).await, is_offer: false });
    };
    let signed = caller.signed(request);
    let lines = if let Request::Order(order) = signed.bare() { &order.lines[..] } else { &[] };
    for _ in 0..if at_any_age { MAX_ANY_AGE_TRIES } else { MAX_STEP_TRIES } {
        let mut options = signed.options().clone();
        // Read the old order only if the idempotency key is new. A retry just gets the existing replacement, and must succeed even if the
        // old order's history is lost by now.
        if submitted.key.is_none_or(|key| caller.port.inventory().find_key(key).is_none()) {
            options.extend(about_old(caller, old, lines, terms).await?);
        }
        let is_held = !terms.confirm && terms.hold_ttl().is_none();
        let is_offer = is_held && options.former().is_some_and(|former| former.node == BY_THE_LINE);
        let answered = caller.port.submit(BuyerRequest { request: signed.clone().with(options), ..submitted }).await;
        match answered.answer {
            Answer::Refused { refusal: Refusal::OrderChanged, .. } => {}
            Answer::Refused { refusal: Refusal::UnknownOrder | Refusal::Replaced | Refusal::OrderState { .. }, .. } => {
                return Err(explain(caller, old, at_any_age, answered.answer).await);
            }
            Answer::Refused { refusal: Refusal::HoldExpired { .. }, .. } if terms.confirm => {
                return Err(honour::pointed_to(refusal::refused(caller, &answered.answer)));
            }
            Answer::Refused { refusal: Refusal::HoldTooLong { most, .. }, .. } if most.0 > 0 && terms.hold_ttl().is_some() => {
                let detail = format!("The longest hold counts from the first order that was replaced, so {most} are left. Ask for less.");
                return Err(refusal::refused(caller, &answered.answer).with(|problem| problem.detail = detail.into()));
            }
            Answer::Refused { refusal: Refusal::InLine { .. }, .. } if is_offer => {
                let detail =
                    "A buyer who is earlier in the line waits for that. The offer is unchanged: keep it, or choose something else.";
                return Err(refusal::refused(caller, &answered.answer).with(|problem| problem.detail = detail.into()));
            }
            _ => return Ok(Changed { answered, is_offer }),
        }
    }
    Err(find::behind())
}

/// Reads the old order `order`, and checks that a new order with `lines` may replace it. Returns options for the new order's request that
/// carry the old order's data, because applying an entry cannot read the order log.
async fn about_old<P: Port>(caller: &Caller<P>, order: OrderRef, lines: &[OrderLine], terms: &Terms) -> Result<Vec<OrderOption>, Reply> {
    let mut old = read_old(caller, order, terms.any_age).await?;
    if old.0.order.node != BY_THE_LINE {
        caller.may_change()?;
    }
    // `if_units` is how many units the caller saw in the old order. Orders only lose units, so if this node sees more, it may have missed a
    // partial return. Catch up and read again.
    if terms.if_units.is_some_and(|seen| old.0.units() > seen.into()) {
        caller.port.linearize().await.map_err(problem::of_unavailable)?;
        old = read_old(caller, order, terms.any_age).await?;
    }
    let (found, forgotten) = old;
    // Mask the order if its buyer was erased since the read, so that the name is not written to a log again.
    let mut content = (*found.order).clone();
    mask_order(&mut content, caller.port.inventory().erased());
    let mut options = vec![Former::option(&content, &found.seats, forgotten.forgotten())];
    // Skip the checks for an order that has ended: apply refuses it with a more useful problem.
    if matches!(found.status, Status::Released | Status::Cancelled) {
        return Ok(options);
    }
    let at = |refusal: Reply| refusal.at(found.index, found.stamp);
    check_units(&found, terms.if_units.map(Into::into)).and_then(|()| check_names(caller, &found, lines)).map_err(at)?;
    let earlier = Side::before(caller, &found).await?;
    if earlier.orders.len() + 1 >= MAX_CHAIN_ORDERS {
        let advice = if found.order.node == BY_THE_LINE { "Keep this order as it is" } else { "End this order, and place a new one" };
        let detail = format!("A chain of replacements has at most {MAX_CHAIN_ORDERS} orders. {advice}.");
        return Err(at(Reply::new(ProblemKind::ChainTooLong, detail).with(|problem| problem.limit = Some(MAX_CHAIN_ORDERS as u64))));
    }
    options.extend(terms.hold_ttl().map(|_| OrderOption::CartBegan(earlier.began(&found))));
    if terms.confirm && !terms.names_restock {
        options.extend(house::to_block(caller, &found).await?);
    }
    Ok(options)
}

/// Reads the order to replace. With `at_any_age`, also returns the option that lets apply act on a forgotten order.
async fn read_old<P: Port>(caller: &Caller<P>, order: OrderRef, at_any_age: bool) -> Result<(Found, OrderOptions), Reply> {
    let read = if at_any_age {
        any_age::read(caller, order).await.map(|(found, option)| (found, option.into()))
    } else {
        find::find_noted(caller, order).await.map(|found| (found, OrderOptions::NONE))
    };
    read.map_err(pointed)
}

fn check_units(old: &Found, if_units: Option<u64>) -> Result<(), Reply> {
    let now = old.units();
    let Some(seen) = if_units.filter(|seen| *seen != now && !planted::is(Planted::IgnoreIfUnits)) else { return Ok(()) };
    let detail = format!("The number of units in the order to replace is {now}, not {seen}. Read it again: a part may have been refunded.");
    Err(Reply::new(ProblemKind::OrderStale, detail).with(|problem| problem.pointer = Some("/if_units".into())))
}

/// Refuses an order line that repeats the name of a retired SKU of the old order. It would buy the different SKU that has this name now.
fn check_names<P: Port>(app: &App<P>, old: &Found, lines: &[OrderLine]) -> Result<(), Reply> {
    let name_of = |sku| app.names.of(sku, || app.port.inventory());
    let is_repeated = |name: &String| lines.iter().any(|line| name_of(line.sku) == *name);
    let Some(name) = old.retired.iter().map(|sku| name_of(*sku)).find(is_repeated) else { return Ok(()) };
    let detail = "This line of the order to replace is of a retired SKU, and another SKU has its name now. Cancel the other units by \
                  themselves, and place a new order.";
    Err(Reply::unknown_sku(&name).with(|problem| problem.detail = detail.into()))
}

/// Builds the problem for a refusal that the old order's status caused. Reads the order log, because the state may have forgotten the old
/// order, and does not store which order replaced it.
async fn explain<P: Port>(caller: &Caller<P>, old: OrderRef, at_any_age: bool, answer: Answer) -> Reply {
    let refusal = refusal::refused(caller, &answer);
    let (Ok(found), Answer::Refused { refusal: why, index, stamp }) = (find::find_whole(caller, old).await, answer) else {
        return if caller.is_dropped(old.index) { find::dropped(caller) } else { refusal };
    };
    let instead = |refusal| refusal::refused(caller, &Answer::Refused { refusal, index, stamp });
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
        (Refusal::UnknownOrder, Status::Expired) => honour::pointed_to(instead(Refusal::HoldExpired { refund_required: false })),
        (Refusal::UnknownOrder, status @ (Status::Released | Status::Cancelled)) => instead(Refusal::OrderState { status }),
        _ => refusal,
    }
}

/// The problem `order-replaced`, if this order was replaced. `found` must come from `find_whole`, which reads the link.
pub(super) fn of_replaced<P: Port>(app: &App<P>, found: &Found) -> Option<Reply> {
    let id = app.id_codec().ok()?.order_id(found.options().replaced_by()?);
    let detail = format!("The order {id} has replaced this one. Go on with that order, and do not refund this one.");
    Some(Reply::new(ProblemKind::OrderReplaced, detail).at(found.index, found.stamp))
}

/// Points a problem about the old order's id at the field `replaces`.
fn pointed(reply: Reply) -> Reply {
    if reply.kind != ProblemType::Malformed && reply.kind != ProblemType::UnknownOrder {
        return reply;
    }
    reply.with(|problem| problem.pointer = Some("/replaces".to_owned()))
}
