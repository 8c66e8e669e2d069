//! An invented theatre with bent rows, as a seating plan of pretix. The stage is at 0,0.

use serde_json::{Value, json};

const CATEGORIES: [&str; 5] = ["Premium", "Front", "Standard", "Circle", "Balcony"];

/// From seat to seat, from row to row, and from the stage back to the centre of all rows.
const PITCH: f64 = 30.0;
const ROW_DISTANCE: f64 = 36.0;
const BEHIND_STAGE: f64 = 900.0;

/// A name, the distance of its first row from the stage, its rows, and the seats of the middle and of each side of that row.
const ZONES: [(&str, f64, &str, [u8; 2]); 3] =
    [("Stalls", 190.0, "ABCDEFGHJKLM", [12, 5]), ("Circle", 720.0, "ABCDE", [18, 10]), ("Balcony", 1_000.0, "ABCD", [20, 11])];

struct Seat {
    number: u8,
    at: [f64; 2],
    category: &'static str,
}

/// The file.
pub(super) fn plan() -> String {
    let seat =
        |Seat { number, at: [x, y], category }| json!({ "seat_number": number, "position": { "x": x, "y": y }, "category": category });
    let zone = |zone: usize| {
        let row = |(name, seats): (char, Vec<Seat>)| json!({ "row_number": name, "seats": seats.into_iter().map(seat).collect::<Value>() });
        json!({ "name": ZONES[zone].0, "rows": rows(zone).map(row).collect::<Value>() })
    };
    json!({ "categories": CATEGORIES.map(|name| json!({ "name": name })), "zones": ([0, 1, 2].map(zone)) }).to_string()
}

/// Orders that make the hall look as if it were on sale: the category and the seats of each.
pub(super) fn sold() -> Vec<(&'static str, Vec<String>)> {
    let is_sold = |row: char, seat: &Seat| (u32::from(row) * 7 + u32::from(seat.number.div_ceil(2)).pow(2)) % 11 < 2;
    let mut sold = CATEGORIES.map(|category| (category, Vec::new()));
    for (zone, (name, ..)) in ZONES.iter().enumerate() {
        for (row, seats) in rows(zone) {
            for (category, names) in &mut sold {
                let own = seats.iter().filter(|seat| seat.category == *category && is_sold(row, seat));
                names.extend(own.map(|seat| format!("{name}-{row}-{}", seat.number)));
            }
        }
    }
    let party = holdfast_api::limits::MAX_PARTY_SEATS;
    sold.iter().flat_map(|(category, names)| names.chunks(party).map(|names| (*category, names.to_vec()))).collect()
}

fn rows(zone: usize) -> impl Iterator<Item = (char, Vec<Seat>)> {
    let (_, first, names, [middle, sides]) = ZONES[zone];
    names.chars().zip(0_u8..).map(move |(name, row)| {
        let (radius, side) = (BEHIND_STAGE + first + f64::from(row) * ROW_DISTANCE, sides + row / 3);
        let seat = |at: u8| {
            let aisles = f64::from(u8::from(at >= side) + u8::from(at >= side + middle)) - 1.0;
            let angle = (f64::from(at) - f64::from(2 * side + middle - 1) / 2.0 + 1.2 * aisles) * PITCH / radius;
            let category = match (zone, aisles == 0.0, row) {
                (0, true, ..6) => 0,
                (0, true, _) | (0, false, ..4) => 1,
                _ => zone + 2,
            };
            Seat { number: at + 1, at: [radius * angle.sin(), radius * angle.cos() - BEHIND_STAGE], category: CATEGORIES[category] }
        };
        (name, (0..2 * side + middle).map(seat).collect())
    })
}
