//! Requests that a node sends in a batch, for buyers or for itself.
//!
//! These types exist only in the log and are serialized directly. Their layout is frozen: append variants, but never add a field.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};

use crate::name::RELEASED_NAME_BYTES;
use crate::{
    ChangePlace, Join, Level, MAX_NAME_BYTES, NodeId, OrderLines, OrderRef, PlaceChange, PlaceRef, Seq, SessionId, SkuId, Stamp, With,
};

/// The requests of one session in one entry. `apply` decides them in order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Batch<'a> {
    /// The session that proposes the batch.
    pub session: SessionId,
    /// Number of the batch within the session.
    pub seq: Seq,
    /// The requests, in the order in which they are applied.
    #[serde(borrow)]
    pub requests: Vec<Request<'a>>,
}

/// One request of a batch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Request<'a> {
    /// Buy units, or hold them.
    #[serde(borrow)]
    Order(OrderRequest<'a>),
    /// Confirm a held order. If the request carries a copy of the order (`Transition::content`), `apply` can also confirm an expired order,
    /// by taking its units again.
    Confirm(Transition<'a>),
    /// Give back all units of a held order.
    Release(Transition<'a>),
    /// Give back all units of a confirmed order. The request must carry a copy of the order (`Transition::content`). After the cancel
    /// window, it also needs [the option `Forgotten`](crate::OrderOption::Forgotten).
    Cancel(Transition<'a>),
    /// Extend a hold, once.
    Extend(Transition<'a>),
    /// Return units of the session's own slice to the pool.
    Return {
        /// The SKU whose units are returned.
        sku: SkuId,
        /// Number of units. If the slice has fewer, all of it is returned.
        units: u64,
    },
    /// The older serialized form of [`Request::With`], for an order that has only the options of [`Level::L1_SHOPS`]: a hold time, a
    /// reference or metadata.
    OrderWith(#[serde(borrow, with = "crate::with::three_fields")] Box<With<'a>>),
    /// Return a part of a held order.
    ReleasePart(Box<Part<'a>>),
    /// Return a part of a confirmed order.
    CancelPart(Box<Part<'a>>),
    /// Take a place in a waiting line.
    Join(Join<'a>),
    /// Give up a place in a waiting line that has not been served yet.
    Leave {
        /// The place to give up.
        place: PlaceRef,
        /// The deadline: an entry with this stamp or a later one refuses the request without effect.
        apply_before: Stamp,
    },
    /// Wraps another request and adds options. Requests without options stay unwrapped, which is faster to decode and apply.
    #[serde(borrow)]
    With(Box<With<'a>>),
    /// Remove a place from a waiting line, or lower the number of units that it asks for.
    ChangePlace(ChangePlace),
}

impl Request<'_> {
    /// The level that the cluster needs before a node may propose this request. At a lower level, older builds could not decode the
    /// request, or would refuse a retry because its idempotency key or buyer name is too long.
    pub fn level(&self) -> Level {
        match self {
            Request::Order(OrderRequest { buyer, .. }) | Request::Join(Join { buyer, .. }) if buyer.len() > MAX_NAME_BYTES => {
                Level::LONG_BUYER_NAMES
            }
            Request::Order(order) if order.key.len() > RELEASED_NAME_BYTES => Level::LONG_TEXTS,
            Request::OrderWith(with) | Request::With(with) => with.request.level().max(self.since()),
            _ => self.since(),
        }
    }

    /// The request's deadline: the first stamp at which it is refused without effect. `None` for `Request::Return` (units from a slice to
    /// the pool), which has no deadline.
    pub fn apply_before(&self) -> Option<Stamp> {
        match self {
            Request::Order(order) => Some(order.apply_before),
            Request::OrderWith(with) | Request::With(with) => with.request.apply_before(),
            Request::Confirm(step) | Request::Release(step) | Request::Cancel(step) | Request::Extend(step) => Some(step.apply_before),
            Request::ReleasePart(part) | Request::CancelPart(part) => Some(part.step.apply_before),
            Request::Join(Join { apply_before, .. })
            | Request::Leave { apply_before, .. }
            | Request::ChangePlace(ChangePlace { apply_before, .. }) => Some(*apply_before),
            Request::Return { .. } => None,
        }
    }

    /// The level that introduced this kind of request. `apply` refuses the request at a lower level.
    pub(crate) fn since(&self) -> Level {
        match self {
            Request::Order(_)
            | Request::Confirm(_)
            | Request::Release(_)
            | Request::Cancel(_)
            | Request::Extend(_)
            | Request::Return { .. } => Level::L0_FIRST_RELEASE,
            Request::OrderWith(_) => Level::ORDER_OPTIONS,
            Request::ReleasePart(_) | Request::CancelPart(_) => Level::PARTIAL_RETURNS,
            Request::Join(_) | Request::Leave { .. } => Level::WAITING_LINES,
            Request::ChangePlace(ChangePlace { change: PlaceChange::Choose, .. }) => Level::CHOICES_CHANGE,
            Request::ChangePlace(ChangePlace { change: PlaceChange::Finish, .. }) => Level::PAID_BUYERS_JOIN_AGAIN,
            Request::ChangePlace(_) => Level::PLACE_CHANGES,
            Request::With(with) => Level::OPTION_LISTS.max(with.request.since()).max(with.options.level()),
        }
    }
}

/// An order as the buyer sent it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrderRequest<'a> {
    /// Id of the caller's access key; empty if anonymous. The idempotency key is scoped to this caller.
    #[serde(borrow)]
    pub caller: Cow<'a, str>,
    /// Idempotency key.
    #[serde(borrow)]
    pub key: Cow<'a, str>,
    /// The buyer's name.
    #[serde(borrow)]
    pub buyer: Cow<'a, str>,
    /// SKUs and units; each SKU once.
    pub lines: OrderLines,
    /// Confirm the order at once instead of holding it.
    pub confirm: bool,
    /// The deadline: an entry with this stamp or a later one refuses the request without effect.
    pub apply_before: Stamp,
}

/// A request to return part of an order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Part<'a> {
    /// Names the order, and carries a current copy of it, from which `apply` reads the buyer and the remaining units.
    #[serde(borrow)]
    pub step: Transition<'a>,
    /// Id of the caller's access key; empty if anonymous. The idempotency key is scoped to this caller.
    #[serde(borrow)]
    pub caller: Cow<'a, str>,
    /// Idempotency key of this return. These keys have a namespace separate from those of orders.
    #[serde(borrow)]
    pub key: Cow<'a, str>,
    /// The units to return; each SKU once.
    pub lines: OrderLines,
}

/// A request to change an order's status: a confirm, a release, a cancel or an extension.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transition<'a> {
    /// The order to change.
    pub order: OrderRef,
    /// A copy of the order's data from the node's order log, needed if the state no longer keeps that data. `apply` validates the copy
    /// against the fingerprint (a hash) that the state remembers.
    #[serde(borrow)]
    pub content: Option<Content<'a>>,
    /// The deadline: an entry with this stamp or a later one refuses the request without effect.
    pub apply_before: Stamp,
}

/// A copy of the data of an order that is no longer held. Commands carry it because the state keeps only a hash of that data, and `apply`
/// never reads from disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Content<'a> {
    /// The buyer's name.
    #[serde(borrow)]
    pub buyer: Cow<'a, str>,
    /// SKUs and units.
    pub lines: OrderLines,
    /// The cluster time at which the order was accepted.
    pub created: Stamp,
    /// The node that admitted the order.
    pub node: NodeId,
}
