//! The map of a SKU's seats: which are free for a journey, a bit for each.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use utoipa::{IntoParams, ToSchema};

use crate::Consistency;

/// Query of `GET /v1/skus/{sku}/map`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
#[non_exhaustive]
pub struct MapQuery {
    /// How fresh the answer must be. Default: `local`.
    #[serde(default)]
    pub consistency: Consistency,
    /// The stop where the journey begins. Default: the first.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// The stop where the journey ends. Default: the last.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// Also say which seats are blocked.
    #[serde(default)]
    pub blocked: bool,
    /// Also say which seats are held.
    #[serde(default)]
    pub held: bool,
}

/// Answer to `GET /v1/skus/{sku}/map`. A seat that is neither free nor blocked is held or sold on some leg of the journey.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct SeatMap {
    /// The SKU that has the map: the requested one, or a sale above it.
    pub sku: String,
    /// The id of the plan that names the seats.
    pub plan: String,
    /// Number of seats in the plan.
    pub seats: u32,
    /// Number of free seats. The stock of a sale may allow fewer orders: see the availability.
    pub available: u32,
    /// The stop where the journey begins. Absent for a hall.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// The stop where the journey ends. Absent for a hall.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub to: Option<String>,
    /// Log index at which the map was read.
    pub index: u64,
    /// The answer includes every change acknowledged up to this cluster time, in milliseconds.
    pub as_of_ms: u64,
    /// The seats that are free for the whole journey, in base64. Seat n of the plan is bit `n % 8` of byte `n / 8`, lowest bit first.
    #[schema(value_type = String)]
    pub free: SeatBits,
    /// The blocked seats, written like `free`. Only if the query asks for them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub blocked: Option<SeatBits>,
    /// The seats that a held order has on some leg of the journey, written like `free`. Only if the query asks for them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>)]
    pub held: Option<SeatBits>,
}

/// A set of seats, by their numbers in a plan.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SeatBits(Vec<u8>);

impl SeatBits {
    /// Seat n is bit `n % 8` of byte `n / 8`.
    pub fn from_bytes(bytes: Vec<u8>) -> Self {
        Self(bytes)
    }

    /// Whether the seat with this number is in the set.
    pub fn contains(&self, seat: usize) -> bool {
        self.0.get(seat / 8).is_some_and(|byte| (byte >> (seat % 8)) & 1 == 1)
    }

    /// Number of seats in the set.
    pub fn count(&self) -> u32 {
        self.0.iter().map(|byte| byte.count_ones()).sum()
    }

    /// The numbers of the seats, ascending.
    pub fn iter(&self) -> impl Iterator<Item = usize> {
        (0..self.0.len() * 8).filter(|seat| self.contains(*seat))
    }
}

impl Serialize for SeatBits {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&STANDARD.encode(&self.0))
    }
}

impl<'de> Deserialize<'de> for SeatBits {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        STANDARD.decode(String::deserialize(deserializer)?).map(Self).map_err(D::Error::custom)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_seat_is_the_lowest_bit_of_the_first_byte() {
        let bits: SeatBits = serde_json::from_str(r#""BQI=""#).unwrap();
        assert_eq!((bits.iter().collect::<Vec<_>>(), bits.count(), bits.contains(16)), (vec![0, 2, 9], 3, false));
        assert_eq!(serde_json::to_string(&SeatBits::from_bytes(vec![5, 2])).unwrap(), r#""BQI=""#);
        assert!(serde_json::from_str::<SeatBits>(r#""B""#).is_err());
    }
}
