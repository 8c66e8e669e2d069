//! The requests of a batch, and their dispatcher. A request that belongs to a feature goes straight to that feature.
//!
//! | file | holds |
//! |---|---|
//! | `batch` | applying a node's requests at most once |
//! | `action` | which command a request stands for |
//! | `order`, `basket` | a new order; the validation of its lines |
//! | `confirm`, `late_confirm`, `release`, `extend`, `cancel` | one file for each step of an order |
//! | `transition`, `audit` | what all steps share; their entries in the audit log |
//! | `pending` | the units of a hold that waits to replace a paid order |
//! | `refund` | the record of a refund |
//! | `forgotten` | cancels at any age |
//! | `return_units` | a node gives units of its slice back |

pub(in crate::state) mod action;
mod audit;
pub(in crate::state) mod basket;
pub(in crate::state) mod batch;
mod cancel;
mod confirm;
mod extend;
mod forgotten;
mod late_confirm;
pub(in crate::state) mod order;
pub(in crate::state) mod pending;
pub(in crate::state) mod refund;
mod release;
mod return_units;
pub(in crate::state) mod transition;

use crate::state::Inventory;
use crate::state::batch_hashes::RequestHashes;
use crate::state::entry::EntryContext;
use crate::{Outcome, Refusal, Request};
use action::Action;
use batch::Proposer;

impl Inventory {
    #[inline]
    fn request(&mut self, cx: &mut EntryContext, proposer: Proposer, request: &Request<'_>, hashes: RequestHashes) -> Outcome {
        let options = request.options();
        // No node proposes a request above the cluster's level. Refuse it anyway: snapshots at this level would omit its records.
        if request.since() > self.level {
            return Outcome::Refused(Refusal::UnknownOrder);
        }
        if options.is_change() && !cx.has_room_for_change() {
            return Outcome::Refused(Refusal::Capacity { of_buyer: false });
        }
        match Action::of(request) {
            Action::Order(new) => self.place_order(cx, proposer, new, hashes),
            Action::BoxOfficeSale(new) => self.sell_at_box_office(cx, proposer, new, hashes),
            Action::Change(new) => self.replace(cx, proposer, new, hashes),
            Action::Confirm(step) => self.confirm(cx, proposer, step, options),
            Action::ConfirmExchange(step) => self.confirm_exchange(cx, step, options).unwrap_or_else(Outcome::Refused),
            Action::RecordRefund(step, refund) => self.record_refused(cx, step, options, refund).unwrap_or_else(Outcome::Refused),
            Action::Honour(step, passes) => self.honour(cx, proposer, step, options, passes).unwrap_or_else(Outcome::Refused),
            Action::Release(step) => self.release(cx, step, options),
            Action::Extend(step) => self.extend(cx, step, options),
            Action::Cancel(step) => self.cancel(cx, step, options),
            Action::CancelAndWriteOff(step) => self.cancel_and_write_off(cx, step, options),
            Action::ForCallOff(step, decided) => self.step_of_call_off(cx, step, decided, options),
            Action::TakeBack(step, back) => self.take_back(cx, step, options, back).unwrap_or_else(Outcome::Refused),
            Action::ReturnPart(part, phase) => self.return_part(cx, part, phase, options),
            Action::ReturnUnits(sku, units) => self.return_units(cx, proposer, sku, units),
            Action::Join(join) => self.join(cx, join, options),
            Action::Leave { place, apply_before } => self.leave(cx, place, apply_before, options.author()),
            Action::ChangePlace(change) => self.change_place(cx, change, options),
            Action::Malformed => Outcome::Refused(Refusal::UnknownOrder),
        }
    }
}
