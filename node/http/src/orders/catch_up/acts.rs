//! The requests of a catch-up. Each is the ordinary one with [`OrderOption::Repeats`], and is left out if the cluster has its result.

use holdfast_api::{NewLine, ProblemKind};
use holdfast_inventory::catch_up::{Begun, CatchUpCommand};
use holdfast_inventory::{
    Answer, Command, CommandOutcome, OperatorCommand, OrderLine, OrderOption, OrderOptions, OrderRef, Passes, Seated, Status, Who,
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
                let body = StepBody { options, if_units: found.units().try_into().ok(), ..StepBody::default() };
                let confirmed = transition::take(caller, order, deadline, Step::Confirm, &body).await;
                // An order that was replaced or cancelled records its first payment, and refuses the confirm nevertheless.
                let has_it = || body.options.payment().is_some_and(|id| caller.port.inventory().is_paid_by(order, id) == Some(true));
                return confirmed.map(|_| true).or_else(|refusal| if has_it() { Ok(true) } else { Err(refusal) });
            }
        }
    }
    Err(find::behind())
}

/// Releases or cancels an order, or the part of it that `body` names.
pub(super) async fn give_back<P: Port>(
    caller: &Caller<P>,
    order: OrderRef,
    step: Step,
    mut body: StepBody,
    event: Option<OrderRef>,
) -> Brought {
    let status = read(caller, order).await?.status;
    if body.part.is_none() && !status.is_live() && (step == Step::Release || status == Status::Cancelled) {
        return Ok(false);
    }
    body.options.set(OrderOption::Repeats(event));
    body.any_age = step == Step::Cancel;
    Ok(transition::take(caller, order, caller.deadline(None)?, step, &body).await?.changed)
}

/// The partial return of these units.
pub(super) fn part<P: Port>(app: &App<P>, key: String, lines: &[OrderLine], seats: &[Seated]) -> Returned {
    let named = lines_to_api(lines, seats, &app.names.covering(lines, seats, || app.port.inventory())).into_iter().map(|shown| {
        let mut line = NewLine::new(shown.sku, shown.quantity);
        line.seats = shown.seats.into_iter().map(Into::into).collect();
        line
    });
    Returned { key, lines: named.collect() }
}

pub(super) fn is_held<P: Port>(app: &App<P>, order: OrderRef) -> bool {
    app.port.inventory().order(order).is_some_and(|now| now.content.is_some())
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
