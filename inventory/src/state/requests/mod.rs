//! The requests of a batch, and their dispatcher. A request that belongs to a feature goes straight to that feature.
//!
//! | file | holds |
//! |---|---|
//! | `batch` | applying a node's requests at most once |
//! | `order`, `basket` | a new order; the validation of its lines |
//! | `confirm`, `late_confirm`, `release`, `extend`, `cancel` | one file for each step of an order |
//! | `transition`, `audit` | what all steps share; their entries in the audit log |
//! | `refund` | the record of a refund |
//! | `forgotten` | cancels at any age |
//! | `return_units` | a node gives units of its slice back |

mod audit;
use crate::state::Inventory;
use crate::state::batch_hashes::RequestHashes;
use crate::state::entry::EntryContext;
use crate::state::tables::records::Phase;
use crate::{Outcome, Refusal, Request};

pub(super) mod basket;
pub(super) mod batch;
mod cancel;
mod confirm;
mod extend;
mod forgotten;
mod late_confirm;
pub(super) mod order;
pub(super) mod refund;
mod release;
mod return_units;
pub(super) mod transition;

use batch::Proposer;

impl Inventory {
    #[inline]
    fn request(&mut self, cx: &mut EntryContext, proposer: Proposer, request: &Request<'_>, hashes: RequestHashes) -> Outcome {
        let (bare, options) = (request.bare(), request.options());
        match bare {
            // No node proposes a request above the cluster's level. Refuse it anyway: snapshots at this level would omit its records.
            _ if request.since() > self.level => Outcome::Refused(Refusal::UnknownOrder),
            _ if options.is_change() && !cx.has_room_for_change() => Outcome::Refused(Refusal::Capacity { of_buyer: false }),
            Request::Order(order_request) if options.is_change() => {
                self.replace(cx, proposer, order_request, (options, options.fit(bare)), hashes)
            }
            Request::Order(order_request) if options.audited().is_some() => {
                let outcome = self.place_order(cx, proposer, order_request, (options, options.fit(bare)), hashes);
                if let Outcome::Accepted { order, .. } = outcome {
                    self.audit(cx, options, "order box-office sale", order, order_request.lines.iter().copied());
                }
                outcome
            }
            Request::Order(order_request) => self.place_order(cx, proposer, order_request, (options, options.fit(bare)), hashes),
            Request::OrderWith(_) | Request::With(_) => unreachable!("options do not nest"),
            _ if !options.fit(bare) => Outcome::Refused(Refusal::UnknownOrder),
            Request::Confirm(step) if let Some(refund) = options.refund() => {
                self.record_refused(cx, step, options, refund).unwrap_or_else(Outcome::Refused)
            }
            Request::Confirm(step) if options.honour().is_some() => {
                self.honour(cx, proposer, step, options).unwrap_or_else(Outcome::Refused)
            }
            Request::Confirm(step) => self.confirm(cx, proposer, step, options),
            Request::Release(step) => self.release(cx, step, options),
            Request::Cancel(step) if let Some(back) = options.take_back() => {
                self.take_back(cx, step, options, back).unwrap_or_else(Outcome::Refused)
            }
            Request::Cancel(step) if options.writes_off() => self.cancel_and_write_off(cx, step, options),
            Request::Cancel(step) => self.cancel(cx, step, options),
            Request::Extend(step) => self.extend(cx, step, options),
            Request::Return { sku, units } => self.return_units(cx, proposer, *sku, *units),
            Request::ReleasePart(part) => self.return_part(cx, part, Phase::Held, options),
            Request::CancelPart(part) => self.return_part(cx, part, Phase::Confirmed, options),
            Request::Join(join) => self.join(cx, join, options.choices(), options.tag()),
            Request::Leave { place, apply_before } => self.leave(cx, *place, *apply_before, options.author()),
            Request::ChangePlace(change) => self.change_place(cx, change, options),
        }
    }
}
