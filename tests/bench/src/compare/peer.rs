//! Systems that sell, or keep what was sold, each in its best form.

use anyhow::{Context, Result};
use holdfast_harness::turn::Turn;

use super::cell::{Measured, System};
use super::limits::{LADDER_SECONDS, PAST_THE_PLATEAU};

/// What a system is started with.
#[derive(Clone, Copy, Debug)]
pub struct Site<'a> {
    /// The right to run it.
    pub turn: &'a Turn,
    /// This program.
    pub program: &'a str,
    /// The program under test.
    pub holdfast: &'a str,
}

/// A system that is started, measured at its plateau, and ended.
#[allow(async_fn_in_trait, reason = "asked and awaited in one task")]
pub trait Peer: Sized {
    /// Who it is.
    const SYSTEM: System;
    /// Numbers of clients that are tried for its plateau.
    const LADDER: &'static [u32];
    /// Why it cannot be measured here; none if it can.
    async fn why_not() -> Option<String>;
    /// Starts it.
    async fn start(site: &Site<'_>) -> Result<Self>;
    /// Purchases without pause by so many clients: each is a hold, then a confirm.
    async fn measure(&self, clients: u32, seconds: u32) -> Result<Measured>;
    /// Ends it and removes its data.
    async fn end(self) -> Result<()>;

    /// How many clients suit it best.
    async fn plateau(&self) -> Result<u32> {
        best(Self::SYSTEM, Self::LADDER, async |clients| self.measure(clients, LADDER_SECONDS).await).await
    }
}

/// The rung with the highest rate; tells each.
pub async fn best(system: System, ladder: &[u32], measure: impl AsyncFn(u32) -> Result<Measured>) -> Result<u32> {
    let (mut best, mut highest) = (None, 0.0);
    for &clients in ladder {
        let rate = measure(clients).await?.per_second;
        eprintln!("  {system}, trying {clients} clients: {rate:.0}/s");
        if rate > highest {
            (best, highest) = (Some(clients), rate);
        } else if rate < PAST_THE_PLATEAU * highest {
            break;
        }
    }
    best.with_context(|| format!("nothing succeeded for {system}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn the_plateau_is_where_the_rate_is_highest_and_a_small_dip_does_not_end_the_search() {
        let of = async |rates: &[f64]| {
            let measure = async |rung: u32| Ok(Measured { per_second: rates[rung as usize], ..Measured::default() });
            best(System::Redis, &[0, 1, 2, 3], measure).await.ok()
        };
        assert_eq!(of(&[10.0, 30.0, 28.0, 31.0]).await, Some(3));
        assert_eq!(of(&[10.0, 30.0, 20.0, 99.0]).await, Some(1));
        assert_eq!(of(&[0.0; 4]).await, None);
    }
}
