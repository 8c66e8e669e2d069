//! An invented amphitheatre of 10,000 seats. The stage is at 0,0.

use std::collections::HashMap;

use holdfast_client::api::{NewPlan, PlanRow};

const RINGS: u8 = 50;
/// The sectors with their positions from the left, best first.
const SECTORS: [(char, u8); 8] = [('D', 3), ('E', 4), ('C', 2), ('F', 5), ('B', 1), ('G', 6), ('A', 0), ('H', 7)];
/// In radians.
const SECTOR_ANGLE: f64 = 0.46;
const FIRST_RADIUS: f64 = 940.0;
const RING_DISTANCE: f64 = 32.0;
const AISLE: f64 = 40.0;

pub(super) struct Hall {
    pub(super) plan: NewPlan,
    /// The position of each seat in the plan, by its full name.
    pub(super) numbers: HashMap<String, usize>,
}

impl Hall {
    pub(super) fn new() -> Self {
        let rows: Vec<PlanRow> = (0..RINGS).flat_map(|ring| SECTORS.map(|sector| row(ring, sector))).collect();
        let numbers = rows.iter().flat_map(|row| row.seats.iter().map(|seat| row.full_name(seat))).zip(0..).collect();
        Self { plan: NewPlan::new(rows), numbers }
    }
}

#[expect(clippy::cast_possible_truncation, reason = "positions are a few thousand at most")]
fn row(ring: u8, (sector, position): (char, u8)) -> PlanRow {
    let seats = 13 + ring / 2;
    let radius = FIRST_RADIUS + f64::from(ring) * RING_DISTANCE + f64::from(ring / 17) * AISLE;
    let at = |seat: u8| {
        let across = (f64::from(seat) + 0.5) / f64::from(seats) - 0.5;
        let angle = (f64::from(position) - 3.5) * SECTOR_ANGLE + across * (SECTOR_ANGLE - AISLE / radius);
        [angle.sin(), angle.cos()].map(|part| (radius * part).round() as i32)
    };
    let mut row = PlanRow::new(format!("{sector}-{}", ring + 1), (1..=seats).map(|seat| seat.to_string()).collect());
    row.at = (0..seats).map(at).collect();
    row
}
