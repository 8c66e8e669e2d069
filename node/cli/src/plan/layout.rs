//! Generates coordinates for the seats of a sheet, so that the venue can be drawn.
//!
//! Sections and rows are laid out in the file's sequence from the stage down, and a row's runs of adjacent seats from left to right.
//! Sections are placed side by side if one column would be much taller than wide. Seats that are not for sale leave a gap.

use std::collections::HashMap;
use std::hash::Hash;

use super::list::rank;
use super::venue::{Point, Run};

/// The distance between adjacent seats. Half of it must be a whole number too, because centring can shift a row by half a seat.
pub(super) const PITCH: f64 = 10.0;

// These distances are in seat widths.
const ROW_DISTANCE: f64 = 1.2;
const AISLE: f64 = 1.0;
/// The horizontal and vertical space between sections, for the labels of rows and sections.
const MARGIN: [f64; 2] = [4.0, 2.8];

/// The picture's target width, as a multiple of the side of a square with the area of all sections. Above 1 favours a wide picture.
const WIDTH: f64 = 1.2;

/// The layout of one row. For each run of adjacent seats, `parts` has the run's index and its offset from the row's left end.
struct Row {
    parts: Vec<(usize, f64)>,
    width: f64,
}

struct Section {
    laid_rows: Vec<Row>,
    /// Width and height, including the margin.
    size: [f64; 2],
}

/// Generates coordinates for each run of adjacent seats. With `is_train`, all sections (coaches) are placed side by side.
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

/// Given one row's runs of adjacent seats, returns the distance of each run's centre from the row's centre, in seat widths.
pub(super) fn off_middle(parts: &[Run]) -> Vec<f64> {
    let (row, mut distances) = (Row::of(parts, (0..parts.len()).collect()), vec![0.0; parts.len()]);
    for (part, first) in row.parts {
        distances[part] = (first + (parts[part].seats.len() as f64 - row.width) / 2.0).abs();
    }
    distances
}

/// Groups items by key, in order of first appearance.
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
        // A sheet may list the best rows first, such as E to H before A to D, so sort by name to get the physical sequence. Rows that are
        // listed in descending sequence are taken to be in physical sequence already.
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

    /// Writes the coordinates of the section's seats to `positions`. `middle` is the x of the section's centre line, and `top` the y of its
    /// first row, both in seat widths.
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
        // Sort the runs by seat number: a sheet sorted by category may list the middle of a row first.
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

/// Whether the seats of `next` follow those of `run` without an aisle. Such seats are in separate runs only because their category changes,
/// or because a plan limits the length of a row.
fn goes_on(run: &Run, next: &Run) -> bool {
    let ends = run.seats.last().and_then(|seat| rank(&seat.name)).zip(rank(&next.seats[0].name));
    let is_next_number = ends.is_some_and(|((kind, number), (next_kind, next))| kind == next_kind && number.abs_diff(next) <= 2);
    run.is_cut || (run.category != next.category && is_next_number)
}
