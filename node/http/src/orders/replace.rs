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
    Answer, BY_THE_LINE, BuyerRequest, Millis, OrderLine, OrderOption, OrderOptions, OrderRef, OrderRequest, Refusal, Request, Status,
};
use holdfast_node_access::Identity;

use super::buyer_orders::{self, Usage};
use super::chain::Side;
use super::find::{self, Found};
use super::received::ReceivedOrder;
use super::terms::Terms;
use super::{any_age, exchange, honour, house, refusal};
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
    /// The options that this node has added, and that the response shows.
    pub(super) added: Vec<OrderOption>,
}

/// What a node has read for one attempt of a change.
#[derive(Default)]
struct ReadForChange {
    /// The options that only apply needs.
    options: Vec<OrderOption>,
    /// Those that the new order keeps.
    shown: Vec<OrderOption>,
    /// The orders that the new one replaces.
    chain: Vec<OrderRef>,
    /// Whether the new order would be a pending exchange if the old one were paid.
    would_wait: bool,
}

/// Validates `replaces`, `house` and their related fields, and adds them to the order's options.
pub(super) fn read<P: Port>(app: &App<P>, order: &ReceivedOrder<'_>, options: &mut OrderOptions) -> Result<(), Reply> {
    if let Some(id) = &order.replaces {
        options.set(OrderOption::Replaces(app.id_codec()?.parse_order_id(id).map_err(pointed)?));
    } else if let Some(field) =
        order.any_age.then_some("any_age").or(order.if_units.map(|_| "if_units")).or(order.if_held.then_some("if_held"))
    {
        let detail = format!("{field} is about the order in replaces. Name that order, or leave {field} out.");
        return Err(Reply::malformed_at(format!("/{field}"), detail));
    }
    if order.if_held && (order.confirm || order.hold_ttl_ms == Some(0)) {
        return Err(Reply::malformed_at("/if_held", "Only a hold replaces a hold. Leave out if_held, or do not confirm at once."));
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

/// Submits a replacement, a sale of house seats or an entered order. Retries if what this node has read for it changes.
pub(super) async fn submit<P: Port>(caller: &Caller<P>, submitted: BuyerRequest, terms: &Terms) -> Result<Changed, Reply> {
    let (mut asked, at_any_age) = (submitted.request.options().clone(), terms.any_age);
    asked.extend(caller.audit_option(&asked));
    let (old, request) = (asked.replaces(), submitted.request.clone().with(asked));
    let request = if old.is_some() { caller.signed(request) } else { request };
    let Request::Order(order) = request.bare() else { return Err(Reply::internal()) };
    let is_new = || submitted.key.is_none_or(|key| caller.port.inventory().find_key(key).is_none());
    for _ in 0..if at_any_age { MAX_ANY_AGE_TRIES } else { MAX_STEP_TRIES } {
        let mut read = ReadForChange::default();
        // Read only if the idempotency key is new. A retry just gets the existing order, and must succeed even if the old order's history is
        // lost by now. The first attempt may also be applied during the read, and then looks like another order with the payment.
        if is_new() {
            match read_for(caller, order, terms).await {
                Err(reply) if is_new() => return Err(reply),
                result => read = result.unwrap_or_default(),
            }
        }
        let mut options = request.options().clone();
        options.extend(read.shown.iter().cloned().chain(read.options));
        let is_pending = options.pending().is_some();
        let is_held = !terms.confirm && terms.hold_ttl().is_none() && !is_pending;
        let is_offer = is_held && options.former().is_some_and(|former| former.node == BY_THE_LINE);
        let answered = caller.port.submit(BuyerRequest { request: request.clone().with(options), ..submitted }).await;
        match (answered.answer, old) {
            (Answer::Refused { refusal: Refusal::OrderChanged, .. }, _) => {}
            // This node had not applied the payment yet.
            (Answer::Refused { refusal: Refusal::OrderState { status: Status::Confirmed }, .. }, _) if read.would_wait => {}
            (Answer::Refused { refusal: Refusal::UnknownOrder | Refusal::Replaced | Refusal::OrderState { .. }, .. }, Some(old)) => {
                return Err(explain(caller, old, (at_any_age, is_pending), answered.answer).await);
            }
            (Answer::Refused { refusal: Refusal::HoldExpired { .. }, .. }, Some(_)) if terms.confirm => {
                return Err(honour::pointed_to(refusal::refused(caller, &answered.answer)));
            }
            (Answer::Refused { refusal: Refusal::HoldTooLong { most, .. }, .. }, Some(_))
                if most.0 > 0 && terms.hold_ttl().is_some() && !is_pending =>
            {
                let detail = format!("The longest hold counts from the first order that was replaced, so {most} are left. Ask for less.");
                return Err(refusal::refused(caller, &answered.answer).with(|problem| problem.detail = detail.into()));
            }
            (Answer::Refused { refusal: Refusal::InLine { .. }, .. }, _) if is_offer => {
                let detail =
                    "A buyer who is earlier in the queue waits for that. The offer is unchanged: keep it, or choose something else.";
                return Err(refusal::refused(caller, &answered.answer).with(|problem| problem.detail = detail.into()));
            }
            _ => return Ok(Changed { answered, is_offer, added: read.shown }),
        }
    }
    Err(find::behind())
}

/// Reads and checks what applying the entry cannot, because it reads no history.
async fn read_for<P: Port>(caller: &Caller<P>, order: &OrderRequest<'_>, terms: &Terms) -> Result<ReadForChange, Reply> {
    let mut read = match terms.options.replaces() {
        Some(old) => about_old(caller, old, order, terms).await?,
        None => ReadForChange::default(),
    };
    // An import has an id of its own against repeats, and another shop's payments may be any text.
    let entered = terms.options.payment().filter(|_| !terms.options.is_import() && caller.port.inventory().keeps_books());
    if let Some(payment) = entered {
        match buyer_orders::usage(caller, &order.buyer, payment, read.chain.clone()).await? {
            Usage::Free(option) => read.options.extend(option),
            Usage::Taken(detail) => {
                return Err(Reply::new(ProblemType::OrderState, detail).with(|problem| problem.pointer = Some("/entered/payment".into())));
            }
        }
    }
    Ok(read)
}

/// Reads the order `old`, and checks that `new` may replace it.
async fn about_old<P: Port>(caller: &Caller<P>, old: OrderRef, new: &OrderRequest<'_>, terms: &Terms) -> Result<ReadForChange, Reply> {
    let (mut found, mut forgotten) = read_old(caller, old, terms.any_age).await?;
    if found.order.node != BY_THE_LINE {
        caller.may_change()?;
    }
    // `if_units` is how many units the caller saw in the old order. Orders only lose units, so if this node sees more, it may have missed a
    // partial return. Catch up and read again.
    if terms.if_units.is_some_and(|seen| found.units() > seen.into()) {
        caller.port.linearize().await.map_err(problem::of_unavailable)?;
        (found, forgotten) = read_old(caller, old, terms.any_age).await?;
    }
    let mut read = ReadForChange { options: vec![exchange::former(caller, &found, &forgotten)], ..ReadForChange::default() };
    // Skip the checks for an order that has ended: apply refuses it with a more useful problem.
    if matches!(found.status, Status::Released | Status::Cancelled) {
        return Ok(read);
    }
    let (at, keeps_books) = (|refusal: Reply| refusal.at(found.index, found.stamp), caller.port.inventory().keeps_books());
    let (is_paid, may_wait) = (found.status == Status::Confirmed, keeps_books && may_wait(caller, &found, new, terms));
    let is_exchange = is_paid && (may_wait || confirms(terms));
    // An import is no form: it says what the order has in another shop.
    let must_say = keeps_books && is_exchange && !terms.options.is_import();
    check_units(&found, terms.if_units.map(Into::into), must_say).map_err(at)?;
    check_names(caller, &found, &new.lines).map_err(at)?;
    let earlier = Side::before(caller, &found).await?;
    if earlier.orders.len() + 1 >= MAX_CHAIN_ORDERS {
        let advice = if found.order.node == BY_THE_LINE { "Keep this order as it is" } else { "End this order, and place a new one" };
        let detail = format!("A chain of replacements has at most {MAX_CHAIN_ORDERS} orders. {advice}.");
        return Err(at(Reply::new(ProblemKind::ChainTooLong, detail).with(|problem| problem.limit = Some(MAX_CHAIN_ORDERS as u64))));
    }
    read.chain = earlier.orders.iter().map(|found| found.order.at).chain([old]).collect();
    read.would_wait = may_wait && !is_paid;
    read.options.extend(terms.hold_ttl().map(|_| OrderOption::CartBegan(earlier.began(&found))));
    if is_exchange && keeps_books {
        read.shown = exchange::inherited(&found, &terms.options);
    }
    if is_exchange && may_wait {
        if terms.names_restock {
            return Err(Reply::malformed_at("/restock", "Only an exchange that is confirmed at once can have restock. Leave it out."));
        }
        read.shown.push(OrderOption::Pending(old));
    } else if is_exchange {
        read.options.extend(exchange::money(caller, &found, &earlier, &new.lines, &terms.options).await?.iter().cloned());
    } else if keeps_books && confirms(terms) {
        // If the order is paid by now, its exchange needs the books.
        read.options.push(OrderOption::BooksRead(found.index));
    }
    if terms.confirm && !terms.names_restock {
        read.options.extend(house::to_block(caller, &found).await?);
    }
    Ok(read)
}

fn confirms(terms: &Terms) -> bool {
    terms.confirm || terms.hold_ttl() == Some(Millis(0))
}

/// Whether `new` is a pending exchange if `old` is paid. A page that changes the offer of a line knows no surcharge, and may have no token.
fn may_wait<P: Port>(caller: &Caller<P>, old: &Found, new: &OrderRequest<'_>, terms: &Terms) -> bool {
    let is_of_shop = matches!(caller.identity_or_nobody(), Identity::Key { .. }) || !terms.options.value().is_empty();
    !confirms(terms) && !terms.if_held && *old.order.buyer == *new.buyer && (old.order.node != BY_THE_LINE || is_of_shop)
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

/// If the order has returned units, a form without `if_units` may be older than that. It is refused if it `must_say`.
fn check_units(old: &Found, if_units: Option<u64>, must_say: bool) -> Result<(), Reply> {
    let now = old.units();
    let detail = match if_units {
        Some(seen) if seen != now && !planted::is(Planted::IgnoreIfUnits) => {
            format!("The number of units in the order to replace is {now}, not {seen}. Read it again: a part may have been refunded.")
        }
        None if must_say && old.accepted_lines() != &old.order.lines[..] => {
            format!("The order to replace has returned units, and has {now} left. Read it again, and send if_units.")
        }
        Some(_) | None => return Ok(()),
    };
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
async fn explain<P: Port>(caller: &Caller<P>, old: OrderRef, (at_any_age, is_pending): (bool, bool), answer: Answer) -> Reply {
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
    let hold = caller.port.inventory().pending_exchange_of(old).filter(|_| is_pending).zip(caller.id_codec().ok());
    let of_old =
        |detail: String| instead(why).with(|problem| (problem.detail, problem.pointer) = (detail.into(), Some("/replaces".into())));
    match (why, found.status) {
        (Refusal::OrderState { status: Status::Confirmed }, _) if let Some((hold, id_codec)) = hold => {
            of_old(format!("The order {} waits to replace this one. Confirm or release it first.", id_codec.order_id(hold)))
        }
        (Refusal::OrderState { status: Status::Held { .. } }, _) if found.pending().is_some() => {
            of_old("The order to replace is a pending exchange. Release it, and exchange the paid order again.".to_owned())
        }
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
