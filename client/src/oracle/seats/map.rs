//! The owner of each seat and leg of one SKU.

use std::collections::HashMap;
use std::ops::Range;

use holdfast_api::PlanRow;

/// The legs of a journey.
pub(super) type Legs = Range<usize>;

/// What a seat is used for on one leg.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Use {
    Free,
    Blocked,
    /// Held by the order with this number.
    Held(usize),
    Sold(usize),
}

/// The seat map of one SKU. Seats are numbered in the order of the seating plan.
#[derive(Clone, Debug)]
pub(super) struct Map {
    numbers: HashMap<String, usize>,
    rows: Vec<Range<usize>>,
    stops: Vec<String>,
    /// The state of each seat on each leg, indexed as `uses[seat][leg]`.
    uses: Vec<Vec<Use>>,
}

impl Map {
    pub(super) fn new(plan: &[PlanRow], stops: &[&str]) -> Self {
        let (mut numbers, mut rows) = (HashMap::new(), Vec::new());
        for row in plan {
            let first = numbers.len();
            numbers.extend(row.seats.iter().map(|seat| row.full_name(seat)).zip(first..));
            rows.push(first..numbers.len());
        }
        let uses = vec![vec![Use::Free; stops.len().max(2) - 1]; numbers.len()];
        Self { numbers, rows, stops: stops.iter().map(ToString::to_string).collect(), uses }
    }

    pub(super) fn seats(&self) -> Range<usize> {
        0..self.uses.len()
    }

    pub(super) fn route(&self) -> Legs {
        0..self.stops.len().max(2) - 1
    }

    pub(super) fn is_train(&self) -> bool {
        !self.stops.is_empty()
    }

    /// The numbers of these seats, ascending. `None` if one is unknown or named twice.
    pub(super) fn numbers(&self, names: &[String]) -> Option<Vec<usize>> {
        let mut numbers: Vec<usize> = names.iter().map(|name| self.numbers.get(name).copied()).collect::<Option<_>>()?;
        numbers.sort_unstable();
        numbers.is_sorted_by(|one, next| one < next).then_some(numbers)
    }

    /// The legs between two stops, by default the ends of the route. `None` if there is no such journey.
    pub(super) fn legs(&self, from: Option<&str>, to: Option<&str>) -> Option<Legs> {
        let stop = |name: Option<&str>, end| name.map_or(Some(end), |name| self.stops.iter().position(|stop| stop == name));
        Some(stop(from, 0)?..stop(to, self.route().end)?).filter(|legs| !legs.is_empty())
    }

    /// Whether `seat` is in the state `wanted` on all of `legs`.
    pub(super) fn is(&self, seat: usize, legs: &Legs, wanted: Use) -> bool {
        self.uses[seat][legs.clone()].iter().all(|used| *used == wanted)
    }

    /// Sets `seat` to the state `to` on `legs`. Returns whether it was in the state `from` on all of them.
    pub(super) fn change(&mut self, seat: usize, legs: &Legs, from: Use, to: Use) -> bool {
        let had = self.is(seat, legs, from);
        self.uses[seat][legs.clone()].fill(to);
        had
    }

    /// The seats that are free on all these legs.
    pub(super) fn free(&self, legs: &Legs) -> impl Iterator<Item = usize> {
        self.seats().filter(move |seat| self.is(*seat, legs, Use::Free))
    }

    pub(super) fn has_hold(&self, legs: &Legs) -> bool {
        self.uses.iter().flat_map(|seat| &seat[legs.clone()]).any(|used| matches!(used, Use::Held(_)))
    }

    /// The most seats side by side that are free on all these legs.
    pub(super) fn longest_run(&self, legs: &Legs) -> usize {
        let is_taken = |seat: &Vec<Use>| seat[legs.clone()].iter().any(|used| *used != Use::Free);
        self.rows.iter().flat_map(|row| self.uses[row.clone()].split(is_taken)).map(<[_]>::len).max().unwrap_or(0)
    }

    /// Whether `seats`, which must have no duplicates, lie side by side in one row.
    pub(super) fn are_together(&self, seats: &[usize]) -> bool {
        let Some((first, last)) = seats.iter().min().zip(seats.iter().max()) else { return true };
        last - first + 1 == seats.len() && self.rows.iter().any(|row| row.contains(first) && row.contains(last))
    }
}
