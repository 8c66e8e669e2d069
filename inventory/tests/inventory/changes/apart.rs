//! Tests which seats a party gets if it accepts seats that are not side by side.

use holdfast_inventory::*;

use super::paid;
use crate::seats::{Venue, best};

/// Returns the seats that a party of `units` would get if only the seats in `free` were free. The venue's state is restored afterwards.
fn seats_among(venue: &mut Venue, hall: SkuId, free: &[u32], units: u32) -> Vec<u32> {
    let before = venue.state().clone();
    let others: Vec<u32> = (0..before.seating(hall).unwrap().plan.seat_count()).filter(|seat| free.binary_search(seat).is_err()).collect();
    others.chunks(MAX_BLOCK_SEATS).for_each(|seats| venue.block(hall, seats, true).unwrap());
    let order = venue.ask(venue.request(paid("ann", &[(hall, units)]).preferring(SeatPreference { apart: true, ..best(hall) }))).unwrap();
    venue.world.state = before;
    venue.seats_of(order)
}

#[test]
pub(super) fn a_party_gets_the_smallest_span_then_the_fewest_pieces_then_the_earliest() {
    let (mut venue, hall) = Venue::hall(&[3, 3, 3, 3, 3], &[]);
    assert_eq!(seats_among(&mut venue, hall, &[0, 2, 4, 7, 9, 10, 11, 12], 4), [9, 10, 11, 12], "the smallest span");
    assert_eq!(seats_among(&mut venue, hall, &[2, 3, 5, 9, 10, 12], 3), [9, 10, 12], "seats 2 and 3 are in two rows");
    assert_eq!(seats_among(&mut venue, hall, &[0, 2, 6, 8], 2), [0, 2]);
    assert_eq!(seats_among(&mut venue, hall, &[2, 3, 13, 14], 2), [13, 14], "a run comes first");
}

#[test]
fn no_subset_of_the_free_seats_is_closer() {
    const ROW_OF: [u32; 9] = [0, 0, 1, 1, 1, 2, 3, 3, 3];
    let (mut venue, hall) = Venue::hall(&[2, 3, 1, 3], &[]);
    let seats = |bits: u32| (0..9).filter(|seat| bits >> seat & 1 == 1).collect::<Vec<u32>>();
    let gaps = |seats: &[u32]| {
        seats.windows(2).filter(|pair| pair[0] + 1 < pair[1] || ROW_OF[pair[0] as usize] != ROW_OF[pair[1] as usize]).count()
    };
    for free in 0_u32..1 << 9 {
        for units in 2..=free.count_ones() {
            let parties = (0..=free).filter(|party| party & !free == 0 && party.count_ones() == units).map(seats);
            let closest = parties.min_by_key(|party| (party[party.len() - 1] - party[0], gaps(party), party[0])).unwrap();
            let got = seats_among(&mut venue, hall, &seats(free), units);
            assert!(got == closest || gaps(&got) == 0, "{got:?} instead of {closest:?} among {:?}", seats(free));
        }
    }
}

#[test]
fn it_compares_only_the_first_free_seats() {
    let (mut venue, hall) = Venue::hall(&vec![1; 2 * APART_SEATS + 2], &[]);
    // `count` free seats: every second seat, and finally a neighbour of the last of those. So only the last two are side by side, and the
    // search finds them only if it looks that far.
    let free = |count: u32| (0..count - 1).map(|seat| 2 * seat).chain([2 * count - 3]).collect::<Vec<_>>();
    assert_eq!(seats_among(&mut venue, hall, &free(1_024), 2), [2_044, 2_045]);
    assert_eq!(seats_among(&mut venue, hall, &free(1_025), 2), [0, 2]);
}

#[test]
fn below_the_level_it_gets_the_first_free_seats() {
    let (mut venue, hall) = Venue::with(&[3, 3, 3, 3, 3], &[]);
    assert_eq!(seats_among(&mut venue, hall, &[0, 2, 4, 7, 9, 10, 11, 12], 4), [0, 2, 4, 7]);
}

#[test]
fn from_the_level_on_its_search_counts_as_more_words() {
    for (level, expected) in [(Level::L10_SEATS, 600), (Level::L11_CHANGES, MAX_SCAN_WORDS / (10 + APART_SEATS))] {
        let (mut venue, hall) = Venue::with(&[64; 10], &[]);
        venue.apply(Command::RaiseLevel { to: level });
        let party =
            |buyer: usize| venue.request(paid(&buyer.to_string(), &[(hall, 1)]).preferring(SeatPreference { apart: true, ..best(hall) }));
        let outcomes = venue.batch((0..600).map(party).collect());
        assert!(outcomes[..expected].iter().all(|outcome| matches!(outcome, Outcome::Accepted { .. })));
        assert!(outcomes[expected..].iter().all(|outcome| *outcome == Outcome::Refused(Refusal::Refilling { sku: hall })));
    }
}
