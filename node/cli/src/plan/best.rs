//! Puts the best runs first. The cluster sells the earliest run of a plan, and a file begins each row at the wall.

use std::collections::BTreeMap;

use super::layout;
use super::venue::{Point, Run};

/// Orders the parts of each row of a sheet from the middle outwards. The rows keep their order, and so do parts that other rows separate.
///
/// A page that draws a category alone would show its parts in that order. So `place` gets the runs of each category in which one has moved.
pub(super) fn middle_first(runs: Vec<Run>, mut place: impl FnMut(&mut [Run])) -> Vec<Run> {
    let mut ranks = Vec::new();
    for parts in runs.chunk_by(|one, next| one.row == next.row) {
        let first = ranks.len();
        // The bits of numbers from 0 on are in their order.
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

/// Where the stage of a plan may be that shows none: before the middle of the hall, on the side of the first run. None without positions.
///
/// It uses no function whose result may differ between machines, because the id of a plan depends on it.
pub(super) fn likely_stage(runs: &[Run]) -> Option<Point> {
    let (middle, first) = (centre(runs)?, centre(runs.get(..1)?)?);
    // Directions are added with their angles doubled, so that a row which is numbered backwards cancels no other.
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
    // As far before the first row as that is before the middle.
    let reach = 2.0 * dot([first[0] - middle[0], first[1] - middle[1]], across) / dot(across, across);
    Some([0, 1].map(|axis| (middle[axis] + reach * across[axis]).round()))
}

fn centre(runs: &[Run]) -> Option<Point> {
    let mut seats = runs.iter().flat_map(|run| &run.seats);
    let (sum, count) = seats.try_fold(([0.0; 2], 0.0), |([x, y], count), seat| seat.at.map(|at| ([x + at[0], y + at[1]], count + 1.0)))?;
    Some(sum.map(|sum| sum / count))
}
