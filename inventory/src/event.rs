//! Events: the history that the order log keeps and the change feed sends.
//!
//! Their serialized layout is frozen: append variants, but never add a field. The [`Order`] struct inside an event may still change,
//! because it is serialized through a separate struct, `OrderV1`.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{
    AuditEntry, InlineText, Level, Optional, Order, OrderLines, OrderOption, OrderOptions, OrderRef, PlaceRef, RefundDue, SaleState, Seat,
    SkuId, Stamp, Status,
};

/// One of the events that applying a log entry has produced.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Event {
    /// Position among the entry's events, from 0 without gaps. An order is identified by the log index and this position of the event that
    /// accepted it.
    pub position: u16,
    /// What happened.
    pub kind: EventKind,
}

/// The kinds of events. The serialized layout is frozen: append variants, but never add a field.
// Every purchase has two events with its order, so boxing the order would cost more than the memory that other variants waste.
#[allow(clippy::large_enum_variant)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EventKind {
    /// An order was accepted.
    Accepted {
        /// The accepted order. `order.at` holds the log index of this event's entry, and this event's position.
        order: Order,
        /// The status with which the order starts: held or confirmed.
        status: Status,
    },
    /// An order's status changed.
    Changed {
        /// The order whose status changed.
        order: OrderRef,
        /// The new status.
        status: Status,
        /// The order's data, such as its buyer and order lines, if the replicated state still had it.
        content: Option<Order>,
    },
    /// Stock was adjusted.
    Adjusted {
        /// The SKU whose stock changed.
        sku: SkuId,
        /// Units added; negative if removed.
        delta: i64,
        /// Stock after the adjustment.
        stock: u64,
        /// The reason that the operator gave.
        reason: Box<str>,
        /// The operator's own reference.
        reference: Option<Box<str>>,
    },
    /// A SKU has sold out: its pool and all its slices became empty.
    SoldOut {
        /// The SKU that sold out.
        sku: SkuId,
    },
    /// The older form of [`Restocked`](Self::Restocked), written while the cluster's level is below [`Level::L6_SAFEGUARDS`].
    BackInStock {
        /// The SKU that has units again.
        sku: SkuId,
    },
    /// The state forgot a buyer. The order log keeps the buyer's latest order, so that the buyer's orders can still be listed.
    BuyerForgotten {
        /// Hash of the buyer's name.
        buyer: crate::BuyerHash,
        /// The buyer's latest order.
        latest: OrderRef,
    },
    /// Stores the caller's reference and metadata with an order. This is the older serialized form of [`Annotated`](Self::Annotated), used
    /// if all options already existed at [`Level::L1_SHOPS`].
    Noted {
        /// The order that the reference and the metadata belong to.
        order: OrderRef,
        /// See [`OrderOption::Reference`].
        reference: Option<InlineText>,
        /// See [`OrderOption::Metadata`].
        metadata: Option<InlineText>,
    },
    /// Part of an order was returned. The rest of the order stays valid.
    Reduced {
        /// The order that was reduced.
        order: OrderRef,
        /// The units that went back to the pool.
        returned: OrderLines,
        /// The order lines that remain.
        left: OrderLines,
        /// The order's unchanged status: held or confirmed.
        status: Status,
        /// The order's data, such as its buyer and order lines, after the return, if the replicated state has it.
        content: Option<Arc<Order>>,
    },
    /// An audit entry: an operator's command was applied, or an operator returned units of an order. It comes after the events that the
    /// command caused.
    Acted(Box<AuditEntry>),
    /// A place in a waiting line got its order. This event directly follows the order's `Accepted` event or, if the order has seats, the
    /// `Annotated` event that lists them.
    Served {
        /// The place that was served.
        place: PlaceRef,
        /// The order that the place got.
        order: OrderRef,
        /// The buyer's name.
        buyer: Box<str>,
    },
    /// A raffle has determined the order in which a waiting line is served.
    Drawn {
        /// The SKU that has the waiting line.
        sku: SkuId,
        /// Number of tickets in the draw.
        count: u32,
        /// The seed of the [`Shuffle`](crate::Shuffle) that orders the tickets.
        seed: [u8; 32],
    },
    /// An annotation: it adds to the preceding event the order's seats, and those options (optional fields) of the request that history
    /// stores, such as a payment id. It directly follows the event that the request caused, or the event of a hold's expiry.
    Annotated {
        /// The order that the options belong to.
        order: OrderRef,
        /// Options that are added to the order's existing ones.
        options: OrderOptions,
    },
    /// A request added options (optional fields) to an order and changed nothing else. An example is a confirm that supplies the payment id
    /// of an order that is already confirmed.
    Amended {
        /// The order that got the options.
        order: OrderRef,
        /// The order's unchanged status.
        status: Status,
        /// Options that are added to the order's existing ones.
        options: OrderOptions,
    },
    /// Pool or slices of a sold-out SKU have units again.
    Restocked {
        /// The SKU that has units again.
        sku: SkuId,
        /// Whether the SKU is open, not yet open, or closed.
        state: SaleState,
    },
    /// Seats were blocked or unblocked. This event directly follows an [`Adjusted`](Self::Adjusted) event, which holds the reason for the
    /// change. For a train, the `delta` of the `Adjusted` event is zero.
    Blocked {
        /// The SKU that has the seating plan.
        sku: SkuId,
        /// The seats, ascending.
        seats: Vec<Seat>,
        /// `true` if the seats were blocked, `false` if they were unblocked.
        blocked: bool,
    },
    /// The shop owes a buyer money. For a cancel, this event comes after the order's own events and their audit entry.
    RefundDue(Arc<RefundDue>),
    /// The form of [`RefundDue`](Self::RefundDue) for a record that has [sums](RefundDue::sums).
    RefundWithSums(#[serde(with = "crate::refund::with_sums")] Arc<RefundDue>),
    /// The form of [`Drawn`](Self::Drawn) for the line of a presale.
    PresaleDrawn {
        /// The SKU that has the presale.
        sku: SkuId,
        /// The presale's name.
        presale: Box<str>,
        /// Number of tickets in the draw.
        count: u32,
        /// The seed of the [`Shuffle`](crate::Shuffle) that orders the tickets.
        seed: [u8; 32],
    },
}

impl EventKind {
    /// Builds the event of a record, in the older form if that can hold it.
    pub fn of_refund(refund: RefundDue) -> Self {
        if refund.sums.is_some() { Self::RefundWithSums(refund.into()) } else { Self::RefundDue(refund.into()) }
    }

    /// The record, if this is the event of one.
    pub fn refund(&self) -> Option<&Arc<RefundDue>> {
        if let Self::RefundDue(refund) | Self::RefundWithSums(refund) = self { Some(refund) } else { None }
    }

    /// Builds the event that stores `options` with an order. It is the older variant `Noted` if that can hold the options, and `Annotated`
    /// otherwise.
    #[allow(clippy::needless_pass_by_value, reason = "callers make the list for the event")]
    pub fn annotated(order: OrderRef, options: OrderOptions) -> Self {
        Self::annotated_with(order, options.iter())
    }

    /// Like [`annotated`](Self::annotated), but takes borrowed options.
    #[inline]
    pub(crate) fn annotated_with<'a>(order: OrderRef, options: impl Iterator<Item = &'a OrderOption> + Clone) -> Self {
        if options.clone().any(|option| option.level() > Level::ORDER_OPTIONS) {
            return Self::Annotated { order, options: options.cloned().collect() };
        }
        let (mut reference, mut metadata) = (None, None);
        for option in options {
            match option {
                OrderOption::Reference(text) => reference = Some(text.clone()),
                OrderOption::Metadata(text) => metadata = Some(text.clone()),
                _ => {}
            }
        }
        Self::Noted { order, reference, metadata }
    }

    /// The options that this event attaches to the preceding event. Empty unless this event is an annotation, that is, `Noted` or
    /// `Annotated`.
    pub fn annotation(&self) -> OrderOptions {
        self.options().filter(|_| !matches!(self, Self::Amended { .. })).map_or_default(|(_, options)| options)
    }

    /// If this event adds options to an order, returns that order and the options.
    pub fn options(&self) -> Option<(OrderRef, OrderOptions)> {
        match self {
            Self::Noted { order, reference, metadata } => Some((*order, OrderOptions::of_texts(None, reference.clone(), metadata.clone()))),
            Self::Annotated { order, options } | Self::Amended { order, options, .. } => Some((*order, options.clone())),
            _ => None,
        }
    }
}

/// The status of an order, with the stamp of the event that set it. The serialized layout is frozen: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StatusAt {
    /// The status.
    pub status: Status,
    /// The cluster time at which the order got this status.
    pub since: Stamp,
}
