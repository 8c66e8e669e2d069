//! Invents the positions of the seats of a sheet, for its picture.
//!
//! Sections and rows follow the file from the stage down, and the parts of a row stand from left to right. Sections stand side by side where
//! one column of them would be far taller than wide. Seats that are not for sale keep their room.

use std::collections::HashMap;
use std::hash::Hash;

use super::list::rank;
use super::venue::{Point, Run};

/// From one seat to the next. Positions become whole numbers, and a centred row may be shifted by half of it.
pub(super) const PITCH: f64 = 10.0;

// In seats.
const ROW_DISTANCE: f64 = 1.2;
const AISLE: f64 = 1.0;
/// Between two sections: room for the names of rows, and for that of the section.
const MARGIN: [f64; 2] = [4.0, 2.8];

/// The aim for the width of the picture, if its area were a square of 1.
const WIDTH: f64 = 1.2;

/// The runs of one row, each with its number and the position of its first seat.
struct Row {
    parts: Vec<(usize, f64)>,
    width: f64,
}

struct Section {
    laid_rows: Vec<Row>,
    /// With its margin.
    size: [f64; 2],
}

/// The positions of the seats of each run. The coaches of a train all stand side by side.
pub(super) fn invent<'a>(runs: &'a [Run], is_train: bool, zone: impl Fn(&'a Run) -> &'a str) -> Vec<Vec<Point>> {
    let sections: Vec<Section> = grouped(0..runs.len(), |at| zone(&runs[*at])).into_iter().map(|(_, own)| Section::of(runs, own)).collect();
    let area: f64 = sections.iter().map(|section| section.size[0] * section.size[1]).sum();
    let widest = sections.iter().map(|section| section.size[0]).fold(if is_train { f64::INFINITY } else { WIDTH * area.sqrt() }, f64::max);
    let (mut positions, mut top, mut rest) = (vec![Vec::new(); runs.len()], 0.0, sections.as_slice());
    while !rest.is_empty() {
        let ends = rest.iter().scan(0.0, |end, section| {
            *end += section.size[0];
            Some(*end)
        });
        let ends: Vec<f64> = ends.take_while(|end| *end <= widest).collect();
        let (band, later) = rest.split_at(ends.len());
        for (section, end) in band.iter().zip(&ends) {
            let middle = end - f64::midpoint(section.size[0], ends[ends.len() - 1]);
            section.place(runs, [middle, top], &mut positions);
        }
        top += band.iter().map(|section| section.size[1]).fold(0.0, f64::max);
        rest = later;
    }
    positions
}

/// How far the middle of each part of one row is from that of the row, in seats.
pub(super) fn off_middle(parts: &[Run]) -> Vec<f64> {
    let (row, mut distances) = (Row::of(parts, (0..parts.len()).collect()), vec![0.0; parts.len()]);
    for (part, first) in row.parts {
        distances[part] = (first + (parts[part].seats.len() as f64 - row.width) / 2.0).abs();
    }
    distances
}

/// The items with equal keys, in the order of their first ones.
pub(super) fn grouped<T, K: Copy + Eq + Hash>(items: impl Iterator<Item = T>, key: impl Fn(&T) -> K) -> Vec<(K, Vec<T>)> {
    let (mut groups, mut places) = (Vec::<(K, Vec<T>)>::new(), HashMap::new());
    for item in items {
        let at = *places.entry(key(&item)).or_insert(groups.len());
        match groups.get_mut(at) {
            Some((_, group)) => group.push(item),
            None => groups.push((key(&item), vec![item])),
        }
    }
    groups
}

impl Section {
    fn of(runs: &[Run], own: Vec<usize>) -> Self {
        let mut rows = grouped(own.into_iter(), |at| runs[*at].row.as_str());
        let number = |name| rank(str::rsplit(name, '-').next()?);
        // A sheet that lists the best rows first, such as E to H before A to D, does not show where they are.
        if let Some(numbers) = rows.iter().map(|(name, _)| number(name)).collect::<Option<Vec<_>>>()
            && numbers.iter().all(|(kind, _)| *kind == numbers[0].0)
            && !numbers.is_sorted_by(|one, next| one >= next)
        {
            rows.sort_by_key(|(name, _)| number(name));
        }
        let laid_rows: Vec<Row> = rows.into_iter().map(|(_, parts)| Row::of(runs, parts)).collect();
        let width = laid_rows.iter().map(|row| row.width).fold(0.0, f64::max);
        Self { size: [width + MARGIN[0], laid_rows.len() as f64 * ROW_DISTANCE + MARGIN[1]], laid_rows }
    }

    /// `middle` and `top` are in seats.
    fn place(&self, runs: &[Run], [middle, top]: Point, positions: &mut [Vec<Point>]) {
        for (number, row) in self.laid_rows.iter().enumerate() {
            for &(run, first) in &row.parts {
                let at = |seat: usize| [middle - row.width / 2.0 + first + seat as f64, top + number as f64 * ROW_DISTANCE];
                positions[run] = (0..runs[run].seats.len()).map(|seat| at(seat).map(|length| length * PITCH)).collect();
            }
        }
    }
}

impl Row {
    fn of(runs: &[Run], mut own: Vec<usize>) -> Self {
        let numbers = |at: usize| runs[at].seats.iter().map(|seat| rank(&seat.name));
        // The middle of a row may be listed first, for its category.
        if own.iter().all(|at| numbers(*at).all(|number| number.is_some()) && numbers(*at).is_sorted()) {
            own.sort_by_key(|at| numbers(*at).next());
        }
        let mut row = Self { parts: Vec::new(), width: 0.0 };
        for at in own {
            let is_joined = row.parts.last().is_none_or(|(before, _)| goes_on(&runs[*before], &runs[at]));
            let first = row.width + if is_joined { 0.0 } else { AISLE };
            row.parts.push((at, first));
            row.width = first + runs[at].seats.len() as f64;
        }
        row
    }
}

/// Whether only a change of category, or the length of a row, has cut two runs.
fn goes_on(run: &Run, next: &Run) -> bool {
    let ends = run.seats.last().and_then(|seat| rank(&seat.name)).zip(rank(&next.seats[0].name));
    let is_next_number = ends.is_some_and(|((kind, number), (next_kind, next))| kind == next_kind && number.abs_diff(next) <= 2);
    run.is_cut || (run.category != next.category && is_next_number)
}
