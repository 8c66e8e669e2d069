//! Finds runs of adjacent seats in a sheet with one seat per line. Such a sheet marks no aisles, so adjacency follows from the seat
//! numbers.

use std::collections::HashMap;

use super::limits::MAX_FILE_SEATS;
use super::ranges::{self, numbered};
use super::venue::{Draft, Fault, Seat};

/// The seats of a sheet with one seat per line, grouped by seat row. The rows are in order of first appearance.
#[derive(Default)]
pub(super) struct SeatList {
    rows: Vec<(String, Vec<Listed>)>,
    positions: HashMap<String, usize>,
    count: usize,
}

struct Listed {
    seat: Seat,
    category: String,
}

impl SeatList {
    pub(super) fn add(&mut self, row: &str, category: &str, seat: Seat) -> Result<(), Fault> {
        if self.count == MAX_FILE_SEATS {
            return Err(seat.location.fault(format!("the file has more than {MAX_FILE_SEATS} seats")));
        }
        self.count += 1;
        let at = *self.positions.entry(row.to_owned()).or_insert(self.rows.len());
        if at == self.rows.len() {
            self.rows.push((row.to_owned(), Vec::new()));
        }
        self.rows[at].1.push(Listed { seat, category: category.to_owned() });
        Ok(())
    }

    pub(super) fn finish(self, draft: &mut Draft) -> Result<(), Fault> {
        // If each seat row has only one line in the sheet, `12` may mean twelve seats instead of seat 12. `ranges::seats` refuses such a
        // lone number as ambiguous.
        for Listed { seat, .. } in self.rows.iter().flat_map(|(_, seats)| seats).filter(|_| self.count == self.rows.len()) {
            ranges::seats(&seat.name).map_err(|reason| seat.location.fault(reason))?;
        }
        draft.notes.push("Each line is read as one seat. Seats are side by side where their numbers follow each other.".into());
        for (row, mut seats) in self.rows {
            if is_unordered(&seats) {
                seats.sort_by_cached_key(|listed| rank(&listed.seat.name).map(|(prefix, number)| (prefix.to_owned(), number)));
            }
            let step = step(&seats);
            let (mut seats, mut run) = (seats.into_iter().peekable(), Vec::new());
            while let Some(listed) = seats.next() {
                let goes_on = seats.peek().is_some_and(|next| next.category == listed.category && are_neighbours(&listed, next, step));
                run.push(listed.seat);
                if !goes_on {
                    draft.add(&row, &listed.category, std::mem::take(&mut run))?;
                }
            }
        }
        Ok(())
    }
}

/// A sort key for a seat's name: `("W", 7)` for `W7`, or the character code for a single letter.
pub(super) fn rank(name: &str) -> Option<(&str, u32)> {
    match name.as_bytes() {
        [letter] if letter.is_ascii_alphabetic() => Some(("letter ", u32::from(*letter))),
        _ => numbered(name).map(|(prefix, number, _)| (prefix, number)),
    }
}

fn gap(one: &Listed, other: &Listed) -> Option<u32> {
    let ((prefix, number), (other_prefix, other_number)) = (rank(&one.seat.name)?, rank(&other.seat.name)?);
    (prefix == other_prefix).then(|| number.abs_diff(other_number))
}

/// Whether two seats are adjacent: their numbers differ by the row's `step`, or by 1. A difference of 1 counts even if `step` is 2, because
/// a row may be numbered `5 3 1 2 4 6`.
fn are_neighbours(one: &Listed, other: &Listed, step: u32) -> bool {
    gap(one, other).is_some_and(|gap| gap == 1 || gap == step)
}

/// The difference between adjacent seat numbers: 2 in a row of only odd or even numbers, otherwise 1.
fn step(seats: &[Listed]) -> u32 {
    let count = |wanted| seats.windows(2).filter(|pair| gap(&pair[0], &pair[1]) == Some(wanted)).count();
    if count(2) > count(1) && seats.iter().any(|listed| numbered(&listed.seat.name).is_some()) { 2 } else { 1 }
}

/// Whether the sheet seems to list a row's seats out of physical sequence: sorted as text (1, 10, 2), or not sorted at all.
fn is_unordered(seats: &[Listed]) -> bool {
    let jumps = seats.windows(2).filter(|pair| gap(&pair[0], &pair[1]).is_some_and(|gap| gap > 2)).count();
    seats.is_sorted_by_key(|listed| &listed.seat.name) && jumps > 0 || 2 * jumps >= seats.len()
}
