//! Seats: one kind of bitmap for both halls and trains.
//!
//! A *plan* lists rows of seats, best first. A SKU with a plan has a *map*, with one bit for each seat and leg. *Stops* are a train's
//! stations, a *leg* lies between two neighbouring stops, and a *journey* is a range of legs. A hall is a train with one leg and no
//! stops. A SKU and the sales above it have at most one map in all. The lines of an order that share a map are one *party*.
//!
//! `apply` picks the seats, so that buyers never race for the same best ones. Seats are options of requests and events, and one unit is
//! always one seat for one journey. So limits, sales and sums count as they do without seats.
//!
//! All of this exists from [`Level::L10_SEATS`](crate::Level::L10_SEATS) on. The rules are in `state/features/seats`.
//!
//! | file | holds |
//! |---|---|
//! | `plan`, `plan_id` | rows of seats, their names and their bits; the hash of a plan |
//! | `label` | the stage and other texts of a plan that is the *picture* of a venue |
//! | `seating` | turns names of seats and stops into numbers, and back |
//! | `seated` | what an order asks for, and what it gets |
//! | `seat_map` | a copy of a map for one journey |
//! | `refusal` | why a request or a command is refused |
//! | `limits` | the bounds |

mod label;
mod limits;
mod plan;
mod plan_id;
mod refusal;
mod seat_map;
mod seated;
mod seating;

use std::ops::Range;

use serde::{Deserialize, Serialize};

pub use label::*;
pub use limits::*;
pub use plan::*;
pub use plan_id::*;
pub use refusal::*;
pub use seat_map::*;
pub use seated::*;
pub use seating::*;

use crate::{NameError, SkuId, check_sku_text};

/// The number of a seat in its plan, from 0, row after row. The serialized layout is frozen: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Seat(pub u32);

/// A range of legs. The serialized layout is frozen: never add a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Journey {
    /// The number of the journey's first stop, from 0.
    pub from: u8,
    /// The number of the journey's last stop.
    pub to: u8,
}

impl Journey {
    /// The journey that is used for every seat in a hall. A hall is treated as a train with a single leg.
    pub const HALL: Self = Self { from: 0, to: 1 };

    /// The numbers of the legs that the journey covers.
    pub fn legs(self) -> Range<usize> {
        self.from.into()..self.to.into()
    }

    /// The journey over a whole route with `stops` stops. A hall has no stops and one leg.
    pub(crate) fn route(stops: usize) -> Self {
        Self { from: 0, to: u8::try_from(stops.saturating_sub(1).max(1)).unwrap_or(u8::MAX) }
    }
}

/// Takes seats off sale, or puts them back; all or none. The serialized layout is frozen: never add a field.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Block {
    /// The SKU that has the plan.
    pub sku: SkuId,
    /// 1 to [`MAX_BLOCK_SEATS`] seats. To be blocked they must be free on all legs.
    pub seats: Vec<Seat>,
    /// `true` blocks, `false` unblocks.
    pub blocked: bool,
    /// The reason; 1–200 characters.
    pub reason: Box<str>,
    /// The operator's own reference; at most 200 characters.
    pub reference: Option<Box<str>>,
    /// Idempotency key. It shares one namespace with the keys of stock adjustments.
    pub key: Box<str>,
}

/// Checks the name of a row, a seat or a stop: visible text of at most [`MAX_SEAT_NAME_BYTES`].
pub fn check_seat_name(name: &str) -> Result<(), NameError> {
    if name.len() > MAX_SEAT_NAME_BYTES { Err(NameError::TooManyBytes(MAX_SEAT_NAME_BYTES)) } else { check_sku_text(name) }
}

/// Whether `stops` form 1 to [`MAX_LEGS`] legs, and have valid, distinct names.
pub(crate) fn are_stops_in_bounds(stops: &[Box<str>]) -> bool {
    (2..=MAX_LEGS + 1).contains(&stops.len())
        && stops.iter().enumerate().all(|(at, stop)| check_seat_name(stop).is_ok() && !stops[..at].contains(stop))
}

/// Finds a seat that occurs twice in a sorted list.
pub(crate) fn repeated(sorted: &[Seat]) -> Option<Seat> {
    sorted.windows(2).find(|pair| pair[0] == pair[1]).map(|pair| pair[0])
}
