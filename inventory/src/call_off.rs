//! What a call-off does with its orders, from [`Level::CALL_OFFS_FINISH`](crate::Level::CALL_OFFS_FINISH) on. The rules are in
//! `state/features/remedies/call_offs.rs`.
//!
//! The serialized layouts are frozen: append variants, but never add a field.

use serde::{Deserialize, Serialize};

use crate::{LogIndex, OrderRef, Sku, SkuId};

/// Most orders that a [`Stuck`] call-off names.
pub const MAX_STUCK_ORDERS: usize = 16;

/// What an operator says about the orders of a SKU that is called off.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Decision {
    /// They stay as they are.
    Keep,
    /// Holds are released, and paid units are cancelled.
    Refund {
        /// The goods whose paid units stay sold.
        spared: Vec<SkuId>,
        /// Whether a paid order also loses its other goods.
        whole_orders: bool,
    },
    /// Like `Refund`, but the money has left already.
    Settled {
        /// The goods whose paid units stay sold.
        spared: Vec<SkuId>,
        /// Whether a paid order also loses its other goods.
        whole_orders: bool,
    },
}

/// What a [`Decision`] means for one of its goods.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Ruling {
    /// Their orders stay as they are.
    Keep,
    /// Their holds are released, and their paid units stay sold.
    Spare,
    /// Their holds are released, and their paid units are cancelled.
    Refund,
    /// Like `Refund`, but a paid order is cancelled whole.
    RefundWhole,
    /// Like `Refund`, but the money has left already.
    Settled,
    /// Like `RefundWhole`, but the money has left already.
    SettledWhole,
}

/// The latest decision on goods that are called off.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Decided {
    /// The SKU whose call-off has decided: the goods, or a sale above them.
    pub by: SkuId,
    /// The entry of the decision.
    pub index: LogIndex,
    /// What happens to their orders.
    pub ruling: Ruling,
    /// The units that there were to take back.
    pub units: u64,
    /// Set if the leader has given up on their remaining units.
    pub stuck: Option<Stuck>,
}

/// Why the leader cannot take the last units of a call-off back.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stuck {
    /// The first reason that it has found.
    pub obstacle: Obstacle,
    /// At most [`MAX_STUCK_ORDERS`] of the orders.
    pub orders: Vec<OrderRef>,
}

/// Why an order cannot be cancelled.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Obstacle {
    /// It has other goods too, and its buyer is erased, so it can only be cancelled whole.
    Erased,
    /// Its history is lost or dropped.
    Lost,
    /// `apply` keeps refusing its cancel.
    Refused,
}

/// The units of a SKU and of everything under it, by what a call-off does with them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct CallOffUnits {
    /// Held or paid, and neither spared nor kept. It includes the next three.
    pub left: u64,
    /// Paid and called off, without a decision.
    pub undecided: u64,
    /// The leader is taking them back.
    pub running: u64,
    /// The leader has given up on them.
    pub stuck: u64,
    /// Those that were left at the latest decision.
    pub total: u64,
    /// Paid, and they stay sold.
    pub spared: u64,
}

impl Decision {
    /// What it means for these goods.
    pub fn ruling(&self, goods: SkuId) -> Ruling {
        match self {
            Self::Keep => Ruling::Keep,
            Self::Refund { spared, .. } | Self::Settled { spared, .. } if spared.contains(&goods) => Ruling::Spare,
            Self::Refund { whole_orders: false, .. } => Ruling::Refund,
            Self::Refund { whole_orders: true, .. } => Ruling::RefundWhole,
            Self::Settled { whole_orders: false, .. } => Ruling::Settled,
            Self::Settled { whole_orders: true, .. } => Ruling::SettledWhole,
        }
    }
}

impl Ruling {
    /// Whether paid units are cancelled.
    pub fn refunds(self) -> bool {
        !matches!(self, Self::Keep | Self::Spare)
    }

    /// Whether a paid order also loses its other goods.
    pub fn takes_whole_orders(self) -> bool {
        matches!(self, Self::RefundWhole | Self::SettledWhole)
    }

    /// Whether the money of the cancelled units has left already.
    pub fn is_settled(self) -> bool {
        matches!(self, Self::Settled | Self::SettledWhole)
    }

    /// The units of `goods` that are still to take back.
    pub fn units_left(self, goods: &Sku) -> u64 {
        match self {
            Self::Keep => 0,
            Self::Spare => goods.held,
            Self::Refund | Self::RefundWhole | Self::Settled | Self::SettledWhole => goods.held + goods.confirmed,
        }
    }
}
