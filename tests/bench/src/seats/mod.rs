//! A stadium and many trains sell out to parties of one to six, who take the best seats side by side. The leader is killed in each sale.
//!
//! | module | holds |
//! |---|---|
//! | `plans` | their seating plans |
//! | `demand` | their buyers |
//! | `sale` | one sale, and the oracle's check that no seat is sold twice and that every party sits together |
//! | `on_sale` | a stadium that sells through a line for each phase |

mod demand;
mod on_sale;
pub(crate) mod plans;
mod sale;

use anyhow::{Context, Result, ensure};
use holdfast_client::api::OrderInfo;
use holdfast_harness::turn::Turn;

use self::demand::{Demand, LEGS};
pub use self::on_sale::{Scale, on_sale};
use self::plans::{STADIUM, TRAIN};
use self::sale::Sale;

/// Most single seats that may be left when the first pair is refused.
const MOST_SINGLES: u64 = 10;

/// The least share of the legs of seats that must be sold if each leg is wanted three times.
const LEAST_SOLD_PER_CENT: f64 = 99.0;

/// With uneven demand even a train without numbered seats sells less. Seats may lose this share of its legs besides.
const MOST_LOST_PER_CENT: f64 = 1.0;

/// Prints the figures. Fails if a promise is broken.
pub async fn stadium(turn: &Turn, program: &str, buyers: u32) -> Result<()> {
    let parties = demand::of_a_hall(buyers);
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

/// Sells the trains out once with each kind of demand, and prints the figures. Fails if a promise is broken.
pub async fn trains(turn: &Turn, program: &str, trains: u32) -> Result<()> {
    for demand in [Demand::Even, Demand::Uneven] {
        let (stops, parties) = ((0..=LEGS).map(|stop| format!("stop-{stop}")).collect(), demand.parties(trains));
        let sale = Sale { shape: TRAIN, venues: trains, stops, parties };
        let sold = sale.run(turn, program).await?;
        let [by_seats, by_counts] =
            [sold.legs, demand::sold_by_counts(&sale.parties)].map(|legs| 100.0 * legs as f64 / sale.capacity() as f64);
        println!(
            "{trains} trains, {} buyers, {demand:?} demand: {sold}; {by_seats:.2} % of the legs of seats are sold, and {by_counts:.2} % by \
             counts alone",
            sale.parties.len()
        );
        let least = if demand == Demand::Even { LEAST_SOLD_PER_CENT } else { by_counts - MOST_LOST_PER_CENT };
        ensure!(by_seats >= least, "less than {least:.2} % are sold");
        sold.ensure_quiet()?;
    }
    Ok(())
}
