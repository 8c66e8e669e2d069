//! A copy of a map for one journey, with a bit for each seat.

use super::Seat;

/// The state of all seats for one journey, as bitmaps. Seat `n` is bit `n % 8` of byte `n / 8`, where bit 0 is the lowest. A seat that
/// is in none of the bitmaps is sold.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SeatMap {
    /// The seats that are free on all legs of the journey.
    pub free: Vec<u8>,
    /// The seats that are held on any leg of the journey.
    pub held: Vec<u8>,
    /// The blocked seats.
    pub blocked: Vec<u8>,
    /// The number of free seats.
    pub count: u32,
}

impl SeatMap {
    /// Whether the seat is free for the whole journey.
    pub fn is_free(&self, seat: Seat) -> bool {
        has(&self.free, seat)
    }

    /// Whether the seat is held on a leg of the journey.
    pub fn is_held(&self, seat: Seat) -> bool {
        has(&self.held, seat)
    }

    /// Whether the seat is blocked.
    pub fn is_blocked(&self, seat: Seat) -> bool {
        has(&self.blocked, seat)
    }
}

fn has(bits: &[u8], Seat(seat): Seat) -> bool {
    bits.get(seat as usize / 8).is_some_and(|byte| byte & (1 << (seat % 8)) != 0)
}
