//! What a request asks for. The stored [`Request`] is frozen, so newer commands are older variants with certain options: a `Confirm` may
//! also record a refund, or honour an order. [`Action::of`] is the only place that tells them apart.

use crate::state::tables::records::Phase;
use crate::{
    ChangePlace, Join, LogIndex, OrderOptions, OrderRequest, Part, Passes, PlaceRef, RefundDue, Request, SkuId, Stamp, TakeBack, Transition,
};

/// A decoded request, with one variant for each command. It borrows from the request, and is never stored.
#[derive(Clone, Copy)]
pub(super) enum Action<'a> {
    Order(NewOrder<'a>),
    /// An ordinary order with an entry in the audit log.
    BoxOfficeSale(NewOrder<'a>),
    /// An order that replaces another, takes house seats, is entered by staff, or comes back after a restore.
    Change(NewOrder<'a>),
    Confirm(&'a Transition<'a>),
    /// Confirms a hold that replaces a paid order.
    ConfirmExchange(&'a Transition<'a>),
    /// Records the refund of a payment that a confirm has refused.
    RecordRefund(&'a Transition<'a>, &'a RefundDue),
    /// Staff confirm an expired order, and pass these rules.
    Honour(&'a Transition<'a>, Passes),
    Release(&'a Transition<'a>),
    Extend(&'a Transition<'a>),
    Cancel(&'a Transition<'a>),
    /// A cancel whose units, or whose house seats, stay off sale.
    CancelAndWriteOff(&'a Transition<'a>),
    /// A release or a cancel that carries out the decision of a call-off in this entry.
    ForCallOff(&'a Request<'a>, LogIndex),
    /// Undoes an import.
    TakeBack(&'a Transition<'a>, &'a TakeBack),
    /// A partial return of an order that must be in this phase.
    ReturnPart(&'a Part<'a>, Phase),
    /// A node gives units of its slice back.
    ReturnUnits(SkuId, u64),
    Join(&'a Join<'a>),
    Leave {
        place: PlaceRef,
        apply_before: Stamp,
    },
    ChangePlace(&'a ChangePlace),
    /// A request other than an order, with options that it may not have.
    Malformed,
}

/// An order with its options.
#[derive(Clone, Copy)]
pub(in crate::state) struct NewOrder<'a> {
    pub(in crate::state) request: &'a OrderRequest<'a>,
    pub(in crate::state) options: &'a OrderOptions,
    /// If not, the order is refused, but only after its idempotency key was looked up.
    pub(in crate::state) are_options_valid: bool,
}

impl<'a> Action<'a> {
    #[inline]
    pub(super) fn of(request: &'a Request<'a>) -> Self {
        let (bare, options) = (request.bare(), request.options());
        let are_options_valid = options.fit(bare);
        match bare {
            Request::Order(request) if options.is_change() => Self::Change(NewOrder { request, options, are_options_valid }),
            Request::Order(request) if options.audited().is_some() => Self::BoxOfficeSale(NewOrder { request, options, are_options_valid }),
            Request::Order(request) => Self::Order(NewOrder { request, options, are_options_valid }),
            Request::OrderWith(_) | Request::With(_) => unreachable!("options do not nest"),
            _ if !are_options_valid => Self::Malformed,
            Request::Confirm(step) if options.pending().is_some() => Self::ConfirmExchange(step),
            Request::Confirm(step) if let Some(refund) = options.refund() => Self::RecordRefund(step, refund),
            Request::Confirm(step) if let Some(passes) = options.honour() => Self::Honour(step, passes),
            Request::Confirm(step) => Self::Confirm(step),
            Request::Release(_) | Request::Cancel(_) | Request::CancelPart(_) if let Some(decided) = options.for_call_off() => {
                Self::ForCallOff(bare, decided)
            }
            Request::Release(step) => Self::Release(step),
            Request::Extend(step) => Self::Extend(step),
            Request::Cancel(step) if let Some(back) = options.take_back() => Self::TakeBack(step, back),
            Request::Cancel(step) if options.writes_off() || !options.house_seats().is_empty() => Self::CancelAndWriteOff(step),
            Request::Cancel(step) => Self::Cancel(step),
            Request::ReleasePart(part) => Self::ReturnPart(part, Phase::Held),
            Request::CancelPart(part) => Self::ReturnPart(part, Phase::Confirmed),
            Request::Return { sku, units } => Self::ReturnUnits(*sku, *units),
            Request::Join(join) => Self::Join(join),
            Request::Leave { place, apply_before } => Self::Leave { place: *place, apply_before: *apply_before },
            Request::ChangePlace(change) => Self::ChangePlace(change),
        }
    }
}
