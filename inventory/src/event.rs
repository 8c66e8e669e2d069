//! Events: the history that the order log keeps and the change feed sends.
//!
//! The serialized layout is frozen: append variants, but never add a field. An [`Order`] has a serialized form of its own.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::{Act, Level, Lines, Optional, Order, OrderOption, OrderOptions, OrderRef, PlaceRef, SaleState, Seat, SkuId, Stamp, Status};

/// One event of an entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Event {
    /// Position among the entry's events, from 0 without gaps. Part of an accepted order's identity.
    pub position: u16,
    /// The event.
    pub kind: EventKind,
}

/// The kinds of events. The serialized layout is frozen: append variants, but never add a field.
// Nearly every event is an acceptance, so boxing the order would cost more than the memory that other variants waste.
#[allow(clippy::large_enum_variant)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum EventKind {
    /// An order was accepted.
    Accepted {
        /// Its content; `order.at` is this entry and position.
        order: Order,
        /// Held or confirmed.
        status: Status,
    },
    /// An order's status changed.
    Changed {
        /// The order.
        order: OrderRef,
        /// The new status.
        status: Status,
        /// Its content, if the state still had it.
        content: Option<Arc<Order>>,
    },
    /// Stock was adjusted.
    Adjusted {
        /// The SKU.
        sku: SkuId,
        /// Units; negative if removed.
        delta: i64,
        /// Stock after the adjustment.
        stock: u64,
        /// The reason.
        reason: Box<str>,
        /// The operator's own reference.
        reference: Option<Box<str>>,
    },
    /// Pool and slices of a SKU became empty.
    SoldOut {
        /// The SKU.
        sku: SkuId,
    },
    /// What [`Restocked`](Self::Restocked) is below [`Level::SAFEGUARDS`].
    BackInStock {
        /// The SKU.
        sku: SkuId,
    },
    /// The state forgot a buyer. The order log keeps the buyer's latest order, so that the buyer's orders can still be listed.
    BuyerForgotten {
        /// Hash of the buyer's name.
        buyer: crate::BuyerHash,
        /// The buyer's latest order.
        latest: OrderRef,
    },
    /// The older serialized form of [`Annotated`](Self::Annotated), for the options of [`Level::SHOPS`].
    Noted {
        /// The order.
        order: OrderRef,
        /// See [`OrderOption::Reference`].
        reference: Option<Arc<str>>,
        /// See [`OrderOption::Metadata`].
        metadata: Option<Arc<str>>,
    },
    /// A part of an order was returned, and the rest goes on.
    Reduced {
        /// The order.
        order: OrderRef,
        /// The units that went back to the pool.
        #[serde(deserialize_with = "crate::cautious::list")]
        returned: Lines,
        /// The lines of the order from here on.
        #[serde(deserialize_with = "crate::cautious::list")]
        left: Lines,
        /// Its status, which stays: held or confirmed.
        status: Status,
        /// Its content from here on, if the state has it.
        content: Option<Arc<Order>>,
    },
    /// An operator's command was applied, or an operator returned units of an order. Behind the events that it caused itself.
    Acted(Box<Act>),
    /// A place in a line got its order. Directly behind the event of that order's acceptance, or of its seats.
    Served {
        /// The place.
        place: PlaceRef,
        /// Its order.
        order: OrderRef,
        /// The buyer's name.
        buyer: Box<str>,
    },
    /// The order of a line was drawn.
    Drawn {
        /// The SKU.
        sku: SkuId,
        /// Number of tickets in the draw.
        count: u32,
        /// The seed of their [`Shuffle`](crate::Shuffle).
        seed: [u8; 32],
    },
    /// The options that an order keeps of a request, and its seats. Directly behind the event of that request, or of an expiry.
    Annotated {
        /// The order.
        order: OrderRef,
        /// They add to those that it has.
        options: OrderOptions,
    },
    /// An order got options by a request that changed nothing else.
    Amended {
        /// The order.
        order: OrderRef,
        /// Its status, which stays.
        status: Status,
        /// They add to those that it has.
        options: OrderOptions,
    },
    /// Pool or slices of a sold-out SKU have units again.
    Restocked {
        /// The SKU.
        sku: SkuId,
        /// Whether they are on sale.
        state: SaleState,
    },
    /// Seats were blocked or unblocked. Directly behind an [`Adjusted`](Self::Adjusted) with the reason, whose `delta` is zero for a train.
    Blocked {
        /// The SKU that has the plan.
        sku: SkuId,
        /// The seats, ascending.
        seats: Vec<Seat>,
        /// `false` if they were unblocked.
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
        if options.clone().any(|option| option.level() > Level::SHOPS) {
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

    /// The options that belong to the event before this one.
    pub fn annotation(&self) -> OrderOptions {
        self.options().filter(|_| !matches!(self, Self::Amended { .. })).map(|(_, options)| options).unwrap_or_default()
    }

    /// The order to which it adds options, and these.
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
    /// Stamp from which on it holds.
    pub since: Stamp,
}
