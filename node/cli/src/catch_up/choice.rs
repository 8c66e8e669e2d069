//! Which of a backup's later steps are repeated. Only operators' changes can be left out, and with a call-off what it has done
//! to orders.

use std::num::ParseIntError;

use holdfast_api::Time;
use holdfast_inventory::LogIndex;
use holdfast_inventory::catch_up::{Change, Later, Step};
use serde::Serialize;

use crate::failure::Failure;

/// One value of `--without`. None stands for the word `none`.
pub(super) type Without = Option<u64>;

pub(super) fn read_without(text: &str) -> Result<Without, ParseIntError> {
    if text == "none" { Ok(None) } else { text.parse().map(Some) }
}

/// The steps to repeat, and what the operator sees of them.
#[derive(Default, Serialize)]
pub(super) struct Choice {
    #[serde(skip)]
    pub(super) chosen: Vec<Step>,
    /// The refusals of payments by a call-off that is left out. They follow the shop's payments, and refund only those that it has not named.
    #[serde(skip)]
    pub(super) refusals: Vec<Step>,
    pub(super) steps: Counts,
    pub(super) acts: Vec<Act>,
    /// The cancels of paid units that are left out with their call-off.
    pub(super) cancels_left_out: u64,
    /// Whether the mistake may be among the changes, and nobody has said which it is.
    #[serde(skip)]
    pub(super) is_open: bool,
}

#[derive(Default, Serialize)]
pub(super) struct Counts {
    pub(super) orders: u64,
    pub(super) payments: u64,
    /// Expiries, releases, cancels and partial returns.
    pub(super) returns: u64,
    pub(super) refusals: u64,
    pub(super) changes: u64,
}

/// An operator's change.
#[derive(Serialize)]
pub(super) struct Act {
    pub(super) index: u64,
    pub(super) at: Time,
    pub(super) who: Option<String>,
    #[serde(rename = "act")]
    pub(super) what: String,
    pub(super) left_out: bool,
}

impl Choice {
    /// Without any `asked` value, leaves out the change that directly follows the restored `point`: the restore has stopped before it.
    pub(super) fn new(later: Later, point: u64, asked: &[Without]) -> Result<Self, Failure> {
        let mut without: Vec<LogIndex> = asked.iter().flatten().copied().map(LogIndex).collect();
        if asked.is_empty() {
            without.extend(later.acts.first().filter(|act| act.at.index.0 == point + 1 && act.may_be_left_out).map(|act| act.at.index));
        }
        for index in &without {
            match later.acts.iter().find(|act| act.at.index == *index) {
                None => {
                    return Err(Failure::Usage(format!("--without {index}: the backup has no later change of an operator at that index")));
                }
                Some(act) if !act.may_be_left_out => {
                    return Err(Failure::Usage(format!("--without {index}: later steps need `{}`. Remove the SKU afterwards", act.action)));
                }
                Some(_) => {}
            }
        }
        let is_left_out = |index: LogIndex, cause: Option<LogIndex>| without.iter().any(|out| *out == index || Some(*out) == cause);
        let acts = later.acts.iter().map(|act| Act {
            index: act.at.index.0,
            at: Time(act.at.stamp.0),
            who: act.who.as_ref().map(ToString::to_string),
            what: act.action.to_string(),
            left_out: is_left_out(act.at.index, act.call_off),
        });
        let is_open = asked.is_empty() && without.is_empty() && later.acts.iter().any(|act| act.may_be_left_out);
        let mut choice = Self { acts: acts.collect(), is_open, ..Self::default() };
        for step in later.steps {
            // The entry of a change also has the expiries and offers of that moment, on which later steps build.
            let is_act = matches!(step.change, Change::Operate(_));
            let is_out = (is_act && without.contains(&step.entry)) || step.call_off.is_some_and(|cause| without.contains(&cause));
            match &step.change {
                change if !is_out => {
                    choice.steps.count(change);
                    choice.chosen.push(step);
                }
                Change::Record(_) => choice.refusals.push(step),
                Change::Return(returned) => choice.cancels_left_out += u64::from(returned.is_cancel),
                _ => {}
            }
        }
        Ok(choice)
    }
}

impl Counts {
    fn count(&mut self, change: &Change) {
        *match change {
            Change::Extend { .. } => return,
            Change::Begin(_) => &mut self.orders,
            Change::Pay { .. } => &mut self.payments,
            Change::Expire(_) | Change::Return(_) | Change::TakeBack(_) => &mut self.returns,
            Change::Record(_) => &mut self.refusals,
            Change::Operate(_) => &mut self.changes,
        } += 1;
    }
}

#[cfg(test)]
mod tests {
    use holdfast_inventory::catch_up::{LaterAct, Returned};
    use holdfast_inventory::{AuditAction, EntryAt, OrderOptions, OrderRef, RefundDue, RefundId, RefundReason, Stamp};

    use super::*;

    #[test]
    fn a_mistake_that_does_not_follow_the_point_must_be_named() {
        let chosen = |point, asked: &[Without]| {
            let (at, action) = (EntryAt { index: LogIndex(8), stamp: Stamp(1) }, AuditAction::new("sku call-off", "gig", ""));
            let mut later = Later::default();
            later.acts.push(LaterAct { at, who: None, action, may_be_left_out: true, call_off: None });
            Choice::new(later, point, asked).ok().map(|choice| (choice.acts[0].left_out, choice.is_open))
        };
        assert_eq!([chosen(7, &[]), chosen(5, &[Some(8)])], [Some((true, false)); 2]);
        assert_eq!([chosen(5, &[]), chosen(7, &[None])], [Some((false, true)), Some((false, false))]);
    }

    #[test]
    fn a_call_off_is_left_out_with_its_returns_and_its_refusals_come_last() {
        let (at, action) = (EntryAt { index: LogIndex(8), stamp: Stamp(1) }, AuditAction::new("sku call-off", "gig", ""));
        let [order, event] = [3, 9].map(|index| OrderRef { index: LogIndex(index), position: 0 });
        let returned =
            |is_cancel| Change::Return(Box::new(Returned { order, is_cancel, part: None, options: OrderOptions::NONE, settled: None }));
        let refusal = Change::Record(RefundDue::new(RefundId(1), order, RefundReason::CallOff).into());
        let mut later = Later::default();
        later.acts.push(LaterAct { at, who: None, action, may_be_left_out: true, call_off: None });
        let step = |change| Step { event, entry: event.index, call_off: Some(at.index), change };
        later.steps.extend([returned(true), returned(false), refusal].map(step));
        let choice = Choice::new(later, 7, &[]).unwrap();
        assert_eq!((choice.chosen.len(), choice.refusals.len(), choice.cancels_left_out), (0, 1, 1));
    }

    #[test]
    fn an_expiry_in_the_entry_of_the_mistake_is_repeated() {
        let (at, action) = (EntryAt { index: LogIndex(8), stamp: Stamp(1) }, AuditAction::new("sku adjust", "gig", ""));
        let [order, event] = [3, 8].map(|index| OrderRef { index: LogIndex(index), position: 0 });
        let mut later = Later::default();
        later.acts.push(LaterAct { at, who: None, action, may_be_left_out: true, call_off: None });
        later.steps.push(Step { event, entry: at.index, call_off: None, change: Change::Expire(order) });
        let choice = Choice::new(later, 7, &[]).unwrap();
        assert_eq!((choice.acts[0].left_out, choice.chosen.len(), choice.cancels_left_out), (true, 1, 0));
    }
}
