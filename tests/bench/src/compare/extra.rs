//! Figures that are not ratios of two cells of one round.

use anyhow::{Result, ensure};

use super::cell::Measured;
use super::row::Target;
use super::spread::Spread;
use crate::start::Verdict;

/// One of them, once for each time that it was measured.
#[derive(Clone, Debug, PartialEq)]
pub struct Extra {
    /// What it is called, with its unit if it has one.
    pub name: String,
    /// What was measured.
    pub values: Vec<f64>,
    /// What it should be.
    pub target: Option<Target>,
    /// The result of the whole run if the target is missed.
    pub if_missed: Verdict,
}

impl Extra {
    /// A figure whose target is an aim: a miss is only printed.
    pub fn new(name: impl Into<String>, values: Vec<f64>, target: Option<Target>) -> Extra {
        Extra { name: name.into(), values, target, if_missed: Verdict::Held }
    }

    /// Makes its target a bound.
    #[must_use]
    pub fn or(self, if_missed: Verdict) -> Extra {
        Extra { if_missed, ..self }
    }

    /// Judges the median. A figure that is missing or no number misses its target.
    pub fn verdict(&self) -> Verdict {
        let is_met = self.target.is_none_or(|target| Spread::of(&self.values).is_some_and(|spread| target.is_met(spread.median)));
        if is_met { Verdict::Held } else { self.if_missed }
    }
}

/// Two things that were measured in turn.
#[derive(Debug)]
pub struct Pairs(pub Vec<[Measured; 2]>);

impl Pairs {
    /// Measures side 0 and side 1. Each goes first in every other round, because a cluster slows down as its state grows.
    pub async fn measure(rounds: u32, side: impl AsyncFn(usize) -> Result<Measured>) -> Result<Pairs> {
        let mut pairs = Vec::new();
        for round in 0..rounds as usize {
            let mut pair = [side((round + 1) % 2).await?, side(round % 2).await?];
            pair.rotate_left((round + 1) % 2);
            eprintln!("  {:.0}/s beside {:.0}/s", pair[0].per_second, pair[1].per_second);
            ensure!(pair[1].per_second > 0.0, "there is nothing to compare with: no request succeeded");
            pairs.push(pair);
        }
        Ok(Pairs(pairs))
    }

    /// The rate of side 0 ÷ that of side 1, for each round.
    pub fn ratios(&self) -> Vec<f64> {
        self.0.iter().map(|[one, other]| one.per_second / other.per_second).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn sides_take_turns_and_keep_their_places_and_nothing_is_divided_by_nothing() {
        let order = std::cell::RefCell::new(Vec::new());
        let side = async |side: usize| {
            order.borrow_mut().push(side);
            Ok(Measured { per_second: [10.0, 20.0][side], ..Measured::default() })
        };
        assert_eq!(Pairs::measure(2, side).await.unwrap().ratios(), [0.5, 0.5]);
        assert_eq!(order.into_inner(), [1, 0, 0, 1]);
        assert!(Pairs::measure(1, async |_| Ok(Measured::default())).await.is_err());
    }
}
