//! Sorts runs of adjacent seats so that the best come first. The cluster prefers the seats that a plan lists first, but files list each row
//! from one end to the other.

use std::collections::BTreeMap;

use super::layout;
use super::venue::{Point, Run};

/// Sorts the runs (groups of adjacent seats) of each row from the middle outwards. Only consecutive runs of one row change places.
///
/// The shop page draws seats without coordinates in the listed sequence, so sorting would scramble the drawing. To prevent that, `place` is
/// first called to assign coordinates to the runs of each category whose sequence will change.
pub(super) fn middle_first(runs: Vec<Run>, mut place: impl FnMut(&mut [Run])) -> Vec<Run> {
    let mut ranks = Vec::new();
    for parts in runs.chunk_by(|one, next| one.row == next.row) {
        let first = ranks.len();
        // `f64` is not `Ord`, so the sort key has the distance's bits. For non-negative floats, that gives the same ordering.
        ranks.extend(layout::off_middle(parts).into_iter().zip(first..).map(|(distance, at)| (first, distance.to_bits(), at)));
    }
    let mut categories = BTreeMap::<String, (Vec<_>, Vec<Run>)>::new();
    for (rank, run) in ranks.into_iter().zip(runs) {
        categories.entry(run.category.clone()).or_default().extend([(rank, run)]);
    }
    let mut ranked = Vec::new();
    for (ranks, mut runs) in categories.into_values() {
        if !ranks.is_sorted() {
            place(&mut runs);
        }
        ranked.extend(ranks.into_iter().zip(runs));
    }
    ranked.sort_by_key(|(rank, _)| *rank);
    ranked.into_iter().map(|(_, run)| run).collect()
}

/// Guesses the position of the stage: on the hall's centre line, in front of the seats that the file lists first. `None` if the seats have
/// no coordinates.
///
/// Avoids floating-point functions whose results may differ between machines. The stage decides the sequence of the rows, and so the plan's
/// id, which must be the same everywhere.
pub(super) fn likely_stage(runs: &[Run]) -> Option<Point> {
    let (middle, first) = (centre(runs)?, centre(runs.get(..1)?)?);
    // Find the average direction of the rows; `across` is perpendicular to it. Rows numbered from opposite ends would cancel out in a plain
    // sum. So each direction is first squared as a complex number, which makes opposite directions equal.
    let ends = runs.iter().filter_map(|run| run.seats.first()?.at.zip(run.seats.last()?.at));
    let [a, b] =
        ends.map(|(from, to)| [to[0] - from[0], to[1] - from[1]]).fold([0.0; 2], |[a, b], [x, y]| [a + x * x - y * y, b + 2.0 * x * y]);
    let length = (a * a + b * b).sqrt();
    let across = match length {
        0.0 => [0.0, 1.0],
        _ if a >= 0.0 => [-b, length + a],
        _ => [a - length, b],
    };
    let dot = |one: Point, other: Point| one[0] * other[0] + one[1] * other[1];
    // Put the stage twice as far from the hall's centre as the first row.
    let reach = 2.0 * dot([first[0] - middle[0], first[1] - middle[1]], across) / dot(across, across);
    Some([0, 1].map(|axis| (middle[axis] + reach * across[axis]).round()))
}

fn centre(runs: &[Run]) -> Option<Point> {
    let mut seats = runs.iter().flat_map(|run| &run.seats);
    let (sum, count) = seats.try_fold(([0.0; 2], 0.0), |([x, y], count), seat| seat.at.map(|at| ([x + at[0], y + at[1]], count + 1.0)))?;
    Some(sum.map(|sum| sum / count))
}
