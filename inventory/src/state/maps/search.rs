//! Best available. The search ANDs the legs of a journey, and shifts to find runs of free seats in one row. It prefers, in this order:
//!
//! 1. A run whose seats all close a gap: the legs before and after the journey are taken, or are the route's ends. Then a run whose seats
//!    each have one such side. So long journeys stay free.
//! 2. A run that leaves no single free seat beside it.
//! 3. The earliest row. In a hall the run nearest to its middle, the first of two. In a train the first run: the middle would split
//!    several times as many parties there.
//!
//! If no run fits, a party that sits apart gets the free seats with the smallest span of numbers, then in the fewest pieces, then the earliest.
//!
//! These rules decide outcomes: change one only together with a level.

use super::map::Map;
use crate::planted::{self, Planted};
use crate::{Journey, MAX_PARTY, Seat, SeatList};

/// What a map has for one journey.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Room {
    /// Seats that are free all the way.
    pub(super) free: u32,
    /// The most of them side by side, up to [`MAX_PARTY`].
    pub(super) together: u32,
    /// The most seats that are held on one leg.
    pub(super) held: u32,
}

impl Map {
    /// The best run of 1 to [`MAX_PARTY`] seats.
    pub(super) fn best(&self, journey: Journey, length: u32) -> Option<SeatList> {
        let (at, starts) = if self.is_train { self.best_in_train(journey, length) } else { self.best_in_hall(length) }?;
        let word = self.plan.words()[at];
        let first = word.first + if self.is_train { starts.trailing_zeros() } else { middle(starts, word.joined, length) };
        Some((first..first + length).map(Seat).collect())
    }

    /// The best word, and the best starts in it. A hall has no gaps to close. Its search is apart because it often passes a thousand words.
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

    /// The closest `count` seats `among` so many first free ones.
    pub(super) fn closest(&self, journey: Journey, count: u32, among: usize) -> Option<SeatList> {
        let mut pieces = 0;
        let free = self.plan.words().iter().enumerate().flat_map(|(at, word)| {
            let open = self.open(at, journey);
            let continued = pairs(open, word.joined) << 1;
            ones(open).map(move |bit| (Seat(word.first + bit), continued >> bit & 1 == 0))
        });
        // Each seat with the number of its piece.
        let numbered = free.take(among).map(|(seat, begins_piece)| {
            pieces += u32::from(begins_piece);
            (seat, pieces)
        });
        let (free, last) = (numbered.collect::<Vec<_>>(), (count as usize).checked_sub(1)?);
        let best = free.windows(last + 1).min_by_key(|window| (window[last].0.0 - window[0].0.0, window[last].1 - window[0].1))?;
        Some(best.iter().map(|(seat, _)| *seat).collect())
    }

    /// Scans a train. A hall has its counts.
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

    /// The seats of a word that are free for the whole journey.
    #[inline]
    pub(super) fn open(&self, word: usize, journey: Journey) -> u64 {
        self.free[self.cells(word, journey)].iter().fold(u64::MAX, |open, leg| open & leg)
    }

    /// The seats of a word that are not free on the leg before the journey, and on the leg after it.
    fn closed_sides(&self, word: usize, journey: Journey) -> (u64, u64) {
        let (legs, Journey { from, to }) = (&self.free[self.cells(word, self.route)], journey);
        let closed = |leg: Option<u8>| leg.and_then(|leg| legs.get(usize::from(leg))).map_or(u64::MAX, |free| !free);
        (closed(from.checked_sub(1)), closed(Some(to)))
    }
}

/// The length of the longest run in a word, up to [`MAX_PARTY`].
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

/// The open seats whose next seat in the row is open too.
#[inline]
fn pairs(open: u64, joined: u64) -> u64 {
    open & (open >> 1) & joined
}

/// The seats at which a run of this length begins.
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

/// The starts of runs that would leave exactly one open seat on a side.
#[inline]
fn stranding(open: u64, joined: u64, length: u32) -> u64 {
    if planted::is(Planted::StrandSingle) {
        return 0;
    }
    let pairs = pairs(open, joined);
    ((pairs << 1) & !(pairs << 2)) | ((pairs & !(pairs >> 1)) >> (length - 1))
}

/// Of the starts in the first row that has any, that of the run nearest to the row's middle.
fn middle(starts: u64, joined: u64, length: u32) -> u32 {
    let first = starts.trailing_zeros();
    let begin = first - joined.checked_shl(u64::BITS - first).unwrap_or(0).leading_ones();
    let end = first + (joined >> first).trailing_ones();
    ones(starts).take_while(|start| *start <= end).min_by_key(|start| (2 * start + length - 1).abs_diff(begin + end)).unwrap_or(first)
}
