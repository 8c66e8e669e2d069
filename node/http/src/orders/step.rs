//! The four steps of an order, what differs between them, their bodies and their result.

use std::sync::Arc;

use holdfast_api::{Paid, RefundRecord};
use holdfast_inventory::{LogIndex, Order, OrderOptions, OrderRef, Refusal, Request, Seated, SkuId, Stamp, Status, Transition};

use super::part::Returned;
use super::{CANCEL_ORDER, CONFIRM_ORDER, EXTEND_ORDER, RELEASE_ORDER};
use crate::spec::Call;

/// A step in the life of an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Step {
    Confirm,
    Release,
    Cancel,
    Extend,
}

impl Step {
    /// Parses the last segment of a step's URL path, such as `confirm`.
    pub(crate) fn named(step: &str) -> Option<Self> {
        match step {
            "confirm" => Some(Self::Confirm),
            "release" => Some(Self::Release),
            "cancel" => Some(Self::Cancel),
            "extend" => Some(Self::Extend),
            _ => None,
        }
    }

    /// The definition of this step's endpoint.
    pub(crate) fn call(self) -> &'static Call {
        match self {
            Self::Confirm => &CONFIRM_ORDER,
            Self::Release => &RELEASE_ORDER,
            Self::Cancel => &CANCEL_ORDER,
            Self::Extend => &EXTEND_ORDER,
        }
    }

    /// The Desk's request for the step.
    pub(super) fn request(self, transition: Transition<'static>) -> Request<'static> {
        match self {
            Self::Confirm => Request::Confirm(transition),
            Self::Release => Request::Release(transition),
            Self::Cancel => Request::Cancel(transition),
            Self::Extend => Request::Extend(transition),
        }
    }

    /// Decides this step for an order that the state has forgotten, from its `status` in the order log. `Ok` means that the order already
    /// has the status that the step asks for. Anything else is refused, because only a cancel with `any_age` can change such an order.
    pub(super) fn on_forgotten(self, status: Status) -> Result<(), Refusal> {
        match (self, status) {
            (Self::Confirm, Status::Confirmed) | (Self::Release, Status::Released) | (Self::Cancel, Status::Cancelled) => Ok(()),
            (Self::Confirm, Status::Expired) => Err(Refusal::HoldExpired { refund_required: true }),
            (Self::Extend, Status::Expired) => Err(Refusal::HoldExpired { refund_required: false }),
            // The confirmed order is too old to cancel. The second pattern cannot occur, because the state never forgets a held order.
            (Self::Cancel, Status::Confirmed) | (_, Status::Held { .. }) => Err(Refusal::UnknownOrder),
            _ => Err(Refusal::OrderState { status }),
        }
    }
}

/// The parsed body of a step.
#[derive(Default)]
pub(crate) struct StepBody {
    pub(super) part: Option<Returned>,
    pub(super) any_age: bool,
    /// Whether a cancel says what happens to all its units. Otherwise house seats are blocked again.
    pub(super) names_restock: bool,
    pub(super) options: OrderOptions,
    /// The units that the payment of a confirm was made for.
    pub(super) if_units: Option<u32>,
    /// The amounts of a confirm.
    pub(super) paid: Option<Paid>,
    /// Set if no time that a restore has lost can have sold the order for the payment of this confirm.
    pub(super) has_not_bought: bool,
    pub(super) money: Money,
    /// The time until which an extension is to last.
    pub(super) until: Option<Stamp>,
}

/// What a cancel says about the money of its units.
#[derive(Default)]
pub(super) enum Money {
    #[default]
    Due,
    /// It has left already: that of this payment, or of all.
    Settled(Option<Box<str>>),
    /// That of the payment for this order of the chain has left already. Its notice may not have come.
    SettledFor(OrderRef),
}

/// An order after a step.
pub(crate) struct Stepped {
    pub(crate) order: Arc<Order>,
    pub(crate) seats: Vec<Seated>,
    pub(super) retired: Vec<SkuId>,
    pub(crate) status: Status,
    /// Whether the step changed anything.
    pub(crate) changed: bool,
    /// Whether this is the retry of a partial return that was already applied under the same idempotency key.
    pub(super) replayed: bool,
    /// The order's options that the response repeats, such as its reference, and the request's payment.
    pub(super) options: OrderOptions,
    pub(crate) index: LogIndex,
    pub(crate) stamp: Stamp,
    /// The refund that the step has made due.
    pub(super) refund: Option<Box<RefundRecord>>,
}
