//! The requests of a catch-up. Each is the ordinary one with [`OrderOption::Repeats`], and is left out if the cluster has its result.

use holdfast_api::{NewLine, ProblemKind};
use holdfast_inventory::catch_up::{Begun, CatchUpCommand};
use holdfast_inventory::{
    Answer, Command, CommandOutcome, OperatorCommand, OrderLine, OrderOption, OrderOptions, OrderRef, Passes, SeatPreference, Seated,
    Status, Who,
};

use super::Brought;
use crate::app::App;
use crate::gate::Caller;
use crate::limits::MAX_ANY_AGE_TRIES;
use crate::orders::find::{self, Found};
use crate::orders::order_json::lines_to_api;
use crate::orders::part::Returned;
use crate::orders::refunds::Reading;
use crate::orders::step::{Step, StepBody};
use crate::orders::terms::Terms;
use crate::orders::{buyer_request, honour, refusal, replace, transition};
use crate::port::Port;
use crate::reply::Reply;
use crate::reply::problem::of_unavailable;

/// The author in the audit log.
pub(super) fn audited() -> OrderOption {
    OrderOption::Audited(Who::new("catch-up"))
}

/// Finds an order whose id may be of a time that this cluster has not reached.
pub(super) async fn read<P: Port>(caller: &Caller<P>, order: OrderRef) -> Result<Found, Reply> {
    let is_issued = order.index <= caller.port.inventory().last_index();
    if is_issued { find::find_whole(caller, order).await } else { Err(find::unknown(caller)) }
}

/// Places a lost order under its old id.
pub(super) async fn begin<P: Port>(caller: &Caller<P>, begun: &Begun, event: Option<OrderRef>) -> Brought {
    if caller.port.inventory().restores().has(begun.order) {
        return Ok(false);
    }
    let (mut options, confirm) = (begun.options.clone(), begun.options.hold_ttl().is_none());
    options.extend([OrderOption::Was(begun.order), OrderOption::Repeats(event)]);
    options.extend(confirm.then(audited));
    let mut if_units = None;
    if let Some(old) = begun.replaces.map(|old| caller.port.restores().current(old)) {
        if_units = read(caller, old).await?.units().try_into().ok();
        options.set(OrderOption::Replaces(old));
        options.extend(begun.waits.then_some(OrderOption::Pending(old)));
    }
    let terms = Terms { confirm, options, any_age: true, names_restock: true, if_units, if_held: !confirm, ..Terms::default() };
    let (key, apply_before) = (format!("catch-up-{}-{}", begun.order.index, begun.order.position), caller.deadline(None)?.apply_before);
    let request = buyer_request::order(caller, &key, &begun.buyer, begun.lines.clone(), &terms, apply_before)?;
    match replace::submit(caller, request, &terms).await?.answered.answer {
        Answer::Accepted { .. } => Ok(true),
        Answer::Replayed { .. } => Ok(false),
        answer => Err(refusal::refused(caller, &answer)),
    }
}

/// Confirms an order with these options, also if it has expired. Seats among them count only then.
pub(super) async fn pay<P: Port>(caller: &Caller<P>, order: OrderRef, mut options: OrderOptions, event: Option<OrderRef>) -> Brought {
    options.set(OrderOption::Repeats(event));
    for _ in 0..MAX_ANY_AGE_TRIES {
        let (found, deadline) = (read(caller, order).await?, caller.deadline(None)?);
        match found.status {
            Status::Confirmed | Status::Cancelled
                if found.order.is_erased() || options.payment().is_none_or(|payment| found.options().payment() == Some(payment)) =>
            {
                return Ok(false);
            }
            Status::Expired => {
                let mut options = options.clone();
                options.extend([OrderOption::Honour(Passes::ALL), audited()]);
                if honour::submit(caller, &Reading::of(caller, order).await?, deadline, options).await? {
                    return Ok(true);
                }
            }
            _ => {
                let options = options.only(|option| !matches!(option, OrderOption::SeatPreferences(_)));
                return confirm(caller, &found, StepBody { options, ..StepBody::default() }).await;
            }
        }
    }
    Err(find::behind())
}

/// The ordinary confirm. A refusal succeeds too if the order has the payment now, or a record refunds it that needs no person.
pub(super) async fn confirm<P: Port>(caller: &Caller<P>, found: &Found, mut body: StepBody) -> Brought {
    let order = found.order.at;
    body.if_units = found.units().try_into().ok();
    let Err(refusal) = Box::pin(transition::take(caller, order, caller.deadline(None)?, Step::Confirm, &body)).await else {
        return Ok(true);
    };
    let is_refunded = body.has_not_bought && refusal.refund.as_ref().is_some_and(|record| record.check.is_none() && !record.only_here);
    // An order that was replaced or cancelled records its first payment, and refuses the confirm nevertheless. An expired one notes the
    // payment that it has refused.
    let has_it = |id| found.status != Status::Expired && caller.port.inventory().is_paid_by(order, id) == Some(true);
    if is_refunded || body.options.payment().is_some_and(has_it) { Ok(true) } else { Err(refusal) }
}

/// Releases or cancels an order, or the part of it that `body` names.
pub(super) async fn give_back<P: Port>(
    caller: &Caller<P>,
    order: OrderRef,
    step: Step,
    mut body: StepBody,
    event: Option<OrderRef>,
) -> Brought {
    let (found, hashes) = (read(caller, order).await?, caller.id_codec()?.hashes);
    let is_known = match &body.part {
        // The names of its seats may be gone by now.
        Some(part) => event.is_some() && caller.port.inventory().find_part_key(part.key_hash(&hashes, &found.order.buyer)).is_some(),
        None => !found.status.is_live() && (step == Step::Release || found.status == Status::Cancelled),
    };
    if is_known {
        return Ok(false);
    }
    body.options.set(OrderOption::Repeats(event));
    body.any_age = step == Step::Cancel;
    Ok(transition::take(caller, order, caller.deadline(None)?, step, &body).await?.changed)
}

/// The partial return of these units. Without its plan, a return has named no seats.
pub(super) fn part<P: Port>(app: &App<P>, key: String, lines: &[OrderLine], seats: &[Seated]) -> Returned {
    let has_plan = |seated: &&Seated| app.names.seating(seated.map, || app.port.inventory()).is_some_and(|it| !it.plan.is_removed());
    let seats: Vec<Seated> = seats.iter().filter(has_plan).cloned().collect();
    let named = lines_to_api(lines, &seats, &app.names.covering(lines, &seats, || app.port.inventory())).into_iter().map(|shown| {
        let mut line = NewLine::new(shown.sku, shown.quantity);
        line.seats = shown.seats.into_iter().map(Into::into).collect();
        line
    });
    Returned { key, lines: named.collect() }
}

pub(super) fn is_held<P: Port>(app: &App<P>, order: OrderRef) -> bool {
    app.port.inventory().order(order).is_some_and(|now| now.content.is_some())
}

/// Lets the holds expire that keep an order from these `lines` and `named` seats.
pub(super) async fn make_room<P: Port>(
    caller: &Caller<P>,
    lines: &[OrderLine],
    named: &[SeatPreference],
    except: Option<OrderRef>,
) -> Result<(), Reply> {
    let holds = caller.port.inventory().holds_in_the_way(lines, named, except);
    for hold in holds {
        expire(caller, hold, None).await?;
    }
    Ok(())
}

/// Lets an order expire if it is held.
pub(super) async fn expire<P: Port>(caller: &Caller<P>, order: OrderRef, event: Option<OrderRef>) -> Brought {
    if is_held(caller, order) { command(caller, CatchUpCommand::Expire { order, event }).await } else { Ok(false) }
}

/// Proposes a command without an audit entry of its own.
pub(super) async fn command<P: Port>(caller: &Caller<P>, command: CatchUpCommand) -> Brought {
    let command = Command::Operate(Box::new(OperatorCommand::CatchUp(command)));
    let refusal = match caller.port.operate(command).await.map_err(of_unavailable)?.2 {
        CommandOutcome::Sku(Ok(done)) => return Ok(!done.replayed),
        CommandOutcome::Upkeep(Ok(done)) => return Ok(done.changed),
        CommandOutcome::Sku(Err(refusal)) => refusal.to_string(),
        CommandOutcome::Upkeep(Err(refusal)) => refusal.to_string(),
        _ => return Err(Reply::internal()),
    };
    Err(Reply::new(ProblemKind::CatchUpState, refusal))
}
