//! Requests that a node sends in a batch, for buyers or for itself.
//!
//! They exist only in the log, so each type is its own serialized form: append variants, never fields.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};

use crate::name::RELEASED_NAME_BYTES;
use crate::{ChangePlace, Join, Level, Lines, MAX_NAME_BYTES, NodeId, OrderRef, PlaceRef, Seq, SessionId, SkuId, Stamp, With};

/// Requests of one session in one entry, judged in order.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Batch<'a> {
    /// The session that proposes the batch.
    pub session: SessionId,
    /// Number of the batch within the session.
    pub seq: Seq,
    /// The requests.
    #[serde(borrow)]
    pub requests: Vec<Request<'a>>,
}

/// One request of a batch.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Request<'a> {
    /// Buy units, or hold them.
    #[serde(borrow)]
    Order(OrderRequest<'a>),
    /// Confirm a held order. With `content`, apply can take the units of an expired order again.
    Confirm(Transition<'a>),
    /// Return a held order.
    Release(Transition<'a>),
    /// Return a confirmed order. Needs `content`, and beyond `cancel_window` also [an option](crate::OrderOption::Forgotten).
    Cancel(Transition<'a>),
    /// Extend a hold, once.
    Extend(Transition<'a>),
    /// Return units of the session's own slice to the pool.
    Return {
        /// The SKU.
        sku: SkuId,
        /// Number of units. If the slice has fewer, all of it is returned.
        units: u64,
    },
    /// The older serialized form of [`Request::With`], for an order with the options of [`Level::SHOPS`].
    OrderWith(#[serde(borrow, with = "crate::with::three_fields")] Box<With<'a>>),
    /// Return a part of a held order.
    ReleasePart(Box<Part<'a>>),
    /// Return a part of a confirmed order.
    CancelPart(Box<Part<'a>>),
    /// Take a place in a line.
    Join(Join<'a>),
    /// Give up a place that waits.
    Leave {
        /// The place.
        place: PlaceRef,
        /// The deadline: an entry with this stamp or a later one refuses the request without effect.
        apply_before: Stamp,
    },
    /// Another request, with options. A request without any is read and judged faster.
    #[serde(borrow)]
    With(Box<With<'a>>),
    /// Remove a place, or lower its quantity.
    ChangePlace(ChangePlace),
}

impl Request<'_> {
    /// The level that the cluster needs before a node may propose this request. Nodes of older builds cannot read it, or would refuse a
    /// retry for the length of its key or its buyer.
    pub fn level(&self) -> Level {
        match self {
            Request::Order(OrderRequest { buyer, .. }) | Request::Join(Join { buyer, .. }) if buyer.len() > MAX_NAME_BYTES => {
                Level::SAFEGUARDS
            }
            Request::Order(order) if order.key.len() > RELEASED_NAME_BYTES => Level::SHOPS,
            Request::OrderWith(with) | Request::With(with) => with.request.level().max(self.since()),
            _ => self.since(),
        }
    }

    /// First stamp at which it is refused without effect; none for a return, which is never too late.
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

    /// The level that added this kind of request. `apply` refuses it below.
    pub(crate) fn since(&self) -> Level {
        match self {
            Request::Order(_)
            | Request::Confirm(_)
            | Request::Release(_)
            | Request::Cancel(_)
            | Request::Extend(_)
            | Request::Return { .. } => Level::RELEASED,
            Request::OrderWith(_) | Request::ReleasePart(_) | Request::CancelPart(_) => Level::SHOPS,
            Request::Join(_) | Request::Leave { .. } => Level::LINES,
            Request::ChangePlace(_) => Level::SAFEGUARDS,
            Request::With(with) => Level::SAFEGUARDS.max(with.request.since()).max(with.options.level()),
        }
    }
}

/// An order as the buyer sent it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrderRequest<'a> {
    /// Key id of the caller, empty if anonymous. Part of the scope of `key`.
    #[serde(borrow)]
    pub caller: Cow<'a, str>,
    /// Idempotency key.
    #[serde(borrow)]
    pub key: Cow<'a, str>,
    /// The buyer's name.
    #[serde(borrow)]
    pub buyer: Cow<'a, str>,
    /// SKUs and units; each SKU once.
    #[serde(deserialize_with = "crate::cautious::list")]
    pub lines: Lines,
    /// Confirm the order at once instead of holding it.
    pub confirm: bool,
    /// The deadline: an entry with this stamp or a later one refuses the request without effect.
    pub apply_before: Stamp,
}

/// A part of an order that goes back.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Part<'a> {
    /// The order. Needs its content as it is now: from it come the buyer and what is left.
    #[serde(borrow)]
    pub step: Transition<'a>,
    /// Key id of the caller, empty if anonymous. Part of the scope of `key`.
    #[serde(borrow)]
    pub caller: Cow<'a, str>,
    /// Idempotency key of this return. These keys are apart from those of orders.
    #[serde(borrow)]
    pub key: Cow<'a, str>,
    /// The units to return; each SKU once.
    #[serde(deserialize_with = "crate::cautious::list")]
    pub lines: Lines,
}

/// A step in an order's life.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transition<'a> {
    /// The order.
    pub order: OrderRef,
    /// The order's content from the node's order log, if the state has forgotten it. Apply checks it against the remembered fingerprint.
    #[serde(borrow)]
    pub content: Option<Content<'a>>,
    /// The deadline: an entry with this stamp or a later one refuses the request without effect.
    pub apply_before: Stamp,
}

/// The content of a finished order. Commands carry it because apply reads no disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Content<'a> {
    /// The buyer's name.
    #[serde(borrow)]
    pub buyer: Cow<'a, str>,
    /// SKUs and units.
    #[serde(deserialize_with = "crate::cautious::list")]
    pub lines: Lines,
    /// Stamp of acceptance.
    pub created: Stamp,
    /// Node that admitted it.
    pub node: NodeId,
}
