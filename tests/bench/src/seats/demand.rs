//! Made-up buyers, the same in every run. How full a train gets depends on them more than on the choice of seats.

use std::collections::HashMap;

use rand::rngs::SmallRng;
use rand::seq::SliceRandom;
use rand::{RngExt, SeedableRng};

use super::plans::TRAIN;
use super::sale::Party;

/// Legs of a train.
pub(super) const LEGS: u32 = 19;

/// The sizes of parties, each as often as it is listed.
const PARTIES: [u32; 10] = [1, 2, 2, 2, 2, 3, 4, 4, 5, 6];

const BUSY_STOPS: [u32; 4] = [0, 6, 13, LEGS];

/// Buyers want so many times the legs of seats that the trains have.
const TIMES: u64 = 3;

const SEED: u64 = 1;

/// How journeys lie on the route.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Demand {
    /// Every leg is wanted equally. Half of the passengers change at a busy stop, and a tenth at any other.
    Even,
    /// Journeys join two random stops, half of them busy ones. So the middle sells out first, and few want only the route's ends.
    Uneven,
}

impl Demand {
    /// The buyers of so many trains, in random order.
    pub(super) fn parties(self, trains: u32) -> Vec<Party> {
        let (mut random, mut parties, mut wanted) = (SmallRng::seed_from_u64(SEED), Vec::new(), 0);
        while wanted < TIMES * u64::from(trains * TRAIN.seats() * LEGS) {
            let (venue, size) = (random.random_range(0..trains), size(&mut random));
            for ends in self.stops(&mut random).windows(2).filter(|ends| ends[0] < ends[1]) {
                let party = Party { venue, size, legs: ends[0]..ends[1] };
                wanted += party.legs_of_seats();
                parties.push(party);
            }
        }
        parties.shuffle(&mut random);
        parties
    }

    /// A journey lies between each of these stops and the next.
    fn stops(self, random: &mut SmallRng) -> Vec<u32> {
        match self {
            Self::Even => {
                let changes = (1..LEGS).filter(|stop| random.random_ratio(if BUSY_STOPS.contains(stop) { 5 } else { 1 }, 10));
                [0].into_iter().chain(changes).chain([LEGS]).collect()
            }
            Self::Uneven => {
                let mut stop = || {
                    BUSY_STOPS.get(random.random_range(0..2 * BUSY_STOPS.len())).copied().unwrap_or_else(|| random.random_range(0..=LEGS))
                };
                vec![stop(), stop()]
            }
        }
    }
}

pub(super) fn of_a_hall(buyers: u32) -> Vec<Party> {
    let mut random = SmallRng::seed_from_u64(SEED);
    (0..buyers).map(|_| Party { venue: 0, size: size(&mut random), legs: 0..1 }).collect()
}

/// The legs of seats that trains would sell to these buyers if passengers could sit apart and change seats at every stop.
pub(super) fn sold_by_counts(parties: &[Party]) -> u64 {
    let mut free = HashMap::new();
    let served = parties.iter().filter(|party| {
        let train = free.entry(party.venue).or_insert([TRAIN.seats(); LEGS as usize]);
        let legs = &mut train[party.legs.start as usize..party.legs.end as usize];
        let fits = legs.iter().all(|free| *free >= party.size);
        for free in legs.iter_mut().filter(|_| fits) {
            *free -= party.size;
        }
        fits
    });
    served.map(Party::legs_of_seats).sum()
}

fn size(random: &mut SmallRng) -> u32 {
    PARTIES[random.random_range(0..PARTIES.len())]
}
