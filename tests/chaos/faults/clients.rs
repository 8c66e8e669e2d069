//! F12, F24 and F25: clients that give up early, compete for the last units, or come all at once.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use anyhow::Result;
use holdfast_workload::life;
use holdfast_workload::recorder::Orders;
use rand::RngExt;
use rand::rngs::StdRng;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep};

use crate::chaos::crowd::{Burst, Crowd};
use crate::chaos::fault::Made;
use crate::chaos::limits::{BURST_BUYERS, BURST_PER_SECOND};

const LASTING: Duration = Duration::from_secs(4);

/// Concurrent buyers of the last units.
const RACERS: u64 = 60;

/// Buyers who try to exceed their limit.
const GREEDY: u64 = 4;

/// Concurrent orders of each of them.
const PLACES: u64 = 4;

/// Every fourth attempt is given up within milliseconds and retried at another node.
pub(super) async fn impatient(crowd: &Crowd) -> Result<Made> {
    let before = crowd.recorder.book().given_up_early;
    crowd.haste.store(4, Ordering::Relaxed);
    sleep(LASTING).await;
    crowd.haste.store(0, Ordering::Relaxed);
    let given_up = crowd.recorder.book().given_up_early - before;
    Ok(if given_up > 0 { Made::fired("", format!("{given_up} attempts given up early")) } else { Made::not_run("nobody gave up") })
}

/// More buyers than units, and some who send many orders at once to exceed their limit. All release their orders.
pub(super) async fn race(crowd: &Arc<Crowd>, random: &mut StdRng) -> Result<Made> {
    let (race, until) = (random.random::<u32>(), Instant::now() + LASTING);
    let mut racers = JoinSet::new();
    for number in 0..RACERS + GREEDY * PLACES {
        let buyer = crowd.fork();
        let greedy = number.checked_sub(RACERS).map(|number| format!("greedy-{race}-{}", number / PLACES));
        racers.spawn(async move {
            let mut won = 0;
            while Instant::now() < until {
                won += u32::from(match &greedy {
                    Some(name) => life::limited(&buyer, name, true).await.is_some(),
                    None => life::race(&buyer).await.is_some(),
                });
            }
            (greedy.is_some(), won)
        });
    }
    let (greedy, racers): (Vec<_>, Vec<_>) = racers.join_all().await.into_iter().partition(|(is_greedy, _)| *is_greedy);
    let sum = |won: Vec<(bool, u32)>| won.into_iter().map(|(_, won)| won).sum::<u32>();
    let (within, won) = (sum(greedy), sum(racers));
    let told = format!("{won} races won by {RACERS} buyers, and {within} within the limits of {GREEDY}");
    Ok(if won > 0 && within > 0 { Made::fired("", told) } else { Made::not_run(format!("only {told}")) })
}

/// More buyers than can be answered, at a rate that does not wait for answers; fired if so many were waiting that more could not,
/// or some heard that it is too much, and orders were acknowledged all the same.
pub(super) async fn burst(crowd: &Arc<Crowd>, random: &mut StdRng) -> Result<Made> {
    let recorder = &crowd.recorder;
    let (per_second, from_us) = (random.random_range(BURST_PER_SECOND), recorder.now_us());
    let Burst { due, begun } = crowd.burst(per_second, LASTING).await?;
    let Orders { offered, acknowledged, overloaded } = recorder.orders_since(from_us, None);
    let told = format!(
        "{per_second} buyers a second, of {due} found {begun} one of {BURST_BUYERS} places: {offered} order calls in {:.1} s, \
         {acknowledged} acknowledged, {overloaded} refused as too much",
        (recorder.now_us() - from_us) as f64 / 1e6
    );
    Ok(if acknowledged > 0 && (begun < due || overloaded > 0) { Made::fired("", told) } else { Made::not_run(format!("only {told}")) })
}
