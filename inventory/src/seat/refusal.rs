//! Why a request for seats, or a command on a map, is refused.

use serde::{Deserialize, Serialize};
use thiserror::Error;

use super::{MAX_MAP_WORDS, MAX_PARTY, Seat};

/// Why an order does not get seats, or cannot return them. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Error)]
pub enum SeatRefusal {
    /// A chosen seat is taken on a leg of the journey, or blocked.
    #[error("a chosen seat is taken")]
    Taken(Seat),
    /// Enough seats are free, but not side by side.
    #[error("at most {most} free seats are side by side")]
    NotTogether {
        /// The largest number of free seats that are side by side.
        most: u32,
    },
    /// The request asks for seats, but neither the SKU nor a sale above it has a seat plan.
    #[error("the SKU has no seats")]
    NoPlan,
    /// The plan has no such seat.
    #[error("the plan has no such seat")]
    UnknownSeat(Seat),
    /// The journey has no leg, or leaves the route.
    #[error("the route has no such journey")]
    UnknownJourney,
    /// The order names a seat twice.
    #[error("a seat is named twice")]
    SameSeat(Seat),
    /// An order line names more or fewer seats than it has units.
    #[error("a line must name as many seats as its quantity")]
    Count,
    /// The order asks for more than [`MAX_PARTY`] seats of one seat map.
    #[error("an order gets at most {MAX_PARTY} seats of one plan")]
    PartyTooLarge,
    /// Order lines that share a seat map differ in their journey or in how they choose seats. Or one order line both names its seats and
    /// sets `apart`, which accepts seats that are not side by side.
    #[error("lines that share seats need the same journey, and must all name their seats, all say apart, or all do neither")]
    PartyDiffers,
    /// A return names a seat that this line of the order does not have.
    #[error("the order does not have that seat")]
    NotOwn(Seat),
    /// An order for house seats does not name all its seats.
    #[error("an order for house seats must name all its seats")]
    NotNamed,
    /// An order for house seats names one that is neither blocked nor in the order that it replaces.
    #[error("a chosen seat is not blocked")]
    NotBlocked(Seat),
    /// An order for house seats is for a train. A seat is blocked on all legs, so the legs outside the journey would go on sale.
    #[error("a train has no house seats")]
    HouseOnTrain,
}

impl SeatRefusal {
    /// See [`Refusal::precedence`](crate::Refusal::precedence).
    pub(crate) fn precedence(self) -> u8 {
        match self {
            Self::NoPlan
            | Self::UnknownSeat(_)
            | Self::UnknownJourney
            | Self::SameSeat(_)
            | Self::Count
            | Self::PartyTooLarge
            | Self::PartyDiffers
            | Self::NotNamed
            | Self::HouseOnTrain => 3,
            Self::Taken(_) | Self::NotTogether { .. } | Self::NotBlocked(_) => 11,
            Self::NotOwn(_) => 17,
        }
    }
}

/// Why a command on a SKU breaks a rule of maps. The serialized layout is frozen: append variants, but never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, Error)]
pub enum MapRefusal {
    /// The plan has not been added.
    #[error("there is no such plan")]
    UnknownPlan,
    /// The command would change the SKU's seat plan or stops, which are fixed when the SKU is created.
    #[error("plan and stops are fixed when a SKU is created")]
    Fixed,
    /// A SKU with a plan is given a stock, or its stock is adjusted.
    #[error("the stock of a SKU with a plan follows from its seats")]
    StockWithPlan,
    /// Stops are given without a plan.
    #[error("stops need a plan")]
    StopsWithoutPlan,
    /// A SKU with a seat plan would be in a sale that also has a seat plan.
    #[error("a sale above it has a plan already")]
    TwoMaps,
    /// The seat map would exceed [`MAX_MAP_WORDS`], or its seats times its legs would exceed the parameter `max_stock`.
    #[error("seats times legs are too many: a map has {MAX_MAP_WORDS} words of up to 64 seats, and must not exceed max_stock")]
    TooLarge,
    /// All maps together would exceed [`MoreParams::max_maps_bytes`](crate::MoreParams::max_maps_bytes).
    #[error("the cluster has no room for another map of seats; retire or remove SKUs that have one")]
    Full,
    /// The SKU has no seat plan of its own.
    #[error("it has no plan")]
    NoPlan,
    /// The plan has no such seat.
    #[error("the plan has no such seat")]
    UnknownSeat(Seat),
    /// The command names a seat twice.
    #[error("a seat is named twice")]
    SameSeat(Seat),
    /// A seat to block is taken on some leg, or blocked already.
    #[error("a seat is not free")]
    NotFree(Seat),
    /// A seat to unblock is not blocked.
    #[error("a seat is not blocked")]
    NotBlocked(Seat),
    /// The command would give a train a waiting line. That cannot work, because a place in a line names no journey.
    #[error("a SKU with stops cannot be sold by a queue")]
    LineOnTrain,
}
