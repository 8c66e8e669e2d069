//! Finds the best available seats. The search ANDs the bitmaps of a journey's legs, and uses shifts to find *runs*: adjacent free seats in
//! one row. It prefers, in this order:
//!
//! 1. A run whose seats all fill a gap exactly: the legs before and after the journey are taken, or the route ends there. Next, a run whose
//!    seats each meet that condition on one side. This keeps seats free for long journeys.
//! 2. A run that leaves no single free seat beside it.
//! 3. The earliest row. In a hall, the run nearest to the middle of the row, and the first on a tie. In a train, the first run, because
//!    choosing the middle would force several times as many parties to sit apart. From level 14 on, a hall avoids a run that
//!    would strand seats on both sides.
//!
//! If no run is long enough, a party that accepts separate seats gets the free seats with the smallest span of seat numbers. Ties go to the
//! fewest separate runs, and then to the earliest seats.
//!
//! These rules decide outcomes, and all replicas must decide alike. So changing a rule requires a new cluster level.

use super::map::Map;
use crate::planted::planted;
use crate::{Journey, Level, MAX_PARTY, Seat, SeatList};

/// The counts of free and held seats for one journey in a map.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Room {
    /// The number of seats that are free on every leg of the journey.
    pub(super) free: u32,
    /// The largest number of adjacent free seats in one row, capped at [`MAX_PARTY`].
    pub(super) together: u32,
    /// The largest number of held seats on any one leg of the journey.
    pub(super) held: u32,
}

impl Map {
    /// Finds the best `length` adjacent seats in one row that are free for `journey`. `length` is from 1 to [`MAX_PARTY`].
    pub(super) fn best(&self, journey: Journey, length: u32, level: Level) -> Option<SeatList> {
        let (at, starts) = if self.is_train { self.best_in_train(journey, length) } else { self.best_in_hall(length) }?;
        let word = self.plan.words()[at];
        let is_wasteful = |start| level >= Level::SEATS_STRAND_NONE && strands_both_sides(pairs(self.free[at], word.joined), start, length);
        let first = word.first + if self.is_train { starts.trailing_zeros() } else { middle(starts, word.joined, length, is_wasteful) };
        Some((first..first + length).map(Seat).collect())
    }

    /// Searches a hall (a map that is not a train) for `length` adjacent free seats. Returns the index of the best 64-bit word of the plan,
    /// and a mask of the best starting seats in it. A hall has no legs, and so no gaps between journeys to fill. It has its own simpler
    /// search, because searching a hall often scans a thousand words.
    fn best_in_hall(&self, length: u32) -> Option<(usize, u64)> {
        let words = || self.plan.words().iter().zip(&self.free).enumerate();
        let any = words().map(|(at, (word, open))| (at, starts(*open, word.joined, length))).find(|(_, starts)| *starts != 0)?;
        let considerate = |open: u64, joined: u64| starts(open, joined, length) & !stranding(open, joined, length);
        let mut later = words().skip(any.0).map(|(at, (word, open))| (at, considerate(*open, word.joined)));
        Some(later.find(|(_, starts)| *starts != 0).unwrap_or(any))
    }

    fn best_in_train(&self, journey: Journey, length: u32) -> Option<(usize, u64)> {
        let mut best: Option<(usize, usize, u64)> = None;
        for (at, word) in self.plan.words().iter().enumerate() {
            let open = self.open(at, journey);
            if open == 0 || starts(open, word.joined, length) == 0 {
                continue;
            }
            let (before, after) = self.closed_sides(at, journey);
            let lonely = stranding(open, word.joined, length);
            let by_gap = [before & after, before | after, u64::MAX].into_iter().map(|sides| starts(open & sides, word.joined, length));
            let ranks = by_gap.flat_map(|starts| [starts & !lonely, starts]).enumerate();
            if let Some((rank, starts)) = ranks.take(best.map_or(usize::MAX, |(rank, ..)| rank)).find(|(_, starts)| *starts != 0) {
                best = Some((rank, at, starts));
                if rank == 0 {
                    break;
                }
            }
        }
        best.map(|(_, at, starts)| (at, starts))
    }

    /// Picks the `count` seats that are closest together, considering only the first `among` free seats.
    pub(super) fn closest(&self, journey: Journey, count: u32, among: usize) -> Option<SeatList> {
        let mut pieces = 0;
        let free = self.plan.words().iter().enumerate().flat_map(|(at, word)| {
            let open = self.open(at, journey);
            let continued = pairs(open, word.joined) << 1;
            ones(open).map(move |bit| (Seat(word.first + bit), continued >> bit & 1 == 0))
        });
        // Label each seat with the number of the run of adjacent free seats that it belongs to.
        let numbered = free.take(among).map(|(seat, begins_piece)| {
            pieces += u32::from(begins_piece);
            (seat, pieces)
        });
        let (free, last) = (numbered.collect::<Vec<_>>(), (count as usize).checked_sub(1)?);
        let best = free.windows(last + 1).min_by_key(|window| (window[last].0.0 - window[0].0.0, window[last].1 - window[0].1))?;
        Some(best.iter().map(|(seat, _)| *seat).collect())
    }

    /// Counts the free and held seats for a journey. A train needs a scan, whereas any other map keeps its counts up to date.
    pub(super) fn room(&self, journey: Journey) -> Room {
        let held = self.held_on[journey.legs()].iter().copied().max().unwrap_or(0);
        if !self.is_train {
            let together = (0..=MAX_PARTY).rfind(|length| self.runs[*length as usize] > 0).unwrap_or(0);
            return Room { free: self.free_bits, together, held };
        }
        let mut room = Room { free: 0, together: 0, held };
        for (at, word) in self.plan.words().iter().enumerate() {
            let open = self.open(at, journey);
            room.free += open.count_ones();
            while room.together < MAX_PARTY && starts(open, word.joined, room.together + 1) != 0 {
                room.together += 1;
            }
        }
        room
    }

    /// The mask of the seats in one 64-bit word of the plan that are free for the whole journey.
    #[inline]
    pub(super) fn open(&self, word: usize, journey: Journey) -> u64 {
        self.free[self.cells(word, journey)].iter().fold(u64::MAX, |open, leg| open & leg)
    }

    /// Returns two masks for one 64-bit word of the plan: the seats that are not free on the leg before the journey, and those not free on
    /// the leg after it. Where the route has no such leg, all bits are set.
    fn closed_sides(&self, word: usize, journey: Journey) -> (u64, u64) {
        let (legs, Journey { from, to }) = (&self.free[self.cells(word, self.route)], journey);
        let closed = |leg: Option<u8>| leg.and_then(|leg| legs.get(usize::from(leg))).map_or(u64::MAX, |free| !free);
        (closed(from.checked_sub(1)), closed(Some(to)))
    }
}

/// The largest number of adjacent free seats in one 64-bit word, up to [`MAX_PARTY`]. `open` has a bit for each free seat, and `joined` for
/// each seat whose next seat is in the same row.
pub(super) fn longest_run(open: u64, joined: u64) -> u32 {
    let (mut starts, mut length) = (open, 0);
    while starts != 0 && length < MAX_PARTY {
        starts = pairs(starts, joined);
        length += 1;
    }
    length
}

/// The numbers of the bits that are set, ascending.
pub(super) fn ones(bits: u64) -> impl Iterator<Item = u32> {
    let some = |bits: u64| Some(bits).filter(|bits| *bits != 0);
    std::iter::successors(some(bits), move |bits| some(bits & (bits - 1))).map(u64::trailing_zeros)
}

/// The mask of free seats whose next seat in the same row is also free.
#[inline]
fn pairs(open: u64, joined: u64) -> u64 {
    open & (open >> 1) & joined
}

/// The mask of the seats at which `length` adjacent free seats in one row begin. `open` is the mask of free seats.
#[inline]
fn starts(open: u64, joined: u64, length: u32) -> u64 {
    if length == 1 {
        return open;
    }
    let (mut starts, mut links) = (pairs(open, joined), 1);
    while links < length - 1 && starts != 0 {
        let step = links.min(length - 1 - links);
        starts &= starts >> step;
        links += step;
    }
    starts
}

/// The mask of the starting seats from which taking `length` adjacent seats would leave a single isolated free seat on either side.
#[inline]
fn stranding(open: u64, joined: u64, length: u32) -> u64 {
    planted!(StrandSingle => return 0);
    let pairs = pairs(open, joined);
    ((pairs << 1) & !(pairs << 2)) | ((pairs & !(pairs >> 1)) >> (length - 1))
}

/// Whether couples, or parties of this size, would leave seats over on both sides of the run at `start`: a single one on each, or enough for
/// another such party. `pairs` is the mask of free seats whose next seat is free.
fn strands_both_sides(pairs: u64, start: u32, length: u32) -> bool {
    let sides = [pairs.checked_shl(u64::BITS - start).unwrap_or(0).leading_ones(), (pairs >> (start + length - 1)).trailing_ones()];
    [2, length].into_iter().any(|party| {
        let over = sides.map(|free| free % party);
        over == [1, 1] || over[0] + over[1] >= party
    })
}

/// `starts` is a mask of the seats at which `length` adjacent free seats begin. In the first row that has such a start, picks the one that
/// puts the seats nearest to the middle of the row. A wasteful start comes last.
fn middle(starts: u64, joined: u64, length: u32, is_wasteful: impl Fn(u32) -> bool) -> u32 {
    let first = starts.trailing_zeros();
    let begin = first - joined.checked_shl(u64::BITS - first).unwrap_or(0).leading_ones();
    let end = first + (joined >> first).trailing_ones();
    let rank = |start: &u32| (is_wasteful(*start), (2 * start + length - 1).abs_diff(begin + end));
    ones(starts).take_while(|start| *start <= end).min_by_key(rank).unwrap_or(first)
}
