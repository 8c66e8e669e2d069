//! A stadium and many trains sell out to parties of one to six, who take the best seats side by side. The leader is killed in each sale.
//!
//! | module | holds |
//! |---|---|
//! | `plans` | their seating plans |
//! | `sale` | one sale, and the oracle's check that no seat is sold twice and that every party sits together |

pub(crate) mod plans;
mod sale;

use anyhow::{Context, Result, ensure};
use holdfast_client::api::OrderInfo;
use holdfast_harness::turn::Turn;
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

use self::plans::{STADIUM, TRAIN};
use self::sale::{Party, Sale};

/// The sizes of parties, each as often as it is listed.
const PARTIES: [u32; 10] = [1, 2, 2, 2, 2, 3, 4, 4, 5, 6];

/// Most single seats that may be left when the first pair is refused.
const MOST_SINGLES: u64 = 10;

/// Legs of a train.
const LEGS: u32 = 19;

/// Half of all journeys' ends are one of these.
const BUSY_STOPS: [u32; 4] = [0, 6, 13, LEGS];

/// Buyers want so many times the legs of seats that the trains have.
const DEMAND: u64 = 3;

/// The least share of the legs of seats that must be sold.
const LEAST_SOLD_PER_CENT: f64 = 99.0;

/// Every run has the same buyers.
const SEED: u64 = 1;

/// Prints the figures. Fails if a promise is broken.
pub async fn stadium(turn: &Turn, program: &str, buyers: u32) -> Result<()> {
    let mut random = SmallRng::seed_from_u64(SEED);
    let parties = (0..buyers).map(|_| Party { venue: 0, size: size(&mut random), legs: 0..1 }).collect();
    let sold = Sale { shape: STADIUM, venues: 1, stops: Vec::new(), parties }.run(turn, program).await?;
    let refused_at = sold.first_refused_pair.context("no pair was refused: the stadium needs more buyers")?;
    // Once a pair is refused, only single seats are sold. Some of these may have come just before it, so this is an upper bound.
    let is_later = |(index, order): &&(u64, OrderInfo)| *index >= refused_at && order.lines[0].quantity == 1;
    let left = u64::from(STADIUM.seats()) - sold.legs;
    let singles = left + sold.orders.iter().rev().take_while(is_later).count() as u64;
    println!("stadium, {buyers} buyers: {sold}; at most {singles} single seats at the first refused pair, and {left} in the end");
    ensure!(singles <= MOST_SINGLES, "more than {MOST_SINGLES} single seats were left");
    sold.ensure_quiet()
}

/// Prints the figures. Fails if a promise is broken.
pub async fn trains(turn: &Turn, program: &str, trains: u32) -> Result<()> {
    let stops = (0..=LEGS).map(|stop| format!("stop-{stop}")).collect();
    let mut sale = Sale { shape: TRAIN, venues: trains, stops, parties: Vec::new() };
    let (mut random, mut wanted, capacity) = (SmallRng::seed_from_u64(SEED), 0, sale.capacity());
    while wanted < DEMAND * capacity {
        let party = Party { venue: random.random_range(0..trains), size: size(&mut random), legs: stop(&mut random)..stop(&mut random) };
        if !party.legs.is_empty() {
            wanted += party.legs_of_seats();
            sale.parties.push(party);
        }
    }
    let sold = sale.run(turn, program).await?;
    let per_cent = 100.0 * sold.legs as f64 / capacity as f64;
    println!("{trains} trains, {} buyers: {sold}; {per_cent:.2} % of the legs of seats are sold", sale.parties.len());
    ensure!(per_cent >= LEAST_SOLD_PER_CENT, "less than {LEAST_SOLD_PER_CENT} % are sold");
    sold.ensure_quiet()
}

fn size(random: &mut SmallRng) -> u32 {
    PARTIES[random.random_range(0..PARTIES.len())]
}

fn stop(random: &mut SmallRng) -> u32 {
    BUSY_STOPS.get(random.random_range(0..2 * BUSY_STOPS.len())).copied().unwrap_or_else(|| random.random_range(0..=LEGS))
}
