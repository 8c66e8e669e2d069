//! Requests that a node sends in a batch, for buyers or for itself.
//!
//! They exist only in the log, so each type is its own written form: append variants, never fields.

use std::borrow::Cow;

use serde::{Deserialize, Serialize};

use crate::name::RELEASED_NAME_BYTES;
use crate::{Join, Level, Lines, Millis, NodeId, OrderRef, PlaceRef, Seq, SessionId, SkuId, Stamp};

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
    /// Return a confirmed order. Needs `content`.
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
    /// Buy units, or hold them, on terms of the order's own.
    #[serde(borrow)]
    OrderWith(Box<OrderWith<'a>>),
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
        /// First stamp at which the request is refused without effect.
        apply_before: Stamp,
    },
}

impl Request<'_> {
    /// The level that the cluster needs before a node may propose this request. Nodes of older builds cannot read it, or would refuse a
    /// retry for the length of its key.
    pub fn level(&self) -> Level {
        match self {
            Request::Order(order) if order.key.len() > RELEASED_NAME_BYTES => Level::SHOPS,
            _ => self.since(),
        }
    }

    /// First stamp at which it is refused without effect; none for a return, which is never too late.
    pub fn apply_before(&self) -> Option<Stamp> {
        match self {
            Request::Order(order) => Some(order.apply_before),
            Request::OrderWith(own) => Some(own.order.apply_before),
            Request::Confirm(step) | Request::Release(step) | Request::Cancel(step) | Request::Extend(step) => Some(step.apply_before),
            Request::ReleasePart(part) | Request::CancelPart(part) => Some(part.step.apply_before),
            Request::Join(Join { apply_before, .. }) | Request::Leave { apply_before, .. } => Some(*apply_before),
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
    /// First stamp at which the request is refused without effect.
    pub apply_before: Stamp,
}

/// An order on terms of its own. A plain order is a [`Request::Order`], which is read and judged faster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrderWith<'a> {
    /// The order.
    #[serde(borrow)]
    pub order: OrderRequest<'a>,
    /// How long it is held, at most [`Settings::longest_hold`](crate::Settings::longest_hold) of each of its SKUs. Zero: it is confirmed at
    /// once. Without it the settings of the SKUs decide. Never together with [`OrderRequest::confirm`].
    pub hold_ttl: Option<Millis>,
    /// What the buyer's side notes on the order.
    #[serde(borrow)]
    pub note: Note<'a>,
}

/// What the buyer's side notes on an order. Only the order log keeps it: a kilobyte for each of ten million orders would not fit in memory.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Note<'a> {
    /// The caller's own number of the order, by which it can be found; 1 to [`MAX_REFERENCE_CHARS`] characters.
    pub reference: Option<Cow<'a, str>>,
    /// JSON text of at most [`MAX_METADATA_BYTES`].
    pub metadata: Option<Cow<'a, str>>,
}

/// Longest [`Note::reference`], in characters.
pub const MAX_REFERENCE_CHARS: usize = 200;

/// Longest [`Note::metadata`], in bytes.
pub const MAX_METADATA_BYTES: usize = 1 << 10;

impl OrderWith<'_> {
    /// Whether it has no terms of its own, so that a [`Request::Order`] does.
    pub fn is_plain(&self) -> bool {
        self.hold_ttl.is_none() && self.note.is_empty()
    }

    pub(crate) fn is_well_formed(&self) -> bool {
        self.note.is_in_bounds() && !(self.order.confirm && self.hold_ttl.is_some())
    }
}

impl Note<'_> {
    /// Whether it has neither part.
    pub fn is_empty(&self) -> bool {
        self.reference.is_none() && self.metadata.is_none()
    }

    /// Whether both parts are in their bounds.
    pub fn is_in_bounds(&self) -> bool {
        let reference = self.reference.as_ref().is_none_or(|text| (1..=MAX_REFERENCE_CHARS).contains(&text.chars().count()));
        reference && self.metadata.as_ref().is_none_or(|text| (1..=MAX_METADATA_BYTES).contains(&text.len()))
    }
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
    /// First stamp at which the request is refused without effect.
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
