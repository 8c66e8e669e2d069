//! Events: the history that the order log keeps and the change feed sends.
//!
//! Their serialized layout is frozen: append variants, but never add a field. An [`Order`] has a separate serialized form.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{
    AuditEntry, Level, Lines, Optional, Order, OrderOption, OrderOptions, OrderRef, PlaceRef, SaleState, Seat, SkuId, Stamp, Status,
};

/// One event of an entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Event {
    /// Position among the entry's events, from 0 without gaps. Part of an accepted order's identity.
    pub position: u16,
    /// What happened.
    pub kind: EventKind,
}

/// The kinds of events. The serialized layout is frozen: append variants, but never add a field.
// Nearly every event is an acceptance, so boxing the order would cost more than the memory that other variants waste.
#[allow(clippy::large_enum_variant)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EventKind {
    /// An order was accepted.
    Accepted {
        /// The order's content. `order.at` is this event's entry and position.
        order: Order,
        /// Held or confirmed.
        status: Status,
    },
    /// An order's status changed.
    Changed {
        /// The order whose status changed.
        order: OrderRef,
        /// The new status.
        status: Status,
        /// The order's content, if the state still had it.
        content: Option<Arc<Order>>,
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
    /// Pool and slices of a SKU became empty.
    SoldOut {
        /// The SKU that sold out.
        sku: SkuId,
    },
    /// The older form of [`Restocked`](Self::Restocked), written below [`Level::L6_SAFEGUARDS`].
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
    /// The older serialized form of [`Annotated`](Self::Annotated), for the options of [`Level::L1_SHOPS`].
    Noted {
        /// The order that the texts belong to.
        order: OrderRef,
        /// See [`OrderOption::Reference`].
        reference: Option<Arc<str>>,
        /// See [`OrderOption::Metadata`].
        metadata: Option<Arc<str>>,
    },
    /// Part of an order was returned. The rest of the order stays valid.
    Reduced {
        /// The order that was reduced.
        order: OrderRef,
        /// The units that went back to the pool.
        #[serde(deserialize_with = "crate::cautious::list")]
        returned: Lines,
        /// The order lines that remain.
        #[serde(deserialize_with = "crate::cautious::list")]
        left: Lines,
        /// The order's unchanged status: held or confirmed.
        status: Status,
        /// The order's content after the return, if the state has it.
        content: Option<Arc<Order>>,
    },
    /// An audit entry: an operator's command was applied, or an operator returned units of an order. It comes after the events that the
    /// command caused.
    Acted(Box<AuditEntry>),
    /// A place in a waiting line got its order. This comes directly after that order's acceptance event, or after the event with its
    /// seats.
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
    /// The options of a request that are stored with the order, and the order's seats. This comes directly after the event of that
    /// request, or of an expiry.
    Annotated {
        /// The order that the options belong to.
        order: OrderRef,
        /// Options that are added to the order's existing ones.
        options: OrderOptions,
    },
    /// An order got options by a request that changed nothing else.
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
    /// Seats were blocked or unblocked. This comes directly after an [`Adjusted`](Self::Adjusted) event that has the reason. For a
    /// train, that event's `delta` is zero.
    Blocked {
        /// The SKU that has the plan.
        sku: SkuId,
        /// The seats, ascending.
        seats: Vec<Seat>,
        /// `true` if the seats were blocked, `false` if they were unblocked.
        blocked: bool,
    },
}

impl EventKind {
    /// The event that annotates an order, in the oldest serialized form that can hold the options.
    #[allow(clippy::needless_pass_by_value, reason = "callers make the list for the event")]
    pub fn annotated(order: OrderRef, options: OrderOptions) -> Self {
        Self::annotated_with(order, options.iter())
    }

    /// Like [`annotated`](Self::annotated). The event shares the texts of the options.
    #[inline]
    pub(crate) fn annotated_with<'a>(order: OrderRef, options: impl Iterator<Item = &'a OrderOption> + Clone) -> Self {
        if options.clone().any(|option| option.level() > Level::L1_SHOPS) {
            return Self::Annotated { order, options: options.cloned().collect() };
        }
        let (mut reference, mut metadata) = (None, None);
        for option in options {
            match option {
                OrderOption::Reference(text) => reference = Some(Arc::clone(text)),
                OrderOption::Metadata(text) => metadata = Some(Arc::clone(text)),
                _ => {}
            }
        }
        Self::Noted { order, reference, metadata }
    }

    /// The options that this event attaches to the preceding event. Empty if this event is not an annotation.
    pub fn annotation(&self) -> OrderOptions {
        self.options().filter(|_| !matches!(self, Self::Amended { .. })).map(|(_, options)| options).unwrap_or_default()
    }

    /// If this event adds options to an order, returns that order and the options.
    pub fn options(&self) -> Option<(OrderRef, OrderOptions)> {
        match self {
            Self::Noted { order, reference, metadata } => {
                Some((*order, OrderOptions::of_order(None, reference.as_deref(), metadata.as_deref())))
            }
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
