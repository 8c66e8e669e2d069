//! Finds runs of adjacent seats in a sheet with one seat per line. Such a sheet marks no aisles, so adjacency follows from the seat
//! numbers.

use std::collections::{HashMap, HashSet};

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
            let mut joins = joins(&seats);
            if !draft.joins_sides
                && let [at, ..] = part_sides(&seats, &mut joins)[..]
            {
                let [one, next] = [at, at + 1].map(|at| &seats[at].seat.name);
                draft.note(format!("{row}-{one} and {row}-{next} may lie on opposite sides of their row, so they are not side by side."));
            }
            let (mut seats, mut run) = (seats.into_iter().zip(joins).peekable(), Vec::new());
            while let Some((listed, is_joined)) = seats.next() {
                let goes_on = is_joined && seats.peek().is_some_and(|(next, _)| next.category == listed.category);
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

/// For each seat, whether its number differs from the next one's by the row's [`step`], or by 1.
fn joins(seats: &[Listed]) -> Vec<bool> {
    let step = step(seats);
    seats.windows(2).map(|pair| gap(&pair[0], &pair[1]).is_some_and(|gap| gap == 1 || gap == step)).chain([false]).collect()
}

/// Clears the `joins` between an odd and an even seat that may lie on opposite sides of the row, and returns their positions.
///
/// Many halls have odd seats on the left and even ones on the right. A file lists them by section, so `6 8` may be followed by `9 11`.
/// The sides meet only in the middle, as in `3 1 2 4` and `1 3 5 6 4 2`.
fn part_sides(seats: &[Listed], joins: &mut [bool]) -> Vec<usize> {
    let number = |at: usize| numbered(&seats.get(at)?.seat.name).map(|(prefix, number, _)| (prefix, number));
    let (all, is_by_twos): (HashSet<_>, _) = ((0..seats.len()).filter_map(number).collect(), step(seats) == 2);
    // These take the position of a seat, and describe it together with the next one.
    let lower = |at: usize, by: u32| number(at).min(number(at + 1)).filter(|_| gap(&seats[at], &seats[at + 1]) == Some(by));
    let is_side = |at: usize| lower(at, 2).is_some_and(|(prefix, low)| is_by_twos || all.contains(&(prefix, low + 1)));
    let is_plain = |at: usize| lower(at, 1).is_some() && !is_side(at + 1) && !at.checked_sub(1).is_some_and(is_side);
    let is_in_block = |at: usize| is_plain(at) && (!is_by_twos || is_plain(at + 1) || at.checked_sub(1).is_some_and(is_plain));
    let are_first =
        |one: usize, other: usize| number(one).zip(number(other)).is_some_and(|((_, a), (_, b))| a.min(b) % 100 == 1 && a.abs_diff(b) == 1);
    let is_middle = |at: usize| are_first(at, at + 1) || are_first(0, seats.len() - 1);
    let parted: Vec<usize> = (0..seats.len()).filter(|at| lower(*at, 1).is_some() && !is_in_block(*at) && !is_middle(*at)).collect();
    for at in &parted {
        joins[*at] = false;
    }
    parted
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
