//! Checks changes and reads of existing orders: what was answered is in the ledger (I5, I6, I16), and each change in the ledger was
//! requested (I7).

use holdfast_api::{OrderStatus, ProblemType};

use super::call::{Asked, Call, Heard, Step};
use super::cancels;
use super::case::Case;
use super::judgement::{Invariant, Judgement};
use super::names::Name;
use super::replay::Phase;

/// A step that may have been applied, and when it was requested.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Cause {
    order: Name,
    step: Step,
    began_us: u64,
}

/// Every step that may have been applied, by order and step.
pub(super) struct Causes(Vec<Cause>);

impl Causes {
    /// When the first call for this step began.
    pub(super) fn first_us(&self, order: Name, step: Step) -> Option<u64> {
        let at = self.0.partition_point(|cause| (cause.order, cause.step) < (order, step));
        self.0.get(at).filter(|cause| (cause.order, cause.step) == (order, step)).map(|cause| cause.began_us)
    }
}

/// The step that leads to a status; `None` if no client can request it.
pub(super) fn step_to(status: OrderStatus) -> Option<Step> {
    match status {
        OrderStatus::Confirmed => Some(Step::Confirm),
        OrderStatus::Released => Some(Step::Release),
        OrderStatus::Cancelled => Some(Step::Cancel),
        OrderStatus::Held | OrderStatus::Expired => None,
    }
}

/// Checks every step and read, and returns the steps that may have been applied.
pub(super) fn check(case: &Case<'_>, judgement: &mut Judgement) -> Causes {
    let mut causes = Vec::new();
    for (position, call) in case.history.calls().iter().enumerate() {
        let order = match call.asked {
            Asked::Step { order, step } => {
                if matches!(call.heard, Heard::Order { .. }) || call.heard.is_unknown() {
                    causes.push(Cause { order, step, began_us: call.began_us });
                }
                order
            }
            Asked::Read { order } => order,
            Asked::Order { .. } | Asked::Look { .. } | Asked::Adjust { .. } => continue,
        };
        check_answer(case, order, call, case.history.has_any_age(position), judgement);
    }
    for act in case.history.acts() {
        causes.extend(cancels::ended_by(case, act).map(|order| Cause { order, step: Step::Cancel, began_us: act.began_us }));
    }
    causes.sort_unstable();
    let causes = Causes(causes);
    for number in (0u32..).take(case.ledger.orders().len()) {
        for phase in case.replay.phases(number).iter().skip(1) {
            check_cause(case, phase, &causes, judgement);
        }
    }
    causes
}

fn check_answer(case: &Case<'_>, order: Name, call: &Call, has_any_age: bool, judgement: &mut Judgement) {
    let number = case.ledger.number(order);
    let has_window = !has_any_age && matches!(call.asked, Asked::Step { step: Step::Cancel, .. });
    match (call.heard, number) {
        (Heard::Order { id, .. }, _) if id != order => {
            judgement.violation(Invariant::I5, || format!("answered with a different order: {}", case.history.tell(call)));
        }
        (Heard::Order { .. }, None) => {
            judgement.violation(Invariant::I5, || format!("answered with an order that is not in the ledger: {}", case.history.tell(call)));
        }
        (Heard::Order { index, content, .. }, Some(number)) if case.ledger.never_had(number, index, content) => {
            judgement.violation(Invariant::I5, || format!("different content: {}, {}", case.history.tell(call), case.describe(number)));
        }
        (Heard::Order { index, status, .. }, Some(number)) if !had(case, number, index, status) => {
            let is_read = matches!(call.asked, Asked::Read { .. });
            let invariant = if is_read { Invariant::I16 } else { Invariant::I5 };
            judgement.violation(invariant, || {
                format!("a status that it did not have at that index: {}, {:?}", case.history.tell(call), case.replay.phases(number))
            });
        }
        (Heard::Order { index, .. }, Some(number)) if !was_taken(case, number, index, call.asked) => {
            judgement.violation(Invariant::I5, || {
                format!("acknowledged but not applied: {}, {:?}", case.history.tell(call), case.replay.phases(number))
            });
        }
        (Heard::Refused { problem: problem @ (ProblemType::OrderState | ProblemType::HoldExpired), index, .. }, Some(number))
            if index.is_none_or(|index| !may_refuse(case, number, index, call.asked, problem)) =>
        {
            judgement.violation(Invariant::I6, || {
                format!(
                    "refused for a status that it did not have at that index: {}, {:?}",
                    case.history.tell(call),
                    case.replay.phases(number)
                )
            });
        }
        (Heard::Refused { problem: ProblemType::UnknownOrder, index, .. }, Some(number))
            if !(has_window && index.is_some_and(|index| cancels::may_be_too_old(case, number, index, call.ended_us))) =>
        {
            judgement.violation(Invariant::I6, || {
                format!("an existing order is called unknown: {}, {}", case.history.tell(call), case.describe(number))
            });
        }
        _ => {}
    }
}

/// Whether a response at `index` may show order `number` with `status`. A hold past its deadline may be shown as expired before the ledger
/// says so.
fn had(case: &Case<'_>, number: u32, index: u64, status: OrderStatus) -> bool {
    let is_told =
        |is: OrderStatus| is == status || (is, status) == (OrderStatus::Held, OrderStatus::Expired) && may_be_over(case, number, index);
    case.replay.phases_at(number, index).iter().any(|phase| is_told(phase.status))
}

/// Whether a hold may have ended by `index`. A hold ends at its deadline; the ledger shows it a little later, when a log entry expires it.
fn may_be_over(case: &Case<'_>, number: u32, index: u64) -> bool {
    case.hold_terms.deadline_ms(case.order(number)).is_some_and(|until| until <= case.latest_ms(index))
}

/// Whether the ledger has the requested step at or before `index`. Always true for reads and extensions, which the ledger does not show.
fn was_taken(case: &Case<'_>, number: u32, index: u64, asked: Asked) -> bool {
    let Asked::Step { step, .. } = asked else { return true };
    step == Step::Extend || case.replay.phases(number).iter().any(|phase| phase.index <= index && step_to(phase.status) == Some(step))
}

/// Whether the status of order `number` at `index` justifies refusing the step in `asked` with `problem`.
fn may_refuse(case: &Case<'_>, number: u32, index: u64, asked: Asked, problem: ProblemType) -> bool {
    use OrderStatus::{Cancelled, Confirmed, Expired, Held, Released};
    let Asked::Step { step, .. } = asked else { return false };
    let refusing: &[OrderStatus] = match (problem, step) {
        (ProblemType::HoldExpired, Step::Confirm | Step::Extend) => &[Expired],
        (ProblemType::OrderState, Step::Confirm) => &[Released, Cancelled],
        (ProblemType::OrderState, Step::Release) => &[Confirmed, Expired, Cancelled],
        (ProblemType::OrderState, Step::Cancel) => &[Held, Released, Expired],
        (ProblemType::OrderState, Step::Extend) => &[Confirmed, Released, Cancelled],
        _ => &[],
    };
    refusing.iter().any(|status| had(case, number, index, *status))
}

fn check_cause(case: &Case<'_>, phase: &Phase, causes: &Causes, judgement: &mut Judgement) {
    let Some(step) = step_to(phase.status) else { return };
    if causes.first_us(case.order(phase.order).id, step).is_none() {
        judgement.violation(Invariant::I7, || format!("no client asked for {phase:?} of {}", case.describe(phase.order)));
    }
}
