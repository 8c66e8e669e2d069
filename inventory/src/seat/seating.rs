//! Converts the names of a map's seats and stops to numbers, and back. Plan and stops never change, so this needs no lock on the state.

use std::sync::Arc;

use thiserror::Error;

use super::{Journey, Plan, Seat, SeatPreference, repeated};
use crate::SkuId;

/// The names of a train's stops, in their order.
pub type Stops = Arc<[Box<str>]>;

/// The plan and the stops of one map.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Seating {
    /// The SKU that has the plan.
    pub map: SkuId,
    /// The rows and names of the seats.
    pub plan: Arc<Plan>,
    /// The names of a train's stops; empty for a hall.
    pub stops: Stops,
}

/// Why the seat and stop names in a request are invalid.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum SeatPreferenceError {
    /// The plan has no seat of this name.
    #[error("the plan has no seat {0:?}")]
    UnknownSeat(String),
    /// This seat is named twice.
    #[error("the seat {0:?} is named twice")]
    SameSeat(String),
    /// The route has no stop of this name. A hall has none.
    #[error("there is no stop {0:?}")]
    UnknownStop(String),
    /// The journey does not end after it begins.
    #[error("a journey must end at a later stop than it begins")]
    Backwards,
    /// An order line both names its seats and sets `apart` (accept seats that are not side by side), which would have no effect.
    #[error("a line that names its seats cannot also say apart")]
    ApartWithSeats,
}

impl Seating {
    /// Whether this is a train, which has stops, rather than a hall.
    pub fn is_train(&self) -> bool {
        !self.stops.is_empty()
    }

    /// The journey over all legs of the route.
    pub fn route(&self) -> Journey {
        Journey::route(self.stops.len())
    }

    /// The journey between two stops; by default the ends of the route.
    pub fn journey(&self, from: Option<&str>, to: Option<&str>) -> Result<Journey, SeatPreferenceError> {
        let stop = |name: &str| {
            let found = (0..=u8::MAX).zip(self.stops.iter()).find(|(_, stop)| ***stop == *name);
            found.map(|(number, _)| number).ok_or_else(|| SeatPreferenceError::UnknownStop(name.into()))
        };
        let (from, to) = (from.map_or(Ok(0), stop)?, to.map_or(Ok(self.route().to), stop)?);
        if from < to { Ok(Journey { from, to }) } else { Err(SeatPreferenceError::Backwards) }
    }

    /// The seats with these full names, ascending.
    pub fn seats(&self, names: &[impl AsRef<str>]) -> Result<Vec<Seat>, SeatPreferenceError> {
        let find = |name: &str| self.plan.find(name).ok_or_else(|| SeatPreferenceError::UnknownSeat(name.into()));
        let mut seats = names.iter().map(|name| find(name.as_ref())).collect::<Result<Vec<_>, _>>()?;
        seats.sort_unstable();
        match repeated(&seats).and_then(|seat| self.plan.name(seat)) {
            Some(name) => Err(SeatPreferenceError::SameSeat(name)),
            None => Ok(seats),
        }
    }

    /// Builds the seat preferences for an order line of `sku`; `None` if they are all defaults. Equivalent requests get equal results,
    /// and so equal fingerprints.
    pub fn preference(
        &self,
        sku: SkuId,
        from: Option<&str>,
        to: Option<&str>,
        names: &[impl AsRef<str>],
        apart: bool,
    ) -> Result<Option<SeatPreference>, SeatPreferenceError> {
        let journey = Some(self.journey(from, to)?).filter(|journey| *journey != self.route());
        if apart && !names.is_empty() {
            return Err(SeatPreferenceError::ApartWithSeats);
        }
        let seats = self.seats(names)?;
        Ok((journey.is_some() || apart || !seats.is_empty()).then(|| SeatPreference { sku, journey, seats: seats.into(), apart }))
    }

    /// The full names of seats of this plan.
    pub fn names(&self, seats: &[Seat]) -> Vec<String> {
        seats.iter().filter_map(|seat| self.plan.name(*seat)).collect()
    }

    /// The names of a journey's first and last stop. None for a hall.
    pub fn ends(&self, journey: Journey) -> Option<(&str, &str)> {
        Some((self.stops.get(usize::from(journey.from))?, self.stops.get(usize::from(journey.to))?))
    }
}
