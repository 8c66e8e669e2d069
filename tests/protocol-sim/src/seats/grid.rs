//! The owner of each seat and leg of one map. It knows no bits: every question is answered seat by seat.

use std::ops::Range;

use holdfast_inventory::{Inventory, Journey, OrderRef, Plan, Seat, Seated, Seating, SkuId, Status};

/// Who has a seat on one leg.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Owner {
    Nobody,
    Blocked,
    Held(OrderRef),
    Sold(OrderRef),
}

/// One map at one moment.
#[derive(Clone, Debug)]
pub(super) struct Grid {
    pub(super) route: Journey,
    pub(super) is_train: bool,
    rows: Vec<Range<u32>>,
    /// By seat, then by leg.
    owners: Vec<Vec<Owner>>,
}

impl Owner {
    /// Who has the seats of an order with this status.
    pub(super) fn of(order: OrderRef, status: Status) -> Self {
        match status {
            Status::Held { .. } => Self::Held(order),
            Status::Confirmed => Self::Sold(order),
            Status::Released | Status::Expired | Status::Cancelled => Self::Nobody,
        }
    }
}

impl Grid {
    pub(super) fn new(seating: &Seating) -> Self {
        let route = seating.route();
        let owners = vec![vec![Owner::Nobody; route.legs().len()]; seating.plan.seat_count() as usize];
        Self { route, is_train: seating.is_train(), rows: rows_of(&seating.plan), owners }
    }

    pub(super) fn seats(&self) -> impl Iterator<Item = Seat> {
        self.rows.iter().cloned().flatten().map(Seat)
    }

    /// A journey for each leg.
    pub(super) fn legs(&self) -> impl Iterator<Item = Journey> {
        (0..self.route.to).map(|from| Journey { from, to: from + 1 })
    }

    /// The owners of a seat on the legs of a journey. Empty if there is no such seat or journey.
    pub(super) fn owners(&self, seat: Seat, journey: Journey) -> &[Owner] {
        self.owners.get(seat.0 as usize).and_then(|legs| legs.get(journey.legs())).unwrap_or_default()
    }

    /// Whether a seat has this owner all the way.
    pub(super) fn is(&self, seat: Seat, journey: Journey, owner: Owner) -> bool {
        let owners = self.owners(seat, journey);
        !owners.is_empty() && owners.iter().all(|had| *had == owner)
    }

    /// Gives seats to another owner. Stops at the first one that `from` does not have all the way, and returns it.
    pub(super) fn pass(&mut self, seats: &[Seat], journey: Journey, (from, to): (Owner, Owner)) -> Option<Seat> {
        for &seat in seats {
            if !self.is(seat, journey, from) {
                return Some(seat);
            }
            self.owners[seat.0 as usize][journey.legs()].fill(to);
        }
        None
    }

    pub(super) fn free(&self, journey: Journey) -> Vec<Seat> {
        self.seats().filter(|seat| self.is(*seat, journey, Owner::Nobody)).collect()
    }

    pub(super) fn has_hold(&self, journey: Journey) -> bool {
        self.seats().flat_map(|seat| self.owners(seat, journey)).any(|owner| matches!(owner, Owner::Held(_)))
    }

    /// The most free seats side by side.
    pub(super) fn together(&self, journey: Journey) -> usize {
        longest_run(&self.rows, |seat| self.is(seat, journey, Owner::Nobody))
    }

    /// The best run of free seats: one that closes gaps in the journeys, then one that strands no single seat, then the earliest row, and
    /// there a hall's middle or a train's beginning. A hall first avoids stranding seats on both sides.
    pub(super) fn best(&self, journey: Journey, length: u32) -> Option<Vec<Seat>> {
        let is_free = |seat: u32| self.is(Seat(seat), journey, Owner::Nobody);
        let rank = |(row, run): &(&Range<u32>, Range<u32>)| {
            let open_sides = run.clone().map(|seat| self.open_sides(Seat(seat), journey)).max();
            let left = (row.start..run.start).rev().take_while(|seat| is_free(*seat)).count();
            let right = (run.end..row.end).take_while(|seat| is_free(*seat)).count();
            let off_middle = if self.is_train { 0 } else { (run.start + run.end).abs_diff(row.start + row.end) };
            let strands = |party: usize| left / party + right / party < (left + right) / party || (left % party, right % party) == (1, 1);
            let is_wasteful = !self.is_train && (strands(2) || strands(length as usize));
            (open_sides, left == 1 || right == 1, row.start, is_wasteful, off_middle, run.start)
        };
        let runs = self.rows.iter().flat_map(|row| row.clone().map(move |first| (row, first..first + length)));
        let (_, best) = runs.filter(|(row, run)| run.end <= row.end && run.clone().all(is_free)).min_by_key(rank)?;
        Some(best.map(Seat).collect())
    }

    /// So many free seats with the smallest span of numbers, then in the fewest pieces, then the earliest.
    pub(super) fn closest(&self, journey: Journey, count: usize) -> Option<Vec<Seat>> {
        let is_break = |pair: &&[Seat]| pair[0].0 + 1 != pair[1].0 || self.rows.iter().any(|row| row.start == pair[1].0);
        let rank = |seats: &&[Seat]| (seats[count - 1].0 - seats[0].0, seats.windows(2).filter(is_break).count(), seats[0]);
        self.free(journey).windows(count).min_by_key(rank).map(<[Seat]>::to_vec)
    }

    /// The same map with these seats free, as far as they are of `map`.
    pub(super) fn without<'a>(&self, map: SkuId, freed: impl Iterator<Item = &'a Seated>) -> Self {
        let mut grid = self.clone();
        for seated in freed.filter(|seated| seated.map == map) {
            for seat in &seated.seats {
                grid.owners[seat.0 as usize][seated.journey.legs()].fill(Owner::Nobody);
            }
        }
        grid
    }

    /// On how many of the two legs before and after a journey a seat is free.
    fn open_sides(&self, seat: Seat, Journey { from, to }: Journey) -> usize {
        let sides = [Journey { from: from.saturating_sub(1), to: from }, Journey { from: to, to: to + 1 }];
        sides.into_iter().filter(|leg| self.is(seat, *leg, Owner::Nobody)).count()
    }
}

/// The most seats side by side that the state shows as free on a SKU's own map, if those in `freed` were free too. None without a map.
pub(crate) fn together(head: &Inventory, sku: SkuId, freed: &[(SkuId, Seat)]) -> Option<u64> {
    let seating = head.seating(sku).filter(|seating| seating.map == sku)?;
    let map = head.seat_map(sku, seating.route())?;
    Some(longest_run(&rows_of(&seating.plan), |seat| map.is_free(seat) || freed.contains(&(sku, seat))) as u64)
}

fn rows_of(plan: &Plan) -> Vec<Range<u32>> {
    let (mut rows, mut first) = (Vec::new(), 0);
    for row in plan.rows().iter() {
        let end = first + u32::try_from(row.seats.len()).unwrap_or_default();
        rows.push(first..end);
        first = end;
    }
    rows
}

fn longest_run(rows: &[Range<u32>], is_free: impl Fn(Seat) -> bool) -> usize {
    let rests = rows.iter().flat_map(|row| row.clone().map(move |first| first..row.end));
    rests.map(|rest| rest.take_while(|seat| is_free(Seat(*seat))).count()).max().unwrap_or(0)
}
