//! The seats that an order asks for, and those that it gets.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

use super::{Journey, Seat};
use crate::{Applied, Event, EventKind, OrderOption, OrderRef, SkuId};

/// The seats of one order line, ascending.
pub type SeatList = SmallVec<Seat, 4>;

/// The seats of an order: one item for each line that has a map, in the order of the lines.
pub type Seats = Arc<[Seated]>;

/// An order line's seat preferences, where they differ from the default: the best seats side by side, for the whole route. The
/// serialized layout is frozen: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SeatPreference {
    /// The SKU of the order line.
    pub sku: SkuId,
    /// The legs to travel; `None` for the whole route.
    pub journey: Option<Journey>,
    /// One chosen seat for each unit. If empty, an order gets the best available seats, and a return gives back the order line's last
    /// ones.
    pub seats: SeatList,
    /// Whether the buyer accepts the closest free seats if none are side by side.
    pub apart: bool,
}

/// The seats that one order line got. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Seated {
    /// The SKU of the order line.
    pub sku: SkuId,
    /// The SKU that has the seat map: that of the order line, or a sale above it.
    pub map: SkuId,
    /// The legs for which the seats are taken.
    pub journey: Journey,
    /// One seat for each unit.
    pub seats: SeatList,
}

impl Seated {
    /// Asks for these very seats.
    pub fn as_preference(&self) -> SeatPreference {
        SeatPreference { sku: self.sku, journey: Some(self.journey), seats: self.seats.clone(), apart: false }
    }
}

/// The seats of the order that `events[at]` accepts or changes. They are read from the `Annotated` event that follows it.
pub fn seats_behind(events: &[Event], at: usize) -> Option<&Seats> {
    let EventKind::Annotated { options, .. } = &events.get(at.checked_add(1)?)?.kind else { return None };
    options.iter().find_map(|option| if let OrderOption::Seats(seats) = option { Some(seats) } else { None })
}

impl Applied {
    /// The seats of an order that this entry accepted. None if it has none, or if another entry accepted it.
    pub fn seats_of(&self, order: OrderRef) -> Option<&Seats> {
        seats_behind(&self.events, order.position.into()).filter(|_| order.index == self.index)
    }
}
