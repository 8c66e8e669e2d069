//! What an order asks of a map, and what it gets.

use std::sync::Arc;

use serde::{Deserialize, Serialize};
use smallvec::SmallVec;

use super::{Journey, Seat};
use crate::{Applied, Event, EventKind, OrderOption, OrderRef, SkuId};

/// Seats of one line, ascending.
pub type SeatList = SmallVec<[Seat; 4]>;

/// The seats of an order: one item for each line that has a map, in the order of the lines.
pub type Seats = Arc<[Seated]>;

/// What a line asks for beyond the best seats side by side for the whole route. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Wish {
    /// The SKU of the line.
    pub sku: SkuId,
    /// None: the whole route.
    pub journey: Option<Journey>,
    /// One chosen seat for each unit. Empty: the best available, or in a return the line's last ones.
    #[serde(deserialize_with = "crate::cautious::list")]
    pub seats: SeatList,
    /// Whether the party takes the closest free seats if none are side by side.
    pub apart: bool,
}

/// The seats of one line. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Seated {
    /// The SKU of the line.
    pub sku: SkuId,
    /// The SKU that has the map: that of the line, or a sale above it.
    pub map: SkuId,
    /// The legs for which it has the seats.
    pub journey: Journey,
    /// One for each unit.
    #[serde(deserialize_with = "crate::cautious::list")]
    pub seats: SeatList,
}

/// The seats of the order that `events[at]` accepts or changes. The next event has them.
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
